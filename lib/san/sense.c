/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/sense.h"

enum { CHECK = 0x02, STATUS_MAX = 0xff, ANY = -1 };
enum { RECOVERED = 1, NOT_READY, MEDIUM, HARDWARE, ILLEGAL, ATTENTION, PROTECT, ABORTED = 0xb };

/* The first row that fits decides.  The codes are those of SPC-4, "Sense key and additional sense
 * code definitions"; the comments say who sends them or treats them in this way. */
static const struct {
	int status, key, code;
	struct vrms_sense sense;
} rows[] = {
    /* SAM-5, "Status codes"; QEMU, iscsi_co_generic_cb(), repeats BUSY and TASK SET FULL. */
    {0x00, ANY, ANY, {VRMS_PR_GOOD, "good"}},
    {0x08, ANY, ANY, {VRMS_PR_AGAIN, "the target is busy"}},
    {0x18, ANY, ANY, {VRMS_PR_CONFLICT, "reservation conflict"}},
    {0x28, ANY, ANY, {VRMS_PR_AGAIN, "the target's queue is full"}},
    {0x30, ANY, ANY, {VRMS_PR_AGAIN, "the target clears up after an error (ACA)"}},
    {0x40, ANY, ANY, {VRMS_PR_AGAIN, "another initiator has had the command aborted"}},
    /* SPC-4: the command was completed. */
    {CHECK, RECOVERED, ANY, {VRMS_PR_GOOD, "recovered error"}},
    /* SAM-5, "Unit attention conditions": the command was not carried out. */
    {CHECK, ATTENTION, ANY, {VRMS_PR_AGAIN, "unit attention"}},
    /* Linux, target_core_alua.c. */
    {CHECK, NOT_READY, 0x040a, {VRMS_PR_AGAIN, "the path is changing its state (ALUA)"}},
    {CHECK,
     NOT_READY,
     0x040b,
     {VRMS_PR_STANDBY, "the portal is in standby: name the active controller's portal, too"}},
    {CHECK, NOT_READY, 0x040c, {VRMS_PR_LOST, "the portal's controller is unavailable"}},
    {CHECK, NOT_READY, 0x0412, {VRMS_PR_LOST, "the portal's controller is offline"}},
    /* Linux sends this after a REGISTER that has taken effect, with or without APTPL
     * (core_scsi3_update_and_write_aptpl()). */
    {CHECK, NOT_READY, 0x0800, {VRMS_PR_UNSAVED, "the target cannot reach or save its own data"}},
    /* Linux, scsi_io_completion_action(), fails these and repeats what is "in progress". */
    {CHECK, NOT_READY, 0x0402, {VRMS_PR_OTHER, "the LUN is stopped: start it at the array"}},
    {CHECK, NOT_READY, 0x0403, {VRMS_PR_LOST, "the LUN needs an admin at the array"}},
    {CHECK, NOT_READY, 0x3a00, {VRMS_PR_OTHER, "the LUN is offline or has no medium"}},
    {CHECK, NOT_READY, ANY, {VRMS_PR_AGAIN, "the LUN is not ready yet"}},
    /* SPC-4, "Registering", and PERSISTENT RESERVE OUT. */
    {CHECK, ANY, 0x5502, {VRMS_PR_FULL, "insufficient reservation resources"}},
    {CHECK, ILLEGAL, 0x5503, {VRMS_PR_FULL, "insufficient resources"}},
    {CHECK, ANY, 0x5504, {VRMS_PR_FULL, "insufficient registration resources"}},
    /* SAM-5, "Incorrect logical unit". */
    {CHECK, ILLEGAL, 0x2500, {VRMS_PR_ABSENT, "the target has no such LUN for this initiator"}},
    /* SPC-4; tgt says 24/00 to APTPL and to PREEMPT AND ABORT. */
    {CHECK, ILLEGAL, 0x2000, {VRMS_PR_UNKNOWN, "the target does not know the command"}},
    {CHECK,
     ILLEGAL,
     0x2400,
     {VRMS_PR_UNKNOWN, "the target does not know this form of the command"}},
    {CHECK, ILLEGAL, 0x2600, {VRMS_PR_UNKNOWN, "the target does not know a parameter"}},
    /* SPC-4, the sense keys themselves. */
    {CHECK, ILLEGAL, ANY, {VRMS_PR_OTHER, "illegal request"}},
    {CHECK, ABORTED, ANY, {VRMS_PR_AGAIN, "the target has aborted the command"}},
    {CHECK, PROTECT, ANY, {VRMS_PR_OTHER, "the LUN is write-protected, or its pool is full"}},
    {CHECK, MEDIUM, ANY, {VRMS_PR_OTHER, "medium error"}},
    {CHECK, HARDWARE, ANY, {VRMS_PR_OTHER, "hardware error"}},
};

struct vrms_sense vrms_sense_of(int status, int key, int code)
{
	if (status < 0 || status > STATUS_MAX) {
		return (struct vrms_sense){VRMS_PR_LOST, "the connection broke"};
	}
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (rows[i].status == status && (rows[i].key == ANY || rows[i].key == key) &&
		    (rows[i].code == ANY || rows[i].code == code)) {
			return rows[i].sense;
		}
	}
	return (struct vrms_sense){VRMS_PR_OTHER, "an unknown answer"};
}
