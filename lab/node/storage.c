/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/storage.h"

#include <errno.h>
#include <poll.h>
#include <sys/mount.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/word_list.h"
#include "lab/node/internal.h"
#include "lab/node/storage_fuse.h"
#include "lab/node/switch_daemon.h"

enum { STATE_BYTES_MAX = 16, HANG_POLL_MS = 50 };

const char *const vrms_lab_storage_state_names[] = {
    [VRMS_LAB_STORAGE_WELL] = "well",
    [VRMS_LAB_STORAGE_HANGS] = "hang",
    [VRMS_LAB_STORAGE_FAILS] = "fail",
};

static struct vrms_format server_name(const struct vrms_lab *lab, int index)
{
	return vrms_format("storage-%s", vrms_lab_node_name(lab, index));
}

static struct vrms_lab_path state_path(const struct vrms_lab *lab, int index)
{
	return vrms_lab_path(lab, "run/%s.state", server_name(lab, index).text);
}

int vrms_lab_storage_set(const struct vrms_lab *lab, int index, enum vrms_lab_storage_state state,
			 struct vrms_error *error)
{
	if (!lab->setup.has_fuse) {
		return vrms_error_set(error, -EINVAL, "lab \"%s\" was made without --san fuse",
				      vrms_lab_name(lab));
	}
	return vrms_file_write_text(state_path(lab, index).text,
				    vrms_lab_storage_state_names[state], 0600, error);
}

static int read_state(const struct vrms_lab *lab, int index)
{
	char *word VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(STATE_BYTES_MAX, "%s", state_path(lab, index).text);

	if (word == NULL) {
		return VRMS_LAB_STORAGE_WELL;
	}
	return vrms_word_list_find(vrms_lab_storage_state_names, VRMS_LAB_STORAGE_STATES, word);
}

/* libvirt migrates only from a file system that it knows to be shared, and the subtype makes this
 * one known (virFileIsSharedFixFUSE()).  Source of the options: filesystems/fuse.rst of Linux. */
int vrms_lab_storage_mount(int fuse_fd, struct vrms_error *error)
{
	struct vrms_format options =
	    vrms_format("fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions",
			fuse_fd);

	if (mount("vrms-lab", "/srv", "fuse.glusterfs", MS_NOSUID | MS_NODEV, options.text) < 0) {
		return vrms_error_errno(error, -errno, "mount of FUSE on /srv");
	}
	return 0;
}

/* A caller can be killed only until the server has read its request (request_wait_answer() in
 * fs/fuse/dev.c).  So the server reads nothing during a hang. */
static int serve(const struct vrms_lab *lab, int index)
{
	struct pollfd device = {.fd = STDIN_FILENO, .events = POLLIN};
	struct vrms_lab_fuse *fuse = vrms_lab_fuse_open(vrms_lab_san_path(lab), device.fd);

	if (fuse == NULL) {
		return EXIT_FAILURE;
	}
	while (poll(&device, 1, -1) > 0 && (device.revents & POLLERR) == 0) {
		int state = read_state(lab, index);

		if (state == VRMS_LAB_STORAGE_HANGS) {
			vrms_sleep_ms(HANG_POLL_MS);
		} else {
			vrms_lab_fuse_answer(fuse, state == VRMS_LAB_STORAGE_FAILS);
		}
	}
	return EXIT_SUCCESS;
}

int vrms_lab_storage_start(const struct vrms_lab *lab, int index, int fuse_fd,
			   struct vrms_error *error)
{
	pid_t pid = vrms_fork(VRMS_LAB_DAEMON_FLAGS, NULL, error);

	if (pid == 0) {
		vrms_lab_daemon_become(lab, server_name(lab, index).text);
		dup2(fuse_fd, STDIN_FILENO);
		/* This also releases the host's lock, so whoever switches the host off finds the
		 * record of this process. */
		closefrom(STDERR_FILENO + 1);
		_exit(serve(lab, index));
	}
	return pid < 0 ? pid : 0;
}

int vrms_lab_storage_stop(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	return vrms_lab_daemon_kill(lab, server_name(lab, index).text, error);
}
