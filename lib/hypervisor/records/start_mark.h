/* start_mark.h - the mark of a domain whose start is not complete (agents/vm/guest/order.h).
 *
 * The mark is an element in the <metadata> of the live definition, so it outlasts a restart of
 * libvirtd, migrates with the domain and ends with it (formatdomain, "General metadata"):
 *
 *	<start>1797678000000 db cache</start>
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_START_MARK_H
#define VRMS_HYPERVISOR_RECORDS_START_MARK_H

#include <libvirt/libvirt.h>
#include <stdbool.h>
#include <stdint.h>

#define VRMS_START_MARK_SPACE "urn:vrms:start"
/* In vrmsd's journal, the awaited resources follow these words. */
#define VRMS_START_MARK_NOTE "waits for "

/* These notes in that journal show that the guest has booted. */
#define VRMS_GUEST_AGENT_NOTE "its guest agent has connected"
#define VRMS_READY_NOTE       "it has passed its test of readiness"
/* No element has this namespace.  Its removal tells vm-watch of a passed test, because libvirt
 * sends an event for every such call (qemuDomainSetMetadata()). */
#define VRMS_READY_SPACE "urn:vrms:ready"

/* This stands in the place of the awaited resources while a guest pauses between its crashes. */
#define VRMS_AWAITED_CRASH_PAUSE "crash-loop-pause"

enum { VRMS_AWAITED_BYTES = 256 };

struct vrms_start_mark {
	/* When the guest began to wait or to boot, since 1970; 0: the domain has no mark. */
	int64_t since_ms;
	/* The ids of the resources that the paused guest waits for, separated by blanks; "": the
	 * guest boots. */
	char awaited[VRMS_AWAITED_BYTES];
	bool has_answered; /* The writer announces a passed test of readiness.  It is not stored. */
};

/* Both return 0, or -1 with libvirt's error set.  A mark in another form counts as none, and
 * writing a zeroed mark removes the element. */
int vrms_start_mark_read(virDomainPtr domain, struct vrms_start_mark *ret_mark);
int vrms_start_mark_write(virDomainPtr domain, const struct vrms_start_mark *mark);

/* Returns whether a domain in this virDomainState waits for others, and then fills *ret_mark. */
bool vrms_start_mark_waits(virDomainPtr domain, int state, struct vrms_start_mark *ret_mark);

#endif
