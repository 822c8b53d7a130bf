/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/verdict/race_client.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/file.h"
#include "hypervisor/domain_xml.h"
#include "quorum/verdict/fence_query.h"
#include "quorum/fencing/topology.h"
#include "quorum/api/verdict_socket.h"

enum { RESEND_MS = 500, STEP_MS_MAX = 250, DISKS_MS = 5000, BLOCK = 4096 };

/* ---- could this host run anything? */

static bool is_readable(const char *path)
{
	static _Alignas(BLOCK) char block[BLOCK];
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);

	/* EINVAL comes from a file system without O_DIRECT, which has at least answered. */
	return fd < 0 ? errno == EINVAL : read(fd, block, sizeof(block)) >= 0;
}

static bool has_disks(const char *config)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_domain_xml_load(config, NULL);
	bool has_all = xml != NULL;

	for (size_t i = 0; has_all && i < xml->drive_count; i++) {
		const struct vrms_domain_drive *drive = &xml->drives[i];

		if (drive->device != VRMS_DRIVE_REMOVABLE && drive->path[0] != '\0' &&
		    strcmp(drive->type, "network") != 0) {
			has_all = is_readable(drive->path);
		}
	}
	return has_all;
}

static bool could_run_a_vm(const void *cib)
{
	bool has_vms = false;

	VRMS_EACH_VM (vm, cib) {
		const char *config = vrms_cib_param(cib, vm, VRMS_CIB_NONE, "config");

		if (config != NULL && has_disks(config)) {
			return true;
		}
		has_vms = has_vms || config != NULL;
	}
	return !has_vms;
}

/* ---- the race */

static struct vrms_race_slot slot_of(const struct vrms_observed_slot *slot, int64_t silent_count)
{
	return (struct vrms_race_slot){
	    .claim = slot->beat.fence,
	    .still_ms = slot->unchanged_ms,
	    .is_silent = slot->beat.state == VRMS_BEAT_STOPPED ||
			 slot->unchanged_ms >= silent_count * slot->beat.interval_ms,
	};
}

/* Each request uses a new socket, because vrmsd may have been restarted. */
static void send_request(const char *path, const struct vrms_claim_request *request)
{
	int fd VRMS_CLEANUP(vrms_closep) = -1;

	if (vrms_verdict_socket_open(path, &fd) == 0) {
		(void)vrms_verdict_socket_send(fd, vrms_verdict_socket_pack_request(request));
	}
}

/* Returns this host's node id if it has to race, or else 0.  If corosync has not answered, any
 * cluster of two members is assumed to have two_node. */
static uint32_t find_racer(const struct vrms_race_client *race, const struct vrms_fence_ring *ring)
{
	uint32_t self = 0;
	int count = 0;

	if (race->target == 0) {
		return 0;
	}
	if (ring->self != 0) {
		return ring->is_pair && ring->self != race->target ? ring->self : 0;
	}
	VRMS_EACH_NODE (node, race->cib) {
		uint32_t id = vrms_fence_query_node_id(race->cib, node->name);

		count += id != 0;
		self = id != 0 && id != race->target ? id : self;
	}
	return count == 2 ? self : 0;
}

static int begin(struct vrms_race_client *race, uint32_t self, int64_t now_ms)
{
	struct vrms_topology_times times = vrms_topology_times(race->cib);
	const struct vrms_race_config config = {.order_ms = times.order_ms,
						.wait_ms = times.wait_ms,
						.is_lower = self < race->target};

	race->step_ms = race->clock_ms = now_ms;
	vrms_race_begin(&race->core, &config, now_ms);
	return vrms_sensors_watch_own_slot(race->sensors, self);
}

enum vrms_verdict_answer vrms_race_client_step(struct vrms_race_client *race,
					       const struct vrms_observation *observation,
					       int64_t now_ms, enum vrms_reason *reason)
{
	uint32_t self = find_racer(race, &observation->corosync.ring);

	if (self == 0) {
		return VRMS_VERDICT_DONE;
	}
	if (race->clock_ms == 0 && begin(race, self, now_ms) < 0) {
		*reason = VRMS_REASON_VERDICT_UNREADABLE;
		return VRMS_VERDICT_REFUSE; /* Pacemaker asks again. */
	}
	/* The time that the verdict took is no sign that the area or vrmsd does not answer. */
	race->clock_ms += MIN(now_ms - race->step_ms, STEP_MS_MAX);
	race->step_ms = now_ms;
	/* A read that began before this host stalled says nothing about the present. */
	const struct vrms_race_observation input = {
	    .now_ms = race->clock_ms,
	    .member = observation->corosync.member,
	    .is_read = observation->beats.has_own && observation->beats.begin_ms != race->read_ms &&
		       now_ms - observation->beats.begin_ms < VRMS_RACE_STUCK_MS,
	    .own = slot_of(&observation->beats.own, race->silent_count),
	    .other = slot_of(&observation->beats.target, race->silent_count),
	};
	uint32_t ticket = race->core.request.ticket;
	enum vrms_verdict_answer answer = vrms_race_step(&race->core, &input, reason);

	race->read_ms = observation->beats.begin_ms;
	if (*reason == VRMS_REASON_DUEL_BLIND &&
	    !vrms_sensors_test(could_run_a_vm, race->cib, DISKS_MS)) {
		*reason = VRMS_REASON_DUEL_NO_DISKS;
		return VRMS_VERDICT_REFUSE;
	}
	if (answer == VRMS_VERDICT_WAIT && race->core.has_request &&
	    (race->core.request.ticket != ticket || input.now_ms - race->sent_ms >= RESEND_MS)) {
		send_request(race->socket, &race->core.request);
		race->sent_ms = input.now_ms;
	}
	return answer;
}

void vrms_race_client_end(struct vrms_race_client *race, enum vrms_verdict_answer answer)
{
	if (vrms_race_end(&race->core, answer)) {
		send_request(race->socket, &race->core.request);
	}
}
