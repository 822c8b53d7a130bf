/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/verdict/events.h"

#include <stdio.h>
#include <string.h>

#include "common/file.h"
#include "quorum/api/verdict_socket.h"

static const struct {
	const char *name, *text;
} beats[] = {
    [VRMS_BEAT_READ] = {"read", "its heartbeat was read"},
    [VRMS_BEAT_ABSENT] = {"absent", "it has no slot in the heartbeat area"},
    [VRMS_BEAT_UNREADABLE] = {"unreadable", "the heartbeat area cannot be read"},
    [VRMS_BEAT_PENDING] = {"pending", "the heartbeat area has not answered yet"},
};

static const struct {
	const char *name, *text;
} members[] = {
    [VRMS_VERDICT_MEMBER_UNKNOWN] = {"unknown", "corosync does not say whether it is a member"},
    [VRMS_VERDICT_MEMBER_OUT] = {"out", "it is no member"},
    [VRMS_VERDICT_MEMBER_IN] = {"in", "it is a member"},
    [VRMS_VERDICT_MEMBER_PENDING] = {"unknown", "corosync has not answered yet"},
    [VRMS_VERDICT_MEMBER_REMOTE] = {"remote", "it is a remote host"},
};

static json_t *new_object(const struct vrms_verdict_events *events, const char *state,
			  int64_t now_ms, const char *text)
{
	return json_pack("{s:s, s:s, s:s, s:I, s:I, s:s}", "target", events->target, "action",
			 events->action, "state", state, "at_ms", (json_int_t)now_ms, "after_ms",
			 (json_int_t)(now_ms - events->begin_ms), "text", text);
}

void vrms_verdict_events_begin(struct vrms_verdict_events *events, const char *path,
			       const char *target, const char *action, int64_t begin_ms)
{
	*events = (struct vrms_verdict_events){.fd = -1,
					       .target = target,
					       .action = action,
					       .begin_ms = begin_ms,
					       .beat = "",
					       .member = ""};
	if (vrms_verdict_socket_open(path, &events->fd) == 0) {
		(void)vrms_verdict_socket_send(events->fd, new_object(events, "asked", begin_ms,
								      "is it to be fenced?"));
	}
}

static const char *name_beat(struct vrms_verdict_events *events,
			     const struct vrms_verdict_look *look)
{
	if (look->beat != VRMS_BEAT_READ) {
		return beats[look->beat].name;
	}
	events->is_moving =
	    events->is_moving || (events->has_beat && look->sequence != events->sequence);
	if (!events->has_beat) {
		events->has_beat = true;
		events->sequence = look->sequence;
	}
	return look->is_stopped ? "stopped" : events->is_moving ? "moving" : "read";
}

void vrms_verdict_events_observe(struct vrms_verdict_events *events,
				 const struct vrms_verdict_look *look)
{
	const char *beat = name_beat(events, look);
	const char *member = members[look->member].name;
	char text[160];

	if (events->fd < 0 ||
	    (strcmp(beat, events->beat) == 0 && strcmp(member, events->member) == 0)) {
		return;
	}
	events->beat = beat;
	events->member = member;
	snprintf(text, sizeof(text), "%s; %s",
		 look->beat != VRMS_BEAT_READ ? beats[look->beat].text
		 : look->is_stopped           ? "its last heartbeat announced a clean stop"
		 : events->is_moving          ? "it still writes heartbeats"
					      : beats[look->beat].text,
		 members[look->member].text);
	json_t *object = new_object(events, "seen", look->now_ms, text);

	if (object != NULL) {
		json_object_set_new(object, "beat", json_string(beat));
		json_object_set_new(object, "member", json_string(member));
		json_object_set_new(object, "sequence", json_integer((json_int_t)look->sequence));
		json_object_set_new(object, "unchanged_ms", json_integer(look->unchanged_ms));
	}
	(void)vrms_verdict_socket_send(events->fd, object);
}

void vrms_verdict_events_end(struct vrms_verdict_events *events, enum vrms_verdict_answer answer,
			     enum vrms_reason reason, int64_t now_ms, const char *trouble)
{
	if (events->fd < 0) {
		return;
	}
	json_t *object = new_object(events, answer == VRMS_VERDICT_REFUSE ? "refused" : "done",
				    now_ms, vrms_reason_text(reason));

	if (object != NULL) {
		json_object_set_new(object, "reason", json_string(vrms_reason_name(reason)));
		if (trouble[0] != '\0') {
			json_object_set_new(object, "trouble", json_string(trouble));
		}
	}
	(void)vrms_verdict_socket_send(events->fd, object);
	vrms_closep(&events->fd);
}
