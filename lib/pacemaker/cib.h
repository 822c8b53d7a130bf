/* cib.h - the one reader of Pacemaker's CIB: what nodes, resources and options are to Pacemaker.
 *
 * Everything is answered as Pacemaker's scheduler answers it: inherited, by rules, with old and new
 * spellings (source: Pacemaker Explained; lib/pengine/unpack.c and complex.c of 2.1 and 3.0).
 * Names of nodes are compared without regard to case, ids of resources with it.
 *
 * Texts and elements are borrowed from the CIB.  Nodes and resources are numbered from 0;
 * VRMS_CIB_NONE is none of them.  One thread at a time may use a struct vrms_cib.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_H
#define VRMS_PACEMAKER_CIB_H

#include <libxml/tree.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/cleanup.h"
#include "common/error.h"

enum { VRMS_CIB_NONE = -1, VRMS_CIB_INFINITY = 1000000 };

struct vrms_cib; /* opaque */

/* Reads a CIB as "cibadmin --query" prints it, or with --scope its <configuration> alone.
 *
 * source: for error texts, which begin with "source:line: ".
 * Returns 0, -EINVAL (not XML, no CIB, a document type, elements nested deeper than any cluster's)
 * or -ENOMEM.
 */
VRMS_MUST_CHECK int vrms_cib_read(const char *text, size_t bytes, const char *source,
				  struct vrms_cib **ret_cib, struct vrms_error *error);

/* The same without the empty probes (vrms_cib_is_empty_probe()), which saves most of the time and
 * memory in a large cluster.  No patch can be made from the text of such a CIB. */
VRMS_MUST_CHECK int vrms_cib_read_lean(const char *text, const char *source,
				       struct vrms_cib **ret_cib, struct vrms_error *error);

/* The same for a tree that somebody else owns and will not change meanwhile.  Costs no copy. */
VRMS_MUST_CHECK int vrms_cib_from_tree(const xmlNode *root, const char *source,
				       struct vrms_cib **ret_cib, struct vrms_error *error);

void vrms_cib_free(struct vrms_cib *cib); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_cib *, vrms_cib_free);

/* Sections of the configuration, such as "constraints"; NULL when it has none. */
const xmlNode *vrms_cib_section(const struct vrms_cib *cib, const char *name);
const xmlNode *vrms_cib_root(const struct vrms_cib *cib);

/* A cluster property, such as "placement-strategy"; NULL: not set. */
const char *vrms_cib_property(const struct vrms_cib *cib, const char *name);

/* Returns for how long the DC waits after a change before it schedules. */
int64_t vrms_cib_transition_delay_ms(const struct vrms_cib *cib);

/* The values of the cluster property no-quorum-policy. */
enum vrms_cib_no_quorum {
	VRMS_CIB_NO_QUORUM_STOP, /* also when the property is not set, or is not valid */
	VRMS_CIB_NO_QUORUM_FREEZE,
	VRMS_CIB_NO_QUORUM_IGNORE,
	VRMS_CIB_NO_QUORUM_DEMOTE,
	VRMS_CIB_NO_QUORUM_FENCE, /* "fence", or its older name "suicide" */
};
enum vrms_cib_no_quorum vrms_cib_no_quorum_policy(const struct vrms_cib *cib);

/* Is the text true to Pacemaker?  fallback: for NULL and what is neither true nor false. */
bool vrms_cib_is_true(const char *text, bool fallback);

/* Returns whether the partition has quorum, or fallback for a CIB that does not say. */
bool vrms_cib_has_quorum(const struct vrms_cib *cib, bool fallback);

/* "INFINITY", "-INFINITY" or a number, kept within them.  Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_cib_score_parse(const char *text, int64_t *ret_score,
					 struct vrms_error *error);

/* Parses a score.  Returns the fallback when the text is NULL or is not a score. */
int64_t vrms_cib_score_or(const char *text, int64_t fallback);

/* ---- nodes */

