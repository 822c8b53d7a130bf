/* drift.h - compares a running domain with the definition from which its next start will come.
 *
 * libvirt adds much to a running domain, so only the parts that can be plugged or resized are
 * compared: the source of each drive and network card, the memory without regard to the balloon,
 * the processors, and the number of some other devices.
 *
 * A difference alone does not say which side has changed.  The running domain therefore has a mark
 * in its <metadata>, which migrates with it and ends with it (formatdomain, "General metadata"):
 *
 *	<drift>a1c9e02f4 s1c9e02f4 t77b01a3e </drift>
 *
 * Each word is a letter and the vrms_names_hash() of "PART=VALUE":
 *
 *	a   The part still has the value with which it started, or on which both sides have agreed.
 *	s   The running domain has been seen with this value, and one side still has it.
 *	t   The domain has been transient on this host.  The part is "host".
 *	o   A domain that has always been persistent was first seen with this value.
 *	    These words come last.
 *
 * The module does no I/O.  hypervisor/libvirt/drift_libvirt.h applies it to a domain of libvirt.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_DRIFT_H
#define VRMS_HYPERVISOR_DRIFT_H

#include "common/array.h"
#include "common/error.h"
#include "common/format.h"
#include "common/xml.h"

#define VRMS_DRIFT_MARK_SPACE  "urn:vrms:drift"
#define VRMS_DRIFT_MARK_PREFIX "vrms-drift"

enum vrms_drift_side {
	VRMS_DRIFT_LIVE,
	VRMS_DRIFT_DEFINED,
	VRMS_DRIFT_LIBVIRT, /* libvirt's persistent definition, which no start uses */
	VRMS_DRIFT_SIDES
};

enum vrms_drift_state {
	VRMS_DRIFT_SAME,
	VRMS_DRIFT_WAITING,  /* Only the definition has changed, for the next start. */
	VRMS_DRIFT_CHANGED,  /* Only the running domain has changed. */
	VRMS_DRIFT_CONFLICT, /* Both have changed, or the mark does not tell. */
};

struct vrms_drift_part {
	char name[64];                               /* "disk vda", "memory" */
	struct vrms_format values[VRMS_DRIFT_SIDES]; /* "" if that side lacks the part */
	xmlNode *elements[VRMS_DRIFT_SIDES];         /* the last one, if they are counted */
	enum vrms_drift_state state;
};

struct vrms_drift {
	/* The caller sets these and leaves the others zero. */
	const char *texts[VRMS_DRIFT_SIDES]; /* the XML; only the defined one is required */
	const char *host;                    /* on which the domain runs; may be NULL */
	bool is_persistent;

	xmlDoc *documents[VRMS_DRIFT_SIDES];
	struct vrms_drift_part *parts;
	size_t part_count;
	const char *mark; /* the words */
};

#define VRMS_EACH_PART(part, drift) VRMS_EACH_IN (part, (drift)->parts, (drift)->part_count)

/* Fills in the parts.  Returns 0, -ENOMEM, or -EINVAL for a text that is not XML.  Call
 * vrms_drift_done() in every case. */
VRMS_MUST_CHECK int vrms_drift_compare(struct vrms_drift *drift, struct vrms_error *error);
void vrms_drift_done(struct vrms_drift *drift);

/* Returns the part of the drive with this target, such as "vda", or NULL. */
const struct vrms_drift_part *vrms_drift_find_disk(const struct vrms_drift *drift,
						   const char *target);

/* Returns whether the guest has run on the source that the definition gives this disk, and now
 * writes to another one in its place. */
bool vrms_drift_has_left(const struct vrms_drift *drift, const struct vrms_drift_part *part);

/* Returns a text such as "memory: 64 MiB now, 128 MiB in the definition". */
struct vrms_format vrms_drift_describe(const struct vrms_drift_part *part);

/* Returns a new array of the differences as {part, level, text, takes, mend}, with the errors
 * first.  The level is "error" for a disk that only the running domain writes to, "note" for a
 * change that waits and for an ejected medium, and otherwise "warning".  "takes" is true if
 * --from-running ends the difference, and "mend" is the advised command up to the VM's name. */
json_t *vrms_drift_report(const struct vrms_drift *drift);

/* Returns the element of the mark that the domain should get, which the caller frees.  Returns NULL
 * if it has that mark already, or for lack of memory.
 *
 * has_booted: the domain has just been created from the definition.  No difference then counts as
 *             a change of the running domain, and a mark that the definition had is ignored. */
char *vrms_drift_next_mark(const struct vrms_drift *drift, bool has_booted);

/* Converts an amount in the element's unit to bytes.  Returns 0 if it is NULL or no number. */
uint64_t vrms_drift_bytes(const xmlNode *element, const char *amount);

/* Returns the size in a <memory> element, rounded up, or 0 if it has none. */
uint64_t vrms_drift_memory_mib(const xmlNode *memory);

#endif
