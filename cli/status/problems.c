/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the problems that "vrms status" lists above the table of hosts. */
#include <unistd.h>

#include "backup/policy/status.h"
#include "cli/doctor/check.h"
#include "cli/doctor/checkup.h"
#include "cli/domain/explain.h"
#include "cli/status/health.h"
#include "cli/status/rows.h"
#include "cli/status/site_problem.h"
#include "cluster/definitions.h"
#include "cluster/devices.h"
#include "common/alloc.h"
#include "common/field.h"
#include "common/format.h"
#include "common/units.h"
#include "common/utf8.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "hypervisor/start_mark.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_site.h"
#include "quorum/api/ipc.h"
#include "quorum/fencing/fence_advice.h"

enum { DEFINITIONS_OLD_S = 300, BACKUPS_OLD_S = 60, OVERLOADED_LONG_S = 900, VMS_EXPLAINED = 5 };

/* A blocker is a problem during which no host may go into maintenance.  Of several, the one that is
 * latest in this list is named, because it is the likeliest cause of the others. */
enum blocker {
	BLOCKER_NONE,
	BLOCKER_SITE,
	BLOCKER_DEFINITION,
	BLOCKER_PLAN,
	BLOCKER_BEATS,
	BLOCKER_VM,
	BLOCKER_HOST,
	BLOCKER_ABSENCE, /* of a host */
	BLOCKER_QUORUM,
	BLOCKER_DAEMON,
};

/* Records and returns a problem.  Those with the same text become one, with all their names.
 *
 * found:  the problems so far, as {text: problem}.  Their member "blocker" is not shown.
 * name:   the host or VM that has the problem, or NULL for the cluster.
 * fix:    the command that helps.  If it ends in a blank, the first name is appended to it.
 * format: the text, which is printed behind the names.
 */
VRMS_PRINTF(6, 7)
static json_t *add(json_t *found, const char *name, const char *id, const char *level,
		   const char *fix, const char *format, ...)
{
	bool takes_name = name != NULL && fix[0] != '\0' && fix[strlen(fix) - 1] == ' ';
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	va_list values;

	va_start(values, format);
	if (vasprintf(&text, format, values) < 0) {
		vrms_out_of_memory();
	}
	va_end(values);
	vrms_utf8_mend(text);
	if (!vrms_field_has(found, text)) {
		json_object_set_new(found, text,
				    json_pack("{s:s, s:s, s:s, s:s, s:s+, s:[]}", "id", id, "level",
					      level, "text", text, "what", text, "mend", fix,
					      takes_name ? vrms_format_argument(name).text : "",
					      "names"));
	}
	vrms_field_push(json_object_get(found, text), "names", json_string(name));
	return json_object_get(found, text);
}

static void block(enum blocker blocker, json_t *problem)
{
	vrms_field_set_int(problem, "blocker", blocker);
}

/* Returns "on HOST: COMMAND" like the doctor, or only the command for this or an unknown host. */
static struct vrms_format on_host(const json_t *status, const char *host, const char *fix)
{
	return host[0] == '\0' || fix[0] == '\0' || vrms_field_is(status, "node", host)
		   ? vrms_format("%s", fix)
		   : vrms_format("on %s: %s", host, fix);
}

/* The problem that follows from a state of a host or VM.  A harmless state has no id. */
struct kind {
	enum blocker blocker;
	const char *id, *level, *text, *fix;
	bool needs_journal; /* the fix reads what vrmsd has recorded */
};

