/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/notify/restarts.h"

#include "cli/notify/event.h"
#include "common/field.h"
#include "common/format.h"
#include "hypervisor/records/boot_log.h"

enum {
	SLACK_MS = 5000, /* between the journal's time of a start and the agent's */
	/* A stop also cleans up the target of a failed migration, while the guest runs on. */
	FAILED_STOP_MS = 600000,
	EXPECTED_MAX = 200, /* keeps the ledger within the size of a request */
};

/* The first row is for a boot that no stop has preceded. */
static const struct {
	const char *event, *text;
	bool is_outage;
} causes[] = {
    {"", "a power failure or a reset of hosts", true},
    {VRMS_BOOT_LOG_NO_QUORUM, "a loss of quorum", true},
    {VRMS_BOOT_LOG_FAILED, "a failure", false},
    {VRMS_BOOT_LOG_UNASKED, "a stop by Pacemaker", false},
};

static json_int_t time_of(const json_t *line)
{
	return vrms_field_amount(line, "at_ms");
}

/* ---- boots that other messages tell */

void vrms_notify_restarts_expect(json_t *ledger, const json_t *vm, json_int_t at_ms)
{
	if (vrms_field_has(vm, "to") && !vrms_field_true(vm, "in_place")) {
		json_t *row = json_pack("{s:I, s:I}", "from_ms", at_ms - SLACK_MS, "until_ms",
					at_ms + vrms_field_amount(vm, "down_ms") + SLACK_MS);

		VRMS_FIELD_COPY(row, vm, "resource", "to");
		vrms_field_push(ledger, "expected", row);
	}
}

/* Removes the row that fits the boot, and returns whether there was one. */
static bool take_expected(json_t *expected, const json_t *boot, const char *host)
{
	VRMS_EACH (row, expected) {
		if (vrms_field_is(row, "resource", vrms_field_text(boot, "resource")) &&
		    vrms_field_is(row, "to", host) &&
		    vrms_field_int(row, "from_ms") <= time_of(boot) &&
		    time_of(boot) <= vrms_field_int(row, "until_ms")) {
			json_array_remove(expected, row_at);
			return true;
		}
	}
	return false;
}

/* ---- the logs */

/* Returns what the line means as a value of "runs", or 0. */
static json_int_t run_of(const json_t *line)
{
	if (vrms_field_is(line, "event", VRMS_BOOT_LOG_BOOT)) {
		return time_of(line);
	}
	return vrms_field_is(line, "event", VRMS_BOOT_LOG_ASKED) ? -time_of(line) : 0;
}

/* Returns {resource: [its lines on all hosts, the oldest first]}. */
static json_t *sort_by_vm(const json_t *logs)
{
	json_t *histories = json_object();

	VRMS_EACH_MEMBER (host, log, logs) {
		VRMS_EACH (line, log) {
			const char *resource = vrms_field_text(line, "resource");

			vrms_field_insert_by(vrms_field_need(histories, resource, json_array),
					     json_incref(line), "at_ms");
		}
	}
	return histories;
}

/* A clock can be set back, so the times decide only if the log has lost the line. */
static size_t count_read(const json_t *log, const json_t *last)
{
	size_t count = 0;

	VRMS_EACH (line, log) {
		if (json_equal(line, last)) {
			return line_at + 1;
		}
		count += time_of(line) <= time_of(last);
	}
	return count;
}

/* Returns the row of `causes`, or -1 if the boot is the VM's first or follows an admin's stop.
 * known_ms is the VM's value in "runs", which can be later than the boot if its host has been away.
 */
static int find_cause(const json_t *history, const json_t *boot, json_int_t known_ms)
{
	json_int_t run_ms = 0;
	int cause = 0;

	VRMS_EACH (line, history) {
		if (line == boot) {
			break;
		}
		if (run_of(line) != 0) {
			run_ms = run_of(line);
			cause = 0;
		}
		bool is_stale = vrms_field_is(line, "event", VRMS_BOOT_LOG_FAILED) &&
				time_of(boot) - time_of(line) > FAILED_STOP_MS;

		for (int i = 1; cause == 0 && !is_stale && i < (int)VRMS_COUNT_OF(causes); i++) {
			cause = vrms_field_is(line, "event", causes[i].event) ? i : 0;
		}
	}
	if (llabs(run_ms) < llabs(known_ms) && llabs(known_ms) < time_of(boot)) {
		run_ms = known_ms;
	}
	return run_ms > 0 ? cause : -1;
}

/* Returns the new restarts that `expected` lacks, the oldest first, each with "host" and "cause".
 */
static json_t *find_restarts(const json_t *ledger, json_t *expected, const json_t *histories,
			     const struct vrms_notify_draft *draft)
{
	const json_t *runs = json_object_get(ledger, "runs");
	json_t *restarts = json_array();

	VRMS_EACH_MEMBER (host, log, json_object_get(draft->moment->status, "boots")) {
		size_t read_count = count_read(log, vrms_field_inner(ledger, "read", host));

		VRMS_EACH (line, log) {
			const char *resource = vrms_field_text(line, "resource");

			if (line_at < read_count || run_of(line) <= 0 ||
			    !vrms_notify_is_news(draft, line) ||
			    take_expected(expected, line, host)) {
				continue;
			}
			int cause = find_cause(json_object_get(histories, resource), line,
					       vrms_field_amount(runs, resource));

			if (cause >= 0) {
				json_t *row = json_pack("{s:s, s:i}", "host", host, "cause", cause);

				json_object_update(row, line);
				vrms_field_insert_by(restarts, row, "at_ms");
			}
		}
	}
	return restarts;
}

