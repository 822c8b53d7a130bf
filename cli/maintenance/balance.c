/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/balance.h"

#include <errno.h>
#include <sys/param.h>
#include <time.h>

#include "cli/maintenance/balance_input.h"
#include "cli/maintenance/balance_store.h"
#include "cli/status/balancer_status.h"
#include "common/field.h"
#include "common/format.h"
#include "common/printable.h"
#include "common/units.h"

enum { NAMES_SHOWN = 8, PIECE_COLUMNS = 100 };

static bool changes_settings(const struct vrms_planning_options *options)
{
	return options->mode != NULL || options->threshold_pct >= 0 || options->rest_ms >= 0 ||
	       options->pause_ms >= 0;
}

bool vrms_balance_is_requested(const struct vrms_planning_options *options)
{
	return changes_settings(options) || options->status || options->once || options->history;
}

static int check_options(const struct vrms_planning_options *options, struct vrms_error *error)
{
	if (changes_settings(options) + options->status + options->once + options->history > 1) {
		return vrms_error_set(error, -EINVAL,
				      "--status, --once, --history and a change of the balancer's "
				      "settings cannot be combined");
	}
	if (options->state != NULL || options->fill != NULL || options->moves >= 0 ||
	    options->parallel >= 0 || options->force) {
		return vrms_error_set(error, -EINVAL,
				      "--state, --fill, --max-moves, --parallel and --force do not "
				      "apply to the balancer");
	}
	if (options->history && options->json) {
		return vrms_error_set(error, -EINVAL,
				      "--history prints CSV, so it takes no --json");
	}
	if (options->dry_run && !options->once) {
		return vrms_error_set(error, -EINVAL,
				      "of the balancer's options, only --once takes --dry-run");
	}
	if (options->mode != NULL && strcmp(options->mode, "off") != 0 &&
	    strcmp(options->mode, "advise") != 0 && strcmp(options->mode, "act") != 0) {
		return vrms_error_set(error, -EINVAL, "--auto: '%s' is not off, advise or act",
				      options->mode);
	}
	return 0;
}

/* Setting the mode also forgets the failed migrations. */
static int store_settings(const struct vrms_planning_options *options, struct vrms_error *error)
{
	json_auto_t *properties =
	    options->mode == NULL
		? json_object()
		: json_pack("{s:s, s:n, s:n, s:n}", VRMS_BALANCE, options->mode,
			    VRMS_BALANCE_FAILED, VRMS_BALANCE_FAILED_AT, VRMS_BALANCE_DEMOTED);

	if (options->threshold_pct >= 0) {
		vrms_field_set_int(properties, VRMS_BALANCE_THRESHOLD, options->threshold_pct);
	}
	if (options->rest_ms >= 0) {
		vrms_field_set_int(properties, VRMS_BALANCE_REST, options->rest_ms / 1000);
	}
	if (options->pause_ms >= 0) {
		json_object_set_new(properties, VRMS_BALANCE_PAUSE,
				    options->pause_ms == 0
					? json_null()
					: json_integer(time(NULL) + options->pause_ms / 1000));
	}
	return vrms_balance_store(properties, error);
}

/* ---- output */

/* A line may be longer than vrms_printable() allows, so it is printed in pieces. */
static void print_line(struct vrms_format line)
{
	for (const char *rest = line.text; *rest != '\0';) {
		int bytes = MAX(1, vrms_printable_fitting_bytes(rest, PIECE_COLUMNS));

		fputs(vrms_printable(vrms_format("%.*s", bytes, rest).text).text, stdout);
		rest += bytes;
	}
	putchar('\n');
}

static void print_reasons(const json_t *decision)
{
	VRMS_EACH (text, json_object_get(decision, "refused")) {
		print_line(vrms_format("  refused: %s", json_string_value(text) ?: ""));
	}
	VRMS_EACH_MEMBER (vm, reason, json_object_get(decision, "kept")) {
		print_line(vrms_format("  %s stays: %s", vm, json_string_value(reason) ?: ""));
	}
	if (vrms_field_has(decision, "command")) {
		print_line(vrms_format("  to move it: %s", vrms_field_text(decision, "command")));
	}
}

static void print_dated(const json_t *decision)
{
	print_line(vrms_format("  %s  %s", vrms_format_date(vrms_field_int(decision, "at_s")).text,
			       vrms_field_text(decision, "text")));
}

