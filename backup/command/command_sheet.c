/* command_sheet.c - sheet: one page with all that is needed after the loss of the site.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "backup/command/command_sheet.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "backup/remote/record.h"
#include "backup/remote/s3_sign.h"
#include "backup/repository/recovery_key.h"
#include "backup/repository/status_record.h"
#include "backup/site/site.h"
#include "common/host.h"
#include "common/local_time.h"
#include "common/printable.h"
#include "config.h"
#include "common/field.h"
#include "common/format.h"

enum { COLUMNS = 80, LIST_LINES_MAX = 4, MORE_COLUMNS = 16 };

#define KEY_FILE         VRMS_CONFDIR "/backup.key"
#define CREDENTIALS_FILE VRMS_CONFDIR "/%s.s3"

struct sheet {
	const struct vrms_policy_world *world;
	struct vrms_repository *repository;
	const json_t *record;
};

/* A list of names that is wrapped, and cut so that the sheet stays one page. */
struct list {
	const char *title;
	int line, column;
	size_t left_out;
};

static void list_add(struct list *list, const char *name, const char *remark)
{
	struct vrms_printable word = vrms_printable_cut(name, COLUMNS / 2);
	int columns = 1 + word.columns + (int)strlen(remark);
	bool is_last_line = list->line == LIST_LINES_MAX - 1;

	if (list->column == 0) {
		list->column = printf("%s:", list->title);
	} else if (list->left_out == 0) {
		list->column += printf(",");
	}
	if (list->left_out > 0 ||
	    (is_last_line && list->column + columns >= COLUMNS - MORE_COLUMNS)) {
		list->left_out++;
		return;
	}
	if (list->column + columns >= COLUMNS) {
		list->line++;
		list->column = printf("\n ") - 1;
	}
	printf(" %s%s", word.text, remark);
	list->column += columns;
}

static void list_end(const struct list *list)
{
	if (list->left_out > 0) {
		printf(" and %zu more", list->left_out);
	}
	if (list->column > 0) {
		putchar('\n');
	}
}

static void print_indented(const char *text)
{
	while (*text != '\0') {
		int length = (int)strcspn(text, "\n");

		printf("    %.*s\n", length, text);
		text += length + (text[length] == '\n');
	}
}

/* Returns the time of the last complete copy to the remote, or 0. */
static int64_t copied_s(const struct sheet *sheet, const struct vrms_policy_remote *remote)
{
	struct vrms_offsite_record record;

	return vrms_offsite_record_read(sheet->repository, remote, &record, NULL) < 0
		   ? 0
		   : record.copied_s;
}

/* Returns the remote with the newest copy, or NULL if none has one. */
static const struct vrms_policy_remote *best_remote(const struct sheet *sheet)
{
	const struct vrms_policies *policies = sheet->world->policies;
	const struct vrms_policy_remote *best = NULL;
	int64_t best_s = 0;

	for (size_t i = 0; i < policies->remote_count; i++) {
		int64_t time_s = copied_s(sheet, &policies->remotes[i]);

		if (time_s > best_s) {
			best = &policies->remotes[i];
			best_s = time_s;
		}
	}
	return best;
}

static bool has_copy(const struct sheet *sheet)
{
	return json_object_size(vrms_status_copies(sheet->record)) > 0 ||
	       best_remote(sheet) != NULL;
}

static void print_places(const struct sheet *sheet)
{
	char id[VRMS_ID_TEXT_BYTES];

	vrms_id_print(&vrms_repository_config(sheet->repository)->id, id);
	printf("Repository: %s, id %s\n", vrms_printable(sheet->world->cli.repository).text, id);
	for (size_t i = 0; i < sheet->world->policies->remote_count; i++) {
		const struct vrms_policy_remote *remote = &sheet->world->policies->remotes[i];
		int64_t made_s = copied_s(sheet, remote);

		printf("Copy: remote %s, made %s\n", remote->name,
		       made_s > 0 ? vrms_local_time(made_s).text : "NEVER");
	}
	VRMS_EACH_MEMBER (place, time_s, vrms_status_copies(sheet->record)) {
		printf("Copy: %s", vrms_printable(place).text);
		if (json_integer_value(time_s) > 0) {
			printf(", made %s (needs its own sheet if encrypted)",
			       vrms_local_time(json_integer_value(time_s)).text);
		}
		putchar('\n');
	}
	if (!has_copy(sheet)) {
		printf("NO COPY IS KNOWN. This sheet is of no use if the repository is lost.\n");
	}
}

static void print_vms(const struct vrms_saved_site *site)
{
	struct list vms = {"VMs in start order"};

	for (size_t i = 0; i < site->vm_count; i++) {
		const struct vrms_saved_site_vm *vm = &site->vms[i];

		if (vm->point != NULL) {
			list_add(&vms, vm->name,
				 site->point != NULL && !vm->is_in_cluster ? " (not in the cluster)"
				 : vm->is_stopped                          ? " (stopped)"
									   : "");
		}
	}
	list_end(&vms);
}

