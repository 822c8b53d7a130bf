/* backup_job.h - a backup that vrms-backup has under way, as others see it: it can be repeated,
 * what comes in its way cannot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_BACKUP_JOB_H
#define VRMS_HYPERVISOR_BACKUP_JOB_H

#include <libvirt/libvirt.h>

/* The name of the socket through which such a backup is read; no other tool's has it. */
#define VRMS_BACKUP_JOB_SOCKET "vrms.nbd"
/* Or this with the VM's name behind it, where AppArmor allows no other. */
#define VRMS_BACKUP_JOB_NAMED "vrms.tunnelmigrate.dest."

/* Ends the VM's backup if it is ours, and waits until what it had in libvirt is gone, which is in
 * the way of a migration.  Another tool's job is left alone. */
void vrms_backup_job_end(virDomainPtr domain);

#endif
