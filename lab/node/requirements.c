/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/requirements.h"

#include <errno.h>
#include <linux/capability.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/fork.h"
#include "common/format.h"
#include "lab/node/internal.h"
#include "lab/node/node.h"

#define ADVICE "a container has to be privileged, and the simulator vrms-sim needs no privilege"

enum { FETCH_TIMEOUT_MS = 300000 };

extern const char vrms_lab_remoted_script[]; /* lab/guest/files.S */

enum need { ALWAYS, LIBVIRT, ISCSI, LVM, LOCKS, QNETD };

struct program {
	const char *name;
	const char *package;
	enum need when;
};

static const struct program programs[] = {
    {"ip", "iproute2", ALWAYS},
    {"nft", "nftables", ALWAYS},
    {"corosync", "corosync", ALWAYS},
    {"corosync-cfgtool", "corosync", ALWAYS},
    {"pacemakerd", "pacemaker", ALWAYS},
    {"crm_mon", "pacemaker-cli-utils", ALWAYS},
    {"libvirtd", "libvirt-daemon", LIBVIRT},
    {"qemu-system-x86_64", "qemu-system-x86", LIBVIRT},
    {"tgtd", "tgt", ISCSI},
    {"tc", "iproute2", ISCSI},
    {"lvm", "lvm2", LVM},
    {"virtlockd", "libvirt-daemon", LOCKS},
    {"corosync-qnetd", "corosync-qnetd", QNETD},
    {"corosync-qdevice", "corosync-qdevice", QNETD},
};

static bool is_installed(const char *program)
{
	char folders[] = VRMS_LAB_PROGRAM_PATH;
	char *rest = NULL;

	for (const char *folder = strtok_r(folders, ":", &rest); folder != NULL;
	     folder = strtok_r(NULL, ":", &rest)) {
		if (access(vrms_format("%s/%s", folder, program).text, X_OK) == 0) {
			return true;
		}
	}
	return false;
}

static int check_programs(const struct vrms_lab_setup *setup, struct vrms_error *error)
{
	const bool needed[] = {
	    [ALWAYS] = true,        [LIBVIRT] = setup->has_libvirt, [ISCSI] = setup->has_iscsi,
	    [LVM] = setup->has_lvm, [LOCKS] = setup->has_locks,     [QNETD] = setup->has_qnetd,
	};
	char *missing VRMS_CLEANUP(vrms_freep) = NULL;

	for (size_t i = 0; i < VRMS_COUNT_OF(programs); i++) {
		const struct program *program = &programs[i];

		if (needed[program->when] && !is_installed(program->name)) {
			vrms_xappendf(&missing, "%s%s (Debian package: %s)",
				      missing != NULL ? ", " : "", program->name, program->package);
		}
	}
	return missing != NULL ? vrms_error_set(error, -ENOENT, "a lab needs %s", missing) : 0;
}

static int provide_remoted(struct vrms_error *error)
{
	const struct vrms_child_spec spec = {
	    .argv = VRMS_ARGV("sh", "-s", VRMS_LAB_REMOTED_DIR),
	    .input = vrms_lab_remoted_script,
	    .timeout_ms = FETCH_TIMEOUT_MS,
	};
	int rc = is_installed("pacemaker-remoted") ? 0 : vrms_child_check(&spec, error);

	return rc < 0 ? vrms_error_wrap(error, rc, "remote hosts need pacemaker-remoted") : 0;
}

/* Tried in a child: what a container forbids cannot be read off anything. */
static int check_namespaces(struct vrms_error *error)
{
	pid_t child = vrms_fork(0, NULL, error);

	if (child == 0) {
		_exit(unshare(VRMS_LAB_NODE_NAMESPACES) < 0 ? errno : 0);
	}
	if (child < 0) {
		return child;
	}
	int exit_code = vrms_fork_wait(child, VRMS_FORK_NO_LIMIT);

	if (exit_code > 0) {
		return vrms_error_set(error, -EPERM,
				      "this machine or container does not let root make namespaces "
				      "(unshare: %s); " ADVICE,
				      exit_code < 128 ? strerror(exit_code) : "killed");
	}
	struct __user_cap_data_struct has[_LINUX_CAPABILITY_U32S_3] = {{0}};

	if (syscall(SYS_capget, &(struct __user_cap_header_struct){_LINUX_CAPABILITY_VERSION_3},
		    has) == 0 &&
	    (has[CAP_TO_INDEX(CAP_NET_ADMIN)].effective & CAP_TO_MASK(CAP_NET_ADMIN)) == 0) {
		return vrms_error_set(error, -EPERM,
				      "root lacks the capability CAP_NET_ADMIN here; " ADVICE);
	}
	return 0;
}

int vrms_lab_requirements_root(struct vrms_error *error)
{
	if (geteuid() != 0) {
		return vrms_error_set(error, -EPERM,
				      "a lab needs root, because it makes namespaces; try sudo");
	}
	return 0;
}

int vrms_lab_requirements_check(const struct vrms_lab_setup *setup, struct vrms_error *error)
{
	int rc = vrms_lab_requirements_root(error);

	rc = rc < 0 ? rc : check_programs(setup, error);
	rc = rc < 0 || setup->remote_count == 0 ? rc : provide_remoted(error);
	return rc < 0 ? rc : check_namespaces(error);
}
