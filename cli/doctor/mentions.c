/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Source: Pacemaker Explained, "Special Options for Fencing Resources"; san/keys.h. */
#include "cli/doctor/mentions.h"

#include <fnmatch.h>

#include "common/alloc.h"

static const struct list {
	const char *name;
	const char *agents;  /* a pattern for the resource's type */
	const char *between; /* the characters that separate the entries */
	const char *behind;  /* those of which one must follow the host's name, or NULL */
} lists[] = {
    {"pcmk_host_list", "*", " \t\n,;", NULL},
    {"pcmk_host_map", "*", " \t\n;", ":="},
    {"pcmk_delay_base", "*", " \t\n;", ":"},
    {"nodes", "@(fence_vrms_scsi|SanLun)", " \t\n,", ":"},
    {"keys", "@(fence_vrms_scsi|SanLun)", " \t\n,", "="},
    {"vrms-hosts", "", " ", NULL},
};

static json_t *split(const struct list *list, const char *value)
{
	char *copy VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(value);
	char *rest = copy;
	json_t *hosts = json_object();

	for (const char *entry; (entry = strsep(&rest, list->between)) != NULL;) {
		size_t length = strcspn(entry, list->behind ?: "");

		/* A backslash escapes a blank in a plug's name, and what follows is no entry. */
		while (rest != NULL && rest > entry + 1 && rest[-2] == '\\') {
			rest[-1] = value[rest - 1 - copy];
			strsep(&rest, list->between);
		}
		if (length > 0 && (list->behind == NULL || entry[length] != '\0')) {
			json_object_setn_new(hosts, entry, length, json_string(entry));
		}
	}
	return hosts;
}

static json_t *in_nvpair(const xmlNode *pair)
{
	const char *agent = vrms_xml_get(pair->parent->parent, "type") ?: "";

	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++) {
		if (vrms_xml_has(pair, "name", lists[i].name) &&
		    fnmatch(lists[i].agents, agent, FNM_EXTMATCH) == 0) {
			return split(&lists[i], vrms_xml_get(pair, "value") ?: "");
		}
	}
	return NULL;
}

json_t *vrms_mentions_in(const xmlNode *element)
{
	const char *host = NULL;

	if (vrms_xml_is_named(element, "nvpair")) {
		return in_nvpair(element);
	}
	if (vrms_xml_is_named(element, "fencing-level")) {
		host = vrms_xml_get(element, "target");
	} else if (vrms_xml_is_named(element, "rsc_location")) {
		host = vrms_xml_get(element, "node");
	} else if (vrms_xml_has(element, "attribute", "#uname") &&
		   (vrms_xml_has(element, "operation", "eq") ||
		    vrms_xml_has(element, "operation", "ne")) &&
		   vrms_xml_has(element, "value-source", "literal") ==
		       (vrms_xml_get(element, "value-source") != NULL)) {
		host = vrms_xml_get(element, "value");
	}
	return host != NULL ? json_pack("{ss}", host, host) : NULL;
}
