/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/cli.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/repository/reserve.h"
#include "common/child.h"
#include "common/field.h"
#include "common/file.h"
#include "common/local_time.h"
#include "common/text.h"

enum { KEY_BYTES_MAX = 1 << 20, KEY_COMMAND_MS = 60000, CONFIG_BYTES_MAX = 1 << 20 };

const char *vrms_cli_name = "vrms-backup";

/* A command that has been stopped already may need the key to undo its work. */
static int run_key_command(const char *command, const atomic_bool *stop, char **ret_secret,
			   size_t *ret_size, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("/bin/sh", "-c", command),
					     .timeout_ms = KEY_COMMAND_MS,
					     .dies_with_parent = true,
					     .stop =
						 stop != NULL && !atomic_load(stop) ? stop : NULL};
	int rc = vrms_child_run(&spec, &result, error);

	if (rc == -ECANCELED) {
		return vrms_error_set(error, rc, "stopped");
	}
	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "key command '%s' ended with %d", command,
				      result.exit_code);
	}
	*ret_secret = VRMS_TAKE(result.output);
	*ret_size = result.output_size;
	return 0;
}

void vrms_cli_warn_of_readers(const char *file)
{
	struct stat status;

	if (stat(file, &status) == 0 && S_ISREG(status.st_mode) &&
	    (status.st_mode & S_IROTH) != 0) {
		VRMS_CLI_SAY("warning: every user can read the key in '%s'\n", file);
	}
}

/* Earlier programs let a key of --key-command end at its first zero byte: what they made with one
 * still opens. */
static int open_with(const struct vrms_cli *cli, struct vrms_open *open, struct vrms_error *error)
{
	const struct vrms_store *store = open->remote != NULL ? vrms_offsite_port(open->remote)
							      : vrms_store_posix_port(open->posix);
	struct vrms_secret secret = {open->secret, open->secret_size};
	int rc = vrms_repository_open(store, open->secret != NULL ? &secret : NULL,
				      &open->repository, error);

	if (rc != -EKEYREJECTED || cli->key_command == NULL || open->secret == NULL ||
	    open->secret[0] == '\0' || strlen(open->secret) >= open->secret_size) {
		return rc;
	}
	secret.size = strlen(open->secret);
	if (vrms_repository_open(store, &secret, &open->repository, NULL) < 0) {
		return rc;
	}
	vrms_error_clear(error);
	VRMS_CLI_SAY("warning: the first %zu bytes of the key open this repository: "
		     "run \"rekey\"\n",
		     secret.size);
	return 0;
}

int vrms_cli_secret(const char *file, const char *command, const atomic_bool *stop,
		    char **ret_secret, size_t *ret_size, struct vrms_error *error)
{
	int rc = 0;

	*ret_secret = NULL;
	*ret_size = 0;
	if (command != NULL) {
		rc = run_key_command(command, stop, ret_secret, ret_size, error);
	} else if (file != NULL) {
		rc = vrms_file_read(file, KEY_BYTES_MAX, ret_secret, ret_size, error);
		vrms_cli_warn_of_readers(file);
	}
	/* An editor's final newline is not part of the key. */
	if (rc == 0 && *ret_size > 0 && (*ret_secret)[*ret_size - 1] == '\n') {
		(*ret_size)--;
	}
	if (rc == 0 && *ret_secret != NULL && *ret_size == 0) {
		rc = vrms_error_set(error, -EINVAL, "the key is empty");
	}
	if (rc < 0) {
		free(VRMS_TAKE(*ret_secret));
	}
	return rc;
}

void vrms_open_done(struct vrms_open *open)
{
	vrms_repository_close(open->repository);
	vrms_store_posix_close(open->posix);
	vrms_lock_release(open->lock);
	vrms_offsite_close(open->remote);
	if (open->secret != NULL) {
		explicit_bzero(open->secret, open->secret_size);
	}
	free(open->secret);
	memset(open, 0, sizeof(*open));
}

static int ask_lock(const void *context, struct vrms_error *error)
{
	assert(vrms_lock_is_writer(context));
	return vrms_lock_check(context, error);
}

