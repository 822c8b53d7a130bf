/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm migrate.
 *
 * To Pacemaker a migrate_to that fails, refused or aborted, is a reason to stop the VM on both
 * hosts and start it anew (unpack_migrate_to_failure() in lib/pengine/unpack.c).  So what can be
 * known is checked before, and an abort happens while the resource is held.
 */
#include <unistd.h>

#include "cli/vm/commands.h"
#include "cli/vm/hosts.h"
#include "cli/vm/why.h"
#include "placement/cib_steer.h"

enum { FIGURES_MS = 500, CONNECT_MS = 20000 };

struct trip {
	struct vrms_machine *machine;
	const char *from, *to;
	json_t *look, *home; /* the answers of its host to "look" and "fit" */
	json_t *problems;
	int64_t figures_ms;
};

#define PROBLEM(trip, ...) json_array_append_new((trip)->problems, vrms_sentence(__VA_ARGS__))

/* ---- can it leave? */

static bool has_option(struct vrms_errand *errand, const struct trip *trip, const char *word)
{
	return strstr(vrms_hosts_param(errand, trip->machine, "migrate_options") ?: "", word) !=
	       NULL;
}

static json_t *fit_request(struct vrms_errand *errand, const struct trip *trip)
{
	return vrms_hosts_fit_request(errand, trip->machine, vrms_field_text(trip->look, "live"),
				      NULL);
}

/* Source: qemuMigrationSrcIsAllowed() and qemuMigrationSrcIsSafe() of libvirt. */
static int check_departure(struct vrms_errand *errand, struct trip *trip)
{
	struct vrms_blueprint live VRMS_CLEANUP(vrms_blueprint_done) = {0};
	int rc = vrms_hosts_ask(errand, trip->machine, trip->from, VRMS_VERB("look"), &trip->look);

	rc = rc
		 ?: vrms_hosts_ask(errand, trip->machine, trip->from, fit_request(errand, trip),
				   &trip->home);
	rc = rc
		 ?: vrms_blueprint_open(&live, vrms_field_text(trip->look, "live"),
					trip->machine->name, errand->error);
	if (rc < 0 || errand->options.cold) {
		return rc;
	}
	const char *unshared =
	    json_object_iter_key(json_object_iter(json_object_get(trip->home, "unshared")));

	if (unshared != NULL && !has_option(errand, trip, "--unsafe") &&
	    !has_option(errand, trip, "--copy-storage")) {
		PROBLEM(trip,
			"libvirt does not take %s for shared storage, and migrate_options lacks "
			"--unsafe",
			unshared);
	}
	if (vrms_field_int(trip->look, "snapshots") > 0) {
		PROBLEM(trip, "libvirt migrates no domain that has snapshots of libvirt's own");
	}
	if (json_object_get(trip->look, "illness") != NULL) {
		PROBLEM(trip, "the domain is %s", vrms_field_text(trip->look, "illness"));
	}
	for (const xmlNode *at = vrms_xml_child(live.devices, "hostdev"); at != NULL;
	     at = vrms_xml_next(at, "hostdev")) {
		if (!vrms_xml_has(at, "type", "usb")) {
			PROBLEM(trip, "a device of %s is passed through to it", trip->from);
		}
	}
	return 0;
}

/* ---- can it arrive? */

/* What libvirt holds against the processor on the very host where it runs proves nothing. */
static void excuse_processor(json_t *problems, const json_t *at_home)
{
	for (size_t k = 0; k < json_array_size(at_home); k++) {
		const json_t *known = json_array_get(at_home, k);

		for (size_t i = json_array_size(problems); i-- > 0;) {
			if (json_equal(json_array_get(problems, i), known) &&
			    strncmp(json_string_value(known) ?: "", "processor ",
				    strlen("processor ")) == 0) {
				json_array_remove(problems, i);
			}
		}
	}
}

