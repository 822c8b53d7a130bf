/* drbd_front.c - main() of the installed ocf:vrms:Drbd: answers the frequent monitor of a healthy
 * resource itself and turns into the full agent (exec, no fork) for everything else.
 *
 * It links libc only: loading what the full agent links costs more than all it does here, which is
 * one question to drbdsetup.  Bad news, and scores that are new, are always the full agent's.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <string.h>
#include <unistd.h>

#include "agents/drbd/drbd_judge.h"
#include "agents/drbd/drbd_state.h"
#include "agents/drbd/drbd_score_cache.h"
#include "agents/drbd/drbd_version.h"
#include "agents/libexec.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/host.h"
#include "ocf/exit.h"
#include "ocf/trace.h"

static const char FULL_AGENT[] = "drbd-agent";

enum { QUICK_MS = 2000, PROC_BYTES_MAX = 4 << 20 };

/* A repeated monitor: a probe asks something else. */
static bool is_plain_monitor(int argc, char **argv)
{
	const char *interval = vrms_getenv("OCF_RESKEY_CRM_meta_interval", NULL);
	const char *name = vrms_getenv("OCF_RESKEY_drbd_resource", NULL);

	return argc == 2 && strcmp(argv[1], "monitor") == 0 && name != NULL && name[0] != '-' &&
	       strlen(name) < VRMS_DRBD_NAME_BYTES && interval != NULL &&
	       strcmp(interval, "0") != 0 && vrms_getenv("OCF_RESOURCE_INSTANCE", NULL) != NULL;
}

static bool is_known_module(void)
{
	const char *path = vrms_getenv("VRMS_PROC_DRBD", "/proc/drbd"); /* for tests */
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_drbd_version module;

	return vrms_file_read(path, PROC_BYTES_MAX, &text, NULL, NULL) == 0 &&
	       vrms_drbd_module_version_parse(text, &module, NULL) == 0 &&
	       vrms_drbd_module_check(&module, NULL) == 0;
}

/* The exit code of a resource that is well and whose score is known; -1: who knows. */
static int quick_monitor(void)
{
	const char *name = getenv("OCF_RESKEY_drbd_resource");
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_drbd_resource state;
	struct vrms_drbd_judgement judgement;

	vrms_drbd_resource_init(&state, name);
	if (!is_known_module() ||
	    VRMS_CHILD_RUN(QUICK_MS, &result, NULL, "drbdsetup", "events2", "--now", name) < 0 ||
	    result.exit_code != 0 || vrms_drbd_events2_parse(result.output, &state, NULL) < 0) {
		return -1;
	}
	vrms_drbd_recall_left_behind(getenv("OCF_RESOURCE_INSTANCE"), &state);
	vrms_drbd_judge(&state, false, &judgement);
	bool is_well =
	    judgement.code == VRMS_OCF_SUCCESS || judgement.code == VRMS_OCF_RUNNING_PROMOTED;
	return is_well && vrms_drbd_was_told(getenv("OCF_RESOURCE_INSTANCE"), (int)judgement.score)
		   ? (int)judgement.code
		   : -1;
}

int main(int argc, char **argv)
{
	if (is_plain_monitor(argc, argv) && !vrms_ocf_is_traced()) {
		int64_t start_ms = vrms_now_ms();
		int code = quick_monitor();

		if (code >= 0) {
			return code;
		}
		vrms_libexec_shorten_timeout(vrms_now_ms() - start_ms);
	}
	return vrms_libexec_become(FULL_AGENT, argv);
}
