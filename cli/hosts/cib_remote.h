/* cib_remote.h - the changes to a CIB that only a remote host needs, in the manner of cib_hosts.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_HOSTS_CIB_REMOTE_H
#define VRMS_CLI_HOSTS_CIB_REMOTE_H

#include "cli/hosts/cib_hosts.h"

/* Adds the host's connection, which is stopped, and the properties that a fast recovery needs.
 * Then it does what vrms_cib_hosts_add() does.  An existing connection keeps its settings. */
vrms_host_editor vrms_cib_remote_add;

/* These let Pacemaker start the host's connection, and make it stop the connection. */
vrms_host_editor vrms_cib_remote_connect, vrms_cib_remote_disconnect;

#endif
