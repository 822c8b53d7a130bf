/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/arguments.h"

#include <fnmatch.h>

#include "cluster/value.h"
#include "common/alloc.h"

enum { HOSTS_MAX = 32 };

int vrms_arguments_check_host(struct vrms_task *task, const char *host)
{
	if (strlen(host) > 63 || fnmatch("[a-zA-Z0-9]*([a-zA-Z0-9._-])", host, FNM_EXTMATCH) != 0) {
		return vrms_error_set(task->error, -EINVAL, "'%s' is not a host name", host);
	}
	return 0;
}

int vrms_arguments_hosts(struct vrms_task *task, json_t **ret_hosts)
{
	*ret_hosts = vrms_task_own(task, json_array());
	if (task->arg_count - 1 > HOSTS_MAX) {
		return vrms_error_set(task->error, -EINVAL, "a cluster has at most %d hosts",
				      HOSTS_MAX);
	}
	for (int i = 1; i < task->arg_count; i++) {
		int rc = vrms_arguments_check_host(task, task->args[i]);

		if (rc < 0) {
			return rc;
		}
		VRMS_EACH (host, *ret_hosts) {
			if (vrms_value_is(json_string_value(host), task->args[i])) {
				return vrms_error_set(task->error, -EINVAL, "%s is given twice",
						      task->args[i]);
			}
		}
		vrms_field_append(*ret_hosts, task->args[i]);
	}
	return 0;
}

int vrms_arguments_addresses(struct vrms_task *task, const char *option, const char *given,
			     const json_t *hosts, json_t **ret_addresses)
{
	const char *mark = strstr(given, "%h");
	char *rest = vrms_task_adopt(task, vrms_xstrdup(given));
	bool is_complete = true;

	*ret_addresses = vrms_task_own(task, json_array());
	VRMS_EACH (host, hosts) {
		const char *address = mark != NULL ? vrms_task_text(task, "%.*s%s%s", (int)(mark - given), given, json_string_value(host), mark + 2) : strsep(&rest, ",") ?: "";

		is_complete = is_complete && address[0] != '\0' && strchr(address, ',') == NULL;
		json_array_append_new(*ret_addresses, vrms_json_message("%s", address));
	}
	if (is_complete && (mark != NULL || rest == NULL)) {
		return 0;
	}
	return vrms_error_set(task->error, -EINVAL,
			      "%s takes one address for each host, with commas between them, "
			      "or one name in which %%h stands for the host",
			      option);
}
