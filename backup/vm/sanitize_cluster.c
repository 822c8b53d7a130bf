/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <string.h>

#include "backup/vm/cluster_config.h"
#include "backup/vm/definition_xml.h"
#include "backup/vm/sanitize.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/records/restore_record.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_edit.h"

#define SAFE_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.,:%@+- "

/* These parameters and meta attributes run programs, or write, copy or resume from files.  Sources:
 * ocf:heartbeat:VirtualDomain; ocf-shellfuncs (trace_); Pacemaker Explained, "Guest Nodes". */
static const char *const dangerous[] = {"monitor_scripts", "backingfile", "copyindirs",
					"snapshot",        "xmfile",      "trace_ra",
					"remote-node",     "container"};
static const char *const hypervisors[] = {"qemu:///system", "qemu+unix:///system", "xen:///system",
					  "xen:///"};
static const char *const allowed_children[] = {"instance_attributes", "meta_attributes",
					       "utilization", "operations"};

/* Values are limited to safe characters, because VirtualDomain hands its parameters to a shell, and
 * a libvirt URI can name a program after a '?' (libvirt, uri.html, "command").  "config" is
 * accepted here, because the restore checks or replaces it later.  No agent reads "backup". */
static bool is_harmless(const xmlNode *set, const char *name, const char *value)
{
	bool has_address = vrms_text_has_word("remoteuri migrateuri ready", " ", name);

	if (VRMS_WORD_LIST_HAS(dangerous, name) || name[strspn(name, SAFE_CHARACTERS)] != '\0') {
		return false;
	}
	if (!vrms_xml_is_named(set, "instance_attributes") || strcmp(name, "config") == 0 ||
	    strcmp(name, "backup") == 0) {
		return true;
	}
	if (strcmp(name, "hypervisor") == 0) {
		return VRMS_WORD_LIST_HAS(hypervisors, value);
	}
	return value[strspn(value, has_address ? SAFE_CHARACTERS "/[]" : SAFE_CHARACTERS)] == '\0';
}

struct context {
	const struct vrms_sanitizer *sanitizer;
	const struct vrms_cib *cib;
	const char *resource;
};

static bool is_known(const struct context *context, const char *name, const char *value)
{
	int own = vrms_cib_find_resource(context->cib, context->resource);
	const char *now = own < 0 ? NULL : vrms_cib_param(context->cib, own, VRMS_CIB_NONE, name);

	now = own < 0 || now != NULL ? now : vrms_cib_meta(context->cib, own, name);
	return vrms_text_is(now, value);
}

static bool accept_element(const struct context *context, const xmlNode *node)
{
	const char *name = vrms_xml_get(node, "name") ?: "?";
	const char *value = vrms_xml_get(node, "value") ?: "";
	const char *other = vrms_xml_get(node, "id-ref");

	/* The site may have been saved while the VM was restored. */
	if (strcmp(name, VRMS_RESTORE_PARAM) == 0) {
		return false;
	}
	if (other != NULL && !vrms_cluster_config_has(context->cib, other)) {
		vrms_sanitize_note(context->sanitizer, "<%s> is left out: the cluster has no '%s'",
				   node->name, other);
		return false;
	}
	if (vrms_xml_is_named(node->parent, "primitive") ||
	    vrms_xml_is_named(node->parent, "template")) {
		return VRMS_WORD_LIST_HAS(allowed_children, (const char *)node->name);
	}
	if (context->sanitizer->is_trusted || !vrms_xml_is_named(node, "nvpair") ||
	    is_harmless(node->parent, name, value) || is_known(context, name, value)) {
		return true;
	}
	vrms_sanitize_note(
	    context->sanitizer,
	    "%s='%s' is left out of resource '%s': it reaches beyond the VM (--trust keeps it)",
	    name, value, context->resource);
	return false;
}

static void sanitize_children(const struct context *context, xmlNode *parent)
{
	VRMS_XML_FOR_EACH (node, parent, NULL) {
		if (accept_element(context, node)) {
			sanitize_children(context, node);
		} else {
			vrms_xml_remove(node);
		}
	}
}

static void report_constraint(const struct context *context, const xmlNode *constraint)
{
	const char *id = vrms_xml_get(constraint, "id");
	const char *lacking =
	    vrms_cluster_config_missing_resource(context->cib, constraint, context->resource);

	if (id == NULL) {
		return;
	}
	if (lacking != NULL) {
		vrms_sanitize_note(
		    context->sanitizer,
		    "constraint '%s' waits for '%s': it is written when that VM is restored", id,
		    lacking);
	}
	for (const xmlNode *at = constraint; at != NULL; at = vrms_xml_walk(constraint, at)) {
		const char *host =
		    vrms_xml_get(at, vrms_xml_has(at, "attribute", "#uname") ? "value" : "node");

		if (host != NULL && vrms_cib_find_node(context->cib, host) < 0) {
			vrms_sanitize_note(
			    context->sanitizer,
			    "constraint '%s' names host '%s', which this cluster does not have", id,
			    host);
		}
	}
}

/* Refuses clones and bundles, which would run the VM on every host.  It also refuses XML
 * namespaces, with which one name could occur twice in an element. */
static int check_shape(const struct vrms_sanitizer *sanitizer, const xmlNode *root,
		       struct vrms_error *error)
{
	static const char *const multiplying[] = {"clone", "master", "bundle"};

	for (const xmlNode *at = root; at != NULL && !sanitizer->is_trusted;
	     at = vrms_xml_walk(root, at)) {
		bool is_refused =
		    at->ns != NULL || VRMS_WORD_LIST_HAS(multiplying, (const char *)at->name);

		for (const xmlAttr *pair = at->properties; pair != NULL; pair = pair->next) {
			is_refused = is_refused || pair->ns != NULL;
		}
		if (is_refused) {
			return vrms_error_set(error, -EPERM, "<%s> is not that of one VM (--trust)",
					      at->name);
		}
	}
	return 0;
}

int vrms_sanitize_cluster_config(const struct vrms_sanitizer *sanitizer, const struct vrms_cib *cib,
				 const char *saved, char **ret_text, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_xml_read(saved, strlen(saved), "cluster.xml", &document, error);
	xmlNode *root = xmlDocGetRootElement(document);
	struct context context = {sanitizer, cib, vrms_xml_get(root, "resource")};

	if (rc < 0) {
		return rc;
	}
	rc = check_shape(sanitizer, root, error);
	if (rc < 0) {
		return rc;
	}
	if (context.resource == NULL) {
		return vrms_error_set(error, -EINVAL, "cluster.xml names no resource");
	}
	/* The version of the definition was that of the point's time, and perhaps of another
	 * cluster.
	 */
	vrms_cib_definition_forget(root);
	/* An old fail-over list names other VMs too, and an exclusive one would confine them to a
	 * host on which they do not run. */
	vrms_cib_edit_remove(vrms_xml_child(root, "constraints"), VRMS_CIB_LIST_PREFIX);
	sanitize_children(&context, vrms_xml_child(root, "resources"));
	VRMS_XML_FOR_EACH (at, vrms_xml_child(root, "constraints"), NULL) {
		report_constraint(&context, at);
	}
	*ret_text = vrms_definition_print(document);
	return 0;
}
