/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/partition.h"

#include <errno.h>
#include <string.h>

#include "common/alloc.h"
#include "lab/node/setup.h"

struct vrms_format vrms_lab_port(int index, int network)
{
	return vrms_format("n%d-%d", index + 1, network);
}

static uint32_t all_nodes(int node_count)
{
	return node_count >= 32 ? UINT32_MAX : (UINT32_C(1) << node_count) - 1;
}

/* One group: names separated by commas or blanks. */
static int parse_group(char *text, int node_count, uint32_t *seen_bits, uint32_t *ret_bits,
		       struct vrms_error *error)
{
	char *rest = NULL;
	uint32_t bits = 0;

	for (char *name = strtok_r(text, ", \t\n", &rest); name != NULL;
	     name = strtok_r(NULL, ", \t\n", &rest)) {
		int index = 0;
		int rc = vrms_lab_node_name_parse(VRMS_LAB_PREFIX, name, node_count, &index, error);
		if (rc < 0) {
			return rc;
		}
		if ((*seen_bits >> index & 1) != 0) {
			return vrms_error_set(error, -EINVAL, "\"%s\" is named twice", name);
		}
		*seen_bits |= UINT32_C(1) << index;
		bits |= UINT32_C(1) << index;
	}
	if (bits == 0) {
		return vrms_error_set(error, -EINVAL, "a group without nodes");
	}
	*ret_bits = bits;
	return 0;
}

int vrms_lab_partition_parse(const char *spec, int node_count, int network,
			     struct vrms_lab_partition *ret_partition, struct vrms_error *error)
{
	struct vrms_lab_partition partition = {.network = network};
	char *copy VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(spec);
	uint32_t seen_bits = 0;
	char *rest = copy;

	if (network < -1 || network >= VRMS_LAB_NETWORKS) {
		return vrms_error_set(error, -ERANGE, "no network %d: there are 0 and 1", network);
	}
	for (char *group = strsep(&rest, "/"); group != NULL; group = strsep(&rest, "/")) {
		uint32_t bits = 0;
		int rc = parse_group(group, node_count, &seen_bits, &bits, error);
		if (rc < 0) {
			return vrms_error_wrap(error, rc, "partition \"%.200s\"", spec);
		}
		partition.groups[partition.group_count++] = bits;
	}
	if (seen_bits != all_nodes(node_count)) {
		partition.groups[partition.group_count++] = all_nodes(node_count) & ~seen_bits;
	}
	if (partition.group_count < 2) {
		return vrms_error_set(error, -EINVAL,
				      "partition \"%.200s\": all nodes are in one group", spec);
	}
	*ret_partition = partition;
	return 0;
}

/* Writes the names of a group's nodes (its ports when network >= 0), separated by commas. */
static void print_group(char **text, uint32_t bits, int network)
{
	const char *separator = "";

	for (int i = 0; i < VRMS_LAB_NODES_MAX; i++) {
		char name[VRMS_LAB_NODE_NAME_SIZE];

		if ((bits >> i & 1) == 0) {
			continue;
		}
		if (network < 0) {
			vrms_lab_node_name_print(VRMS_LAB_PREFIX, i, name);
			vrms_xappendf(text, "%s%s", separator, name);
		} else {
			vrms_xappendf(text, "%s\"%s\"", separator, vrms_lab_port(i, network).text);
		}
		separator = ",";
	}
}

char *vrms_lab_partition_print(const struct vrms_lab_partition *partition)
{
	char *text = vrms_xstrdup("");

	for (int i = 0; i < partition->group_count; i++) {
		vrms_xappendf(&text, "%s", i > 0 ? " / " : "");
		print_group(&text, partition->groups[i], -1);
	}
	return text;
}

/* What enters at a port of one group leaves at no port of any other. */
static void print_drops(char **text, const struct vrms_lab_partition *partition, int network)
{
	for (int from = 0; from < partition->group_count; from++) {
		for (int to = 0; to < partition->group_count; to++) {
			if (from == to) {
				continue;
			}
			vrms_xappendf(text, "iifname {");
			print_group(text, partition->groups[from], network);
			vrms_xappendf(text, "} oifname {");
			print_group(text, partition->groups[to], network);
			vrms_xappendf(text, "} drop\n");
		}
	}
}

char *vrms_lab_partition_rules(const struct vrms_lab_partition *partition)
{
	/* Declared first so that the delete never fails; one transaction, so no packet slips
	 * through between two partitions. */
	char *text = vrms_xstrdup("table bridge lab\ndelete table bridge lab\n"
				  "table bridge lab {\nchain forward {\n"
				  "type filter hook forward priority 0; policy accept;\n");

	for (int network = 0; network < VRMS_LAB_NETWORKS; network++) {
		if (partition->network < 0 || partition->network == network) {
			print_drops(&text, partition, network);
		}
	}
	vrms_xappendf(&text, "}\n}\n");
	return text;
}
