/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Merges the members' observations of each loss into one timeline. */
#include "cli/status/losses.h"

#include <sys/param.h>

#include "common/field.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/units.h"
#include "hypervisor/records/start_mark.h"

enum {
	/* A cluster that is set up again reuses ring numbers, so the times must be close too. */
	SAME_RING_MS = 86400000,
	SAME_CUT_MS = 120000,
	/* An action that ends sooner after the loss is not reported as a delay. */
	WAIT_MS_MIN = 500,
	/* The end of an action may be logged after the fence request that it delayed. */
	LOG_LAG_MS = 250,
	/* Hosts that keep up log the same ring within this time. */
	PROMPT_MS = 1000,
};

static const char *const timed_parts[] = {"steps", "started", "placed", "answers", "actions"};

static bool are_within(const json_t *one, const json_t *other, json_int_t ms)
{
	return llabs(vrms_field_int(one, "at_ms") - vrms_field_int(other, "at_ms")) < ms;
}

static json_t *find_loss(json_t *losses, const json_t *observation)
{
	VRMS_EACH (loss, losses) {
		if (vrms_field_is(loss, "host", vrms_field_text(observation, "host")) &&
		    json_equal(json_object_get(loss, "ring"),
			       json_object_get(observation, "ring")) &&
		    are_within(loss, observation, SAME_RING_MS)) {
			return loss;
		}
	}
	json_array_append_new(losses, json_deep_copy(observation));
	return json_array_get(losses, json_array_size(losses) - 1);
}

/* A guest that migrates while it waits begins to run on the other host. */
static bool replaces(const json_t *row, const json_t *known)
{
	if (known == NULL) {
		return true;
	}
	if (vrms_field_true(row, "waits") != vrms_field_true(known, "waits")) {
		return vrms_field_true(known, "waits");
	}
	return vrms_field_int(row, "after_ms") <= vrms_field_int(known, "after_ms");
}

static void keep_earliest(json_t *loss, const json_t *observation, const char *key)
{
	json_t *known = vrms_field_need(loss, key, json_object);

	VRMS_EACH_MEMBER (name, row, json_object_get(observation, key)) {
		if (replaces(row, json_object_get(known, name))) {
			json_object_set_new(known, name, json_copy(row));
			vrms_field_copy(json_object_get(known, name), observation, "witness");
		}
	}
}

static const json_t *step_of(const json_t *loss, const char *name)
{
	return vrms_field_inner(loss, "steps", name);
}

static json_int_t ring_of(const json_t *loss)
{
	return json_integer_value(json_array_get(json_object_get(loss, "ring"), 1));
}

static bool has_ring_before(const json_t *loss)
{
	return vrms_field_int(loss, "ring_before") != 0;
}

/* Returns whether the loss can have been observed while the host of `absence` was away.  The clocks
 * may differ, but a new ring has a higher number than every earlier ring of its members. */
static bool is_during(const json_t *loss, const json_t *absence)
{
	json_int_t back = vrms_field_int(step_of(absence, "back"), "ring");

	return are_within(loss, absence, SAME_CUT_MS) &&
	       ring_of(loss) > vrms_field_int(absence, "ring_before") &&
	       (back == 0 || ring_of(loss) < back || ring_of(loss) == ring_of(absence));
}

static bool has_witness(const json_t *loss, const char *host)
{
	return vrms_field_has(json_object_get(loss, "witnesses"), host);
}

/* A host that is cut off from the network sees all the others as lost.  Returns true for such an
 * observation, which only mirrors the loss of the observing host. */
