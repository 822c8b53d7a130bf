/* hosts.h - brings a request of verbs.h to a host.
 *
 * This host answers by a child, another through vrmsd (cli/base/gather.h).  Where no vrmsd answers
 * for a host, a child asks its libvirt by the URI of migrations.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_HOSTS_H
#define VRMS_CLI_DOMAIN_HOSTS_H

#include "cli/domain/lookup.h"

/* This host, as Pacemaker calls it. */
const char *vrms_hosts_here(struct vrms_task *task);

/* A node as the CIB spells it.  -ENOENT names a near one. */
VRMS_MUST_CHECK int vrms_hosts_find(struct vrms_task *task, const char *name,
				    const char **ret_name);

/* A parameter of the machine's resource, or of the one that it would get; NULL: not set. */
const char *vrms_hosts_param(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const char *name);

/* {name: value} of the parameters that say how libvirt is reached and how VMs migrate, where all
 * VMs of the cluster have the same; those of --param over them. */
json_t *vrms_hosts_common_params(struct vrms_task *task);

/* The URI of a host's libvirt as seen from another; host NULL: from itself, and then it may be
 * NULL, libvirt's default.  machine: or NULL. */
VRMS_MUST_CHECK int vrms_hosts_uri(struct vrms_task *task, const struct vrms_managed_vm *vm,
				   const char *host, const char **ret_uri);

/* machine: gives "uri" and "name" where the request has none; may be NULL.
 * host:    NULL: this one.
 * request: is taken over; its "timeout_ms" counts.  ret_answer: may be NULL.
 * -EIO: the host's failure or silence. */
VRMS_MUST_CHECK int vrms_hosts_ask(struct vrms_task *task, const struct vrms_managed_vm *vm,
				   const char *host, json_t *request, json_t **ret_answer);

VRMS_MUST_CHECK int vrms_hosts_inspect(struct vrms_task *task, const struct vrms_managed_vm *vm,
				       const char *host, const char *key, json_t **ret_info,
				       struct vrms_xml_edit *definition);

/* {host: answer} of all hosts that are online; a "failure" in it says why there is none. */
json_t *vrms_hosts_ask_all(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   json_t *request);

#define VRMS_REQUEST(verb) json_pack("{ss}", "verb", verb)

/* A verb of virsh's on the machine's host; its state is noted.  --dry-run prints the virsh line. */
VRMS_MUST_CHECK int vrms_hosts_act(struct vrms_task *task, struct vrms_managed_vm *vm,
				   const char *verb);

/* "virsh [-c URI] VERB --domain NAME", to be run on this host, with room for more and a NULL.
 * Returns how many words that are. */
enum { VRMS_HOSTS_ARGS_MAX = 16 };
VRMS_MUST_CHECK int vrms_hosts_virsh(struct vrms_task *task, const struct vrms_managed_vm *vm,
				     const char *verb, const char *argv[VRMS_HOSTS_ARGS_MAX]);

/* A new request "fit"; planned: or NULL. */
json_t *vrms_hosts_fit_request(struct vrms_task *task, const struct vrms_managed_vm *vm,
			       const char *xml, json_t *planned);

#define VRMS_PROBLEM(problems, ...) json_array_append_new(problems, vrms_json_message(__VA_ARGS__))

/* Appends to `problems` what an answer to "fit" has against the host; home: the answer of the host
 * that has the right disks. */
void vrms_hosts_add_problems(const char *host, json_t *fit, json_t *home, json_t *problems);

#endif
