/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/relocate.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/domain/commit.h"
#include "cli/domain/explain.h"
#include "cli/domain/migration.h"
#include "cli/domain/turn.h"
#include "cli/planning/batch.h"
#include "cli/planning/batch_turn.h"
#include "cli/planning/hand_over.h"
#include "cli/planning/lists_write.h"
#include "common/array.h"
#include "common/local_time.h"
#include "common/printable.h"
#include "common/clock.h"
#include "pacemaker/cib_change.h"
#include "placement/io/import.h"

enum {
	POLL_MS_MIN = 50,
	POLL_MS_MAX = 1000,
	IDLE_ELSEWHERE_MS = 8000, /* idle for so long with VMs elsewhere: Pacemaker's own choice */
	ROUNDS_MAX = 100000,
	SPARE_MOVES = 10,
};

/* A decision being carried out. */
struct course {
	const struct vrms_relocation *steer;
	struct vrms_dry_run *cluster;
	const char *empty;  /* a node that no VM shall be left on, or NULL */
	json_t *told;       /* VM: the node it was told to go to last */
	const char *origin; /* rehearsal: the CIB before all of it */
	json_t *strays;     /* and VMs that were seen elsewhere than they should be */
	json_t *online;     /* for vrms_vm_check_members() */
	json_t *running;    /* {VM: true}: those that ran before a host left */
	bool has_lost_host;
	bool hands_over;        /* vrms_hand_over_end() is due */
	bool needs_constraints; /* as in struct vrms_vm_moves */
	struct vrms_planned_move *legs;
	int count, first, end; /* [first, end): the batch under way */
	int checked;           /* [0, checked) need no new check when a stale patch is made again */
	int done;              /* moves so far */
	char until[32];        /* "": nothing of ours is in the CIB */
};

static void forget(struct course *course)
{
	vrms_planned_moves_free(course->legs, course->count);
	course->legs = NULL;
	course->count = course->first = course->end = course->checked = 0;
}

/* The next batch; false: there is none, or none is allowed. */
static bool next_batch(struct course *course)
{
	course->first = course->end;
	while (course->end < course->count &&
	       course->end - course->first < course->steer->moves_max - course->done &&
	       course->legs[course->end].batch == course->legs[course->first].batch) {
		course->end++;
	}
	return course->end > course->first;
}

/* Is everything where the rest of the course expects it?  A VM that moves twice is looked at
 * where it moves first.
 */
static bool is_on_course(const struct course *course, const struct vrms_model *model)
{
	for (int i = course->end; i < course->count; i++) {
		const struct vrms_planned_move *leg = &course->legs[i];
		int vm = vrms_model_find_vm(model, leg->vm);
		int to = vrms_model_find_node(model, leg->to);
		bool again = false;

		for (int k = course->end; k < i; k++) {
			again = again || strcmp(course->legs[k].vm, leg->vm) == 0;
		}
		if (vm < 0 || to < 0 || vrms_model_node_state(model, to) != VRMS_NODE_ONLINE ||
		    (!again && strcmp(vrms_planned_host(model, vrms_model_vm_host(model, vm)),
				      leg->from) != 0)) {
			return false;
		}
	}
	return course->end < course->count;
}

/* ---- waiting */

/* Returns whether all VMs have arrived.  If not, `why` names one that has not, with the reason. */
static bool have_arrived(const struct course *course, const struct vrms_planning *now,
			 struct vrms_format *why)
{
	const struct vrms_model *model = now->model;
	const char *left = course->empty == NULL ? NULL : vrms_planned_vm_on(model, course->empty);

	if (left != NULL) {
		*why = vrms_explain_not_moved(now->live, left, NULL);
		return false;
	}
	for (int i = course->first; i < course->end; i++) {
		const struct vrms_planned_move *leg = &course->legs[i];

		if (!vrms_planned_move_is_done(leg, model)) {
			*why = vrms_explain_not_moved(now->live, leg->vm, leg->to);
			return false;
		}
	}
	return true;
}

static int check_members(const struct course *course, const struct vrms_planning *now,
			 struct vrms_error *error)
{
	return course->cluster->cib != NULL
		   ? 0
		   : vrms_vm_check_members(now->live, course->online, error);
}

static int look(const struct course *course, struct vrms_cib_follower *follower, json_t *attempts,
		bool *ret_arrived, bool *ret_idle, struct vrms_format *why,
		struct vrms_error *error)
{
	struct vrms_dry_run followed = *course->cluster;
	const struct vrms_planning_options options = {.cluster = &followed};
	struct vrms_planning now VRMS_CLEANUP(vrms_planning_close) = {0};

