/* command_take_vm.c - take, of a VM that libvirt knows.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/repository/async_call.h"
#include "backup/command/command_cluster.h"
#include "backup/command/command_take.h"
#include "backup/vm/drives.h"
#include "backup/vm/known_disks.h"
#include "backup/vm/known_vms.h"
#include "backup/vm/live_list.h"
#include "backup/vm/take_live.h"
#include "backup/vm/vm_state.h"
#include "cluster/firmware_state.h"
#include "common/file.h"
#include "hypervisor/records/restore_record.h"
#include "lvm/domain.h"
#include "lvm/mapping.h"
#include "pacemaker/cib_off.h"
#include "common/alloc.h"

void vrms_take_files_done(struct vrms_take_files *files)
{
	for (size_t i = 0; i < files->count; i++) {
		free((void *)files->rows[i].data);
	}
	memset(files, 0, sizeof(*files));
}

static int append(struct vrms_take_files *files, const char *name, char *data, size_t size,
		  struct vrms_error *error)
{
	if (files->count == VRMS_TAKE_FILES_MAX) {
		free(data);
		return vrms_error_set(error, -E2BIG, "more than %d files", VRMS_TAKE_FILES_MAX);
	}
	files->rows[files->count++] = (struct vrms_job_file){name, data, size};
	return 0;
}

int vrms_take_files_read(struct vrms_take_files *files, const char *name, const char *path,
			 struct vrms_error *error)
{
	char *data = NULL;
	size_t size;
	int rc = vrms_file_read(path, VRMS_TAKE_FILE_BYTES_MAX, &data, &size, error);

	return rc < 0 ? rc : append(files, name, data, size, error);
}

static int add_text(struct vrms_take_files *files, const char *name, char *text,
		    struct vrms_error *error)
{
	return append(files, name, text, strlen(text), error);
}

static int add_gap(struct vrms_point_gaps *gaps, const char *name, const char *reason,
		   struct vrms_error *error)
{
	return vrms_point_gaps_add(gaps, name, reason, false) < 0
		   ? vrms_error_set(error, -ENOMEM, "out of memory")
		   : 0;
}

static int add_nvram(const struct vrms_item *nvram, struct vrms_take_files *files,
		     struct vrms_point_gaps *gaps, struct vrms_error *error)
{
	if (!nvram->is_created) {
		return add_gap(gaps, "nvram", "the UEFI variables are in no file", error);
	}
	if (nvram->error < 0) {
		return add_gap(
		    gaps, "nvram",
		    "the UEFI variables are not on this host: the VM never ran, or ran on another",
		    error);
	}
	return vrms_take_files_read(files, "nvram", nvram->name, error);
}

/* The firmware's variables and the TPM's state: saved, or named as missing. */
static int add_state(const struct vrms_domain_xml *vm, const struct vrms_inventory *inventory,
		     struct vrms_take_files *files, struct vrms_point_gaps *gaps,
		     struct vrms_error *error)
{
	const struct vrms_item *nvram = vrms_inventory_find(inventory, VRMS_ITEM_NVRAM, NULL);
	/* An emulated TPM has no item while the VM has no UUID. */
	const struct vrms_item *tpm = vrms_inventory_find(inventory, VRMS_ITEM_TPM_STATE, NULL);
	char path[PATH_MAX];
	int rc = nvram != NULL ? add_nvram(nvram, files, gaps, error) : 0;

	if (rc < 0 || !vm->has_tpm) {
		return rc;
	}
	const char *part = tpm != NULL ? vrms_vm_state_find_tpm(tpm, path) : NULL;

	return part != NULL
		   ? vrms_take_files_read(files, part, path, error)
		   : add_gap(gaps, "tpm", "the TPM's state is not where libvirt keeps it", error);
}

/* Pacemaker's programs take as long as libvirt takes to begin a backup: they run meanwhile. */
struct cluster_file {
	struct vrms_async *async;
	const char *vm;
	struct vrms_take_files *files;
	char *text;
	bool lacks_uuid;
	struct vrms_format record; /* of a restore */
	struct vrms_error why;     /* it could not be asked */
};

static void cluster_file_done(struct cluster_file *file)
{
	vrms_async_free(file->async);
	free(file->text);
}

static int ask_cluster(void *context, struct vrms_error *error)
{
	struct cluster_file *file = context;

	(void)error;
	/* What cannot be asked now is no reason to have no backup. */
	(void)!vrms_cluster_save(file->vm, &file->text, &file->record, &file->lacks_uuid,
				 &file->why);
	return 0;
}

