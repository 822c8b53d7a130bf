/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lvm/call.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/word_list.h"
#include "lvm/group.h"

enum {
	CALL_MS = 60000,
	ARGUMENTS_MAX = VRMS_LVM_ARGUMENTS_MAX + 8,
	READS = 3,
	REPORT_BYTES_MAX = 64 << 20
};

void vrms_lvm_note(const char *state, const char *text)
{
	static const struct sockaddr_un address = {AF_UNIX, VRMS_LVM_NOTES_PATH};
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	json_auto_t *note = json_pack("{ss ss}", "state", state, "text", text);
	char *line VRMS_CLEANUP(vrms_freep) = json_dumps(note, JSON_COMPACT);

	if (fd >= 0 && line != NULL) {
		(void)sendto(fd, line, strlen(line), MSG_DONTWAIT,
			     (const struct sockaddr *)&address, sizeof(address));
	}
}

char *vrms_lvm_join(const json_t *texts, const char *prefix, const char *between)
{
	char *joined = NULL;
	size_t size;
	FILE *out = open_memstream(&joined, &size);

	if (out == NULL) {
		return NULL;
	}
	VRMS_EACH (text, texts) {
		fprintf(out, "%s%s%s", text_at > 0 ? between : "", prefix,
			json_string_value(text) ?: "");
	}
	fclose(out);
	return joined;
}

/* LVM seldom names the cause in its last line, so the error has all lines except the warnings. */
static int set_error(const char *command, const struct vrms_child_result *result,
		     struct vrms_error *error)
{
	json_auto_t *lines = json_array();

	for (char *rest = result->errors, *line; (line = strsep(&rest, "\n")) != NULL;) {
		line += strspn(line, " ");
		if (line[0] != '\0' && strstr(line, "WARNING:") == NULL &&
		    strstr(line, " leaked on ") == NULL) {
			vrms_field_append(lines, line);
		}
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_lvm_join(lines, "", " ");

	return vrms_error_set(error, -EIO, "%s ended with %d: %s", command, result->exit_code,
			      text ?: "");
}

static void note_call(const char *const *arguments, int64_t took_ms, int exit_code)
{
	char text[512];
	size_t used =
	    (size_t)snprintf(text, sizeof(text), "%" PRId64 " ms, exit %d, by %.32s:", took_ms,
			     exit_code, program_invocation_short_name);

	for (; *arguments != NULL && used < sizeof(text); arguments++) {
		used += (size_t)snprintf(text + used, sizeof(text) - used, " %s", *arguments);
	}
	vrms_lvm_note("lvm", text);
}

/* lvm gets a folder and an environment of its own, so that the host's lvm.conf, lvmlocal.conf, host
 * tags, profiles and variables do not apply (lvm(8), "ENVIRONMENT VARIABLES").  Hints are switched
 * off, because they cache on this host what other hosts may change.  The host lock is passed as
 * standard input, because lvm closes all other descriptors (_close_stray_fds()). */
static int call(const json_t *devices, const char *const *arguments, int host_lock_fd,
		struct vrms_child_result *result, struct vrms_error *error)
{
	static const char settings[] = "devices/hints=\"none\" "
				       "backup/backup_dir=\"/etc/lvm/backup\" "
				       "backup/archive_dir=\"/etc/lvm/archive\"";
	char *list VRMS_CLEANUP(vrms_freep) = vrms_lvm_join(devices, "", ",");
	json_auto_t *path = json_sprintf("PATH=%s", getenv("PATH") ?: "/usr/sbin:/usr/bin");
	const char *argv[ARGUMENTS_MAX] = {"lvm", arguments[0], "--devices",
					   list,  "--config",   settings};
	const struct vrms_child_spec spec = {.argv = argv,
					     .envp = VRMS_ARGV("LVM_SYSTEM_DIR=" VRMS_VG_FOLDER,
							       json_string_value(path)),
					     .timeout_ms = CALL_MS,
					     .output_max = REPORT_BYTES_MAX,
					     .input_fd = host_lock_fd};
	int64_t began_ms = vrms_now_ms();

