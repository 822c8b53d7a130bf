/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/policy/sharing.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/ini.h"

static const char *const own_names[] = {"repository", "key_file", "key_command", "connect",
					"scratch"};

enum { OWN_COUNT = VRMS_COUNT_OF(own_names) };

/* Returns which of the host's own settings the current line has, or OWN_COUNT.  The parser refuses
 * those names within a section. */
static size_t find_own(const struct vrms_ini *ini)
{
	size_t length = strcspn(ini->text, " \t="), i = 0;

	while (i < OWN_COUNT && (strlen(own_names[i]) != length ||
				 strncasecmp(ini->text, own_names[i], length) != 0)) {
		i++;
	}
	return i;
}

/* This is FNV-1a, because the stored digests must not depend on a library's version. */
static uint64_t hash(uint64_t digest, const char *text)
{
	digest = digest ?: UINT64_C(0xcbf29ce484222325);
	do {
		digest = (digest ^ (unsigned char)*text) * UINT64_C(0x100000001b3);
	} while (*text++ != '\0');
	return digest;
}

int vrms_sharing_digest(const char *text, uint64_t *ret_digest, struct vrms_error *error)
{
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};
	uint64_t digest = 0;
	int rc = vrms_ini_begin(&ini, "", text, error);

	while (rc == 0 && vrms_ini_next(&ini)) {
		const char *name;
		char *value;

		if (find_own(&ini) < OWN_COUNT) {
			continue;
		}
		bool is_setting =
		    ini.text[0] != '[' && vrms_ini_setting(&ini, &name, &value, NULL) == 0;

		digest = is_setting ? hash(hash(digest, name), value) : hash(digest, ini.text);
	}
	*ret_digest = digest;
	return rc;
}

/* Notes the numbers of the lines that have the host's own settings.  The others stay 0. */
static int number_own(const char *text, int numbers[OWN_COUNT + 1])
{
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};
	int rc = vrms_ini_begin(&ini, "", text, NULL);

	while (rc == 0 && vrms_ini_next(&ini)) {
		numbers[find_own(&ini)] = ini.line;
	}
	return rc;
}

static const char *skip_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + (*line != '\0');
}

static char *add_line(char *end, const char *text, int number)
{
	while (--number > 0) {
		text = skip_line(text);
	}
	size_t length = strcspn(text, "\n");

	memcpy(end, text, length);
	return stpcpy(end + length, "\n");
}

char *vrms_sharing_merge(const char *text, const char *own)
{
	int theirs[OWN_COUNT + 1] = {0}, ours[OWN_COUNT + 1] = {0}, number = 1;

	if (number_own(text, theirs) < 0 || number_own(own ?: "", ours) < 0) {
		return NULL;
	}
	char *merged = calloc(1, strlen(text) + strlen(own ?: "") + 4 * OWN_COUNT + 2),
	     *end = merged;

	for (size_t i = 0; merged != NULL && i < OWN_COUNT; i++) {
		end = ours[i] > 0 && theirs[i] == 0 ? add_line(end, own, ours[i]) : end;
	}
	for (; merged != NULL && *text != '\0'; text = skip_line(text), number++) {
		size_t i = 0;

		while (i < OWN_COUNT && theirs[i] != number) {
			i++;
		}
		if (i == OWN_COUNT) {
			end = add_line(end, text, 1);
		} else if (own == NULL) {
			end = stpcpy(stpcpy(end, own_names[i]), " =\n");
		} else if (ours[i] > 0) {
			end = add_line(end, own, ours[i]);
		}
	}
	return merged;
}

int vrms_sharing_compare(struct vrms_sharing_version one, struct vrms_sharing_version other)
{
	if (one.number != other.number) {
		return one.number > other.number ? 1 : -1;
	}
	return (one.digest > other.digest) - (one.digest < other.digest);
}

/* A host without a version has taken the empty policy, so any other one is an edit there.  An
 * empty policy is more likely a file that was made anew, and replaces no other, not even that of a
 * host which is off. */
int vrms_sharing_choose(const struct vrms_sharing_copy *copies, size_t count,
			struct vrms_sharing_version *ret_version)
{
	struct vrms_sharing_version newest = {0};
	const struct vrms_sharing_copy *current = NULL, *edit = NULL, *based = NULL;

	VRMS_EACH_IN (copy, copies, count) {
		newest = vrms_sharing_compare(copy->taken, newest) > 0 ? copy->taken : newest;
	}
	VRMS_EACH_IN (copy, copies, count) {
		if (copy->digest == newest.digest) {
			current = copy;
		} else if (copy->digest != copy->taken.digest) {
			if (edit != NULL && edit->digest != copy->digest) {
				return -EEXIST;
			}
			edit = copy;
			based = vrms_sharing_compare(copy->taken, newest) == 0 ? copy : based;
		}
	}
	if (edit != NULL ? based == NULL || (edit->digest == 0 && (current != NULL || count == 1))
			 : current == NULL) {
		return -EEXIST;
	}
	*ret_version = based != NULL
			   ? (struct vrms_sharing_version){newest.number + 1, based->digest}
			   : newest;
	return (int)((based ?: current) - copies);
}
