/* vm_socket.h - the line between vrmsd and its helper vm-watch: a socket of whole words.
 *
 * Both ends are of the same build; a word of another size ends the conversation.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_VM_SOCKET_H
#define VRMS_QUORUM_API_VM_SOCKET_H

#include <sys/types.h>

#include "common/child.h"
#include "quorum/api/vm_message.h"

/* Starts the program at the other end of a new line.
 *
 * uri: its only argument, the hypervisor.
 * Returns 0 with its pid and this end of the line (non-blocking), or -errno.
 */
VRMS_MUST_CHECK int vrms_vm_socket_start(const char *program, const char *uri, pid_t *ret_pid,
					 int *ret_fd, struct vrms_error *error);

/* The other end, in the program. */
enum { VRMS_VM_SOCKET_FD = VRMS_CHILD_KEPT_FD };

/* Sends a word from any thread, and a copy of its pidfd with it.  -EAGAIN: a non-blocking line is
 * full; -EPIPE: the other end is gone. */
int vrms_vm_socket_send(int fd, const struct vrms_vm_message *word);

/* Takes a word; its pidfd, if it has one, is the caller's.  -EAGAIN: there is none now; -EPIPE: the
 * other end is gone; -EBADMSG: the message has another size (vm-watch of another build). */
VRMS_MUST_CHECK int vrms_vm_socket_receive(int fd, struct vrms_vm_message *ret_word);

#endif
