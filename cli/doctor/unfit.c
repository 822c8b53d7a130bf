/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/unfit.h"

#include "cli/doctor/check.h"
#include "cli/planning/batch_turn.h"
#include "common/word_list.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_definition.h"
#include "placement/io/cib_unfit.h"
#include "quorum/api/ipc.h"

/* A complaint of all hosts does not count, because the plan would have no host left, and the record
 * would outlast the repair.  The status shows the doctor's finding instead.  Nor does one about the
 * machine that the VM's own host makes too, because the VM runs in spite of it.  For example,
 * libvirt may miss a feature of the processor that QEMU does without. */
static bool counts(const struct vrms_doctor_facts *facts, int vm, const char *kind,
		   const char *complaint)
{
	const char *id = vrms_cib_resource(facts->cib, vm)->id;
	int home = vrms_text_has_word("disk network device", " ", kind)
		       ? VRMS_CIB_NONE
		       : vrms_cib_host(facts->cib, vm);

	VRMS_EACH_NODE (node, facts->cib) {
		if (home >= 0 && node_at != home) {
			continue;
		}
		const json_t *host = vrms_field_find(facts->hosts, "host", node->name);
		const json_t *row = vrms_field_inner(host, "definitions", id);

		bool is_candidate =
		    row != NULL && vrms_check_must_have(facts->cib, vm, node_at, kind);

		if ((home >= 0 || is_candidate) && !vrms_field_is(row, kind, complaint)) {
			return true;
		}
	}
	return false;
}

static bool is_unfit(const struct vrms_doctor_facts *facts, int vm, int node, const json_t *row)
{
	static const char *const kinds[] = {"disk", "network", "device",    "machine",
					    "cpu",  "pages",   "free_pages"};

	VRMS_EACH_IN (kind, kinds, VRMS_COUNT_OF(kinds)) {
		if (vrms_field_has(row, *kind) &&
		    counts(facts, vm, *kind, vrms_field_text(row, *kind)) &&
		    vrms_check_must_have(facts->cib, vm, node, *kind)) {
			return true;
		}
	}
	return false;
}

/* A cluster that has neither our agent nor fail-over lists has not been set up for VRMS, and so it
 * gets no record. */
static json_t *find_unfit(const struct vrms_doctor_facts *facts)
{
	const struct vrms_cib *cib = facts->cib;
	bool has_lists = vrms_cib_facts_read(cib).has_lists;
	json_t *unfit = json_object();

	VRMS_EACH_NODE (node, cib) {
		const json_t *host = vrms_field_find(facts->hosts, "host", node->name);

		VRMS_EACH_RESOURCE (vm, cib) {
			const json_t *row = vrms_field_inner(host, "definitions", vm->id);

			if ((has_lists || vrms_text_is(vm->provider, "vrms")) &&
			    is_unfit(facts, vm_at, node_at, row)) {
				vrms_field_set_bool(vrms_field_need(unfit, node->name, json_object),
						    vrms_cib_resource(cib, vm->top)->id, true);
			}
		}
	}
	return unfit;
}

static int replace_record(void *unfit, const char *before, char **ret_after,
			  struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_read_lean(before, "live CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	const struct vrms_cib_facts now = vrms_cib_facts_read(cib);

	if (vrms_cib_definition_disturbs_migration(cib) || vrms_moves_are_under_way(&now)) {
		vrms_ipc_ask_for_checkup();
		return VRMS_CIB_SKIP;
	}
	rc = vrms_cib_edit_open(&edit, before, error);
	if (rc < 0) {
		return rc;
	}
	vrms_cib_unfit_write(&edit, unfit, now.has_lists);
	return vrms_cib_edit_text(&edit, ret_after, error);
}

int vrms_unfit_renew(const struct vrms_doctor_facts *facts, bool writes, struct vrms_error *error)
{
	json_auto_t *unfit = find_unfit(facts), *recorded = vrms_cib_unfit_read(facts->cib);
	json_auto_t *settings = NULL;

	if (json_equal(unfit, recorded)) {
		return 0;
	}
	if (!writes) {
		vrms_ipc_ask_for_checkup();
		return 0;
	}
	if (vrms_ipc_ask(json_pack("{s:s}", "command", "settings"), &settings, NULL) < 0 ||
	    vrms_field_true(settings, "trial")) {
		return 0;
	}
	const struct vrms_cib_commit commit = {replace_record, unfit, .tries = VRMS_PLANNING_TRIES};
	int rc = vrms_cib_commit(&commit, error);

	if (rc < 0) {
		vrms_ipc_ask_for_checkup();
	}
	return rc;
}
