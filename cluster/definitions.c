/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/definitions.h"

#include <errno.h>
#include <string.h>

#include "common/field.h"
#include "common/host.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_definition.h"
#include "quorum/api/ipc.h"

enum { ANSWER_MS = 20000, RECORD_TRIES = 60, RECORD_PAUSE_MS = 100 };

/* Only the ring gets changes in one order, so it alone decides on them.  A remote host compares its
 * copies only with the ring, or all remote hosts would ask each other when a site starts. */
static bool is_for_ring(const json_t *arguments)
{
	return vrms_field_true(arguments, "change") ||
	       (vrms_field_has(arguments, "sums") && vrms_remote_is_this_host());
}

static int ask(const json_t *arguments, const char *host, struct vrms_replies *replies,
	       struct vrms_error *error)
{
	bool is_ordered = host == NULL && is_for_ring(arguments);
	const struct vrms_question question = {"definitions", arguments, ANSWER_MS, host,
					       .route =
						   is_ordered ? VRMS_VIA_RING : VRMS_VIA_VRMSD};
	int rc = vrms_gather(&question, replies, error);

	/* After the loss of a host, a ring with a long token delivers nothing for longer than
	 * ANSWER_MS, not even to this host.  A request that arrives twice does no harm. */
	if (rc == 0 && vrms_replies_find(replies, NULL)->is_late) {
		vrms_replies_done(replies);
		rc = vrms_gather(&question, replies, error);
	}
	if (replies->alone != NULL) {
		rc = vrms_error_set(error, -ECONNREFUSED, "%s", replies->alone);
		vrms_replies_done(replies);
	}
	return rc;
}

/* The ring keeps the version that it has.  A host that misses this gets the version at the next
 * comparison, and until then the CIB keeps it from starting the VM. */
static void pass_on(const json_t *change)
{
	json_auto_t *hosts = vrms_remote_hosts();
	struct vrms_replies answers VRMS_CLEANUP(vrms_replies_done) = {0};

	if (hosts != NULL) {
		vrms_gather(&(struct vrms_question){"definitions", change, ANSWER_MS}, &answers,
			    NULL);
	}
}

const struct vrms_sync *vrms_definitions_peers(void)
{
	static struct vrms_sync sync = {.folder = VRMS_DEFINITIONS_FOLDER,
					.ask = ask,
					.pass_on = pass_on};

	sync.host = vrms_host_name();
	return &sync;
}

int vrms_definitions_check_quorum(struct vrms_error *error)
{
	json_auto_t *status = NULL;
	int rc = vrms_ipc_ask(json_pack("{s:s}", "command", "status"), &status, error);

	if (rc == 0 && !vrms_field_true(status, "quorate")) {
		return vrms_error_set(error, -ENOTCONN,
				      "this partition has no quorum: nothing is changed");
	}
	return rc;
}

struct vrms_definition_name vrms_definitions_name(const char *path)
{
	static const char folder[] = VRMS_DEFINITIONS_FOLDER "/";
	struct vrms_definition_name name = {""};

	if (path == NULL || strncmp(path, folder, strlen(folder)) != 0) {
		return name;
	}
	const char *file = path + strlen(folder), *ending = strrchr(file, '.');

	if (strchr(file, '/') == NULL && ending != NULL && strcmp(ending, ".xml") == 0) {
		snprintf(name.text, sizeof(name.text), "%.*s", (int)(ending - file), file);
	}
	return name;
}

struct vrms_stamp vrms_definitions_recorded(const struct vrms_cib *cib, const char *name)
{
	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib); i++) {
		if (strcmp(vrms_definitions_name(vrms_cib_definition_path(cib, i)).text, name) ==
		    0) {
			return vrms_stamp_parse(vrms_cib_definition_version(cib, i));
		}
	}
	return vrms_stamp_parse(NULL);
}

int vrms_definitions_settle(const struct vrms_cib *cib, struct vrms_shared_definition *definition,
			    struct vrms_error *error)
{
	int rc = vrms_shared_definition_check(definition->name, NULL, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_definitions_check_quorum(error);
	definition->recorded = vrms_definitions_recorded(cib, definition->name);
	definition->is_cib_unknown = cib == NULL;
	if (rc < 0) {
		return rc;
	}
	return vrms_shared_definition_settle(vrms_definitions_peers(), definition, error);
}

int vrms_definitions_send(struct vrms_shared_definition *definition, const char *xml,
			  struct vrms_error *error)
{
	return vrms_shared_definition_send(vrms_definitions_peers(), definition, xml, error);
}

int vrms_definitions_find_edits(json_t *names, struct vrms_error *error)
{
	int rc = vrms_definitions_check_quorum(error);

	return rc < 0 ? rc : vrms_sync_find_edits(vrms_definitions_peers(), names, error);
}

/* ---- the versions in the CIB */

/* Returns the version that has to be recorded for the resource, or NULL. */
static const char *version_to_record(const struct vrms_cib *cib, int resource, const json_t *stamps)
{
	const char *version =
	    vrms_field_text(stamps,
			    vrms_definitions_name(vrms_cib_definition_path(cib, resource)).text);
	const char *recorded = vrms_cib_definition_version(cib, resource);

	if (vrms_stamp_compare(vrms_stamp_parse(version), vrms_stamp_parse(recorded)) > 0) {
		return version;
	}
	return recorded != NULL && vrms_cib_definition_lags_template(cib, resource) ? recorded
										    : NULL;
}

struct versions {
	const json_t *stamps;
	bool can_wait;
};

static int write_versions(void *context, const char *before, char **ret_after,
			  struct vrms_error *error)
{
	const struct versions *versions = context;
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_read(before, strlen(before), "CIB", &cib, error);

	if (rc < 0 || (versions->can_wait && vrms_cib_definition_disturbs_migration(cib))) {
		return rc;
	}
	rc = vrms_cib_edit_open(&edit, before, error);
	if (rc < 0) {
		return rc;
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const char *version = version_to_record(cib, i, versions->stamps);

		if (version != NULL) {
			vrms_cib_definition_record(&edit, vrms_cib_resource(cib, i)->id,
						   vrms_cib_definition_path(cib, i), version);
		}
	}
	return vrms_cib_edit_text(&edit, ret_after, error);
}

int vrms_definitions_record(const struct vrms_cib *cib, const json_t *stamps, bool can_wait,
			    struct vrms_error *error)
{
	const struct vrms_cib_commit commit = {write_versions, &(struct versions){stamps, can_wait},
					       .tries = RECORD_TRIES, .pause_ms = RECORD_PAUSE_MS};

	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib); i++) {
		if (version_to_record(cib, i, stamps) != NULL) {
			return vrms_cib_commit(&commit, error);
		}
	}
	return 0;
}

int vrms_answer_definitions(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	return vrms_sync_answer(vrms_definitions_peers(), arguments, ret_answer, error);
}
