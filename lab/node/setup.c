/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/setup.h"

#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "common/field.h"

enum { FORMAT = 1 };

int vrms_lab_name_check(const char *name, struct vrms_error *error)
{
	size_t length = strlen(name);

	if (length > VRMS_LAB_NAME_MAX || name[0] < 'a' || name[0] > 'z' ||
	    strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != length) {
		return vrms_error_set(error, -EINVAL,
				      "\"%.64s\": the name of a lab is a lower case letter, then "
				      "letters, digits or '-', at most %d",
				      name, VRMS_LAB_NAME_MAX);
	}
	return 0;
}

int vrms_lab_dir_check(const char *dir, const char *what, struct vrms_error *error)
{
	if (dir[0] != '/') {
		return vrms_error_set(error, -EINVAL, "%s \"%.200s\" is not an absolute path", what,
				      dir);
	}
	if (strlen(dir) >= VRMS_LAB_DIR_SIZE) {
		return vrms_error_set(error, -ENAMETOOLONG, "%s \"%.64s...\" is longer than %d",
				      what, dir, VRMS_LAB_DIR_SIZE - 1);
	}
	for (const char *c = dir; *c != '\0'; c++) {
		if (iscntrl((unsigned char)*c) || strchr(":,\\\"", *c) != NULL) {
			return vrms_error_set(error, -EINVAL,
					      "%s \"%s\": no control character, colon, comma, "
					      "quote or backslash may be in it",
					      what, dir);
		}
	}
	if (strcmp(dir, "/") == 0 || strstr(dir, "/../") != NULL) {
		return vrms_error_set(error, -EINVAL, "%s \"%s\" is no place for it", what, dir);
	}
	return 0;
}

int vrms_lab_setup_ring_count(const struct vrms_lab_setup *setup)
{
	return setup->node_count - setup->remote_count;
}

const char *vrms_lab_setup_prefix(const struct vrms_lab_setup *setup)
{
	return setup->host_prefix[0] != '\0' ? setup->host_prefix : VRMS_LAB_PREFIX;
}

int vrms_lab_setup_set_prefix(struct vrms_lab_setup *setup, const char *prefix,
			      struct vrms_error *error)
{
	if (strlen(prefix) > VRMS_LAB_PREFIX_MAX ||
	    prefix[strspn(prefix, "abcdefghijklmnopqrstuvwxyz")] != '\0') {
		return vrms_error_set(
		    error, -EINVAL,
		    "the host prefix \"%.64s\" is not at most %d lower case letters", prefix,
		    VRMS_LAB_PREFIX_MAX);
	}
	strcpy(setup->host_prefix, prefix);
	return 0;
}

void vrms_lab_node_name_print(const char *prefix, int index, char name[VRMS_LAB_NODE_NAME_SIZE])
{
	snprintf(name, VRMS_LAB_NODE_NAME_SIZE, "%s%d", prefix, index + 1);
}

int vrms_lab_node_name_parse(const char *prefix, const char *name, int node_count, int *ret_index,
			     struct vrms_error *error)
{
	for (int i = 0; i < node_count; i++) {
		char known[VRMS_LAB_NODE_NAME_SIZE];

		vrms_lab_node_name_print(prefix, i, known);
		if (strcmp(name, known) == 0) {
			*ret_index = i;
			return 0;
		}
	}
	return vrms_error_set(error, -EINVAL, "no node \"%.64s\" in this lab: it has %s1 to %s%d",
			      name, prefix, prefix, node_count);
}

static json_t *stages_json(const struct vrms_lab_setup *setup)
{
	json_t *stages = json_array();

	for (int i = 0; i < setup->node_count && i < VRMS_LAB_NODES_MAX; i++) {
		json_array_append_new(stages, json_string(setup->stage_of[i]));
	}
	return stages;
}

static int read_stages(const json_t *stages, struct vrms_lab_setup *setup, struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_LAB_NODES_MAX; i++) {
		const char *stage = json_string_value(json_array_get(stages, i));

		if (stage == NULL || stage[0] == '\0') {
			continue;
		}
		int rc = vrms_lab_dir_check(stage, "stage", error);

		if (rc < 0) {
			return rc;
		}
		strcpy(setup->stage_of[i], stage);
	}
	return 0;
}

char *vrms_lab_setup_print(const struct vrms_lab_setup *setup)
{
	json_t *json VRMS_CLEANUP(json_decrefp) = json_pack(
	    "{s:i, s:s, s:s, s:s, s:i, s:I, s:I, s:b, s:b, s:b, s:b, s:b, s:b, s:o, s:b, s:b}",
	    "format", FORMAT, "name", setup->name, "id", setup->id, "stage", setup->stage, "nodes",
	    setup->node_count, "token_ms", (json_int_t)setup->token_ms, "boot_delay_ms",
	    (json_int_t)setup->boot_delay_ms, "libvirt", setup->has_libvirt, "vrmsd",
	    setup->has_vrmsd, "iscsi", setup->has_iscsi, "locks", setup->has_locks, "shared",
	    setup->is_shared, "no_sizes", setup->without_sizes, "stage_of", stages_json(setup),
	    "lvm", setup->has_lvm, "qemu_user", setup->has_qemu_user);

	json_object_set_new(json, "host_prefix", json_string(setup->host_prefix));
	json_object_set_new(json, "remotes", json_integer(setup->remote_count));
	json_object_set_new(json, "quorum_device", json_boolean(setup->has_qnetd));
	json_object_set_new(json, "stock", json_boolean(setup->is_stock));
	json_object_set_new(json, "fuse", json_boolean(setup->has_fuse));
	return json_dumps(json, JSON_INDENT(2));
}

