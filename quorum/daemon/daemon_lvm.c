/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/daemon_lvm.h"

#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "common/child.h"
#include "common/field.h"
#include "common/file.h"
#include "common/log.h"
#include "lvm/call.h"
#include "lvm/group.h"
#include "quorum/api/verdict_socket.h"

enum { SOON_MS = 3000, EVERY_MS = 300000 };

static int32_t on_note(int32_t fd, int32_t revents, void *daemon)
{
	json_auto_t *note = NULL;

	(void)revents;
	if (vrms_verdict_socket_receive(fd, &note) == 0) {
		vrms_daemon_record(daemon, "storage",
				   json_pack("{ss ss}", "state", vrms_field_text(note, "state"),
					     "text", vrms_field_text(note, "text")));
	}
	return 0;
}

static void listen_for_notes(struct vrms_daemon *daemon)
{
	struct vrms_error error = {"the event loop refused another file descriptor"};
	int fd = -1;

	if (vrms_verdict_socket_listen(VRMS_LVM_NOTES_PATH, &fd, &error) < 0 ||
	    qb_loop_poll_add(daemon->loop, QB_LOOP_MED, fd, POLLIN, daemon, on_note) < 0) {
		vrms_log(LOG_WARNING, "calls of lvm are not recorded: %s", error.text);
		vrms_closep(&fd);
	}
}

/* Each host looks once for mappings from before; after that the first one works for all. */
static void tidy(struct vrms_daemon_lvm *chores, const struct vrms_daemon *daemon)
{
	static const char program[] = VRMS_BINDIR "/vrms";
	const char *const argv[] = {program, "storage", "tidy",
				    chores->has_tidied ? NULL : "--mappings", NULL};
	bool is_wanted =
	    (!chores->has_tidied || vrms_daemon_is_first_of_group(daemon)) && vrms_vg_is_any();
	int rc = is_wanted
		     ? vrms_child_start(&(struct vrms_child_spec){.argv = argv}, &chores->child)
		     : 0;

	chores->has_tidied = true;
	if (rc < 0) {
		vrms_log(LOG_WARNING, "%s: %s", program, strerror(-rc));
	}
}

void vrms_daemon_lvm_tick(struct vrms_daemon_lvm *chores, struct vrms_daemon *daemon)
{
	int64_t now_ms = vrms_now_ms();
	int status = 0;

	if (!chores->has_begun) {
		chores->has_begun = true;
		listen_for_notes(daemon);
	}
	if (chores->child > 0 && waitpid(chores->child, &status, WNOHANG) != 0) {
		chores->child = 0;
		chores->pause_ms =
		    status == 0 ? SOON_MS : MIN(2 * MAX(chores->pause_ms, SOON_MS), EVERY_MS);
		chores->due_ms = status == 0 ? chores->due_ms : now_ms + chores->pause_ms;
	}
	if (daemon->cluster == NULL || daemon->is_leaving ||
	    daemon->group_count < vrms_corosync_conf(daemon->cluster)->host_count) {
		chores->due_ms = now_ms + SOON_MS;
		chores->pause_ms = SOON_MS;
	} else if (chores->child == 0 && now_ms >= chores->due_ms) {
		chores->due_ms = now_ms + EVERY_MS;
		tidy(chores, daemon);
	}
}
