/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/cib_hosts.h"

#include <errno.h>
#include <fnmatch.h>

#include "cli/doctor/mentions.h"
#include "cli/hosts/cib_levels.h"
#include "cli/setup/ids.h"
#include "cli/planning/reach.h"
#include "cluster/devices.h"
#include "cluster/value.h"
#include "common/clock.h"
#include "common/word_list.h"
#include "common/alloc.h"
#include "common/format.h"

#define STANDBY_PREFIX "vrms-node-add-standby-"

static const char *id_of(const xmlNode *element)
{
	return vrms_xml_get(element, "id") ?: "";
}

static xmlNode *section(struct vrms_host_edit *host, const char *name)
{
	return vrms_xml_child(host->edit.configuration, name);
}

static bool has_host(const json_t *mentions, const char *host)
{
	VRMS_EACH_MEMBER (name, entry, mentions) {
		if (vrms_value_is(name, host)) {
			return true;
		}
	}
	return false;
}

xmlNode *vrms_cib_hosts_find_id(xmlNode *root, const char *id)
{
	xmlNode *at = root;

	while (at != NULL && (!vrms_xml_has(at, "id", id) || vrms_xml_is_named(at, "node"))) {
		at = vrms_xml_walk(root, at);
	}
	return at;
}

/* ---- removal */

static bool refers_to(const xmlNode *element, const char *id)
{
	if (vrms_xml_is_named(element, "obj_ref") || vrms_xml_is_named(element, "resource_ref")) {
		return vrms_xml_has(element, "id", id);
	}
	return vrms_xml_has(element, "rsc", id) || vrms_xml_has(element, "with-rsc", id) ||
	       vrms_xml_has(element, "first", id) || vrms_xml_has(element, "then", id);
}

static xmlNode *find_reference(xmlNode *root, const char *id)
{
	xmlNode *at = root;

	while (at != NULL && !refers_to(at, id)) {
		at = vrms_xml_walk(root, at);
	}
	return at;
}

/* Returns true if the schema does not allow the element's parent without it. */
static bool is_needed_by_parent(const xmlNode *element)
{
	const char *name = (const char *)element->name;

	return fnmatch("@(tag|resource_set|rsc_location|rsc_colocation|rsc_order|group|clone)",
		       (const char *)element->parent->name, FNM_EXTMATCH) == 0 &&
	       vrms_xml_next(vrms_xml_child(element->parent, name), name) == NULL;
}

/* Deletes an element, the parents that cannot be without it, and everything that refers to them. */
static void delete_element(struct vrms_host_edit *host, xmlNode *element)
{
	char *id VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(id_of(element));
	bool is_reference = strstr((const char *)element->name, "_ref") != NULL;
	xmlNode *parent = is_needed_by_parent(element) ? element->parent : NULL;

	if (!is_reference && parent == NULL) {
		VRMS_HOST_CHANGE(host, "delete the %s %s", (const char *)element->name, id);
	}
	vrms_xml_remove(element);
	if (parent != NULL) {
		delete_element(host, parent);
	}
	for (xmlNode *at;
	     !is_reference && (at = find_reference(host->edit.configuration, id)) != NULL;) {
		delete_element(host, at);
	}
}

/* A device whose list of hosts is empty would be tried for every host, so it goes. */
static void remove_from_list(struct vrms_host_edit *host, xmlNode *pair, const json_t *mentions)
{
	const char *name = vrms_xml_get(pair, "name");
	bool is_map = strcmp(name, "pcmk_host_map") == 0 || strcmp(name, "pcmk_delay_base") == 0;
	const char *between = is_map ? ";" : " ";
	xmlNode *owner = pair->parent->parent;
	char *rest VRMS_CLEANUP(vrms_freep) = NULL;

	VRMS_EACH_MEMBER (other, entry, mentions) {
		if (!vrms_value_is(other, host->host)) {
			vrms_xappendf(&rest, "%s%s", rest == NULL ? "" : between,
				      json_string_value(entry));
		}
	}
	if (rest == NULL && strstr(name, "pcmk_host_") == name &&
	    vrms_xml_is_named(owner, "primitive") &&
	    vrms_cib_nvpair(pair->parent, is_map ? "pcmk_host_list" : "pcmk_host_map") == NULL) {
		delete_element(host, owner);
		return;
	}
	VRMS_HOST_CHANGE(host, "take %s out of %s of %s", host->host, name,
			 vrms_xml_get(owner, "id") ?: id_of(pair->parent));
	if (rest == NULL) {
		vrms_xml_remove(pair);
	} else {
		vrms_xml_set(pair, "value", rest);
	}
}

