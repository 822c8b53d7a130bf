/* questions.h - the list of the requests that "vrms answer" takes from other hosts.
 *
 * vrmsd builds its table of rights from this list, and cli/answer.c its table of handlers.  vrmsd
 * answers one more question, "pulse", from its own memory.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_QUESTIONS_H
#define VRMS_QUORUM_API_QUESTIONS_H

enum vrms_question_access {
	VRMS_ACCESS_CLIENTS, /* Root and the group haclient may ask. */
	VRMS_ACCESS_ROOT,    /* The request changes something, or its answer is only for root. */
	VRMS_ACCESS_ORDERED, /* Only root may ask, and hosts answer one by one in Corosync's order.
			      */
	VRMS_ACCESS_SSH,     /* vrmsd does not carry the request. */
};

/* Each row has the question, its access, and its handler in vrms. */
#define VRMS_QUESTIONS(X)                                                 \
	X("backup-policy", VRMS_ACCESS_ORDERED, vrms_policy_hosts_answer) \
	X("beats", VRMS_ACCESS_ROOT, vrms_beats_move_answer)              \
	X("checkup", VRMS_ACCESS_CLIENTS, vrms_checkup_answer)            \
	X("connect", VRMS_ACCESS_ROOT, vrms_remote_host_answer)           \
	X("definitions", VRMS_ACCESS_ORDERED, vrms_answer_definitions)    \
	X("facts", VRMS_ACCESS_CLIENTS, vrms_facts_answer)                \
	X("firmware", VRMS_ACCESS_ORDERED, vrms_answer_firmware)          \
	X("host", VRMS_ACCESS_CLIENTS, vrms_answer_host)                  \
	X("links", VRMS_ACCESS_CLIENTS, vrms_answer_links)                \
	X("losses", VRMS_ACCESS_CLIENTS, vrms_answer_losses)              \
	X("member", VRMS_ACCESS_SSH, vrms_member_answer)                  \
	X("needs", VRMS_ACCESS_ROOT, vrms_sick_answer)                    \
	X("notify-records", VRMS_ACCESS_ROOT, vrms_notify_records_answer) \
	X("notify-send", VRMS_ACCESS_ROOT, vrms_notify_send_answer)       \
	X("reach", VRMS_ACCESS_CLIENTS, vrms_reach_answer)                \
	X("reboot", VRMS_ACCESS_ROOT, vrms_reboot_answer)                 \
	X("roll", VRMS_ACCESS_ROOT, vrms_roll_answer)                     \
	X("site", VRMS_ACCESS_ROOT, vrms_site_answer)                     \
	X("storage", VRMS_ACCESS_ROOT, vrms_peers_answer)                 \
	X("trial", VRMS_ACCESS_CLIENTS, vrms_setup_report_answer)         \
	X("turns", VRMS_ACCESS_CLIENTS, vrms_turn_answer)                 \
	X("vm", VRMS_ACCESS_ROOT, vrms_requests_answer)                   \
	X("volume", VRMS_ACCESS_ROOT, vrms_volumes_answer)

#endif
