/* command_trial.c - test-restore: a point proves itself by a VM that comes up.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "backup/command/cli.h"
#include "backup/vm/live.h"
#include "backup/vm/overlay.h"
#include "backup/vm/test_folder.h"
#include "backup/vm/vm_state.h"
#include "backup/disk/restore.h"
#include "backup/disk/space.h"
#include "common/host.h"
#include "common/progress.h"
#include "common/clock.h"
#include "common/utf8.h"
#include "hypervisor/domain_xml.h"

enum { LOOK_MS = 200, PING_S = 1, RECORD_WAIT_MS = 60000 };

struct run {
	const struct vrms_cli *cli;
	struct vrms_repository *repository;
	struct vrms_point point;
	struct vrms_test_folder folder;
	char console[220];
	char nvram[220]; /* "": it has none */
	char name[120];
	struct vrms_overlays overlays;
	struct vrms_live *live;
	int64_t start_ms;
	struct vrms_trial trial;
};

static void run_done(struct run *run)
{
	struct vrms_error ignored;

	/* Closing it ends the VM in any case. */
	if (run->live != NULL && vrms_live_destroy(run->live, &ignored) < 0) {
		VRMS_CLI_SAY("%s\n", ignored.text);
	}
	vrms_live_close(run->live);
	vrms_overlays_done(&run->overlays);
	vrms_point_done(&run->point);
	vrms_test_folder_remove(&run->folder);
}

static int make_folder(struct run *run, struct vrms_error *error)
{
	const char *root = run->cli->scratch != NULL ? run->cli->scratch : "/var/tmp";
	int rc = vrms_test_folder_make(root, &run->folder, error);

	if (rc < 0) {
		return rc;
	}
	snprintf(run->console, sizeof(run->console), "%s/console", run->folder.path);
	/* Short and of plain letters, whatever the VM's is: it is in the socket's name. */
	snprintf(run->name, sizeof(run->name), "vrms-trial-%ld", (long)getpid());
	return 0;
}

/* A copy of its UEFI variables: boot entries and Secure Boot keys are part of what is tried. */
static int put_nvram(struct run *run, struct vrms_error *error)
{
	struct vrms_vm_state state = {.nvram = run->nvram,
				      .uuid = "",
				      .old = VRMS_VM_STATE_REPLACE};

	if (vrms_point_find_file(&run->point, "nvram") == NULL) {
		return 0;
	}
	snprintf(run->nvram, sizeof(run->nvram), "%s/vars.fd", run->folder.path);
	return vrms_vm_state_put(run->repository, &run->point, &state, error);
}

static int saved_xml(const struct run *run, char **ret_xml, struct vrms_error *error)
{
	const struct vrms_point_part *part = vrms_point_find_file(&run->point, "domain.xml");
	uint8_t *saved = NULL;
	int rc;

	if (part == NULL) {
		return vrms_error_set(error, -ENOENT, "the point has no 'domain.xml' to start");
	}
	rc = vrms_restore_read(run->repository, part, &saved, error);
	*ret_xml = (char *)saved;
	return rc;
}

static int start_vm(struct run *run, const char *saved, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_definition wanted = {
	    .name = run->name,
	    .nvram = run->nvram[0] != '\0' ? run->nvram : NULL,
	    .disks = run->overlays.moves,
	    .disk_count = run->overlays.count,
	};
	int rc = vrms_definition_for_test(saved, &wanted, run->console, &xml, error);

	return rc < 0 ? rc : vrms_live_try(run->cli->connect, xml, &run->live, error);
}

static void note(struct run *run, bool is_passed, const char *text)
{
	run->trial.is_passed = is_passed;
	run->trial.took_ms = vrms_now_ms() - run->start_ms;
	snprintf(run->trial.text, sizeof(run->trial.text), "%.*s", (int)sizeof(run->trial.text) - 1,
		 text);
	vrms_utf8_mend(run->trial.text);
}

/* Looks once; true when the trial is decided.  A text that is wanted must come, also with an
 * agent. */
static bool look(struct run *run)
{
	char text[200];
	bool is_active = true;

	if (run->cli->wait_for != NULL) {
		if (vrms_test_console_says(run->console, run->cli->wait_for)) {
			snprintf(text, sizeof(text), "the guest's serial line says '%.100s'",
				 run->cli->wait_for);
			note(run, true, text);
			return true;
		}
	} else if (vrms_live_ping(run->live, PING_S, NULL) == 0) {
		note(run, true, "the guest's agent answers");
		return true;
	}
	if (vrms_live_is_active(run->live, &is_active, NULL) < 0 || !is_active) {
		note(run, false, "the VM ended");
		return true;
	}
	return false;
}

