/* check.h - a check of `vrms doctor` is a row and a function of the facts; this is what it has.
 *
 * Facts come from other hosts and from files: any member may be missing or of another type, and
 * no text of theirs enters a command but through the %s of vrms_check_shell().
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_CHECK_H
#define VRMS_CLI_DOCTOR_CHECK_H

#include "cli/doctor/doctor.h"
#include "cli/doctor/value.h"
#include "common/xml.h"

enum vrms_level { VRMS_NOTE, VRMS_WARNING, VRMS_ERROR };
enum { VRMS_DAY_S = 86400 };

struct vrms_check_ctx {
	const struct vrms_cib *cib;
	const json_t *cluster, *hosts;
	const json_t *ring; /* corosync.conf: {"totem.token": "3000", "nodes": [{"name": ...}]} */
	int64_t now_s;
	const struct vrms_check *check;
	const struct vrms_check *(*find_check)(const char *id); /* vrms_check_find() */
	json_t *findings;
	json_t *last;  /* the newest finding */
	json_t *texts; /* keeps what vrms_check_text() and _line() return */
};

struct vrms_check {
	const char *id; /* for ever: people search for it, and mute by it */
	enum vrms_level level;
	const char
	    *needs; /* "cib" and members of the cluster's or a host's facts, between blanks */
	const char *about; /* its paragraph in vrms-doctor(7) */

	/* One or more of these. */
	void (*once)(struct vrms_check_ctx *ctx);
	void (*vm)(struct vrms_check_ctx *ctx, int vm, const char *id);
	void (*verdict)(struct vrms_check_ctx *ctx, int device, const char *id);
	void (*node)(struct vrms_check_ctx *ctx, int node,
		     const char *name); /* a host in the CIB */
	void (*host)(struct vrms_check_ctx *ctx, const json_t *facts, const char *name);
};

/* Each ends with a row without an id. */
extern const struct vrms_check vrms_checks_fence[], vrms_checks_ring[], vrms_checks_host[],
    vrms_checks_vm[], vrms_checks_domain[], vrms_checks_plan[], vrms_checks_san[];

const struct vrms_check *vrms_check_at(size_t index); /* NULL behind the last */
const struct vrms_check *vrms_check_find(const char *id);
const char *vrms_level_name(enum vrms_level level);
enum vrms_level vrms_level_of(const json_t *finding);

/* A text that lasts as long as the exam. */
const char *vrms_check_text(struct vrms_check_ctx *ctx, const char *format, ...) VRMS_PRINTF(2, 3);

/* A line for a shell; the format has %s only, and each becomes one word, whatever it holds. */
const char *vrms_check_shell(struct vrms_check_ctx *ctx, const char *format, ...) VRMS_PRINTF(2, 3);

/* "a, b, c and 9 more" of an array of texts. */
const char *vrms_check_list(struct vrms_check_ctx *ctx, const json_t *texts);

/* A finding at the check's level; object: "" for the cluster.  The functions below add to it. */
void vrms_check_report(struct vrms_check_ctx *ctx, const char *object, const char *format, ...)
    VRMS_PRINTF(3, 4);
void vrms_check_set_level(struct vrms_check_ctx *ctx, enum vrms_level level);

/* Advice, which is never run; the format is that of vrms_check_shell(). */
void vrms_check_advise(struct vrms_check_ctx *ctx, const char *format, ...) VRMS_PRINTF(2, 3);

/* A command that --fix runs, behind those that the finding has.  host: where; NULL: anywhere. */
void vrms_check_fix(struct vrms_check_ctx *ctx, const char *host, const char *line,
		    const char *undo);
void vrms_check_fix_property(struct vrms_check_ctx *ctx, const char *name, const char *value);
void vrms_check_fix_meta(struct vrms_check_ctx *ctx, int vm, const char *name, const char *value);
void vrms_check_fix_param(struct vrms_check_ctx *ctx, int device, const char *name,
			  const char *value);
void vrms_check_fix_op(struct vrms_check_ctx *ctx, int resource, const char *name,
		       const char *interval, int64_t timeout_ms);

/* The element as XML on one line. */
const char *vrms_check_xml(struct vrms_check_ctx *ctx, const xmlNode *element);

/* Formats a duration for Pacemaker, rounded up to whole seconds. */
const char *vrms_check_seconds(struct vrms_check_ctx *ctx, int64_t ms);

int vrms_check_count_nodes(const struct vrms_cib *cib, enum vrms_cib_node_kind kind);
int vrms_check_count_vms(const struct vrms_cib *cib);
bool vrms_check_may_migrate(const struct vrms_cib *cib, int vm); /* allow-migrate */

/* Returns the resource element's disabled <op> of that name, or NULL. */
const xmlNode *vrms_check_disabled_op(const xmlNode *resource, const char *name);

/* Returns the id of the resource whose definition in a host's facts has the domain's name, or
 * NULL. */
const char *vrms_check_resource_of(const json_t *facts, const json_t *domain);

/* Returns the first resource with that agent, or VRMS_CIB_NONE. */
int vrms_check_find_type(const struct vrms_cib *cib, const char *type);

#endif
