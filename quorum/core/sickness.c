/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/sickness.h"

#include <sys/param.h>

#include "common/array.h"

/* ---- what the probes say */

/* Returns how long the guest has been without a vital need of that kind, or -1. */
static int64_t suffered_ms(const struct vrms_sick_cluster *cluster, const struct vrms_sick_vm *vm,
			   enum vrms_need_kind kind)
{
	int64_t longest_ms = -1;

	for (int i = 0; vm->host >= 0 && i < vm->use_count; i++) {
		struct vrms_need_view view = cluster->hosts[vm->host].views[vm->uses[i].need];

		if (vm->uses[i].is_vital && vm->uses[i].kind == kind &&
		    view.state == VRMS_NEED_FAILED) {
			longest_ms = MAX(longest_ms, view.for_ms);
		}
	}
	return longest_ms;
}

static bool is_stuck(const struct vrms_sick_cluster *cluster, const struct vrms_sick_vm *vm)
{
	return suffered_ms(cluster, vm, VRMS_NEED_STORAGE) >= 0;
}

bool vrms_sickness_is_stranded(const struct vrms_sick_cluster *cluster,
			       const struct vrms_sick_vm *vm)
{
	return suffered_ms(cluster, vm, VRMS_NEED_STORAGE) >= VRMS_SICK_EVACUATE_MS;
}

/* Returns the state of the VM's worst need on the host.  A host with a stuck guest may soon be
 * fenced, so it suits no VM. */
static enum vrms_need_state fitness(const struct vrms_sick_host *host,
				    const struct vrms_sick_vm *vm)
{
	enum vrms_need_state worst = host->has_stuck_guest ? VRMS_NEED_FAILED : VRMS_NEED_WORKS;

	VRMS_EACH_IN (use, vm->uses, vm->use_count) {
		worst = MIN(worst, host->views[use->need].state);
	}
	return vm->use_count > 0 ? worst : VRMS_NEED_UNKNOWN;
}

/* Returns the state of the worst need for a start or a migration, which need no uplink. */
static enum vrms_need_state operability(const struct vrms_sick_cluster *cluster,
					const struct vrms_sick_vm *vm, int host)
{
	enum vrms_need_state worst = VRMS_NEED_WORKS;

	VRMS_EACH_IN (use, vm->uses, vm->use_count) {
		if (use->kind != VRMS_NEED_NETWORK && !(use->is_for_target && host == vm->host)) {
			worst = MIN(worst, cluster->hosts[host].views[use->need].state);
		}
	}
	return worst;
}

static bool can_operate(const struct vrms_sick_cluster *cluster, const struct vrms_sick_vm *vm,
			int host)
{
	return operability(cluster, vm, host) > VRMS_NEED_UNKNOWN;
}

bool vrms_sickness_prevents_migration(const struct vrms_sick_cluster *cluster,
				      const struct vrms_sick_vm *vm, int host)
{
	return operability(cluster, vm, host) < VRMS_NEED_UNKNOWN;
}

/* A target has all that the VM needs, and has had it throughout the fault of the VM's host. */
static bool is_target(const struct vrms_sick_cluster *cluster, const struct vrms_sick_vm *vm,
		      const struct vrms_sick_host *host)
{
	VRMS_EACH_IN (use, vm->uses, vm->use_count) {
		struct vrms_need_view own = cluster->hosts[vm->host].views[use->need];

		if (own.state == VRMS_NEED_FAILED &&
		    host->views[use->need].for_ms <= MIN(own.for_ms, VRMS_SICK_LAG_MS)) {
			return false;
		}
	}
	return host->takes_vms && fitness(host, vm) == VRMS_NEED_WORKS;
}

static bool has_target(const struct vrms_sick_cluster *cluster, const struct vrms_sick_vm *vm)
{
	VRMS_EACH_IN (host, cluster->hosts, cluster->host_count) {
		if (is_target(cluster, vm, host)) {
			return true;
		}
	}
	return false;
}