	followed.follower = follower;
	int rc = vrms_planning_open(&now, &options, error);

	if (rc < 0) {
		return rc;
	}
	if (!now.facts.has_quorum) {
		return vrms_error_set(error, -ENOTCONN, "this partition has no quorum");
	}
	rc = course->end > course->first ? check_members(course, &now, error) : 0;
	if (rc < 0) {
		return rc;
	}
	int closed = vrms_cib_find_node(now.live, course->empty);

	/* The simulation gets here too, and finds an overridden standby before a VM moves. */
	if (closed >= 0 && !vrms_cib_node(now.live, closed)->is_standby) {
		return vrms_error_set(error, -EPERM,
				      "a rule or a second standby attribute keeps %s out of "
				      "standby; to remove such attributes: vrms undrain %s",
				      course->empty, course->empty);
	}
	*ret_arrived = have_arrived(course, &now, why);
	rc = vrms_commit_check_repeats(now.live, attempts, error);
	return rc < 0
		   ? rc
		   : vrms_dry_run_is_idle(course->cluster, now.facts.controller, ret_idle, error);
}

/* Until all VMs are where they were told to go and nothing else goes on. */
static int wait_for(const struct course *course, struct vrms_error *error)
{
	int64_t timeout_ms = course->steer->options->common.timeout_ms ?: VRMS_PLANNING_WAIT_MS;
	json_auto_t *attempts = json_object();
	struct vrms_cib_follower follower VRMS_CLEANUP(vrms_cib_follower_done) = {0};
	int64_t begin_ms = vrms_now_ms(), idle_ms = 0;
	bool rested = false; /* rehearsal: it has done all that it wanted to */

	for (;;) {
		int64_t now_ms = vrms_now_ms();
		bool arrived = false, idle = false;
		struct vrms_format why = {""};
		int rc = look(course, &follower, attempts, &arrived, &idle, &why, error);

		if (rc == 0 && arrived && idle && !vrms_cib_follower_confirm(&follower)) {
			continue;
		}
		if (rc < 0 || (arrived && idle)) {
			return rc;
		}
		idle_ms = !idle ? 0 : idle_ms == 0 ? now_ms : idle_ms;
		if (course->cluster->cib != NULL && !rested) {
			rested = true;
			continue;
		}
		if (idle && (rested || now_ms - idle_ms > IDLE_ELSEWHERE_MS)) {
			return vrms_error_set(error, -ECANCELED, "%s", why.text);
		}
		if (now_ms - begin_ms > timeout_ms) {
			return vrms_error_set(error, -ETIMEDOUT, "not done within %lld s",
					      (long long)timeout_ms / 1000);
		}
		rc = vrms_task_pause_for_change(
		    &follower, MIN(POLL_MS_MIN + (now_ms - begin_ms) / 4, POLL_MS_MAX), error);
		if (rc < 0) {
			return rc;
		}
	}
}

/* Is each VM where it was told to go, or where it was?  Names those that are not. */
static int compare(const struct course *course, struct vrms_error *error)
{
	struct vrms_model *old VRMS_CLEANUP(vrms_model_freep) = NULL;
	struct vrms_model *new VRMS_CLEANUP(vrms_model_freep) = NULL;
	int rc = vrms_import_text(course->origin, "CIB", NULL, &old, error);

	rc = rc < 0 ? rc
		    : vrms_import_text(course->cluster->cib, "rehearsed CIB", NULL, &new, error);
	for (int vm = 0; new != NULL &&vm < vrms_model_vm_count(new); vm++) {
		const char *name = vrms_model_vm_name(new, vm);
		const char *host = vrms_planned_host(new, vrms_model_vm_host(new, vm));
		const char *told = json_string_value(json_object_get(course->told, name));
		int was = vrms_model_find_vm(old, name);

		told = told != NULL ? told
		       : was < 0    ? host
				    : vrms_planned_host(old, vrms_model_vm_host(old, was));
		/* One that waited for room starts as soon as there is some, before it is told. */
		if (told[0] != '\0' && strcmp(host, told) != 0) {
			json_object_set_new(course->strays, name, json_true());
			rc = vrms_error_set(error, -ECANCELED,
					    "Pacemaker would run VM '%s' on '%s', not on '%s'",
					    name, host, told);
		}
	}
	return rc;
}