static int refuse_only_host(const struct vrms_host_edit *host, const xmlNode *location,
			    struct vrms_error *error)
{
	return vrms_error_set(error, -EBUSY,
			      "the constraint %s allows %s only on %s: change that first, for a VM "
			      "with \"vrms vm edit VM --only HOSTS\"",
			      id_of(location), vrms_xml_get(location, "rsc") ?: "resources",
			      host->host);
}

/* A resource that loses its last constraint with resource-discovery=exclusive may start on any
 * host (Pacemaker Explained, "Location Properties"). */
static bool is_last_exclusive(const xmlNode *location)
{
	const char *resource = vrms_xml_get(location, "rsc");

	if (resource == NULL || !vrms_xml_has(location, "resource-discovery", "exclusive")) {
		return false;
	}
	VRMS_XML_FOR_EACH (other, location->parent, "rsc_location") {
		if (other != location && vrms_xml_has(other, "rsc", resource) &&
		    vrms_xml_has(other, "resource-discovery", "exclusive")) {
			return false;
		}
	}
	return true;
}

/* Without the host, "#uname eq HOST" never holds and "#uname ne HOST" always does.  Returns 1 if
 * the CIB was changed, and 0 for a rule that has to be left to the administrator. */
static int remove_from_rule(struct vrms_host_edit *host, xmlNode *expression,
			    struct vrms_error *error)
{
	xmlNode *rule = expression->parent;
	bool holds = vrms_xml_has(expression, "operation", "ne");
	bool is_or = vrms_xml_has(rule, "boolean-op", "or");

	if (xmlChildElementCount(rule) > 1 && holds != is_or) {
		VRMS_HOST_CHANGE(host, "take %s out of the rule %s", host->host, id_of(rule));
		vrms_xml_remove(expression);
		return 1;
	}
	if (!vrms_xml_is_named(rule->parent, "rsc_location")) {
		return 0;
	}
	if (!holds && xmlChildElementCount(rule->parent) == 1 && is_last_exclusive(rule->parent)) {
		return refuse_only_host(host, rule->parent, error);
	}
	if (!holds || vrms_cib_edit_begins(rule, VRMS_REACH_PREFIX)) {
		delete_element(host, rule);
		return 1;
	}
	if (!vrms_xml_has(rule, "score", "-INFINITY")) {
		return 0;
	}
	return refuse_only_host(host, rule->parent, error);
}

/* Returns 1 after the first change, because a change can free any part of the tree. */
static int remove_next(struct vrms_host_edit *host, struct vrms_error *error)
{
	xmlNode *root = host->edit.configuration;

	for (xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		json_auto_t *mentions = vrms_mentions_in(at);
		int rc = 1;

		if (!has_host(mentions, host->host)) {
			continue;
		}
		if (vrms_xml_is_named(at, "nvpair")) {
			remove_from_list(host, at, mentions);
		} else if (vrms_xml_is_named(at, "expression")) {
			rc = remove_from_rule(host, at, error);
		} else if (is_last_exclusive(at)) {
			rc = refuse_only_host(host, at, error);
		} else {
			delete_element(host, at);
		}
		if (rc != 0) {
			return rc;
		}
	}
	return 0;
}

/* Nothing else removes the connection from the history of a host that is offline. */
static void remove_offline_history(struct vrms_host_edit *host)
{
	VRMS_XML_FOR_EACH (state, vrms_xml_child(host->edit.root, "status"), "node_state") {
		xmlNode *list = vrms_xml_child(vrms_xml_child(state, "lrm"), "lrm_resources");

		if (!vrms_cib_state_is_online(state)) {
			vrms_xml_remove(vrms_xml_find(list, "lrm_resource", "id", host->host));
		}
	}
}

