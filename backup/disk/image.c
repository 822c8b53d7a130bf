/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "backup/disk/san_key.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/device.h"
#include "common/field.h"
#include "common/alloc.h"
#include "common/word_list.h"

/* A process that held the image may just be ending: a killed backup's, a VM's. */
enum { QEMU_IMG_MS = 60000, CONNECTIONS = 2, LOCK_WAIT_MS = 5000, LOCK_LOOK_MS = 100 };

static void free_names(char **names)
{
	for (size_t i = 0; names != NULL && names[i] != NULL; i++) {
		free(names[i]);
	}
	free(names);
}

void vrms_image_done(struct vrms_image *image)
{
	free_names(image->bitmaps);
	free_names(image->broken);
	free_names(image->below);
	json_decref(image->backing);
	free(image->data_file);
	free(image->path);
	free(image->format);
	memset(image, 0, sizeof(*image));
}

bool vrms_image_is_uri(const char *path)
{
	return strstr(path, "://") != NULL;
}

bool vrms_image_is_same(const char *path, const char *other)
{
	struct stat a, b;

	if (strcmp(path, other) == 0) {
		return true;
	}
	if (vrms_image_is_uri(path) || stat(path, &a) < 0 || stat(other, &b) < 0) {
		return false;
	}
	return (a.st_dev == b.st_dev && a.st_ino == b.st_ino) ||
	       (S_ISBLK(a.st_mode) && S_ISBLK(b.st_mode) && a.st_rdev == b.st_rdev);
}

/* "in-use": QEMU was killed, what the bitmap holds is not all; without "auto" it
 * was not recording. */
static void take_bitmaps(const json_t *data, struct vrms_image *image)
{
	json_t *list = json_object_get(data, "bitmaps");
	const char *compat = json_string_value(json_object_get(data, "compat"));
	size_t good_count = 0, broken_count = 0;

	image->can_bitmap =
	    strcmp(image->format, "qcow2") == 0 && compat != NULL && strcmp(compat, "0.10") != 0;
	image->bitmaps = vrms_xcalloc(json_array_size(list) + 1, sizeof(char *));
	image->broken = vrms_xcalloc(json_array_size(list) + 1, sizeof(char *));
	VRMS_EACH (bitmap, list) {
		const char *name = json_string_value(json_object_get(bitmap, "name"));
		const json_t *flags = json_object_get(bitmap, "flags");
		bool is_good =
		    !vrms_field_lists(flags, "in-use") && vrms_field_lists(flags, "auto");

		if (name != NULL && is_good) {
			image->bitmaps[good_count++] = vrms_xstrdup(name);
		} else if (name != NULL) {
			image->broken[broken_count++] = vrms_xstrdup(name);
		}
	}
}

/* chain: one entry for each image, the upper one first. */
static void take_below(const json_t *chain, struct vrms_image *image)
{
	size_t count = json_array_size(chain);

	image->below = vrms_xcalloc(count + 1, sizeof(char *));
	for (size_t i = 1; i < count; i++) {
		const char *name = vrms_field_text(json_array_get(chain, i), "filename");
		const char *format =
		    json_string_value(json_object_get(json_array_get(chain, i), "format"));
		const char *named = vrms_image_format_of(name);

		if (json_object_get(json_array_get(chain, i - 1), "backing-filename-format") ==
			NULL &&
		    format != NULL && strcmp(format, named != NULL ? named : "raw") != 0) {
			image->is_guessed = true;
		}
		image->below[i - 1] = vrms_xstrdup(name);
		image->has_mixed_sizes |= (uint64_t)vrms_field_int(json_array_get(chain, i),
								   "virtual-size") != image->bytes;
	}
}

