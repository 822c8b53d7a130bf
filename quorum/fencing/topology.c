/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/topology.h"

#include <errno.h>
#include <regex.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/parse.h"
#include "common/xml.h"
#include "pacemaker/cib_versions.h"
#include "quorum/core/race.h"

enum {
	ORDER_SPARE_MS = 5000,
	TIMEOUT_SPARE_MS = 10000,
	WAIT_MS_MIN = 1000,
};

struct look {
	const struct vrms_cib *cib;
	const char *node;
	const char *agent;
};

/* ---- whom a level is for */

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

/* The fencer knows only the permanent attributes, without rules (its node_has_attr()). */
static bool has_attribute(const xmlNode *node, const char *name, const char *value)
{
	for (const xmlNode *at = node; at != NULL; at = vrms_xml_walk(node, at)) {
		if (vrms_xml_is_named(at->parent, "instance_attributes") &&
		    vrms_xml_has(at, "name", name) && vrms_xml_has(at, "value", value)) {
			return true;
		}
	}
	return false;
}

/* The schema allows other levels, but the fencer ignores them (fenced_register_level()). */
static bool has_usual_index(const xmlNode *level)
{
	int64_t index;

	return vrms_int_parse(vrms_xml_get(level, "index") ?: "", 1, VRMS_TOPOLOGY_LEVELS_MAX,
			      &index, NULL) == 0;
}

static bool is_for_node(const struct look *look, const xmlNode *level)
{
	const char *name = vrms_xml_get(level, "target");
	const char *pattern = vrms_xml_get(level, "target-pattern");
	const char *attribute = vrms_xml_get(level, "target-attribute");
	int node = vrms_cib_find_node(look->cib, look->node);

	if (name != NULL) {
		return strcasecmp(name, look->node) == 0;
	}
	if (pattern != NULL) {
		return fits(pattern, look->node);
	}
	return node >= 0 && has_attribute(vrms_cib_node(look->cib, node)->element, attribute,
					  vrms_xml_get(level, "target-value"));
}

/* ---- what is in it */

static bool is_opinion(const struct look *look, const char *id, size_t length)
{
	char *device VRMS_CLEANUP(vrms_freep) = strndup(id, length);
	int found = vrms_cib_find_resource(look->cib, device);
	const char *type = found < 0 ? NULL : vrms_cib_resource(look->cib, found)->type;

	return type != NULL && strcmp(type, look->agent) == 0;
}

/* Counts a level's devices, those that are no fence apart. */
static void count(const struct look *look, const xmlNode *level, int *ret_opinions, int *ret_fences)
{
	static const char between[] = ", \t\n";
	const char *at = vrms_xml_get(level, "devices");

	*ret_opinions = 0;
	*ret_fences = 0;
	for (at = at == NULL ? "" : at; *(at += strspn(at, between)) != '\0';) {
		size_t length = strcspn(at, between);

		*(is_opinion(look, at, length) ? ret_opinions : ret_fences) += 1;
		at += length;
	}
}

static int check_levels(const struct look *look, struct vrms_error *error)
{
	bool is_asked = false;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(look->cib, "fencing-topology"), "fencing-level") {
		int opinions, fences;

		if (!has_usual_index(at) || !is_for_node(look, at)) {
			continue;
		}
		count(look, at, &opinions, &fences);
		if (opinions > 0 && fences == 0) {
			return vrms_error_set(error, -EPERM,
					      "fencing level %s of \"%s\" has nothing behind "
					      "\"%s\": it would not be fenced",
					      vrms_xml_get(at, "index"), look->node,
					      vrms_xml_get(at, "devices"));
		}
		is_asked = is_asked || opinions > 0;
	}
	return is_asked ? 0
			: vrms_error_set(error, -ENOENT,
					 "no fencing level of \"%s\" has a device of type %s: "
					 "alone it would not be fenced",
					 look->node, look->agent);
}

int vrms_topology_check_cib(const struct vrms_cib *cib, const char *node, const char *agent,
			    struct vrms_error *error)
{
	const struct look look = {.cib = cib, .node = node, .agent = agent};

	return check_levels(&look, error);
}

