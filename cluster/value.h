/* value.h - reads values of the CIB, of corosync.conf and of other hosts' facts.
 *
 * Any such value may be missing or malformed, and a check must go on all the same.  So these
 * functions never fail, and they limit numbers to a range in which sums cannot overflow.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_VALUE_H
#define VRMS_CLUSTER_VALUE_H

#include "common/field.h"
#include "common/parse.h"

/* Compares without regard to case.  `text` may be NULL. */
static inline bool vrms_value_is(const char *text, const char *word)
{
	return text != NULL && strcasecmp(text, word) == 0;
}

/* Parses a duration.  Returns the fallback for NULL, for another text, or from 2^40 ms on. */
static inline int64_t vrms_value_ms(const char *text, int64_t fallback_ms)
{
	int64_t ms;

	return text != NULL && vrms_duration_parse(text, &ms, NULL) == 0 && ms < 1LL << 40
		   ? ms
		   : fallback_ms;
}

/* Parses a number from 0 to 2^40.  Returns the fallback for NULL or anything else. */
static inline int64_t vrms_value_number(const char *text, int64_t fallback)
{
	return vrms_int_or(text, 0, 1LL << 40, fallback);
}

/* Reads a member that is a JSON number or a string of digits, and limits it to +-2^50. */
static inline int64_t vrms_value_int(const json_t *object, const char *key)
{
	const double limit = 0x1p50;
	double number = vrms_field_real(object, key);

	number = number > limit ? limit : number < -limit ? -limit : number;
	return vrms_value_number(vrms_field_text(object, key), (int64_t)number);
}

/* Reads a number from a section of corosync.conf, where all values are strings. */
static inline int64_t vrms_value_setting(const json_t *section, const char *key, int64_t fallback)
{
	return vrms_value_number(vrms_field_text(section, key), fallback);
}

#endif
