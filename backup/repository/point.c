/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/point.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/field.h"
#include "common/utf8.h"

/* Beyond these, sums overflow and walks over a disk do not end. */
static const int64_t part_bytes_max = INT64_C(1) << 50;
static const int64_t time_s_max = INT64_C(253402300799); /* the end of the year 9999 */

static const char *const modes[] = {
    [VRMS_MODE_AUTO] = "auto",
    [VRMS_MODE_FULL] = "full",
    [VRMS_MODE_INCREMENTAL] = "incremental",
    [VRMS_MODE_DIFFERENTIAL] = "differential",
};

const char *vrms_mode_name(enum vrms_mode mode)
{
	return modes[mode];
}

int vrms_mode_parse(const char *text, enum vrms_mode *ret_mode, struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(modes); i++) {
		if (strcmp(text, modes[i]) == 0) {
			*ret_mode = (enum vrms_mode)i;
			return 0;
		}
	}
	return vrms_error_set(error, -EINVAL,
			      "unknown mode '%s' (full, incremental, differential, auto)", text);
}

void vrms_point_gaps_done(struct vrms_point_gaps *gaps)
{
	for (size_t i = 0; i < gaps->count; i++) {
		free(gaps->rows[i].name);
		free(gaps->rows[i].reason);
	}
	free(gaps->rows);
	memset(gaps, 0, sizeof(*gaps));
}

int vrms_point_gaps_add(struct vrms_point_gaps *gaps, const char *name, const char *reason,
			bool is_of_host)
{
	struct vrms_point_gap *gap = VRMS_TRY_APPEND(gaps->rows, gaps->count);

	if (gap == NULL) {
		return -ENOMEM;
	}
	*gap = (struct vrms_point_gap){strdup(name), strdup(reason), is_of_host};
	return gap->name != NULL && gap->reason != NULL ? 0 : -ENOMEM;
}

bool vrms_point_gaps_matter(const struct vrms_point_gaps *gaps)
{
	for (size_t i = 0; i < gaps->count; i++) {
		if (!gaps->rows[i].is_of_host &&
		    strcmp(gaps->rows[i].reason, VRMS_GAP_EXCLUDED) != 0) {
			return true;
		}
	}
	return false;
}

bool vrms_point_is_note(const char *text)
{
	return strlen(text) <= VRMS_NOTE_BYTES_MAX && vrms_utf8_is(text) &&
	       !vrms_utf8_has_control(text);
}

void vrms_point_done(struct vrms_point *point)
{
	for (size_t i = 0; i < point->part_count; i++) {
		struct vrms_point_part *part = &point->parts[i];

		free(part->name);
		free(part->reason);
		free(part->format);
		free(part->source);
		free(part->bitmap);
		free(part->image);
	}
	vrms_point_gaps_done(&point->gaps);
	free(point->parts);
	free(point->vm);
	free(point->uuid);
	free(point->consistency);
	free(point->host);
	free(point->note);
	free(point->checkpoint);
	free(point->taken_as);
	memset(point, 0, sizeof(*point));
}

struct vrms_point_part *vrms_point_add(struct vrms_point *point, const char *name, bool is_disk)
{
	struct vrms_point_part *part = VRMS_TRY_APPEND(point->parts, point->part_count);

	if (part == NULL) {
		return NULL;
	}
	part->is_disk = is_disk;
	part->name = strdup(name);
	part->reason = strdup("");
	part->format = strdup("");
	part->source = strdup("");
	part->bitmap = strdup("");
	part->image = strdup("");
	return part->name != NULL && part->reason != NULL && part->format != NULL &&
		       part->source != NULL && part->bitmap != NULL && part->image != NULL
		   ? part
		   : NULL;
}

const struct vrms_point_part *vrms_point_find(const struct vrms_point *point, const char *name)
{
	for (size_t i = 0; i < point->part_count; i++) {
		if (strcmp(point->parts[i].name, name) == 0) {
			return &point->parts[i];
		}
	}
	return NULL;
}

