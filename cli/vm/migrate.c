/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm migrate. */
#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"
#include "cli/domain/move.h"
#include "cli/domain/explain.h"
#include "placement/io/cib_moves.h"

#define PROBLEM(trip, ...) json_array_append_new((trip)->problems, vrms_sentence(__VA_ARGS__))

/* ---- the target */

/* Would Pacemaker move it there, and leave it there without the constraint? */
static int check_scheduler(struct vrms_errand *errand, struct vrms_vm_move *trip)
{
	const char *id = trip->machine->id, *cib = errand->cib_text;
	struct vrms_delta move = {VRMS_DELTA_MOVE, id, trip->to,
				  .until =
				      vrms_power_deadline(errand, trip->machine, "migrate_to")};
	const struct vrms_deltas deltas = {&move, 1};
	int rc = vrms_commit_foresee(errand, &deltas, &cib);

	if (rc == 0 && strcmp(vrms_commit_host_in(errand, cib, id), trip->to) != 0) {
		json_auto_t *why =
		    vrms_why_not_on(errand->cib, vrms_machine_resource(errand, trip->machine),
				    vrms_cib_find_node(errand->cib, trip->to));

		PROBLEM(
		    trip, "%s: %s", trip->to,
		    json_string_value(why)
			?: "a constraint holds the VM on its host; \"vrms vm show\" lists them");
		return 0;
	}
	if (rc == 0 && !errand->options.cold && !vrms_commit_has_migrated(cib, id)) {
		PROBLEM(trip,
			"%s: Pacemaker would stop it on the way: it lacks allow-migrate, or stands "
			"on a resource that has to move; --cold accepts that",
			trip->to);
	}
	move.kind = VRMS_DELTA_UNMOVE;
	rc = rc ?: vrms_commit_foresee(errand, &deltas, &cib);
	if (rc == 0 && strcmp(vrms_commit_host_in(errand, cib, id), trip->to) != 0) {
		PROBLEM(trip,
			"%s: Pacemaker would move the VM away again: a preference outweighs its "
			"resource-stickiness, or it has none",
			trip->to);
	}
	return rc;
}

/* The hosts of its fail-over list, then the others. */
static json_t *rank_hosts(struct vrms_errand *errand, const struct vrms_vm_move *trip)
{
	json_t *hosts = vrms_errand_keep(errand, json_object());
	const json_t *next = vrms_machine_next_hosts(errand, trip->machine);

	for (size_t i = 0; i < json_array_size(next); i++) {
		json_object_set_new(hosts, json_string_value(json_array_get(next, i)), json_true());
	}
	for (int i = 0; i < vrms_cib_node_count(errand->cib); i++) {
		json_object_set_new(hosts, vrms_cib_node(errand->cib, i)->name, json_true());
	}
	json_object_del(hosts, trip->from);
	return hosts;
}

static int choose_host(struct vrms_errand *errand, struct vrms_vm_move *trip)
{
	json_t *hosts = trip->to != NULL
			    ? vrms_errand_keep(errand, json_pack("{sb}", trip->to, true))
			    : rank_hosts(errand, trip);
	int rc = errand->options.force ? 0 : vrms_vm_move_check_source(errand, trip);
	void *at = json_array_size(trip->problems) > 0 ? NULL : json_object_iter(hosts);

	for (; rc == 0 && at != NULL; at = json_object_iter_next(hosts, at)) {
		size_t known = json_array_size(trip->problems);

		trip->to = json_object_iter_key(at);
		rc = vrms_errand_sleep(errand, 0);
		rc = rc < 0 || trip->machine->id == NULL ? rc : check_scheduler(errand, trip);
		if (rc == 0 && json_array_size(trip->problems) == known && !errand->options.force) {
			vrms_vm_move_check_target(errand, trip);
		}
		if (json_array_size(trip->problems) == known) {
			return rc;
		}
	}
	vrms_errand_say_all(errand, "reasons", trip->problems);
	return rc
		   ?: vrms_error_set(errand->error, -ECANCELED, "%s cannot move, and stays on %s",
				     trip->machine->name, trip->from);
}

