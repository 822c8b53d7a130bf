/* sanitize.h - what of a saved definition or cluster configuration may get into libvirt and
 * Pacemaker.
 *
 * Both run as root what they are told, and others may have written the point.  What would run a
 * program or reach the host's own system is left out and named, unless the VM has it here already.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_SANITIZE_H
#define VRMS_BACKUP_VM_SANITIZE_H

#include <stdbool.h>

#include "common/error.h"
#include "pacemaker/cib.h"

struct vrms_sanitizer {
	bool is_trusted;                /* the admin vouches for the point: nothing is left out */
	void (*note)(const char *text); /* a sentence for the admin */
};

/* Hands vet->note a sentence without control characters. */
void vrms_sanitize_note(const struct vrms_sanitizer *sanitizer, const char *format, ...)
    VRMS_PRINTF(2, 3);

/* Whether a path, or what its links lead to, lies in a folder of the host's own system: /etc, /usr,
 * /boot and their like.  So does every relative path: libvirt's folder is "/". */
bool vrms_sanitize_is_system_path(const char *path);

/* A domain's XML without what may not get in; other files of the host that it opens are named.
 *
 * known: the definition that the VM has here now; NULL: none.
 * placed: targets of the disks that the restore places itself, NULL-terminated.
 * The caller frees *ret_text.  Returns -EINVAL when `saved` is no domain. */
struct vrms_sanitize_domain {
	const char *saved, *known;
	const char *const *placed;
};
VRMS_MUST_CHECK int vrms_sanitize_definition(const struct vrms_sanitizer *sanitizer,
					     const struct vrms_sanitize_domain *domain,
					     char **ret_text, struct vrms_error *error);

/* A <vrms-cluster-config> without the parameters that may not get in.  Constraints that must wait
 * for other resources are named, and so are those about hosts that the cluster does not have.
 *
 * The caller frees *ret_text.  Returns -EINVAL (no XML), or -EPERM for a VM in a clone or bundle.
 */
VRMS_MUST_CHECK int vrms_sanitize_cluster_config(const struct vrms_sanitizer *sanitizer,
						 const struct vrms_cib *cib, const char *saved,
						 char **ret_text, struct vrms_error *error);

#endif
