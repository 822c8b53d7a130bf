/* param.h - one row declares a parameter; reading, limits, meta-data, usage and man page follow.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PARAM_H
#define VRMS_COMMON_PARAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

enum vrms_param_type {
	VRMS_PARAM_STRING,      /* const char *; NULL when not set and without fallback; borrowed */
	VRMS_PARAM_INTEGER,     /* int64_t */
	VRMS_PARAM_BOOLEAN,     /* bool */
	VRMS_PARAM_DURATION_MS, /* int64_t, milliseconds; written in Pacemaker's syntax */
	VRMS_PARAM_CHOICE,      /* int, the index into .choices; OCF 1.1 type "select" */
	VRMS_PARAM_DURATION_US, /* int64_t, microseconds; the same, and "150us" */
	VRMS_PARAM_SIZE,        /* uint64_t, bytes; written as libvirt's "64K", "1GiB".  With a
				 * maximum an int64_t will do. */
	VRMS_PARAM_NUMBER,      /* double; may be written with a "%" */
	VRMS_PARAM_LIST,        /* struct vrms_texts; an option that may be repeated */
	VRMS_PARAM_OWN,         /* what .read makes of it */
};

enum { VRMS_TEXTS_MAX = 256 };

/* Borrowed texts, in the order in which they were given. */
struct vrms_texts {
	const char *rows[VRMS_TEXTS_MAX];
	size_t count;
};

struct vrms_param;

/* Reads a text into a field.  -EINVAL, -ERANGE ...; the text of the error names the value. */
typedef int vrms_param_reader(const struct vrms_param *param, const char *text, void *field,
			      struct vrms_error *error);

struct vrms_param {
	const char *name;
	enum vrms_param_type type;
	size_t offset;            /* by VRMS_PARAM_FIELD(); checked against .type */
	const char *fallback;     /* the default, as a user would write it; NULL: none */
	int64_t minimum, maximum; /* of numbers, in the unit of the type; both 0: no limits but
				     those of the type */
	/* CHOICE: NULL-terminated; "" may be the first: "not set".  STRING: what there is to choose
	 * from, for help and completion; whoever uses the text checks it. */
	const char *const *choices;
	bool required;
	bool unique;     /* must differ between instances (OCF 1.1 unique-group named after it) */
	bool reloadable; /* may change by reload-agent, without a restart */
	bool advanced;   /* documented but not shown in short usage */
	const char *shortdesc;
	const char *longdesc;

	/* Files of settings only (common/ini.h). */
	const char *section;     /* where it stands; NULL: in any */
	vrms_param_reader *read; /* OWN */
	size_t field_bytes;      /* OWN */

	/* Fence agents and command lines. */
	char option; /* short option letter, 0: none; the long one is the name with '-' */

	/* Command lines only (common/command.h). */
	const char *value;       /* how the usage names it: "FILE" */
	const char *environment; /* variable with the default; NULL: none */
	const char *key;         /* LIST: "KEY=" is put before what is given */
	int64_t absent;          /* INTEGER, DURATION_MS without default: when it is not given */
	bool value_optional;     /* STRING: "--json" ("" then) and "--json=FILE" */
	bool later; /* not in the first release: abbreviations that others had stay theirs */

	/* Fence agents only, but a command line accepts the name in .obsoletes too. */
	const char *long_option; /* NULL: the name with '_' written '-' */
	const char *obsoletes;   /* name of the older parameter that this one replaces */
	bool deprecated;
};

/* Offset of a field, refusing at compile time a field whose C type is not `c_type`. */
#define VRMS_PARAM_FIELD(structure, field, c_type)                             \
	(offsetof(structure, field) +                                          \
	 0 * sizeof(char[_Generic(((structure *)0)->field, c_type : 1, default \
				  : -1)]))

/* Type and field of a row, which belong together. */
#define VRMS_STRING_IN(structure, field) \
	.type = VRMS_PARAM_STRING, .offset = VRMS_PARAM_FIELD(structure, field, const char *)
#define VRMS_INTEGER_IN(structure, field) \
	.type = VRMS_PARAM_INTEGER, .offset = VRMS_PARAM_FIELD(structure, field, int64_t)
#define VRMS_FLAG_IN(structure, field) \
	.type = VRMS_PARAM_BOOLEAN, .offset = VRMS_PARAM_FIELD(structure, field, bool)
#define VRMS_DURATION_IN(structure, field) \
	.type = VRMS_PARAM_DURATION_MS, .offset = VRMS_PARAM_FIELD(structure, field, int64_t)
#define VRMS_CHOICE_IN(structure, field, names)                                       \
	.type = VRMS_PARAM_CHOICE, .offset = VRMS_PARAM_FIELD(structure, field, int), \
	.choices = names
#define VRMS_SIZE_IN(structure, field) \
	.type = VRMS_PARAM_SIZE, .offset = VRMS_PARAM_FIELD(structure, field, uint64_t)
#define VRMS_LIST_IN(structure, field) \
	.type = VRMS_PARAM_LIST, .offset = VRMS_PARAM_FIELD(structure, field, struct vrms_texts)

/* Whether a STRING parameter has a text.  An empty one counts as not set. */
static inline bool vrms_param_is_set(const char *text)
{
	return text != NULL && text[0] != '\0';
}

/* Where values come from: returns the text of a parameter or NULL when it is not set. */
typedef const char *vrms_param_lookup(void *context, const char *name);

/* Fills *config from the table: default, or the user's text checked against type and limits.
 *
 * The user's text is borrowed by STRING fields.  An empty text means "not set".
 * Errors: -EINVAL or -ERANGE; the text names the parameter, the value and what
 * would be right.  *config may be partly filled then.
 */
VRMS_MUST_CHECK int vrms_params_read(const struct vrms_param *params, size_t param_count,
				     vrms_param_lookup *lookup, void *context, void *config,
				     struct vrms_error *error);

/* Reads the text of one parameter into its field of *config: what vrms_params_read() does for each.
 * Errors: -EINVAL, -ERANGE, -E2BIG; the text names the value, not the parameter.
 */
VRMS_MUST_CHECK int vrms_param_read(const struct vrms_param *param, const char *text, void *config,
				    struct vrms_error *error);

/* The row of a name, or NULL.  section: NULL when it does not matter. */
const struct vrms_param *vrms_param_find(const struct vrms_param *params, size_t param_count,
					 const char *section, const char *name);

/* Fills *config with the defaults, which must be right. */
void vrms_params_default(const struct vrms_param *params, size_t param_count, void *config);

/* Writes the present value as a user would; cut at the buffer's end.  Not for LIST and OWN. */
void vrms_param_print(const struct vrms_param *param, const void *config, char *buffer,
		      size_t buffer_bytes);

/* Writes what the row allows, for messages and manuals: "1s to 1h", "1 to 65535", "at least 0",
 * "one of acpi, agent"; empty when everything of the type is allowed.  Cut at the buffer's end.
 */
void vrms_param_limits_print(const struct vrms_param *param, char *buffer, size_t buffer_bytes);

#endif
