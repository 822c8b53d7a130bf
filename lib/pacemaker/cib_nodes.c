/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the cluster's nodes and reads their states.  Sources: lib/pengine/unpack.c of Pacemaker
 * 2.1, from unpack_nodes() to determine_online_status(), and create_node_state_update() since
 * 2.1.7. */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <strings.h>

#include "common/array.h"
#include "common/parse.h"
#include "common/xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_data.h"

/* Nodes are searched linearly, so their number is limited, to several times that of any real
 * cluster. */
enum { NODES_MAX = 16384 };

static int add_node(struct vrms_cib *cib, const struct vrms_cib_node *node)
{
	if (cib->node_count == NODES_MAX) {
		return -EFBIG;
	}
	if (VRMS_TRY_RESERVE(cib->node, cib->node_count + 1) < 0) {
		return -ENOMEM;
	}
	cib->node[cib->node_count++] = *node;
	return 0;
}

/* ---- the list of nodes */

/* Finds the bundle that a guest node belongs to.  For example, "web-bundle-0" is the first
 * container of the bundle "web-bundle". */
static int bundle_of(const struct vrms_cib *cib, const char *name)
{
	const char *dash = strrchr(name, '-');

	for (int i = 0; dash != NULL && isdigit((unsigned char)dash[1]) && i < cib->resource_count;
	     i++) {
		const struct vrms_cib_resource *at = &cib->resource[i];

		if (at->kind == VRMS_CIB_BUNDLE && strlen(at->id) == (size_t)(dash - name) &&
		    strncmp(at->id, name, strlen(at->id)) == 0) {
			return i;
		}
	}
	return VRMS_CIB_NONE;
}

bool vrms_cib_is_connection(const struct vrms_cib *cib, int resource)
{
	const struct vrms_cib_resource *of = &cib->resource[resource];

	return of->kind == VRMS_CIB_PRIMITIVE && of->type != NULL &&
	       strcmp(of->type, "remote") == 0 && of->provider != NULL &&
	       strcmp(of->provider, "pacemaker") == 0;
}

/* Returns the name of the remote or guest node that the resource provides, or NULL. */
static const char *remote_node_of(const struct vrms_cib *cib, int resource)
{
	const struct vrms_cib_resource *of = &cib->resource[resource];

	if (of->kind != VRMS_CIB_PRIMITIVE) {
		return NULL;
	}
	return vrms_cib_is_connection(cib, resource)
		   ? of->id
		   : vrms_cib_value(cib, of->element, "meta_attributes", "remote-node");
}

static int add_remote_node(struct vrms_cib *cib, int resource, const char *name)
{
	struct vrms_cib_node node = {
	    .name = name,
	    .id = name,
	    .kind =
		vrms_cib_is_connection(cib, resource) ? VRMS_CIB_NODE_REMOTE : VRMS_CIB_NODE_GUEST,
	    .resource = resource,
	    .line = cib->resource[resource].line,
	};
	int known = vrms_cib_find_node(cib, name);

	if (known < 0) {
		return add_node(cib, &node);
	}
	cib->node[known].kind = node.kind;
	cib->node[known].resource = resource;
	return 0;
}

/* Removes the remote nodes whose resource no longer exists, and the nodes of the type "ping", which
 * never run resources. */
static void drop_stale_nodes(struct vrms_cib *cib)
{
	int kept = 0;

	for (int i = 0; i < cib->node_count; i++) {
		const struct vrms_cib_node *node = &cib->node[i];

		if ((node->kind == VRMS_CIB_NODE_MEMBER || node->resource >= 0) &&
		    !vrms_xml_has(node->element, "type", "ping")) {
			cib->node[kept++] = *node;
		}
	}
	cib->node_count = kept;
}

