/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/command_rows.h"

#include <stdio.h>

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

void vrms_lab_complain(const char *text)
{
	fprintf(stderr, "vrms-lab: %s\n", text);
}
