/* ipc_buffer.h - the size of the messages between Pacemaker's daemons, which limits the CIB.
 *
 * A daemon compresses a message that exceeds its buffer, and drops it if it is still too large
 * (pcmk__ipc_prepare_iov() in lib/common/ipc_server.c of Pacemaker 2.1.5 and 3.0.0).  A DC that
 * cannot get the CIB in one message schedules nothing.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_IPC_BUFFER_H
#define VRMS_PACEMAKER_IPC_BUFFER_H

#include <stdint.h>

#include "pacemaker/cib.h"

/* agents/vm/vrms-buffer.conf gives Pacemaker's units the same value.  A larger one is not free,
 * because a daemon fills three such buffers in /dev/shm for each connection
 * (qb_ipcs_shm_connect() in libqb). */
#define VRMS_IPC_BUFFER_SETTING "PCMK_ipc_buffer=1048576"
enum {
	VRMS_IPC_BUFFER_BYTES = 1048576,
	VRMS_IPC_BUFFER_DEFAULT_BYTES = 128 << 10, /* MAX_MSG_SIZE in lib/common/ipc_common.c */
};

/* Returns the size with which Pacemaker runs on this host, whatever its files say now.  Returns 0
 * if it does not run or the caller is not root. */
int64_t vrms_ipc_buffer_in_force(void);

/* Estimates the size of the compressed CIB once every host has probed every resource.  The CIB may
 * lack the probes that found nothing. */
int64_t vrms_ipc_buffer_needed(const struct vrms_cib *cib);

#endif
