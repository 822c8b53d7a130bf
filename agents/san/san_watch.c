/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_watch.h"

#include <errno.h>
#include <stdio.h>

#include "san/shut_out.h"

enum { LOOK_MS = 150, LOGIN_MS = 500 };

static bool tell(const struct vrms_san *san, enum vrms_shut_out_word word)
{
	static const char *const words[] = {
	    [VRMS_SHUT_OUT_UNKNOWN] = "unknown",
	    [VRMS_SHUT_OUT_IN] = "in",
	    [VRMS_SHUT_OUT_MAYBE] = "maybe",
	    [VRMS_SHUT_OUT_OUT] = "out",
	};

	fputs(words[word], stdout);
	for (size_t i = 0; i < san->luns.count; i++) {
		const struct vrms_san_lun *lun = &san->luns.luns[i];

		printf(" %s %s", vrms_san_lun_unit(lun), lun->id != NULL ? lun->id : "");
	}
	return putchar('\n') != EOF && fflush(stdout) == 0;
}

int vrms_san_watch(const struct vrms_san *san, struct vrms_error *error)
{
	const struct vrms_san_lun *lun = &san->luns.luns[vrms_san_luns_decider(&san->luns)];
	struct vrms_shut_out watch = {.key = san->node->key, .witness_key = san->node->witness_key};
	struct vrms_san_access access = san->access;
	enum vrms_shut_out_word told = VRMS_SHUT_OUT_UNKNOWN;

	access.deadline_ms = 0;
	for (unsigned path = 0;; path = (path + 1) % lun->path_count) {
		struct vrms_san_session *session VRMS_CLEANUP(vrms_san_session_closep) = NULL;
		struct vrms_pr_view view;
		int rc =
		    vrms_san_session_open(lun, path, &access, VRMS_PR_CLUSTER, &session, error);
		int64_t pause_ms = LOGIN_MS;

		while (rc == 0 && vrms_san_look(session, &view, error) == 0) {
			enum vrms_shut_out_word word = vrms_shut_out_judge(&watch, &view);

			if (word != told && !tell(san, word)) {
				return vrms_error_set(error, -EPIPE, "standard output is closed");
			}
			told = word;
			pause_ms = 0; /* a host that wakes up has to know before it joins */
			vrms_clock_sleep_ms(access.clock, LOOK_MS);
		}
		watch.has_gap = true;
		vrms_clock_sleep_ms(access.clock, pause_ms);
	}
}
