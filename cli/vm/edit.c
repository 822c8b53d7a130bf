/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm edit. */
#include <unistd.h>

#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/domain/hosts.h"
#include "cli/vm/resource.h"
#include "common/file.h"
#include "common/text.h"

struct revision {
	struct vrms_machine *machine;
	struct vrms_blueprint old, new; /* new is empty while the definition does not change */
	struct vrms_deltas deltas;
	json_t *plan; /* of new disks */
	bool has_grown;
	const char *draft; /* the editor's file */
};

static void revision_done(struct revision *revision)
{
	vrms_blueprint_done(&revision->old);
	vrms_blueprint_done(&revision->new);
	vrms_deltas_done(&revision->deltas);
}

/* The editor is a command for the shell, as for virsh and git. */
static int run_editor(struct vrms_errand *errand, struct revision *revision)
{
	const char *dry_run = VRMS_TAKE(errand->options.dry_run), *old = revision->old.text;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/vrms-vm-XXXXXX.xml", getenv("TMPDIR") ?: "/tmp");
	int fd VRMS_CLEANUP(vrms_closep) = mkstemps(path, strlen(".xml"));
	int rc = fd < 0 ? vrms_error_errno(errand->error, -errno, "%s", path)
			: vrms_file_write(path, old, strlen(old), 0600, errand->error);

	revision->draft = fd < 0 ? NULL : vrms_errand_text(errand, "%s", path);
	rc =
	    rc
		?: vrms_errand_spawn(errand, VRMS_ARGV("sh", "-c",
						       "eval \"${VISUAL:-${EDITOR:-vi}}\" '\"$1\"'",
						       "sh", path));
	errand->options.dry_run = dry_run;
	rc = rc ?: vrms_text_read_some(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, errand->error);
	return rc < 0 || strcmp(text, old) == 0
		   ? rc
		   : vrms_blueprint_open(&revision->new, text, path, errand->error);
}

static const struct vrms_domain_drive *find_own(const struct vrms_blueprint *blueprint,
						const char *target)
{
	for (size_t i = 0; i < blueprint->domain->drive_count; i++) {
		const struct vrms_domain_drive *drive = &blueprint->domain->drives[i];

		if (strcmp(drive->target, target) == 0 && vrms_blueprint_owns(blueprint, drive)) {
			return drive;
		}
	}
	return NULL;
}

/* Twice: new disks are planned first, and old ones grow when everything has been checked. */
static int take_disks(struct vrms_errand *errand, struct revision *revision, bool grows)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < errand->options.disks.count; i++) {
		const char *text = errand->options.disks.rows[i];
		struct vrms_disk_wish wish = {0};

		if (vrms_disks_read_wish(errand, text, &wish) <= 0 || wish.target == NULL) {
			return vrms_error_set(errand->error, -EINVAL,
					      "--disk: '%s' is not TARGET=SIZE, such as vda=80G",
					      text);
		}
		const struct vrms_domain_drive *drive =
		    wish.group != NULL ? NULL : find_own(&revision->old, wish.target);

		if (drive == NULL && !grows) {
			rc = vrms_disks_plan_volume(errand, &revision->new, &wish, false,
						    revision->plan);
		} else if (drive != NULL && grows) {
			rc = vrms_disks_grow(errand, revision->machine, drive, wish.bytes);
			revision->has_grown = true;
		}
	}
	return rc;
}

static int revise(struct vrms_errand *errand, struct revision *revision)
{
	const struct vrms_errand_options *options = &errand->options;
	struct vrms_deltas wishes VRMS_CLEANUP(vrms_deltas_done) = {0};
	bool resizes = options->memory_bytes > 0 || options->cpu_count > 0;
	bool has_options = resizes || options->disks.count > 0;

	if (revision->machine->id != NULL) {
		vrms_resource_change(errand, revision->machine, NULL, &wishes);
	}
	if (!has_options &&
	    (wishes.count > 0 || options->backup != NULL || options->prefer != NULL)) {
		return 0;
	}
	int rc = vrms_machine_read(errand, revision->machine, &revision->old);

	if (rc < 0 || !has_options) {
		return rc ?: run_editor(errand, revision);
	}
	rc = vrms_blueprint_open(&revision->new, revision->old.text, revision->machine->name,
				 errand->error);
	rc = rc
		 ?: vrms_blueprint_resize(&revision->new, options->memory_bytes >> 20,
					  options->cpu_count, errand->error);
	rc = rc ?: take_disks(errand, revision, false);
	if (!resizes && json_object_size(revision->plan) == 0) {
		vrms_blueprint_done(&revision->new);
		return rc;
	}
	return rc ?: vrms_blueprint_seal(&revision->new, errand->error);
}