static bool is_mirrored(const json_t *losses, const json_t *loss)
{
	if (step_of(loss, "fenced") != NULL) {
		return false;
	}
	VRMS_EACH (other, losses) {
		bool is_minority =
		    vrms_field_true(other, "quorate") && !vrms_field_true(loss, "quorate");
		bool has_won = is_minority || step_of(other, "fenced") != NULL;
		/* The side with quorum has its own record of a host that has really died, so the
		 * journal of that host is not needed.  That holds only for the same break of the
		 * ring, because that side may have died since. */
		bool has_lived =
		    has_witness(other, vrms_field_text(loss, "host")) ||
		    (is_minority && has_ring_before(other) &&
		     vrms_field_int(loss, "ring_before") == vrms_field_int(other, "ring_before"));

		if (has_won && has_lived &&
		    vrms_field_is(other, "host", vrms_field_text(loss, "witness")) &&
		    is_during(loss, other)) {
			return true;
		}
	}
	return false;
}

/* Returns whether the host was a member again between the fence of one loss and the other loss.
 * Hosts without quorum may just have formed more rings with it before the fence took effect. */
static bool follows_fence(const json_t *loss, const json_t *earlier)
{
	const json_t *fence = step_of(earlier, "fenced");

	return fence != NULL &&
	       vrms_field_int(loss, "ring_before") >
		   MAX(ring_of(earlier), vrms_field_int(fence, "ring")) &&
	       (vrms_field_true(loss, "quorate") || step_of(loss, "fenced") != NULL);
}

/* Hosts that are apart from each other see the same loss in different rings. */
static bool is_same_loss(const json_t *one, const json_t *other)
{
	return vrms_field_is(one, "host", vrms_field_text(other, "host")) && has_ring_before(one) &&
	       has_ring_before(other) && !has_witness(one, vrms_field_text(other, "witness")) &&
	       (is_during(one, other) || is_during(other, one)) && !follows_fence(one, other) &&
	       !follows_fence(other, one);
}

/* Appends a loss, or completes another view of it.  The result must not depend on the order of
 * the journals, so the view with quorum keeps its ring and its times, or else the earlier one. */
static void add_view(json_t *losses, json_t *view)
{
	static const char *const parts[] = {"steps",     "started", "placed", "had",
					    "witnesses", "rings",   "answers"};

	VRMS_EACH (known, losses) {
		if (!is_same_loss(known, view)) {
			continue;
		}
		bool is_quorate = vrms_field_true(view, "quorate");
		bool is_better = is_quorate != vrms_field_true(known, "quorate")
				     ? is_quorate
				     : ring_of(view) < ring_of(known);
		json_t *kept = is_better ? view : known, *other = is_better ? known : view;

		for (size_t i = 0; i < VRMS_COUNT_OF(parts); i++) {
			if (vrms_field_has(other, parts[i])) {
				json_object_update_missing(vrms_field_need(kept, parts[i],
									   json_object),
							   json_object_get(other, parts[i]));
			}
		}
		json_array_set(losses, known_at, kept);
		return;
	}
	json_array_append(losses, view);
}

static bool kept_beating(const json_t *loss)
{
	const json_t *beat = step_of(loss, "silent");

	return (beat != NULL &&
		vrms_field_int(beat, "after_ms") > -vrms_field_amount(loss, "late_ms")) ||
	       vrms_field_is(step_of(loss, "verdict"), "reason", "VERDICT_GRACE_OVER");
}

/* Returns whether a fence has caused the loss, so that there was no failure to detect.  The
 * fencer's client does not show who wanted it, because "crm node fence" only sets the node
 * attribute "terminate" (crmsh's ui_node.py), and the controller then asks as it does after a
 * failed stop. */
static bool is_on_request(const json_t *loss)
{
	const json_t *verdict = step_of(loss, "verdict");

	return !vrms_field_true(loss, "remote") &&
	       (vrms_field_int(step_of(loss, "fenced"), "after_ms") < 0 ||
		(vrms_field_is(verdict, "reason", "VERDICT_MEMBER") &&
		 vrms_field_int(verdict, "after_ms") < 0));
}

