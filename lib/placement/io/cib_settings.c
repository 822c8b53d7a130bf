/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/cib_settings.h"

#include <strings.h>

#include "common/format.h"
#include "pacemaker/cib_allowed.h"

#define PROPERTIES     "cib-bootstrap-options"
#define OLD_PROPERTIES VRMS_CIB_LIST_PREFIX "properties"
#define STRATEGY       "placement-strategy"
#define STRATEGY_ID    VRMS_CIB_LIST_PREFIX "strategy"
#define FORMER         "vrms-former-strategy"

#define DEFAULTS         "rsc-options" /* "crm configure rsc_defaults" writes into this set. */
#define OLD_DEFAULTS     VRMS_CIB_LIST_PREFIX "defaults"
#define STICKINESS       "resource-stickiness"
#define STICKINESS_ID    OLD_DEFAULTS "-" STICKINESS
#define STICKINESS_VALUE "1000"

/* Removes an nvpair, and its set with the last one. */
static void remove_pair(struct vrms_cib_edit *edit, xmlNode *pair)
{
	vrms_xml_remove(xmlChildElementCount(pair->parent) == 1 ? pair->parent : pair);
	edit->changed = true;
}

/* ---- placement-strategy */

/* Pacemaker prefers cib-bootstrap-options to all other sets (sort_pairs() in 2.1.5). */
static xmlNode *find_property(const struct vrms_cib_edit *edit, const char *name)
{
	xmlNode *config = vrms_xml_child(edit->configuration, "crm_config");
	const xmlNode *first = vrms_xml_find(config, "cluster_property_set", "id", PROPERTIES);

	return vrms_cib_nvpair(first, name)
		   ?: vrms_cib_edit_find_pair(config, "cluster_property_set", name);
}

static void save_strategy(struct vrms_cib_edit *edit, const char *value)
{
	vrms_cib_edit_property(edit, VRMS_CIB_LIST_PREFIX "former", NULL, FORMER, value);
}

/* The old set has the strategy in force if no other set has one, and otherwise the former one. */
static void convert_strategy(struct vrms_cib_edit *edit)
{
	const xmlNode *set = vrms_xml_find(vrms_xml_child(edit->configuration, "crm_config"),
					   "cluster_property_set", "id", OLD_PROPERTIES);
	xmlNode *old = vrms_cib_nvpair(set, STRATEGY);

	if (old == NULL) {
		return;
	}
	const struct vrms_format value = vrms_format("%s", vrms_xml_get(old, "value") ?: "default");

	remove_pair(edit, old);
	if (find_property(edit, STRATEGY) == NULL) {
		vrms_cib_edit_property(edit, PROPERTIES, STRATEGY_ID, STRATEGY, value.text);
	} else {
		save_strategy(edit, value.text);
	}
}

void vrms_cib_write_strategy(struct vrms_cib_edit *edit)
{
	convert_strategy(edit);
	xmlNode *pair = find_property(edit, STRATEGY);
	const char *value = vrms_xml_get(pair, "value") ?: "default";

	if (pair == NULL) {
		save_strategy(edit, NULL);
		vrms_cib_edit_property(edit, PROPERTIES, STRATEGY_ID, STRATEGY, "utilization");
	} else if (strcasecmp(value, "default") == 0) {
		save_strategy(edit, value);
		edit->changed |= vrms_cib_set_nvpair(pair->parent, NULL, STRATEGY, "utilization");
	}
}

void vrms_cib_clear_strategy(struct vrms_cib_edit *edit)
{
	convert_strategy(edit);
	xmlNode *pair = find_property(edit, STRATEGY);
	const char *former = vrms_xml_get(find_property(edit, FORMER), "value");
	bool is_unchanged = vrms_xml_has(pair, "value", "utilization");

	if (is_unchanged && former != NULL) {
		vrms_xml_set(pair, "value", former);
	} else if (is_unchanged && vrms_xml_has(pair, "id", STRATEGY_ID)) {
		remove_pair(edit, pair);
	}
	save_strategy(edit, NULL);
}

/* ---- resource-stickiness */

/* Returns a set of defaults that applies to all resources.  It adds one only if there is none,
 * because "pcs resource defaults update" refuses to choose among several. */
static xmlNode *need_defaults(xmlNode *section)
{
	const char *free_id = DEFAULTS;
	xmlNode *found = NULL;

	VRMS_XML_FOR_EACH (set, section, "meta_attributes") {
		bool is_usual = vrms_xml_has(set, "id", DEFAULTS);

		if (vrms_xml_child(set, "rule") != NULL || vrms_xml_get(set, "id") == NULL) {
			free_id = is_usual ? OLD_DEFAULTS : free_id;
		} else if (found == NULL || is_usual) {
			found = set;
		}
	}
	return found ?: vrms_xml_add(section, "meta_attributes", "id", free_id, NULL);
}

void vrms_cib_write_stickiness(struct vrms_cib_edit *edit)
{
	xmlNode *section = vrms_cib_edit_section(edit, "rsc_defaults", NULL);
	xmlNode *old = vrms_xml_find(section, "meta_attributes", "id", OLD_DEFAULTS);

	if (old != NULL && vrms_xml_find(section, "meta_attributes", "id", DEFAULTS) == NULL) {
		vrms_xml_set(old, "id", DEFAULTS);
		edit->changed = true;
	}
	if (vrms_cib_edit_find_pair(section, "meta_attributes", STICKINESS) == NULL) {
		edit->changed |= vrms_cib_set_nvpair(need_defaults(section), STICKINESS_ID,
						     STICKINESS, STICKINESS_VALUE);
	}
}

void vrms_cib_clear_stickiness(struct vrms_cib_edit *edit)
{
	VRMS_XML_FOR_EACH (set, vrms_xml_child(edit->configuration, "rsc_defaults"), NULL) {
		xmlNode *pair = vrms_xml_find(set, "nvpair", "id", STICKINESS_ID);

		if (vrms_xml_has(pair, "value", STICKINESS_VALUE)) {
			remove_pair(edit, pair);
		}
	}
}
