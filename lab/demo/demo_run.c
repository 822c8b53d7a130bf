/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * One lab, its VMs, and one power cut after the other.
 */
#include "lab/demo/demo_run.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>
#include <time.h>

#include "common/array.h"
#include "common/clock.h"
#include "lab/cluster/cluster.h"
#include "lab/cluster/vm_files.h"

enum {
	SETTLE_TIMEOUT_MS = 120000,
	RECOVERY_TIMEOUT_MS = 120000,
	REST_TIMEOUT_MS = 90000,
	REJOIN_TIMEOUT_MS = 120000,
	POLL_MS = 50,
	/* Logs of several nodes are shown in order of time: an event waits this long for an
	 * earlier one from another node. */
	HOLD_BACK_MS = 400,
	UP_TIMEOUT_MS = 300000,
	SILENCE_MS = 30000,
	HOSTS_OF_VM_MAX = 4,
};

static const char *const followed_logs[] = {"corosync", "pacemaker"};

void vrms_demo_wait_for(struct vrms_demo_run *run, const char *subject)
{
	int64_t now_ms = vrms_now_ms();

	run->waiting = (struct vrms_demo_waiting){subject, now_ms, now_ms};
}

static void break_silence(struct vrms_demo_run *run)
{
	struct vrms_demo_waiting *waiting = &run->waiting;
	int64_t now_ms = vrms_now_ms();

	bool is_terminal = isatty(STDOUT_FILENO);

	if (waiting->subject == NULL ||
	    now_ms - waiting->printed_ms < (is_terminal ? 1000 : SILENCE_MS)) {
		return;
	}
	waiting->printed_ms = now_ms;
	printf("  Still waiting for %s (%lld s).%c", waiting->subject,
	       (long long)(now_ms - waiting->began_ms + 500) / 1000, is_terminal ? '\r' : '\n');
	fflush(stdout);
	/* This stays in the buffer, and erases the line just before the next output. */
	fputs(is_terminal ? "\033[K" : "", stdout);
}

int vrms_demo_pause(struct vrms_demo_run *run, int64_t ms, struct vrms_error *error)
{
	break_silence(run);
	vrms_sleep_ms(ms);
	if (run->context->interrupted != NULL && *run->context->interrupted) {
		return vrms_error_set(error, -EINTR, "interrupted");
	}
	return 0;
}

void vrms_demo_progress(void *context, const char *text)
{
	struct vrms_demo_run *run = context;

	if (run->waiting.subject != NULL) {
		break_silence(run);
	} else if (strncmp(run->progress, text, sizeof(run->progress) - 1) != 0) {
		snprintf(run->progress, sizeof(run->progress), "%s", text);
		vrms_demo_show_note(&run->style, "%s", text);
	}
}

static int start_lab(struct vrms_demo_run *run, int node_count, int vm_count,
		     struct vrms_error *error)
{
	struct vrms_lab_options options;

	vrms_lab_options_init(&options);
	options.place = run->context->place;
	options.setup.remote_count = (int)run->settings->remote_count;
	options.setup.node_count = node_count + options.setup.remote_count;
	options.without_libvirt = vm_count == 0;
	options.setup.has_vrmsd = !run->without_vrmsd;
	options.setup.token_ms = run->settings->token_ms;
	options.setup.is_shared = run->settings->is_shared;
	options.timeout_ms = UP_TIMEOUT_MS;
	options.interrupted = run->context->interrupted;
	options.progress = vrms_demo_progress;
	options.progress_context = run;
	int rc = vrms_lab_up(&options, &run->lab, error);
	if (rc < 0) {
		return rc;
	}
	run->demo.node_count = vrms_lab_node_count(run->lab);
	run->demo.remote_count = options.setup.remote_count;
	for (int i = 0; i < run->demo.node_count; i++) {
		run->node_names[i] = vrms_lab_node_name(run->lab, i);
	}
	run->demo.nodes = run->node_names;
	return 0;
}

/* Each VM begins on another remote host and may go to the next ones.  Returns their number. */
static size_t list_remote_hosts(const struct vrms_demo *demo, int vm,
				const char *hosts[HOSTS_OF_VM_MAX])
{
	int first = demo->node_count - demo->remote_count, count = 0;

	for (; count < HOSTS_OF_VM_MAX && count < demo->remote_count; count++) {
		hosts[count] = demo->nodes[first + (vm + count) % demo->remote_count];
	}
	return (size_t)count;
}

