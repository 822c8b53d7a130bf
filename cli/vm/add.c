/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm add, clone, import: all checks first, then disks, definition and resource. */
#include <unistd.h>

#include "cli/status/definitions.h"
#include "common/printable.h"
#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/domain/hosts.h"
#include "cli/vm/resource.h"
#include "common/text.h"

enum { NAME_BYTES_MAX = 200 }; /* libvirt makes names of files from it */

struct birth {
	struct vrms_blueprint blueprint;
	json_t *plan; /* of disks */
	struct vrms_machine *machine;
	struct vrms_machine *original; /* of a clone */
	struct vrms_machine *imported;
};

static void birth_done(struct birth *birth)
{
	vrms_blueprint_done(&birth->blueprint);
}

/* ---- checks */

static int check_name(struct vrms_errand *errand, const char *name)
{
	if (strlen(name) > NAME_BYTES_MAX || strchr(name, '/') != NULL || name[0] == '.' ||
	    name[0] == ' ' || name[strlen(name) - 1] == ' ' ||
	    strcmp(vrms_show(name).text, name) != 0) {
		return vrms_error_set(errand->error, -EINVAL,
				      "'%.80s' is no name for a VM: at most %d bytes, no '/' or "
				      "control character, no dot in front, no blank at an end",
				      name, NAME_BYTES_MAX);
	}
	return 0;
}

static int check_unique(struct vrms_errand *errand, const struct birth *birth)
{
	const struct vrms_domain_xml *domain = birth->blueprint.domain;

	vrms_machines_ask_hosts(errand);
	for (const struct vrms_machine *at = errand->machines; at != NULL; at = at->next) {
		bool has_name =
		    strcmp(at->name, domain->name) == 0 || strcmp(at->id ?: "", domain->name) == 0;
		bool has_uuid = strcmp(at->uuid ?: "", domain->uuid) == 0;
		bool is_same = birth->imported != NULL && at->id == NULL && has_name && has_uuid;

		if ((has_name || has_uuid) && !is_same) {
			return vrms_error_set(errand->error, -EEXIST,
					      "the %s is taken by %s (%s %s)",
					      has_name ? "name" : "UUID", at->name,
					      at->id != NULL ? "resource" : "libvirt of",
					      at->id ?: at->host);
		}
	}
	return 0;
}

static int name_machine(struct vrms_errand *errand, struct birth *birth)
{
	const struct vrms_domain_xml *domain = birth->blueprint.domain;
	struct vrms_machine machine = {.name = vrms_errand_text(errand, "%s", domain->name),
				       .uuid = vrms_errand_text(errand, "%s", domain->uuid),
				       .state = "stopped",
				       .is_chosen = true};
	char id[VRMS_DELTA_ID_BYTES];

	if (errand->cib != NULL && (birth->original == NULL || birth->original->id != NULL)) {
		vrms_delta_id_of(machine.name, id);
		machine.id = vrms_errand_text(errand, "%s", id);
		machine.config =
		    vrms_errand_text(errand, "%s/%s.xml",
				     vrms_errand_path(errand, errand->options.config_folder
								  ?: VRMS_DEFINITIONS_FOLDER),
				     vrms_delta_is_storable(machine.name) ? machine.name : id);
		vrms_resource_choose_params(errand, &machine);
	} else {
		machine.host = vrms_hosts_here(errand);
	}
	if (errand->options.backup == NULL && !vrms_backups_has_policy(errand, machine.name)) {
		errand->options.backup = "daily";
	}
	int rc = vrms_resource_check_options(errand, machine.id != NULL);

	birth->machine = vrms_machine_add(errand, &machine);
	return birth->machine == NULL ? -ENOMEM : rc;
}

