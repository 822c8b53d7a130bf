/* remote_hosts.h - tells whether this host runs under pacemaker_remote, and which hosts a cluster
 * with such hosts has.
 *
 * A remote host has no Corosync that it could ask.  Its own name stands in vrmsd.conf, and vm-watch
 * keeps the list of hosts in a file, on ring hosts too (quorum/watch/remote_views.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_REMOTE_HOSTS_H
#define VRMS_COMMON_REMOTE_HOSTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define VRMS_REMOTED_COMM "pacemaker-remot" /* The kernel keeps 15 characters of a name. */

/* Returns the pid of pacemaker-remoted, which also runs under its old name, or 0. */
pid_t vrms_remote_find_remoted(void);

/* Root's key for the requests between hosts (quorum/api/relay.h), which "vrms node add --remote"
 * makes.  A cluster without it may have remote nodes of its own, but they take no part in VRMS. */
#define VRMS_REMOTE_RELAY_KEY_PATH VRMS_CONFDIR "/relay.key"

bool vrms_remote_has_relay_key(void);

/* The file exists only in a cluster that has remote hosts. */
#define VRMS_REMOTE_HOSTS_PATH "/run/vrms/hosts.json"

/* A remote host also keeps the list here, so that at its next boot it can reach the ring and
 * compare the definitions of VMs before Pacemaker connects to it. */
#define VRMS_REMOTE_STORED_HOSTS_PATH VRMS_STATEDIR "/hosts.json"

/* vrmsd writes its two settings here, because it may have been started with another file. */
#define VRMS_REMOTE_IDENTITY_PATH "/run/vrms/remote.conf"

/* These return the settings remote_name and cluster_name of vrmsd.conf, or NULL on a ring host.
 * The first call of either reads the file, and must not run beside another one. */
const char *vrms_remote_own_name(void);
const char *vrms_remote_cluster_name(void);

static inline bool vrms_remote_is_this_host(void)
{
	return vrms_remote_own_name() != NULL;
}

/* Returns the number that stands for a remote host where a ring host has its node id.  It is the
 * FNV-1a hash of the name in lower case, with the top bit set.  Reservation keys contain it, so it
 * must never change. */
uint32_t vrms_remote_id(const char *name);

/* Returns a new array [{name, address, remote: BOOL, online: BOOL}] of the ring hosts and the
 * remote hosts, or NULL if none are known or this host has no relay key.  On a remote host, the
 * ring host that has answered last comes first. */
json_t *vrms_remote_hosts(void);

/* Returns the element of such an array that has this name in any case, or NULL. */
json_t *vrms_remote_find(const json_t *hosts, const char *name);

#endif