static int gather(void *context, struct vrms_take *take, struct vrms_error *error)
{
	struct cluster_file *file = context;
	int rc = vrms_async_wait(file->async, error);

	if (file->why.text[0] != '\0') {
		vrms_cli_note(file->why.text);
	}
	/* "virsh create" can start a VM that is half restored.  One without a resource has the
	 * record in its definition. */
	for (size_t i = 0; file->text == NULL && i < file->files->count; i++) {
		if (strcmp(file->files->rows[i].name, "domain.xml") == 0) {
			file->record = vrms_restore_record_find(file->files->rows[i].data);
		}
	}
	if (rc == 0) {
		rc = vrms_restore_record_refuse(file->vm, file->record.text, error);
	}
	if (rc == 0 && file->text != NULL) {
		rc = add_text(file->files, VRMS_CLUSTER_FILE, VRMS_TAKE(file->text), error);
	}
	take->files = file->files->rows;
	take->file_count = file->files->count;
	take->uuid = file->lacks_uuid ? "" : take->uuid;
	return rc;
}

static bool has_all_drives(const char *xml, const struct vrms_domain_xml *vm)
{
	struct vrms_domain_xml *parsed VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	bool has_all = vrms_domain_xml_parse(xml, strlen(xml), "libvirt", &parsed, NULL) == 0;

	for (size_t i = 0; has_all && i < vm->drive_count; i++) {
		has_all = vrms_domain_xml_find_drive(parsed, vm->drives[i].target) != NULL;
	}
	return has_all;
}

/* live is NULL if the resource's file describes the VM.  That file also replaces a persistent
 * definition in which a restore would find no place for a disk. */
static int add_definition(struct vrms_live *live, const struct vrms_domain_xml *vm,
			  struct vrms_take_files *files, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL, *file VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = live != NULL ? vrms_live_xml(live, true, &xml, error)
			      : vrms_stopped_read(vm->name, &xml, error);

	if (rc < 0) {
		return rc;
	}
	bool needs_file = !has_all_drives(xml, vm) &&
			  vrms_stopped_read(vm->name, &file, NULL) == 0 && has_all_drives(file, vm);

	return add_text(files, "domain.xml", needs_file ? VRMS_TAKE(file) : VRMS_TAKE(xml), error);
}

/* Who encrypts an image may not want its content elsewhere in plain. */
static void note_encrypted(const struct vrms_domain_xml *vm,
			   const struct vrms_repository *repository)
{
	for (size_t i = 0; i < vm->drive_count; i++) {
		if (vm->drives[i].is_encrypted &&
		    !vrms_repository_config(repository)->is_encrypted) {
			VRMS_CLI_SAY(
			    "note: disk '%s' is encrypted in its image, but this repository stores "
			    "its content unencrypted (see init --encrypt)\n",
			    vm->drives[i].target);
		}
	}
}

static void note_raw_luns(const struct vrms_domain_xml *vm)
{
	for (size_t i = 0; i < vm->drive_count; i++) {
		if (vrms_domain_drive_is_raw_lun(&vm->drives[i])) {
			VRMS_CLI_SAY("note: disk '%s' " VRMS_RAW_LUN_ADVICE "\n",
				     vm->drives[i].target);
		}
	}
}

struct off {
	const char *connect, *vm, *xml;
	const atomic_bool *stop;
	uint64_t history; /* in Pacemaker, when the backup began */
};

static uint64_t history_of(const struct vrms_cluster *cluster, const char *vm)
{
	if (cluster == NULL) {
		return 0;
	}
	const struct vrms_cib *cib = vrms_cluster_cib(cluster);

	return vrms_cib_sum_calls(cib,
				  vrms_cib_find_resource(cib, vrms_cluster_resource(cluster, vm)));
}

int vrms_take_refuse_restoring(const char *connect, const struct vrms_cluster *cluster,
			       const char *vm, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	/* Another host may have finished the restore that has left a record in this libvirt. */
	if (vrms_cluster_resource(cluster, vm) != NULL) {
		return vrms_restore_record_refuse(
		    vm, vrms_cluster_param(cluster, vm, VRMS_RESTORE_PARAM), error);
	}
	int rc = vrms_live_open(connect, vm, &live, NULL) < 0
		     ? 0
		     : vrms_live_xml(live, true, &xml, error);

	return rc < 0 ? rc
		      : vrms_restore_record_refuse(vm, vrms_restore_record_find(xml).text, error);
}

/* Refuses a VM that may run on another host, and a disk that lies below an external snapshot. */
static int begin_off(struct off *off, const struct vrms_domain_xml *vm,
		     const struct vrms_inventory *inventory, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	struct vrms_known_vms known VRMS_CLEANUP(vrms_known_vms_done) = {0};
	const struct vrms_cluster_guard guard = {.vm = vm->name,
						 .uuid = vm->uuid,
						 .needs_all_vms = true,
						 .stop = off->stop};
	int rc = vrms_cluster_refuse_active(guard, &cluster, error);

	if (rc == 0) {
		rc = vrms_take_refuse_restoring(off->connect, cluster, vm->name, error);
	}
	off->history = history_of(cluster, vm->name);
	if (rc < 0 || vrms_cluster_resource(cluster, vm->name) == NULL) {
		return rc;
	}
	rc = vrms_known_vms_read(off->connect, vrms_cluster_cib(cluster), vm->name, &known, error);
	for (size_t i = 0; rc == 0 && i < vm->drive_count; i++) {
		const struct vrms_item *disk =
		    vrms_inventory_find(inventory, VRMS_ITEM_DISK, vm->drives[i].target);

		rc = disk == NULL ? 0 : vrms_known_vms_refuse_base(&known, disk, error);
	}
	return rc;
}

