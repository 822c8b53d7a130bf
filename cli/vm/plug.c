/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/plug.h"

#include <inttypes.h>

#include "cli/base/script.h"
#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/domain/requests.h"
#include "cli/volume/peers.h"
#include "common/alloc.h"
#include "hypervisor/drift.h"
#include "lvm/group.h"

enum {
	POLL_MS = 1000,
	RELEASE_MS = 30000, /* how long a guest may take to release a device, without --timeout */
	/* Linux on x86-64 refuses memory that is not made of whole blocks
	 * (probe_memory_block_size()).  They are larger if the memory ends at 64 GiB or above, and
	 * q35 leaves a hole of 2 GiB in it. */
	MEMORY_BLOCK_MIB = 128,
	LARGE_BLOCK_MIB = 2 << 10,
	LARGE_GUEST_MIB = 62 << 10,
};

/* ---- reading the domain */

/* Returns a noun for what keeps the VM busy, or NULL. */
static const char *find_job(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	json_t *answer = NULL;

	if (vrms_managed_vm_is(vm, "migrating") || vrms_managed_vm_is(vm, "changing")) {
		return vrms_managed_vm_is(vm, "migrating") ? "migration" : "operation in Pacemaker";
	}
	if (vrms_managed_vm_is(vm, "stopped") || vrms_managed_vm_is(vm, "lost") ||
	    vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("job"), &answer) < 0) {
		return NULL;
	}
	return json_string_value(json_object_get(answer, "kind"));
}

static int await_jobs(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	for (int polls = 0;; polls++) {
		int rc = polls == 0 ? vrms_managed_vm_refresh(task, vm)
				    : vrms_managed_vm_follow(task, vm);
		const char *job = rc < 0 ? NULL : find_job(task, vm);

		if (job == NULL && rc == 0 && !vrms_cib_follower_confirm(&task->follower)) {
			continue;
		}
		if (job == NULL) {
			return rc;
		}
		if (polls == 0) {
			VRMS_SAY(task, "%s: waiting for the end of its %s", vm->name, job);
		}
		rc = vrms_task_sleep(task, POLL_MS);
		if (rc < 0) {
			return rc;
		}
	}
}

int vrms_plug_read(struct vrms_task *task, struct vrms_plug *plug)
{
	const struct vrms_managed_vm *vm = plug->vm;
	json_t *info = NULL;
	int rc = task->options.dry_run ? 0 : await_jobs(task, plug->vm);

	vrms_xml_edit_done(&plug->live);
	plug->why_silent = NULL;
	if (rc < 0 || vrms_managed_vm_is(vm, "stopped")) {
		return rc;
	}
	if (vrms_managed_vm_is(vm, "lost")) {
		plug->why_silent = vrms_task_text(task, "%s is lost", vm->host);
	} else if (vrms_hosts_inspect(task, vm, vm->host, "live", &info, &plug->live) < 0) {
		plug->why_silent = vrms_task_text(task, "%s: %s", vm->host, task->error->text);
		vrms_xml_edit_done(&plug->live);
	}
	plug->host_can_plug = vrms_field_true(info, "plugs");
	return 0;
}

/* ---- requests */

/* Sends a request to vrms_request_plug().  Returns -ENOTSUP if the domain cannot take it. */
static int ask(struct vrms_task *task, struct vrms_plug *plug, const char *verb, const char *value)
{
	const struct vrms_managed_vm *vm = plug->vm;
	const char *argv[VRMS_HOSTS_ARGS_MAX];
	json_t *answer = NULL;

	if (!plug->host_can_plug) {
		return vrms_error_set(task->error, -ENOTSUP, "%s has an older release of VRMS",
				      vm->host);
	}
	if (!task->options.dry_run) {
		int rc =
		    vrms_hosts_ask(task, vm, vm->host,
				   json_pack("{ss ss}", "verb", verb, "value", value), &answer);

		if (vrms_field_has(answer, "unable")) {
			return vrms_error_set(task->error, -ENOTSUP, "%s",
					      vrms_field_text(answer, "unable"));
		}
		plug->has_changed |= rc == 0;
		plug->may_have_change |=
		    rc < 0 && strstr(task->error->text, VRMS_REQUEST_REFUSED) == NULL;
		return rc;
	}
	int count = vrms_hosts_virsh(task, vm, verb, argv);

	if (count < 0) {
		return count;
	}
	if (strcmp(verb, "setvcpus") == 0) {
		argv[count] = value;
		return vrms_task_call(task, argv);
	}
	argv[count] = "/dev/stdin";
	vrms_script_pipe(task, argv, value);
	return 0;
}

