/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A VM that runs is migrated with its disks.  For a VM that is off, the old host starts a carrier
 * instead: a small paused domain that has the VM's name, UUID, disks and TPM, and never runs.  It
 * is migrated in the same way, and keeps anybody from starting the VM meanwhile. */
#include "cli/import/libvirt.h"

#include <sys/stat.h>

#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/import/adapt.h"
#include "cli/import/libvirt_handover.h"
#include "cli/import/libvirt_migration.h"
#include "cli/import/libvirt_xml.h"
#include "cli/vm/config_file.h"
#include "cli/vm/users.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/word_list.h"
#include "common/xml_read.h"
#include "hypervisor/libvirt/block_jobs.h"
#include "lvm/domain.h"

VRMS_DEFINE_CLEANUP(virStoragePoolPtr, virStoragePoolFree);
VRMS_DEFINE_CLEANUP(virStorageVolPtr, virStorageVolFree);

struct move {
	struct vrms_import_job *job;
	struct vrms_task *task;
	struct vrms_handover handover;
	virDomainPtr source;
	struct vrms_import_domain domain;
	bool runs, has_migrated;
	size_t left_out_count; /* of the disks */
	const char *old_xml;   /* the definition for the next start on the old host */
	const char *nvram;     /* the path of the UEFI variables on this host, or NULL */
	/* The domain that arrives here: the VM as it runs, or the carrier. */
	struct vrms_xml_edit arriving;
};

static void move_done(struct move *move)
{
	if (move->source != NULL) { /* Otherwise libvirt may not even be initialized. */
		virDomainFree(move->source);
	}
	vrms_handover_done(&move->handover);
	vrms_xml_edit_done(&move->domain.foreign);
	vrms_xml_edit_done(&move->arriving);
}

/* ---- reading the old host */

static int check_state(struct move *move)
{
	int state = VIR_DOMAIN_NOSTATE, cause = 0;
	const char *reason = NULL;

	if (virDomainGetState(move->source, &state, &cause, 0) < 0) {
		return vrms_import_libvirt_error(move->task, move->handover.uri);
	}
	move->runs = state == VIR_DOMAIN_RUNNING;
	move->has_migrated = state == VIR_DOMAIN_SHUTOFF && cause == VIR_DOMAIN_SHUTOFF_MIGRATED;
	if (!move->runs && state != VIR_DOMAIN_SHUTOFF) {
		reason = "neither runs nor is off: resume it, or shut it down";
	} else if (!move->runs && virDomainHasManagedSaveImage(move->source, 0) == 1) {
		reason = "has saved memory, which would be lost: start it first";
	} else if (move->runs && vrms_block_jobs_exist(move->source)) {
		reason = "has a block job, with which libvirt does not migrate it: let it end";
	} else if (virDomainSnapshotNum(move->source, 0) > 0) {
		reason = "has snapshots, with which libvirt does not migrate it: \"virsh "
			 "snapshot-delete --metadata\" forgets them and keeps the disks";
	} else if (virDomainListAllCheckpoints(move->source, NULL, 0) > 0) {
		reason =
		    "has checkpoints of a backup: delete them with \"virsh checkpoint-delete\"";
	}
	if (reason != NULL) {
		return vrms_error_set(move->task->error, -EBUSY, "%s %s", move->handover.old_name,
				      reason);
	}
	return 0;
}

