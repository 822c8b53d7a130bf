/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/observer.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/process.h"
#include "common/thread.h"
#include "lab/chaos/status_check.h"
#include "lab/chaos/uplink.h"
#include "lab/node/node.h"
#include "lab/cluster/cluster.h"
#include "lab/cluster/vm_files.h"

enum { POLL_MS = 200, STATUS_POLL_MS = 2000, STALLED_MS = 3000, COPIES_MAX = 4 };

struct vm_state {
	const char *name;
	struct vrms_lab_copy copies[COPIES_MAX];
	pid_t pids[COPIES_MAX];
	int copy_count;
	bool is_cut_off; /* A process that runs the guest has a bridge without an uplink. */
	bool is_held;    /* An admin or the start order has paused the guest. */
	bool awaits_guest_agent;
	/* Since when the VM has two processes of which one has to end; 0 if it has not. */
	int64_t twice_ms;
	struct vrms_guest_record record;
	int64_t counted_ms;
	pid_t writer; /* its QEMU at that time; the guest of a newer one may still be booting */
};

struct vrms_lab_observer {
	const struct vrms_lab *lab;
	struct vm_state vms[VRMS_LAB_OBSERVED_MAX];
	int count;
	uint64_t namespaces[VRMS_LAB_NODES_MAX]; /* the nodes' pid namespaces; 0: off */
	struct vrms_lab_status_check status;
	pthread_t threads[2];
	size_t thread_count;
	pthread_mutex_t mutex; /* guards the next two members */
	struct vrms_lab_observation observation;
	struct vrms_error status_violation;
	atomic_bool is_ending;
};

/* Reads the status file in which libvirtd keeps a domain's state across its own restarts. */
static char *read_domain_status(pid_t pid, const char *name)
{
	char path[VRMS_LAB_PATH_SIZE];

	snprintf(path, sizeof(path), "root/run/libvirt/qemu/%s.xml", name);
	return vrms_process_read(pid, path, NULL);
}

static bool is_paused(const char *text)
{
	return text == NULL ||
	       strstr(text, "<domstatus state='paused' reason='migration'") != NULL ||
	       strstr(text, "<domstatus state='paused' reason='starting up'") != NULL ||
	       strstr(text, "<domstatus state='paused' reason='post-copy'") != NULL;
}

static void add_if_qemu(struct vrms_lab_observer *observer, int node, pid_t pid)
{
	size_t bytes;
	char *command_line VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "cmdline", &bytes);
	struct vrms_lab_process process;

	if (command_line == NULL || strstr(command_line, "qemu-system") == NULL ||
	    vrms_lab_process_read(pid, &process) < 0) {
		return;
	}
	for (int i = 0; i < observer->count; i++) {
		struct vm_state *vm = &observer->vms[i];
		char guest[VRMS_LAB_VIEW_NAME_SIZE + 8];

		snprintf(guest, sizeof(guest), "guest=%s,", vm->name);
		if (vm->copy_count < COPIES_MAX &&
		    memmem(command_line, bytes, guest, strlen(guest)) != NULL) {
			char *status VRMS_CLEANUP(vrms_freep) = read_domain_status(pid, vm->name);

			vm->is_cut_off |= !is_paused(status) && !vrms_lab_has_uplinks(pid, status);
			vm->is_held |= strstr(status ?: "", "state='paused' reason='user'") != NULL;
			vm->awaits_guest_agent = vrms_lab_awaits_guest_agent(status);
			vm->pids[vm->copy_count] = pid;
			vm->copies[vm->copy_count++] = (struct vrms_lab_copy){
			    .node = node,
			    .start_ticks = process.start_ticks,
			    .is_incoming =
				memmem(command_line, bytes, "-incoming", sizeof("-incoming")),
			    .is_paused = is_paused(status),
			    .is_frozen = vrms_lab_process_is_stopped(pid),
			};
		}
	}
}

static void check_copies(const struct vrms_lab *lab, struct vm_state *vm, int64_t now_ms,
			 struct vrms_error *violation)
{
	int64_t since_ms = vm->twice_ms != 0 ? vm->twice_ms : now_ms;

