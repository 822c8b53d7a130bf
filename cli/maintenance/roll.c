/* The command "vrms roll".  It checks the whole roll, writes its record, and then only watches:
 * the hosts carry the roll on (roll_job.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <time.h>
#include <unistd.h>

#include "cli/maintenance/host_restart.h"
#include "cli/maintenance/remote_host.h"
#include "cli/maintenance/roll_check.h"
#include "cli/maintenance/roll_host.h"
#include "cli/maintenance/roll_job.h"
#include "cluster/roll_record.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "common/field.h"
#include "common/printable.h"

enum { POLL_MS = 2000, JOIN_MS = 60000, HEALTH_LOOKS = 4 };

/* With more hosts than a ring can have, the simulation of one turn takes up to a minute. */
enum { RING_HOSTS_MAX = 32, TURNS_OF_MANY = 3 };

struct options {
	struct vrms_task_options common;
	bool all, accept_risk, stop, resume, cancel, wait;
};

struct roll {
	struct vrms_task *task;
	const struct options *options;
	struct vrms_cib *cib;
	json_t *record;  /* the CIB's, or NULL */
	json_t *wanted;  /* the record of the new roll */
	json_t *command; /* its words */
	struct vrms_snapshot snapshot;
	struct vrms_replies replies;
};

static void roll_done(struct roll *roll)
{
	vrms_cib_free(roll->cib);
	json_decref(roll->record);
	json_decref(roll->wanted);
	json_decref(roll->command);
	vrms_snapshot_done(&roll->snapshot);
	vrms_replies_done(&roll->replies);
}

/* ---- watching */

static int print_end(struct vrms_task *task, const json_t *record)
{
	const json_t *hosts = json_object_get(record, "hosts");
	const char *last = json_string_value(json_array_get(hosts, json_array_size(hosts) - 1));

	if (vrms_field_is(record, "state", "finished")) {
		VRMS_SAY(task,
			 "The roll is finished. \"vrms rebalance --fill %s\" moves VMs to its "
			 "last host.",
			 last ?: "");
		return VRMS_EXIT_OK;
	}
	if (!vrms_roll_is_open(record)) {
		vrms_error_set(task->error, -ECANCELED, "the roll was cancelled");
	} else {
		vrms_error_set(task->error, -ECANCELED,
			       "the roll has stopped: %s; \"vrms roll --continue\" goes on",
			       vrms_printable(vrms_field_text(record, "reason")).text);
	}
	return VRMS_EXIT_NOT_SO;
}

/* The CIB cannot be read while COMMAND restarts this host's Pacemaker, so an error ends nothing. */
static int watch(struct vrms_task *task, const json_t *begun)
{
	struct vrms_format shown = {""};

	for (;; vrms_sleep_ms(POLL_MS)) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
		struct vrms_error why;
		int rc = vrms_roll_read_cib(&task->follower, &cib, &why);
		json_auto_t *record = vrms_roll_read(cib);

		if (rc == 0 && !vrms_field_is(record, "id", vrms_field_text(begun, "id"))) {
			return print_end(task, NULL);
		}
		struct vrms_format now =
		    rc < 0 ? vrms_format("the progress is not known: %s", why.text)
			   : vrms_roll_describe(record);

		if (strcmp(now.text, shown.text) != 0) {
			shown = now;
			VRMS_SAY(task, "%s", now.text);
		}
		if (rc == 0 && !vrms_field_is(record, "state", "running")) {
			return print_end(task, record);
		}
	}
}

/* ---- a new roll */

/* Sends the request "roll" to all hosts. */
static int ask_hosts(struct roll *roll, const json_t *arguments, struct vrms_error *error)
{
	vrms_replies_done(&roll->replies);
	return vrms_gather(&(struct vrms_question){"roll", arguments, VRMS_ROLL_CALL_MS},
			   &roll->replies, error);
}

/* Returns NULL if the host has not answered. */
static const json_t *find_answer(const struct roll *roll, const char *host,
				 struct vrms_error *error)
{
	const struct vrms_reply *reply = vrms_replies_find(&roll->replies, host);

	if (reply->answer == NULL || roll->replies.alone != NULL) {
		vrms_error_set(error, -ENOTCONN,
			       "%s needs a running vrmsd that knows \"vrms roll\": %s", host,
			       roll->replies.alone ?: reply->failure);
		return NULL;
	}
	return reply->answer;
}

/* Sends the new order, which may be NULL, and checks that each host that is not done has the order
 * of the record. */