/* ---- rounds */

/* From the first change on, signals wait until vrms_task_pause(), so that what is in the CIB is
 * known at every moment. */
static void begin_change(const struct course *course)
{
	if (course->cluster->cib == NULL) {
		vrms_task_hold_signals();
	}
}

static int write_batch(const struct vrms_planning *planning, struct course *course,
		       struct vrms_error *error)
{
	const struct vrms_quantity until = vrms_utc_date_in(VRMS_MOVE_LIFE_S);
	struct vrms_cib_move *moves VRMS_CLEANUP(vrms_freep) = NULL;
	const char *mover = course->cluster->cib == NULL ? vrms_moves_mover(planning->live) : NULL;
	int count = 0;

	VRMS_EACH_IN (leg, course->legs + course->first, course->end - course->first) {
		*VRMS_APPEND(moves, count) = (struct vrms_cib_move){leg->vm, leg->to};
	}
	const struct vrms_cib_moves steering = {moves, count, until.text, mover,
						.is_automatic =
						    course->steer->options->is_automatic};
	int rc = vrms_dry_run_steer(course->cluster, planning->text, &steering, error);

	if (rc == 0) {
		memcpy(course->until, until.text, sizeof(course->until));
	}
	return rc;
}

static int check_peace(const struct vrms_planning *planning, const struct course *course,
		       struct vrms_error *error)
{
	if (!planning->facts.has_quorum) {
		return vrms_error_set(error, -ENOTCONN,
				      "this partition has no quorum: nothing is changed");
	}
	if (course->cluster->cib == NULL && strcmp(planning->facts.until, course->until) != 0 &&
	    vrms_moves_check_known(planning->live, error) < 0) {
		return -EBUSY;
	}
	return check_members(course, planning, error);
}

static void tell(struct course *course)
{
	VRMS_EACH_IN (leg, course->legs + course->first, course->end - course->first) {
		json_object_set_new(course->told, leg->vm, json_string(leg->to));
		if (course->steer->is_recovery || course->steer->options->is_automatic ||
		    course->cluster->cib != NULL) {
			continue;
		}
		fprintf(stderr, "%s %s: %s -> %s\n", vrms_move_kind_name(leg->kind),
			vrms_printable(leg->vm).text,
			vrms_printable(leg->from[0] != '\0' ? leg->from : "-").text,
			vrms_printable(leg->to).text);
	}
}

static bool is_planned(const struct course *course, const char *vm)
{
	for (int i = 0; i < course->count; i++) {
		if (strcmp(course->legs[i].vm, vm) == 0) {
			return true;
		}
	}
	return false;
}

/* A VM that a fail-over has left down needs the free capacity more than the planned moves do. */
static int check_recovered(struct course *course, const struct vrms_model *model,
			   struct vrms_error *error)
{
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		const char *name = vrms_model_vm_name(model, vm);
		int host = vrms_model_vm_host(model, vm);

		if (host >= 0 && vrms_model_node_state(model, host) != VRMS_NODE_OFFLINE) {
			json_object_set_new(course->running, name, json_true());
		} else if (course->has_lost_host &&
			   json_object_get(course->running, name) != NULL &&
			   !is_planned(course, name)) {
			return vrms_error_set(
			    error, -ECANCELED,
			    "VM '%s' does not run after the fail-over, so nothing more is moved; "
			    "\"vrms place\" makes room for it",
			    name);
		}
	}
	return 0;
}

/* Goes on as decided, or decides anew when things are not as they were meant to be, or when
 * all of it is done: there may be more to do.
 */
