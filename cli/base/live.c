/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/live.h"

#include <errno.h>
#include <string.h>

#include "common/child.h"
#include "pacemaker/cib_change.h"

enum { ASK_MS = 3000 }; /* short, because a controller that has just been lost never answers */

int vrms_live_query(char **ret_text, struct vrms_error *error)
{
	struct vrms_error why = {""};
	int rc = vrms_cib_fetch(ret_text, &why);

	return rc == -ENOTCONN
		   ? vrms_error_set(error, -EIO,
				    "no live cluster here (%s); a state can be given with --state "
				    "FILE",
				    why.text)
	       : rc < 0 ? vrms_error_set(error, rc, "%s", why.text)
			: 0;
}

int vrms_live_is_idle(const char *controller, bool *ret_idle, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc;

	if (controller[0] == '\0') {
		*ret_idle = false; /* an election is under way */
		return 0;
	}
	/* When the controller is lost meanwhile, crmadmin 2.1.5 may poll for ever without a pause.
	 * It is ended after a while; it must end with this process, too, which a change of the
	 * membership ends. */
	const struct vrms_child_spec spec = {
	    .argv = (const char *const[]){"setpriv", "--pdeathsig", "KILL", "crmadmin", "--status",
					  controller, NULL},
	    .timeout_ms = ASK_MS,
	};

	rc = vrms_child_run(&spec, &result, error);
	if (rc == -ETIMEDOUT) { /* the next look at the CIB tells what has become of it */
		vrms_error_clear(error);
		*ret_idle = false;
		return 0;
	}
	if (rc == 0) {
		*ret_idle = result.exit_code == 0 && strstr(result.output, "S_IDLE") != NULL;
	}
	return rc;
}
