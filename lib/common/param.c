/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/param.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/parse.h"

static bool is_limited(const struct vrms_param *param)
{
	return param->minimum != 0 || param->maximum != 0;
}

/* A limit as a user would write it: 3600000 ms are "1h". */
static void print_limit(const struct vrms_param *param, int64_t limit, char *buffer, size_t size)
{
	static const struct {
		int64_t us;
		const char *unit;
	} units[] = {{3600000000, "h"}, {60000000, "min"}, {1000000, "s"}, {1000, "ms"}, {1, "us"}};
	bool is_ms = param->type == VRMS_PARAM_DURATION_MS;

	if (param->type == VRMS_PARAM_SIZE && limit != 0 && limit % 1024 == 0) {
		const char *unit = "KMGTPE";

		for (limit /= 1024; limit % 1024 == 0; limit /= 1024) {
			unit++;
		}
		snprintf(buffer, size, "%" PRId64 "%c", limit, *unit);
		return;
	}
	if ((!is_ms && param->type != VRMS_PARAM_DURATION_US) || limit == 0) {
		snprintf(buffer, size, "%" PRId64, limit);
		return;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(units); i++) {
		int64_t one = is_ms ? units[i].us / 1000 : units[i].us;

		if (one > 0 && limit % one == 0) {
			snprintf(buffer, size, "%" PRId64 "%s", limit / one, units[i].unit);
			return;
		}
	}
}

static void print_choices(const char *const *choices, char *buffer, size_t size)
{
	size_t used = (size_t)snprintf(buffer, size, "one of");
	const char *separator = " ";

	for (; *choices != NULL && used < size; choices++) {
		if (**choices != '\0') {
			used += (size_t)snprintf(buffer + used, size - used, "%s%s", separator,
						 *choices);
			separator = ", ";
		}
	}
}

void vrms_param_limits_print(const struct vrms_param *param, char *buffer, size_t buffer_bytes)
{
	char minimum[32];
	char maximum[32];

	buffer[0] = '\0';
	if (param->choices != NULL) {
		print_choices(param->choices, buffer, buffer_bytes);
	} else if (is_limited(param)) {
		print_limit(param, param->minimum, minimum, sizeof(minimum));
		print_limit(param, param->maximum, maximum, sizeof(maximum));
		if (param->maximum >= UINT32_MAX) {
			snprintf(buffer, buffer_bytes, "at least %s", minimum);
		} else {
			snprintf(buffer, buffer_bytes, "%s to %s", minimum, maximum);
		}
	}
}

static int say_limits(const struct vrms_param *param, const char *text, int rc,
		      struct vrms_error *error)
{
	char limits[256];

	vrms_param_limits_print(param, limits, sizeof(limits));
	return vrms_error_set(error, rc, "\"%s\" is not %s", text, limits);
}

static int check_limits(const struct vrms_param *param, const char *text, int64_t value,
			struct vrms_error *error)
{
	/* The text of the limits leaves such a maximum out. */
	if (param->maximum >= UINT32_MAX && value > param->maximum) {
		return vrms_error_set(error, -ERANGE, "\"%s\" is too large", text);
	}
	if (is_limited(param) && (value < param->minimum || value > param->maximum)) {
		return say_limits(param, text, -ERANGE, error);
	}
	return 0;
}

/* Returns the index of the choice that the text is in any letter case, or -1. */
static int find_choice(const struct vrms_param *param, const char *text)
{
	for (int i = 0; param->choices != NULL && param->choices[i] != NULL; i++) {
		if (strcasecmp(param->choices[i], text) == 0) {
			return i;
		}
	}
	return -1;
}

static int read_string(const struct vrms_param *param, const char *text, void *field,
		       struct vrms_error *error)
{
	int choice = text != NULL ? find_choice(param, text) : -1;

	(void)error;
	*(const char **)field = choice >= 0 ? param->choices[choice] : text;
	return 0;
}

/* Pacemaker knows no days and weeks, so vrms_duration_parse() refuses them.  They are passed to it
 * in their ISO 8601 form. */
