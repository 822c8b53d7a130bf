/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/history.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum {
	/* The second opinion calls a heartbeat silent after 600 ms, and a sample can be late. */
	SILENT_MS = 500,
	/* doc/remote-hosts.md promises that vrmsd notices a silence of this length. */
	REMOTE_MISSED_MS = 800,
	REMOTE_PATIENCE_MS = 13000,
	/* A fence can follow the end of its cause by this time: the monitor of a remote host takes
	 * 30 s to fail, and so can a stop or an attempt with a dead power switch. */
	AFTERMATH_MS = 90000,
	/* A silence within the patience of the ring makes no operation fail. */
	SHORT_AFTERMATH_MS = 30000,
	/* A message gives the time of a loss in whole seconds, and a busy host notices it late. */
	DATE_SLACK_MS = 5000,
	OUTCOME_MS = 60000,
	/* Reports whose dates are further apart are not compared with each other. */
	NEARBY_MS = 300000,
};

/* The sources of signs besides the hosts' Corosyncs. */
enum { POWER_SWITCH = VRMS_LAB_NODES_MAX, HEARTBEAT, SOURCE_COUNT };

static int64_t patience_ms(const struct vrms_lab_history *history, int host)
{
	return host < history->ring_count ? history->token_ms * 22 / 10 : REMOTE_PATIENCE_MS;
}

/* ---- signs of a loss */

static unsigned kept(unsigned count)
{
	return MIN(count, VRMS_LAB_HISTORY_EVENTS);
}

static struct vrms_lab_history_sign *sign_at(struct vrms_lab_history_losses *losses, unsigned index)
{
	return &losses->signs[index % VRMS_LAB_HISTORY_EVENTS];
}

/* A message dates a loss by the host's last heartbeat, or reckons back from the new ring.  A vrmsd
 * that a fault has stopped sees that ring only when it continues. */
static struct vrms_lab_history_sign *add_sign(struct vrms_lab_history *history, int index,
					      int source, int64_t now_ms)
{
	struct vrms_lab_history_host *host = &history->hosts[index];
	struct vrms_lab_history_losses *losses = &history->losses[index];
	struct vrms_lab_history_sign *sign = sign_at(losses, losses->sign_count++);
	int64_t begin_ms = MIN(history->round_ms, now_ms - patience_ms(history, 0));
	int64_t lag_ms = DATE_SLACK_MS;

	for (int i = 0; i < history->ring_count; i++) {
		lag_ms = history->hosts[i].is_blind ? OUTCOME_MS : lag_ms;
	}
	*sign = (struct vrms_lab_history_sign){
	    .source = source,
	    .round = history->round,
	    .earliest_ms = MIN(begin_ms, host->beat_ms ?: begin_ms) - DATE_SLACK_MS,
	    .latest_ms = now_ms + lag_ms,
	};
	host->earliest_ms = host->earliest_ms ?: sign->earliest_ms;
	return sign;
}

/* Corosync tells its clients of a ring when the synchronization is complete (sync.c and
 * corosync_sync_completed() in exec/).  They never learn of a host that has returned before. */
static void settle_signs(struct vrms_lab_history *history, int witness, bool is_complete)
{
	for (int host = 0; host < history->ring_count; host++) {
		for (unsigned i = 0; i < kept(history->losses[host].sign_count); i++) {
			struct vrms_lab_history_sign *sign = &history->losses[host].signs[i];

			if (sign->source == witness && !sign->is_delivered) {
				sign->is_delivered = is_complete;
				sign->ring = is_complete ? sign->ring : 0;
			}
		}
	}
}

void vrms_lab_history_take_corosync(struct vrms_lab_history *history, int witness, const char *line,
				    int64_t now_ms)
{
	const char *ring = strstr(line, "A new membership (");
	const char *rest = ring == NULL ? NULL : strstr(ring, " left:");
	unsigned representative = 0, number = 0;
	int id = 0, length = 0;

	if (strstr(line, "Completed service synchronization") != NULL) {
		settle_signs(history, witness, true);
	} else if (ring != NULL && strstr(ring, " joined:") != NULL) {
		settle_signs(history, witness, false);
	}
	if (rest == NULL) {
		return;
	}

	/* A host can leave and join in one change, and is then missing from no ring. */
	if (strstr(ring, " joined:") == NULL) {
		(void)sscanf(ring, "A new membership (%x.%x)", &representative, &number);
	}
	for (rest += strlen(" left:"); sscanf(rest, "%d%n", &id, &length) == 1; rest += length) {
		if (id >= 1 && id <= history->ring_count) {
			add_sign(history, id - 1, witness, now_ms)->ring =
			    (uint64_t)representative << 32 | number;
		}
	}
}

