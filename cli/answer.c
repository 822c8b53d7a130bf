/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms answer QUESTION" reads the arguments of a request from standard input and prints this
 * host's answer.  vrmsd runs it for other hosts, and cluster/gather.c runs it when there is no
 * vrmsd. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "backup/vm/policy_hosts.h"
#include "cli/base/command.h"
#include "cli/doctor/checkup.h"
#include "cli/domain/requests.h"
#include "cli/domain/turn.h"
#include "cli/hosts/member.h"
#include "cli/maintenance/host_restart.h"
#include "cli/maintenance/remote_host.h"
#include "cli/maintenance/roll_host.h"
#include "cli/maintenance/site_host.h"
#include "cli/notify/records.h"
#include "cli/notify/send.h"
#include "cli/planning/reach.h"
#include "cli/setup/beats_move.h"
#include "cli/setup/report.h"
#include "cli/sickness/jobs.h"
#include "cli/status/answers.h"
#include "cli/volume/peers.h"
#include "cli/volume/volumes.h"
#include "cluster/definitions.h"
#include "cluster/firmware_state.h"
#include "cluster/gather.h"
#include "cluster/verbs.h"
#include "quorum/api/prefork.h"
#include "quorum/api/questions.h"

#define ROW(name, access, handler) {name, handler},
static const struct question {
	const char *name;
	vrms_gather_answer_fn *answer;
} questions[] = {VRMS_QUESTIONS(ROW)};

static int run_answer(const struct vrms_call *call, struct vrms_error *error)
{
	/* This process must not keep vrmsd's priority or descriptors. */
	(void)setpriority(PRIO_PROCESS, 0, 0);
	closefrom(STDERR_FILENO + 1);
	if (strcmp(call->argv[0], VRMS_PREFORK_ARGUMENT) == 0) {
		vrms_prefork_serve(call->argv[0]);
	}
	json_auto_t *arguments = json_loadf(stdin, JSON_REJECT_DUPLICATES, NULL);

	if (!json_is_object(arguments)) {
		return vrms_error_set(error, -EINVAL, "standard input is no JSON object");
	}
	/* The answer gets a descriptor of its own, so that whatever a library or a child prints
	 * goes to standard error. */
	FILE *out = fdopen(fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1), "w");

	if (out == NULL) {
		return vrms_error_errno(error, -errno, "standard output");
	}
	(void)dup2(STDERR_FILENO, STDOUT_FILENO);
	const struct question *question = VRMS_VERB_FIND(questions, call->argv[0], NULL);
	json_auto_t *body =
	    vrms_reply_make(call->argv[0], question != NULL ? question->answer : NULL, arguments);
	int rc = json_dumpf(body, out, JSON_COMPACT);

	if (fclose(out) != 0 || rc < 0) {
		return vrms_error_set(error, -EIO, "the answer is not written");
	}
	return VRMS_EXIT_OK;
}

const struct vrms_command *vrms_answer_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"answer", "QUESTION", .run = run_answer},
	    {0},
	};

	return rows;
}
