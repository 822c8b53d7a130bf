/* sharing.h - decides which host's backup.conf has the cluster's policy, and carries it over into
 * another host's file.
 *
 * The policy is the whole file, except for the settings that say how this host reaches the
 * repository, its key and libvirt.  Those never leave the host.  Each host remembers the version of
 * the policy that it has taken last, so a file that differs from that version was edited there.
 *
 * The module is pure.  backup/vm/policy_hosts.h asks the hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_POLICY_SHARING_H
#define VRMS_BACKUP_POLICY_SHARING_H

#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

/* Hashes the policy in a file's text, without comments and blanks.  An empty policy has the digest
 * 0.  Returns 0 or -ENOMEM. */
VRMS_MUST_CHECK int vrms_sharing_digest(const char *text, uint64_t *ret_digest,
					struct vrms_error *error);

/* Returns the text with the host's own settings as they are in `own`, or NULL without memory.  If
 * `own` is NULL, those settings lose their values instead.  The caller frees the result. */
char *vrms_sharing_merge(const char *text, const char *own);

struct vrms_sharing_version {
	int64_t number; /* 0 before the first one */
	uint64_t digest;
};

/* Returns a negative number, 0 or a positive one.  The digest orders two of the same number. */
int vrms_sharing_compare(struct vrms_sharing_version one, struct vrms_sharing_version other);

struct vrms_sharing_copy {
	struct vrms_sharing_version taken;
	uint64_t digest; /* of the file */
};

/* Chooses the version that all hosts should have, and returns the index of a copy whose file has
 * it.  An edit becomes a new version if it was made on the newest one and no host has another edit.
 * Otherwise the result is -EEXIST, and no file may be replaced. */
int vrms_sharing_choose(const struct vrms_sharing_copy *copies, size_t count,
			struct vrms_sharing_version *ret_version);

#endif