enum vrms_cib_node_kind {
	VRMS_CIB_NODE_MEMBER, /* a member of corosync's ring */
	VRMS_CIB_NODE_REMOTE, /* a host under pacemaker_remote, outside the ring */
	VRMS_CIB_NODE_GUEST,  /* a VM or a bundle's container: no host for VMs */
};

struct vrms_cib_node {
	const char *name, *id;
	enum vrms_cib_node_kind kind;
	const xmlNode *element; /* <node>; NULL: only its resource speaks of it */
	const xmlNode *state;   /* <node_state>; NULL: never seen */
	int line;
	int resource;        /* GUEST: the VM that it is; REMOTE: its connection; or NONE */
	bool is_online;      /* in a CIB without a status, all are */
	bool is_unclean;     /* offline, but neither fenced nor shut down: it may still run VMs */
	bool is_standby;     /* runs nothing: told so, or not ready yet */
	bool is_maintenance; /* nothing on it is managed, or nothing at all is */
	bool is_leaving;     /* its Pacemaker has been told to stop: runs nothing new */
	bool is_unhealthy;   /* node-health-strategy keeps resources away from it */
};

int vrms_cib_node_count(const struct vrms_cib *cib);
int vrms_cib_count_nodes(const struct vrms_cib *cib, enum vrms_cib_node_kind kind);
int vrms_cib_count_hosts(const struct vrms_cib *cib); /* the nodes that are no guest nodes */
const struct vrms_cib_node *vrms_cib_node(const struct vrms_cib *cib, int node);
int vrms_cib_find_node(const struct vrms_cib *cib, const char *name); /* or NONE; takes NULL */

/* The node that decides for the partition (its designated controller), or NONE. */
int vrms_cib_controller(const struct vrms_cib *cib);

/* A node attribute: one until the next restart counts before a permanent one; "#uname", "#id" and
 * "#kind" too.  NULL: not set. */
const char *vrms_cib_node_attribute(const struct vrms_cib *cib, int node, const char *name);

enum { VRMS_CIB_REMOTE_PORT = 3121 }; /* the default of ocf:pacemaker:remote */

/* The connection of a remote host.  The host is online while the connection runs and has not
 * failed.  So it is also offline and unclean from the fence of its holder until another member has
 * connected to it, although Pacemaker does not fence it then. */
struct vrms_cib_connection {
	int holder;          /* the member on which it runs, starts or stops; or NONE */
	const char *address; /* by default the host's name */
	int port;
	bool has_failed; /* a failure is on record, which delays the next start or forbids it */
	bool is_fenced;  /* the host has been fenced since it was last connected */
};
/* The node has to be of the kind REMOTE. */
struct vrms_cib_connection vrms_cib_connection(const struct vrms_cib *cib, int node);

/* Returns whether the node is a remote host whose connection Pacemaker starts elsewhere before it
 * has fenced a lost holder.  That is the default (unpack_requires() in lib/pengine/complex.c).  If
 * the holder then returns, its old connection has failed, and Pacemaker fences the remote host. */
bool vrms_cib_connection_moves_unfenced(const struct vrms_cib *cib, int node);

/* These three read a bare <node_state>, such as one from the answer to an XPath query.  A member is
 * online while it is in the ring and its controller runs.  A remote node has no controller, and
 * counts as online until it is fenced or its connection is stopped.  A node is down when it was
 * fenced, and a member also when it has shut down. */
bool vrms_cib_state_is_remote(const xmlNode *state);
bool vrms_cib_state_is_online(const xmlNode *state);
bool vrms_cib_state_is_down(const xmlNode *state);

/* ---- resources */

enum vrms_cib_resource_kind {
	VRMS_CIB_PRIMITIVE,
	VRMS_CIB_GROUP,
	VRMS_CIB_CLONE, /* promotable ones too, under their new name and the old, "master" */
	VRMS_CIB_BUNDLE,
};

