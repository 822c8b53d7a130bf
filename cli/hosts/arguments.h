/* arguments.h - reads host names and their addresses from the command line.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_HOSTS_ARGUMENTS_H
#define VRMS_CLI_HOSTS_ARGUMENTS_H

#include "cli/base/task.h"

/* Returns -EINVAL unless the text is a host name, which is safe in commands and corosync.conf. */
VRMS_MUST_CHECK int vrms_arguments_check_host(struct vrms_task *task, const char *host);

/* Returns the command's arguments after the first one, which have to be distinct host names. */
VRMS_MUST_CHECK int vrms_arguments_hosts(struct vrms_task *task, json_t **ret_hosts);

/* Returns an address for each of the hosts.  `given` is the value of the option: a list with
 * commas, or one name in which %h stands for the host. */
VRMS_MUST_CHECK int vrms_arguments_addresses(struct vrms_task *task, const char *option,
					     const char *given, const json_t *hosts,
					     json_t **ret_addresses);

#endif
