/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/block_copy.h"

#include <errno.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/format.h"
#include "common/word_list.h"
#include "common/xml_read.h"
#include "hypervisor/libvirt/block_jobs.h"
#include "hypervisor/records/move_record.h"

#define AA_HELPER "/usr/lib/libvirt/virt-aa-helper"

enum {
	PROFILE_MS = 60000,
	CREATE_MS = 10000, /* A migration waits for the lock a little longer. */
	LAG_BYTES_MAX = 64 << 20,
	CATCH_UP_MS = 500,
	POLL_MS = 5,
};

static int check_libvirt(bool is_done, struct vrms_error *error)
{
	return is_done ? 0 : vrms_error_set(error, -EIO, "libvirt: %s", virGetLastErrorMessage());
}

/* ---- the mark */

static xmlDoc *read_mark(virDomainPtr domain)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    virDomainGetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, VRMS_MOVE_SPACE,
				 VIR_DOMAIN_AFFECT_LIVE);

	return vrms_xml_parse(text);
}

/* The disk NULL removes the mark. */
static int write_mark(virDomainPtr domain, const char *disk, bool pivots, bool resumes,
		      struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("move");
	xmlNode *mark = xmlDocGetRootElement(document);

	vrms_xml_set(mark, "disk", disk);
	vrms_xml_set(mark, "pivot", pivots ? "yes" : NULL);
	vrms_xml_set(mark, "resume", resumes ? "yes" : NULL);
	char *text VRMS_CLEANUP(vrms_freep) = disk == NULL ? NULL : vrms_xml_print(mark, 0);

	return check_libvirt(virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, text,
						  "vrms-move", VRMS_MOVE_SPACE,
						  VIR_DOMAIN_AFFECT_LIVE) == 0,
			     error);
}

bool vrms_block_copy_is_pivoting(virDomainPtr domain)
{
	xmlDoc *mark VRMS_CLEANUP(xmlFreeDocp) = read_mark(domain);

	return vrms_xml_has(xmlDocGetRootElement(mark), "pivot", "yes");
}

int vrms_block_copy_refuse_pivoting(virDomainPtr domain, struct vrms_error *error)
{
	if (vrms_block_copy_is_pivoting(domain)) {
		return vrms_error_set(error, -EBUSY,
				      "the guest is paused until the move of its disk has ended");
	}
	return 0;
}

int vrms_block_copy_resume(virDomainPtr domain, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = read_mark(domain);
	const xmlNode *mark = xmlDocGetRootElement(document);
	int state = 0;

	if (!vrms_xml_has(mark, "pivot", "yes")) {
		return 0;
	}
	if (vrms_xml_has(mark, "resume", "yes") &&
	    (virDomainGetState(domain, &state, NULL, 0) < 0 ||
	     (state == VIR_DOMAIN_PAUSED && virDomainResume(domain) < 0))) {
		return check_libvirt(false, error);
	}
	return write_mark(domain, vrms_xml_get(mark, "disk"), false, false, error);
}

int vrms_block_copy_end(virDomainPtr domain, struct vrms_error *error)
{
	int rc = vrms_block_copy_resume(domain, error);

	return rc < 0 ? rc : write_mark(domain, NULL, false, false, error);
}

/* ---- the job */

/* libvirt copies from the disk's copy-on-read filter (qemuDomainDiskGetTopNodename()).  A pivot
 * leaves that filter on the old image, so the next copy would have the data of before the pivot. */
static int refuse_filter(virDomainPtr domain, const char *disk, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);

	VRMS_XML_FOR_EACH (at, vrms_xml_child(xmlDocGetRootElement(document), "devices"), "disk") {
		if (vrms_xml_has(vrms_xml_child(at, "target"), "dev", disk) &&
		    vrms_block_copy_has_filter(at)) {
			return vrms_error_set(error, -EIO, VRMS_BLOCK_COPY_FILTER_ADVICE);
		}
	}
	return check_libvirt(document != NULL, error);
}

bool vrms_block_copy_has_filter(const xmlNode *disk)
{
	return vrms_xml_has(vrms_xml_child(disk, "driver"), "copy_on_read", "on");
}

