/* The command "vrms setup" examines the cluster, shows its planned changes, asks, and applies them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/task.h"
#include "cli/doctor/facts.h"
#include "cli/setup/beats_move.h"
#include "cli/setup/leave_cib.h"
#include "cli/setup/setup.h"
#include "cluster/devices.h"
#include "cluster/gather.h"
#include "common/divert.h"
#include "common/file.h"
#include "common/format.h"
#include "common/json_output.h"
#include "common/printable.h"
#include "common/remote_hosts.h"
#include "common/units.h"

struct settings {
	struct vrms_task_options common;
	const char *beats, *tuning, *plan, *backups, *from, *write;
	int64_t overcommit;
	bool observe, change_over, undo;
};

static const char *const tunings[] = {"yes", "observe", "no", NULL};
static const char *const plans[] = {"keep", "advise", NULL};

static const struct vrms_param options[] = {
    {.name = "beats",
     VRMS_STRING_IN(struct settings, beats),
     .value = "DEVICE",
     .shortdesc =
	 "create the heartbeat area on this empty shared LUN or new file, or move it there"},
    {.name = "tuning",
     VRMS_STRING_IN(struct settings, tuning),
     .value = "ANSWER",
     .choices = tunings,
     .shortdesc = "whether vrmsd may shorten Corosync's token; \"vrms tune\" changes this later"},
    {.name = "plan",
     VRMS_STRING_IN(struct settings, plan),
     .value = "ANSWER",
     .choices = plans,
     .shortdesc = "whether vrmsd keeps the fail-over lists up to date, or only advises"},
    {.name = "backups",
     VRMS_STRING_IN(struct settings, backups),
     .value = "DIR",
     .shortdesc = "start the timer for scheduled backups into this shared repository"},
    {.name = "change-over",
     VRMS_FLAG_IN(struct settings, change_over),
     .shortdesc = "only change the running VMs from VirtualDomain to VirtualMachine"},
    {.name = "overcommit",
     VRMS_INTEGER_IN(struct settings, overcommit),
     .value = "N",
     .fallback = "4",
     .minimum = 1,
     .maximum = 100,
     .shortdesc = "how many virtual processors a host may run for each real one"},
    {.name = "observe",
     VRMS_FLAG_IN(struct settings, observe),
     .shortdesc = "begin a trial, in which vrmsd only watches for \"vrms report\""},
    {.name = "undo",
     VRMS_FLAG_IN(struct settings, undo),
     .shortdesc = "undo the changes to the cluster and to this host"},
    VRMS_OPTION_YES_AS(
	"make the changes without asking; optional features such as tuning stay off"),
    VRMS_OPTION_DRY_RUN_SCRIPT,
    VRMS_OPTION_VERBOSE,
    VRMS_OPTION_JSON_AS("print the steps and the result as JSON"),
    {.name = "facts-from",
     VRMS_STRING_IN(struct settings, from),
     .value = "DIR",
     .shortdesc = "rehearse the changes to the CIB on a directory of \"vrms doctor --facts-to\""},
    {.name = "write",
     VRMS_STRING_IN(struct settings, write),
     .value = "FILE",
     .shortdesc = "with --facts-from, write the resulting CIB to this file"},
};

static const char *find_misuse(const struct settings *settings)
{
	const char *tool = settings->common.script_tool;

	if (settings->observe + (settings->undo || settings->change_over) +
		(settings->beats != NULL || settings->tuning != NULL || settings->plan != NULL ||
		 settings->backups != NULL) >
	    1) {
		return "--observe, --undo and --change-over do not go with --beats, --tuning, "
		       "--plan or --backups, and --observe stands alone";
	}
	if (settings->plan != NULL && !vrms_text_has_word("keep advise", " ", settings->plan)) {
		return "--plan is keep or advise";
	}
	if (settings->tuning != NULL && !vrms_setup_has_word("yes observe no", settings->tuning)) {
		return "--tuning is yes, observe or no";
	}
	if (tool != NULL && tool[0] != '\0' && !vrms_setup_has_word("crm pcs", tool)) {
		return "--dry-run prints lines of crm or of pcs";
	}
	if (settings->from != NULL) {
		return settings->observe ? "--observe is for the running cluster" : NULL;
	}
	if (settings->write != NULL) {
		return "--write needs --facts-from";
	}
	if (tool == NULL && (getenv("CIB_file") != NULL || getenv("CIB_shadow") != NULL)) {
		return "this host would be changed for a CIB in a file: add --dry-run";
	}
	return tool == NULL && geteuid() != 0 ? "only root can set a host up" : NULL;
}

/* ---- the beat area */

