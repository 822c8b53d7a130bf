/* cib_data.h - the inside of a CIB that has been read.
 *
 * What only some users ask for is worked out when it is asked for first: a listener to the cluster
 * looks at each change of the CIB and at one node only.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_DATA_H
#define VRMS_PACEMAKER_CIB_DATA_H

#include "common/names.h"
#include "pacemaker/cib.h"

struct vrms_cib {
	xmlDoc *document; /* NULL: the tree is somebody else's */
	const xmlNode *root, *configuration, *resources, *defaults;
	const char *source;
	int64_t now; /* seconds since 1970, for rules and old failures */
	bool is_maintenance;

	struct vrms_cib_resource *resource;
	int resource_count;
	struct vrms_names resource_ids;
	int *resource_of; /* [resource_ids] */

	struct vrms_cib_node *node;
	bool *is_node_read; /* [node] is_online and so on are known */
	int node_count;
	const xmlNode *next_state; /* where the next node's is likely to be */

	const xmlNode **history; /* [node][resource] <lrm_resource> */
	bool *is_history_read;   /* [node] */

	struct vrms_names templates, tags,
	    ids; /* ids: of what an id-ref may mean; read when one is met */
	const xmlNode **template, **tag, **element;
	bool are_ids_read;
};

/* What the rules of a set may look at; NONE where there is nothing. */
struct vrms_cib_scope {
	int node, resource;
	bool is_constraint;           /* a constraint: what goes by dates is not known for good */
	const struct vrms_cib_op *op; /* or NULL */
};

/* cib_pairs.c: the <nvpair> that counts, of the sets of that kind inside the elements; the second
 * one is a template or NULL.  first: id of a set that counts before all others, or NULL. */
const xmlNode *vrms_cib_pair(const struct vrms_cib *cib, const xmlNode *element,
			     const xmlNode *template, const char *sets, const char *name,
			     struct vrms_cib_scope scope);

/* The value of that pair for an element without a template, in a scope without a node or a
 * resource. */
const char *vrms_cib_value(const struct vrms_cib *cib, const xmlNode *element, const char *sets,
			   const char *name);

/* cib.c: reads a score, and returns the fallback for NULL and for a text that is none. */
int64_t vrms_cib_score_or(const char *text, int64_t fallback);

/* The element that an id-ref means; itself when it has none; NULL: there is no such. */
const xmlNode *vrms_cib_resolve_ref(const struct vrms_cib *cib, const xmlNode *element);

/* cib_rules.c: as vrms_cib_rule_holds(), in a scope. */
bool vrms_cib_rule_holds_in(const struct vrms_cib *cib, const xmlNode *rule,
			    struct vrms_cib_scope scope);

/* cib_ops.c: is it what an <op_expression> means? */
bool vrms_cib_op_fits(const struct vrms_cib_op *op, const xmlNode *expression);

/* cib_health.c: do the node's health attributes keep resources away from it? */
bool vrms_cib_is_unhealthy(const struct vrms_cib *cib, int node);

/* cib_dates.c: does a <date_expression> hold at that second? */
bool vrms_cib_date_holds(const xmlNode *expression, int64_t now);

/* cib_resources.c, cib_nodes.c: fill the tables.  0, -ENOMEM, or -EINVAL with its text. */
VRMS_MUST_CHECK int vrms_cib_add_resources(struct vrms_cib *cib);
VRMS_MUST_CHECK int vrms_cib_add_nodes(struct vrms_cib *cib, struct vrms_error *error);

#endif
