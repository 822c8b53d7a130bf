/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/vm_state.h"

#include <errno.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/disk/restore.h"
#include "cluster/firmware_state.h"
#include "common/file.h"
#include "common/alloc.h"

/* libvirt's own folder for a TPM has a subfolder for each version.  A folder that the definition
 * names holds the file itself.  Sources: libvirt, qemu_tpm.c; swtpm, swtpm_nvstore.c. */
static const struct {
	const char *part, *subfolder, *file;
} tpm_versions[] = {
    {"tpm", "tpm2/", "tpm2-00.permall"},
    {"tpm1.2", "tpm1.2/", "tpm-00.permall"},
};

static void print_tpm_path(const char *folder, bool is_default, size_t version, char *ret_path)
{
	snprintf(ret_path, PATH_MAX, "%s/%s%s", folder,
		 is_default ? tpm_versions[version].subfolder : "", tpm_versions[version].file);
}

const char *vrms_vm_state_find_tpm(const struct vrms_item *item, char ret_path[PATH_MAX])
{
	for (size_t i = 0; i < VRMS_COUNT_OF(tpm_versions); i++) {
		print_tpm_path(item->name, item->is_default, i, ret_path);
		if (access(ret_path, F_OK) == 0) {
			return tpm_versions[i].part;
		}
	}
	return NULL;
}

/* libvirt gives swtpm its folder, not what is in it.  Names: Debian's qemu.conf, swtpm_user. */
static void give_to_swtpm(const char *path)
{
	const struct passwd *user = getpwnam("swtpm");

	user = user != NULL ? user : getpwnam("tss");
	if (user != NULL && chown(path, user->pw_uid, user->pw_gid) < 0) {
		return; /* not root: then it is ours anyway */
	}
}

struct work {
	struct vrms_repository *repository;
	const struct vrms_point *point;
	const struct vrms_vm_state *state;
	bool is_writing; /* Otherwise everything is only read and checked. */
};

/* A restore replaces the part on all hosts, also where libvirt has no file of it. */
static bool is_refused(const struct vrms_vm_state *state, const char *part, bool has_file)
{
	if (state->old != VRMS_VM_STATE_REFUSE) {
		return has_file && state->old == VRMS_VM_STATE_REFUSE_FILE;
	}
	json_auto_t *record = vrms_firmware_record_load(state->uuid);

	return has_file || json_object_get(json_object_get(record, "parts"), part) != NULL;
}

static int put_file(const struct work *work, const char *name, const char *path,
		    struct vrms_error *error)
{
	const struct vrms_point_part *part = vrms_point_find_file(work->point, name);
	uint8_t *data VRMS_CLEANUP(vrms_freep) = NULL;
	bool is_there = access(path, F_OK) == 0;

	if (part == NULL || (is_there && work->state->old == VRMS_VM_STATE_KEEP)) {
		return 0;
	}
	if (!work->is_writing && is_refused(work->state, name, is_there)) {
		return vrms_error_set(error, -EEXIST, "'%s' is there (--overwrite)", path);
	}
	int rc = vrms_restore_read(work->repository, part, &data, error);

	if (rc < 0 || !work->is_writing) {
		return rc;
	}
	char *folder VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(path);

	rc = vrms_file_mkdir_all(dirname(folder), 0711, error);
	if (rc < 0) {
		return rc;
	}
	struct vrms_firmware_files files = {
	    .nvram = vrms_firmware_path("", work->state->nvram ?: "", "nvram")};

	snprintf(files.id.uuid, sizeof(files.id.uuid), "%s", work->state->uuid);
	rc = vrms_firmware_restore(&files, path, data, part->bytes, error);
	if (rc == 0 && strcmp(name, "nvram") != 0) {
		give_to_swtpm(path);
	}
	return rc;
}

static int put_all(const struct work *work, struct vrms_error *error)
{
	const struct vrms_vm_state *state = work->state;
	char folder[80], path[PATH_MAX];
	int rc = state->nvram != NULL ? put_file(work, "nvram", state->nvram, error) : 0;

	snprintf(folder, sizeof(folder), VRMS_SWTPM_FOLDER "/%s", state->uuid);
	for (size_t i = 0; i < VRMS_COUNT_OF(tpm_versions) && rc == 0 && state->uuid[0] != '\0';
	     i++) {
		print_tpm_path(state->tpm_folder ?: folder, state->tpm_folder == NULL, i, path);
		rc = put_file(work, tpm_versions[i].part, path, error);
	}
	return rc;
}

int vrms_vm_state_check(struct vrms_repository *repository, const struct vrms_point *point,
			const struct vrms_vm_state *state, struct vrms_error *error)
{
	return put_all(&(struct work){repository, point, state, false}, error);
}

int vrms_vm_state_put(struct vrms_repository *repository, const struct vrms_point *point,
		      const struct vrms_vm_state *state, struct vrms_error *error)
{
	return put_all(&(struct work){repository, point, state, true}, error);
}
