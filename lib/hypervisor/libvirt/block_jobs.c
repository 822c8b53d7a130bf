/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/block_jobs.h"

#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/host.h"
#include "common/xml.h"
#include "common/xml_read.h"

enum { POLL_MS = 20, LOCK_MS = 15000, JOB_END_MS = 5000, STATUS_BYTES_MAX = 16 << 20 };

/* Locks the byte at the domain's ID.  Returns false only if somebody else has it. */
static bool try_lock(virDomainPtr domain, short type, int *lock)
{
	struct flock byte = {.l_type = type, .l_start = virDomainGetID(domain), .l_len = 1};

	vrms_block_jobs_unlock(lock);
	*lock = open("/run/libvirt/vrms-block-jobs.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	return *lock < 0 || fcntl(*lock, F_OFD_SETLK, &byte) == 0 || errno != EAGAIN;
}

void vrms_block_jobs_unlock(int *lock)
{
	if (*lock >= 0) { /* A forked child may have the descriptor too. */
		(void)fcntl(*lock, F_OFD_SETLK, &(struct flock){.l_type = F_UNLCK});
	}
	vrms_closep(lock);
}

static xmlDoc *read_note(virDomainPtr domain)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    virDomainGetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, VRMS_BLOCK_JOBS_SPACE,
				 VIR_DOMAIN_AFFECT_LIVE);

	return vrms_xml_parse(text);
}

static int write_note(virDomainPtr domain, const char *text)
{
	return virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, text, "vrms-jobs",
				    VRMS_BLOCK_JOBS_SPACE, VIR_DOMAIN_AFFECT_LIVE);
}

const char *vrms_block_jobs_path(const xmlNode *image)
{
	const xmlNode *source = vrms_xml_child(image, "source");

	return vrms_xml_get(source, "file") ?: vrms_xml_get(source, "dev");
}

/* A copy overwrites its destination, whose path may mean something else on another host. */
static struct vrms_format identify(const xmlNode *mirror)
{
	struct stat status;

	if (stat(vrms_block_jobs_path(mirror) ?: "", &status) == 0 && S_ISREG(status.st_mode)) {
		return vrms_format("inode %ju", (uintmax_t)status.st_ino);
	}
	return vrms_format("host %s", vrms_host_name());
}

/* Returns the name of the job's "top" or "base", or NULL if it has none.  The names of QEMU's nodes
 * change in a migration.  For an image without a name it returns one that libvirt refuses. */
static const char *name_image(const xmlNode *disk, const xmlNode *job, const char *role)
{
	const char *node = vrms_xml_get(vrms_xml_child(job, role), "node");
	const xmlNode *source = vrms_xml_search(disk, "nodename", "name", node);

	while (source != NULL && !vrms_xml_is_named(source, "source")) {
		source = source->parent;
	}
	if (node == NULL || source == NULL) {
		return node == NULL ? NULL : "unnamed";
	}
	return vrms_block_jobs_path(source->parent) ?: vrms_xml_get(source, "name") ?: "unnamed";
}

/* The disk is noted by its path, so that libvirt does not find it after a pivot. */
static void note_job(virDomainPtr domain, const xmlNode *devices, const xmlNode *job, xmlNode *jobs)
{
	const char *name = vrms_xml_get(vrms_xml_child(job, "disk"), "dst");
	const xmlNode *target = vrms_xml_search(devices, "target", "dev", name);
	virDomainBlockJobInfo info;

	if (target == NULL || vrms_xml_has(job, "type", "backup") ||
	    !(vrms_xml_has(job, "state", "running") || vrms_xml_has(job, "state", "ready")) ||
	    virDomainGetBlockJobInfo(domain, name, &info,
				     VIR_DOMAIN_BLOCK_JOB_INFO_BANDWIDTH_BYTES) != 1) {
		return;
	}
	const xmlNode *disk = target->parent,
		      *mirror = vrms_xml_find(disk, "mirror", "job", "copy");
	xmlNode *noted =
	    vrms_xml_add(jobs, "job", "type", vrms_xml_get(job, "type"), "disk",
			 vrms_block_jobs_path(disk) ?: name, "top", name_image(disk, job, "top"),
			 "base", name_image(disk, job, "base"), "flags",
			 vrms_xml_get(job, "jobflags"), "bandwidth",
			 vrms_format("%lu", info.bandwidth).text, NULL);

	if (mirror != NULL) {
		xmlNode *to =
		    vrms_xml_add(noted, "disk", "type", vrms_xml_get(mirror, "type"), NULL);

		vrms_xml_set(noted, "destination", identify(mirror).text);
		vrms_xml_add(to, "driver", "type",
			     vrms_xml_get(vrms_xml_child(mirror, "format"), "type"), NULL);
		vrms_xml_remove_all(vrms_xml_add_copy(to, vrms_xml_child(mirror, "source")),
				    "privateData");
	}
}