static const struct kind host_kinds[VRMS_HOST_STATE_COUNT] = {
    [VRMS_HOST_LOST] = {BLOCKER_ABSENCE, "host.lost", "error", "lost, and not fenced yet",
			"vrms explain fence ", true},
    [VRMS_HOST_OFFLINE] = {BLOCKER_ABSENCE, "host.offline", "warning", "offline",
			   "vrms node show "},
    [VRMS_HOST_DRAINED] = {BLOCKER_NONE, "host.drained", "warning", "drained", "vrms undrain "},
    [VRMS_HOST_WAITING] = {BLOCKER_HOST, "host.waiting", "warning", "waits for its storage",
			   "crm_mon -1 -A"},
    [VRMS_HOST_JOINING] = {BLOCKER_HOST, "host.joining", "warning", "has not finished joining",
			   "crm_mon -1 -A"},
    [VRMS_HOST_LEAVING] = {BLOCKER_HOST, "host.leaving", "warning", "shutting down",
			   "crm_mon -1 -A"},
    [VRMS_HOST_ILL] = {BLOCKER_HOST, "host.ill", "warning", "takes no VMs for its health",
		       "crm_mon -1 -A"},
};

static const struct kind vm_kinds[VRMS_VM_STATE_COUNT] = {
    [VRMS_VM_DOWN] = {BLOCKER_VM, "vm.down", "error", "down, and meant to run", "vrms vm show "},
    [VRMS_VM_LOST] = {BLOCKER_VM, "vm.lost", "error", "on a lost host", "vrms failovers", true},
    [VRMS_VM_FAILED] = {BLOCKER_VM, "vm.failed", "error", "failed", "vrms vm show "},
    [VRMS_VM_PAUSED] = {BLOCKER_NONE, "vm.paused", "warning", "paused", "vrms vm resume "},
};

static void add_state(json_t *found, const json_t *status, const char *name,
		      const struct kind *kind)
{
	bool lacks_journal = kind->needs_journal && vrms_field_has(status, "no_vrmsd");

	if (kind->id != NULL) {
		block(kind->blocker,
		      add(found, name, kind->id, kind->level,
			  lacks_journal ? "crm_mon -1 -m" : kind->fix, "%s", kind->text));
	}
}

/* A host that is offline has its own problem.  A quorum device, or a host that only votes, is not
 * in the CIB and shows only in the sum. */
static void add_votes(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	const json_t *votes = json_object_get(status, "votes");
	json_int_t missing = vrms_field_int(votes, "expected") - vrms_field_int(votes, "total");
	bool is_ignored = overview->cib != NULL &&
			  vrms_cib_no_quorum_policy(overview->cib) == VRMS_CIB_NO_QUORUM_IGNORE;

	VRMS_EACH_HOST_ROW (host, overview) {
		missing -= !host->is_online && !host->is_remote;
	}
	if (!vrms_field_true(status, "quorate")) {
		block(BLOCKER_QUORUM,
		      add(found, NULL, "quorum.none", "error", "corosync-quorumtool -s", "%s",
			  is_ignored ? "there is no quorum, which no-quorum-policy ignores"
				     : "without quorum no VM is started"));
	} else if (missing > 0) {
		block(BLOCKER_QUORUM,
		      add(found, NULL, "quorum.missing", "warning", "corosync-quorumtool -s",
			  "only %lld of %lld votes are present", vrms_field_int(votes, "total"),
			  vrms_field_int(votes, "expected")));
	}
}

