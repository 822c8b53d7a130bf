/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrmsd runs these commands to compare the hosts' copies of the definitions and to take up edits.
 */
#include <errno.h>
#include <unistd.h>

#include "backup/vm/policy_hosts.h"
#include "cli/vm/commands.h"
#include "cluster/cib_query.h"
#include "cluster/definitions.h"
#include "cluster/definitions_store.h"
#include "cluster/firmware_state.h"
#include "common/field.h"
#include "common/format.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_definition.h"
#include "quorum/api/vm_socket.h"

enum { COMPARE_S = 600 };

/* Returns NULL while the host starts, because Pacemaker does not run yet. */
static struct vrms_cib *query_cib(void)
{
	struct vrms_cib *cib = NULL;

	return vrms_cib_query_for_display(&cib, &(struct vrms_error){""}) < 0 ? NULL : cib;
}

/* Adds the definitions whose copy has the recorded XML under a lesser number. */
static void add_misnumbered(const struct vrms_cib *cib, const json_t *stamps, json_t *names)
{
	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib); i++) {
		const struct vrms_definition_name name =
		    vrms_definitions_name(vrms_cib_definition_path(cib, i));
		const struct vrms_stamp own = vrms_stamp_parse(vrms_field_text(stamps, name.text));
		const struct vrms_stamp recorded =
		    vrms_stamp_parse(vrms_cib_definition_version(cib, i));

		if (vrms_stamp_has_same_xml(own, recorded) &&
		    vrms_stamp_compare(own, recorded) < 0) {
			vrms_field_set_bool(names, name.text, true);
		}
	}
}

/* Takes up the edits of these definitions, and records the versions of all.  A definition that
 * fails does not keep the others from their turn. */
static int take_up_and_record(const struct vrms_cib *cib, json_t *edited, struct vrms_error *error)
{
	json_auto_t *copies = vrms_store_copies(VRMS_DEFINITIONS_FOLDER), *stamps = json_object();
	struct vrms_error why;
	int rc = 0;

	if (json_object_size(copies) + json_object_size(edited) == 0) {
		return 0;
	}
	VRMS_EACH_MEMBER (name, copy, copies) {
		json_object_set(stamps, name, json_array_get(copy, 0));
	}
	add_misnumbered(cib, stamps, edited);
	VRMS_EACH_MEMBER (name, unused, edited) {
		struct vrms_shared_definition definition VRMS_CLEANUP(
		    vrms_shared_definition_done) = {.name = name};

		if (vrms_definitions_settle(cib, &definition, &why) < 0) {
			rc =
			    vrms_error_set(error, -EAGAIN, "an edit is not taken up: %s", why.text);
		} else {
			vrms_field_set_text(stamps, name,
					    vrms_record_stamp(definition.record).text);
		}
	}
	if (vrms_definitions_record(cib, stamps, true, &why) < 0) {
		return vrms_error_set(error, -EAGAIN, "not recorded in the CIB: %s", why.text);
	}
	return rc;
}

int vrms_command_take_up_edits(struct vrms_task *task)
{
	json_auto_t *none = json_object(), *own = NULL;

	alarm(COMPARE_S);
	int rc = vrms_sync_answer(vrms_definitions_peers(), none, &own, task->error);
	json_t *edited = json_object_get(own, "edited");

	if (rc < 0 || json_object_size(edited) == 0) {
		return rc;
	}
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = query_cib();

	return take_up_and_record(cib, edited, task->error);
}

/* vrmsd logs as a warning whatever this command writes to VRMS_VM_SOCKET_FD
 * (quorum/daemon/daemon_jobs.h). */
int vrms_command_compare_definitions(struct vrms_task *task)
{
	json_auto_t *edited = json_object();
	struct vrms_error why, why_not_taken, why_not_copied;

	(void)task;
	alarm(COMPARE_S);
	bool is_quorate = vrms_definitions_check_quorum(&why) == 0;
	int others = vrms_sync_compare(vrms_definitions_peers(), is_quorate, edited, &why);
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = is_quorate ? query_cib() : NULL;
	int rc = is_quorate ? take_up_and_record(cib, edited, &why_not_taken) : 0;
	int64_t confirmed_s = vrms_store_confirmed_s(VRMS_DEFINITIONS_FOLDER);

	if (is_quorate && vrms_firmware_compare(cib, &why_not_copied) < 0 && rc == 0) {
		rc = vrms_error_set(&why_not_taken, -EAGAIN, "a firmware state is not copied: %s",
				    why_not_copied.text);
	}
	/* "vrms-backup status" reports a difference.  A host that starts must not wait for this. */
	if (cib != NULL && access(VRMS_CONFDIR "/backup.conf", F_OK) == 0) {
		(void)!vrms_policy_hosts_share(true, &(uint64_t){0}, NULL);
	}
	if (others == 0 && vrms_remote_is_this_host()) {
		others = vrms_error_set(&why, -EHOSTUNREACH, "no host of the ring has answered");
	}
	if (others < 0) {
		dprintf(VRMS_VM_SOCKET_FD, "not compared with all hosts: %s", why.text);
		return VRMS_EXIT_ERROR;
	}
	if (rc < 0) {
		dprintf(VRMS_VM_SOCKET_FD, "%s", why_not_taken.text);
		return VRMS_EXIT_ERROR;
	}
	if (others == 0 && confirmed_s != 0) {
		dprintf(VRMS_VM_SOCKET_FD,
			"no other host answers; this host starts VMs from its own copies, as of %s",
			vrms_format_date(confirmed_s).text);
	}
	return VRMS_EXIT_OK;
}
