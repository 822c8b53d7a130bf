/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/remote_settings.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/devices.h"
#include "cluster/value.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_versions.h"

enum { THROTTLED_PCT = 1000 };

bool vrms_remote_fences_at_once(const struct vrms_cib *cib)
{
	const char *version = vrms_cib_property(cib, "dc-version");

	return vrms_cib_is_true(vrms_cib_property(cib, "concurrent-fencing"),
				version != NULL && strverscmp(version, "3") >= 0);
}

/* Pacemaker reads the leading number, and 0 turns the throttling off (throttle_mode() in
 * daemons/controld/controld_throttle.c). */
bool vrms_remote_is_throttled(const struct vrms_cib *cib)
{
	double pct = strtod(vrms_cib_property(cib, "load-threshold") ?: "80%", NULL);

	return pct > 0 && pct < THROTTLED_PCT;
}

/* Source for this function and the next: Pacemaker's pull requests 3856 and 3886. */
bool vrms_remote_knows_quorum_option(const struct vrms_cib *cib)
{
	return !vrms_cib_is_older_than(cib, "3.0.1") ||
	       (!vrms_cib_is_older_than(cib, "2.1.10") && vrms_cib_is_older_than(cib, "3.0.0"));
}

bool vrms_remote_fences_without_quorum(const struct vrms_cib *cib)
{
	return !vrms_remote_knows_quorum_option(cib) ||
	       vrms_cib_is_true(vrms_cib_property(cib, VRMS_REMOTE_QUORUM_OPTION),
				vrms_cib_is_older_than(cib, "3.0.1"));
}

static bool registers_keys(const struct vrms_cib *cib, int node)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_value_is(vrms_cib_resource(cib, i)->type, "SanLun") &&
		    !vrms_cib_is_stopped(cib, i) &&
		    vrms_cib_is_true(vrms_cib_param(cib, i, node, "register"), true) &&
		    vrms_cib_may_run(cib, i, node)) {
			return true;
		}
	}
	return false;
}

static bool has_key(const struct vrms_cib *cib, int device, int node)
{
	const char *nodes = vrms_cib_param(cib, device, VRMS_CIB_NONE, "nodes");
	char pattern[256];

	snprintf(pattern, sizeof(pattern), "?(*[ ,])%s:*", vrms_cib_node(cib, node)->name);
	return nodes != NULL
		   ? fnmatch(pattern, nodes, FNM_EXTMATCH | FNM_CASEFOLD) == 0
		   : vrms_cib_param(cib, device, VRMS_CIB_NONE, "keys") == NULL &&
			 !vrms_value_is(vrms_cib_param(cib, device, VRMS_CIB_NONE, "key_format"),
					"fence_scsi");
}

const char *vrms_remote_san_obstacle(const struct vrms_cib *cib, int node)
{
	struct vrms_devices devices = vrms_devices_of(cib, node);
	bool has_power = false;

	for (int i = 0; i < devices.count; i++) {
		has_power = has_power || !vrms_devices_is_storage(cib, devices.rows[i]);
	}
	for (const int *at = devices.rows; at < devices.rows + devices.count; at++) {
		if (!vrms_value_is(vrms_cib_resource(cib, *at)->type, "fence_vrms_scsi")) {
			continue;
		}
		if (!has_key(cib, *at, node)) {
			return "the parameter nodes of fence_vrms_scsi does not name it";
		}
		if (!registers_keys(cib, node)) {
			return "no clone of ocf:vrms:SanLun registers its key";
		}
		if (!has_power && vrms_devices_unfences(cib, *at)) {
			return "fence_vrms_scsi has provides=unfencing, and no device can unfence "
			       "it";
		}
	}
	return NULL;
}

int vrms_remote_check_san(const char *cib_text, const char *host, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_read(cib_text, strlen(cib_text), "CIB", &cib, error);

	for (int i = 0; rc == 0 && i < vrms_cib_node_count(cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(cib, i);
		const char *why = node->kind == VRMS_CIB_NODE_REMOTE &&
					  (host == NULL || vrms_value_is(host, node->name))
				      ? vrms_remote_san_obstacle(cib, i)
				      : NULL;

		if (why != NULL) {
			rc = vrms_error_set(error, -ENOTSUP,
					    "the remote host %s could not use the LUNs, because "
					    "%s: see \"Remote hosts\" in vrms_luns(7)",
					    node->name, why);
		}
	}
	return rc;
}
