/* The commands about storage and controllers: unplug, plug, slow, storage, bmc.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <string.h>

#include "common/parse.h"
#include "common/word_list.h"
#include "lab/node/command_rows.h"
#include "lab/node/network.h"
#include "lab/node/powerd.h"
#include "lab/node/storage.h"

/* The controller dies first, so that no fence can be confirmed in between. */
static int set_power_cable(struct vrms_lab *lab, int index, bool is_plugged,
			   struct vrms_error *error)
{
	int rc = vrms_lab_powerd_set_dead(lab, index, !is_plugged, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_lab_power(lab, index, is_plugged ? VRMS_LAB_POWER_ON : VRMS_LAB_POWER_OFF, NULL,
			      error);
}

static int set_cable(const struct vrms_call *call, bool is_plugged, struct vrms_error *error)
{
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	char **argv = call->argv;
	int index;
	bool is_san = strcmp(argv[1], "san") == 0;
	bool is_power = strcmp(argv[1], "power") == 0;

	if (!is_san && !is_power && strcmp(argv[1], "guests") != 0) {
		return vrms_error_set(error, -EINVAL,
				      "\"%s\" is not \"san\", \"guests\" or \"power\"", argv[1]);
	}
	int rc = vrms_lab_open_node(call, &lab, &index, error);

	if (rc < 0) {
		return rc;
	}
	if (is_power) {
		return set_power_cable(lab, index, is_plugged, error);
	}
	if (is_san) {
		return vrms_lab_network_san_set(lab, index, is_plugged, error);
	}
	return vrms_lab_network_guests_set(lab, index, is_plugged, error);
}

static int run_unplug(const struct vrms_call *call, struct vrms_error *error)
{
	return set_cable(call, false, error);
}

static int run_plug(const struct vrms_call *call, struct vrms_error *error)
{
	return set_cable(call, true, error);
}

static int run_slow(const struct vrms_call *call, struct vrms_error *error)
{
	char **argv = call->argv;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	int64_t rate_kbit = 0;
	int index;

	if (strcmp(argv[1], "san") != 0) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not \"san\"", argv[1]);
	}
	int rc = vrms_lab_open_node(call, &lab, &index, error);

	if (rc == 0 && strcmp(argv[2], "off") != 0) {
		rc = vrms_int_parse(argv[2], 1, 10000000, &rate_kbit, error);
	}
	return rc < 0 ? rc : vrms_lab_network_san_slow(lab, index, rate_kbit, error);
}

static int run_storage(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	bool is_named[VRMS_LAB_NODES_MAX] = {false};
	int state = vrms_word_list_find(vrms_lab_storage_state_names, VRMS_LAB_STORAGE_STATES,
					call->argv[0]);

	if (state < 0) {
		vrms_error_set(error, -EINVAL, "\"%.32s\" is not hang, fail or well",
			       call->argv[0]);
		return VRMS_LAB_EXIT_USAGE;
	}
	int rc = vrms_lab_open_as_root(call, &lab, error);

	for (int i = 1, index = 0; rc == 0 && i < call->argc; i++) {
		rc = vrms_lab_node_index(lab, call->argv[i], &index, error);
		is_named[index] = true;
	}
	for (int i = 0; rc == 0 && i < vrms_lab_node_count(lab); i++) {
		if (call->argc == 1 || is_named[i]) {
			rc =
			    vrms_lab_storage_set(lab, i, (enum vrms_lab_storage_state)state, error);
		}
	}
	return rc;
}

static int run_bmc(const struct vrms_call *call, struct vrms_error *error)
{
	char **argv = call->argv;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	bool is_dead = strcmp(argv[1], "dead") == 0;
	int64_t delay_ms = 0;
	int index;

	if (!is_dead && strcmp(argv[1], "alive") != 0 &&
	    vrms_duration_parse(argv[1], &delay_ms, NULL) < 0) {
		vrms_error_set(error, -EINVAL, "\"%s\" is neither dead nor alive nor a time",
			       argv[1]);
		return VRMS_LAB_EXIT_USAGE;
	}
	int rc = vrms_lab_open_node(call, &lab, &index, error);
	rc = rc < 0 ? rc : vrms_lab_powerd_set_dead(lab, index, is_dead, error);
	return rc < 0 ? rc : vrms_lab_powerd_set_delay(lab, index, delay_ms, error);
}

const struct vrms_command *vrms_lab_san_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "unplug",
		.arguments = "HOST san|guests|power",
		.summary = "Pull a host's cable to the storage, the guests' network or the mains",
		.example = "vrms-lab unplug node2 guests",
		.details =
		    "\"san\" needs a lab with --san iscsi.  \"power\" switches the host off and\n"
		    "leaves its power controller dead.",
		.run = run_unplug,
	    },
	    {
		.name = "plug",
		.arguments = "HOST san|guests|power",
		.summary = "Put a pulled cable back",
		.example = "vrms-lab plug node2 guests",
		.run = run_plug,
	    },
	    {
		.name = "slow",
		.arguments = "HOST san KBIT|off",
		.summary = "Limit the rate from the storage to a host",
		.example = "vrms-lab slow node2 san 32",
		.details = "At 32 kbit/s, reading one block takes about 150 ms.",
		.run = run_slow,
	    },
	    {
		.name = "storage",
		.arguments = "hang|fail|well [HOST...]",
		.summary =
		    "Let the shared directory hang or give errors, for some hosts or for all",
		.example = "vrms-lab storage hang node2",
		.details =
		    "It needs a lab with --san fuse.  The fault outlasts a reboot of the host.",
		.run = run_storage,
	    },
	    {
		.name = "bmc",
		.arguments = "HOST dead|alive|TIME",
		.summary = "Make a host's power controller dead, alive or slow",
		.example = "vrms-lab bmc node2 dead",
		.details = "A dead controller does not answer.  A slow one cuts the power after "
			   "TIME, even\nif the host that asked has died in the meantime.",
		.run = run_bmc,
	    },
	    {NULL},
	};

	return rows;
}