static int read_source(struct move *move)
{
	struct vrms_task *task = move->task;
	struct vrms_import_job *job = move->job;

	move->source = virDomainLookupByName(move->handover.old, move->handover.old_name);
	if (move->source == NULL) {
		return vrms_import_libvirt_error(task, move->handover.uri);
	}
	int rc = check_state(move);

	if (rc < 0) {
		return rc;
	}
	move->old_xml =
	    vrms_task_adopt(task, virDomainGetXMLDesc(move->source, VIR_DOMAIN_XML_INACTIVE |
									VIR_DOMAIN_XML_SECURE));
	const char *xml =
	    move->runs && move->old_xml != NULL
		? vrms_task_adopt(task,
				  virDomainGetXMLDesc(move->source, VIR_DOMAIN_XML_MIGRATABLE))
		: move->old_xml;

	if (xml == NULL) {
		return vrms_import_libvirt_error(task, move->handover.uri);
	}
	rc = vrms_import_read_domain(xml, job->source, &move->domain, &job->vm,
				     &job->new_vm.definition, task->error);
	if (rc < 0 || (job->vm.uuid[0] != '\0' && job->new_vm.definition.root != NULL)) {
		return rc;
	}
	return vrms_error_set(task->error, -EINVAL, "%s: the XML has no UUID, or is not for QEMU",
			      job->source);
}

/* Returns the size that the guest sees, or 0.  For a domain that is off, libvirt knows the size of
 * a pool's volume only by its pool. */
static int64_t find_size(const struct move *move, const char *target)
{
	const xmlNode *source =
	    vrms_xml_child(vrms_hardware_find_disk(move->domain.foreign.devices, target), "source");
	virDomainBlockInfo disk = {0};
	virStorageVolInfo info = {0};

	if (move->runs && vrms_block_jobs_exist(move->source)) {
		return 0; /* The query can crash QEMU if a pull has begun since check_state(). */
	}
	if (virDomainGetBlockInfo(move->source, target, &disk, 0) < 0 &&
	    vrms_xml_get(source, "volume") != NULL) {
		virStoragePoolPtr pool VRMS_CLEANUP(virStoragePoolFreep) =
		    virStoragePoolLookupByName(move->handover.old, vrms_xml_get(source, "pool"));
		virStorageVolPtr volume VRMS_CLEANUP(virStorageVolFreep) =
		    virStorageVolLookupByName(pool, vrms_xml_get(source, "volume"));

		disk.capacity = virStorageVolGetInfo(volume, &info) == 0 ? info.capacity : 0;
	}
	return disk.capacity <= (uint64_t)VRMS_IMPORT_DISK_BYTES_MAX ? (int64_t)disk.capacity : 0;
}

/* ---- the plan */

static int check_options(const struct move *move)
{
	const struct vrms_vm_options *options = vrms_vm_options(move->task);
	const struct vrms_import_job *job = move->job;
	bool loses_card = false;

	for (size_t i = 0; i < job->vm.card_count; i++) {
		loses_card |= strcmp(job->nets[i] ?: "", "none") == 0;
	}
	if (options->firmware != NULL || options->bus != NULL || options->base ||
	    options->disks.count > move->left_out_count || options->source_dirs.count > 0 ||
	    options->disk_size.bytes > 0 || vrms_seed_is_asked(options)) {
		return vrms_error_set(move->task->error, -EINVAL,
				      "--firmware, --bus, --base, --disk with a file, --disk-size, "
				      "--source-dir and the options "
				      "for cloud-init are not for a VM of a libvirt host");
	}
	if (move->runs && (move->domain.loses_device || loses_card || move->left_out_count > 0)) {
		return vrms_error_set(move->task->error, -ENOTSUP,
				      "the running guest has a device that stays behind: detach "
				      "it, or shut the VM down");
	}
	if (move->runs && (options->no_start || options->tpm || options->virt_type != NULL ||
			   options->memory.bytes > 0 || options->cpu_count > 0)) {
		return vrms_error_set(move->task->error, -EINVAL,
				      "--no-start, --tpm, --virt-type, --memory and --cpus are not "
				      "for a VM that runs");
	}
	return 0;
}

