/* The target for what the tools of Pacemaker, Corosync and the system print.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "pacemaker/scheduler.h"
#include "cli/status/answers.h"
#include "pacemaker/controller.h"

/* Their readers are static, or the public functions would look at this host first. */
#define POLL_MS SAN_POLL_MS
#include "agents/san/san_cluster.c"
#undef POLL_MS
#include "agents/drbd/drbd_node.c"
#include "cli/doctor/probe_devices.c"
#include "cli/doctor/probe_san.c"
#include "cli/doctor/probe_system.c"
#include "cli/maintenance/host_restart.c"
#include "pacemaker/cib_follow.c"
#include "quorum/verdict/fence_query.c"

bool __wrap_vrms_host_has_systemd(void)
{
	return true;
}

static void run_probes(const char *text)
{
	static vrms_probe_fn *const probes[] = {vrms_probe_corosync, vrms_probe_fencers,
						vrms_probe_fences,   vrms_probe_names,
						vrms_probe_qdevice,  vrms_probe_reservations,
						vrms_probe_units};
	static const char cluster[] =
	    "<cib><configuration><nodes><node id='1' uname='a'/></nodes><resources>"
	    "<primitive id='f' class='stonith' "
	    "type='fence_vrms_scsi'/></resources></configuration></cib>";
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	json_auto_t *facts = json_object(), *names = json_array();
	json_auto_t *ring =
	    json_pack("{ss s[{ss}]}", "quorum.device.model", "net", "nodes", "name", "a");

	assert(vrms_cib_read(cluster, strlen(cluster), "CIB", &cib, NULL) == 0);
	const struct vrms_probe_call call = {cib, .ring = ring, .facts = facts,
					     .error = &fuzz_error};

	for (size_t i = 0; i < VRMS_COUNT_OF(probes); i++) {
		fuzz_ok(probes[i](&call));
	}
	fuzz_ok(read_header(&call, "disk", facts));
	fuzz_ok(find_queueing(&call, names));
	fuzz_ok(vrms_restart_check_votes(cib, 0, &fuzz_error));
	read_needrestart(strdupa(text), facts);
	json_decref(version_in(strdupa(text)));
}

/* Each reader gets the whole input as the output of each program, and as each file. */
FUZZ(tool_output)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	struct vrms_fence_query fence VRMS_CLEANUP(vrms_fence_query_done) = {"a"};
	json_auto_t *links = NULL;
	const struct vrms_drbd_node drbd = {.call = &(
						struct vrms_ocf_call){.clock = vrms_clock_system()},
					    .resource = "r0"};

	fuzz_child_output = fuzz_file_content = in->text;
	run_probes(in->text);
	fuzz_ok(vrms_answer_links(NULL, &links, &fuzz_error));
	fuzz_ok(vrms_controller_is_idle(NULL, 1000, &(bool){false}, &fuzz_error));
	fuzz_ok(
	    look_at_proc(&drbd, "version: 8.4.11\n", &(struct vrms_drbd_resource){0}, &fuzz_error));
	may_replace(in->text, "<cib admin_epoch=\"0\" epoch=\"1\" num_updates=\"2\">");
	last_words(strdupa(in->text));
	query_fencer("a", 1700000000, false);
	query_client(&fence);
	run_scheduler(&fence, "");
	if (fuzz_ok(vrms_scheduler_run("", VRMS_SCHEDULER_STEP, &simulation, &fuzz_error))) {
		struct vrms_action *actions VRMS_CLEANUP(vrms_freep) = NULL;
		struct vrms_instance *instances VRMS_CLEANUP(vrms_freep) = NULL;
		size_t count = vrms_simulation_actions(&simulation, &actions);

		/* The sanitizer checks each text while it is measured. */
		for (const struct vrms_action *at = actions; count-- > 0; at++) {
			assert(strlen(at->verb) + strlen(at->id) + strlen(at->host) +
				   strlen(at->target) <
			       INT_MAX);
		}
		vrms_simulation_instances(&simulation, &instances);
	}
}
