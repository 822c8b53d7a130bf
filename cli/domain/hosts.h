/* hosts.h - sends a request (requests.h) to a host and returns the answer.
 *
 * "vrms vm" works from any host, so it has to reach the libvirt and the files of the others.  These
 * functions supply cluster/gather_vm.h with the CIB and the options of a task.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_HOSTS_H
#define VRMS_CLI_DOMAIN_HOSTS_H

#include "cli/domain/lookup.h"
#include "cluster/gather_vm.h"

/* Returns the name that Pacemaker has for this host. */
const char *vrms_hosts_here(struct vrms_task *task);

/* Looks a node up and returns its name as the CIB spells it.  Returns -ENOENT otherwise, and the
 * message then suggests a similar name. */
VRMS_MUST_CHECK int vrms_hosts_find(struct vrms_task *task, const char *name,
				    const char **ret_name);

/* Returns a parameter of the VM's resource, or NULL if it is not set.  For a VM without a resource
 * it returns the value that a new resource would get. */
const char *vrms_hosts_param(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const char *name);

/* Returns whether the agent's stop writes the running domain into the VM's file. */
bool vrms_hosts_saves_definition(struct vrms_task *task, const struct vrms_managed_vm *vm);

/* Returns {name: value} of the parameters that say how libvirt is reached and how VMs migrate, as
 * far as all VMs of the cluster have the same value.  --connect and --param override them. */
json_t *vrms_hosts_common_params(struct vrms_task *task);

/* Returns the URI by which other hosts reach this host's libvirt.  With a NULL host it returns the
 * local URI, which is NULL for libvirt's default.  `vm` may be NULL. */
VRMS_MUST_CHECK int vrms_hosts_uri(struct vrms_task *task, const struct vrms_managed_vm *vm,
				   const char *host, const char **ret_uri);

/* Sends a request to a host, or with NULL to this one, and waits for as long as its "timeout_ms"
 * says.  The request's reference is taken over.  `vm` supplies "uri" and "name" where the request
 * lacks them.  `vm` and ret_answer may be NULL.
 *
 * Returns -EIO when the host reports a failure or does not answer. */
VRMS_MUST_CHECK int vrms_hosts_ask(struct vrms_task *task, const struct vrms_managed_vm *vm,
				   const char *host, json_t *request, json_t **ret_answer);

/* Sends the request "look", and parses the domain XML in the answer's member `key`: "live" for the
 * running domain, or "definition" for its next start. */
VRMS_MUST_CHECK int vrms_hosts_inspect(struct vrms_task *task, const struct vrms_managed_vm *vm,
				       const char *host, const char *key, json_t **ret_info,
				       struct vrms_xml_edit *definition);

/* Sends the request to all online hosts (vrms_gather_vm()).  The replies belong to the task. */
struct vrms_replies vrms_hosts_ask_all(struct vrms_task *task, const struct vrms_managed_vm *vm,
				       json_t *request);

/* Also returns the replies of hosts that run vrmsd but not Pacemaker, unless they have failed. */
struct vrms_replies vrms_hosts_ask_reachable(struct vrms_task *task, json_t *request);

/* Returns those hosts for a function of cluster/, until the CIB is read again.  `vm` may be NULL.
 */
struct vrms_vm_hosts vrms_hosts_reachable(struct vrms_task *task, const struct vrms_managed_vm *vm);

#define VRMS_REQUEST(verb) json_pack("{ss}", "verb", verb)

/* Sends a request that is named like a virsh command, such as "start", to the VM's host, and
 * updates vm->state.  With --dry-run it prints the virsh command instead. */
VRMS_MUST_CHECK int vrms_hosts_act(struct vrms_task *task, struct vrms_managed_vm *vm,
				   const char *verb);

/* Builds "virsh [-c URI] VERB --domain NAME" to be run on this host, and returns the number of
 * arguments.  The rest of the array is NULL, so the caller can append more. */
enum { VRMS_HOSTS_ARGS_MAX = 16 };
VRMS_MUST_CHECK int vrms_hosts_virsh(struct vrms_task *task, const struct vrms_managed_vm *vm,
				     const char *verb, const char *argv[VRMS_HOSTS_ARGS_MAX]);

/* Returns a new request "fit" (vrms_request_fit()).  `planned` may be NULL. */
json_t *vrms_hosts_fit_request(struct vrms_task *task, const struct vrms_managed_vm *vm,
			       const char *xml, json_t *planned);

/* Appends a formatted message to a JSON array. */
#define VRMS_PROBLEM(problems, ...) json_array_append_new(problems, vrms_json_message(__VA_ARGS__))

/* Appends the problems from a host's answer to "fit".  `home` is the answer of the host that is
 * known to have the right disks. */
void vrms_hosts_add_problems(const char *host, json_t *fit, json_t *home, json_t *problems);

/* Returns the state in a host's answer about a domain.  A host calls a guest that waits for other
 * VMs "paused", which older releases understand; here it becomes "waiting". */
const char *vrms_hosts_state(const json_t *answer);

#endif
