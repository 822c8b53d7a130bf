/* change.h - what "vrms cluster create", "vrms node add|remove" and "vrms fence add" share.
 *
 * A command first looks at the cluster and plans its steps, without changing anything.  Then it
 * shows the steps, asks, and runs them.  Each step can be repeated, so the same
 * command finishes a run that has failed and was not undone.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_HOSTS_CHANGE_H
#define VRMS_CLI_HOSTS_CHANGE_H

#include "cli/base/task.h"
#include "cli/hosts/cib_hosts.h"

enum { VRMS_CHANGE_STEPS_MAX = 16 };

/* The options of "vrms node add" and "vrms node remove". */
struct vrms_node_options {
	struct vrms_task_options common;
	struct vrms_texts addresses;
	bool remote;
};

/* The options that each of the commands has. */
#define VRMS_CHANGE_OPTIONS VRMS_OPTION_YES, VRMS_OPTION_DRY_RUN, VRMS_OPTION_JSON

struct vrms_change;
typedef int vrms_change_step(struct vrms_change *change);

struct vrms_change {
	struct vrms_task *task;
	const struct vrms_node_options *settings; /* NULL except in "vrms node add" */
	const char *host, *id;                    /* the host's name, and its node id or NULL */
	bool is_remote;                           /* A remote host's id is its name. */
	const char *address;                      /* of a new remote host */
	const json_t *conf;                       /* this host's corosync.conf (ring_conf.h) */
	const char *conf_text;                    /* the text that all hosts are to have */
	json_t *others;  /* the names of the other hosts that are online; this one is last */
	json_t *offline; /* those of the other hosts in corosync.conf */
	int64_t votes;   /* of `others` */
	json_t *daemon;  /* the status of this host's vrmsd, or NULL */
	json_t *files;   /* what a new host gets (member.h) */
	bool has_exclusive_lists;
	bool skips_scheduler; /* in vrms_change_preview() */
	const char *closing;  /* is printed after the last step, or NULL */

	/* This runs when a step fails, unless it is NULL.  The members below are for "vrms node
	 * add". */
	vrms_change_step *undo;
	const char *conf_before, *cib_before, *cib_after;
	bool is_new; /* The CIB did not have the host. */
	bool has_touched_host, has_touched_ring;

	struct {
		vrms_change_step *run;
		const char *text;
		const json_t *details;
	} steps[VRMS_CHANGE_STEPS_MAX];
	int step_count;
};

/* Runs plan() and then the steps. */
int vrms_change_run(struct vrms_task *task, vrms_change_step *plan);

/* Reads the CIB and corosync.conf, and refuses a cluster without quorum or a bad name.  `host` may
 * be NULL. */
VRMS_MUST_CHECK int vrms_change_open(struct vrms_change *change, const char *host);

/* Sets `conf` and `conf_text` from this host's file, which has to list this host. */
vrms_change_step vrms_change_read_conf;

/* Sets `host`, `is_remote` and `id`, with the name as the CIB spells it. */
VRMS_MUST_CHECK int vrms_change_name_host(struct vrms_change *change, const char *host);

/* Returns the number of change->host in the task's CIB, or VRMS_CIB_NONE. */
int vrms_change_node(const struct vrms_change *change);

/* Asks vrms_cib_hosts_is_in_ring() about a host of the task's CIB. */
bool vrms_change_is_in_ring(const struct vrms_change *change, const char *host);

/* Checks that ssh reaches all other hosts that are online, and that their corosync.conf lists
 * every host that this host's does, apart from `host`. */
VRMS_MUST_CHECK int vrms_change_reach_others(struct vrms_change *change);

/* Appends a step.  `details` is an array of lines, or NULL. */
void vrms_change_plan(struct vrms_change *change, vrms_change_step *run, const json_t *details,
		      const char *format, ...) VRMS_PRINTF(4, 5);

/* Applies the editor to a copy of the CIB.  Returns -EBUSY if Pacemaker would then stop a resource
 * other than a fence device.  ret_after is task->cib_text itself when nothing changes. */
