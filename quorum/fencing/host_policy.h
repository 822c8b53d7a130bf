/* host_policy.h - what the CIB says about this host that counts when it loses the others.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_HOST_POLICY_H
#define VRMS_QUORUM_FENCING_HOST_POLICY_H

#include <stdbool.h>
#include <stdint.h>

/* Where vm-watch keeps the text of vrms_host_policy_storage_input(), for root only. */
#define VRMS_HOST_POLICY_STORAGE_PATH "/run/vrms/storage-fence"

struct vrms_cib; /* pacemaker/cib.h */

struct vrms_host_policy {
	int32_t priority; /* of quorum/core/claim.h; both 0 unless there are two members */
	uint32_t vm_count;
	int64_t watchdog_ms;   /* stonith-watchdog-timeout; 0: none; < 0: twice sbd's own */
	bool resets_at_once;   /* no-quorum-policy=suicide */
	uint32_t storage_hash; /* of that file; 0: there is no such device */
};

/* All but storage_hash.  node: this host's name; "" when that is not known. */
struct vrms_host_policy vrms_host_policy_read(const struct vrms_cib *cib, const char *node);

/* The input with which fence_vrms_scsi watches this host's key: the parameters of the first such
 * device that fences it.  The caller frees it; NULL: there is none. */
char *vrms_host_policy_storage_input(const struct vrms_cib *cib, const char *node);

#endif
