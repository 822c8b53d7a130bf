/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/fetched.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "backup/repository/document.h"
#include "common/field.h"
#include "common/utf8.h"
#include "common/alloc.h"

/* A loss is reported for a week.  A point that the source has not had for a year is forgotten. */
enum { REPORT_LOSS_S = 7 * 86400, REMEMBER_S = 366 * 86400, SUSPICIOUS_LOSS_MIN = 3 };

static const char path[] = "fetched";

struct vrms_fetched {
	/* Maps each origin to an object with the members from (the source's id), place (its
	 * folder), vm, number (the point's number at the source) and seen_s (when the source last
	 * had the point). */
	json_t *rows;
	const char *place;
	int64_t last_s; /* the seen_s that the previous copy wrote */
};

void vrms_fetched_free(struct vrms_fetched *fetched)
{
	if (fetched != NULL) {
		json_decref(fetched->rows);
		free(fetched);
	}
}

int vrms_fetched_read(struct vrms_repository *repository, const char *place,
		      struct vrms_fetched **ret_fetched, struct vrms_error *error)
{
	struct vrms_fetched *fetched VRMS_CLEANUP(vrms_fetched_freep) =
	    vrms_xcalloc(1, sizeof(*fetched));
	const char *origin;
	json_t *row;
	void *next;

	fetched->place = vrms_utf8_is(place) ? place : "?";
	int rc = vrms_document_read(vrms_repository_store(repository), path,
				    vrms_repository_master(repository), &fetched->rows, error);

	/* The document can be started anew, because each fetched point records its origin too. */
	if (rc == -ENOENT || vrms_store_is_damage(rc)) {
		vrms_error_clear(error);
	} else if (rc < 0) {
		return rc;
	}
	if (!json_is_object(fetched->rows)) {
		json_decref(fetched->rows);
		fetched->rows = json_object();
	}
	json_object_foreach(fetched->rows, origin, row)
	{
		fetched->last_s = MAX(fetched->last_s, vrms_field_int(row, "seen_s"));
	}
	json_object_foreach_safe(fetched->rows, next, origin, row)
	{
		if (vrms_field_int(row, "seen_s") < fetched->last_s - REMEMBER_S) {
			json_object_del(fetched->rows, origin);
		}
	}
	*ret_fetched = VRMS_TAKE(fetched);
	return 0;
}

