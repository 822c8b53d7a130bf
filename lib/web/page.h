/* page.h - the style sheets and scripts of web/ as C strings.
 *
 * The build embeds them, so that a command can write an HTML page that needs no other file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_WEB_PAGE_H
#define VRMS_WEB_PAGE_H

/* These return web/page.css and web/page.js as static strings. */
const char *vrms_page_css(void);
const char *vrms_page_js(void);

/* The cluster's page also needs web/cluster.css and its own scripts, which are joined into one
 * string. */
const char *vrms_cluster_css(void);
const char *vrms_cluster_js(void);

#endif
