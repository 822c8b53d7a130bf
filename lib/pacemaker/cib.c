/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib.h"

#include <errno.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>

#include "common/parse.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_data.h"
#include "pacemaker/cib_versions.h"

bool vrms_cib_is_true(const char *text, bool fallback)
{
	bool value;

	return text == NULL || vrms_bool_parse(text, &value, NULL) < 0 ? fallback : value;
}

int vrms_cib_score_parse(const char *text, int64_t *ret_score, struct vrms_error *error)
{
	int64_t score;

	if (strcasecmp(text, "INFINITY") == 0 || strcasecmp(text, "+INFINITY") == 0) {
		score = VRMS_CIB_INFINITY;
	} else if (strcasecmp(text, "-INFINITY") == 0) {
		score = -VRMS_CIB_INFINITY;
	} else if (vrms_int_parse(text, INT64_MIN, INT64_MAX, &score, error) < 0) {
		return -EINVAL;
	}
	*ret_score = MAX(-VRMS_CIB_INFINITY, MIN(score, VRMS_CIB_INFINITY));
	return 0;
}

int64_t vrms_cib_score_or(const char *text, int64_t fallback)
{
	int64_t score;

	return text == NULL || vrms_cib_score_parse(text, &score, NULL) < 0 ? fallback : score;
}

const xmlNode *vrms_cib_root(const struct vrms_cib *cib)
{
	/* cppcheck-suppress ctunullpointer ; callers get here after vrms_cib_read() has set it */
	return cib->root;
}

bool vrms_cib_has_quorum(const struct vrms_cib *cib, bool fallback)
{
	return vrms_cib_is_true(vrms_xml_get(vrms_cib_root(cib), "have-quorum"), fallback);
}

const xmlNode *vrms_cib_section(const struct vrms_cib *cib, const char *name)
{
	return vrms_xml_child(cib->configuration, name);
}

int64_t vrms_cib_transition_delay_ms(const struct vrms_cib *cib)
{
	const char *value = vrms_cib_property(cib, "transition-delay");
	int64_t delay_ms;

	return value != NULL && vrms_duration_parse(value, &delay_ms, NULL) == 0 ? delay_ms : 0;
}

/* Source: unpack_config() in lib/pengine/unpack.c. */
enum vrms_cib_no_quorum vrms_cib_no_quorum_policy(const struct vrms_cib *cib)
{
	static const char *const names[] = {"stop", "freeze", "ignore", "demote", "fence"};
	const char *policy = vrms_cib_property(cib, "no-quorum-policy") ?: "stop";

	for (enum vrms_cib_no_quorum i = 0; i <= VRMS_CIB_NO_QUORUM_FENCE; i++) {
		if (strcasecmp(policy, names[i]) == 0) {
			return i;
		}
	}
	return strcasecmp(policy, "suicide") == 0 ? VRMS_CIB_NO_QUORUM_FENCE
						  : VRMS_CIB_NO_QUORUM_STOP;
}

/* Returns the time at which rules are evaluated.  For a saved input of the scheduler that is its
 * execution date, as in crm_simulate. */
static int64_t time_of(const xmlNode *root)
{
	return vrms_int_or(vrms_xml_get(root, "execution-date"), 1, INT64_MAX / 2, time(NULL));
}

/* Indexes the elements of that name in a section by their ids. */
static int add_named(const xmlNode *section, const char *name, struct vrms_names *ids,
		     const xmlNode ***ret_elements)
{
	int count = 0;

	VRMS_XML_FOR_EACH (at, section, name) {
		count++;
	}
	*ret_elements = calloc((size_t)count + 1, sizeof(const xmlNode *));
	if (*ret_elements == NULL || vrms_names_init(ids, count) < 0) {
		return -ENOMEM;
	}
	VRMS_XML_FOR_EACH (at, section, name) {
		const char *id = vrms_xml_get(at, "id");

		if (id != NULL && vrms_names_find(ids, id) < 0) {
			(*ret_elements)[vrms_names_add(ids, id)] = at;
		}
	}
	return 0;
}

