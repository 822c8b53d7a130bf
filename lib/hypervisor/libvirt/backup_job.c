/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/backup_job.h"

#include <string.h>

#include "common/cleanup.h"
#include "common/clock.h"

enum { POLL_MS = 100, WAIT_MS = 15000 };

bool vrms_backup_job_is_ours(virDomainPtr domain)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainBackupGetXMLDesc(domain, 0);

	return xml != NULL && (strstr(xml, "/" VRMS_BACKUP_JOB_SOCKET "'") != NULL ||
			       strstr(xml, "/" VRMS_BACKUP_JOB_NAMED) != NULL);
}

/* vrms-backup, or its guard process, removes the checkpoints as soon as its reads fail. */
static bool has_left(virDomainPtr domain)
{
	return !vrms_backup_job_is_ours(domain) &&
	       virDomainListAllCheckpoints(domain, NULL, 0) <= 0;
}

void vrms_backup_job_end(virDomainPtr domain)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, WAIT_MS);

	if (!vrms_backup_job_is_ours(domain) || virDomainAbortJob(domain) < 0) {
		return;
	}
	while (!has_left(domain) && vrms_deadline_pause(&deadline, POLL_MS)) {
	}
}