static int take_info(const char *text, struct vrms_image *image, struct vrms_error *error)
{
	json_error_t problem;
	json_t *chain VRMS_CLEANUP(json_decrefp) = json_loads(text, 0, &problem);
	json_t *info = json_array_get(chain, 0);
	json_t *data = json_object_get(json_object_get(info, "format-specific"), "data");
	const char *data_file = json_string_value(json_object_get(data, "data-file"));
	const char *format;
	json_int_t bytes;

	if (chain == NULL) {
		return vrms_error_set(error, -EPROTO, "qemu-img: %s", problem.text);
	}
	if (json_unpack(info, "{s:s,s:I}", "format", &format, "virtual-size", &bytes) != 0 ||
	    bytes < 0) {
		return vrms_error_set(error, -EPROTO, "qemu-img says neither format nor size");
	}
	image->bytes = (uint64_t)bytes;
	image->format = vrms_xstrdup(format);
	image->data_file = vrms_xstrdup(data_file);
	take_bitmaps(data, image);
	take_below(chain, image);
	return 0;
}

/* The last line of what a program said, which is the one with the reason. */
static int say_why(const struct vrms_child_result *result, struct vrms_error *error)
{
	const char *line = vrms_child_last_line(result->errors);

	if (line[0] == '\0') {
		return vrms_error_set(error, -EIO, "qemu-img ended with %d", result->exit_code);
	}
	return vrms_error_set(error, -EIO, "%s", line);
}

/* QEMU's texts are never translated. */
static bool is_about_lock(const struct vrms_error *error)
{
	return strstr(error->text, "another process using") != NULL ||
	       strstr(error->text, "\" lock") != NULL;
}

const char *vrms_image_format_of(const char *path)
{
	static const char *const formats[] = {"qcow2", "raw", "qcow", "qed", "vmdk", "vdi", "vhdx"};
	const char *end = strrchr(path, '.');

	for (size_t i = 0; end != NULL && i < VRMS_COUNT_OF(formats); i++) {
		if (strcasecmp(end + 1, formats[i]) == 0) {
			return formats[i];
		}
	}
	return NULL;
}

static int inspect(const char *path, const char *format, struct vrms_image *ret_image,
		   struct vrms_error *error)
{
	const char *argv[10] = {"qemu-img", "info", "--output=json", "--backing-chain",
				"--force-share"};
	struct vrms_child_spec spec = {.argv = argv, .timeout_ms = QEMU_IMG_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_image image VRMS_CLEANUP(vrms_image_done) = {0};
	size_t count = 5;
	int rc;

	if (format != NULL) {
		argv[count++] = "-f";
		argv[count++] = format;
	}
	argv[count] = path;
	rc = vrms_child_run(&spec, &result, error);
	if (rc == 0 && result.exit_code != 0) {
		rc = say_why(&result, error);
	}
	if (rc == 0) {
		image.path = vrms_xstrdup(path);
		rc = take_info(result.output, &image, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "image '%s'", path);
	}
	*ret_image = image;
	memset(&image, 0, sizeof(image));
	return 0;
}

int vrms_image_inspect(const char *path, const char *format, struct vrms_image *ret_image,
		       struct vrms_error *error)
{
	struct vrms_image image = {0};
	bool was_cached = false;

	vrms_device_forget(path);
	int rc = inspect(path, format, &image, error);
	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; image.below[i] != NULL; i++) {
		was_cached = vrms_device_forget(image.below[i]) || was_cached;
	}
	if (was_cached) { /* the headers below may have been old ones */
		vrms_image_done(&image);
		return inspect(path, format, ret_image, error);
	}
	*ret_image = image;
	return 0;
}

/* A comma in a value is written twice (qemu(1), -drive). */
static void print_option(char **options, const char *name, const json_t *value)
{
	if (value == NULL) {
		return;
	}
	vrms_xappendf(options, ",%s=", name);
	if (json_is_boolean(value)) {
		vrms_xappendf(options, "%s", json_is_true(value) ? "on" : "off");
	} else if (json_is_integer(value)) {
		vrms_xappendf(options, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
	}
	for (const char *at = json_string_value(value); at != NULL && *at != '\0'; at++) {
		vrms_xappendf(options, *at == ',' ? "%c," : "%c", *at);
	}
}

static void print_layout(const json_t *info, bool is_upgrading, struct vrms_image_layout *layout)
{
	/* Source: qemu-img(1), the options of qcow2, and ImageInfoSpecificQCow2 of QEMU's QAPI. */
	static const char *const names[][2] = {
	    {"lazy_refcounts", "lazy-refcounts"}, {"refcount_bits", "refcount-bits"},
	    {"extended_l2", "extended-l2"},       {"compression_type", "compression-type"},
	    {"data_file", "data-file"},           {"data_file_raw", "data-file-raw"},
	};
	const json_t *data = json_object_get(json_object_get(info, "format-specific"), "data");
	const char *data_file = json_string_value(json_object_get(data, "data-file"));

	layout->options = vrms_xstrdup(
	    !is_upgrading && vrms_field_is(data, "compat", "0.10") ? "compat=0.10" : "compat=1.1");
	print_option(&layout->options, "cluster_size", json_object_get(info, "cluster-size"));
	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		print_option(&layout->options, names[i][0], json_object_get(data, names[i][1]));
	}
	layout->data_file = vrms_xstrdup(data_file);
}

