/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
	/* The second opinion calls a heartbeat silent after 600 ms, and a sample can be late. */
	SILENT_MS = 500,
	REMOTE_PATIENCE_MS = 13000,
	/* A message gives the time of a loss in whole seconds, and may reckon it from the token. */
	SAME_LOSS_MS = 5000,
	OUTCOME_MS = 60000,
};

static void add_event(struct vrms_lab_history_events *events, struct vrms_lab_history_event event)
{
	events->all[events->count++ % VRMS_LAB_HISTORY_EVENTS] = event;
}

static void harm(struct vrms_lab_history_host *host, int64_t at_ms)
{
	host->harmed_ms = host->harmed_ms == 0 ? at_ms : MIN(host->harmed_ms, at_ms);
}

void vrms_lab_history_take_beat(struct vrms_lab_history *history, int host, int64_t beat_ms,
				int64_t now_ms)
{
	if (now_ms - beat_ms >= SILENT_MS) {
		harm(&history->hosts[host], beat_ms + SILENT_MS);
	}
}

/* ---- fences */

/* A remote host depends on the holder of its connection, which can be any host of the ring. */
static bool is_harmed(const struct vrms_lab_history *history, int host, int64_t at_ms)
{
	for (int i = 0; i < history->host_count; i++) {
		int64_t harmed_ms = history->hosts[i].harmed_ms;

		if ((i == host || (host >= history->ring_count && i < history->ring_count)) &&
		    harmed_ms != 0 && harmed_ms <= at_ms) {
			return true;
		}
	}
	return false;
}

static int64_t patience_ms(const struct vrms_lab_history *history, int host)
{
	return host < history->ring_count ? history->token_ms * 22 / 10 : REMOTE_PATIENCE_MS;
}

/* After a repair, the hosts need up to one token time-out to find each other again. */
static int64_t apart_ms(const struct vrms_lab_history *history,
			const struct vrms_lab_history_outage *outage, int64_t at_ms)
{
	int64_t end_ms = outage->open_count > 0 ? at_ms : outage->end_ms + history->token_ms;

	return outage->begin_ms == 0 ? 0 : MAX(0, MIN(at_ms, end_ms) - outage->begin_ms);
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

/* The switch writes its line when the host is off, with the time since the request. */
static void take_off(struct vrms_lab_history *history, int host, const char *text, int64_t now_ms)
{
	const char *done = strstr(text, ": done");
	long long took_ms = 0;

	if (done == NULL) {
		return;
	}
	(void)sscanf(done, ": done (%lld ms)", &took_ms);
	if (strstr(text, ", asked by ") != NULL) {
		judge_fence(history, host, now_ms - took_ms);
	}
	harm(&history->hosts[host], now_ms - took_ms);
	history->counts.losses += !history->hosts[host].has_lost_power;
	history->hosts[host].has_lost_power = true;
	/* No Corosync sees a remote host leave, so each cut of its power counts. */
	if (host >= history->ring_count && !history->hosts[host].is_off) {
		add_event(&history->departures, (struct vrms_lab_history_event){.host = host,
										.at_ms = now_ms,
										.witness = host});
	}
	history->hosts[host].is_off = true;
}

static void change_outage(struct vrms_lab_history_outage *outage, int change, int64_t now_ms)
{
	outage->begin_ms = outage->begin_ms ?: now_ms;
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
		    apart_ms(history, &history->ring_outage, INT64_MAX) < patience_ms(history, 0);
	}
}

static void take_host(struct vrms_lab_history *history, int index, const char *text, int64_t now_ms)
{
	struct vrms_lab_history_host *host = &history->hosts[index];

	if (strncmp(text, "off", strlen("off")) == 0) {
		take_off(history, index, text, now_ms);
	} else if (strncmp(text, "on,", strlen("on,")) == 0) {
		host->is_off = false;
	} else if (strcmp(text, "is harmed") == 0) {
		harm(host, now_ms);
	}
	host->is_blind |= strcmp(text, "is blinded") == 0;
	host->is_leaving |= strcmp(text, "is shut down") == 0;
}

