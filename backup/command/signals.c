/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/signals.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "backup/repository/lock.h"
#include "common/clock.h"
#include "common/json_output.h"
#include "common/progress.h"
#include "backup/command/cli.h"

enum {
	GRACE_MS = 250,   /* The command has so long to notice the flag and end by itself. */
	CLEANUP_MS = 600, /* A repository that hangs keeps the lock, as it does after SIGKILL. */
};

static atomic_bool stop;
static sigset_t caught;
static pthread_mutex_t exit_lock = PTHREAD_MUTEX_INITIALIZER;
static int exit_status; /* It is 0 while the exit is forbidden. */

static void on_signal(int number)
{
	(void)number;
	atomic_store(&stop, true);
}

const atomic_bool *vrms_signals_catch(void)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};

	sigemptyset(&caught);
	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		/* A command under nohup goes on ignoring SIGHUP. */
		if (numbers[i] == SIGHUP && signal(SIGHUP, SIG_IGN) == SIG_IGN) {
			continue;
		}
		sigaddset(&caught, numbers[i]);
		sigaction(numbers[i], &(struct sigaction){.sa_handler = on_signal}, NULL);
	}
	signal(SIGPIPE, SIG_IGN);
	return &stop;
}

/* This is a thread, because no handler runs in a thread that waits for an NFS server.  Only a fatal
 * signal ends that wait (nfs(5), "intr"). */
static void *await_signal(void *unused)
{
	sigwait(&caught, &(int){0});
	atomic_store(&stop, true);
	vrms_sleep_ms(GRACE_MS);
	pthread_mutex_lock(&exit_lock);
	if (exit_status != 0) {
		ualarm(CLEANUP_MS * 1000, 0);
		int json_fd = vrms_json_output_take();

		if (json_fd >= 0) {
			dprintf(json_fd, "{\"error\": \"stopped\"}\n");
		}
		vrms_lock_abandon();
		vrms_progress_clear();
		fflush(stdout);
		VRMS_CLI_SAY("stopped\n");
		_exit(exit_status);
	}
	pthread_mutex_unlock(&exit_lock);
	return unused;
}

void vrms_signals_allow_exit(int status)
{
	pthread_t thread;

	exit_status = status;
	pthread_sigmask(SIG_BLOCK, &caught, NULL);
	if (pthread_create(&thread, NULL, await_signal, NULL) == 0) {
		pthread_detach(thread);
	} else {
		pthread_sigmask(SIG_UNBLOCK, &caught, NULL);
	}
}

void vrms_signals_forbid_exit(void)
{
	pthread_mutex_lock(&exit_lock);
	exit_status = 0;
	pthread_mutex_unlock(&exit_lock);
}
