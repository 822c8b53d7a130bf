/* terminal.h - a live screen: curses, the feed of statuses, and keys.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_TERMINAL_H
#define VRMS_CLI_STATUS_TERMINAL_H

#include "cli/status/feed.h"
#include "cli/base/text_page.h"

struct vrms_view {
	void *context;
	/* Fills the page; returns the last line of the screen.  The feed has a status. */
	struct vrms_format (*draw)(void *context, const struct vrms_feed *feed,
				   struct vrms_page *page);
	/* key: as getch() gives it.  False: the end. */
	bool (*press)(void *context, int key);
};

/* Shows the view until it ends or the terminal is gone.  Returns 0 or -ENOTTY. */
VRMS_MUST_CHECK int vrms_terminal_show(const struct vrms_view *view, struct vrms_error *error);

/* From a view's press(): leaves the screen, runs this program with those words (the first is its
 * name), and comes back after Enter. */
void vrms_terminal_run(const char *const *argv);

#endif
