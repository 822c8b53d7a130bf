/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms answer QUESTION" reads the arguments of a request from standard input and prints this
 * host's answer.  vrmsd runs it for other hosts, and cluster/gather.c runs it when there is no
 * vrmsd. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/doctor/checkup.h"
#include "cli/domain/requests.h"
#include "cli/hosts/member.h"
#include "cli/maintenance/host_restart.h"
#include "cli/maintenance/roll_host.h"
#include "cli/maintenance/site_host.h"
#include "cli/notify/records.h"
#include "cli/notify/send.h"
#include "cli/setup/report.h"
#include "cli/status/answers.h"
#include "cli/volume/peers.h"
#include "cli/volume/volumes.h"
#include "cluster/definitions.h"
#include "cluster/gather.h"
#include "common/utf8.h"

/* quorum/daemon/daemon_gather.c says who may ask each of these questions through vrmsd. */
static const struct {
	const char *name;
	vrms_gather_answer_fn *answer;
} questions[] = {
    {"definitions", vrms_answer_definitions},
    {"host", vrms_answer_host},
    {"links", vrms_answer_links},
    {"losses", vrms_answer_losses},
    {"notify-records", vrms_notify_records_answer},
    {"notify-send", vrms_notify_send_answer},
    {"member", vrms_member_answer},
    {"site", vrms_site_answer},
    {"storage", vrms_peers_answer},
    {"trial", vrms_setup_report_answer},
    {"vm", vrms_requests_answer},
    {"volume", vrms_volumes_answer},
    {"checkup", vrms_checkup_answer},
    {"facts", vrms_facts_answer},
    {"reboot", vrms_reboot_answer},
    {"roll", vrms_roll_answer},
};

/* Returns {"answer": ...} or {"error": ...}. */
static json_t *answer(const char *question, const json_t *arguments)
{
	struct vrms_error error = {VRMS_GATHER_UNKNOWN_QUESTION};
	json_t *result = NULL;

	for (size_t i = 0; i < VRMS_COUNT_OF(questions); i++) {
		if (strcmp(questions[i].name, question) == 0 &&
		    questions[i].answer(arguments, &result, &error) >= 0) {
			return json_pack("{s:o}", "answer", result);
		}
	}
	vrms_utf8_mend(error.text);
	return json_pack("{s:s}", "error", error.text);
}

static int run_answer(const struct vrms_call *call, struct vrms_error *error)
{
	json_auto_t *arguments = json_loadf(stdin, JSON_REJECT_DUPLICATES, NULL);

	if (!json_is_object(arguments)) {
		return vrms_error_set(error, -EINVAL, "standard input is no JSON object");
	}
	/* This process must not keep vrmsd's priority or descriptors.  The answer gets a descriptor
	 * of its own, so that whatever a library or a child prints goes to standard error. */
	(void)setpriority(PRIO_PROCESS, 0, 0);
	closefrom(STDERR_FILENO + 1);
	FILE *out = fdopen(fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1), "w");

	if (out == NULL) {
		return vrms_error_errno(error, -errno, "standard output");
	}
	(void)dup2(STDERR_FILENO, STDOUT_FILENO);
	json_auto_t *body = answer(call->argv[0], arguments);
	int rc = json_dumpf(body, out, JSON_COMPACT);

	return fclose(out) != 0 || rc < 0 ? vrms_error_set(error, -EIO, "the answer is not written")
					  : VRMS_EXIT_OK;
}

const struct vrms_command *vrms_answer_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"answer", "QUESTION", .run = run_answer},
	    {0},
	};

	return rows;
}