static const char *find_why(const json_t *loss)
{
	if (is_on_request(loss)) {
		return "was fenced while it was a member";
	}
	if (vrms_field_true(loss, "restarted")) {
		return "restarted before the others missed it";
	}
	if (vrms_field_true(loss, "remote")) {
		return step_of(loss, "requested") != NULL ? "fell silent on network and SAN"
		       : step_of(loss, "silent") != NULL  ? "fell silent on the SAN"
							  : "was fenced by Pacemaker or an admin";
	}
	if (step_of(loss, "fenced") == NULL &&
	    vrms_field_is(step_of(loss, "back"), "reason", "MEMBER_BACK_SAME_BOOT")) {
		return vrms_field_true(loss, "quorate")
			   ? "was away and came back alive"
			   : "was missed only by hosts without quorum, and came back alive";
	}
	if (kept_beating(loss)) {
		return "was cut off, alive on the SAN";
	}
	return step_of(loss, "silent") != NULL ? "fell silent on network and SAN"
					       : "fell silent on the network";
}

static void add_step(json_t *timeline, const char *name, json_int_t after_ms, const char *text)
{
	vrms_field_insert_by(json_object_get(timeline, "steps"),
			     json_pack("{s:s, s:I, s:s}", "step", name, "after_ms", after_ms,
				       "text", text),
			     "after_ms");
}

/* Adds the first steps of a loss that no token time-out has shown, which is that of a remote, a
 * restarted or a fenced host.  Returns the time of the first one. */
static json_int_t add_first_signs(json_t *timeline, const json_t *loss)
{
	json_int_t zero_ms = 0;

	VRMS_EACH_MEMBER (name, step, json_object_get(loss, "steps")) {
		zero_ms = MIN(zero_ms, vrms_field_int(step, "after_ms"));
	}
	if (step_of(loss, "silent") != NULL) {
		add_step(timeline, "silent",
			 vrms_field_int(step_of(loss, "silent"), "after_ms") - zero_ms,
			 "last heartbeat on the SAN");
	}
	if (step_of(loss, "requested") != NULL) {
		add_step(timeline, "noticed", -zero_ms,
			 "silent on the network too; vrmsd asks the fencer");
	} else if (is_on_request(loss)) {
		add_step(timeline, "noticed", -zero_ms, "out of the membership");
	} else if (vrms_field_true(loss, "restarted")) {
		add_step(timeline, "noticed", -zero_ms, "its vrmsd reports a restart");
	}
	return zero_ms;
}

/* Adds the first steps, and returns the time when the host fell silent, counted from the new ring.
 * Without a last beat that time is estimated: the ring forms after token plus consensus, which are
 * 2.2 tokens by default (corosync.conf(5)), and Corosync may deliver it late. */
static json_int_t add_silence(json_t *timeline, const json_t *loss)
{
	const json_t *beat = step_of(loss, "silent");
	bool is_seen = beat != NULL && !kept_beating(loss);
	json_int_t zero_ms = is_seen ? vrms_field_int(beat, "after_ms")
				     : -vrms_field_int(loss, "token_ms") * 22 / 10 -
					   vrms_field_amount(loss, "late_ms");

	add_step(timeline, "silent", 0,
		 is_seen ? "last heartbeat on the SAN"
			 : "silent on the network (estimated from the token)");
	add_step(timeline, "noticed", -zero_ms,
		 vrms_field_true(loss, "quorate") ? "lost from the membership"
						  : "lost from the membership, and quorum with it");
	if (beat != NULL && !is_seen) {
		add_step(timeline, "last-beat", vrms_field_int(beat, "after_ms") - zero_ms,
			 "last heartbeat on the SAN");
	}
	return zero_ms;
}