static const char *text_of(struct vrms_task *task, const xmlNode *device)
{
	return vrms_task_adopt(task, VRMS_ALLOCATED(vrms_xml_print(device, 0)));
}

/* ---- removing */

/* libvirt reports success once it has asked the guest (virDomainDetachDeviceFlags()), and QEMU may
 * refuse to ask again while the guest works on it.  So only the domain's XML counts. */
static int unplug(struct vrms_task *task, struct vrms_plug *plug, const char *key)
{
	int64_t until_ms = task->options.timeout_ms ?: vrms_task_elapsed_ms(task) + RELEASE_MS;
	const char *cause = NULL;
	const xmlNode *device;

	while ((device = vrms_hardware_find_device(plug->live.devices, key)) != NULL) {
		if (cause != NULL && vrms_task_elapsed_ms(task) > until_ms) {
			return vrms_error_set(task->error, VRMS_TASK_NOT_SO,
					      "%s stays in the definition: %s; the guest may still "
					      "let it go, so repeat the command",
					      key, cause);
		}
		vrms_task_progress(task, "waiting for the guest to release %s", key);
		int rc = ask(task, plug, "detach-device", text_of(task, device));

		if (rc == -ENOTSUP) {
			return vrms_error_wrap(task->error, rc, "stop %s to remove %s",
					       plug->vm->name, key);
		}
		if (task->options.dry_run) {
			return rc;
		}
		cause =
		    rc < 0 ? vrms_task_text(task, "%s", task->error->text) : "it was not released";
		if (vrms_task_sleep(task, rc < 0 ? POLL_MS : 0) == -EINTR) {
			return -EINTR;
		}
		rc = vrms_plug_read(task, plug);
		if (rc < 0) {
			return rc;
		}
	}
	if (plug->why_silent != NULL) {
		return vrms_error_set(task->error, -EIO, "the guest may still use %s: %s", key,
				      plug->why_silent);
	}
	return 0;
}

int vrms_plug_remove(struct vrms_task *task, struct vrms_plug *plug,
		     const struct vrms_xml_edit *old)
{
	const struct vrms_texts *keys = &vrms_vm_options(task)->removals;
	int rc = keys->count == 0 ? 0 : vrms_plug_read(task, plug);

	for (size_t i = 0; rc == 0 && i < keys->count; i++) {
		const xmlNode *disk = vrms_hardware_find_disk(plug->live.devices, keys->rows[i])
					  ?: vrms_hardware_find_disk(old->devices, keys->rows[i]);
		const char *path =
		    vrms_task_text(task, "%s",
				   vrms_xml_get(vrms_xml_child(disk, "source"), "dev") ?: "");

		rc = unplug(task, plug, keys->rows[i]);
		/* At a stop the agent unmaps only the volumes that the definition names. */
		if (rc == 0 && !task->options.dry_run && plug->live.root != NULL &&
		    vrms_lv_is(path) &&
		    vrms_peers_ask(task, json_pack("{ss s[s]}", "verb", "unmap", "paths", path),
				   false, NULL) < 0) {
			VRMS_SAY(task, "%s may stay mapped: %s", path, task->error->text);
		}
	}
	return rc;
}

/* ---- adding.  Each step returns -ENOTSUP with the reason if its change has to wait. */

/* libvirt 9.0 fails to plug a drive without an image, and passes one on SATA on to QEMU although it
 * knows better (qemuDomainAttachDeviceDiskLiveInternal()). */
