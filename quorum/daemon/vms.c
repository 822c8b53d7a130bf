/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/vms.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/child.h"
#include "common/field.h"
#include "common/file.h"
#include "common/log.h"
#include "quorum/daemon/daemon_claim.h"
#include "quorum/daemon/daemon_lock.h"
#include "quorum/api/vm_socket.h"
#include "quorum/daemon/remote_fencing.h"
#include "quorum/daemon/vm_row.h"

enum {
	RETRY_MS = 1000,
	RESTART_MS = 2000, /* from one start of vm-watch to the next, at least */
	LOAD_MS = 10000,   /* a migration's announcement, made again while it lasts */
	LOAD_AGAIN_MS = 5000,
};

/* ---- words */

static void take_running(struct vrms_vm_row *vm)
{
	vm->is_listed = true;
	vm->is_migrating = vm->is_agent_busy = vm->lacks_space = false;
	vrms_vm_row_tell_busy(vm);
	vrms_vm_row_feed(vm, (struct vrms_fault_event){.kind = VRMS_FAULT_RUNNING});
}

/* A list may be older than an event that has come meanwhile: it opens no eyes and closes no
 * incident. */
static void take_listed(struct vrms_vm_row *vm, struct vrms_vm_message *word)
{
	struct vrms_fault_status status;

	vm->is_listed = true;
	vrms_vm_row_watch_process(vm, &word->process);
	if (!vrms_vm_row_status(vm, &status) || !status.is_failed) {
		vrms_vm_row_feed(vm, (struct vrms_fault_event){.kind = VRMS_FAULT_RUNNING});
	}
}

/* Makes Pacemaker probe a VM that somebody has migrated behind its back.  The agent's monitor would
 * do so too, but this host could be lost before it runs. */
static void follow_migration(const struct vrms_vm_row *vm)
{
	const char *const *argv =
	    VRMS_ARGV(VRMS_LIBEXECDIR "/vm-cib-status", "--refresh", vm->resource.id);
	/* migrate_to removes the cache.  A remote host may not have heard of that action yet. */
	bool is_unseen = vm->resource.id[0] != '\0' && !vm->resource.is_busy &&
			 (!vm->has_cache || vrms_vm_row_has_cache(vm));

	if (is_unseen && !vrms_daemon_is_trial(vm->daemon) && VRMS_CHILD_DETACH(argv) == 0) {
		vrms_log(LOG_NOTICE, "%s has migrated without Pacemaker, which is made to probe it",
			 vm->domain);
	}
}

static void take_moved(struct vrms_vm_row *vm)
{
	follow_migration(vm);
	vm->is_migrating = true;
	vrms_vm_row_tell_busy(vm);
	/* It runs here no more, and that is nobody's failure. */
	vrms_vm_row_feed(vm, (struct vrms_fault_event){.kind = VRMS_FAULT_EVIDENCE,
						       .reason = VRMS_REASON_VM_STOPPED_DESTROYED});
	vm->is_migrating = false;
	vrms_vm_row_tell_busy(vm);
}

static void record_resource(const struct vrms_vm_row *vm)
{
	const struct vrms_vm_resource *resource = &vm->resource;

	if (resource->is_moving) {
		vrms_vm_row_record(vm, "moving", VRMS_REASON_NONE, "Pacemaker is migrating it");
	} else if (resource->is_busy) {
		vrms_vm_row_record(vm, "operation", VRMS_REASON_NONE,
				   "the cluster has an operation on it under way");
	} else if (resource->is_meant) {
		vrms_vm_row_record(vm, "managed", VRMS_REASON_NONE,
				   "Pacemaker expects it on this host");
	} else {
		vrms_vm_row_record(vm, "not managed", VRMS_REASON_NONE,
				   "Pacemaker does not expect it on this host");
	}
}