/* Whoever wrote to a device or over the network leaves no trace there: libvirt and Pacemaker are
 * asked.  By name, for the agent starts a domain that libvirt did not know. */
static int confirm_off(void *context, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	const struct off *off = context;
	bool is_active = false;
	int rc = vrms_live_open(off->connect, off->vm, &live, error);

	rc = rc < 0 ? rc : vrms_live_is_active(live, &is_active, error);
	if (rc == 0 || rc == -ENOENT) {
		rc = vrms_cluster_refuse_active((struct vrms_cluster_guard){.vm = off->vm,
									    .stop = off->stop},
						&cluster, error);
	}
	if (rc == 0) {
		rc = vrms_take_refuse_restoring(off->connect, cluster, off->vm, error);
	}
	if (rc == 0 && !is_active && history_of(cluster, off->vm) != off->history) {
		return vrms_error_set(error, -EBUSY,
				      "Pacemaker has started or probed the VM while its disk was "
				      "read, so the disk may have changed");
	}
	return rc == 0 && is_active ? vrms_error_set(error, -EBUSY, VRMS_SOURCE_WRITTEN) : rc;
}

/* Maps the volumes of the disks, and reads the inventory again, which can then see their headers.
 * During a move, a definition may name a backing file that the image's header has lost. */
static int map_volumes(const struct off *off, const struct vrms_domain_xml *vm,
		       struct vrms_inventory *inventory, struct vrms_lv_use *volumes,
		       struct vrms_error *error)
{
	VRMS_EACH_ITEM (item, inventory) {
		bool is_read = (item->kind == VRMS_ITEM_DISK || item->kind == VRMS_ITEM_BACKING) &&
			       vrms_domain_xml_find_drive(vm, item->target) != NULL;
		int rc = is_read ? vrms_lv_use_image(volumes, item->name, item->format, error) : 0;

		if (rc < 0) {
			return rc;
		}
	}
	vrms_inventory_done(inventory);
	return vrms_known_vm_inventory(off->connect, off->xml, inventory, error);
}

static int take_shut_off(struct vrms_repository *repository, const struct vrms_take *take,
			 const struct vrms_domain_xml *vm, struct vrms_inventory *inventory,
			 struct vrms_point *ret_point, struct vrms_error *error)
{
	struct vrms_take_image *images VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(vm->drive_count, sizeof(*images));
	struct vrms_lv_use volumes VRMS_CLEANUP(vrms_lv_use_done) = {0};
	int rc = begin_off(take->confirm_context, vm, inventory, error);

	if (rc == 0) {
		rc = map_volumes(take->confirm_context, vm, inventory, &volumes, error);
	}
	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; i < vm->drive_count; i++) {
		const struct vrms_domain_drive *disk = &vm->drives[i];

		if (disk->path[0] == '\0') {
			return vrms_error_set(
			    error, -EOPNOTSUPP,
			    "disk '%s' is neither a file, a device, nor on NBD or "
			    "iSCSI without password: it can be taken only while "
			    "the VM runs (or --exclude %s)",
			    disk->target, disk->target);
		}
		images[i] = (struct vrms_take_image){
		    .disk = disk->target,
		    .path = disk->path,
		    .format = disk->format[0] != '\0' ? disk->format : "raw", /* as libvirt does */
		    .is_readonly = disk->is_readonly,
		    .is_shared = vrms_lv_use_has(&volumes, disk->path),
		    .inventory = inventory,
		};
	}
	return vrms_take_images(repository, take, images, vm->drive_count, ret_point, error);
}

/* Reads the VM as vrms_known_vm_open() does, and its inventory.  A VM that is off may have run on
 * another host, so its firmware state is fetched first. */
static int read_vm(const struct vrms_cli *cli, const char *vm, struct vrms_live **ret_live,
		   char **ret_xml, struct vrms_domain_xml **ret_vm,
		   struct vrms_inventory *inventory, bool *ret_is_active,
		   struct vrms_point_gaps *gaps, struct vrms_error *error)
{
	struct vrms_error why;
	int rc = vrms_known_vm_open(cli->connect, vm, ret_live, ret_xml, ret_is_active, error);
	const char *xml = *ret_xml;