/* The image is made anew, because a power cut leaks the clusters of an unfinished copy, and the
 * next one would then outgrow a volume. */
int vrms_block_copy_start(virDomainPtr domain, const char *disk, const char *path,
			  unsigned long rate, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("disk");
	xmlNode *to = xmlDocGetRootElement(document);
	virTypedParameter limit = {VIR_DOMAIN_BLOCK_COPY_BANDWIDTH,
				   VIR_TYPED_PARAM_ULLONG,
				   {.ul = rate}};
	bool is_device = vrms_starts_with(path, "/dev/");
	virDomainBlockInfo size;

	vrms_xml_set(to, "type", is_device ? "block" : "file");
	vrms_xml_add(to, "driver", "type", "qcow2", NULL);
	vrms_xml_add(to, "source", is_device ? "dev" : "file", path, NULL);
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_xml_print(to, 0);

	if (refuse_filter(domain, disk, error) < 0 ||
	    check_libvirt(virDomainGetBlockInfo(domain, disk, &size, 0) == 0, error) < 0 ||
	    VRMS_CHILD_CHECK(CREATE_MS, error, "qemu-img", "create", "-q", "-f", "qcow2", path,
			     vrms_format("%llu", size.capacity).text) < 0 ||
	    write_mark(domain, disk, false, false, error) < 0) {
		return -EIO;
	}
	return check_libvirt(virDomainBlockCopy(domain, disk, xml, &limit, 1,
						VIR_DOMAIN_BLOCK_COPY_REUSE_EXT |
						    VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB) == 0,
			     error);
}

static int set_rate(virDomainPtr domain, const char *disk, unsigned long rate,
		    struct vrms_error *error)
{
	return check_libvirt(
	    virDomainBlockJobSetSpeed(domain, disk, rate,
				      VIR_DOMAIN_BLOCK_JOB_SPEED_BANDWIDTH_BYTES) == 0,
	    error);
}

int vrms_block_copy_steer(virDomainPtr domain, const char *disk, const virDomainBlockJobInfo *job,
			  unsigned long rate, int64_t *first_bytes, struct vrms_error *error)
{
	/* libvirt gives the size 1 while QEMU still scans the image (qemuBlockJobInfoTranslate()).
	 */
	if (job->cur > 0 && job->end > 0 && rate != VRMS_BLOCK_COPY_PAUSED) {
		*first_bytes = *first_bytes ?: (int64_t)job->end;
		int64_t passes = (int64_t)(job->cur - 1) / *first_bytes;

		rate = passes >= VRMS_BLOCK_COPY_PASSES_MAX - 1
			   ? 0
			   : (unsigned long)MIN(rate, LONG_MAX >> passes) << passes;
	}
	return job->bandwidth == rate ? 0 : set_rate(domain, disk, rate, error);
}

static bool lags(virDomainPtr domain, const char *disk, unsigned long long most_bytes)
{
	virDomainBlockJobInfo job;

	return virDomainGetBlockJobInfo(domain, disk, &job, 0) != 1 ||
	       job.end > job.cur + most_bytes;
}

/* QEMU flushes the mirror only when that first becomes ready (mirror_run() in block/mirror.c).  So
 * a file server may report only now that it is full, while the guest can still stay where it is. */
static int pause_and_flush(virDomainPtr domain, const char *disk, const xmlNode *mirror,
			   struct vrms_error *error)
{
	int state = 0;

	if (check_libvirt(virDomainGetState(domain, &state, NULL, 0) == 0, error) < 0 ||
	    write_mark(domain, disk, true, state == VIR_DOMAIN_RUNNING, error) < 0 ||
	    check_libvirt(virDomainSuspend(domain) == 0, error) < 0) {
		return -EIO;
	}
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, CATCH_UP_MS);

	while (lags(domain, disk, 0)) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(
			    error, -ETIMEDOUT,
			    "the copy has not caught up during a pause of the guest");
		}
	}
	return vrms_block_jobs_flush(domain, mirror, error);
}

