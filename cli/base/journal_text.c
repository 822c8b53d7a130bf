/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/journal_text.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/word_list.h"

/* The first row that fits a record is used.  It fits if the record has the member `key` with that
 * value, a text that begins with `prefix`, and a value for each name in braces.  vrmsd(8) lists the
 * records. */
static const struct wording {
	const char *event, *sentence, *key, *value, *prefix;
} wordings[] = {
    {"start", "vrmsd {version} has started"},
    {"stop", "vrmsd has stopped"},
    {"attached", "vrmsd is connected to Corosync; the token is {token_ms} ms, and {configured_ms} "
		 "ms are configured"},
    {"detached", "vrmsd has lost its connection to Corosync"},
    {"setting", "the setting {name} has changed from {was} to {value}"},
    {"command", "the command of {user} has succeeded: {line}", "status", "0"},
    {"command", "the command of {user} has ended with exit status {status}: {line}"},
    {"command", "{user} ({origin}, user id {uid}) runs: {line}"},
    {"tune", "tuning is switched on", "on", "true"},
    {"tune", "tuning is switched off", "on", "false"},
    {"configured", "corosync.conf sets a token of {token_ms} ms"},
    {"need", "this host needs a token of {token_ms} ms: {text}"},
    {"token", "the token changes from {from_ms} ms to {token_ms} ms: {text}"},
    {"patience", "all conditions for a short token are met", "reason", "NONE"},
    {"patience", "the token stays as configured: {text}"},
    {"guard", "the second opinion protects this host from a needless fence", "on", "true"},
    {"guard", "no second opinion protects this host from a needless fence", "on", "false"},
    {"load", "load is announced for {for_ms} ms: {what}"},
    {"stall", "this host was delayed for {for_ms} ms ({what})"},
    {"pause", "this host was paused for {us} microseconds"},
    {"ring", "ring {ring} has formed with the node ids {members}"},
    {"group", "vrmsd runs on the node ids {nodes}"},
    {"member", "{text}", "id", "0"},
    {"member", "{name} {text}"},
    {"member", "node {id} {text}"},
    {"false-loss", "{name} was declared lost, but lived for another {lived_ms} ms"},
    {"beats", "the heartbeat area is not usable ({state}): {text}"},
    {"beats", "the heartbeat area is {state}"},
    {"beat", "{name} writes its heartbeat", "state", "fresh"},
    {"beat", "{name} has ended its heartbeat in an orderly way", "state", "stopped"},
    {"beat", "the heartbeat of {name} has not changed for {unchanged_ms} ms"},
    {"verdict", "second opinion on {target}: the fence goes on, because {text}", "state", "done"},
    {"verdict", "second opinion on {target}: the fence is refused, because {text}", "state",
     "refused"},
    {"verdict", "second opinion on {target}: {text}"},
    {"remote", "the remote host {name} {text}"},
    {"remote-signs", "{text}"},
    {"claim", "{text} (the other host is {target})"},
    {"claim", "{text}"},
    {"fence", "{target} was unfenced: {text}", "state", "fenced", "on by "},
    {"fence", "the unfencing of {target} has failed: {text}", .prefix = "on by "},
    {"fence", "{target} was fenced: {text}", "state", "fenced"},
    {"fence", "the fence of {target} has failed: {text}"},
    {"shut-out", "{text}"},
    {"storage", "{text}"},
    {"storage-lock", "this host has {state} the storage lock"},
    {"libvirt", "vrmsd is connected to libvirt at {text}", "connected", "true"},
    {"libvirt", "libvirt does not answer: {text}"},
    {"pacemaker", "vrmsd is connected to Pacemaker", "connected", "true"},
    {"pacemaker", "Pacemaker does not answer: {text}"},
    {"vm-watch", "the process that watches the VMs has {state}"},
    {"cib", "Pacemaker has started {started} on {on}"},
    {"cib", "the CIB {text}"},
    {"action", "Pacemaker runs {operation} of {resource} on {on}, after the loss of {name}"},
    {"displaced", "{resource} ran on {name}, which is lost"},
    {"displaced", "Pacemaker has marked {name} as offline"},
    {"remote-vm", "{name} reports that {resource} has failed: {text}"},
    {"balance", "{text}"},
    {"plan", "the fail-over lists were checked ({state}): {text}"},
    {"plan", "the fail-over lists were checked ({state})"},
    {"vm", "{vm}: destroyed", "text", "stopped: by somebody's will"}, /* up to release 0.3 */
    {"vm", "Pacemaker expects {vm} on this host", "state", "managed"},
    {"vm", "Pacemaker does not expect {vm} on this host", "state", "not managed"},
    {"vm", "Pacemaker has an operation on {vm} under way", "state", "operation"},
    {"vm", "{vm} has failed: {text}", "state", "failed"},
    {"vm", "{vm} is left to its monitor operation: {text}", "state", "left to its monitor"},
    {"vm", "{vm} is left to its resource agent: {text}", "state", "left to its agent"},
    {"vm", "{vm}: {text}"},
    {"vm", "{vm} is {state}"},
};