VRMS_MUST_CHECK int vrms_change_preview(struct vrms_change *change, vrms_host_editor *editor,
					const char **ret_after, json_t **ret_changes);

/* These do the same and write the result to the cluster.  The second one then waits for the
 * unfencing that this or an earlier change has caused. */
VRMS_MUST_CHECK int vrms_change_write(struct vrms_change *change, vrms_host_editor *editor);
VRMS_MUST_CHECK int vrms_change_commit(struct vrms_change *change, vrms_host_editor *editor);

/* Runs a step that may change fence devices.  In a cluster with unfencing, Pacemaker would restart
 * all VMs for a change of any device, so the step runs under the hold of
 * cli/maintenance/fence_luns.h. */
VRMS_MUST_CHECK int vrms_change_run_held(struct vrms_change *change, vrms_change_step *step);

/* Sends the request "look" to a host, as vrms_member_ask() does.  Returns -EEXIST if another host
 * of this cluster answers under that name, or a stranger under the name of a member of the ring. */
VRMS_MUST_CHECK int vrms_change_look(struct vrms_change *change, const char *host, json_t *request,
				     json_t **ret_look);

/* Looks at a host, and checks that it has the addresses of its entry in `conf` and that its host
 * name is that of no other entry.  With needs_name, it has to be that of its own entry. */
VRMS_MUST_CHECK int vrms_change_check_entry(struct vrms_change *change, const json_t *conf,
					    const char *host, bool needs_name, json_t **ret_look);

/* Returns -EBUSY if the host's answer to "look" names a running VM of the cluster. */
VRMS_MUST_CHECK int vrms_change_check_domains(struct vrms_change *change, const json_t *look);

/* Parses the text of a corosync.conf.  The result belongs to the task, and is NULL on failure. */
const json_t *vrms_change_parse_conf(const struct vrms_change *change, const char *text);

/* Returns the parsed corosync.conf of an answer to "look".  It is empty if the host has none, and
 * NULL if it cannot be parsed. */
const json_t *vrms_change_conf_in(struct vrms_change *change, const json_t *look);

/* Returns -EEXIST if the answer shows that the host belongs to a cluster.  Debian's packages start
 * a cluster of one node on the loopback address, which counts as none while it has no resources. */
VRMS_MUST_CHECK int vrms_change_check_bare(struct vrms_change *change, const char *host,
					   const json_t *look);

/* Returns true if that corosync.conf is one of this cluster. */
bool vrms_change_is_ours(struct vrms_change *change, const json_t *look);

/* Returns the path of the cluster's heartbeat area, or NULL. */
const char *vrms_change_beat_area(struct vrms_change *change);

/* Returns conf_text as a new element of "files" (member.h). */
json_t *vrms_change_conf_file(const struct vrms_change *change);

/* Sends a request to each of `others` in turn, and takes over its reference. */
VRMS_MUST_CHECK int vrms_change_ask_others(struct vrms_change *change, json_t *request);

/* Waits until the host's Pacemaker has joined that of this host. */
VRMS_MUST_CHECK int vrms_change_await_join(struct vrms_change *change, const char *host);

/* Returns the details of a step that leaves out the hosts that are offline. */
json_t *vrms_change_name_offline(struct vrms_change *change);

/* Appends a line for each setting for a quorum device in which conf_text differs from `conf`. */
void vrms_change_name_quorum(struct vrms_change *change, json_t *details);

/* Writes conf_text on the other hosts that are online, and has corosync reload it. */
vrms_change_step vrms_change_write_ring;

/* These plan "vrms setup" and "vrms plan --apply", in a cluster that has used them.  Setup runs on
 * the new host in "vrms node add", and otherwise on this host. */
void vrms_change_plan_setup(struct vrms_change *change);
void vrms_change_plan_lists(struct vrms_change *change);

/* The plans of the commands.  The first two need vrms_change_open(). */
vrms_change_step vrms_node_add_ring_plan, vrms_node_add_remote_plan, vrms_node_remove_plan;

/* The work of "vrms node leave-if-removed". */
vrms_task_work vrms_node_leave_if_removed;

#endif