static void take_resource(struct vrms_vm_row *vm, const struct vrms_vm_message *word)
{
	/* A remote host may learn of an operation only afterwards.  What has failed before it must
	 * not be reported about the new run. */
	if (!vm->was_busy && strcmp(vm->resource.run, word->resource.run) != 0) {
		vm->is_agent_busy = true;
		vrms_vm_row_tell_busy(vm);
	}
	vm->resource = word->resource;
	memcpy(vm->config, word->text, sizeof(vm->config));
	if (!vm->resource.is_busy) {
		vm->is_agent_busy = false; /* what it had begun is over */
	}
	if (vm->resource.is_meant && !vm->resource.is_busy) {
		vm->has_cache = vrms_vm_row_has_cache(vm);
	}
	vrms_vm_row_feed(vm, (struct vrms_fault_event){.kind = VRMS_FAULT_MANAGED,
						       .yes = vm->resource.is_meant});
	vrms_vm_row_tell_busy(vm);
	record_resource(vm);
}

/* What ran and is not in the list, has ended while nobody told us. */
static void end_list(struct vrms_vms *vms, bool is_complete)
{
	for (unsigned i = 0; is_complete && i < vms->count; i++) {
		struct vrms_vm_row *vm = vms->vms[i];
		struct vrms_fault_status status;

		if (!vm->is_listed && vrms_vm_row_has_ended(vm) &&
		    vrms_vm_row_status(vm, &status) && status.is_running) {
			vrms_vm_row_let_go(vm);
			vrms_vm_row_take_evidence(vm, VRMS_REASON_VM_FOUND_GONE);
		}
	}
}

/* Only the end of the guest makes a recovery a failure, because the agent's stop may spare it. */
static void record_recovery(const struct vrms_vm_row *vm)
{
	enum vrms_reason reason = vm->resource.recovery;

	if (vm->resource.is_busy && reason != VRMS_REASON_NONE) {
		vrms_vm_row_record(vm, "failed", reason, vrms_reason_text(reason));
	}
}

static void take_vm_message(struct vrms_daemon *daemon, struct vrms_vm_message *word)
{
	struct vrms_vm_row *vm = vrms_vm_row_need(daemon, word->domain);

	if (vm == NULL) {
		vrms_qemu_process_done(&word->process);
		return;
	}
	if (word->kind != VRMS_VM_MESSAGE_RESOURCE && word->text[0] != '\0') {
		vrms_vm_row_record(vm, "libvirt", word->reason, word->text);
	}
	if (word->kind == VRMS_VM_MESSAGE_RUNNING || word->kind == VRMS_VM_MESSAGE_EVIDENCE ||
	    word->kind == VRMS_VM_MESSAGE_MOVING || word->kind == VRMS_VM_MESSAGE_MOVED) {
		vrms_vm_row_explain_death(vm);
	}
	switch (word->kind) {
	case VRMS_VM_MESSAGE_RUNNING:
		take_running(vm);
		break;
	case VRMS_VM_MESSAGE_EVIDENCE:
		vm->is_listed = true;
		record_recovery(vm);
		vrms_vm_row_take_evidence(vm, word->reason);
		break;
	case VRMS_VM_MESSAGE_MOVING:
		vm->is_migrating = true;
		vrms_vm_row_tell_busy(vm);
		break;
	case VRMS_VM_MESSAGE_MOVED:
		take_moved(vm);
		break;
	case VRMS_VM_MESSAGE_PROCESS:
		vrms_vm_row_watch_process(vm, &word->process);
		break;
	case VRMS_VM_MESSAGE_LISTED:
		take_listed(vm, word);
		break;
	case VRMS_VM_MESSAGE_RESOURCE:
		take_resource(vm, word);
		break;
	case VRMS_VM_MESSAGE_REPORTED:
		vrms_vm_row_feed(vm, (struct vrms_fault_event){.kind = VRMS_FAULT_DELIVERED,
							       .yes = word->yes});
		break;
	default:
		break;
	}
}

/* Whether a migration has ended while nobody listened, the list that follows says. */
static void forget_migrations(struct vrms_vms *vms)
{
	for (unsigned i = 0; i < vms->count; i++) {
		vms->vms[i]->is_migrating = false;
		vrms_vm_row_tell_busy(vms->vms[i]);
	}
}

static void say_connected(struct vrms_daemon *daemon, const char *to,
			  const struct vrms_vm_message *word)
{
	vrms_log(word->yes ? LOG_NOTICE : LOG_WARNING, "%s: %s%s", to,
		 word->yes ? "watching as " : "", word->text);
	vrms_daemon_record(daemon, to,
			   json_pack("{s:b, s:s}", "connected", word->yes, "text", word->text));
}

