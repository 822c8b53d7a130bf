/* report.h - a plan as tables or as JSON.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_REPORT_H
#define VRMS_CLI_PLANNING_REPORT_H

#include <jansson.h>

#include "placement/io/import.h"
#include "placement/core/survive.h"

/* What was done to the live CIB. */
enum vrms_report_change {
	VRMS_REPORT_NOT_ASKED,
	VRMS_REPORT_UNCHANGED, /* it said so already */
	VRMS_REPORT_WOULD_CHANGE,
	VRMS_REPORT_CHANGED,
};

/* The question that the first lines answer. */
enum vrms_report_question {
	VRMS_REPORT_PLAN,
	VRMS_REPORT_DRAIN,
	VRMS_REPORT_REBALANCE,
	VRMS_REPORT_PLACE,
};

/* Everything a command found out; what is NULL or 0 was not asked for. */
struct vrms_report {
	enum vrms_report_question question;
	bool clears;               /* The change removes the fail-over lists. */
	const char *const *failed; /* the hosts of --fail */
	int failed_count;
	const struct vrms_model *model;
	struct vrms_planner *planner;         /* the cluster after all of it */
	const struct vrms_outcome *outcome;   /* moves, in order */
	const struct vrms_outcome *trim;      /* later moves that level, or NULL */
	const struct vrms_failover *lists;    /* or NULL */
	const struct vrms_survival *survival; /* or NULL */
	const struct vrms_report *next; /* a drain: the cluster afterwards, with its survival */
	const char *closed;             /* and the node that is drained */
	int survive;                    /* asked for */
	const struct vrms_import_notes *notes; /* what the plan does not take into account */
	/* The smallest examined loss that ends the quorum.  It has no nodes if the quorum has
	 * ended already, or ends with the nodes of --fail. */
	const struct vrms_loss *no_quorum;
	const char **barred; /* [case of the lists] why Pacemaker would start nothing, or NULL */
	bool holds;          /* what was asked for */
	const char *reason;  /* why it does not, or NULL */
	json_t *causes;      /* messages about what prevents the moves, or NULL */
	enum vrms_report_change change;
	char *patch; /* for WOULD_CHANGE: as `cibadmin --patch` takes it; the command's own */
};

/* Prints the answer first.  The details are the hosts' load and the losses that are survived. */
void vrms_report_print(const struct vrms_report *report, bool is_detailed);

/* Writes one JSON object to standard output.  Returns 0 or -ENOMEM. */
VRMS_MUST_CHECK int vrms_report_json(const struct vrms_report *report, struct vrms_error *error);

/* Prints JSON with the flags of json_dumpf(), and ends the line.  NULL is an error. */
VRMS_MUST_CHECK int vrms_report_dump(const json_t *value, size_t flags, struct vrms_error *error);

#endif
