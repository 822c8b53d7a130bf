/* needs.h - lists the needs (cli/sickness/probes.h) of the VMs, without touching their disks.
 *
 * The needs of one VM are an object {name: {"vital": BOOLEAN, "file": PATH}}.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SICKNESS_NEEDS_H
#define VRMS_CLI_SICKNESS_NEEDS_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Returns a new object {resource: {"domain": NAME, "is_stopped": BOOLEAN, "starts_resources":
 * BOOLEAN, "needs": NEEDS}} with the VMs for which the node has to be ready.  A VM whose definition
 * cannot be read keeps its member of `before`, which may be NULL.  The call hangs if a definition
 * lies on storage that hangs. */
json_t *vrms_needs_of_vms(const struct vrms_cib *cib, int node, const json_t *before);

/* Returns a new object {domain: NEEDS} with all domains that run on this host.  It does not ask
 * libvirt, which may hang.  `vms` is a result of vrms_needs_of_vms(), or NULL. */
json_t *vrms_needs_of_guests(const json_t *vms);

#endif