int vrms_cib_hosts_remove(struct vrms_host_edit *host, struct vrms_error *error)
{
	int rc;

	do {
		rc = remove_next(host, error);
	} while (rc > 0);
	xmlNode *connection = vrms_cib_hosts_find_id(section(host, "resources"), host->host);

	if (rc == 0 && host->is_remote && vrms_xml_has(connection, "type", "remote")) {
		delete_element(host, connection);
		remove_offline_history(host);
		vrms_xml_remove(vrms_xml_find(section(host, "nodes"), "node", "id", host->id));
	}
	return rc;
}

/* ---- addition */

/* Returns the number of the other members if the list names them all, and otherwise 0. */
static int count_if_all_listed(const struct vrms_host_edit *host, const json_t *mentions)
{
	int count = 0;

	VRMS_EACH_NODE (node, host->cib) {
		if (node->kind != VRMS_CIB_NODE_MEMBER || vrms_value_is(node->name, host->host)) {
			continue;
		}
		if (!has_host(mentions, node->name)) {
			return 0;
		}
		count++;
	}
	return count;
}

/* A device that does not choose its target by the host's name would switch off another machine and
 * report success.  With only one other host, the list does not show which kind a device is. */
static bool goes_by_name(const xmlNode *pair, int listed)
{
	const char *agent = vrms_xml_get(pair->parent->parent, "type") ?: "";

	if (vrms_cib_nvpair(pair->parent, "pcmk_host_map") != NULL ||
	    vrms_cib_nvpair(pair->parent, "plug") != NULL ||
	    vrms_cib_nvpair(pair->parent, "port") != NULL ||
	    vrms_cib_nvpair(pair->parent, "keys") != NULL) {
		return false;
	}
	/* "vrms setup" extends its own second opinions, which may be meant for one host. */
	return listed > 1 ||
	       (listed == 1 && !vrms_cib_edit_begins(pair->parent->parent, VRMS_SETUP_PREFIX) &&
		fnmatch("fence_@(sbd|vrms_@(verdict|scsi|lab))", agent, FNM_EXTMATCH) == 0);
}

static void add_to_list(struct vrms_host_edit *host, xmlNode *pair)
{
	json_auto_t *mentions = vrms_mentions_in(pair);
	bool has_ids = vrms_xml_has(pair, "name", "nodes");
	int listed = count_if_all_listed(host, mentions);

	if (has_host(mentions, host->host) ||
	    !(has_ids
		  ? listed > 0 && !host->is_remote
		  : vrms_xml_has(pair, "name", "pcmk_host_list") && goes_by_name(pair, listed))) {
		return;
	}
	if (host->is_remote && vrms_xml_has(pair->parent->parent, "type", "fence_sbd")) {
		return; /* Nothing starts sbd on a remote host. */
	}
	char *value VRMS_CLEANUP(vrms_freep) =
	    vrms_xasprintf("%s %s%s%s", vrms_xml_get(pair, "value"), host->host, has_ids ? ":" : "",
			   has_ids ? host->id : "");

	vrms_xml_set(pair, "value", value);
	VRMS_HOST_CHANGE(host, "add %s to %s of %s", host->host, vrms_xml_get(pair, "name"),
			 id_of(pair->parent->parent));
}

/* Pacemaker fences a node that it has never seen, but not one that it expects to be down
 * (determine_online_status_fencing() in lib/pengine/unpack.c). */
static xmlNode *add_node(struct vrms_host_edit *host)
{
	vrms_xml_add(vrms_xml_ensure(host->edit.root, "status"), "node_state", "id", host->id,
		     "uname", host->host, "in_ccm", "false", "crmd", "offline", "join", "down",
		     "expected", "down", NULL);
	VRMS_HOST_CHANGE(host, "add the node %s with the id %s", host->host, host->id);
	return vrms_xml_add(section(host, "nodes"), "node", "id", host->id, "uname", host->host,
			    NULL);
}

