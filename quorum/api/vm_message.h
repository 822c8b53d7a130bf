/* vm_message.h - what vm-watch, which listens to libvirt and Pacemaker, and vrmsd tell each other.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_VM_MESSAGE_H
#define VRMS_QUORUM_API_VM_MESSAGE_H

#include <stdbool.h>

#include "hypervisor/qemu_process.h"
#include "quorum/core/preconditions.h"
#include "quorum/fencing/host_policy.h"
#include "quorum/fencing/remote_facts.h"
#include "quorum/core/vm_failure.h"

enum vrms_vm_message_kind {
	/* from libvirt, about `domain` */
	VRMS_VM_MESSAGE_NOTE,     /* text: for the journal only */
	VRMS_VM_MESSAGE_RUNNING,  /* it runs */
	VRMS_VM_MESSAGE_EVIDENCE, /* reason: it has failed */
	VRMS_VM_MESSAGE_MOVING,   /* somebody migrates it away */
	VRMS_VM_MESSAGE_MOVED,    /* it runs on another host now */
	VRMS_VM_MESSAGE_PROCESS,  /* process: its QEMU, which the receiver closes */
	VRMS_VM_MESSAGE_LISTED,   /* as RUNNING and PROCESS, from a list of all active domains */
	/* from libvirt, about all domains */
	VRMS_VM_MESSAGE_LIST_BEGIN, /* LISTED (and MOVING) or EVIDENCE of every active domain follow
				     */
	VRMS_VM_MESSAGE_LIST_END,
	VRMS_VM_MESSAGE_LIBVIRT, /* yes: connected; no: connection lost or not made, text */
	/* from Pacemaker */
	VRMS_VM_MESSAGE_RESOURCE, /* resource: its state has changed; text: its config */
	VRMS_VM_MESSAGE_REPORTED, /* yes: the controller has the report about `domain`; no: text */
	VRMS_VM_MESSAGE_CLUSTER,  /* yes: connected; no: text */
	VRMS_VM_MESSAGE_FENCING,  /* fencing: how it fences this host, when that has changed */
	VRMS_VM_MESSAGE_FENCED,   /* node `domain` was fenced; yes: with success; text */
	VRMS_VM_MESSAGE_HOST_POLICY, /* standing: when it has changed */
	/* to Pacemaker */
	VRMS_VM_MESSAGE_FAIL, /* `resource`, which runs `domain`, has failed */
	/* from Pacemaker: node `domain` is offline, and ran `resource`, if that has an id */
	VRMS_VM_MESSAGE_DISPLACED,
	/* the CIB has changed; `resource`, if that has an id, has begun to run on node `domain` */
	VRMS_VM_MESSAGE_CHANGED,
	/* an action of `resource` that was pending at the loss of node `domain` has ended; text:
	 * its operation, a blank, and its node */
	VRMS_VM_MESSAGE_ACTION_ENDED,
	/* Pacemaker has a member with the name `text`; `resource.id` is its node id */
	VRMS_VM_MESSAGE_NODE_NAME,
	/* to Pacemaker: the remote host `domain` says that this run of `resource` has failed */
	VRMS_VM_MESSAGE_REMOTE_FAIL,
	/* from Pacemaker: the same report was passed on (yes) or dropped (no), as `text` says */
	VRMS_VM_MESSAGE_REMOTE_REPORTED,
	/* The list of remote hosts is sent whole when it changes: each host, and then its end. */
	VRMS_VM_MESSAGE_REMOTE_HOST, /* remote_host */
	VRMS_VM_MESSAGE_REMOTE_END,  /* remote_policy */
	/* An admin's fence of the node `domain` is under way.  A message without a name begins the
	 * list of them anew. */
	VRMS_VM_MESSAGE_FENCE_PENDING,
};

enum vrms_vm_io_policy {
	VRMS_VM_IO_FAIL,  /* an I/O error is a failure */
	VRMS_VM_IO_AGENT, /* the agent resumes or ignores it: on_io_error is not "fail" */
};

enum {
	VRMS_VM_RESOURCE_MAX = 128,
	VRMS_VM_AGENT_MAX = 32,
	VRMS_VM_RUN_MAX = 96,
	VRMS_VM_TEXT_MAX = 160
};

/* A resource that runs a domain, as the CIB has it for this node. */
struct vrms_vm_resource {
	char id[VRMS_VM_RESOURCE_MAX];
	char provider[VRMS_VM_AGENT_MAX]; /* "vrms", "heartbeat" */
	char type[VRMS_VM_AGENT_MAX];     /* "VirtualMachine", "VirtualDomain" */
	bool is_meant;                    /* to run here: active here, managed, not to be stopped */
	bool is_busy;                     /* an operation is under way here */
	bool is_moving;                   /* and it is a live migration */
	enum vrms_vm_io_policy io_policy;
	/* The failure because of which Pacemaker is stopping it here, or NONE. */
	enum vrms_reason recovery;
	/* Identifies the operation that has started it here, or has found it running. */
	char run[VRMS_VM_RUN_MAX];
};

struct vrms_vm_message {
	enum vrms_vm_message_kind kind;
	char domain[VRMS_FAULT_NAME_MAX];
	bool yes;
	enum vrms_reason reason;
	struct vrms_qemu_process process; /* pid 0: none */
	struct vrms_vm_resource resource;
	struct vrms_preconditions_cluster fencing;
	struct vrms_host_policy host_policy;
	struct vrms_remote_host_facts remote_host;
	struct vrms_remote_policy remote_policy;
	bool is_unfencing; /* of FENCED */
	unsigned incident; /* of FAIL: its number, the same when it is said again */
	int64_t sent_ms;   /* of REMOTE_FAIL, on this host's monotonic clock */
	char text[VRMS_VM_TEXT_MAX];
};

/* vm-watch creates this file when "vrms retry" may have work, and that job deletes it. */
#define VRMS_RETRY_MARK "/run/vrms/retry-due"
/* It creates this one while the CIB has a move constraint, for "vrms clear-leftovers".  That job
 * also runs while the folder has a note (cli/vm/leftovers.h). */
#define VRMS_LEFTOVER_MARK  "/run/vrms/leftovers-due"
#define VRMS_LEFTOVER_NOTES VRMS_STATEDIR "/leftovers"
/* The same holds for "vrms cure-hosts". */
#define VRMS_CURE_MARK "/run/vrms/cure-due"
/* This file exists from a change of the CIB until vm-watch has seen that the DC has scheduled. */
#define VRMS_UNSCHEDULED_MARK "/run/vrms/unscheduled"
/* vm-watch keeps the CIB's epoch in this file while "vrms watch-needs" has to run. */
#define VRMS_NEEDS_MARK "/run/vrms/needs-epoch"
#define VRMS_NEEDS_READ " read" /* ends its text while a sick host reports I/O errors */
/* vm-watch creates this file when a guest gets an I/O error, and "vrms watch-needs" deletes it. */
#define VRMS_IO_ERROR_MARK "/run/vrms/io-error"

#endif