static int plan_beats(struct vrms_setup *setup, const struct settings *settings)
{
	const char *typed = settings->beats;

	if (typed == NULL && setup->beats == NULL && vrms_task_is_interactive(setup->task)) {
		fputs("Each host writes a sign of life to the heartbeat area: an empty LUN of 1 "
		      "MiB or more, or a\nnew file on shared storage, with the same path on all "
		      "hosts.\n",
		      stderr);
		typed = vrms_task_prompt(setup->task, "Its path (Enter for none):");
		typed = typed[0] != '\0' ? typed : NULL;
	}
	int rc = vrms_setup_choose_beats(setup, typed);

	return rc < 0 || settings->from != NULL ? rc : vrms_setup_plan_beats(setup, typed != NULL);
}

/* ---- tuning */

static void print_measured(const char *name, const json_t *host)
{
	const json_t *tuning = vrms_field_inner(host, "vrmsd", "tuning");
	const json_t *delays = vrms_field_inner(tuning, "measured", "scheduling");

	printf("  %s: ", vrms_printable(name).text);
	if (!vrms_field_has(delays, "tail")) {
		puts("too little was measured yet; ask again later by \"vrms setup\"");
		return;
	}
	printf("watched for %s, longest delay of the day %.1f ms, token %lld ms instead of %lld\n",
	       vrms_units_span(vrms_value_int(tuning, "watched_ms")).text,
	       vrms_field_real(delays, "day_max_us") / 1000, vrms_field_int(tuning, "wish_ms"),
	       vrms_field_int(tuning, "configured_ms"));
}

static int offer_tuning(struct vrms_setup *setup)
{
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	int64_t limit_ms = vrms_facts_limit_ms(setup->facts.cib, VRMS_FACTS_MS);
	int rc =
	    vrms_gather(&(struct vrms_question){"facts", NULL, limit_ms}, &hosts, setup->error);

	if (rc < 0) {
		return vrms_error_wrap(setup->error, rc, "all but the tuning is set up");
	}
	puts("\nTuning: a dead host is noticed after 2.2 tokens, and a host that freezes\n"
	     "for two tokens is fenced. vrmsd would set the longest token that a host needs:");
	VRMS_EACH_REPLY (reply, &hosts) {
		print_measured(reply->host, reply->answer);
	}
	if (!vrms_task_offer(setup->task, "Let vrmsd shorten the token of the whole cluster?")) {
		puts("This host asks for no shorter token until \"vrms tune yes\".");
		return 0;
	}
	json_array_clear(setup->steps);
	json_array_clear(setup->findings);
	json_decref(VRMS_TAKE(setup->record));
	rc = vrms_setup_open_host(setup);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_setup_plan_host(setup, "yes");
	return rc < 0 ? rc : vrms_setup_apply_host(setup);
}

/* ---- showing */

/* Adds a note for each error that only the administrator can fix, and returns their number. */
static int note_errors(struct vrms_setup *setup)
{
	int count = 0;

	VRMS_EACH (finding, setup->findings) {
		if (vrms_level_of(finding) == VRMS_ERROR && !vrms_field_true(finding, "mended") &&
		    !vrms_setup_has_word(
			"fence.verdict fence.pair host.vrmsd ring.no-vrmsd remote.without-quorum",
			vrms_field_text(finding, "id"))) {
			VRMS_SETUP_NOTE(setup, "Left to you, see \"vrms doctor\": %s.",
					vrms_field_text(finding, "text"));
			count++;
		}
	}
	return count;
}

/* Finds the hosts on which the command still has to run.  It asks each vrmsd, because observe mode
 * leaves no trace in the CIB and the first undo removes setup's record. */
