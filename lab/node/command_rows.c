/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/command_rows.h"

#include <stdio.h>

#include "lab/node/requirements.h"

static volatile sig_atomic_t interrupted;

static void note_signal(int number)
{
	interrupted = number;
}

void vrms_lab_watch_signals(void)
{
	struct sigaction action = {.sa_handler = note_signal};

	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	sigaction(SIGHUP, &action, NULL);
	signal(SIGPIPE, SIG_IGN);
}

const struct vrms_lab_context *vrms_lab_context_of(const struct vrms_call *call)
{
	while (call->above != NULL) {
		call = call->above;
	}
	struct vrms_lab_context *context = call->settings;

	context->interrupted = &interrupted;
	return context;
}

int vrms_lab_open_as_root(const struct vrms_call *call, struct vrms_lab **ret_lab,
			  struct vrms_error *error)
{
	int rc = vrms_lab_requirements_root(error);

	return rc < 0 ? rc : vrms_lab_open(&vrms_lab_context_of(call)->place, ret_lab, error);
}

int vrms_lab_open_node(const struct vrms_call *call, struct vrms_lab **ret_lab, int *ret_index,
		       struct vrms_error *error)
{
	int rc = vrms_lab_open_as_root(call, ret_lab, error);

	return rc < 0 ? rc : vrms_lab_node_index(*ret_lab, call->argv[0], ret_index, error);
}

void vrms_lab_complain(const char *text)
{
	fprintf(stderr, "vrms-lab: %s\n", text);
}
