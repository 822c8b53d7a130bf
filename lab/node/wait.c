/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/wait.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/format.h"
#include "lab/node/node.h"
#include "lab/node/view.h"

enum { BOOT_POLL_MS = 50, MEMBER_POLL_MS = 200, NAMES_SIZE = 384 };

int vrms_lab_wait_check(const struct vrms_lab_wait *wait, struct vrms_error *error)
{
	if (wait->interrupted != NULL && *wait->interrupted != 0) {
		return vrms_error_set(error, -EINTR, "interrupted (signal %d)",
				      (int)*wait->interrupted);
	}
	return 0;
}

/* Shows which nodes are still `activity`, and waits a little.  Returns -EINTR, or -ETIMEDOUT with
 * the text `too_late`, when the waiting has to end. */
static int pause_for(struct vrms_lab_wait wait, int64_t ms, const char *activity,
		     const char *too_late, const char *names, struct vrms_error *error)
{
	if (wait.progress != NULL) {
		wait.progress(wait.progress_context, vrms_format("%s: %s", activity, names).text);
	}
	int rc = vrms_lab_wait_check(&wait, error);

	if (rc == 0 && !vrms_deadline_pause(&wait.deadline, ms)) {
		return vrms_error_set(error, -ETIMEDOUT, "%s: %s", too_late, names);
	}
	return rc;
}

static void add_name(char names[NAMES_SIZE], const char *name)
{
	size_t length = strlen(names);

	snprintf(names + length, NAMES_SIZE - length, "%s%s", length > 0 ? " " : "", name);
}

/* Names of the nodes that still boot. */
static int list_booting(const struct vrms_lab *lab, char names[NAMES_SIZE],
			struct vrms_error *error)
{
	names[0] = '\0';
	for (int i = 0; i < vrms_lab_node_count(lab); i++) {
		int rc = vrms_lab_node_is_booting(lab, i, error);

		if (rc < 0) {
			return rc;
		}
		if (rc > 0) {
			add_name(names, vrms_lab_node_name(lab, i));
		}
	}
	return 0;
}

int vrms_lab_wait_booted(const struct vrms_lab *lab, const struct vrms_lab_wait *wait,
			 struct vrms_error *error)
{
	char names[NAMES_SIZE];

	for (;;) {
		int rc = list_booting(lab, names, error);

		if (rc < 0 || names[0] == '\0') {
			return rc;
		}
		rc = pause_for(*wait, BOOT_POLL_MS, "booting", "still booting", names, error);
		if (rc < 0) {
			return rc;
		}
	}
}

/* -EHOSTDOWN names a node that is off or frozen, since it will never be online. */
static int check_power(const struct vrms_lab *lab, struct vrms_error *error)
{
	for (int i = 0; i < vrms_lab_node_count(lab); i++) {
		enum vrms_lab_node_state state;
		int rc = vrms_lab_node_get_state(lab, i, &state, error);

		if (rc < 0) {
			return rc;
		}
		if (state != VRMS_LAB_NODE_ON) {
			return vrms_error_set(error, -EHOSTDOWN, "%s is %s",
					      vrms_lab_node_name(lab, i),
					      vrms_lab_node_state_name(state));
		}
	}
	return 0;
}

/* Names of the nodes that are not online for the witness; all while it does not answer. */
static int list_absent(const struct vrms_lab *lab, int count, int witness, char names[NAMES_SIZE],
		       struct vrms_error *error)
{
	struct vrms_lab_member members[VRMS_LAB_NODES_MAX] = {{.is_known = false}};
	int rc = vrms_lab_members_read(lab, witness, members, error);

	if (rc < 0 && rc != -ENOTCONN && rc != -ETIMEDOUT) {
		return rc;
	}
	vrms_error_clear(error);
	names[0] = '\0';
	for (int i = 0; i < count; i++) {
		if (!members[i].is_online || members[i].is_pending) {
			add_name(names, vrms_lab_node_name(lab, i));
		}
	}
	return 0;
}

int vrms_lab_wait_members(const struct vrms_lab *lab, int count, const struct vrms_lab_wait *wait,
			  struct vrms_error *error)
{
	char names[NAMES_SIZE];

	/* Every node is asked: one that was quick to come back is still online for the
	 * others, who have not noticed yet that it was gone. */
	for (int witness = 0; witness < count;) {
		int rc = check_power(lab, error);

		rc = rc < 0 ? rc : list_absent(lab, count, witness, names, error);
		if (rc < 0) {
			return rc;
		}
		if (names[0] == '\0') {
			witness++;
			continue;
		}
		rc =
		    pause_for(*wait, MEMBER_POLL_MS, "joining", "not online in time", names, error);
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

int vrms_lab_wait_online(struct vrms_lab *lab, int64_t timeout_ms, struct vrms_error *error)
{
	const struct vrms_lab_wait wait = {.deadline = vrms_deadline_in(NULL, timeout_ms)};
	int rc = vrms_lab_wait_booted(lab, &wait, error);

	return rc < 0 ? rc : vrms_lab_wait_members(lab, vrms_lab_node_count(lab), &wait, error);
}