/* ---- on its way */

static int unmove(struct vrms_errand *errand, const char *id, const char *old)
{
	(void)old;
	return vrms_commit_one(errand, VRMS_DELTA_UNMOVE, id);
}

/* Pacemaker may have stopped the VM and started it anew without any failure on record. */
static int check_arrival(struct vrms_errand *errand, const struct vrms_vm_move *trip)
{
	const struct vrms_machine *machine = trip->machine;

	if (vrms_commit_has_migrated(errand->cib_text, machine->id) &&
	    strcmp(machine->host, trip->to) == 0) {
		return 0;
	}
	return vrms_error_set(errand->error, VRMS_ERRAND_NOT_SO,
			      "%s was started anew on %s: the VM did not arrive live",
			      machine->name, machine->host);
}

static int follow(struct vrms_errand *errand, struct vrms_vm_move *trip)
{
	struct vrms_vm_moves moves = {.rows = trip,
				      .count = 1,
				      .online = vrms_errand_keep(errand, json_object())};
	int rc = vrms_vm_moves_follow(errand, &moves, true);

	if (rc == -EHOSTDOWN || rc == -EREMOTEIO || rc == -ETIMEDOUT) {
		return VRMS_ERRAND_NOT_SO;
	}
	/* The next VM's migration must not hold up the fail-over. */
	return rc < 0 || moves.lost == NULL
		   ? rc
		   : vrms_commit_await(errand, trip->machine, NULL, vrms_commit_is_settled, NULL);
}

static int travel(struct vrms_errand *errand, struct vrms_vm_move *trip)
{
	struct vrms_machine *machine = trip->machine;
	struct vrms_deltas deltas = {0};

	VRMS_DELTA(&deltas, MOVE, machine->id, trip->to,
		   .until = vrms_power_deadline(errand, machine, "migrate_to"));
	int rc = vrms_commit(errand, &deltas, true);

	if (rc < 0) {
		return rc;
	}
	vrms_errand_push_undo(
	    errand,
	    (struct vrms_errand_undo){unmove, machine->id,
				      .by_hand = vrms_errand_text(
					  errand, "crm configure delete " VRMS_CIB_MOVE_PREFIX "%s",
					  machine->id)});
	vrms_errand_say(errand, "notes", "%s: migrating from %s to %s", machine->name, trip->from,
			trip->to);
	rc = follow(errand, trip);
	rc = rc ?: unmove(errand, machine->id, NULL);
	if (rc < 0 || errand->options.dry_run != NULL) {
		return rc;
	}
	errand->undo_count--;
	return check_arrival(errand, trip);
}

/* virsh shows the progress, and aborts at SIGINT. */
static int travel_loose(struct vrms_errand *errand, struct vrms_vm_move *trip)
{
	static const char *const words[] = {"--live", "--verbose", "--persistent",
					    "--undefinesource", "--desturi"};
	const char *argv[VRMS_HOSTS_WORDS_MAX];
	int count = vrms_hosts_virsh(errand, trip->machine, "migrate", argv);

	if (count < 0) {
		return count;
	}
	memcpy(argv + count, words, sizeof(words));
	int rc =
	    vrms_hosts_uri(errand, trip->machine, trip->to, argv + count + VRMS_COUNT_OF(words))
		?: vrms_errand_spawn(errand, argv);

	trip->machine->host = rc < 0 ? trip->from : trip->to;
	return rc;
}

static int check_wish(struct vrms_errand *errand, const struct vrms_machine *machine,
		      const char *to)
{
	if (machine->id == NULL && (to == NULL || errand->options.cold)) {
		return vrms_error_set(
		    errand->error, -EINVAL,
		    "%s is no resource: it moves only live, and to a host that is named",
		    machine->name);
	}
	if (!vrms_machine_is(machine, "running") && !vrms_machine_is(machine, "paused")) {
		return vrms_error_set(errand->error, -ESRCH,
				      "%s is %s: only a VM that runs can move", machine->name,
				      machine->state);
	}
	return vrms_machine_check_managed(errand, machine);
}

