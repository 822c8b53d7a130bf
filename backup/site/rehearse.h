/* rehearse.h - boots the VMs of a plan on isolated networks and throw-away disks.
 *
 * The guests keep their MAC addresses, and those that shared a network reach each other.  They get
 * nothing else of the host (backup/vm/definition.h), so a rehearsal can run beside the real VMs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_REHEARSE_H
#define VRMS_BACKUP_SITE_REHEARSE_H

#include "backup/site/recovery.h"

struct vrms_rehearsal {
	const char *scratch;
	const char *wait_for;  /* for the VMs that have none in the plan; may be NULL */
	int64_t timeout_ms;    /* for each guest */
	uint64_t memory_bytes; /* of the guests that run at one time; 0: half of the free memory */
	bool is_whole;         /* Every block of the disks is read, too. */
};

/* Returns the report, which the caller owns:
 *
 *	{"time_s", "host", "took_ms", "passed", "problems": [TEXT], "notes": [TEXT],
 *	 "vms": [{"vm", "point", "result", "took_ms", "text"}]}
 *
 * A result is "works", "started" (without a sign of life to wait for), "stopped" or "failed".  The
 * rehearsal has not passed if a VM has failed, or if the real recovery would meet a problem. */
VRMS_MUST_CHECK int vrms_rehearse(struct vrms_recovery *recovery,
				  const struct vrms_rehearsal *rehearsal, json_t **ret_report,
				  struct vrms_error *error);

#endif
