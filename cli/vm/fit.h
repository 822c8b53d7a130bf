/* fit.h - checks a definition against the hosts on which its VM may run.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_FIT_H
#define VRMS_CLI_VM_FIT_H

#include "cli/domain/lookup.h"

/* Returns whether a constraint keeps the resource off the host. */
bool vrms_fit_is_banned(const struct vrms_task *task, const struct vrms_managed_vm *vm,
			const char *host);

/* Returns whether the VM that the command adds or edits may run on the host, also by --only. */
bool vrms_fit_may_run_on(struct vrms_task *task, const struct vrms_managed_vm *vm,
			 const char *host);

enum vrms_fit_step {
	VRMS_FIT_NEW,    /* libvirt also validates the definition. */
	VRMS_FIT_EDITED, /* So it does here, and --force does not overrule it. */
	VRMS_FIT_AGAIN,  /* The planned disks exist now, or only the hosts have changed. */
	VRMS_FIT_MOVED,  /* Only the place of a disk has changed. */
};

/* Asks each host on which the VM may run whether it can start this definition, and prints what is
 * missing.  `planned` is a plan of disks that do not exist yet (disks.h), or NULL.
 *
 * Returns -ENODEV when a host cannot.  With --force it sets --only to the other hosts instead,
 * unless that is set already, so that neither Pacemaker nor the plan counts on that host.  In the
 * definition of a resource it replaces a machine type such as "q35" by the newest version that all
 * hosts have. */
VRMS_MUST_CHECK int vrms_fit_check(struct vrms_task *task, const struct vrms_managed_vm *vm,
				   struct vrms_xml_edit *definition, json_t *planned,
				   enum vrms_fit_step step);

/* Returns -ENODEV if a running VM would lack a disk or a network at a new start on its host. */
VRMS_MUST_CHECK int vrms_fit_check_restart(struct vrms_task *task, struct vrms_managed_vm *vm);

/* Returns -EINVAL when the new definition breaks libvirt's schema and the old one did not, unless
 * --force is given.  libvirt's parser drops a misspelled element without a word.  `old` is NULL for
 * a new VM. */
VRMS_MUST_CHECK int vrms_fit_check_schema(struct vrms_task *task, const struct vrms_xml_edit *old,
					  const struct vrms_xml_edit *new);

#endif