	vm->twice_ms = 0;
	for (int a = 0; a < vm->copy_count; a++) {
		for (int b = a + 1; b < vm->copy_count; b++) {
			int64_t allowed_ms =
			    vrms_lab_copies_allowed_ms(&vm->copies[a], &vm->copies[b],
						       vrms_lab_has_iscsi(lab));

			/* The process that was found first may have ended before the other one
			 * began. */
			if (allowed_ms == VRMS_LAB_FOR_EVER ||
			    vrms_lab_process_pid_ns(vm->pids[a]) == 0) {
				continue;
			}
			vm->twice_ms = since_ms;
			if (now_ms - since_ms >= allowed_ms) {
				vrms_error_set(violation, -EEXIST, "%s has a QEMU on %s and on %s",
					       vm->name,
					       vrms_lab_node_name(lab, vm->copies[a].node),
					       vrms_lab_node_name(lab, vm->copies[b].node));
			}
		}
	}
}

static void check_disk(const struct vrms_lab *lab, struct vm_state *vm, int64_t now_ms,
		       struct vrms_lab_observation *observation)
{
	struct vrms_guest_record now, again;

	/* The record is read twice, because a read may overlap with the guest's write. */
	if (vrms_lab_vm_record_read(lab, vm->name, &now) < 0 ||
	    vrms_lab_vm_record_read(lab, vm->name, &again) < 0 ||
	    memcmp(&now, &again, sizeof(now)) != 0 || memcmp(&now, &vm->record, sizeof(now)) == 0) {
		return;
	}
	if (vrms_lab_has_two_writers(&vm->record, &now)) {
		vrms_error_set(&observation->violation, -EEXIST,
			       "the disk of %s has two writers: boot %u tick %u follows boot %u "
			       "tick %u",
			       vm->name, now.boot_count, now.tick_count, vm->record.boot_count,
			       vm->record.tick_count);
	}
	observation->start_count += vm->counted_ms != 0 && now.boot_count > vm->record.boot_count;
	vm->record = now;
	vm->counted_ms = now_ms;
	vm->writer = vm->pids[0];
}

/* If /proc cannot be read, no VM is seen to run. */
static void find_copies(struct vrms_lab_observer *observer)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};

	while (vrms_process_next(&walk) > 0) {
		uint64_t pid_ns = vrms_lab_process_pid_ns(walk.pid);

		for (int node = 0; pid_ns != 0 && node < vrms_lab_node_count(observer->lab);
		     node++) {
			if (observer->namespaces[node] == pid_ns) {
				add_if_qemu(observer, node, walk.pid);
			}
		}
	}
}

static void note_outage(const struct vm_state *vm, int64_t now_ms, struct vrms_lab_outage *outage)
{
	bool is_excused = vm->is_held;

	outage->why = NULL;
	if (vm->copy_count == 0) {
		outage->why = "has no QEMU";
	} else if (vm->is_cut_off) {
		outage->why = "has a bridge without an uplink";
	} else if (now_ms - vm->counted_ms > STALLED_MS || vm->writer != vm->pids[0]) {
		outage->why = "writes nothing";
		/* A guest whose record was never found may be one that keeps none. */
		is_excused |= vm->counted_ms == 0;
		/* A guest that boots is no error.  Only the bound of the round limits that time. */
		is_excused |=
		    vm->writer != vm->pids[0] && vm->awaits_guest_agent && !vm->copies[0].is_frozen;
	}
	if (outage->why == NULL || is_excused || outage->since_ms == 0) {
		outage->since_ms = now_ms;
	}
}

static void observe(struct vrms_lab_observer *observer, struct vrms_lab_observation *observation)
{
	for (int node = 0; node < vrms_lab_node_count(observer->lab); node++) {
		struct vrms_lab_process init;

		observer->namespaces[node] =
		    vrms_lab_node_find(observer->lab, node, &init, NULL) == 0 ? init.pid_ns : 0;
	}
	find_copies(observer);
	int64_t now_ms = vrms_now_ms();

	observation->poll_count++;
	vrms_error_clear(&observation->unhealthy);
	for (int i = 0; i < observer->count; i++) {
		struct vm_state *vm = &observer->vms[i];

		check_copies(observer->lab, vm, now_ms, &observation->violation);
		check_disk(observer->lab, vm, now_ms, observation);
		observation->boot_counts[i] = vm->record.boot_count;
		note_outage(vm, now_ms, &observation->outages[i]);
		if (vm->copy_count != 1) {
			vrms_error_set(&observation->unhealthy, -ESRCH, "%s has %d QEMU processes",
				       vm->name, vm->copy_count);
		} else if (observation->outages[i].why != NULL) {
			vrms_error_set(&observation->unhealthy, -ESRCH, "%s %s", vm->name,
				       observation->outages[i].why);
		}
		vm->copy_count = 0;
		vm->is_cut_off = vm->is_held = false;
	}
}

