/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/interrupt.h"

#include <errno.h>
#include <semaphore.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/json_output.h"
#include "common/thread.h"

enum { LAST_WORDS_MS = 600, STACK_BYTES = 1 << 20 };

static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};

static atomic_bool has_arrived, kills;

/* The main thread changes `is_at_once` and `blocks` under the lock, which the end of the process
 * keeps. */
static struct {
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool is_at_once;
	int blocks;
	sigset_t outer_mask; /* from before this module has blocked the signals */
	struct sigaction before[VRMS_COUNT_OF(numbers)];
	struct vrms_interrupt_end end;
	pthread_t thread;
	sem_t wakes_thread;
	atomic_int number; /* of a signal that has arrived since vrms_interrupt_at_once() */
} state = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER};

/* ---- the handlers and the mask */

static void note_signal(int number)
{
	if (kills) {
		vrms_json_output_die(number);
	}
	has_arrived = true;
}

static void wake_thread(int number)
{
	has_arrived = true;
	state.number = number;
	sem_post(&state.wakes_thread);
}

static void install(void (*handler)(int))
{
	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		sigaction(numbers[i], NULL, &state.before[i]);
		if (numbers[i] != SIGHUP || state.before[i].sa_handler != SIG_IGN) {
			sigaction(numbers[i], &(struct sigaction){.sa_handler = handler}, NULL);
		}
	}
}

/* Returns those of the signals that the mask has, or with `has` false those that it lacks. */
static sigset_t select_signals(const sigset_t *mask, bool has)
{
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		if ((sigismember(mask, numbers[i]) == 1) == has) {
			sigaddset(&set, numbers[i]);
		}
	}
	return set;
}

static void change_mask(int how)
{
	const sigset_t set = select_signals(&state.outer_mask, false);

	pthread_sigmask(how, &set, NULL);
}

/* The calling thread has the signals blocked while either value is set.  No handler runs in a
 * thread that waits for an NFS server (nfs(5), "intr"), so the kernel has to choose another one. */
static void set_state(bool is_at_once, int blocks)
{
	if (!state.is_at_once && state.blocks == 0) {
		pthread_sigmask(SIG_BLOCK, NULL, &state.outer_mask);
	}
	pthread_mutex_lock(&state.lock);
	state.is_at_once = is_at_once;
	state.blocks = blocks;
	pthread_cond_signal(&state.changed);
	pthread_mutex_unlock(&state.lock);
	change_mask(is_at_once || blocks > 0 ? SIG_BLOCK : SIG_UNBLOCK);
}

atomic_bool *vrms_interrupt_flag(void)
{
	return &has_arrived;
}

void vrms_interrupt_catch(bool counts_sigpipe)
{
	vrms_interrupt_defer();
	install(note_signal);
	sigaction(SIGPIPE,
		  &(struct sigaction){.sa_handler = counts_sigpipe ? note_signal : SIG_IGN}, NULL);
}

void vrms_interrupt_set_fatal(bool is_fatal)
{
	kills = is_fatal;
	vrms_interrupt_defer();
}

bool vrms_interrupt_block(void)
{
	set_state(state.is_at_once, state.blocks + 1);
	return true;
}

void vrms_interrupt_unblock(bool *is_blocked)
{
	if (*is_blocked) {
		*is_blocked = false;
		set_state(state.is_at_once, state.blocks - 1);
	}
}

sigset_t vrms_interrupt_blocked(void)
{
	sigset_t mask = state.outer_mask;

	if (!state.is_at_once) {
		pthread_sigmask(SIG_BLOCK, NULL, &mask);
	}
	return select_signals(&mask, true);
}

/* ---- ending at once */

static void exit_now(int number)
{
	(void)number;
	_exit(state.end.status);
}

/* The last words may hang, because they need the repository or a lock of the main thread. */
static void end_process(void)
{
	sigset_t alarm;

	sigemptyset(&alarm);
	sigaddset(&alarm, SIGALRM);
	signal(SIGALRM, exit_now);
	pthread_sigmask(SIG_UNBLOCK, &alarm, NULL);
	ualarm(LAST_WORDS_MS * 1000, 0);
	state.end.last_words(vrms_json_output_take());
	_exit(state.end.status);
}

static void *await_signal(void *unused)
{
	change_mask(SIG_UNBLOCK);
	(void)TEMP_FAILURE_RETRY(sem_wait(&state.wakes_thread));
	vrms_sleep_ms(state.number != 0 ? state.end.grace_ms : 0);
	pthread_mutex_lock(&state.lock);
	while (state.is_at_once && state.blocks > 0) {
		pthread_cond_wait(&state.changed, &state.lock);
	}
	if (state.is_at_once) {
		end_process();
	}
	pthread_mutex_unlock(&state.lock);
	return unused;
}

/* A forked child has no such thread, so a signal simply kills it. */
static void leave_in_child(void)
{
	if (state.is_at_once) {
		state.lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
		state.changed = (pthread_cond_t)PTHREAD_COND_INITIALIZER;
		install(SIG_DFL);
		set_state(false, state.blocks);
	}
}

static void restore_handlers(void)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		sigaction(numbers[i], &state.before[i], NULL);
	}
}

void vrms_interrupt_at_once(struct vrms_interrupt_end end)
{
	static bool knows_forks;
	const struct vrms_thread_job job = {await_signal, NULL, STACK_BYTES};
	sigset_t all, before;

	vrms_interrupt_defer();
	knows_forks = knows_forks || pthread_atfork(NULL, NULL, leave_in_child) == 0;
	state.end = end;
	state.number = 0;
	sem_init(&state.wakes_thread, 0, 0);
	set_state(true, state.blocks);
	install(wake_thread);
	/* The thread inherits this mask, and so takes no other signal. */
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	int rc = vrms_thread_start(&job, NULL, &state.thread, NULL);

	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (rc < 0) {
		restore_handlers();
		set_state(false, state.blocks);
	}
}

bool vrms_interrupt_is_at_once(void)
{
	return state.is_at_once;
}

void vrms_interrupt_defer(void)
{
	if (!state.is_at_once) {
		return;
	}
	if (state.number == 0 || state.blocks > 0) {
		set_state(false, state.blocks + 1);
		sem_post(&state.wakes_thread);
	}
	pthread_join(state.thread, NULL);
	restore_handlers();
	/* A signal that has not ended the process counts as if it came now. */
	if (state.number != 0) {
		kill(getpid(), state.number);
	}
	set_state(false, state.blocks - 1);
}