int vrms_image_read_layout(const char *path, bool is_upgrading, struct vrms_image_layout *layout,
			   struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	vrms_device_forget(path);
	int rc = VRMS_CHILD_RUN(QEMU_IMG_MS, &result, error, "qemu-img", "info", "--output=json",
				"--force-share", "-f", "qcow2", "--", path);

	if (rc < 0 || result.exit_code != 0) {
		return rc;
	}
	json_auto_t *info = json_loads(result.output, 0, NULL);

	if (info == NULL) {
		return vrms_error_set(error, -EPROTO, "image '%s': qemu-img prints no JSON", path);
	}
	print_layout(info, is_upgrading, layout);
	return 0;
}

/* What the guest sees stays as it is, and so does the file's date: by that the agent knows whether
 * saved memory still fits the disk. */
static int run_keeping_date(const char *path, const struct vrms_child_spec *spec,
			    struct vrms_error *error)
{
	struct stat before;
	bool is_file = stat(path, &before) == 0 && S_ISREG(before.st_mode);
	int rc = vrms_child_check(spec, error);

	if (rc == 0 && is_file) {
		const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, before.st_mtim};

		(void)utimensat(AT_FDCWD, path, times, 0);
	}
	return rc;
}

static int change_bitmap(const struct vrms_image *image, const char *action, const char *bitmap,
			 struct vrms_error *error)
{
	const char *const argv[] = {"qemu-img",    "bitmap",    action, "-f",
				    image->format, image->path, bitmap, NULL};
	struct vrms_san_key_buffer keyed = {0};
	struct vrms_child_spec spec = {.argv = vrms_san_key_command(image->path, argv, &keyed),
				       .timeout_ms = QEMU_IMG_MS};
	struct vrms_error why = {0};
	struct vrms_deadline deadline = vrms_deadline_in(NULL, LOCK_WAIT_MS);
	int rc;

	do {
		vrms_device_forget(image->path);
		rc = run_keeping_date(image->path, &spec, &why);
	} while (rc < 0 && is_about_lock(&why) && vrms_deadline_pause(&deadline, LOCK_LOOK_MS));
	return rc < 0 ? vrms_error_set(error, rc, "image '%s': %s", image->path, why.text) : 0;
}

int vrms_image_bitmap_add(const struct vrms_image *image, const char *bitmap,
			  struct vrms_error *error)
{
	return change_bitmap(image, "--add", bitmap, error);
}

int vrms_image_bitmap_remove(const struct vrms_image *image, const char *bitmap,
			     struct vrms_error *error)
{
	return change_bitmap(image, "--remove", bitmap, error);
}

/* Returns QEMU's options for one image, which others may write meanwhile.  It takes over `backing`;
 * with NULL the header decides.  Source: BlockdevOptions of QEMU's QAPI. */
static json_t *describe_layer(const char *path, const char *format, json_t *backing)
{
	struct stat status;
	bool is_device = stat(path, &status) == 0 && S_ISBLK(status.st_mode);

	return json_pack("{s:s,s:b,s:b,s:{s:s,s:s},s:o*}", "driver", format, "read-only", 1,
			 "force-share", 1, "file", "driver", is_device ? "host_device" : "file",
			 "filename", path, "backing", backing);
}

