/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/recover.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/ready.h"
#include "backup/disk/image.h"
#include "backup/site/guest.h"
#include "backup/site/resource.h"
#include "backup/vm/live.h"
#include "common/array.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/port.h"
#include "common/word_list.h"
#include "pacemaker/controller.h"
#include "pacemaker/cib_start_order.h"
#include "pacemaker/cib_vm_settings.h"

enum { SYNC_MS = 120000, ADOPT_MS = 600000, IDLE_S = 3600, PING_S = 1 };

/* ---- Before anything is changed */

static const struct vrms_cib *cib_of(const struct vrms_recovery *recovery)
{
	return vrms_cluster_cib(recovery->cluster);
}

/* Whether this host has to do something for the VM, as the cluster was at the start. */
static bool is_wanted(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm)
{
	return vm->is_usable && vrms_recovery_is_here(recovery, vm) &&
	       (vrms_resource_claimant(cib_of(recovery), vm) != NULL ||
		vrms_cluster_resource(recovery->cluster, vm->name) == NULL);
}

/* A host that has left the cluster may still run the guest, because Pacemaker does not know it. */
static int check_claimed(const struct vrms_workspace *workspace, const char *host,
			 struct vrms_error *error)
{
	const struct vrms_recovery *recovery = workspace->recovery;
	int node = vrms_cib_find_node(cib_of(recovery), host);
	bool is_other = strcmp(host, recovery->here) != 0;

	if (is_other && node >= 0 && vrms_cib_node(cib_of(recovery), node)->is_online) {
		return vrms_error_set(error, -EBUSY, "%s has begun its recovery: go on there",
				      host);
	}
	if (is_other && strcasecmp(recovery->dead_host ?: "", host) != 0) {
		return vrms_error_set(error, -EBUSY,
				      "%s has begun its recovery: make sure that this host is "
				      "switched off, and add --take-over %s",
				      host, host);
	}
	if (access(workspace->path, F_OK) < 0) {
		return vrms_error_set(
		    error, -ENOENT,
		    "'%s' is missing, which holds what the guest has written; "
		    "to begin again from the restore point, create that directory",
		    workspace->path);
	}
	return 0;
}

static int check_unclaimed(const struct vrms_workspace *workspace, struct vrms_error *error)
{
	const struct vrms_recovery *recovery = workspace->recovery;
	const struct vrms_recovery_vm *vm = workspace->vm;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	bool is_used = workspace->state != NULL;

	for (size_t i = 0; i < vm->disk_count; i++) {
		is_used = is_used || access(workspace->overlays[i], F_OK) == 0;
	}
	if (is_used || access(vm->definition_path, F_OK) == 0) {
		return vrms_error_set(error, -EEXIST, "'%s' exists and is not of this recovery",
				      is_used ? workspace->path : vm->definition_path);
	}
	if (vrms_resource_exists(cib_of(recovery), vm)) {
		return vrms_error_set(error, -EEXIST, "the cluster has another resource '%s'",
				      vm->resource);
	}
	return vrms_guest_describe(workspace, true, &xml, error);
}

/* The files do not exist yet, and a link or a second mount may give their directory two names. */
static bool is_same_target(const char *a, const char *b)
{
	const char *name_a = strrchr(a, '/') + 1, *name_b = strrchr(b, '/') + 1;
	char *directory_a VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%.*s", (int)(name_a - a), a);
	char *directory_b VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%.*s", (int)(name_b - b), b);

	return strcmp(name_a, name_b) == 0 && vrms_image_is_same(directory_a, directory_b);
}

static int refuse_shared_target(const struct vrms_recovery *recovery,
				const struct vrms_recovery_vm *vm, struct vrms_error *error)
{
	for (const struct vrms_recovery_vm *other = recovery->vms; other <= vm; other++) {
		for (size_t i = 0; i < vm->disk_count; i++) {
			for (size_t k = 0; k < (other == vm ? i : other->disk_count); k++) {
				if (is_same_target(vm->disks[i].path, other->disks[k].path)) {
					return vrms_error_set(error, -EEXIST,
							      "'%s' is also for %s of %s",
							      vm->disks[i].path,
							      other->disks[k].target, other->name);
				}
			}
		}
	}
	return 0;
}

