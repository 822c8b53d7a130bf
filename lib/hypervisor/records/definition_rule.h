/* definition_rule.h - decides which version of a VM's definition a host keeps, and whether the host
 * may start the VM from its copy.
 *
 * Every host has its own copy of a definition.  Each version names the versions that it replaces.
 * All hosts get the changes in Corosync's order of delivery, and take a change only if it replaces
 * the version that they have.  Of two changes to one version, all hosts therefore take the first
 * and refuse the second.
 *
 * The module is pure.  cluster/definitions_store.h applies its decisions to the files.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_DEFINITION_RULE_H
#define VRMS_HYPERVISOR_RECORDS_DEFINITION_RULE_H

#include <stdbool.h>
#include <stdint.h>

enum { VRMS_VERSION_HISTORY_MAX = 16 };

/* A stamp identifies a version.  It consists of the version's number in 16 digits, a dash, and the
 * hash of the XML in 16 hexadecimal digits.  A version has a greater number than those that it
 * replaces.  The empty stamp stands for no version, and is less than all others. */
struct vrms_stamp {
	char text[40];
};

struct vrms_stamp vrms_stamp_make(int64_t number, uint64_t hash);
/* Returns the empty stamp if the text is NULL or no stamp. */
struct vrms_stamp vrms_stamp_parse(const char *text);
int64_t vrms_stamp_number(struct vrms_stamp stamp);
int vrms_stamp_compare(struct vrms_stamp a, struct vrms_stamp b); /* as strcmp() */
bool vrms_stamp_has_same_xml(struct vrms_stamp a, struct vrms_stamp b);

static inline bool vrms_stamp_is_set(struct vrms_stamp stamp)
{
	return stamp.text[0] != '\0';
}

struct vrms_version {
	struct vrms_stamp stamp;
	/* The first releases did not record what a version replaces.  Such a version counts as
	 * replacing every version with a lesser stamp. */
	bool has_history;
	/* The latest versions that this one replaces, directly or not, with the newest first. */
	struct vrms_stamp replaced[VRMS_VERSION_HISTORY_MAX];
	int replaced_count;
};

/* Returns the history of a version that replaces `base`, which may have the empty stamp.  The
 * caller sets the new version's stamp. */
struct vrms_version vrms_version_after(const struct vrms_version *base);

/* Adds a stamp to the history, at its place in the order.  The oldest one may drop out. */
void vrms_version_add_replaced(struct vrms_version *version, struct vrms_stamp stamp);

enum vrms_version_step {
	VRMS_VERSION_KEEP,     /* the host has that version already, or one that replaces it */
	VRMS_VERSION_TAKE,     /* the version replaces the host's */
	VRMS_VERSION_REFUSE,   /* neither replaces the other, and the host keeps its own */
	VRMS_VERSION_CONFLICT, /* likewise, but the host takes it and sets its own XML aside */
};

/* Decides what a host that has `own` does with another version.
 *
 * is_change: the version is new and comes in Corosync's order of delivery.  Otherwise another host
 *            has it already.  Two versions of which neither replaces the other were then made while
 *            the hosts could not hear each other, and all hosts take the greater stamp.
 */
enum vrms_version_step vrms_version_decide(const struct vrms_version *own,
					   const struct vrms_version *other, bool is_change);

/* One host's copy of a definition. */
struct vrms_definition_copy {
	struct vrms_stamp taken; /* the version that the host has taken last, or the empty stamp */
	struct vrms_stamp file;  /* the hash of the file as it is now, with the number 0 */
};

enum vrms_definition_state {
	VRMS_DEFINITION_CURRENT,  /* as far as anybody knows */
	VRMS_DEFINITION_EDITED,   /* the copy was current, and the file has been changed by hand */
	VRMS_DEFINITION_OUTDATED, /* no VM may be started from it, and no change be based on it */
};

/* Compares a copy with the stamp that the CIB has, which may be empty.  A version with the XML of
 * the recorded one is as good as that, whatever its number. */
enum vrms_definition_state vrms_definition_state_of(struct vrms_definition_copy copy,
						    struct vrms_stamp recorded);

#endif
