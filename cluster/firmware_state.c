/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/firmware_state.h"

#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

#include "cluster/definitions.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "common/field.h"
#include "common/file.h"
#include "common/remote_hosts.h"
#include "hypervisor/local_path.h"
#include "hypervisor/qemu_process.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cibadmin.h"

#define TPM_PROPERTY "vrms-tpm-%s"
#define PROBE_PATH   VRMS_SWTPM_FOLDER "/.vrms-probe-%lld"

enum { ANSWER_MS = 15000, HASTY_MS = 3000, ROUNDS_MAX = 3 };
enum { RETRY_MS = 10000, BRIEF_RETRY_MS = HASTY_MS + 1000, RETRY_PAUSE_MS = 500 };

/* ---- this host's record */

bool vrms_firmware_is_kept(const char *uuid)
{
	json_auto_t *record = vrms_firmware_record_load(uuid);

	return record != NULL && !vrms_field_true(record, "removed");
}

/* Returns a record without an owner, which any file supersedes. */
static json_t *new_record(const char *uuid, const char *nvram, json_int_t epoch)
{
	return json_pack("{si ss ss sI s{}}", "format", 1, "uuid", uuid, "nvram", nvram, "epoch",
			 epoch, "parts");
}

static json_t *open_record(const struct vrms_firmware_files *files)
{
	json_auto_t *old = vrms_firmware_record_load(files->id.uuid);

	if (old != NULL && !vrms_field_true(old, "removed")) {
		return json_incref(old);
	}
	return new_record(files->id.uuid, files->nvram.text,
			  old != NULL ? vrms_field_amount(old, "epoch") + 1 : 0);
}

static bool is_own(const json_t *record)
{
	return vrms_field_is(record, "owner", vrms_own_name(NULL));
}

/* The clock decides only between hosts that have not heard of each other's epochs. */
static void become_owner(json_t *record, const char *nvram)
{
	if (!vrms_field_is(record, "nvram", nvram)) {
		json_object_del(json_object_get(record, "parts"), "nvram");
	}
	vrms_field_set_text(record, "nvram", nvram);
	vrms_field_set_text(record, "owner", vrms_own_name(NULL));
	vrms_field_set_int(record, "epoch",
			   MAX(vrms_field_amount(record, "epoch") + 1, vrms_clock_date_s()));
	vrms_field_set_int(record, "time_us", vrms_wall_us());
	json_object_del(record, "forced");
	json_object_del(record, "removed");
}

/* Reads those files of this host that are newer than the record. */
static int refresh(json_t *record, bool runs_here, struct vrms_error *error)
{
	int64_t since_us = runs_here ? 0 : vrms_field_int(record, "time_us");

	if (vrms_field_true(record, "removed") ||
	    (vrms_field_has(record, "owner") && !is_own(record))) {
		return 0;
	}
	VRMS_EACH_FIRMWARE_PART (part) {
		bool is_known = vrms_field_inner(record, "parts", *part) != NULL;
		int rc =
		    vrms_firmware_record_capture(record, *part, is_known ? since_us : 0, error);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

/* Replaces the record's content if `other` is a newer version of it. */
static bool take_if_newer(json_t *record, json_t *other)
{
	return vrms_field_is(other, "uuid", vrms_field_text(record, "uuid")) &&
	       vrms_firmware_record_is_newer(other, record) && json_object_clear(record) == 0 &&
	       json_object_update(record, other) == 0;
}

static json_t *list_stamps(void)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, VRMS_FIRMWARE_FOLDER "/*");
	json_t *stamps = json_object();

	for (size_t i = 0; i < found.gl_pathc; i++) {
		json_auto_t *record = vrms_firmware_record_load(basename(found.gl_pathv[i]));

		if (record != NULL) {
			vrms_field_set_text(stamps, vrms_field_text(record, "uuid"),
					    vrms_firmware_record_stamp(record).text);
		}
	}
	return stamps;
}

/* ---- answering */

static json_t *list_differences(const json_t *theirs)
{
	json_t *ours = list_stamps();

	VRMS_EACH_MEMBER (uuid, stamp, theirs) {
		if (json_equal(stamp, vrms_field_need(ours, uuid, json_null))) {
			json_object_del(ours, uuid);
		}
	}
	return ours;
}

/* The guest may have run here without vrmsd.  Such files are not taken up, because a failed
 * migration to this host leaves new ones too, which are blank. */
static bool has_unsent(const json_t *record)
{
	json_auto_t *trial = json_deep_copy(record);

	json_object_del(trial, "owner");
	return !is_own(record) && refresh(trial, false, NULL) == 0 &&
	       vrms_firmware_record_is_newer(trial, record);
}

