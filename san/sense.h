/* sense.h - what an answer of a SCSI target means: one table for every user of a LUN.
 *
 * Pure, and of no transport: status and sense data are the same over iSCSI and SG_IO.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_SENSE_H
#define VRMS_SAN_SENSE_H

#include "san/pr.h"

struct vrms_sense {
	enum vrms_pr_answer answer;
	const char *text; /* for the operator, with the cure where there is one */
};

/* status: the status byte (SAM-5, "Status codes"); anything above 0xff: the transport has failed.
 * key, code: of a CHECK CONDITION, the sense key and ASC << 8 | ASCQ.
 */
struct vrms_sense vrms_sense_of(int status, int key, int code);

#endif