static void record_news(struct vrms_daemon *daemon, const struct vrms_vm_message *word)
{
	vrms_daemon_record(daemon, "cib",
			   word->resource.id[0] == '\0'
			       ? json_pack("{s:s}", "text", "has changed")
			       : json_pack("{s:s, s:s}", "started", word->resource.id, "on",
					   word->domain));
}

static void record_action(struct vrms_daemon *daemon, const struct vrms_vm_message *word)
{
	size_t length = strcspn(word->text, " ");

	vrms_daemon_record(daemon, "action",
			   json_pack("{s:s, s:s, s:s%, s:s}", "name", word->domain, "resource",
				     word->resource.id, "operation", word->text, length, "on",
				     word->text + length + (word->text[length] == ' ')));
}

static void take_fence(struct vrms_daemon *daemon, const struct vrms_vm_message *word)
{
	if (!word->is_unfencing) {
		vrms_daemon_end_claim(daemon, word->domain, word->yes);
	}
	if (word->yes && !word->is_unfencing) {
		vrms_daemon_lock_take_fence(daemon, word->domain);
		vrms_remote_fencing_take_fence(daemon, word->domain);
	}
	if (word->yes) {
		vrms_daemon_take_fence(daemon, word->domain);
	}
	vrms_daemon_record(daemon, "fence",
			   json_pack("{s:s, s:s, s:s}", "target", word->domain, "state",
				     word->yes ? "fenced" : "failed", "text", word->text));
}

static void set_pacemaker(struct vrms_daemon *daemon, bool is_connected)
{
	daemon->vms->has_pacemaker = is_connected;
	if (vrms_daemon_is_remote(daemon)) {
		daemon->quorate = is_connected;
	}
}

static void record_remote_report(struct vrms_daemon *daemon, const struct vrms_vm_message *word)
{
	vrms_daemon_record(daemon, "remote-vm",
			   json_pack("{s:s, s:s, s:s, s:s}", "name", word->domain, "resource",
				     word->resource.id, "state", word->yes ? "reported" : "dropped",
				     "text", word->text));
}

json_t *vrms_vms_take_remote_failure(struct vrms_daemon *daemon, const json_t *request)
{
	struct vrms_vm_message word = {.kind = VRMS_VM_MESSAGE_REMOTE_FAIL,
				       .sent_ms = vrms_now_ms()};

	snprintf(word.domain, sizeof(word.domain), "%s", vrms_field_text(request, "host"));
	snprintf(word.resource.id, sizeof(word.resource.id), "%s",
		 vrms_field_text(request, "resource"));
	snprintf(word.resource.run, sizeof(word.resource.run), "%s",
		 vrms_field_text(request, "run"));
	if (vrms_field_int(request, "uid") != 0 || daemon->cluster == NULL || !daemon->quorate ||
	    vrms_daemon_is_trial(daemon) || daemon->vms == NULL || !daemon->vms->has_pacemaker ||
	    vrms_vm_socket_send(daemon->vms->fd, &word) < 0) {
		return json_pack("{s:b, s:s}", "ok", 0, "error",
				 "this host cannot report the failure to Pacemaker");
	}
	return json_pack("{s:b}", "ok", 1);
}

