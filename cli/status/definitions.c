/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/definitions.h"

#include <errno.h>
#include <unistd.h>

#include "cli/status/answers.h"
#include "cli/status/commands.h"
#include "cli/status/definitions_sync.h"
#include "cli/status/definitions_store.h"
#include "cli/base/format.h"
#include "common/field.h"
#include "quorum/api/ipc.h"
#include "quorum/api/vm_socket.h"

enum { ANSWER_MS = 20000, COMPARE_S = 600 };

static int ask(const json_t *arguments, const char *host, json_t **ret_hosts,
	       struct vrms_error *error)
{
	int rc = vrms_gather("definitions", arguments, host, ANSWER_MS, ret_hosts, error);
	const json_t *first = rc < 0 ? NULL : json_object_iter_value(json_object_iter(*ret_hosts));

	if (vrms_field_has(first, "alone")) {
		rc = vrms_error_set(error, -ECONNREFUSED, "%s", vrms_field_text(first, "alone"));
		json_decref(VRMS_TAKE(*ret_hosts));
	}
	return rc;
}

static const struct vrms_sync peers = {VRMS_DEFINITIONS_FOLDER, ask};

static int check_quorum(struct vrms_error *error)
{
	json_auto_t *status = NULL;
	int rc = vrms_ipc_ask(json_pack("{s:s}", "command", "status"), &status, error);

	if (rc == 0 && !vrms_field_true(status, "quorate")) {
		return vrms_error_set(error, -ENOTCONN,
				      "this partition has no quorum: nothing is changed");
	}
	return rc;
}

int vrms_definitions_put(const char *name, const char *xml, struct vrms_error *error)
{
	int rc = check_quorum(error);

	return rc < 0 ? rc : vrms_sync_change(&peers, name, xml, NULL, error);
}

int vrms_answer_definitions(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	return vrms_sync_answer(peers.folder, arguments, ret_answer, error);
}

/* vrmsd runs this command, and logs as a warning whatever it writes to VRMS_VM_SOCKET_FD
 * (quorum/daemon/daemon_jobs.h). */
int vrms_command_compare_definitions(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_error why;

	(void)call;
	(void)error;
	alarm(COMPARE_S);
	int others = vrms_sync_compare(&peers, check_quorum(&why) == 0, &why);
	int64_t confirmed_s = vrms_store_confirmed_s(peers.folder);

	if (others < 0) {
		dprintf(VRMS_VM_SOCKET_FD, "not compared with all hosts: %s", why.text);
		return VRMS_EXIT_ERROR;
	}
	if (others == 0 && confirmed_s != 0) {
		dprintf(VRMS_VM_SOCKET_FD,
			"no other host answers; this host starts VMs from its own copies, as of %s",
			vrms_format_date(confirmed_s).text);
	}
	return VRMS_EXIT_OK;
}
