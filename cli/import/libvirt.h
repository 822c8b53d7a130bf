/* libvirt.h - imports a VM from a libvirt host outside the cluster.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_IMPORT_LIBVIRT_H
#define VRMS_CLI_IMPORT_LIBVIRT_H

#include "cli/import/job.h"

/* The source is "URI#VM".  The VM is moved, and runs here if it ran there. */
vrms_import_work vrms_import_libvirt_host;

/* The source is a domain's XML file, and the disks lie beside it. */
vrms_import_work vrms_import_libvirt_file;

#endif