static int check_vm(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm,
		    struct vrms_error *error)
{
	struct vrms_workspace workspace VRMS_CLEANUP(vrms_workspace_done) = {0};
	const char *host = vrms_resource_claimant(cib_of(recovery), vm);
	int rc = vrms_workspace_open(recovery, vm, &workspace, error);

	if (rc < 0 || (host != NULL && vrms_resource_exists(cib_of(recovery), vm))) {
		return rc;
	}
	rc = host != NULL ? check_claimed(&workspace, host, error)
			  : check_unclaimed(&workspace, error);
	if (rc == 0) {
		rc = refuse_shared_target(recovery, vm, error);
	}
	if (rc == 0) {
		rc = vrms_cluster_refuse_domain(recovery->cluster, vm->name, NULL, NULL, error);
	}
	return rc < 0 ? rc : vrms_workspace_check_targets(&workspace, error);
}

size_t vrms_recover_check(struct vrms_recovery *recovery, size_t *ret_new_count)
{
	size_t count = 0;

	*ret_new_count = 0;
	if (recovery->cluster == NULL || !vrms_cluster_has_quorum(recovery->cluster)) {
		vrms_recovery_find(recovery, true, "a recovery needs a cluster with quorum");
		return 1;
	}
	if (access(recovery->directory, W_OK) < 0) {
		vrms_recovery_find(recovery, true, "[recovery]: the directory '%s' is missing",
				   recovery->directory);
		count++;
	}
	for (size_t i = 0; i < recovery->vm_count; i++) {
		const struct vrms_recovery_vm *vm = &recovery->vms[i];
		struct vrms_error why;

		count += vm->reaches_host;
		if (!vm->is_usable) {
			count++;
		} else if (!vrms_recovery_is_here(recovery, vm)) {
			vrms_recovery_find(recovery, false,
					   "some VMs are for %s: run \"recover\" there too, with "
					   "the same plan",
					   vm->section->host);
		} else if (!is_wanted(recovery, vm)) {
			vrms_recovery_find(recovery, false,
					   "%s is in the cluster already, and is left alone",
					   vm->name);
		} else if (check_vm(recovery, vm, &why) < 0) {
			vrms_recovery_find(recovery, true, "%s: %s", vm->name, why.text);
			count++;
		} else {
			*ret_new_count += vrms_resource_claimant(cib_of(recovery), vm) == NULL;
		}
	}
	return count;
}

/* ---- Booting in order */

enum step {
	WAITING,
	BOOTING, /* on this host or on another */
	READY,   /* The VMs that follow it may boot. */
	HANDED_OVER,
	FAILED,
	FOREIGN, /* It is ready, and not this host's. */
};

struct job {
	struct vrms_recovery_vm *vm;
	struct vrms_workspace workspace;
	enum step step;
	int64_t since_ms;
	size_t awaited; /* The jobs before this index do not hold it up. */
};

struct jobs {
	struct vrms_recovery *recovery;
	struct job *rows; /* one for each of recovery->vms */
	struct vrms_recover_result result;
};

static void jobs_done(struct jobs *jobs)
{
	for (size_t i = 0; i < jobs->recovery->vm_count; i++) {
		vrms_workspace_done(&jobs->rows[i].workspace);
	}
	free(jobs->rows);
}

static void fail(struct jobs *jobs, struct job *job, const struct vrms_error *why)
{
	vrms_recovery_say(jobs->recovery, "%s FAILED: %s", job->vm->name, why->text);
	job->step = FAILED;
	jobs->result.failed_count++;
}

