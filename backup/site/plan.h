/* plan.h - reads and prints the plan of a recovery, which says where the old site's VMs go.
 *
 * vrms-backup(8) describes the file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_PLAN_H
#define VRMS_BACKUP_SITE_PLAN_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

enum vrms_recovery_kind {
	VRMS_RECOVERY_SITE, /* the section [recovery], whose name is "" */
	VRMS_RECOVERY_HOST,
	VRMS_RECOVERY_NETWORK,
	VRMS_RECOVERY_STORAGE,
	VRMS_RECOVERY_CONSTRAINT,
	VRMS_RECOVERY_VM,
	VRMS_RECOVERY_KIND_COUNT,
};

/* One section.  A text is NULL while it is not set, and belongs to the section. */
struct vrms_recovery_section {
	enum vrms_recovery_kind kind;
	char *name;
	int line;      /* 0 for a section that the file does not have */
	char *comment; /* is printed below the header */
	char *to;      /* of a host, a network or a storage; "" when it has no successor */
	char *point;   /* of a VM or of the site */
	char *directory, *as_of; /* of the site */
	char *host, *definition, *wait_for;
	bool is_recovered, is_started;
};

/* It begins zeroed.  The sections do not move when one is added. */
struct vrms_recovery_plan {
	struct vrms_recovery_section **sections;
	size_t count;
};
void vrms_recovery_plan_done(struct vrms_recovery_plan *plan);

/* Returns -EINVAL with "PATH:LINE: " before the text.  The caller calls _done() in every case. */
VRMS_MUST_CHECK int vrms_recovery_plan_parse(const char *text, const char *path,
					     struct vrms_recovery_plan *plan,
					     struct vrms_error *error);

/* Returns the text that _parse() reads back.  The caller frees it. */
char *vrms_recovery_plan_print(const struct vrms_recovery_plan *plan);

/* The first function returns NULL when there is no such section, and the second then adds it.  For
 * the first one, the name NULL stands for any name. */
struct vrms_recovery_section *vrms_recovery_plan_find(const struct vrms_recovery_plan *plan,
						      enum vrms_recovery_kind kind,
						      const char *name);
struct vrms_recovery_section *vrms_recovery_plan_need(struct vrms_recovery_plan *plan,
						      enum vrms_recovery_kind kind,
						      const char *name);

#endif
