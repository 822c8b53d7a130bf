/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/duelist.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/file.h"
#include "hypervisor/domain_xml.h"
#include "quorum/duel.h"
#include "quorum/topology.h"
#include "quorum/verdict_line.h"

enum { LOOK_EVERY_MS = 20, AGAIN_MS = 500, COROSYNC_MS = 5000, DISKS_MS = 5000, BLOCK = 4096 };

static int64_t now_ms(void)
{
	return vrms_clock_now_ms(vrms_clock_system());
}

/* ---- could this host run anything? */

static bool is_readable(const char *path)
{
	static _Alignas(BLOCK) char block[BLOCK];
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);

	/* EINVAL: a file system without O_DIRECT has answered. */
	return fd < 0 ? errno == EINVAL : read(fd, block, sizeof(block)) >= 0;
}

static bool has_disks(const char *config)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	size_t bytes;
	bool has_all =
	    vrms_file_read(config, VRMS_DOMAIN_XML_BYTES_MAX, &text, &bytes, NULL) == 0 &&
	    vrms_domain_xml_parse(text, bytes, config, &xml, NULL) == 0;

	for (size_t i = 0; has_all && i < xml->disks.count; i++) {
		has_all = is_readable(xml->disks.items[i]);
	}
	return has_all;
}

static bool could_run_a_vm(const void *cib)
{
	bool has_vms = false;

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const char *config =
		    vrms_cib_is_vm(cib, i) ? vrms_cib_param(cib, i, VRMS_CIB_NONE, "config") : NULL;

		if (config != NULL && has_disks(config)) {
			return true;
		}
		has_vms = has_vms || config != NULL;
	}
	return !has_vms;
}

/* ---- the duel */

struct pulse {
	uint64_t sequence;
	int64_t changed_ms; /* 0: not read yet */
};

static struct vrms_duel_slot feel(struct pulse *pulse, const struct vrms_witness_slot *slot,
				  int64_t read_ms, int64_t silent_count)
{
	if (pulse->changed_ms == 0 || pulse->sequence != slot->beat.sequence) {
		*pulse = (struct pulse){slot->beat.sequence, now_ms()};
	}
	int64_t still_ms = MAX(read_ms - pulse->changed_ms, slot->unchanged_ms);

	return (struct vrms_duel_slot){
	    .claim = slot->beat.fence,
	    .still_ms = still_ms,
	    .is_silent = slot->beat.state == VRMS_BEAT_STOPPED ||
			 still_ms >= silent_count * slot->beat.interval_ms,
	};
}

/* Over a new socket each time: vrmsd may have been restarted. */
static void send_wish(const char *line, const struct vrms_claim_wish *wish)
{
	int fd VRMS_CLEANUP(vrms_closep) = -1;

	if (vrms_verdict_line_open(line, &fd) == 0) {
		(void)vrms_verdict_line_send(fd, vrms_verdict_line_pack_wish(wish));
	}
}

static enum vrms_verdict_answer fight(const struct vrms_duelist *duelist, struct vrms_duel *duel,
				      struct vrms_witness *witness, enum vrms_reason *reason)
{
	const struct vrms_witnesses port = vrms_witness_port(witness);
	const struct vrms_witness_pair *pair = vrms_witness_pair(witness);
	struct pulse own = {0}, other = {0};
	int64_t sent_ms = 0;

	for (;;) {
		uint64_t read_count = pair->read_count;
		uint32_t ticket = duel->wish.ticket;
		struct vrms_testimony heard;

		port.listen(port.context, AGAIN_MS, &heard);
		struct vrms_duel_look look = {.now_ms = now_ms(), .member = heard.member};

		/* What was read before this host stood still says nothing about now. */
		look.is_read = pair->read_count != read_count &&
			       look.now_ms - pair->read_ms < VRMS_DUEL_STUCK_MS;
		if (look.is_read) {
			look.own =
			    feel(&own, &pair->slots[0], pair->read_ms, duelist->silent_count);
			look.other =
			    feel(&other, &pair->slots[1], pair->read_ms, duelist->silent_count);
		}
		enum vrms_verdict_answer answer = vrms_duel_step(duel, &look, reason);

		if (answer != VRMS_VERDICT_WAIT) {
			return answer;
		}
		if (duel->has_wish &&
		    (duel->wish.ticket != ticket || look.now_ms - sent_ms >= AGAIN_MS)) {
			send_wish(duelist->line, &duel->wish);
			sent_ms = look.now_ms;
		}
	}
}

/* Corosync answers late while a ring forms.  Only a cluster that may be a pair waits for that. */
static const struct vrms_witness_pair *hear_corosync(const struct vrms_duelist *duelist)
{
	const struct vrms_witnesses port = vrms_witness_port(duelist->witness);
	const struct vrms_witness_pair *pair = vrms_witness_pair(duelist->witness);
	int64_t until_ms = now_ms() + COROSYNC_MS;
	struct vrms_testimony heard;
	int member_count = 0;

	for (int i = 0; i < vrms_cib_node_count(duelist->cib); i++) {
		member_count += vrms_cib_node(duelist->cib, i)->kind == VRMS_CIB_NODE_MEMBER;
	}
	while (member_count == 2 && !pair->is_known && now_ms() < until_ms) {
		port.listen(port.context, AGAIN_MS, &heard);
	}
	return pair;
}

enum vrms_verdict_answer vrms_duelist_run(const struct vrms_duelist *duelist,
					  enum vrms_reason *reason)
{
	const struct vrms_witness_pair *pair = hear_corosync(duelist);
	struct vrms_witness *witness VRMS_CLEANUP(vrms_witness_freep) = NULL;
	struct vrms_witness_config sources = duelist->sources;
	struct vrms_duel duel;

	if (!pair->ring.is_pair || pair->other == pair->ring.self) {
		return VRMS_VERDICT_DONE;
	}
	sources.self = pair->ring.self;
	sources.other = pair->other;
	sources.interval_ms = LOOK_EVERY_MS;
	if (vrms_witness_start(&sources, &witness, NULL) < 0) {
		*reason = VRMS_REASON_VERDICT_UNREADABLE;
		return VRMS_VERDICT_REFUSE; /* Pacemaker asks again */
	}
	struct vrms_topology_times times = vrms_topology_times(duelist->cib);
	const struct vrms_duel_config config = {.order_ms = times.order_ms,
						.wait_ms = times.wait_ms,
						.is_lower = sources.self < sources.other,
						.was_out = pair->was_out};

	vrms_duel_begin(&duel, &config, now_ms());
	enum vrms_verdict_answer answer = fight(duelist, &duel, witness, reason);

	if (*reason == VRMS_REASON_DUEL_BLIND &&
	    !vrms_witness_ask(could_run_a_vm, duelist->cib, DISKS_MS)) {
		duel.wish.wants = duel.wish.is_shot = false;
		*reason = VRMS_REASON_DUEL_NO_DISKS;
		answer = VRMS_VERDICT_REFUSE;
	}
	if (duel.has_wish) {
		send_wish(duelist->line, &duel.wish);
	}
	return answer;
}
