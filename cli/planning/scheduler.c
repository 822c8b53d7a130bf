/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/scheduler.h"

#include <errno.h>
#include <libxml/parser.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/xml.h"
#include "common/names.h"

enum {
	OUTPUT_BYTES_MAX = 1 << 30,
	TRANSITIONS_MAX = 12, /* one that is not at rest by then never is */
	LOST_MAX = 8,
	OPTIONS = 6,
	NAMES_SHOWN = 5,
	MEMBERS_MAX = 8, /* resources in a group or clone, on average */
	UNSEEN = -2,
};

static const int parse_options =
    XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_NONET | XML_PARSE_HUGE | XML_PARSE_NOBLANKS;

static xmlNode *child_of(const xmlNode *parent, const char *name)
{
	xmlNode *at = parent == NULL ? NULL : parent->children;

	while (at != NULL && !vrms_xml_is_named(at, name)) {
		at = at->next;
	}
	return at;
}

/* ---- the question */

/* Did a probe find nothing there, and nothing else happen? */
static bool is_empty_probe(const xmlNode *history)
{
	for (const xmlNode *op = history->children; op != NULL; op = op->next) {
		if (op->type == XML_ELEMENT_NODE &&
		    !(vrms_xml_has(op, "operation", "monitor") &&
		      vrms_xml_has(op, "rc-code", "7") && vrms_xml_has(op, "op-status", "0"))) {
			return false;
		}
	}
	return true;
}

static void drop_probes(xmlNode *status)
{
	for (xmlNode *state = child_of(status, "node_state"); state != NULL; state = state->next) {
		xmlNode *all = child_of(child_of(state, "lrm"), "lrm_resources");

		for (xmlNode *at = all == NULL ? NULL : all->children, *next; at != NULL;
		     at = next) {
			next = at->next;
			if (vrms_xml_is_named(at, "lrm_resource") && is_empty_probe(at)) {
				xmlUnlinkNode(at);
				xmlFreeNode(at);
			}
		}
	}
}

static xmlNode *add(xmlNode *parent, const char *name, const char *id)
{
	xmlNode *element = xmlNewChild(parent, NULL, BAD_CAST name, NULL);

	xmlSetProp(element, BAD_CAST "id", BAD_CAST id);
	return element;
}

static void disable_probes(xmlNode *configuration)
{
	xmlNode *properties = child_of(configuration, "crm_config");
	xmlNode *set = child_of(properties, "cluster_property_set"), *pair;

	for (xmlNode *at = set; at != NULL; at = at->next) {
		for (pair = child_of(at, "nvpair"); pair != NULL; pair = pair->next) {
			if (vrms_xml_has(pair, "name", "enable-startup-probes")) {
				xmlSetProp(pair, BAD_CAST "value", BAD_CAST "false");
				return;
			}
		}
	}
	if (properties == NULL) {
		properties = xmlNewNode(NULL, BAD_CAST "crm_config");
		xmlAddPrevSibling(configuration->children, properties);
	}
	set = set != NULL ? set : add(properties, "cluster_property_set", "vrms-question");
	pair = add(set, "nvpair", "vrms-question-probes");
	xmlSetProp(pair, BAD_CAST "name", BAD_CAST "enable-startup-probes");
	xmlSetProp(pair, BAD_CAST "value", BAD_CAST "false");
}

int vrms_scheduler_prepare(const char *cib, char **ret_prepared, struct vrms_error *error)
{
	xmlDoc *document = xmlReadMemory(cib, (int)strlen(cib), "cib", NULL, parse_options);
	xmlNode *root = xmlDocGetRootElement(document),
		*configuration = child_of(root, "configuration");
	xmlChar *text = NULL;
	int size;

	if (configuration == NULL || configuration->children == NULL) {
		xmlFreeDoc(document);
		return vrms_error_set(error, -EINVAL, "not a CIB");
	}
	/* A newer cluster's file may be asked about here; schemas are checked all the same. */
	xmlSetProp(root, BAD_CAST "crm_feature_set", BAD_CAST "3.0.14");
	drop_probes(child_of(root, "status"));
	disable_probes(configuration);
	xmlDocDumpMemory(document, &text, &size);
	xmlFreeDoc(document);
	*ret_prepared = text == NULL ? NULL : strdup((const char *)text);
	xmlFree(text);
	return *ret_prepared == NULL ? vrms_error_set(error, -ENOMEM, "out of memory") : 0;
}