/* ---- levels and their times */

static void add_devices(const struct vrms_cib *cib, const xmlNode *element,
			struct vrms_topology_level *level)
{
	char *names VRMS_CLEANUP(vrms_freep) = strdup(vrms_xml_get(element, "devices") ?: "");

	for (char *rest = names; rest != NULL && level->device_count < VRMS_TOPOLOGY_DEVICES_MAX;) {
		const char *name = strsep(&rest, ", \t\n");
		int device = vrms_cib_find_resource(cib, name);

		if (device >= 0) {
			const char *type = vrms_cib_resource(cib, device)->type ?: "";

			level->asks_first |= level->device_count == 0 && !level->has_watchdog &&
					     level->unknown[0] == '\0' &&
					     strcmp(type, "fence_vrms_verdict") == 0;
			level->devices[level->device_count++] = device;
		} else if (strcmp(name, "watchdog") == 0) {
			level->has_watchdog = true;
		} else if (level->unknown[0] == '\0') {
			snprintf(level->unknown, sizeof(level->unknown), "%s", name);
		}
	}
}

bool vrms_topology_next_level(const struct vrms_cib *cib, const char *node, const xmlNode **cursor,
			      struct vrms_topology_level *ret_level)
{
	const struct look look = {.cib = cib, .node = node};
	const xmlNode *at =
	    *cursor != NULL
		? vrms_xml_next(*cursor, "fencing-level")
		: vrms_xml_child(vrms_cib_section(cib, "fencing-topology"), "fencing-level");

	while (at != NULL && !is_for_node(&look, at)) {
		at = vrms_xml_next(at, "fencing-level");
	}
	if (at == NULL) {
		return false;
	}
	*cursor = at;
	*ret_level = (struct vrms_topology_level){
	    .index = vrms_xml_get(at, "index") ?: "?",
	    .element = at,
	    .has_usual_index = has_usual_index(at),
	};
	add_devices(cib, at, ret_level);
	return true;
}

static bool is_same_level(const xmlNode *one, const xmlNode *other)
{
	static const char *const keys[] = {"index", "target", "target-pattern", "target-attribute",
					   "target-value"};

	for (size_t i = 0; i < VRMS_COUNT_OF(keys); i++) {
		if (strcmp(vrms_xml_get(one, keys[i]) ?: "", vrms_xml_get(other, keys[i]) ?: "") !=
		    0) {
			return false;
		}
	}
	return true;
}

static int collect_levels(const struct vrms_cib *cib, const char *node, bool by_name,
			  struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX])
{
	struct vrms_topology_level level;
	const xmlNode *cursor = NULL;
	int found = 0;

	while (vrms_topology_next_level(cib, node, &cursor, &level)) {
		int same = 0;

		if (!level.has_usual_index || (vrms_xml_get(cursor, "target") != NULL) != by_name) {
			continue;
		}
		while (same < found && !is_same_level(levels[same].element, cursor)) {
			same++;
		}
		if (same < found) {
			add_devices(cib, cursor, &levels[same]);
		} else if (found < VRMS_TOPOLOGY_LEVELS_MAX) {
			levels[found++] = level;
		}
	}
	return found;
}

int vrms_topology_levels(const struct vrms_cib *cib, const char *node,
			 struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX])
{
	int found = collect_levels(cib, node, true, levels);

	return found > 0 ? found : collect_levels(cib, node, false, levels);
}

int64_t vrms_topology_ms(const char *text, int64_t fallback_ms)
{
	int64_t ms;

	return text != NULL && vrms_duration_parse(text, &ms, NULL) == 0 ? MIN(ms, INT32_MAX)
									 : fallback_ms;
}

static int64_t read_without_unit(const char *text, int64_t fallback_ms)
{
	long seconds = text == NULL ? 0 : strtol(text, NULL, 10);

	return text == NULL ? fallback_ms : MAX(0, MIN(seconds, INT32_MAX / 1000)) * 1000;
}

vrms_topology_read_ms *vrms_topology_timeout_reader(const struct vrms_cib *cib)
{
	return vrms_cib_is_older_than(cib, "2.1.8") ? read_without_unit : vrms_topology_ms;
}

