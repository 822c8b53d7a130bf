/* state_table.h - the one list of all that VRMS stores, with the fate of each item.
 *
 * "vrms leave cluster", "vrms node remove" and the backup and recovery of the site act by these
 * rows, and vrms_records(7) is generated from them.  A lab test fails on a name in the CIB or in
 * /var/lib/vrms that has no row.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_STATE_TABLE_H
#define VRMS_CLUSTER_STATE_TABLE_H

#include <stdbool.h>

enum vrms_state_place {
	VRMS_STATE_ELEMENT,   /* of the CIB's configuration, by its id */
	VRMS_STATE_ATTRIBUTE, /* a property or an attribute there, by its name */
	VRMS_STATE_PARAMETER, /* of the VM agent, if VirtualDomain lacks it */
	VRMS_STATE_STATUS,    /* an element or an attribute in the CIB's status section */
	VRMS_STATE_METADATA,  /* of a definition or a running domain, by its namespace */
	VRMS_STATE_STORAGE,   /* in or beside an image */
	VRMS_STATE_CMAP,      /* a key of Corosync */
	VRMS_STATE_FILE,      /* on each host */
	VRMS_STATE_RUNTIME_FILE,
	VRMS_STATE_OTHER_FILE, /* of another program */
	VRMS_STATE_PLACES
};

/* What a command does with an item.  The loops over the table leave the two last fates to other
 * code. */
enum vrms_state_fate {
	VRMS_STATE_KEEP,
	VRMS_STATE_DELETE,
	VRMS_STATE_SET_ASIDE,  /* The file is renamed. */
	VRMS_STATE_NAME,       /* The command names each VM that has the item, and exits with 2. */
	VRMS_STATE_REFUSE,     /* The command does nothing while a VM has the item. */
	VRMS_STATE_OWN_STEP,   /* A step of the command ends it, because the order or a condition
				  matters. */
	VRMS_STATE_WITH_OWNER, /* It ends with the resource, the domain or the node that it belongs
				  to. */
};

/* What the backup of the site does with an item.  It always has the CIB's configuration and the
 * definitions. */
enum vrms_state_saving {
	VRMS_STATE_BY_PLACE,      /* It is saved as a part of those, and otherwise not. */
	VRMS_STATE_NOT_RECOVERED, /* It is saved so too, but a recovery leaves it out. */
	VRMS_STATE_SAVED,
	VRMS_STATE_SAVED_SETTINGS, /* Some of its lines may be secret. */
	VRMS_STATE_SAVED_SECRET,
};

struct vrms_state_vm {
	const char *config, *xml; /* the path and the text of its definition */
	bool has_our_agent;
};

struct vrms_state_row {
	const char *name; /* a pattern for fnmatch(3) */
	enum vrms_state_place place;
	const char *text; /* says what the item is and who writes it */
	const char *end;  /* says what ends it in everyday use; NULL: nothing does */
	bool may_delete;  /* An administrator may delete it by hand. */
	enum vrms_state_fate at_leave, at_vm_remove, at_node_remove;
	enum vrms_state_saving saving;
	const char *purged_by; /* the package whose postrm deletes it, or NULL */
	/* "vrms leave cluster" prints this for a deleted element, or after the name of a VM. */
	const char *leave_text;
	const char *migrate_options; /* replace a parameter that is true (virsh(1), migrate) */
	/* Returns whether the VM with this definition has the item.  It is NULL for an item of the
	 * CIB. */
	bool (*is_in_definition)(const struct vrms_state_vm *vm);
};

/* Returns the row after `row`, the first one for NULL, or NULL after the last. */
const struct vrms_state_row *vrms_state_row_next(const struct vrms_state_row *row);

#define VRMS_EACH_STATE_ROW(row)                                                        \
	for (const struct vrms_state_row *row = vrms_state_row_next(NULL); row != NULL; \
	     row = vrms_state_row_next(row))

/* Returns the first row of that place whose pattern matches the name, or NULL.  The name may be
 * NULL. */
const struct vrms_state_row *vrms_state_row_find(enum vrms_state_place place, const char *name);

/* The parts of the table each end with a zeroed row. */
extern const struct vrms_state_row vrms_state_cib_rows[], vrms_state_vm_rows[],
    vrms_state_file_rows[];

#endif