int vrms_cli_read_policies(const struct vrms_cli *cli, bool is_optional,
			   struct vrms_policies **ret_policies, struct vrms_error *error)
{
	const char *path = cli->config != NULL ? cli->config : VRMS_POLICY_CONFIG;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	/* Who takes what is due by the file needs one that says something. */
	int rc = is_optional ? vrms_text_read(path, CONFIG_BYTES_MAX, &text, NULL, error)
			     : vrms_text_read_some(path, CONFIG_BYTES_MAX, &text, error);

	if (rc == -ENOENT && is_optional && cli->config == NULL) {
		vrms_error_clear(error);
		rc = 0;
	}
	return rc < 0 ? rc
		      : vrms_policies_parse(text != NULL ? text : "", path, ret_policies, error);
}

int vrms_cli_find_remote(const struct vrms_cli *cli, const char *name,
			 struct vrms_policies **ret_policies,
			 const struct vrms_policy_remote **ret_remote, struct vrms_error *error)
{
	struct stat status;

	*ret_remote = NULL;
	if (name == NULL || strchr(name, '/') != NULL) {
		return 0;
	}
	int rc = vrms_cli_read_policies(cli, true, ret_policies, error);

	if (rc == 0) {
		*ret_remote = vrms_policies_remote(*ret_policies, name);
	} else if (stat(name, &status) == 0) { /* A directory needs no usable backup.conf. */
		vrms_error_clear(error);
		rc = 0;
	}
	return rc;
}

int vrms_cli_refuse_remote(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	const struct vrms_policy_remote *remote;

	if (vrms_cli_find_remote(cli, cli->repository, &policies, &remote, NULL) == 0 &&
	    remote != NULL) {
		return vrms_error_set(error, -EROFS,
				      "'%s' is a remote, which only \"copy --to %s\" can change",
				      remote->name, remote->name);
	}
	if (cli->as_of != NULL) {
		return vrms_error_set(error, -EINVAL, "--as-of is only for reading a remote");
	}
	return 0;
}

void vrms_cli_warn(const char *text)
{
	VRMS_CLI_SAY("warning: %s\n", text);
}

/* A copy has the key of the repository in backup.conf, unless another one is given. */
static int open_remote(const struct vrms_cli *cli, const struct vrms_policies *policies,
		       const struct vrms_policy_remote *settings, struct vrms_open *open,
		       struct vrms_error *error)
{
	struct vrms_offsite_request request = {settings, cli->as_of, cli->stop, vrms_cli_warn};
	struct vrms_cli keyed = *cli;

	if (cli->key_file == NULL && cli->key_command == NULL) {
		keyed.key_file = policies->key_file[0] != '\0' ? policies->key_file : NULL;
		keyed.key_command = policies->key_command[0] != '\0' ? policies->key_command : NULL;
	}
	int rc = vrms_cli_secret(keyed.key_file, keyed.key_command, cli->stop, &open->secret,
				 &open->secret_size, error);

