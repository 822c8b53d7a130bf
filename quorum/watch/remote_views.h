/* remote_views.h - keeps, on a ring host, what each remote host has to know of the CIB.
 *
 * A remote host could follow the CIB through pacemaker_remote, but the controller that holds its
 * connection would then forward every change to every such host.  That controller also repeats a
 * send for ever when a dead host's socket is full (send_tls() in Pacemaker's lib/common/remote.c).
 * So each remote host waits at a ring host's relay (quorum/api/relay.h) for a change of its view:
 *
 *   {online:  whether Pacemaker is connected to the host,
 *    members: a hash that changes with the names and addresses of all hosts,
 *    storage: the text of vrms_host_policy_storage_input(), if there is one,
 *    vms:     [the VMs that have a history on the host]}
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_REMOTE_VIEWS_H
#define VRMS_QUORUM_WATCH_REMOTE_VIEWS_H

#include <jansson.h>

#include "quorum/watch/cib_vms.h"

/* What the files have.  The caller sets the two paths, and leaves the rest NULL. */
struct vrms_remote_views {
	const char *folder, *hosts_path;
	json_t *hosts, *by_name;
};

/* Returns the list of common/remote_hosts.h for a CIB. */
json_t *vrms_remote_views_list_hosts(const struct vrms_cib *cib);

/* Writes the list of hosts and the views that have changed.  Without quorum, or if `cib` is NULL,
 * the views are deleted and the list stays.  A CIB without remote hosts deletes both. */
void vrms_remote_views_write(struct vrms_remote_views *views, const struct vrms_cib *cib);

/* Reads an element of "vms".  Returns false if it is not valid. */
bool vrms_remote_views_read_vm(const json_t *element, struct vrms_cib_vm *ret_vm);

/* Replaces a file with this JSON.  Returns false if that fails. */
bool vrms_remote_views_store(const char *path, const json_t *content, mode_t mode);

#endif
