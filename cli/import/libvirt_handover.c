/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/import/libvirt_handover.h"

#include <libvirt/virterror.h>
#include <unistd.h>

#include "cli/domain/delta.h"
#include "cli/domain/hosts.h"
#include "cli/domain/requests.h"
#include "cli/import/libvirt_migration.h"
#include "cli/import/record.h"
#include "cli/vm/add.h"
#include "cli/vm/disks.h"
#include "cluster/firmware_state.h"
#include "common/alloc.h"
#include "common/file.h"

#define RECORD  "unfinished.json"
#define OLD_XML "old.xml"

enum { RECORD_VERSION = 1, RECORD_BYTES_MAX = 16 << 20, ABORT_POLL_MS = 500, ABORT_POLLS = 120 };

static const char *path_of(const struct vrms_handover *handover, const char *name)
{
	return vrms_task_text(handover->task, "%s/%s", handover->directory, name);
}

int vrms_handover_keep_old(struct vrms_handover *handover, const char *xml)
{
	return vrms_file_write_text(path_of(handover, OLD_XML), xml, 0600, handover->task->error);
}

int vrms_handover_save(struct vrms_handover *handover)
{
	vrms_field_set_int(handover->record, "version", RECORD_VERSION);
	vrms_field_set_text(handover->record, "uri", handover->uri);
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(json_dumps(handover->record, 0));

	return vrms_file_write_text(path_of(handover, RECORD), text, 0600, handover->task->error);
}

/* ---- the two domains */

struct side {
	virDomainPtr domain; /* NULL if the host does not know the VM */
	int state, reason;
};

static void side_done(struct side *side)
{
	virDomainFreep(&side->domain);
	*side = (struct side){.state = VIR_DOMAIN_SHUTOFF};
}

static int find_side(const struct vrms_handover *handover, virConnectPtr connection,
		     struct side *side)
{
	side_done(side);
	side->domain =
	    virDomainLookupByUUIDString(connection, vrms_field_text(handover->record, "uuid"));
	if (side->domain != NULL &&
	    virDomainGetState(side->domain, &side->state, &side->reason, 0) == 0) {
		return 0;
	}
	int rc = 0;

	if (virGetLastErrorCode() != VIR_ERR_NO_DOMAIN) {
		rc = vrms_import_libvirt_error(handover->task, connection == handover->old
								   ? handover->uri
								   : "this host's libvirt");
	}
	side_done(side);
	return rc;
}

/* Ctrl-C also ends the ssh that carries the connection. */
static int find_old(struct vrms_handover *handover, struct side *old)
{
	virConnectPtr fresh = NULL;

	if (find_side(handover, handover->old, old) == 0) {
		return 0;
	}
	int rc = vrms_import_connect(handover->task, handover->uri, &fresh);

	if (rc < 0) {
		return rc;
	}
	virConnectClose(handover->old);
	handover->old = fresh;
	return find_side(handover, handover->old, old);
}

/* Only a domain that has not run since the migration may be undefined.  It is looked up again,
 * because somebody may have started it at the last moment. */
static int retire_old(struct vrms_handover *handover, struct side *old)
{
	int rc = find_old(handover, old);

	if (rc < 0 || old->domain == NULL || !vrms_field_true(handover->record, "is_copied") ||
	    old->state != VIR_DOMAIN_SHUTOFF || old->reason != VIR_DOMAIN_SHUTOFF_MIGRATED) {
		return rc;
	}
	if (vrms_request_undefine(old->domain) < 0 &&
	    virDomainUndefineFlags(old->domain, VIR_DOMAIN_UNDEFINE_KEEP_NVRAM) < 0) {
		return vrms_import_libvirt_error(handover->task,
						 "the old host cannot undefine the VM");
	}
	return find_old(handover, old);
}

/* Makes the task read the cluster's VMs again. */
static void forget_vms(struct vrms_task *task)
{
	task->vms = NULL;
	task->domains = (struct vrms_replies){0};
}

/* ---- the VM stays on the old host */

/* Much may have happened since an earlier run, so its disks are deleted only if no VM uses them. */
static int delete_disks(struct vrms_handover *handover, bool is_of_earlier_run)
{
	struct vrms_task *task = handover->task;
	json_auto_t *unused = json_array();

	VRMS_EACH (disk, json_object_get(handover->record, "disks")) {
		int rc =
		    is_of_earlier_run ? vrms_disks_check_unowned(task, json_string_value(disk)) : 0;

		if (rc == 0) {
			json_array_append(unused, (json_t *)disk);
		} else if (rc != -EBUSY) {
			return rc;
		}
	}
	return vrms_disks_delete(task, unused);
}

