/* domain_stats.h - lists the domains of one libvirt as JSON, with their sizes, processor times and
 * jobs.
 *
 * The queries have no time limit of their own; they wait as long as libvirt does.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_DOMAIN_STATS_H
#define VRMS_HYPERVISOR_LIBVIRT_DOMAIN_STATS_H

#include <jansson.h>
#include <libvirt/libvirt.h>
#include <stdint.h>

/* Returns for how long QEMU has owed libvirt an answer, or 0.  It does not wait for QEMU. */
int64_t vrms_domain_stats_silence_ms(virDomainPtr domain);

/* Returns what the guest has written to all its disks, or -1 after an error of libvirt. */
int64_t vrms_domain_stats_written_bytes(virDomainPtr domain);

/* Works like virDomainGetState(), and also knows VRMS_PAUSED_NO_SPACE (hypervisor/vm_state.h).  For
 * that it asks a QEMU that an I/O error has paused, unless that QEMU is known to hang. */
int vrms_domain_stats_state(virDomainPtr domain, int *ret_state, int *ret_reason);

/* Returns {name: {id, state, trouble, waits_for, restoring, memory_bytes, cpus, cpu_ms}}, or NULL
 * when libvirt has failed.  `waits_for` is `awaited` of hypervisor/records/start_mark.h, and
 * `restoring` is the record of hypervisor/records/restore_record.h.
 *
 * The state is running, paused, stopped or failed, and `trouble` describes a failure, an I/O error
 * or a lack of space.  No running QEMU is asked, so one that hangs does not delay the answer.
 * flags: virConnectListAllDomainsFlags. */
json_t *vrms_domain_stats_query(virConnectPtr connection, unsigned int flags);

/* Returns [{vm, kind, elapsed_ms, total_bytes, left_bytes}] for the outgoing migrations, backups,
 * saves, snapshots and dumps of this host.  Source: virDomainGetJobStats(). */
json_t *vrms_domain_stats_jobs(virConnectPtr connection);

/* The `kind` of such a job by its virDomainJobOperation; NULL for other operations. */
const char *vrms_domain_stats_job_kind(int operation);

#endif