const struct vrms_point_part *vrms_point_find_file(const struct vrms_point *point, const char *name)
{
	const struct vrms_point_part *part = vrms_point_find(point, name);

	return part != NULL && !part->is_disk ? part : NULL;
}

uint64_t vrms_point_disk_bytes(const struct vrms_point *point)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < point->part_count; i++) {
		bytes += point->parts[i].is_disk ? point->parts[i].bytes : 0;
	}
	return bytes;
}

static json_t *encode_part(const struct vrms_point_part *part)
{
	char root[2 * VRMS_NAME_BYTES + 1];

	vrms_hex_print(part->tree.root.bytes, VRMS_NAME_BYTES, root);
	return json_pack("{s:s,s:s,s:I,s:I,s:s,s:s,s:s,s:s,s:s,s:s,s:s,s:I,s:I}", "name",
			 part->name, "kind", part->is_disk ? "disk" : "file", "bytes",
			 (json_int_t)part->bytes, "blocks", (json_int_t)part->tree.block_count,
			 "root", root, "mode", vrms_mode_name(part->mode), "reason",
			 part->reason ?: "", "format", part->format ?: "", "source",
			 part->source ?: "", "bitmap", part->bitmap ?: "", "image",
			 part->image ?: "", "read_bytes", (json_int_t)part->read_bytes,
			 "changed_bytes", (json_int_t)part->changed_bytes);
}

json_t *vrms_point_gaps_encode(const struct vrms_point_gaps *gaps, bool is_of_host)
{
	json_t *list VRMS_CLEANUP(json_decrefp) = json_array();

	for (size_t i = 0; i < gaps->count; i++) {
		const struct vrms_point_gap *gap = &gaps->rows[i];

		if (gap->is_of_host == is_of_host &&
		    json_array_append_new(list, json_pack("{s:s,s:s}", "name", gap->name,
							  is_of_host ? "source" : "reason",
							  gap->reason)) != 0) {
			return NULL;
		}
	}
	return VRMS_TAKE(list);
}

json_t *vrms_point_encode(const struct vrms_point *point)
{
	json_t *value VRMS_CLEANUP(json_decrefp) =
	    json_pack("{s:s,s:s,s:I,s:I,s:I,s:b,s:s,s:s,s:s,s:s,s:I,s:I,s:I,s:I,s:[]}", "vm",
		      point->vm, "uuid", point->uuid ?: "", "sequence", (json_int_t)point->sequence,
		      "time", (json_int_t)point->time_s, "generation",
		      (json_int_t)point->generation, "self_contained",
		      (int)point->is_self_contained, "mode", vrms_mode_name(point->mode),
		      "consistency", point->consistency ?: "", "host", point->host ?: "",
		      "checkpoint", point->checkpoint ?: "", "base",
		      (json_int_t)point->base_sequence, "full", (json_int_t)point->full_sequence,
		      "stored_bytes", (json_int_t)point->stored_bytes, "duration_ms",
		      (json_int_t)point->duration_ms, "parts");

	for (size_t i = 0; i < point->part_count; i++) {
		if (json_array_append_new(json_object_get(value, "parts"),
					  encode_part(&point->parts[i])) != 0) {
			return NULL;
		}
	}
	if (json_object_set_new(value, "note", json_string(point->note ?: "")) != 0 ||
	    json_object_set_new(value, "keep", json_boolean(point->is_kept)) != 0) {
		return NULL;
	}
	if (point->full_count > 0) {
		vrms_field_set_int(value, "full_count", point->full_count);
	}
	if (point->taken_as != NULL &&
	    json_object_set_new(value, "taken_as", json_string(point->taken_as)) != 0) {
		return NULL;
	}
	if (point->fetched_s > 0 &&
	    (json_object_set_new(value, "fetched", json_integer(point->fetched_s)) != 0 ||
	     json_object_set_new(value, "origin", json_string(point->origin)) != 0)) {
		return NULL;
	}
	return json_object_set_new(value, "missing", vrms_point_gaps_encode(&point->gaps, false)) !=
			   0 ||
		       json_object_set_new(value, "needs",
					   vrms_point_gaps_encode(&point->gaps, true)) != 0
		   ? NULL
		   : VRMS_TAKE(value);
}