static void *run(void *context)
{
	struct vrms_lab_observer *observer = context;
	struct vrms_lab_observation observation = {0};

	while (!observer->is_ending && observation.violation.text[0] == '\0') {
		observe(observer, &observation);
		pthread_mutex_lock(&observer->mutex);
		if (observation.violation.text[0] == '\0') {
			observation.violation = observer->status_violation;
		}
		observer->observation = observation;
		pthread_mutex_unlock(&observer->mutex);
		vrms_sleep_ms(POLL_MS);
	}
	return NULL;
}

/* This has its own thread, because a query can hang for longer than two copies of a VM live. */
static void *run_status_check(void *context)
{
	struct vrms_lab_observer *observer = context;
	struct vrms_error violation = {.text = ""};

	while (!observer->is_ending &&
	       vrms_lab_status_check_step(&observer->status, &violation) == 0) {
		vrms_sleep_ms(STATUS_POLL_MS);
		observer->status.observation = vrms_lab_observer_latest(observer);
	}
	pthread_mutex_lock(&observer->mutex);
	observer->status_violation = violation;
	pthread_mutex_unlock(&observer->mutex);
	return NULL;
}

int vrms_lab_observed_read(const struct vrms_lab *lab, struct vrms_lab_observed *vms,
			   struct vrms_error *error)
{
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	int rc = vrms_lab_cluster_view(lab, &view, error);

	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; i < view.count && vms->count < VRMS_LAB_OBSERVED_MAX; i++) {
		if (vrms_lab_resource_is_vm(&view.resources[i])) {
			memcpy(vms->names[vms->count++], view.resources[i].name,
			       VRMS_LAB_VIEW_NAME_SIZE);
		}
	}
	return 0;
}

int vrms_lab_observer_start(const struct vrms_lab *lab, const struct vrms_lab_observed *vms,
			    struct vrms_lab_observer **ret_observer, struct vrms_error *error)
{
	struct vrms_lab_observer *observer = vrms_xcalloc(1, sizeof(*observer));
	const struct vrms_thread_job jobs[VRMS_COUNT_OF(observer->threads)] = {
	    {.run = run, .context = observer, .stack_bytes = 1 << 20},
	    {.run = run_status_check, .context = observer, .stack_bytes = 1 << 20},
	};

	observer->status =
	    (struct vrms_lab_status_check){.lab = lab, .vms = vms, .stop = &observer->is_ending};
	observer->lab = lab;
	observer->count = vms->count;
	for (int i = 0; i < vms->count; i++) {
		observer->vms[i].name = vms->names[i];
	}
	vrms_error_set(&observer->observation.unhealthy, -EAGAIN, "nothing has been seen yet");
	pthread_mutex_init(&observer->mutex, NULL);
	for (size_t i = 0; i < VRMS_COUNT_OF(jobs); i++) {
		int rc = vrms_thread_start(&jobs[i], NULL, &observer->threads[i], error);

		if (rc < 0) {
			vrms_lab_observer_free(observer);
			return rc;
		}
		observer->thread_count++;
	}
	*ret_observer = observer;
	return 0;
}

void vrms_lab_observer_free(struct vrms_lab_observer *observer)
{
	if (observer != NULL) {
		observer->is_ending = true;
		for (size_t i = 0; i < observer->thread_count; i++) {
			pthread_join(observer->threads[i], NULL);
		}
		free(observer);
	}
}

struct vrms_lab_observation vrms_lab_observer_latest(struct vrms_lab_observer *observer)
{
	pthread_mutex_lock(&observer->mutex);
	struct vrms_lab_observation observation = observer->observation;

	pthread_mutex_unlock(&observer->mutex);
	return observation;
}