void vrms_vms_take_word(struct vrms_daemon *daemon, struct vrms_vm_message *word)
{
	struct vrms_vms *vms = daemon->vms;

	daemon->has_vm_news |=
	    word->kind == VRMS_VM_MESSAGE_CHANGED || word->reason == VRMS_REASON_VM_REBOOTED;
	switch (word->kind) {
	case VRMS_VM_MESSAGE_LIST_BEGIN:
		for (unsigned i = 0; i < vms->count; i++) {
			vms->vms[i]->is_listed = false;
		}
		break;
	case VRMS_VM_MESSAGE_LIST_END:
		end_list(vms, word->yes);
		break;
	case VRMS_VM_MESSAGE_LIBVIRT:
		if (word->yes || !vms->was_libvirt_missed) {
			say_connected(daemon, "libvirt", word);
		}
		vms->has_libvirt = word->yes;
		vms->was_libvirt_missed = !word->yes;
		if (word->yes) {
			forget_migrations(vms);
		}
		break;
	case VRMS_VM_MESSAGE_CLUSTER:
		say_connected(daemon, "pacemaker", word);
		set_pacemaker(daemon, word->yes);
		break;
	case VRMS_VM_MESSAGE_FENCING:
		daemon->fencing = word->fencing;
		break;
	case VRMS_VM_MESSAGE_NODE_NAME:
		daemon->node_names = daemon->node_names ?: json_object();
		json_object_set_new(daemon->node_names, word->resource.id, json_string(word->text));
		break;
	case VRMS_VM_MESSAGE_DISPLACED:
		vrms_daemon_record(daemon, "displaced",
				   json_pack("{s:s, s:s}", "name", word->domain, "resource",
					     word->resource.id));
		break;
	case VRMS_VM_MESSAGE_CHANGED:
		record_news(daemon, word);
		break;
	case VRMS_VM_MESSAGE_ACTION_ENDED:
		record_action(daemon, word);
		break;
	case VRMS_VM_MESSAGE_HOST_POLICY:
		daemon->host_policy = word->host_policy;
		break;
	case VRMS_VM_MESSAGE_REMOTE_REPORTED:
		record_remote_report(daemon, word);
		break;
	case VRMS_VM_MESSAGE_REMOTE_HOST:
		vrms_remote_fencing_take_host(daemon, &word->remote_host);
		break;
	case VRMS_VM_MESSAGE_REMOTE_END:
		vrms_remote_fencing_take_end(daemon, &word->remote_policy);
		break;
	case VRMS_VM_MESSAGE_FENCE_PENDING:
		vrms_remote_fencing_take_pending(daemon, word->domain);
		break;
	case VRMS_VM_MESSAGE_FENCED:
		take_fence(daemon, word);
		break;
	default:
		if (word->domain[0] == '\0') {
			vrms_log(LOG_WARNING, "%s: not watched: %s", word->resource.id, word->text);
		} else {
			take_vm_message(daemon, word);
		}
		break;
	}
}

/* ---- the helper */

/* What it knew is told again by its successor; the processes stay watched here. */
static void end_helper(struct vrms_daemon *daemon)
{
	struct vrms_vms *vms = daemon->vms;

	if (vms->fd >= 0) {
		(void)qb_loop_poll_del(daemon->loop, vms->fd);
		vrms_closep(&vms->fd);
		kill(vms->helper, SIGKILL);
	}
	vms->has_libvirt = vms->was_libvirt_missed = false;
	set_pacemaker(daemon, false);
	vrms_remote_fencing_lose_cib(daemon);
}

/* One that hangs in the kernel (its VM's configuration lies on a dead file server) is not waited
 * for; but there is only one at a time. */
static bool has_helper(struct vrms_vms *vms)
{
	if (vms->fd < 0 && vms->helper > 0 && vrms_fork_wait(vms->helper, 0) != -ETIMEDOUT) {
		vms->helper = 0;
	}
	return vms->helper > 0;
}

static int32_t on_words(int32_t fd, int32_t revents, void *context)
{
	struct vrms_daemon *daemon = context;
	struct vrms_vm_message word;
	int rc;

	(void)revents;
	while ((rc = vrms_vm_socket_receive(fd, &word)) == 0) {
		vrms_vms_take_word(daemon, &word);
	}
	if (rc != -EAGAIN) {
		vrms_log_trouble(&daemon->troubles.helper, "vm-watch has ended; starting it again");
		vrms_daemon_record(daemon, "vm-watch", json_pack("{s:s}", "state", "ended"));
		end_helper(daemon);
	}
	return 0;
}

static void start_helper(struct vrms_daemon *daemon)
{
	struct vrms_vms *vms = daemon->vms;
	struct vrms_error error;

	vms->started_ms = vrms_now_ms();
	if (vrms_vm_socket_start(VRMS_LIBEXECDIR "/vm-watch", daemon->settings->hypervisor,
				 &vms->helper, &vms->fd, &error) < 0) {
		vrms_log_trouble(&daemon->troubles.helper, "VMs are not watched: %s", error.text);
		vms->fd = -1;
		vms->helper = 0;
		return;
	}
	if (qb_loop_poll_add(daemon->loop, QB_LOOP_HIGH, vms->fd, POLLIN, daemon, on_words) < 0) {
		vrms_log(LOG_ERR,
			 "VMs are not watched: the event loop refused another file descriptor");
		end_helper(daemon);
	}
}

/* ---- the daemon's side */

