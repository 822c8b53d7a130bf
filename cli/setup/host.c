/* Plans and applies the changes of "vrms setup" to this host: vrmsd.conf, the service vrmsd, and
 * the doctor's fixes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/vm/policy_hosts.h"
#include "cli/doctor/print.h"
#include "cli/setup/conf_edit.h"
#include "cli/setup/setup.h"
#include "common/printable.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/host.h"
#include "common/process.h"
#include "common/text.h"
#include "quorum/corosync/corosync_file.h"
#include "quorum/fencing/cib_fencing.h"
#include "quorum/api/ipc.h"
#include "quorum/api/settings.h"

#define RECORD VRMS_STATEDIR "/setup.json"

enum {
	FILE_BYTES_MAX = 65536,
	BACKUP_CONF_BYTES_MAX = 1 << 20,
	COMMAND_MS = 120000,
	AWAIT_MS = 60000,
	POLL_MS = 200
};

int vrms_setup_shell(const char *line, struct vrms_error *error)
{
	int rc = VRMS_CHILD_CHECK(COMMAND_MS, error, "sh", "-c", line);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s", line);
	}
	return 0;
}

/* ---- reading the host's state */

/* Verifies the pid and the settings path that vrmsd has reported against /proc.  While no vrmsd
 * runs, any user can answer in its place. */
static bool is_daemon(int pid, const char *path)
{
	size_t size = 0;
	char *status VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "status", NULL);
	char *words VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "cmdline", &size);

	return status != NULL && words != NULL && vrms_starts_with(status, "Name:\tvrmsd\n") &&
	       strstr(status, "\nUid:\t0\t") != NULL &&
	       (strcmp(path, VRMS_SETTINGS_PATH) == 0 ||
		(path[0] == '/' && memmem(words, size, path, strlen(path) + 1) != NULL));
}

static int find_daemon(struct vrms_setup *setup)
{
	json_auto_t *reply = NULL;
	int rc = vrms_ipc_ask(json_pack("{s:s}", "command", "settings"), &reply, setup->error);

	setup->conf_path = VRMS_SETTINGS_PATH;
	if (rc < 0 && rc != -EREMOTEIO) {
		return rc == -ECONNREFUSED ? 0 : rc;
	}
	setup->daemon = (int)vrms_field_int(reply, "pid");
	setup->conf_path = VRMS_SETUP_TEXT("%s", vrms_field_text(reply, "path"));
	if (!is_daemon(setup->daemon, setup->conf_path)) {
		return vrms_error_set(setup->error, -EPROTO,
				      "the running vrmsd is older than this command, or has a "
				      "relative path to its settings: restart vrmsd");
	}
	return 0;
}

int vrms_setup_open_host(struct vrms_setup *setup)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_settings settings VRMS_CLEANUP(vrms_settings_done) = {0};
	json_error_t where;
	int rc = find_daemon(setup);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_text_read(setup->conf_path, FILE_BYTES_MAX, &text, NULL, setup->error);
	if (rc < 0 && rc != -ENOENT) {
		return rc;
	}
	setup->conf_before = setup->conf_after = VRMS_SETUP_TEXT("%s", text ?: "");
	setup->record = json_load_file(RECORD, 0, &where);
	if (!json_is_object(setup->record) && access(RECORD, F_OK) == 0) {
		return vrms_error_set(setup->error, -EINVAL, RECORD " is damaged: %s", where.text);
	}
	if (setup->beats == NULL && vrms_settings_load(setup->conf_path, &settings, NULL) == 0 &&
	    settings.beat_device != NULL) {
		setup->beats = VRMS_SETUP_TEXT("%s", settings.beat_device);
	}
	return 0;
}

/* ---- planning */

void vrms_setup_add_command(struct vrms_setup *setup, const char *why, const char *line,
			    const char *undo)
{
	json_object_update_new(vrms_setup_step(setup, why, line, NULL),
			       json_pack("{s:b, s:s*}", "run", 1, "undo", undo));
}

