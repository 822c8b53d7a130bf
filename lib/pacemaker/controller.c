/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/controller.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/child.h"

/* When the DC is lost during the call, crmadmin 2.1.5 may poll for ever without a pause.  So it has
 * a time limit, and it also ends with this process, which vrmsd ends at a change of the membership.
 * Returns 1 when crmadmin has answered, 0 when it has not, or a negative errno. */
static int crmadmin(const char *option, const char *node, int64_t timeout_ms,
		    struct vrms_child_result *result, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("crmadmin", option, node),
					     .timeout_ms = timeout_ms,
					     .dies_with_parent = true};
	int rc = vrms_child_run(&spec, result, error);

	if (rc == -ETIMEDOUT || rc == -ENOENT) {
		vrms_error_clear(error);
		return 0;
	}
	return rc < 0 ? rc : result->exit_code == 0;
}

int vrms_controller_is_idle(const char *node, int64_t timeout_ms, bool *ret_idle,
			    struct vrms_error *error)
{
	struct vrms_child_result lookup VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_child_result status VRMS_CLEANUP(vrms_child_result_done) = {0};
	char name[256] = "";
	int rc = 0;

	if (node == NULL) {
		rc = crmadmin("--dc_lookup", NULL, timeout_ms, &lookup, error);
		if (rc > 0) { /* The answer is "Designated Controller is: NAME". */
			(void)sscanf(lookup.output, "%*[^:\n]: %255s", name);
		}
		node = name;
	}
	if (node[0] != '\0') {
		rc = crmadmin("--status", node, timeout_ms, &status, error);
	}
	if (rc < 0) {
		return rc;
	}
	*ret_idle = rc > 0 && strstr(status.output ?: "", "S_IDLE") != NULL;
	return 0;
}

int vrms_controller_wait_idle(int wait_s, int limit_s, struct vrms_error *error)
{
	char timeout[16];

	snprintf(timeout, sizeof(timeout), "%ds", wait_s);
	return VRMS_CHILD_CHECK((int64_t)limit_s * 1000, error, "crm_resource", "--wait",
				"--timeout", timeout);
}
