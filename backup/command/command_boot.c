/* command_boot.c - serve, boot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/command/cli.h"
#include "backup/command/command_cluster.h"
#include "backup/vm/boot_copy.h"
#include "backup/vm/restored_vm.h"
#include "backup/vm/overlay.h"
#include "backup/vm/qemu_guest.h"
#include "backup/disk/space.h"
#include "cluster/firmware_state.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/progress.h"
#include "hypervisor/local_path.h"
#include "hypervisor/records/restore_record.h"

enum { LOOK_MS = 200, SOCKET_POLL_MS = 10 };

static const char *disk_of(const struct vrms_cli *cli)
{
	return cli->disks.count > 0 ? cli->disks.rows[0] : NULL;
}

static int check_served(const struct vrms_cli *cli, const struct vrms_point *point,
			struct vrms_error *error)
{
	const char *disk = disk_of(cli);
	size_t count = 0;

	if (cli->disks.count > 1) {
		return vrms_error_set(error, -EINVAL,
				      "give --disk once, or leave it out to serve all disks");
	}
	for (size_t i = 0; i < point->part_count; i++) {
		const struct vrms_point_part *part = &point->parts[i];

		count += part->is_disk && (disk == NULL || strcmp(disk, part->name) == 0);
	}
	if (count == 0) {
		return vrms_error_set(error, -ENOENT, "%s@%" PRIu64 " has no disk '%s'", point->vm,
				      point->sequence, disk != NULL ? disk : "");
	}
	if (count > 1 && cli->writable) {
		return vrms_error_set(
		    error, -EINVAL, "--writable needs --disk, because the point has several disks");
	}
	return 0;
}

static void print_exports(const struct vrms_point *point, const struct vrms_serve *serve)
{
	for (size_t i = 0; i < point->part_count; i++) {
		const struct vrms_point_part *part = &point->parts[i];

		if (part->is_disk &&
		    (serve->disk == NULL || strcmp(serve->disk, part->name) == 0)) {
			char *uri VRMS_CLEANUP(vrms_freep) =
			    vrms_serve_uri(serve->socket, part->name);

			printf("%s\n", uri);
		}
	}
	fflush(stdout);
}

/* A script may use an address as soon as it is printed, so this waits for nbdkit's socket. */
static void announce(const struct vrms_cli *cli, const struct vrms_point *point,
		     const struct vrms_serve *serve)
{
	while (access(serve->socket, F_OK) < 0) {
		vrms_sleep_ms(SOCKET_POLL_MS);
	}
	print_exports(point, serve);
	if (cli->socket != NULL) { /* Paused VMs may wait for it. */
		vrms_qemu_resume_guests(NULL, cli->socket);
	}
}

struct vrms_serve vrms_cli_serve(const struct vrms_cli *cli, const struct vrms_point *point)
{
	return (struct vrms_serve){
	    .repository = cli->repository,
	    .config = cli->config,
	    .as_of = cli->as_of,
	    .key_file = cli->key_file,
	    .key_command = cli->key_command,
	    .vm = point->vm,
	    .sequence = point->sequence,
	    .disk = disk_of(cli),
	    .socket = cli->socket,
	    .is_writable = cli->writable,
	    .outlives = true,
	};
}