int vrms_fetched_write(const struct vrms_fetched *fetched, struct vrms_repository *repository,
		       struct vrms_error *error)
{
	int rc = vrms_repository_guard(repository, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_document_write(vrms_repository_store(repository), path,
				   vrms_repository_master(repository), fetched->rows, error);
}

/* The hash covers only those fields that later versions of this program will write in the same way.
 */
int vrms_fetched_origin(const struct vrms_point *point, char *ret_origin, struct vrms_error *error)
{
	json_t *parts = json_array();
	json_auto_t *value =
	    json_pack("[s,s,I,I,o]", point->vm, point->uuid, (json_int_t)point->sequence,
		      (json_int_t)point->time_s, parts);
	uint8_t digest[VRMS_DIGEST_BYTES];

	for (size_t i = 0; i < point->part_count && value != NULL; i++) {
		const struct vrms_point_part *part = &point->parts[i];
		char root[2 * VRMS_NAME_BYTES + 1];

		vrms_hex_print(part->tree.root.bytes, VRMS_NAME_BYTES, root);
		if (json_array_append_new(parts, json_pack("[s,I,s]", part->name,
							   (json_int_t)part->bytes, root)) != 0) {
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
	}
	char *line VRMS_CLEANUP(vrms_freep) = json_dumps(value, JSON_COMPACT);

	if (line == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = vrms_digest(line, strlen(line), digest, error);

	vrms_hex_print(digest, VRMS_ID_BYTES, ret_origin);
	return rc;
}

int64_t vrms_fetched_now(const struct vrms_fetched *fetched)
{
	int64_t now_s = time(NULL);

	return now_s > fetched->last_s ? now_s : fetched->last_s + 1;
}

bool vrms_fetched_has(const struct vrms_fetched *fetched, const char *origin)
{
	return json_object_get(fetched->rows, origin) != NULL;
}

int vrms_fetched_note(struct vrms_fetched *fetched, const struct vrms_id *from, const char *origin,
		      const struct vrms_point *point, int64_t now_s)
{
	char source[VRMS_ID_TEXT_BYTES];

	vrms_id_print(from, source);
	if (json_object_set_new(fetched->rows, origin,
				json_pack("{s:s,s:s,s:s,s:I,s:I}", "from", source, "place",
					  fetched->place, "vm", point->vm, "number",
					  (json_int_t)point->sequence, "seen_s",
					  (json_int_t)now_s)) != 0) {
		return -ENOMEM;
	}
	return 0;
}

static bool is_from(const struct vrms_fetched *fetched, const json_t *row, const char *source)
{
	return vrms_field_is(row, "from", source) || vrms_field_is(row, "place", fetched->place);
}

/* These numbers describe the points of one VM at one source. */
struct point_counts {
	int64_t here, newest_here; /* the source has these now */
	int64_t gone, newest_gone; /* it lost these within the last week */
	int64_t gone_since_last;   /* it lost these since the previous copy */
};

static struct point_counts count(const struct vrms_fetched *fetched, const char *source,
				 const char *vm, int64_t now_s)
{
	struct point_counts point_counts = {0};

	VRMS_EACH_MEMBER (origin, row, fetched->rows) {
		int64_t seen_s = vrms_field_int(row, "seen_s"),
			sequence = vrms_field_int(row, "number");

		if (!is_from(fetched, row, source) || !vrms_field_is(row, "vm", vm)) {
			continue;
		}
		if (seen_s == now_s) {
			point_counts.here++;
			point_counts.newest_here = MAX(point_counts.newest_here, sequence);
		} else if (now_s - seen_s <= REPORT_LOSS_S) {
			point_counts.gone++;
			point_counts.gone_since_last += seen_s == fetched->last_s;
			point_counts.newest_gone = MAX(point_counts.newest_gone, sequence);
		}
	}
	return point_counts;
}

/* Describes a loss that pruning cannot explain, or returns false.  A prune keeps the newest point
 * and goes by days, so it removes neither all points nor most of them at once. */
static bool describe(const struct point_counts *point_counts, const char *vm, char *ret_text,
		     size_t size)
{
	if (point_counts->gone > 0 && point_counts->here == 0) {
		snprintf(ret_text, size, "%s: the source had %" PRId64 " points and has none", vm,
			 point_counts->gone);
	} else if (point_counts->newest_gone > point_counts->newest_here) {
		snprintf(ret_text, size,
			 "%s: the source has lost its newest point, %" PRId64
			 ", without a newer one",
			 vm, point_counts->newest_gone);
	} else if (point_counts->gone_since_last >= SUSPICIOUS_LOSS_MIN &&
		   point_counts->gone_since_last > point_counts->here) {
		snprintf(ret_text, size,
			 "%s: the source has lost %" PRId64
			 " points since the last copy, and has %" PRId64,
			 vm, point_counts->gone_since_last, point_counts->here);
	} else {
		return false;
	}
	return true;
}

int vrms_fetched_report_losses(const struct vrms_fetched *fetched, const struct vrms_id *from,
			       int64_t now_s, void (*report)(const char *text))
{
	json_t *reported VRMS_CLEANUP(json_decrefp) = json_object();
	char source[VRMS_ID_TEXT_BYTES];
	int losses = 0;

	vrms_id_print(from, source);
	VRMS_EACH_MEMBER (origin, row, fetched->rows) {
		const char *vm = vrms_field_text(row, "vm");
		char line[400];

		if (json_object_get(reported, vm) != NULL || !is_from(fetched, row, source)) {
			continue;
		}
		json_object_set_new(reported, vm, json_true());
		struct point_counts point_counts = count(fetched, source, vm, now_s);

		if (describe(&point_counts, vm, line, sizeof(line))) {
			report(line);
			losses++;
		}
	}
	return losses;
}
