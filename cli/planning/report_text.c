/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "cli/planning/report.h"
#include "common/field.h"
#include "common/format.h"
#include "common/printable.h"
#include "common/style.h"

enum {
	BAR_WIDTH = 20,
	FAILURES_SHOWN = 24, /* pairs of nodes that need more than lists, beyond single nodes */
	NAMES_SHOWN = 12,
	HOSTS_LISTED = 48, /* of more hosts, only those with something to tell get a line */
	COLUMN_MAX = 40,
	LINE_COLUMNS = 80, /* sentences and lists of names are wrapped here */
	LOAD_COLUMNS = 18, /* of "100 % host_memory" */
};

static struct vrms_printable name_of(const struct vrms_report *report, int node)
{
	return vrms_printable(node < 0 ? "-" : vrms_model_node_name(report->model, node));
}

/* Joins the nodes of a loss as "a + b". */
static struct vrms_format names_of(const struct vrms_report *report, const int *nodes, int count)
{
	struct vrms_format names = {""};

	for (int i = 0; i < count && nodes[i] >= 0; i++) {
		vrms_format_append(&names, "%s%s", i == 0 ? "" : " + ",
				   name_of(report, nodes[i]).text);
	}
	return names;
}

/* Appends a word to a line that has `column` columns, or begins a new line with it.  Returns the
 * new column. */
static int print_word(int column, const char *word)
{
	struct vrms_printable printable = vrms_printable(word);

	if (column + 1 + printable.columns > LINE_COLUMNS) {
		column = printf("\n     ") - 1;
	}
	printf(" %s", printable.text);
	return column + 1 + printable.columns;
}

/* Prints a sentence in lines that fit.  Names in it need not be printable. */
VRMS_PRINTF(2, 3) static void print_sentence(enum vrms_style style, const char *format, ...)
{
	struct vrms_format sentence;
	va_list values;
	int column = 0;

	va_start(values, format);
	vsnprintf(sentence.text, sizeof(sentence.text), format, values);
	va_end(values);
	vrms_style_begin(style, stdout);
	for (char *rest = sentence.text; rest != NULL;) {
		struct vrms_printable word = vrms_printable(strsep(&rest, " "));
		bool fits = column + 1 + word.columns <= LINE_COLUMNS;

		printf("%s%s", column == 0 ? "" : fits ? " " : "\n", word.text);
		column = word.columns + (column > 0 && fits ? column + 1 : 0);
	}
	vrms_style_end(style, stdout);
	printf("\n");
}

static const char *plural(int64_t count)
{
	return count == 1 ? "" : "s";
}

/* The widest name, for a column. */
static int widest(const struct vrms_model *model, int least)
{
	int columns = least;

	for (int i = 0; i < vrms_model_node_count(model); i++) {
		columns = MAX(columns, vrms_printable(vrms_model_node_name(model, i)).columns);
	}
	return columns < COLUMN_MAX ? columns : COLUMN_MAX;
}

/* "[########............]  41 %"; more than full ends in '!'. */
static void print_bar(double share)
{
	int filled = share < 0 ? 0 : (int)(share * BAR_WIDTH + 0.5);
	char bar[BAR_WIDTH + 1];

	for (int i = 0; i < BAR_WIDTH; i++) {
		bar[i] = i < filled ? '#' : '.';
	}
	bar[BAR_WIDTH] = '\0';
	if (share > 1.0) {
		bar[BAR_WIDTH - 1] = '!';
	}
	printf("[%s] %4.0f %%", bar, 100 * share);
}

/* These are the utilization attributes of ocf:heartbeat:VirtualDomain and of VirtualMachine. */
static const char *explain_dimension(const char *name)
{
	return strcmp(name, "cpu") == 0           ? " (virtual processors)"
	       : strcmp(name, "hv_memory") == 0   ? " (memory in the VMs' definitions)"
	       : strcmp(name, "host_memory") == 0 ? " (memory that the VMs take from the host)"
						  : "";
}

