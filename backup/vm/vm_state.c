/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/vm_state.h"

#include <errno.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/disk/restore.h"
#include "common/file.h"

/* By the TPM's version (libvirt, virTPMGetStorage...; swtpm, swtpm_nvstore.c). */
static const char *const tpm_files[] = {"tpm2/tpm2-00.permall", "tpm1.2/tpm-00.permall"};

static void print_tpm_path(const char *uuid, size_t version, char *ret_path)
{
	snprintf(ret_path, VRMS_VM_STATE_PATH_BYTES, "/var/lib/libvirt/swtpm/%s/%s", uuid,
		 tpm_files[version]);
}

const char *vrms_vm_state_find_nvram(const struct vrms_domain_xml *vm, char *room)
{
	if (vm->nvram[0] != '\0') {
		return vm->nvram;
	}
	snprintf(room, VRMS_VM_STATE_PATH_BYTES, VRMS_VM_STATE_NVRAM, vm->name);
	return vm->has_default_nvram ? room : NULL;
}

bool vrms_vm_state_find_tpm(const struct vrms_domain_xml *vm, char *ret_path)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(tpm_files); i++) {
		print_tpm_path(vm->uuid, i, ret_path);
		if (access(ret_path, F_OK) == 0) {
			return true;
		}
	}
	return false;
}

static int put_file(struct vrms_repository *repository, const struct vrms_point_part *part,
		    const char *path, enum vrms_vm_state_old old, struct vrms_error *error)
{
	uint8_t *data VRMS_CLEANUP(vrms_freep) = NULL;
	char *folder VRMS_CLEANUP(vrms_freep) = strdup(path);
	bool is_there = access(path, F_OK) == 0;
	int rc;

	if (is_there && old == VRMS_VM_STATE_KEEP) {
		return 0;
	}
	if (is_there && old == VRMS_VM_STATE_REFUSE) {
		return vrms_error_set(error, -EEXIST, "'%s' is there (--overwrite)", path);
	}
	rc = folder == NULL ? vrms_error_set(error, -ENOMEM, "out of memory")
			    : vrms_file_mkdir_all(dirname(folder), 0711, error);
	if (rc == 0) {
		rc = vrms_restore_read(repository, part, &data, error);
	}
	return rc < 0 ? rc : vrms_file_write(path, data, part->bytes, 0600, error);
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

static int put_tpm(struct vrms_repository *repository, const struct vrms_point *point,
		   const struct vrms_vm_state *state, struct vrms_error *error)
{
	static const char *const names[] = {"tpm", "tpm1.2"};
	char path[VRMS_VM_STATE_PATH_BYTES];
	int rc = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(names) && rc == 0; i++) {
		const struct vrms_point_part *part = vrms_point_find_file(point, names[i]);

		if (part != NULL) {
			print_tpm_path(state->uuid, i, path);
			rc = put_file(repository, part, path, state->old, error);
			give_to_swtpm(path);
		}
	}
	return rc;
}

int vrms_vm_state_put(struct vrms_repository *repository, const struct vrms_point *point,
		      const struct vrms_vm_state *state, struct vrms_error *error)
{
	const struct vrms_point_part *nvram = vrms_point_find_file(point, "nvram");
	int rc = 0;

	if (nvram != NULL && state->nvram != NULL) {
		rc = put_file(repository, nvram, state->nvram, state->old, error);
	}
	return rc == 0 && state->uuid[0] != '\0' ? put_tpm(repository, point, state, error) : rc;
}
