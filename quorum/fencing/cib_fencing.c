/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/cib_fencing.h"

#include <regex.h>
#include <string.h>
#include <strings.h>

#include "common/cleanup.h"
#include "common/parse.h"
#include "common/xml.h"

#define AGENT "fence_vrms_verdict"

/* The agent's default, and Pacemaker's (stonith-timeout). */
enum { GRACE_MS = 2000, TIMEOUT_MS = 60000 };

/* The next element in the order of the document, below the root or in it; NULL at the end. */
static const xmlNode *next(const xmlNode *root, const xmlNode *at)
{
	if (at->children != NULL) {
		return at->children;
	}
	while (at != root && at->next == NULL) {
		at = at->parent;
	}
	return at == root ? NULL : at->next;
}

static const xmlNode *find(const xmlNode *root, const char *element, const char *attribute,
			   const char *value, size_t length)
{
	for (const xmlNode *at = root; at != NULL; at = next(root, at)) {
		const char *found =
		    vrms_xml_is_named(at, element) ? vrms_xml_get(at, attribute) : NULL;

		if (found != NULL && strlen(found) == length && memcmp(found, value, length) == 0) {
			return at;
		}
	}
	return NULL;
}

/* The value of a pair in one of the element's sets, such as "instance_attributes"; NULL: none. */
static const char *pair_of(const xmlNode *element, const char *set, const char *name)
{
	for (const xmlNode *at = element; at != NULL; at = next(element, at)) {
		if (vrms_xml_is_named(at, "nvpair") && vrms_xml_has(at, "name", name) &&
		    vrms_xml_is_named(at->parent, set)) {
			return vrms_xml_get(at, "value");
		}
	}
	return NULL;
}

static const xmlNode *template_of(const xmlNode *cib, const xmlNode *primitive)
{
	const char *id = vrms_xml_get(primitive, "template");

	return id == NULL ? NULL : find(cib, "template", "id", id, strlen(id));
}

static const char *param_of(const xmlNode *cib, const xmlNode *device, const char *name)
{
	const char *value = pair_of(device, "instance_attributes", name);
	const xmlNode *template = template_of(cib, device);

	return value != NULL || template == NULL ? value
						 : pair_of(template, "instance_attributes", name);
}

static int64_t time_of(const char *text, int64_t fallback_ms)
{
	int64_t ms;

	return text != NULL && vrms_duration_parse(text, &ms, NULL) == 0 ? ms : fallback_ms;
}

/* ---- levels */

static bool fits(const char *pattern, const char *node)
{
	regex_t regex;

	if (regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB) != 0) {
		return false;
	}
	bool does_fit = regexec(&regex, node, 0, NULL, 0) == 0;

	regfree(&regex);
	return does_fit;
}

static bool has_attribute(const xmlNode *cib, const char *node, const xmlNode *level)
{
	const char *name = vrms_xml_get(level, "target-attribute");
	const char *wanted = vrms_xml_get(level, "target-value");

	for (const xmlNode *at = cib; name != NULL && at != NULL; at = next(cib, at)) {
		const char *uname =
		    vrms_xml_is_named(at, "node") ? vrms_xml_get(at, "uname") : NULL;

		if (uname != NULL && strcasecmp(uname, node) == 0) {
			const char *value = pair_of(at, "instance_attributes", name);

			return value != NULL && wanted != NULL && strcmp(value, wanted) == 0;
		}
	}
	return false;
}

static bool is_for(const xmlNode *cib, const char *node, const xmlNode *level)
{
	const char *name = vrms_xml_get(level, "target");
	const char *pattern = vrms_xml_get(level, "target-pattern");

	return name != NULL      ? strcasecmp(name, node) == 0
	       : pattern != NULL ? fits(pattern, node)
				 : has_attribute(cib, node, level);
}

/* The level's first device, when that is a second opinion. */
static const xmlNode *opinion_of(const xmlNode *cib, const xmlNode *level)
{
	static const char between[] = ", \t\n";
	const char *devices = vrms_xml_get(level, "devices");

	if (devices == NULL) {
		return NULL;
	}
	devices += strspn(devices, between);
	const xmlNode *device = find(cib, "primitive", "id", devices, strcspn(devices, between));
	const xmlNode *template = device == NULL ? NULL : template_of(cib, device);

	return vrms_xml_has(device, "type", AGENT) || vrms_xml_has(template, "type", AGENT) ? device
											    : NULL;
}