/* Only libvirt's status file has a job's images and flags
 * (qemuDomainObjPrivateXMLFormatBlockjobIterator()). */
static xmlDoc *list_jobs(virDomainPtr domain)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(STATUS_BYTES_MAX, "/run/libvirt/qemu/%s.xml", virDomainGetName(domain));
	xmlDoc *status VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	const xmlNode *root = xmlDocGetRootElement(status);
	xmlDoc *jobs = vrms_xml_new("jobs");

	VRMS_XML_FOR_EACH (job, vrms_xml_child(root, "blockjobs"), "blockjob") {
		note_job(domain, vrms_xml_child(vrms_xml_child(root, "domain"), "devices"), job,
			 xmlDocGetRootElement(jobs));
	}
	return jobs;
}

void vrms_block_jobs_interrupt(virDomainPtr domain, int *lock)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, LOCK_MS);

	while (!try_lock(domain, F_RDLCK, lock) && vrms_deadline_pause(&deadline, POLL_MS)) {
	}
	xmlDoc *running VRMS_CLEANUP(xmlFreeDocp) = list_jobs(domain);

	VRMS_XML_FOR_EACH (job, xmlDocGetRootElement(running), "job") {
		xmlDoc *note VRMS_CLEANUP(xmlFreeDocp) = read_note(domain) ?: vrms_xml_new("jobs");
		xmlNode *jobs = xmlDocGetRootElement(note);
		const char *disk = vrms_xml_get(job, "disk");

		vrms_xml_remove(vrms_xml_find(jobs, "job", "disk", disk));
		vrms_xml_add_copy(jobs, job);
		char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_print(jobs, 0);

		/* The synchronous call keeps other clients from QEMU until the job is dismissed.
		 * QEMU 7.2 can crash if it is asked for its nodes just after the end of a pull. */
		if (text != NULL && write_note(domain, text) == 0) {
			(void)virDomainBlockJobAbort(domain, disk, 0);
		}
	}
}

/* Returns NULL, or the reason why the job does not run. */
static const char *start_job(virDomainPtr domain, const xmlNode *job)
{
	const char *disk = vrms_xml_get(job, "disk"), *base = vrms_xml_get(job, "base");
	unsigned int flags = (unsigned int)strtoul(vrms_xml_get(job, "flags") ?: "", NULL, 16);
	unsigned long bandwidth = strtoul(vrms_xml_get(job, "bandwidth") ?: "", NULL, 10);
	const xmlNode *to = vrms_xml_child(job, "disk");
	int rc;

	if (vrms_xml_has(job, "type", "pull")) {
		rc = virDomainBlockRebase(domain, disk, base, bandwidth,
					  (flags & VIR_DOMAIN_BLOCK_REBASE_RELATIVE) |
					      VIR_DOMAIN_BLOCK_REBASE_BANDWIDTH_BYTES);
	} else if (vrms_xml_has(job, "type", "commit") ||
		   vrms_xml_has(job, "type", "active-commit")) {
		rc = virDomainBlockCommit(domain, disk, base ?: "unnamed", vrms_xml_get(job, "top"),
					  bandwidth,
					  flags | VIR_DOMAIN_BLOCK_COMMIT_BANDWIDTH_BYTES);
	} else if (vrms_xml_has(job, "destination", identify(to).text)) {
		char *xml VRMS_CLEANUP(vrms_freep) = vrms_xml_print(to, 0);
		virTypedParameter limit = {VIR_DOMAIN_BLOCK_COPY_BANDWIDTH,
					   VIR_TYPED_PARAM_ULLONG,
					   {.ul = bandwidth}};

		rc = virDomainBlockCopy(domain, disk, xml, &limit, 1,
					flags | VIR_DOMAIN_BLOCK_COPY_REUSE_EXT |
					    VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB);
	} else {
		return "its destination may not be the same one any more";
	}
	return rc < 0 ? virGetLastErrorMessage() : NULL;
}

