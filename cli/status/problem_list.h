/* problem_list.h - builds the list of problems that vrms_health_problems() returns.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_PROBLEM_LIST_H
#define VRMS_CLI_STATUS_PROBLEM_LIST_H

#include "cli/status/health.h"
#include "common/field.h"
#include "common/format.h"

/* A blocker is a problem during which no host may go into maintenance.  Of several, the one that is
 * latest in this list is named, because it is the likeliest cause of the others. */
enum vrms_blocker {
	VRMS_BLOCKER_NONE,
	VRMS_BLOCKER_SITE,
	VRMS_BLOCKER_DEFINITION,
	VRMS_BLOCKER_PLAN,
	VRMS_BLOCKER_BEATS,
	VRMS_BLOCKER_VM,
	VRMS_BLOCKER_HOST,
	VRMS_BLOCKER_ABSENCE, /* of a host */
	VRMS_BLOCKER_QUORUM,
	VRMS_BLOCKER_DAEMON,
};

/* Records and returns a problem.  Those with the same text become one, with all their names.
 *
 * found:  the problems so far, as {text: problem}.  Their member "blocker" is not shown.
 * name:   the host or VM that has the problem, or NULL for the cluster.
 * fix:    the command that helps.  If it ends in a blank, the first name is appended to it.
 * format: the text, which is printed behind the names.
 */
VRMS_PRINTF(6, 7)
json_t *vrms_problem_add(json_t *found, const char *name, const char *id, const char *level,
			 const char *fix, const char *format, ...);

/* Does the same for a problem that is a blocker. */
#define VRMS_PROBLEM_BLOCK(blocker, ...) \
	vrms_field_set_int(vrms_problem_add(__VA_ARGS__), "blocker", blocker)

/* Returns "on HOST: COMMAND" like the doctor, or only the command for this or an unknown host. */
struct vrms_format vrms_problem_on_host(const json_t *status, const char *host, const char *fix);

/* The problem that follows from a state of a host or VM.  A harmless state has no id. */
struct vrms_problem_kind {
	enum vrms_blocker blocker;
	const char *id, *level, *text, *fix;
	bool needs_journal; /* the fix reads what vrmsd has recorded */
};

/* Records that problem for the host or VM, unless its state is harmless. */
void vrms_problem_add_state(json_t *found, const json_t *status, const char *name,
			    const struct vrms_problem_kind *kind);

/* Records the problems of the hosts, their daemons and their copies of the definitions. */
void vrms_problem_add_hosts(json_t *found, const json_t *status,
			    const struct vrms_overview *overview);

/* Records the problems of the VMs, and the fail counts of all resources. */
void vrms_problem_add_vms(json_t *found, const json_t *status,
			  const struct vrms_overview *overview);

#endif
