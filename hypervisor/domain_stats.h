/* domain_stats.h - the domains of one libvirt with their sizes, processor times and jobs.
 *
 * Both calls wait as long as libvirt does.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_DOMAIN_STATS_H
#define VRMS_HYPERVISOR_DOMAIN_STATS_H

#include <jansson.h>
#include <libvirt/libvirt.h>

/* {name: {id, state, trouble, memory_bytes, cpus, cpu_ms}}; NULL: libvirt has failed.
 *
 * state: running, paused, stopped, or failed with its trouble.  Asks no QEMU, so one that hangs
 * holds nothing up.
 * flags: virConnectListAllDomainsFlags.
 */
json_t *vrms_domain_stats_query(virConnectPtr connection, unsigned int flags);

/* [{vm, kind, elapsed_ms, total_bytes, left_bytes}] of the migrations that leave this host, and of
 * its backups, saves, snapshots and dumps.  Source: virDomainGetJobStats(). */
json_t *vrms_domain_stats_jobs(virConnectPtr connection);

/* The `kind` of such a job by its virDomainJobOperation; NULL for other operations. */
const char *vrms_domain_stats_job_kind(int operation);

#endif
