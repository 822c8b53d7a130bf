/* probe.h - the probes that read the doctor's facts from a host and from the cluster.
 *
 * A probe changes nothing.  Each one runs in a process of its own with a time limit, because
 * libvirt, a file server or a name server may never answer.  A probe that fails or hangs is
 * recorded as a fact too.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_PROBE_H
#define VRMS_CLI_DOCTOR_PROBE_H

#include "common/child.h"
#include "common/field.h"
#include "pacemaker/cib.h"

enum { VRMS_PROBE_MS = 10000, VRMS_PROBE_LONG_MS = 120000 };
/* All probes of a host run at once, and one of them logs in to the other hosts. */
enum { VRMS_PROBE_HOST_MS = 22000 };

struct vrms_probe_call {
	const struct vrms_cib *cib; /* or NULL */
	int node;                   /* this host's number in the CIB, or VRMS_CIB_NONE */
	const char *state;          /* the CIB's file; NULL for the running cluster */
	const json_t *ring;         /* this host's corosync.conf, or NULL */
	int64_t limit_ms;
	/* vrms_probes_run() sets these for each probe. */
	const char *what;
	json_t *facts; /* the probe adds its members here, if the host has such a thing */
	struct vrms_error *error;
};

typedef int vrms_probe_fn(const struct vrms_probe_call *call);

struct vrms_probe {
	const char *what;
	vrms_probe_fn *run;
};

/* Runs the probes in parallel and adds their members to `facts`.  For each probe that fails or
 * times out it adds {what, why} to the array "unseen". */
void vrms_probes_run(const struct vrms_probe *probes, size_t count, struct vrms_probe_call call,
		     json_t *facts);
/* These are its two halves, between which the caller can do something else. */
struct vrms_probes *vrms_probes_start(const struct vrms_probe *probes, size_t count,
				      struct vrms_probe_call call);
void vrms_probes_collect(struct vrms_probes *all, json_t *facts);
void vrms_probe_unseen(json_t *facts, const char *what, const char *why);

/* Runs a program and returns its output, which the caller frees.  `also` is an exit status that
 * counts as success besides 0. */
VRMS_MUST_CHECK int vrms_probe_output(const struct vrms_probe_call *call, const char *const *argv,
				      int also, char **ret_output);

/* probe_system.c */
vrms_probe_fn vrms_probe_units, vrms_probe_kernel, vrms_probe_needrestart, vrms_probe_versions,
    vrms_probe_vrmsd, vrms_probe_luns, vrms_probe_remote_key, vrms_probe_reach, vrms_probe_apparmor,
    vrms_probe_crmsh;
/* probe_san.c */
vrms_probe_fn vrms_probe_reservations, vrms_probe_mappings, vrms_probe_lvm_settings;
/* probe_ring.c */
vrms_probe_fn vrms_probe_corosync, vrms_probe_qdevice, vrms_probe_names;
/* Returns Pacemaker's name for an entry of a ring's "nodes", or "" if it has only an address. */
const char *vrms_probe_node_name(const json_t *node);
/* Reads a corosync.conf.  The sections totem and quorum become members such as "totem.token":
 * "3000", and the node list becomes the array "nodes".  The secret key is left out. */
VRMS_MUST_CHECK int vrms_probe_read_ring(const char *path, json_t **ret_ring,
					 struct vrms_error *error);
/* probe_devices.c */
vrms_probe_fn vrms_probe_sbd, vrms_probe_fence_agents, vrms_probe_routes;
/* probe_libvirt.c */
vrms_probe_fn vrms_probe_domains, vrms_probe_definitions, vrms_probe_paths;
/* probe_readiness.c */
vrms_probe_fn vrms_probe_readiness;
/* probe_cluster.c */
vrms_probe_fn vrms_probe_fences, vrms_probe_fencers, vrms_probe_losses, vrms_probe_lists,
    vrms_probe_backups;

#endif
