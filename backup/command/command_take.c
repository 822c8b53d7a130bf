/* command_take.c - init, take.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "backup/command/command_take.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/disk/image.h"
#include "backup/vm/live_guard.h"
#include "backup/repository/repository_config.h"
#include "common/file.h"
#include "common/units.h"
#include "common/word_list.h"

static int read_config(const struct vrms_cli *cli, struct vrms_repository_config *config,
		       struct vrms_error *error)
{
	int rc = 0;

	*config = (struct vrms_repository_config){
	    .block_bytes = (uint32_t)cli->block_bytes ?: VRMS_BLOCK_BYTES_DEFAULT,
	    .pack_bytes = (uint32_t)cli->pack_bytes ?: VRMS_PACK_BYTES_DEFAULT,
	    .hash = cli->fast ? VRMS_HASH_XXH3 : VRMS_HASH_SHA256,
	    .is_compressing = !vrms_text_is(cli->compression, "none"),
	    .level = cli->fast ? VRMS_LEVEL_FAST : VRMS_LEVEL_DEFAULT,
	    .is_encrypted = cli->encrypt,
	};
	if (cli->block_bytes > UINT32_MAX || cli->pack_bytes > UINT32_MAX) {
		return vrms_error_set(error, -ERANGE, "--block-size or --pack-size: too large");
	}
	config->level = cli->level != INT64_MIN ? (int)cli->level : config->level;
	if (cli->hash != NULL) {
		rc = vrms_hash_parse(cli->hash, &config->hash, error);
	}
	if (cli->encrypt && (cli->fast || config->hash == VRMS_HASH_XXH3)) {
		return vrms_error_set(
		    error, -EINVAL,
		    "an encrypted repository needs a keyed hash: not with --fast or "
		    "--hash xxh3");
	}
	if (cli->encrypt && rc == 0) {
		config->hash = VRMS_HASH_HMAC_SHA256;
	}
	if (cli->compression != NULL && strcmp(cli->compression, "none") != 0 &&
	    strcmp(cli->compression, "zstd") != 0) {
		return vrms_error_set(error, -EINVAL, "unknown compression '%s' (zstd, none)",
				      cli->compression);
	}
	return rc;
}

int vrms_command_init(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_store_posix *posix VRMS_CLEANUP(vrms_store_posix_closep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_repository_config config;
	struct vrms_secret secret;
	int rc;

	if (cli->repository == NULL) {
		return vrms_error_set(
		    error, -EINVAL,
		    "no repository is named: give --repository, or set it in backup.conf");
	}
	rc = read_config(cli, &config, error);
	if (rc == 0 && cli->encrypt) {
		rc = vrms_cli_secret(cli->key_file, cli->key_command, cli->stop, &text,
				     &secret.size, error);
		secret.data = text;
	}
	if (rc == 0) {
		rc = vrms_cli_refuse_remote(cli, error);
	}
	if (rc == 0) {
		rc = vrms_file_mkdir_all(cli->repository, 0700, error);
	}
	if (rc == 0) {
		rc = vrms_store_posix_open(cli->repository, &posix, error);
	}
	if (rc == 0) {
		rc = vrms_repository_create(vrms_store_posix_port(posix), &config,
					    text != NULL ? &secret : NULL, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "init '%s'", cli->repository);
	}
	printf("repository '%s' made: %s, %s%s\n", cli->repository, vrms_hash_name(config.hash),
	       config.is_compressing ? "zstd" : "no compression",
	       config.is_encrypted ? ", encrypted" : "");
	return 0;
}

/* Splits "NAME=VALUE"; name has 64 bytes. */
static int split(const char *option, const char *text, char *ret_name, const char **ret_value,
		 struct vrms_error *error)
{
	const char *equals = strchr(text, '=');
	size_t length = equals != NULL ? (size_t)(equals - text) : 0;

	if (length == 0 || length >= 64 || equals[1] == '\0') {
		return vrms_error_set(error, -EINVAL, "--%s '%s': not NAME=PATH", option, text);
	}
	memcpy(ret_name, text, length);
	ret_name[length] = '\0';
	*ret_value = equals + 1;
	return 0;
}