static int check_all(struct vrms_errand *errand, struct birth *birth)
{
	struct vrms_blueprint *blueprint = &birth->blueprint;
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};

	vrms_blueprint_identify(blueprint);
	int rc = vrms_blueprint_seal(blueprint, errand->error)
		     ?: check_name(errand, blueprint->domain->name);

	rc = rc ?: check_unique(errand, birth);
	rc = rc ?: vrms_disks_check_unused(errand, blueprint);
	rc = rc ?: name_machine(errand, birth);
	rc = rc ?: vrms_config_check_hosts(errand, birth->machine, blueprint->text, birth->plan);
	if (rc < 0 || birth->machine->id == NULL || errand->options.no_start) {
		return rc;
	}
	vrms_resource_create(errand, birth->machine, blueprint, true, &deltas);
	return vrms_commit_check_room(errand, &deltas, birth->machine);
}

/* ---- making */

static int take_out(struct vrms_errand *errand, const char *name, const char *old)
{
	struct vrms_machine *machine = NULL;
	int rc = vrms_machine_find(errand, name, &machine);

	(void)old;
	if (rc == 0 && machine->id == NULL) {
		rc = vrms_hosts_act(errand, machine, "state")
			 ?: vrms_power_off(errand, machine, true);
		return rc ?: vrms_hosts_act(errand, machine, "undefine");
	}
	rc = rc ?: vrms_errand_refresh(errand);
	rc = rc ?: vrms_power_off(errand, machine, true);
	return rc ?: vrms_commit_one(errand, VRMS_DELTA_DELETE, machine->id);
}

static void conclude(struct vrms_errand *errand, const struct birth *birth)
{
	const struct vrms_machine *machine = birth->machine;
	const struct vrms_domain_xml *domain = birth->blueprint.domain;
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	int rc = machine->id == NULL && errand->options.backup != NULL
		     ? vrms_backups_set_policy(errand, machine->name, errand->options.backup)
		     : 0;

	if (rc < 0 ||
	    (strcmp(errand->options.backup ?: "no", "no") != 0 && vrms_backups_check(errand) < 0)) {
		vrms_errand_say(errand, "notes", "--backup %s is not in force: %s",
				errand->options.backup, errand->error->text);
	}
	vrms_disks_tell_raw_luns(errand, &birth->blueprint);
	if (machine->id != NULL && (domain->has_tpm || domain->has_nvram)) {
		vrms_errand_say(errand, "notes",
				"UEFI variables and a TPM's state follow a fail-over only if they "
				"are on shared storage");
	}
	if (machine->id != NULL && errand->options.dry_run == NULL) {
		vrms_resource_create(errand, machine, &birth->blueprint, !errand->options.no_start,
				     &deltas);
		vrms_commit_print(errand, &deltas);
	}
	vrms_commit_relist(errand);
	vrms_machine_tell(errand, machine, NULL);
}

/* A copy of disks that were written meanwhile is of no use. */
static int check_still_off(struct vrms_errand *errand, struct vrms_machine *original)
{
	if (original == NULL || !vrms_machine_is(original, "stopped")) {
		return 0;
	}
	int rc = original->id == NULL ? vrms_hosts_act(errand, original, "state") : 0;

	vrms_machine_locate(errand, original);
	return rc < 0 || vrms_machine_is(original, "stopped")
		   ? rc
		   : vrms_error_set(errand->error, -EBUSY,
				    "%s was started while its disks were copied", original->name);
}

static int bear(struct vrms_errand *errand, struct birth *birth)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	int rc = check_all(errand, birth) ?: vrms_disks_make(errand, birth->plan, birth->original);
	struct vrms_machine *machine = birth->machine;

	/* That each host has the folder does not prove that it is the same one. */
	if (rc == 0 && json_object_size(birth->plan) > 0 && errand->options.dry_run == NULL) {
		rc = vrms_config_check_hosts(errand, machine, birth->blueprint.text, NULL);
	}
	rc = rc < 0 || machine->id == NULL ? rc : vrms_errand_refresh(errand);
	rc = rc ?: check_still_off(errand, birth->original);
	rc = rc ?: vrms_errand_sleep(errand, 0);
	rc = rc ?: vrms_config_put(errand, machine, birth->blueprint.text, NULL);
	if (rc == 0 && machine->id != NULL) {
		vrms_resource_create(errand, machine, &birth->blueprint, !errand->options.no_start,
				     &deltas);
		rc = vrms_commit(errand, &deltas, true);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_errand_push_undo(
	    errand, (struct vrms_errand_undo){
			take_out, machine->name,
			.by_hand = vrms_errand_text(errand, "vrms vm remove --force %s",
						    vrms_errand_argument(errand, machine->name))});
	if (!errand->options.no_start) {
		rc = machine->id != NULL ? vrms_power_await(errand, machine)
					 : vrms_hosts_act(errand, machine, "start");
	}
	if (rc < 0) {
		return vrms_error_wrap(errand->error, -EIO, "%s is not added", machine->name);
	}
	conclude(errand, birth);
	return 0;
}