static int add_vms(struct vrms_demo_run *run, int count, struct vrms_error *error)
{
	/* The larger first: Pacemaker places them in this order, and evenly so. */
	static const int sizes_mib[] = {32, 24, 16};
	int rc = 0;

	for (int i = 0; rc == 0 && i < count; i++) {
		struct vrms_demo_vm *shown = &run->demo.vms[run->demo.vm_count++];
		const char *hosts[HOSTS_OF_VM_MAX];
		struct vrms_lab_vm vm = {.hosts = hosts,
					 .host_count = list_remote_hosts(&run->demo, i, hosts)};

		snprintf(shown->name, sizeof(shown->name), "vm%d", i + 1);
		shown->memory_mib = sizes_mib[i * (int)VRMS_COUNT_OF(sizes_mib) / count];
		shown->node_before = -1;
		shown->node_after = -1;
		vm.memory_mib = shown->memory_mib;
		vm.agent = run->settings->agent;
		rc = vrms_lab_vm_complete(run->lab, shown->name, &vm, error);
		if (rc == 0) {
			rc = vrms_lab_vm_add(run->lab, &vm, error);
		}
		if (rc == 0) {
			rc = vrms_demo_pause(run, 0, error);
		}
	}
	return rc;
}

int vrms_demo_locate(struct vrms_demo_run *run, bool after, struct vrms_error *error)
{
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	int running = 0;
	int rc = vrms_lab_cluster_view(run->lab, &view, error);

	for (int i = 0; rc == 0 && i < run->demo.vm_count; i++) {
		struct vrms_demo_vm *vm = &run->demo.vms[i];
		const struct vrms_lab_resource *resource = vrms_lab_view_find(&view, vm->name);
		int node = -1;

		if (resource != NULL && vrms_lab_resource_is_settled(resource) &&
		    vrms_lab_node_index(run->lab, resource->node, &node, NULL) == 0) {
			running++;
		}
		if (after && node == run->demo.victim) {
			node = -1; /* Pacemaker has not given it up, but it has no power */
		}
		*(after ? &vm->node_after : &vm->node_before) = node;
	}
	return rc < 0 ? rc : running;
}

static int count_living(struct vrms_demo_run *run)
{
	int living = 0;

	VRMS_EACH_IN (vm, run->demo.vms, run->demo.vm_count) {
		living += vrms_lab_vm_record_read(run->lab, vm->name, &vm->before) == 0 &&
			  vm->before.tick_count >= 2;
	}
	return living;
}

static int wait_until_all_run(struct vrms_demo_run *run, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, SETTLE_TIMEOUT_MS);

	for (;;) {
		/* A node that was just back may still be unknown to Pacemaker. */
		int running = run->demo.vm_count == 0 ? 0 : vrms_demo_locate(run, false, error);

		if (running < 0) {
			return running;
		}
		if (running == run->demo.vm_count && count_living(run) == running) {
			return 0;
		}
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(error, -ETIMEDOUT, "only %d of %d VMs run", running,
					      run->demo.vm_count);
		}
		int rc = vrms_demo_pause(run, 300, error);
		if (rc < 0) {
			return rc;
		}
	}
}

static void close_logs(struct vrms_demo_run *run)
{
	while (run->tail_count > 0) {
		vrms_lab_tail_close(&run->tails[--run->tail_count]);
	}
}

int vrms_demo_begin_timeline(struct vrms_demo_run *run, struct vrms_error *error)
{
	struct timespec now;
	struct tm local;

	close_logs(run);
	for (int node = 0; node < vrms_lab_ring_count(run->lab); node++) {
		for (size_t i = 0; node != run->demo.victim && i < VRMS_COUNT_OF(followed_logs);
		     i++) {
			const char *path = vrms_lab_node_log_path(run->lab, node, followed_logs[i]);
			int rc = vrms_lab_tail_open(path, &run->tails[run->tail_count], error);

			if (rc < 0) {
				return rc;
			}
			run->tail_count++;
		}
	}
	clock_gettime(CLOCK_REALTIME, &now);
	run->cut_ms = vrms_now_ms();
	localtime_r(&now.tv_sec, &local);
	vrms_timeline_init(&run->demo.timeline, &local, (int)(now.tv_nsec / 1000000),
			   vrms_lab_node_name(run->lab, run->demo.victim));
	return 0;
}

void vrms_demo_read_logs(struct vrms_demo_run *run)
{
	for (int i = 0; i < run->tail_count; i++) {
		const char *line;

		while ((line = vrms_lab_tail_next(&run->tails[i])) != NULL) {
			vrms_timeline_read(&run->demo.timeline, line);
		}
	}
}