static int attach(struct vrms_task *task, struct vrms_plug *plug, const xmlNode *device)
{
	if (vrms_xml_has(vrms_xml_child(device, "target"), "bus", "sata") ||
	    vrms_xml_has(vrms_xml_child(device, "target"), "bus", "ide")) {
		return vrms_error_set(task->error, -ENOTSUP,
				      "a SATA or IDE drive cannot be plugged");
	}
	if (vrms_xml_is_named(device, "disk") && vrms_xml_child(device, "source") == NULL) {
		return vrms_error_set(task->error, -ENOTSUP,
				      "the CD is out, but an empty drive cannot be plugged");
	}
	return ask(task, plug, "attach-device", text_of(task, device));
}

/* libvirt wants all else as the running drive has it (qemuDomainDiskChangeSupported()). */
static int change_medium(struct vrms_task *task, struct vrms_plug *plug, xmlNode *drive,
			 const xmlNode *wanted)
{
	vrms_hardware_eject(drive);
	vrms_xml_set(drive, "type", vrms_xml_get(wanted, "type"));
	vrms_xml_set(vrms_xml_ensure(drive, "driver"), "type",
		     vrms_xml_get(vrms_xml_child(wanted, "driver"), "type"));
	vrms_xml_add_copy(drive, vrms_xml_child(wanted, "source"));
	const char *text = text_of(task, drive);
	int rc = ask(task, plug, "update-device", text);

	/* libvirt 9.0 does not open the tray of a drive that was plugged, because it learns of
	 * trays only in qemuProcessRefreshDisks().  Such a drive is replaced. */
	if (rc != -EIO || strstr(task->error->text, "blockdev-remove-medium") == NULL) {
		return rc;
	}
	rc = ask(task, plug, "detach-device", text);
	return rc < 0 ? rc : attach(task, plug, drive);
}

/* libvirt would give a SCSI disk a missing controller itself, but one of the default model
 * (qemuDomainFindOrCreateSCSIDiskController()). */
static int add_device(struct vrms_task *task, struct vrms_plug *plug,
		      const struct vrms_xml_edit *definition, const char *key)
{
	const xmlNode *device = vrms_hardware_find_device(definition->devices, key);
	xmlNode *running = vrms_hardware_find_device(plug->live.devices, key);

	if (device == NULL) {
		return vrms_error_set(task->error, -ESTALE, "somebody else has removed it");
	}
	if (running != NULL) {
		plug->may_have_change |= !vrms_xml_has(running, "device", "cdrom");
		return vrms_xml_has(running, "device", "cdrom")
			   ? change_medium(task, plug, running, device)
			   : 0;
	}
	const xmlNode *controller = vrms_hardware_scsi_of(definition->devices, device);

	if (controller != NULL && vrms_hardware_scsi_of(plug->live.devices, device) == NULL) {
		int rc = attach(task, plug, controller);

		if (rc < 0) {
			return rc;
		}
		vrms_xml_add_copy(plug->live.devices, controller);
	}
	return attach(task, plug, device);
}

static int add_processors(struct vrms_task *task, struct vrms_plug *plug, int64_t count)
{
	const struct vrms_xml_edit *live = &plug->live;

	if (count < live->cpu_count || count > vrms_xml_edit_cpus_max(live)) {
		return vrms_error_set(task->error, -ENOTSUP, "the running VM %s",
				      count < live->cpu_count
					  ? "cannot shrink"
					  : "has no room for so many processors");
	}
	return ask(task, plug, "setvcpus", vrms_format("%" PRId64, count).text);
}

/* Only the running domain gets a module, so all slots are free again after each start.  libvirt
 * refuses a second device with the same alias, so a request that arrives twice adds only one. */
static int add_memory(struct vrms_task *task, struct vrms_plug *plug, uint64_t mib)
{
	uint64_t now_mib = plug->live.memory_mib;
	unsigned int block_mib = now_mib < LARGE_GUEST_MIB ? MEMORY_BLOCK_MIB : LARGE_BLOCK_MIB;

	if (mib == now_mib) {
		return 0;
	}
	if (mib < now_mib ||
	    mib > vrms_drift_memory_mib(vrms_xml_child(plug->live.root, "maxMemory"))) {
		return vrms_error_set(task->error, -ENOTSUP, "the running VM %s",
				      mib < now_mib ? "cannot shrink"
						    : "has no room for so much memory");
	}
	if ((mib - now_mib) % block_mib != 0) {
		return vrms_error_set(task->error, -ENOTSUP,
				      "a running guest takes memory only in steps of %u MiB",
				      block_mib);
	}
	return ask(task, plug, "attach-device",
		   vrms_task_text(task,
				  "<memory model='dimm'><alias name='ua-above-%" PRIu64 "'/>"
				  "<target><size unit='MiB'>%" PRIu64
				  "</size><node>0</node></target></memory>",
				  now_mib, mib - now_mib));
}

