/* socket_fd.h - sends and receives a message with a descriptor over a local socket (unix(7)).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_SOCKET_FD_H
#define VRMS_COMMON_SOCKET_FD_H

#include <stddef.h>

/* Sends the message, and with it `fd` unless that is negative.  Returns 0 or a negative errno. */
int vrms_socket_send_fd(int socket_fd, const void *data, size_t bytes, int fd);

/* Receives a message of exactly that size.  *ret_fd becomes its descriptor, or -1 if it has none.
 * Returns 0, -EPIPE if the peer has gone, -EBADMSG for another size, or another negative errno. */
int vrms_socket_receive_fd(int socket_fd, void *data, size_t bytes, int *ret_fd);

#endif