static int parse_duration(const char *text, int64_t *ret_ms, struct vrms_error *error)
{
	static const char *const names[] = {"d", "day", "days", "w", "week", "weeks", NULL};
	int digits = (int)strspn(text, "0123456789");
	int unit = find_choice(&(struct vrms_param){.choices = names},
			       text + digits + strspn(text + digits, " \t"));
	char iso[32];

	if (digits == 0 || unit < 0) {
		return vrms_duration_parse(text, ret_ms, error);
	}
	snprintf(iso, sizeof(iso), "P%.*s%c", digits, text, names[unit][0] == 'd' ? 'D' : 'W');
	return vrms_duration_parse(iso, ret_ms, NULL) == 0
		   ? 0
		   : vrms_error_set(error, -ERANGE, "\"%s\" is too long a duration", text);
}

/* Reads an integer or a duration. */
static int read_int64(const struct vrms_param *param, const char *text, void *field,
		      struct vrms_error *error)
{
	int64_t value;
	int rc;

	if (param->type == VRMS_PARAM_INTEGER) {
		rc = vrms_int_parse(text, INT64_MIN, INT64_MAX, &value, error);
	} else if (param->type == VRMS_PARAM_DURATION_MS) {
		rc = parse_duration(text, &value, error);
	} else {
		rc = vrms_duration_us_parse(text, &value, error);
	}

	rc = rc < 0 ? rc : check_limits(param, text, value, error);
	if (rc == 0) {
		*(int64_t *)field = value;
	}
	return rc;
}

static int read_boolean(const struct vrms_param *param, const char *text, void *field,
			struct vrms_error *error)
{
	(void)param;
	return vrms_bool_parse(text, field, error);
}

static int read_choice(const struct vrms_param *param, const char *text, void *field,
		       struct vrms_error *error)
{
	int choice = find_choice(param, text);

	if (choice < 0) {
		return say_limits(param, text, -EINVAL, error);
	}
	*(int *)field = choice;
	return 0;
}

static int read_size(const struct vrms_param *param, const char *text, void *field,
		     struct vrms_error *error)
{
	uint64_t bytes = 0;
	int rc = vrms_size_parse(text, &bytes, error);

	if (rc == 0) {
		rc = check_limits(param, text, bytes > INT64_MAX ? INT64_MAX : (int64_t)bytes,
				  error);
	}
	if (rc == -ERANGE && text[strspn(text, "0123456789")] == '\0' && strlen(text) < 8 &&
	    bytes > 0 && param->maximum >= 1 << 20) {
		return vrms_error_set(error, rc,
				      "\"%s\" has no unit and would be %s bytes; write %sM or %sG",
				      text, text, text, text);
	}
	if (rc == 0) {
		memcpy(field, &bytes, sizeof(bytes));
	}
	return rc;
}

static int read_number(const struct vrms_param *param, const char *text, void *field,
		       struct vrms_error *error)
{
	char *end;
	double number = strtod(text, &end);

	if (end == text || (*end != '\0' && strcmp(end, "%") != 0)) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not a number", text);
	}
	if (is_limited(param) &&
	    !(number >= (double)param->minimum && number <= (double)param->maximum)) {
		return say_limits(param, text, -ERANGE, error);
	}
	*(double *)field = number;
	return 0;
}

static int read_list(const struct vrms_param *param, const char *text, void *field,
		     struct vrms_error *error)
{
	struct vrms_texts *texts = field;

	(void)param;
	if (texts->count == VRMS_TEXTS_MAX) {
		return vrms_error_set(error, -E2BIG, "more than %d of them", VRMS_TEXTS_MAX);
	}
	texts->rows[texts->count++] = text;
	return 0;
}

