/* page.h - web/page.css and web/page.js, for pages that must stand alone.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_WEB_PAGE_H
#define VRMS_WEB_PAGE_H

/* The whole file, borrowed. */
const char *vrms_page_css(void);
const char *vrms_page_js(void);

#endif
