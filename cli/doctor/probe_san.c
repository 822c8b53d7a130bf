/* Probes of this host's reservation keys, multipath devices and logical volumes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <glob.h>

#include "cli/doctor/probe.h"
#include "lvm/group.h"
#include "quorum/fencing/host_policy.h"
#include "san/multipath_conf.h"
#include "san/pr.h"

static int run_agent(const struct vrms_probe_call *call, const char *input, const char *action,
		     struct vrms_child_result *result)
{
	json_auto_t *lines = json_sprintf("%spower_timeout=3\naction=%s\n", input, action);
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("fence_vrms_scsi"),
					     .input = json_string_value(lines),
					     .timeout_ms = call->limit_ms};
	int rc = vrms_child_run(&spec, result, call->error);

	/* The action "status" exits with 2 for a node that is off. */
	if (rc < 0 || result->exit_code == 0 || result->exit_code == 2) {
		return rc;
	}
	return vrms_error_set(call->error, -EIO, "%s", vrms_child_last_line(result->errors));
}

int vrms_probe_reservations(const struct vrms_probe_call *call)
{
	struct vrms_child_result list VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_child_result status VRMS_CLEANUP(vrms_child_result_done) = {0};
	const char *node = call->node >= 0 ? vrms_cib_node(call->cib, call->node)->name : NULL;
	char *input VRMS_CLEANUP(vrms_freep) =
	    node != NULL ? vrms_host_policy_storage_input(call->cib, node) : NULL;

	if (input == NULL) {
		return 0;
	}
	json_t *found = vrms_field_need(call->facts, "reservations", json_object);

	/* The agent refuses parameters with which two nodes would share a key. */
	if (run_agent(call, input, "list", &list) < 0) {
		vrms_field_set_text(found, "error", call->error->text);
		return 0;
	}
	for (char *rest = list.output, *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (strcmp(strsep(&line, ","), node) == 0) {
			vrms_field_set_text(found, "key", line);
		}
	}
	json_object_set_new(found, "multipathd",
			    vrms_multipath_reservation_keys(VRMS_MULTIPATH_CONF));
	int rc = run_agent(call, input, "status", &status);

	for (char *rest = status.errors, *line; rc == 0 && (line = strsep(&rest, "\n")) != NULL;) {
		const char *end = strstr(line, ": " VRMS_PR_NO_KEY_TEXT);

		if (end != NULL) {
			vrms_field_push(found, "missing", json_stringn(line, (size_t)(end - line)));
		}
	}
	return rc;
}

/* multipathd prints "on" for a map that queues without a limit (snprint_queueing()). */
static int find_queueing(const struct vrms_probe_call *call, json_t *names)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	const char *const *argv = VRMS_ARGV("multipathd", "show", "maps", "raw", "format", "%Q:%n");
	int rc = vrms_probe_output(call, argv, 0, &text);

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (strncmp(line, "on:", strlen("on:")) == 0) {
			vrms_field_append(names, line + strlen("on:"));
		}
	}
	return rc;
}

/* These settings say how LVM has to treat this host's devices, udev and locks (lvm.conf(5)). */
#define HOST_SETTINGS                                                                           \
	"lvm", "lvmconfig", "--typeconfig=diff", "devices/types",                               \
	    "devices/allow_mixed_block_sizes", "activation/udev_sync", "activation/udev_rules", \
	    "activation/verify_udev_operations", "global/locking_dir"

int vrms_probe_lvm_settings(const struct vrms_probe_call *call)
{
	/* lvmconfig fails when a setting is not in the file, and prints the others all the same. */
	enum { NOT_SET = 5 };
	static const char folder[] = "LVM_SYSTEM_DIR=" VRMS_VG_FOLDER;
	char *hosts VRMS_CLEANUP(vrms_freep) = NULL;
	char *ours VRMS_CLEANUP(vrms_freep) = NULL;
	json_t *lacking = vrms_field_need(call->facts, "lvm_settings", json_array);

	if (!vrms_vg_is_any()) {
		return 0;
	}
	int rc = vrms_probe_output(call, VRMS_ARGV(HOST_SETTINGS), NOT_SET, &hosts);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_probe_output(call, VRMS_ARGV("env", folder, HOST_SETTINGS), NOT_SET, &ours);
	for (char *rest = hosts, *line; rc == 0 && (line = strsep(&rest, "\n")) != NULL;) {
		if (strstr(ours, line) == NULL) {
			vrms_field_append(lacking, line);
		}
	}
	return rc;
}

int vrms_probe_mappings(const struct vrms_probe_call *call)
{
	glob_t devices VRMS_CLEANUP(globfree) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	json_t *found = vrms_field_need(call->facts, "mappings", json_object);
	bool has_multipath = false;

	if (glob("/sys/block/dm-*", 0, NULL, &devices) != 0) {
		return 0;
	}
	int rc = vrms_probe_output(call,
				   VRMS_ARGV("dmsetup", "info", "-c", "--noheadings",
					     "--separator=:", "-o", "open,uuid,name"),
				   0, &text);

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		bool is_open = strcmp(strsep(&line, ":"), "0") != 0;
		const char *uuid = strsep(&line, ":") ?: "";
		json_auto_t *path = line != NULL ? vrms_lv_path_of(line) : NULL;

		has_multipath = has_multipath || strncmp(uuid, "mpath-", strlen("mpath-")) == 0;
		if (strncmp(uuid, "LVM-", strlen("LVM-")) == 0 && path != NULL &&
		    !vrms_lv_is(json_string_value(path))) {
			json_object_set_new(vrms_field_need(found, "volumes", json_object), uuid,
					    json_pack("{sO sb}", "path", path, "open", is_open));
		}
	}
	if (has_multipath) {
		return find_queueing(call, vrms_field_need(found, "queueing", json_array));
	}
	return rc;
}
