/* The commands about storage and controllers: unplug, plug, slow, bmc.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <string.h>

#include "common/parse.h"
#include "lab/node/command_rows.h"
#include "lab/node/network.h"
#include "lab/node/powerd.h"

static int set_cable(const struct vrms_call *call, bool is_plugged, struct vrms_error *error)
{
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	char **argv = call->argv;
	int index;
	bool is_san = strcmp(argv[1], "san") == 0;

	if (!is_san && strcmp(argv[1], "guests") != 0) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not \"san\" or \"guests\"",
				      argv[1]);
	}
	int rc = vrms_lab_open_node(call, &lab, &index, error);

	if (rc == 0) {
		rc = is_san ? vrms_lab_network_san_set(lab, index, is_plugged, error)
			    : vrms_lab_network_guests_set(lab, index, is_plugged, error);
	}
	return rc;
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
		.arguments = "NODE san|guests",
		.summary = "Pull a node's cable to the storage or to the guests' network",
		.details = "san: of a lab with --san iscsi.  The node and its cluster links go on.",
		.run = run_unplug,
	    },
	    {
		.name = "plug",
		.arguments = "NODE san|guests",
		.summary = "Put that cable back",
		.run = run_plug,
	    },
	    {
		.name = "slow",
		.arguments = "NODE san KBIT|off",
		.summary = "Let a node have so many kbit/s from the storage",
		.details = "A read of a block takes long then: 32 kbit/s are about 150 ms.",
		.run = run_slow,
	    },
	    {
		.name = "bmc",
		.arguments = "NODE dead|alive|TIME",
		.summary = "Let a node's power controller die, or take so long to switch off",
		.details =
		    "A dead one gives no answer.  A slow one carries an order out even when\n"
		    "its sender has died meanwhile, as real ones do.",
		.run = run_bmc,
	    },
	    {NULL},
	};

	return rows;
}