int vrms_command_serve(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	char socket[VRMS_SERVE_SOCKET_BYTES];
	struct vrms_serve serve;
	int rc = vrms_open_point(cli, "serve", cli->arguments[0], &open, &point, error);

	if (rc == 0) {
		rc = check_served(cli, &point, error);
	}
	if (rc == 0 && cli->socket == NULL) {
		rc = vrms_serve_socket(point.vm, point.sequence, socket, error);
	}
	if (rc == 0) {
		serve = vrms_cli_serve(cli, &point);
		serve.socket = cli->socket != NULL ? cli->socket : socket;
		rc = vrms_serve_clear(serve.socket, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_open_done(&open); /* the server has a lock of its own */
	pid_t child = vrms_fork(VRMS_FORK_DIE_WITH_PARENT, NULL, error);

	if (child == 0) {
		announce(cli, &point, &serve);
		_exit(0);
	}
	return child < 0 ? child : vrms_serve_exec(&serve, error);
}

/* Booting. */

struct boot {
	const struct vrms_cli *cli;
	struct vrms_point point;
	struct vrms_overlays overlays;
	const char *name;
	char *folder; /* absolute */
	struct vrms_restored_vm restored_vm;
	struct vrms_live *live;
	int64_t start_ms;
};

static void boot_done(struct boot *boot)
{
	vrms_live_close(boot->live);
	vrms_overlays_done(&boot->overlays);
	vrms_point_done(&boot->point);
	free(boot->folder);
	vrms_restored_vm_done(&boot->restored_vm);
}

static double seconds_since(int64_t start_ms)
{
	return (double)(vrms_now_ms() - start_ms) / 1e3;
}

static int refuse_shared_definition(const struct boot *boot, struct vrms_error *error)
{
	const struct vrms_cluster *cluster = boot->restored_vm.cluster;
	const char *config = vrms_cluster_param(cluster, boot->name, "config") ?: "";
	bool is_saved =
	    vrms_cib_is_true(vrms_cluster_param(cluster, boot->name, "save_config_on_stop"),
			     false) ||
	    vrms_cib_is_true(vrms_cluster_param(cluster, boot->name, "sync_config_on_stop"), false);

	if (boot->cli->force || (!is_saved && !vrms_path_is_libvirt_definition(config))) {
		return 0;
	}
	return vrms_error_set(
	    error, -EBUSY,
	    "%s would write the booted VM's disks into the resource's file %s: use "
	    "--name, or keep a copy of that file and use --force",
	    is_saved ? "the agent's next stop" : "libvirt", config);
}

static int refuse_running(struct boot *boot, struct vrms_error *error)
{
	const struct vrms_cluster_guard guard = {
	    .vm = boot->name,
	    .needs_all_vms = strcmp(boot->name, boot->point.vm) == 0 && !boot->cli->force,
	    .can_force = true,
	    .needs_stopped_role = !boot->cli->force,
	    .leads_to_start = true,
	    .stop = boot->cli->stop,
	};
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	int rc = vrms_cluster_refuse_active(guard, &cluster, error);

	if (rc == 0) {
		rc = vrms_restored_vm_probe(&boot->restored_vm, error);
	}
	if (rc == 0) {
		rc = vrms_restored_vm_check_probe(&boot->restored_vm, cluster, error);
	}
	if (rc == 0 && boot->restored_vm.is_active) {
		return vrms_error_set(error, -EBUSY,
				      "VM '%s' is running: stop it first, or boot it as another "
				      "(--name)",
				      boot->name);
	}
	if (rc == 0) {
		rc = vrms_restore_record_refuse(boot->name, boot->restored_vm.record.text, error);
	}
	/* libvirt would go on with that, on the disks of today. */
	if (rc == 0 && boot->restored_vm.has_memory) {
		return vrms_error_set(
		    error, -EBUSY,
		    "VM '%s' has saved memory, from which it would resume: remove "
		    "that first (virsh managedsave-remove), or boot it as another "
		    "(--name)",
		    boot->name);
	}
	return rc < 0 ? rc : refuse_shared_definition(boot, error);
}

static int open_folder(struct boot *boot, struct vrms_error *error)
{
	const char *output = boot->cli->output;
	int rc = output == NULL
		     ? vrms_error_set(error, -EINVAL,
				      "give a directory for the VM's disks with --output")
		     : vrms_file_mkdir_all(output, 0711, error);

	if (rc == 0) {
		boot->folder = realpath(output, NULL);
		rc = boot->folder == NULL ? vrms_error_errno(error, -errno, "%s", output) : 0;
	}
	return rc;
}

/* Its images go, so what was defined must not stay. */
static int take_back(const struct boot *boot)
{
	const char *old_xml = boot->restored_vm.is_defined ? boot->restored_vm.old_xml : NULL;

	return old_xml != NULL ? vrms_live_define(boot->cli->connect, old_xml, NULL)
			       : vrms_live_undefine(boot->live, NULL);
}

static void note_resource(const struct boot *boot)
{
	if (vrms_cluster_resource(boot->restored_vm.cluster, boot->name) != NULL) {
		vrms_cli_note("the VM's resource still has the old disks, and Pacemaker stops the "
			      "booted VM at its next probe; vrms_failures(7) says how to keep it");
	}
}

/* The booted VM keeps the present firmware state, which the resource's disks still need.  All hosts
 * copy what the guest runs with, so this host's files must be neither missing nor old. */
static int put_state(const struct boot *boot, const char *xml, struct vrms_error *error)
{
	enum vrms_firmware_fetch purpose =
	    boot->cli->force ? VRMS_FIRMWARE_FORCE : VRMS_FIRMWARE_READ;
	struct vrms_firmware_files files;
	bool is_kept =
	    vrms_firmware_files_read(xml, &files) && vrms_firmware_is_kept(files.id.uuid);
	int rc = is_kept ? vrms_firmware_fetch(&files, purpose, NULL, error) : 0;

	if (rc == -ESTALE) {
		return vrms_error_wrap(error, rc, "it boots only with --name or --force");
	}
	return rc < 0 ? rc : vrms_restored_vm_put_state(&boot->restored_vm, error);
}

/* libvirt's answer may have been lost after the start, and the images must not be taken from a
 * guest that runs. */
static int start_domain(struct boot *boot, struct vrms_error *error)
{
	bool is_active = false;
	int rc = vrms_live_start(boot->live, error);

	if (rc == 0) {
		return 0;
	}
	boot->overlays.is_kept =
	    vrms_live_reconnect(boot->live, boot->cli->connect, boot->name, NULL) < 0 ||
	    vrms_live_is_active(boot->live, &is_active, NULL) < 0;
	return is_active ? 0 : rc;
}

static int start_vm(struct boot *boot, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_definition disks = {
	    .disks = boot->overlays.moves,
	    .disk_count = boot->overlays.count,
	    .pauses_on_error = true,
	    .has_links_down = boot->cli->links_down,
	};
	int rc = vrms_restored_vm_define(&boot->restored_vm, &disks, &xml, error);

	if (rc == 0) {
		rc = vrms_live_open(boot->cli->connect, boot->name, &boot->live, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (boot->cli->name != NULL && !boot->cli->links_down &&
	    strstr(xml, "<interface") != NULL) {
		vrms_cli_warn("the copy is on the original's network, and its guest has the "
			      "original's fixed addresses "
			      "and jobs; --links-down keeps it off the network");
	}
	rc = put_state(boot, xml, error);
	if (rc == 0) {
		rc = start_domain(boot, error);
	}
	if (rc < 0) {
		return boot->overlays.is_kept || take_back(boot) < 0
			   ? vrms_error_wrap(error, rc, "VM '%s' stays defined", boot->name)
			   : rc;
	}
	boot->overlays.is_kept = true;
	printf("VM '%s' runs from %s@%" PRIu64 " after %.2f s\n", boot->name, boot->point.vm,
	       boot->point.sequence, seconds_since(boot->start_ms));
	fflush(stdout);
	note_resource(boot);
	return 0;
}

/* Shows the copy's progress until its process has written something. */
static void await_copy(const struct boot *boot, const char *disk, int fd)
{
	virDomainBlockJobInfo shown = {0}, job;

	while (!atomic_load(boot->cli->stop) &&
	       poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, LOOK_MS) <= 0) {
		if (virDomainGetBlockJobInfo(vrms_live_domain(boot->live), disk, &job, 0) == 1 &&
		    job.end >= shown.end && job.cur >= shown.cur) {
			vrms_progress_expect(job.end - shown.end);
			vrms_progress_add(job.cur - shown.cur);
			shown = job;
		}
	}
	vrms_progress_add(shown.end - shown.cur);
	vrms_progress_clear();
}

static int copy_disks(struct boot *boot, struct vrms_error *error)
{
	const struct vrms_boot_copy copy = {boot->cli->connect, boot->name, &boot->overlays,
					    boot->folder, boot->cli->rate_bytes};
	int fd VRMS_CLEANUP(vrms_closep) = -1;

	vrms_progress_end(); /* It has a thread. */
	if (vrms_boot_copy_start(&copy, &fd, error) < 0) {
		return -EIO;
	}
	vrms_progress_begin("boot");
	VRMS_EACH_IN (disk, boot->overlays.moves, boot->overlays.count) {
		char text[sizeof(error->text)] = "";

		await_copy(boot, disk->target, fd);
		if (atomic_load(boot->cli->stop)) {
			printf("%s: QEMU goes on copying\n", disk->target);
			continue;
		}
		if (read(fd, text, 1) != 1 || text[0] != '\n') {
			(void)!read(fd, text + 1, sizeof(text) - 2);
			return vrms_error_set(
			    error, -EIO,
			    "disk '%s' still needs the repository (virsh blockcopy): %s",
			    disk->target, text[0] != '\0' ? text : "its copy has ended");
		}
		printf("%s: copied after %.1f s\n", disk->target, seconds_since(boot->start_ms));
		fflush(stdout);
	}
	return 0;
}

/* The images get their usual names from the copy, and the overlays have those only without one. */
static int make_overlays(struct boot *boot, struct vrms_error *error)
{
	const struct vrms_cli *cli = boot->cli;
	const struct vrms_serve serve = vrms_cli_serve(cli, &boot->point);
	char *name VRMS_CLEANUP(vrms_freep) =
	    vrms_xasprintf("%s%s", cli->no_copy ? "" : "overlay-", boot->name);
	const struct vrms_overlays_place place = {boot->folder, name, boot->name, cli->connect};

	VRMS_EACH_IN (part, boot->point.parts, boot->point.part_count) {
		char *path VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(
		    vrms_point_part_path(boot->folder, boot->name, part->name, ".qcow2"));

		if (part->is_disk && access(path, F_OK) == 0) {
			return vrms_error_set(error, -EEXIST, "'%s' exists", path);
		}
	}
	return vrms_overlays_make(&boot->point, &serve, &place, &boot->overlays, error);
}

int vrms_command_boot(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct boot boot VRMS_CLEANUP(boot_done) = {
	    .cli = cli,
	    .start_ms = vrms_now_ms(),
	};
	int rc = vrms_open_point(cli, "boot", cli->arguments[0], &open, &boot.point, error);

	boot.name = cli->name != NULL ? cli->name : boot.point.vm;
	boot.restored_vm.connect = cli->connect;
	boot.restored_vm.sanitizer = (struct vrms_sanitizer){cli->trust, vrms_cli_note};
	boot.restored_vm.old_state = VRMS_VM_STATE_KEEP;
	boot.restored_vm.is_forced = cli->force;
	boot.restored_vm.vm = boot.name;
	boot.restored_vm.is_renamed = cli->name != NULL;
	if (rc == 0) {
		rc = refuse_running(&boot, error);
	}
	if (rc == 0) {
		rc = vrms_restored_vm_plan(&boot.restored_vm, open.repository, &boot.point, error);
	}
	if (rc == 0) {
		rc = open_folder(&boot, error);
	}
	if (rc == 0 && !cli->no_copy && !cli->force) {
		rc = vrms_space_check_folder(open.repository, &boot.point, boot.folder, error);
	}
	if (rc == 0) {
		rc = make_overlays(&boot, error);
	}
	if (rc == 0) {
		rc = start_vm(&boot, error);
	}
	if (rc == 0 && !cli->no_copy) {
		rc = copy_disks(&boot, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "'%s'", cli->arguments[0]) : 0;
}