/* Returns why the VM cannot leave its host, or VRMS_CURE_NONE. */
static enum vrms_cure find_obstacle(const struct vrms_sick_cluster *cluster,
				    const struct vrms_sick_vm *vm)
{
	bool can_migrate = vm->can_migrate && vm->should_run && can_operate(cluster, vm, vm->host);

	if (!vm->is_managed) {
		return VRMS_CURE_MAINTENANCE;
	}
	if (!can_migrate && !is_stuck(cluster, vm)) {
		return VRMS_CURE_GUESTS_STAY;
	}
	return has_target(cluster, vm) ? VRMS_CURE_NONE : VRMS_CURE_NO_TARGET;
}

/* ---- bans */

static bool has_better_host(const struct vrms_sick_cluster *cluster, const struct vrms_sick_vm *vm,
			    enum vrms_need_state state)
{
	for (int host = 0; host < cluster->host_count; host++) {
		/* A standby of its own host would stop a VM that is banned from all others. */
		if (cluster->hosts[host].takes_vms &&
		    (host != vm->host || state != VRMS_NEED_RECOVERING) &&
		    fitness(&cluster->hosts[host], vm) > MAX(state, VRMS_NEED_UNKNOWN)) {
			return true;
		}
	}
	return false;
}

/* Lets the VM stay where it is, and keeps it from each sick host while there is a better one. */
static void let_stay(const struct vrms_sick_cluster *cluster, struct vrms_sick_vm *vm)
{
	vm->is_held = false;
	for (int host = 0; host < cluster->host_count; host++) {
		enum vrms_need_state state = fitness(&cluster->hosts[host], vm);
		bool avoids = state != VRMS_NEED_UNKNOWN && state != VRMS_NEED_WORKS &&
			      vm->is_managed && host != vm->host;

		vm->bans[host] = avoids && has_better_host(cluster, vm, state);
		vm->is_held |= avoids && !vm->bans[host] && vm->host >= 0 &&
			       fitness(&cluster->hosts[vm->host], vm) == VRMS_NEED_WORKS;
	}
	vm->target = VRMS_SICK_NO_HOST;
	vm->leaves = vm->may_restart = false;
}

/* These bans make a forecast choose the VM's target. */
static void send_away(const struct vrms_sick_cluster *cluster, struct vrms_sick_vm *vm)
{
	for (int host = 0; host < cluster->host_count; host++) {
		vm->bans[host] = !is_target(cluster, vm, &cluster->hosts[host]);
	}
	vm->leaves = true;
}

static void let_all_stay(struct vrms_sick_cluster *cluster, int host)
{
	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		if (vm->host == host) {
			let_stay(cluster, vm);
		}
	}
}

/* ---- forecasts */

/* Only a guest without its storage that is sent away may be restarted, and no other stuck guest may
 * move. */
static bool is_harmed(const struct vrms_sick_cluster *cluster, const struct vrms_sick_vm *vm)
{
	if (vm->host < 0 || !vm->should_run) {
		return false;
	}
	if (vm->next_host < 0 || (vm->leaves && vm->bans[vm->next_host]) ||
	    (vm->target >= 0 && vm->target != vm->next_host)) {
		return true;
	}
	bool moves = vm->next_host != vm->host;

	return is_stuck(cluster, vm)
		   ? moves && !vm->leaves
		   : !vm->may_restart && (vm->would_stop || (moves && !vm->can_migrate));
}

static bool is_any_harmed(const struct vrms_sick_cluster *cluster)
{
	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		if (is_harmed(cluster, vm)) {
			return true;
		}
	}
	return false;
}

static bool is_harmless(struct vrms_sick_cluster *cluster, int fenced)
{
	return cluster->forecast(cluster, fenced) && !is_any_harmed(cluster);
}

static bool has_ban_of_idle_vm(const struct vrms_sick_cluster *cluster)
{
	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		for (int host = 0; vm->host < 0 && host < cluster->host_count; host++) {
			if (vm->bans[host]) {
				return true;
			}
		}
	}
	return false;
}

/* A VM that would stay down is better off on any host that can start it.  The ban of an idle VM
 * can also drive out a running one with which it is colocated. */
