/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/policy_hosts.h"

#include <errno.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "backup/policy/policy.h"
#include "backup/policy/sharing.h"
#include "cluster/cache.h"
#include "cluster/definitions.h"
#include "common/alloc.h"
#include "common/field.h"
#include "common/file.h"
#include "common/printable.h"
#include "common/text.h"
#include "common/utf8.h"

#define CONF  VRMS_CONFDIR "/backup.conf"
#define TAKEN VRMS_STATEDIR "/backup-policy.json"
#define NOTE  "/run/vrms/backup-policy-differs"

enum { ASK_MS = 10000, TEXT_BYTES_MAX = 1 << 20, SHARED_BYTES_MAX = 256 << 10, HOSTS_SHOWN = 6 };

static struct vrms_sharing_version read_version(const json_t *record)
{
	return (struct vrms_sharing_version){vrms_field_amount(record, "number"),
					     (uint64_t)vrms_field_int(record, "taken")};
}

static json_t *pack_version(struct vrms_sharing_version version)
{
	return json_pack("{s:i, s:I, s:I}", "version", 1, "number", (json_int_t)version.number,
			 "taken", (json_int_t)version.digest);
}

/* ---- this host */

struct own {
	char *text;
	struct stat status;
	struct vrms_sharing_copy copy;
	bool is_invalid;
};

static void own_done(struct own *own)
{
	free(own->text);
}

static bool is_valid(const char *text)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;

	return vrms_utf8_is(text) && strlen(text) <= SHARED_BYTES_MAX &&
	       vrms_policies_parse(text, CONF, &policies, NULL) == 0;
}

static int read_own(struct own *own, struct vrms_error *error)
{
	json_auto_t *taken = json_load_file(TAKEN, 0, NULL);
	int rc = stat(CONF, &own->status) < 0
		     ? vrms_error_errno(error, -errno, CONF)
		     : vrms_text_read(CONF, TEXT_BYTES_MAX, &own->text, NULL, error);

	if (rc < 0) {
		return rc;
	}
	own->copy.taken = read_version(taken);
	own->is_invalid = !is_valid(own->text);
	return vrms_sharing_digest(own->text, &own->copy.digest, error);
}

/* A command in the policy may have a password, so whoever cannot read the edited file cannot read
 * this one either.  The old file may have comments that exist nowhere else. */
static int replace_file(const struct own *own, const json_t *take, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_sharing_merge(vrms_field_text(take, "text"), own->text));
	char *path VRMS_CLEANUP(vrms_freep) = realpath(CONF, NULL);
	mode_t mode = own->status.st_mode & ((mode_t)vrms_field_amount(take, "mode") | 0600) & 0777;
	uint64_t digest = 0;

	if (!is_valid(text) || vrms_sharing_digest(text, &digest, NULL) < 0 ||
	    digest != read_version(take).digest) {
		return vrms_error_set(error, -EINVAL, "this release cannot use the new policy");
	}
	int rc = vrms_file_write_text(CONF ".old", own->text, 0600, error);

	if (rc == 0) {
		rc = vrms_file_write_text(path ?: CONF, text, mode, error);
	}
	if (rc == 0) {
		syslog(LOG_DAEMON | LOG_NOTICE, CONF " has got the policy that %s had",
		       vrms_printable(vrms_field_text(take, "host")).text);
	}
	if (rc == 0 && chown(CONF, own->status.st_uid, own->status.st_gid) < 0) {
		return vrms_error_errno(error, -errno, CONF);
	}
	return rc;
}

/* If the file of the editing host has been edited again since, that edit is based on the new
 * version and stays.  After a crash between the two writes, the file has the newest policy, which
 * is no edit. */
static int take_version(struct own *own, const json_t *take, bool is_source,
			struct vrms_error *error)
{
	const struct vrms_sharing_version version = read_version(take);
	json_auto_t *record = pack_version(version);
	bool keeps_file = is_source || own->copy.digest == version.digest;