/* Adds the steps, and returns the time from which they count. */
static json_int_t add_steps(json_t *timeline, const json_t *loss)
{
	static const char *const descriptions[][2] = {
	    {"asked", "a second opinion is asked for"},
	    {"verdict", "second opinion"},
	    {"fence-failed", "fencing failed"},
	    {"fenced", "fenced"},
	    {"back", "back"},
	};
	json_int_t zero_ms = vrms_field_true(loss, "remote") ||
				     vrms_field_true(loss, "restarted") || is_on_request(loss)
				 ? add_first_signs(timeline, loss)
				 : add_silence(timeline, loss);

	for (size_t i = 0; i < VRMS_COUNT_OF(descriptions); i++) {
		const json_t *step = step_of(loss, descriptions[i][0]);
		const char *text = i == 0 ? "" : vrms_field_text(step, "text");

		if (step != NULL) {
			add_step(timeline, descriptions[i][0],
				 vrms_field_int(step, "after_ms") - zero_ms,
				 vrms_format("%s%s%s", descriptions[i][1],
					     text[0] != '\0' ? ": " : "", text)
				     .text);
		}
	}
	return zero_ms;
}

/* Returns the action that delayed the fence, or NULL.  Of the actions that were under way at the
 * loss, it is the last to end before the fence began.  The fence did not wait for one that ended
 * later, because a new DC does not wait for the actions of a lost DC.  Without a second opinion,
 * the journals have only the end of the fence. */
static json_t *find_awaited_action(const json_t *loss)
{
	const json_t *asked = step_of(loss, "asked");
	const json_t *fence = asked ?: step_of(loss, "fence-failed") ?: step_of(loss, "fenced");
	json_int_t latest_ms = vrms_field_int(fence, "after_ms") + (asked != NULL ? LOG_LAG_MS : 0);
	json_int_t found_ms = WAIT_MS_MIN;
	json_t *found = NULL;

	VRMS_EACH_MEMBER (key, action, json_object_get(loss, "actions")) {
		json_int_t end_ms = vrms_field_int(action, "after_ms");

		if (end_ms >= found_ms && end_ms <= latest_ms) {
			found = action;
			found_ms = end_ms;
		}
	}
	return found;
}

static void add_wait(json_t *timeline, const json_t *loss, json_int_t zero_ms)
{
	const json_t *action = find_awaited_action(loss);
	const char *resource = vrms_field_text(action, "resource"),
		   *operation = vrms_field_text(action, "operation"),
		   *node = vrms_field_text(action, "node");
	json_int_t waited_ms = vrms_field_int(action, "after_ms");

	if (action == NULL) {
		json_object_set_new(timeline, "waited_for", json_null());
		return;
	}
	json_object_set_new(timeline, "waited_for",
			    json_pack("{s:s, s:s, s:s, s:I}", "resource", resource, "operation",
				      operation, "node", node, "waited_ms", waited_ms));
	add_step(timeline, "waited", waited_ms - zero_ms,
		 vrms_format("the fence has waited %s for the %s of %s on %s",
			     vrms_units_span(waited_ms).text, operation, resource, node)
		     .text);
}

/* Returns the resources for which a start has held the guest back, or NULL. */
static json_t *list_awaited(const json_t *start)
{
	const char *rest = vrms_field_text(start, "awaited");
	json_t *ids = rest[0] == '\0' ? NULL : json_array();
	char id[VRMS_AWAITED_BYTES];

	while (vrms_next_word(&rest, id, sizeof(id))) {
		vrms_field_append(ids, id);
	}
	return ids;
}

/* Takes a start from the CIB unless the journal of the new host has it, because libvirt's time is
 * more exact, and only that journal shows whether the guest has to wait. */
static void add_placed(json_t *started, const json_t *loss)
{
	VRMS_EACH_MEMBER (resource, row, json_object_get(loss, "placed")) {
		const json_t *own = vrms_field_inner(loss, "witnesses", vrms_field_text(row, "on"));

		if (!vrms_field_has(own, resource) &&
		    replaces(row, json_object_get(started, resource))) {
			json_object_set(started, resource, row);
		}
	}
}

