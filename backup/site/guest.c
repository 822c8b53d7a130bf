/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/guest.h"

#include <errno.h>
#include <string.h>

#include <libvirt/virterror.h>

#include "backup/disk/image_lock.h"
#include "backup/site/resource.h"
#include "backup/vm/definition_xml.h"
#include "backup/vm/restored_vm.h"
#include "cluster/firmware_state.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/progress.h"
#include "common/xml_read.h"
#include "hypervisor/libvirt/block_copy.h"
#include "hypervisor/libvirt/block_jobs.h"

#define CONVERT_MS (30 * 86400000LL)

enum { COPY_TRIES = 3 };

VRMS_DEFINE_CLEANUP(virDomainPtr, virDomainFree);

/* ---- The definition */

static int plan_vm(const struct vrms_workspace *workspace, struct vrms_restored_vm *restored,
		   struct vrms_error *error)
{
	const struct vrms_recovery_vm *vm = workspace->vm;

	restored->connect = workspace->recovery->connect;
	restored->is_forced = workspace->recovery->is_forced;
	restored->vm = vm->name;
	restored->folder = vm->nvram_directory;
	restored->saved = VRMS_ALLOCATED(vrms_xml_print(xmlDocGetRootElement(vm->domain), 0));
	int rc = vrms_restored_vm_probe(restored, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_restored_vm_check_probe(restored, workspace->recovery->cluster, error);
	if (rc < 0) {
		return rc;
	}
	return vrms_restored_vm_plan(restored, workspace->recovery->repository, &vm->point, error);
}

int vrms_guest_describe(const struct vrms_workspace *workspace, bool is_first, char **ret_xml,
			struct vrms_error *error)
{
	const struct vrms_recovery_vm *vm = workspace->vm;
	const struct vrms_definition disks = {.disks = vm->disks, .disk_count = vm->disk_count};
	struct vrms_restored_vm restored VRMS_CLEANUP(vrms_restored_vm_done) = {
	    .old_state = is_first ? VRMS_VM_STATE_REFUSE_FILE : VRMS_VM_STATE_KEEP,
	    .sanitizer = {workspace->recovery->sanitizer.is_trusted,
			  is_first ? workspace->recovery->sanitizer.note : NULL},
	};
	int rc = plan_vm(workspace, &restored, error);

	if (rc < 0) {
		return rc;
	}
	if (is_first && restored.is_defined) {
		return vrms_error_set(error, -EEXIST, "libvirt of this host has a VM of that name");
	}
	return vrms_restored_vm_describe(&restored, &disks, ret_xml, error);
}

/* Without discard='unmap', the block copy writes all zeros out and so fills a sparse target (QEMU,
 * block/mirror.c). */
static int create_domain(const struct vrms_workspace *workspace, const char *xml,
			 struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(vrms_xml_parse(xml));
	char *lasting VRMS_CLEANUP(vrms_freep) = NULL;

	VRMS_XML_FOR_EACH (disk, vrms_xml_child(xmlDocGetRootElement(document), "devices"),
			   "disk") {
		xmlNode *driver = vrms_xml_child(disk, "driver");

		if (vrms_xml_has(driver, "rerror_policy", "stop") &&
		    vrms_xml_get(driver, "discard") == NULL) {
			vrms_xml_set(driver, "discard", "unmap");
		}
	}
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print(xmlDocGetRootElement(document), 0));
	int rc = vrms_domain_xml_keep_tpm_state(text, strlen(text), &lasting, error);

	if (rc < 0) {
		return rc;
	}
	virDomainPtr domain VRMS_CLEANUP(virDomainFreep) =
	    virDomainCreateXML(workspace->recovery->libvirt, lasting, 0);

	return domain == NULL ? vrms_live_error(-EIO, error) : 1;
}

/* ---- The running domain */

/* Sets *ret_domain to NULL when libvirt does not know the VM. */
static int find_domain(const struct vrms_workspace *workspace, virDomainPtr *ret_domain,
		       struct vrms_error *error)
{
	*ret_domain = virDomainLookupByName(workspace->recovery->libvirt, workspace->vm->name);
	if (*ret_domain == NULL && virGetLastErrorCode() != VIR_ERR_NO_DOMAIN) {
		return vrms_live_error(-ENOTCONN, error);
	}
	return 0;
}