static void print_settings(const json_t *status)
{
	printf("The balancer's mode is %s.  A host is overloaded above %lld %%, and a VM rests for "
	       "%s.\n",
	       vrms_field_text(status, "mode"), vrms_field_int(status, "threshold_pct"),
	       vrms_units_estimate(vrms_field_real(status, "rest_s")).text);
	if (vrms_field_true(status, "demoted")) {
		puts("It has stopped acting, because two migrations failed within a day.");
	}
	if (vrms_field_has(status, "paused_until_s")) {
		printf("It is paused until %s.\n",
		       vrms_format_date(vrms_field_int(status, "paused_until_s")).text);
	}
	if (json_array_size(json_object_get(status, "unmeasured")) > 0) {
		print_line(vrms_format(
		    "It leaves out %s, where vrmsd is too old or does not report the load.",
		    vrms_format_list(json_object_get(status, "unmeasured"), NAMES_SHOWN).text));
	}
	print_line(
	    vrms_field_has(status, "decided_by")
		? vrms_format("%s makes the decisions.", vrms_field_text(status, "decided_by"))
		: vrms_format("No host makes decisions.  That takes quorum, and this release "
			      "of vrmsd on the host with the lowest node id."));
}

static void print_decisions(const json_t *status)
{
	if (vrms_field_has(status, "decision")) {
		puts("Last decision:");
		print_dated(json_object_get(status, "decision"));
		print_reasons(json_object_get(status, "decision"));
	}
	VRMS_EACH (move, json_object_get(status, "moves")) {
		fputs(move_at == 0 ? "Last moves:\n" : "", stdout);
		print_dated(move);
	}
}

static int print_json(const json_t *object, struct vrms_error *error)
{
	if (json_dumpf(object, stdout, JSON_COMPACT) < 0 || putchar('\n') < 0) {
		return vrms_error_set(error, -EIO, "the JSON could not be written");
	}
	return 0;
}

static int show_status(const struct vrms_overview *overview,
		       const struct vrms_planning_options *options, struct vrms_error *error)
{
	json_auto_t *status = vrms_balancer_status(overview, time(NULL));

	if (options->json) {
		return print_json(status, error);
	}
	print_settings(status);
	if (options->status) {
		print_decisions(status);
	}
	return 0;
}

/* Prints a load table of vrms-sim(1).  Its VMs have the names of "vrms-sim scenario --state". */
static int show_history(const struct vrms_overview *overview, struct vrms_error *error)
{
	struct vrms_balancer_load load;
	int slots = 0;

	VRMS_EACH_VM_ROW (vm, overview) {
		int measured = vrms_balance_load_of(overview, vm, &load);

		slots = MAX(slots, measured);
	}
	if (slots == 0) {
		return vrms_error_set(error, -ENODATA, "no vrmsd has reported the load of a VM");
	}
	fputs("vm", stdout);
	for (int slot = 0; slot < slots; slot++) {
		printf(",t%d", slot * (VRMS_BALANCER_SLOT_MS / 1000));
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		if (!vm->is_protected || vm->state == VRMS_VM_STOPPED) {
			continue;
		}
		vrms_balance_load_of(overview, vm, &load);
		printf("\n%s", vrms_printable(vm->id).text);
		for (int slot = slots - 1; slot >= 0; slot--) {
			printf(",%.1f", 100 * load.slot[slot] / (double)MAX(vm->size.cpus, 1));
		}
	}
	putchar('\n');
	return 0;
}

static int decide_once(const struct vrms_overview *overview,
		       const struct vrms_planning_options *options, bool *ret_holds,
		       struct vrms_error *error)
{
	json_auto_t *decision = NULL;
	int rc = vrms_balance_once(overview, options, &decision, error);

	if (rc < 0) {
		return rc;
	}
	*ret_holds = !vrms_field_has(decision, "host") || vrms_field_is(decision, "state", "moved");
	if (options->json) {
		return print_json(decision, error);
	}
	print_line(vrms_format("%s", vrms_field_text(decision, "text")));
	print_reasons(decision);
	return 0;
}

static int run(const struct vrms_planning_options *options, bool *ret_holds,
	       struct vrms_error *error)
{
	struct vrms_overview overview VRMS_CLEANUP(vrms_overview_done) = {0};
	json_auto_t *wanted = json_pack("{s:b, s:b}", "jobs", options->once, "slots",
					options->once || options->history);
	int rc = check_options(options, error);

	if (rc == 0 && changes_settings(options)) {
		rc = store_settings(options, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_overview_read(&overview, wanted, error);
	if (rc < 0) {
		return rc;
	}
	if (overview.cib == NULL) {
		return vrms_error_set(error, -ENOTCONN,
				      "Pacemaker does not answer on this host: %s",
				      overview.no_cib.text);
	}
	if (options->once) {
		return decide_once(&overview, options, ret_holds, error);
	}
	return options->history ? show_history(&overview, error)
				: show_status(&overview, options, error);
}

int vrms_command_balance(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_planning_options options;
	bool holds = true;

	vrms_planning_options_init(&options, call);
	int rc = run(&options, &holds, error);

	vrms_planning_options_done(&options);
	return vrms_planning_conclude(rc, holds, error);
}