static bool is_awaited(const struct jobs *jobs, const struct job *job)
{
	const struct vrms_recovery *recovery = jobs->recovery;

	for (const struct job *later = job + 1; later < jobs->rows + recovery->vm_count; later++) {
		if (later->vm->section->is_started &&
		    vrms_recovery_follows(recovery, later->vm, job->vm)) {
			return true;
		}
	}
	return false;
}

static bool passes_test(const struct job *job, const char *test, int64_t ran_ms)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	struct vrms_ready ready;

	if (vrms_ready_parse(test, &ready, NULL) < 0) {
		return false;
	}
	if (ready.kind == VRMS_READY_AGENT) {
		return vrms_live_open(job->workspace.recovery->connect, job->vm->name, &live,
				      NULL) == 0 &&
		       vrms_live_ping(live, PING_S, NULL) == 0;
	}
	return ready.kind == VRMS_READY_TCP ? vrms_port_is_open(ready.address, ready.port)
					    : ran_ms >= ready.delay_ms;
}

/* The resource's parameters "ready" and "ready_timeout" count as they do for the agent. */
static void watch_boot(struct jobs *jobs, struct job *job)
{
	const struct vrms_recovery *recovery = jobs->recovery;
	const struct vrms_cib *old = vrms_cluster_cib(recovery->site.cluster);
	int resource = vrms_cib_find_resource(old, job->vm->resource);
	const char *test = vrms_cib_vm_setting(old, resource, VRMS_CIB_READY);
	const char *timeout = vrms_cib_vm_setting(old, resource, VRMS_CIB_READY_TIMEOUT);
	int64_t ran_ms = vrms_now_ms() - job->since_ms;
	bool is_here = vrms_recovery_is_here(recovery, job->vm);
	bool is_ready = vrms_workspace_is_ready(&job->workspace) ||
			(is_here ? passes_test(job, test, ran_ms)
				 : access(job->vm->definition_path, F_OK) == 0);
	struct vrms_error why;

	if (!is_ready && ran_ms < vrms_ready_limit_ms(test, vrms_ready_timeout_ms(timeout))) {
		return;
	}
	vrms_recovery_say(recovery, is_ready ? "%s is ready" : "%s is not waited for any longer",
			  job->vm->name);
	job->step = is_here ? READY : FOREIGN;
	if (is_here && vrms_workspace_note_ready(&job->workspace, &why) < 0) {
		fail(jobs, job, &why);
	}
}

static void boot_when_due(struct jobs *jobs, struct job *job)
{
	const struct vrms_recovery *recovery = jobs->recovery;
	struct vrms_error why;

	for (; job->vm->section->is_started && jobs->rows + job->awaited < job; job->awaited++) {
		const struct job *first = &jobs->rows[job->awaited];

		if (first->step < READY && vrms_recovery_follows(recovery, job->vm, first->vm)) {
			return;
		}
	}
	int rc = vrms_guest_boot(&job->workspace, &why);

	if (rc < 0) {
		fail(jobs, job, &why);
		return;
	}
	job->since_ms = vrms_now_ms();
	job->step = rc > 0 && is_awaited(jobs, job) ? BOOTING : READY;
	if (job->vm->section->is_started) {
		vrms_recovery_say(recovery, rc > 0 ? "%s runs from %s" : "%s still runs from %s",
				  job->vm->name, job->vm->section->point);
		jobs->result.running_ms = job->since_ms - recovery->start_ms;
	}
}

static int boot_all(struct jobs *jobs, struct vrms_error *error)
{
	for (;;) {
		bool is_pending = false;

		for (struct job *job = jobs->rows; job < jobs->rows + jobs->recovery->vm_count;
		     job++) {
			if (job->step == WAITING && !atomic_load(jobs->recovery->stop)) {
				boot_when_due(jobs, job);
			}
			if (job->step == BOOTING) {
				watch_boot(jobs, job);
			}
			is_pending |= job->step < READY && is_wanted(jobs->recovery, job->vm);
		}
		int rc = is_pending ? vrms_recovery_pause(jobs->recovery, error) : 0;

		if (rc < 0 || !is_pending) {
			return rc;
		}
	}
}

