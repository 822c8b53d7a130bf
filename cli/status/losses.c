/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads one journal and turns each loss of a host into an observation. */
#include "cli/status/losses.h"

#include <errno.h>
#include <limits.h>

#include "cli/base/journal_text.h"
#include "cli/status/incidents.h"
#include "common/log_reader.h"
#include "common/field.h"
#include "common/format.h"
#include "hypervisor/records/start_mark.h"

enum {
	OBSERVATIONS_MAX = 200,
	FENCE_MS = 5000, /* from the request for a fence to its target's silence */
	/* The loss of quorum is logged within this time after the ring has changed. */
	QUORUM_MS = 2000,
	/* A host that restarts before it is missed is back in the ring within this further time. */
	RESTART_MS = 2000,
	/* Pacemaker has marked a restarted host as offline within this time. */
	OFFLINE_MS = 20000,
	/* If the journal does not list the lost host's VMs, a start counts within this time. */
	GUESS_MS = 60000,
	/* If it lists them, their starts count within this time. */
	STARTS_MS = 86400000,
};

struct reader {
	json_t *all;
	json_t *incidents, *down; /* cli/status/incidents.h */
	json_t *open;    /* {HOST and "HOST before": its last two observations}, since the start */
	json_t *silent;  /* {host: {beat_ms, is_over}}, the last pause of its heartbeat */
	json_t *running; /* {domain: when it began to run here} */
	json_t *waits;   /* {domain: {awaited, resumed_ms}}, since its last start */
	json_t *early;   /* {host: [lines]} that precede the loss of a fenced member */
	json_t *ring;    /* the line of the last ring */
	json_t *restart; /* the observation of a restart whose VMs are being listed */
	int joined;      /* the number of hosts that have joined in the last ring */
	json_int_t ring_before; /* the number of the ring before it; 0: unknown */
	json_int_t token_ms, now_ms;
	bool has_no_quorum;
	bool is_rewritten; /* a line's times are not in vrmsd's format */
};

static json_t *step_of(const json_t *observation, const char *name)
{
	return vrms_field_inner(observation, "steps", name);
}

/* Records a step.  Only the first of each name counts, and none long after the host's return. */
static void add_step(json_t *observation, const char *name, json_int_t mono_ms, const json_t *line)
{
	const json_t *back = step_of(observation, "back");
	json_int_t after_ms = mono_ms - vrms_field_int(observation, "mono_ms");

	if (step_of(observation, name) != NULL ||
	    (back != NULL && after_ms > vrms_field_int(back, "after_ms") + GUESS_MS)) {
		return;
	}
	json_object_set_new(json_object_get(observation, "steps"), name,
			    json_pack("{s:I, s:s, s:s}", "after_ms", after_ms, "text",
				      vrms_field_text(line, "text"), "reason",
				      vrms_field_text(line, "reason")));
}

/* Takes a line from the second opinion, from the fencer, or about the lost host's VMs. */
static void add_recovery(json_t *observation, const json_t *line)
{
	static const char *const steps[][2] = {
	    {"asked", "asked"},   {"done", "verdict"},        {"refused", "verdict"},
	    {"fenced", "fenced"}, {"failed", "fence-failed"},
	};
	bool is_unfencing = strncmp(vrms_field_text(line, "text"), "on by ", strlen("on by ")) == 0;

	if (vrms_field_is(line, "event", "displaced")) {
		json_t *had = vrms_field_need(observation, "had", json_object);

		if (!vrms_field_is(line, "resource", "")) {
			vrms_field_set_bool(had, vrms_field_text(line, "resource"), true);
		}
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(steps) && !is_unfencing; i++) {
		if (vrms_field_is(line, "state", steps[i][0])) {
			add_step(observation, steps[i][1], vrms_field_amount(line, "mono_ms"),
				 line);
		}
	}
}

static bool is_in_ring(const struct reader *reader, const json_t *line)
{
	VRMS_EACH (id, json_object_get(reader->ring, "members")) {
		if (json_equal(id, json_object_get(line, "id"))) {
			return true;
		}
	}
	return false;
}