static void add_cluster(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	if (vrms_field_has(status, "no_vrmsd")) {
		bool is_set_up = overview->cib == NULL ||
				 vrms_check_find_type(overview->cib, VRMS_DEVICES_VERDICT) >= 0;
		const char *start = is_set_up ? "systemctl start vrmsd" : "vrms setup";

		block(BLOCKER_DAEMON,
		      add(found, NULL, "vrmsd.silent", "warning",
			  access(VRMS_IPC_PATH, F_OK) < 0 ? start : "systemctl status vrmsd",
			  "%s: load, token and other hosts' libvirt not known",
			  vrms_field_text(status, "no_vrmsd")));
	} else if (!vrms_field_true(status, "attached") && vrms_field_true(status, "remote")) {
		block(BLOCKER_DAEMON, add(found, NULL, "vrmsd.detached", "error",
					  "systemctl status pacemaker_remote",
					  "no ring host is connected to this remote host"));
	} else if (!vrms_field_true(status, "attached")) {
		block(BLOCKER_DAEMON,
		      add(found, NULL, "vrmsd.detached", "error", "systemctl status corosync",
			  "vrmsd is not connected to corosync"));
	}
	add_votes(found, status, overview);
	if (overview->cib == NULL) {
		block(BLOCKER_DAEMON,
		      add(found, NULL, "pacemaker.silent", "error", "systemctl status pacemaker",
			  "Pacemaker does not answer here"));
	}
	if (overview->no_plan.text[0] != '\0') {
		block(BLOCKER_PLAN, add(found, NULL, "plan.failed", "warning", "vrms plan",
					"no plan: %s", overview->no_plan.text));
	}
	if (vrms_field_has(status, "survives") && vrms_field_int(status, "survives") == 0 &&
	    vrms_field_true(status, "quorate")) {
		add(found, NULL, "plan.fatal", "warning", "vrms plan",
		    "the next loss of a host may leave VMs down");
	}
}

/* Adds a resource whose fail count Pacemaker holds against a host.  A VM counts only where it may
 * not start any more, because a guest that has crashed once and runs again needs no admin. */
static void add_failures(json_t *found, const struct vrms_cib *cib, int resource)
{
	json_auto_t *hosts = json_array(), *last = NULL;
	bool is_vm = vrms_cib_is_vm(cib, resource);

	/* The cleanup of a connection would get a host fenced that is still booting. */
	if (vrms_cib_is_connection(cib, resource) && vrms_cib_host(cib, resource) < 0) {
		return;
	}
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (is_vm ? vrms_cib_is_barred(cib, resource, node)
			  : vrms_cib_failures(cib, resource, node) > 0) {
			vrms_field_append(hosts, vrms_cib_node(cib, node)->name);
			last = last ?: vrms_explain_failure(cib, resource, node);
		}
	}
	if (json_array_size(hosts) > 0) {
		add(found, vrms_cib_resource(cib, resource)->id,
		    is_vm ? "vm.barred" : "resource.failed", "warning",
		    "crm_resource --cleanup --resource ", "%s on %s%s%s",
		    is_vm ? "barred by its fail count" : "has failed",
		    vrms_format_list(hosts, VRMS_NAMES_SHOWN).text, last != NULL ? ": " : "",
		    json_string_value(last) ?: "");
	}
}

static void add_vms(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	int explained = 0;

	VRMS_EACH_VM_ROW (vm, overview) {
		const char *name = vm->name;
		const json_t *drift =
		    json_object_get(vrms_field_inner(overview->answers, vm->host, "drift"), name);
		json_auto_t *migration =
		    vm->is_protected ? vrms_explain_failing_migration(overview->cib, vm->resource)
				     : NULL;

		if (migration != NULL) {
			add(found, name, "vm.migration", "warning", "vrms vm show ", "%s",
			    json_string_value(migration));
		}
		/* A paused VM counts as migrating while a standby keeps trying to move it. */
		if ((vm->state == VRMS_VM_PAUSED || migration != NULL) && vm->trouble != NULL) {
			block(BLOCKER_VM, add(found, name, "vm.paused", "error", "vrms vm show ",
					      "%s", vm->trouble));
		} else if (vm->is_protected) {
			add_state(found, status, name, &vm_kinds[vm->state]);
		} else if (overview->cib != NULL && vm->state != VRMS_VM_STOPPED) {
			add(found, name, "vm.unprotected", "note",
			    on_host(status, vm->host, "vrms vm import ").text, "not protected");
		}
		if (vrms_text_is(json_string_value(json_array_get(vm->waits_for, 0)),
				 VRMS_AWAITED_CRASH_PAUSE)) {
			add(found, name, "vm.crash-loop", "error", "vrms vm log ",
			    "keeps crashing, and boots again after a pause");
		} else if (vm->state == VRMS_VM_WAITING) {
			add(found, name, "vm.waiting", "warning", "vrms vm show ", "waiting for %s",
			    vrms_format_list(vm->waits_for, VRMS_NAMES_SHOWN).text);
		}
		if (vm->is_protected && drift != NULL) {
			add(found, name, vrms_field_text(drift, "id"),
			    vrms_field_text(drift, "level"), vrms_field_text(drift, "mend"), "%s",
			    vrms_field_text(drift, "text"));
		}
		if (vm->also_on != NULL) {
			block(BLOCKER_VM,
			      add(found, name, "vm.stray", "error", "vrms vm show ",
				  "running on %s without Pacemaker's knowledge",
				  vrms_format_list(vm->also_on, VRMS_NAMES_SHOWN).text));
		}
		if (vm->next_host != NULL && !vm->is_listed) {
			add(found, name, "plan.unwritten", "note", "vrms plan --apply",
			    "no fail-over list");
		}
		if (vm->stays_down != NULL && vm->next_host == NULL &&
		    explained++ < VMS_EXPLAINED) {
			struct vrms_cause cause =
			    vrms_explain_no_failover(overview->cib, vm->resource);

			if (cause.what.text[0] != '\0') {
				add(found, name, "plan.cause", "note", cause.fix.text, "%s",
				    cause.what.text);
			}
		}
	}
}