static void leave_disks_out(struct move *move)
{
	struct vrms_import_job *job = move->job;
	size_t count = 0;

	VRMS_EACH_IN (disk, job->vm.disks, job->vm.disk_count) {
		if (vrms_text_is(vrms_import_find_value(&vrms_vm_options(job->task)->disks,
							disk->key),
				 "none")) {
			VRMS_SAY(job->task, "the disk %s is left out", disk->key);
			vrms_xml_remove(
			    vrms_hardware_find_disk(job->new_vm.definition.devices, disk->key));
			continue;
		}
		if (disk->is_lun || disk->obstacle != NULL) {
			vrms_import_note_problem(
			    job, vrms_error_set(job->task->error, -ENOTSUP,
						"the disk %s: %s; --disk %s=none leaves it out",
						disk->key,
						disk->obstacle ?: "it is a LUN of the old host",
						disk->key));
		}
		job->vm.disks[count++] = *disk;
	}
	move->left_out_count = job->vm.disk_count - count;
	job->vm.disk_count = count;
}

static int plan_disks(struct move *move)
{
	struct vrms_import_job *job = move->job;
	struct stat status;

	for (size_t i = 0; i < job->vm.disk_count; i++) {
		struct vrms_import_disk *disk = &job->vm.disks[i];
		int rc = vrms_import_place(job, disk->key, &job->copies[i].to);

		if (rc < 0) {
			return rc;
		}
		if (lstat(job->copies[i].to, &status) == 0) {
			return vrms_error_set(move->task->error, -EEXIST,
					      "the new disk %s exists already", job->copies[i].to);
		}
		disk->bytes = find_size(move, disk->key);
		json_object_set_new(job->new_vm.plan, job->copies[i].to,
				    json_pack("{ss}", "format", "qcow2"));
	}
	return 0;
}

/* The running domain's XML has this processor feature by feature where the definition says
 * "host-model".  The next start has to follow the definition again. */
static int restore_processor(struct move *move)
{
	xmlDoc *old VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(move->old_xml);
	struct vrms_xml_edit *definition = &move->job->new_vm.definition;
	xmlNode *cpu = vrms_xml_child(definition->root, "cpu");

	if (vrms_xml_has(vrms_xml_child(xmlDocGetRootElement(old), "cpu"), "mode", "host-model")) {
		vrms_xml_set(cpu, "mode", "host-model");
		vrms_xml_set(cpu, "match", NULL);
		vrms_xml_set(cpu, "check", NULL);
		vrms_xml_remove_all(cpu, "model");
		vrms_xml_remove_all(cpu, "vendor");
		vrms_xml_remove_all(cpu, "feature");
	}
	return vrms_xml_edit_serialize(definition, move->task->error);
}

/* The checks have chosen the place of the UEFI variables.  The migration overwrites that file. */
static int find_nvram(struct move *move)
{
	struct vrms_task *task = move->task;
	json_t *items = NULL;
	struct stat status;
	int rc = vrms_users_list_items(task, move->job->new_vm.definition.text, &items);
	const json_t *item = vrms_users_find_item(items, VRMS_ITEM_NVRAM, NULL);

	if (rc < 0 || item == NULL) {
		return rc;
	}
	move->nvram = vrms_field_text(item, "name");
	if (lstat(move->nvram, &status) == 0 ||
	    json_object_size(move->job->new_vm.plan) != move->job->vm.disk_count) {
		return vrms_error_set(task->error, -EEXIST,
				      "this host has UEFI variables of a VM named %s already",
				      move->job->vm.name);
	}
	return 0;
}

/* Pacemaker and oVirt start transient domains from a definition of their own, which outlasts the
 * migration.  A domain that is off may run on another host, because "virsh migrate" leaves it
 * defined.  QEMU's locks show that only for a file that both hosts share. */
static const char *find_danger(const struct move *move)
{
	if (virDomainIsPersistent(move->source) != 1) {
		return "is a transient domain, so a cluster manager may start it again on the old "
		       "disks unless it was told to let the VM go";
	}
	if (move->has_migrated) {
		return "was migrated away from the old host, so it may run on another one, and "
		       "these disks may be outdated";
	}
	VRMS_EACH_HARD_DISK (disk, move->domain.foreign.devices) {
		if (!move->runs && !vrms_xml_has(disk, "type", "file")) {
			return "has a disk that is not a file, so VRMS cannot see whether the VM "
			       "runs on another host";
		}
	}
	return NULL;
}

