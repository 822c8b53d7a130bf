/* terminal.h - runs a live screen with curses, for "vrms top" and "vrms status --follow".
 *
 * The module owns the terminal and the feed of snapshots.  A view only fills a page and handles
 * keys.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_TERMINAL_H
#define VRMS_CLI_STATUS_TERMINAL_H

#include "cli/status/feed.h"
#include "cli/base/text_page.h"

struct vrms_view {
	void *context;
	/* Fills the page and returns the bottom line of the screen.  It is called only when the
	 * feed has a snapshot. */
	struct vrms_format (*draw)(void *context, const struct vrms_feed *feed,
				   struct vrms_page *page);
	/* Handles a key from getch().  Returns false to end the view. */
	bool (*press)(void *context, int key);
};

/* Shows the view until it ends or the terminal is gone.  Returns 0 or -ENOTTY. */
VRMS_MUST_CHECK int vrms_terminal_show(const struct vrms_view *view, struct vrms_error *error);

/* Leaves the screen, runs this program with these arguments (argv[0] is its name), and returns
 * after Enter.  Only a view's press() may call it. */
void vrms_terminal_run(const char *const *argv);

#endif