static int choose(struct vrms_planning *planning, struct course *course, struct vrms_error *error)
{
	const struct vrms_relocation *steer = course->steer;
	int rc;

	if (is_on_course(course, planning->model)) {
		return 0;
	}
	rc = steer->decide(planning, steer->options, error);
	if (rc == 0 && steer->check != NULL) {
		rc = steer->check(planning, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (course->done > 2 * vrms_model_vm_count(planning->model) + SPARE_MOVES) {
		return vrms_error_set(error, -ECANCELED, "VMs do not stay where they are moved");
	}
	forget(course);
	course->legs = vrms_planned_moves_new(planning);
	course->count = planning->outcome->move_count;
	return 0;
}

/* Checks the batch, writes its constraints and follows its migrations. */
static int run_batch(const struct vrms_planning *planning, struct course *course,
		     struct vrms_error *error)
{
	const struct vrms_relocation *steer = course->steer;
	struct vrms_batch batch VRMS_CLEANUP(
	    vrms_batch_done) = {steer, course->legs + course->first, course->end - course->first,
				course->online};
	bool is_live = course->cluster->cib == NULL;
	int rc = is_live ? vrms_batch_turn_take_vms(&batch, error) : 0;

	if (rc == 0 && is_live) {
		rc = vrms_batch_open(&batch, error);
	}
	if (rc == 0 && is_live && course->checked < course->end) {
		rc = vrms_batch_check(&batch, planning->model);
		course->checked = course->end;
	}
	if (rc == 0 && is_live && !vrms_turn_is_held(VRMS_TURN_MOVES, NULL)) {
		rc = vrms_error_set(error, -EAGAIN, "others have had their turn during a backup");
	}
	if (rc == 0) {
		begin_change(course);
		rc = write_batch(planning, course, error);
	}
	if (rc < 0) {
		course->end = course->first; /* not begun */
		return rc;
	}
	tell(course);
	rc = is_live ? vrms_batch_follow(&batch) : 0;
	course->needs_constraints = batch.needs_constraints;
	course->done += batch.count - batch.undone;
	return rc;
}

/* Lets the commands that wait go first.  One of them may have been killed in a migration. */
static int take_turn(const struct course *course, struct vrms_error *error)
{
	int rc = course->cluster->cib != NULL ? 0 : vrms_batch_turn_take(course->steer, error);

	return rc > 0 ? wait_for(&(struct course){course->steer, course->cluster}, error) : rc;
}

/* Carries out one batch; *ret_done: there was nothing to do. */
static int go_round(struct course *course, bool *ret_done, struct vrms_error *error)
{
	struct vrms_planning planning VRMS_CLEANUP(vrms_planning_close) = {0};
	int rc = vrms_planning_open(&planning, course->steer->options, error);

	rc = rc < 0 ? rc : check_peace(&planning, course, error);
	rc = rc < 0 ? rc : choose(&planning, course, error);
	rc = rc < 0 ? rc : check_recovered(course, planning.model, error);
	*ret_done = rc == 0 && !next_batch(course);
	if (rc < 0 || *ret_done) {
		return rc;
	}
	rc = run_batch(&planning, course, error);
	rc = rc < 0 ? rc : wait_for(course, error);
	return rc < 0 || course->origin == NULL ? rc : compare(course, error);
}

/* Removes the constraints after a failure, even if Pacemaker then stops a resource. */
static int withdraw(struct course *course, struct vrms_error *error)
{
	if (course->until[0] == '\0' || course->cluster->cib != NULL) {
		return 0;
	}
	if (!vrms_turn_is_held(VRMS_TURN_MOVES, NULL)) {
		return vrms_error_set(error, -EBUSY, "another command has its turn");
	}
	if (course->needs_constraints) {
		return vrms_error_set(error, -EBUSY, "a migration may still be under way");
	}
	struct vrms_cib_moves none = {0};
	int rc = vrms_cib_commit(&(struct vrms_cib_commit){vrms_dry_run_edit_moves, &none}, error);

	if (rc == 0) {
		course->until[0] = '\0';
	}
	return rc;
}

/* Takes the constraints out, waits until Pacemaker has done the fail-over, and drops the plan.
 * error: says what has happened. */
static int yield_to_failover(struct course *course, struct vrms_error *error)
{
	if (!course->steer->is_recovery) {
		fprintf(stderr, "%s; planning again after the fail-over\n",
			vrms_printable(error->text).text);
	}
	forget(course);
	course->has_lost_host = true;
	int rc = withdraw(course, error);

	vrms_batch_turn_end();
	return rc < 0 ? rc : wait_for(course, error);
}

static int do_moves(struct course *course, struct vrms_error *error)
{
	const struct vrms_relocation *steer = course->steer;
	struct vrms_batch_stale stale = {0};
	int rc;
	bool done = steer->decide == NULL;

	/* A fail-over under way comes first. */
	rc = !done ? wait_for(course, error) : steer->close != NULL ? take_turn(course, error) : 0;
	for (int round = 0; rc == 0 && !done && round < ROUNDS_MAX; round++) {
		rc = vrms_task_pause(0, error); /* the last one may not have had to wait */
		rc = rc < 0 || steer->go_on == NULL ? rc : steer->go_on(steer->context, error);
		rc = rc < 0 || stale.count > 0 ? rc : take_turn(course, error);
		rc = rc < 0 ? rc : go_round(course, &done, error);
		if (vrms_batch_turn_tries_again(steer, rc, &stale)) {
			if (steer->options->is_automatic) {
				forget(course); /* the change may forbid the move */
			}
			rc = vrms_task_pause(VRMS_PLANNING_STALE_MS, error);
		} else if (steer->options->is_automatic) {
			continue;
		} else if (rc == -EHOSTDOWN) {
			rc = yield_to_failover(course, error);
		} else if (rc == -EAGAIN) {
			/* The next round avoids the refused move, or waits for the backup. */
			forget(course);
			rc = 0;
		}
	}
	return rc;
}

static void course_done(struct course *course)
{
	forget(course);
	json_decref(course->told);
	json_decref(course->online);
	json_decref(course->running);
}

/* Removes the constraints and changes the standby.  Pacemaker itself moves the VMs that are left on
 * a host that goes into standby. */
static int finish(struct course *course, struct vrms_error *error)
{
	const struct vrms_relocation *steer = course->steer;
	const struct vrms_cib_moves end = {.close = steer->close,
					   .reopen = steer->reopen,
					   .keeps_others = steer->reopen != NULL};
	struct vrms_batch rest VRMS_CLEANUP(vrms_batch_done) = {steer, .online = course->online};
	bool follows = steer->close != NULL && course->cluster->cib == NULL;
	int rc = course->cluster->cib == NULL ? vrms_hand_over_begin(&end, error) : 0;

	course->hands_over = rc > 0;
	rc = MIN(rc, 0);
	if (rc == 0 && follows) {
		rc = vrms_batch_open(&rest, error);
	}
	if (rc == 0) {
		rc = vrms_dry_run_steer(course->cluster, NULL, &end, error);
	}
	if (rc < 0 || steer->close == NULL) {
		return rc;
	}
	course->until[0] = '\0';
	course->empty = steer->close;
	if (course->cluster->cib == NULL) {
		vrms_batch_turn_end();
	}
	rc = follows ? vrms_batch_follow(&rest) : 0;
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s stays in standby", steer->close);
	}
	return wait_for(course, error);
}

/* Moves, and what the nodes are to be in the end; call course_done() in every case. */
static int carry_out(const struct vrms_relocation *steer, struct course *course,
		     struct vrms_error *error)
{
	struct vrms_error later;
	int rc;

	course->told = json_object();
	course->online = json_object();
	course->running = json_object();
	course->steer = steer;
	course->cluster = steer->options->cluster;
	rc = do_moves(course, error);
	if (rc == 0 &&
	    (course->until[0] != '\0' || steer->close != NULL || steer->reopen != NULL)) {
		begin_change(course);
		rc = finish(course, error);
	}
	if (course->hands_over) {
		vrms_hand_over_end();
	}
	if (rc < 0 && withdraw(course, &later) < 0) {
		fprintf(stderr, "the moves stay in the CIB until they expire: %s\n", later.text);
	}
	return rc;
}

int vrms_relocate_run(const struct vrms_relocation *steer, struct vrms_error *error)
{
	struct course course VRMS_CLEANUP(course_done) = {0};
	int rc;

	/* Any other caller may have steps of its own to undo. */
	if (!vrms_interrupt_is_at_once()) {
		vrms_task_hold_signals();
	}
	rc = carry_out(steer, &course, error);
	vrms_batch_turn_end();
	vrms_task_hold_signals();
	return rc < 0 ? rc : vrms_planning_refresh_lists(steer->options, error);
}

int vrms_relocate_simulate(const struct vrms_relocation *steer, const char *cib,
			   struct vrms_dry_run *cluster, json_t *strays, struct vrms_error *error)
{
	struct vrms_planning_options options = *steer->options;
	struct vrms_relocation rehearsed = *steer;
	struct course course = {.origin = steer->decide == NULL ? NULL : cib, .strays = strays};
	struct vrms_error more;
	int rc = vrms_dry_run_begin(cluster, cib, error), odd;

	options.cluster = cluster;
	options.state = NULL;
	rehearsed.options = &options;
	rc = rc < 0 ? rc : carry_out(&rehearsed, &course, error);
	rc = rc < 0 ? rc : vrms_dry_run_settle(cluster, error);
	if (course.origin != NULL && (rc == 0 || rc == -ECANCELED)) {
		odd = compare(&course, rc == 0 ? error : &more);
		rc = rc < 0 ? rc : odd;
	}
	course_done(&course);
	return rc;
}