static vrms_param_reader *const readers[] = {
    [VRMS_PARAM_STRING] = read_string,   [VRMS_PARAM_INTEGER] = read_int64,
    [VRMS_PARAM_BOOLEAN] = read_boolean, [VRMS_PARAM_DURATION_MS] = read_int64,
    [VRMS_PARAM_CHOICE] = read_choice,   [VRMS_PARAM_SIZE] = read_size,
    [VRMS_PARAM_LIST] = read_list,       [VRMS_PARAM_DURATION_US] = read_int64,
    [VRMS_PARAM_NUMBER] = read_number,
};

int vrms_param_read(const struct vrms_param *param, const char *text, void *config,
		    struct vrms_error *error)
{
	vrms_param_reader *read =
	    param->type == VRMS_PARAM_OWN ? param->read : readers[param->type];

	return read(param, text, (char *)config + param->offset, error);
}

int vrms_params_read(const struct vrms_param *params, size_t param_count, vrms_param_lookup *lookup,
		     void *context, void *config, struct vrms_error *error)
{
	for (size_t i = 0; i < param_count; i++) {
		const struct vrms_param *param = &params[i];
		const char *text = lookup(context, param->name);

		if (text == NULL || *text == '\0') {
			text = param->fallback;
		}
		if (text == NULL && param->required) {
			return vrms_error_set(error, -EINVAL, "%s: required, not set", param->name);
		}
		if (text != NULL) {
			int rc = vrms_param_read(param, text, config, error);
			if (rc < 0) {
				return vrms_error_wrap(error, rc, "%s", param->name);
			}
		}
	}
	return 0;
}

const struct vrms_param *vrms_param_find(const struct vrms_param *params, size_t param_count,
					 const char *section, const char *name)
{
	for (size_t i = 0; i < param_count; i++) {
		if (strcasecmp(params[i].name, name) == 0 &&
		    (section == NULL || strcasecmp(params[i].section, section) == 0)) {
			return &params[i];
		}
	}
	return NULL;
}

void vrms_params_default(const struct vrms_param *params, size_t param_count, void *config)
{
	for (size_t i = 0; i < param_count; i++) {
		int rc = vrms_param_read(&params[i], params[i].fallback, config, NULL);

		assert(rc == 0); /* a default outside its own limits */
		(void)rc;
	}
}

/* In the largest of the units s, ms and us that leaves no fraction. */
static void print_us(int64_t value_us, char *buffer, size_t size)
{
	if (value_us % 1000 != 0) {
		snprintf(buffer, size, "%" PRId64 "us", value_us);
	} else if (value_us % 1000000 != 0) {
		snprintf(buffer, size, "%" PRId64 "ms", value_us / 1000);
	} else {
		snprintf(buffer, size, "%" PRId64 "%s", value_us / 1000000,
			 value_us == 0 ? "" : "s");
	}
}

void vrms_param_print(const struct vrms_param *param, const void *config, char *buffer,
		      size_t buffer_bytes)
{
	const void *field = (const char *)config + param->offset;

	switch (param->type) {
	case VRMS_PARAM_STRING:
		snprintf(buffer, buffer_bytes, "%s",
			 *(const char *const *)field == NULL ? "" : *(const char *const *)field);
		break;
	case VRMS_PARAM_BOOLEAN:
		snprintf(buffer, buffer_bytes, "%s", *(const bool *)field ? "yes" : "no");
		break;
	case VRMS_PARAM_CHOICE:
		snprintf(buffer, buffer_bytes, "%s", param->choices[*(const int *)field]);
		break;
	case VRMS_PARAM_NUMBER:
		snprintf(buffer, buffer_bytes, "%.17g", *(const double *)field);
		break;
	case VRMS_PARAM_DURATION_US:
		print_us(*(const int64_t *)field, buffer, buffer_bytes);
		break;
	case VRMS_PARAM_DURATION_MS:
		print_us(*(const int64_t *)field * 1000, buffer, buffer_bytes);
		break;
	case VRMS_PARAM_INTEGER:
	case VRMS_PARAM_SIZE:
		snprintf(buffer, buffer_bytes, "%" PRId64, *(const int64_t *)field);
		break;
	default:
		assert(!"a type that cannot be written");
	}
}