static void set_standby(struct vrms_host_edit *host, xmlNode *node)
{
	xmlNode *old = vrms_cib_edit_find_pair(node, "instance_attributes", "standby");

	if (vrms_cib_is_true(vrms_xml_get(old, "value"), false)) {
		return;
	}
	vrms_xml_remove(old);
	xmlNode *set = vrms_xml_child(node, "instance_attributes")
			   ?: vrms_xml_add(node, "instance_attributes", "id",
					   vrms_format("nodes-%s", host->id).text, NULL);

	vrms_cib_set_nvpair(set, vrms_format(STANDBY_PREFIX "%s", host->id).text, "standby", "on");
	VRMS_HOST_CHANGE(host, "keep %s in standby until it is ready", host->host);
}

/* A test, or a fence in Pacemaker's history, has only proved the fence of an earlier machine. */
static void forget_fences(struct vrms_host_edit *host, xmlNode *node, bool is_known,
			  bool is_being_added)
{
	xmlNode *test = vrms_cib_edit_find_pair(node, "instance_attributes", VRMS_DEVICES_TESTED);

	/* The host is still being added, so this is a repetition of the command. */
	if (is_being_added &&
	    vrms_starts_with(vrms_xml_get(test, "value") ?: "", VRMS_DEVICES_ADDED)) {
		return;
	}
	vrms_xml_remove(test);
	vrms_cib_set_nvpair(
	    vrms_xml_child(node, "instance_attributes"),
	    vrms_format("nodes-%s-" VRMS_DEVICES_TESTED, host->id).text, VRMS_DEVICES_TESTED,
	    vrms_format(VRMS_DEVICES_ADDED " %lld", (long long)vrms_clock_date_s()).text);
	if (is_known) {
		VRMS_HOST_CHANGE(host, "count no earlier fence of %s as a test", host->host);
	}
}

int vrms_cib_hosts_add(struct vrms_host_edit *host, struct vrms_error *error)
{
	xmlNode *resources = section(host, "resources");
	int known = vrms_cib_find_node(host->cib, host->host);
	xmlNode *node = known < 0 && !host->is_remote
			    ? add_node(host)
			    : vrms_xml_find(section(host, "nodes"), "node", "id", host->id);

	if (node == NULL) {
		return vrms_error_set(error, -EINVAL,
				      "%s has the id %s in corosync.conf, but %s in the CIB",
				      host->host, host->id, vrms_cib_node(host->cib, known)->id);
	}
	if (known < 0 || !vrms_cib_node(host->cib, known)->is_online) {
		bool is_being_added =
		    vrms_cib_edit_begins(vrms_cib_edit_find_pair(node, "instance_attributes",
								 "standby"),
					 STANDBY_PREFIX);

		set_standby(host, node);
		forget_fences(host, node, known >= 0, is_being_added);
	}
	for (xmlNode *at = resources; at != NULL; at = vrms_xml_walk(resources, at)) {
		if (vrms_xml_is_named(at, "nvpair")) {
			add_to_list(host, at);
		}
	}
	return vrms_cib_levels_add(host, error);
}

int vrms_cib_hosts_admit(struct vrms_host_edit *host, struct vrms_error *error)
{
	xmlNode *node = vrms_xml_find(section(host, "nodes"), "node", "id", host->id);
	xmlNode *standby = vrms_cib_edit_find_pair(node, "instance_attributes", "standby");

	(void)error;
	if (standby != NULL && vrms_cib_edit_begins(standby, STANDBY_PREFIX)) {
		vrms_xml_remove(standby);
		VRMS_HOST_CHANGE(host, "end the standby of %s", host->host);
	}
	return 0;
}

/* ---- undoing an addition */

static xmlNode *find_same(const xmlNode *parent, const xmlNode *element)
{
	const char *name = (const char *)element->name, *id = vrms_xml_get(element, "id");

	return id != NULL ? vrms_xml_find(parent, name, "id", id) : vrms_xml_child(parent, name);
}