static int check_id(const char *id, struct vrms_error *error)
{
	bool is_good =
	    strlen(id) == VRMS_LAB_ID_SIZE - 1 && id[strspn(id, "0123456789abcdefABCDEF")] == '\0';

	return is_good ? 0 : vrms_error_set(error, -EINVAL, "id \"%.64s\" is not one", id);
}

static int check_numbers(const struct vrms_lab_setup *setup, struct vrms_error *error)
{
	if (setup->node_count < 1 || setup->node_count > VRMS_LAB_NODES_MAX) {
		return vrms_error_set(error, -ERANGE, "nodes: %d is not within 1..%d",
				      setup->node_count, VRMS_LAB_NODES_MAX);
	}
	if (setup->remote_count < 0 || setup->remote_count >= setup->node_count) {
		return vrms_error_set(error, -ERANGE, "remotes: %d is not within 0..%d",
				      setup->remote_count, setup->node_count - 1);
	}
	if (setup->token_ms != 0 &&
	    (setup->token_ms < VRMS_LAB_TOKEN_MS_MIN || setup->token_ms > VRMS_LAB_TOKEN_MS_MAX)) {
		return vrms_error_set(error, -ERANGE, "token_ms: %lld is not within %d..%d",
				      (long long)setup->token_ms, VRMS_LAB_TOKEN_MS_MIN,
				      VRMS_LAB_TOKEN_MS_MAX);
	}
	if (setup->boot_delay_ms < 0) {
		return vrms_error_set(error, -ERANGE, "boot_delay_ms: %lld is negative",
				      (long long)setup->boot_delay_ms);
	}
	return 0;
}

int vrms_lab_setup_parse(const char *text, struct vrms_lab_setup *ret_setup,
			 struct vrms_error *error)
{
	struct vrms_lab_setup setup = {.name = ""};
	const char *name = "", *id = "", *stage = "";
	json_error_t why;
	json_int_t token_ms = 0;
	json_int_t boot_delay_ms = 0;
	int format = 0;
	int flag = 0; /* Unpacking only checks the types of the flags. */
	json_t *json VRMS_CLEANUP(json_decrefp) = json_loads(text, JSON_REJECT_DUPLICATES, &why);

	if (json == NULL ||
	    json_unpack_ex(json, &why, 0,
			   "{s:i, s:s, s:s, s:s, s:i, s:I, s:I, s:b, s?b, s?b, s?b, s?b, s?b, s?i}",
			   "format", &format, "name", &name, "id", &id, "stage", &stage, "nodes",
			   &setup.node_count, "token_ms", &token_ms, "boot_delay_ms",
			   &boot_delay_ms, "libvirt", &flag, "vrmsd", &flag, "iscsi", &flag,
			   "locks", &flag, "shared", &flag, "no_sizes", &flag, "remotes",
			   &setup.remote_count) < 0) {
		return vrms_error_set(error, -EINVAL, "line %d: %s", why.line, why.text);
	}
	if (format != FORMAT) {
		return vrms_error_set(error, -EINVAL, "format %d, this program knows %d", format,
				      FORMAT);
	}
	setup.token_ms = token_ms;
	setup.boot_delay_ms = boot_delay_ms;
	setup.has_libvirt = vrms_field_true(json, "libvirt");
	setup.has_vrmsd = vrms_field_true(json, "vrmsd");
	setup.has_iscsi = vrms_field_true(json, "iscsi");
	setup.has_qemu_user = json_is_true(json_object_get(json, "qemu_user"));
	setup.has_lvm = json_is_true(json_object_get(json, "lvm"));
	setup.has_locks = vrms_field_true(json, "locks");
	setup.has_qnetd = vrms_field_true(json, "quorum_device");
	setup.has_fuse = vrms_field_true(json, "fuse");
	setup.is_stock = vrms_field_true(json, "stock");
	setup.is_shared = vrms_field_true(json, "shared");
	setup.without_sizes = vrms_field_true(json, "no_sizes");
	int rc = vrms_lab_name_check(name, error);
	if (rc == 0) {
		rc = check_id(id, error);
	}
	if (rc == 0 && stage[0] != '\0') {
		rc = vrms_lab_dir_check(stage, "stage", error);
	}
	rc = rc < 0 ? rc : check_numbers(&setup, error);
	rc = rc < 0
		 ? rc
		 : vrms_lab_setup_set_prefix(&setup, vrms_field_text(json, "host_prefix"), error);
	rc = rc < 0 ? rc : read_stages(json_object_get(json, "stage_of"), &setup, error);
	if (rc < 0) {
		return rc;
	}
	/* All three were checked to fit. */
	strcpy(setup.name, name);
	strcpy(setup.id, id);
	strcpy(setup.stage, stage);
	*ret_setup = setup;
	return 0;
}
