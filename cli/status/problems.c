/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What "vrms status" has to say before the hosts. */
#include "backup/policy/status.h"
#include "cli/status/health.h"
#include "cli/base/format.h"
#include "common/field.h"
#include "common/units.h"
#include "quorum/fencing/fence_advice.h"

enum { NAMES_SHOWN = 3, DEFINITIONS_OLD_S = 300 };

struct kind {
	const char *id, *level;
	const char *text; /* behind the names that it is about */
	const char *mend; /* one that ends in a blank gets the first name */
};

/* found: {text: problem}.  name: NULL when it is about the cluster. */
static void add(json_t *found, struct kind kind, const char *name)
{
	size_t length = strlen(kind.mend);
	bool takes_name = name != NULL && length > 0 && kind.mend[length - 1] == ' ';

	if (!vrms_field_has(found, kind.text)) {
		json_object_set_new(found, kind.text,
				    json_pack("{s:s, s:s, s:s, s:s+, s:[]}", "id", kind.id, "level",
					      kind.level, "text", kind.text, "mend", kind.mend,
					      takes_name ? vrms_format_argument(name).text : "",
					      "names"));
	}
	json_array_append_new(json_object_get(json_object_get(found, kind.text), "names"),
			      json_string(name));
}

/* One that a vrmsd has worded. */
static void add_foreign(json_t *found, const json_t *problem, const char *name)
{
	add(found,
	    (struct kind){vrms_field_text(problem, "id"), vrms_field_text(problem, "level"),
			  vrms_field_text(problem, "text"), vrms_field_text(problem, "mend")},
	    name);
}

static void add_state(json_t *found, const char *what, const json_t *row)
{
	static const struct kind kinds[] = {
	    {"host.lost", "error", "lost, and not fenced yet", "vrms explain fence "},
	    {"host.offline", "warning", "offline", "vrms node show "},
	    {"host.drained", "warning", "drained", "vrms undrain "},
	    {"host.waiting", "warning", "waits for its storage", "crm_mon -1 -A"},
	    {"host.maintenance", "warning", "in maintenance", "vrms doctor"},
	    {"host.ill", "warning", "takes no VMs for its health", "crm_mon -1 -A"},
	    {"vm.down", "error", "down, and meant to run", "vrms vm show "},
	    {"vm.lost", "error", "on a lost host", "vrms failovers"},
	    {"vm.failed", "error", "failed", "vrms vm show "},
	    {"vm.paused", "warning", "paused", "vrms vm resume "},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(kinds); i++) {
		if (strncmp(kinds[i].id, what, strlen(what)) == 0 &&
		    vrms_field_is(row, "state", kinds[i].id + strlen(what))) {
			add(found, kinds[i], vrms_field_text(row, "name"));
		}
	}
}

static void add_cluster(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	if (vrms_field_has(status, "no_vrmsd")) {
		add(found,
		    (struct kind){"vrmsd.silent", "warning",
				  vrms_format("%s: load, token and other hosts' libvirt not known",
					      vrms_field_text(status, "no_vrmsd"))
				      .text,
				  "systemctl start vrmsd"},
		    NULL);
	} else if (!vrms_field_true(status, "attached")) {
		add(found,
		    (struct kind){"vrmsd.detached", "error", "vrmsd is not connected to corosync",
				  "systemctl status corosync"},
		    NULL);
	}
	if (!vrms_field_true(status, "quorate")) {
		add(found,
		    (struct kind){"quorum.none", "error", "without quorum no VM is started",
				  "corosync-quorumtool -s"},
		    NULL);
	}
	if (overview->cib == NULL) {
		add(found,
		    (struct kind){"pacemaker.silent", "error", "Pacemaker does not answer here",
				  "systemctl status pacemaker"},
		    NULL);
	}
	if (overview->no_plan.text[0] != '\0') {
		add(found,
		    (struct kind){"plan.failed", "warning",
				  vrms_format("no plan: %s", overview->no_plan.text).text,
				  "vrms plan"},
		    NULL);
	}
	if (vrms_field_has(status, "survives") && vrms_field_int(status, "survives") == 0 &&
	    vrms_field_true(status, "quorate")) {
		add(found,
		    (struct kind){"plan.fatal", "warning",
				  "the next loss of a host may leave VMs down", "vrms plan"},
		    NULL);
	}
}