void vrms_lab_history_take_power(struct vrms_lab_history *history, const char *line, int64_t now_ms)
{
	int number = 0, length = 0;

	if (sscanf(line, "%*s %*s node%d %n", &number, &length) == 1) {
		if (number >= 1 && number <= history->host_count) {
			take_host(history, number - 1, line + length, now_ms);
		}
	} else if (strstr(line, " chaos begins a round") != NULL) {
		history->round_ms = now_ms;
		history->ring_outage = history->remote_outage = (struct vrms_lab_history_outage){0};
		memset(history->hosts, 0, sizeof(history->hosts));
	} else if (strstr(line, " chaos has ") != NULL) {
		take_network(history, line, now_ms);
	}
}

/* ---- notifications */

void vrms_lab_history_take_corosync(struct vrms_lab_history *history, int witness, const char *line,
				    int64_t now_ms)
{
	const char *rest = strstr(line, " was formed. Members");
	int id = 0, length = 0;

	rest = rest == NULL ? NULL : strstr(rest, " left:");
	if (rest == NULL) {
		return;
	}
	for (rest += strlen(" left:"); sscanf(rest, "%d%n", &id, &length) == 1; rest += length) {
		add_event(&history->departures,
			  (struct vrms_lab_history_event){.host = id - 1,
							  .at_ms = now_ms,
							  .witness = witness});
	}
}

/* Returns how often the host can have been lost at about this time.  One that comes and goes is
 * lost as often as one Corosync has seen it leave. */
static int count_losses(const struct vrms_lab_history *history, int host, int64_t lost_ms)
{
	int seen[VRMS_LAB_NODES_MAX] = {0}, most = 1;

	for (int i = 0; i < VRMS_LAB_HISTORY_EVENTS; i++) {
		const struct vrms_lab_history_event *left = &history->departures.all[i];

		if (left->host == host && left->at_ms >= lost_ms - SAME_LOSS_MS &&
		    left->at_ms < lost_ms + OUTCOME_MS && ++seen[left->witness] > most) {
			most++;
		}
	}
	return most;
}

void vrms_lab_history_take_report(struct vrms_lab_history *history, int host, int64_t lost_ms,
				  int64_t now_ms)
{
	int losses = count_losses(history, host, lost_ms), earlier = 0, late = 0;

	for (int i = 0; i < VRMS_LAB_HISTORY_EVENTS; i++) {
		const struct vrms_lab_history_event *report = &history->reports.all[i];

		if (report->host == host && llabs(report->at_ms - lost_ms) <= SAME_LOSS_MS) {
			earlier++;
			late += report->is_late;
		}
	}
	if (earlier >= losses + MIN(losses, late) && history->violation.text[0] == '\0') {
		snprintf(history->violation.text, sizeof(history->violation.text),
			 "node%d was lost %d time%s, but reported %d times", host + 1, losses,
			 losses == 1 ? "" : "s", earlier + 1);
	}
	add_event(&history->reports,
		  (struct vrms_lab_history_event){.host = host,
						  .at_ms = lost_ms,
						  .is_late = now_ms - lost_ms >= OUTCOME_MS});
	history->counts.reports++;
	history->hosts[host].is_reported |= lost_ms >= history->round_ms - SAME_LOSS_MS;
}

/* Messages are made from the journals, so a host of the ring has to outlive the loss with its
 * vrmsd.  Only the DC records the loss of a remote host, and any host of the ring may be the DC. */
static bool has_witness(const struct vrms_lab_history *history, int host)
{
	bool has_one = false;

	for (int i = 0; i < history->ring_count; i++) {
		const struct vrms_lab_history_host *other = &history->hosts[i];

		if (other->is_blind && host >= history->ring_count) {
			return false;
		}
		has_one |= !other->has_lost_power && !other->is_blind && !other->is_leaving;
	}
	return has_one;
}

int vrms_lab_history_find_unreported(const struct vrms_lab_history *history)
{
	for (int i = 0; i < history->host_count; i++) {
		const struct vrms_lab_history_host *host = &history->hosts[i];

		if (host->has_lost_power && !host->is_reported && !host->is_leaving &&
		    has_witness(history, i)) {
			return i;
		}
	}
	return -1;
}
