/* cib_site.h - the standby with which "vrms site off" stops all resources where they are.
 *
 * Each host gets "standby" in a set of transient attributes of its own.  Transient attributes end
 * with the host's Pacemaker, so nobody has to lift this standby after a power cut, and it does not
 * touch a standby that an admin or an agent has set.  The sets of all hosts are written to the CIB
 * in one change, and not through pacemaker-attrd, which takes one host at a time: Pacemaker would
 * migrate VMs to the hosts that come last.  The scheduler reads every set of a <node_state>
 * (unpack_transient_attributes() in lib/pengine/unpack.c).
 *
 * A host that is lost gets "maintenance" instead.  Pacemaker still tries to fence it, but no longer
 * plans to stop its VMs, for which the VMs before them in the start order would wait as long as the
 * fence fails (native_add_running() in lib/pengine/native.c).  A fence erases the attribute.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_SITE_H
#define VRMS_PACEMAKER_CIB_SITE_H

#include "pacemaker/cib.h"

#define VRMS_CIB_SITE_PREFIX "vrms-site-off-"
#define VRMS_CIB_SITE_XPATH                             \
	"/cib/status/node_state/transient_attributes/*" \
	"[starts-with(@id,'" VRMS_CIB_SITE_PREFIX "')]"

bool vrms_cib_site_has_standby(const struct vrms_cib *cib, int node);

/* Returns whether there are online hosts, and all of them have this standby. */
bool vrms_cib_site_is_going_off(const struct vrms_cib *cib);

/* Returns whether, beyond that, every lost host has its maintenance. */
bool vrms_cib_site_is_written(const struct vrms_cib *cib);

/* Returns an online host with a transient "standby" that is false, which may override the one of
 * this module, or VRMS_CIB_NONE. */
int vrms_cib_site_find_override(const struct vrms_cib *cib);

/* Returns the <status> with which "cibadmin --modify" sets these attributes of all hosts, or
 * NULL for lack of memory.  The caller frees it.  With `holds` all hosts get the maintenance, in
 * which the guests can take their time to shut down, and which the standby replaces later. */
char *vrms_cib_site_standby_xml(const struct vrms_cib *cib, bool holds);

/* Returns whether Pacemaker will not stop the resource on the node because it is unmanaged.  A hold
 * (cib_hold.h) ends by itself, so it only delays the stop. */
bool vrms_cib_site_is_left_running(const struct vrms_cib *cib, int resource, int node);

/* Returns an online host on which Pacemaker still has to stop the resource, or VRMS_CIB_NONE.  It
 * does not repeat a stop that has failed. */
int vrms_cib_site_pending_host(const struct vrms_cib *cib, int resource);

/* Returns the number of online ring hosts if all resources have stopped and a lost host has not
 * been fenced yet, and otherwise 0. */
int vrms_cib_site_held_by_fence(const struct vrms_cib *cib);

/* Returns how long the running VMs need to stop in reverse start order if each of them uses up its
 * stop time-out, or -ENOMEM.
 *
 * cores: of each host.  Pacemaker runs two actions for each core at a time, unless
 *        node-action-limit is set (throttle_update_job_max() in controld_throttle.c).
 */
int64_t vrms_cib_site_stop_ms(const struct vrms_cib *cib, int cores);

#endif
