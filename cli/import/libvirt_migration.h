/* libvirt_migration.h - migrates a domain with its disks from a host that is not trusted.
 *
 * virDomainMigrate3() hands the XML with which the source answers to the destination's libvirtd, so
 * the source would decide which files root opens here.  This module makes the same five calls of
 * libvirt's migration protocol, and gives the destination the caller's XML instead.  It also leaves
 * the last call to the caller.
 *
 * Source: virDomainMigrateVersion3Full() in libvirt's libvirt-domain.c.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_IMPORT_LIBVIRT_MIGRATION_H
#define VRMS_CLI_IMPORT_LIBVIRT_MIGRATION_H

#include <libvirt/libvirt.h>

#include "cli/base/task.h"

struct vrms_import_migration {
	virDomainPtr source;
	virConnectPtr destination;
	const char *source_uri;
	/* The domain on this host, still under its old name, and the name that it gets.  The source
	 * checks by the XML that the guest will see the same machine. */
	const char *xml, *name;
	/* The rest is private. */
	virTypedParameterPtr params;
	int param_count, param_max;
	char *cookie;
	int cookie_bytes;
};

/* Connects, such that the calls fail when the other side has been silent for a minute. */
VRMS_MUST_CHECK int vrms_import_connect(struct vrms_task *task, const char *uri,
					virConnectPtr *ret_connection);

/* Sets the task's error to `what` and libvirt's last message, and returns -EIO. */
int vrms_import_libvirt_error(struct vrms_task *task, const char *what);

/* Returns the newest version of the PC that the QEMUs of both hosts have, or NULL. */
const char *vrms_import_common_machine(struct vrms_task *task, virConnectPtr here,
				       virConnectPtr old);

/* Copies the disks and the memory.  After a success the domain is paused on both hosts.  A signal
 * or --timeout cancels the migration.  *has_begun becomes true when the source accepts it. */
VRMS_MUST_CHECK int vrms_import_migrate(struct vrms_task *task,
					struct vrms_import_migration *migration, bool *has_begun);

/* Tells the source to end its QEMU, or to resume it.  The answer may get lost, so the caller has to
 * ask the source what has become of the domain. */
void vrms_import_migration_confirm(struct vrms_import_migration *migration, bool is_cancelled);

void vrms_import_migration_done(struct vrms_import_migration *migration);

#endif