static int add_listed(struct vrms_cib *cib, struct vrms_error *error)
{
	const xmlNode *nodes = vrms_cib_section(cib, "nodes");
	int rc = 0;

	for (const xmlNode *at = vrms_xml_child(nodes, "node"); at != NULL && rc == 0;
	     at = vrms_xml_next(at, "node")) {
		const char *name = vrms_xml_get(at, "uname");
		bool is_remote = vrms_xml_has(at, "type", "remote");
		struct vrms_cib_node node = {
		    .name = name,
		    .id = vrms_xml_get(at, "id"),
		    .kind = is_remote ? VRMS_CIB_NODE_GUEST : VRMS_CIB_NODE_MEMBER,
		    .element = at,
		    .line = vrms_xml_line(at),
		    .resource = is_remote && name != NULL ? bundle_of(cib, name) : VRMS_CIB_NONE,
		};

		if (name == NULL) {
			return vrms_error_set(error, -EINVAL, "%s:%d: a node has no uname",
					      cib->source, node.line);
		}
		rc = add_node(cib, &node);
	}
	return rc;
}

int vrms_cib_add_nodes(struct vrms_cib *cib, struct vrms_error *error)
{
	int rc = add_listed(cib, error);

	for (int i = 0; i < cib->resource_count && rc == 0; i++) {
		const char *name = remote_node_of(cib, i);

		rc = name == NULL ? 0 : add_remote_node(cib, i, name);
	}
	drop_stale_nodes(cib);
	if (rc == -EFBIG) {
		return vrms_error_set(error, -EINVAL, "%s: more than %d nodes", cib->source,
				      NODES_MAX);
	}
	if (rc < 0) {
		return rc;
	}
	size_t count = (size_t)cib->node_count + 1;

	cib->is_node_read = calloc(count, sizeof(bool));
	cib->is_history_read = calloc(count, sizeof(bool));
	/* This table is large, but only the rows of the nodes that a caller asks about are ever
	 * touched. */
	cib->history = calloc(count * ((size_t)cib->resource_count + 1), sizeof(const xmlNode *));
	if (cib->is_node_read == NULL || cib->is_history_read == NULL || cib->history == NULL) {
		return -ENOMEM;
	}
	return 0;
}

int vrms_cib_node_count(const struct vrms_cib *cib)
{
	return cib->node_count;
}

int vrms_cib_count_nodes(const struct vrms_cib *cib, enum vrms_cib_node_kind kind)
{
	int count = 0;

	for (int i = 0; i < cib->node_count; i++) {
		count += cib->node[i].kind == kind;
	}
	return count;
}

int vrms_cib_count_hosts(const struct vrms_cib *cib)
{
	return cib->node_count - vrms_cib_count_nodes(cib, VRMS_CIB_NODE_GUEST);
}

int vrms_cib_find_node(const struct vrms_cib *cib, const char *name)
{
	for (int i = 0; name != NULL && i < cib->node_count; i++) {
		if (strcasecmp(cib->node[i].name, name) == 0) {
			return i;
		}
	}
	return VRMS_CIB_NONE;
}

int vrms_cib_controller(const struct vrms_cib *cib)
{
	const char *id = vrms_xml_get(cib->root, "dc-uuid");

	for (int i = 0; id != NULL && i < cib->node_count; i++) {
		if (cib->node[i].id != NULL && strcmp(cib->node[i].id, id) == 0) {
			return i;
		}
	}
	return VRMS_CIB_NONE;
}

/* ---- the state of a node */

static const xmlNode *first_state(const struct vrms_cib *cib)
{
	return vrms_xml_child(vrms_xml_child(cib->root, "status"), "node_state");
}

/* The states nearly always have the same order as the nodes, so the search begins after the
 * previous match and wraps around. */
static const xmlNode *find_state(struct vrms_cib *cib, const struct vrms_cib_node *node)
{
	const xmlNode *first = first_state(cib);
	const xmlNode *begin = cib->next_state != NULL ? cib->next_state : first;

	for (const xmlNode *at = begin; at != NULL;) {
		const char *name = vrms_xml_get(at, "uname");

		if (name != NULL ? strcasecmp(name, node->name) == 0
				 : vrms_xml_has(at, "id", node->id)) {
			cib->next_state = vrms_xml_next(at, "node_state");
			return at;
		}
		at = vrms_xml_next(at, "node_state") ?: first;
		if (at == begin) {
			break;
		}
	}
	return NULL;
}

/* Reads "in_ccm" or "crmd".  Until Pacemaker 2.1.6 they are "true" and "online" for a node that is
 * up.  Later versions store the time at which it came up, or 0 when it is down. */