/* The administrator deletes the old disks after the import. */
static void report_pending_disks(const struct move *move)
{
	xmlDoc *old VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(move->old_xml);

	VRMS_XML_FOR_EACH (disk, vrms_xml_child(xmlDocGetRootElement(old), "devices"), "disk") {
		const char *target = vrms_hardware_target(disk);

		if (vrms_hardware_is_hard_disk(disk) &&
		    vrms_hardware_find_disk(move->domain.foreign.devices, target) == NULL) {
			VRMS_SAY(move->task,
				 "the disk %s stays behind, because the VM would get it only "
				 "at its next start",
				 target);
		}
	}
}

static int plan(struct move *move)
{
	struct vrms_import_job *job = move->job;
	struct vrms_task *task = move->task;

	vrms_import_apply_options(job);
	leave_disks_out(move);
	vrms_import_map_networks(job);
	vrms_import_note_problem(job, check_options(move));
	vrms_import_note_problem(job, plan_disks(move));
	report_pending_disks(move);
	int rc = vrms_import_show(job);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_import_adapt_definition(job);
	if (rc < 0) {
		return rc;
	}
	if (!move->runs) {
		vrms_import_adapt_machine(job);
	}
	vrms_vm_options(task)->no_start = !move->runs;
	rc = vrms_new_vm_check(task, &job->new_vm);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_config_check_new(task, job->new_vm.vm);
	return rc < 0 ? rc : find_nvram(move);
}

/* ---- the carrier */

static const char *carrier_target(struct vrms_task *task, size_t index)
{
	return vrms_task_text(task, "sd%c%c", (int)('a' + index / 26), (int)('a' + index % 26));
}

static xmlNode *add_carried(struct vrms_task *task, xmlNode *devices, size_t index,
			    const char *type, const char *format)
{
	xmlNode *disk = vrms_xml_add(devices, "disk", "type", type, NULL);

	vrms_xml_add(disk, "driver", "name", "qemu", "type", format, NULL);
	vrms_xml_add(disk, "target", "dev", carrier_target(task, index), "bus", "scsi", NULL);
	vrms_xml_add(disk, "address", "type", "drive", "unit", vrms_task_text(task, "%zu", index),
		     NULL);
	return disk;
}

/* Builds the carrier for one host from that host's definition of the VM.  The UEFI variables travel
 * as a last disk.  If somebody resumes the carrier, it finds nothing to boot from. */
static int build_carrier(const struct move *move, const struct vrms_xml_edit *vm, const char *nvram,
			 const char *machine, struct vrms_xml_edit *carrier)
{
	static const char skeleton[] =
	    "<domain type='qemu'><name>carrier</name><memory unit='MiB'>16</memory>"
	    "<os><type arch='x86_64'>hvm</type><boot "
	    "dev='network'/></os><features><acpi/></features>"
	    "<devices><controller type='scsi' model='virtio-scsi'/><memballoon model='none'/>"
	    "<controller type='usb' model='none'/></devices></domain>";
	const struct vrms_import_description *description = &move->job->vm;
	struct vrms_task *task = move->task;
	int rc = vrms_xml_edit_open(carrier, skeleton, "the carrier", task->error);

	if (rc < 0) {
		return rc;
	}
	vrms_xml_set_text(vrms_xml_child(carrier->root, "name"), vm->domain->name);
	vrms_xml_add_text(carrier->root, "uuid", description->uuid);
	vrms_xml_add_text(carrier->root, "title",
			  vrms_field_text(move->handover.record, "carrier"));
	vrms_xml_set(vrms_xml_child(vrms_xml_child(carrier->root, "os"), "type"), "machine",
		     machine);
	vrms_xml_add_copy(carrier->devices, vrms_xml_child(vm->devices, "tpm"));
	for (size_t i = 0; i < description->disk_count; i++) {
		const xmlNode *from =
		    vrms_hardware_find_disk(vm->devices, description->disks[i].key);
		xmlNode *disk = add_carried(task, carrier->devices, i, vrms_xml_get(from, "type"),
					    vrms_xml_get(vrms_xml_child(from, "driver"), "type"));

		vrms_xml_add_copy(disk, vrms_xml_child(from, "source"));
		vrms_xml_add_copy(disk, vrms_xml_child(from, "auth"));
		vrms_xml_add_copy(disk, vrms_xml_child(from, "backingStore"));
	}
	if (nvram != NULL) {
		vrms_xml_add(add_carried(task, carrier->devices, description->disk_count, "file",
					 description->nvram.format),
			     "source", "file", nvram, NULL);
	}
	return vrms_xml_edit_serialize(carrier, task->error);
}