/* ---- Handing over */

static int write_definition(const struct job *job, struct vrms_error *error)
{
	const char *path = job->vm->definition_path;
	bool is_copied = vrms_starts_with(path, VRMS_RECOVERY_DEFINITIONS "/");
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_guest_describe(&job->workspace, false, &xml, error);

	if (rc == 0 && is_copied) {
		rc = vrms_file_mkdir_all(VRMS_RECOVERY_DEFINITIONS, 0755, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_file_write_text(path, xml, 0600, error);
	if (rc < 0 || !is_copied) {
		return rc;
	}
	return VRMS_CHILD_CHECK(SYNC_MS, error, "vrms", "vm", "sync", path);
}

/* Pacemaker probes a new resource on all hosts before it starts it, and so finds the running guest
 * (Pacemaker Explained, "Resource Discovery"). */
static int wait_adopted(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm,
			struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, ADOPT_MS);

	while (vm->section->is_started) {
		struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
		int rc = vrms_cluster_open(&cluster, error);

		if (rc < 0 || vrms_cluster_active_on(cluster, vm->resource) != NULL) {
			return rc;
		}
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(
			    error, -ETIMEDOUT,
			    "Pacemaker does not run it; \"vrms vm show\" says why");
		}
		rc = vrms_recovery_pause(recovery, error);
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static int move_disks(struct job *job, struct vrms_error *error)
{
	for (size_t i = 0; i < job->vm->disk_count; i++) {
		const struct vrms_definition_disk *disk = &job->vm->disks[i];
		bool is_moved = vrms_workspace_is_moved(&job->workspace, i);
		int rc = is_moved ? vrms_workspace_map(&job->workspace, i, error)
				  : vrms_guest_move_disk(&job->workspace, i, error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "disk %s", disk->target);
		}
		vrms_recovery_say(job->workspace.recovery, "%s has its disk %s in %s",
				  job->vm->name, disk->target, disk->path);
	}
	return 0;
}

static int hand_over(struct job *job, struct vrms_error *error)
{
	const struct vrms_recovery *recovery = job->workspace.recovery;
	int rc = move_disks(job, error);

	if (rc == 0) {
		rc = write_definition(job, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_workspace_release(&job->workspace);
	rc = vrms_resource_write(recovery, VRMS_RESOURCE_ADD, &job->vm, 1, error);
	return rc < 0 ? rc : wait_adopted(recovery, job->vm, error);
}

static int hand_over_all(struct jobs *jobs, struct vrms_error *error)
{
	const struct vrms_recovery *recovery = jobs->recovery;

	for (struct job *job = jobs->rows; job < jobs->rows + recovery->vm_count; job++) {
		struct vrms_error why = {"interrupted"};

		if (job->step != READY) {
			continue;
		}
		int rc = atomic_load(recovery->stop) ? -ECANCELED : hand_over(job, &why);

		if (rc == -ECANCELED) {
			return vrms_error_set(error, rc, "%s", why.text);
		}
		if (rc < 0) {
			fail(jobs, job, &why);
			continue;
		}
		job->step = HANDED_OVER;
		vrms_recovery_say(recovery, "%s is in the cluster%s", job->vm->name,
				  job->vm->section->is_started ? "" : ", and stays stopped");
	}
	return 0;
}

/* The constraints may have made Pacemaker move VMs, so each one is looked at again. */
static int confirm_all(struct jobs *jobs, struct vrms_error *error)
{
	const struct vrms_recovery *recovery = jobs->recovery;
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	int rc = vrms_controller_wait_idle(IDLE_S, 2 * IDLE_S, error);

	if (rc == 0) {
		rc = vrms_cluster_open(&cluster, error);
	}
	for (struct job *job = jobs->rows; rc == 0 && job < jobs->rows + recovery->vm_count;
	     job++) {
		if (job->step != HANDED_OVER) {
			continue;
		}
		const struct vrms_cib *cib = vrms_cluster_cib(cluster);
		int resource = vrms_cib_find_resource(cib, job->vm->resource);
		int host = resource >= 0 ? vrms_cib_host(cib, resource) : VRMS_CIB_NONE;

		if (job->vm->section->is_started &&
		    (host < 0 || !vrms_cib_is_managed(cib, resource, host))) {
			fail(jobs, job,
			     &(struct vrms_error){
				 "Pacemaker does not run or manage it; \"vrms vm show\" says why"});
		} else {
			jobs->result.recovered_count++;
		}
	}
	jobs->result.protected_ms = vrms_now_ms() - recovery->start_ms;
	return rc;
}

static int finish_all(struct jobs *jobs, struct vrms_error *error)
{
	const struct vrms_recovery *recovery = jobs->recovery;
	struct vrms_recovery_vm **vms VRMS_CLEANUP(vrms_freep) = NULL;
	size_t count = 0;

	for (struct job *job = jobs->rows; job < jobs->rows + recovery->vm_count; job++) {
		struct vrms_error why;

		if (job->step == HANDED_OVER && vrms_workspace_remove(&job->workspace, &why) < 0) {
			fail(jobs, job, &why);
		} else if (job->step == HANDED_OVER) {
			*VRMS_APPEND(vms, count) = job->vm;
		}
	}
	if (count == 0) {
		return 0;
	}
	int rc = vrms_controller_wait_idle(IDLE_S, 2 * IDLE_S, error);

	if (rc == 0) {
		rc = vrms_resource_write(recovery, VRMS_RESOURCE_FINISH, vms, count, error);
	}
	return rc < 0 ? rc : confirm_all(jobs, error);
}

/* The directory is made before the claim, so a claim without it means that it was lost. */
static int claim_all(struct jobs *jobs, struct vrms_error *error)
{
	struct vrms_recovery *recovery = jobs->recovery;
	struct vrms_recovery_vm **vms VRMS_CLEANUP(vrms_freep) = NULL;
	size_t count = 0;

	for (size_t i = 0; i < recovery->vm_count; i++) {
		struct job *job = &jobs->rows[i];
		struct vrms_recovery_vm *vm = job->vm = &recovery->vms[i];
		bool exists = vrms_resource_exists(cib_of(recovery), vm);
		int rc = vrms_workspace_open(recovery, vm, &job->workspace, error);

		job->since_ms = vrms_now_ms();
		if (!is_wanted(recovery, vm)) {
			bool boots = !exists && vm->section->is_started &&
				     !vrms_recovery_is_here(recovery, vm);

			job->step = boots ? BOOTING : FOREIGN;
			continue;
		}
		job->step = exists ? HANDED_OVER : WAITING;
		if (rc == 0) {
			rc = vrms_file_mkdir_all(job->workspace.path, 0711, error);
		}
		if (rc < 0) {
			return rc;
		}
		*VRMS_APPEND(vms, count) = vm;
	}
	return vrms_resource_write(recovery, VRMS_RESOURCE_CLAIM, vms, count, error);
}

int vrms_recover_run(struct vrms_recovery *recovery, struct vrms_recover_result *ret_result,
		     struct vrms_error *error)
{
	struct jobs jobs VRMS_CLEANUP(
	    jobs_done) = {recovery, vrms_xcalloc(recovery->vm_count, sizeof(*jobs.rows))};
	int rc = claim_all(&jobs, error);

	if (rc == 0) {
		rc = boot_all(&jobs, error);
	}
	if (rc == 0) {
		rc = hand_over_all(&jobs, error);
	}
	if (rc == 0) {
		rc = finish_all(&jobs, error);
	}
	*ret_result = jobs.result;
	return rc;
}