static int answer_record(const json_t *theirs, json_t **ret_answer, struct vrms_error *error)
{
	if (!vrms_firmware_record_is_valid(theirs)) {
		return vrms_error_set(error, -EINVAL,
				      "the record of a firmware state is malformed");
	}
	json_auto_t *record = json_deep_copy(theirs);
	json_auto_t *ours = vrms_firmware_record_load(vrms_field_text(theirs, "uuid"));

	take_if_newer(record, ours);
	int rc = refresh(record, false, error);

	if (rc < 0) {
		return rc;
	}
	/* An owner whose disk is full must not keep the VM from starting elsewhere. */
	rc = vrms_firmware_record_store(record, error);
	if (rc < 0 && !is_own(record)) {
		return rc;
	}
	bool is_newer = vrms_firmware_record_is_newer(record, theirs);

	*ret_answer = json_pack("{sO* so*}", "record", is_newer ? record : NULL, "has_unsent",
				has_unsent(record) ? json_true() : NULL);
	return 0;
}

int vrms_answer_firmware(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	if (vrms_field_has(arguments, "stamps")) {
		*ret_answer = json_pack("{so}", "stamps",
					list_differences(json_object_get(arguments, "stamps")));
		return 0;
	}
	if (vrms_field_has(arguments, "probe")) {
		const struct vrms_format path =
		    vrms_format(PROBE_PATH, vrms_field_int(arguments, "probe"));

		*ret_answer = json_pack("{sb}", "shared", access(path.text, F_OK) == 0);
		return 0;
	}
	return answer_record(json_object_get(arguments, "record"), ret_answer, error);
}

/* ---- asking */

/* Returns -ESTALE unless the owner, if it is up, and half of the hosts have answered.  A host that
 * takes itself for the owner may have missed a fail-over, so for a fetch, which has a `doubt`, it
 * needs more than half. */
static int check_replies(const json_t *record, const struct vrms_replies *replies,
			 struct vrms_error *doubt, struct vrms_error *error)
{
	const char *owner = vrms_field_text(record, "owner");
	size_t failures = 0,
	       failures_max = (replies->count - (doubt != NULL && is_own(record))) / 2;

	vrms_error_clear(doubt);
	if (replies->alone != NULL) {
		return vrms_error_set(error, -ESTALE, "%s", replies->alone);
	}
	if (owner[0] == '\0') {
		vrms_error_set(doubt, 0, "its last host is unknown, so the newest files are used");
	} else if (vrms_replies_find(replies, owner)->host == NULL) {
		vrms_error_set(doubt, 0, "%s is down, and has sent its last change at %s", owner,
			       vrms_format_date(vrms_field_int(record, "time_us") / 1000000).text);
	}
	VRMS_EACH_REPLY (reply, replies) {
		if (reply->rc < 0 || vrms_field_true(reply->answer, "has_unsent")) {
			vrms_error_set(doubt, 0, "%s may have a newer one: %s", reply->host,
				       reply->failure ?: "it has files that were never sent");
		}
		failures += reply->rc < 0 && !reply->is_too_old;
		if (reply->rc < 0 &&
		    (strcasecmp(reply->host, owner) == 0 || failures > failures_max)) {
			return vrms_error_set(error, -ESTALE, "%s: %s", reply->host,
					      reply->failure);
		}
	}
	return 0;
}

/* Offers the record to the hosts, replaces it by the newest that any has, and offers that in turn.
 * It is stored here last, so that no write to this host's disk delays the other hosts' copies. */
static int exchange(json_t *record, enum vrms_gather_route route, int64_t timeout_ms,
		    struct vrms_error *doubt, struct vrms_error *error)
{
	json_auto_t *arguments = json_pack("{sO}", "record", record);
	const struct vrms_question question = {"firmware", arguments, timeout_ms, .route = route};
	bool has_changed = true;
	int rc = 0;

	for (int i = 0; i < ROUNDS_MAX && has_changed; i++) {
		struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

		rc = vrms_gather(&question, &replies, error);
		has_changed = false;
		VRMS_EACH_REPLY (reply, &replies) {
			has_changed |=
			    take_if_newer(record, json_object_get(reply->answer, "record"));
		}
		rc = rc < 0 ? -ESTALE : check_replies(record, &replies, doubt, error);
	}
	int stored = vrms_firmware_record_store(record, error);

	return stored < 0 ? stored : rc;
}

