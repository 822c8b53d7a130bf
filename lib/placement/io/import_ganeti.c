/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ganeti's text format, as htools(1) documents it for its text backend.
 *
 * Sections end at an empty line: groups, nodes, instances, cluster tags, policies;
 * fields are separated by '|'.  What becomes what:
 *   node       memory and cpu; capacity is the total, "other" what is used by neither
 *              the instances here nor counted as free; offline Y: failed
 *   group      domain "group"; node tags under an htools:nlocation:X: domain X
 *   instance   disk template drbd: may run on its two nodes; plain, file: stays where it is;
 *              others (shared, ext, rbd, diskless ...): anywhere in the group
 *   tags       htools:iextags:X: instances with the same tag X:... are kept apart where possible;
 *              htools:desiredlocation:X: prefer nodes with the instance's tag X:...
 *   policy     the first vcpu ratio is the overcommit of cpu
 */
#include <stdio.h>
#include <string.h>

#include "common/parse.h"
#include "placement/io/ganeti.h"
#include "common/word_list.h"

enum { DIM_MEMORY = 0, DIM_CPU = 1 };
enum section { GROUPS, NODES, INSTANCES, TAGS, POLICIES };

/* The ratio of virtual to physical cpus that htools assumes where no policy says one. */
enum { DEFAULT_VCPU_PERMILLE = 4000 };

static void split(struct vrms_ganeti *reader, char *line)
{
	char *rest = line, *part;

	reader->field_count = 0;
	while (reader->field_count < VRMS_GANETI_FIELDS && (part = strsep(&rest, "|")) != NULL) {
		reader->field[reader->field_count++] = part;
	}
}

static int number(const struct vrms_ganeti *reader, int field, const char *what, int64_t *ret,
		  struct vrms_error *error)
{
	int rc = vrms_int_parse(reader->field[field], 0, VRMS_AMOUNT_MAX, ret, error);

	if (rc < 0) {
		vrms_error_wrap(error, rc, "'%s': %s", reader->field[0], what);
		return vrms_draft_fail(reader->draft, reader->line, rc, error);
	}
	return 0;
}

static int read_group(struct vrms_ganeti *reader, struct vrms_error *error)
{
	(void)error;
	*VRMS_APPEND(reader->group, reader->group_count) =
	    (struct vrms_ganeti_group){reader->field[0], reader->field[1]};
	return 0;
}

static const char *find_group(const struct vrms_ganeti *reader, const char *uuid)
{
	for (int i = 0; i < reader->group_count; i++) {
		if (strcmp(reader->group[i].uuid, uuid) == 0) {
			return reader->group[i].name;
		}
	}
	return NULL;
}

/* The amounts of a node line; memory that nobody accounts for is filled in after the instances. */
static int read_node(struct vrms_ganeti *reader, struct vrms_error *error)
{
	struct vrms_draft *draft = reader->draft;
	struct vrms_draft_node *node;
	int64_t total, own, left, cpus, own_cpus = 0;
	const char *group;
	int rc;

	/* A '?' stands for what an offline node could not tell. */
	for (int i = 1; i <= 6; i++) {
		if (strcmp(reader->field[i], "?") == 0) {
			reader->field[i][0] = '0';
		}
	}
	if ((rc = number(reader, 1, "total memory", &total, error)) < 0 ||
	    (rc = number(reader, 2, "memory of the node", &own, error)) < 0 ||
	    (rc = number(reader, 3, "free memory", &left, error)) < 0 ||
	    (rc = number(reader, 6, "cpus", &cpus, error)) < 0 ||
	    (reader->field_count > 13 && reader->field[13][0] != '\0' &&
	     (rc = number(reader, 13, "cpus of the node", &own_cpus, error)) < 0)) {
		return rc;
	}
	group = find_group(reader, reader->field[8]);
	if (group == NULL) {
		return vrms_draft_invalid(reader->draft, reader->line, error,
					  "node '%s': unknown group '%s'", reader->field[0],
					  reader->field[8]);
	}
	node = VRMS_APPEND(draft->node, draft->node_count);
	node->name = reader->field[0];
	node->tags = reader->field_count > 10 ? reader->field[10] : "";
	node->line = reader->line;
	node->state = reader->field[7][0] == 'Y' ? VRMS_NODE_OFFLINE : VRMS_NODE_ONLINE;
	node->capacity[DIM_MEMORY] = total;
	/* Used by somebody; the instances' share is taken off as they are read. */
	node->other[DIM_MEMORY] = node->state == VRMS_NODE_OFFLINE ? own : total - left;
	node->capacity[DIM_CPU] = cpus;
	node->other[DIM_CPU] = own_cpus;
	vrms_draft_add_domain(node, "group", group);
	return 0;
}

