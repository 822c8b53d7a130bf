/* The targets for backup/, except the files of a repository.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/socket.h>

#include "backup/files/guest.h"
#include "backup/files/unpack.h"
#include "backup/policy/policy.h"
#include "backup/policy/sharing.h"
#include "backup/remote/s3_sign.h"
#include "backup/remote/state.h"
#include "backup/site/plan.h"
#include "backup/vm/cluster_config.h"
#include "backup/vm/definition.h"
#include "backup/vm/sanitize.h"
#include "pacemaker/cib.h"

/* The target makes a struct vrms_guestfish that has no process. */
#include "backup/files/guestfish.c"

FUZZ(calendar)
{
	const int64_t now_s = 1800000000 + (int64_t)in->size * 1000003;
	struct vrms_calendar calendar;
	int64_t next_s, last_s;

	if (fuzz_ok(vrms_calendar_parse(in->text, &calendar, &fuzz_error)) &&
	    vrms_calendar_next(&calendar, now_s, &next_s)) {
		assert(next_s > now_s);
		assert(vrms_calendar_previous(&calendar, next_s, &last_s) && last_s == next_s);
		assert(!vrms_calendar_previous(&calendar, next_s - 1, &last_s) || last_s <= now_s);
	}
}

static int64_t utc(int64_t time_s)
{
	return 0;
}

/* The policy in backup.conf stays the same with the settings of another host, or with none. */
static void share_policy(const char *text, const char *own)
{
	char *merged VRMS_CLEANUP(vrms_freep) = vrms_sharing_merge(text, own);
	uint64_t before, after;

	assert(vrms_sharing_digest(text, &before, NULL) == 0);
	assert(vrms_sharing_digest(merged, &after, NULL) == 0 && after == before);
}

/* backup.conf and a file of credentials.  No retention lets the newest point go. */
FUZZ(backup_conf)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	struct vrms_retention_point points[] = {{1, 0}, {2, 86400}, {3, 40 * 86400}};
	struct vrms_s3_credentials credentials;
	struct vrms_policy_url url;

	share_policy(in->text, NULL);
	share_policy(in->text, "connect = a\nscratch = /b");
	share_policy("key_file =\n[vm a]", in->text);
	fuzz_ok(
	    vrms_s3_credentials_read(fuzz_text_file("s3", in->text), &credentials, &fuzz_error));
	if (!fuzz_ok(vrms_policies_parse(in->text, "conf", &policies, &fuzz_error))) {
		return;
	}
	for (size_t i = 0; i < policies->count; i++) {
		struct vrms_retention retention = vrms_policy_retention(policies->rows[i].keep);

		vrms_retention_apply(&retention, &(struct vrms_zone){utc}, points, 3);
		assert(points[2].reasons != 0);
		vrms_policy_excludes(&policies->rows[i], "vda");
	}
	for (size_t i = 0; i < policies->remote_count; i++) {
		assert(vrms_policy_url_parse(policies->remotes[i].url, &url, NULL) == 0);
	}
}

/* The plan of a recovery.  What is printed of a plan that was read must be readable again. */
FUZZ(plan)
{
	struct vrms_recovery_plan plan VRMS_CLEANUP(vrms_recovery_plan_done) = {0};
	struct vrms_recovery_plan again VRMS_CLEANUP(vrms_recovery_plan_done) = {0};

	if (!fuzz_ok(vrms_recovery_plan_parse(in->text, "plan", &plan, &fuzz_error))) {
		return;
	}
	char *printed VRMS_CLEANUP(vrms_freep) = vrms_recovery_plan_print(&plan);

	/* Two names that differ only in control characters are printed alike. */
	assert(vrms_recovery_plan_parse(printed, "plan", &again, NULL) < 0
		   ? strchr(printed, '?') != NULL
		   : again.count == plan.count);
}