static void set_option(struct vrms_setup *setup, const char *name, const char *value)
{
	setup->conf_after = vrms_setup_conf_set(setup->conf_after, name, value);
	vrms_setup_step(setup, VRMS_SETUP_TEXT("In %s of %s:", setup->conf_path, setup->host),
			VRMS_SETUP_TEXT("#   %s = %s", name, value ?: "no"), NULL);
}

static int note_priority(void *is_realtime, const char *section, const char *key, const char *value,
			 struct vrms_error *error)
{
	(void)error;
	if (strcmp(section, "system") == 0 && vrms_value_is(key, "sched_rr")) {
		*(bool *)is_realtime = vrms_value_is(value, "yes");
	}
	return 0;
}

/* Returns true if the administrator has agreed to "tuning = yes".  That is also the setting's
 * default, so it counts only where a vrmsd has used it: as a line of vrmsd.conf, or on a host that
 * has all that a short token needs already. */
static bool has_agreed(const struct vrms_setup *setup, const struct vrms_settings *now,
		       bool has_line)
{
	struct vrms_preconditions_cluster cluster =
	    vrms_cib_fencing_read(setup->facts.cib, setup->host);

	return (setup->record != NULL || setup->daemon != 0) &&
	       (has_line || (now->beat_device != NULL && cluster.asks_first && cluster.freezes));
}

static void plan_conf(struct vrms_setup *setup, struct vrms_settings *now, const char *tuning)
{
	bool is_realtime = true, was_observe_only = now->trial;

	now->trial = false;
	const char *word = vrms_settings_tuning_word(vrms_settings_tuning(now));
	bool has_line = vrms_setup_conf_has(setup, "tuning");

	if (tuning == NULL && strcmp(word, "yes") == 0 && !has_agreed(setup, now, has_line)) {
		tuning = "observe";
	}
	if (tuning != NULL && (strcmp(tuning, word) != 0 || !has_line)) {
		set_option(setup, "tuning", tuning);
	}
	setup->tuning_observes = strcmp(tuning ?: word, "observe") == 0;
	if (was_observe_only != setup->observe_only) {
		set_option(setup, "trial", setup->observe_only ? "yes" : NULL);
	}
	if (!setup->observe_only && setup->beats != NULL && now->second_beat_device == NULL &&
	    strcmp(now->beat_device ?: "", setup->beats) != 0) {
		set_option(setup, "beat_device", setup->beats);
	}
	if (setup->plan != NULL &&
	    (strcmp(setup->plan, "keep") == 0) != (now->plan == VRMS_SETTINGS_PLAN_KEEP)) {
		set_option(setup, "plan", setup->plan);
	}
	/* vrmsd must run at corosync's priority to measure the same delays. */
	if (vrms_corosync_file_read(VRMS_COROSYNC_FILE, note_priority, &is_realtime, NULL) == 0 &&
	    !is_realtime && now->realtime) {
		set_option(setup, "realtime", "no");
	}
}

static void add_signal(struct vrms_setup *setup, const char *why, const char *verb,
		       const char *signal)
{
	bool is_unit =
	    vrms_host_has_systemd() && vrms_setup_shell("systemctl is-active vrmsd", NULL) == 0;

	vrms_setup_add_command(setup, why,
			       is_unit ? VRMS_SETUP_TEXT("systemctl %s vrmsd", verb)
				       : VRMS_SETUP_TEXT("kill -%s %d", signal, setup->daemon),
			       NULL);
}

static void plan_daemon(struct vrms_setup *setup)
{
	const char *why =
	    setup->observe_only
		? "Run vrmsd, which only watches and keeps a journal for \"vrms report\"."
		: "Run vrmsd, which watches the VMs, writes the heartbeats and answers the other "
		  "hosts.";

	if (vrms_host_has_systemd() && vrms_setup_shell("systemctl is-enabled vrmsd", NULL) < 0) {
		vrms_setup_add_command(setup, why, "systemctl enable vrmsd",
				       "systemctl disable vrmsd");
	}
	if (setup->daemon != 0) {
		if (setup->conf_after != setup->conf_before) {
			add_signal(setup, why, "reload", "HUP");
		}
	} else if (vrms_host_has_systemd()) {
		vrms_setup_add_command(setup, why, "systemctl start vrmsd", NULL);
	} else {
		vrms_setup_add_command(setup, why, "cd / && setsid -f vrmsd >/dev/null 2>&1", NULL);
		vrms_setup_note(
		    setup,
		    "No systemd: start vrmsd at each boot, before Pacemaker. vrms-lab does.");
	}
}