/* Where the instance's disks allow it to run: its two nodes, or those of its group. */
static void add_disk_rule(const struct vrms_ganeti *reader, const struct vrms_draft_node *home)
{
	struct vrms_draft *draft = reader->draft;
	const char *secondary = reader->field[7];
	bool is_drbd = strcmp(reader->field[8], "drbd") == 0;
	struct vrms_draft_rule *rule =
	    vrms_draft_add_rule(draft, is_drbd ? "drbd disks" : "node group", reader->line,
				VRMS_RULE_ALLOW);

	vrms_draft_list_add(&rule->vms, reader->field[0]);
	if (is_drbd) {
		vrms_draft_list_add(&rule->nodes, home->name);
		if (secondary[0] != '\0') {
			vrms_draft_list_add(&rule->nodes, secondary);
		}
		return;
	}
	for (int n = 0; n < draft->node_count; n++) {
		if (strcmp(draft->node[n].value[0], home->value[0]) == 0) {
			vrms_draft_list_add(&rule->nodes, draft->node[n].name);
		}
	}
}

static int check_home(const struct vrms_ganeti *reader, const char *what, const char *node,
		      struct vrms_error *error)
{
	if (vrms_draft_find_node(reader->draft, node) == NULL) {
		return vrms_draft_invalid(reader->draft, reader->line, error,
					  "vm '%s': unknown %s node '%s'", reader->field[0], what,
					  node);
	}
	return 0;
}

static void add_instance(const struct vrms_ganeti *reader, int64_t memory, int64_t cpus)
{
	static const char *const local_disks[] = {"plain", "file"};
	struct vrms_draft *draft = reader->draft;
	struct vrms_draft_vm *vm = VRMS_APPEND(draft->vm, draft->vm_count);
	struct vrms_draft_node *home = vrms_draft_find_node(reader->draft, reader->field[6]);

	vm->name = reader->field[0];
	vm->tags = reader->field_count > 9 ? reader->field[9] : "";
	vm->host = home->name;
	vm->line = reader->line;
	vm->spec.demand[DIM_MEMORY] = memory;
	vm->spec.demand[DIM_CPU] = cpus;
	vm->spec.pinned = VRMS_WORD_LIST_HAS(local_disks, reader->field[8]);
	if (home->state != VRMS_NODE_OFFLINE) {
		home->other[DIM_MEMORY] -= memory;
	}
	if (!vm->spec.pinned) {
		add_disk_rule(reader, home);
	}
}

static int read_instance(struct vrms_ganeti *reader, struct vrms_error *error)
{
	static const char *const down[] = {"ADMIN_down", "ADMIN_offline", "USER_down"};
	int64_t memory, cpus;
	int rc;

	if ((rc = number(reader, 1, "memory", &memory, error)) < 0 ||
	    (rc = number(reader, 3, "vcpus", &cpus, error)) < 0 ||
	    (rc = check_home(reader, "primary", reader->field[6], error)) < 0 ||
	    (reader->field[7][0] != '\0' &&
	     (rc = check_home(reader, "secondary", reader->field[7], error)) < 0)) {
		return rc;
	}
	/* one that is down on purpose uses nothing */
	if (!VRMS_WORD_LIST_HAS(down, reader->field[4])) {
		add_instance(reader, memory, cpus);
	}
	return 0;
}

