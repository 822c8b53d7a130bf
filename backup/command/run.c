/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/run.h"

#include <sys/stat.h>

#include "backup/command/command_policy.h"
#include "backup/repository/lock.h"
#include "common/divert.h"
#include "common/interrupt.h"
#include "common/progress.h"

enum { GRACE_MS = 250 };

int vrms_run_completed(vrms_run_fn *command, const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policy_world world VRMS_CLEANUP(vrms_policy_world_done) = {0};
	bool reads_file_itself = command == vrms_command_schedule ||
				 command == vrms_command_status || command == vrms_command_sheet;

	if (cli->repository != NULL || reads_file_itself || command == vrms_command_guard) {
		return command(cli, error);
	}
	return vrms_policy_world_read(cli, true, &world, error) ?: command(&world.cli, error);
}

static bool has_nothing_to_undo(vrms_run_fn *command)
{
	return command == vrms_command_list || command == vrms_command_show ||
	       command == vrms_command_diff || command == vrms_command_stats ||
	       command == vrms_command_status || command == vrms_command_check ||
	       command == vrms_command_verify;
}

/* A repository that hangs keeps the lock, as it does after SIGKILL. */
static void say_stopped(int json_fd)
{
	if (json_fd >= 0) {
		dprintf(json_fd, "{\"error\": \"stopped\"}\n");
	}
	vrms_lock_abandon();
	vrms_progress_clear();
	fflush(stdout);
	VRMS_CLI_SAY("stopped\n");
}

int vrms_run_plain(vrms_run_fn *command, const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_cli *cli = call->settings;

	cli->arguments = call->argv;
	cli->argument_count = call->argc;
	cli->stop = vrms_interrupt_flag();
	vrms_interrupt_catch(false);
	if (has_nothing_to_undo(command)) {
		vrms_interrupt_at_once(
		    (struct vrms_interrupt_end){cli->nagios ? 3 /* unknown */ : 1, GRACE_MS,
						say_stopped});
	}
	umask(022); /* every mode here is meant: files are private, and folders let QEMU through */
	vrms_progress_begin(call->command->name);
	int rc = vrms_run_completed(command, cli, error);

	vrms_progress_end();

	if (rc >= 0) {
		vrms_error_clear(error); /* of something that was tried and is not needed */
	}
	return rc; /* a positive one: findings */
}

int vrms_run_reporting(vrms_run_fn *command, const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_cli *cli = call->settings;
	json_auto_t *result = cli->json ? json_object() : NULL;
	int saved = vrms_divert_begin(cli->json);

	cli->result = result;
	int rc = vrms_run_plain(command, call, error);

	vrms_divert_end(saved);
	if (result != NULL) {
		vrms_cli_report(cli, json_pack("{s:b}", "holds", rc == 0));
		vrms_cli_print_json(result);
	}
	return rc;
}
