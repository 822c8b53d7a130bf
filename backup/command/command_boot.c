/* command_boot.c - serve, boot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/command/cli.h"
#include "backup/command/command_cluster.h"
#include "backup/vm/restored_vm.h"
#include "backup/vm/overlay.h"
#include "backup/vm/qemu_guest.h"
#include "backup/disk/space.h"
#include "cluster/firmware_state.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/progress.h"
#include "hypervisor/local_path.h"
#include "hypervisor/restore_record.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/block_jobs.h"

enum { LOOK_MS = 200, STAGGER_MS = 2000, SOCKET_POLL_MS = 10 };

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

static int not_copied(const char *disk, int rc, struct vrms_error *error)
{
	return vrms_error_wrap(error, rc, "disk '%s' still needs the repository (virsh blockpull)",
			       disk);
}

static int flush_disk(const struct boot *boot, const char *disk, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_live_xml(boot->live, false, &xml, error);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);
	const xmlNode *devices = vrms_xml_child(xmlDocGetRootElement(document), "devices");
	const xmlNode *target = vrms_xml_search(devices, "target", "dev", disk);

	return target == NULL
		   ? rc
		   : vrms_block_jobs_flush(vrms_live_domain(boot->live), target->parent, error);
}

static int wait_copied(struct boot *boot, const char *disk, struct vrms_error *error)
{
	uint64_t left = 1;
	int rc = vrms_live_pull_left(boot->live, disk, &left, error);

	vrms_progress_expect(left);
	while (rc == 0 && left > 0) {
		uint64_t before = left;

		if (atomic_load(boot->cli->stop)) {
			printf("%s: QEMU goes on copying\n", disk);
			return 0;
		}
		vrms_sleep_ms(LOOK_MS);
		rc = vrms_live_pull_left(boot->live, disk, &left, error);
		vrms_progress_expect(left > before ? left - before : 0);
		vrms_progress_add(left < before ? before - left : 0);
	}
	vrms_progress_clear();
	if (rc == 0) {
		rc = flush_disk(boot, disk, error);
	}
	if (rc == 0) {
		printf("%s: copied after %.1f s\n", disk, seconds_since(boot->start_ms));
		fflush(stdout);
	}
	return rc < 0 ? not_copied(disk, rc, error) : 0;
}

/* A copy that failed in QEMU looks ended, too: does an image still stand on the server? */
static int check_copied(const struct boot *boot, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_live_xml(boot->live, false, &xml, error);

	if (rc == 0 && vrms_qemu_uses_socket(xml, boot->overlays.serve.socket)) {
		rc = vrms_error_set(error, -EIO,
				    "QEMU did not copy all: VM '%s' still needs the repository "
				    "(virsh blockpull)",
				    boot->name);
	}
	return rc;
}

/* QEMU 7.2 crashes in bdrv_refresh_filename() if libvirt asks for its nodes after one pull while
 * another one has ended and is not yet dismissed.  Disks of the same size would end together. */
static void stagger(const struct boot *boot, const char *disk)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, STAGGER_MS);
	uint64_t left = 0;

	while (vrms_live_pull_left(boot->live, disk, &left, NULL) == 0 && left > 0 &&
	       vrms_deadline_pause(&deadline, LOOK_MS)) {
	}
}

static int copy_disks(struct boot *boot, struct vrms_error *error)
{
	virDomainPtr domain = vrms_live_domain(boot->live);
	int rc = 0;

	if (!vrms_block_jobs_is_pull_safe(virDomainGetConnect(domain), domain)) {
		vrms_cli_warn("this QEMU can crash if a program asks about its disks just as a "
			      "copy ends, so stop monitoring such as \"virsh domstats\" or a "
			      "libvirt exporter until the disks are copied");
	}
	/* The pulls run side by side, so that QEMU goes on with each of them without us. */
	for (size_t i = 0; i < boot->overlays.count; i++) {
		const char *disk = boot->overlays.moves[i].target;
		uint64_t rate = boot->cli->rate_bytes / boot->overlays.count;
		uint64_t rate_mib = (rate + (1 << 20) - 1) >> 20;

		if (i > 0) {
			stagger(boot, boot->overlays.moves[i - 1].target);
		}
		while ((rc = vrms_live_pull(boot->live, disk, rate_mib, error)) == -EAGAIN &&
		       !atomic_load(boot->cli->stop)) {
			vrms_sleep_ms(LOOK_MS);
		}
		if (rc < 0) {
			return not_copied(disk, rc, error);
		}
	}

	for (size_t i = 0; i < boot->overlays.count && rc == 0; i++) {
		rc = wait_copied(boot, boot->overlays.moves[i].target, error);
	}
	return rc == 0 && !atomic_load(boot->cli->stop) ? check_copied(boot, error) : rc;
}

int vrms_command_boot(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct boot boot VRMS_CLEANUP(boot_done) = {
	    .cli = cli,
	    .start_ms = vrms_now_ms(),
	};
	struct vrms_serve serve;
	struct vrms_overlays_place place;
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
		serve = vrms_cli_serve(cli, &boot.point);
		place =
		    (struct vrms_overlays_place){boot.folder, boot.name, boot.name, cli->connect};
		rc = vrms_overlays_make(&boot.point, &serve, &place, &boot.overlays, error);
	}
	if (rc == 0) {
		rc = start_vm(&boot, error);
	}
	if (rc == 0 && !cli->no_copy) {
		rc = copy_disks(&boot, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "'%s'", cli->arguments[0]) : 0;
}