/* `nvram` is the old host's file of UEFI variables, or NULL. */
static int start_carrier_with(struct move *move, const char *machine, const char *nvram)
{
	struct vrms_xml_edit theirs VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = build_carrier(move, &move->domain.foreign, nvram, machine, &theirs);

	if (rc < 0) {
		return rc;
	}
	virDomainPtr started VRMS_CLEANUP(virDomainFreep) =
	    virDomainCreateXML(move->handover.old, theirs.text, VIR_DOMAIN_START_PAUSED);

	if (started == NULL) {
		return vrms_import_libvirt_error(move->task, "the old host cannot open the disks");
	}
	if (nvram != NULL) {
		json_object_set_new(move->job->new_vm.plan, move->nvram,
				    json_pack("{ss}", "format", move->job->vm.nvram.format));
	}
	return build_carrier(move, &move->job->new_vm.definition,
			     nvram != NULL ? move->nvram : NULL, machine, &move->arriving);
}

static int start_carrier(struct move *move)
{
	const char *machine =
	    vrms_import_common_machine(move->task, move->handover.here, move->handover.old);
	const char *nvram =
	    vrms_xml_text(vrms_xml_child(vrms_xml_child(move->domain.foreign.root, "os"), "nvram"));

	if (machine == NULL) {
		return vrms_error_set(move->task->error, -ENOTSUP,
				      "the two hosts have no machine type in common: copy the VM's "
				      "XML and disks, and import the XML");
	}
	/* A VM that has never run has no variables yet. */
	if (nvram != NULL && move->nvram != NULL) {
		if (start_carrier_with(move, machine, nvram) == 0) {
			return 0;
		}
		VRMS_SAY(move->task, "the UEFI variables stay behind: %s", move->task->error->text);
	}
	return start_carrier_with(move, machine, NULL);
}

/* ---- the move */

/* The old host has the disks open by now, so it knows their exact sizes. */
static int make_disks(struct move *move)
{
	struct vrms_task *task = move->task;
	json_t *plan = move->job->new_vm.plan, *paths = json_array();

	json_object_set_new(move->handover.record, "disks", paths);
	VRMS_EACH_IN (drive, move->arriving.domain->drives, move->arriving.domain->drive_count) {
		int64_t bytes = drive->has_source ? find_size(move, drive->target) : -1;

		if (bytes == 0) {
			json_array_clear(paths);
			return vrms_error_set(task->error, -EINVAL,
					      "the old host gives no size up to %d TiB for %s",
					      (int)(VRMS_IMPORT_DISK_BYTES_MAX >> 40), drive->path);
		}
		if (bytes > 0) {
			vrms_field_set_int(json_object_get(plan, drive->path), "bytes", bytes);
			vrms_field_append(paths, drive->path);
		}
	}
	if (move->runs && move->nvram != NULL) {
		vrms_field_append(paths, move->nvram); /* libvirt creates it. */
	}
	int rc = vrms_handover_save(&move->handover);

	if (rc == 0) {
		rc = vrms_new_vm_make_disks(task, &move->job->new_vm);
	}
	/* Either the task's undo deletes what was made, or from now on the record says what to do.
	 */
	if (rc < 0) {
		json_array_clear(paths);
	} else {
		task->undo_count = 0;
	}
	return rc;
}