static json_t *open_observation(struct reader *reader, const json_t *line)
{
	const char *host = vrms_field_text(line, "name");
	json_t *observation =
	    json_pack("{s:s, s:s, s:[I, I], s:i, s:b, s:b, s:I, s:I, s:I, s:{}, s:{}}", "host",
		      host, "witness", vrms_field_text(line, "node"), "ring",
		      vrms_field_int(reader->ring, "representative"),
		      vrms_field_int(reader->ring, "ring"), "members",
		      (int)json_array_size(json_object_get(reader->ring, "members")) -
			  reader->joined,
		      "quorate", !reader->has_no_quorum, "said_bye",
		      vrms_field_is(line, "reason", "MEMBER_LEFT"), "at_ms",
		      vrms_journal_wall_ms(line), "mono_ms", reader->now_ms, "token_ms",
		      reader->token_ms, "steps", "started");
	const json_t *pause = json_object_get(reader->silent, host);
	json_int_t beat_ms = vrms_field_int(pause, "beat_ms");
	bool has_restarted = vrms_field_is(line, "event", "member") && is_in_ring(reader, line);
	bool is_over = vrms_field_true(pause, "is_over");
	/* The report of a restart waits until the ring has the vote of a quorum device. */
	json_int_t noticed_ms =
	    has_restarted ? vrms_field_amount(reader->ring, "mono_ms") : reader->now_ms;

	vrms_field_copy(observation, line, "late_ms");
	vrms_field_set_bool(observation, "restarted", has_restarted);
	/* An old pause had another cause, and so has one that is over, except after a restart. */
	if (pause != NULL && (!is_over || has_restarted) &&
	    noticed_ms - beat_ms < 3 * reader->token_ms + (is_over ? RESTART_MS : GUESS_MS)) {
		add_step(observation, "silent", beat_ms, NULL);
	}
	VRMS_EACH (early, json_object_get(reader->early, host)) {
		if (reader->now_ms - vrms_field_amount(early, "mono_ms") <
		    3 * reader->token_ms + FENCE_MS) {
			add_recovery(observation, early);
		}
	}
	json_object_del(reader->early, host);
	/* The VMs of the host's previous loss may have yet to start. */
	json_object_set(reader->open, vrms_format("%s before", host).text,
			json_object_get(reader->open, host));
	json_object_set(reader->open, host, observation);
	json_array_append_new(reader->all, observation);
	return observation;
}

/* A host that joins has observed none of the losses in that ring, not even its own restart. */
static void take_join(struct reader *reader, json_t *observation, const json_t *line)
{
	reader->joined++;
	VRMS_EACH_MEMBER (host, lost, reader->open) {
		if (json_equal(json_array_get(json_object_get(lost, "ring"), 1),
			       json_object_get(reader->ring, "ring"))) {
			vrms_field_add(lost, "members", -1);
		}
	}
	if (step_of(observation, "back") == NULL) {
		add_step(observation, "back", reader->now_ms, line);
		vrms_field_copy(step_of(observation, "back"), reader->ring, "ring");
	}
}

static void take_member(struct reader *reader, json_t *line)
{
	json_t *observation = json_object_get(reader->open, vrms_field_text(line, "name"));
	const char *reason = vrms_field_text(line, "reason");

	if (strcmp(reason, "MEMBER_LOST") == 0 || strcmp(reason, "MEMBER_LEFT") == 0) {
		vrms_field_set_int(open_observation(reader, line), "ring_before",
				   reader->ring_before);
	} else if (strcmp(reason, "MEMBER_JOINED") == 0) {
		take_join(reader, observation, line);
	} else if (strncmp(reason, "MEMBER_BACK_", strlen("MEMBER_BACK_")) == 0) {
		VRMS_FIELD_COPY(step_of(observation, "back"), line, "text", "reason");
	} else if (strcmp(reason, "QUORUM_GAINED") == 0) {
		reader->has_no_quorum = false;
	} else if (strcmp(reason, "QUORUM_LOST") == 0) {
		reader->has_no_quorum = true;
		VRMS_EACH_MEMBER (host, lost, reader->open) {
			if (reader->now_ms - vrms_field_int(lost, "mono_ms") < QUORUM_MS) {
				vrms_field_set_bool(lost, "quorate", false);
			}
		}
	}
}

/* A remote host is in no ring, so the time stands for the ring's number.  Only the DC's journal has
 * the loss, and so there is nothing to merge. */