/* ---- the answer */

void vrms_simulation_done(struct vrms_simulation *simulation)
{
	free(simulation->cib);
	if (simulation->before != simulation->last) {
		xmlFreeDoc(simulation->before);
	}
	xmlFreeDoc(simulation->last);
	*simulation = (struct vrms_simulation){0};
}

/* What it gave as reason; "-" when nothing. */
static void read_failure_reason(const xmlDoc *document, const struct vrms_child_result *result,
				char reason[256])
{
	const xmlNode *status = child_of(xmlDocGetRootElement(document), "status");
	const xmlNode *message = child_of(child_of(status, "errors"), "error");
	const char *text = message != NULL && message->children != NULL
			       ? (const char *)message->children->content
			       : vrms_xml_get(status, "message");

	text = text != NULL ? text : result->errors != NULL ? result->errors : "-";
	snprintf(reason, 256, "%.*s", (int)strcspn(text, "\n"), text);
}

/* The file that crm_simulate has written, which is ours by its descriptor. */
static int read_back(int fd, char **ret_text, struct vrms_error *error)
{
	off_t size = lseek(fd, 0, SEEK_END);
	char *text VRMS_CLEANUP(vrms_freep) = size < 0 ? NULL : malloc((size_t)size + 1);

	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (off_t done = 0; done < size;) {
		ssize_t got = pread(fd, text + done, (size_t)(size - done), done);

		if (got <= 0) {
			return vrms_error_set(error, -EIO, "crm_simulate has not kept its answer");
		}
		done += got;
	}
	text[size] = '\0';
	*ret_text = VRMS_TAKE(text);
	return 0;
}

/* One transition: *ret_document is what it said, *ret_cib the cluster afterwards. */
static int simulate_transition(const char *cib, const char *const *lost, int count,
			       int64_t limit_ms, xmlDoc **ret_document, char **ret_cib,
			       struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int fd VRMS_CLEANUP(vrms_closep) = memfd_create("cib", 0), rc;
	char path[32], reason[256];
	const char *argv[OPTIONS + 2 * LOST_MAX + 1] = {"crm_simulate", "--simulate",
							"--xml-pipe",   "--save-output",
							path,           "--output-as=xml"};
	const struct vrms_child_spec spec = {.argv = argv,
					     .input = cib,
					     .timeout_ms = limit_ms,
					     .output_max = OUTPUT_BYTES_MAX};
	int used = OPTIONS;

	if (fd < 0 || count > LOST_MAX) {
		return fd < 0 ? vrms_error_errno(error, -errno, "copy of the CIB")
			      : vrms_error_set(error, -E2BIG, "%d hosts lost at once", count);
	}
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	for (int i = 0; i < count; i++) {
		argv[used++] = "--node-fail";
		argv[used++] = lost[i];
	}
	rc = vrms_child_run(&spec, &result, error);
	if (rc < 0) {
		return rc;
	}
	xmlDoc *document =
	    xmlReadMemory(result.output, (int)strlen(result.output), "answer", NULL, parse_options);

	/* After a --node-fail, 3.0.0 prints no revised status; the next step, which always follows
	 * a loss, has it. */
	const char *status = count > 0 ? "cluster_status" : "revised_cluster_status";

	if (result.exit_code != 0 || child_of(xmlDocGetRootElement(document), status) == NULL) {
		read_failure_reason(document, &result, reason);
		xmlFreeDoc(document);
		return vrms_error_set(error, -EIO, "crm_simulate: %s", reason);
	}
	*ret_document = document;
	return read_back(fd, ret_cib, error);
}

/* The text of a status, to compare. */
static xmlBuffer *print_resources(const xmlDoc *document, const char *name)
{
	xmlBuffer *buffer = xmlBufferCreate();
	xmlNode *status = child_of(xmlDocGetRootElement(document), name);

	if (buffer != NULL && status != NULL) {
		xmlNodeDump(buffer, (xmlDoc *)document, child_of(status, "resources"), 0, 0);
	}
	return buffer;
}