/* Returns a string as it is, a list with commas, and anything else as JSON.  The caller frees it.
 */
static char *format_value(const json_t *value)
{
	if (value == NULL || json_is_string(value)) {
		return vrms_xstrdup(json_string_value(value) ?: "");
	}
	char *text = VRMS_ALLOCATED(json_dumps(value, JSON_ENCODE_ANY));

	if (json_is_array(value)) {
		size_t inside = strlen(text) - 2;

		memmove(text, text + 1, inside);
		text[inside] = '\0';
	}
	return text;
}

static bool is_about(const struct wording *wording, const json_t *record)
{
	char *value VRMS_CLEANUP(vrms_freep) =
	    format_value(json_object_get(record, wording->key ?: ""));

	return vrms_field_is(record, "event", wording->event) &&
	       vrms_starts_with(vrms_field_text(record, "text"), wording->prefix ?: "") &&
	       (wording->key == NULL || strcmp(value, wording->value) == 0);
}

/* Returns false if the record lacks a value.  With a NULL stream it only checks that. */
static bool fill_in(const char *sentence, const json_t *record, FILE *out)
{
	for (const char *brace; (brace = strchr(sentence, '{')) != NULL;
	     sentence = strchr(brace, '}') + 1) {
		char *value VRMS_CLEANUP(vrms_freep) =
		    format_value(json_object_getn(record, brace + 1, strcspn(brace + 1, "}")));

		if (value[0] == '\0') {
			return false;
		}
		if (out != NULL) {
			fprintf(out, "%.*s%s", (int)(brace - sentence), sentence, value);
		}
	}
	return out == NULL || fputs(sentence, out) >= 0;
}

static void print_members(const json_t *record, FILE *out)
{
	static const char *const frame[] = {"v",    "seq",   "mono_ms", "wall",
					    "node", "event", "text",    "reason"};
	bool is_first = vrms_field_text(record, "text")[0] == '\0';

	fputs(vrms_field_text(record, "text"), out);
	VRMS_EACH_MEMBER (key, member, record) {
		char *value VRMS_CLEANUP(vrms_freep) = format_value(member);

		if (!VRMS_WORD_LIST_HAS(frame, key) && value[0] != '\0') {
			fprintf(out, "%s%s: %s", is_first ? "" : "; ", key, value);
			is_first = false;
		}
	}
}

static void print_record(const json_t *record, FILE *out)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(wordings); i++) {
		if (is_about(&wordings[i], record) && fill_in(wordings[i].sentence, record, NULL)) {
			fill_in(wordings[i].sentence, record, out);
			return;
		}
	}
	print_members(record, out);
}

char *vrms_journal_text(const json_t *record)
{
	char *text = NULL;
	size_t bytes;
	FILE *out = VRMS_ALLOCATED(open_memstream(&text, &bytes));

	print_record(record, out);
	if (vrms_field_has(record, "trouble")) {
		fprintf(out, " (%s)", vrms_field_text(record, "trouble"));
	}
	fclose(out);
	return VRMS_ALLOCATED(text);
}

json_int_t vrms_journal_wall_ms(const json_t *line)
{
	struct tm parts = {0};
	const char *rest = strptime(vrms_field_text(line, "wall"), "%Y-%m-%dT%H:%M:%S", &parts);

	return rest == NULL || strchr(rest, 'Z') == NULL
		   ? 0
		   : (json_int_t)timegm(&parts) * 1000 +
			 (*rest == '.' ? strtol(rest + 1, NULL, 10) % 1000 : 0);
}
