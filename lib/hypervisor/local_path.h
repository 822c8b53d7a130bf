/* local_path.h - tells whether a path belongs to this host alone, or to its libvirt.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LOCAL_PATH_H
#define VRMS_HYPERVISOR_LOCAL_PATH_H

#include <limits.h>
#include <stdbool.h>
#include <sys/stat.h>

/* Gives the path itself if it exists, and otherwise the nearest directory above it that does. */
void vrms_path_find_existing(const char *path, char ret_path[PATH_MAX], struct stat *ret_status);

/* Returns whether the path, or the directory in which it would be created, lies on a file system
 * that is not shared between hosts. */
bool vrms_path_is_local(const char *path);

/* Returns whether the path, which may be NULL or a link, is a file in which libvirt itself keeps a
 * domain's definition. */
bool vrms_path_is_libvirt_definition(const char *path);

#endif