static int prepare(struct vrms_errand *errand, struct vrms_vm_move *trip)
{
	int resource = vrms_machine_resource(errand, trip->machine);

	/* A file system in its group moves with it. */
	trip->brings_storage =
	    trip->is_cold && vrms_cib_resource(errand->cib, resource)->parent >= 0;
	if (!errand->options.force && errand->options.dry_run == NULL) {
		int rc =
		    vrms_vm_move_await_job(errand, trip, vrms_errand_keep(errand, json_object()));

		if (rc < 0) {
			return rc;
		}
	}
	return choose_host(errand, trip);
}

static int migrate(struct vrms_errand *errand, struct vrms_machine *machine, const char *to)
{
	struct vrms_vm_move trip = {.machine = machine,
				    .from = machine->host,
				    .to = to,
				    .is_cold = errand->options.cold,
				    .problems = vrms_errand_keep(errand, json_array())};
	json_t *job = NULL;
	int rc = check_wish(errand, machine, to);

	if (rc == 0 && to != NULL && strcmp(to, trip.from) == 0) {
		vrms_machine_tell(errand, machine,
				  vrms_errand_text(errand, "is on %s already", to));
		return 0;
	}
	rc = rc ?: prepare(errand, &trip);
	if (rc < 0) {
		return rc;
	}
	rc = machine->id == NULL    ? travel_loose(errand, &trip)
	     : errand->options.cold ? vrms_power_cycle(errand, machine, trip.to, false)
				    : travel(errand, &trip);
	if (rc < 0 || errand->options.dry_run != NULL) {
		return rc;
	}
	bool has_pause =
	    vrms_hosts_ask(errand, machine, trip.to,
			   json_pack("{ss sb}", "verb", "job", "completed", true), &job) == 0 &&
	    json_object_get(job, "downtime") != NULL;

	vrms_machine_tell(errand, machine,
			  has_pause
			      ? vrms_errand_text(errand, "running on %s after a pause of %lld ms",
						 trip.to, vrms_field_int(job, "downtime"))
			      : NULL);
	return 0;
}

/* The last argument is the target if a node is called so, or no VM. */
static int take_target(struct vrms_errand *errand, const char **ret_to)
{
	struct vrms_machine *machine;
	int least = errand->options.all || errand->options.on != NULL ? 1 : 2;
	const char *last =
	    errand->word_count < least ? NULL : errand->words[errand->word_count - 1];

	if (last == NULL || strpbrk(last, "*?[") != NULL ||
	    (vrms_hosts_find(errand, last, ret_to) < 0 &&
	     vrms_machine_find(errand, last, &machine) != -ENOENT)) {
		return 0;
	}
	errand->word_count--;
	*ret_to = last;
	return errand->cib == NULL ? 0 : vrms_hosts_find(errand, last, ret_to);
}

int vrms_work_migrate(struct vrms_errand *errand)
{
	struct vrms_machine *first = NULL;
	const char *to = NULL;
	int rc = vrms_machines_open(errand) ?: take_target(errand, &to);

	rc = rc ?: vrms_machines_choose(errand, "migrate", &first);
	for (struct vrms_machine *at = first; rc == 0 && at != NULL; at = at->next_chosen) {
		rc = at == first || at->id == NULL ? 0 : vrms_errand_refresh(errand);
		vrms_machine_locate(errand, at);
		if (first->next_chosen != NULL && vrms_machine_is(at, "stopped")) {
			vrms_machine_tell(errand, at, NULL);
		} else {
			rc = rc ?: migrate(errand, at, to);
		}
	}
	if (rc == 0) {
		vrms_commit_relist(errand);
	}
	return rc;
}
