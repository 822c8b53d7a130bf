/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/guest_nets.h"

#include <errno.h>
#include <limits.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/thread.h"

#define BETWEEN ", \t"

enum { PEERS_MAX = 16, ROUND_MS = 500, MISSES = 3, STACK_BYTES = 256 * 1024 };

struct peer {
	struct sockaddr_storage address;
	int miss_count;
};

struct vrms_guest_nets {
	char *names;
	struct peer peers[PEERS_MAX];
	int peer_count;
	atomic_uint broken_count;
	atomic_bool is_ending;
};

/* ---- carriers (source: Linux, Documentation/ABI/testing/sysfs-class-net) */

static bool has_carrier(const char *folder, const char *name)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(4096, "%s/%s/carrier", folder, name);

	return text != NULL && text[0] == '1';
}

/* The interface that has the name of such a bridge is only the host's own port, and the bridge
 * works while it is down.  internal_dev_getinfo() in Linux gives the name of its driver. */
static bool is_open_vswitch(const char *name)
{
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};
	struct ifreq request = {.ifr_data = (void *)&info};

	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	return ioctl(fd, SIOCETHTOOL, &request) == 0 && strcmp(info.driver, "openvswitch") == 0;
}

/* The bridge's own carrier does not show an uplink, because any guest's tap keeps it up. */
struct vrms_guest_net vrms_guest_nets_read(const char *folder, const char *name)
{
	char path[PATH_MAX];
	glob_t ports VRMS_CLEANUP(globfree) = vrms_glob(0, "%s/%s/brif/*", folder, name);
	/* An interface that is down refuses this read (carrier_show() in Linux). */
	char *carrier VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(4096, "%s/%s/carrier", folder, name);
	struct vrms_guest_net net = {0};

	snprintf(path, sizeof(path), "%s/%s/brif", folder, name);
	net.is_bridge = access(path, F_OK) == 0;
	for (size_t i = 0; i < ports.gl_pathc; i++) {
		const char *port = strrchr(ports.gl_pathv[i], '/') + 1;

		snprintf(path, sizeof(path), "%s/%s/tun_flags", folder, port);
		if (access(path, F_OK) < 0) {
			net.has_port = true;
			net.has_uplink = net.has_uplink || has_carrier(folder, port);
		}
	}
	if (carrier == NULL) {
		net.is_up = is_open_vswitch(name);
	} else {
		net.is_up = net.is_bridge ? net.has_uplink || !net.has_port : carrier[0] == '1';
	}
	return net;
}

static bool lacks_uplink(const char *folder, const char *name)
{
	struct vrms_guest_net net = vrms_guest_nets_read(folder, name);

	return net.has_port && !net.has_uplink;
}

static uint32_t count_down_bridges(const char *folder)
{
	glob_t all VRMS_CLEANUP(globfree) = vrms_glob(0, "%s/*", folder);
	uint32_t count = 0;

	for (size_t i = 0; i < all.gl_pathc; i++) {
		count += lacks_uplink(folder, strrchr(all.gl_pathv[i], '/') + 1);
	}
	return count;
}

uint32_t vrms_guest_nets_count_down(const char *folder, const char *names)
{
	if (names == NULL) {
		return count_down_bridges(folder);
	}
	char *copy VRMS_CLEANUP(vrms_freep) = strdup(names);
	uint32_t count = 0;

	for (char *rest = copy; rest != NULL;) {
		const char *name = strsep(&rest, BETWEEN);

		count +=
		    name[0] != '\0' && (!has_carrier(folder, name) || lacks_uplink(folder, name));
	}
	return count;
}

/* ---- addresses (source: RFC 792, RFC 4443, raw(7)) */