/* The setting holds for all profiles, so it needs the administrator's wish.  Each host asks only at
 * its first setup. */
static bool wants_apparmor_fix(struct vrms_setup *setup)
{
	if (!vrms_setup_has_word(vrms_cib_property(setup->facts.cib, VRMS_SETUP_HOSTS),
				 setup->host) &&
	    vrms_task_offer(setup->task,
			    "VMs start faster, and are confined as before, if AppArmor does not "
			    "simplify\nexpressions. Set that in /etc/apparmor/parser.conf?")) {
		return true;
	}
	vrms_setup_note(setup, "VMs start faster after \"vrms doctor --fix host.apparmor\".");
	return false;
}

static void plan_fixes(struct vrms_setup *setup)
{
	VRMS_EACH (finding, setup->findings) {
		if (vrms_field_is(finding, "host", setup->host) && vrms_doctor_can_fix(finding) &&
		    !vrms_field_is(finding, "id", "host.boot") &&
		    (!vrms_field_is(finding, "id", "host.apparmor") || wants_apparmor_fix(setup))) {
			vrms_setup_add_command(setup,
					       VRMS_SETUP_TEXT("Fix %s: %s.",
							       vrms_field_text(finding, "id"),
							       vrms_field_text(finding, "text")),
					       vrms_field_text(finding, "mend"),
					       vrms_field_text(finding, "undo"));
			vrms_field_set_bool(finding, "mended", true);
		}
	}
}

int vrms_setup_plan_host(struct vrms_setup *setup, const char *tuning)
{
	struct vrms_settings now VRMS_CLEANUP(vrms_settings_done) = {0};

	if (vrms_setup_shell("command -v vrmsd && command -v fence_vrms_verdict", NULL) < 0) {
		return vrms_error_set(setup->error, -ENOENT,
				      "vrmsd is not in the PATH: install the package vrmsd");
	}
	int rc = vrms_settings_load(setup->conf_path, &now, setup->error);

	if (rc < 0) {
		return rc;
	}
	plan_conf(setup, &now, tuning);
	plan_daemon(setup);
	if (!setup->observe_only) {
		plan_fixes(setup);
	}
	return 0;
}

static void plan_backup_conf_undo(struct vrms_setup *setup)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_text_read(VRMS_SETUP_BACKUP_CONF, BACKUP_CONF_BYTES_MAX, &text, NULL, NULL) == 0 &&
	    strstr(text, VRMS_SETUP_MARK) != NULL) {
		setup->backup_conf = vrms_setup_conf_undo(text);
		VRMS_SETUP_DESCRIBE(setup,
				    "remove the lines of vrms setup from " VRMS_SETUP_BACKUP_CONF
				    "; the backups stay");
	}
}

void vrms_setup_plan_host_undo(struct vrms_setup *setup)
{
	const char *why = VRMS_SETUP_TEXT("On %s:", setup->host);

	if (setup->record == NULL) {
		return;
	}
	setup->conf_after = vrms_setup_conf_undo(setup->conf_before);
	VRMS_SETUP_DESCRIBE(setup, "remove the lines of vrms setup from %s", setup->conf_path);
	plan_backup_conf_undo(setup);
	if (setup->daemon != 0) {
		bool stops = vrms_field_true(setup->record, "started");

		add_signal(setup, why, stops ? "stop" : "reload", stops ? "TERM" : "HUP");
	}
	VRMS_EACH (line, json_object_get(setup->record, "undo")) {
		vrms_setup_add_command(setup, why, json_string_value(line) ?: ":", NULL);
	}
}

