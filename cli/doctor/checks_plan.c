/* Checks of the plan, the beat area and the backups.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "cli/doctor/check.h"

static void one_loss(struct vrms_exam *exam)
{
	VRMS_EACH (loss, json_object_get(exam->cluster, "losses")) {
		const char *host = vrms_field_text(loss, "host");
		const json_t *vms = json_object_get(loss, "vms");

		if (!vrms_field_has(loss, "down")) {
			vrms_exam_find(exam, host,
				       "if %s dies, the plan cannot tell whether all VMs come back",
				       host);
			vrms_exam_advise(exam, "vrms plan --fail %s", host);
			vrms_exam_level(exam, VRMS_WARNING);
			continue;
		}
		vrms_exam_find(exam, host, "if %s dies, no host is left for %s", host,
			       json_array_size(vms) > 0
				   ? vrms_exam_list(exam, vms)
				   : vrms_exam_text(exam, "%" PRId64 " of the VMs",
						    vrms_exam_int(loss, "down")));
		vrms_exam_advise(exam, "vrms plan --fail %s   # then vrms rebalance, or more room",
				 host);
	}
}

static void stale(struct vrms_exam *exam)
{
	const json_t *lists = json_object_get(exam->cluster, "lists");

	if (!vrms_field_is(lists, "state", "stale")) {
		return;
	}
	if (vrms_field_true(lists, "written")) {
		vrms_exam_find(exam, "", "the fail-over lists are out of date: %s",
			       vrms_field_text(lists, "text"));
	} else {
		vrms_exam_find(exam, "", "no fail-over lists: Pacemaker places VMs one by one");
		vrms_exam_level(exam, VRMS_NOTE);
	}
	vrms_exam_fix(exam, NULL,
		      vrms_field_true(lists, "exclusive") ? "vrms plan --apply --exclusive"
							  : "vrms plan --apply",
		      "vrms plan --clear");
}

static void ignored(struct vrms_exam *exam)
{
	const char *strategy = vrms_cib_property(exam->cib, "placement-strategy");

	if ((strategy == NULL || vrms_exam_is(strategy, "default")) &&
	    vrms_exam_count_vms(exam) > 0) {
		vrms_exam_find(exam, "", "Pacemaker counts no sizes and may overfill a host");
		vrms_exam_advise(exam, "vrms plan --apply");
	}
}

static void health(struct vrms_exam *exam)
{
	const char *strategy = vrms_cib_property(exam->cib, "node-health-strategy");

	if ((strategy == NULL || vrms_exam_is(strategy, "none")) &&
	    vrms_exam_find_type(exam, "NodeHealth") >= 0) {
		vrms_exam_find(exam, "", "Pacemaker ignores what NodeHealth finds");
		vrms_exam_advise(
		    exam, "crm_attribute --name node-health-strategy --update migrate-on-red");
	}
}

static void beats(struct vrms_exam *exam, const json_t *facts, const char *name)
{
	const json_t *daemon = json_object_get(facts, "vrmsd");
	const json_t *area = json_object_get(daemon, "beats");
	const char *why = area == NULL                         ? "no beat_device is set"
			  : vrms_field_true(area, "contested") ? "another host writes into its slot"
			  : vrms_field_true(area, "late")      ? "the storage answers too late"
			  : !vrms_field_true(area, "open")     ? vrms_field_text(area, "text")
							       : NULL;

	if (why != NULL && vrms_field_true(daemon, "attached")) {
		vrms_exam_find(exam, name, "%s shows no sign of life on the SAN: %s", name, why);
		vrms_exam_advise(exam, "vrms san %s DEVICE   # beat_device in vrmsd.conf",
				 area == NULL ? "init" : "show");
	}
}

static void backup_late(struct vrms_exam *exam)
{
	const json_t *backups = json_object_get(exam->cluster, "backups");
	const json_t *rows = json_object_get(backups, "vms");

	VRMS_EACH (row, rows) {
		const char *vm = vrms_field_text(row, "vm");
		const json_t *alarms = json_object_get(row, "alarms");

		if (json_array_size(alarms) > 0) {
			vrms_exam_find(exam, vm, "backups of %s: %s", vm,
				       vrms_exam_list(exam, alarms));
			vrms_exam_advise(exam, "vrms backup status -- %s", vm);
		}
	}
	if (json_array_size(rows) > 0 || exam->cib == NULL || vrms_exam_count_vms(exam) == 0) {
		return;
	}
	if (rows != NULL) {
		vrms_exam_find(exam, "", "no VM has a backup");
		vrms_exam_advise(exam, "vrms backup take VM");
	} else {
		vrms_exam_find(exam, "", "this host knows of no repository for backups");
		vrms_exam_advise(exam, "vrms backup init   # and " VRMS_CONFDIR "/backup.conf");
		vrms_exam_level(exam, VRMS_NOTE);
	}
}

static void same_place(struct vrms_exam *exam)
{
	const json_t *backups = json_object_get(exam->cluster, "backups");
	const json_t *host =
	    vrms_field_find(exam->hosts, "host", vrms_field_text(exam->cluster, "asker"));

	VRMS_EACH (row, json_object_get(host, "space")) {
		if (vrms_field_true(row, "images") &&
		    json_equal(json_object_get(row, "device"),
			       json_object_get(backups, "device"))) {
			vrms_exam_find(exam, "", "the backups are on the same file system as %s",
				       vrms_field_text(row, "path"));
			vrms_exam_advise(exam, "vrms backup copy --help   # to other storage");
		}
	}
}

const struct vrms_check vrms_checks_plan[] = {
    {"plan.one-loss", VRMS_ERROR, "losses",
     "By vrms plan, the loss of this host leaves VMs down: the others have no room for them, or "
     "constraints forbid them there. A loss that the plan could not examine is a warning.",
     .once = one_loss},
    {"plan.stale", VRMS_WARNING, "lists",
     "The fail-over lists in the CIB no longer fit the cluster. plan = keep in vrmsd.conf renews "
     "them by itself. A cluster that never had lists gets a note: Pacemaker then places one VM at "
     "a time, which can leave a large one without room.",
     .once = stale},
    {"plan.ignored", VRMS_WARNING, "cib",
     "placement-strategy is default, so Pacemaker counts VMs and not their memory. Hosts need "
     "declared sizes before that changes, or VMs stop; vrms plan --apply checks this.",
     .once = ignored},
    {"plan.health", VRMS_WARNING, "cib",
     "A NodeHealth resource runs, but without a node-health-strategy no VM leaves a host that it "
     "calls red.",
     .once = health},
    {"san.beats", VRMS_WARNING, "vrmsd",
     "The host writes no beats, or writes them late. The second opinion cannot tell it from a dead "
     "host, and the token stays as configured.",
     .host = beats},
    {"backup.late", VRMS_WARNING, "backups",
     "vrms-backup status has an alarm for a VM (no backup, late, failed, damaged, not verified, "
     "not restored for a test), or the repository is empty. A host without a repository gets a "
     "note, since other software may make the backups.",
     .once = backup_late},
    {"backup.same-place", VRMS_WARNING, "backups space",
     "The repository and disk images of VMs are on one file system, and are lost together. Mute "
     "this when the repository is copied elsewhere.",
     .once = same_place},
    {0},
};
