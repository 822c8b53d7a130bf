/* lun_address.c - parses the addresses of LUNs as an administrator writes them, and logs in to one
 * of them (lun.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/device.h"
#include "san/lun.h"

static const char scheme[] = "iscsi://";

bool vrms_san_is_kernels(const struct vrms_san_lun *lun)
{
	return lun->paths[0][0] == '/';
}

/* As libiscsi reads it: a password ends at the first @, whatever it is made of. */
const char *vrms_san_url_address(const char *url)
{
	if (url[0] == '/') {
		return url;
	}
	const char *begin = url + strlen(scheme);
	const char *at = strchr(begin, '@');

	return at != NULL ? at + 1 : begin;
}

static bool is_url(const char *url)
{
	if (strncmp(url, scheme, strlen(scheme)) != 0) {
		return false;
	}
	const char *begin = url + strlen(scheme);
	const char *host = vrms_san_url_address(url);
	const char *target = strchr(host, '/');
	const char *lun = target != NULL ? strchr(target + 1, '/') : NULL;

	if (host != begin && memchr(begin, '%', (size_t)(host - begin)) == NULL) {
		return false;
	}
	size_t digits = lun != NULL ? strspn(lun + 1, "0123456789") : 0;
	return digits > 0 && target > host && lun > target + 1 &&
	       (lun[1 + digits] == '\0' || lun[1 + digits] == '?');
}

static int take_lun(char *word, struct vrms_san_lun *lun, struct vrms_error *error)
{
	char *hash = strchr(word, '#');
	char *rest = NULL;

	*lun = (struct vrms_san_lun){.path_count = 0};
	if (hash != NULL) {
		*hash = '\0';
		lun->id = hash + 1;
		if (lun->id[0] == '\0' || strchr(lun->id, '|') != NULL) {
			return vrms_error_set(error, -EINVAL,
					      "has no identifier behind the # of its last portal");
		}
	}
	for (char *path = strtok_r(word, "|", &rest); path != NULL;
	     path = strtok_r(NULL, "|", &rest)) {
		if ((lun->path_count > 0 ? lun->paths[0] : path)[0] == '/') {
			if (!vrms_device_is_lasting(path)) {
				return vrms_error_set(
				    error, -EINVAL,
				    "is not of the form iscsi://host[:port]/target/lun, nor a "
				    "lasting name of a device, as in /dev/disk/by-id");
			}
		} else if (!is_url(path)) {
			return vrms_error_set(error, -EINVAL,
					      "is not of the form iscsi://host[:port]/target/lun");
		}
		if (lun->path_count == VRMS_SAN_PATHS_MAX) {
			return vrms_error_set(error, -E2BIG, "has more than %d portals",
					      VRMS_SAN_PATHS_MAX);
		}
		lun->paths[lun->path_count++] = path;
	}
	if (lun->path_count == 0) {
		return vrms_error_set(error, -EINVAL, "has no portal");
	}
	return 0;
}

int vrms_san_luns_parse(const char *text, struct vrms_san_luns *ret_luns, struct vrms_error *error)
{
	struct vrms_san_luns luns VRMS_CLEANUP(vrms_san_luns_done) = {.text = strdup(text)};
	char *rest = NULL;

	if (luns.text == NULL) {
		return -ENOMEM;
	}
	for (char *word = strtok_r(luns.text, ", \t\n", &rest); word != NULL;
	     word = strtok_r(NULL, ", \t\n", &rest)) {
		if (luns.count == VRMS_SAN_LUNS_MAX) {
			return vrms_error_set(error, -E2BIG, "luns: more than %d",
					      VRMS_SAN_LUNS_MAX);
		}
		int rc = take_lun(word, &luns.luns[luns.count++], error);
		if (rc < 0) {
			return vrms_error_wrap(error, rc, "luns: number %zu", luns.count);
		}
	}
	if (luns.count == 0) {
		return vrms_error_set(error, -EINVAL, "luns: none given");
	}
	*ret_luns = luns;
	luns.text = NULL;
	return 0;
}

void vrms_san_luns_done(struct vrms_san_luns *luns)
{
	free(VRMS_TAKE(luns->text));
	luns->count = 0;
}

const char *vrms_san_lun_name(const struct vrms_san_lun *lun, char *buffer, size_t size)
{
	snprintf(buffer, size, "%s", vrms_san_url_address(lun->paths[0]));
	return buffer;
}

const char *vrms_san_lun_unit(const struct vrms_san_lun *lun)
{
	const char *address = vrms_san_url_address(lun->paths[0]);

	return vrms_san_is_kernels(lun) ? address : address + strcspn(address, "/") + 1;
}

size_t vrms_san_luns_decider(const struct vrms_san_luns *luns)
{
	size_t first = 0;

	for (size_t i = 1; i < luns->count; i++) {
		if (strverscmp(vrms_san_lun_unit(&luns->luns[i]),
			       vrms_san_lun_unit(&luns->luns[first])) < 0) {
			first = i;
		}
	}
	return first;
}

int vrms_san_open(const struct vrms_san_lun *lun, unsigned path,
		  const struct vrms_san_access *access, enum vrms_pr_party party,
		  struct vrms_iscsi **ret_session, struct vrms_error *error)
{
	struct vrms_iscsi *session VRMS_CLEANUP(vrms_iscsi_closep) = NULL;
	char id[VRMS_ISCSI_ID_BYTES];
	const struct vrms_iscsi_login login = {
	    .url = lun->paths[path],
	    .initiator = access->initiators[party],
	    .user = access->user,
	    .password = access->password,
	    /* A long login would only wait for TCP's ever rarer SYNs. */
	    .timeout_ms = access->timeout_ms << (access->slowness > 0 ? 1 : 0),
	    .command_timeout_ms = MAX(access->timeout_ms << access->slowness, access->command_ms),
	    .deadline_ms = access->deadline_ms,
	};
	int rc = vrms_iscsi_open(&login, &session, error);

	if (rc == 0 && lun->id != NULL) {
		rc = vrms_iscsi_identify(session, id, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (lun->id != NULL && strcmp(id, lun->id) != 0) {
		return vrms_error_set(error, -ESTALE, "the LUN is %s, not %s", id, lun->id);
	}
	*ret_session = VRMS_TAKE(session);
	return 0;
}
