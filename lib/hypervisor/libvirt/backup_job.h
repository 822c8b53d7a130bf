/* backup_job.h - recognizes and aborts a backup job that vrms-backup has started in libvirt.
 *
 * Such a job blocks other work on the VM, for example a migration.  The backup gives way, because
 * it can be repeated later.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_BACKUP_JOB_H
#define VRMS_HYPERVISOR_LIBVIRT_BACKUP_JOB_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

/* vrms-backup reads a backup through a socket of this name, which no other tool uses. */
#define VRMS_BACKUP_JOB_SOCKET "vrms.nbd"
/* Where AppArmor forbids that name, the socket has this prefix followed by the VM's name. */
#define VRMS_BACKUP_JOB_NAMED "vrms.tunnelmigrate.dest."

/* This is the error of a migration that gives way to a backup instead. */
#define VRMS_BACKUP_JOB_SPARED "not begun, because a backup is running"

/* Returns whether the VM has a backup job that vrms-backup has started. */
bool vrms_backup_job_is_ours(virDomainPtr domain);

/* Aborts the VM's backup job if vrms-backup has started it.  It then waits until the job and its
 * checkpoints are gone from libvirt, because they would block a migration.  The job of another tool
 * is left alone. */
void vrms_backup_job_end(virDomainPtr domain);

#endif