static int read_peers(const char *addresses, struct vrms_guest_nets *nets, struct vrms_error *error)
{
	char *copy VRMS_CLEANUP(vrms_freep) = addresses == NULL ? NULL : strdup(addresses);

	for (char *rest = copy; rest != NULL;) {
		const char *text = strsep(&rest, BETWEEN);
		struct addrinfo hints = {.ai_flags = AI_NUMERICHOST}, *found;

		if (text[0] == '\0') {
			continue;
		}
		if (nets->peer_count == PEERS_MAX) {
			return vrms_error_set(error, -E2BIG, "more than %d addresses", PEERS_MAX);
		}
		if (getaddrinfo(text, NULL, &hints, &found) != 0) {
			return vrms_error_set(error, -EINVAL, "\"%.64s\" is no IP address", text);
		}
		memcpy(&nets->peers[nets->peer_count++].address, found->ai_addr, found->ai_addrlen);
		freeaddrinfo(found);
	}
	return 0;
}

int vrms_guest_nets_check(const char *addresses, struct vrms_error *error)
{
	struct vrms_guest_nets nets = {0};

	return read_peers(addresses, &nets, error);
}

/* Sends an echo request.  Returns a socket that receives only from this peer, or -1. */
static int ping(const struct peer *peer)
{
	/* The bytes are type, code and checksum.  The kernel computes the checksum for ICMPv6. */
	static const uint8_t echo4[8] = {ICMP_ECHO, 0, 0xf7, 0xff}, echo6[8] = {ICMP6_ECHO_REQUEST};
	bool is_v4 = peer->address.ss_family == AF_INET;
	int fd = socket(peer->address.ss_family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
			is_v4 ? (int)IPPROTO_ICMP : (int)IPPROTO_ICMPV6);

	if (fd >= 0 &&
	    (connect(fd, (const struct sockaddr *)&peer->address, sizeof(peer->address)) < 0 ||
	     send(fd, is_v4 ? echo4 : echo6, sizeof(echo4), 0) < 0)) {
		vrms_closep(&fd);
	}
	return fd;
}

/* Pings all peers once and counts the silent ones.  Any packet from a peer shows that it is
 * reachable. */
static uint32_t count_silent(struct vrms_guest_nets *nets)
{
	int fds[PEERS_MAX] = {0};
	uint32_t count = 0;

	for (int i = 0; i < nets->peer_count; i++) {
		fds[i] = ping(&nets->peers[i]);
	}
	vrms_sleep_ms(ROUND_MS);
	for (int i = 0; i < nets->peer_count; i++) {
		struct peer *peer = &nets->peers[i];
		char byte;

		if (fds[i] >= 0 && recv(fds[i], &byte, 1, 0) > 0) {
			peer->miss_count = 0;
		} else if (peer->miss_count < MISSES) {
			peer->miss_count++;
		}
		count += peer->miss_count == MISSES;
		vrms_closep(&fds[i]);
	}
	return count;
}

/* ---- the thread, which owns the memory */

static void destroy(struct vrms_guest_nets *nets)
{
	if (nets != NULL) {
		free(nets->names);
		free(nets);
	}
}
VRMS_DEFINE_CLEANUP(struct vrms_guest_nets *, destroy);

static void *run(void *context)
{
	struct vrms_guest_nets *nets = context;

	while (!nets->is_ending) {
		uint32_t silent_count = count_silent(nets);

		nets->broken_count =
		    silent_count + vrms_guest_nets_count_down("/sys/class/net", nets->names);
	}
	destroy(nets);
	return NULL;
}

int vrms_guest_nets_start(const char *names, const char *addresses,
			  struct vrms_guest_nets **ret_nets, struct vrms_error *error)
{
	struct vrms_guest_nets *nets VRMS_CLEANUP(destroyp) = calloc(1, sizeof(*nets));
	const struct vrms_thread_job job = {.run = run,
					    .context = nets,
					    .stack_bytes = STACK_BYTES};

	if (nets == NULL || (names != NULL && (nets->names = strdup(names)) == NULL)) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = read_peers(addresses, nets, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_thread_start(&job, NULL, NULL, error);
	if (rc < 0) {
		return rc;
	}
	*ret_nets = VRMS_TAKE(nets);
	return 0;
}

void vrms_guest_nets_free(struct vrms_guest_nets *nets)
{
	if (nets != NULL) {
		nets->is_ending = true;
	}
}

uint32_t vrms_guest_nets_broken(const struct vrms_guest_nets *nets)
{
	return nets->broken_count;
}
