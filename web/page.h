/* page.h - styles and scripts, for pages that must stand alone.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_WEB_PAGE_H
#define VRMS_WEB_PAGE_H

/* web/page.css and web/page.js, borrowed. */
const char *vrms_page_css(void);
const char *vrms_page_js(void);

/* What the page of a cluster has beyond them: web/cluster.css, and its scripts as one. */
const char *vrms_cluster_css(void);
const char *vrms_cluster_js(void);

#endif
