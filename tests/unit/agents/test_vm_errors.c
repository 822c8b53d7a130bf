/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * Each error of libvirt in each action, and what Pacemaker's own scheduler makes of the exit
 * status: it must start the machine again, and may fence no host but for a stop that failed.
 */
#include <errno.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/exit_status.h"
#include "common/child.h"
#include "common/file.h"
#include "hypervisor/libvirt/libvirt_error.h"
#include "tests/unit/unit.h"

static const char *const actions[] = {"start", "monitor", "migrate_to", "migrate_from", "stop"};
enum { ACTION_COUNT = 5, EXIT_MAX = 8, CODE_COUNT = 128, DOMAIN_COUNT = 2 };

/* The texts by which libvirt_error.c tells errors of one code apart, and none. */
static const char *const texts[] = {
    "internal error: whatever",
    "invalid argument: could not get preferred machine for /usr/bin/qemu type=kvm",
    "internal error: Failed to get \"write\" lock",
    "operation failed: domain 'web1' already exists with uuid 1",
    "no connection driver available for foo:///system",
};

/* `web` ran on kvm1 of two hosts, until the action ended there with this status. */
static const char cib[] =
    "<cib crm_feature_set='3.16.2' validate-with='pacemaker-3.7' epoch='5' num_updates='0' "
    "admin_epoch='0' have-quorum='1' dc-uuid='2'><configuration><crm_config>"
    "<cluster_property_set id='o'><nvpair id='o1' name='stonith-enabled' value='true'/>"
    "</cluster_property_set></crm_config><nodes><node id='1' uname='kvm1'/><node id='2' "
    "uname='kvm2'/></nodes><resources><primitive id='fence' class='stonith' type='fence_x'/>"
    "<primitive id='web' class='ocf' provider='heartbeat' type='VirtualDomain'><meta_attributes "
    "id='m'><nvpair id='m1' name='allow-migrate' value='true'/></meta_attributes><operations><op "
    "id='web-monitor' name='monitor' interval='10s'/></operations></primitive></resources>"
    "<constraints/></configuration><status>"
    "<node_state id='1' uname='kvm1' in_ccm='true' crmd='online' join='member' "
    "expected='member'><lrm id='1'><lrm_resources><lrm_resource id='web' class='ocf' "
    "provider='heartbeat' type='VirtualDomain'>%s<lrm_rsc_op id='web_last_failure_0' "
    "operation_key='web_%s_%d' operation='%s' interval='%d' call-id='12' rc-code='%d' "
    "op-status='4' transition-key='1:1:0:a' transition-magic='4:%d;1:1:0:a' migrate_source='kvm1' "
    "migrate_target='kvm2' op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/></lrm_resource>"
    "</lrm_resources></lrm></node_state><node_state id='2' uname='kvm2' in_ccm='true' "
    "crmd='online' join='member' expected='member'><lrm id='2'><lrm_resources/></lrm></node_state>"
    "</status></cib>";

static const char started[] =
    "<lrm_rsc_op id='web_last_0' operation_key='web_start_0' operation='start' interval='0' "
    "call-id='9' rc-code='0' op-status='0' transition-key='1:1:0:a' transition-magic='0:0;1:1:0:a' "
    "op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/>";

/* What the scheduler would do; freed by the caller.  NULL: crm_simulate is not installed. */
static char *ask_pacemaker(const char *action, int code)
{
	char text[4096], path[] = "/tmp/vrms-cib-XXXXXX";
	int interval_ms = strcmp(action, "monitor") == 0 ? 10000 : 0;
	struct vrms_child_result result = {.exit_code = 0};
	const char *const argv[] = {"crm_simulate", "--run", "--xml-file", path, NULL};
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = 20000};
	int fd = mkstemp(path);

	ck_assert_int_ge(fd, 0);
	close(fd);
	int size = snprintf(text, sizeof(text), cib, strcmp(action, "start") == 0 ? "" : started,
			    action, interval_ms, action, interval_ms, code, code);
	ck_assert_int_lt(size, (int)sizeof(text));
	ck_assert_int_eq(vrms_file_write(path, text, (size_t)size, 0600, NULL), 0);
	int rc = vrms_child_run(&spec, &result, NULL);
	char *said = rc == 0 && result.exit_code == 0 ? strdup(result.output) : NULL;
	if (rc == 0 && said == NULL) {
		ck_abort_msg("crm_simulate: %s", result.errors);
	}
	vrms_child_result_done(&result);
	unlink(path);
	return said;
}

/* Which statuses each action can end with, whatever libvirt says. */
static void collect(bool seen[ACTION_COUNT][EXIT_MAX])
{
	for (int code = 0; code < CODE_COUNT * DOMAIN_COUNT; code++) {
		for (size_t i = 0; i < VRMS_COUNT_OF(texts); i++) {
			for (int number = 0; number < 40; number += 1) {
				const struct vrms_libvirt_failure failure = {
				    .code = code / DOMAIN_COUNT,
				    .domain =
					code % DOMAIN_COUNT == 0 ? VIR_FROM_QEMU : VIR_FROM_RPC,
				    .system_errno = number,
				    .message = texts[i],
				};
				int rc = vrms_libvirt_error_from(&failure, NULL);

				for (int a = 0; a < ACTION_COUNT; a++) {
					seen[a][vrms_vm_exit_for(actions[a], rc)] = true;
				}
			}
		}
	}
}

START_TEST(no_error_of_libvirt_ends_a_machine_for_good)
{
	bool seen[ACTION_COUNT][EXIT_MAX] = {{false}};

	collect(seen);
	for (int a = 0; a < ACTION_COUNT; a++) {
		ck_assert(!seen[a][VRMS_OCF_SUCCESS] && !seen[a][VRMS_OCF_NOT_RUNNING]);
		for (int code = 1; code < EXIT_MAX; code++) {
			char *said VRMS_CLEANUP(vrms_freep) =
			    seen[a][code] ? ask_pacemaker(actions[a], code) : NULL;

			if (said == NULL) {
				continue;
			}
			bool is_fenced = strstr(said, "Fence (") != NULL;
			const char *summary = strstr(said, "Transition Summary");

			ck_assert_msg(summary != NULL && strstr(summary, " web ") != NULL &&
					  strstr(summary, "Stop       web") == NULL,
				      "%s, status %d: it stays down: %s", actions[a], code, said);
			ck_assert_msg(is_fenced == (strcmp(actions[a], "stop") == 0),
				      "%s, status %d: %s", actions[a], code, said);
		}
	}
}
END_TEST

/* That the judge would say no: 6 bars every host. */
START_TEST(the_scheduler_knows_statuses_that_do)
{
	char *said VRMS_CLEANUP(vrms_freep) = ask_pacemaker("monitor", VRMS_OCF_ERR_CONFIGURED);

	ck_assert_msg(said == NULL || strstr(said, "Stop       web") != NULL, "%s", said);
}
END_TEST

UNIT_MAIN("vm_errors", no_error_of_libvirt_ends_a_machine_for_good,
	  the_scheduler_knows_statuses_that_do)