static void open_remote(struct reader *reader, const json_t *line)
{
	json_t *observation = open_observation(reader, line);
	json_int_t unchanged_ms = vrms_field_amount(line, "unchanged_ms");
	bool is_asked = vrms_field_is(line, "reason", "REMOTE_ASKED");
	/* In the other states, the heartbeat may have ended only with the fence. */
	bool was_silent = is_asked || vrms_field_is(line, "was", "REMOTE_TOO_MANY") ||
			  vrms_field_is(line, "was", "REMOTE_OWN_NETWORK") ||
			  vrms_field_is(line, "was", "REMOTE_TRIAL");

	json_object_update_new(observation,
			       json_pack("{s:b, s:[i, I], s:i}", "remote", true, "ring", 0,
					 vrms_journal_wall_ms(line), "members", 1));
	if (vrms_field_is(line, "reason", "REMOTE_RESTARTED")) {
		vrms_field_set_bool(observation, "restarted", true);
		return;
	}
	add_step(observation, is_asked ? "requested" : "fenced", reader->now_ms, NULL);
	if (was_silent && unchanged_ms > 0 && unchanged_ms < GUESS_MS) {
		add_step(observation, "silent", reader->now_ms - unchanged_ms, NULL);
	}
}

/* A remote host is lost when vrmsd asks for its fence, when it is fenced for another reason, or
 * when it has booted too quickly for a fence. */
static void take_remote(struct reader *reader, json_t *line)
{
	json_t *observation = json_object_get(reader->open, vrms_field_text(line, "name"));
	bool is_open = observation != NULL && step_of(observation, "back") == NULL;
	bool is_loss =
	    vrms_field_is(line, "reason", "REMOTE_ASKED") ||
	    vrms_field_is(line, "reason", "REMOTE_RESTARTED") ||
	    (vrms_field_is(line, "reason", "REMOTE_FENCED") && !vrms_field_is(line, "was", "NONE"));

	if (is_loss && !is_open && vrms_field_true(line, "dc")) {
		open_remote(reader, line);
	} else if (is_open && vrms_field_is(line, "reason", "REMOTE_FENCED")) {
		add_step(observation, "fenced", reader->now_ms, NULL);
	} else if (is_open && (vrms_field_is(line, "reason", "REMOTE_WATCHED") ||
			       vrms_field_is(line, "reason", "REMOTE_UNWATCHED"))) {
		add_step(observation, "back", reader->now_ms, NULL);
	}
}

/* A VM can start on a host whose journal knows nothing of the loss, such as a remote host or the
 * lost host itself.  Only the CIB shows such a start. */
static void take_cib(struct reader *reader, json_t *line)
{
	const char *resource = vrms_field_text(line, "started"), *on = vrms_field_text(line, "on");

	VRMS_EACH_MEMBER (host, observation, reader->open) {
		json_int_t after_ms = reader->now_ms - vrms_field_int(observation, "mono_ms");
		bool is_stale = vrms_field_is(observation, "host", on) &&
				step_of(observation, "back") == NULL &&
				step_of(observation, "fenced") == NULL;

		if (vrms_field_has(json_object_get(observation, "had"), resource) &&
		    after_ms < STARTS_MS && !is_stale) {
			json_t *row = json_pack("{s:{s:s, s:I, s:s}}", resource, "vm", resource,
						"after_ms", after_ms, "on", on);

			json_object_update_missing_new(vrms_field_need(observation, "placed",
								       json_object),
						       row);
		}
	}
}

static void take_beat(struct reader *reader, json_t *line)
{
	const char *host = vrms_field_text(line, "name");
	json_t *observation = json_object_get(reader->open, host);
	json_int_t last_ms = reader->now_ms - vrms_field_amount(line, "unchanged_ms");

	if (!vrms_field_is(line, "state", "silent")) {
		vrms_field_set_bool(json_object_get(reader->silent, host), "is_over", true);
		return;
	}
	json_object_set_new(reader->silent, host, json_pack("{s:I}", "beat_ms", last_ms));
	if (step_of(observation, "back") == NULL) {
		add_step(observation, "silent", last_ms, NULL);
	}
}

/* Pacemaker marks a restarted host as offline only after its return.  A line without a resource
 * begins the list of its VMs.  Returns whether the line is a VM in the list of such a host. */
