/* probe.h - where facts come from.  A probe only reads, and runs in a process of its own: libvirt,
 * a file server or a name server may never answer, and that is a fact as well.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_PROBE_H
#define VRMS_CLI_DOCTOR_PROBE_H

#include "common/field.h"
#include "pacemaker/cib.h"

enum { VRMS_PROBE_MS = 10000, VRMS_PROBE_LONG_MS = 120000 };

struct vrms_probe_call {
	const struct vrms_cib *cib; /* or NULL */
	int node;                   /* this host in it, or NONE */
	const char *state;          /* the file that it is from; NULL: the running cluster */
	const json_t *ring;         /* this host's corosync.conf, or NULL */
	int64_t limit_ms;
	/* Set for each probe. */
	const char *what;
	json_t *facts; /* it adds its members; none where there is nothing of the kind */
	struct vrms_error *error;
};

typedef int vrms_probe_fn(const struct vrms_probe_call *call);

struct vrms_probe {
	const char *what;
	vrms_probe_fn *run;
};

/* Runs them side by side, and adds their members to `facts`; for each that fails or is late,
 * {what, why} to the array "unseen". */
void vrms_probes_run(const struct vrms_probe *probes, size_t count, struct vrms_probe_call call,
		     json_t *facts);
void vrms_probe_unseen(json_t *facts, const char *what, const char *why);

/* What a program prints, to be freed.  also: an exit status that is as good as 0. */
VRMS_MUST_CHECK int vrms_probe_output(const struct vrms_probe_call *call, const char *const *argv,
				      int also, char **ret_output);

/* probe_system.c */
vrms_probe_fn vrms_probe_units, vrms_probe_kernel, vrms_probe_needrestart, vrms_probe_versions,
    vrms_probe_vrmsd, vrms_probe_luns;
/* probe_ring.c */
vrms_probe_fn vrms_probe_corosync, vrms_probe_names;
/* The sections totem and quorum as {"totem.token": "3000"}, without the key, and "nodes". */
VRMS_MUST_CHECK int vrms_probe_read_ring(const char *path, json_t **ret_ring,
					 struct vrms_error *error);
/* probe_libvirt.c */
vrms_probe_fn vrms_probe_domains, vrms_probe_definitions, vrms_probe_paths;
/* probe_cluster.c */
vrms_probe_fn vrms_probe_fences, vrms_probe_fencers, vrms_probe_losses, vrms_probe_lists,
    vrms_probe_backups;

#endif
