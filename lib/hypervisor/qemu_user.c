/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/qemu_user.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file.h"
#include "common/fork_call.h"
#include "common/format.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/local_path.h"
#include "hypervisor/qemu_process.h"

enum {
	GROUPS_MAX = 256,
	CONF_BYTES_MAX = 1 << 20,
	TRIAL_MS = 60000,
};

struct trial {
	uid_t user;
	gid_t group, groups[GROUPS_MAX];
	int group_count;
	const char *path;
	int mode;
	int reach_error, use_error; /* the results, as errno */
};

/* libvirt gives its directory to QEMU's user and group (qemuStateInitialize()), and QEMU gets all
 * groups of that user (virSecurityDACPreFork()). */
static bool find_user(struct trial *trial)
{
	struct stat status;

	if (geteuid() != 0 || stat(vrms_qemu_roots_system()->lib, &status) < 0 ||
	    status.st_uid == 0) {
		return false;
	}
	const struct passwd *entry = getpwuid(status.st_uid);

	trial->user = status.st_uid;
	trial->group = status.st_gid;
	trial->group_count = GROUPS_MAX;
	return entry != NULL &&
	       getgrouplist(entry->pw_name, trial->group, trial->groups, &trial->group_count) >= 0;
}

static void try_as_user(void *data)
{
	struct trial *trial = data;

	if (setgroups((size_t)trial->group_count, trial->groups) == 0 &&
	    setgid(trial->group) == 0 && setuid(trial->user) == 0) {
		trial->reach_error = access(trial->path, F_OK) < 0 ? errno : 0;
		trial->use_error = access(trial->path, trial->mode) < 0 ? errno : 0;
	}
}

/* Source: "Security label" in libvirt's formatdomain.  Xen does not use QEMU's user either. */
static bool has_own_user(const char *xml)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);
	const xmlNode *label =
	    vrms_xml_find(xmlDocGetRootElement(document), "seclabel", "model", "dac");

	return vrms_xml_has(xmlDocGetRootElement(document), "type", "xen") ||
	       vrms_xml_has(label, "type", "static") || vrms_xml_has(label, "type", "none");
}

static bool has_dynamic_ownership(void)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(CONF_BYTES_MAX, "/etc/libvirt/qemu.conf");
	int value = 1;

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		(void)sscanf(line, " dynamic_ownership = %1d", &value);
	}
	return value != 0;
}

/* Returns 0, or the errno of root's attempt.  ProtectHome= and ProtectSystem= of a service make
 * mounts read-only for this process alone, so the host's first process decides about that. */
static int try_to_write(const char *path)
{
	if (access(path, W_OK) == 0) {
		return 0;
	}
	if (errno != EROFS) {
		return errno;
	}
	char *real VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);

	return real != NULL && access(vrms_format("/proc/1/root%s", real).text, W_OK) < 0 &&
		       errno == EROFS
		   ? EROFS
		   : 0;
}

/* With root_squash, a file server gives root's new files to another user (anonuid in exports(5)).
 */
static bool is_root_squashed(const char *path)
{
	struct vrms_format name = vrms_format("%s.vrms-XXXXXX", path);
	int fd VRMS_CLEANUP(vrms_closep) = mkostemp(name.text, O_CLOEXEC);
	struct stat status;
	bool is_squashed = fd < 0 ? errno == EACCES : fstat(fd, &status) == 0 && status.st_uid != 0;

	if (fd >= 0) {
		unlink(name.text);
	}
	return is_squashed;
}

/* libvirt changes the owner and not the mode, and goes on if a file server refuses that
 * (virSecurityDACSetOwnershipInternal()).  A squashed root may write only to the files of
 * its substitute, and cannot give those away either. */
static bool can_be_given_away(const char *path, bool writes)
{
	mode_t needed = writes ? S_IRUSR | S_IWUSR : S_IRUSR;
	struct stat status;

	return has_dynamic_ownership() && stat(path, &status) == 0 &&
	       (status.st_mode & needed) == needed && try_to_write(path) == 0 &&
	       (status.st_uid == 0 || vrms_path_is_local(path) || !is_root_squashed(path));
}

/* QEMU gets device nodes of its own (namespaces in qemu.conf). */
int vrms_qemu_user_check(const char *xml, const char *path, bool writes, struct vrms_error *error)
{
	struct trial trial = {.path = path, .mode = writes ? R_OK | W_OK : R_OK};

	if (path[0] != '/' || vrms_starts_with(path, "/dev/") || !find_user(&trial) ||
	    vrms_fork_call(try_as_user, &trial, sizeof(trial), TRIAL_MS, NULL) < 0 ||
	    trial.use_error == 0 || has_own_user(xml)) {
		return 0;
	}
	if (trial.reach_error == EACCES) {
		return vrms_error_set(error, -EACCES,
				      "QEMU's user may not enter a directory above %s", path);
	}
	if (trial.use_error == EROFS && try_to_write(path) == EROFS) {
		return vrms_error_set(error, -EACCES, "%s is on a read-only file system", path);
	}
	if (trial.use_error == EACCES && !can_be_given_away(path, writes)) {
		return vrms_error_set(error, -EACCES,
				      "QEMU's user may not %s %s, and libvirt cannot change that",
				      writes ? "write to" : "read", path);
	}
	return 0;
}