static void add_detection(json_t *found, const json_t *status, const json_t *daemon,
			  const char *host)
{
	const json_t *tuning = json_object_get(daemon, "tuning"),
		     *beats = json_object_get(daemon, "beats");
	const json_t *patience = json_object_get(tuning, "patience");
	json_int_t false_losses = vrms_field_int(tuning, "false_losses");

	VRMS_EACH (row, json_object_get(patience, "missing")) {
		add(found, host, "detection.missing", "note", vrms_field_text(row, "line"),
		    "missing for a short token: %s", vrms_field_text(row, "text"));
	}
	VRMS_EACH (row, json_object_get(patience, "remarks")) {
		add(found, NULL, "detection.slower", "note", "", "slower: %s",
		    json_string_value(row) ?: "");
	}
	if (false_losses > 0) {
		add(found, NULL, "detection.false-loss", "warning", "vrms failovers",
		    "%lld false losses seen: hosts were lost that lived", false_losses);
	}
	if (beats != NULL && (!vrms_field_true(beats, "open") || vrms_field_true(beats, "late"))) {
		block(BLOCKER_BEATS, add(found, host, "beats.failed", "warning",
					 on_host(status, host, "vrms tune status").text,
					 "the heartbeat area does not answer%s%s",
					 vrms_field_is(beats, "text", "") ? "" : ": ",
					 vrms_field_text(beats, "text")));
	}
	if (vrms_field_true(beats, "contested")) {
		block(BLOCKER_BEATS, add(found, host, "beats.contested", "error",
					 on_host(status, host, "vrms tune status").text,
					 "another daemon writes heartbeats under this host's id"));
	}
}

static void add_daemon(json_t *found, const json_t *status, const json_t *daemon, const char *host)
{
	add_detection(found, status, daemon, host);
	VRMS_EACH (problem, json_object_get(daemon, "problems")) {
		add(found, json_string_value(json_object_get(problem, "name")) ?: host,
		    json_string_value(json_object_get(problem, "id")) ?: "vrmsd.problem",
		    vrms_field_text(problem, "level"),
		    on_host(status, host, vrms_field_text(problem, "mend")).text, "%s",
		    vrms_field_text(problem, "text"));
	}
	VRMS_EACH (row, json_object_get(daemon, "troubles")) {
		add(found, host, "vrmsd.trouble", "warning", "", "%s",
		    json_string_value(row) ?: "");
	}
	VRMS_EACH (vm, vrms_field_inner(daemon, "machines", "vms")) {
		if (vrms_field_int(vm, "limited_ms") > 0) {
			add(found, vrms_field_text(vm, "vm"), "vm.flapping", "warning",
			    on_host(status, host, "vrms explain vm ").text,
			    "has failed too often: left to its monitor for another %s",
			    vrms_units_span(vrms_field_int(vm, "limited_ms")).text);
		}
	}
}

