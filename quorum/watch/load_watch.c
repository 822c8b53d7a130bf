/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/load_watch.h"

#include "common/clock.h"
#include "common/file.h"
#include "common/log.h"
#include "common/thread.h"
#include "hypervisor/libvirt/domain_stats.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "quorum/watch/load.h"

enum { STACK_BYTES = 1 << 20 };

static void save(const json_t *memory, bool *is_failing)
{
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(memory, JSON_COMPACT);
	struct vrms_error error = {"out of memory"};
	bool fails = text == NULL || vrms_file_write_text(VRMS_LOAD_PATH, text, 0600, &error) < 0;

	if (fails && !*is_failing) {
		vrms_log(LOG_WARNING, "the load of VMs is not kept: %s", error.text);
	}
	*is_failing = fails;
}

static void *run(void *uri)
{
	json_auto_t *memory = json_object();
	virConnectPtr connection = NULL;
	bool is_failing = false;

	json_object_update_new(memory, json_load_file(VRMS_LOAD_PATH, 0, NULL));
	for (;; vrms_sleep_ms(VRMS_LOAD_SAMPLE_MS)) {
		connection = connection != NULL ? connection : vrms_libvirt_connect_reader(uri);
		if (connection == NULL) {
			continue; /* the thread for events reports this failure */
		}
		json_auto_t *domains =
		    vrms_domain_stats_query(connection, VIR_CONNECT_LIST_DOMAINS_ACTIVE);

		if (domains == NULL) {
			virConnectClose(VRMS_TAKE(connection));
			continue;
		}
		vrms_load_take(memory, domains, vrms_now_ms());
		save(memory, &is_failing);
	}
	return NULL;
}

int vrms_load_watch_start(const char *uri, struct vrms_error *error)
{
	const struct vrms_thread_job job = {.run = run,
					    .context = (void *)uri,
					    .stack_bytes = STACK_BYTES};

	return vrms_thread_start(&job, NULL, NULL, error);
}