static void print_missing(const struct sheet *sheet, const struct vrms_saved_site *site)
{
	const struct vrms_policies *policies = sheet->world->policies;
	struct list missing = {"Not in the repository"};

	list_add(&missing, "the hosts' operating systems", "");
	if (site->point == NULL) {
		list_add(&missing, "the cluster's settings", "");
	} else if (!vrms_repository_config(sheet->repository)->is_encrypted) {
		list_add(&missing, "passwords and keys", "");
	}
	for (size_t i = 0; i < policies->remote_count; i++) {
		if (policies->remotes[i].ca_file[0] != '\0') {
			list_add(&missing, policies->remotes[i].name, "'s ca_file");
		}
	}
	for (size_t i = 0; i < site->vm_count; i++) {
		const struct vrms_saved_site_vm *vm = &site->vms[i];

		if (vm->point == NULL || vm->point->gaps.count > 0) {
			list_add(&missing, vm->name,
				 vm->point == NULL ? " (no backup)" : " (in part)");
		}
	}
	list_end(&missing);
}

static int print_key(const struct sheet *sheet, struct vrms_error *error)
{
	const struct vrms_key *master = vrms_repository_master(sheet->repository);
	char key[VRMS_RECOVERY_KEY_TEXT_BYTES];

	if (master == NULL) {
		return 0;
	}
	int rc = vrms_recovery_key_print(master, &vrms_repository_config(sheet->repository)->id,
					 key, error);

	if (rc == 0) {
		printf("Type the recovery key, whose lines have check digits, into " KEY_FILE
		       ":\n");
		print_indented(key);
	}
	return rc;
}

/* A server does not say which character of a secret is wrong, or even that the secret is. */
static int print_credentials(const struct vrms_policy_remote *remote, struct vrms_error *error)
{
	struct vrms_s3_credentials credentials;
	char text[sizeof(credentials) + 64];
	uint8_t digest[VRMS_DIGEST_BYTES];
	int rc = vrms_s3_credentials_read(remote->credentials_file, &credentials, error);

	if (rc < 0) {
		return rc;
	}
	snprintf(text, sizeof(text), "aws_access_key_id = %s\naws_secret_access_key = %s\n",
		 credentials.key_id, credentials.secret);
	rc = vrms_digest(text, strlen(text), digest, error);
	if (rc == 0) {
		printf("Type the credentials into " CREDENTIALS_FILE ":\n", remote->name);
		print_indented(text);
		printf("If they are typed right, the file's sha256sum begins with %02x%02x%02x.\n",
		       digest[0], digest[1], digest[2]);
	}
	return rc;
}

/* The sections lack their times, so that the new site does not copy into the old site's bucket. */
static void print_settings(const struct sheet *sheet)
{
	const struct vrms_policies *policies = sheet->world->policies;
	bool is_encrypted = vrms_repository_config(sheet->repository)->is_encrypted;

	if (is_encrypted || policies->remote_count > 0) {
		printf("Type the settings into " VRMS_POLICY_CONFIG ":\n%s",
		       is_encrypted ? "    key_file = " KEY_FILE "\n" : "");
	}
	for (size_t i = 0; i < policies->remote_count; i++) {
		const struct vrms_policy_remote *remote = &policies->remotes[i];

		printf("    [remote %s]\n    url = %s\n    region = %s\n    credentials_file "
		       "= " CREDENTIALS_FILE "\n",
		       remote->name, remote->url, remote->region, remote->name);
		if (remote->ca_file[0] != '\0') {
			printf("    ca_file = %s\n", remote->ca_file);
		}
	}
}

static void print_commands(const struct sheet *sheet)
{
	const struct vrms_policy_remote *remote = best_remote(sheet);
	const char *from = remote != NULL ? remote->name : "DIR";

	printf("\n3. On one host, list the restore points, write a plan, edit it, and run it.\n%s",
	       remote != NULL
		   ? "After an intrusion, add --as-of with a date before it to each command.\n"
		   : "DIR is the directory at which you have mounted the repository or a copy.\n");
	printf("    %s list --repository %s\n"
	       "    %s recover --repository %s --plan /root/plan\n"
	       "    %s recover --repository %s /root/plan\n",
	       vrms_cli_name, from, vrms_cli_name, from, vrms_cli_name, from);
}

static int print_steps(const struct sheet *sheet, struct vrms_error *error)
{
	const struct vrms_policies *policies = sheet->world->policies;

	printf("\n1. Build a cluster with VRMS " PACKAGE_VERSION
	       " or later, and run \"vrms setup\".\n"
	       "\n2. On each host, run \"umask 077\", and make the files that follow, if any.\n");
	int rc = print_key(sheet, error);

	for (size_t i = 0; i < policies->remote_count && rc == 0; i++) {
		rc = print_credentials(&policies->remotes[i], error);
	}
	if (rc == 0) {
		print_settings(sheet);
		print_commands(sheet);
	}
	return rc;
}