static void print_hosts(const struct vrms_report *report)
{
	const int64_t *after = report->trim != NULL ? report->trim->after : report->outcome->after;
	int dims = vrms_model_dim_count(report->model);
	int columns = widest(report->model, 14);

	for (int d = 0; d < dims; d++) {
		const char *name = vrms_model_dim_name(report->model, d);

		printf("\nReserved %s%s:\n", vrms_printable(name).text, explain_dimension(name));
		printf("  %-*s %-29s  %s\n", columns, "host", "before", "after");
		int nodes = vrms_model_node_count(report->model), unchanged = 0;

		for (int n = 0; n < nodes; n++) {
			double capacity = (double)vrms_model_limit(report->model, n, d);
			double one = capacity > 0 ? 1.0 / capacity : 0;

			if (nodes > HOSTS_LISTED && vrms_planner_is_alive(report->planner, n) &&
			    after[n * dims + d] == report->outcome->before[n * dims + d] &&
			    (double)after[n * dims + d] <= capacity) {
				unchanged++;
				continue;
			}
			printf("  ");
			vrms_printable_pad(vrms_model_node_name(report->model, n), columns);
			printf(" ");
			print_bar((double)report->outcome->before[n * dims + d] * one);
			printf("  ");
			if (vrms_planner_is_alive(report->planner, n)) {
				print_bar((double)after[n * dims + d] * one);
			} else {
				printf("lost");
			}
			printf("\n");
		}
		if (unchanged > 0) {
			printf("  %d host%s unchanged and within capacity\n", unchanged,
			       plural(unchanged));
		}
	}
}

static void print_moves(const struct vrms_report *report, const struct vrms_outcome *outcome)
{
	int last = -1;

	for (int i = 0; outcome != NULL && i < outcome->move_count; i++) {
		const struct vrms_move *move = &outcome->moves[i];

		if (move->batch != last) {
			printf("  step %d:\n", move->batch + 1);
			last = move->batch;
		}
		printf("    %-9s ", vrms_move_kind_name(move->kind));
		vrms_printable_pad(vrms_model_vm_name(report->model, move->vm), 20);
		printf(" %s -> %s\n", name_of(report, move->from).text,
		       name_of(report, move->to).text);
		if (move->cold) {
			printf(
			    "%14s(it is stopped and started, because it cannot be live-migrated)\n",
			    "");
		}
	}
}

static void print_stopped(const struct vrms_report *report)
{
	const struct vrms_outcome *outcome = report->outcome;

	if (outcome->stopped_count == 0) {
		return;
	}
	int column = printf("Stay down (%d):", outcome->stopped_count);

	for (int i = 0; i < outcome->stopped_count; i++) {
		column = print_word(column, vrms_model_vm_name(report->model, outcome->stopped[i]));
	}
	printf("\n");
}

static void print_bounds(const struct vrms_report *report, const struct vrms_outcome *outcome)
{
	printf("\nLoad of the fullest host (measured where that is known, else reserved):\n");
	for (int d = 0; d < vrms_model_dim_count(report->model); d++) {
		printf("  ");
		vrms_printable_pad(vrms_model_dim_name(report->model, d), 12);
		printf(" %.1f %% before, %.1f %% after", 100 * outcome->highest_before[d],
		       100 * outcome->highest_after[d]);
		/* The bound holds only for plans that find a host for every VM. */
		if (outcome->stopped_count == 0) {
			printf(" (no plan can get below %.1f %%)", 100 * outcome->bound[d]);
		}
		printf("\n");
	}
}

static void print_down(const struct vrms_report *report, const struct vrms_case *found, int column)
{
	const struct vrms_detail *detail = vrms_failover_details(report->lists, found);
	int shown = 0;

	for (int i = 0; i < found->detail_count && shown < NAMES_SHOWN; i++) {
		for (int k = 0; detail[i].to < 0 && shown < NAMES_SHOWN; k++, shown++) {
			int vm = vrms_failover_detail_vm(report->lists, &detail[i], k);

			if (vm < 0) {
				break;
			}
			column = print_word(column, vrms_model_vm_name(report->model, vm));
		}
	}
	if (shown < found->down) {
		print_word(column, "...");
	}
}

static bool is_barred(const struct vrms_report *report, int index)
{
	return report->barred != NULL && report->barred[index] != NULL;
}