static void check_host(struct vrms_errand *errand, struct trip *trip)
{
	const struct vrms_machine *machine = trip->machine;
	const char *uri = NULL;
	json_t *fit = NULL;
	int rc = vrms_hosts_ask(errand, machine, trip->to, fit_request(errand, trip), &fit);

	/* A file system in its group moves with it. */
	int resource = vrms_machine_resource(errand, machine);
	bool brings_disks = errand->options.cold
				? vrms_cib_resource(errand->cib, resource)->parent >= 0
				: has_option(errand, trip, "--copy-storage");

	excuse_processor(json_object_get(fit, "problems"), json_object_get(trip->home, "problems"));
	if (!brings_disks) {
		vrms_hosts_judge_fit(trip->to, fit, trip->home, trip->problems);
	}
	if (rc == 0 && !errand->options.cold) {
		rc = vrms_hosts_uri(errand, machine, trip->to, &uri)
			 ?: vrms_hosts_ask(errand, machine, trip->from,
					   json_pack("{ss ss si}", "verb", "connect", "uri", uri,
						     "timeout_ms", CONNECT_MS),
					   NULL);
	}
	if (rc < 0) {
		PROBLEM(trip, "%s is not reached: %s", uri ?: trip->to, errand->error->text);
	}
}

/* Would Pacemaker move it there, and leave it there without the constraint? */
static int check_scheduler(struct vrms_errand *errand, struct trip *trip)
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
static json_t *rank_hosts(struct vrms_errand *errand, const struct trip *trip)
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