/* Adds the lost host's VMs, and returns the number of those whose start no journal shows. */
static int add_vms(json_t *timeline, const json_t *loss, json_int_t zero_ms)
{
	json_t *vms = json_object_get(timeline, "vms"), *had = json_object_get(loss, "had");
	json_t *started = json_object_get(loss, "started");
	const char *from = had != NULL ? vrms_field_text(loss, "host") : NULL;
	int missing = 0;

	add_placed(started, loss);
	if (step_of(loss, "fenced") == NULL &&
	    vrms_field_is(step_of(loss, "back"), "reason", "MEMBER_BACK_SAME_BOOT")) {
		/* The host came back alive, so its VMs never stopped. */
		json_object_clear(had);
	}
	VRMS_EACH_MEMBER (resource, row, started) {
		if ((had != NULL && !vrms_field_has(had, resource)) ||
		    vrms_field_true(row, "waits")) {
			continue;
		}
		const char *to = vrms_field_text(row, vrms_field_has(row, "on") ? "on" : "witness");
		json_t *vm =
		    json_pack("{s:s, s:s, s:s?, s:s, s:I, s:o*}", "name",
			      vrms_field_text(row, "vm"), "resource", resource, "from", from, "to",
			      to, "down_ms", vrms_field_int(row, "after_ms") - zero_ms,
			      "waited_for", list_awaited(row));

		vrms_losses_add_answer(vm, loss, zero_ms);
		vrms_field_insert_by(vms, vm, "down_ms");
	}
	const json_t *last = json_array_get(vms, json_array_size(vms) - 1);

	if (last != NULL) {
		vrms_field_copy(timeline, last, "down_ms");
		add_step(timeline, "started", vrms_field_int(last, "down_ms"),
			 "the last VM has started");
	}
	VRMS_EACH_MEMBER (resource, row, had) {
		const json_t *start = json_object_get(started, resource);

		if (start == NULL || vrms_field_true(start, "waits")) {
			json_array_append_new(
			    vms, json_pack("{s:s, s:s, s:s, s:n, s:n, s:o*}", "name",
					   start != NULL ? vrms_field_text(start, "vm") : resource,
					   "resource", resource, "from", from, "to", "down_ms",
					   "waits_for", list_awaited(start)));
			missing++;
		}
	}
	return missing;
}

/* `missing` is the number of VMs that do not run again. */
static struct vrms_format summarize(const json_t *timeline, const json_t *loss, int missing)
{
	json_int_t answered_ms = 0;
	int waiting = 0, answered = 0;
	int again = (int)json_array_size(json_object_get(timeline, "vms")) - missing;
	struct vrms_format text =
	    vrms_format("%s %s", vrms_field_text(loss, "host"), find_why(loss));

	if (again > 0) {
		vrms_format_append(&text, "; %s ran again after %s",
				   vrms_format_vm_count(again).text,
				   vrms_units_span(vrms_field_int(timeline, "down_ms")).text);
	}
	VRMS_EACH (vm, json_object_get(timeline, "vms")) {
		waiting += vrms_field_has(vm, "waits_for");
		answered += vrms_field_has(vm, "answered_ms");
		answered_ms = MAX(answered_ms, vrms_field_int(vm, "answered_ms"));
	}
	if (answered > 0) {
		vrms_format_append(&text, "; %s answered after %s",
				   vrms_format_vm_count(answered).text,
				   vrms_units_span(answered_ms).text);
	}
	if (waiting > 0) {
		vrms_format_append(&text, "; %s waiting in the start order",
				   vrms_format_vm_count(waiting).text);
	}
	if (missing > waiting) {
		vrms_format_append(&text, "; %s not seen to start",
				   vrms_format_vm_count(missing - waiting).text);
	}
	return text;
}