static void revert(struct vrms_host_edit *host, const xmlNode *now, const xmlNode *before,
		   const xmlNode *after)
{
	VRMS_XML_FOR_EACH (added, after, NULL) {
		xmlNode *current = find_same(now, added);
		const xmlNode *old = find_same(before, added);
		const char *value = vrms_xml_get(old, "value");

		if (current == NULL ||
		    (old == NULL && !host->is_remote && vrms_xml_is_named(added, "node"))) {
			continue;
		}
		if (old == NULL && id_of(added)[0] != '\0') {
			delete_element(host, current);
		} else if (value != NULL && id_of(added)[0] != '\0' &&
			   !vrms_xml_has(added, "value", value) &&
			   vrms_xml_has(current, "value", vrms_xml_get(added, "value"))) {
			vrms_xml_set(current, "value", value);
			VRMS_HOST_CHANGE(host, "restore %s", id_of(current));
		} else {
			revert(host, current, old, added);
		}
	}
}

int vrms_cib_hosts_revert(struct vrms_host_edit *host, struct vrms_error *error)
{
	struct vrms_cib_edit before VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	struct vrms_cib_edit after VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&before, host->before, error);

	if (rc == 0) {
		rc = vrms_cib_edit_open(&after, host->after, error);
	}
	if (rc < 0) {
		return rc;
	}
	revert(host, host->edit.configuration, before.configuration, after.configuration);
	if (host->is_remote &&
	    vrms_cib_hosts_find_id(section(host, "resources"), host->host) == NULL) {
		remove_offline_history(host);
	}
	return 0;
}

/* ---- two_node */

/* With two_node both hosts keep their quorum when the network fails, and only a fence device keeps
 * them from running the same VMs (votequorum(5)). */
bool vrms_cib_hosts_may_pair(const struct vrms_cib *cib, int but)
{
	for (int i = 0; i < vrms_cib_node_count(cib); i++) {
		if (i != but && vrms_cib_node(cib, i)->kind == VRMS_CIB_NODE_MEMBER &&
		    vrms_devices_of(cib, i).count == 0) {
			return false;
		}
	}
	return vrms_devices_are_on(cib);
}

/* ---- the state of a node */

/* From Pacemaker 2.1.7 on, in_ccm is the time at which the node has joined, or 0. */
bool vrms_cib_hosts_is_in_ring(const struct vrms_cib *cib, int node)
{
	if (node >= 0 && vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_REMOTE) {
		return vrms_cib_node(cib, node)->is_online;
	}
	const char *value =
	    node < 0 ? NULL : vrms_xml_get(vrms_cib_node(cib, node)->state, "in_ccm");

	return vrms_cib_is_true(value, false) || vrms_value_number(value, 0) > 0;
}

const char *vrms_cib_hosts_find_vm(const struct vrms_cib *cib, int node)
{
	VRMS_EACH_VM (vm, cib) {
		if (node >= 0 && vrms_cib_run(cib, vm, node).is_running) {
			return vrms_cib_resource(cib, vm)->id;
		}
	}
	return NULL;
}

int vrms_cib_hosts_check_down(const struct vrms_cib *cib, int node, struct vrms_error *error)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);
	/* A remote host has no state if the ring has not reached it since the ring was started. */
	bool is_down = host->kind == VRMS_CIB_NODE_REMOTE
			   ? host->state != NULL && !host->is_online && !host->is_unclean
			   : vrms_xml_has(host->state, "expected", "down");
	const char *why = is_down ? NULL : "was neither fenced nor stopped cleanly, so VMs";

	if (is_down && vrms_cib_hosts_find_vm(cib, node) != NULL) {
		why = "has stopped Pacemaker without its VMs, which";
	}
	if (why != NULL) {
		return vrms_error_set(error, -EBUSY,
				      "%s %s may still run there: fence it with "
				      "\"stonith_admin --fence %s\", or switch it off by hand "
				      "and then run \"stonith_admin --confirm %s\"",
				      host->name, why, host->name, host->name);
	}
	return 0;
}