/* No Corosync sees a remote host leave, and one that is silent counts as lost even if its fence
 * fails. */
static void take_remote_silence(struct vrms_lab_history *history, int host, bool is_new,
				int64_t now_ms)
{
	struct vrms_lab_history_losses *losses = &history->losses[host];

	if (is_new) {
		add_sign(history, host, HEARTBEAT, now_ms);
	}
	for (unsigned back = 1; back <= kept(losses->sign_count); back++) {
		struct vrms_lab_history_sign *sign = sign_at(losses, losses->sign_count - back);

		if (sign->source == HEARTBEAT) {
			sign->latest_ms = MAX(sign->latest_ms, now_ms + DATE_SLACK_MS);
			return;
		}
	}
}

/* ---- fences */

static void harm(struct vrms_lab_history_host *host, int64_t from_ms, int64_t until_ms)
{
	host->harmed_ms = from_ms > host->recovered_ms ? from_ms : MIN(host->harmed_ms, from_ms);
	host->recovered_ms = MAX(host->recovered_ms, until_ms);
}

void vrms_lab_history_take_beat(struct vrms_lab_history *history, int index, int64_t beat_ms,
				int64_t now_ms)
{
	struct vrms_lab_history_host *host = &history->hosts[index];
	bool is_new = beat_ms != host->beat_ms, is_remote = index >= history->ring_count;
	bool is_short = !is_remote && now_ms - beat_ms < patience_ms(history, index);

	if (now_ms - beat_ms < SILENT_MS) {
		return;
	}
	host->beat_ms = beat_ms;
	host->silent_ms = MAX(host->silent_ms, now_ms - beat_ms);
	harm(host, beat_ms + SILENT_MS, now_ms + (is_short ? SHORT_AFTERMATH_MS : AFTERMATH_MS));
	if (is_remote) {
		take_remote_silence(history, index, is_new, now_ms);
	}
}

/* A remote host depends on the holder of its connection, which can be any host of the ring. */
static bool is_harmed(const struct vrms_lab_history *history, int host, int64_t at_ms)
{
	for (int i = 0; i < history->host_count; i++) {
		if ((i == host || (host >= history->ring_count && i < history->ring_count)) &&
		    history->hosts[i].harmed_ms <= at_ms &&
		    at_ms <= history->hosts[i].recovered_ms) {
			return true;
		}
	}
	return false;
}

/* Returns true also if there has been no outage. */
static bool is_past(const struct vrms_lab_history_outage *outage, int64_t at_ms)
{
	return outage->open_count == 0 && at_ms > outage->end_ms + AFTERMATH_MS;
}

/* After a repair, the hosts need up to one token time-out to find each other again. */
static int64_t apart_ms(const struct vrms_lab_history *history,
			const struct vrms_lab_history_outage *outage, int64_t at_ms)
{
	int64_t end_ms = outage->open_count > 0 ? at_ms : outage->end_ms + history->token_ms;

	return is_past(outage, at_ms) ? 0 : MAX(0, MIN(at_ms, end_ms) - outage->begin_ms);
}

static void judge_fence(struct vrms_lab_history *history, int host, int64_t at_ms)
{
	int64_t cut_ms =
	    apart_ms(history,
		     host < history->ring_count ? &history->ring_outage : &history->remote_outage,
		     at_ms);

	history->counts.fences++;
	if (is_harmed(history, host, at_ms)) {
		return;
	}
	history->counts.living_fences++;
	if (cut_ms < patience_ms(history, host) && history->violation.text[0] == '\0') {
		snprintf(history->violation.text, sizeof(history->violation.text),
			 "node%d was fenced while it lived, after %lld ms without its network; "
			 "the manual promises %lld ms",
			 host + 1, (long long)cut_ms, (long long)patience_ms(history, host));
	}
}

/* ---- messages that are too many */

/* Returns how often the host can have been lost between two dates.  Several sources see the same
 * loss, so in each round the source counts that has seen the most. */
static int count_losses(const struct vrms_lab_history_losses *losses, int64_t from_ms,
			int64_t to_ms)
{
	int seen[SOURCE_COUNT] = {0}, most = 0, sum = 0;
	unsigned round = 0;

	for (unsigned i = losses->sign_count - kept(losses->sign_count); i < losses->sign_count;
	     i++) {
		const struct vrms_lab_history_sign *sign =
		    &losses->signs[i % VRMS_LAB_HISTORY_EVENTS];

		if (sign->round != round) {
			round = sign->round;
			most = 0;
			memset(seen, 0, sizeof(seen));
		}
		if (sign->earliest_ms <= to_ms && sign->latest_ms >= from_ms &&
		    ++seen[sign->source] > most) {
			most++;
			sum++;
		}
	}
	return sum;
}

