/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lvm/group.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/device.h"
#include "common/field.h"
#include "common/file.h"
#include "common/text.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum { FILE_BYTES_MAX = 65536 };

int vrms_vg_check_name(const char *name, size_t length_max, struct vrms_error *error)
{
	if (strspn(name, LETTERS) == 0 || name[strspn(name, LETTERS "_-.")] != '\0' ||
	    strlen(name) > length_max) {
		return vrms_error_set(error, -EINVAL,
				      "'%.80s' is not a letter or digit and up to %zu more of "
				      "those, '_', '-' and '.'",
				      name, length_max - 1);
	}
	return 0;
}

/* Source: dm_build_dm_name() of libdevmapper. */
static char *double_dashes(char *to, const char *name)
{
	for (; *name != '\0'; name++) {
		*to++ = *name;
		if (*name == '-') {
			*to++ = '-';
		}
	}
	return to;
}

bool vrms_lv_parse(const char *path, struct vrms_lv *ret_lv)
{
	struct vrms_lv lv = {0};

	if (strncmp(path, "/dev/", strlen("/dev/")) != 0) {
		return false;
	}
	const char *group = path + strlen("/dev/"), *slash = strchr(group, '/');

	if (slash == NULL || slash - group > VRMS_VG_NAME_MAX ||
	    vrms_vg_check_name(slash + 1, VRMS_LV_NAME_MAX, NULL) < 0) {
		return false;
	}
	memcpy(lv.group, group, (size_t)(slash - group));
	strcpy(lv.name, slash + 1);
	double_dashes(stpcpy(double_dashes(lv.mapping, lv.group), "-"), lv.name);
	if (vrms_vg_check_name(lv.group, VRMS_VG_NAME_MAX, NULL) < 0) {
		return false;
	}
	*ret_lv = lv;
	return true;
}

json_t *vrms_lv_path_of(const char *mapping)
{
	char path[256] = "/dev/";
	struct vrms_lv lv;

	for (size_t used = strlen(path); *mapping != '\0' && used + 1 < sizeof(path); mapping++) {
		bool is_doubled = mapping[0] == '-' && mapping[1] == '-';

		path[used++] = *mapping == '-' && !is_doubled ? '/' : *mapping;
		mapping += is_doubled;
	}
	return vrms_lv_parse(path, &lv) ? json_string(path) : NULL;
}

static int name_file(const char *group, char path[PATH_MAX], struct vrms_error *error)
{
	snprintf(path, PATH_MAX, VRMS_VG_FOLDER "/%s.json", group);
	return vrms_vg_check_name(group, VRMS_VG_NAME_MAX, error);
}

bool vrms_lv_is(const char *path)
{
	char file[PATH_MAX];
	struct vrms_lv lv;

	return vrms_lv_parse(path, &lv) && name_file(lv.group, file, NULL) == 0 &&
	       access(file, F_OK) == 0;
}

int vrms_lv_read(const char *path, struct vrms_lv *ret_lv, struct vrms_error *error)
{
	if (vrms_lv_is(path) && vrms_lv_parse(path, ret_lv)) {
		return 0;
	}
	return vrms_error_set(error, -EINVAL,
			      "'%.200s' is not /dev/GROUP/NAME, with a group that this host knows "
			      "and a name of up to %d letters, digits, '_', '-' and '.'",
			      path, VRMS_LV_NAME_MAX);
}

/* LVM reserves some prefixes of names, and some words after an underscore. */
void vrms_lv_name_stem(const char *vm, char ret_stem[VRMS_LV_STEM_BYTES])
{
	size_t used = (size_t)snprintf(ret_stem, VRMS_LV_STEM_BYTES, "vm-");

	for (; *vm != '\0' && used + 1 < VRMS_LV_STEM_BYTES; vm++) {
		bool is_plain = isascii((unsigned char)*vm) && isalnum((unsigned char)*vm);

		if (is_plain || ret_stem[used - 1] != '-') {
			ret_stem[used++] = is_plain ? *vm : '-';
		}
	}
	ret_stem[used - (ret_stem[used - 1] == '-')] = '\0';
}

/* According to "qemu-img measure", the tables of a 1 TiB image take 168 MB and each bitmap 2.1
 * MB. */
uint64_t vrms_lv_bytes_for(uint64_t disk_bytes)
{
	const uint64_t mib = 1 << 20;

	return (disk_bytes + disk_bytes / 4096 + 64 * mib) / mib * mib;
}

json_t *vrms_vg_names(void)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, "%s/*.json", VRMS_VG_FOLDER);
	json_t *names = json_array();

	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *name = found.gl_pathv[i] + sizeof(VRMS_VG_FOLDER);

		*strrchr(name, '.') = '\0';
		if (vrms_vg_check_name(name, VRMS_VG_NAME_MAX, NULL) == 0) {
			vrms_field_append(names, name);
		}
	}
	return names;
}

bool vrms_vg_is_any(void)
{
	json_auto_t *names = vrms_vg_names();

	return json_array_size(names) > 0;
}

int vrms_vg_check_devices(const json_t *devices, struct vrms_error *error)
{
	VRMS_EACH (device, devices) {
		const char *path = json_string_value(device) ?: "";

		if (!vrms_device_is_lasting(path) || path[strspn(path, LETTERS "/_-.:+")] != '\0') {
			return vrms_error_set(error, -EINVAL,
					      "'%.200s' is no lasting name of a device: take one "
					      "of /dev/disk/by-id or /dev/mapper",
					      path);
		}
	}
	if (json_array_size(devices) == 0) {
		return vrms_error_set(error, -EINVAL, "no \"devices\"");
	}
	return 0;
}

int vrms_vg_devices(const char *group, json_t *devices, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	char path[PATH_MAX];
	json_error_t why;
	int rc = name_file(group, path, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_text_read(path, FILE_BYTES_MAX, &text, NULL, error);
	if (rc == -ENOENT) {
		return vrms_error_set(error, rc, VRMS_VG_UNKNOWN " '%s' (vrms storage list)",
				      group);
	}
	if (rc < 0) {
		return rc;
	}
	json_auto_t *file = json_loads(text, JSON_REJECT_DUPLICATES, &why);

	if (file == NULL) {
		return vrms_error_set(error, -EINVAL, "%s:%d: %s", path, why.line, why.text);
	}
	if (vrms_vg_check_devices(json_object_get(file, "devices"), error) < 0) {
		return vrms_error_wrap(error, -EINVAL, "%s", path);
	}
	json_array_extend(devices, json_object_get(file, "devices"));
	return 0;
}

int vrms_vg_store(const char *group, json_t *devices, struct vrms_error *error)
{
	json_auto_t *file = json_pack("{sO*}", "devices", devices);
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(file, JSON_INDENT(2));
	char path[PATH_MAX];
	int rc = name_file(group, path, error);

	if (rc < 0) {
		return rc;
	}
	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (json_array_size(devices) == 0) {
		return vrms_file_remove(path, error);
	}
	rc = vrms_vg_check_devices(devices, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_file_mkdir_all(VRMS_VG_FOLDER, 0755, error);
	return rc < 0 ? rc : vrms_file_write_text(path, text, 0644, error);
}