/* QEMU opens the old image again when the pivot makes it read-only (raw_reconfigure_getfd() in
 * block/file-posix.c).  But the source of a migration has given that file back to root, unless
 * libvirt knows its file system as a shared one (virSecurityDACRestoreImageLabelSingle()). */
static void return_old_image(const xmlNode *mirror)
{
	const char *path = vrms_block_jobs_path(mirror->parent);
	struct stat old, new;

	if (stat(path ?: "", &old) == 0 && S_ISREG(old.st_mode) && old.st_uid == 0 &&
	    (old.st_mode & (S_IRGRP | S_IROTH)) == 0 &&
	    stat(vrms_block_jobs_path(mirror) ?: "", &new) == 0 && new.st_uid != 0) {
		(void)!chown(path, new.st_uid, new.st_gid);
	}
}

int vrms_block_copy_pivot(virDomainPtr domain, const char *disk, const xmlNode *mirror,
			  struct vrms_error *error)
{
	if (set_rate(domain, disk, 0, error) < 0) {
		return -EIO;
	}
	if (lags(domain, disk, LAG_BYTES_MAX)) {
		return vrms_error_set(error, -EAGAIN, "the copy lags behind the guest");
	}
	return_old_image(mirror);
	/* This flush takes the bulk of the data out of the pause. */
	int rc = vrms_block_jobs_flush(domain, mirror, error);

	if (rc == 0) {
		rc = pause_and_flush(domain, disk, mirror, error);
	}
	if (rc < 0) {
		(void)!vrms_block_copy_resume(domain, NULL);
		/* The kernel reports a failed write only once, so this copy cannot be trusted. */
		if (rc != -ETIMEDOUT) {
			(void)virDomainBlockJobAbort(domain, disk, 0);
		}
		return rc;
	}
	if (virDomainBlockJobAbort(domain, disk, VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT) < 0) {
		return check_libvirt(false, error);
	}
	return vrms_block_jobs_flush(domain, mirror, error);
}

/* libvirt writes the profile anew before it has noted the pivot, and virt-aa-helper leaves a mirror
 * out (qemuBlockJobProcessEventConcludedCopyPivot()). */
int vrms_block_copy_allow(virDomainPtr domain, const char *path, struct vrms_error *error)
{
	char uuid[VIR_UUID_STRING_BUFLEN] = "";

	(void)virDomainGetUUIDString(domain, uuid);
	const struct vrms_format profile = vrms_format("libvirt-%s", uuid);

	if (path == NULL || access(AA_HELPER, X_OK) < 0 ||
	    access(vrms_format("/etc/apparmor.d/libvirt/%s.files", profile.text).text, F_OK) < 0) {
		return 0;
	}
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);

	if (xml == NULL ||
	    strstr(xml, vrms_format("<label>%s</label>", profile.text).text) == NULL) {
		return check_libvirt(xml != NULL, error);
	}
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV(AA_HELPER, "-r", "-u", profile.text,
							       "-F", path),
					     .input = xml,
					     .timeout_ms = PROFILE_MS};

	return vrms_child_check(&spec, error) < 0 ? -EIO : 0;
}

/* Nobody may be there to end the ready copy of a VM outside the cluster. */
bool vrms_block_copy_is_under_way(virDomainPtr domain)
{
	xmlDoc *mark VRMS_CLEANUP(xmlFreeDocp) = read_mark(domain);
	const char *disk = vrms_xml_get(xmlDocGetRootElement(mark), "disk");
	virDomainBlockJobInfo job;
	virDomainBlockInfo size;

	return disk != NULL &&
	       virDomainGetBlockJobInfo(domain, disk, &job,
					VIR_DOMAIN_BLOCK_JOB_INFO_BANDWIDTH_BYTES) == 1 &&
	       job.type == VIR_DOMAIN_BLOCK_JOB_TYPE_COPY &&
	       job.bandwidth != VRMS_BLOCK_COPY_PAUSED &&
	       virDomainGetBlockInfo(domain, disk, &size, 0) == 0 &&
	       job.cur < VRMS_BLOCK_COPY_PASSES_MAX * size.capacity &&
	       (job.cur < job.end || virDomainIsPersistent(domain) == 0);
}