static int64_t smaller(int64_t one, int64_t other)
{
	return one < other ? one : other;
}

static const char *property_of(const xmlNode *cib, const char *name)
{
	return pair_of(cib, "cluster_property_set", name);
}

static bool is_fencing_on(const xmlNode *cib)
{
	const char *text = property_of(cib, "stonith-enabled");
	bool is_on = true;

	return text == NULL || vrms_bool_parse(text, &is_on, NULL) < 0 || is_on;
}

/* The status of a large cluster is most of its CIB, and changes all the time. */
static const xmlNode *configuration_of(const xmlNode *cib)
{
	for (const xmlNode *at = cib->children; at != NULL; at = at->next) {
		if (vrms_xml_is_named(at, "configuration")) {
			return at;
		}
	}
	return cib;
}

void vrms_cib_fencing_read(const xmlNode *root, const char *node,
			   struct vrms_preconditions_cluster *ret_cluster)
{
	const xmlNode *cib = configuration_of(root);
	const char *policy = property_of(cib, "no-quorum-policy");
	int64_t whole_ms = time_of(property_of(cib, "stonith-timeout"), TIMEOUT_MS);
	struct vrms_preconditions_cluster cluster = {
	    .is_known = true,
	    .freezes = policy != NULL && strcmp(policy, "freeze") == 0,
	    .grace_ms = INT64_MAX,
	    .timeout_ms = INT64_MAX,
	};
	unsigned levels = 0, guarded = 0;

	for (const xmlNode *at = cib; at != NULL; at = next(cib, at)) {
		if (!vrms_xml_is_named(at, "fencing-level") || !is_for(cib, node, at)) {
			continue;
		}
		const xmlNode *device = opinion_of(cib, at);

		levels++;
		if (device == NULL) {
			continue;
		}
		guarded++;
		cluster.grace_ms =
		    smaller(cluster.grace_ms, time_of(param_of(cib, device, "grace"), GRACE_MS));
		cluster.timeout_ms =
		    smaller(cluster.timeout_ms,
			    smaller(time_of(param_of(cib, device, "pcmk_off_timeout"), whole_ms),
				    time_of(param_of(cib, device, "pcmk_reboot_timeout"),
					    whole_ms)));
	}
	cluster.asks_first = is_fencing_on(cib) && levels > 0 && guarded == levels;
	if (guarded == 0) {
		cluster.grace_ms = cluster.timeout_ms = 0;
	}
	*ret_cluster = cluster;
}

/* ---- monitors */

static const char *monitor_of(const xmlNode *element)
{
	for (const xmlNode *at = element; at != NULL; at = next(element, at)) {
		const char *role = vrms_xml_is_named(at, "op") ? vrms_xml_get(at, "role") : NULL;

		/* The one of a stopped resource says what to do when it runs after all. */
		if (vrms_xml_is_named(at, "op") && vrms_xml_has(at, "name", "monitor") &&
		    (role == NULL || strcmp(role, "Stopped") != 0)) {
			const char *value = vrms_xml_get(at, "on-fail");

			value = value != NULL ? value : pair_of(at, "meta_attributes", "on-fail");
			return value != NULL ? value
					     : pair_of(at, "instance_attributes", "on-fail");
		}
	}
	return NULL;
}

const char *vrms_cib_fencing_on_fail(const xmlNode *root, const char *resource)
{
	const xmlNode *cib = configuration_of(root);
	const xmlNode *primitive = find(cib, "primitive", "id", resource, strlen(resource));
	const xmlNode *template = primitive == NULL ? NULL : template_of(cib, primitive);
	const char *value = primitive == NULL ? NULL : monitor_of(primitive);

	value = value != NULL || template == NULL ? value : monitor_of(template);
	for (const xmlNode *at = cib; value == NULL && at != NULL; at = next(cib, at)) {
		if (vrms_xml_is_named(at, "op_defaults")) {
			value = pair_of(at, "meta_attributes", "on-fail");
		}
	}
	return value != NULL ? value : "restart";
}
