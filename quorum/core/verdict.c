/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/verdict.h"

#include <assert.h>

void vrms_verdict_begin(struct vrms_verdict *verdict, const struct vrms_verdict_config *config,
			int64_t now_ms)
{
	assert(config->grace_ms >= 0 && config->silent_ms > 0);
	*verdict = (struct vrms_verdict){.config = *config, .begin_ms = now_ms, .unsure_ms = -1};
}

int64_t vrms_verdict_left_ms(const struct vrms_verdict *verdict, int64_t now_ms)
{
	int64_t left_ms = verdict->begin_ms + verdict->config.grace_ms - now_ms;

	return left_ms > 0 ? left_ms : 0;
}

static enum vrms_verdict_answer done(enum vrms_reason reason, enum vrms_reason *ret_reason)
{
	*ret_reason = reason;
	return VRMS_VERDICT_DONE;
}

static enum vrms_verdict_answer refuse(enum vrms_reason reason, enum vrms_reason *ret_reason)
{
	*ret_reason = reason;
	return VRMS_VERDICT_REFUSE;
}

static enum vrms_verdict_answer decide_by_beats(const struct vrms_verdict *verdict,
						const struct vrms_verdict_look *look,
						enum vrms_reason *ret_reason)
{
	bool is_read = look->beat == VRMS_BEAT_READ;

	if (look->beat == VRMS_BEAT_UNREADABLE) {
		return done(VRMS_REASON_VERDICT_UNREADABLE, ret_reason);
	}
	if (look->beat == VRMS_BEAT_ABSENT) {
		return done(VRMS_REASON_VERDICT_NO_SLOT, ret_reason);
	}
	if (is_read && (look->is_stopped || look->unchanged_ms >= verdict->config.silent_ms)) {
		return done(VRMS_REASON_VERDICT_SILENT, ret_reason);
	}
	if (is_read && look->boot != verdict->first_boot) {
		return done(VRMS_REASON_VERDICT_REBOOTED, ret_reason);
	}
	if (vrms_verdict_left_ms(verdict, look->now_ms) == 0) {
		return done(VRMS_REASON_VERDICT_GRACE_OVER, ret_reason);
	}
	return VRMS_VERDICT_WAIT;
}

/* Returns WAIT when Pacemaker's answers do not settle the matter. */
static enum vrms_verdict_answer decide_by_pacemaker(const struct vrms_verdict *verdict,
						    const struct vrms_verdict_look *look,
						    bool lacks_quorum,
						    const struct vrms_verdict_pacemaker *pacemaker,
						    enum vrms_reason *ret_reason)
{
	enum vrms_verdict_client client = pacemaker->query_client(pacemaker->context);

	if (client == VRMS_VERDICT_CLIENT_UNKNOWN || client == VRMS_VERDICT_CLIENT_OTHER) {
		return client == VRMS_VERDICT_CLIENT_OTHER ? VRMS_VERDICT_DONE : VRMS_VERDICT_WAIT;
	}
	if (lacks_quorum) {
		return refuse(VRMS_REASON_VERDICT_NO_QUORUM, ret_reason);
	}
	if (client == VRMS_VERDICT_CLIENT_VRMSD) {
		return VRMS_VERDICT_DONE;
	}
	/* The CIB does not show this cause: the controller adds "no-quorum-panic" only to the copy
	 * that it gives to the scheduler (do_pe_invoke_callback()). */
	if (!look->is_quorate && verdict->config.policy == VRMS_VERDICT_POLICY_FENCE) {
		return VRMS_VERDICT_DONE;
	}
	enum vrms_verdict_schedule schedule = pacemaker->query_scheduler(pacemaker->context);

	if (schedule == VRMS_VERDICT_SCHEDULE_NO_FENCE) {
		return refuse(look->member == VRMS_VERDICT_MEMBER_IN
				  ? VRMS_REASON_VERDICT_RETURNED
				  : VRMS_REASON_VERDICT_REMOTE_OUTDATED,
			      ret_reason);
	}
	return schedule == VRMS_VERDICT_SCHEDULE_FENCE_ONLINE ? VRMS_VERDICT_DONE
							      : VRMS_VERDICT_WAIT;
}

enum vrms_verdict_answer vrms_verdict_step(struct vrms_verdict *verdict,
					   const struct vrms_verdict_look *look,
					   const struct vrms_verdict_pacemaker *pacemaker,
					   enum vrms_reason *ret_reason)
{
	bool is_member = look->member == VRMS_VERDICT_MEMBER_IN;
	bool is_remote = look->member == VRMS_VERDICT_MEMBER_REMOTE;
	bool lacks_quorum = (look->member == VRMS_VERDICT_MEMBER_OUT || is_remote) &&
			    !look->is_quorate &&
			    verdict->config.policy != VRMS_VERDICT_POLICY_IGNORE;

	if (look->beat == VRMS_BEAT_READ && verdict->first_boot == 0) {
		verdict->first_boot = look->boot;
	}
	if (!is_member && !is_remote && !lacks_quorum) {
		verdict->unsure_ms = -1;
		/* Waiting for corosync costs nothing: until it has formed its ring, the fencer
		 * could not pass the answer on. */
		return look->member == VRMS_VERDICT_MEMBER_PENDING
			   ? VRMS_VERDICT_WAIT
			   : decide_by_beats(verdict, look, ret_reason);
	}
	enum vrms_verdict_answer answer =
	    decide_by_pacemaker(verdict, look, lacks_quorum, pacemaker, ret_reason);

	if (answer == VRMS_VERDICT_REFUSE) {
		return answer;
	}
	if (answer == VRMS_VERDICT_WAIT) {
		verdict->unsure_ms = verdict->unsure_ms < 0 ? look->now_ms : verdict->unsure_ms;
		if (look->now_ms - verdict->unsure_ms < VRMS_VERDICT_SETTLE_MS) {
			return answer;
		}
	}
	if (lacks_quorum) {
		return done(VRMS_REASON_VERDICT_OTHER_CLIENT, ret_reason);
	}
	return done(is_member ? VRMS_REASON_VERDICT_MEMBER : VRMS_REASON_VERDICT_REMOTE,
		    ret_reason);
}