int vrms_vms_start(struct vrms_daemon *daemon, struct vrms_error *error)
{
	const struct vrms_settings *settings = daemon->settings;
	const struct vrms_fault_config config = {
	    .vm_count_max = VRMS_VM_ROWS_MAX,
	    .flap_count = (unsigned)settings->vm_flap_count,
	    .flap_window_ms = settings->vm_flap_window_ms,
	    .retry_ms = RETRY_MS,
	};
	struct vrms_vms *vms = calloc(1, sizeof(*vms));

	if (vms != NULL) {
		vms->fault = vrms_fault_new(&config);
	}
	if (vms == NULL || vms->fault == NULL) {
		free(vms);
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	vms->fd = -1;
	daemon->vms = vms;
	start_helper(daemon);
	return 0;
}

void vrms_vms_stop(struct vrms_daemon *daemon)
{
	struct vrms_vms *vms = daemon->vms;

	if (vms == NULL) {
		return;
	}
	end_helper(daemon);
	for (unsigned i = 0; i < vms->count; i++) {
		vrms_vm_row_let_go(vms->vms[i]);
		free(vms->vms[i]);
	}
	vrms_fault_free(vms->fault);
	free(vms);
	daemon->vms = NULL;
}

static void announce_load(struct vrms_daemon *daemon, int64_t now_ms)
{
	struct vrms_vms *vms = daemon->vms;

	for (unsigned i = 0; i < vms->count; i++) {
		if ((vms->vms[i]->resource.is_moving || vms->vms[i]->is_migrating) &&
		    now_ms - vms->load_ms >= LOAD_AGAIN_MS) {
			vms->load_ms = now_ms;
			vrms_daemon_tune(daemon, VRMS_TUNER_LOAD, LOAD_MS);
		}
	}
}

void vrms_vms_tick(struct vrms_daemon *daemon)
{
	struct vrms_fault_event event = {.now_ms = vrms_now_ms(), .kind = VRMS_FAULT_TICK};
	struct vrms_fault_plan plan;

	if (daemon->vms == NULL) {
		return;
	}
	(void)vrms_fault_step(daemon->vms->fault, &event, &plan);
	vrms_vm_rows_carry_out(daemon, &plan);
	if (!has_helper(daemon->vms) && event.now_ms - daemon->vms->started_ms >= RESTART_MS) {
		start_helper(daemon);
	}
	announce_load(daemon, event.now_ms);
}

static const char *name_state(const struct vrms_fault_status *status)
{
	return status->is_failed    ? "failed"
	       : status->is_busy    ? "operation"
	       : status->is_running ? "running"
				    : "not running";
}

static json_t *describe(const struct vrms_vm_row *vm, const struct vrms_fault_status *status)
{
	int64_t now_ms = vrms_now_ms();
	int64_t limited_ms =
	    status->limited_until_ms > now_ms ? status->limited_until_ms - now_ms : 0;

	return json_pack("{s:s, s:s, s:i, s:s, s:b, s:b, s:I, s:i, s:s, s:s, s:I, s:I, s:o*}", "vm",
			 vm->domain, "resource", vm->resource.id, "pid", (int)vm->process.pid,
			 "state", name_state(status), "managed", status->is_managed, "running",
			 status->is_running, "limited_ms", (json_int_t)limited_ms, "reports",
			 (int)status->report_count, "reason", vrms_reason_name(status->reason),
			 "text", vrms_reason_text(status->reason), "since_ms",
			 (json_int_t)status->since_ms, "age_ms",
			 (json_int_t)(now_ms - status->since_ms), "config",
			 status->is_running ? json_string(vm->config) : NULL);
}

json_t *vrms_vms_status(const struct vrms_daemon *daemon)
{
	const struct vrms_vms *vms = daemon->vms;
	json_t *list = vms == NULL ? NULL : json_array();
	struct vrms_fault_status status;

	for (unsigned i = 0; list != NULL && i < vms->count; i++) {
		if (vrms_vm_row_status(vms->vms[i], &status)) {
			json_array_append_new(list, describe(vms->vms[i], &status));
		}
	}
	return list == NULL ? NULL
			    : json_pack("{s:b, s:b, s:o}", "libvirt", vms->has_libvirt, "pacemaker",
					vms->has_pacemaker, "vms", list);
}