/* Whole thousandths of a ratio such as "4.0". */
static int read_policy(struct vrms_ganeti *reader, struct vrms_error *error)
{
	if (reader->ratio_known) {
		return 0;
	}
	if (!vrms_draft_parse_ratio(reader->field[4], &reader->draft->permille[DIM_CPU])) {
		return vrms_draft_invalid(reader->draft, reader->line, error,
					  "vcpu ratio '%s': must be 0.001 to 100",
					  reader->field[4]);
	}
	reader->ratio_known = true;
	return 0;
}

static const struct {
	const char *what;
	int fields_min;
	int (*read)(struct vrms_ganeti *reader, struct vrms_error *error);
} lines[] = {
    [GROUPS] = {"group", 2, read_group},
    [NODES] = {"node", 9, read_node},
    [INSTANCES] = {"instance", 9, read_instance},
    [POLICIES] = {"policy", 5, read_policy},
};

static int read_line(struct vrms_ganeti *reader, enum section section, char *line,
		     struct vrms_error *error)
{
	if (section == TAGS) {
		vrms_ganeti_read_tag(reader, line);
		return 0;
	}
	split(reader, line);
	if (reader->field_count < lines[section].fields_min) {
		return vrms_draft_invalid(reader->draft, reader->line, error,
					  "%s with %d fields: needs at least %d",
					  lines[section].what, reader->field_count,
					  lines[section].fields_min);
	}
	return lines[section].read(reader, error);
}

static int read_lines(struct vrms_ganeti *reader, char *text, struct vrms_error *error)
{
	enum section section = GROUPS;
	char *rest = text, *line;

	while ((line = strsep(&rest, "\n")) != NULL) {
		int rc;

		reader->line++;
		line[strcspn(line, "\r")] = '\0';
		if (line[0] == '\0') {
			section += section < POLICIES;
			continue;
		}
		rc = read_line(reader, section, line, error);
		if (rc < 0) {
			return rc;
		}
	}
	if (section < INSTANCES) {
		return vrms_draft_invalid(
		    reader->draft, reader->line, error,
		    "ends before its instances: cut off, or not a cluster state");
	}
	return 0;
}

/* Lines say nothing about how many follow, but the last one has an end. */
static int check_end(const struct vrms_draft *draft, const char *text, struct vrms_error *error)
{
	size_t length = strlen(text);
	int line = 1;

	if (text[length - 1] == '\n') {
		return 0;
	}
	for (const char *at = text; (at = strchr(at, '\n')) != NULL; at++) {
		line++;
	}
	return vrms_draft_invalid(draft, line, error, "cut off: the line has no end");
}

int vrms_import_ganeti(struct vrms_draft *draft, const char *text, struct vrms_error *error)
{
	struct vrms_ganeti reader = {.draft = draft};
	int rc = check_end(draft, text, error);

	if (rc < 0) {
		return rc;
	}
	vrms_draft_dim(draft, "memory", 0, NULL);
	vrms_draft_dim(draft, "cpu", 0, NULL);
	draft->permille[DIM_CPU] = DEFAULT_VCPU_PERMILLE;
	rc = read_lines(&reader, vrms_draft_keep(draft, text, strlen(text)), error);
	free(reader.group);
	if (rc < 0) {
		return rc;
	}
	vrms_ganeti_apply_tags(&reader);
	for (int n = 0; n < draft->node_count; n++) {
		int64_t *other = &draft->node[n].other[DIM_MEMORY];

		*other = *other > 0 ? *other : 0; /* ballooned guests: more is free than adds up */
	}
	return 0;
}