static const char *started_on(const struct vrms_demo_run *run, const char *vm)
{
	const struct vrms_timeline_event *event =
	    vrms_timeline_find(&run->demo.timeline, VRMS_TIMELINE_VM_START, vm);

	return event != NULL ? event->node : NULL;
}

/* A lost VM lives when a new boot of its guest has written twice. */
static void watch_lost(struct vrms_demo_run *run, struct vrms_demo_vm *vm)
{
	if (vm->lives || vrms_lab_vm_record_read(run->lab, vm->name, &vm->last) < 0 ||
	    vm->last.boot_count <= vm->before.boot_count) {
		return;
	}
	if (vm->first.boot_count != vm->last.boot_count) {
		vm->first = vm->last;
		vrms_timeline_add(&run->demo.timeline, VRMS_TIMELINE_GUEST_LIVES,
				  vrms_now_ms() - run->cut_ms, vm->name, started_on(run, vm->name));
	}
	vm->lives = vm->last.tick_count > vm->first.tick_count;
}

/* Another one lives when it went on: same boot, more ticks. */
static void watch_survivor(struct vrms_demo_run *run, struct vrms_demo_vm *vm)
{
	if (!vm->lives && vrms_lab_vm_record_read(run->lab, vm->name, &vm->last) == 0) {
		vm->lives = !vrms_guest_record_is_restart(&vm->before, &vm->last) &&
			    vm->last.tick_count > vm->before.tick_count + 1;
	}
}

static bool is_fenced(const struct vrms_demo_run *run)
{
	return vrms_timeline_find(&run->demo.timeline, VRMS_TIMELINE_FENCED, NULL) != NULL;
}

/* Pacemaker does not try a VM again on a node on which its start has failed (Pacemaker Explained,
 * start-failure-is-fatal). */
static bool has_failed_everywhere(const struct vrms_demo *demo, const struct vrms_demo_vm *vm)
{
	int failures = 0;

	VRMS_EACH_IN (event, demo->timeline.events, demo->timeline.count) {
		failures +=
		    event->kind == VRMS_TIMELINE_VM_FAILED && strcmp(event->subject, vm->name) == 0;
	}
	if (demo->remote_count > 0) {
		return failures >= demo->remote_count - 1 || failures >= HOSTS_OF_VM_MAX - 1;
	}
	return failures >= demo->node_count - 1;
}

/* Counts the VMs whose guests count again, and those that Pacemaker has given up. */
static int count_decided(struct vrms_demo_run *run)
{
	int count = 0;

	VRMS_EACH_IN (vm, run->demo.vms, run->demo.vm_count) {
		if (vm->node_before == run->demo.victim) {
			watch_lost(run, vm);
		} else {
			watch_survivor(run, vm);
		}
		count += vm->lives || has_failed_everywhere(&run->demo, vm);
	}
	return count;
}

/* Shows what happens until the node is fenced and every VM's fate is known, or time is up. */
static int watch_recovery(struct vrms_demo_run *run, struct vrms_error *error)
{
	int64_t quiet_ms = -1; /* when the last guest was found alive */

	for (;;) {
		int64_t after_ms = vrms_now_ms() - run->cut_ms;

		vrms_demo_read_logs(run);
		if (quiet_ms < 0 && count_decided(run) == run->demo.vm_count && is_fenced(run)) {
			quiet_ms = after_ms;
		}
		if (vrms_demo_show_events(&run->style, &run->demo, after_ms - HOLD_BACK_MS) > 0) {
			run->waiting.printed_ms = vrms_now_ms();
		}
		if ((quiet_ms >= 0 && after_ms > quiet_ms + HOLD_BACK_MS) ||
		    after_ms > RECOVERY_TIMEOUT_MS) {
			vrms_demo_show_events(&run->style, &run->demo, after_ms);
			return 0;
		}
		int rc = vrms_demo_pause(run, POLL_MS, error);
		if (rc < 0) {
			return rc;
		}
	}
}

/* Both must say so: the guest's counter, and Pacemaker, on a node that has power. */
static int judge(struct vrms_demo_run *run, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, SETTLE_TIMEOUT_MS / 4);
	bool all_live = is_fenced(run);
	int running;

	for (int i = 0; i < run->demo.vm_count; i++) {
		all_live = all_live && run->demo.vms[i].lives;
	}
	if (run->demo.vm_count == 0) {
		run->demo.recovered = all_live;
		return 0;
	}
	do {
		running = vrms_demo_locate(run, true, error);
	} while (all_live && running >= 0 && running < run->demo.vm_count &&
		 !vrms_deadline_has_passed(&deadline) && vrms_demo_pause(run, 300, error) == 0);
	VRMS_EACH_IN (vm, run->demo.vms, run->demo.vm_count) {
		(void)!vrms_lab_vm_record_read(run->lab, vm->name, &vm->last);
		all_live = all_live && vm->node_after >= 0;
	}
	run->demo.recovered = all_live && running == run->demo.vm_count;
	return running < 0 ? running : 0;
}