static json_t *make_timeline(const json_t *loss)
{
	json_int_t unheard = vrms_field_int(loss, "members") -
			     (json_int_t)json_object_size(json_object_get(loss, "witnesses"));
	json_t *timeline = json_pack("{s:s, s:s, s:b, s:n, s:I, s:[], s:[]}", "host",
				     vrms_field_text(loss, "host"), "why", find_why(loss), "fenced",
				     step_of(loss, "fenced") != NULL, "down_ms", "journals_missing",
				     unheard > 0 ? unheard : 0, "steps", "vms");
	json_int_t zero_ms = add_steps(timeline, loss);
	int missing = add_vms(timeline, loss, zero_ms);

	add_wait(timeline, loss, zero_ms);
	vrms_field_set_bool(timeline, "on_request", is_on_request(loss));
	vrms_field_set_int(timeline, "at_ms", vrms_field_int(loss, "at_ms") + zero_ms);
	vrms_field_copy(timeline, loss, "ring");
	VRMS_EACH_MEMBER (name, number, json_object_get(loss, "rings")) {
		json_array_append(vrms_field_need(timeline, "ring_numbers", json_array), number);
	}
	vrms_field_set_text(timeline, "text", summarize(timeline, loss, missing).text);
	return timeline;
}

static void add_ring(json_t *loss, json_int_t number)
{
	vrms_field_set_int(vrms_field_need(loss, "rings", json_object),
			   vrms_format("%lld", number).text, number);
}

/* Times count from the line of the new ring, which a vrmsd that was held up writes late.  That is
 * corrected where the last heartbeat and the clocks both show it. */
static void correct_delay(json_t *view, const json_t *other)
{
	const json_t *beat = step_of(view, "silent"), *other_beat = step_of(other, "silent");
	json_int_t late_ms = vrms_field_int(view, "at_ms") - vrms_field_int(other, "at_ms");
	json_int_t by_beat_ms =
	    vrms_field_int(other_beat, "after_ms") - vrms_field_int(beat, "after_ms");

	if (beat == NULL || other_beat == NULL || late_ms < PROMPT_MS ||
	    llabs(late_ms - by_beat_ms) >= PROMPT_MS) {
		return;
	}
	vrms_field_add(view, "at_ms", -late_ms);
	for (size_t i = 0; i < VRMS_COUNT_OF(timed_parts); i++) {
		VRMS_EACH_MEMBER (name, row, json_object_get(view, timed_parts[i])) {
			vrms_field_add(row, "after_ms", by_beat_ms);
		}
	}
}

/* Adds an observation to the loss of the same ring.  There, "witnesses" has the starts that each
 * witness has seen on its own host, and "rings" is the set of the rings' numbers. */
static void add_observation(json_t *loss, const json_t *original)
{
	json_auto_t *observation = json_deep_copy(original);
	const json_t *fence = step_of(observation, "fenced");

	correct_delay(observation, loss);
	correct_delay(loss, observation);
	if (vrms_field_amount(observation, "late_ms") > vrms_field_amount(loss, "late_ms")) {
		vrms_field_copy(loss, observation, "late_ms");
	}
	/* The date is that of the last heartbeat, so it has to come from a host that saw it. */
	if (step_of(loss, "silent") == NULL && step_of(observation, "silent") != NULL) {
		vrms_field_copy(loss, observation, "at_ms");
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(timed_parts); i++) {
		keep_earliest(loss, observation, timed_parts[i]);
	}
	if (vrms_field_has(observation, "had")) {
		json_object_update(vrms_field_need(loss, "had", json_object),
				   json_object_get(observation, "had"));
	}
	json_object_set(vrms_field_need(loss, "witnesses", json_object),
			vrms_field_text(observation, "witness"),
			json_object_get(observation, "started"));
	add_ring(loss, ring_of(observation));
	if (vrms_field_has(fence, "ring")) {
		add_ring(loss, vrms_field_int(fence, "ring"));
	}
}

json_t *vrms_losses_merge(const json_t *observations)
{
	json_auto_t *losses = json_array(), *distinct = json_array();
	json_t *timelines = json_array();

	VRMS_EACH (observation, observations) {
		add_observation(find_loss(losses, observation), observation);
	}
	VRMS_EACH (loss, losses) {
		if (!is_mirrored(losses, loss)) {
			json_auto_t *view = json_deep_copy(loss);

			add_view(distinct, view);
		}
	}
	VRMS_EACH (loss, distinct) {
		vrms_field_insert_by(timelines, make_timeline(loss), "at_ms");
	}
	return timelines;
}