/* ---- applying */

int vrms_setup_save_record(struct vrms_setup *setup)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(json_dumps(setup->record, JSON_INDENT(1)));
	int rc = vrms_file_mkdir_all(VRMS_STATEDIR, 0755, setup->error);

	return rc < 0 ? rc : vrms_file_write_text(RECORD, text, 0644, setup->error);
}

/* Replaces a settings file, or removes it if `text` is NULL.  Its mode and a link to it stay. */
static int save_file(const char *path, const char *text, struct vrms_error *error)
{
	char *real VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);
	struct stat status = {.st_mode = 0644};

	if (text == NULL) {
		return vrms_file_remove(path, error);
	}
	(void)stat(path, &status);
	int rc = vrms_file_mkdir_all(VRMS_CONFDIR, 0755, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_file_write_text(real ?: path, text, status.st_mode & 0777, error);
}

static int save_conf(struct vrms_setup *setup)
{
	const char *backups = setup->backup_conf;
	bool goes = setup->conf_after[0] == '\0' && vrms_field_true(setup->record, "made_conf");
	int rc = 0;

	if (backups != NULL) {
		if (backups[0] == '\0' || access(VRMS_SETUP_BACKUP_CONF, F_OK) < 0) {
			vrms_policy_hosts_forget();
		}
		rc = save_file(VRMS_SETUP_BACKUP_CONF, backups[0] != '\0' ? backups : NULL,
			       setup->error);
	}
	if (rc < 0 || strcmp(setup->conf_after, setup->conf_before) == 0) {
		return rc;
	}
	return save_file(setup->conf_path, goes ? NULL : setup->conf_after, setup->error);
}

/* Returns NULL if vrmsd is in the state that the steps should have produced, or else a text that
 * says what is wrong. */
static const char *find_problem(struct vrms_setup *setup, bool runs)
{
	json_auto_t *status = NULL, *settings = NULL;
	int rc = vrms_ipc_ask(json_pack("{s:s}", "command", "settings"), &settings, NULL);

	if (!runs) {
		return rc == -ECONNREFUSED ? NULL : "has not ended";
	}
	if (rc < 0 || vrms_ipc_ask(json_pack("{s:s}", "command", "status"), &status, NULL) < 0) {
		return "does not answer";
	}
	const json_t *beats = json_object_get(status, "beats");

	return vrms_field_true(settings, "trial") != setup->observe_only
		   ? "has not taken its new settings"
	       : !vrms_field_true(status, "attached")
		   ? vrms_field_true(status, "remote") ? "does not reach TCP port 3122 of the ring"
						       : "does not reach corosync"
	       : !setup->observe_only && setup->beats != NULL && !vrms_field_true(beats, "open")
		   ? VRMS_SETUP_TEXT("writes no heartbeats (%s)", vrms_field_text(beats, "text"))
		   : NULL;
}

static int wait_for_daemon(struct vrms_setup *setup, bool runs)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, AWAIT_MS);

	for (const char *problem; (problem = find_problem(setup, runs)) != NULL;) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(setup->error, -ETIMEDOUT, "vrmsd %s: see its log",
					      problem);
		}
	}
	return 0;
}

/* Runs a step's command, if it has one, after saving the command that reverts it. */
static int take_step(struct vrms_setup *setup, const json_t *step)
{
	if (vrms_field_has(step, "undo")) {
		json_array_insert(json_object_get(setup->record, "undo"), 0,
				  json_object_get(step, "undo"));
		int rc = vrms_setup_save_record(setup);

		if (rc < 0) {
			return rc;
		}
	}
	if (vrms_field_true(step, "run")) {
		return vrms_setup_shell(vrms_field_text(step, "crm"), setup->error);
	}
	return 0;
}

