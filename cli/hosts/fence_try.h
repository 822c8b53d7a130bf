/* fence_try.h - queries a new fence device from the hosts that will use it.
 *
 * A controller that shares its network port with its host answers every machine but that host, and
 * a firewall may let only some hosts through.  So this host's own result says little.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_HOSTS_FENCE_TRY_H
#define VRMS_CLI_HOSTS_FENCE_TRY_H

#include "cli/hosts/change.h"

struct vrms_fence_device {
	const char *id, *agent;
	const char *host, *plug; /* NULL for a device that fences all hosts */
	/* The script holds the password, and the parameter names its path.  All are NULL without a
	 * login. */
	const char *script, *script_path, *script_param, *password;
	json_t *params;
	json_t *users; /* the names of the hosts that are online and may run the device */
};

/* Runs the agent's status or monitor on each user, and stops at the first failure, because
 * controllers lock an account after a few wrong passwords.  A user that cannot be asked gets a
 * note.  If none can, the agent runs on this host. */
VRMS_MUST_CHECK int vrms_fence_try(struct vrms_change *change,
				   const struct vrms_fence_device *device);

#endif
