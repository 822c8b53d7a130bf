/* check.h - the interface between "vrms doctor" and its checks.
 *
 * A check is a row in a table (checks_*.c) and a function that reads the facts from a check context
 * and reports findings into it.  Checks do no I/O, so they also work on saved facts.
 *
 * The facts come from other hosts and from files, so any member may be missing or have another
 * type.  A text from the facts may enter a shell command only through a %s of vrms_check_shell() or
 * vrms_check_advise(), which quote it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_CHECK_H
#define VRMS_CLI_DOCTOR_CHECK_H

#include "cli/doctor/doctor.h"
#include "cluster/value.h"
#include "common/word_list.h"
#include "common/xml.h"

enum vrms_level { VRMS_NOTE, VRMS_WARNING, VRMS_ERROR };
enum { VRMS_DAY_S = 86400 };

/* The facts that the checks read, and the findings that they have reported so far. */
struct vrms_check_ctx {
	const struct vrms_cib *cib;
	const json_t *cluster, *hosts;
	const json_t *ring; /* corosync.conf: {"totem.token": "3000", "nodes": [{"name": ...}]} */
	int64_t now_s;
	const struct vrms_check *check;
	const struct vrms_check *(*find_check)(const char *id); /* vrms_check_find() */
	json_t *findings;
	json_t *last;  /* the newest finding */
	json_t *texts; /* owns the texts that the functions below return */
};

/* One check.  `needs` names "cib" or members of the cluster's or a host's facts, and the check is
 * skipped while one of them is missing. */
struct vrms_check {
	const char *id; /* never changes, because people search for it and mute by it */
	enum vrms_level level;
	const char *needs; /* the required facts, separated by spaces */
	const char *about; /* its paragraph in vrms-doctor(7) */

	/* A check has one or more of these functions.  They are called once for the
	 * cluster, for each VM, for each second opinion (fence_vrms_verdict), for each other
	 * enabled fence device, for each node of the CIB except guest nodes, and for each host that
	 * has delivered the facts. */
	void (*once)(struct vrms_check_ctx *ctx);
	void (*vm)(struct vrms_check_ctx *ctx, int vm, const char *id);
	void (*verdict)(struct vrms_check_ctx *ctx, int device, const char *id);
	void (*device)(struct vrms_check_ctx *ctx, int device, const char *id);
	void (*node)(struct vrms_check_ctx *ctx, int node, const char *name);
	void (*host)(struct vrms_check_ctx *ctx, const json_t *facts, const char *name);
};

/* Each table ends with a row that has no id. */
extern const struct vrms_check vrms_checks_devices[], vrms_checks_fence[], vrms_checks_ring[],
    vrms_checks_host[], vrms_checks_vm[], vrms_checks_domain[], vrms_checks_plan[],
    vrms_checks_san[], vrms_checks_remote[], vrms_checks_drift[], vrms_checks_qdevice[],
    vrms_checks_guards[], vrms_checks_moves[], vrms_checks_limits[];

const struct vrms_check *vrms_check_at(size_t index); /* NULL after the last check */
const struct vrms_check *vrms_check_find(const char *id);
const char *vrms_level_name(enum vrms_level level);
enum vrms_level vrms_level_of(const json_t *finding);

/* Formats a text, which remains valid as long as the context. */
const char *vrms_check_text(struct vrms_check_ctx *ctx, const char *format, ...) VRMS_PRINTF(2, 3);

/* Formats a shell command.  The format may only contain %s, and each argument is quoted so that it
 * becomes one word, whatever it contains. */
const char *vrms_check_shell(struct vrms_check_ctx *ctx, const char *format, ...) VRMS_PRINTF(2, 3);

/* Formats an array of texts as "a, b, c, d and 9 more". */
const char *vrms_check_list(struct vrms_check_ctx *ctx, const json_t *texts);

/* Reports a finding at the level of the current check.  The object is "" for the whole cluster.
 * The functions that follow add to the newest finding. */
void vrms_check_report(struct vrms_check_ctx *ctx, const char *object, const char *format, ...)
    VRMS_PRINTF(3, 4);
void vrms_check_set_level(struct vrms_check_ctx *ctx, enum vrms_level level);

/* Adds advice, which is only printed and never run.  The format is that of vrms_check_shell(). */
void vrms_check_advise(struct vrms_check_ctx *ctx, const char *format, ...) VRMS_PRINTF(2, 3);

