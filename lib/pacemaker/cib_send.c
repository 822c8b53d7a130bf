/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_send.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/host.h"
#include "pacemaker/cib_change.h"

enum {
	UNKNOWN_OPTION = 2, /* vm-cib-status is of an older release */
	OLD_DATA = 103,     /* CRM_EX_OLD */
};

/* Runs vm-cib-status with the option and the XPath, or else the command `cibadmin`.  The option is
 * NULL for a change that is left to cibadmin. */
static int send_change(const char *option, const char *xpath, const char *const *cibadmin,
		       const char *input, int64_t timeout_ms, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char program[PATH_MAX];
	struct vrms_child_spec spec = {.argv = VRMS_ARGV(program, option, xpath),
				       .input = input,
				       .timeout_ms = timeout_ms,
				       .output_max = VRMS_CIBADMIN_BYTES_MAX,
				       .closes_other_fds = true};

	snprintf(program, sizeof(program), "%s/vm-cib-status",
		 vrms_getenv("VRMS_LIBEXECDIR", VRMS_LIBEXECDIR));
	int rc =
	    option == NULL || vrms_cib_is_file() ? -ENOENT : vrms_child_run(&spec, &result, error);

	if (rc == -ENOENT || (rc == 0 && result.exit_code == UNKNOWN_OPTION)) {
		vrms_child_result_done(&result);
		spec.argv = cibadmin;
		rc = vrms_cibadmin_run(&spec, &result, error);
	}
	if (rc < 0 || result.exit_code == 0) {
		return rc;
	}
	if (result.exit_code == OLD_DATA) {
		return vrms_error_set(error, -ESTALE, "the CIB was changed by somebody else");
	}
	return vrms_error_set(error, -EIO, "the change of the CIB has failed: %s",
			      vrms_child_last_line(result.errors));
}

int vrms_cib_send_patch(const char *patch, int64_t timeout_ms, struct vrms_error *error)
{
	bool avoids_election = strstr(patch, " path=\"/cib/configuration/nodes") != NULL &&
			       strstr(patch, " path=\"/cib/status") == NULL;

	return send_change(avoids_election ? "--patch" : NULL, NULL,
			   VRMS_ARGV("cibadmin", "--patch", "--xml-pipe"), patch, timeout_ms,
			   error);
}

int vrms_cib_send_merge(const char *xpath, const char *xml, int64_t timeout_ms,
			struct vrms_error *error)
{
	return send_change("--merge", xpath,
			   VRMS_ARGV("cibadmin", "--modify", "--xpath", xpath, "--xml-pipe"), xml,
			   timeout_ms, error);
}

int vrms_cib_send_delete(const char *xpath, int64_t timeout_ms, struct vrms_error *error)
{
	return send_change("--delete", xpath, VRMS_ARGV(VRMS_CIB_DELETE(xpath)), NULL, timeout_ms,
			   error);
}