/* Takes the result of a step, and puts a change that has to wait into `waiting`. */
static int note_step(struct vrms_task *task, json_t *waiting, const char *what, int rc)
{
	if (rc == -ENOTSUP) {
		VRMS_PROBLEM(waiting, "%s waits for the next start: %s", what, task->error->text);
		return 0;
	}
	return rc < 0 ? vrms_error_wrap(task->error, rc, "%s", what) : 0;
}

static int add_all(struct vrms_task *task, struct vrms_plug *plug,
		   const struct vrms_xml_edit *definition, json_t *waiting)
{
	int rc = vrms_plug_read(task, plug);

	json_array_clear(waiting);
	if (plug->why_silent != NULL) {
		rc = vrms_error_set(task->error,
				    json_array_size(plug->devices) > 0 ? -EIO : -ENOTSUP, "%s",
				    plug->why_silent);
		return note_step(task, waiting, "the change", rc);
	}
	if (plug->live.root == NULL) {
		return rc;
	}
	for (size_t i = 0; rc == 0 && i < json_array_size(plug->devices); i++) {
		const char *key = json_string_value(json_array_get(plug->devices, i));

		rc = note_step(task, waiting, key, add_device(task, plug, definition, key));
	}
	if (rc == 0 && vrms_vm_options(task)->cpu_count > 0 &&
	    definition->cpu_count != plug->live.cpu_count) {
		rc = note_step(task, waiting, "--cpus",
			       add_processors(task, plug, definition->cpu_count));
	}
	if (rc == 0 && vrms_vm_options(task)->memory.bytes > 0) {
		rc = note_step(task, waiting, "--memory",
			       add_memory(task, plug, definition->memory_mib));
	}
	return rc;
}

/* Reads the result back, and also shows what earlier changes have left. */
static int report_differences(struct vrms_task *task, struct vrms_plug *plug,
			      const struct vrms_xml_edit *definition)
{
	int rc = vrms_plug_read(task, plug);
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {
	    .texts = {plug->live.text, definition->text}};

	if (plug->live.root == NULL) {
		return rc;
	}
	rc = vrms_drift_compare(&drift, task->error);
	VRMS_EACH_PART (part, &drift) {
		if (part->state != VRMS_DRIFT_SAME) {
			VRMS_SAY(task, "%s", vrms_drift_describe(part).text);
		}
	}
	return rc;
}

int vrms_plug_add(struct vrms_task *task, struct vrms_plug *plug,
		  const struct vrms_xml_edit *definition)
{
	json_auto_t *waiting = json_array();
	int undo_count = task->undo_count;

	task->undo_count = 0;
	int rc = add_all(task, plug, definition, waiting);

	/* A migration may have begun after the domain was read. */
	if (rc == -EIO) {
		rc = add_all(task, plug, definition, waiting);
	}
	if (rc == -EIO && plug->vm->id != NULL && plug->live.root != NULL && !plug->has_changed &&
	    !plug->may_have_change) {
		task->undo_count = undo_count;
		return vrms_error_wrap(task->error, VRMS_TASK_NOT_SO,
				       "the definition stays as it was");
	}
	if (rc < 0) {
		return vrms_error_wrap(task->error, VRMS_TASK_NOT_SO,
				       "the definition has the change, and the running VM gets the "
				       "rest if you repeat the command");
	}
	vrms_task_print_all(task, "waiting", waiting);
	plug->waits |= json_array_size(waiting) > 0;
	return task->options.dry_run || plug->live.root == NULL
		   ? 0
		   : report_differences(task, plug, definition);
}
