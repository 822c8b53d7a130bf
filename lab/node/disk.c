/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/disk.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/child.h"
#include "common/file.h"
#include "lab/node/internal.h"
#include "lab/node/config_files.h"
#include "lab/guest/vm.h"

enum { CIBADMIN_TIMEOUT_MS = 60000 };

enum owner { ROOT, CLUSTER };

struct folder {
	const char *path;
	mode_t mode;
	enum owner owner;
};

/* Owners and modes are those of the Debian packages. */
static const struct folder folders[] = {
    {"etc/corosync", 0755, ROOT},
    {"etc/corosync/uidgid.d", 0755, ROOT},
    {"etc/pacemaker", 0755, ROOT},
    {"etc/libvirt", 0755, ROOT},
    {"etc/vrms", 0755, ROOT},
    {"root", 0700, ROOT},
    {"var/lib/corosync", 0755, ROOT},
    {"var/lib/vrms", 0755, ROOT},
    {"var/lib/pacemaker", 0755, ROOT},
    {"var/lib/pacemaker/blackbox", 0750, CLUSTER},
    {"var/lib/pacemaker/cib", 0750, CLUSTER},
    {"var/lib/pacemaker/cores", 0750, CLUSTER},
    {"var/lib/pacemaker/pengine", 0750, CLUSTER},
    {"var/lib/libvirt", 0755, ROOT},
    {"var/lib/libvirt/boot", 0711, ROOT},
    {"var/lib/libvirt/images", 0711, ROOT},
    {"var/lib/libvirt/qemu", 0750, ROOT},
    {"var/cache/libvirt", 0711, ROOT},
    {"var/cache/libvirt/qemu", 0711, ROOT},
    {"var/log", 0755, ROOT},
    {"var/log/corosync", 0755, ROOT},
    {"var/log/crmsh", 0770, CLUSTER},
    {"var/log/pacemaker", 0770, CLUSTER},
    {"var/log/pacemaker/bundles", 0770, CLUSTER},
    {"var/log/libvirt", 0755, ROOT},
    {"var/log/libvirt/qemu", 0755, ROOT},
};

enum hosts {
	ALL,
	RING,
	WITH_REMOTES, /* all hosts of a lab that has remote hosts */
};

struct file {
	const char *path;
	mode_t mode;
	enum owner owner;
	enum hosts hosts;
	vrms_lab_render *render;
};

static const struct file files[] = {
    {"etc/corosync/corosync.conf", 0644, ROOT, RING, vrms_lab_render_corosync},
    {"etc/corosync/authkey", 0400, ROOT, RING, vrms_lab_render_authkey},
    {"etc/pacemaker/authkey", 0640, CLUSTER, WITH_REMOTES, vrms_lab_render_authkey},
    {"etc/vrms/relay.key", 0600, ROOT, WITH_REMOTES, vrms_lab_render_authkey},
    {"etc/corosync/vrmsd.conf", 0644, ROOT, ALL, vrms_lab_render_vrmsd},
    {"etc/hosts", 0644, ROOT, ALL, vrms_lab_render_hosts},
    {"etc/hostname", 0644, ROOT, ALL, vrms_lab_render_hostname},
    {"etc/machine-id", 0444, ROOT, ALL, vrms_lab_render_machine_id},
    {"etc/libvirt/libvirtd.conf", 0644, ROOT, ALL, vrms_lab_render_libvirtd},
    {"etc/libvirt/qemu.conf", 0600, ROOT, ALL, vrms_lab_render_qemu},
    {"etc/libvirt/qemu-lockd.conf", 0644, ROOT, ALL, vrms_lab_render_lockd},
};

