/* cli.h - what vrms-backup's commands share: options, the open repository, output.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_CLI_H
#define VRMS_BACKUP_COMMAND_CLI_H

#include <stdatomic.h>

#include "backup/repository/lock.h"
#include "backup/repository/point.h"
#include "backup/repository/repository.h"
#include "backup/policy/policy.h"
#include "backup/remote/remote.h"
#include "backup/vm/serve.h"
#include "common/param.h"

#define VRMS_POLICY_CONFIG VRMS_CONFDIR "/backup.conf"

enum { VRMS_CLI_LIST_MAX = VRMS_TEXTS_MAX };

/* One field per option of the table in main.c. */
struct vrms_cli {
	const char *repository, *key_file, *key_command, *as_of;
	const char *new_key_file, *new_key_command;
	const char *mode, *hash, *compression, *format, *name, *output, *to, *to_key_file;
	const char *connect, *scratch, *config, *socket, *wait_for, *note;
	struct vrms_texts images, files, disks, excluded;
	uint64_t block_bytes, pack_bytes, rate_bytes, budget_bytes;
	int64_t level, threads, lock_wait_ms, timeout_ms, keep[VRMS_KEEP_COUNT], live_pct;
	bool encrypt, fast, self_contained, json, dry_run, overwrite, only_new, chain, force,
	    no_freeze, define, cluster_config, writable, no_copy, whole, salvage, is_kept, trust;
	const char *copy_at, *filesystem, *tar;
	bool nagios, yes;
	bool copies, follows_policy, pairs, all, links_down;
	const char *plan, *site, *take_over;
	uint64_t memory_bytes;
	bool rehearse, report;
	json_t *result; /* for --json, of the commands that only print their progress; or NULL */
	char **arguments;
	int argument_count;
	const atomic_bool *stop;
};

/* The repository that --repository or VRMS_BACKUP_REPOSITORY names, open and locked.  A remote can
 * only be read, and has neither `posix` nor `lock`. */
struct vrms_open {
	struct vrms_offsite *remote; /* NULL for a directory */
	struct vrms_store_posix *posix;
	struct vrms_lock *lock;
	struct vrms_repository *repository;
	char *secret;
	size_t secret_size;
};
void vrms_open_done(struct vrms_open *open);
VRMS_MUST_CHECK int vrms_open_repository(const struct vrms_cli *cli, enum vrms_lock_kind kind,
					 const char *purpose, struct vrms_open *ret_open,
					 struct vrms_error *error);

/* Opens it for a writer who locks only a subject (backup/repository/lock.h). */
VRMS_MUST_CHECK int vrms_open_for_subject(const struct vrms_cli *cli, const char *subject,
					  const char *purpose, struct vrms_open *ret_open,
					  struct vrms_error *error);

/* Opens it without a lock.  A prune may then remove what is being read. */
VRMS_MUST_CHECK int vrms_open_unlocked(const struct vrms_cli *cli, struct vrms_open *ret_open,
				       struct vrms_error *error);

/* Opens the repository as a reader, and reads the point of that name.  The caller calls _done on
 * both in every case. */
VRMS_MUST_CHECK int vrms_open_point(const struct vrms_cli *cli, const char *purpose,
				    const char *name, struct vrms_open *ret_open,
				    struct vrms_point *ret_point, struct vrms_error *error);

/* As vrms_open_repository() for one that --to and --to-key-file name. */
VRMS_MUST_CHECK int vrms_open_second(const struct vrms_cli *cli, enum vrms_lock_kind kind,
				     const char *purpose, struct vrms_open *ret_open,
				     struct vrms_error *error);

/* Reads backup.conf, or the file of --config.  With is_optional the default file may be missing. */
VRMS_MUST_CHECK int vrms_cli_read_policies(const struct vrms_cli *cli, bool is_optional,
					   struct vrms_policies **ret_policies,
					   struct vrms_error *error);

/* Finds the remote that the value of --repository or --to names.  ret_remote is NULL if it names a
 * directory, and otherwise points into the policies, which the caller frees. */
VRMS_MUST_CHECK int vrms_cli_find_remote(const struct vrms_cli *cli, const char *name,
					 struct vrms_policies **ret_policies,
					 const struct vrms_policy_remote **ret_remote,
					 struct vrms_error *error);

/* Returns -EROFS if --repository names a remote. */
VRMS_MUST_CHECK int vrms_cli_refuse_remote(const struct vrms_cli *cli, struct vrms_error *error);

/* Prints a warning if every user can read the file, which holds a key. */
void vrms_cli_warn_of_readers(const char *file);

/* Reads a key; ret_secret stays NULL when neither is given. */
VRMS_MUST_CHECK int vrms_cli_secret(const char *file, const char *command, const atomic_bool *stop,
				    char **ret_secret, size_t *ret_size, struct vrms_error *error);

/* This is "vrms backup" if the program was called that way, and otherwise "vrms-backup". */
extern const char *vrms_cli_name;
/* Prints a message with that name before it on standard error. */
#define VRMS_CLI_SAY(format, ...) fprintf(stderr, "%s: " format, vrms_cli_name, ##__VA_ARGS__)

/* "vrms-backup: note: TEXT" on standard error. */
void vrms_cli_note(const char *text);
/* Prints a warning to standard error. */
void vrms_cli_warn(const char *text);

/* Prints the value on standard output. */
void vrms_cli_print_json(const json_t *value);

/* Names the points that cannot be read, on standard error. */
void vrms_cli_tell_damaged(const struct vrms_point_list *list);

/* Describes a server for the point, with the repository and the key of the command line. */
struct vrms_serve vrms_cli_serve(const struct vrms_cli *cli, const struct vrms_point *point);

/* What a point does not hold, and why. */
void vrms_cli_print_gaps(const struct vrms_point *point);

/* These add to the result that --json prints: an object's members, whose reference is taken over,
 * the point that was worked on, and an image that was written. */
void vrms_cli_report(const struct vrms_cli *cli, json_t *members);
void vrms_cli_report_point(const struct vrms_cli *cli, const struct vrms_point *point);
void vrms_cli_report_image(const struct vrms_cli *cli, const struct vrms_point_part *part,
			   const char *path);

/* The commands, each in its file. */
int vrms_command_init(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_take(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_guard(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_list(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_show(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_diff(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_restore(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_files(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_extract(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_sheet(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_serve(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_boot(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_test_restore(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_copy(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_export(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_export_chain(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_verify(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_check(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_repair(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_prune(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_rename(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_keep(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_remove(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_stats(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_rekey(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_unlock(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_release(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_schedule(const struct vrms_cli *cli, struct vrms_error *error);
int vrms_command_status(const struct vrms_cli *cli, struct vrms_error *error);

#endif