/* What an S3 server sends: listings, locks, refusals and the states of copies. */
FUZZ(s3)
{
	struct vrms_s3_versions versions VRMS_CLEANUP(vrms_s3_versions_done) = {0};
	struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};
	struct vrms_s3_marker marker = {"", ""};
	const char *text = (const char *)in->data;

	/* A server that sends the same page again must not keep the client busy for ever. */
	if (vrms_s3_page_parse(text, in->size, &marker, &versions, NULL) > 0) {
		vrms_s3_versions_sort(&versions);
		assert(vrms_s3_page_parse(text, in->size, &marker, &versions, NULL) < 0);
	}
	vrms_s3_retention_parse(text, in->size);
	vrms_s3_reason_parse(text, in->size);
	vrms_s3_header_parse(text, in->size, "date:", (char[16]){0}, 16);
	if (vrms_s3_state_decode(text, in->size, &state, NULL) == 0) {
		for (size_t i = 0; i < state.count; i++) {
			assert(vrms_s3_state_find(&state, state.files[i].path) == &state.files[i]);
			vrms_s3_state_source(&state.files[i], (char[VRMS_S3_TEXT_BYTES]){0});
		}
	}
}

static char *list_in_bucket;

int __wrap_vrms_s3_get(struct vrms_s3 *s3, const char *key, const char *id, void *ret_data,
		       size_t size, uint64_t offset, struct vrms_error *error)
{
	memcpy(ret_data, list_in_bucket + offset, size);
	return 0;
}

static int check_listed(void *context, const struct vrms_s3_state_file *file)
{
	const struct vrms_s3_state_range *range = context;

	assert(strcmp(range->from, file->path) <= 0 && strcmp(file->path, range->to) <= 0);
	assert(file->id[0] != '\0');
	vrms_s3_state_source(file, (char[VRMS_S3_TEXT_BYTES]){0});
	return 0;
}

/* The list of a copy's files.  The parts are the two ends of a range of paths, and then the first
 * path and the text of each page.  The pages get their right digests, which no mutation finds. */
FUZZ(s3_list)
{
	enum { PAGES = 3 };
	struct vrms_s3_state state VRMS_CLEANUP(
	    vrms_s3_state_done) = {.list = {vrms_xstrdup("list-1"), vrms_xstrdup("1")},
				   .pages = vrms_xcalloc(PAGES, sizeof(*state.pages)),
				   .page_count = PAGES};
	struct vrms_s3_state_range range = {fuzz_part(in), .seen = check_listed, .context = &range};

	range.to = fuzz_part(in);
	for (struct vrms_s3_state_page *page = state.pages; page < state.pages + PAGES; page++) {
		page->first_path = vrms_xstrdup(fuzz_part(in));
		const char *text = fuzz_part(in);

		page->offset = state.list.bytes;
		page->bytes = strlen(text);
		state.list.bytes += page->bytes;
		assert(vrms_digest(text, page->bytes, page->digest, NULL) == 0);
		vrms_xappendf(&list_in_bucket, "%s", text);
	}
	bool has_range = fuzz_ok(vrms_s3_state_part(NULL, &state, &range, &fuzz_error));

	/* A damaged page must not pass for a loaded one at the second call. */
	assert(fuzz_ok(vrms_s3_state_part(NULL, &state, &range, &fuzz_error)) == has_range);
	if (fuzz_ok(vrms_s3_state_load(NULL, &state, &fuzz_error))) {
		assert(has_range && state.count > PAGES);
		for (size_t i = 0; i < state.count; i++) {
			assert(vrms_s3_state_find(&state, state.files[i].path) != NULL);
		}
	}
	free(VRMS_TAKE(list_in_bucket));
}

static void note(const char *text)
{
	assert(text[0] != '\0');
}

/* The domain's XML or the cluster's configuration in a restore point. */
FUZZ(saved_definition)
{
	static const char empty[] = "<cib><configuration/></cib>";
	static const struct vrms_sanitizer sanitizer = {.note = note};
	static const struct vrms_definition_disk disk = {"sda", "/srv/a", "qcow2"};
	const struct vrms_definition wanted = {"copy", .disks = &disk, .disk_count = 1,
					       .sanitizer = &sanitizer};
	const struct vrms_sanitize_domain domain = {in->text, NULL, (const char *[]){"sda", NULL}};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *texts[5] = {NULL};

	assert(vrms_cib_read(empty, strlen(empty), "cib", &cib, NULL) == 0);
	fuzz_ok(vrms_sanitize_definition(&sanitizer, &domain, &texts[0], &fuzz_error));
	fuzz_ok(vrms_definition_edit(in->text, &wanted, &texts[1], &fuzz_error));
	fuzz_ok(vrms_definition_amend(in->text, &wanted, &texts[2], &fuzz_error));
	fuzz_ok(vrms_definition_for_test(in->text, &wanted, "/srv/log", &texts[3], &fuzz_error));
	fuzz_ok(vrms_sanitize_cluster_config(&sanitizer, cib, in->text, &texts[4], &fuzz_error));
	for (size_t i = 0; i < VRMS_COUNT_OF(texts); i++) {
		free(texts[i]);
	}
}