struct vrms_cib_resource {
	const char *id;
	enum vrms_cib_resource_kind kind;
	const char *class, *provider, *type; /* PRIMITIVE: its own or its template's; or NULL */
	const xmlNode *element;
	const xmlNode *template; /* or NULL */
	int line;
	int parent; /* the group, clone or bundle around it, or NONE */
	int top;    /* the outermost of those, or itself */
	/* The host of a VM by the record of its migration, or NULL.  The record may be stale. */
	const char *destination;
};

/* In the order of the CIB; what a group, clone or bundle holds comes right behind it. */
int vrms_cib_resource_count(const struct vrms_cib *cib);
const struct vrms_cib_resource *vrms_cib_resource(const struct vrms_cib *cib, int resource);
int vrms_cib_find_resource(const struct vrms_cib *cib, const char *id); /* or NONE; takes NULL */

/* Does a primitive run a virtual machine?  By its agent: VirtualMachine, VirtualDomain or Xen. */
bool vrms_cib_is_vm(const struct vrms_cib *cib, int resource);

/* Returns the first VM among the resources from that number on, or NONE.  The CIB may be NULL. */
int vrms_cib_next_vm(const struct vrms_cib *cib, int resource);

/* Loops over the VMs of a CIB, which may be NULL, and declares `vm` for the resource's number. */
#define VRMS_EACH_VM(vm, cib) \
	for (int vm = vrms_cib_next_vm(cib, 0); vm >= 0; vm = vrms_cib_next_vm(cib, vm + 1))

/* These loop over the nodes and the resources of a CIB, which must not be NULL.  They declare `row`
 * for a pointer to the struct and `row`_at for its number.  A break works as in VRMS_EACH(). */