static int check_definition(struct vrms_errand *errand, const struct revision *revision)
{
	const struct vrms_machine *machine = revision->machine;
	const struct vrms_domain_xml *old = revision->old.domain, *new = revision->new.domain;

	if (strcmp(old->name, new->name) != 0 ||
	    (old->uuid[0] != '\0' && strcmp(old->uuid, new->uuid) != 0)) {
		return vrms_error_set(
		    errand->error, -EINVAL,
		    "name and UUID have to stay: by them hosts and backups know the VM");
	}
	if (machine->host != NULL &&
	    (vrms_cib_is_true(vrms_hosts_param(errand, machine, "save_config_on_stop"), false) ||
	     vrms_cib_is_true(vrms_hosts_param(errand, machine, "sync_config_on_stop"), false))) {
		return vrms_error_set(errand->error, -EBUSY,
				      "the agent would write the running domain over the change "
				      "(save_config_on_stop): stop %s first",
				      machine->name);
	}
	int rc = revision->draft == NULL ? 0 : vrms_disks_check_unused(errand, &revision->new);

	return rc ?: vrms_config_check_hosts(errand, machine, revision->new.text, revision->plan);
}

static int write_definition(struct vrms_errand *errand, const struct revision *revision)
{
	struct vrms_blueprint now VRMS_CLEANUP(vrms_blueprint_done) = {0};
	int rc = vrms_machine_read(errand, revision->machine, &now);

	if (rc == 0 && strcmp(now.text, revision->old.text) != 0) {
		return vrms_error_set(errand->error, -ESTALE,
				      "somebody else has changed the definition meanwhile");
	}
	return rc
		   ?: vrms_config_put(errand, revision->machine, revision->new.text,
				      vrms_errand_text(errand, "%s", now.text));
}

static int plan_resource(struct vrms_errand *errand, struct revision *revision)
{
	const struct vrms_errand_options *options = &errand->options;
	const struct vrms_blueprint *old = &revision->old, *new = &revision->new;
	bool is_resized = new->text != NULL &&
			  (new->memory_mib != old->memory_mib || new->cpu_count != old->cpu_count);
	bool needs_more = new->memory_mib > old->memory_mib || new->cpu_count > old->cpu_count ||
			  options->apart.count + options->together.count > 0 ||
			  options->only != NULL;
	int rc = vrms_errand_refresh(errand);

	if (rc < 0) {
		return rc;
	}
	vrms_machine_locate(errand, revision->machine);
	vrms_resource_change(errand, revision->machine, is_resized ? new : NULL, &revision->deltas);
	return needs_more && revision->machine->host != NULL
		   ? vrms_commit_check_room(errand, &revision->deltas, revision->machine)
		   : 0;
}

static int apply(struct vrms_errand *errand, struct revision *revision)
{
	const struct vrms_machine *machine = revision->machine;
	bool is_redefined = revision->new.text != NULL;
	int rc = is_redefined ? check_definition(errand, revision) : 0;

	rc = rc < 0 || machine->id == NULL ? rc : plan_resource(errand, revision);
	rc = rc ?: vrms_disks_make(errand, revision->plan, NULL);
	rc = rc ?: take_disks(errand, revision, true);
	bool has_deltas = revision->deltas.count > 0 || revision->has_grown;

	rc = rc < 0 || !is_redefined ? rc : write_definition(errand, revision);
	rc = rc ?: vrms_commit(errand, &revision->deltas, true);
	if (rc == 0 && machine->id == NULL && errand->options.backup != NULL) {
		rc = vrms_machine_check_here(errand, machine) ?: vrms_backups_check(errand);
		rc = rc ?: vrms_backups_set_policy(errand, machine->name, errand->options.backup);
		has_deltas = true;
	}
	if (rc == 0) {
		vrms_commit_relist(errand);
		vrms_machine_tell(errand, machine,
				  !is_redefined ? (has_deltas ? "the change holds now"
							      : "nothing was changed")
				  : has_deltas
				      ? "the settings hold now, the definition from the next start"
				      : "the definition holds from the next start");
	}
	return rc;
}

int vrms_work_edit(struct vrms_errand *errand)
{
	struct revision revision VRMS_CLEANUP(revision_done) = {
	    .plan = vrms_errand_keep(errand, json_object())};
	int rc = vrms_machine_open(errand, &revision.machine);

	if (rc < 0) {
		return rc;
	}
	revision.machine->is_chosen = true; /* no partner of its own */
	rc = vrms_resource_check_options(errand, revision.machine->id != NULL);
	revision.machine->is_chosen = false; /* that it would move or restart is asked about */
	rc = rc ?: revise(errand, &revision);
	rc = rc ?: apply(errand, &revision);
	if (revision.draft != NULL && rc < 0) {
		vrms_errand_say(errand, "notes", "your text is kept in %s", revision.draft);
	} else if (revision.draft != NULL) {
		unlink(revision.draft);
	}
	return rc;
}