/* Whether the guest, or a program, made it begin like an image in QEMU's format. */
static bool is_like_qcow2(const char *path)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char start[4];

	return fd >= 0 && pread(fd, start, sizeof(start), 0) == sizeof(start) &&
	       memcmp(start, "QFI\xfb", sizeof(start)) == 0;
}

const char *vrms_take_format(const char **path)
{
	static const char *const formats[] = {"qcow2", "raw", "qcow", "qed", "vmdk", "vdi", "vhdx"};
	const char *format;

	for (size_t i = 0; i < VRMS_COUNT_OF(formats); i++) {
		size_t length = strlen(formats[i]);

		if (strncmp(*path, formats[i], length) == 0 && (*path)[length] == ':') {
			*path += length + 1;
			return formats[i];
		}
	}
	format = vrms_image_format_of(*path);
	if (format != NULL) {
		return format;
	}
	if (is_like_qcow2(*path)) {
		VRMS_CLI_SAY("note: '%s' is taken for a raw disk, in which a guest has "
			     "written what looks like a qcow2 image (if it is one: qcow2:%s)\n",
			     *path, *path);
	}
	return "raw";
}

struct inputs {
	char disk_names[VRMS_CLI_LIST_MAX][64];
	char file_names[VRMS_CLI_LIST_MAX][64];
	struct vrms_take_image images[VRMS_CLI_LIST_MAX];
};

static int read_inputs(const struct vrms_cli *cli, struct inputs *inputs,
		       struct vrms_take_files *files, struct vrms_error *error)
{
	/* Of those that are named, each is wanted. */
	int rc = cli->images.count > 0 && cli->excluded.count > 0
		     ? vrms_error_set(error, -EINVAL, "--exclude '%s' cannot be used with --image",
				      cli->excluded.rows[0])
		     : 0;

	for (size_t i = 0; i < cli->images.count && rc == 0; i++) {
		rc = split("image", cli->images.rows[i], inputs->disk_names[i],
			   &inputs->images[i].path, error);
		if (rc == 0) {
			inputs->images[i].format = vrms_take_format(&inputs->images[i].path);
		}
		inputs->images[i].disk = inputs->disk_names[i];
		for (size_t k = 0; k < i && rc == 0; k++) {
			if (strcmp(inputs->disk_names[k], inputs->disk_names[i]) == 0) {
				rc = vrms_error_set(error, -EINVAL, "--image: disk '%s' twice",
						    inputs->disk_names[i]);
			}
		}
	}
	for (size_t i = 0; i < cli->files.count && rc == 0; i++) {
		const char *path;

		rc = split("file", cli->files.rows[i], inputs->file_names[i], &path, error);
		if (rc == 0) {
			rc = vrms_take_files_read(files, inputs->file_names[i], path, error);
		}
	}
	return rc;
}

void vrms_cli_print_gaps(const struct vrms_point *point)
{
	for (size_t i = 0; i < point->gaps.count; i++) {
		const struct vrms_point_gap *gap = &point->gaps.rows[i];
		bool is_wanted = strcmp(gap->reason, VRMS_GAP_EXCLUDED) == 0;

		if (gap->is_of_host) {
			printf("  %s '%s' is not in the backup: the host has to provide it\n",
			       gap->name, gap->reason);
		} else {
			printf("  %s: %s%s\n", gap->name,
			       is_wanted ? "" : "NOT SAVED: ", gap->reason);
		}
	}
}

void vrms_take_print(const struct vrms_point *point)
{
	printf("%s@%" PRIu64 ": stored %s in %.1f s, consistency: %s\n", point->vm, point->sequence,
	       vrms_units_size(point->stored_bytes).text, (double)point->duration_ms / 1000,
	       point->consistency);
	for (size_t i = 0; i < point->part_count; i++) {
		const struct vrms_point_part *part = &point->parts[i];

		if (part->is_disk) {
			printf("  %s: %s%s%s%s, read %s, %s %s\n", part->name,
			       vrms_mode_name(part->mode), part->reason[0] != '\0' ? " (" : "",
			       part->reason, part->reason[0] != '\0' ? ")" : "",
			       vrms_units_size(part->read_bytes).text,
			       part->mode == VRMS_MODE_FULL ? "data" : "changed",
			       vrms_units_size(part->changed_bytes).text);
		}
	}
	vrms_cli_print_gaps(point);
}