/* Prints the dimension in which a host gets fullest after the loss.  Returns the columns. */
static int print_fullest(const struct vrms_report *report, const struct vrms_case *found)
{
	int fullest = 0;

	for (int d = 1; d < vrms_model_dim_count(report->model); d++) {
		fullest = found->highest[d] > found->highest[fullest] ? d : fullest;
	}
	struct vrms_format load = vrms_model_dim_count(report->model) == 0
				      ? vrms_format("-")
				      : vrms_format("%3.0f %% %s", 100 * found->highest[fullest],
						    vrms_model_dim_name(report->model, fullest));

	vrms_printable_pad(load.text, LOAD_COLUMNS);
	return MAX(LOAD_COLUMNS, vrms_printable(load.text).columns);
}

static void print_failure(const struct vrms_report *report, int index, int width)
{
	const struct vrms_case *found = vrms_failover_case(report->lists, index);
	struct vrms_format nodes = names_of(report, found->node, 2);
	bool is_bad = is_barred(report, index) || found->down > 0;
	enum vrms_style style = !is_bad               ? VRMS_STYLE_PLAIN
				: found->node[1] >= 0 ? VRMS_STYLE_WARNING
						      : VRMS_STYLE_ERROR;
	int column = 4 + MAX(width, vrms_printable(nodes.text).columns);

	vrms_style_begin(style, stdout);
	printf("  ");
	vrms_printable_pad(nodes.text, width);
	printf("  ");
	column += print_fullest(report, found);
	if (is_barred(report, index)) {
		printf("  do not start: %s", report->barred[index]);
	} else if (found->down > 0) {
		print_down(report, found, column + printf("  %d down:", found->down));
	} else if (found->is_open) {
		printf("  not examined");
	} else if (found->shifts > 0) {
		column += printf("  start after %d live migration%s", found->shifts,
				 plural(found->shifts));
		if (found->fewest) {
			print_word(column, "(the fewest possible)");
		}
	} else {
		printf("  start by %s", found->by_list ? "list" : "plan");
	}
	vrms_style_end(style, stdout);
	printf("\n");
}

static void print_failures(const struct vrms_report *report)
{
	int nodes = vrms_model_node_count(report->model);
	int width = MIN(2 * widest(report->model, 4) + 3, 24);
	int shown = 0, hidden = 0, plain = 0;

	printf("\n%-*s  %-*s  its VMs\n", width + 2, "Loss of", LOAD_COLUMNS, "fullest host");
	for (int i = 0; i < vrms_failover_case_count(report->lists); i++) {
		const struct vrms_case *found = vrms_failover_case(report->lists, i);
		bool pair = found->node[1] >= 0;

		if (!pair && nodes > HOSTS_LISTED && found->by_list && !found->is_open &&
		    !is_barred(report, i)) {
			plain++;
			continue;
		}
		if (pair &&
		    ((found->by_list && !is_barred(report, i)) || shown >= FAILURES_SHOWN)) {
			hidden++;
			continue;
		}
		shown += pair;
		print_failure(report, i, width);
	}
	if (plain > 0) {
		printf("  any of %d host%s: the VMs start by list\n", plain, plural(plain));
	}
	if (hidden > 0) {
		printf("  and %d pair%s of hosts%s\n", hidden, plural(hidden),
		       shown >= FAILURES_SHOWN ? "" : ", whose VMs start by list");
	}
	print_sentence(VRMS_STYLE_PLAIN,
		       "\"By list\" means that each VM starts on the first remaining host of its "
		       "fail-over list. \"By plan\" means that some VMs need another host.");
}

static void print_broken(void *context, const char *what, const char *name)
{
	(void)context;
	print_sentence(VRMS_STYLE_WARNING, "Broken: %s '%s'", what, name);
}

static enum vrms_style style_of(bool is_good)
{
	return is_good ? VRMS_STYLE_GOOD : VRMS_STYLE_ERROR;
}

/* Pacemaker does not make room by itself, so such a loss is survived only with help. */
static void print_room_needed(const struct vrms_report *report)
{
	json_auto_t *losses = json_array();

	for (int i = 0; i < vrms_failover_case_count(report->lists); i++) {
		const struct vrms_case *found = vrms_failover_case(report->lists, i);

		if (found->shifts > 0 &&
		    (found->node[1] < 0 ? 1 : 2) <= report->survival->survives) {
			vrms_field_append(losses, names_of(report, found->node, 2).text);
		}
	}
	if (json_array_size(losses) > 0) {
		print_sentence(VRMS_STYLE_WARNING,
			       "After the loss of %s, live migrations have to make room first. "
			       "That takes \"vrms place\", or plan = keep in vrmsd.conf.",
			       vrms_format_list(losses, 3).text);
	}
}