/* ---- add */

static bool is_file(const char *word)
{
	return strchr(word, '/') != NULL || strcasecmp(strrchr(word, '.') ?: "", ".xml") == 0;
}

static int draft(struct vrms_errand *errand, struct vrms_blueprint *blueprint, bool is_windows)
{
	const char *word = errand->words[0];
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	json_t *model = NULL;

	if (is_file(word) && errand->options.virt_type != NULL) {
		return vrms_error_set(errand->error, -EINVAL, "--virt-type: %s has its own", word);
	}
	if (is_file(word)) {
		return vrms_text_read_some(word, VRMS_DOMAIN_XML_BYTES_MAX, &text, errand->error)
			   ?: vrms_blueprint_open(blueprint, text, word, errand->error);
	}
	if (errand->options.memory_bytes == 0) {
		return vrms_error_set(
		    errand->error, -EINVAL,
		    "a new VM needs --memory; the name of a file has a '/' or ends in .xml");
	}
	int rc = check_name(errand, word)
		     ?: vrms_hosts_ask(errand, NULL, NULL,
				       json_pack("{ss ss*}", "verb", "model", "type",
						 errand->options.virt_type),
				       &model);

	if (rc == 0 && errand->options.virt_type == NULL &&
	    strcmp(vrms_field_text(model, "type"), "kvm") != 0) {
		vrms_errand_say(errand, "notes", "this host has no KVM: %s is emulated, and slow",
				word);
	}
	return rc
		   ?: vrms_blueprint_begin(blueprint,
					   &(struct vrms_blueprint_model){
					       word, vrms_field_text(model, "type"),
					       vrms_field_text(model, "arch"),
					       vrms_field_text(model, "machine"), is_windows},
					   errand->error);
}

int vrms_work_add(struct vrms_errand *errand)
{
	const struct vrms_errand_options *options = &errand->options;
	struct birth birth VRMS_CLEANUP(birth_done) = {.plan =
							   vrms_errand_keep(errand, json_object())};
	bool is_windows = strncasecmp(options->os ?: "", "win", 3) == 0;
	int rc = vrms_machines_open(errand) ?: draft(errand, &birth.blueprint, is_windows);

	if (rc == 0 && errand->cib == NULL && errand->machines != NULL) {
		rc = vrms_errand_confirm(
		    errand,
		    "Pacemaker does not answer on this host, so the VM would be libvirt's alone");
	}
	rc = rc
		 ?: vrms_blueprint_resize(&birth.blueprint, options->memory_bytes >> 20,
					  options->cpu_count, errand->error);
	rc = rc ?: vrms_disks_plan_new(errand, &birth.blueprint, is_windows, birth.plan);
	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; i < options->nets.count; i++) {
		vrms_blueprint_add_net(&birth.blueprint, options->nets.rows[i], is_windows);
	}
	if (!options
		 ->no_watchdog) { /* a cluster sees the pause, counts it, and starts the VM anew */
		vrms_blueprint_add_watchdog(&birth.blueprint,
					    errand->cib != NULL ? "pause" : "reset");
	}
	if (!options->no_agent) {
		vrms_blueprint_add_agent(&birth.blueprint);
	}
	return bear(errand, &birth);
}

/* ---- clone */

