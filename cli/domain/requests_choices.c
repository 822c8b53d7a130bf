/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request that lists the storage and the networks of this host. */
#include <mntent.h>
#include <sys/stat.h>

#include "cli/domain/requests.h"
#include "common/file.h"
#include "common/format.h"
#include "common/word_list.h"
#include "lvm/group.h"

#define SHARED_TYPES "nfs nfs4 gfs2 ocfs2 ceph cifs smb3 gpfs lustre fuse.glusterfs fuse.ceph-fuse"

static void add_directory(json_t *directories, const char *path)
{
	struct stat status;

	if (stat(path, &status) == 0 && S_ISDIR(status.st_mode)) {
		json_object_set_new(directories, path,
				    vrms_request_local_identity(path) ?: json_true());
	}
}

static void add_directories(const json_t *known, json_t *directories)
{
	FILE *mounts = setmntent("/proc/self/mounts", "re");

	VRMS_EACH (path, known) {
		add_directory(directories, json_string_value(path) ?: "");
	}
	for (const struct mntent *at; mounts != NULL && (at = getmntent(mounts)) != NULL;) {
		bool is_wanted = vrms_text_has_word(SHARED_TYPES, " ", at->mnt_type);

		VRMS_EACH (path, known) {
			is_wanted |= vrms_starts_with(json_string_value(path) ?: "",
						      vrms_format("%s/", at->mnt_dir).text);
		}
		if (is_wanted) {
			add_directory(directories, at->mnt_dir);
		}
	}
	if (mounts != NULL) {
		endmntent(mounts);
	}
}

/* A bridge that libvirt has made is offered as its network. */
static void add_networks(virConnectPtr connection, json_t *networks)
{
	glob_t bridges VRMS_CLEANUP(globfree) = vrms_glob(0, "/sys/class/net/*/bridge");
	virNetworkPtr *all VRMS_CLEANUP(vrms_freep) = NULL;
	int count = virConnectListAllNetworks(connection, &all, VIR_CONNECT_LIST_NETWORKS_ACTIVE);

	for (size_t i = 0; i < bridges.gl_pathc; i++) {
		const char *name = bridges.gl_pathv[i] + strlen("/sys/class/net/");

		if (!vrms_starts_with(name, "virbr")) {
			json_object_setn_new(networks, name, strcspn(name, "/"), json_true());
		}
	}
	for (int i = 0; i < count; i++) {
		vrms_field_set_bool(networks,
				    vrms_format("network=%s", virNetworkGetName(all[i])).text,
				    true);
		virNetworkFree(all[i]);
	}
}

int vrms_request_choices(struct vrms_request_call *call)
{
	json_auto_t *names = vrms_vg_names();
	json_t *groups = vrms_field_need(call->answer, "groups", json_object);

	VRMS_EACH (name, names) {
		vrms_field_set_bool(groups, json_string_value(name), true);
	}
	add_directories(json_object_get(call->request, "directories"),
			vrms_field_need(call->answer, "directories", json_object));
	add_networks(call->connection, vrms_field_need(call->answer, "networks", json_object));
	return 0;
}