int vrms_block_jobs_resume(virDomainPtr domain, int *lock, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, JOB_END_MS);
	bool is_locked = try_lock(domain, F_WRLCK, lock);
	xmlDoc *note VRMS_CLEANUP(xmlFreeDocp) = is_locked ? read_note(domain) : NULL;
	virDomainJobInfo other;
	int rc = 0;

	/* An aborted backup ends a moment later (qemuBackupJobCancelBlockjobs()). */
	while (!is_locked ||
	       (virDomainGetJobInfo(domain, &other) == 0 && other.type != VIR_DOMAIN_JOB_NONE)) {
		if (note == NULL || !vrms_deadline_pause(&deadline, POLL_MS)) {
			vrms_block_jobs_unlock(lock);
			return vrms_error_set(error, -EBUSY,
					      "a migration, a backup or another job is under way");
		}
	}
	VRMS_XML_FOR_EACH (job, xmlDocGetRootElement(note), "job") {
		const char *reason = start_job(domain, job);

		if (reason != NULL) {
			rc = vrms_error_set(error, -ECANCELED,
					    "the block job of %s was not started again: %s",
					    vrms_xml_get(job, "disk") ?: "a disk", reason);
		}
	}
	if (note != NULL) {
		(void)write_note(domain, NULL);
	}
	return rc;
}

int vrms_block_jobs_release(virDomainPtr domain, int *lock, struct vrms_error *error)
{
	vrms_block_jobs_unlock(lock);
	xmlDoc *note VRMS_CLEANUP(xmlFreeDocp) = read_note(domain);
	int rc = note != NULL ? vrms_block_jobs_resume(domain, lock, error) : 0;

	vrms_block_jobs_unlock(lock);
	return rc == -EBUSY ? 0 : rc;
}

int vrms_block_jobs_query_disk(virDomainPtr domain, const char *disk, virDomainBlockInfo *ret_info)
{
	xmlDoc *running VRMS_CLEANUP(xmlFreeDocp) = list_jobs(domain);
	int lock = -1;

	if (vrms_xml_find(xmlDocGetRootElement(running), "job", "type", "pull") == NULL) {
		return virDomainGetBlockInfo(domain, disk, ret_info, 0);
	}
	vrms_block_jobs_interrupt(domain, &lock);
	int rc = virDomainGetBlockInfo(domain, disk, ret_info, 0);

	/* Each call of libvirt resets the thread's error, and no public function sets it. */
	virError cause = {0}, *last = virGetLastError();

	if (last != NULL) {
		virCopyLastError(&cause);
	}
	(void)vrms_block_jobs_release(domain, &lock, NULL);
	if (last != NULL) {
		virResetError(last);
		*last = cause;
	}
	return rc;
}

bool vrms_block_jobs_exist(virDomainPtr domain)
{
	char *text VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	xmlDoc *live VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	virDomainBlockJobInfo job;

	VRMS_XML_FOR_EACH (disk, vrms_xml_child(xmlDocGetRootElement(live), "devices"), "disk") {
		const char *target = vrms_xml_get(vrms_xml_child(disk, "target"), "dev");

		if (virDomainGetBlockJobInfo(domain, target, &job, 0) == 1) {
			return true;
		}
	}
	return false;
}

/* libvirt has no call that flushes a disk.  qemu-io's "reopen" does, and unlike its "flush" it
 * reports a failure (bdrv_reopen_multiple()).  qemuDomainPrepareStorageSourceBlockdev() names the
 * nodes. */
int vrms_block_jobs_flush(virDomainPtr domain, const xmlNode *image, struct vrms_error *error)
{
	const xmlNode *format = vrms_xml_child(image, "format") ?: vrms_xml_child(image, "driver");
	const char *index =
	    vrms_xml_get(image, "index") ?: vrms_xml_get(vrms_xml_child(image, "source"), "index");
	const struct vrms_format command =
	    vrms_format("qemu-io libvirt-%s-%s reopen", index ?: "",
			vrms_xml_has(format, "type", "raw") ? "storage" : "format");
	char *answer VRMS_CLEANUP(vrms_freep) = NULL;

	if (virDomainQemuMonitorCommand(domain, command.text, &answer,
					VIR_DOMAIN_QEMU_MONITOR_COMMAND_HMP) < 0) {
		return vrms_error_set(error, -EIO, "libvirt: %s", virGetLastErrorMessage());
	}
	if (answer[0] != '\0') {
		return vrms_error_set(error, -EIO, "QEMU cannot flush the disk: %.*s",
				      (int)strcspn(answer, "\r\n"), answer);
	}
	return 0;
}
