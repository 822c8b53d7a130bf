/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_hold.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "agents/libexec.h"
#include "agents/vm/vm_cluster.h"
#include "common/log.h"
#include "pacemaker/cib_change.h"

enum {
	PROGRAM_MS = 10000,
	ID_BYTES = 320,
	REASON_BYTES = 300,
	PAIR_BYTES = 1024,
	TEXT_BYTES = 8192
};

static bool run(const struct vrms_vm *vm, const char *const *argv)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_error error = {.text = ""};
	int rc = vrms_vm_run_program(vm, argv, PROGRAM_MS, &result, &error);

	if (rc < 0 || result.exit_code != 0) {
		vrms_log(LOG_WARNING, "%s: %s %s has failed: %s", vm->call->instance, argv[0],
			 argv[1], rc < 0 ? error.text : result.errors);
		return false;
	}
	return true;
}

static void delete_element(const struct vrms_vm *vm, const char *element, const char *prefix)
{
	char xpath[TEXT_BYTES];

	(void)snprintf(xpath, sizeof(xpath), "/cib/configuration//%s[@id='%s%s']", element, prefix,
		       vm->call->instance);
	(void)run(vm, VRMS_ARGV("cibadmin", "--delete", "--xpath", xpath));
}

/* Dates in this form sort as text. */
static void format_date(int64_t from_now_s, char ret_date[VRMS_VM_DATE_BYTES])
{
	time_t date_s = (time_t)(vrms_clock_date_s() + from_now_s);
	struct tm date;

	(void)strftime(ret_date, VRMS_VM_DATE_BYTES, "%Y-%m-%d %H:%M:%SZ",
		       gmtime_r(&date_s, &date));
}

/* Pacemaker 2.1.5 escapes nothing behind a character that is not ASCII (crm_xml_escape()), so the
 * value keeps only characters that need no escape. */
static void sanitize(const char *text, char ret_value[REASON_BYTES])
{
	(void)snprintf(ret_value, REASON_BYTES, "%s", text);
	for (char *at = ret_value; *at != '\0'; at++) {
		if (*at == '"') {
			*at = '\'';
		} else if (*at < ' ' || *at > '~' || strchr("<>&", *at) != NULL) {
			*at = '?';
		}
	}
}

static void format_pair(const char *id, const char *name, const char *text,
			char ret_xml[PAIR_BYTES])
{
	char value[REASON_BYTES];

	sanitize(text, value);
	(void)snprintf(ret_xml, PAIR_BYTES, "<nvpair id=\"%s.%s\" name=\"%s\" value=\"%s\"/>", id,
		       name, name, value);
}

/* A hold that exists already gets a new end and keeps its reason. */
static bool write_hold(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster,
		       const char *reason)
{
	char id[ID_BYTES], end[VRMS_VM_DATE_BYTES], xml[TEXT_BYTES];
	char maintenance[PAIR_BYTES], host[PAIR_BYTES], why[PAIR_BYTES] = "", lost[PAIR_BYTES] = "";

	(void)snprintf(id, sizeof(id), VRMS_CIB_ABORT_PREFIX "%s", vm->call->instance);
	format_date(VRMS_VM_HOLD_S, end);
	format_pair(id, "maintenance", "true", maintenance);
	format_pair(id, VRMS_CIB_HOLD_HOST, vm->call->migrate_source, host);
	if (cluster->hold_end[0] == '\0') {
		format_pair(id, VRMS_CIB_ABORT_REASON, reason, why);
	}
	if (cluster->lost_node[0] != '\0') {
		format_pair(id, "vrms-lost-host", cluster->lost_node, lost);
	}
	(void)snprintf(xml, sizeof(xml),
		       "<primitive id=\"%s\"><meta_attributes id=\"%s\" score=\"INFINITY\">"
		       "<rule id=\"%s.rule\" score=\"0\">"
		       "<date_expression id=\"%s.end\" operation=\"lt\" end=\"%s\"/></rule>"
		       "%s%s%s%s</meta_attributes></primitive>",
		       vm->call->instance, id, id, id, end, maintenance, host, why, lost);
	return run(vm, VRMS_ARGV(VRMS_CIB_MODIFY("resources", xml)));
}

void vrms_vm_hold(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster,
		  const char *reason)
{
	const char *obstacle = vrms_vm_cluster_obstacle(vm);
	char release[PATH_MAX];

	if (obstacle != NULL) {
		vrms_log(LOG_WARNING, "%s: Pacemaker has to recover it, because %s",
			 vm->call->instance, obstacle);
		return;
	}
	if (!write_hold(vm, cluster, reason)) {
		return;
	}
	vrms_log(LOG_NOTICE, "%s: runs on here, in maintenance until the cluster is idle",
		 vm->call->instance);
	if (cluster->has_move_constraint) {
		delete_element(vm, "rsc_location", VRMS_CIB_MOVE_PREFIX);
	}
	vrms_libexec_path("vm-release", release);
	(void)run(vm, VRMS_ARGV(release, vm->call->instance, vm->call->migrate_source));
}

int vrms_vm_hold_check(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster,
		       struct vrms_error *error)
{
	char now[VRMS_VM_DATE_BYTES];

	if (cluster->hold_end[0] == '\0') {
		return 0;
	}
	format_date(0, now);
	if (strcmp(now, cluster->hold_end) < 0) {
		return vrms_error_set(error, -EBUSY,
				      "not begun, because the last attempt has just been aborted");
	}
	delete_element(vm, "meta_attributes", VRMS_CIB_ABORT_PREFIX);
	cluster->hold_end[0] = '\0';
	return 0;
}
