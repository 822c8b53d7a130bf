/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/fence_events.h"

#include <crm/common/xml.h>
#include <crm/crm.h>
#include <crm/stonith-ng.h>
#include <glib.h>
#include <malloc.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/fork.h"
#include "common/log.h"
#include "quorum/watch/pacemaker_versions.h"
#include "quorum/api/vm_socket.h"

enum { RETRY_MS = 1000, HISTORY_S = 2 };

/* Pacemaker's notifications of fences carry no context, so there can be one only. */
static int line_fd = -1;
static guint history_source; /* 0: no query of the history is due */

static gboolean on_connect_time(void *context);

static const char *or_nobody(const char *name)
{
	static const char no_program[] = "(null)."; /* see VRMS_REMOTE_FACTS_TAG */

	if (name == NULL) {
		return "somebody";
	}
	return g_str_has_prefix(name, no_program) ? name + strlen(no_program) : name;
}

static void on_fence(stonith_t *fencer, stonith_event_t *event)
{
	struct vrms_vm_message word = {.kind = VRMS_VM_MESSAGE_FENCED,
				       .yes = event->result == pcmk_ok};

	(void)fencer;
	word.is_unfencing = g_strcmp0(event->action, "on") == 0;
	snprintf(word.domain, sizeof(word.domain), "%s", or_nobody(event->target));
	snprintf(word.text, sizeof(word.text), "%.12s by %.40s, asked for by %.30s on %.40s",
		 event->action != NULL ? event->action : "fenced", or_nobody(event->executioner),
		 or_nobody(event->client_origin), or_nobody(event->origin));
	/* Fails only when vrmsd is gone, and then this process ends. */
	(void)vrms_vm_socket_send(line_fd, &word);
}

static gboolean on_history_time(void *context)
{
	struct vrms_vm_message word = {.kind = VRMS_VM_MESSAGE_FENCE_PENDING};
	stonith_t *fencer = context;
	stonith_history_t *history = NULL;

	history_source = 0;
	(void)fencer->cmds->history(fencer, st_opt_sync_call, NULL, &history, HISTORY_S);
	(void)vrms_vm_socket_send(line_fd, &word);
	for (const stonith_history_t *at = history; at != NULL; at = at->next) {
		if (at->state != st_done && at->state != st_failed && at->target != NULL &&
		    !vrms_remote_facts_is_own_client(at->client)) {
			snprintf(word.domain, sizeof(word.domain), "%s", at->target);
			(void)vrms_vm_socket_send(line_fd, &word);
		}
	}
	if (word.domain[0] != '\0') { /* A new vrmsd may not know that host yet. */
		history_source = g_timeout_add(RETRY_MS, on_history_time, fencer);
	}
	stonith_history_free(history);
	/* The answer takes 4 KiB for each of up to 500 past fences, and free() keeps those pages.
	 */
	(void)malloc_trim(0);
	return G_SOURCE_REMOVE;
}

/* The fencer sends this when a request begins or ends, and does not say which one. */
static void on_history(stonith_t *fencer, stonith_event_t *event)
{
	(void)event;
	g_clear_handle_id(&history_source, g_source_remove);
	history_source = g_idle_add(on_history_time, fencer);
}

/* In the callback of a library that is still using it: taken apart at the next attempt. */
static void on_lost(stonith_t *fencer, stonith_event_t *event)
{
	(void)event;
	g_clear_handle_id(&history_source, g_source_remove);
	g_timeout_add(RETRY_MS, on_connect_time, fencer);
}

static bool connect_to(stonith_t *fencer)
{
	return fencer->cmds->connect(fencer, "vrmsd", NULL) == pcmk_ok &&
	       fencer->cmds->register_notification(fencer, VRMS_FENCER_NOTIFY_DISCONNECT,
						   on_lost) == pcmk_ok &&
	       fencer->cmds->register_notification(fencer, VRMS_FENCER_NOTIFY_HISTORY,
						   on_history) == pcmk_ok &&
	       fencer->cmds->register_notification(fencer, VRMS_FENCER_NOTIFY_FENCE, on_fence) ==
		   pcmk_ok;
}

/* context: the last connection, which has ended; NULL: there was none. */
static gboolean on_connect_time(void *context)
{
	if (context != NULL) {
		stonith_api_delete(context);
	}
	stonith_t *fencer = stonith_api_new();

	if (fencer != NULL && !connect_to(fencer)) {
		stonith_api_delete(fencer);
		fencer = NULL;
	}
	if (fencer == NULL) {
		g_timeout_add(RETRY_MS, on_connect_time, NULL);
	} else {
		on_history(fencer, NULL);
	}
	return G_SOURCE_REMOVE;
}

static void on_child_end(GPid pid, gint status, gpointer context)
{
	(void)pid;
	(void)status;
	(void)context;
	vrms_log(LOG_ERR, "fence-watch has ended");
	_exit(EXIT_FAILURE);
}

int vrms_fencer_start(int fd, struct vrms_error *error)
{
	/* With autogroups, a nice value counts only within a session (sched(7)). */
	pid_t pid = vrms_fork(VRMS_FORK_DIE_WITH_PARENT | VRMS_FORK_NEW_SESSION, NULL, error);

	if (pid < 0) {
		return pid;
	}
	if (pid > 0) {
		g_child_watch_add(pid, on_child_end, NULL);
		return 0;
	}
	(void)prctl(PR_SET_NAME, "fence-watch");
	(void)setpriority(PRIO_PROCESS, 0, PRIO_MIN);
	crm_xml_init();
	line_fd = fd;
	g_idle_add(on_connect_time, NULL);
	for (;;) {
		g_main_context_iteration(NULL, TRUE);
	}
}
