/* command_files.c - files, extract: a guest's files in a restore point, read by libguestfs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "backup/command/cli.h"
#include "backup/disk/source.h"
#include "backup/files/guest.h"
#include "backup/vm/serve.h"
#include "common/field.h"
#include "common/printable.h"
#include "common/progress.h"
#include "common/units.h"

struct reading {
	const struct vrms_cli *cli;
	struct vrms_point point;
	struct vrms_guestfish *fish;
	struct vrms_serve serve;
	char socket[VRMS_SERVE_SOCKET_BYTES];
	pid_t server;
	/* The server ends with its last client, and libguestfs connects more than once. */
	struct vrms_source first_client;
};

static void reading_done(struct reading *reading)
{
	vrms_guestfish_end(reading->fish);
	vrms_source_close(&reading->first_client);
	if (reading->server > 0) {
		vrms_serve_stop(&reading->serve, reading->server);
	}
	vrms_point_done(&reading->point);
}

static int check_paths(const struct vrms_cli *cli, struct vrms_error *error)
{
	for (int i = 1; i < cli->argument_count; i++) {
		const char *path = cli->arguments[i], *name = strrchr(path, '/');

		if (path[0] != '/' || strstr(path, "/../") != NULL || strcmp(name, "/..") == 0) {
			return vrms_error_set(
			    error, -EINVAL,
			    "'%.200s': a path in the guest begins with '/' and has "
			    "no '..', as /etc/hosts or /Users/Public",
			    vrms_printable(path).text);
		}
	}
	return 0;
}

/* Does all that takes no time, so that mistakes are reported before the appliance boots. */
static int begin(struct reading *reading, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0}; /* The server has its own lock. */
	const struct vrms_cli *cli = reading->cli;
	int rc = check_paths(cli, error);

	if (rc == 0) {
		rc =
		    vrms_open_point(cli, "files", cli->arguments[0], &open, &reading->point, error);
	}
	if (rc == 0 && vrms_point_disk_bytes(&reading->point) == 0) {
		rc = vrms_error_set(error, -ENOENT, "'%s' has no disk", cli->arguments[0]);
	}
	return rc < 0 ? rc : vrms_guestfish_start(cli->stop, &reading->fish, error);
}

static int add_disk(struct reading *reading, const char *name, struct vrms_error *error)
{
	const struct vrms_nbd_options options = {
	    .socket = reading->serve.socket,
	    .export = name,
	    .connections = 1,
	};

	if (reading->first_client.close == NULL) {
		int rc = vrms_source_nbd_open(&options, &reading->first_client, error);

		if (rc < 0) {
			return rc;
		}
	}
	return vrms_guest_add_disk(reading->fish, name, error);
}

/* The appliance gets all disks, because a volume group may span them. */
static int launch(struct reading *reading, struct vrms_error *error)
{
	const struct vrms_point *point = &reading->point;

	reading->serve = vrms_cli_serve(reading->cli, point);
	reading->serve.socket = strcpy(reading->socket, vrms_guestfish_socket(reading->fish));
	reading->serve.outlives = false;
	vrms_progress_doing("starting libguestfs");
	int rc = vrms_serve_start(&reading->serve, &reading->server, error);

	if (rc == 0) {
		rc = vrms_guestfish_grant(reading->fish, error);
	}
	for (size_t i = 0; i < point->part_count && rc == 0; i++) {
		rc = point->parts[i].is_disk ? add_disk(reading, point->parts[i].name, error) : 0;
	}
	if (rc == 0) {
		rc = vrms_guest_launch(reading->fish, error);
	}
	vrms_progress_doing(NULL);
	vrms_progress_clear();
	return rc;
}