/* Source: Pacemaker's CRM_DAEMON_USER and CRM_DAEMON_GROUP as Debian builds it. */
static int own(const char *path, mode_t mode, enum owner owner, struct vrms_error *error)
{
	const struct passwd *user = owner == CLUSTER ? getpwnam("hacluster") : NULL;
	const struct group *group = owner == CLUSTER ? getgrnam("haclient") : NULL;

	if (owner == CLUSTER && (user == NULL || group == NULL)) {
		return vrms_error_set(error, -ENOENT,
				      "no user hacluster or group haclient (Debian package: "
				      "pacemaker)");
	}
	if (chown(path, user != NULL ? user->pw_uid : 0, group != NULL ? group->gr_gid : 0) < 0 ||
	    chmod(path, mode) < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	return 0;
}

static int lay_folder(const struct vrms_lab *lab, int index, const struct folder *folder,
		      struct vrms_error *error)
{
	struct vrms_lab_path path =
	    vrms_lab_path(lab, "nodes/%s/%s", vrms_lab_node_name(lab, index), folder->path);
	int rc = vrms_file_mkdir_all(path.text, 0755, error);

	return rc < 0 ? rc : own(path.text, folder->mode, folder->owner, error);
}

static int lay_file(const struct vrms_lab *lab, int index, const struct file *file,
		    struct vrms_error *error)
{
	struct vrms_lab_path path =
	    vrms_lab_path(lab, "nodes/%s/%s", vrms_lab_node_name(lab, index), file->path);

	if ((file->hosts == RING && index >= vrms_lab_ring_count(lab)) ||
	    (file->hosts == WITH_REMOTES && vrms_lab_remote_count(lab) == 0)) {
		return 0;
	}
	char *text VRMS_CLEANUP(vrms_freep) = file->render(&lab->setup, index);
	int rc = vrms_file_write_text(path.text, text, file->mode, error);
	return rc < 0 ? rc : own(path.text, file->mode, file->owner, error);
}

/* The empty CIB names the newest schema of the installed Pacemaker, as a new cluster does.
 * Pacemaker takes the file without a signature. */
static int lay_first_cib(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	struct vrms_child_result empty VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_lab_path path = vrms_lab_path(lab, "nodes/%s/var/lib/pacemaker/cib/cib.xml",
						  vrms_lab_node_name(lab, index));

	if (index >= vrms_lab_ring_count(lab) || access(path.text, F_OK) == 0) {
		return 0;
	}
	int rc = VRMS_CHILD_RUN(CIBADMIN_TIMEOUT_MS, &empty, error, "env",
				("PATH=" VRMS_LAB_PROGRAM_PATH), "cibadmin", "--empty");

	if (rc < 0) {
		return rc;
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_lab_render_cib(empty.output);

	if (text == NULL) {
		return vrms_error_set(error, -EIO, "cibadmin printed no empty CIB: %s",
				      vrms_child_last_line(empty.errors));
	}
	rc = vrms_file_write_text(path.text, text, 0600, error);
	return rc < 0 ? rc : own(path.text, 0600, CLUSTER, error);
}

int vrms_lab_disk_lay(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(folders); i++) {
		rc = lay_folder(lab, index, &folders[i], error);
	}
	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(files); i++) {
		rc = lay_file(lab, index, &files[i], error);
	}
	return rc < 0 ? rc : lay_first_cib(lab, index, error);
}

int vrms_lab_disk_lay_blank(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	static const char *const of_cluster[] = {"etc/corosync/corosync.conf",
						 "etc/corosync/authkey", "etc/pacemaker/authkey",
						 "etc/vrms/relay.key",
						 "var/lib/pacemaker/cib/cib.xml"};
	const char *name = vrms_lab_node_name(lab, index);
	int rc = vrms_lab_disk_lay(lab, index, error);

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(of_cluster); i++) {
		rc = vrms_file_remove(vrms_lab_path(lab, "nodes/%s/%s", name, of_cluster[i]).text,
				      error);
	}
	return rc;
}

int vrms_lab_san_lay(const struct vrms_lab *lab, struct vrms_error *error)
{
	static const char *const names[] = {"san/vm", "san/disk",
					    "san" VRMS_LAB_LEASES_BELOW_SAN "/" VRMS_LAB_LOCKSPACE};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(names); i++) {
		rc = vrms_file_mkdir_all(vrms_lab_path(lab, "%s", names[i]).text, 0755, error);
	}
	return rc;
}
