/* field.h - reads and sets the members of JSON objects.
 *
 * A member that is missing or has another type reads as "", 0 or false.  Code that shows another
 * host's answer therefore needs no check for each member.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_FIELD_H
#define VRMS_COMMON_FIELD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

static inline const char *vrms_field_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text != NULL ? text : "";
}

/* Returns the member `inner` of the member `key`, or NULL. */
static inline json_t *vrms_field_inner(const json_t *object, const char *key, const char *inner)
{
	return json_object_get(json_object_get(object, key), inner);
}

static inline bool vrms_field_is(const json_t *object, const char *key, const char *text)
{
	return strcmp(vrms_field_text(object, key), text) == 0;
}

static inline json_int_t vrms_field_int(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

/* Reads a time or a count with which the caller computes.  A number beyond 2^47, which is over 4000
 * years in milliseconds, is cut there, so a damaged file cannot make the result overflow. */
static inline json_int_t vrms_field_amount(const json_t *object, const char *key)
{
	const json_int_t limit = 1LL << 47, number = vrms_field_int(object, key);

	return number > limit ? limit : number < -limit ? -limit : number;
}

static inline double vrms_field_real(const json_t *object, const char *key)
{
	return json_number_value(json_object_get(object, key));
}

static inline bool vrms_field_true(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

/* Tells whether the member exists and is not null. */
static inline bool vrms_field_has(const json_t *object, const char *key)
{
	const json_t *value = json_object_get(object, key);

	return value != NULL && !json_is_null(value);
}

/* Returns the number of elements of a member that is an array. */
static inline size_t vrms_field_count(const json_t *object, const char *key)
{
	return json_array_size(json_object_get(object, key));
}

static inline void vrms_field_set_int(json_t *object, const char *key, json_int_t number)
{
	json_object_set_new(object, key, json_integer(number));
}

static inline void vrms_field_set_bool(json_t *object, const char *key, bool value)
{
	json_object_set_new(object, key, json_boolean(value));
}

static inline void vrms_field_add(json_t *object, const char *key, json_int_t number)
{
	vrms_field_set_int(object, key, vrms_field_int(object, key) + number);
}

/* Sets a string member.  A NULL text sets JSON's null. */
static inline void vrms_field_set_text(json_t *object, const char *key, const char *text)
{
	json_object_set_new(object, key, text == NULL ? json_null() : json_string(text));
}

/* Appends a string to an array.  A text that is NULL or is not UTF-8 is left out. */
static inline void vrms_field_append(json_t *array, const char *text)
{
	json_array_append_new(array, json_string(text));
}

/* Copies a member from another object, if that object has it. */
static inline void vrms_field_copy(json_t *to, const json_t *from, const char *key)
{
	json_object_set(to, key, json_object_get(from, key));
}

/* Does the same with each of the keys that follow `from`. */
#define VRMS_FIELD_COPY(to, from, ...) \
	vrms_field_copy_all(to, from, (const char *const[]){__VA_ARGS__, NULL})
static inline void vrms_field_copy_all(json_t *to, const json_t *from, const char *const *keys)
{
	for (; *keys != NULL; keys++) {
		vrms_field_copy(to, from, *keys);
	}
}

/* Returns a borrowed reference to the member.  If it is missing, it is first created by `make`,
 * which is json_object or json_array. */
static inline json_t *vrms_field_need(json_t *object, const char *key, json_t *(*make)(void))
{
	if (json_object_get(object, key) == NULL) {
		json_object_set_new(object, key, make());
	}
	return json_object_get(object, key);
}

/* Appends a value to a member that is an array or is missing, and takes over the reference. */
static inline void vrms_field_push(json_t *object, const char *key, json_t *value)
{
	json_array_append_new(vrms_field_need(object, key, json_array), value);
}

/* Inserts an object into an array that is sorted by the integer member `key`, behind its equals. It
 * takes over the reference. */
static inline void vrms_field_insert_by(json_t *array, json_t *row, const char *key)
{
	size_t at = json_array_size(array);

	while (at > 0 &&
	       vrms_field_int(json_array_get(array, at - 1), key) > vrms_field_int(row, key)) {
		at--;
	}
	json_array_insert_new(array, at, row);
}

/* Loops over a JSON array, which may be NULL.  It declares `row` for the element and `row`_at for
 * its index.  A break leaves `row`_in set, which ends the outer loop too. */
#define VRMS_EACH(row, array)                                                                   \
	for (size_t row##_at = 0, row##_in = 0; !row##_in && row##_at < json_array_size(array); \
	     row##_at++)                                                                        \
		for (json_t *row = json_array_get(array, row##_at); (row##_in = !row##_in);)

/* Loops over a JSON object, which may be NULL, and declares `key` and `value` for each member.  The
 * body may remove the current member only if it returns afterwards. */
#define VRMS_EACH_MEMBER(key, value, object)                                               \
	for (const char *key = json_object_iter_key(json_object_iter((json_t *)(object))), \
			*key##_in = NULL;                                                  \
	     key##_in == NULL && key != NULL;                                              \
	     key = json_object_iter_key(                                                   \
		 json_object_iter_next((json_t *)(object), json_object_key_to_iter(key)))) \
		for (json_t * value __attribute__((unused)) =                              \
			 json_object_iter_value(json_object_key_to_iter(key));             \
		     (key##_in = key##_in == NULL ? key : NULL) != NULL;)

/* Tells whether an array has that string. */
static inline bool vrms_field_lists(const json_t *array, const char *text)
{
	VRMS_EACH (row, array) {
		if (json_is_string(row) && strcmp(json_string_value(row), text) == 0) {
			return true;
		}
	}
	return false;
}

/* Returns the first object of an array whose member `key` is that text, or NULL. */
static inline json_t *vrms_field_find(const json_t *array, const char *key, const char *text)
{
	VRMS_EACH (row, array) {
		if (vrms_field_is(row, key, text)) {
			return row;
		}
	}
	return NULL;
}

#endif
