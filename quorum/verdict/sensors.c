/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/verdict/sensors.h"

#include <corosync/quorum.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "quorum/beat/beat_cache.h"
#include "quorum/beat/beat_remote.h"

enum { BEATS, COROSYNC, SENSOR_COUNT };
enum { POLL_MS = 20, REOPEN_MS = 500 };
/* The slots of remote hosts are many, and so can be the agents that read them. */
enum { REMOTE_POLL_MS = 100 };

_Static_assert(sizeof(struct vrms_observation) <= PIPE_BUF, "a message must arrive whole");

struct vrms_sensors {
	struct vrms_sensors_config config;
	uint32_t self; /* 0: the own slot is not read */
	pid_t pids[SENSOR_COUNT];
	int fds[SENSOR_COUNT]; /* -1: the child has ended */
	struct vrms_observation observation;
};

static void send_message(int fd, const void *message, size_t size)
{
	if (write(fd, message, size) != (ssize_t)size) {
		_exit(0); /* the parent has its answer */
	}
}

/* ---- the child that reads the beat area */

/* Updates the slot with the beat from a read that began at read_ms. */
static void update_slot(const struct vrms_sensors_config *config, const struct vrms_beat *beat,
			int64_t read_ms, struct vrms_observed_slot *slot)
{
	struct vrms_seen cache;
	int64_t since_ms = vrms_seen_load(config->seen_path, &cache, NULL) < 0
			       ? -1
			       : vrms_seen_since_ms(&cache, beat->node_id, beat->sequence,
						    vrms_now_ms(), 2 * beat->interval_ms);

	if (slot->changed_ms == 0 || beat->sequence != slot->beat.sequence) {
		slot->has_beaten = slot->changed_ms != 0;
		slot->changed_ms = vrms_now_ms();
	}
	slot->beat = *beat;
	since_ms = since_ms < 0 ? slot->changed_ms : MIN(since_ms, slot->changed_ms);
	slot->unchanged_ms = MAX(read_ms - since_ms, 0);
}

/* Returns PENDING when the node's slot may be one that was read in the middle of a write. */
static enum vrms_verdict_beat find_slot(const struct vrms_sensors_config *config,
					const struct vrms_beat_area_view *view, uint32_t node_id,
					int64_t read_ms, struct vrms_observed_slot *slot)
{
	bool is_whole = true;

	for (unsigned i = 0; i < VRMS_BEAT_SLOTS && node_id != 0; i++) {
		if (view->states[i] == VRMS_SLOT_VALID && view->beats[i].node_id == node_id) {
			update_slot(config, &view->beats[i], read_ms, slot);
			return VRMS_BEAT_READ;
		}
		is_whole = is_whole && view->states[i] != VRMS_SLOT_BROKEN;
	}
	if (is_whole) {
		*slot = (struct vrms_observed_slot){0};
	}
	return is_whole ? VRMS_BEAT_ABSENT : VRMS_BEAT_PENDING;
}

static int read_ring(const struct vrms_sensors *sensors, struct vrms_beat_area *area,
		     struct vrms_beats_observation *seen, struct vrms_error *error)
{
	static struct vrms_beat_area_view view;
	const struct vrms_sensors_config *config = &sensors->config;
	int rc = vrms_beat_area_read(area, &view, error);

	if (rc < 0) {
		return rc;
	}
	seen->end_ms = vrms_now_ms();
	seen->state = find_slot(config, &view, config->target, seen->begin_ms, &seen->target);
	seen->has_own = sensors->self != 0 &&
			find_slot(config, &view, sensors->self, seen->begin_ms, &seen->own) !=
			    VRMS_BEAT_PENDING;
	return 0;
}

static int read_remote(const struct vrms_sensors *sensors, struct vrms_beat_area *area,
		       struct vrms_beats_observation *seen, struct vrms_error *error)
{
	static struct vrms_beat_remotes remotes;
	int rc = vrms_beat_area_read_remotes(area, &remotes, error);

	if (rc < 0) {
		return rc;
	}
	int index = vrms_beat_remotes_find(&remotes, sensors->config.remote);

	seen->end_ms = vrms_now_ms();
	seen->state = index < 0 ? VRMS_BEAT_ABSENT : VRMS_BEAT_READ;
	if (index >= 0) {
		update_slot(&sensors->config, &remotes.beats[index], seen->begin_ms, &seen->target);
	}
	for (unsigned i = 0; index < 0 && i < remotes.count; i++) {
		seen->state =
		    remotes.states[i] == VRMS_SLOT_BROKEN ? VRMS_BEAT_PENDING : seen->state;
	}
	return 0;
}