static int mount_guest(const struct reading *reading, json_t *unmounted, struct vrms_error *error)
{
	int rc = vrms_guest_mount(reading->fish, reading->cli->filesystem, unmounted, error);

	VRMS_EACH_MEMBER (place, reason, unmounted) {
		VRMS_CLI_SAY("note: the guest's '%.100s' is left out: %s\n",
			     vrms_printable(place).text, json_string_value(reason));
	}
	return rc;
}

int vrms_command_files(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct reading reading VRMS_CLEANUP(reading_done) = {.cli = cli};
	int rc = begin(&reading, error);

	if (rc == 0) {
		rc = launch(&reading, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (cli->argument_count == 1 && cli->filesystem == NULL) {
		return vrms_guest_print_filesystems(reading.fish, stdout, error);
	}
	json_auto_t *unmounted = json_object();

	rc = mount_guest(&reading, unmounted, error);
	if (rc < 0) {
		return rc;
	}
	return vrms_guest_print_path(reading.fish,
				     cli->argument_count > 1 ? cli->arguments[1] : "/", stdout,
				     error);
}

/* Nothing is written unless all paths exist. */
static int copy_paths(const struct reading *reading, struct vrms_unpack *unpack,
		      struct vrms_error *error)
{
	const struct vrms_cli *cli = reading->cli;
	json_auto_t *unmounted = json_object();
	int rc = mount_guest(reading, unmounted, error);

	for (int i = 1; i < cli->argument_count && rc == 0; i++) {
		rc = vrms_guest_check_path(reading->fish, cli->arguments[i], error);
	}
	for (int i = 1; i < cli->argument_count && rc == 0; i++) {
		rc = vrms_guest_copy(reading->fish, cli->arguments[i], unmounted, unpack, error);
		if (rc < 0) {
			vrms_error_wrap(error, rc, "'%.200s' is not copied completely",
					vrms_printable(cli->arguments[i]).text);
		}
	}
	return rc;
}

static void print_missed(const char *text)
{
	vrms_progress_clear();
	VRMS_CLI_SAY("cannot copy ");
	vrms_printable_line(text, stderr);
}

static void print_totals(const struct reading *reading, const struct vrms_unpack_totals *totals)
{
	const struct vrms_cli *cli = reading->cli;

	vrms_progress_clear();
	if (totals->left_out > 0) {
		VRMS_CLI_SAY("note: devices and pipes that are left out: %" PRIu64 "\n",
			     totals->left_out);
	}
	if (cli->tar == NULL || strcmp(cli->tar, "-") != 0) {
		printf("%s@%" PRIu64 ": %" PRIu64 " file%s, %s to %s\n", reading->point.vm,
		       reading->point.sequence, totals->files, totals->files == 1 ? "" : "s",
		       vrms_units_size(totals->bytes).text,
		       cli->tar != NULL ? cli->tar : cli->output);
	}
}

int vrms_command_extract(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct reading reading VRMS_CLEANUP(reading_done) = {.cli = cli};
	struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) = NULL;
	struct vrms_unpack_totals totals;

	if ((cli->output == NULL) == (cli->tar == NULL)) {
		return vrms_error_set(error, -EINVAL, "give either --output DIR or --tar FILE");
	}
	int rc = begin(&reading, error);

	if (rc == 0) {
		rc = cli->tar != NULL
			 ? vrms_unpack_to_tar(cli->tar, print_missed, &unpack, error)
			 : vrms_unpack_to_folder(cli->output, print_missed, &unpack, error);
	}
	if (rc == 0) {
		rc = launch(&reading, error);
	}
	if (rc == 0) {
		rc = copy_paths(&reading, unpack, error);
	}
	if (rc == 0) {
		rc = vrms_unpack_finish(unpack, &totals, error);
	}
	if (rc < 0) {
		return rc;
	}
	print_totals(&reading, &totals);
	if (totals.missed > 0) {
		return vrms_error_set(error, -ENODATA,
				      "the copy is not complete; files and directories that are "
				      "missing or damaged in it: %" PRIu64,
				      totals.missed);
	}
	return 0;
}