/* Has the transition done nothing?  crm_simulate 3.0 leaves out <actions> after a --node-fail. */
static bool has_no_effect(const xmlDoc *document)
{
	xmlBuffer *before = print_resources(document, "cluster_status"),
		  *after = print_resources(document, "revised_cluster_status");
	bool same = before != NULL && after != NULL &&
		    strcmp((const char *)xmlBufferContent(before),
			   (const char *)xmlBufferContent(after)) == 0;

	xmlBufferFree(before);
	xmlBufferFree(after);
	return same &&
	       xmlChildElementCount(child_of(xmlDocGetRootElement(document), "actions")) == 0;
}

static int run_transitions(const char *prepared, const char *const *lost, int count, int most,
			   int64_t limit_ms, struct vrms_simulation *simulation,
			   struct vrms_error *error)
{
	int64_t end_ms = vrms_clock_now_ms(vrms_clock_system()) + limit_ms;

	*simulation = (struct vrms_simulation){0};
	for (int i = 0; i < most && !simulation->is_stable; i++) {
		int64_t left_ms = end_ms - vrms_clock_now_ms(vrms_clock_system());
		xmlDoc *document = NULL;
		char *cib = NULL;
		int rc =
		    left_ms <= 0
			? vrms_error_set(error, -ETIMEDOUT, "no time is left")
			: simulate_transition(simulation->cib != NULL ? simulation->cib : prepared,
					      lost, i == 0 ? count : 0, left_ms, &document, &cib,
					      error);

		if (simulation->last != simulation->before) {
			xmlFreeDoc(simulation->last);
		}
		simulation->last = document;
		simulation->before = simulation->before != NULL ? simulation->before : document;
		free(simulation->cib);
		simulation->cib = cib;
		if (rc < 0) {
			return vrms_error_wrap(error, rc, "Pacemaker's scheduler");
		}
		simulation->is_stable = (i > 0 || count == 0) && has_no_effect(document);
	}
	return 0;
}

int vrms_scheduler_step(const char *prepared, int64_t limit_ms, struct vrms_simulation *simulation,
			struct vrms_error *error)
{
	return run_transitions(prepared, NULL, 0, 1, limit_ms, simulation, error);
}

int vrms_scheduler_settle(const char *prepared, const char *const *lost, int count,
			  int64_t limit_ms, struct vrms_simulation *simulation,
			  struct vrms_error *error)
{
	return run_transitions(prepared, lost, count, TRANSITIONS_MAX, limit_ms, simulation, error);
}

/* ---- who runs where */

struct walk {
	/* For each resource of a status; host: NULL where it does not run. */
	void (*visit)(struct walk *walk, const xmlNode *resource, const char *host);
	const struct vrms_model *model;
	int *where;               /* [vm] */
	struct vrms_names *names; /* of resources, without the numbers of instances */
	int *active;              /* [name] */
	int sign;
};

static void each_resource(const xmlNode *parent, struct walk *walk)
{
	for (const xmlNode *at = parent == NULL ? NULL : parent->children; at != NULL;
	     at = at->next) {
		if (vrms_xml_is_named(at, "resource")) {
			walk->visit(walk, at, vrms_xml_get(child_of(at, "node"), "name"));
		} else if (at->type == XML_ELEMENT_NODE) {
			each_resource(at, walk);
		}
	}
}

static const xmlNode *resources_of(const xmlDoc *document, const char *status)
{
	return child_of(child_of(xmlDocGetRootElement(document), status), "resources");
}

static void record_host(struct walk *walk, const xmlNode *resource, const char *host)
{
	const char *id = vrms_xml_get(resource, "id");
	int vm = id == NULL ? -ENOENT : vrms_model_find_vm(walk->model, id);
	int node = host == NULL ? -ENOENT : vrms_model_find_node(walk->model, host);

	if (vm < 0 && vrms_xml_is_named(resource->parent, "group")) {
		id = vrms_xml_get(resource->parent, "id");
		vm = id == NULL ? -ENOENT : vrms_model_find_vm(walk->model, id);
	}
	if (vm >= 0) { /* a group is down when one of its members is */
		node = node < 0 ? VRMS_NODE_NONE : node;
		walk->where[vm] =
		    walk->where[vm] == UNSEEN || walk->where[vm] == node ? node : VRMS_NODE_NONE;
	}
}