static int choose_host(struct vrms_errand *errand, struct trip *trip)
{
	json_t *hosts = trip->to != NULL
			    ? vrms_errand_keep(errand, json_pack("{sb}", trip->to, true))
			    : rank_hosts(errand, trip);
	int rc = errand->options.force ? 0 : check_departure(errand, trip);
	void *at = json_array_size(trip->problems) > 0 ? NULL : json_object_iter(hosts);

	for (; rc == 0 && at != NULL; at = json_object_iter_next(hosts, at)) {
		size_t known = json_array_size(trip->problems);

		trip->to = json_object_iter_key(at);
		rc = vrms_errand_sleep(errand, 0);
		rc = rc < 0 || trip->machine->id == NULL ? rc : check_scheduler(errand, trip);
		if (rc == 0 && json_array_size(trip->problems) == known && !errand->options.force) {
			check_host(errand, trip);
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

static struct vrms_cib_run run_on(const struct vrms_errand *errand, const struct trip *trip,
				  const char *host)
{
	int node = vrms_cib_find_node(errand->cib, host);

	return node < 0
		   ? (struct vrms_cib_run){0}
		   : vrms_cib_run(errand->cib, vrms_machine_resource(errand, trip->machine), node);
}

/* NULL: libvirt sends nothing now. */
static const json_t *ask_figures(struct vrms_errand *errand, const struct trip *trip)
{
	json_t *job = NULL;

	return vrms_hosts_ask(errand, trip->machine, trip->from, VRMS_VERB("job"), &job) == 0 &&
		       vrms_field_int(job, "data_total") > 0
		   ? job
		   : NULL;
}

static int has_arrived(struct vrms_errand *errand, struct vrms_machine *machine, void *context)
{
	struct trip *trip = context;
	struct vrms_cib_run source = run_on(errand, trip, trip->from);

	if (source.is_moving && isatty(STDERR_FILENO) &&
	    vrms_errand_elapsed_ms(errand) > trip->figures_ms) {
		const json_t *job = ask_figures(errand, trip);

		trip->figures_ms = vrms_errand_elapsed_ms(errand) + FIGURES_MS;
		if (job != NULL) {
			vrms_errand_progress(
			    errand, vrms_errand_text(errand,
						     "%lld of %lld MiB left, %lld MiB/s, the pause "
						     "will be about %lld ms",
						     vrms_field_int(job, "data_remaining") >> 20,
						     vrms_field_int(job, "data_total") >> 20,
						     vrms_field_int(job, "memory_bps") >> 20,
						     vrms_field_int(job, "downtime")));
		}
	}
	return vrms_machine_is(machine, "running") && strcmp(machine->host, trip->from) != 0 &&
	       !source.is_busy && !source.is_leaving;
}

/* Pacemaker is idle once the migrate_to has ended, or will not begin any more. */
static int is_aborted(struct vrms_errand *errand, struct vrms_machine *machine, void *context)
{
	const struct trip *trip = context;

	if (ask_figures(errand, trip) != NULL &&
	    vrms_hosts_ask(errand, machine, trip->from, VRMS_VERB("domjobabort"), NULL) == 0) {
		return 0;
	}
	return !run_on(errand, trip, trip->from).is_busy &&
	       !run_on(errand, trip, trip->to).is_busy && vrms_commit_is_idle(errand);
}

/* Pacemaker forgets the attempt and looks where the VM is: it may have arrived in the last moment.
 */
static int turn_back(struct vrms_errand *errand, struct trip *trip)
{
	struct vrms_machine *machine = trip->machine;
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};

	errand->is_undoing = true;
	VRMS_DELTA(&deltas, HOLD, machine->id,
		   .until = vrms_power_deadline(errand, machine, "migrate_to"));
	VRMS_DELTA(&deltas, UNMOVE, machine->id);
	int rc = vrms_commit(errand, &deltas, false)
		     ?: vrms_commit_await(errand, machine, "turning back", is_aborted, trip);

	rc = rc
		 ?: vrms_errand_call(errand, VRMS_ARGV("crm_resource", "--refresh", "--force",
						       "--resource", machine->id));
	rc = rc ?: vrms_commit_await(errand, machine, "turning back", vrms_commit_is_settled, NULL);
	return vrms_commit_one(errand, VRMS_DELTA_UNHOLD, machine->id) ?: rc;
}

static int unmove(struct vrms_errand *errand, const char *id, const char *old)
{
	(void)old;
	return vrms_commit_one(errand, VRMS_DELTA_UNMOVE, id);
}

/* After a migration that failed Pacemaker may have started it on the target all the same. */
static int check_arrival(struct vrms_errand *errand, const struct trip *trip)
{
	const struct vrms_machine *machine = trip->machine;
	int resource = vrms_machine_resource(errand, machine),
	    from = vrms_cib_find_node(errand->cib, trip->from);

	if (vrms_commit_has_migrated(errand->cib_text, machine->id) &&
	    strcmp(machine->host, trip->to) == 0) {
		return 0;
	}
	json_auto_t *failure = from < 0 ? NULL : vrms_why_failed(errand->cib, resource, from);

	return vrms_error_set(errand->error, VRMS_ERRAND_NOT_SO, "%s was started anew on %s: %s",
			      machine->name, machine->host,
			      json_string_value(failure) ?: "the VM did not arrive live");
}

static int travel(struct vrms_errand *errand, struct trip *trip)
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
	rc = vrms_commit_await(errand, machine, NULL, has_arrived, trip);
	if (rc < 0 && vrms_errand_sleep(errand, 1) < 0) {
		const struct vrms_error why = *errand->error;

		return turn_back(errand, trip)
			   ?: vrms_error_set(errand->error, rc, "%s; %s %s %s", why.text,
					     machine->name,
					     strcmp(machine->host, trip->from) == 0
						 ? "stays on"
						 : "had arrived already on",
					     machine->host);
	}
	rc = rc ?: unmove(errand, machine->id, NULL);
	if (rc < 0 || errand->options.dry_run != NULL) {
		return rc;
	}
	errand->undo_count--;
	return check_arrival(errand, trip);
}

/* virsh shows the progress, and aborts at SIGINT. */
static int travel_loose(struct vrms_errand *errand, struct trip *trip)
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

static int migrate(struct vrms_errand *errand, struct vrms_machine *machine, const char *to)
{
	struct trip trip = {.machine = machine,
			    .from = machine->host,
			    .to = to,
			    .problems = vrms_errand_keep(errand, json_array())};
	json_t *job = NULL;
	int rc = check_wish(errand, machine, to);

	if (rc == 0 && to != NULL && strcmp(to, trip.from) == 0) {
		vrms_machine_tell(errand, machine,
				  vrms_errand_text(errand, "is on %s already", to));
		return 0;
	}
	rc = rc ?: choose_host(errand, &trip);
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