/* Reads "5s", or the longest delay of a map such as "node1:0s;node2:5s". */
static int64_t read_delay(const char *text, int64_t fallback_ms)
{
	char *map VRMS_CLEANUP(vrms_freep) = text == NULL ? NULL : strdup(text);
	int64_t longest_ms = fallback_ms;

	for (char *rest = map; rest != NULL;) {
		const char *entry = strsep(&rest, "; \t"), *colon = strchr(entry, ':');
		int64_t ms = vrms_topology_ms(colon == NULL ? entry : colon + 1, 0);

		longest_ms = MAX(longest_ms, ms);
	}
	return longest_ms;
}

struct range {
	int64_t shortest_ms, longest_ms;
};

/* Each member's fencer evaluates the rules of a device's parameters for its own host. */
static struct range param_range(const struct vrms_cib *cib, int device, const char *name,
				vrms_topology_read_ms *read, int64_t fallback_ms)
{
	struct range range = {INT32_MAX, 0};

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_MEMBER) {
			int64_t ms = read(vrms_cib_param(cib, device, node, name), fallback_ms);

			range =
			    (struct range){MIN(range.shortest_ms, ms), MAX(range.longest_ms, ms)};
		}
	}
	return range;
}

int64_t vrms_topology_delay_ms(const struct vrms_cib *cib, int device)
{
	struct range base = param_range(cib, device, "pcmk_delay_base", read_delay, 0);
	struct range random = param_range(cib, device, "pcmk_delay_max", vrms_topology_ms, 0);

	return MAX(base.longest_ms, random.longest_ms);
}

static struct range off_range(const struct vrms_cib *cib, int device)
{
	return param_range(cib, device, "pcmk_off_timeout", vrms_topology_timeout_reader(cib),
			   vrms_topology_ms(vrms_cib_property(cib, "stonith-timeout"),
					    VRMS_TOPOLOGY_TIMEOUT_MS));
}

static int64_t level_ms(const struct vrms_cib *cib, const struct vrms_topology_level *level)
{
	int64_t sum_ms = 0;

	for (int i = level->asks_first ? 1 : 0; i < level->device_count; i++) {
		sum_ms += off_range(cib, level->devices[i]).longest_ms +
			  vrms_topology_delay_ms(cib, level->devices[i]);
	}
	return sum_ms;
}

struct vrms_topology_times vrms_topology_times(const struct vrms_cib *cib)
{
	int64_t order_ms = 0, grace_ms = 0, timeout_ms = INT32_MAX;

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
		const struct vrms_cib_node *host = vrms_cib_node(cib, node);
		int found = host->kind != VRMS_CIB_NODE_MEMBER
				? 0
				: vrms_topology_levels(cib, host->name, levels);
		int64_t sum_ms = ORDER_SPARE_MS;

		for (int i = 0; i < found; i++) {
			int first = levels[i].devices[0];

			sum_ms += level_ms(cib, &levels[i]);
			if (levels[i].asks_first) {
				struct range grace =
				    param_range(cib, first, "grace", vrms_topology_ms,
						VRMS_TOPOLOGY_GRACE_MS);
				struct range off = off_range(cib, first);

				grace_ms = MAX(grace_ms, grace.longest_ms);
				timeout_ms = MIN(timeout_ms, off.shortest_ms);
			}
		}
		order_ms = MAX(order_ms, sum_ms);
	}
	int64_t room_ms = (timeout_ms - grace_ms - TIMEOUT_SPARE_MS) / VRMS_RACE_WAITS;

	return (struct vrms_topology_times){
	    .order_ms = order_ms,
	    .wait_ms = MIN(order_ms, MAX(room_ms, WAIT_MS_MIN)),
	    .timeout_ms = VRMS_RACE_WAITS * order_ms + grace_ms + TIMEOUT_SPARE_MS,
	};
}

bool vrms_topology_reboots(const struct vrms_cib *cib)
{
	const char *action = vrms_cib_property(cib, "stonith-action") ?: "reboot";

	return strcasecmp(action, "off") != 0 && strcasecmp(action, "poweroff") != 0;
}