static void read_hosts(const xmlNode *resources, const struct vrms_model *model, int *where)
{
	struct walk walk = {.visit = record_host, .model = model, .where = where};

	for (int v = 0; v < vrms_model_vm_count(model); v++) {
		where[v] = UNSEEN;
	}
	each_resource(resources, &walk);
	for (int v = 0; v < vrms_model_vm_count(model); v++) {
		where[v] = where[v] == UNSEEN ? VRMS_NODE_NONE : where[v];
	}
}

void vrms_simulation_where(const struct vrms_simulation *simulation, const struct vrms_model *model,
			   int *where)
{
	read_hosts(resources_of(simulation->last, "revised_cluster_status"), model, where);
}

/* Counts the resource's instances; a promoted one counts twice, so that a demotion is seen. */
static void count_instance(struct walk *walk, const xmlNode *resource, const char *host)
{
	const char *id = vrms_xml_get(resource, "id");
	bool promoted =
	    vrms_xml_has(resource, "role", "Promoted") || vrms_xml_has(resource, "role", "Master");
	char *colon = id == NULL ? NULL : strchr(id, ':');
	int index;

	if (id == NULL || host == NULL ||
	    strncmp(vrms_xml_get(resource, "resource_agent") ?: "", "stonith:", 8) == 0) {
		return; /* where a fence device is monitored means nothing */
	}
	if (colon != NULL) {
		*colon = '\0'; /* "store:1"; ids have no colons of their own */
	}
	index = vrms_names_find(walk->names, id);
	if (index < 0 && walk->names->count < walk->names->limit) {
		index = vrms_names_add(walk->names, id);
	}
	if (index >= 0) {
		walk->active[index] += walk->sign * (1 + promoted);
	}
}

static void add_name(char *names, size_t size, int count, const char *name)
{
	size_t used = strlen(names);

	if (count < NAMES_SHOWN) {
		snprintf(names + used, size - used, "%s%s", used > 0 ? ", " : "", name);
	} else if (count == NAMES_SHOWN) {
		snprintf(names + used, size - used, " ...");
	}
}

int vrms_simulation_stopped(const struct vrms_simulation *simulation, char *names, size_t size)
{
	const xmlNode *before = resources_of(simulation->before, "cluster_status");
	int limit = (int)xmlChildElementCount((xmlNode *)before) * MEMBERS_MAX + 1, count = 0;
	struct vrms_names table = {0};
	int *active = calloc((size_t)limit, sizeof(*active));
	struct walk walk = {.visit = count_instance, .names = &table, .active = active, .sign = 1};

	names[0] = '\0';
	if (active == NULL || vrms_names_init(&table, limit) < 0) {
		free(active);
		return -ENOMEM;
	}
	each_resource(before, &walk);
	walk.sign = -1;
	each_resource(resources_of(simulation->last, "revised_cluster_status"), &walk);
	for (int i = 0; i < table.count; i++) {
		if (active[i] > 0) {
			add_name(names, size, count++, table.name[i]);
		}
	}
	vrms_names_done(&table);
	free(active);
	return count;
}

static bool is_migrated_live(const struct vrms_simulation *simulation, const char *vm)
{
	const xmlNode *actions = child_of(xmlDocGetRootElement(simulation->before), "actions");

	for (const xmlNode *at = actions == NULL ? NULL : actions->children; at != NULL;
	     at = at->next) {
		if (vrms_xml_has(at, "resource", vm)) {
			return vrms_xml_has(at, "action", "migrate");
		}
	}
	return false;
}

int vrms_simulation_interrupted(const struct vrms_simulation *simulation,
				const struct vrms_model *model, char *names, size_t size)
{
	size_t room = (size_t)vrms_model_vm_count(model) + 1;
	int *before = calloc(room, sizeof(*before)), *after = calloc(room, sizeof(*after));
	int count = before == NULL || after == NULL ? -ENOMEM : 0;

	names[0] = '\0';
	if (count == 0) {
		read_hosts(resources_of(simulation->before, "cluster_status"), model, before);
		vrms_simulation_where(simulation, model, after);
	}
	for (int v = 0; count >= 0 && v < vrms_model_vm_count(model); v++) {
		const char *name = vrms_model_vm_name(model, v);

		if (before[v] >= 0 && after[v] != before[v] &&
		    !is_migrated_live(simulation, name)) {
			add_name(names, size, count++, name);
		}
	}
	free(before);
	free(after);
	return count;
}