/* The record is written first, so that an interrupted run can be undone. */
int vrms_setup_apply_host(struct vrms_setup *setup)
{
	if (setup->record == NULL) {
		setup->record = json_pack("{s:[], s:b, s:b}", "undo", "started", setup->daemon == 0,
					  "made_conf", access(setup->conf_path, F_OK) < 0);
	}
	if (setup->lacked != NULL && vrms_value_is(setup->plan, "keep")) {
		vrms_field_set_text(setup->record, "lacked", setup->lacked);
	}
	json_object_set(setup->record, "pending", setup->pending);
	int rc = vrms_setup_save_record(setup);

	if (rc < 0) {
		return rc;
	}
	rc = save_conf(setup);
	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (step, setup->steps) {
		rc = take_step(setup, step);
		if (rc < 0) {
			return rc;
		}
	}
	return wait_for_daemon(setup, true);
}

int vrms_setup_undo_host(struct vrms_setup *setup)
{
	int rc = save_conf(setup), failed = 0;

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (step, setup->steps) {
		struct vrms_error why;

		/* A command may fail because its object is gone by now.  The other commands must
		 * run all the same. */
		if (vrms_field_true(step, "run") &&
		    vrms_setup_shell(vrms_field_text(step, "crm"), &why) < 0) {
			fprintf(stderr, "left to you: %s\n", vrms_printable(why.text).text);
			failed++;
		}
	}
	rc = vrms_field_true(setup->record, "started") ? wait_for_daemon(setup, false) : 0;
	if (rc < 0) {
		return rc;
	}
	rc = vrms_file_remove(RECORD, setup->error);
	if (rc == 0 && failed > 0) {
		return vrms_error_set(setup->error, -EIO, "all else was taken back");
	}
	return rc;
}

static int save_and_reload(struct vrms_setup *setup)
{
	int rc = save_conf(setup);

	if (rc < 0 || setup->daemon == 0) {
		return rc;
	}
	return kill(setup->daemon, SIGHUP) < 0 ? vrms_error_errno(setup->error, -errno, "vrmsd")
					       : 1;
}

int vrms_setup_save_areas(struct vrms_setup *setup, const char *first, const char *second)
{
	const char *text = setup->conf_before, *kept = "", *mark = "";

	for (const char *line; (line = vrms_setup_conf_next_line(&text)) != NULL;) {
		if (strcasestr(vrms_setup_conf_names(line), "beat_device") == NULL) {
			kept = VRMS_SETUP_TEXT("%s%s\n", kept, line);
		} else if (strstr(line, VRMS_SETUP_MARK) != NULL) {
			mark = VRMS_SETUP_MARK;
		}
	}
	setup->conf_after =
	    VRMS_SETUP_TEXT("%s%s%s", kept, vrms_setup_conf_line("beat_device", first, mark),
			    vrms_setup_conf_line("second_beat_device", second, mark));
	return save_and_reload(setup);
}

int vrms_setup_save_tuning(struct vrms_task *task, const char *word)
{
	struct vrms_setup setup VRMS_CLEANUP(vrms_setup_done) = vrms_setup_begin(task);
	struct vrms_settings now VRMS_CLEANUP(vrms_settings_done) = {0};
	int rc = vrms_setup_open_host(&setup);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_settings_load(setup.conf_path, &now, task->error);
	if (rc < 0) {
		return rc;
	}
	if (now.trial) {
		return vrms_error_set(task->error, -EPERM,
				      "this host only watches: \"vrms setup\" ends the trial");
	}
	setup.conf_after = vrms_setup_conf_set(setup.conf_before, "tuning", word);
	return save_and_reload(&setup);
}

int vrms_setup_forget_host(struct vrms_task *task)
{
	struct vrms_setup setup VRMS_CLEANUP(vrms_setup_done) = vrms_setup_begin(task);
	int rc = vrms_setup_open_host(&setup);

	if (rc < 0) {
		return rc;
	}
	vrms_error_clear(task->error);
	if (setup.record == NULL) {
		return 0;
	}
	setup.conf_after = vrms_setup_conf_undo(setup.conf_before);
	rc = save_conf(&setup);
	return rc < 0 ? rc : vrms_file_remove(RECORD, task->error);
}
