/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/move_owner.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/child.h"
#include "common/cleanup.h"
#include "common/format.h"
#include "common/remote_hosts.h"

#define NAME "--name=vrms-mover"

enum { TIMEOUT_MS = 5000 };

static bool register_pid(void)
{
	return getenv("CIB_file") == NULL &&
	       VRMS_CHILD_CHECK(TIMEOUT_MS, NULL, "attrd_updater", NAME, "--private", "--update",
				vrms_format("%d", (int)getpid()).text) == 0;
}

/* Queries the attribute of a node, or of this node when `node` is NULL.  The output has the form
 * name="..." host="..." value="...".  Returns false when there is no answer.  An attribute that is
 * not set is recognized by the message, because the exit status for it differs between Pacemaker's
 * versions.
 *
 * Without --node, Pacemaker 2.1.5 lists all nodes.  On a remote host "localhost" is the ring host
 * that holds the connection (build_query_reply() in daemons/attrd/attrd_ipc.c). */
static bool query(const char *node, struct vrms_child_result *result)
{
	const char *name = node ?: vrms_remote_own_name() ?: "localhost";
	int rc = VRMS_CHILD_RUN(TIMEOUT_MS, result, NULL, "attrd_updater", NAME, "--query",
				"--node", name);

	return rc == 0 &&
	       (result->exit_code == 0 || strstr(result->errors, "does not exist") != NULL);
}

char *vrms_move_owner_register(void)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char node[256], end;

	if (!register_pid() || !query(NULL, &result) ||
	    sscanf(result.output, "%*s host=\"%255[A-Za-z0-9._-]%c", node, &end) != 2) {
		return NULL;
	}
	return end == '"' ? strdup(node) : NULL;
}

/* Returns the process id that is registered on the node, 0 when there is none, or -1 when that
 * cannot be found out. */
static long find_owner(const char *node)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	static const char value[] = "value=\"";

	if (!query(node, &result)) {
		return -1;
	}
	const char *found = strstr(result.output, value);

	return found == NULL ? 0 : strtol(found + strlen(value), NULL, 10);
}

bool vrms_move_owner_is_gone(const char *node)
{
	long pid = find_owner(node);

	if (pid <= 0) {
		return pid == 0;
	}
	/* Only a process on this host can be checked.  If the id is our own, this process has
	 * already replaced the earlier owner. */
	return find_owner(NULL) == pid &&
	       (pid == getpid() || (kill((pid_t)pid, 0) < 0 && errno == ESRCH));
}
