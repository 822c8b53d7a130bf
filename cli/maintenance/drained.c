/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/drained.h"

#include <stdio.h>

#include "cli/maintenance/remote_host.h"
#include "cli/status/rows.h"
#include "common/field.h"
#include "common/format.h"
#include "common/printable.h"

enum { NAMES_SHOWN = 5 };

void vrms_drained_print(struct vrms_task *task, const char *host)
{
	struct vrms_overview overview VRMS_CLEANUP(vrms_overview_done) = {0};
	json_auto_t *left = json_array();
	struct vrms_error error;
	struct vrms_format result = vrms_format("%s is drained", host);
	bool is_known = vrms_overview_read(&overview, NULL, &error) == 0 &&
			vrms_field_has(json_object_get(overview.answers, host), "domains");

	VRMS_EACH_VM_ROW (vm, &overview) {
		if (strcmp(vm->host, host) == 0 && vm->state != VRMS_VM_STOPPED) {
			vrms_field_append(left, vm->name);
		}
	}
	if (json_array_size(left) > 0) {
		vrms_format_append(&result, ", but it still has %s",
				   vrms_format_list(left, NAMES_SHOWN).text);
	} else {
		vrms_format_append(&result, " and runs no VM%s", is_known ? "" : " of the cluster");
	}
	VRMS_SAY(task, "%s.", result.text);
}

int vrms_drained_park(struct vrms_task *task, const char *host)
{
	int rc = vrms_remote_host_park(host, task->error);

	if (rc == -EBUSY) {
		fprintf(stderr,
			"%s, so Pacemaker stays connected to it; a reboot or an upgrade would get "
			"it fenced\n",
			vrms_printable(task->error->text).text);
		return 0;
	}
	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "do not reboot or upgrade %s yet", host);
	}
	if (rc > 0) {
		VRMS_SAY(task,
			 "%s is disconnected until \"vrms undrain %s\", and may be upgraded or "
			 "rebooted.",
			 host, host);
	}
	return 0;
}
