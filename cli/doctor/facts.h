/* facts.h - getting the facts: from the running cluster, from two files, or from a folder.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_FACTS_H
#define VRMS_CLI_DOCTOR_FACTS_H

#include "cli/doctor/doctor.h"
#include "cli/base/gather.h"

enum { VRMS_FACTS_FORMAT = 1, VRMS_FACTS_MS = 30000 };

/* Each fills zeroed facts; call _done in every case. */
VRMS_MUST_CHECK int vrms_facts_gather(struct vrms_doctor_facts *facts, struct vrms_error *error);
VRMS_MUST_CHECK int vrms_facts_of_files(struct vrms_doctor_facts *facts, const char *state,
					const char *corosync_conf,
					struct vrms_error *error); /* either may be NULL */
VRMS_MUST_CHECK int vrms_facts_load(struct vrms_doctor_facts *facts, const char *folder,
				    struct vrms_error *error);
void vrms_facts_done(struct vrms_doctor_facts *facts);

/* Into a new folder, with the CIB's passwords blanked. */
VRMS_MUST_CHECK int vrms_facts_save(const struct vrms_doctor_facts *facts, const char *folder,
				    struct vrms_error *error);

/* This host's: the question "facts". */
vrms_gather_answer_fn vrms_facts_answer;

/* The CIB in the file; path NULL: that of the running cluster. */
VRMS_MUST_CHECK int vrms_facts_read_cib(const char *path, struct vrms_cib **ret_cib,
					struct vrms_error *error);

/* This host's name in the cluster, else its own; a new JSON string. */
json_t *vrms_facts_own_name(void);

/* Unless the cluster has a "ring", makes it the corosync.conf that most hosts have. */
void vrms_facts_choose_ring(struct vrms_doctor_facts *facts);

#endif