enum stage { ON_OVERLAY, COPYING, COPIED, ON_TARGET };

/* Returns the stage of a disk, or -EEXIST for a domain that this recovery has not started. */
static int find_stage(const struct vrms_workspace *workspace, virDomainPtr domain, size_t disk,
		      struct vrms_error *error)
{
	const struct vrms_definition_disk *target = &workspace->vm->disks[disk];
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);

	if (xml == NULL) {
		return vrms_live_error(-EIO, error);
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);
	const xmlNode *root = xmlDocGetRootElement(document);

	VRMS_XML_FOR_EACH (at, vrms_xml_child(root, "devices"), "disk") {
		const xmlNode *source = vrms_xml_child(at, "source");
		const xmlNode *mirror = vrms_xml_child(at, "mirror");

		if (vrms_xml_get(root, "id") == NULL || workspace->state == NULL ||
		    !vrms_xml_has(vrms_xml_child(at, "target"), "dev", target->target)) {
			continue;
		}
		if (vrms_xml_has(source, "file", target->path) ||
		    vrms_xml_has(source, "dev", target->path)) {
			return ON_TARGET;
		}
		if (vrms_xml_has(source, "file", workspace->overlays[disk])) {
			return mirror == NULL                         ? ON_OVERLAY
			       : vrms_xml_has(mirror, "ready", "yes") ? COPIED
								      : COPYING;
		}
	}
	return vrms_error_set(error, -EEXIST,
			      "libvirt of this host has a VM of that name with other disks");
}

/* Records the disks that the guest has switched to, and only then lets it go on.  Returns the
 * number of disks that are still on their overlays. */
static int settle(const struct vrms_workspace *workspace, virDomainPtr domain,
		  struct vrms_error *error)
{
	bool is_switching = vrms_live_is_paused(domain, VIR_DOMAIN_PAUSED_USER);
	int left = 0;

	/* This waits for the switch of a killed run, because libvirt runs one job at a time. */
	if (is_switching && virDomainSuspend(domain) < 0) {
		return vrms_live_error(-EIO, error);
	}
	for (size_t i = 0; i < workspace->vm->disk_count; i++) {
		int stage = find_stage(workspace, domain, i, error);
		int rc =
		    stage == ON_TARGET ? vrms_workspace_note_moved(workspace, i, error) : stage;

		if (rc < 0) {
			return rc;
		}
		left += stage != ON_TARGET;
	}
	/* A full overlay may have paused the guest, and nothing resumes it once that is gone. */
	bool is_held = is_switching || vrms_live_is_paused(domain, VIR_DOMAIN_PAUSED_IOERROR);

	return is_held && virDomainResume(domain) < 0 ? vrms_live_error(-EIO, error) : left;
}

static int go_on(struct vrms_workspace *workspace, virDomainPtr domain, struct vrms_error *error)
{
	int left = settle(workspace, domain, error);

	return left > 0 ? vrms_workspace_serve(workspace, error) : left;
}

/* ---- Booting */

/* Hours may have passed since the VM was claimed. */
static int check_claim(const struct vrms_workspace *workspace, const struct vrms_cluster *cluster,
		       struct vrms_error *error)
{
	if (cluster == NULL || !vrms_cluster_has_quorum(cluster)) {
		return vrms_error_set(error, -ENOTCONN, "this host is in no cluster with quorum");
	}
	const char *host = vrms_resource_claimant(vrms_cluster_cib(cluster), workspace->vm);

	if (host == NULL || strcmp(host, workspace->recovery->here) != 0 ||
	    vrms_cluster_resource(cluster, workspace->vm->name) != NULL) {
		return vrms_error_set(error, -EBUSY,
				      "another host or the cluster has taken it over");
	}
	return 0;
}

