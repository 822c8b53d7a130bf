/* What a libvirtd may answer.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "hypervisor/libvirt_rpc.h"
#include "tests/fuzz/one_file.h"

/* The client refuses answers that come at once.  So the bytes are pieces, each behind its length in
 * two bytes, and one read gets one piece. */
static void send_pieces(int fd, const uint8_t *data, size_t size)
{
	for (size_t at = 0; at + 2 < size;) {
		size_t length = (size_t)data[at] << 8 | data[at + 1];

		at += 2;
		length = length < size - at ? length : size - at;
		if (length == 0 || send(fd, data + at, length, MSG_NOSIGNAL) < 0) {
			return;
		}
		at += length;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct vrms_libvirt_question question = {
	    "qemu:///system", "vm", "77000000-0000-4000-9000-0000000000a1"};
	const struct vrms_clock *clock = vrms_clock_system();
	struct vrms_libvirt_answer answer;
	struct vrms_error error = {0};
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, pair) < 0) {
		abort();
	}
	send_pieces(pair[1], data, size);
	shutdown(pair[1], SHUT_WR); /* what it asks can still be sent */
	(void)!vrms_libvirt_ask(pair[0], &question, clock, vrms_clock_now_ms(clock) + 1000, &answer,
				&error);
	close(pair[0]);
	close(pair[1]);
	return 0;
}