static int discard_copy(struct vrms_handover *handover, bool is_of_earlier_run)
{
	struct vrms_task *task = handover->task;
	struct side copy VRMS_CLEANUP(side_done) = {0};
	int rc = find_side(handover, handover->here, &copy);

	if (rc < 0) {
		return rc;
	}
	if (copy.domain != NULL && copy.state != VIR_DOMAIN_PAUSED &&
	    vrms_field_true(handover->record, "is_copied")) {
		return vrms_error_set(task->error, -EEXIST,
				      "both this host and the old one know %s, and somebody has "
				      "started it here: undefine one of the two with virsh",
				      handover->old_name);
	}
	if (copy.state == VIR_DOMAIN_PAUSED && virDomainDestroy(copy.domain) < 0 &&
	    virGetLastErrorCode() != VIR_ERR_NO_DOMAIN) {
		return vrms_import_libvirt_error(task, "the paused copy on this host");
	}
	json_object_del(handover->record, "is_copied");
	rc = vrms_handover_save(handover);
	return rc < 0 ? rc : delete_disks(handover, is_of_earlier_run);
}

static bool is_migrating(virDomainPtr domain)
{
	virTypedParameterPtr stats = NULL;
	int type, count = 0, operation = 0;

	if (domain != NULL && virDomainGetJobStats(domain, &type, &stats, &count, 0) == 0) {
		virTypedParamsGetInt(stats, count, VIR_DOMAIN_JOB_OPERATION, &operation);
		virTypedParamsFree(stats, count);
	}
	return operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
}

/* The old host notices a killed run or a broken connection only when it next writes to the copy,
 * and until then it refuses another migration. */
static int end_old_migration(struct vrms_handover *handover)
{
	struct side old VRMS_CLEANUP(side_done) = {0};
	int rc = find_old(handover, &old);

	for (int polls = 0; rc == 0 && is_migrating(old.domain); polls++) {
		if (polls == ABORT_POLLS) {
			return vrms_error_set(handover->task->error, -ETIMEDOUT,
					      "the old host does not end the migration of %s",
					      handover->old_name);
		}
		vrms_task_progress(handover->task, "ending the earlier migration");
		(void)virDomainAbortJob(old.domain);
		rc = vrms_task_sleep(handover->task, ABORT_POLL_MS);
	}
	return rc;
}

static int restore_old(const struct vrms_handover *handover, const struct side *old)
{
	if (old->state == VIR_DOMAIN_SHUTOFF) {
		return 0;
	}
	char *title VRMS_CLEANUP(vrms_freep) =
	    virDomainGetMetadata(old->domain, VIR_DOMAIN_METADATA_TITLE, NULL,
				 VIR_DOMAIN_AFFECT_LIVE);
	int rc = 0;

	if (vrms_field_has(handover->record, "carrier")) {
		if (vrms_field_is(handover->record, "carrier", title ?: "")) {
			rc = virDomainDestroy(old->domain);
		}
	} else if (old->state == VIR_DOMAIN_PAUSED && old->reason == VIR_DOMAIN_PAUSED_MIGRATION) {
		rc = virDomainResume(old->domain);
	}
	if (rc < 0) {
		return vrms_import_libvirt_error(handover->task, handover->uri);
	}
	return 0;
}

/* ---- the VM comes here */

static int start_copy(struct vrms_handover *handover)
{
	struct side copy VRMS_CLEANUP(side_done) = {0};
	int (*act)(virDomainPtr) =
	    vrms_field_has(handover->record, "carrier") ? virDomainDestroy : virDomainResume;
	int rc = find_side(handover, handover->here, &copy);

	if (rc < 0) {
		return rc;
	}
	if (copy.state == VIR_DOMAIN_PAUSED && act(copy.domain) < 0) {
		return vrms_import_libvirt_error(handover->task, "the copy on this host");
	}
	virDomainPtr defined VRMS_CLEANUP(virDomainFreep) =
	    virDomainDefineXML(handover->here, vrms_field_text(handover->record, "definition"));

	if (defined == NULL) {
		return vrms_import_libvirt_error(handover->task, "the new definition");
	}
	return 0;
}

static int take_over(struct vrms_handover *handover, bool is_of_earlier_run)
{
	struct vrms_task *task = handover->task;
	char *name = vrms_task_adopt(task, vrms_xstrdup(vrms_field_text(handover->record, "name")));
	char **args = task->args;

	if (is_of_earlier_run &&
	    vrms_task_confirm(task,
			      "an earlier import has copied %s, and the old host no "
			      "longer knows it; the copy must not be used if the VM has "
			      "been moved elsewhere since",
			      handover->old_name) < 0) {
		return -ECANCELED;
	}
	int rc = start_copy(handover);

	if (rc == 0) {
		rc = vrms_firmware_import(vrms_field_text(handover->record, "definition"),
					  task->error);
	}
	if (rc < 0) {
		return rc;
	}
	VRMS_SAY(task,
		 "%s is no longer defined on the old host; its disks stay there, and its "
		 "definition is kept in %s",
		 handover->old_name, path_of(handover, OLD_XML));
	forget_vms(task);
	task->args = &name;
	rc = vrms_new_vm_adopt(task);
	task->args = args;
	return rc;
}

/* ---- the decision */

/* Returns 1 if the VM is in the cluster now, and 0 if it is the old host's again.  After an error
 * the record stays. */
