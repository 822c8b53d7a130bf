/* backup_job.h - recognizes and aborts a backup job that vrms-backup has started in libvirt.
 *
 * Such a job blocks other work on the VM, for example a migration.  The backup gives way, because
 * it can be repeated later.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_BACKUP_JOB_H
#define VRMS_HYPERVISOR_BACKUP_JOB_H

#include <libvirt/libvirt.h>

/* vrms-backup reads a backup through a socket of this name, which no other tool uses. */
#define VRMS_BACKUP_JOB_SOCKET "vrms.nbd"
/* Where AppArmor forbids that name, the socket has this prefix followed by the VM's name. */
#define VRMS_BACKUP_JOB_NAMED "vrms.tunnelmigrate.dest."

/* Aborts the VM's backup job if vrms-backup has started it.  It then waits until the job and its
 * checkpoints are gone from libvirt, because they would block a migration.  The job of another tool
 * is left alone. */
void vrms_backup_job_end(virDomainPtr domain);

#endif