static int migrate(struct move *move)
{
	struct vrms_task *task = move->task;
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	struct vrms_import_migration migration VRMS_CLEANUP(
	    vrms_import_migration_done) = {.source = move->source,
					   .destination = move->handover.here,
					   .source_uri = move->handover.uri,
					   .name = move->job->vm.name};

	vrms_xml_set_text(vrms_xml_child(move->arriving.root, "name"), move->handover.old_name);
	migration.xml =
	    vrms_task_adopt(task, VRMS_ALLOCATED(vrms_xml_print(move->arriving.root, 0)));
	int rc = vrms_lv_use_for_start(&use, migration.xml, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_import_migrate(task, &migration, &move->handover.has_begun);
	if (rc < 0) {
		return rc;
	}
	vrms_field_set_bool(move->handover.record, "is_copied", true);
	rc = vrms_handover_save(&move->handover);
	vrms_import_migration_confirm(&migration, rc < 0);
	return rc;
}

static int copy_vm(struct move *move)
{
	struct vrms_xml_edit *definition = &move->job->new_vm.definition;
	int rc = move->runs ? vrms_xml_edit_open(&move->arriving, definition->text, "the VM",
						 move->task->error)
			    : start_carrier(move);

	if (rc < 0) {
		return rc;
	}
	rc = move->runs ? restore_processor(move) : 0;
	if (rc < 0) {
		return rc;
	}
	vrms_field_set_text(move->handover.record, "definition", definition->text);
	rc = make_disks(move);
	return rc < 0 ? rc : migrate(move);
}

static int move_vm(struct move *move)
{
	struct vrms_handover *handover = &move->handover;
	int rc = vrms_handover_keep_old(handover, move->old_xml);

	if (rc < 0) {
		return rc;
	}
	vrms_field_set_text(handover->record, "uuid", move->job->vm.uuid);
	vrms_field_set_text(handover->record, "name", move->job->vm.name);
	if (!move->runs) {
		vrms_field_set_text(handover->record, "carrier",
				    vrms_task_text(move->task,
						   "carries the disks to %s; do not resume",
						   vrms_hosts_here(move->task)));
	}
	rc = vrms_handover_save(handover);
	return rc < 0 ? rc : vrms_handover_settle(handover, copy_vm(move));
}

int vrms_import_libvirt_host(struct vrms_import_job *job)
{
	struct vrms_task *task = job->task;
	const char *mark = strchrnul(job->source, '#');
	struct move move VRMS_CLEANUP(
	    move_done) = {.job = job,
			  .task = task,
			  .handover = {task, vrms_task_slice(task, job->source, mark),
				       mark + (*mark != '\0'), .lock_fd = -1}};

	if (!vrms_starts_with(job->source, "qemu") || move.handover.old_name[0] == '\0') {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "a VM of another libvirt host is written like "
		    "qemu+ssh://HOST/system#VM; other URLs have to be downloaded");
	}
	if (task->cib == NULL) {
		return vrms_error_set(task->error, -EINVAL,
				      "no cluster runs here that could take the VM");
	}
	int rc = vrms_handover_open(&move.handover);

	if (rc != 0) {
		return rc < 0 ? rc : 0;
	}
	rc = read_source(&move);
	if (rc < 0) {
		return rc;
	}
	rc = plan(&move);
	if (rc < 0) {
		return rc;
	}
	const char *danger = find_danger(&move);

	if (danger != NULL) {
		rc = vrms_import_warn(task, vrms_task_text(task, "%s %s", move.handover.old_name,
							   danger));
	}
	if (rc < 0) {
		return rc;
	}
	vrms_task_print(task, "effects", "%s",
			move.runs ? "the VM is migrated while it runs"
				  : "the VM is off and stays off");
	return task->options.dry_run ? 0 : move_vm(&move);
}