static void find_left(struct vrms_setup *setup)
{
	const struct vrms_cib *cib = setup->facts.cib;
	struct vrms_replies answers VRMS_CLEANUP(vrms_replies_done) = {0};

	vrms_gather(&(struct vrms_question){"pulse", NULL, VRMS_FACTS_MS, .cib = cib}, &answers,
		    NULL);
	for (int i = 0; cib != NULL && i < vrms_cib_node_count(cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(cib, i);
		const json_t *pulse = vrms_replies_find(&answers, node->name)->answer;
		bool is_set_up =
		    vrms_setup_has_word(vrms_cib_property(cib, VRMS_SETUP_HOSTS), node->name);
		bool is_left = setup->observe_only ? !vrms_field_true(pulse, "trial")
						   : pulse != NULL || is_set_up;

		if (is_left && node->kind != VRMS_CIB_NODE_GUEST &&
		    strcasecmp(node->name, setup->host) != 0) {
			vrms_field_append(setup->left, node->name);
		}
	}
}

static void print_left(const struct vrms_setup *setup, const char *command, const char *otherwise)
{
	struct vrms_format left = vrms_format("%s is done. Left: \"%s\" on %s.", setup->host,
					      command, vrms_format_list(setup->left, 32).text);

	putchar('\n');
	vrms_printable_line(json_array_size(setup->left) == 0 ? otherwise : left.text, stdout);
}

/* Prints the steps and asks for confirmation.  Returns 1 if they are to be applied, 0 after a dry
 * run, or a negative errno. */
static int propose(struct vrms_setup *setup, const struct settings *settings)
{
	struct vrms_task *task = setup->task;

	vrms_setup_print(setup, settings->undo);
	json_array_extend(json_object_get(task->result, "steps"), setup->steps);
	json_array_extend(json_object_get(task->result, "notes"), setup->notes);
	json_object_update(json_object_get(task->result, "effects"), setup->effects);
	if (json_array_size(setup->steps) > 0) {
		vrms_json_output_note_change();
	}
	if (task->options.dry_run) {
		if (settings->write == NULL) {
			return 0;
		}
		return vrms_file_write_text(settings->write, setup->after, 0600, setup->error);
	}
	fflush(stdout);
	int rc = json_array_size(setup->steps) > 0 ? vrms_task_ask(task, "Make these changes?") : 0;

	return rc < 0 ? rc : 1;
}

/* ---- undo, observe mode and the full setup */

static int change_over(struct vrms_setup *setup, const struct settings *settings)
{
	int rc = vrms_setup_plan_change_over(setup, settings->undo);

	if (rc < 0) {
		return vrms_error_wrap(setup->error, rc, "no agent was changed");
	}
	rc = propose(setup, settings);
	if (rc <= 0 || json_array_size(setup->steps) == 0) {
		return MIN(rc, 0);
	}
	return vrms_setup_apply_change_over(setup, settings->undo);
}

/* The agents change in steps of their own, before the one patch that reverts the rest. */
static int plan_cluster_undo(struct vrms_setup *setup, const struct settings *settings)
{
	if (vrms_cib_property(setup->facts.cib, VRMS_SETUP_CHANGE_OVER) != NULL ||
	    vrms_leave_is_paused(setup->before)) {
		int rc = change_over(setup, settings);

		if (rc < 0) {
			return rc;
		}
		rc = vrms_setup_restart(setup, setup->task->options.dry_run ? setup->after : NULL);
		if (rc < 0) {
			return rc;
		}
	}
	return vrms_setup_plan_cluster_undo(setup);
}

static int undo(struct vrms_setup *setup, const struct settings *settings)
{
	int rc = setup->facts.cib != NULL ? plan_cluster_undo(setup, settings) : 0;

	if (rc < 0) {
		return rc;
	}
	if (setup->facts.cib == NULL) {
		vrms_setup_note(setup, "Pacemaker does not answer: the cluster's part stays.");
	} else if (setup->after != setup->before && setup->beats != NULL) {
		VRMS_SETUP_NOTE(setup, "The journals and the heartbeat area %s stay.",
				setup->beats);
	}
	vrms_setup_plan_host_undo(setup);
	rc = propose(setup, settings);
	if (rc <= 0) {
		return rc;
	}
	find_left(setup);
	rc = vrms_setup_commit_or_replan(setup, true);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_setup_undo_host(setup);
	if (rc < 0) {
		return rc;
	}
	print_left(setup, "vrms setup --undo", "Taken back.");
	return setup->facts.cib == NULL ? VRMS_EXIT_NOT_SO : VRMS_EXIT_OK;
}

static int observe(struct vrms_setup *setup, const struct settings *settings)
{
	if (vrms_check_find_type(setup->facts.cib, VRMS_DEVICES_VERDICT) >= 0 ||
	    vrms_cib_property(setup->facts.cib, VRMS_SETUP_HOSTS) != NULL) {
		return vrms_error_set(setup->error, -EEXIST,
				      "this cluster relies on vrmsd already: a trial needs \"vrms "
				      "setup --undo\" or \"vrms leave fencing\" first");
	}
	int rc = vrms_setup_plan_host(setup, NULL);

	if (rc < 0) {
		return rc;
	}
	rc = propose(setup, settings);
	if (rc <= 0) {
		return rc;
	}
	rc = vrms_setup_apply_host(setup);
	if (rc == 0) {
		find_left(setup);
		print_left(setup, "vrms setup --observe",
			   "All hosts are watched. After a week: \"vrms report\".");
	}
	return rc;
}

static int offer_change_over(struct vrms_setup *setup, const struct settings *settings)
{
	int rc = vrms_setup_restart(setup, NULL);

	if (rc < 0) {
		return rc;
	}
	puts("\nVMs can change over from VirtualDomain to ocf:vrms:VirtualMachine while they "
	     "run.");
	if (vrms_task_is_interactive(setup->task)) {
		rc = vrms_setup_plan_change_over(setup, false);
		if (rc == 0 && propose(setup, settings) > 0) {
			return vrms_setup_apply_change_over(setup, false);
		}
	}
	if (rc < 0 && rc != -ECANCELED) {
		printf("Not now: %s\n", vrms_printable(setup->error->text).text);
	}
	puts("They keep their agent until \"vrms setup --change-over\".");
	return 0;
}

/* The CIB is changed last, so that it relies on a host only after that host's vrmsd has been seen
 * to write beats. */
static int apply(struct vrms_setup *setup, const struct settings *settings)
{
	int rc = vrms_setup_apply_beats(setup);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_setup_apply_host(setup);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_setup_commit_or_replan(setup, false);
	if (rc < 0) {
		return rc;
	}
	setup->pending = NULL;
	json_object_del(setup->record, "pending");
	rc = vrms_setup_save_record(setup);
	if (rc < 0 || json_array_size(setup->left) > 0) {
		return rc;
	}
	bool offers = setup->tuning_observes && setup->beats != NULL && settings->tuning == NULL &&
		      !vrms_remote_is_this_host();

	rc = offers ? offer_tuning(setup) : 0;
	if (rc == 0 && vrms_setup_can_change_over(setup->facts.cib)) {
		return offer_change_over(setup, settings);
	}
	return rc;
}

static int move_beats(struct vrms_setup *setup, const struct settings *settings)
{
	int rc = vrms_beats_move_plan(setup, settings->beats);

	if (rc < 0) {
		return rc;
	}
	rc = propose(setup, settings);
	if (rc <= 0) {
		return rc;
	}
	rc = vrms_beats_move_apply(setup);
	if (rc == 0) {
		vrms_task_print(setup->task, "notes", "All hosts write their heartbeat only to %s.",
				setup->beats);
	}
	return rc;
}

static int protect(struct vrms_setup *setup, const struct settings *settings)
{
	if (settings->from == NULL && settings->tuning == NULL && settings->plan == NULL &&
	    settings->backups == NULL && vrms_beats_move_is_due(setup, settings->beats)) {
		return move_beats(setup, settings);
	}
	int rc = plan_beats(setup, settings);

	if (rc < 0) {
		return rc;
	}
	vrms_setup_choose_plan(setup, settings->plan);
	vrms_setup_choose_sick_hosts(setup);
	rc = settings->from != NULL ? 0 : vrms_setup_plan_host(setup, settings->tuning);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_setup_plan_backups(setup, settings->backups);
	if (rc < 0) {
		return rc;
	}
	setup->host_step_count = json_array_size(setup->steps);
	rc = vrms_setup_plan_cluster(setup);
	if (rc < 0) {
		return rc;
	}
	int status =
	    note_errors(setup) > 0 || setup->is_incomplete ? VRMS_EXIT_NOT_SO : VRMS_EXIT_OK;

	rc = propose(setup, settings);
	if (rc <= 0) {
		return rc;
	}
	rc = apply(setup, settings);
	if (rc < 0) {
		return rc;
	}
	print_left(setup, "vrms setup",
		   "All hosts are set up. Next: \"vrms doctor\", and \"vrms fence test\" "
		   "for each host.");
	return status;
}

static int check_cluster(struct vrms_setup *setup)
{
	const struct vrms_cib *cib = setup->facts.cib;

	if (cib == NULL) {
		return vrms_error_set(setup->error, -ENOTCONN,
				      "Pacemaker does not answer: this needs a running cluster "
				      "(\"vrms-lab up\" makes one to try)");
	}
	int node = vrms_cib_find_node(cib, setup->host);

	if (node < 0 ||
	    vrms_cib_node(cib, node)->kind !=
		(vrms_remote_is_this_host() ? VRMS_CIB_NODE_REMOTE : VRMS_CIB_NODE_MEMBER)) {
		return vrms_error_set(setup->error, -ENOENT,
				      "'%s' is no member of the cluster's ring, and no host that "
				      "\"vrms node add --remote\" has added",
				      vrms_printable(setup->host).text);
	}
	if (!vrms_cib_has_quorum(cib, true)) {
		return vrms_error_set(setup->error, -ENOTCONN,
				      "this partition has no quorum: nothing is changed");
	}
	setup->beats = vrms_setup_beats_in(cib);
	return 0;
}

static int set_up(struct vrms_task *task, const struct settings *settings)
{
	struct vrms_setup setup VRMS_CLEANUP(vrms_setup_done) = vrms_setup_begin(task);
	const char *misuse = find_misuse(settings);

	if (misuse != NULL) {
		return vrms_error_set(task->error, -EINVAL, "%s", misuse);
	}
	if (task->options.yes && !task->options.dry_run) {
		vrms_setup_await_turn();
	}
	setup.overcommit = settings->overcommit;
	setup.observe_only = settings->observe;
	setup.facts.keeps_probes = settings->write != NULL;
	int rc = vrms_setup_open(&setup, settings->from);

	if (rc < 0) {
		return rc;
	}
	bool is_alone = settings->undo && !settings->change_over && settings->from == NULL &&
			setup.facts.cib == NULL;

	rc = is_alone ? 0 : check_cluster(&setup);
	if (rc < 0) {
		return rc;
	}
	rc = settings->from != NULL ? 0 : vrms_setup_open_host(&setup);
	if (rc < 0) {
		return rc;
	}
	rc = (settings->change_over ? change_over
	      : settings->undo      ? undo
	      : settings->observe   ? observe
				    : protect)(&setup, settings);
	if (rc >= 0) {
		vrms_error_clear(task->error);
	}
	json_object_set(task->result, "left", setup.left);
	return rc;
}

static int run_setup(struct vrms_task *task)
{
	const struct settings *settings = task->settings;

	task->options.dry_run |= settings->from != NULL;
	task->result = json_pack("{s:b, s:[], s:[], s:{}}", "dry_run", task->options.dry_run,
				 "steps", "notes", "effects");
	int saved = vrms_divert_begin(task->options.json);
	int rc = set_up(task, settings);

	vrms_divert_end(saved);
	vrms_field_set_bool(task->result, "holds", rc == 0);
	return rc;
}

const struct vrms_command *vrms_setup_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"setup", "", "protect this cluster's VMs: show the changes, ask, and make them",
	     .details = "Run it on each host; see vrms-setup(8).",
	     VRMS_OPTIONS(options, struct settings), VRMS_PLAIN_TASK(run_setup),
	     .example = "vrms setup --dry-run\nvrms setup"},
	    {0},
	};

	return rows;
}