/* A silence counts in whole intervals of the heartbeat, so a read follows the end of each one. */
static int64_t choose_pause_ms(const struct vrms_sensors_config *config,
			       const struct vrms_observed_slot *target)
{
	int64_t interval_ms = MAX(target->beat.interval_ms, POLL_MS);

	if (config->remote != NULL) {
		return REMOTE_POLL_MS;
	}
	return MIN(POLL_MS, interval_ms - target->unchanged_ms % interval_ms);
}

/* Returns when the area cannot be read. */
static void poll_beats(const struct vrms_sensors *sensors, int fd)
{
	const struct vrms_sensors_config *config = &sensors->config;
	struct vrms_beat_area *area VRMS_CLEANUP(vrms_beat_area_freep) = NULL;
	struct vrms_beats_observation observation = {0};
	struct vrms_error error = {""};
	int rc = vrms_beat_area_open(config->device, config->cluster, false, &area, &error);

	for (; rc == 0; vrms_sleep_ms(choose_pause_ms(config, &observation.target))) {
		observation.begin_ms = vrms_now_ms();
		if ((config->remote != NULL ? read_remote : read_ring)(sensors, area, &observation,
								       &error) < 0) {
			break;
		}
		if (observation.state != VRMS_BEAT_PENDING) {
			send_message(fd, &observation, sizeof(observation));
		}
	}
	observation = (struct vrms_beats_observation){.state = VRMS_BEAT_UNREADABLE,
						      .end_ms = vrms_now_ms(),
						      .error = error};
	send_message(fd, &observation, sizeof(observation));
}

/* ---- the child that asks corosync */

static void on_quorum(quorum_handle_t handle, uint32_t is_quorate, uint64_t ring, uint32_t count,
		      uint32_t *members) /* cppcheck-suppress constParameter ; libquorum's type */
{
	const void *context = NULL;

	(void)ring;
	if (quorum_context_get(handle, &context) != CS_OK) {
		_exit(1);
	}
	struct vrms_sensors *sensors = (struct vrms_sensors *)context;
	struct vrms_corosync_observation *observation = &sensors->observation.corosync;

	observation->member =
	    sensors->config.remote != NULL ? VRMS_VERDICT_MEMBER_REMOTE : VRMS_VERDICT_MEMBER_OUT;
	observation->is_quorate = is_quorate != 0;
	observation->at_ms = vrms_now_ms();
	for (uint32_t i = 0; i < count; i++) {
		if (members[i] == sensors->config.target) {
			observation->member = VRMS_VERDICT_MEMBER_IN;
		}
	}
}

/* A new ring can wait for the quorum device for the 30 s of sync_timeout (corosync-qdevice(8)). The
 * agent must not take that for a hung corosync, because this host may be about to lose its quorum.
 */
static void report_busy(struct vrms_corosync_observation *observation, int fd)
{
	observation->member = VRMS_VERDICT_MEMBER_PENDING;
	observation->at_ms = vrms_now_ms();
	send_message(fd, observation, sizeof(*observation));
}

/* Returns when corosync is gone.  One notification has both the members and the quorum, so they
 * belong to the same ring.  While a new ring synchronizes, corosync answers every request with
 * CS_ERR_TRY_AGAIN (cs_ipcs_check_for_flow_control() in its exec/ipc_glue.c). */
static void poll_corosync(struct vrms_sensors *sensors, int fd)
{
	struct vrms_corosync_observation *observation = &sensors->observation.corosync;
	quorum_callbacks_t callbacks = {.quorum_notify_fn = on_quorum};
	quorum_handle_t quorum;
	uint32_t type;
	cs_error_t rc;

	while ((rc = quorum_initialize(&quorum, &callbacks, &type)) == CS_ERR_TRY_AGAIN) {
		report_busy(observation, fd);
		vrms_sleep_ms(POLL_MS);
	}
	if (rc != CS_OK || quorum_context_set(quorum, sensors) != CS_OK) {
		return;
	}
	while ((observation->ring = vrms_fence_ring_ask()).is_busy) {
		report_busy(observation, fd);
		vrms_sleep_ms(POLL_MS);
	}
	for (;; vrms_sleep_ms(POLL_MS)) {
		rc = quorum_trackstart(quorum, CS_TRACK_CURRENT);
		if (rc == CS_ERR_TRY_AGAIN) {
			report_busy(observation, fd);
			continue;
		}
		if (rc != CS_OK || quorum_dispatch(quorum, CS_DISPATCH_ONE) != CS_OK) {
			return;
		}
		send_message(fd, observation, sizeof(*observation));
	}
}

/* ---- the parent */

/* Forks a child that keeps none of the agent's descriptors, so that Pacemaker does not wait for
 * that child when it waits for the end of the agent's output. */