/* Makes an exchange that the next comparison may complete. */
static int offer(json_t *record, struct vrms_error *error)
{
	int rc = exchange(record, VRMS_VIA_VRMSD, ANSWER_MS, NULL, error);

	return rc == -ESTALE ? 0 : rc;
}

/* The agent also works in a cluster without vrmsd, which has no records. */
static bool lacks_vrmsd(const char *uuid)
{
	return !vrms_firmware_is_kept(uuid) &&
	       vrms_definitions_check_quorum(&(struct vrms_error){""}) == -ECONNREFUSED;
}

/* A guest's changes go only to the ring, so that no slow remote host delays the next one. */
int vrms_firmware_send(const struct vrms_firmware_files *files, json_t *sent,
		       struct vrms_error *error)
{
	json_auto_t *record = open_record(files);
	struct vrms_firmware_files running;
	bool runs_here = vrms_firmware_files_running(files->id.name, &running) &&
			 strcmp(running.id.uuid, files->id.uuid) == 0;

	if (runs_here && (!is_own(record) || !vrms_field_is(record, "nvram", running.nvram.text))) {
		become_owner(record, running.nvram.text);
	}
	int rc = refresh(record, runs_here, error);
	const struct vrms_format stamp = vrms_firmware_record_stamp(record);

	if (rc < 0 || vrms_field_is(sent, files->id.uuid, stamp.text) ||
	    lacks_vrmsd(files->id.uuid)) {
		return rc;
	}
	rc = exchange(record, runs_here ? VRMS_VIA_RING : VRMS_VIA_VRMSD, ANSWER_MS, NULL, error);
	if (rc == 0 && runs_here && !is_own(record)) {
		return vrms_error_set(error, -EAGAIN, "another host has claimed the state");
	}
	vrms_field_set_text(sent, files->id.uuid, rc == 0 ? stamp.text : "");
	return rc;
}

static bool has_tpm_part(const json_t *record)
{
	return vrms_field_inner(record, "parts", "tpm") != NULL ||
	       vrms_field_inner(record, "parts", "tpm1.2") != NULL;
}

/* A host that has no copy cannot tell a new VM from one whose copies are all out of reach.  So the
 * CIB has an epoch in which the VM has had a TPM's state.  A removal or --force begins a later one.
 */
static int refuse_blank_tpm(const json_t *record, const struct vrms_firmware_files *files,
			    struct vrms_error *error)
{
	if (!files->has_tpm || has_tpm_part(record)) {
		return 0;
	}
	int found = vrms_cibadmin_has(ANSWER_MS,
				      "/cib/configuration/crm_config/*/nvpair[@name='" TPM_PROPERTY
				      "'][@value>=%lld]",
				      files->id.uuid, vrms_field_int(record, "epoch"));

	if (found == 0 || found == -ENOTCONN) {
		return 0;
	}
	if (found < 0) {
		return vrms_error_set(error, -ESTALE,
				      "the CIB does not tell whether the VM's TPM is new");
	}
	return vrms_error_set(error, -ESTALE,
			      "no host that answers has the VM's TPM state (see \"vrms vm "
			      "firmware-state\")");
}

static bool lacks_part(const json_t *record, const struct vrms_firmware_files *files)
{
	const json_t *parts = json_object_get(record, "parts");

	if (files->has_tpm && !has_tpm_part(record)) {
		return true;
	}
	return files->nvram.text[0] != '\0' && !(vrms_field_has(parts, "nvram") &&
						 vrms_field_is(record, "nvram", files->nvram.text));
}

/* No other host starts a VM with a TPM while its owner is up and silent.  So the owner is still the
 * last host, unless it has booted since or the VM has migrated. */
static bool has_run_last_here(const json_t *record, const char *name)
{
	return is_own(record) &&
	       vrms_field_int(record, "time_us") > vrms_wall_us() - vrms_now_us() &&
	       !vrms_qemu_has_migrated(vrms_qemu_roots_system(), name);
}

/* A vrmsd may be restarting, or busy with the starts of many VMs.  The first attempt is hasty, so
 * that a host which hangs and is not needed delays a fail-over only a little.  Old variables harm a
 * guest less than an outage does, so only a TPM is a reason to refuse a start. */
static int find_newest(json_t *record, const struct vrms_firmware_files *files,
		       enum vrms_firmware_fetch purpose, struct vrms_error *doubt,
		       struct vrms_error *error)
{
	bool is_start = purpose == VRMS_FIRMWARE_START;
	bool can_do_without = is_start && !files->has_tpm && !lacks_part(record, files);
	const struct vrms_deadline deadline =
	    vrms_deadline_in(NULL, can_do_without ? BRIEF_RETRY_MS : RETRY_MS);
	int64_t timeout_ms = vrms_field_has(record, "owner") ? HASTY_MS : RETRY_MS;
	struct vrms_error why = {""};
	int rc;