static void lift_harmful_bans(struct vrms_sick_cluster *cluster)
{
	if (!has_ban_of_idle_vm(cluster)) {
		return;
	}
	bool has_forecast = cluster->forecast(cluster, VRMS_SICK_NO_HOST);
	bool does_harm = !has_forecast || is_any_harmed(cluster);

	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		bool is_costly = does_harm || (vm->should_run && vm->next_host < 0);

		for (int host = 0; vm->host < 0 && host < cluster->host_count; host++) {
			if (is_costly && (!vm->should_run || can_operate(cluster, vm, host))) {
				vm->bans[host] = false;
			}
		}
	}
}

/* Replaces the bans of send_away() by moves to the hosts that the last forecast has chosen. */
static void fix_targets(struct vrms_sick_cluster *cluster, int host)
{
	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		if (vm->host == host && vm->leaves) {
			let_stay(cluster, vm);
			vm->target = is_stuck(cluster, vm) ? VRMS_SICK_NO_HOST : vm->next_host;
		}
	}
}

/* ---- cures */

/* Returns the cure that the time and the probes allow for a host with stuck guests. */
static enum vrms_cure choose_storage_cure(const struct vrms_sick_cluster *cluster, int host)
{
	enum vrms_cure obstacle = VRMS_CURE_NONE;
	int64_t shortest_ms = INT64_MAX;
	bool has_working = false;

	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		if (vm->host == host) {
			int64_t stuck_ms = suffered_ms(cluster, vm, VRMS_NEED_STORAGE);

			obstacle = obstacle ?: find_obstacle(cluster, vm);
			has_working = has_working || stuck_ms < 0;
			shortest_ms = stuck_ms < 0 ? shortest_ms : MIN(shortest_ms, stuck_ms);
		}
	}
	if (obstacle != VRMS_CURE_NONE || cluster->hosts[host].has_other_guests) {
		return obstacle ?: VRMS_CURE_GUESTS_STAY;
	}
	if (!cluster->hosts[host].can_be_fenced) {
		return VRMS_CURE_NO_FENCE;
	}
	if (has_working) {
		return shortest_ms >= VRMS_SICK_EVACUATE_MS ? VRMS_CURE_MIGRATE : VRMS_CURE_WAIT;
	}
	return shortest_ms >= VRMS_SICK_FENCE_MS ? VRMS_CURE_FENCE : VRMS_CURE_WAIT;
}

/* The working guests leave only if there is also room for the stuck ones. */
static enum vrms_cure cure_storage(struct vrms_sick_cluster *cluster, int host)
{
	enum vrms_cure cure = choose_storage_cure(cluster, host);

	if (cure != VRMS_CURE_MIGRATE && cure != VRMS_CURE_FENCE) {
		return cure;
	}
	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		if (vm->host == host) {
			send_away(cluster, vm);
			vm->bans[host] = cure != VRMS_CURE_FENCE;
		}
	}
	bool fits = is_harmless(cluster, cure == VRMS_CURE_FENCE ? host : VRMS_SICK_NO_HOST);

	if (fits && cure == VRMS_CURE_MIGRATE) {
		fix_targets(cluster, host);
		fits = is_harmless(cluster, VRMS_SICK_NO_HOST);
	}
	if (fits) {
		return cure;
	}
	let_all_stay(cluster, host);
	return VRMS_CURE_NO_ROOM;
}

/* Keeps those of the host's leaving VMs back that would be harmed.  Returns whether the others can
 * leave, and there are some. */
static bool drop_harmed(struct vrms_sick_cluster *cluster, int host)
{
	bool has_dropped = true, has_kept = true;

	while (has_dropped && has_kept && cluster->forecast(cluster, VRMS_SICK_NO_HOST)) {
		if (!is_any_harmed(cluster)) {
			return true;
		}
		has_dropped = has_kept = false;
		VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
			if (vm->host != host || (!vm->leaves && vm->target < 0)) {
				continue;
			}
			if (is_harmed(cluster, vm)) {
				let_stay(cluster, vm);
				has_dropped = true;
			} else {
				has_kept = true;
			}
		}
	}
	return false;
}

static enum vrms_cure migrate_what_fits(struct vrms_sick_cluster *cluster, int host)
{
	if (drop_harmed(cluster, host)) {
		fix_targets(cluster, host);
		if (drop_harmed(cluster, host)) {
			return VRMS_CURE_MIGRATE;
		}
	}
	let_all_stay(cluster, host);
	return VRMS_CURE_NO_ROOM;
}