	if (list == NULL || list[0] == '\0') {
		return vrms_error_set(error, -EINVAL, "%s: no devices", arguments[0]);
	}
	for (size_t from = 1, to = 6; arguments[from] != NULL; from++, to++) {
		assert(to + 1 < ARGUMENTS_MAX);
		argv[to] = arguments[from];
	}
	int rc = vrms_child_run(&spec, result, error);

	if (rc == -ENOENT) {
		return vrms_error_set(error, -ENOPKG,
				      "lvm is not installed (Debian package: lvm2)");
	}
	note_call(arguments, vrms_now_ms() - began_ms, result->exit_code);
	return rc < 0 || result->exit_code == 0 ? rc : set_error(arguments[0], result, error);
}

int vrms_lvm_run(const json_t *devices, const char *const *arguments, int host_lock_fd,
		 struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	return call(devices, arguments, host_lock_fd, &result, error);
}

/* A reader holds no lock and may find a half-written header, so a failed report is repeated
 * (xapi-project/sm, pull request 561). */
int vrms_lvm_report(const json_t *devices, const char *command, const char *fields,
		    const char *group, json_t **ret_rows, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = -EIO;

	for (int i = 0; i < READS && rc == -EIO; i++) {
		vrms_child_result_done(&result);
		rc = call(devices,
			  VRMS_ARGV(command, "--driverloaded=n", "--reportformat=json", "--units=b",
				    "--nosuffix", "-o", fields, group),
			  -1, &result, error);
	}
	if (rc < 0) {
		return rc;
	}
	json_auto_t *all = json_loads(result.output, 0, NULL);
	json_t *rows =
	    json_object_getn(json_array_get(json_object_get(all, "report"), 0), command, 2);

	if (!json_is_array(rows)) {
		return vrms_error_set(error, -EPROTO, "%s has printed no report", command);
	}
	*ret_rows = json_incref(rows);
	return 0;
}

int64_t vrms_lvm_number(const json_t *row, const char *field)
{
	return strtoll(vrms_field_text(row, field), NULL, 10);
}

static const char *our_tag(const char *tags)
{
	static const char *const ours[] = {VRMS_LV_READY, VRMS_LV_NEW, VRMS_LV_DIRTY, VRMS_LV_GONE};

	for (size_t i = 0; i < VRMS_COUNT_OF(ours); i++) {
		if (vrms_text_has_word(tags, ",", ours[i])) {
			return ours[i];
		}
	}
	return "";
}

int vrms_lvm_volumes(const char *group, json_t **ret_volumes, struct vrms_error *error)
{
	json_auto_t *devices = json_array();
	json_auto_t *rows = NULL;
	struct vrms_lv lv;
	int rc = vrms_vg_devices(group, devices, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lvm_report(devices, "lvs", "lv_path,lv_size,lv_tags,lv_health_status", group,
			     &rows, error);
	if (rc < 0) {
		return rc;
	}
	*ret_volumes = json_object();
	VRMS_EACH (row, rows) {
		const char *path = vrms_field_text(row, "lv_path");

		json_object_set_new(*ret_volumes, path,
				    json_pack("{sb sI ss}", "partial",
					      vrms_field_is(row, "lv_health_status", "partial"),
					      "bytes", (json_int_t)vrms_lvm_number(row, "lv_size"),
					      "tag",
					      vrms_lv_parse(path, &lv)
						  ? our_tag(vrms_field_text(row, "lv_tags"))
						  : ""));
	}
	return 0;
}

int vrms_lvm_volume(const char *path, json_t **ret_volume, struct vrms_error *error)
{
	json_auto_t *volumes = NULL;
	struct vrms_lv lv;
	int rc = vrms_lv_read(path, &lv, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lvm_volumes(lv.group, &volumes, error);
	if (rc < 0) {
		return rc;
	}
	if (json_object_get(volumes, path) == NULL) {
		return vrms_error_set(error, -ENOENT, "there is no volume %s", path);
	}
	*ret_volume = json_incref(json_object_get(volumes, path));
	return 0;
}