/* A VM can also begin or cease to run without the agent, for example when it is imported.  The
 * status lags behind the logs, so it counts only for a VM without a recent line. */
static json_int_t find_run(const json_t *status, const json_t *vm, const json_t *history,
			   json_int_t run_ms)
{
	json_int_t now_ms = vrms_field_amount(status, "at_s") * 1000;
	const json_t *last = json_array_get(history, json_array_size(history) - 1);

	VRMS_EACH (line, history) {
		if (llabs(run_of(line)) > llabs(run_ms) && (run_of(line) < 0 || run_ms <= 0)) {
			run_ms = run_of(line);
		}
	}
	if (now_ms - time_of(last) < VRMS_NOTIFY_OUTCOME_S * 1000LL) {
		return run_ms;
	}
	if (run_ms <= 0 && vrms_field_is(vm, "state", "running") &&
	    vrms_field_inner(status, "boots", vrms_field_text(vm, "host")) != NULL) {
		return now_ms;
	}
	return run_ms > 0 && vrms_field_is(vm, "state", "stopped") ? -now_ms : run_ms;
}

static void mark_as_read(json_t *ledger, const json_t *status, const json_t *histories)
{
	json_auto_t *runs = json_object();

	VRMS_EACH_MEMBER (host, log, json_object_get(status, "boots")) {
		json_object_set(vrms_field_need(ledger, "read", json_object), host,
				json_array_get(log, json_array_size(log) - 1));
	}
	VRMS_EACH (vm, json_object_get(status, "vms")) {
		const char *id = vrms_field_text(vm, "resource");
		json_int_t known_ms = vrms_field_amount(json_object_get(ledger, "runs"), id);

		if (id[0] != '\0') {
			vrms_field_set_int(runs, id,
					   find_run(status, vm, json_object_get(histories, id),
						    known_ms));
		}
	}
	/* The status has no resources while Pacemaker does not answer. */
	if (json_object_size(runs) > 0) {
		json_object_set(ledger, "runs", runs);
	}
}

/* ---- the message */

/* VMs that start one after the other share a message. */
static bool awaits_more(const json_t *status, const json_t *first)
{
	json_int_t age_s = vrms_field_amount(status, "at_s") - time_of(first) / 1000;

	VRMS_EACH (vm, json_object_get(status, "vms")) {
		if (first != NULL && vrms_notify_is_down(vm)) {
			return llabs(age_s) < VRMS_NOTIFY_OUTCOME_S;
		}
	}
	return false;
}

static void report(struct vrms_notify_draft *draft, const json_t *restarts, int cause,
		   json_t *details)
{
	const json_t *vms = json_object_get(draft->moment->status, "vms");
	json_auto_t *names = json_object();

	VRMS_EACH (restart, restarts) {
		if (vrms_field_int(restart, "cause") != cause) {
			continue;
		}
		const char *id = vrms_field_text(restart, "resource");
		const json_t *vm = vrms_field_find(vms, "resource", id);
		const char *name = vrms_field_has(vm, "name") ? vrms_field_text(vm, "name") : id;

		if (json_object_size(names) == 0) {
			vrms_field_append(details, "");
			json_array_append_new(details,
					      json_sprintf("After %s:", causes[cause].text));
		}
		vrms_field_set_bool(names, name, true);
		json_array_append_new(details,
				      json_sprintf("  %s: restarted on %s at %s", name,
						   vrms_field_text(restart, "host"),
						   vrms_format_date(time_of(restart) / 1000).text));
	}
	if (json_object_size(names) == 0) {
		return;
	}
	struct vrms_format text =
	    json_object_size(names) == 1
		? vrms_format("%s was", json_object_iter_key(json_object_iter(names)))
		: vrms_format("%zu VMs were", json_object_size(names));

	vrms_format_append(&text, " restarted after %s", causes[cause].text);
	vrms_notify_add_headline(draft, text.text, causes[cause].is_outage);
	vrms_notify_draft_line(draft, "%s", text.text);
}

void vrms_notify_restarts_update(json_t *ledger, struct vrms_notify_draft *draft, json_t *details)
{
	const json_t *status = draft->moment->status;
	json_auto_t *histories = sort_by_vm(json_object_get(status, "boots"));
	json_auto_t *expected = json_copy(json_object_get(ledger, "expected"));
	json_auto_t *restarts = find_restarts(ledger, expected, histories, draft);

	draft->is_waiting |= awaits_more(status, json_array_get(restarts, 0));
	if (json_array_size(restarts) == 0 || (!draft->is_waiting && !draft->moment->is_muted)) {
		for (int cause = 0; cause < (int)VRMS_COUNT_OF(causes); cause++) {
			report(draft, restarts, cause, details);
		}
		json_object_set(ledger, "expected", expected);
		mark_as_read(ledger, status, histories);
	}
	while (vrms_field_count(ledger, "expected") > EXPECTED_MAX) {
		json_array_remove(json_object_get(ledger, "expected"), 0);
	}
}