/* Lists the images that hold the disks now. */
static int find_images(struct vrms_workspace *workspace, struct vrms_definition_disk *ret_disks,
		       struct vrms_error *error)
{
	for (size_t i = 0; i < workspace->vm->disk_count; i++) {
		bool is_moved = vrms_workspace_is_moved(workspace, i);
		int rc = is_moved ? vrms_workspace_map(workspace, i, error) : 0;

		if (rc < 0) {
			return rc;
		}
		ret_disks[i] = workspace->vm->disks[i];
		if (!is_moved) {
			ret_disks[i].path = workspace->overlays[i];
			ret_disks[i].format = "qcow2";
		}
		if (vrms_image_is_open(ret_disks[i].path)) {
			return vrms_error_set(error, -EBUSY, "another process is using '%s'",
					      ret_disks[i].path);
		}
	}
	return 0;
}

static int start(struct vrms_workspace *workspace, struct vrms_restored_vm *restored,
		 struct vrms_error *error)
{
	struct vrms_definition_disk images[VRMS_OVERLAY_MAX];
	const struct vrms_definition disks = {.disks = images,
					      .disk_count = workspace->vm->disk_count,
					      .pauses_on_error = true};
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_workspace_serve(workspace, error);

	if (rc == 0) {
		rc = find_images(workspace, images, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_restored_vm_describe(restored, &disks, &xml, error);
	return rc < 0 ? rc : create_domain(workspace, xml, error);
}

/* The hosts keep the state from now on, because the guest runs long before it is a resource.  If it
 * has run on a host that has died since, its disks need that state and not the point's. */
static int put_state(const struct vrms_workspace *workspace,
		     const struct vrms_restored_vm *restored, struct vrms_error *error)
{
	struct vrms_firmware_files files;
	bool has_run = workspace->state != NULL;
	bool has_files = vrms_firmware_files_read(restored->saved, &files);

	files.nvram = vrms_firmware_path("", restored->nvram ?: "", "nvram");
	int rc =
	    has_files && has_run ? vrms_firmware_fetch(&files, VRMS_FIRMWARE_READ, NULL, error) : 0;

	if (rc == 0) {
		rc = vrms_restored_vm_put_state(restored, error);
	}
	return rc == 0 && has_files ? vrms_firmware_send(&files, NULL, error) : rc;
}

int vrms_guest_boot(struct vrms_workspace *workspace, struct vrms_error *error)
{
	struct vrms_restored_vm restored VRMS_CLEANUP(vrms_restored_vm_done) = {
	    .old_state = VRMS_VM_STATE_KEEP,
	    .sanitizer = {workspace->recovery->sanitizer.is_trusted},
	};
	virDomainPtr domain VRMS_CLEANUP(virDomainFreep) = NULL;
	int rc = find_domain(workspace, &domain, error);

	if (rc < 0 || domain != NULL) {
		return rc < 0 ? rc : go_on(workspace, domain, error);
	}
	rc = plan_vm(workspace, &restored, error);
	if (rc == 0) {
		rc = check_claim(workspace, restored.cluster, error);
	}
	if (rc == 0) {
		rc = vrms_cluster_refuse_domain(workspace->recovery->cluster, workspace->vm->name,
						NULL, NULL, error);
	}
	if (rc == 0) {
		rc = put_state(workspace, &restored, error);
	}
	if (rc < 0 || !workspace->vm->section->is_started) {
		return rc;
	}
	return start(workspace, &restored, error);
}

/* ---- Moving */

static int begin_copy(struct vrms_workspace *workspace, virDomainPtr domain, size_t disk,
		      struct vrms_error *error)
{
	const struct vrms_definition_disk *target = &workspace->vm->disks[disk];
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("disk");
	xmlNode *root = xmlDocGetRootElement(document);
	int rc = vrms_workspace_make_target(workspace, disk, error);

	if (rc < 0) {
		return rc;
	}
	vrms_xml_add(root, "driver", "type", target->format, NULL);
	vrms_definition_place(root, target);
	char *xml VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(root, 0));

	if (virDomainBlockCopy(domain, target->target, xml, NULL, 0,
			       VIR_DOMAIN_BLOCK_COPY_REUSE_EXT |
				   VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB) < 0) {
		return vrms_live_error(-EIO, error);
	}
	return 0;
}

/* Returns the next stage with the lock of the block jobs, so a backup cannot change that stage. */
static int wait_copied(const struct vrms_workspace *workspace, virDomainPtr domain, size_t disk,
		       int *lock, struct vrms_error *error)
{
	virDomainBlockJobInfo shown = {0}, job;
	int stage;

	while (vrms_block_jobs_resume(domain, lock, NULL) == -EBUSY ||
	       (stage = find_stage(workspace, domain, disk, error)) == COPYING) {
		vrms_block_jobs_unlock(lock);
		if (virDomainGetBlockJobInfo(domain, workspace->vm->disks[disk].target, &job, 0) >
			0 &&
		    job.type == VIR_DOMAIN_BLOCK_JOB_TYPE_COPY && job.end >= shown.end &&
		    job.cur >= shown.cur) {
			vrms_progress_expect(job.end - shown.end);
			vrms_progress_add(job.cur - shown.cur);
			shown = job;
		}
		int rc = vrms_recovery_pause(workspace->recovery, error);

		if (rc < 0) {
			return rc;
		}
	}
	vrms_progress_add(shown.end - shown.cur);
	return stage;
}

/* QEMU gives a copy up at the first error, and one read fails after each restart of the server
 * (QEMU, block/nbd.c, without reconnect-delay).  Returns COPIED, ON_TARGET or an error. */
static int copy_live(struct vrms_workspace *workspace, virDomainPtr domain, size_t disk, int *lock,
		     struct vrms_error *error)
{
	for (int tries = 0;; tries++) {
		int rc = wait_copied(workspace, domain, disk, lock, error);

		if (rc != ON_OVERLAY) {
			return rc;
		}
		if (tries == COPY_TRIES) {
			return vrms_error_set(
			    error, -EIO,
			    "QEMU has given up the copy: check the repository and the space");
		}
		rc = vrms_workspace_serve(workspace, error);
		if (rc == 0) {
			rc = begin_copy(workspace, domain, disk, error);
		}
		if (rc < 0) {
			return rc;
		}
	}
}

/* The guest is paused from before the switch until the overlay is gone.  If the host dies in
 * between, the overlay therefore still has all of its writes. */
static int move_live(struct vrms_workspace *workspace, virDomainPtr domain, size_t disk,
		     struct vrms_error *error)
{
	int lock VRMS_CLEANUP(vrms_block_jobs_unlock) = -1;
	int rc = copy_live(workspace, domain, disk, &lock, error);