#define VRMS_EACH_NODE(row, cib)     VRMS_CIB_EACH(row, cib, vrms_cib_node)
#define VRMS_EACH_RESOURCE(row, cib) VRMS_CIB_EACH(row, cib, vrms_cib_resource)
#define VRMS_CIB_EACH(row, cib, kind)                                                   \
	for (int row##_at = 0, row##_in = 0; !row##_in && row##_at < kind##_count(cib); \
	     row##_at++)                                                                \
		for (const struct kind *row = kind(cib, row##_at); (row##_in = !row##_in);)

/* Is it the connection of a remote host, a primitive of the agent ocf:pacemaker:remote? */
bool vrms_cib_is_connection(const struct vrms_cib *cib, int resource);

/* Does a clone have one instance, or some, in another role than the others? */
bool vrms_cib_is_promotable(const struct vrms_cib *cib, int resource);

/* A meta attribute: its own, its template's, those of what is around it, the defaults'.
 * NULL: not set. */
const char *vrms_cib_meta(const struct vrms_cib *cib, int resource, const char *name);

/* A parameter, its own or its template's; node: where rules are to hold, or NONE.  NULL: not set.
 */
const char *vrms_cib_param(const struct vrms_cib *cib, int resource, int node, const char *name);

/* Does Pacemaker start, stop and move it?  Not with is-managed=false, nor in maintenance.
 * node: its maintenance and that of the cluster count, too; NONE: only what the resource says. */
bool vrms_cib_is_managed(const struct vrms_cib *cib, int resource, int node);

/* Is it meant to be down (target-role)? */
bool vrms_cib_is_stopped(const struct vrms_cib *cib, int resource);

/* Each utilization attribute of a resource, its template among them, or of a node. */
typedef int vrms_cib_take_pair(void *context, const char *name, const char *value, int line);
int vrms_cib_resource_sizes(const struct vrms_cib *cib, int resource, vrms_cib_take_pair *take,
			    void *context);
int vrms_cib_node_sizes(const struct vrms_cib *cib, int node, vrms_cib_take_pair *take,
			void *context);

/* An operation of a primitive, such as "stop": its own, its template's, the defaults'.
 * "monitor" is the enabled, recurring one of the running resource. */
struct vrms_cib_op {
	const char *name;
	const xmlNode *element; /* <op>; NULL: none is configured */
	int64_t interval_ms, timeout_ms;
};
enum { VRMS_CIB_TIMEOUT_MS = 20000 }; /* where nothing names one */
struct vrms_cib_op vrms_cib_op(const struct vrms_cib *cib, int resource, const char *name);

/* ---- what happened */

/* What a node's operation history says of a resource.  A VM that only awaits its probe after a
 * migration is running, busy and moving on the host that its record names (cib_migration.h). */
struct vrms_cib_run {
	bool is_running;  /* the last finished operation left it running, or that is not certain */
	bool is_busy;     /* a start, stop, migration ... is under way */
	bool is_moving;   /* a migration is */
	bool is_stuck;    /* running, because its stop or its way out has failed */
	bool is_leaving;  /* not running: it has left for a node that has not reported it yet */
	bool needs_stop;  /* A probe or start has failed, and may have left it active. */
	bool is_promoted; /* the last finished operation left it in the promoted role */
	long call;        /* number of the last finished operation; -1: none */
	long since_s;     /* since 1970: when it was started, stopped or found running; 0: never */
};
struct vrms_cib_run vrms_cib_run(const struct vrms_cib *cib, int resource, int node);

/* Returns how many instances of a primitive run on the node, or run there promoted.  Only a clone
 * with globally-unique can have more than one. */
int vrms_cib_count_instances(const struct vrms_cib *cib, int resource, int node,
			     bool only_promoted);

/* Where a primitive runs, or is being started or stopped, or the first member of a group, clone or
 * bundle: a node that is online before one that has failed with it.  NONE: nowhere. */
int vrms_cib_host(const struct vrms_cib *cib, int resource);

/* Returns true if the node may still run a VM whose resource has been deleted. */
bool vrms_cib_has_orphaned_vm(const struct vrms_cib *cib, int node);

/* Its <lrm_resource> on the node, or NULL. */
const xmlNode *vrms_cib_history(const struct vrms_cib *cib, int resource, int node);

/* Returns whether an <lrm_resource> records nothing but one finished probe that found the resource
 * stopped.  Such entries are most of a large status section, and this reader gives the same answers
 * about where resources run without them, except for a VM that has the record of a migration. */
bool vrms_cib_is_empty_probe(const xmlNode *history);

/* An XPath predicate that selects the other <lrm_resource> elements.  The CIB manager evaluates it
 * for every entry, so it omits two tests that add nothing in a live CIB: a recurring monitor is
 * never the only operation, and only an agent that has finished returns "not running". */
#define VRMS_CIB_NOT_EMPTY_PROBE "[*[2] or */@rc-code!='7' or */@operation!='monitor']"

/* Returns the call number of the resource's last failed operation on the node, or -1. */
long vrms_cib_failed_call(const struct vrms_cib *cib, int resource, int node);

/* Its fail counts on the node, added up, without those that have expired. */
int64_t vrms_cib_failures(const struct vrms_cib *cib, int resource, int node);

/* Has it failed so often on the node that Pacemaker will not start it there again? */
bool vrms_cib_is_barred(const struct vrms_cib *cib, int resource, int node);

/* ---- constraints */

/* Calls take() for each resource that a name in a constraint stands for: an id, a tag, or a
 * template.  Returns 0 or what take() returned below it. */
int vrms_cib_each_named(const struct vrms_cib *cib, const char *name,
			int (*take)(void *context, int resource), void *context);

/* Tells whether such a name stands for the resource, or for a group, clone or bundle around it. */
bool vrms_cib_name_covers(const struct vrms_cib *cib, const char *name, int resource);

/* Finds out whether a <rule> holds for the node at this moment.  The node may be NONE.
 *
 * Returns 0, or -ENOTSUP when the result depends on a role, on a resource's settings or on the
 * version of an agent.
 */
VRMS_MUST_CHECK int vrms_cib_rule_holds(const struct vrms_cib *cib, const xmlNode *rule, int node,
					bool *ret_holds);

/* Does the same, but a rule that cannot be evaluated does not hold. */
bool vrms_cib_rule_holds_now(const struct vrms_cib *cib, const xmlNode *rule, int node);

#endif
