/* The parts of change.h that the commands need for remote hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/hosts/change.h"
#include "cli/setup/setup.h"
#include "cluster/value.h"
#include "quorum/api/settings.h"

/* The settings of vrmsd say which remote host a machine is.  One without them has at least to be
 * connected if this host is online. */
int vrms_change_check_remote(struct vrms_change *change, const json_t *look)
{
	struct vrms_task *task = change->task;
	bool is_online =
	    vrms_cib_hosts_is_in_ring(task->cib, vrms_cib_find_node(task->cib, change->host));

	if (vrms_field_has(look, "remote_name") &&
	    !(vrms_value_is(vrms_field_text(look, "remote_name"), change->host) &&
	      vrms_field_is(look, "cluster_name",
			    vrms_field_text(change->conf, "totem.cluster_name")))) {
		return vrms_error_set(task->error, -EEXIST,
				      "ssh to %s reaches the remote host %s of the cluster %s: if "
				      "that is over, delete its " VRMS_SETTINGS_PATH,
				      change->host, vrms_field_text(look, "remote_name"),
				      vrms_field_text(look, "cluster_name"));
	}
	if (is_online && !vrms_field_has(look, "remote_name") &&
	    !vrms_field_true(look, "is_connected")) {
		return vrms_error_set(
		    task->error, -EEXIST,
		    "%s is online, but ssh to that name reaches a machine to which "
		    "no Pacemaker is connected",
		    change->host);
	}
	return 0;
}

const char *vrms_change_beat_area(struct vrms_change *change)
{
	const char *area = vrms_setup_beats_in(change->task->cib);
	struct vrms_settings settings VRMS_CLEANUP(vrms_settings_done) = {0};

	if (area == NULL && vrms_settings_load(VRMS_SETTINGS_PATH, &settings, NULL) == 0) {
		area = settings.beat_device;
	}
	return area == NULL ? NULL : vrms_task_text(change->task, "%s", area);
}
