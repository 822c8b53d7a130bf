/* definitions_change.h - makes a new version of one definition, from a command's XML or from an
 * edit by hand.
 *
 * The host first asks all hosts which version they have, and sends the newest to those that lack
 * it.  It then sends a change that names that version.  vrmsd applies changes in Corosync's order
 * of delivery, so all hosts refuse the change if another one has come first.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_DEFINITIONS_CHANGE_H
#define VRMS_CLUSTER_DEFINITIONS_CHANGE_H

#include "cluster/definitions_sync.h"
#include "hypervisor/records/definition_record.h"

/* Checks an edit by hand of the XML `old`.  ret_xml is the edit with what it has left open, which
 * the caller frees.  Returns -EAGAIN if it cannot tell now, and another negative errno as a
 * refusal. */
typedef int vrms_definition_check(const char *name, const char *old, const char *edit,
				  char **ret_xml, struct vrms_error *error);

/* Names the check for the whole process.  Without one every edit is accepted. */
void vrms_definitions_check_edits_with(vrms_definition_check *check);

/* One definition as the cluster has it.  The caller sets the first four members. */
struct vrms_shared_definition {
	const char *name;
	struct vrms_stamp recorded; /* the version in the CIB, or the empty stamp */
	bool is_cib_unknown;        /* Pacemaker does not answer on this host */
	bool gives_up_recorded;     /* the newest copy counts if no host has the recorded version */

	json_t *record;    /* of the current version, or NULL if the name has never been used */
	json_t *conflicts; /* {host: [path]} */
};
void vrms_shared_definition_done(struct vrms_shared_definition *definition);

/* Finds the current version, brings it to all hosts that can store it, and takes up an edit that
 * was made by hand on a current copy.  Every other edit becomes a conflict on its host, and so does
 * one that the check refuses.
 *
 * Returns 0, -ESTALE if the current version may be on a host that does not answer, -EAGAIN if
 * others keep changing the definition, -EIO if this host cannot read its store, or an error of the
 * transport. */
VRMS_MUST_CHECK int vrms_shared_definition_settle(const struct vrms_sync *peers,
						  struct vrms_shared_definition *definition,
						  struct vrms_error *error);

/* Replaces the version that vrms_shared_definition_settle() has found, and updates
 * definition->record.  A NULL xml removes the definition.
 *
 * Returns 0 when at least one host has stored the change and none has refused it.  Returns -EAGAIN
 * if another change has come first, -EIO if no host has confirmed it, -EINVAL or -EFBIG. */
VRMS_MUST_CHECK int vrms_shared_definition_send(const struct vrms_sync *peers,
						struct vrms_shared_definition *definition,
						const char *xml, struct vrms_error *error);

/* Checks the name and the XML as vrms_shared_definition_send() does, and sends nothing. */
VRMS_MUST_CHECK int vrms_shared_definition_check(const char *name, const char *xml,
						 struct vrms_error *error);

#endif
