/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/ipc_buffer.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "common/field.h"
#include "common/parse.h"
#include "common/process.h"
#include "common/remote_hosts.h"
#include "common/word_list.h"
#include "common/xml.h"

enum {
	/* tests/lab/large-loss.sh prints the real size of such a CIB. */
	BYTES_PER_RESOURCE = 150,
	BYTES_PER_HISTORY = 45,
	HOSTS_OF_EXCLUSIVE = 8, /* on which a resource with an exclusive constraint is probed */
};

/* Returns 0 if the process does not exist or cannot be read. */
static int64_t read_buffer(pid_t pid)
{
	static const char opening[] = "PCMK_ipc_buffer=";
	size_t size = 0;
	char *text VRMS_CLEANUP(vrms_freep) =
	    pid == 0 ? NULL : vrms_process_read(pid, "environ", &size);

	for (size_t at = 0; at < size; at += strlen(text + at) + 1) {
		if (vrms_starts_with(text + at, opening)) {
			return vrms_int_or(text + at + strlen(opening), 1, UINT_MAX,
					   VRMS_IPC_BUFFER_DEFAULT_BYTES);
		}
	}
	return size > 0 ? VRMS_IPC_BUFFER_DEFAULT_BYTES : 0;
}

/* A pacemakerd that systemd has restarted adopts the running daemons, which keep their buffer
 * (find_and_track_existing_processes() in pcmkd_subdaemons.c). */
int64_t vrms_ipc_buffer_in_force(void)
{
	static const char *const daemons[] = {"pacemakerd", "pacemaker-based", "pacemaker-contr",
					      "pacemaker-fence"};
	int64_t least = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(daemons); i++) {
		int64_t bytes = read_buffer(vrms_process_find_daemon(daemons[i]));

		least = least == 0 || (bytes > 0 && bytes < least) ? bytes : least;
	}
	return least ?: read_buffer(vrms_remote_find_remoted());
}

/* Asking for each resource and host whether it is probed there would take seconds on a large site.
 */
int64_t vrms_ipc_buffer_needed(const struct vrms_cib *cib)
{
	int64_t hosts = vrms_cib_count_hosts(cib);
	json_auto_t *exclusive = json_object();
	int64_t bytes = 0;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		if (vrms_xml_has(at, "resource-discovery", "exclusive")) {
			vrms_field_set_bool(exclusive, vrms_xml_get(at, "rsc") ?: "", true);
		}
	}
	VRMS_EACH_RESOURCE (resource, cib) {
		bool is_exclusive = vrms_field_has(exclusive, resource->id);

		bytes +=
		    BYTES_PER_RESOURCE +
		    BYTES_PER_HISTORY * (is_exclusive ? MIN(hosts, HOSTS_OF_EXCLUSIVE) : hosts);
	}
	return bytes;
}