static bool take_restarted_vm(struct reader *reader, json_t *observation, const json_t *line)
{
	bool is_first = vrms_field_is(line, "resource", "");
	bool is_awaited = vrms_field_true(observation, "restarted") &&
			  json_object_size(json_object_get(observation, "had")) == 0 &&
			  reader->now_ms - vrms_field_int(observation, "mono_ms") < OFFLINE_MS;

	if (is_first) {
		reader->restart = is_awaited ? observation : NULL;
	}
	if (reader->restart != NULL) {
		add_recovery(reader->restart, line);
	}
	return reader->restart != NULL && !is_first;
}

/* An attempt to fence a member that is refused or fails has not caused its next loss. */
static void add_early(json_t *lines, json_t *line)
{
	if (!vrms_field_is(line, "state", "refused") && !vrms_field_is(line, "state", "failed")) {
		json_array_append(lines, line);
		return;
	}
	while (
	    vrms_field_is(json_array_get(lines, json_array_size(lines) - 1), "event", "verdict")) {
		json_array_remove(lines, json_array_size(lines) - 1);
	}
}

static void take_recovery(struct reader *reader, json_t *line)
{
	bool is_displaced = vrms_field_is(line, "event", "displaced");
	const char *host = vrms_field_text(line, is_displaced ? "name" : "target");
	json_t *observation = json_object_get(reader->open, host);
	bool is_member = observation == NULL || step_of(observation, "back") != NULL;

	if (is_displaced && take_restarted_vm(reader, observation, line)) {
		return;
	}
	if (is_member) {
		add_early(vrms_field_need(reader->early, host, json_array), line);
	}
	/* A fence that is refused because the host has come back is logged after its return, but
	 * belongs to the loss. */
	if (!is_member || vrms_field_is(line, "state", "refused")) {
		add_recovery(observation, line);
	}
	if (!is_member && vrms_field_is(line, "state", "fenced") &&
	    !vrms_field_true(observation, "remote")) {
		vrms_field_copy(step_of(observation, "fenced"), reader->ring, "ring");
	}
}

static void take_action(struct reader *reader, json_t *line)
{
	json_t *observation = json_object_get(reader->open, vrms_field_text(line, "name"));
	const char *resource = vrms_field_text(line, "resource"),
		   *operation = vrms_field_text(line, "operation"),
		   *node = vrms_field_text(line, "on");

	if (observation == NULL) {
		return;
	}
	json_object_update_missing_new(
	    vrms_field_need(observation, "actions", json_object),
	    json_pack("{s:{s:s, s:s, s:s, s:I}}",
		      vrms_format("%s %s %s", resource, operation, node).text, "resource", resource,
		      "operation", operation, "node", node, "after_ms",
		      reader->now_ms - vrms_field_int(observation, "mono_ms")));
}

/* Takes a line about a guest that waits for other VMs, and returns whether it is one.  libvirt
 * reports such a guest as started, and as resumed when it begins to run.  vrmsd's note about the
 * wait may follow even that.  The first awaited VMs are kept, because the list only gets shorter.
 */
static bool take_wait(struct reader *reader, const char *vm, const json_t *line)
{
	const char *text = vrms_field_text(line, "text");
	json_t *wait = vrms_field_need(reader->waits, vm, json_object);

	if (strncmp(text, VRMS_START_MARK_NOTE, strlen(VRMS_START_MARK_NOTE)) == 0) {
		json_object_update_missing_new(wait,
					       json_pack("{s:s}", "awaited",
							 text + strlen(VRMS_START_MARK_NOTE)));
	} else if (strcmp(text, "resumed") == 0) {
		json_object_update_missing_new(wait,
					       json_pack("{s:I}", "resumed_ms", reader->now_ms));
	} else if (strcmp(text, "started") == 0) {
		json_object_clear(wait);
	}
	return vrms_field_has(wait, "awaited");
}

/* A guest that waits is down until it is resumed.  A wait that ended before the loss belongs to an
 * earlier run, because libvirt can report that a guest runs before it reports the start. */
