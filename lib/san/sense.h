/* sense.h - translates the status and the sense data of a SCSI command into the answers of pr.h.
 *
 * All users of a LUN share this table, so they agree on which errors are transient.  Status and
 * sense data are the same over iSCSI and SG_IO.  The module is pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_SENSE_H
#define VRMS_SAN_SENSE_H

#include "san/pr.h"

struct vrms_sense {
	enum vrms_pr_answer answer;
	const char *text; /* for the operator; names the remedy where there is one */
};

/* status: the status byte (SAM-5, "Status codes"); a value above 0xff means that the transport has
 * failed.
 * key, code: for a CHECK CONDITION, the sense key and ASC << 8 | ASCQ. */
struct vrms_sense vrms_sense_of(int status, int key, int code);

#endif