static int check_orders(struct roll *roll, const json_t *new_order, struct vrms_error *error)
{
	int rc = ask_hosts(roll, new_order, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (name, json_object_get(roll->record, "hosts")) {
		if ((json_int_t)name_at < vrms_field_int(roll->record, "done")) {
			continue;
		}
		const json_t *answer = find_answer(roll, json_string_value(name), error);

		if (answer == NULL) {
			return -ENOTCONN;
		}
		if (!vrms_field_is(answer, "order", vrms_field_text(roll->record, "id"))) {
			return vrms_error_set(error, -ENOENT,
					      "%s does not know this roll; begin a new one",
					      json_string_value(name));
		}
	}
	return 0;
}

static int add_host(struct roll *roll, const char *name, struct vrms_error *error)
{
	int number = vrms_cib_find_node(roll->cib, name);

	if (number < 0) {
		return vrms_error_set(error, -ENOENT, "unknown host '%s'", name);
	}
	const struct vrms_cib_node *node = vrms_cib_node(roll->cib, number);

	if (find_answer(roll, node->name, error) == NULL) {
		return -ENOTCONN;
	}
	if (vrms_roll_find(roll->wanted, "hosts", name) >= 0) {
		return vrms_error_set(error, -EINVAL, "%s is named twice", name);
	}
	vrms_field_append(json_object_get(roll->wanted, "hosts"), node->name);
	/* The standby that an unfinished roll has left is not the administrator's. */
	bool is_left = vrms_roll_is_open(roll->record) &&
		       strcmp(vrms_roll_host(roll->record), node->name) == 0 &&
		       vrms_roll_find(roll->record, "drained", name) < 0;

	if (node->is_standby && !is_left) {
		vrms_field_append(json_object_get(roll->wanted, "drained"), node->name);
	}
	return 0;
}

/* This host comes last, so that the command can watch for as long as possible. */
static int add_unnamed_hosts(struct roll *roll, struct vrms_error *error)
{
	int count = vrms_cib_node_count(roll->cib), rc = 0;
	int self = vrms_cib_find_node(roll->cib, vrms_own_name(NULL));

	for (int i = 1; rc == 0 && i <= count; i++) {
		const struct vrms_cib_node *node = vrms_cib_node(roll->cib, (self + i) % count);

		if (node->kind == VRMS_CIB_NODE_GUEST) {
			continue;
		}
		const json_t *answer = find_answer(roll, node->name, error);

		if (answer == NULL) {
			return -ENOTCONN;
		}
		if (!vrms_field_is(answer, "need", "")) {
			VRMS_SAY(roll->task, "%s needs a reboot: %s.", node->name,
				 vrms_field_text(answer, "need"));
		} else if (!roll->options->all) {
			continue;
		}
		rc = add_host(roll, node->name, error);
	}
	return rc;
}

static int read_arguments(struct roll *roll, char *const *words, struct vrms_error *error)
{
	bool has_names = *words != NULL && strcmp(*words, "--") != 0;

	if (has_names && roll->options->all) {
		return vrms_error_set(error, -EINVAL, "give either --all or names of hosts");
	}
	for (; *words != NULL && strcmp(*words, "--") != 0; words++) {
		int rc = add_host(roll, *words, error);

		if (rc < 0) {
			return rc;
		}
	}
	if (*words != NULL && *++words == NULL) {
		return vrms_error_set(error, -EINVAL, "a command has to follow \"--\"");
	}
	for (; *words != NULL; words++) {
		if (json_array_append_new(roll->command, json_string(*words)) < 0) {
			return vrms_error_set(error, -EINVAL, "the command is not UTF-8");
		}
	}
	return has_names ? 0 : add_unnamed_hosts(roll, error);
}

static int check_vms(const struct roll *roll, struct vrms_error *error)
{
	json_auto_t *problems = json_array();
	int rc = vrms_roll_check_vms(roll->wanted, &roll->snapshot, problems, error);

	VRMS_EACH (problem, problems) {
		VRMS_SAY(roll->task, "%s.", json_string_value(problem));
	}
	if (rc < 0 || json_array_size(problems) == 0) {
		return rc;
	}
	return vrms_error_set(error, -ECANCELED,
			      "a roll stops no VM: stop these VMs yourself, or leave their "
			      "hosts out");
}

static void print_turn(struct vrms_task *task, const struct vrms_roll_turn *turn, json_int_t number)
{
	const struct vrms_planning *planning = &turn->drain.planning;
	json_auto_t *targets = json_object();
	struct vrms_format line = vrms_format("%lld. %s", number, turn->host);

	for (int i = 0; i < planning->outcome->move_count; i++) {
		vrms_field_add(targets,
			       vrms_model_node_name(planning->model,
						    planning->outcome->moves[i].to),
			       1);
	}
	VRMS_EACH_MEMBER (host, count, targets) {
		vrms_format_append(&line, "%s %s to %s", strchr(line.text, ':') != NULL ? "," : ":",
				   vrms_format_vm_count(json_integer_value(count)).text, host);
	}
	vrms_format_append(&line, "%s", json_object_size(targets) == 0 ? ": no VM moves" : "");
	if (turn->risk.text[0] != '\0') {
		vrms_format_append(&line, "; while it is away, %s", turn->risk.text);
	}
	VRMS_SAY(task, "%s", line.text);
}

/* Simulates the turn of the next host in `cluster`.  Returns 1 if it has a risk. */
static int rehearse_turn(const struct roll *roll, const json_t *record,
			 struct vrms_dry_run *cluster, struct vrms_error *error)
{
	struct vrms_roll_turn turn VRMS_CLEANUP(vrms_roll_turn_done) = {0};

	vrms_roll_turn_init(&turn, record, cluster);
	int rc = vrms_roll_turn_plan(&turn, record, &roll->snapshot, error);

	if (rc < 0) {
		return rc;
	}
	print_turn(roll->task, &turn, vrms_field_int(record, "done") + 1);
	vrms_restart_warn_of_split(roll->cib, turn.host);
	const struct vrms_relocation back = {
	    .options = &turn.options,
	    .reopen = vrms_roll_find(record, "drained", turn.host) < 0 ? turn.host : NULL};

	vrms_dry_run_done(cluster);
	rc = vrms_relocate_simulate(&back, turn.drain.cluster.cib, cluster, NULL, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s cannot be undrained", turn.host);
	}
	return turn.risk.text[0] != '\0';
}

static int rehearse(const struct roll *roll, struct vrms_error *error)
{
	struct vrms_dry_run cluster VRMS_CLEANUP(vrms_dry_run_done) = {0};
	json_auto_t *record = json_copy(roll->wanted);
	bool has_risk = false;

	for (; vrms_roll_host(record)[0] != '\0'; vrms_field_add(record, "done", 1)) {
		if (vrms_field_int(record, "done") == TURNS_OF_MANY &&
		    vrms_cib_count_nodes(roll->cib, VRMS_CIB_NODE_REMOTE) > RING_HOSTS_MAX) {
			VRMS_SAY(roll->task, "Each further host is checked when its turn comes.");
			break;
		}
		int rc = rehearse_turn(roll, record, &cluster, error);

		if (rc < 0) {
			return rc;
		}
		has_risk = has_risk || rc == 1;
	}
	if (has_risk && !roll->options->accept_risk) {
		return vrms_error_set(error, -ECANCELED,
				      "the cluster cannot tolerate the loss of another host during "
				      "this roll; --accept-risk begins it all the same");
	}
	return 0;
}

static int set_running(struct roll *roll, json_t *changes, struct vrms_error *error)
{
	/* A remote host takes its turn itself, for which it needs the CIB. */
	VRMS_EACH (name, json_object_get(roll->record, "hosts")) {
		const char *host = json_string_value(name);

		if ((json_int_t)name_at >= vrms_field_int(roll->record, "done") &&
		    vrms_cib_is_parked(roll->cib, vrms_cib_find_node(roll->cib, host)) &&
		    vrms_remote_host_unpark(host, error) < 0) {
			json_decref(changes);
			return -EHOSTDOWN;
		}
	}
	json_object_update_new(changes, json_pack("{s:s, s:s, s:I}", "state", "running", "reason",
						  "", "since", (json_int_t)time(NULL)));
	int rc = vrms_roll_change(&roll->record, changes, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_SAY(roll->task,
		 "The roll goes on without this command. \"vrms roll --wait\" follows it "
		 "from any host.");
	return watch(roll->task, roll->record);
}

/* The record comes before the orders, because a host drops an order that has no record. */
static int launch(struct roll *roll, struct vrms_error *error)
{
	json_auto_t *order = json_copy(roll->wanted);
	int rc =
	    isatty(STDIN_FILENO) ? vrms_task_ask(roll->task, "Reboot these hosts in turn?") : 0;

	json_object_set(order, "command", roll->command);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_roll_change(&roll->record, json_incref(roll->wanted), error);
	if (rc < 0) {
		return rc;
	}
	rc = check_orders(roll, order, error);
	return rc < 0 ? rc : set_running(roll, json_object(), error);
}

/* One late heartbeat on a busy host is no reason to refuse. */
static int read_healthy_status(struct roll *roll, struct vrms_error *error)
{
	for (int looks = 1;; looks++) {
		vrms_snapshot_done(&roll->snapshot);
		int rc = vrms_roll_check_health(&roll->snapshot, error);

		if (rc != -EAGAIN || looks == HEALTH_LOOKS) {
			return rc;
		}
		vrms_sleep_ms(POLL_MS);
	}
}

static int begin(struct roll *roll, char *const *words, struct vrms_error *error)
{
	const struct options *options = roll->options;

	if (vrms_field_is(roll->record, "state", "running")) {
		return vrms_error_set(error, -EBUSY, "a roll is running already: %s",
				      vrms_roll_describe(roll->record).text);
	}
	roll->command = json_array();
	roll->wanted =
	    json_pack("{s:s, s:s, s:s, s:[], s:[], s:s, s:i, s:i, s:i, s:i, s:I, s:I}", "id",
		      vrms_format("%08x%08x", vrms_entropy(), vrms_entropy()).text, "state",
		      "stopped", "reason", "the hosts have not been told yet", "hosts", "drained",
		      "phase", "wait", "done", 0, "boot", 0, "attempt", 1, "risk",
		      options->accept_risk, "since", (json_int_t)time(NULL), "timeout",
		      (json_int_t)(options->common.timeout_ms / 1000 ?: VRMS_ROLL_TIMEOUT_S));
	int rc = read_healthy_status(roll, error);

	if (rc < 0) {
		return rc;
	}
	rc = ask_hosts(roll, NULL, error);
	if (rc < 0) {
		return rc;
	}
	rc = read_arguments(roll, words, error);
	if (rc < 0) {
		return rc;
	}
	if (vrms_roll_host(roll->wanted)[0] == '\0') {
		puts("No host needs a reboot. \"vrms roll --all\" takes all hosts.");
		return VRMS_EXIT_OK;
	}
	rc = check_vms(roll, error);
	if (rc < 0) {
		return rc;
	}
	rc = rehearse(roll, error);
	return rc < 0 || options->common.dry_run ? rc : launch(roll, error);
}

/* ---- a roll that exists */

/* The host begins its turn again, unless it has already rebooted as it should. */
static int resume(struct roll *roll, struct vrms_error *error)
{
	const char *host = vrms_roll_host(roll->record);
	const char *absent = vrms_roll_find_absent(roll->cib, "");

	if (vrms_field_is(roll->record, "state", "running")) {
		return watch(roll->task, roll->record);
	}
	if (absent != NULL) {
		return vrms_error_set(error, -EAGAIN, "%s is not in the cluster", absent);
	}
	int rc = check_orders(roll, NULL, error);

	if (rc < 0) {
		return rc;
	}
	int64_t boot = vrms_restart_boot_id(host, error);

	if (boot == 0) {
		return -EIO;
	}
	json_t *changes =
	    json_pack("{s:I}", "attempt", vrms_field_int(roll->record, "attempt") + 1);

	if (!vrms_field_is(roll->record, "phase", "reboot") ||
	    boot == vrms_field_int(roll->record, "boot")) {
		vrms_field_set_text(changes, "phase", "wait");
	}
	if (roll->options->accept_risk) {
		vrms_field_set_int(changes, "risk", 1);
	}
	if (roll->options->common.timeout_ms > 0) {
		vrms_field_set_int(changes, "timeout", roll->options->common.timeout_ms / 1000);
	}
	return set_running(roll, changes, error);
}

static int halt(struct roll *roll, struct vrms_error *error)
{
	bool cancels = roll->options->cancel;

	if (!cancels && !vrms_field_is(roll->record, "state", "running")) {
		puts("The roll has stopped already. \"vrms roll --cancel\" ends it for good.");
		return VRMS_EXIT_OK;
	}
	int rc =
	    vrms_roll_change(&roll->record,
			     json_pack("{s:s, s:s}", "state", cancels ? "cancelled" : "stopped",
				       "reason", "an administrator has asked for that"),
			     error);

	if (rc == 0) {
		VRMS_SAY(roll->task,
			 "The roll is %s at %s. A migration, command or reboot that has begun "
			 "goes on, and a drained host stays drained.",
			 vrms_field_text(roll->record, "state"), vrms_roll_host(roll->record));
	}
	return rc;
}

/* An administrator whose host has just rebooted can type --wait before the host has joined. */
static int read_first_cib(struct roll *roll, struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, JOIN_MS);
	int rc = vrms_roll_read_cib(NULL, &roll->cib, error);

	if (rc != -ENOTCONN || !roll->options->wait) {
		return rc;
	}
	VRMS_SAY(roll->task,
		 "This host is not in the cluster. The command waits a minute for it to join.");
	while (rc == -ENOTCONN && vrms_deadline_pause(&deadline, POLL_MS)) {
		vrms_error_clear(error);
		rc = vrms_roll_read_cib(NULL, &roll->cib, error);
	}
	return rc;
}

static int dispatch(struct vrms_task *task)
{
	const struct options *options = task->settings;
	struct roll roll VRMS_CLEANUP(roll_done) = {.task = task, .options = options};
	int verbs = options->stop + options->resume + options->cancel + options->wait;

	if (verbs > 1 ||
	    (verbs == 1 && (task->arg_count > 0 || options->all || options->common.dry_run))) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "--stop, --continue, --cancel and --wait go neither with each "
		    "other nor with hosts, a command, --all or --dry-run");
	}
	int rc = read_first_cib(&roll, task->error);

	if (rc < 0) {
		return rc;
	}
	roll.record = vrms_roll_read(roll.cib);
	if (verbs == 0) {
		return begin(&roll, task->args, task->error);
	}
	if (options->wait && roll.record != NULL) {
		return watch(roll.task, roll.record);
	}
	if (!vrms_roll_is_open(roll.record)) {
		return vrms_error_set(task->error, -ENOENT, "no roll is under way");
	}
	return options->resume ? resume(&roll, task->error) : halt(&roll, task->error);
}

