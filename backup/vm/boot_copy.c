/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/boot_copy.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <syslog.h>
#include <unistd.h>

#include "backup/disk/target_path.h"
#include "backup/vm/live.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/fork.h"
#include "common/word_list.h"
#include "common/xml_read.h"
#include "hypervisor/libvirt/block_copy.h"
#include "hypervisor/libvirt/block_jobs.h"
#include "hypervisor/records/disk_identity.h"

enum { LOOK_MS = 100, RETRY_MS = 1000, RECONNECTS_MAX = 600, DONE = 1 };

struct job {
	struct vrms_live *live;
	const struct vrms_boot_copy *copy;
	const char *disk, *overlay, *path;
	unsigned long rate;
	int64_t first_bytes;
	bool has_begun;
};

/* The definition knows a disk without a serial number by its path. */
static void keep_identity(const struct job *job, unsigned int side)
{
	virDomainPtr domain = vrms_live_domain(job->live);
	char *text VRMS_CLEANUP(vrms_freep) =
	    virDomainGetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, VRMS_DISKS_SPACE, side);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	xmlNode *record = xmlDocGetRootElement(document);

	if (vrms_xml_set(vrms_xml_find(record, "disk", "path", job->overlay), "path", job->path)) {
		char *changed VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(record, 0));

		(void)virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, changed,
					   "vrms-disks", VRMS_DISKS_SPACE, side);
	}
}

static int take_step(struct job *job, struct vrms_error *error)
{
	virDomainPtr domain = vrms_live_domain(job->live);
	int lock VRMS_CLEANUP(vrms_block_jobs_unlock) = -1;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	virDomainBlockJobInfo info;

	if (vrms_block_jobs_resume(domain, &lock, NULL) == -EBUSY) {
		return 0;
	}
	if (!job->has_begun) {
		job->has_begun = true;
		return vrms_block_copy_start(domain, job->disk, job->path, job->rate, error);
	}
	if (vrms_live_xml(job->live, false, &xml, error) < 0) {
		return -EIO;
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);
	const xmlNode *source =
	    vrms_xml_search(xmlDocGetRootElement(document), "source", "file", job->path);
	const xmlNode *mirror = source == NULL ? NULL : source->parent;

	if (vrms_xml_has(mirror, "ready", "pivot")) {
		return 0;
	}
	if (vrms_xml_has(mirror, "ready", "yes")) {
		int rc = vrms_block_copy_pivot(domain, job->disk, mirror, error);

		return rc < 0 ? rc : DONE;
	}
	if (vrms_xml_is_named(mirror, "disk")) { /* The answer to the pivot has been lost. */
		return vrms_block_jobs_flush(domain, mirror, error) < 0 ? -EIO : DONE;
	}
	if (vrms_block_copy_resume(domain, error) < 0) {
		return -EIO;
	}
	if (!vrms_xml_is_named(mirror, "mirror") ||
	    virDomainGetBlockJobInfo(domain, job->disk, &info,
				     VIR_DOMAIN_BLOCK_JOB_INFO_BANDWIDTH_BYTES) != 1) {
		return vrms_error_set(error, -EIO,
				      "QEMU has given up the copy, or the VM has stopped");
	}
	return vrms_block_copy_steer(domain, job->disk, &info, job->rate, &job->first_bytes, error);
}

/* An unfinished copy must not be taken for the disk.  It stays if libvirt does not tell. */
static void discard(const struct job *job)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	(void)virDomainBlockJobAbort(vrms_live_domain(job->live), job->disk, 0);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_live_xml(job->live, false, &xml, NULL) < 0 ? NULL : vrms_xml_parse(xml);

	if (document != NULL &&
	    vrms_xml_search(xmlDocGetRootElement(document), "source", "file", job->path) == NULL) {
		unlink(job->path);
	}
}

/* QEMU goes on copying while libvirtd restarts.  A signal must not leave the guest paused. */
static int follow_copy(struct job *job, sigset_t *blocked, struct vrms_error *error)
{
	for (int rc = 0, failures = 0;;) {
		sigprocmask(SIG_UNBLOCK, blocked, NULL);
		vrms_sleep_ms(rc == -ETIMEDOUT ? VRMS_BLOCK_COPY_REST_MS
			      : rc < 0         ? RETRY_MS
					       : LOOK_MS);
		sigprocmask(SIG_BLOCK, blocked, NULL);
		rc = take_step(job, error);
		if (rc == DONE) {
			return 0;
		}
		if (rc < 0 && rc != -EAGAIN && rc != -ETIMEDOUT) {
			virDomainPtr domain = vrms_live_domain(job->live);

			if (virDomainIsActive(domain) >= 0 || ++failures > RECONNECTS_MAX) {
				return rc;
			}
			(void)!vrms_live_reconnect(job->live, job->copy->connect, job->copy->vm,
						   NULL);
		}
	}
}

/* libvirt changes its definition in the pivot (qemuBlockJobRewriteConfigDiskSource()). */
static int copy_disk(struct job *job, struct vrms_error *error)
{
	sigset_t blocked;
	int rc = vrms_target_create_private(job->path, error);

	sigemptyset(&blocked);
	sigaddset(&blocked, SIGTERM);
	if (rc == 0) {
		rc = follow_copy(job, &blocked, error);
	}
	virDomainPtr domain = vrms_live_domain(job->live);
	int ended = vrms_block_copy_end(domain, rc < 0 ? NULL : error);

	if (rc < 0) {
		discard(job);
		return rc;
	}
	keep_identity(job, VIR_DOMAIN_AFFECT_LIVE);
	keep_identity(job, VIR_DOMAIN_AFFECT_CONFIG);
	unlink(job->overlay);
	return ended < 0 ? ended : vrms_block_copy_allow(domain, job->path, error);
}

static int copy_disks(const struct vrms_boot_copy *copy, int fd, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	int rc = vrms_live_open(copy->connect, copy->vm, &live, error);

	for (size_t i = 0; rc == 0 && i < copy->overlays->count; i++) {
		const struct vrms_definition_disk *disk = &copy->overlays->moves[i];
		char *path VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(
		    vrms_point_part_path(copy->folder, copy->vm, disk->target, ".qcow2"));

		rc = copy_disk(&(struct job){live, copy, disk->target, disk->path, path,
					     copy->rate_bytes},
			       error);
		if (rc == 0) {
			dprintf(fd, "\n");
		}
	}
	return rc;
}

pid_t vrms_boot_copy_start(const struct vrms_boot_copy *copy, int *ret_fd, struct vrms_error *error)
{
	pid_t pid =
	    vrms_fork(VRMS_FORK_PIPE_FROM_CHILD | VRMS_FORK_CLOSE_FDS | VRMS_FORK_NULL_STDIO |
			  VRMS_FORK_RESET_SIGNALS | VRMS_FORK_NEW_SESSION,
		      ret_fd, error);

	if (pid == 0) {
		(void)signal(SIGPIPE, SIG_IGN);
		if (copy_disks(copy, *ret_fd, error) < 0) {
			syslog(LOG_ERR, "VM '%s' still needs the repository: %s", copy->vm,
			       error->text);
			dprintf(*ret_fd, "%s", error->text);
		}
		_exit(0);
	}
	return pid;
}
