/* kernel.h - sends reservation commands and reads to a LUN that the kernel holds, by SG_IO over
 * each of its paths.
 *
 * The multipath device itself is never used, because it would pick one path or queue the command. A
 * path that the kernel knows to be down is skipped.  A command on a path that has just died is
 * given up after the time-out, and may still reach the target if the path returns.  Only REGISTER
 * AND IGNORE EXISTING KEY is waited for as long as the kernel takes.  The caller needs
 * CAP_SYS_RAWIO.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_KERNEL_H
#define VRMS_SAN_KERNEL_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/error.h"
#include "san/iscsi.h"
#include "san/paths.h"

enum { VRMS_KERNEL_PATHS_MAX = 32 };

/* The caller zeroes it and sets timeout_ms.  It holds no open descriptors. */
struct vrms_kernel_lun {
	int64_t timeout_ms; /* of each command */
	unsigned count;
	struct vrms_kernel_path {
		char name[32]; /* "sdb" */
		dev_t device;
		bool is_lost;
	} paths[VRMS_KERNEL_PATHS_MAX];
	char id[VRMS_ISCSI_ID_BYTES]; /* the kernel's wwid, with "_" for blanks */
};

/* Adds a SCSI disk, or the current paths of a multipath device.
 * Errors: -ENODEV when the device is missing, -EINVAL when it is of another kind, -ESTALE when the
 * paths lead to different LUNs. */
VRMS_MUST_CHECK int vrms_kernel_add(struct vrms_kernel_lun *lun, const char *device,
				    struct vrms_error *error);

/* Reads the keys and the reservation over the first path that answers. */
enum vrms_pr_answer vrms_kernel_read_keys(struct vrms_kernel_lun *lun,
					  struct vrms_pr_view *ret_view, struct vrms_error *error);
enum vrms_pr_answer vrms_kernel_send(struct vrms_kernel_lun *lun, unsigned path,
				     const struct vrms_paths_command *command,
				     struct vrms_error *error);

/* Reads the first block over that path; the bytes are not kept. */
enum vrms_pr_answer vrms_kernel_read(struct vrms_kernel_lun *lun, unsigned path,
				     struct vrms_error *error);

/* Returns the name of a logical volume that is mapped onto the device, or NULL when there is none.
 * The caller frees it. */
char *vrms_kernel_find_volume(const char *device);

#endif