static pid_t fork_child(int *ret_fd, struct vrms_error *error)
{
	pid_t pid = vrms_fork(VRMS_FORK_PIPE_FROM_CHILD | VRMS_FORK_DIE_WITH_PARENT |
				  VRMS_FORK_NULL_STDIO | VRMS_FORK_CLOSE_FDS,
			      ret_fd, error);

	if (pid == 0) {
		signal(SIGPIPE, SIG_IGN);
	}
	return pid;
}

static int start_child(struct vrms_sensors *sensors, int which, struct vrms_error *error)
{
	int fd;
	pid_t pid = fork_child(&fd, error);

	if (pid < 0) {
		return (int)pid;
	}
	if (pid == 0) {
		if (which == COROSYNC) {
			poll_corosync(sensors, fd);
			_exit(0);
		}
		for (;; vrms_sleep_ms(REOPEN_MS)) {
			poll_beats(sensors, fd);
		}
	}
	sensors->pids[which] = pid;
	sensors->fds[which] = fd;
	return 0;
}

static void stop_child(struct vrms_sensors *sensors, int which)
{
	if (sensors->fds[which] < 0) {
		return;
	}
	/* A child that sleeps in the kernel is left to init. */
	(void)vrms_fork_end(sensors->pids[which], 0, 0);
	vrms_closep(&sensors->fds[which]);
}

int vrms_sensors_start(const struct vrms_sensors_config *config, struct vrms_sensors **ret_sensors,
		       struct vrms_error *error)
{
	struct vrms_sensors *sensors VRMS_CLEANUP(vrms_sensors_freep) = malloc(sizeof(*sensors));

	if (sensors == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	bool asks_corosync = config->target != 0 || config->remote != NULL;

	*sensors = (struct vrms_sensors){
	    .config = *config,
	    .fds = {-1, -1},
	    .observation.beats.state = VRMS_BEAT_PENDING,
	    .observation.corosync.member =
		asks_corosync ? VRMS_VERDICT_MEMBER_PENDING : VRMS_VERDICT_MEMBER_UNKNOWN,
	};
	int rc = start_child(sensors, BEATS, error);

	if (rc < 0) {
		return rc;
	}
	rc = asks_corosync ? start_child(sensors, COROSYNC, error) : 0;
	if (rc < 0) {
		return rc;
	}
	*ret_sensors = VRMS_TAKE(sensors);
	return 0;
}

void vrms_sensors_free(struct vrms_sensors *sensors)
{
	if (sensors != NULL) {
		stop_child(sensors, BEATS);
		stop_child(sensors, COROSYNC);
		free(sensors);
	}
}

int vrms_sensors_watch_own_slot(struct vrms_sensors *sensors, uint32_t self)
{
	stop_child(sensors, BEATS);
	sensors->self = self;
	return start_child(sensors, BEATS, NULL);
}

static void receive(struct vrms_sensors *sensors, int which)
{
	struct vrms_observation *observation = &sensors->observation;
	size_t size = which == BEATS ? sizeof(observation->beats) : sizeof(observation->corosync);
	void *message =
	    which == BEATS ? (void *)&observation->beats : (void *)&observation->corosync;

	if (read(sensors->fds[which], message, size) == (ssize_t)size) {
		return;
	}
	stop_child(sensors, which);
	if (which == COROSYNC) {
		observation->corosync.member = VRMS_VERDICT_MEMBER_UNKNOWN;
	}
}

const struct vrms_observation *vrms_sensors_observe(struct vrms_sensors *sensors, int64_t wait_ms)
{
	/* Messages queue up while the parent asks Pacemaker, and only the newest counts. */
	for (int timeout_ms = (int)wait_ms;; timeout_ms = 0) {
		struct pollfd polls[] = {{.fd = sensors->fds[BEATS], .events = POLLIN},
					 {.fd = sensors->fds[COROSYNC], .events = POLLIN}};

		if (poll(polls, SENSOR_COUNT, timeout_ms) <= 0) {
			return &sensors->observation;
		}
		for (int which = 0; which < SENSOR_COUNT; which++) {
			if (polls[which].revents != 0) {
				receive(sensors, which);
			}
		}
	}
}

bool vrms_sensors_test(bool (*test)(const void *context), const void *context, int timeout_ms)
{
	int fd VRMS_CLEANUP(vrms_closep) = -1;
	pid_t pid = fork_child(&fd, NULL);

	if (pid < 0) {
		return false;
	}
	if (pid == 0) {
		_exit(test(context) && write(fd, "y", 1) == 1 ? 0 : 1);
	}
	struct pollfd answer = {.fd = fd, .events = POLLIN};
	bool is_so = poll(&answer, 1, timeout_ms) > 0 && (answer.revents & POLLIN) != 0;

	kill(pid, SIGKILL);
	return is_so;
}