	if (vrms_sharing_compare(version, own->copy.taken) <= 0 ||
	    (!keeps_file && own->copy.digest != own->copy.taken.digest)) {
		return 0;
	}
	int rc = keeps_file ? 0 : replace_file(own, take, error);
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(json_dumps(record, JSON_COMPACT));

	if (rc == 0) {
		own->copy.digest = keeps_file ? own->copy.digest : version.digest;
		rc = vrms_file_mkdir_all(VRMS_STATEDIR, 0755, error);
	}
	if (rc == 0) {
		own->copy.taken = version;
		rc = vrms_file_write_text(TAKEN, text, 0600, error);
	}
	return rc;
}

struct vrms_format vrms_policy_hosts_note(void)
{
	json_auto_t *record = json_load_file(NOTE, 0, NULL);

	return vrms_format("%s", vrms_field_text(record, "note"));
}

void vrms_policy_hosts_forget(void)
{
	(void)unlink(TAKEN);
}

int vrms_policy_hosts_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	struct own own VRMS_CLEANUP(own_done) = {0};
	int rc = read_own(&own, error);

	/* A host that has left must not bring its version to another cluster. */
	if (rc == -ENOENT) {
		vrms_policy_hosts_forget();
		*ret_answer = json_object();
		return 0;
	}
	if (rc == 0 && vrms_field_has(arguments, "take")) {
		rc = take_version(&own, json_object_get(arguments, "take"),
				  vrms_field_is(arguments, "from", vrms_own_name(NULL)), error);
	}
	if (rc == 0 && vrms_field_has(arguments, "note")) {
		json_auto_t *record =
		    json_pack("{s:s}", "note", vrms_field_text(arguments, "note"));

		rc = vrms_cache_save(NOTE, record, error);
	}
	if (rc < 0) {
		return rc;
	}
	*ret_answer = pack_version(own.copy.taken);
	vrms_field_set_int(*ret_answer, "digest", (json_int_t)own.copy.digest);
	vrms_field_set_bool(*ret_answer, "is_invalid", own.is_invalid);
	vrms_field_set_text(*ret_answer, "note", vrms_policy_hosts_note().text);
	if (vrms_field_true(arguments, "wants_text") && !own.is_invalid) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    VRMS_ALLOCATED(vrms_sharing_merge(own.text, NULL));

		vrms_field_set_text(*ret_answer, "text", text);
		vrms_field_set_int(*ret_answer, "mode", own.status.st_mode & 0777);
		vrms_field_set_text(*ret_answer, "host", vrms_own_name(NULL));
	}
	return 0;
}

/* ---- all hosts */

/* Releases the arguments. */
static int ask_all(json_t *arguments, struct vrms_replies *replies, struct vrms_error *error)
{
	json_auto_t *owned = arguments;

	vrms_replies_done(replies);
	return vrms_gather(&(struct vrms_question){"backup-policy", owned, ASK_MS}, replies, error);
}

static bool takes_part(const struct vrms_reply *reply)
{
	return vrms_field_has(reply->answer, "digest");
}

/* Sends the version that the rule chooses to the hosts, unless all have it.  Their new answers then
 * replace the replies.  A file with an error keeps the others from changing. */