static int fill(struct vrms_cib *cib, struct vrms_error *error)
{
	if (vrms_xml_is_named(cib->root, "configuration")) {
		cib->configuration = cib->root;
	} else if (vrms_xml_is_named(cib->root, "cib")) {
		cib->configuration = vrms_xml_child(cib->root, "configuration");
	}
	if (cib->configuration == NULL) {
		return vrms_error_set(error, -EINVAL,
				      "%s:%d: not a CIB: <%s> where <cib> is expected", cib->source,
				      vrms_xml_line(cib->root),
				      cib->root == NULL ? "" : (const char *)cib->root->name);
	}
	cib->resources = vrms_cib_section(cib, "resources");
	cib->defaults = vrms_cib_section(cib, "rsc_defaults");
	cib->now = time_of(cib->root);
	cib->counts_transient_sizes = !vrms_cib_is_older_than(cib, "2.1.6");
	cib->offset_needs_space = vrms_cib_is_older_than(cib, "3.0.2");
	cib->is_maintenance = vrms_cib_is_true(vrms_cib_property(cib, "maintenance-mode"), false);
	if (add_named(cib->resources, "template", &cib->templates, &cib->template) < 0 ||
	    add_named(vrms_cib_section(cib, "tags"), "tag", &cib->tags, &cib->tag) < 0 ||
	    vrms_cib_add_resources(cib) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = vrms_cib_add_nodes(cib, error);

	if (rc == -ENOMEM) {
		return vrms_error_set(error, rc, "out of memory");
	}
	return rc;
}

int vrms_cib_from_tree(const xmlNode *root, const char *source, struct vrms_cib **ret_cib,
		       struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = calloc(1, sizeof(*cib));

	if (cib == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	cib->root = root;
	cib->source = source;
	int rc = fill(cib, error);

	if (rc < 0) {
		return rc;
	}
	*ret_cib = VRMS_TAKE(cib);
	return 0;
}

static int read_text(const char *text, size_t bytes, const char *source,
		     vrms_xml_filter *is_unwanted, struct vrms_cib **ret_cib,
		     struct vrms_error *error)
{
	xmlDoc *document;
	int rc = vrms_xml_read_without(text, bytes, source, is_unwanted, &document, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_from_tree(xmlDocGetRootElement(document), source, ret_cib, error);
	if (rc < 0) {
		xmlFreeDoc(document);
		return rc;
	}
	(*ret_cib)->document = document;
	return 0;
}

int vrms_cib_read(const char *text, size_t bytes, const char *source, struct vrms_cib **ret_cib,
		  struct vrms_error *error)
{
	return read_text(text, bytes, source, NULL, ret_cib, error);
}

int vrms_cib_read_lean(const char *text, const char *source, struct vrms_cib **ret_cib,
		       struct vrms_error *error)
{
	struct vrms_cib *lean VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = read_text(text, strlen(text), source, vrms_cib_is_empty_probe, &lean, error);

	if (rc < 0) {
		return rc;
	}
	/* An empty probe may show that the record is stale.  The filter cannot keep just that one,
	 * because the records follow the histories. */
	if (vrms_cib_has_unprobed_vm(lean)) {
		return vrms_cib_read(text, strlen(text), source, ret_cib, error);
	}
	*ret_cib = VRMS_TAKE(lean);
	return 0;
}

void vrms_cib_free(struct vrms_cib *cib)
{
	if (cib == NULL) {
		return;
	}
	vrms_names_done(&cib->resource_ids);
	vrms_names_done(&cib->templates);
	vrms_names_done(&cib->tags);
	vrms_names_done(&cib->ids);
	free(cib->resource);
	free(cib->resource_of);
	free(cib->node);
	free(cib->is_node_read);
	free(cib->history);
	free(cib->is_history_read);
	free(cib->template);
	free(cib->tag);
	free(cib->element);
	xmlFreeDoc(cib->document);
	free(cib);
}
