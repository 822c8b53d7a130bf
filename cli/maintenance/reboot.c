/* vrms drain --reboot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <unistd.h>

#include "cli/planning/context.h"
#include "cli/maintenance/restart.h"
#include "cli/doctor/probe.h"
#include "common/printable.h"
#include "common/child.h"

enum { REQUEST_MS = 60000 };

/* The host itself has the last word: it goes only when it is the one that is meant, drained and
 * empty.  Without "now" it only says whether it could reboot at all. */
int vrms_reboot_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	static const char *const argv[] = {"systemctl", "reboot", NULL};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	json_auto_t *own = vrms_facts_own_name();
	json_auto_t *facts = json_object();

	if (own == NULL ||
	    strcasecmp(json_string_value(own), vrms_field_text(arguments, "host")) != 0) {
		return vrms_error_set(error, -EINVAL, "the order to reboot names another host");
	}
	if (access("/run/systemd/system", F_OK) < 0) {
		return vrms_error_set(error, -ENOTSUP,
				      "the host has no systemd to ask for a reboot");
	}
	if (!vrms_field_true(arguments, "now")) {
		*ret_answer = json_object();
		return 0;
	}
	struct vrms_error why = {"the host is not drained"};
	int node = vrms_facts_read_cib(NULL, &cib, &why) < 0
		       ? VRMS_CIB_NONE
		       : vrms_cib_find_node(cib, json_string_value(own));
	int rc = node >= 0 && vrms_cib_node(cib, node)->is_standby ? 0 : -EPERM;

	if (rc == 0) {
		vrms_probes_run(&(struct vrms_probe){"libvirt", vrms_probe_domains}, 1,
				(struct vrms_probe_call){.cib = cib,
							 .node = node,
							 .limit_ms = VRMS_PROBE_MS},
				facts);
		rc = vrms_restart_check_domains(facts, true, &why);
	}
	rc = rc < 0 ? rc
		    : vrms_child_check(&(struct vrms_child_spec){.argv = argv,
								 .timeout_ms = VRMS_PROBE_MS},
				       &why);
	*ret_answer =
	    rc < 0 ? json_pack("{s:s}", "refused", vrms_printable(why.text).text) : json_object();
	return 0;
}

static int request_reboot(const struct vrms_restart *restart, bool now, struct vrms_error *error)
{
	json_auto_t *arguments = json_pack("{s:s, s:b}", "host", restart->host, "now", now);
	json_auto_t *answer = NULL;
	int rc = vrms_gather_one("reboot", arguments, restart->host, REQUEST_MS, &answer, error);

	if (rc < 0 && now && !restart->is_self) { /* it may have gone before its answer */
		fprintf(stderr, "%s; waiting for it all the same\n",
			vrms_printable(error->text).text);
		vrms_error_clear(error);
		return 0;
	}
	if (vrms_field_has(answer, "refused")) {
		return vrms_error_set(error, -EPERM, "%s does not reboot: %s",
				      vrms_printable(restart->host).text,
				      vrms_printable(vrms_field_text(answer, "refused")).text);
	}
	return rc;
}

static void print_next_host(const struct vrms_restart *restart)
{
	const char *next = NULL;

	for (int i = 0; i < vrms_cib_node_count(restart->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(restart->cib, i);

		if (node->kind == VRMS_CIB_NODE_MEMBER && node->is_online &&
		    strverscmp(node->name, restart->host) > 0 &&
		    (next == NULL || strverscmp(node->name, next) < 0)) {
			next = node->name;
		}
	}
	if (next != NULL && !restart->json) {
		printf("next: vrms drain %s --reboot\n", vrms_printable(next).text);
	}
}

int vrms_command_reboot(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_planning_options *options = call->settings;
	struct vrms_restart restart = {.host = call->argv[0],
				       .timeout_ms = options->timeout_ms,
				       .parallel = options->parallel,
				       .json = options->json};

	if (options->state != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "--reboot is for the running cluster, not for --state");
	}
	int rc = vrms_restart_open(&restart, error);

	rc = rc != 0 ? rc : request_reboot(&restart, false, error);
	rc = rc != 0 ? rc : vrms_restart_drain(&restart, options->dry_run, error);
	if (rc != 0 || options->dry_run) {
		return vrms_restart_close(&restart, rc);
	}
	rc = request_reboot(&restart, true, error);
	if (rc == 0) {
		vrms_restart_step(&restart, "rebooting");
	}
	if (rc != 0 || restart.is_self) {
		return vrms_restart_close(&restart, rc);
	}
	rc = vrms_restart_wait(&restart, error);
	rc = rc != 0 ? rc : vrms_restart_undrain(&restart, error);
	if (rc == 0) {
		print_next_host(&restart);
	}
	return vrms_restart_close(&restart, rc);
}
