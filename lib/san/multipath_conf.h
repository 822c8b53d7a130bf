/* multipath_conf.h - reads from multipathd's configuration whether it registers paths by itself.
 *
 * Source: multipath.conf(5), reservation_key and config_dir.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_MULTIPATH_CONF_H
#define VRMS_SAN_MULTIPATH_CONF_H

#include <jansson.h>

/* The pattern of the files, as glob(3) takes it with GLOB_BRACE. */
#define VRMS_MULTIPATH_CONF "/etc/multipath{.conf,/conf.d/*.conf}"

/* Returns a new array with the value of each reservation_key in the files, such as "0xa1:aptpl" or
 * "file".  A file that cannot be read has none. */
json_t *vrms_multipath_reservation_keys(const char *pattern);

#endif