/* Adds a command that --fix runs after those that the finding already has.  `host` names the host
 * on which it must run, or is NULL if any host will do. */
void vrms_check_fix(struct vrms_check_ctx *ctx, const char *host, const char *line,
		    const char *undo);
void vrms_check_fix_property(struct vrms_check_ctx *ctx, const char *name, const char *value);
void vrms_check_fix_meta(struct vrms_check_ctx *ctx, int vm, const char *name, const char *value);
void vrms_check_fix_param(struct vrms_check_ctx *ctx, int device, const char *name,
			  const char *value);
void vrms_check_fix_op(struct vrms_check_ctx *ctx, int resource, const char *name,
		       const char *interval, int64_t timeout_ms);
/* Writes the drop-in file `name` of a unit on the host of these facts.  printf(1) gets the lines.
 */
void vrms_check_fix_unit(struct vrms_check_ctx *ctx, const json_t *facts, const char *unit,
			 const char *name, const char *lines);
/* Changes an XML attribute that the element has already. */
void vrms_check_fix_attribute(struct vrms_check_ctx *ctx, const xmlNode *element, const char *name,
			      const char *value);

/* Follows a remedy that changes a parameter of the fence device.  If that restarts the VMs, the
 * remedy says so and becomes advice. */
void vrms_check_mind_unfencing(struct vrms_check_ctx *ctx, int device);

/* Follows advice after which setup has to adapt the second opinions, if there are any. */
void vrms_check_mind_verdict(struct vrms_check_ctx *ctx);

/* Appends a text to the remedy as it is. */
void vrms_check_append(struct vrms_check_ctx *ctx, const char *text);

/* Escapes a text for an XML attribute.  The ids in a CIB file may contain characters that
 * Pacemaker's schema forbids. */
const char *vrms_check_escaped(struct vrms_check_ctx *ctx, const char *text);

/* Returns the element as XML on one line. */
const char *vrms_check_xml(struct vrms_check_ctx *ctx, const xmlNode *element);

/* Formats a duration for Pacemaker, rounded up to whole seconds. */
const char *vrms_check_seconds(struct vrms_check_ctx *ctx, int64_t ms);

/* Returns a parameter of a resource without regard to a node, or NULL. */
static inline const char *vrms_check_param(const struct vrms_cib *cib, int resource,
					   const char *name)
{
	return vrms_cib_param(cib, resource, VRMS_CIB_NONE, name);
}

int vrms_check_count_vms(const struct vrms_cib *cib);
bool vrms_check_may_migrate(const struct vrms_cib *cib, int vm); /* allow-migrate */
/* Returns true if the host must already have everything that the VM needs.  It need not if the VM
 * may not run there, or if another resource, such as a file system or a volume, provides the
 * storage only when the VM starts. */
bool vrms_check_must_be_ready(const struct vrms_cib *cib, int vm, int node);

/* Does the same for one kind of lack in the answer to "fit" (cli/domain/requests.h).  No resource
 * brings a machine type, a processor or huge pages along. */
bool vrms_check_must_have(const struct vrms_cib *cib, int vm, int node, const char *kind);

/* Returns true if a node of a ring of several has only one address. */
bool vrms_check_has_one_link(struct vrms_check_ctx *ctx);

/* Returns true if a host's facts show that systemd starts the unit at each boot. */
bool vrms_check_is_enabled(const json_t *facts, const char *unit);

/* Returns the name of the unit that runs Pacemaker on the host of these facts. */
const char *vrms_check_pacemaker_unit(const json_t *facts);

/* Returns the memory of the domains that run on the host of these facts. */
double vrms_check_promised_mib(const json_t *facts);

/* Returns true if the constraints keep all VMs away from the host of that name. */
bool vrms_check_only_votes(const struct vrms_check_ctx *ctx, const char *host);

/* Returns the resource element's disabled <op> of that name, or NULL. */
const xmlNode *vrms_check_disabled_op(const xmlNode *resource, const char *name);

/* Returns the domain of that name in a host's facts if it runs there, or else NULL. */
const json_t *vrms_check_active_domain(const json_t *facts, const char *name);

/* Returns the id of the resource whose definition in a host's facts has the domain's name, or
 * NULL. */
const char *vrms_check_resource_of(const json_t *facts, const json_t *domain);

/* Returns the first resource with that agent, or VRMS_CIB_NONE. */
int vrms_check_find_type(const struct vrms_cib *cib, const char *type);

#endif
