/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/paths.h"

#include <assert.h>

enum { ROUNDS_MAX = 8 };

struct run {
	const struct vrms_paths_port *port;
	struct vrms_pr_job *job;
};

static enum vrms_pr_reason reason_of(enum vrms_pr_answer answer)
{
	switch (answer) {
	case VRMS_PR_GOOD:
		return VRMS_PR_REASON_NONE;
	case VRMS_PR_UNKNOWN:
		return VRMS_PR_REASON_UNSUPPORTED;
	case VRMS_PR_FULL:
		return VRMS_PR_REASON_FULL;
	case VRMS_PR_CONFLICT:
	case VRMS_PR_OTHER:
		return VRMS_PR_REASON_REFUSED;
	default:
		return VRMS_PR_REASON_UNREACHABLE;
	}
}

static enum vrms_pr_reason read_keys(const struct run *run)
{
	enum vrms_pr_answer answer = run->port->read_keys(run->port->context, &run->job->view);

	return answer != VRMS_PR_GOOD ? reason_of(answer) : vrms_pr_what_forbids(run->job);
}

static size_t count_own(const struct run *run)
{
	size_t count = 0;

	for (size_t i = 0; i < run->job->view.key_count; i++) {
		count += run->job->view.keys[i] == run->port->key;
	}
	return count;
}

/* A single REGISTER without APTPL ends the persistence of all keys on the LUN.  So APTPL is dropped
 * only if the target rejects it and the keys are not persistent anyway. */
static enum vrms_pr_answer send_command(const struct run *run, unsigned path,
					enum vrms_paths_action action, uint64_t action_key)
{
	struct vrms_pr_job *job = run->job;
	bool registers = action == VRMS_PATHS_REGISTER || action == VRMS_PATHS_REGISTER_IGNORE;
	const struct vrms_paths_command command = {
	    action, action == VRMS_PATHS_REGISTER_IGNORE ? 0 : run->port->key, action_key,
	    job->view.is_reserved ? job->view.type : VRMS_PR_WEAR,
	    registers && !job->without_aptpl};
	enum vrms_pr_answer answer = run->port->send(run->port->context, path, &command);

	if (answer == VRMS_PR_UNKNOWN && command.aptpl && !job->view.is_persistent) {
		job->without_aptpl = true;
		return send_command(run, path, action, action_key);
	}
	/* Linux's target gives this answer also to a RESERVE from a path without a key
	 * (core_scsi3_pro_reserve()). */
	return answer != VRMS_PR_UNSAVED ? answer : registers ? VRMS_PR_GOOD : VRMS_PR_CONFLICT;
}

/* Sends the command over each path until one accepts it.  If none does, a refusal by the target
 * takes precedence over a lost path. */
static enum vrms_pr_answer send_on_any_path(const struct run *run, enum vrms_paths_action action,
					    uint64_t action_key)
{
	enum vrms_pr_answer result = VRMS_PR_LOST;

	for (unsigned path = 0;
	     path < run->port->count && result != VRMS_PR_GOOD && result != VRMS_PR_UNKNOWN;
	     path++) {
		enum vrms_pr_answer answer = send_command(run, path, action, action_key);

		result = reason_of(answer) == VRMS_PR_REASON_UNREACHABLE ? result : answer;
	}
	return result;
}

/* Tests whether a path is registered; CONFLICT means that it is not.  Neither command changes
 * anything, and the target does not even store the RESERVE. */
static enum vrms_pr_answer try_key(const struct run *run, unsigned path)
{
	return run->job->view.type == VRMS_PR_WEAR
		   ? send_command(run, path, VRMS_PATHS_RESERVE, 0)
		   : send_command(run, path, VRMS_PATHS_REGISTER, run->port->key);
}

static bool is_out(const struct run *run)
{
	return count_own(run) == 0 && (run->job->has_let_in || (run->job->goal != VRMS_PR_ON &&
								run->job->view.is_reserved));
}

/* Reads the keys, and fails when they show that this host is fenced. */
static enum vrms_pr_reason check_admitted(const struct run *run)
{
	enum vrms_pr_reason reason = read_keys(run);

	return reason == VRMS_PR_REASON_NONE && is_out(run) ? VRMS_PR_REASON_SELF_OUT : reason;
}

/* A fence may happen between the reading of the keys and the registration, which would then undo
 * the fence.  So the keys are read again.  No fence has happened if the LUN is not reserved, if the
 * key is there twice (a fence removes all copies), or if it was there before and nothing else has
 * changed.  Otherwise the registration is taken back, and the next round decides. */
static enum vrms_pr_reason add_path(const struct run *run, unsigned path)
{
	struct vrms_pr_job *job = run->job;

	for (int round = 0; round < ROUNDS_MAX; round++) {
		enum vrms_pr_reason reason = check_admitted(run);
		uint32_t generation = job->view.generation;
		bool had_key = count_own(run) > 0;

		if (reason != VRMS_PR_REASON_NONE) {
			return reason;
		}
		job->has_let_in = had_key;
		enum vrms_pr_answer answer =
		    send_command(run, path, VRMS_PATHS_REGISTER_IGNORE, run->port->key);

		reason = answer == VRMS_PR_GOOD ? read_keys(run) : reason_of(answer);
		if (reason == VRMS_PR_REASON_NONE &&
		    (!job->view.is_reserved || count_own(run) > 1 ||
		     (had_key ? job->view.generation == generation + 1
			      : job->goal == VRMS_PR_ON))) {
			job->has_let_in = true;
			return reason;
		}
		enum vrms_pr_answer undone = send_command(run, path, VRMS_PATHS_REGISTER, 0);

		if (reason != VRMS_PR_REASON_NONE ||
		    (undone != VRMS_PR_GOOD && undone != VRMS_PR_CONFLICT)) {
			return reason ?: VRMS_PR_REASON_SELF_OUT;
		}
	}
	return VRMS_PR_REASON_STUBBORN;
}