/* Reports a host's conflicts, and its copies of definitions that differ from the CIB's version. */
static void add_definitions(json_t *found, const struct vrms_cib *cib, const char *host,
			    const json_t *answer)
{
	const json_t *copies = json_object_get(answer, "copies");

	VRMS_EACH (path, json_object_get(answer, "conflicts")) {
		add(found, host, "definitions.conflict", "warning", "",
		    "the edit in %s conflicts with the current definition: merge it, and delete it",
		    json_string_value(path) ?: "?");
	}
	for (int i = 0; cib != NULL && copies != NULL && i < vrms_cib_resource_count(cib); i++) {
		const char *path = vrms_cib_definition_path(cib, i);
		const json_t *stamps = json_object_get(copies, vrms_definitions_name(path).text);
		const struct vrms_definition_copy copy = {
		    vrms_stamp_parse(json_string_value(json_array_get(stamps, 0))),
		    vrms_stamp_parse(json_string_value(json_array_get(stamps, 1)))};
		enum vrms_definition_state state =
		    vrms_definition_state_of(copy,
					     vrms_stamp_parse(vrms_cib_definition_version(cib, i)));

		if (state == VRMS_DEFINITION_CURRENT) {
			continue;
		}
		const char *id = vrms_cib_resource(cib, i)->id;
		struct vrms_format fix =
		    vrms_format("vrms vm sync %s", vrms_format_argument(id).text);

		if (state == VRMS_DEFINITION_OUTDATED) {
			block(BLOCKER_DEFINITION,
			      add(found, host, "definitions.outdated", "warning", fix.text,
				  "%s is outdated, so the VM does not start there", path));
		} else {
			add(found, host, "definitions.edited", "warning", fix.text,
			    "%s has an edit that the other hosts lack", path);
		}
	}
}

static void add_hosts(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	const char *self = vrms_field_text(status, "node");
	const json_t *roll = json_object_get(status, "roll");
	bool is_alone =
	    json_object_size(overview->answers) < 2 || !vrms_field_true(status, "quorate");

	VRMS_EACH_HOST_ROW (host, overview) {
		bool is_drained = host->state == VRMS_HOST_DRAINED;

		if (host->node >= 0 && host->is_online &&
		    vrms_cib_site_has_standby(overview->cib, host->node)) {
			block(BLOCKER_SITE,
			      add(found, host->name, "site.standby", "warning", "vrms site on",
				  "still in the standby of \"vrms site off\""));
		} else if (host->state == VRMS_HOST_MAINTENANCE) {
			const struct vrms_cause cause =
			    vrms_explain_host(overview->cib, host->node);

			block(BLOCKER_HOST, add(found, host->name, "host.maintenance", "warning",
						cause.fix.text, "%s", cause.what.text));
		} else if (is_drained && vrms_field_is(roll, "state", "running") &&
			   vrms_field_is(roll, "host", host->name)) {
			add(found, host->name, "host.drained", "warning", "vrms roll --wait",
			    "drained for the roll");
		} else {
			add_state(found, status, host->name, &host_kinds[host->state]);
		}
	}
	add_daemon(found, status, status, self);
	VRMS_EACH_MEMBER (name, row, overview->answers) {
		json_int_t confirmed_s = vrms_field_int(row, "definitions_s");
		json_int_t age_s = vrms_field_int(status, "at_s") - confirmed_s;

		if (!vrms_field_is(json_object_get(row, "daemon"), "node", self)) {
			add_daemon(found, status, json_object_get(row, "daemon"), name);
		}
		if (json_is_object(json_object_get(row, "probed")) &&
		    json_object_size(json_object_get(row, "probed")) == 0) {
			add(found, name, "ring.unknown", "note",
			    on_host(status, name, "corosync-cfgtool -s").text,
			    "the state of corosync's links is not known");
		}
		add_definitions(found, overview->cib, name, row);
		if (confirmed_s != 0 &&
		    vrms_field_int(json_object_get(status, "votes"), "expected") > 1 &&
		    (is_alone || age_s > DEFINITIONS_OLD_S)) {
			add(found, name, "definitions.old", "note", "",
			    "definitions of VMs as of %s, %s old",
			    vrms_format_date(confirmed_s).text, vrms_units_span(1000 * age_s).text);
		}
	}
	VRMS_EACH_MEMBER (name, row, overview->silent) {
		if (json_is_string(row) && vrms_rows_find_host(overview, name) != NULL) {
			add(found, name, "host.silent", "warning",
			    on_host(status, name, "systemctl status vrmsd libvirtd virtqemud").text,
			    "%s", json_string_value(row));
		}
	}
}

