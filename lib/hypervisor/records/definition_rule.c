/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/definition_rule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DIGITS = 16 };

struct vrms_stamp vrms_stamp_make(int64_t number, uint64_t hash)
{
	struct vrms_stamp stamp;

	snprintf(stamp.text, sizeof(stamp.text), "%016lld-%016llx", (long long)number,
		 (unsigned long long)hash);
	return stamp;
}

struct vrms_stamp vrms_stamp_parse(const char *text)
{
	struct vrms_stamp stamp = {""};

	if (text != NULL && strlen(text) == 2 * DIGITS + 1 &&
	    strspn(text, "0123456789") == DIGITS && text[DIGITS] == '-' &&
	    strspn(text + DIGITS + 1, "0123456789abcdef") == DIGITS) {
		memcpy(stamp.text, text, 2 * DIGITS + 1);
	}
	return stamp;
}

int64_t vrms_stamp_number(struct vrms_stamp stamp)
{
	return strtoll(stamp.text, NULL, 10);
}

int vrms_stamp_compare(struct vrms_stamp a, struct vrms_stamp b)
{
	return strcmp(a.text, b.text);
}

bool vrms_stamp_has_same_xml(struct vrms_stamp a, struct vrms_stamp b)
{
	return vrms_stamp_is_set(a) && vrms_stamp_is_set(b) &&
	       strcmp(a.text + DIGITS, b.text + DIGITS) == 0;
}

struct vrms_version vrms_version_after(const struct vrms_version *base)
{
	struct vrms_version next = *base;

	next.has_history = true;
	vrms_version_add_replaced(&next, base->stamp);
	return next;
}

void vrms_version_add_replaced(struct vrms_version *version, struct vrms_stamp stamp)
{
	if (!vrms_stamp_is_set(stamp)) {
		return;
	}
	for (int i = 0; i < version->replaced_count; i++) {
		struct vrms_stamp here = version->replaced[i];

		if (vrms_stamp_compare(stamp, here) > 0) {
			version->replaced[i] = stamp;
			stamp = here;
		}
	}
	if (version->replaced_count < VRMS_VERSION_HISTORY_MAX) {
		version->replaced[version->replaced_count++] = stamp;
	}
}

/* A stamp from before the beginning of the history counts as replaced, because that is what a host
 * has after it has missed many changes. */
static bool replaces(const struct vrms_version *version, struct vrms_stamp stamp)
{
	int count = version->replaced_count;

	if (!version->has_history || !vrms_stamp_is_set(stamp)) {
		return vrms_stamp_compare(stamp, version->stamp) < 0;
	}
	for (int i = 0; i < count; i++) {
		if (vrms_stamp_compare(stamp, version->replaced[i]) == 0) {
			return true;
		}
	}
	return count > 0 && vrms_stamp_compare(stamp, version->replaced[count - 1]) < 0;
}

enum vrms_version_step vrms_version_decide(const struct vrms_version *own,
					   const struct vrms_version *other, bool is_change)
{
	int order = vrms_stamp_compare(other->stamp, own->stamp);

	if (order > 0 && replaces(other, own->stamp)) {
		return VRMS_VERSION_TAKE;
	}
	if (order > 0) {
		return is_change ? VRMS_VERSION_REFUSE : VRMS_VERSION_CONFLICT;
	}
	if (order == 0 || !is_change) {
		return VRMS_VERSION_KEEP;
	}
	/* The host may have fetched a successor of the change before it got to the change itself.
	 * Only the history proves that. */
	for (int i = 0; i < own->replaced_count; i++) {
		if (vrms_stamp_compare(other->stamp, own->replaced[i]) == 0) {
			return VRMS_VERSION_KEEP;
		}
	}
	return VRMS_VERSION_REFUSE;
}

enum vrms_definition_state vrms_definition_state_of(struct vrms_definition_copy copy,
						    struct vrms_stamp recorded)
{
	if (vrms_stamp_compare(copy.taken, recorded) < 0 &&
	    !vrms_stamp_has_same_xml(copy.taken, recorded)) {
		return vrms_stamp_has_same_xml(copy.file, recorded) ? VRMS_DEFINITION_CURRENT
								    : VRMS_DEFINITION_OUTDATED;
	}
	return !vrms_stamp_is_set(copy.taken) || vrms_stamp_has_same_xml(copy.file, copy.taken)
		   ? VRMS_DEFINITION_CURRENT
		   : VRMS_DEFINITION_EDITED;
}