unsigned int vrms_take_thread_count(const struct vrms_cli *cli)
{
	long processors = sysconf(_SC_NPROCESSORS_ONLN);

	if (cli->threads > 0) {
		return (unsigned int)cli->threads;
	}
	return processors < 1 ? 1 : processors > 8 ? 8 : (unsigned int)processors;
}

/* The images may be the disks of the VM that has this name. */
static int take_images(const struct vrms_cli *cli, struct vrms_repository *repository,
		       const struct vrms_take *take, const struct vrms_take_image *images,
		       struct vrms_point *ret_point, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;

	(void)!vrms_cluster_open(&cluster, NULL);
	int rc = vrms_take_refuse_restoring(cli->connect, cluster, take->vm, error);

	return rc < 0 ? rc
		      : vrms_take_images(repository, take, images, cli->images.count, ret_point,
					 error);
}

static int take_by_policy(const struct vrms_cli *cli, struct vrms_repository *repository,
			  const struct vrms_take *take, struct vrms_take_files *files,
			  struct vrms_point *ret_point, struct vrms_error *error)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	int rc = vrms_cli_read_policies(cli, true, &policies, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_take_vm_by_policy(cli, vrms_policies_settings(policies, take->vm), repository,
				      take, files, ret_point, error);
}

int vrms_command_take(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct vrms_take_files files VRMS_CLEANUP(vrms_take_files_done) = {0};
	struct inputs inputs = {0};
	struct vrms_take take = {
	    .vm = cli->arguments[0],
	    .is_self_contained = cli->self_contained,
	    .note = cli->note,
	    .is_kept = cli->is_kept,
	    .thread_count = vrms_take_thread_count(cli),
	    .rate_bytes = cli->rate_bytes,
	    .stop = cli->stop,
	};
	char purpose[80];
	int rc = cli->mode != NULL ? vrms_mode_parse(cli->mode, &take.mode, error) : 0;

	if (rc == 0 && cli->self_contained && take.mode != VRMS_MODE_AUTO &&
	    take.mode != VRMS_MODE_FULL) {
		rc = vrms_error_set(
		    error, -EINVAL,
		    "--self-contained makes a full backup, so it cannot be used with --mode %s",
		    cli->mode);
	}
	if (rc == 0 && cli->note != NULL && !vrms_point_is_note(cli->note)) {
		rc = vrms_error_set(error, -EINVAL,
				    "--note must be one line of UTF-8, %d bytes at most",
				    VRMS_NOTE_BYTES_MAX);
	}
	if (rc == 0) {
		rc = read_inputs(cli, &inputs, &files, error);
	}
	if (rc < 0) {
		return rc;
	}
	take.files = files.rows;
	take.file_count = files.count;
	snprintf(purpose, sizeof(purpose), VRMS_BACKUP_PURPOSE, take.vm);
	rc = vrms_open_for_subject(cli, take.vm, purpose, &open, error);
	take.lock = open.lock;
	if (rc == 0 && cli->images.count > 0) {
		rc = take_images(cli, open.repository, &take, inputs.images, &point, error);
	} else if (rc == 0 && cli->follows_policy) {
		rc = take_by_policy(cli, open.repository, &take, &files, &point, error);
	} else if (rc == 0) {
		rc = vrms_take_vm(cli, open.repository, &take, &files, &point, error);
	}
	if (rc == -EREMOTE) {
		vrms_error_set(error, rc, "%.400s; \"vrms vm backup\" works from any host",
			       error->text);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "backup of '%s'", cli->arguments[0]);
	}
	if (cli->json) {
		json_t *value VRMS_CLEANUP(json_decrefp) = vrms_point_encode(&point);

		vrms_cli_print_json(value);
	} else {
		vrms_take_print(&point);
	}
	return 0;
}

int vrms_command_guard(const struct vrms_cli *cli, struct vrms_error *error)
{
	return vrms_live_guard_run(cli->arguments[0], error);
}
