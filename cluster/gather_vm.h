/* gather_vm.h - sends the request "vm" (cli/domain/requests.h) to the hosts of a CIB.
 *
 * If no vrmsd answers for a host, a child connects to that host's libvirt by the URI that
 * migrations use.  The reply then has is_direct without is_self, and the host's files and network
 * interfaces have not been checked.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_GATHER_VM_H
#define VRMS_CLUSTER_GATHER_VM_H

#include "cluster/gather.h"

struct vrms_vm_hosts {
	const struct vrms_cib *cib; /* NULL on a host without a cluster */
	const char *here;           /* the result of vrms_own_name() */
	const json_t *params;       /* as from vrms_gather_vm_params() */
	/* Hosts that run vrmsd but not Pacemaker can have domains.  This adds their replies with
	 * is_offline, unless they have failed. */
	bool wants_offline;
	bool are_others; /* See vrms_other_hosts(). */
};

/* Returns the hosts for vrms-backup, which looks at this host itself.  It also serves clusters
 * that have no way to ask a host, which then gets no reply: no vrmsd runs here, and either vrms is
 * not installed or `params` does not say how to reach libvirt.  `cib` may be NULL. */
struct vrms_vm_hosts vrms_other_hosts(const struct vrms_cib *cib, const json_t *params);

/* Returns whether constraints keep all VMs off the host, which then needs no libvirt.  `cib` may be
 * NULL. */
bool vrms_host_only_votes(const struct vrms_cib *cib, const char *host);

/* Returns a new {name: value} of the resource's parameters that say how libvirt is reached and how
 * the VM migrates.  With VRMS_CIB_NONE it has those on which all VMs agree, and `cib` may be NULL.
 */
json_t *vrms_gather_vm_params(const struct vrms_cib *cib, int resource);

/* Returns the URI by which other hosts reach a host's libvirt, which the caller frees. */
VRMS_MUST_CHECK int vrms_gather_vm_uri(const json_t *params, const char *host, char **ret_uri,
				       struct vrms_error *error);

/* Sends the request to one host, or with NULL to this host and then all others that are online.
 * Each of them gets a reply, in that order.  The request receives "uri" and "timeout_ms" if it
 * lacks them.  If vrmsd loses an answer, the host's libvirt gets the request a second time. */
void vrms_gather_vm(const struct vrms_vm_hosts *hosts, const char *host, json_t *request,
		    struct vrms_replies *ret_replies);

#endif