static void judge_span(struct vrms_lab_history *history, int host, int64_t from_ms, int64_t to_ms)
{
	const struct vrms_lab_history_losses *losses = &history->losses[host];
	int lost = count_losses(losses, from_ms, to_ms), reported = 0, late = 0;

	for (unsigned i = 0; i < kept(losses->report_count); i++) {
		if (losses->reports[i].lost_ms >= from_ms && losses->reports[i].lost_ms <= to_ms) {
			reported++;
			late += losses->reports[i].is_late;
		}
	}

	/* Both messages about a long fail-over are late. */
	if (reported > lost + MIN(lost, late / 2) && history->violation.text[0] == '\0') {
		snprintf(history->violation.text, sizeof(history->violation.text),
			 "node%d was lost %d time%s, but reported %d time%s", host + 1, lost,
			 lost == 1 ? "" : "s", reported, reported == 1 ? "" : "s");
	}
}

/* A date can fit several losses.  Each report has a loss of its own if no span of dates has more
 * reports than losses (Hall's marriage theorem). */
void vrms_lab_history_take_report(struct vrms_lab_history *history, int index, int64_t lost_ms,
				  int64_t now_ms)
{
	struct vrms_lab_history_host *host = &history->hosts[index];
	struct vrms_lab_history_losses *losses = &history->losses[index];

	losses->reports[losses->report_count++ % VRMS_LAB_HISTORY_EVENTS] =
	    (struct vrms_lab_history_report){lost_ms, .is_late = now_ms - lost_ms >= OUTCOME_MS};
	judge_span(history, index, lost_ms, lost_ms); /* gives the clearest sentence */
	for (unsigned first = 0; first < kept(losses->report_count); first++) {
		for (unsigned last = 0; last < kept(losses->report_count); last++) {
			int64_t from_ms = losses->reports[first].lost_ms,
				to_ms = losses->reports[last].lost_ms;

			if (from_ms <= lost_ms && lost_ms <= to_ms &&
			    to_ms - from_ms <= NEARBY_MS) {
				judge_span(history, index, from_ms, to_ms);
			}
		}
	}
	history->counts.reports++;
	host->report_count += host->earliest_ms != 0 && lost_ms >= host->earliest_ms;
}

/* ---- messages that are missing */

/* A host that is cut off sees all others leave, which is no loss of theirs. */
static bool is_seen_by_majority(const struct vrms_lab_history *history, int host,
				const struct vrms_lab_history_sign *sign)
{
	const struct vrms_lab_history_losses *losses = &history->losses[host];
	int count = 0;

	for (unsigned i = 0; i < kept(losses->sign_count); i++) {
		count += losses->signs[i].round == sign->round &&
			 losses->signs[i].ring == sign->ring && losses->signs[i].is_delivered;
	}
	return sign->ring != 0 && 2 * count > history->ring_count;
}

/* Returns the number of the host's losses in this round that the witness must have recorded.  A
 * second cut of the power is a loss only if the host had joined again. */
static int count_due(const struct vrms_lab_history *history, int index, int witness)
{
	const struct vrms_lab_history_host *host = &history->hosts[index];
	const struct vrms_lab_history_losses *losses = &history->losses[index];
	int left = 0, excluded = 0;

	/* A remote host that has shut down is not watched, so nobody records its fence. */
	if (host->is_leaving) {
		return host->is_fenced && index < history->ring_count;
	}
	/* Nor does anybody record a remote host that is back before its heartbeat is missed. */
	if (index >= history->ring_count && !host->is_off && !host->is_fenced &&
	    host->silent_ms < REMOTE_MISSED_MS) {
		return 0;
	}
	for (unsigned i = 0; i < kept(losses->sign_count); i++) {
		const struct vrms_lab_history_sign *sign = &losses->signs[i];

		if (sign->round == history->round && sign->source == witness) {
			left++;
			excluded += is_seen_by_majority(history, index, sign);
		}
	}

	/* A host whose vrmsd has ended can seem to leave in an orderly way. */
	return MAX(MIN(host->cut_count, MAX(left, 1)), host->is_blind ? 0 : excluded);
}

/* Messages are made from the journals, so a host of the ring has to outlive the loss with its
 * vrmsd.  Only the DC records the loss of a remote host, and any host of the ring may be the DC. */
