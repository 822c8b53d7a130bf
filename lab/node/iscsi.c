/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/iscsi.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/format.h"
#include "lab/guest/guest.h"
#include "lab/node/array.h"
#include "lab/node/internal.h"
#include "lab/node/switch_daemon.h"

enum { START_TIMEOUT_MS = 20000, ADMIN_TIMEOUT_MS = 10000, POLL_MS = 50 };

static struct vrms_format socket_setting(const struct vrms_lab *lab)
{
	return vrms_format("TGT_IPC_SOCKET=%s", vrms_lab_path(lab, "run/tgtd").text);
}

struct vrms_format vrms_lab_iscsi_target(const struct vrms_lab *lab)
{
	return vrms_format("iqn.2026-01.local.vrms-lab:%s", vrms_lab_name(lab));
}

struct vrms_format vrms_lab_iscsi_luns(const struct vrms_lab *lab)
{
	struct vrms_format luns = {""};

	for (int lun = 1; lun <= VRMS_LAB_LUNS; lun++) {
		vrms_format_append(&luns, "%siscsi://" VRMS_LAB_ISCSI_PORTAL "/%s/%d",
				   lun > 1 ? " " : "", vrms_lab_iscsi_target(lab).text, lun);
	}
	return luns;
}

/* ---- the disks ---- */

static struct vrms_lab_path lun_path(const struct vrms_lab *lab, int lun)
{
	return vrms_lab_path(lab, "san/lun/%d.raw", lun);
}

static int make_luns(const struct vrms_lab *lab, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(vrms_lab_path(lab, "san/lun").text, 0755, error);

	for (int lun = 1; rc == 0 && lun <= VRMS_LAB_LUNS; lun++) {
		rc = vrms_guest_disk_create(lun_path(lab, lun).text, error);
	}
	return rc;
}

/* The LUN that a link stands for; 0: there is no such link. */
static int lun_of(const char *disk_path)
{
	char target[64] = "";
	int lun = 0;

	if (readlink(disk_path, target, sizeof(target) - 1) < 0 ||
	    sscanf(target, "../lun/%d.raw", &lun) != 1) {
		return 0;
	}
	return lun;
}

/* A name for the owner, beside the LUN: made by link(2)'s rule that only one can. */
static struct vrms_lab_path owner_path(const struct vrms_lab *lab, int lun)
{
	return vrms_lab_path(lab, "san/lun/%d.vm", lun);
}

static bool is_owned(const struct vrms_lab *lab, int lun)
{
	char disk[VRMS_LAB_PATH_SIZE] = "";

	/* An owner whose disk is gone has left. */
	return readlink(owner_path(lab, lun).text, disk, sizeof(disk) - 1) > 0 &&
	       lun_of(disk) == lun;
}

static int give(const struct vrms_lab *lab, int lun, const char *disk_path,
		struct vrms_error *error)
{
	unlink(owner_path(lab, lun).text);
	if (symlink(disk_path, owner_path(lab, lun).text) < 0 ||
	    symlink(vrms_format("../lun/%d.raw", lun).text, disk_path) < 0) {
		return vrms_error_errno(error, -errno, "%s", disk_path);
	}
	return vrms_guest_disk_reset(disk_path, error);
}

int vrms_lab_iscsi_take(const struct vrms_lab *lab, const char *disk_path, int *ret_lun,
			struct vrms_error *error)
{
	int lock VRMS_CLEANUP(vrms_closep) = -1;
	int rc =
	    vrms_lab_lock(vrms_lab_path(lab, "run/luns.lock").text, ADMIN_TIMEOUT_MS, &lock, error);

	if (rc < 0) {
		return rc;
	}
	*ret_lun = lun_of(disk_path);
	if (*ret_lun != 0) {
		return 0;
	}
	for (int lun = 1; lun <= VRMS_LAB_LUNS; lun++) {
		if (!is_owned(lab, lun)) {
			*ret_lun = lun;
			return give(lab, lun, disk_path, error);
		}
	}
	return vrms_error_set(error, -ENOSPC, "all %d LUNs have an owner", VRMS_LAB_LUNS);
}

/* ---- the daemon ---- */

static int run_admin(const struct vrms_lab *lab, const char *const *argv, struct vrms_error *error)
{
	struct vrms_format socket = socket_setting(lab);
	const char *envp[] = {"PATH=" VRMS_LAB_PROGRAM_PATH, socket.text, NULL};
	const struct vrms_child_spec spec = {.argv = argv,
					     .envp = envp,
					     .timeout_ms = ADMIN_TIMEOUT_MS};

	return vrms_child_check(&spec, error);
}

/* Runs tgtadm for the iSCSI driver.  The arguments begin with the mode. */
#define ADMIN(lab, error, ...)                                                                  \
	run_admin(lab, VRMS_ARGV("tgtadm", "-C", "0", "--lld", "iscsi", "--mode", __VA_ARGS__), \
		  error)

static void become_tgtd(const struct vrms_lab *lab)
{
	char portal[64];
	const char *argv[] = {"tgtd", "-f", "-C", "0", "--iscsi", portal, NULL};
	struct vrms_format socket = socket_setting(lab);
	char *envp[] = {(char *)"PATH=" VRMS_LAB_PROGRAM_PATH, socket.text, NULL};

	snprintf(portal, sizeof(portal), "portal=" VRMS_LAB_ISCSI_PORTAL ":%d", VRMS_LAB_TGT_PORT);
	vrms_lab_daemon_become(lab, "tgtd");
	execvpe(argv[0], (char *const *)argv, envp);
	_exit(EXIT_FAILURE);
}

