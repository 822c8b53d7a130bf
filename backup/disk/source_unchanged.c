/* source_unchanged.c - a source that ends when somebody begins to write to its image.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/image_lock.h"
#include "backup/disk/source.h"
#include "common/cleanup.h"
#include "common/clock.h"

enum { LOOK_MS = 100 };

struct still_source {
	struct vrms_source inner;
	char *path;
	int64_t looked_ms;
};

static int still_content(void *context, struct vrms_extents *ret_extents, struct vrms_error *error)
{
	const struct still_source *source = context;

	return source->inner.content(source->inner.context, ret_extents, error);
}

static int still_dirty(void *context, struct vrms_extents *ret_extents, struct vrms_error *error)
{
	const struct still_source *source = context;

	return source->inner.dirty(source->inner.context, ret_extents, error);
}

static int still_submit(void *context, const struct vrms_source_read *read,
			struct vrms_error *error)
{
	struct still_source *source = context;
	int64_t now_ms = vrms_now_ms();

	if (now_ms - source->looked_ms >= LOOK_MS) {
		source->looked_ms = now_ms;
		if (vrms_image_is_written(source->path)) {
			return vrms_error_set(error, -EBUSY, "%s: " VRMS_SOURCE_WRITTEN,
					      source->path);
		}
	}
	return source->inner.submit(source->inner.context, read, error);
}

static int still_reap(void *context, uint64_t *ret_cookies, size_t max, struct vrms_error *error)
{
	const struct still_source *source = context;

	return source->inner.reap(source->inner.context, ret_cookies, max, error);
}

static void still_close(void *context)
{
	struct still_source *source = context;

	vrms_source_close(&source->inner);
	free(source->path);
	free(source);
}

int vrms_source_unchanged(const char *path, struct vrms_source *source, struct vrms_error *error)
{
	struct still_source *still = calloc(1, sizeof(*still));
	char *copy = strdup(path);

	if (still == NULL || copy == NULL) {
		free(still);
		free(copy);
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	still->inner = *source;
	still->path = copy;
	source->context = still;
	source->content = still_content;
	source->dirty = still->inner.dirty != NULL ? still_dirty : NULL;
	source->submit = still_submit;
	source->reap = still_reap;
	source->close = still_close;
	return 0;
}