int vrms_point_set_text(char **field, const char *text)
{
	free(*field);
	*field = strdup(text ?: "");
	return *field != NULL ? 0 : -ENOMEM;
}

static int decode_part(json_t *value, struct vrms_point *point, struct vrms_error *error)
{
	const char *name, *kind, *root, *mode, *reason, *format, *source, *bitmap;
	const char *image = ""; /* older points do not say it */
	json_int_t bytes, blocks, read_bytes, changed_bytes;
	struct vrms_point_part *part;
	json_error_t problem;
	int rc;

	if (json_unpack_ex(value, &problem, 0,
			   "{s:s,s:s,s:I,s:I,s:s,s:s,s:s,s:s,s:s,s:s,s?s,s:I,s:I}", "name", &name,
			   "kind", &kind, "bytes", &bytes, "blocks", &blocks, "root", &root, "mode",
			   &mode, "reason", &reason, "format", &format, "source", &source, "bitmap",
			   &bitmap, "image", &image, "read_bytes", &read_bytes, "changed_bytes",
			   &changed_bytes) != 0) {
		return vrms_error_set(error, -EBADMSG, "%s", problem.text);
	}
	part = vrms_point_add(point, name, strcmp(kind, "disk") == 0);
	if (part == NULL || vrms_point_set_text(&part->reason, reason) < 0 ||
	    vrms_point_set_text(&part->format, format) < 0 ||
	    vrms_point_set_text(&part->source, source) < 0 ||
	    vrms_point_set_text(&part->bitmap, bitmap) < 0 ||
	    vrms_point_set_text(&part->image, image) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = vrms_mode_parse(mode, &part->mode, error);
	if (rc < 0 || bytes < 0 || bytes > part_bytes_max || blocks < 0 || read_bytes < 0 ||
	    changed_bytes < 0 || vrms_hex_parse(root, part->tree.root.bytes, VRMS_NAME_BYTES) < 0) {
		return vrms_error_set(error, -EBADMSG, "part '%s': impossible values", name);
	}
	part->bytes = (uint64_t)bytes;
	part->tree.block_count = (uint64_t)blocks;
	part->tree.generation = point->generation;
	part->read_bytes = (uint64_t)read_bytes;
	part->changed_bytes = (uint64_t)changed_bytes;
	return 0;
}

/* Older points have no such lists. */
static int decode_gaps(const json_t *value, bool is_of_host, struct vrms_point *point,
		       struct vrms_error *error)
{
	const char *key = is_of_host ? "needs" : "missing";

	VRMS_EACH (gap, json_object_get(value, key)) {
		const char *name = json_string_value(json_object_get(gap, "name"));
		const char *reason =
		    json_string_value(json_object_get(gap, is_of_host ? "source" : "reason"));

		if (name == NULL || reason == NULL) {
			return vrms_error_set(error, -EBADMSG, "'%s' names nothing", key);
		}
		if (vrms_point_gaps_add(&point->gaps, name, reason, is_of_host) < 0) {
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
	}
	return 0;
}

static int decode(json_t *value, struct vrms_point *point, struct vrms_error *error)
{
	json_int_t sequence, time_s, generation, base, full, stored, duration;
	const char *vm, *uuid, *mode, *consistency, *host, *checkpoint;
	json_t *parts;
	json_error_t problem;
	int is_self_contained, rc;

	if (json_unpack_ex(value, &problem, 0,
			   "{s:s,s:s,s:I,s:I,s:I,s:b,s:s,s:s,s:s,s:s,s:I,s:I,s:I,s:I,s:o}", "vm",
			   &vm, "uuid", &uuid, "sequence", &sequence, "time", &time_s, "generation",
			   &generation, "self_contained", &is_self_contained, "mode", &mode,
			   "consistency", &consistency, "host", &host, "checkpoint", &checkpoint,
			   "base", &base, "full", &full, "stored_bytes", &stored, "duration_ms",
			   &duration, "parts", &parts) != 0) {
		return vrms_error_set(error, -EBADMSG, "%s", problem.text);
	}
	if (vrms_point_set_text(&point->vm, vm) < 0 ||
	    vrms_point_set_text(&point->uuid, uuid) < 0 ||
	    vrms_point_set_text(&point->consistency, consistency) < 0 ||
	    vrms_point_set_text(&point->host, host) < 0 ||
	    vrms_point_set_text(&point->note, vrms_field_text(value, "note")) < 0 ||
	    vrms_point_set_text(&point->checkpoint, checkpoint) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	point->fetched_s = vrms_field_int(value, "fetched");
	if (sequence <= 0 || sequence > VRMS_SEQUENCE_MAX || time_s < 0 || time_s > time_s_max ||
	    point->fetched_s < 0 || point->fetched_s > time_s_max || generation < 0 ||
	    generation > UINT32_MAX || base < 0 || full < 0 || stored < 0 || vm[0] == '\0' ||
	    !json_is_array(parts)) {
		return vrms_error_set(error, -EBADMSG, "impossible values");
	}
	rc = vrms_mode_parse(mode, &point->mode, error);
	point->sequence = (uint64_t)sequence;
	point->time_s = time_s;
	point->generation = (uint32_t)generation;
	point->is_self_contained = is_self_contained != 0;
	point->base_sequence = (uint64_t)base;
	point->full_sequence = (uint64_t)full;
	point->stored_bytes = (uint64_t)stored;
	point->duration_ms = duration;
	point->full_count = (uint16_t)vrms_field_int(value, "full_count");
	point->is_kept = vrms_field_true(value, "keep");
	snprintf(point->origin, sizeof(point->origin), "%s", vrms_field_text(value, "origin"));
	if (vrms_field_has(value, "taken_as") &&
	    vrms_point_set_text(&point->taken_as, vrms_field_text(value, "taken_as")) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	VRMS_EACH (part, parts) {
		if (rc == 0) {
			rc = decode_part(part, point, error);
		}
	}
	if (rc < 0) {
		return rc;
	}
	rc = decode_gaps(value, false, point, error);
	return rc < 0 ? rc : decode_gaps(value, true, point, error);
}

/* All texts that commands print. */
static void disarm_texts(struct vrms_point *point)
{
	char *const own[] = {point->vm,   point->uuid, point->consistency,
			     point->host, point->note, point->checkpoint};

	for (size_t i = 0; i < VRMS_COUNT_OF(own); i++) {
		vrms_utf8_mask_controls(own[i]);
	}
	for (size_t i = 0; i < point->part_count; i++) {
		vrms_utf8_mask_controls(point->parts[i].name);
		vrms_utf8_mask_controls(point->parts[i].reason);
		vrms_utf8_mask_controls(point->parts[i].format);
		vrms_utf8_mask_controls(point->parts[i].source);
		vrms_utf8_mask_controls(point->parts[i].bitmap);
	}
	for (size_t i = 0; i < point->gaps.count; i++) {
		vrms_utf8_mask_controls(point->gaps.rows[i].name);
		vrms_utf8_mask_controls(point->gaps.rows[i].reason);
	}
}

int vrms_point_decode(const json_t *value, struct vrms_point *ret_point, struct vrms_error *error)
{
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	int rc = decode((json_t *)(uintptr_t)value, &point, error);

	if (rc == 0) {
		disarm_texts(&point);
		*ret_point = point;
		point = (struct vrms_point){0};
	}
	return rc;
}