static void add_vms(json_t *found, const struct vrms_overview *overview)
{
	VRMS_EACH (vm, overview->vms) {
		const char *name = vrms_field_text(vm, "name");

		if (vrms_field_true(vm, "protected")) {
			add_state(found, "vm.", vm);
		} else if (overview->cib != NULL && !vrms_field_is(vm, "state", "stopped")) {
			add(found,
			    (struct kind){"vm.unprotected", "note", "not protected",
					  "vrms vm import "},
			    name);
		}
		if (vrms_field_has(vm, "also_on")) {
			add(found,
			    (struct kind){"vm.stray", "error",
					  vrms_format("running on %s without Pacemaker's knowledge",
						      vrms_format_list(json_object_get(vm,
										       "also_on"),
								       NAMES_SHOWN)
							  .text)
					      .text,
					  "vrms vm show "},
			    name);
		}
		if (json_is_false(json_object_get(vm, "listed"))) {
			add(found,
			    (struct kind){"plan.unwritten", "note", "no fail-over list",
					  "vrms plan --apply"},
			    name);
		}
	}
}

static void add_detection(json_t *found, const json_t *daemon, const char *host)
{
	const json_t *tuning = json_object_get(daemon, "tuning"),
		     *beats = json_object_get(daemon, "beats");
	const json_t *patience = json_object_get(tuning, "patience");
	json_int_t false_losses = vrms_field_int(tuning, "false_losses");

	VRMS_EACH (row, json_object_get(patience, "missing")) {
		add(found,
		    (struct kind){"detection.missing", "note",
				  vrms_format("missing for a short token: %s",
					      vrms_field_text(row, "text"))
				      .text,
				  vrms_field_text(row, "line")},
		    host);
	}
	VRMS_EACH (row, json_object_get(patience, "remarks")) {
		add(found,
		    (struct kind){"detection.slower", "note",
				  vrms_format("slower: %s",
					      json_is_string(row) ? json_string_value(row) : "")
				      .text,
				  ""},
		    NULL);
	}
	if (false_losses > 0) {
		add(found,
		    (struct kind){"detection.false-loss", "warning",
				  vrms_format("%lld false losses seen: hosts were lost that lived",
					      false_losses)
				      .text,
				  "vrms failovers"},
		    NULL);
	}
	if (beats != NULL && (!vrms_field_true(beats, "open") || vrms_field_true(beats, "late"))) {
		add(found,
		    (struct kind){"beats.failed", "warning",
				  vrms_format("the beat area does not answer%s%s",
					      vrms_field_is(beats, "text", "") ? "" : ": ",
					      vrms_field_text(beats, "text"))
				      .text,
				  "vrms tune status"},
		    host);
	}
	if (vrms_field_true(beats, "contested")) {
		add(found,
		    (struct kind){"beats.contested", "error",
				  "another daemon beats under this node's id", "vrms tune status"},
		    host);
	}
}

static void add_daemon(json_t *found, const json_t *daemon, const char *host)
{
	add_detection(found, daemon, host);
	VRMS_EACH (problem, json_object_get(daemon, "problems")) {
		add_foreign(found, problem, host);
	}
	VRMS_EACH (row, json_object_get(daemon, "troubles")) {
		add(found,
		    (struct kind){"vrmsd.trouble", "warning",
				  json_is_string(row) ? json_string_value(row) : "", ""},
		    host);
	}
	VRMS_EACH (vm, json_object_get(json_object_get(daemon, "machines"), "vms")) {
		if (vrms_field_int(vm, "limited_ms") > 0) {
			add(found,
			    (struct kind){
				"vm.flapping", "warning",
				vrms_format(
				    "has failed too often: left to its monitor for another %s",
				    vrms_units_span(vrms_field_int(vm, "limited_ms")).text)
				    .text,
				"vrms explain vm "},
			    vrms_field_text(vm, "vm"));
		}
	}
}

static void add_hosts(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	const char *self = vrms_field_text(status, "node"), *name;
	bool is_alone =
	    json_object_size(overview->answers) < 2 || !vrms_field_true(status, "quorate");
	json_t *row;

	VRMS_EACH (host, overview->hosts) {
		add_state(found, "host.", host);
	}
	add_daemon(found, status, self);
	json_object_foreach(overview->answers, name, row)
	{
		json_int_t confirmed_s = vrms_field_int(row, "definitions_s");

		if (!vrms_field_is(json_object_get(row, "daemon"), "node", self)) {
			add_daemon(found, json_object_get(row, "daemon"), name);
		}
		if (confirmed_s != 0 &&
		    vrms_field_int(json_object_get(status, "votes"), "expected") > 1 &&
		    (is_alone ||
		     vrms_field_int(status, "at_s") - confirmed_s > DEFINITIONS_OLD_S)) {
			add(found,
			    (struct kind){"definitions.old", "note",
					  vrms_format("definitions of VMs as of %s, %s old",
						      vrms_format_date(confirmed_s).text,
						      vrms_units_span(
							  1000 * (vrms_field_int(status, "at_s") -
								  confirmed_s))
							  .text)
					      .text,
					  ""},
			    name);
		}
	}
	json_object_foreach(overview->silent, name, row)
	{
		if (json_is_string(row) && vrms_field_find(overview->hosts, "name", name) != NULL) {
			add(found,
			    (struct kind){"host.silent", "warning", json_string_value(row), ""},
			    name);
		}
	}
}