static void print_survival(const struct vrms_report *report, bool is_detailed)
{
	const struct vrms_survival *survival = report->survival;

	if (survival->survives == 0) {
		print_sentence(VRMS_STYLE_ERROR, "Does not survive the loss of every single host.");
	} else {
		print_sentence(style_of(survival->survives >= report->survive),
			       "Survives the loss of any %d host%s%s.", survival->survives,
			       plural(survival->survives),
			       survival->survives >= report->survive
				   ? ""
				   : vrms_format(", but not of any %d", report->survive).text);
	}
	print_room_needed(report);
	if (survival->fatal > 0 && (is_detailed || survival->survives < report->survive)) {
		print_sentence(
		    VRMS_STYLE_PLAIN,
		    "%lld of the %lld examined losses would leave VMs down. The worst is "
		    "that of %s, with %s.",
		    (long long)survival->fatal, (long long)survival->checked,
		    names_of(report, survival->worst.node, survival->worst.count).text,
		    vrms_format_vm_count(survival->worst.down).text);
	}
	if (survival->open > 0) {
		print_sentence(
		    VRMS_STYLE_WARNING,
		    "%lld losses were not examined. Constraints may make Pacemaker decide "
		    "otherwise than planned, and there was no time to ask its scheduler.",
		    (long long)survival->open);
	}
}

static void print_no_quorum(const struct vrms_report *report)
{
	const struct vrms_loss *loss = report->no_quorum;

	if (loss->count == 0) {
		print_sentence(
		    VRMS_STYLE_ERROR,
		    "The hosts that are left have no quorum, so Pacemaker starts no VM.");
	} else {
		print_sentence(
		    VRMS_STYLE_PLAIN,
		    "The loss of %s would leave no quorum, and Pacemaker would start no VM.",
		    names_of(report, loss->node, loss->count).text);
	}
}

/* What one more loss would cost while a node is closed. */
static void print_next(const struct vrms_report *report)
{
	const struct vrms_survival *survival = report->next->survival;
	enum vrms_style style = VRMS_STYLE_WARNING;
	struct vrms_format cost;

	if (report->next->no_quorum != NULL) {
		cost = vrms_format(
		    "the loss of one more host may leave no quorum, and no VM would start");
	} else if (survival->fatal > 0) {
		cost = vrms_format("the loss of %s would leave %s down%s",
				   name_of(report->next, survival->worst.node[0]).text,
				   vrms_format_vm_count(survival->worst.down).text,
				   survival->fatal > 1 ? ", which is the worst case" : "");
	} else if (survival->open > 0) {
		cost = vrms_format("it is not known what the loss of one more host would cost");
	} else {
		cost = vrms_format("the loss of any one more host leaves no VM down");
		style = VRMS_STYLE_PLAIN;
	}
	print_sentence(style, "While %s is drained, %s.", report->closed, cost.text);
}

/* Answers for the hosts of --fail, or else for the VMs that are down now. */
static void print_recovery(const struct vrms_report *report)
{
	const struct vrms_outcome *outcome = report->outcome;
	struct vrms_format when =
	    vrms_format("%s",
			report->failed_count > 0 ? "After the loss of " : "As the cluster is now");

	for (int i = 0; i < report->failed_count; i++) {
		vrms_format_append(&when, "%s%s", i > 0 ? " + " : "", report->failed[i]);
	}
	if (outcome->stopped_count > 0) {
		print_sentence(VRMS_STYLE_ERROR, "%s, %s cannot start.", when.text,
			       vrms_format_vm_count(outcome->stopped_count).text);
	} else if (report->failed_count > 0 &&
		   (report->no_quorum == NULL || report->no_quorum->count > 0)) {
		print_sentence(VRMS_STYLE_GOOD, "%s, no VM stays down.", when.text);
	}
}