static json_t *describe_start(const json_t *observation, const char *vm, json_int_t after_ms,
			      const json_t *wait)
{
	json_t *row = json_pack("{s:s, s:I}", "vm", vm, "after_ms", after_ms);
	json_int_t resumed_ms =
	    vrms_field_int(wait, "resumed_ms") - vrms_field_int(observation, "mono_ms");
	bool has_ended = vrms_field_has(wait, "resumed_ms");

	if (!vrms_field_has(wait, "awaited") || (has_ended && resumed_ms < 0)) {
		return row;
	}
	vrms_field_copy(row, wait, "awaited");
	if (has_ended) {
		vrms_field_set_int(row, "after_ms", resumed_ms);
	} else {
		vrms_field_set_bool(row, "waits", true);
	}
	return row;
}

/* libvirt reports when a domain runs, and Pacemaker reports which resource it is.  The two lines
 * can come in either order. */
static void take_vm(struct reader *reader, json_t *line)
{
	const char *vm = vrms_field_text(line, "vm"), *resource = vrms_field_text(line, "resource");
	bool has_waited = take_wait(reader, vm, line);

	vrms_losses_take_answer(reader->open, line);
	if (vrms_field_is(line, "state", "VM_RUNNING")) {
		vrms_field_set_int(reader->running, vm, reader->now_ms);
	} else if (!has_waited && !vrms_field_is(line, "state", "managed")) {
		return;
	}
	VRMS_EACH_MEMBER (host, observation, reader->open) {
		json_int_t after_ms =
		    vrms_field_int(reader->running, vm) - vrms_field_int(observation, "mono_ms");
		json_t *had = json_object_get(observation, "had"),
		       *started = json_object_get(observation, "started");
		json_int_t fenced_ms = vrms_field_int(step_of(observation, "fenced"), "after_ms");
		bool counts = had != NULL
				  ? vrms_field_has(had, resource) && after_ms < STARTS_MS
				  : resource[0] != '\0' && step_of(observation, "back") == NULL &&
					after_ms < fenced_ms + GUESS_MS;
		const json_t *known = json_object_get(started, resource);
		bool is_open = known == NULL || vrms_field_true(known, "waits") ||
			       vrms_field_int(known, "after_ms") == after_ms;

		if (counts && after_ms > 0 && is_open) {
			json_object_set_new(started, resource,
					    describe_start(observation, vm, after_ms,
							   json_object_get(reader->waits, vm)));
		}
	}
}

/* Most lines about VMs say nothing about a start or a failure. */
static bool is_about_start(const char *text)
{
	static const char *const words[] = {"\"VM_",
					    "\"managed\"",
					    "\"started\"",
					    "\"resumed\"",
					    ("\"" VRMS_START_MARK_NOTE),
					    VRMS_GUEST_AGENT_NOTE,
					    VRMS_READY_NOTE};

	for (size_t i = 0; i < VRMS_COUNT_OF(words); i++) {
		if (strstr(text, words[i]) != NULL) {
			return true;
		}
	}
	return false;
}

static void take_ring(struct reader *reader, json_t *line)
{
	if (vrms_field_int(line, "ring") != vrms_field_int(reader->ring, "ring")) {
		reader->ring_before = vrms_field_int(reader->ring, "ring");
	}
	reader->joined = 0;
	json_decref(reader->ring);
	reader->ring = json_incref(line);
}

static void take_token(struct reader *reader, json_t *line)
{
	reader->token_ms = vrms_field_amount(line, "token_ms");
}

/* After a start of vrmsd the monotonic clock may be that of another boot, so earlier times cannot
 * be compared with later ones. */
static void take_start(struct reader *reader, json_t *line)
{
	(void)line;
	json_object_clear(reader->open);
	json_object_clear(reader->early);
	json_object_clear(reader->silent);
	json_object_clear(reader->running);
	json_object_clear(reader->waits);
}

static const struct {
	const char *event; /* with the quote that ends it */
	void (*take)(struct reader *reader, json_t *line);
} events[] = {
    {"member\"", take_member},    {"beat\"", take_beat},          {"verdict\"", take_recovery},
    {"fence\"", take_recovery},   {"displaced\"", take_recovery}, {"vm\"", take_vm},
    {"ring\"", take_ring},        {"token\"", take_token},        {"attached\"", take_token},
    {"configured\"", take_token}, {"start\"", take_start},        {"cib\"", take_cib},
    {"pacemaker\"", NULL},        {"action\"", take_action},      {"remote\"", take_remote},
};