static int look_until_sign(struct run *run, struct vrms_error *error)
{
	struct vrms_deadline deadline =
	    vrms_deadline_at(NULL, run->start_ms + run->cli->timeout_ms);

	while (!look(run)) {
		if (atomic_load(run->cli->stop)) {
			return vrms_error_set(error, -ECANCELED, "stopped");
		}
		if (!vrms_deadline_pause(&deadline, LOOK_MS)) {
			char text[200];

			snprintf(text, sizeof(text), "%s within %" PRId64 " s",
				 run->cli->wait_for != NULL
				     ? "the text of --wait-for did not appear on the serial console"
				     : "the guest's agent did not answer",
				 run->cli->timeout_ms / 1000);
			note(run, false, text);
			return 0;
		}
	}
	return 0;
}

/* Served: at once and without space.  Whole: every block is read, and the VM stands on images
 * as a restore makes them. */
static int make_disks(struct run *run, struct vrms_error *error)
{
	struct vrms_serve serve = vrms_cli_serve(run->cli, &run->point);
	struct vrms_overlays_place place = {run->folder.path, "disk", run->name, run->cli->connect};

	serve.outlives = false;
	if (run->cli->whole && !run->cli->force) {
		int rc =
		    vrms_space_check_folder(run->repository, &run->point, run->folder.path, error);

		if (rc < 0) {
			return rc;
		}
	}
	return run->cli->whole
		   ? vrms_overlays_restore(&run->point, run->repository, run->folder.path, "disk",
					   &run->overlays, error)
		   : vrms_overlays_make(&run->point, &serve, &place, &run->overlays, error);
}

static int check_sign(const struct run *run, const char *saved, struct vrms_error *error)
{
	struct vrms_domain_xml *vm VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	int rc =
	    vrms_domain_xml_parse(saved, strlen(saved), "the point's 'domain.xml'", &vm, error);

	return rc == 0 && !vm->has_guest_agent && run->cli->wait_for == NULL
		   ? vrms_error_set(
			 error, -EINVAL,
			 "the VM has no guest agent: which text appears on its serial console when "
			 "it is up? (--wait-for TEXT)")
		   : rc;
}

static int try_point(struct run *run, struct vrms_error *error)
{
	char *saved VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = saved_xml(run, &saved, error);

	if (rc == 0) {
		rc = check_sign(run, saved, error);
	}
	if (rc == 0) {
		rc = make_folder(run, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = put_nvram(run, error);
	if (rc == 0) {
		rc = make_disks(run, error);
	}
	if (rc == -EBADMSG) { /* no good copy of a block: that is an answer */
		note(run, false, error->text);
		return 0;
	}
	if (rc < 0) {
		return rc;
	}
	rc = start_vm(run, saved, error);
	if (rc == -EIO) { /* libvirt or QEMU will not have it: that is one, too */
		note(run, false, error->text);
		return 0;
	}
	if (rc == 0) {
		vrms_progress_doing("waiting for the guest's sign of life");
		rc = look_until_sign(run, error);
		vrms_progress_doing(NULL);
	}
	return rc;
}

/* The result is written like all else by the holder of the write lock. */
static int record(const struct vrms_cli *cli, const struct vrms_point *point,
		  const struct vrms_trial *trial, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_cli patient = *cli;
	int rc;

	if (vrms_cli_refuse_remote(cli, NULL) < 0) { /* A remote keeps no result. */
		return 0;
	}
	if (patient.lock_wait_ms < RECORD_WAIT_MS) {
		patient.lock_wait_ms = RECORD_WAIT_MS;
	}
	rc = vrms_open_repository(&patient, VRMS_LOCK_WRITER, "the result of a test restore", &open,
				  error);
	return rc < 0 ? rc : vrms_trial_write(open.repository, point, trial, error);
}

static int run_trial(struct run *run, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	char purpose[80];
	int rc;

	snprintf(purpose, sizeof(purpose), "a test restore of %.50s", run->cli->arguments[0]);
	rc = vrms_open_point(run->cli, purpose, run->cli->arguments[0], &open, &run->point, error);
	run->repository = open.repository;
	return rc < 0 ? rc : try_point(run, error);
}

int vrms_command_test_restore(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct run run VRMS_CLEANUP(run_done) = {
	    .cli = cli,
	    .start_ms = vrms_now_ms(),
	    .trial = {.time_s = time(NULL)},
	};
	int rc;

	snprintf(run.trial.host, sizeof(run.trial.host), "%s", vrms_host_name());
	rc = run_trial(&run, error);
	if (rc == 0) {
		rc = record(cli, &run.point, &run.trial, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "'%s'", cli->arguments[0]);
	}
	vrms_cli_report_point(cli, &run.point);
	vrms_cli_report(cli, vrms_trial_encode(&run.trial));
	printf("%s@%" PRIu64 ": %s after %.1f s: %s\n", run.point.vm, run.point.sequence,
	       run.trial.is_passed ? "works" : "FAILED", (double)run.trial.took_ms / 1e3,
	       run.trial.text);
	return run.trial.is_passed ? 0 : 1;
}