static void print_answer(const struct vrms_report *report, bool is_detailed)
{
	int count = report->outcome->move_count;
	struct vrms_format moves =
	    count == 0 ? vrms_format("no move") : vrms_format("%d move%s", count, plural(count));
	enum vrms_style style = style_of(report->holds);

	if (report->question == VRMS_REPORT_PLAN) {
		print_recovery(report);
	} else if (!report->holds) {
		print_sentence(style, "%s cannot be %s.",
			       report->question == VRMS_REPORT_DRAIN   ? report->closed
			       : report->question == VRMS_REPORT_PLACE ? "Some VMs"
								       : "The load",
			       report->question == VRMS_REPORT_DRAIN   ? "drained"
			       : report->question == VRMS_REPORT_PLACE ? "placed"
								       : "rebalanced");
	} else if (report->question == VRMS_REPORT_DRAIN) {
		print_sentence(style, "%s can be drained with %s.", report->closed, moves.text);
	} else if (report->question == VRMS_REPORT_PLACE) {
		print_sentence(style, "The VMs can be placed with %s.", moves.text);
	} else if (count > 0) {
		print_sentence(style, "The load can be rebalanced with %s.", moves.text);
	} else if (json_array_size(report->causes) > 0) {
		print_sentence(VRMS_STYLE_WARNING, "No VM can be moved.");
	} else {
		print_sentence(style, "No move would improve the balance enough.");
	}
	/* These lines are not wrapped, because they end in commands. */
	VRMS_EACH (cause, report->causes) {
		puts(vrms_printable(json_string_value(cause)).text);
	}
	if (json_array_size(report->causes) > 0) {
		return;
	}
	print_stopped(report);
	if (report->reason != NULL && report->reason[0] != '\0') {
		print_sentence(VRMS_STYLE_PLAIN, "Not possible: %s.", report->reason);
	}
	if (report->survival != NULL) {
		print_survival(report, is_detailed);
	}
	if (report->no_quorum != NULL &&
	    (is_detailed || !report->holds || report->no_quorum->count <= report->survive)) {
		print_no_quorum(report);
	}
	if (report->next != NULL) {
		print_next(report);
	}
	vrms_planner_broken(report->planner, print_broken, NULL);
}

static void print_notes(const struct vrms_import_notes *notes)
{
	int count = notes == NULL ? 0 : notes->count;

	for (int i = 0; i < count && i < VRMS_IMPORT_NOTES_MAX; i++) {
		printf("%s", i == 0 ? "\n" : "");
		print_sentence(VRMS_STYLE_PLAIN, "Not taken into account: %s", notes->text[i]);
	}
	if (count > VRMS_IMPORT_NOTES_MAX) {
		printf("... and %d more\n", count - VRMS_IMPORT_NOTES_MAX);
	}
}

void vrms_report_print(const struct vrms_report *report, bool is_detailed)
{
	const struct vrms_outcome *last = report->trim != NULL ? report->trim : report->outcome;
	bool is_refused = report->question != VRMS_REPORT_PLAN && !report->holds;
	bool is_at_risk = report->survival != NULL && report->survival->survives < report->survive;

	if (report->change == VRMS_REPORT_UNCHANGED) {
		puts("The fail-over lists need no change, so nothing is written.");
	} else if (report->change == VRMS_REPORT_CHANGED) {
		printf("The fail-over lists are %s.\n", report->clears ? "removed" : "written");
	}
	/* The answer would be about the lists that are gone. */
	if (report->clears && !is_detailed) {
		return;
	}
	print_answer(report, is_detailed);
	if (report->lists != NULL && (is_detailed || is_at_risk)) {
		print_failures(report);
	}
	if (report->outcome->move_count + last->move_count > 0 && (is_detailed || !is_refused)) {
		printf("\nMoves (those of one step run at the same time):\n");
		print_moves(report, report->outcome);
		print_moves(report, report->trim);
	}
	if (is_detailed && json_array_size(report->causes) == 0) {
		int hosts = vrms_model_node_count(report->model);

		printf("\nThe cluster has %d host%s and %s.\n", hosts, plural(hosts),
		       vrms_format_vm_count(vrms_model_vm_count(report->model)).text);
		print_hosts(report);
		print_bounds(report, last);
	}
	print_notes(report->notes);
	if (report->change == VRMS_REPORT_WOULD_CHANGE) {
		printf("\nWould be written to the CIB:\n%s", report->patch);
	}
}