static void add_backups(json_t *found, const json_t *backups)
{
	static const char *const alarms[][2] = {
#define ROW(name, word, text) {word, text},
	    VRMS_STATUS_ALARMS(ROW)
#undef ROW
	};

	if (backups != NULL && !vrms_field_has(backups, "vms")) {
		add(found,
		    (struct kind){"backup.unknown",
				  vrms_field_true(backups, "slow") ? "note" : "warning",
				  "the state of the backups is not known", "vrms backup status"},
		    NULL);
	}
	VRMS_EACH (row, json_object_get(backups, "vms")) {
		const char *first =
		    json_string_value(json_array_get(json_object_get(row, "alarms"), 0));

		for (size_t i = 0; first != NULL && i < VRMS_COUNT_OF(alarms); i++) {
			bool is_due = i == VRMS_STATUS_NO_BACKUP || i == VRMS_STATUS_LATE ||
				      i == VRMS_STATUS_TOO_OLD;

			if (strcmp(first, alarms[i][0]) == 0) {
				add(found,
				    (struct kind){"backup.alarm", "warning", alarms[i][1],
						  is_due ? "vrms backup take "
							 : "vrms backup status"},
				    vrms_field_text(row, "vm"));
			}
		}
	}
}

static void add_advice(void *found, const struct vrms_fence_advice *advice)
{
	add(found,
	    (struct kind){advice->id, advice->is_error ? "error" : "warning", advice->text,
			  advice->mend},
	    NULL);
}

static void add_fencing(json_t *found, const json_t *status, const struct vrms_cib *cib)
{
	struct vrms_fence_ring ring = {0};

	if (cib == NULL) {
		return;
	}
	if (vrms_field_int(json_object_get(status, "votes"), "expected") == 2) {
		ring = vrms_fence_ring_ask();
	}
	vrms_fence_advise(cib, &ring, add_advice, found);
}

/* The first error of each check, unless the same is said already.  Warnings and notes are left to
 * "vrms doctor": they would fill the screen. */
static void add_doctor(json_t *found, const json_t *findings)
{
	json_auto_t *reported =
	    json_pack("{s:b}", "quorum.none", true); /* the CIB's word may be older */
	const char *text;
	json_t *problem;

	json_object_foreach(found, text, problem)
	{
		json_object_set_new(reported,
				    vrms_field_is(problem, "id", "host.lost")
					? "fence.failed"
					: vrms_field_text(problem, "id"),
				    json_true());
	}
	VRMS_EACH (finding, findings) {
		const char *id = vrms_field_text(finding, "id");

		if (vrms_field_is(finding, "level", "error") && !vrms_field_has(reported, id)) {
			add(found,
			    (struct kind){id, "error", vrms_field_text(finding, "text"),
					  "vrms doctor"},
			    NULL);
			json_object_set_new(reported, id, json_true());
		}
	}
}

json_t *vrms_health_problems(const json_t *status, const struct vrms_overview *overview)
{
	static const char *const levels[] = {"error", "warning", "note"};
	json_auto_t *found = json_object();
	json_t *problems = json_array(), *problem;
	const char *text;

	add_cluster(found, status, overview);
	add_fencing(found, status, overview->cib);
	add_hosts(found, status, overview);
	add_vms(found, overview);
	add_doctor(found, json_object_get(json_object_get(status, "checkup"), "findings"));
	add_backups(found, json_object_get(status, "backups"));
	for (size_t i = 0; i < VRMS_COUNT_OF(levels); i++) {
		json_object_foreach(found, text, problem)
		{
			const json_t *names = json_object_get(problem, "names");

			if (!vrms_field_is(problem, "level", levels[i])) {
				continue;
			}
			if (json_array_size(names) > 0) {
				vrms_field_set_text(
				    problem, "text",
				    vrms_format("%s: %s", vrms_format_list(names, NAMES_SHOWN).text,
						text)
					.text);
			}
			json_array_append(problems, problem);
		}
	}
	return problems;
}
