/* policy_hosts.h - keeps one policy in backup.conf on all hosts, by the rule in
 * backup/policy/sharing.h.  A host without that file takes no part.
 *
 * One host asks and the others answer.  The request "backup-policy" has one of these forms:
 *
 *   {}                                     -> {number, taken, digest, is_invalid, note}
 *   {wants_text: true}                     -> the same, and {text, mode}
 *   {take: {number, taken, text, mode}, from: HOST}
 *   {note}                                 Each host notes why the policies differ, or "".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_POLICY_HOSTS_H
#define VRMS_BACKUP_VM_POLICY_HOSTS_H

#include "cluster/reply.h"
#include "common/format.h"

/* Compares the hosts' policies.  With may_change, and if there is a quorum, it passes an edit on.
 *
 * ret_digest: that of this host's policy afterwards.
 * Returns 0 if all hosts that run have the same policy, or if this host has never shared one, knows
 * of no difference and runs no vrmsd.  Otherwise the error names the hosts. */
VRMS_MUST_CHECK int vrms_policy_hosts_share(bool may_change, uint64_t *ret_digest,
					    struct vrms_error *error);

/* Forgets which version this host has taken, because its backup.conf is gone or is a new one. */
void vrms_policy_hosts_forget(void);

/* Returns why the policies differed at the last comparison, or "". */
struct vrms_format vrms_policy_hosts_note(void);

vrms_gather_answer_fn vrms_policy_hosts_answer;

#endif