static void become_controller(const struct vrms_lab *lab, struct vrms_lab_array *array, int ready)
{
	struct rlimit files;

	vrms_lab_daemon_become(lab, "array");
	prctl(PR_SET_NAME, "vrms-lab-array");
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) { /* two for each session */
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	ready = dup2(ready, STDERR_FILENO + 1);
	closefrom(STDERR_FILENO + 2);
	fprintf(stderr, "%s\n", strerror(-vrms_lab_array_serve(array, ready)));
	_exit(EXIT_FAILURE);
}

static int wait_until_it_answers(const struct vrms_lab *lab, struct vrms_error *error)
{
	static const char *const argv[] = {"tgtadm", "-C",   "0",    "--mode",
					   "sys",    "--op", "show", NULL};
	struct vrms_deadline deadline = vrms_deadline_in(NULL, START_TIMEOUT_MS);

	while (run_admin(lab, argv, NULL) < 0) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT, "tgtd does not start; see %s",
					      vrms_lab_path(lab, "log/tgtd.log").text);
		}
	}
	return 0;
}

/* operation: "new" or "delete". */
static int change_lun(const struct vrms_lab *lab, const char *operation, int lun,
		      struct vrms_error *error)
{
	struct vrms_lab_path path = lun_path(lab, lun);
	const char *backing = strcmp(operation, "new") == 0 ? "-b" : NULL;

	return ADMIN(lab, error, "logicalunit", "--op", operation, "--tid", "1", "--lun",
		     vrms_format("%d", lun).text, backing, path.text);
}

static int serve_luns(const struct vrms_lab *lab, struct vrms_error *error)
{
	struct vrms_format target = vrms_lab_iscsi_target(lab);
	int rc = ADMIN(lab, error, "target", "--op", "new", "--tid", "1", "-T", target.text);

	rc = rc < 0 ? rc : ADMIN(lab, error, "target", "--op", "bind", "--tid", "1", "-I", "ALL");
	for (int lun = 1; rc == 0 && lun <= VRMS_LAB_LUNS; lun++) {
		rc = change_lun(lab, "new", lun, error);
	}
	return rc;
}

static int start_tgtd(const struct vrms_lab *lab, struct vrms_error *error)
{
	int rc = make_luns(lab, error);

	if (rc < 0) {
		return rc;
	}
	pid_t pid = vrms_fork(VRMS_LAB_DAEMON_FLAGS, NULL, error);

	if (pid == 0) {
		become_tgtd(lab);
	}
	rc = pid < 0 ? pid : wait_until_it_answers(lab, error);
	return rc < 0 ? rc : serve_luns(lab, error);
}

static int start_controller(const struct vrms_lab *lab, struct vrms_lab_array *array,
			    struct vrms_error *error)
{
	int ready VRMS_CLEANUP(vrms_closep) = -1;
	pid_t pid = vrms_fork(VRMS_LAB_DAEMON_FLAGS | VRMS_FORK_PIPE_FROM_CHILD, &ready, error);
	char byte;

	if (pid < 0) {
		return pid;
	}
	if (pid == 0) {
		become_controller(lab, array, ready);
	}
	return read(ready, &byte, 1) == 1
		   ? 0
		   : vrms_error_set(error, -EIO, "the array does not start; see %s",
				    vrms_lab_path(lab, "log/array.log").text);
}

/* tgt deletes no LUN while a command is under way. */
static int forget_keys(const struct vrms_lab *lab, int lun, struct vrms_error *error)
{
	int rc = change_lun(lab, "delete", lun, error);

	for (int ms = 0; rc == -EIO && ms < ADMIN_TIMEOUT_MS; ms += POLL_MS) {
		vrms_sleep_ms(POLL_MS);
		rc = change_lun(lab, "delete", lun, error);
	}
	return rc < 0 ? rc : change_lun(lab, "new", lun, error);
}

int vrms_lab_iscsi_start(const struct vrms_lab *lab, struct vrms_error *error)
{
	struct vrms_lab_array *array = NULL;
	bool has_memory = vrms_lab_daemon_is_running(lab, "tgtd");

	if (has_memory && vrms_lab_daemon_is_running(lab, "array")) {
		return 0;
	}
	int rc = vrms_lab_array_map(lab, &array, error);
	rc = rc < 0 ? rc : vrms_lab_iscsi_power_off(lab, error);
	rc = rc < 0 || has_memory ? rc : start_tgtd(lab, error);
	for (int lun = 1; rc == 0 && lun <= VRMS_LAB_LUNS; lun++) {
		array->luns[lun].has_base = false;
		if (!has_memory) {
			array->luns[lun].is_persistent = false;
		} else if (!array->luns[lun].is_persistent) {
			rc = forget_keys(lab, lun, error);
		}
	}
	return rc < 0 ? rc : start_controller(lab, array, error);
}

int vrms_lab_iscsi_power_off(const struct vrms_lab *lab, struct vrms_error *error)
{
	return vrms_lab_daemon_kill(lab, "array", error);
}

int vrms_lab_iscsi_stop(const struct vrms_lab *lab, struct vrms_error *error)
{
	int rc = vrms_lab_iscsi_power_off(lab, error);

	return rc < 0 ? rc : vrms_lab_daemon_kill(lab, "tgtd", error);
}