/* A saved resource is merged into a CIB, which must remain one. */
FUZZ(saved_resource)
{
	const char *saved = fuzz_part(in), *before = fuzz_part(in);
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	char *renamed VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(saved);

	vrms_cluster_config_follow_rename(&renamed, "a", "z", in->size % 2 ? "y" : NULL);
	if (fuzz_ok(
		vrms_cluster_config_merge(before, saved, &after, &(bool){false}, &fuzz_error)) &&
	    after != NULL) {
		assert(vrms_cib_read(after, strlen(after), "cib", &cib, NULL) == 0);
	}
}

static struct vrms_unpack *unpack_to_tar(const char **ret_path)
{
	struct vrms_unpack *unpack;

	*ret_path = fuzz_text_file("tar", "");
	assert(unlink(*ret_path) == 0 && vrms_unpack_to_tar(*ret_path, note, &unpack, NULL) == 0);
	return unpack;
}

/* The answers of guestfish, each of which arrives in two pieces that divide its mark. */
FUZZ(guestfish)
{
	static const atomic_bool stop;
	static struct vrms_guestfish fish = {&stop, .messages_fd = -1,
					     .mark = "0123456789abcdef0123456789abcdef\n"};
	const char *path;
	struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) = unpack_to_tar(&path);
	int pair[2];

	assert(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, pair) == 0);
	for (char *answer; (answer = strsep(&in->text, "\f")) != NULL;) {
		dprintf(pair[1], "%s%.9s", answer, fish.mark);
		dprintf(pair[1], "%s", fish.mark + 9);
	}
	close(pair[1]);
	fish.commands = fuzz_nowhere;
	fish.answers_fd = pair[0];
	fish.given = fish.filled = fish.is_answering = false;
	fuzz_ok(vrms_guest_print_filesystems(&fish, fuzz_nowhere, &fuzz_error));
	/* No mount fails without guestfish's messages, so one has failed beforehand. */
	json_auto_t *unmounted = json_pack("{ss}", "/a/b", "damaged");

	fuzz_ok(vrms_guest_mount(&fish, NULL, unmounted, &fuzz_error));
	fuzz_ok(vrms_guest_print_path(&fish, "/a", fuzz_nowhere, &fuzz_error));
	fuzz_ok(vrms_guest_copy(&fish, "/a", unmounted, unpack, &fuzz_error));
	close(pair[0]);
}

/* guestfish has ended when its answers have. */
int __wrap_vrms_fork_wait(pid_t pid, int64_t timeout_ms)
{
	return 1;
}

static ssize_t read_rest(void *context, const void **ret_data, struct vrms_error *error)
{
	struct fuzz_input *in = context;
	size_t size = MIN(in->size, 700);

	*ret_data = in->data;
	in->data += size;
	in->size -= size;
	return size;
}

static bool is_below(const char *name)
{
	char *framed VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("/%s/", name);

	return name[0] != '/' && strstr(framed, "/../") == NULL;
}

/* A tar archive of a guest's directory.  No entry of the result leads out or gives rights. */
FUZZ(unpack)
{
	const char *path;
	struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) = unpack_to_tar(&path);
	const struct vrms_unpack_source source = {read_rest, in};
	struct vrms_unpack_totals totals;

	if (!fuzz_ok(vrms_unpack_add_archive(unpack, "/a", &source, &fuzz_error)) ||
	    !fuzz_ok(vrms_unpack_finish(unpack, &totals, &fuzz_error))) {
		return;
	}
	struct archive *tar = archive_read_new();

	archive_read_support_format_tar(tar);
	assert(archive_read_open_filename(tar, path, 4096) == ARCHIVE_OK);
	for (struct archive_entry *entry; archive_read_next_header(tar, &entry) == ARCHIVE_OK;) {
		mode_t mode = archive_entry_mode(entry);

		assert(is_below(archive_entry_pathname(entry)));
		assert(is_below(archive_entry_hardlink(entry) ?: ""));
		assert(!S_ISCHR(mode) && !S_ISBLK(mode));
		assert(!S_ISREG(mode) || (mode & (S_ISUID | S_ISGID)) == 0);
	}
	archive_read_free(tar);
}
