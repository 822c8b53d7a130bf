/* Finds out whether a planned CIB does harm: it asks Pacemaker's schema, Pacemaker's scheduler and
 * the hosts' libvirt.  The scheduler is asked again when the CIB is written.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <sys/mman.h>

#include "cli/setup/leave_cib.h"
#include "cli/setup/setup.h"
#include "common/child.h"
#include "common/file.h"
#include "pacemaker/cib_change.h"

enum { EXIT_INVALID_CIB = 78 /* CRM_EX_CONFIG in Pacemaker's results.h */ };

/* ---- libvirt */

struct vrms_setup_vm vrms_setup_locate(const struct vrms_setup *setup, const char *id)
{
	const struct vrms_cib *cib = setup->facts.cib;
	int resource = vrms_cib_find_resource(cib, id);
	int node = resource >= 0 ? vrms_cib_host(cib, resource) : VRMS_CIB_NONE;
	struct vrms_setup_vm vm = {.host = node >= 0 ? vrms_cib_node(cib, node)->name : NULL};
	const char *name = "";

	VRMS_EACH (host, setup->facts.hosts) {
		const json_t *definition = vrms_field_inner(host, "definitions", id);

		name = name[0] != '\0' ? name : vrms_field_text(definition, "name");
	}
	if (name[0] == '\0') {
		return vm;
	}
	vm.is_known = vm.host == NULL;
	VRMS_EACH (host, setup->facts.hosts) {
		const json_t *domain = vrms_check_active_domain(host, name);
		const char *here = vrms_field_text(host, "host");

		if (vrms_value_is(vm.host, here) && vrms_field_has(host, "domains")) {
			vm.is_known = true;
			if (domain == NULL && vm.conflict == NULL) {
				vm.conflict =
				    VRMS_SETUP_TEXT("libvirt does not run it on %s", here);
			}
		} else if (domain != NULL && !vrms_field_true(domain, "migrating")) {
			vm.conflict = VRMS_SETUP_TEXT("libvirt runs it on %s", here);
		}
	}
	return vm;
}

/* ---- the scheduler */

/* A start or a migration does no harm, unless Pacemaker is wrong about where the VM runs.  Both
 * would then end in a second copy. */
static int review(void *context, const struct vrms_effects *effects, struct vrms_error *error)
{
	struct vrms_setup *setup = context;

	for (size_t i = 0; i < effects->count; i++) {
		const struct vrms_action *at = &effects->rows[i];
		const char *text = VRMS_SETUP_TEXT("%s %s", at->verb, at->id);
		const char *when = vrms_effect_when(at);

		if (at->kind != VRMS_ACTION_START && at->kind != VRMS_ACTION_MIGRATE) {
			return vrms_error_set(error, -EBUSY, "Pacemaker would %s%s", text, when);
		}
		const char *conflict = vrms_setup_locate(setup, at->id).conflict;

		if (conflict != NULL) {
			return vrms_error_set(error, -EBUSY, "Pacemaker would %s%s, but %s", text,
					      when, conflict);
		}
		if (!vrms_field_has(setup->effects, text)) {
			json_object_set_new(setup->effects, text,
					    json_sprintf("Pacemaker will %s%s.", text, when));
		}
	}
	return 0;
}

int vrms_setup_simulate(struct vrms_setup *setup)
{
	const struct vrms_effect_policy policy = {vrms_leave_is_negligible, review, setup};
	json_auto_t *earlier = setup->effects;

	setup->effects = json_object();
	int rc = vrms_effects_check(setup->before, setup->after, &policy, setup->error);

	if (rc < 0) {
		json_decref(setup->effects);
		setup->effects = json_incref(earlier);
	}
	return rc;
}

/* ---- the schema */

/* crm_simulate upgrades a CIB until some schema accepts it (cli_config_update()).  A change of a
 * CIB in a file is validated as in the cluster, by the schema that the CIB names. */
int vrms_setup_validate(struct vrms_setup *setup)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char *copy VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_scheduler_prepare(setup->after, &copy, setup->error);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) = memfd_create("cib", 0);

	if (fd < 0 || dprintf(fd, "%s", copy) < 0) {
		return vrms_error_errno(setup->error, -errno, "copy of the CIB");
	}
	rc = VRMS_CHILD_RUN(VRMS_SCHEDULER_MS, &result, setup->error, "env", "--unset=CIB_shadow",
			    VRMS_SETUP_TEXT("CIB_file=/proc/self/fd/%d", fd), "cibadmin", "--bump");
	if (rc < 0 || result.exit_code == 0) {
		return rc;
	}
	if (result.exit_code != EXIT_INVALID_CIB) {
		return vrms_error_set(setup->error, -EIO, "cibadmin: %s",
				      vrms_child_last_line(result.errors));
	}
	return vrms_error_set(setup->error, -ENOTSUP,
			      "the CIB's schema %s does not allow the change; run \"cibadmin "
			      "--upgrade --force\" and repeat the command",
			      vrms_xml_get(vrms_cib_root(setup->facts.cib), "validate-with") ?: "");
}

/* ---- writing */

/* Puts the planned configuration into the current CIB, whose status has gone on changing while the
 * administrator read the steps. */
static int replace_configuration(void *context, const char *before, char **ret_after,
				 struct vrms_error *error)
{
	struct vrms_setup *setup = context;
	const xmlNode *seen = vrms_xml_child(vrms_cib_root(setup->facts.cib), "configuration");
	struct vrms_cib_edit now VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&now, before, error);

	if (rc < 0) {
		return rc;
	}
	if (strcmp(VRMS_SETUP_XML(seen), VRMS_SETUP_XML(now.configuration)) != 0) {
		return vrms_error_set(
		    error, -ESTALE,
		    "somebody has changed the configuration meanwhile: repeat the command");
	}
	rc = vrms_leave_replace(&now, setup->after, error);
	if (rc < 0) {
		return rc;
	}
	return vrms_cib_edit_text(&now, ret_after, error);
}

int vrms_setup_commit(struct vrms_setup *setup)
{
	const struct vrms_effect_policy policy = {vrms_leave_is_negligible, review, setup};
	const struct vrms_cib_commit commit = {replace_configuration, setup, &policy, .tries = 20,
					       .pause_ms = 1000};

	if (setup->after == setup->before) {
		return 0;
	}
	int rc = vrms_cib_commit(&commit, setup->error);

	if (rc != 0 && rc != -ENOLINK && rc != -ETIMEDOUT) {
		return vrms_error_wrap(setup->error, rc, "the CIB was not changed");
	}
	return rc;
}