	do {
		rc = exchange(record, VRMS_VIA_VRMSD, timeout_ms, doubt, &why);
		if (rc == -ESTALE && (purpose == VRMS_FIRMWARE_FORCE ||
				      (vrms_field_true(record, "forced") && is_own(record)))) {
			return vrms_error_set(doubt, 0,
					      "an administrator has allowed this copy: %s",
					      why.text);
		}
		timeout_ms = ANSWER_MS;
	} while (rc == -ESTALE && vrms_deadline_pause(&deadline, RETRY_PAUSE_MS));
	if (rc == -ESTALE && is_start &&
	    (!files->has_tpm || has_run_last_here(record, files->id.name))) {
		return vrms_error_set(doubt, 0, "%s", why.text);
	}
	if (rc < 0) {
		/* Pacemaker keeps only the first 128 bytes of an exit reason. */
		return vrms_error_set(error, rc,
				      "the TPM state or UEFI variables may be outdated (see \"vrms "
				      "vm firmware-state\"): %s",
				      why.text);
	}
	if (lacks_part(record, files)) {
		vrms_error_set(doubt, 0,
			       "no host that answers has all of it, which is right for a new VM");
	}
	return 0;
}

int vrms_firmware_fetch(const struct vrms_firmware_files *files, enum vrms_firmware_fetch purpose,
			struct vrms_error *doubt, struct vrms_error *error)
{
	json_auto_t *record = open_record(files);
	/* This host's files count even if its own vrmsd does not answer. */
	int rc = refresh(record, false, error);

	if (lacks_vrmsd(files->id.uuid)) {
		vrms_error_set(doubt, 0, "no vrmsd runs here, so only this host's files are known");
		rc = refuse_blank_tpm(record, files, error);
		if (rc == 0 || purpose != VRMS_FIRMWARE_FORCE) {
			return rc;
		}
		rc = 0; /* The administrator's choice needs a record. */
	}
	if (rc == 0) {
		rc = find_newest(record, files, purpose, doubt, error);
	}
	if (rc == 0 && purpose != VRMS_FIRMWARE_FORCE) {
		rc = refuse_blank_tpm(record, files, error);
	}
	VRMS_EACH_FIRMWARE_PART (part) {
		bool is_used = strcmp(*part, "nvram") == 0
				   ? vrms_field_is(record, "nvram", files->nvram.text)
				   : files->has_tpm;

		if (rc == 0 && is_used) {
			rc = vrms_firmware_record_install(record, *part, error);
		}
	}
	if (rc < 0 || purpose == VRMS_FIRMWARE_READ) {
		return rc;
	}
	become_owner(record, files->nvram.text);
	vrms_field_set_bool(record, "forced", purpose == VRMS_FIRMWARE_FORCE);
	/* The claim is sent again as soon as the guest runs. */
	rc = exchange(record, VRMS_VIA_RING, HASTY_MS, NULL, error);
	return rc == -ESTALE ? 0 : rc;
}

int vrms_firmware_fetch_to_read(const char *xml, struct vrms_error *error)
{
	struct vrms_firmware_files files;

	if (!vrms_firmware_files_read(xml, &files) || !vrms_firmware_is_kept(files.id.uuid) ||
	    vrms_qemu_has_pid_file(vrms_qemu_roots_system(), files.id.name)) {
		return 0;
	}
	return vrms_firmware_fetch(&files, VRMS_FIRMWARE_READ, NULL, error);
}

/* The first offer fetches the parts that are not replaced. */
static int replace_part(const struct vrms_firmware_files *files, const char *part,
			struct vrms_error *error)
{
	json_auto_t *record = open_record(files);
	int rc = offer(record, error);

	if (rc < 0) {
		return rc;
	}
	become_owner(record, strcmp(part, "nvram") == 0 ? files->nvram.text
							: vrms_field_text(record, "nvram"));
	rc = vrms_firmware_record_capture(record, part, 0, error);
	return rc < 0 ? rc : offer(record, error);
}

int vrms_firmware_restore(const struct vrms_firmware_files *files, const char *path,
			  const void *data, size_t bytes, struct vrms_error *error)
{
	VRMS_EACH_FIRMWARE_PART (part) {
		if (strcmp(path,
			   vrms_firmware_path(files->id.uuid, files->nvram.text, *part).text) ==
		    0) {
			int rc = vrms_firmware_write(path, data, bytes, error);

			return rc < 0 || !vrms_firmware_is_kept(files->id.uuid)
				   ? rc
				   : replace_part(files, *part, error);
		}
	}
	return vrms_file_write(path, data, bytes, 0600, error);
}