static struct vrms_format describe_age(json_int_t age_s)
{
	return vrms_format(" (as of %s ago)", vrms_units_age(age_s).text);
}

static void add_backups(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	const json_t *backups = json_object_get(status, "backups");
	json_int_t age_s = vrms_field_int(status, "at_s") - vrms_field_int(backups, "at_s");
	struct vrms_format age =
	    age_s > BACKUPS_OLD_S ? describe_age(age_s) : vrms_format("%s", "");
	json_auto_t *host_of = json_object();

	/* Of several VMs with one name, the first counts. */
	for (size_t i = overview->vm_count; i-- > 0;) {
		vrms_field_set_text(host_of, overview->vms[i].name, overview->vms[i].host);
	}
	if (backups != NULL && !vrms_field_has(backups, "vms")) {
		add(found, NULL, "backup.unknown", "warning", "vrms backup status",
		    "the state of the backups is not known%s", age.text);
	}
	VRMS_EACH (row, json_object_get(backups, "vms")) {
		const char *first =
		    json_string_value(json_array_get(json_object_get(row, "alarms"), 0));
		const char *name = vrms_field_text(row, "vm");
		/* Only a VM's own host can read its disks while it runs. */
		struct vrms_format take =
		    on_host(status, vrms_field_text(host_of, name), "vrms backup take ");

		for (enum vrms_status_alarm i = 0; first != NULL && i < VRMS_STATUS_ALARM_COUNT;
		     i++) {
			bool is_due = i == VRMS_STATUS_NO_BACKUP || i == VRMS_STATUS_LATE ||
				      i == VRMS_STATUS_TOO_OLD;

			if (strcmp(first, vrms_status_alarm_name(i)) == 0) {
				add(found, name, "backup.alarm", "warning",
				    is_due ? take.text : "vrms backup status", "%s%s",
				    vrms_status_alarm_text(i), age.text);
			}
		}
	}
}

/* Every host has the state of the notifications, so the answers repeat each other. */
static void add_notifications(json_t *found, const struct vrms_overview *overview)
{
	json_auto_t *undelivered = json_object();

	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		json_object_update(undelivered, json_object_get(answer, "undelivered"));
	}
	VRMS_EACH_MEMBER (target, why, undelivered) {
		add(found, target, "notify.failed", "warning", "vrms notify list",
		    "a notification cannot be delivered: %s", json_string_value(why) ?: "");
	}
}

static void add_advice(void *found, const struct vrms_fence_advice *advice)
{
	add(found, NULL, advice->id, advice->is_error ? "error" : "warning", advice->fix, "%s",
	    advice->text);
}

/* Adds the first urgent finding of each of the doctor's checks, unless the same problem is already
 * listed.  The others would fill the screen, so only "vrms doctor" shows them. */