static bool has_chain(const struct vrms_image *image, const struct vrms_image_layer *layers,
		      size_t count)
{
	for (size_t i = 0; i < count; i++) {
		/* A name in QEMU's JSON may have options, such as an offset, that a path lacks. */
		if (vrms_starts_with(image->below[i], "json:")) {
			return true;
		}
		if (image->below[i] == NULL ||
		    !vrms_image_is_same(image->below[i], layers[i].path)) {
			return false;
		}
	}
	return image->below[count] == NULL && !image->is_guessed;
}

int vrms_image_set_chain(struct vrms_image *image, const struct vrms_image_layer *layers,
			 size_t count)
{
	if (has_chain(image, layers, count)) {
		return 0;
	}
	free_names(image->below);
	image->below = vrms_xcalloc(count + 1, sizeof(char *));
	image->is_guessed = false;
	for (size_t i = 0; i < count; i++) {
		image->below[i] = vrms_xstrdup(layers[i].path);
	}
	/* null ends the chain, and a raw image has no such option. */
	image->backing =
	    count > 0 && strcmp(layers[count - 1].format, "raw") == 0 ? NULL : json_null();
	for (size_t i = count; i-- > 0;) {
		image->backing = describe_layer(layers[i].path, layers[i].format, image->backing);
		if (image->backing == NULL) {
			return -ENOMEM;
		}
	}
	return 0;
}

/* Returns the name by which qemu-nbd opens the image, or NULL for lack of memory. */
static char *describe_shared(const struct vrms_image *image)
{
	json_auto_t *value =
	    describe_layer(image->path, image->format, json_incref(image->backing));
	char *text VRMS_CLEANUP(vrms_freep) =
	    value != NULL ? json_dumps(value, JSON_COMPACT) : NULL;

	return text != NULL ? vrms_xasprintf("json:%s", text) : NULL;
}

static int start_server(const struct vrms_image *image, const char *bitmap,
			struct vrms_nbd_server **ret_server, struct vrms_error *error)
{
	char format[64], bitmap_option[128];
	const char *argv[12] = {"qemu-nbd", "--persistent", "--shared=8", "--read-only"};
	char *name VRMS_CLEANUP(vrms_freep) = NULL;
	size_t count = 4;

	if (vrms_image_is_uri(image->path)) {
		name = vrms_xstrdup(image->path);
		snprintf(format, sizeof(format), "--format=%s", image->format);
		argv[count++] = format;
	} else {
		name = describe_shared(image);
	}
	if (name == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (bitmap != NULL) {
		snprintf(bitmap_option, sizeof(bitmap_option), "--bitmap=%s", bitmap);
		argv[count++] = bitmap_option;
	}
	argv[count] = name;
	return vrms_nbd_server_start(argv, ret_server, error);
}

int vrms_image_open(const struct vrms_image *image, const char *bitmap,
		    struct vrms_source *ret_source, struct vrms_nbd_server **ret_server,
		    struct vrms_error *error)
{
	struct vrms_nbd_server *server VRMS_CLEANUP(vrms_nbd_server_stopp) = NULL;
	char context[160];
	struct vrms_nbd_options options = {.connections = CONNECTIONS};
	int rc;

	*ret_server = NULL;
	vrms_device_forget(image->path);
	for (size_t i = 0; image->below != NULL && image->below[i] != NULL; i++) {
		vrms_device_forget(image->below[i]);
	}
	if (image->is_guessed) {
		return vrms_error_set(error, -EINVAL,
				      "image '%s' does not say the format of an image below it "
				      "(qemu-img rebase -u -b FILE -F FORMAT)",
				      image->path);
	}
	if (strcmp(image->format, "raw") == 0 && bitmap == NULL &&
	    !vrms_image_is_uri(image->path)) {
		return vrms_source_file_open(image->path, ret_source, error);
	}
	rc = start_server(image, bitmap, &server, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "image '%s'", image->path);
	}
	options.uri = vrms_nbd_server_uri(server);
	if (bitmap != NULL) {
		snprintf(context, sizeof(context), "qemu:dirty-bitmap:%s", bitmap);
		options.dirty_bitmap = context;
	}
	rc = vrms_source_nbd_open(&options, ret_source, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "image '%s'", image->path);
	}
	*ret_server = VRMS_TAKE(server);
	return 0;
}