static int run_roll(struct vrms_task *task)
{
	const struct options *options = task->settings;
	int tries = options->stop || options->cancel ? VRMS_PLANNING_TRIES : 1;
	int rc;

	do { /* A stop must not be lost because the roll has just taken a step. */
		rc = dispatch(task);
	} while ((rc == -EAGAIN || rc == -ESTALE) && --tries > 0);
	if (rc > 0) {
		return rc;
	}
	int status = vrms_planning_conclude(rc, true, task->error);

	return rc == -ECANCELED ? VRMS_EXIT_NOT_SO : status;
}

const struct vrms_command *vrms_roll_rows(void)
{
	static const struct vrms_param options[] = {
	    {"all", VRMS_FLAG_IN(struct options, all),
	     .shortdesc = "take all hosts, and not only those that need a reboot"},
	    {"accept-risk", VRMS_FLAG_IN(struct options, accept_risk),
	     .shortdesc = "go on although the cluster could not tolerate the loss of another host"},
	    VRMS_OPTION_TIMEOUT(
		1000, "stop the roll if one step takes longer than this (default: 30min)"),
	    {"stop", VRMS_FLAG_IN(struct options, stop),
	     .shortdesc = "let the roll begin no further step"},
	    {"continue", VRMS_FLAG_IN(struct options, resume),
	     .shortdesc = "go on with a roll that has stopped"},
	    {"cancel", VRMS_FLAG_IN(struct options, cancel), .shortdesc = "end the roll for good"},
	    {"wait", VRMS_FLAG_IN(struct options, wait),
	     .shortdesc = "follow the roll until it is finished or has stopped"},
	    VRMS_OPTION_YES,
	    VRMS_OPTION_DRY_RUN,
	};
	static const struct vrms_command rows[] = {
	    {"roll", "[HOST]... [-- COMMAND...]",
	     "drain and reboot one host after the other, and run a command on each",
	     .details = "Without names it takes the hosts that have a newer kernel installed, or "
			"whose VMs run a deleted QEMU. COMMAND, such as an upgrade, runs as root "
			"on each host before its reboot.",
	     VRMS_OPTIONS(options, struct options), VRMS_PLAIN_TASK(run_roll),
	     .example = "vrms roll --dry-run\nvrms roll kvm1 kvm2 --accept-risk"},
	    {"roll-step", "", .run = vrms_command_roll_step},
	    {"roll-command", "ATTEMPT", .run = vrms_command_roll_command},
	    {NULL},
	};

	return rows;
}