static void add_doctor(json_t *found, const json_t *status)
{
	/* The hosts' answers are newer than the CIB's quorum and the doctor's comparison. */
	json_auto_t *reported = json_pack("{s:b, s:b}", "quorum.none", true, "vm.drift", true);

	VRMS_EACH_MEMBER (text, problem, found) {
		const char *id = vrms_field_text(problem, "id");

		vrms_field_set_bool(reported, strcmp(id, "host.lost") == 0 ? "fence.failed" : id,
				    true);
	}
	VRMS_EACH (finding, vrms_field_inner(status, "checkup", "findings")) {
		const char *id = vrms_field_text(finding, "id");

		if (vrms_checkup_is_urgent(finding) && !vrms_field_has(reported, id)) {
			json_int_t age_s =
			    vrms_field_int(status, "at_s") - vrms_field_int(finding, "found_s");

			add(found, NULL, id, vrms_field_text(finding, "level"), "vrms doctor",
			    "%s%s", vrms_field_text(finding, "text"),
			    vrms_field_has(finding, "found_s") ? describe_age(age_s).text : "");
			vrms_field_set_bool(reported, id, true);
		}
	}
}

static void add_balancer(json_t *found, const json_t *balancer)
{
	const json_t *decision = json_object_get(balancer, "decision");

	if (vrms_field_true(balancer, "demoted")) {
		add(found, NULL, "balancer.demoted", "warning", "vrms rebalance --status",
		    "the balancer only advises, because two of its migrations failed");
	}
	if (vrms_field_is(decision, "state", "advised")) {
		add(found, vrms_field_text(decision, "host"), "balancer.advice", "note",
		    vrms_field_text(decision, "command"), "overloaded; moving %s to %s would help",
		    vrms_field_text(decision, "vm"), vrms_field_text(decision, "to"));
	} else if (vrms_field_int(balancer, "overloaded_s") >= OVERLOADED_LONG_S) {
		add(found, vrms_field_text(decision, "host"), "balancer.stuck",
		    vrms_field_is(balancer, "mode", "act") ? "warning" : "note",
		    "vrms rebalance --status", "overloaded, and the balancer can move no VM");
	}
}

static void add_roll(json_t *found, const json_t *roll)
{
	bool is_on_purpose = vrms_field_is(roll, "state", "stopped");

	if (json_is_object(roll) && !vrms_field_is(roll, "state", "running")) {
		add(found, NULL, is_on_purpose ? "roll.stopped" : "roll.failed",
		    is_on_purpose ? "warning" : "error", "vrms roll --continue",
		    "the roll has stopped: %s", vrms_field_text(roll, "reason"));
	}
}

/* While the site goes off or returns, one problem takes the place of all that follow from it. */
static void add_site(json_t *found, const struct vrms_overview *overview)
{
	struct vrms_format text;
	const char *id = vrms_site_problem(overview, &text);

	if (id != NULL) {
		vrms_site_drop_explained(found);
		block(BLOCKER_SITE,
		      add(found, NULL, id, "warning", "vrms site on", "%s", text.text));
	}
}

json_t *vrms_health_problems(const json_t *status, const struct vrms_overview *overview)
{
	json_t *found = json_object();

	add_cluster(found, status, overview);
	if (overview->cib != NULL) {
		bool is_pair = vrms_field_int(json_object_get(status, "votes"), "expected") == 2;
		struct vrms_fence_ring ring =
		    is_pair ? vrms_fence_ring_ask() : (struct vrms_fence_ring){0};

		vrms_fence_advise(overview->cib, &ring, add_advice, found);
	}
	add_hosts(found, status, overview);
	add_vms(found, status, overview);
	for (int i = 0; overview->cib != NULL && i < vrms_cib_resource_count(overview->cib); i++) {
		add_failures(found, overview->cib, i);
	}
	add_doctor(found, status);
	add_backups(found, status, overview);
	add_notifications(found, overview);
	add_roll(found, json_object_get(status, "roll"));
	add_balancer(found, json_object_get(status, "balancer"));
	add_site(found, overview);
	return found;
}
