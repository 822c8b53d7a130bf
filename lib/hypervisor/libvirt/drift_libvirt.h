/* drift_libvirt.h - applies the comparison of hypervisor/drift.h to a domain of this host's
 * libvirt.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_DRIFT_LIBVIRT_H
#define VRMS_HYPERVISOR_LIBVIRT_DRIFT_LIBVIRT_H

#include <libvirt/libvirt.h>

#include "hypervisor/drift.h"

/* Returns vrms_drift_report() for the domain of that name, or NULL if it does not run or cannot be
 * compared.
 *
 * config, defined: the path and the text of the definition.
 * marks:           also brings the domain's mark up to date, for which the connection must not be
 *                  read-only. */
json_t *vrms_drift_query(virConnectPtr connection, const char *name, const char *config,
			 const char *defined, bool marks);

#endif