/* Most lines are irrelevant, so the event's name is checked before the JSON is parsed.  Returns
 * false if the text is not a line of a journal. */
static bool take_line(struct reader *reader, const char *text)
{
	const char *event = strstr(text, "\"event\"");
	size_t at = 0;

	if (event == NULL) {
		return false;
	}
	event += strlen("\"event\"");
	event += strspn(event, " \t:\"");
	while (at < VRMS_COUNT_OF(events) &&
	       strncmp(event, events[at].event, strlen(events[at].event)) != 0) {
		at++;
	}
	if (at == VRMS_COUNT_OF(events) ||
	    (events[at].take == NULL && json_object_size(reader->down) == 0) ||
	    (events[at].take == take_cib && json_object_size(reader->down) == 0 &&
	     strstr(text, "\"started\"") == NULL) ||
	    (events[at].take == take_vm && !is_about_start(text))) {
		return true;
	}
	/* The line is NULL if a crash has cut it off. */
	json_auto_t *line = json_loads(text, 0, NULL);

	if (line != NULL) {
		reader->is_rewritten = !json_is_integer(json_object_get(line, "mono_ms")) ||
				       vrms_journal_wall_ms(line) == 0;
		reader->now_ms = vrms_field_amount(line, "mono_ms");
		if (events[at].take != NULL) {
			events[at].take(reader, line);
		}
		if (reader->incidents != NULL) {
			vrms_incidents_take(reader->incidents, reader->down, line,
					    vrms_journal_wall_ms(line));
		}
	}
	return line != NULL;
}

static int read_file(struct reader *reader, const char *path, struct vrms_error *error)
{
	struct vrms_log_reader lines VRMS_CLEANUP(vrms_log_reader_done) = {fopen(path, "re")};
	bool is_journal = false, is_blank = true;
	const char *text;

	if (lines.in == NULL) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	reader->is_rewritten = false;
	while (!reader->is_rewritten && (text = vrms_log_reader_next(&lines)) != NULL) {
		is_journal = take_line(reader, text + strcspn(text, "{")) || is_journal;
		is_blank = is_blank && lines.has_gap && lines.text[0] == '\0' &&
			   text[strspn(text, "\n")] == '\0';
	}
	if (reader->is_rewritten) {
		return vrms_error_set(
		    error, -EINVAL,
		    "%s:%zu: \"mono_ms\" is no whole number, or \"wall\" no time in UTC", path,
		    lines.number);
	}
	if (lines.error < 0) {
		return vrms_error_errno(error, lines.error, "%s", path);
	}
	if (is_journal || is_blank) {
		return 0;
	}
	return vrms_error_set(error, -EINVAL, "%s: no journal of vrmsd (JSON lines in UTF-8)",
			      path);
}

int vrms_losses_read(const char *path, int old_files, json_t *incidents, json_t **ret_observations,
		     struct vrms_error *error)
{
	json_auto_t *all = json_array(), *open = json_object(), *silent = json_object();
	json_auto_t *running = json_object(), *early = json_object(), *down = json_object();
	json_auto_t *waits = json_object();
	struct reader reader = {.all = all,
				.waits = waits,
				.open = open,
				.silent = silent,
				.running = running,
				.early = early,
				.incidents = incidents,
				.down = down};

	for (int number = old_files; number > 0; number--) {
		char old[PATH_MAX];

		snprintf(old, sizeof(old), "%s.%d", path, number);
		/* The file need not exist. */
		(void)read_file(&reader, old, NULL);
	}
	int rc = read_file(&reader, path, error);

	json_decref(reader.ring);
	if (rc < 0) {
		return rc;
	}
	if (incidents != NULL) {
		vrms_incidents_add_absences(incidents, all);
	}
	*ret_observations = json_array();
	VRMS_EACH (observation, all) {
		/* A host that left in an orderly way is a loss only if it was fenced or still had
		 * VMs. */
		if (!vrms_field_true(observation, "said_bye") ||
		    step_of(observation, "fenced") != NULL ||
		    json_object_size(json_object_get(observation, "had")) > 0) {
			json_array_append(*ret_observations, observation);
		}
		if (json_array_size(*ret_observations) > OBSERVATIONS_MAX) {
			json_array_remove(*ret_observations, 0);
		}
	}
	return 0;
}