int vrms_work_clone(struct vrms_errand *errand)
{
	struct birth birth VRMS_CLEANUP(birth_done) = {.plan =
							   vrms_errand_keep(errand, json_object())};
	const char *name = errand->words[1];
	int rc = check_name(errand, name) ?: vrms_machine_open(errand, &birth.original);

	rc = rc ?: vrms_machine_check_here(errand, birth.original);
	if (rc == 0 && !vrms_machine_is(birth.original, "stopped")) {
		rc = errand->options.running
			 ? vrms_backups_check(errand)
			 : vrms_error_set(
			       errand->error, -EBUSY,
			       "%s runs: stop it, or --running clones it from a restore point",
			       birth.original->name);
	}
	rc = rc ?: vrms_machine_read(errand, birth.original, &birth.blueprint);
	rc = rc ?: vrms_disks_plan_copies(errand, &birth.blueprint, name, birth.plan);
	if (rc < 0) {
		return rc;
	}
	vrms_blueprint_rename(&birth.blueprint, name);
	return bear(errand, &birth);
}

/* ---- import */

/* Held until Pacemaker has found it running, and is known to leave it so.  There is no undo:
 * Pacemaker stops a resource that is deleted. */
static int hand_over(struct vrms_errand *errand, const struct birth *birth)
{
	struct vrms_machine *machine = birth->machine;
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	bool runs = !errand->options.no_start;

	vrms_resource_create(errand, machine, &birth->blueprint, runs, &deltas);
	if (runs) {
		VRMS_DELTA(&deltas, HOLD, machine->id);
	}
	int rc = vrms_commit(errand, &deltas, true);

	if (rc < 0 || !runs) {
		return rc;
	}
	errand->undo_count = 0;
	rc = vrms_commit_await(errand, machine, "looking for", vrms_commit_is_settled, NULL);
	machine->is_chosen = false; /* that it would move is asked about, too */
	VRMS_DELTA(&deltas, UNHOLD, machine->id);
	rc = rc ?: vrms_commit(errand, &deltas, errand->options.dry_run == NULL);
	return rc == 0
		   ? 0
		   : vrms_error_wrap(
			 errand->error, rc,
			 "%s runs on untouched; its resource is held until \"vrms vm resume %s\"",
			 machine->name, machine->id);
}

int vrms_work_import(struct vrms_errand *errand)
{
	struct birth birth VRMS_CLEANUP(birth_done) = {0};
	json_t *look = NULL;
	int rc = vrms_machine_open(errand, &birth.imported);
	struct vrms_machine *old = birth.imported;

	if (rc < 0 || errand->cib == NULL || old->id != NULL) {
		return rc
			   ?: vrms_error_set(errand->error, -EINVAL, "%s: %s", old->name,
					     old->id != NULL
						 ? "the VM is a resource already"
						 : "no cluster runs here that could take it");
	}
	errand->options.no_start = vrms_machine_is(old, "stopped");
	rc = vrms_machine_check_here(errand, old)
		 ?: vrms_hosts_ask(errand, old, NULL, VRMS_VERB("look"), &look);
	if (rc == 0 && (json_is_true(json_object_get(look, "saved")) ||
			vrms_field_int(look, "snapshots") > 0)) {
		return vrms_error_set(
		    errand->error, -EBUSY,
		    "libvirt has saved memory or snapshots of %s, which a cluster would lose: "
		    "start it, or delete them (virsh snapshot-delete)",
		    old->name);
	}
	rc = rc
		 ?: vrms_blueprint_open(&birth.blueprint, vrms_field_text(look, "definition"),
					old->name, errand->error);
	rc = rc ?: check_all(errand, &birth);
	rc = rc ?: vrms_config_put(errand, birth.machine, birth.blueprint.text, NULL);
	rc = rc ?: hand_over(errand, &birth);
	if (rc < 0) {
		return rc;
	}
	/* Libvirt deletes the TPM's state at the end of a transient domain that does not say to
	 * keep it; then the agent undefines it, before its next start. */
	if (json_is_true(json_object_get(look, "persistent")) &&
	    !birth.blueprint.domain->loses_tpm_state &&
	    vrms_hosts_act(errand, old, "undefine") < 0) {
		vrms_errand_say(errand, "notes",
				"libvirt's own definition stays; never start it by virsh: %s",
				errand->error->text);
	}
	conclude(errand, &birth);
	return 0;
}