int vrms_demo_bring_up(struct vrms_demo_run *run, int node_count, int vm_count,
		       struct vrms_error *error)
{
	if (run->settings->remote_count > 0) {
		vrms_demo_show_heading(
		    &run->style, "A ring of %d hosts and %d remote hosts %s vrmsd, and %d VMs (%s)",
		    node_count, (int)run->settings->remote_count,
		    run->without_vrmsd ? "without" : "with", vm_count,
		    vrms_lab_agent_resource(run->settings->agent));
	} else if (run->waiting.subject == NULL) {
		vrms_demo_show_heading(&run->style,
				       "A cluster of %d nodes with vrmsd and %d VMs (%s)",
				       node_count, vm_count,
				       vrms_lab_agent_resource(run->settings->agent));
	}
	int rc = start_lab(run, node_count, vm_count, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lab_cluster_configure(run->lab, error);
	if (rc == 0 && run->demo.remote_count > 0) {
		/* A VM would stay on the first of its hosts that comes online. */
		rc = vrms_lab_wait_online(run->lab, UP_TIMEOUT_MS, error);
	}
	return rc < 0 ? rc : add_vms(run, vm_count, error);
}

int vrms_demo_settle(struct vrms_demo_run *run, struct vrms_error *error)
{
	int rc = vrms_lab_wait_online(run->lab, REJOIN_TIMEOUT_MS, error);

	rc = rc < 0 ? rc : wait_until_all_run(run, error);
	/* A fence that is asked for before the devices have started fails. */
	return rc < 0 ? rc : vrms_lab_cluster_wait_idle(run->lab, REST_TIMEOUT_MS, error);
}

/* What the last cut has left. */
static void forget_cut(struct vrms_demo_run *run)
{
	close_logs(run);
	VRMS_EACH_IN (vm, run->demo.vms, run->demo.vm_count) {
		memset(&vm->first, 0, sizeof(vm->first));
		memset(&vm->last, 0, sizeof(vm->last));
		vm->node_after = -1;
		vm->lives = false;
	}
	run->demo.recovered = false;
}

int vrms_demo_cut(struct vrms_demo_run *run, int number, struct vrms_error *error)
{
	int dc = vrms_demo_find_dc(run);

	forget_cut(run);
	vrms_demo_show_load(&run->style, &run->demo, false);
	run->demo.victim = vrms_demo_choose_victim(&run->demo, dc, number);
	run->demo.is_dc = run->demo.victim == dc;
	(void)count_living(run); /* the guests' last word before the cut */
	int rc = vrms_demo_begin_timeline(run, error);

	rc = rc < 0 ? rc
		    : vrms_lab_power(run->lab, run->demo.victim, VRMS_LAB_POWER_OFF, NULL, error);
	rc = rc < 0 ? rc : watch_recovery(run, error);
	return rc < 0 ? rc : judge(run, error);
}

int vrms_demo_rejoin(struct vrms_demo_run *run, struct vrms_error *error)
{
	int rc = vrms_lab_power(run->lab, run->demo.victim, VRMS_LAB_POWER_ON, NULL, error);

	if (rc == 0 && !vrms_lab_has_vrmsd(run->lab)) {
		/* Pacemaker would connect to the remote host only after its reconnect_interval. */
		rc = vrms_lab_cluster_run(run->lab,
					  VRMS_ARGV("crm_resource", "--cleanup", "--resource",
						    run->demo.nodes[run->demo.victim]),
					  NULL, NULL, error);
	}
	return rc < 0 ? rc : vrms_demo_settle(run, error);
}

int vrms_demo_take_down(struct vrms_demo_run *run, int rc, struct vrms_error *error)
{
	struct vrms_error down_error = {.text = ""};
	int down = 0;

	forget_cut(run);
	if (run->lab != NULL && (!run->settings->keep || !vrms_lab_has_vrmsd(run->lab))) {
		down = vrms_lab_down(run->lab, false, &down_error);
	}
	if (down < 0 && rc == 0) {
		*error = down_error;
	}
	vrms_lab_free(run->lab);
	run->lab = NULL;
	memset(&run->demo, 0, sizeof(run->demo));
	return rc < 0 ? rc : down;
}
