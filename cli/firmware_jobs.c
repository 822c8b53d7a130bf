/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrmsd and the agent run these commands to keep firmware states (cluster/firmware_state.h). */
#include <errno.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cluster/firmware_state.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/log_lasting.h"
#include "hypervisor/qemu_process.h"

/* ---- vrms watch-firmware */

/* Each change costs every host a write.  A guest that has caused PROMPT_SENDS_MAX of them since the
 * last scan therefore gets only one turn in RETRY_MS. */
enum { SCAN_MS = 60000, RETRY_MS = 1000, PROMPT_SENDS_MAX = 300 };

struct watch {
	int fd, status_wd;
	int64_t scan_at_ms;
	json_t *names;  /* {watch descriptor: domain} */
	json_t *due;    /* {domain: the time from which it is to be sent} */
	json_t *counts; /* {domain: its turns since the last scan} */
	json_t *sent;   /* for vrms_firmware_send() */
};

static void note_change(const struct watch *watch, const char *name)
{
	bool is_busy = vrms_field_int(watch->counts, name) > PROMPT_SENDS_MAX;

	if (!vrms_field_has(watch->due, name)) {
		vrms_field_set_int(watch->due, name, is_busy ? vrms_now_ms() + RETRY_MS : 0);
	}
}

static void note_status_file(const struct watch *watch, const char *file)
{
	const char *ending = strrchr(file, '.');

	if (ending != NULL && strcmp(ending, ".xml") == 0) {
		note_change(watch, vrms_format("%.*s", (int)(ending - file), file).text);
	}
}

/* The directory is missing until libvirt has started. */
static void scan(struct watch *watch)
{
	const char *folder = vrms_qemu_roots_system()->run;

	watch->status_wd = inotify_add_watch(watch->fd, folder, IN_MOVED_TO);
	watch->scan_at_ms = vrms_now_ms() + (watch->status_wd < 0 ? RETRY_MS : SCAN_MS);
	json_object_clear(watch->counts);
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(GLOB_PERIOD, "%s/*.xml", folder);

	for (size_t i = 0; i < found.gl_pathc; i++) {
		note_status_file(watch, basename(found.gl_pathv[i]));
	}
}

static void read_events(struct watch *watch)
{
	_Alignas(struct inotify_event) char events[1 << 16];
	ssize_t bytes = read(watch->fd, events, sizeof(events));

	for (ssize_t at = 0; at < bytes;) {
		const struct inotify_event *event = (const void *)(events + at);
		const struct vrms_format key = vrms_format("%d", event->wd);

		if (event->mask & IN_Q_OVERFLOW) {
			watch->scan_at_ms = 0;
		} else if (event->mask & IN_IGNORED) {
			json_object_del(watch->names, key.text);
		} else if (event->wd == watch->status_wd && event->len > 0) {
			note_status_file(watch, event->name);
		} else {
			note_change(watch, vrms_field_text(watch->names, key.text));
		}
		at += (ssize_t)(sizeof(*event) + event->len);
	}
}

/* QEMU writes the variables in place, and swtpm renames a new file over the old one.  The watches
 * are set before the files are read, so no change is missed. */
static int follow(const struct watch *watch, const char *name, struct vrms_error *error)
{
	struct vrms_firmware_files files;

	if (!vrms_firmware_files_running(name, &files)) {
		return 0;
	}
	VRMS_EACH_FIRMWARE_PART (part) {
		struct vrms_format path =
		    vrms_firmware_path(files.id.uuid, files.nvram.text, *part);
		int wd = strcmp(*part, "nvram") == 0
			     ? inotify_add_watch(watch->fd, path.text, IN_MODIFY)
			     : inotify_add_watch(watch->fd, dirname(path.text),
						 IN_MOVED_TO | IN_CLOSE_WRITE);

		if (wd < 0 && errno != ENOENT) {
			vrms_log(LOG_WARNING, "%s is only read once a minute: %s", path.text,
				 strerror(errno));
		}
		vrms_field_set_text(watch->names, vrms_format("%d", wd).text, name);
	}
	vrms_field_add(watch->counts, name, 1);
	return vrms_firmware_is_kept(files.id.uuid) ? vrms_firmware_send(&files, watch->sent, error)
						    : 0;
}

static void send_changes(const struct watch *watch)
{
	static struct vrms_log_trouble trouble;
	json_auto_t *due = json_copy(watch->due);
	struct vrms_error why;

	VRMS_EACH_MEMBER (name, at_ms, due) {
		if (json_integer_value(at_ms) > vrms_now_ms()) {
			continue;
		}
		json_object_del(watch->due, name);
		if (follow(watch, name, &why) < 0) {
			vrms_log_trouble(&trouble, "%s: the firmware state is not copied: %s", name,
					 why.text);
			vrms_field_set_int(watch->due, name, vrms_now_ms() + RETRY_MS);
		}
	}
}

static int run_watch(const struct vrms_call *call, struct vrms_error *error)
{
	struct watch watch = {.names = json_object(),
			      .due = json_object(),
			      .counts = json_object(),
			      .sent = json_object()};

	(void)call;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	vrms_log_open("vrms", false);
	watch.fd = inotify_init1(IN_CLOEXEC);
	while (watch.fd >= 0) {
		if (vrms_now_ms() >= watch.scan_at_ms) {
			scan(&watch);
		}
		send_changes(&watch);
		if (poll(&(struct pollfd){.fd = watch.fd, .events = POLLIN}, 1, RETRY_MS) > 0) {
			read_events(&watch);
		}
	}
	return vrms_error_errno(error, -errno, "inotify");
}

/* ---- vrms firmware-step */

/* The agent logs the standard output as a warning. */
static int run_step(const struct vrms_call *call, struct vrms_error *error)
{
	const char *step = call->argv[0], *argument = call->argv[1];
	struct vrms_firmware_files files;
	struct vrms_error doubt = {""};

	if (strcmp(step, "migrate") == 0) {
		return vrms_firmware_check_migration(argument, error);
	}
	if (!vrms_firmware_files_load(argument, &files)) {
		return vrms_error_set(error, -EINVAL, "%s defines no VM with a firmware state",
				      argument);
	}
	if (strcmp(step, "start") != 0) {
		return vrms_firmware_send(&files, NULL, error);
	}
	int rc = vrms_firmware_fetch(&files, VRMS_FIRMWARE_START, &doubt, error);

	fputs(doubt.text, stdout);
	return rc;
}

const struct vrms_command *vrms_firmware_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"watch-firmware", "", .run = run_watch},
	    {"firmware-step", "start|send|migrate FILE|HOST", .run = run_step},
	    {0},
	};

	return rows;
}