static int count_unreported(const struct vrms_lab_history *history, int index)
{
	const struct vrms_lab_history_host *host = &history->hosts[index];
	int due = 0;

	for (int i = 0; i < history->ring_count; i++) {
		const struct vrms_lab_history_host *other = &history->hosts[i];

		if (other->is_blind && index >= history->ring_count) {
			return 0;
		}
		if (i != index && other->cut_count == 0 && !other->is_blind && !other->is_leaving) {
			int seen = count_due(history, index, i);

			due = MAX(due, MAX(seen, host->owed_count));
		}
	}
	return MAX(0, due - host->report_count);
}

int vrms_lab_history_find_unreported(const struct vrms_lab_history *history)
{
	for (int i = 0; i < history->host_count; i++) {
		if (count_unreported(history, i) > 0) {
			return i;
		}
	}
	return -1;
}

/* ---- the power switch's log */

/* The switch writes its line when the host is off, with the time since the request. */
static void take_off(struct vrms_lab_history *history, int index, const char *text, int64_t now_ms)
{
	struct vrms_lab_history_host *host = &history->hosts[index];
	const char *done = strstr(text, ": done");
	int took_ms = 0;

	if (done == NULL) {
		return;
	}
	(void)sscanf(done, ": done (%9d ms)", &took_ms);
	if (strstr(text, ", asked by ") != NULL) {
		judge_fence(history, index, now_ms - took_ms);
		host->is_fenced = true;
	}
	harm(host, now_ms - took_ms, INT64_MAX);
	if (!host->is_off) {
		history->counts.losses++;
		host->cut_count++;
		add_sign(history, index, POWER_SWITCH, now_ms);
	}
	host->is_off = true;
}

static void change_outage(struct vrms_lab_history_outage *outage, int change, int64_t now_ms)
{
	outage->begin_ms = is_past(outage, now_ms) ? now_ms : outage->begin_ms;
	outage->end_ms = now_ms;
	outage->open_count += change;
}

static void take_network(struct vrms_lab_history *history, const char *text, int64_t now_ms)
{
	int change = strstr(text, " cut ") != NULL ? 1 : -1;

	/* Corosync has two networks, and the connections to remote hosts use only the first. */
	change_outage(&history->remote_outage, change, now_ms);
	if (strstr(text, "both networks") == NULL) {
		return;
	}
	change_outage(&history->ring_outage, change, now_ms);
	if (history->ring_outage.open_count == 0) {
		history->counts.outages++;
		history->counts.short_outages +=
		    apart_ms(history, &history->ring_outage, now_ms + history->token_ms) <
		    patience_ms(history, 0);
	}
}

/* The manual makes no promise about a host that a fault has harmed, so only a reboot or the next
 * round ends that state. */
static void take_host(struct vrms_lab_history *history, int index, const char *text, int64_t now_ms)
{
	struct vrms_lab_history_host *host = &history->hosts[index];

	if (strncmp(text, "off", strlen("off")) == 0) {
		take_off(history, index, text, now_ms);
	} else if (host->is_off && strncmp(text, "on", strlen("on")) == 0) {
		host->is_off = false;
		host->recovered_ms = now_ms + AFTERMATH_MS;
	} else if (strcmp(text, "is harmed") == 0) {
		harm(host, now_ms, INT64_MAX);
	}
	host->is_blind |= strcmp(text, "is blinded") == 0;
	host->is_leaving |= strcmp(text, "is shut down") == 0;
}

/* A host can be lost after the last check of a round, and its message then stays due. */
static void begin_round(struct vrms_lab_history *history, int64_t now_ms)
{
	struct vrms_lab_history_host hosts[VRMS_LAB_NODES_MAX] = {0};

	for (int i = 0; i < history->host_count; i++) {
		hosts[i].owed_count = count_unreported(history, i);
		hosts[i].earliest_ms = hosts[i].owed_count > 0 ? history->hosts[i].earliest_ms : 0;
	}
	memcpy(history->hosts, hosts, sizeof(hosts));
	history->round++;
	history->round_ms = now_ms;
	history->ring_outage = history->remote_outage = (struct vrms_lab_history_outage){0};
}

void vrms_lab_history_take_power(struct vrms_lab_history *history, const char *line, int64_t now_ms)
{
	int number = 0, length = 0;

	if (sscanf(line, "%*s %*s node%d %n", &number, &length) == 1) {
		if (number >= 1 && number <= history->host_count) {
			take_host(history, number - 1, line + length, now_ms);
		}
	} else if (strstr(line, " chaos begins a round") != NULL) {
		begin_round(history, now_ms);
	} else if (strstr(line, " chaos has ") != NULL) {
		take_network(history, line, now_ms);
	}
}