	if (rc == 0 && !*ret_is_active && vrms_firmware_fetch_to_read(xml, &why) < 0) {
		vrms_cli_note(why.text);
		rc = add_gap(gaps, "firmware", "the current firmware state cannot be fetched",
			     error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_domain_xml_parse(xml, strlen(xml), "libvirt", ret_vm, error);
	return rc < 0 ? rc : vrms_known_vm_inventory(cli->connect, xml, inventory, error);
}

static int take_vm(const struct vrms_cli *cli, struct vrms_repository *repository,
		   const struct vrms_take *wanted, struct vrms_take_files *files,
		   struct vrms_point *ret_point, struct vrms_error *error)
{
	struct vrms_take take = *wanted;
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	struct vrms_domain_xml *vm VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	struct vrms_point_gaps gaps VRMS_CLEANUP(vrms_point_gaps_done) = {0};
	struct cluster_file cluster VRMS_CLEANUP(cluster_file_done) = {.files = files};
	bool is_active = false;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = read_vm(cli, take.vm, &live, &xml, &vm, &inventory, &is_active, &gaps, error);
	bool is_state_current = gaps.count == 0;

	if (rc == 0) {
		struct vrms_drives_choice choice = {cli->excluded.rows, cli->excluded.count,
						    is_active, &inventory};

		rc = vrms_drives_choose(vm, &choice, &gaps, error);
	}
	if (rc == 0) {
		cluster.vm = vm->name;
		cluster.async = VRMS_ALLOCATED(vrms_async_new());
		rc = vrms_async_start(cluster.async, ask_cluster, &cluster, error);
	}
	if (rc == 0) {
		rc = add_definition(live, vm, files, error);
	}
	if (rc == 0 && is_state_current) {
		rc = add_state(vm, &inventory, files, &gaps, error);
	}
	if (rc < 0) {
		return rc;
	}
	take.gather = gather;
	take.gather_context = &cluster;
	take.vm = vm->name;
	take.uuid = vm->uuid;
	take.gaps = &gaps;
	note_encrypted(vm, repository);
	note_raw_luns(vm);
	if (is_active) {
		struct vrms_take_live request = {
		    .take = &take,
		    .uri = cli->connect,
		    .live = live,
		    .vm = vm,
		    .inventory = &inventory,
		    .scratch_folder = cli->scratch,
		    .no_freeze = cli->no_freeze,
		    .note = vrms_cli_note,
		};

		return vrms_take_live(repository, &request, ret_point, error);
	}
	/* What its file systems lack is in the saved memory. */
	take.consistency = live != NULL && vrms_live_has_memory(live) ? "crash" : NULL;
	take.confirm = confirm_off;
	take.confirm_context = &(struct off){cli->connect, vm->name, xml, take.stop, 0};
	return take_shut_off(repository, &take, vm, &inventory, ret_point, error);
}

int vrms_take_vm(const struct vrms_cli *cli, struct vrms_repository *repository,
		 const struct vrms_take *wanted, struct vrms_take_files *files,
		 struct vrms_point *ret_point, struct vrms_error *error)
{
	struct vrms_error why = {0};
	int rc = take_vm(cli, repository, wanted, files, ret_point, error);

	/* The point is good without the record, which only root can write. */
	if (rc == 0 && vrms_known_disks_add(ret_point, &why) < 0 && geteuid() == 0) {
		vrms_cli_note(why.text);
	}
	return rc;
}

int vrms_take_vm_by_policy(const struct vrms_cli *base, const struct vrms_policy *policy,
			   struct vrms_repository *repository, const struct vrms_take *wanted,
			   struct vrms_take_files *files, struct vrms_point *ret_point,
			   struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	struct vrms_domain_xml *vm VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_cli cli = *base;
	struct vrms_take take = *wanted;
	bool is_active;

	/* A policy may name disks that this VM lacks, which the option refuses. */
	if (policy->exclude[0] != '\0') {
		int rc = vrms_known_vm_open(cli.connect, take.vm, &live, &xml, &is_active, error);

		if (rc == 0) {
			rc = vrms_domain_xml_parse(xml, strlen(xml), "libvirt", &vm, error);
		}
		if (rc < 0) {
			return rc;
		}
	}
	for (size_t i = 0;
	     vm != NULL && i < vm->drive_count && cli.excluded.count < VRMS_CLI_LIST_MAX; i++) {
		if (vrms_policy_excludes(policy, vm->drives[i].target)) {
			cli.excluded.rows[cli.excluded.count++] = vm->drives[i].target;
		}
	}
	cli.no_freeze = cli.no_freeze || policy->consistency == VRMS_POLICY_CRASH;
	take.rate_bytes = take.rate_bytes ?: policy->rate_bytes;
	return vrms_take_vm(&cli, repository, &take, files, ret_point, error);
}
