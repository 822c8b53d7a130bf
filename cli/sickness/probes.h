/* probes.h - checks whether this host has a need (quorum/core/need.h).
 *
 * A need has the same name on all hosts, which messages also use, such as "directory /srv/disk".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SICKNESS_PROBES_H
#define VRMS_CLI_SICKNESS_PROBES_H

#include <jansson.h>

#include "quorum/core/need.h"

#define VRMS_PROBE_DIRECTORY "directory "
#define VRMS_PROBE_DEVICE    "device "
#define VRMS_PROBE_INTERFACE "interface "
#define VRMS_PROBE_NETWORK   "network "
#define VRMS_PROBE_LIBVIRT   "libvirt"
/* The agent starts this network, so it need not be active. */
#define VRMS_PROBE_DEFINED_NETWORK "defined network "

/* A name of a later release has the kind VRMS_NEED_LIBVIRT, for which no guest is moved. */
enum vrms_need_kind vrms_probe_kind(const char *name);

struct vrms_probe_result {
	enum vrms_need_state state; /* FAILED, MISSING or WORKS */
	/* For a bridge, one of the two is true.  The ports of guests do not count. */
	bool has_port, lacks_port;
};

/* Probes a need once, and hangs for as long as the storage does.  `files` is an array
 * of paths, and a directory is missing if it has none of them.  With `reads`, it has also failed if
 * none of them can be read. */
struct vrms_probe_result vrms_probe_run(const char *name, const json_t *files, bool reads);

#endif
