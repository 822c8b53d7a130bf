/* requests.h - carries out on one host what "vrms vm" requests from it.  Requests and answers are
 * JSON objects, and hosts.h sends them.
 *
 * The work is done in a process of its own, "vrms answer vm".  Calls of libvirt have no time-outs,
 * and a process that hangs can be abandoned.  A request has a "verb" from the table in requests.c.
 * It may have a "uri", which selects the libvirt, and the "name" of a domain.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_REQUESTS_H
#define VRMS_CLI_DOMAIN_REQUESTS_H

#include <libvirt/libvirt.h>

#include "cli/base/task.h"
#include "cluster/gather.h"
#include "hypervisor/inventory.h"

/* The time limit for a connection to another host's libvirt.  A login waits 5 s for each question
 * to a name server that is down (resolv.conf(5)), and still succeeds. */
enum { VRMS_LOGIN_MS = 20000 };

/* These words in the failure of a request to plug say that the domain has not got the device. */
#define VRMS_REQUEST_REFUSED "libvirt has refused it"

struct vrms_request_call {
	const json_t *request;
	json_t *answer;
	virConnectPtr connection;
	virDomainPtr domain; /* NULL if libvirt has no domain of that name */
	struct vrms_error *error;
};

/* Answers one request.  It also returns an answer when it fails (cluster/reply.h). */
vrms_gather_answer_fn vrms_requests_answer;

/* Checks whether this host can run the domain in "xml".  "planned" is {path: true} for the disks
 * that are yet to be created.  With "afar" the libvirt is another host's, so files and network
 * interfaces are not checked.
 *
 * In the answer, "problems" is an array of messages, and "lacks" has the last problem of each kind:
 * disk, network, device, machine, cpu and pages.  It also has "free_pages" while others use the
 * huge pages, which may pass and so is not among the problems.  If the request repeats the
 * "taken_pages" of an earlier answer, the pages of that domain count as used.
 *
 * "unshared" is {path: identity} for the VM's own disks
 * that lie on local file systems.  Two hosts report the same identity only if they share one kernel
 * and the file is the same.  "state" is {path: {"what", "identity"}} for UEFI variables and TPM
 * state that lie there, with the identity "vrmsd" if that copies them.  "machine" is the machine
 * type with its version.
 *
 * With "validate" libvirt parses the definition, and the answer has "valid" or the reason in
 * "invalid". */
int vrms_request_fit(struct vrms_request_call *call);

/* Returns a new string with such an identity, or NULL if the path is not on a local file system. */
json_t *vrms_request_local_identity(const char *path);

/* Answers with the objects "groups", "directories" and "networks", whose keys are what --to and
 * --net take.  The directories are those of the request's "directories" that exist here, the file
 * systems that hold them, and all shared file systems.  A local one has its identity as its value.
 */
int vrms_request_choices(struct vrms_request_call *call);

/* Answers with "addresses", which has an array of IP addresses for each running domain.  They come
 * from the guest agent, or else from the host's ARP table. */
int vrms_request_addresses(struct vrms_request_call *call);

/* Does to the running domain what the virsh command in "verb" does with "value", which is a
 * device's XML or a count.  It maps the volumes of a new disk first.  If the domain cannot take the
 * change while it runs, the request succeeds with the reason in "unable".  A host that knows these
 * verbs has "plugs" in its answer to "look". */
int vrms_request_plug(struct vrms_request_call *call);

/* Undefines a domain, and keeps its UEFI variables and its TPM's state.  Returns 0 or -1. */
int vrms_request_undefine(virDomainPtr domain);

/* Answers with the "type", "arch" and "machine" for a new domain.  The request may specify the
 * "type".  "cpu" is the <cpu> that host-model means here.  If the request has such texts in "cpus",
 * it is the one that they have in common.  Otherwise "machines" lists all machine types. */
int vrms_request_model(struct vrms_request_call *call);

/* Takes a restore point of the VM "name" with the "note", into the "repository" with the
 * "key_file".  With "keep" it is never pruned.  The answer's "point" is what vrms-backup prints. */
int vrms_request_take(struct vrms_request_call *call);

#endif