static int print_sheet(const struct sheet *sheet, struct vrms_error *error)
{
	struct vrms_saved_site site VRMS_CLEANUP(vrms_saved_site_done) = {0};
	int rc = vrms_saved_site_read(sheet->repository, NULL, &site, error);

	if (rc < 0) {
		return rc;
	}
	printf("VRMS RECOVERY SHEET\n"
	       "Printed %s on %s with VRMS " PACKAGE_VERSION ".\n"
	       "Keep it locked up, away from the site. Whoever has it can read the backups.\n\n",
	       vrms_local_time(time(NULL)).text, vrms_printable(vrms_host_name()).text);
	print_places(sheet);
	print_vms(&site);
	print_missing(sheet, &site);
	rc = print_steps(sheet, error);
	if (rc < 0) {
		return rc;
	}
	if (fflush(stdout) != 0 || ferror(stdout)) {
		return vrms_error_set(error, -EIO, "the sheet could not be written");
	}
	return 0;
}

/* The sheet is good without the note, so a repository that is read-only or busy is no error. */
static void note_sheet(const struct vrms_cli *cli)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_error why = {0};

	if (vrms_open_repository(cli, VRMS_LOCK_WRITER, "sheet", &open, &why) < 0 ||
	    vrms_status_note_sheet(open.repository, &why) < 0) {
		vrms_error_wrap(&why, 0, "\"status\" will not know of this sheet");
		vrms_cli_note(why.text);
	}
}

static int note_place(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};

	if (cli->copy_at[0] == '\0' || !vrms_point_is_note(cli->copy_at)) {
		return vrms_error_set(error, -EINVAL,
				      "--copy-at: give one line of UTF-8, of %d bytes at most",
				      VRMS_NOTE_BYTES_MAX);
	}
	int rc = vrms_open_repository(cli, VRMS_LOCK_WRITER, "sheet", &open, error);

	return rc < 0 ? rc : vrms_status_note_copy(open.repository, cli->copy_at, 0, error);
}

int vrms_command_sheet(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policy_world world VRMS_CLEANUP(vrms_policy_world_done) = {0};
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	json_auto_t *record = NULL;
	int rc = vrms_policy_world_read(cli, true, &world, error);

	if (rc == 0) {
		rc = vrms_cli_refuse_remote(&world.cli, error);
	}
	if (rc == 0 && cli->copy_at != NULL) {
		rc = note_place(&world.cli, error);
	}
	if (rc == 0) {
		rc = vrms_open_repository(&world.cli, VRMS_LOCK_READER, "sheet", &open, error);
	}
	if (rc == 0) {
		rc = vrms_status_read(open.repository, &record, error);
	}
	if (rc == 0) {
		rc = print_sheet(&(struct sheet){&world, open.repository, record}, error);
	}
	if (rc == 0) {
		note_sheet(&world.cli);
	}
	return rc;
}

static void warn(json_t *names, const char *name, const char *text)
{
	fflush(stdout);
	VRMS_CLI_SAY("warning: %s\n", text);
	vrms_field_append(names, name);
}

json_t *vrms_sheet_warn(const struct vrms_policy_world *world, struct vrms_repository *repository,
			const struct vrms_point_list *points, const json_t *record)
{
	json_t *names = json_array();
	bool has_originals = false;

	if (vrms_repository_store(repository)->is_distant) {
		return names;
	}
	for (size_t i = 0; i < points->count; i++) {
		has_originals = has_originals || points->points[i].fetched_s == 0;
	}
	if (vrms_repository_config(repository)->is_encrypted && vrms_status_sheet_s(record) == 0) {
		warn(names, "key-on-hosts-alone",
		     vrms_format("the key may lie on the hosts alone: print \"%s sheet\", and keep "
				 "it at another place",
				 vrms_cli_name)
			 .text);
	}
	if (has_originals && !has_copy(&(struct sheet){world, repository, record})) {
		warn(names, "only-copy",
		     vrms_format("no copy of the repository is known: make one with \"%s copy\", "
				 "or name one with \"%s sheet --copy-at\"",
				 vrms_cli_name, vrms_cli_name)
			 .text);
	}
	return names;
}

void vrms_sheet_note_copy(const struct vrms_cli *cli)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_cli at_once = *cli;
	struct stat from, to;
	char place[PATH_MAX];

	at_once.lock_wait_ms = 0;
	if (stat(cli->repository, &from) == 0 && stat(cli->to, &to) == 0 &&
	    from.st_dev != to.st_dev && realpath(cli->to, place) != NULL &&
	    vrms_open_repository(&at_once, VRMS_LOCK_WRITER, "a copy", &open, NULL) == 0) {
		struct vrms_error why = {0};

		if (vrms_status_note_copy(open.repository, place, time(NULL), &why) < 0) {
			vrms_cli_note(why.text);
		}
	}
}
