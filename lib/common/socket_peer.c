/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/socket_peer.h"

#include <stdio.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/file.h"

struct ucred vrms_ipc_peer(int fd)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0) {
		return (struct ucred){.uid = (uid_t)-1, .gid = (gid_t)-1};
	}
	return peer;
}

bool vrms_ipc_is_served_by_root(const char *name)
{
	int fd VRMS_CLEANUP(vrms_closep) =
	    socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	/* libqb pads the name with zeros to the whole address, as /proc/net/unix shows. */
	snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1, "%s", name);
	return fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
	       vrms_ipc_peer(fd).uid == 0;
}

bool vrms_ipc_is_corosync_trusted(void)
{
	/* Source of the file's name: use_filesystem_sockets() in libqb. */
	return access("/etc/libqb/force-filesystem-sockets", F_OK) == 0 ||
	       (vrms_ipc_is_served_by_root("cmap") && vrms_ipc_is_served_by_root("quorum") &&
		vrms_ipc_is_served_by_root("cpg"));
}