static int decide(struct vrms_handover *handover, bool is_of_earlier_run)
{
	struct side old VRMS_CLEANUP(side_done) = {0};
	bool is_copied = vrms_field_true(handover->record, "is_copied");
	/* An incomplete copy is of no use, even if the old host does not answer. */
	int rc = is_copied ? 0 : discard_copy(handover, is_of_earlier_run);

	if (rc < 0) {
		return rc;
	}
	rc = (is_of_earlier_run || handover->has_begun) && !is_copied ? end_old_migration(handover)
								      : 0;
	if (rc < 0) {
		return rc;
	}
	rc = retire_old(handover, &old);
	if (rc < 0) {
		return rc;
	}
	bool comes = is_copied && old.domain == NULL;

	if (is_copied) {
		rc = comes ? take_over(handover, is_of_earlier_run)
			   : discard_copy(handover, is_of_earlier_run);
	}
	if (rc == 0) {
		rc = restore_old(handover, &old);
	}
	if (rc < 0) {
		return rc;
	}
	if (old.domain != NULL && virDomainIsPersistent(old.domain) == 1) {
		unlink(path_of(handover, OLD_XML));
	}
	unlink(path_of(handover, RECORD));
	return comes;
}

int vrms_handover_settle(struct vrms_handover *handover, int rc)
{
	struct vrms_task *task = handover->task;
	const struct vrms_error first = *task->error;

	/* A signal must not keep the volumes from being freed. */
	task->is_undoing = rc < 0;
	int outcome = decide(handover, false);

	task->is_undoing = false;
	if (outcome < 0) {
		VRMS_SAY(task,
			 "the import of %s is unfinished, and the VM may be paused: run the "
			 "same command again on this host",
			 handover->old_name);
	}
	if (rc < 0) {
		*task->error = first;
		return rc;
	}
	if (outcome == 0) {
		return vrms_error_set(task->error, -EIO,
				      "the old host has not given %s up, so it stays there",
				      handover->old_name);
	}
	return outcome < 0 ? outcome : 0;
}

/* The earlier run may have been killed after it had created the resource, or the VM may have been
 * imported in another way since. */
static bool is_in_cluster(const struct vrms_handover *handover)
{
	for (const struct vrms_managed_vm *at = handover->task->vms; at != NULL; at = at->next) {
		if (at->id != NULL && vrms_field_is(handover->record, "uuid", at->uuid ?: "")) {
			return true;
		}
	}
	return false;
}

static int end_earlier_run(struct vrms_handover *handover, const char *text)
{
	struct vrms_task *task = handover->task;
	const char *path = path_of(handover, RECORD);

	handover->record = vrms_task_own(task, json_loads(text, 0, NULL));
	if (vrms_field_int(handover->record, "version") != RECORD_VERSION) {
		return vrms_error_set(task->error, -EINVAL, "%s is damaged, or of a later release",
				      path);
	}
	if (!vrms_field_is(handover->record, "uri", handover->uri) || task->options.dry_run) {
		return vrms_error_set(task->error, -EBUSY,
				      "an import of %s from %s is unfinished: run that one again, "
				      "without --dry-run",
				      handover->old_name, vrms_field_text(handover->record, "uri"));
	}
	VRMS_SAY(task, "an earlier import of %s was interrupted", handover->old_name);
	if (!is_in_cluster(handover)) {
		int rc = decide(handover, true);

		if (rc != 0) {
			return rc;
		}
		forget_vms(task);
		return vrms_managed_vms_open(task);
	}
	int rc = delete_disks(handover, true);

	if (rc < 0) {
		return rc;
	}
	vrms_task_print(task, "results",
			"%s is in the cluster already; if its resource is in maintenance, \"vrms "
			"vm resume\" releases it",
			vrms_field_text(handover->record, "name"));
	unlink(path);
	return 1;
}

int vrms_handover_open(struct vrms_handover *handover)
{
	struct vrms_task *task = handover->task;
	char id[VRMS_DELTA_ID_BYTES], *text VRMS_CLEANUP(vrms_freep) = NULL;
	const char *own_uri = vrms_hosts_param(task, NULL, "hypervisor");

	vrms_delta_id_of(handover->old_name, id);
	handover->directory = vrms_task_text(task, "%s/%s", vrms_vm_options(task)->state_dir, id);
	if (vrms_import_connect(task, own_uri, &handover->here) < 0 ||
	    vrms_import_connect(task, handover->uri, &handover->old) < 0) {
		return -EIO;
	}
	const char *busy = vrms_task_text(task, "%s is being imported already", handover->old_name);
	int rc = vrms_import_lock(task, handover->directory, busy, &handover->lock_fd);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_file_read(path_of(handover, RECORD), RECORD_BYTES_MAX, &text, NULL, task->error);
	if (rc == 0) {
		rc = end_earlier_run(handover, text);
	}
	handover->record = vrms_task_own(task, json_object());
	return text == NULL && rc == -ENOENT ? 0 : rc;
}

void vrms_handover_done(struct vrms_handover *handover)
{
	if (handover->lock_fd >= 0) {
		(void)rmdir(handover->directory); /* It stays if it has the old definition. */
		close(handover->lock_fd);
	}
	if (handover->old != NULL) {
		virConnectClose(handover->old);
	}
	if (handover->here != NULL) {
		virConnectClose(handover->here);
	}
}
