/* requests.h - what `vrms vm` has a host do: a request in JSON, an answer in JSON.
 *
 * It runs in a process of its own, `vrms answer vm`, which can be given up: libvirt has no
 * time-outs. A request has "verb" and may have "uri" (which libvirt) and "name" (which domain); the
 * table in verbs.c has the rest.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_REQUESTS_H
#define VRMS_CLI_DOMAIN_REQUESTS_H

#include <libvirt/libvirt.h>

#include "cli/base/gather.h"
#include "cli/base/task.h"

struct vrms_request_call {
	const json_t *request;
	json_t *answer;
	virConnectPtr connection;
	virDomainPtr domain; /* NULL: libvirt has none of that name */
	struct vrms_error *error;
};

/* Never fails: what went wrong is the answer's "failure", so that it is not taken for silence. */
vrms_gather_answer_fn vrms_requests_answer;

/* Can this host run the domain in "xml"?  "planned": {path: true} of disks still to be made;
 * "afar": only libvirt is that host's, files and networks are not.
 * Answers "problems": [sentence], and "unshared": {path: identity} of its own disks on file systems
 * of one host; two hosts have the same identity only where they are one kernel with one file.
 * "lacks" has the last problem of each kind: disk, network, machine, cpu. */
int vrms_request_fit(struct vrms_request_call *call);

/* "type", "arch" and "machine" for a new domain; the request may say the "type". */
int vrms_request_model(struct vrms_request_call *call);

/* Takes a kept restore point of "name" with "note", into "repository" with "key_file"; answers the
 * "point" as vrms-backup prints it. */
int vrms_request_take(struct vrms_request_call *call);

#endif