static bool is_up(const char *text)
{
	return text != NULL && (strcasecmp(text, "online") == 0 || vrms_cib_is_true(text, false) ||
				vrms_int_or(text, 1, INT64_MAX, 0) > 0);
}

bool vrms_cib_state_is_remote(const xmlNode *state)
{
	return vrms_xml_has(state, "remote_node", "true");
}

bool vrms_cib_state_is_online(const xmlNode *state)
{
	return is_up(vrms_xml_get(state, "in_ccm")) &&
	       (vrms_cib_state_is_remote(state) || is_up(vrms_xml_get(state, "crmd")));
}

static bool has_word(const xmlNode *state, const char *attribute, const char *word)
{
	return strcasecmp(vrms_xml_get(state, attribute) ?: "", word) == 0;
}

static void read_member(const struct vrms_cib *cib, struct vrms_cib_node *node)
{
	const char *in_ring = vrms_xml_get(node->state, "in_ccm");

	if (node->state == NULL) {
		/* In a CIB without a status section, all nodes count as online. */
		node->is_online = first_state(cib) == NULL;
		return;
	}
	node->is_online =
	    (in_ring == NULL || is_up(in_ring)) && is_up(vrms_xml_get(node->state, "crmd"));
	/* Both a fence and a clean stop set "expected" to "down". */
	node->is_unclean = !node->is_online && has_word(node->state, "expected", "member");
	/* A node that is up but has not finished joining cannot run resources yet. */
	node->is_standby = has_word(node->state, "join", "pending") ||
			   has_word(node->state, "join", "down") ||
			   has_word(node->state, "expected", "down");
}

/* A guest node is online while the resource that provides it runs. */
static void read_guest(const struct vrms_cib *cib, struct vrms_cib_node *node)
{
	node->is_online = first_state(cib) == NULL || vrms_cib_host(cib, node->resource) >= 0 ||
			  (cib->resource[node->resource].kind == VRMS_CIB_BUNDLE &&
			   is_up(vrms_xml_get(node->state, "in_ccm")));
}

/* "node_fenced" holds the time of the fence, and the next connection sets it to 0.  Source:
 * send_stonith_update() and remote_node_up() in daemons/controld. */
static bool is_fenced(const xmlNode *state)
{
	return is_up(vrms_xml_get(state, "node_fenced"));
}

bool vrms_cib_state_is_down(const xmlNode *state)
{
	return vrms_cib_state_is_remote(state)
		   ? is_fenced(state)
		   : !vrms_cib_state_is_online(state) && has_word(state, "expected", "down");
}

/* A failed monitor leaves the record of its earlier success, which has the same call number. */
static bool is_connected(const struct vrms_cib *cib, int connection)
{
	int holder = vrms_cib_host(cib, connection);

	if (holder < 0) {
		return false;
	}
	struct vrms_cib_run run = vrms_cib_run(cib, connection, holder);

	return (run.is_running || run.is_leaving || run.is_moving) &&
	       (run.call < 0 || vrms_cib_failed_call(cib, connection, holder) < run.call);
}

static bool runs_anything(const struct vrms_cib *cib, int node)
{
	for (int i = 0; i < cib->resource_count; i++) {
		if (vrms_cib_run(cib, i, node).is_running) {
			return true;
		}
	}
	return false;
}

/* Source: determine_remote_online_status() and process_rsc_state().  "in_ccm" stays true until the
 * connection is stopped, and the history until the host is fenced or connected again. */
static void read_remote(const struct vrms_cib *cib, int number, struct vrms_cib_node *node)
{
	node->is_online = first_state(cib) == NULL || is_connected(cib, node->resource);
	node->is_unclean =
	    !node->is_online && !is_fenced(node->state) &&
	    (is_up(vrms_xml_get(node->state, "in_ccm")) || runs_anything(cib, number));
	/* The maintenance of the holder makes the connection unmanaged (native_add_running()). */
	node->is_maintenance =
	    !vrms_cib_is_managed(cib, node->resource, vrms_cib_host(cib, node->resource));
	node->is_leaving = node->is_online && vrms_cib_is_stopped(cib, node->resource);
}