int vrms_firmware_import(const char *xml, struct vrms_error *error)
{
	struct vrms_firmware_files files;

	if (!vrms_firmware_files_read(xml, &files) || !vrms_firmware_is_kept(files.id.uuid)) {
		return 0;
	}
	VRMS_EACH_FIRMWARE_PART (part) {
		int rc = replace_part(&files, *part, error);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

int vrms_firmware_remove(const char *uuid, const char *nvram, struct vrms_error *error)
{
	json_auto_t *record = new_record(uuid, "", 0);
	int rc = offer(record, error);

	become_owner(record, nvram);
	json_object_clear(json_object_get(record, "parts"));
	vrms_field_set_bool(record, "removed", true);
	(void)!VRMS_CHILD_CHECK(ANSWER_MS, NULL, "crm_attribute", "--set-name", VRMS_FIRMWARE_SET,
				"--name", vrms_format(TPM_PROPERTY, uuid).text, "--delete");
	return rc < 0 ? rc : offer(record, error);
}

/* A change of the CIB could make Pacemaker restart a VM that migrates, so the next run may do it.
 */
static int note_tpm(const struct vrms_cib *cib, const char *uuid, struct vrms_error *error)
{
	const struct vrms_format name = vrms_format(TPM_PROPERTY, uuid);
	json_auto_t *record =
	    vrms_cib_property(cib, name.text) == NULL ? vrms_firmware_record_load(uuid) : NULL;

	if (!has_tpm_part(record) || vrms_cib_definition_disturbs_migration(cib)) {
		return 0;
	}
	return VRMS_CHILD_CHECK(ANSWER_MS, error, "crm_attribute", "--set-name", VRMS_FIRMWARE_SET,
				"--name", name.text, "--update",
				vrms_format("%lld", vrms_field_int(record, "epoch")).text);
}

int vrms_firmware_compare(const struct vrms_cib *cib, struct vrms_error *error)
{
	json_auto_t *arguments = json_pack("{so}", "stamps", list_stamps()),
		    *differing = json_object();
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	struct vrms_firmware_files files;
	struct vrms_error why;
	/* The remote hosts do not all ask each other when a site starts. */
	enum vrms_gather_route route = vrms_remote_is_this_host() ? VRMS_VIA_RING : VRMS_VIA_VRMSD;
	const struct vrms_question question = {"firmware", arguments, ANSWER_MS, .route = route};
	int rc = vrms_gather(&question, &replies, error);

	VRMS_EACH_REPLY (reply, &replies) {
		json_object_update(differing, json_object_get(reply->answer, "stamps"));
	}
	VRMS_EACH_MEMBER (uuid, stamp, differing) {
		/* Every real record is newer than one of the epoch -1. */
		json_auto_t *record = vrms_firmware_record_load(uuid) ?: new_record(uuid, "", -1);

		if (exchange(record, route, ANSWER_MS, NULL, &why) < 0) {
			rc = vrms_error_set(error, -EAGAIN, "%s: %s", uuid, why.text);
		}
	}
	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib); i++) {
		if (vrms_firmware_files_load(vrms_cib_definition_path(cib, i), &files) &&
		    ((!vrms_firmware_is_kept(files.id.uuid) &&
		      vrms_firmware_send(&files, NULL, &why) < 0) ||
		     note_tpm(cib, files.id.uuid, &why) < 0)) {
			rc = vrms_error_set(error, -EAGAIN, "%s: %s", files.id.name, why.text);
		}
	}
	return rc;
}

/* If the target cannot be asked, the type of the file system decides. */
int vrms_firmware_check_migration(const char *target, struct vrms_error *error)
{
	json_int_t number = vrms_entropy();
	const struct vrms_format path = vrms_format(PROBE_PATH, number);
	json_auto_t *arguments = json_pack("{sI}", "probe", number), *answer = NULL;
	const struct vrms_question question = {"firmware", arguments, ANSWER_MS, target};
	bool is_known = vrms_file_write_text(path.text, "", 0600, error) == 0 &&
			vrms_gather_one(&question, &answer, error) == 0;

	unlink(path.text);
	if (is_known ? vrms_field_true(answer, "shared") : !vrms_path_is_local(VRMS_SWTPM_FOLDER)) {
		return vrms_error_set(
		    error, -EXDEV,
		    VRMS_SWTPM_FOLDER
		    " is shared, so libvirt would delete the TPM's state: give each host its own");
	}
	return 0;
}