	if (rc < 0) {
		return rc;
	}
	if (rc == COPIED && (virDomainSuspend(domain) < 0 ||
			     virDomainBlockJobAbort(domain, workspace->vm->disks[disk].target,
						    VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT) < 0)) {
		rc = vrms_live_error(-EIO, error);
	}
	int left = settle(workspace, domain, rc < 0 ? NULL : error);

	if (rc < 0 || left < 0) {
		return rc < 0 ? rc : left;
	}
	if (!vrms_workspace_is_moved(workspace, disk)) {
		return vrms_error_set(error, -EIO, "QEMU has not switched to the copy");
	}
	return vrms_block_copy_allow(domain, workspace->vm->disks[disk].path, error);
}

static int move_offline(struct vrms_workspace *workspace, size_t disk, struct vrms_error *error)
{
	const struct vrms_definition_disk *target = &workspace->vm->disks[disk];
	const struct vrms_child_spec convert = {
	    .argv =
		VRMS_ARGV("qemu-img", "convert", "-n", "--target-is-zero", "-t", "writeback", "-f",
			  "qcow2", "-O", target->format, workspace->overlays[disk], target->path),
	    .timeout_ms = CONVERT_MS,
	    .dies_with_parent = true,
	};
	int rc = vrms_workspace_serve(workspace, error);

	if (rc == 0) {
		rc = vrms_workspace_make_target(workspace, disk, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_progress_doing("copying the disk of a VM that is off");
	rc = vrms_child_check(&convert, error);
	vrms_progress_doing(NULL);
	return rc < 0 ? rc : vrms_workspace_note_moved(workspace, disk, error);
}

int vrms_guest_move_disk(struct vrms_workspace *workspace, size_t disk, struct vrms_error *error)
{
	virDomainPtr domain VRMS_CLEANUP(virDomainFreep) = NULL;
	int rc = find_domain(workspace, &domain, error);

	if (rc < 0) {
		return rc;
	}
	return domain != NULL ? move_live(workspace, domain, disk, error)
			      : move_offline(workspace, disk, error);
}
