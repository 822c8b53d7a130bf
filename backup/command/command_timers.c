/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/command_timers.h"

#include <stdio.h>
#include <string.h>

#include "backup/command/command_policy.h"
#include "common/child.h"
#include "common/file.h"
#include "common/alloc.h"

enum { TEXT_BYTES = 64 << 10, SYSTEMCTL_MS = 60000 };

static const char folder_default[] = "/etc/systemd/system/vrms-backup.timer.d";
static const char head[] =
    "# Made by \"vrms-backup schedule install-timers\" from the policies; made anew by it.\n"
    "[Timer]\n";

/* Each time once, however many VMs have it.  A text that does not fit is left out: the timer's
 * own steady beat finds what is due all the same. */
static void add_times(char **drop_in, const struct vrms_policy_times *times)
{
	for (uint32_t i = 0; i < times->count; i++) {
		char line[128];
		int length = snprintf(line, sizeof(line), "OnCalendar=%s\n", times->texts[i]);

		if (strstr(*drop_in, line) == NULL &&
		    strlen(*drop_in) + (size_t)length < TEXT_BYTES) {
			vrms_xappendf(drop_in, "%s", line);
		}
	}
}

static void fill(char **drop_in, const struct vrms_policies *policies)
{
	for (size_t i = 0; i < policies->count; i++) {
		for (int job = 0; job < VRMS_POLICY_JOB_COUNT; job++) {
			if (policies->rows[i].is_backed_up) {
				add_times(drop_in, &policies->rows[i].times[job]);
			}
		}
	}
	add_times(drop_in, &policies->prune);
	add_times(drop_in, &policies->verify);
	add_times(drop_in, &policies->rehearse);
}

static int switch_on(struct vrms_error *error)
{
	int rc = VRMS_CHILD_CHECK(SYSTEMCTL_MS, error, "systemctl", "daemon-reload");

	return rc < 0 ? rc
		      : VRMS_CHILD_CHECK(SYSTEMCTL_MS, error, "systemctl", "enable", "--now",
					 "vrms-backup.timer");
}

int vrms_install_timers(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policy_world world VRMS_CLEANUP(vrms_policy_world_done) = {0};
	char *drop_in VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(head);
	const char *folder = cli->output != NULL ? cli->output : folder_default;
	char path[4096];
	int rc = vrms_policy_world_read(cli, false, &world, error);

	if (rc < 0) {
		return rc;
	}
	fill(&drop_in, world.policies);
	if (cli->dry_run) {
		fputs(drop_in, stdout);
		return 0;
	}
	snprintf(path, sizeof(path), "%s/times.conf", folder);
	rc = vrms_file_mkdir_all(folder, 0755, error);
	if (rc == 0) {
		rc = vrms_file_write_text(path, drop_in, 0644, error);
	}
	if (rc == 0) {
		printf("%s written\n", path);
	}
	/* Elsewhere it is for somebody else's systemd. */
	return rc == 0 && cli->output == NULL ? switch_on(error) : rc;
}