static enum vrms_cure cure_network(struct vrms_sick_cluster *cluster, int host)
{
	enum vrms_cure cure = VRMS_CURE_NONE;
	int count = 0;

	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		int64_t cut_ms =
		    vm->host == host ? suffered_ms(cluster, vm, VRMS_NEED_NETWORK) : -1;

		if (cut_ms < 0 || is_stuck(cluster, vm)) {
			continue;
		}
		cure = find_obstacle(cluster, vm) ?: VRMS_CURE_WAIT;
		if (cure == VRMS_CURE_WAIT && cut_ms >= VRMS_NEED_UPLINK_MS) {
			send_away(cluster, vm);
			count++;
		}
	}
	return count > 0 ? migrate_what_fits(cluster, host) : cure;
}

static enum vrms_cure cure_host(struct vrms_sick_cluster *cluster, int host)
{
	enum vrms_cure storage =
	    cluster->hosts[host].has_stuck_guest ? cure_storage(cluster, host) : VRMS_CURE_NONE;

	if (storage == VRMS_CURE_MIGRATE || storage == VRMS_CURE_FENCE) {
		return storage;
	}
	enum vrms_cure network = cure_network(cluster, host);

	return network == VRMS_CURE_MIGRATE || storage == VRMS_CURE_NONE ? network : storage;
}

static void begin_decision(struct vrms_sick_cluster *cluster)
{
	VRMS_EACH_IN (host, cluster->hosts, cluster->host_count) {
		host->has_stuck_guest = false;
		host->cure = VRMS_CURE_NONE;
	}
	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		if (is_stuck(cluster, vm)) {
			cluster->hosts[vm->host].has_stuck_guest = true;
		}
	}
	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		let_stay(cluster, vm);
	}
	lift_harmful_bans(cluster);
}

int vrms_sickness_decide(struct vrms_sick_cluster *cluster)
{
	begin_decision(cluster);
	/* A fence changes the room and the votes, so the other hosts wait for the next decision. */
	for (int host = 0; host < cluster->host_count; host++) {
		cluster->hosts[host].cure = cure_host(cluster, host);
		if (cluster->hosts[host].cure == VRMS_CURE_FENCE) {
			return host;
		}
	}
	return VRMS_SICK_NO_HOST;
}

/* ---- restarts */

/* A LUN that has vanished no longer shows whether it was under the VM's volume, so each one counts.
 */
static bool has_lost_storage(const struct vrms_sick_cluster *cluster, const struct vrms_sick_vm *vm)
{
	VRMS_EACH_IN (use, vm->uses, vm->use_count) {
		if (use->kind == VRMS_NEED_STORAGE && (use->is_vital || use->is_for_target) &&
		    cluster->hosts[vm->host].views[use->need].state == VRMS_NEED_MISSING) {
			return vm->should_run && vm->is_managed && !is_stuck(cluster, vm);
		}
	}
	return false;
}

/* A VM without any better host has no ban, so a colocation can draw it to where it cannot run. */
static bool does_any_move_in_vain(const struct vrms_sick_cluster *cluster)
{
	VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
		if (vm->host >= 0 && vm->next_host >= 0 && vm->next_host != vm->host &&
		    fitness(&cluster->hosts[vm->next_host], vm) < VRMS_NEED_UNKNOWN) {
			return true;
		}
	}
	return false;
}

void vrms_sickness_allow_restarts(struct vrms_sick_cluster *cluster)
{
	begin_decision(cluster);
	for (int host = 0; host < cluster->host_count; host++) {
		int count = 0;

		VRMS_EACH_IN (vm, cluster->vms, cluster->vm_count) {
			if (vm->host == host && has_lost_storage(cluster, vm) &&
			    has_target(cluster, vm)) {
				send_away(cluster, vm);
				vm->may_restart = true;
				count++;
			}
		}
		if (count > 0 && (!drop_harmed(cluster, host) || does_any_move_in_vain(cluster))) {
			let_all_stay(cluster, host);
		}
	}
}