static int pass_on(struct vrms_replies *replies, struct vrms_error *error)
{
	struct vrms_sharing_copy *copies VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(replies->count + 1, sizeof(*copies));
	const char **hosts VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(replies->count + 1, sizeof(*hosts));
	struct vrms_sharing_version version = {0};
	size_t count = 0, current_count = 0;

	VRMS_EACH_REPLY (reply, replies) {
		if (takes_part(reply)) {
			hosts[count] = reply->host;
			copies[count++] =
			    (struct vrms_sharing_copy){read_version(reply->answer),
						       (uint64_t)vrms_field_int(reply->answer,
										"digest")};
		}
	}
	int source = vrms_sharing_choose(copies, count, &version);

	for (size_t i = 0; i < count; i++) {
		current_count += vrms_sharing_compare(copies[i].taken, version) == 0;
	}
	if (source < 0 || current_count == count) {
		return 0;
	}
	json_auto_t *wish = json_pack("{s:b}", "wants_text", true), *file = NULL;
	int rc =
	    vrms_gather_one(&(struct vrms_question){"backup-policy", wish, ASK_MS, hosts[source]},
			    &file, error);

	if (rc < 0 || !vrms_field_has(file, "text") ||
	    (uint64_t)vrms_field_int(file, "digest") != version.digest) {
		return rc;
	}
	json_object_update_new(file, pack_version(version));
	return ask_all(json_pack("{s:O, s:s}", "take", file, "from", vrms_field_text(file, "host")),
		       replies, error);
}

static int check_agreement(const struct vrms_replies *replies, struct vrms_error *error)
{
	json_auto_t *same = json_array(), *others = json_array();
	const json_t *first = NULL;

	VRMS_EACH_REPLY (reply, replies) {
		if (reply->failure != NULL) {
			return vrms_error_set(error, -EREMOTEIO,
					      "the backup policy of %s is not known: %s",
					      reply->host,
					      reply->is_too_old ? VRMS_GATHER_TOO_OLD
								: reply->failure);
		}
		if (takes_part(reply)) {
			first = first ?: json_object_get(reply->answer, "digest");
			vrms_field_append(json_equal(first,
						     json_object_get(reply->answer, "digest"))
					      ? same
					      : others,
					  reply->host);
		}
	}
	if (json_array_size(others) == 0) {
		return 0;
	}
	VRMS_EACH_REPLY (reply, replies) {
		if (vrms_field_true(reply->answer, "is_invalid")) {
			return vrms_error_set(
			    error, -EINVAL,
			    CONF " on %s has an error, is not in UTF-8, or exceeds 256 KiB",
			    reply->host);
		}
	}
	return vrms_error_set(error, -EEXIST,
			      "the policy in " CONF
			      " on %s differs from that on %s: make the files agree",
			      vrms_format_list(same, HOSTS_SHOWN).text,
			      vrms_format_list(others, HOSTS_SHOWN).text);
}

static void tell_hosts(struct vrms_replies *replies, const char *note)
{
	VRMS_EACH_REPLY (reply, replies) {
		if (takes_part(reply) && !vrms_field_is(reply->answer, "note", note)) {
			(void)!ask_all(json_pack("{s:s}", "note", note), replies, NULL);
			return;
		}
	}
}

int vrms_policy_hosts_share(bool may_change, uint64_t *ret_digest, struct vrms_error *error)
{
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	struct own own VRMS_CLEANUP(own_done) = {0};
	struct vrms_error why = {0};
	int rc = vrms_definitions_check_quorum(&why);

	if (rc < 0 && rc != -ENOTCONN && read_own(&own, NULL) == 0 && own.copy.taken.number == 0 &&
	    vrms_policy_hosts_note().text[0] == '\0') {
		*ret_digest = own.copy.digest;
		return 0;
	}
	if (rc == 0) {
		rc = ask_all(json_object(), &replies, &why);
	}
	if (rc == 0 && may_change) {
		rc = pass_on(&replies, &why);
	}
	if (rc < 0) {
		return vrms_error_set(error, rc,
				      "the hosts' backup policies cannot be compared: %s",
				      why.text);
	}
	*ret_digest = (uint64_t)vrms_field_int(vrms_replies_find(&replies, NULL)->answer, "digest");
	rc = check_agreement(&replies, &why);
	if (may_change && rc != -EREMOTEIO) {
		tell_hosts(&replies, rc < 0 ? vrms_format("%s", why.text).text : "");
	}
	return rc < 0 ? vrms_error_set(error, rc, "%s", why.text) : 0;
}
