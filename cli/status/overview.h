/* overview.h - the cluster's hosts and VMs: the CIB, and what libvirt says on every host.
 *
 * With vrmsd the CIB is its copy and all members answer; without it the CIB is Pacemaker's and
 * libvirt is this host's; without a cluster libvirt is all there is.
 *
 * Hosts and VMs are JSON, as "vrms status --json" has them; vrms-status(8) lists all keys.  What is
 * not known is null or missing.  Of a VM:
 *
 *   name          the domain's name, or the resource's id where that is not known
 *   resource      id; null: a VM outside the cluster, with one row for each host that has it
 *   domain, config, host, next_host (where it goes when its host dies)
 *   state         running, paused, starting, stopping, migrating, stopped (meant to be), down
 * (meant to run), lost (with its host, which is not fenced yet), failed, unknown protected, managed
 * booleans since_s, memory_bytes, cpus   integers; seconds since 1970 load, load_hour processors
 * that it keeps busy, now and over the last hour
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_OVERVIEW_H
#define VRMS_CLI_STATUS_OVERVIEW_H

#include <jansson.h>

#include "hypervisor/domain_xml.h"
#include "pacemaker/cib.h"

struct vrms_overview {
	json_t *hosts, *vms; /* arrays, in the order of the CIB; VMs outside the cluster last */
	json_t *answers;     /* {host: what it says of itself} */
	json_t *silent;      /* {host: why its libvirt could not be asked} */
	/* To look at, never to base a change on: it may lack probes that found nothing.
	 * NULL: no cluster runs here, and `no_cib` says why. */
	struct vrms_cib *cib;
	struct vrms_error no_cib;
	struct vrms_error no_plan; /* why no host has "if_lost"; "": they have */
};

/* Looks at the cluster.  What does not answer is noted in the overview, and is no error.
 * Returns 0, -EINVAL (a CIB that cannot be read) or -ENOMEM; call _done in every case. */
VRMS_MUST_CHECK int vrms_overview_read(struct vrms_overview *overview, struct vrms_error *error);

/* Does the same with these arguments for the question "host" (cli/status/answers.h).  Two more are
 * for this side: with "only", which is this host's name, no other host is asked and nothing is
 * planned, and with "no_daemon" vrmsd is not asked. */
VRMS_MUST_CHECK int vrms_overview_ask(struct vrms_overview *overview, const json_t *arguments,
				      struct vrms_error *error);

void vrms_overview_done(struct vrms_overview *overview); /* accepts a zeroed one */

/* The definition in a VM's "config", to be freed; NULL: it cannot be read.  The file may hang. */
struct vrms_domain_xml *vrms_overview_config(const char *path);

#endif