static void read_node(struct vrms_cib *cib, int number)
{
	struct vrms_cib_node *node = &cib->node[number];

	cib->is_node_read[number] = true;
	node->state = find_state(cib, node);
	if (node->kind == VRMS_CIB_NODE_MEMBER) {
		read_member(cib, node);
	} else if (node->kind == VRMS_CIB_NODE_REMOTE) {
		read_remote(cib, number, node);
	} else {
		read_guest(cib, node);
	}
	/* "standby" may also hold a lifetime such as "reboot", so every value that is not false
	 * counts. */
	const char *standby = vrms_cib_node_attribute(cib, number, "standby");

	node->is_standby = node->is_standby || vrms_cib_is_true(standby, standby != NULL);
	node->is_maintenance =
	    node->is_maintenance || cib->is_maintenance ||
	    vrms_cib_is_true(vrms_cib_node_attribute(cib, number, "maintenance"), false);
	const char *leaving = vrms_cib_node_attribute(cib, number, "shutdown");

	node->is_leaving = node->is_leaving || (leaving != NULL && strcmp(leaving, "0") != 0);
	node->is_unhealthy = vrms_cib_health_score(cib, number) < 0;
}

const struct vrms_cib_node *vrms_cib_node(const struct vrms_cib *cib, int node)
{
	if (!cib->is_node_read[node]) {
		read_node((struct vrms_cib *)cib, node);
	}
	return &cib->node[node];
}

bool vrms_cib_connection_moves_unfenced(const struct vrms_cib *cib, int node)
{
	const struct vrms_cib_node *of = vrms_cib_node(cib, node);

	if (of->kind != VRMS_CIB_NODE_REMOTE || of->resource == VRMS_CIB_NONE) {
		return false;
	}
	const char *needs = vrms_cib_meta(cib, of->resource, "requires") ?: "quorum";

	return strcasecmp(needs, "fencing") != 0 && strcasecmp(needs, "unfencing") != 0;
}

/* Source of the parameters: handle_remote_ra_start() in daemons/controld/controld_remote_ra.c. */
struct vrms_cib_connection vrms_cib_connection(const struct vrms_cib *cib, int node)
{
	const struct vrms_cib_node *of = vrms_cib_node(cib, node);

	assert(of->kind == VRMS_CIB_NODE_REMOTE);
	int holder = vrms_cib_host(cib, of->resource);
	const char *server = vrms_cib_param(cib, of->resource, holder, "server");
	const char *port = vrms_cib_param(cib, of->resource, holder, "port");
	struct vrms_cib_connection connection = {
	    .holder = holder,
	    .address = server ?: vrms_cib_param(cib, of->resource, holder, "addr") ?: of->name,
	    .port = (int)vrms_int_or(port, 1, UINT16_MAX, VRMS_CIB_REMOTE_PORT),
	    .is_fenced = is_fenced(of->state),
	};

	for (int i = 0; i < cib->node_count && !connection.has_failed; i++) {
		connection.has_failed = cib->node[i].kind == VRMS_CIB_NODE_MEMBER &&
					vrms_cib_failed_call(cib, of->resource, i) >= 0;
	}
	return connection;
}

const char *vrms_cib_node_attribute(const struct vrms_cib *cib, int node, const char *name)
{
	static const char *const kinds[] = {"cluster", "remote", "container"};
	const struct vrms_cib_node *of = vrms_cib_node(cib, node);

	if (strcmp(name, "#uname") == 0) {
		return of->name;
	}
	if (strcmp(name, "#id") == 0) {
		return of->id;
	}
	if (strcmp(name, "#kind") == 0) {
		return kinds[of->kind];
	}
	if (strcmp(name, "#cluster-name") == 0) {
		return vrms_cib_property(cib, "cluster-name");
	}
	return vrms_xml_get(vrms_cib_node_pair(cib, of, name), "value");
}

const xmlNode *vrms_cib_node_pair(const struct vrms_cib *cib, const struct vrms_cib_node *node,
				  const char *name)
{
	const xmlNode *transient = vrms_xml_child(node->state, "transient_attributes");
	const struct vrms_cib_scope nothing = {VRMS_CIB_NONE, VRMS_CIB_NONE, false, NULL};

	return vrms_cib_pair(cib, transient, NULL, "instance_attributes", name, nothing)
		   ?: vrms_cib_pair(cib, node->element, NULL, "instance_attributes", name, nothing);
}