	if (rc == 0) {
		rc = vrms_offsite_open(&request, &open->remote, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = open_with(&keyed, open, error);
	if (rc == 0) {
		rc = vrms_offsite_authenticate(open->remote, open->repository, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "the copy of %s",
					vrms_local_time(vrms_offsite_time_s(open->remote)).text)
		      : 0;
}

int vrms_open_unlocked(const struct vrms_cli *cli, struct vrms_open *ret_open,
		       struct vrms_error *error)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	const struct vrms_policy_remote *remote;
	int rc;

	memset(ret_open, 0, sizeof(*ret_open));
	if (cli->repository == NULL) {
		return vrms_error_set(
		    error, -EINVAL,
		    "no repository is named: give --repository, or set it in backup.conf");
	}
	rc = vrms_cli_find_remote(cli, cli->repository, &policies, &remote, error);
	if (remote != NULL) {
		rc = open_remote(cli, policies, remote, ret_open, error);
		return rc < 0 ? vrms_error_wrap(error, rc, "remote '%s'", remote->name) : 0;
	}
	if (rc == 0 && cli->as_of != NULL) {
		rc = vrms_error_set(error, -EINVAL, "--as-of needs a remote, and '%s' is none",
				    cli->repository);
	}
	if (rc == 0) {
		rc = vrms_store_posix_open(cli->repository, &ret_open->posix, error);
	}
	if (rc == 0) {
		rc = vrms_cli_secret(cli->key_file, cli->key_command, cli->stop, &ret_open->secret,
				     &ret_open->secret_size, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = open_with(cli, ret_open, error);
	return rc < 0 ? vrms_error_wrap(error, rc, "repository '%s'", cli->repository) : 0;
}

static int open_locked(const struct vrms_cli *cli, const struct vrms_lock_request *request,
		       struct vrms_open *ret_open, struct vrms_error *error)
{
	int rc = request->kind != VRMS_LOCK_READER ? vrms_cli_refuse_remote(cli, error) : 0;

	if (rc == 0) {
		rc = vrms_open_unlocked(cli, ret_open, error);
	}
	if (rc < 0 || ret_open->remote != NULL) {
		return rc;
	}
	rc = vrms_lock_take(request, &ret_open->lock, error);
	if (rc == 0 && request->kind != VRMS_LOCK_READER) {
		rc = vrms_store_posix_revoke_removals(ret_open->posix,
						      request->kind == VRMS_LOCK_EXCLUSIVE, error);
	}
	if (rc == 0 && request->kind != VRMS_LOCK_READER) {
		rc = vrms_repository_load_damages(ret_open->repository, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "repository '%s'", cli->repository);
	}
	if (request->kind == VRMS_LOCK_WRITER) {
		vrms_reserve_make(cli->repository, false);
	}
	vrms_store_posix_set_owner(ret_open->posix, vrms_lock_subject_name(ret_open->lock));
	vrms_repository_set_guard(ret_open->repository, request->kind, ask_lock, ret_open->lock);
	return 0;
}

int vrms_open_repository(const struct vrms_cli *cli, enum vrms_lock_kind kind, const char *purpose,
			 struct vrms_open *ret_open, struct vrms_error *error)
{
	const struct vrms_lock_request request = {cli->repository, kind, purpose, cli->lock_wait_ms,
						  cli->stop};

	return open_locked(cli, &request, ret_open, error);
}

int vrms_open_for_subject(const struct vrms_cli *cli, const char *subject, const char *purpose,
			  struct vrms_open *ret_open, struct vrms_error *error)
{
	const struct vrms_lock_request request = {cli->repository,   VRMS_LOCK_WRITER, purpose,
						  cli->lock_wait_ms, cli->stop,        subject};

	return open_locked(cli, &request, ret_open, error);
}

int vrms_open_point(const struct vrms_cli *cli, const char *purpose, const char *name,
		    struct vrms_open *ret_open, struct vrms_point *ret_point,
		    struct vrms_error *error)
{
	int rc = vrms_open_repository(cli, VRMS_LOCK_READER, purpose, ret_open, error);

	return rc < 0 ? rc : vrms_point_read(ret_open->repository, name, ret_point, error);
}

int vrms_open_second(const struct vrms_cli *cli, enum vrms_lock_kind kind, const char *purpose,
		     struct vrms_open *ret_open, struct vrms_error *error)
{
	struct vrms_cli second = {
	    .repository = cli->to,
	    .key_file = cli->to_key_file,
	    .config = cli->config,
	    .lock_wait_ms = cli->lock_wait_ms,
	    .stop = cli->stop,
	};

	memset(ret_open, 0, sizeof(*ret_open));
	if (cli->to == NULL) {
		return vrms_error_set(
		    error, -EINVAL,
		    "say with --to DIR or --to REMOTE to which repository the points are copied");
	}
	return vrms_open_repository(&second, kind, purpose, ret_open, error);
}

void vrms_cli_note(const char *text)
{
	VRMS_CLI_SAY("note: %s\n", text);
}

void vrms_cli_report(const struct vrms_cli *cli, json_t *members)
{
	if (cli->result != NULL) {
		json_object_update(cli->result, members);
	}
	json_decref(members);
}

void vrms_cli_report_image(const struct vrms_cli *cli, const struct vrms_point_part *part,
			   const char *path)
{
	if (cli->result != NULL) {
		vrms_field_push(cli->result, "disks",
				json_pack("{s:s, s:s, s:I}", "name", part->name, "path", path,
					  "bytes", (json_int_t)part->bytes));
	}
}

void vrms_cli_report_point(const struct vrms_cli *cli, const struct vrms_point *point)
{
	vrms_cli_report(cli, json_pack("{s:s, s:I}", "vm", point->vm, "sequence",
				       (json_int_t)point->sequence));
}

void vrms_cli_print_json(const json_t *value)
{
	json_dumpf(value, stdout, JSON_INDENT(1));
	putchar('\n');
}
