/* policy_remote.c - the names and URLs of the remotes in backup.conf.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "backup/policy/policy.h"
#include "common/array.h"
#include "common/ini.h"

#define LOCK_MS        (30 * 86400000LL)
#define PAUSE_AFTER_MS (30 * 60000LL)

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"

int vrms_policy_url_parse(const char *text, struct vrms_policy_url *ret_url,
			  struct vrms_error *error)
{
	struct vrms_policy_url url = {.is_tls = strncmp(text, "https://", 8) == 0};
	const char *host = url.is_tls ? text + 8 : strncmp(text, "http://", 7) == 0 ? text + 7 : "";
	size_t host_length = strspn(host, PLAIN ":[]");
	const char *bucket = host + host_length + (host[host_length] == '/');
	size_t bucket_length = strspn(bucket, PLAIN);
	const char *prefix = bucket + bucket_length + (bucket[bucket_length] == '/');
	size_t prefix_length = strspn(prefix, PLAIN "/");

	/* The text is not quoted, because it may have a password before an "@". */
	if (host_length == 0 || bucket_length == 0 || prefix[prefix_length] != '\0' ||
	    strstr(host, "//") != NULL || strstr(host, "/.") != NULL ||
	    strlen(text) >= VRMS_POLICY_TEXT_BYTES) {
		return vrms_error_set(
		    error, -EINVAL,
		    "the form is https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, "
		    "with letters, digits and \"-._\" in the names");
	}
	snprintf(url.host, sizeof(url.host), "%.*s", (int)host_length, host);
	snprintf(url.bucket, sizeof(url.bucket), "%.*s", (int)bucket_length, bucket);
	snprintf(url.prefix, sizeof(url.prefix), "%s%s", prefix,
		 prefix_length > 0 && prefix[prefix_length - 1] != '/' ? "/" : "");
	*ret_url = url;
	return 0;
}

const struct vrms_policy_remote *vrms_policies_remote(const struct vrms_policies *policies,
						      const char *name)
{
	for (size_t i = 0; i < policies->remote_count; i++) {
		if (strcmp(policies->remotes[i].name, name) == 0) {
			return &policies->remotes[i];
		}
	}
	return NULL;
}

/* The name becomes that of a directory, and stands where a path may stand. */
int vrms_policies_add_remote(struct vrms_policies *policies, char *names, uint32_t line,
			     struct vrms_error *error)
{
	const char *name = vrms_ini_word(&names, " \t");
	int length = 0;

	if (name == NULL || vrms_ini_word(&names, " \t") != NULL ||
	    sscanf(name, "%*63[a-zA-Z0-9_-]%n", &length) != 0 || length == 0 ||
	    name[length] != '\0') {
		return vrms_error_set(
		    error, -EINVAL,
		    "[remote] needs one name of up to 63 letters, digits, '-' and '_'");
	}
	const struct vrms_policy_remote *other = vrms_policies_remote(policies, name);

	if (other != NULL) {
		return vrms_error_set(error, -EEXIST, "[remote %s] begins in line %u already", name,
				      other->line);
	}
	struct vrms_policy_remote *remote =
	    VRMS_TRY_APPEND(policies->remotes, policies->remote_count);

	if (remote == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	remote->line = line;
	remote->lock_ms = LOCK_MS;
	remote->pause_after_ms = PAUSE_AFTER_MS;
	strcpy(remote->name, name);
	strcpy(remote->region, "us-east-1");
	return 0;
}
