/* overview.h - lists the cluster's hosts and VMs by joining the CIB with libvirt's data from every
 * host.
 *
 * With vrmsd, the CIB is vrmsd's copy and all members answer.  Without vrmsd, the CIB comes from
 * Pacemaker and only this host's libvirt is asked.  Without a cluster, libvirt is the only source.
 *
 * The rows of hosts and VMs own their JSON arrays, and borrow their texts from the rest of the
 * overview.  Unless a comment says otherwise, an unknown value is NULL, 0 or, for a double, NAN.
 * cli/status/rows.h turns the rows into the JSON of vrms-status(8), which also explains the states.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_OVERVIEW_H
#define VRMS_CLI_STATUS_OVERVIEW_H

#include <jansson.h>

#include "common/array.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib.h"
#include "placement/core/model.h"

enum vrms_status_host_state {
	VRMS_HOST_UNKNOWN,
	VRMS_HOST_ONLINE,
	VRMS_HOST_OFFLINE,
	VRMS_HOST_LOST, /* and not fenced yet */
	VRMS_HOST_MAINTENANCE,
	VRMS_HOST_WAITING, /* for its storage */
	VRMS_HOST_DRAINED,
	VRMS_HOST_JOINING,
	VRMS_HOST_LEAVING,
	VRMS_HOST_ILL,
	VRMS_HOST_STATE_COUNT
};

enum vrms_status_vm_state {
	VRMS_VM_UNKNOWN,
	VRMS_VM_RUNNING, /* This state and the next three are those that libvirt can report. */
	VRMS_VM_PAUSED,
	VRMS_VM_FAILED,
	VRMS_VM_STOPPED, /* on purpose */
	VRMS_VM_DOWN,    /* although it should run */
	VRMS_VM_LOST,    /* with a host that is not fenced yet */
	VRMS_VM_WAITING, /* for the VMs after which it starts */
	VRMS_VM_STARTING,
	VRMS_VM_STOPPING,
	VRMS_VM_MIGRATING,
	VRMS_VM_STATE_COUNT
};

/* Why VMs would stay down: in a few words, and as the predicate for one VM and for several. */
struct vrms_down_reason {
	const char *name, *of_one, *of_many;
};

/* The predicted consequences of the loss of a host.  cli/status/health.h sets the last three. */
struct vrms_host_loss {
	int restart_count, migration_count;
	json_t *down;                       /* the names of the VMs that would stay down */
	const struct vrms_down_reason *why; /* NULL if there are none */
	const char *barred;                 /* why no VM would start at all, or NULL */
	bool lacks_fence, is_survived;
};

struct vrms_row_size {
	int64_t memory_bytes, cpus;
};

struct vrms_status_host {
	const char *name, *id;
	int node; /* in the CIB, or VRMS_CIB_NONE without one */
	enum vrms_status_host_state state;
	bool is_online, is_remote, is_controller;
	const char *holder; /* of the connection to a remote host */
	struct vrms_row_size size;
	int vm_count;
	double memory, cpu, cpu_hour; /* the shares that its VMs take */
	json_t *cpu_history;
	bool is_planned; /* if_lost is known */
	struct vrms_host_loss if_lost;
	/* Only a snapshot has these reports of vrmsd, which are borrowed and merely shown: how the
	 * host has left the ring, and which token it needs. */
	const json_t *absence, *member;
};

/* A VM outside the cluster has a row for each host on which it is defined. */
struct vrms_status_vm {
	const char *name; /* the domain's name, or the resource's id if that is unknown */
	const char *id;   /* of the resource; "" outside the cluster */
	const char *host; /* "" if it has none */
	const char *domain, *config, *trouble;
	int resource;                      /* in the CIB, or VRMS_CIB_NONE */
	struct vrms_status_host *host_row; /* NULL if `host` is not among the overview's hosts */
	enum vrms_status_vm_state state;
	bool is_protected, is_managed;
	int64_t since_s; /* counts from 1970 */
	struct vrms_row_size size;
	double load, load_hour; /* the processors that it keeps busy, now and over the last hour */
	const char *next_host, *stays_down; /* where it starts when its host dies, or why not */
	bool is_listed;                     /* next_host is from its fail-over list */
	json_t *after, *waits_for, *also_on, *why; /* arrays of texts */
};

struct vrms_overview {
	struct vrms_status_host *hosts; /* in the order of the CIB */
	struct vrms_status_vm *vms;     /* likewise, with the VMs outside the cluster last */
	size_t host_count, vm_count;
	json_t *domains;          /* {resource id: the domain's name, or null} */
	struct vrms_model *model; /* of the CIB, if the planner has run */
	json_t *answers;          /* {host: its answer to the question "host"} */
	json_t *silent;           /* {host: why its libvirt could not be asked} */
	json_t *votes;            /* as from vrms_votes_count(); NULL if only this host was asked */
	/* This CIB may lack the probes that found nothing, so no change may be based on it.  It is
	 * NULL if no cluster runs here, and `no_cib` then has the reason. */
	struct vrms_cib *cib;
	struct vrms_error no_cib;
	bool hides_cluster;        /* there is no CIB, although this host belongs to a cluster */
	struct vrms_error no_plan; /* why the planner could not run, or empty */
};

/* These loop over the rows of an overview, and declare `row` as a pointer to each. */
#define VRMS_EACH_HOST_ROW(row, overview) \
	VRMS_EACH_IN (row, (overview)->hosts, (overview)->host_count)
#define VRMS_EACH_VM_ROW(row, overview) VRMS_EACH_IN (row, (overview)->vms, (overview)->vm_count)

/* Queries the cluster.  A source that does not answer is noted in the overview and is not an error.
 * Returns 0, -EINVAL for a CIB that cannot be parsed, or -ENOMEM.  Call vrms_overview_done() in
 * every case.
 *
 * arguments: go to the question "host" (cli/status/answers.h), and may be NULL.  If "only" holds
 *            this host's name, no other host is asked and nothing is planned.  If "no_daemon" is
 *            true, vrmsd is not asked for the answers. */
VRMS_MUST_CHECK int vrms_overview_read(struct vrms_overview *overview, const json_t *arguments,
				       struct vrms_error *error);

void vrms_overview_done(struct vrms_overview *overview); /* accepts a zeroed one */

#endif