static enum vrms_pr_reason add_paths(const struct run *run)
{
	enum vrms_pr_reason result = VRMS_PR_REASON_UNREACHABLE;

	for (unsigned path = 0; path < run->port->count; path++) {
		/* A path is tried even if it cannot have the key, because a registration over a
		 * dead path could not be given up. */
		enum vrms_pr_answer answer = try_key(run, path);
		enum vrms_pr_reason reason = reason_of(answer);

		if (answer == VRMS_PR_CONFLICT ||
		    (count_own(run) == 0 && reason != VRMS_PR_REASON_UNREACHABLE)) {
			reason = add_path(run, path);
		}
		if (reason == VRMS_PR_REASON_NONE) {
			result = reason;
		} else if (reason != VRMS_PR_REASON_UNREACHABLE) {
			return reason;
		}
	}
	return result;
}

/* multipathd registers a path without APTPL unless its reservation_key ends in ":aptpl"
 * (mpath_pr_event_handler_fn()).  A REGISTER that replaces this host's key with itself makes all
 * keys persistent again.  Its answer does not matter, because the host has its key in any case. */
static void restore_persistence(const struct run *run)
{
	const struct vrms_pr_job *job = run->job;

	if (job->view.can_persist && !job->view.is_persistent && !job->without_aptpl &&
	    !job->without_persisting) {
		(void)send_on_any_path(run, VRMS_PATHS_REGISTER, run->port->key);
	}
}

static enum vrms_pr_reason register_host(const struct run *run)
{
	struct vrms_pr_job *job = run->job;
	enum vrms_pr_reason reason = read_keys(run);

	job->has_let_in = job->has_let_in || count_own(run) > 0;
	if (reason != VRMS_PR_REASON_NONE) {
		return reason;
	}
	reason = add_paths(run);
	if (reason == VRMS_PR_REASON_NONE) {
		restore_persistence(run);
	}
	if (reason == VRMS_PR_REASON_NONE && !job->view.is_reserved && !job->without_reserve) {
		enum vrms_pr_answer answer = send_on_any_path(run, VRMS_PATHS_RESERVE, 0);

		reason = answer == VRMS_PR_GOOD ? read_keys(run) : reason_of(answer);
	}
	return reason == VRMS_PR_REASON_NONE && count_own(run) == 0 ? VRMS_PR_REASON_SELF_OUT
								    : reason;
}

static uint64_t find_subject(const struct vrms_pr_job *job)
{
	for (size_t i = 0; i < VRMS_PR_SUBJECTS_MAX; i++) {
		if (vrms_pr_view_has(&job->view, job->subjects[i])) {
			return job->subjects[i];
		}
	}
	return 0;
}

static enum vrms_pr_answer preempt(const struct run *run, uint64_t subject)
{
	struct vrms_pr_job *job = run->job;
	enum vrms_pr_answer answer = send_on_any_path(run, VRMS_PATHS_PREEMPT_ABORT, subject);

	job->has_aborted = job->has_aborted || answer == VRMS_PR_GOOD;
	job->is_dirty = job->is_dirty || answer != VRMS_PR_GOOD;
	job->is_settled = false;
	return answer == VRMS_PR_UNKNOWN ? send_on_any_path(run, VRMS_PATHS_PREEMPT, subject)
					 : answer;
}

static enum vrms_pr_reason remove_subjects(const struct run *run)
{
	struct vrms_pr_job *job = run->job;
	enum vrms_pr_reason reason = VRMS_PR_REASON_NONE;

	job->has_let_in = true; /* a host without a key must not get one by fencing */
	for (int round = 0; round < ROUNDS_MAX; round++) {
		if (reason == VRMS_PR_REASON_NONE) {
			reason = check_admitted(run);
		}
		if (reason != VRMS_PR_REASON_NONE) {
			return reason;
		}
		uint64_t subject = find_subject(job);

		if (!job->view.is_reserved || subject != 0) {
			enum vrms_pr_answer answer =
			    job->view.is_reserved ? preempt(run, subject)
						  : send_on_any_path(run, VRMS_PATHS_RESERVE, 0);

			reason = answer == VRMS_PR_CONFLICT ? add_paths(run) : reason_of(answer);
		} else if (job->goal != VRMS_PR_OFF) {
			return VRMS_PR_REASON_NONE;
		} else if (!job->is_settled && (job->is_dirty || !job->has_aborted)) {
			run->port->settle(run->port->context);
			job->is_settled = true;
		} else {
			return job->lets_foreign_be || vrms_pr_foreign_key(job, &job->view) == 0
				   ? VRMS_PR_REASON_NONE
				   : VRMS_PR_REASON_FOREIGN;
		}
	}
	return VRMS_PR_REASON_STUBBORN;
}

enum vrms_pr_reason vrms_paths_run(const struct vrms_paths_port *port, struct vrms_pr_job *job)
{
	const struct run run = {port, job};

	assert(port->key != 0); /* a REGISTER of the key 0 would remove the registration */
	return job->goal == VRMS_PR_ON || job->goal == VRMS_PR_RENEW ? register_host(&run)
								     : remove_subjects(&run);
}
