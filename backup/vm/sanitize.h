/* sanitize.h - removes dangerous settings from a saved domain XML or cluster configuration.
 *
 * libvirt and Pacemaker act as root on what they are given, and others may have written the restore
 * point.  A setting that would run a program or reach the host's own system is therefore left out
 * and reported, unless the VM has that setting on this host already.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_SANITIZE_H
#define VRMS_BACKUP_VM_SANITIZE_H

#include <stdbool.h>

#include "common/error.h"
#include "pacemaker/cib.h"

struct vrms_sanitizer {
	bool is_trusted; /* the administrator trusts the point, so nothing is left out */
	void (*note)(const char *text); /* prints a message for the administrator; may be NULL */
};

/* Formats a message, masks its control characters, and passes it to sanitizer->note. */
void vrms_sanitize_note(const struct vrms_sanitizer *sanitizer, const char *format, ...)
    VRMS_PRINTF(2, 3);

/* Whether a path, after symbolic links are resolved, lies in a system folder of the host such as
 * /etc, /usr or /boot.  Every relative path counts as one, because libvirt works in "/". */
bool vrms_sanitize_is_system_path(const char *path);

/* vrms_sanitize_definition() removes the dangerous elements from the domain XML `saved`, and
 * reports the other files of the host that the VM opens.
 *
 * `known` is the VM's present definition on this host, or NULL.  `placed` lists, up to a NULL, the
 * targets of the disks whose paths the restore has chosen itself.  The caller frees *ret_text.
 * Returns -EINVAL when `saved` is no domain.
 */
struct vrms_sanitize_domain {
	const char *saved, *known;
	const char *const *placed;
};
VRMS_MUST_CHECK int vrms_sanitize_definition(const struct vrms_sanitizer *sanitizer,
					     const struct vrms_sanitize_domain *domain,
					     char **ret_text, struct vrms_error *error);

/* Removes the dangerous parameters from a <vrms-cluster-config>.  It also reports the constraints
 * that have to wait for other resources, and those that name hosts which the cluster does not have.
 *
 * The caller frees *ret_text.  Returns -EINVAL when the text is no XML, or -EPERM for a VM in a
 * clone or bundle.
 */
VRMS_MUST_CHECK int vrms_sanitize_cluster_config(const struct vrms_sanitizer *sanitizer,
						 const struct vrms_cib *cib, const char *saved,
						 char **ret_text, struct vrms_error *error);

#endif
