/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints a list of changes as commands for crmsh 4 and pcs 0.11. */
#include <string.h>

#include "cli/domain/delta.h"
#include "common/format.h"

/* In these templates %r stands for the resource, %n for the name, %v for the value, %u for the end
 * date, %i for an operation's interval, and %o for a rule that matches all nodes but those in the
 * name. */
#define CRM_LOCATION(prefix) "crm configure location " prefix "%r %r "
#define PCS_RULE(prefix)     "pcs constraint location %r rule constraint-id=" prefix "%r "
#define DROP(prefix)         "crm configure delete " prefix "%r", "pcs constraint delete " prefix "%r"

static const char *const lines[][2] = {
    [VRMS_DELTA_CREATE] = {"crm configure primitive %r ocf:vrms:VirtualMachine",
			   "pcs resource create --no-default-ops %r ocf:vrms:VirtualMachine"},
    [VRMS_DELTA_PARAM] = {"crm resource param %r set %n %v", "pcs resource update %r %n=%v"},
    [VRMS_DELTA_TIMEOUT] =
	{"crm configure set %r.%n.timeout %v # without that op: crm configure edit %r",
	 "pcs resource update %r op %n interval=%i timeout=%v"},
    [VRMS_DELTA_META] = {"crm resource meta %r set %n %v", "pcs resource meta %r %n=%v"},
    [VRMS_DELTA_SIZE] = {"crm resource utilization %r set %n %v",
			 "pcs resource utilization %r %n=%v"},
    [VRMS_DELTA_DELETE] = {"crm configure delete %r", "pcs resource delete %r"},
    [VRMS_DELTA_HOLD] = {"crm resource meta %r set maintenance true",
			 "pcs resource meta %r maintenance=true"},
    [VRMS_DELTA_UNHOLD] = {"crm resource meta %r delete maintenance",
			   "pcs resource meta %r maintenance="},
    [VRMS_DELTA_OFF] = {CRM_LOCATION(VRMS_CIB_OFF_PREFIX) "rule -inf: date lt %u",
			PCS_RULE(VRMS_CIB_OFF_PREFIX) "score=-INFINITY date lt %u"},
    [VRMS_DELTA_UNOFF] = {DROP(VRMS_CIB_OFF_PREFIX)},
    [VRMS_DELTA_MOVE] =
	{CRM_LOCATION(VRMS_CIB_MOVE_PREFIX) "rule inf: '#uname' eq %n and date lt %u",
	 PCS_RULE(VRMS_CIB_MOVE_PREFIX) "score=INFINITY '#uname' eq %n and date lt %u"},
    [VRMS_DELTA_UNMOVE] = {DROP(VRMS_CIB_MOVE_PREFIX)},
    [VRMS_DELTA_ONLY] = {CRM_LOCATION(VRMS_DELTA_ONLY_PREFIX) "rule -inf: %o",
			 PCS_RULE(VRMS_DELTA_ONLY_PREFIX) "score=-INFINITY %o"},
    [VRMS_DELTA_PREFER] = {CRM_LOCATION(VRMS_DELTA_PREFER_PREFIX) "%v: %n",
			   "pcs constraint location add " VRMS_DELTA_PREFER_PREFIX "%r %r %n %v"},
    [VRMS_DELTA_UNPREFER] = {DROP(VRMS_DELTA_PREFER_PREFIX)},
    [VRMS_DELTA_WITH] = {"crm configure colocation " VRMS_DELTA_WITH_PREFIX "%r--%n %v: %r %n",
			 "pcs -- constraint colocation add %r with %n %v id=" VRMS_DELTA_WITH_PREFIX
			 "%r--%n"},
    [VRMS_DELTA_AFTER] = {"crm configure order %v Optional: %n %r",
			  "pcs constraint order %n then %r kind=Optional id=%v"},
    [VRMS_DELTA_UNCONSTRAIN] = {"crm configure delete %v", "pcs constraint delete %v"},
    [VRMS_DELTA_UNPARAM] = {"crm resource param %r delete %n", "pcs resource update %r %n="},
    [VRMS_DELTA_RENAME] = {"crm configure rename %r %n", "crm configure rename %r %n # not in pcs"},
    [VRMS_DELTA_UNMETA] = {"crm resource meta %r delete %n", "pcs resource meta %r %n="},
};

static const char *const any_node[2] = {
    CRM_LOCATION(VRMS_DELTA_ANY_PREFIX) "rule %v: defined '#uname'",
    PCS_RULE(VRMS_DELTA_ANY_PREFIX) "score=%v defined '#uname'",
};

/* In the command that creates a resource, these words precede the first row of each kind. */
static const char *const headings[][2] = {
    [VRMS_DELTA_PARAM] = {" params", ""},
    [VRMS_DELTA_TIMEOUT] = {"", ""},
    [VRMS_DELTA_META] = {" meta", " meta"},
    [VRMS_DELTA_SIZE] = {" utilization", "\npcs resource utilization %r"},
};

static void print_others(const char *nodes, FILE *out)
{
	for (const char *at = nodes; *at != '\0'; at += strspn(at, ",")) {
		char node[256];

		snprintf(node, sizeof(node), "%.*s", (int)strcspn(at, ","), at);
		fprintf(out, "%s'#uname' ne ", at == nodes ? "" : " and ");
		vrms_shell_print(node, out);
		at += strcspn(at, ",");
	}
}

static void fill(const char *form, const struct vrms_delta *delta, FILE *out)
{
	for (; *form != '\0'; form++) {
		switch (*form == '%' ? *++form : '\0') {
		case 'r':
			vrms_shell_print(delta->resource, out);
			break;
		case 'n':
			vrms_shell_print(delta->name, out);
			break;
		case 'v':
			vrms_shell_print(delta->value, out);
			break;
		case 'u':
			vrms_shell_print(delta->until, out);
			break;
		case 'i':
			fputs(strcmp(delta->name, "monitor") == 0 ? VRMS_DELTA_MONITOR_INTERVAL
								  : "0s",
			      out);
			break;
		case 'o':
			print_others(delta->name, out);
			break;
		default:
			fputc(*form, out);
		}
	}
}

void vrms_deltas_print(const struct vrms_deltas *deltas, bool for_pcs, FILE *out)
{
	for (size_t i = 0; i < deltas->count;) {
		const struct vrms_delta *first = &deltas->rows[i++];
		bool is_any = first->kind == VRMS_DELTA_PREFER && first->name == NULL;

		if (first->kind == VRMS_DELTA_VERSION) {
			continue;
		}
		fill((is_any ? any_node : lines[first->kind])[for_pcs], first, out);
		for (; first->kind == VRMS_DELTA_CREATE && i < deltas->count; i++) {
			const struct vrms_delta *part = &deltas->rows[i];

			if (part->kind < VRMS_DELTA_PARAM || part->kind > VRMS_DELTA_SIZE) {
				break;
			}
			if (part->kind != part[-1].kind) {
				fill(headings[part->kind][for_pcs], part, out);
			}
			fill(part->kind == VRMS_DELTA_TIMEOUT ? " op %n interval=%i timeout=%v"
							      : " %n=%v",
			     part, out);
		}
		fputc('\n', out);
	}
}
