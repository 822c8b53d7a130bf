/* vm_front.c - main() of the installed agent: answers the frequent monitor itself, at once, and
 * turns into the full agent (exec, no fork) for everything else.
 *
 * A monitor by the full agent costs ten times what this one does, nearly all of it in loading
 * libvirt and libxml2.  So this program links neither, and knows only one answer: "running well".
 * It gives that answer when the full agent has lately found this very configuration healthy (the
 * cache), libvirt has changed nothing since, and libvirtd says now that the domain is healthy.  At
 * the first doubt it leaves the stage.
 *
 * It also prints the meta-data, because Pacemaker's controller asks for them before every start and
 * the start waits for the answer (do_lrm_invoke() in controld_execd.c of Pacemaker 2.1.5).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "agents/libexec.h"
#include "agents/vm/vm_table.h"
#include "common/host.h"
#include "hypervisor/libvirt/libvirt_rpc.h"
#include "hypervisor/qemu_process.h"
#include "hypervisor/records/vm_cache.h"
#include "hypervisor/vm_state.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/parse.h"
#include "ocf/exit.h"
#include "ocf/trace.h"

static const char FULL_AGENT[] = "vm-agent";
static const char TIMEOUT[] = "OCF_RESKEY_CRM_meta_timeout"; /* ms; set by Pacemaker */

/* What a quiet or merely busy libvirtd needs is 1 to 100 ms.  A fifth of the time leaves the
 * full agent enough to find the truth without libvirtd. */
enum { QUICK_MS_MAX = 2000, QUICK_SHARE = 5, TIMEOUT_MS_DEFAULT = 20000 };

static bool is_set_to_other_than(const char *name, const char *value)
{
	return strcmp(vrms_getenv(name, value), value) != 0;
}

/* True for a plain monitor, one that a look at the domain's state can answer.  Pacemaker's probe
 * is none, because it has to end the record of a migration. */
static bool is_plain_monitor(int argc, char **argv)
{
	bool is_probe = getenv("OCF_RESKEY_CRM_meta_on_node") != NULL &&
			!is_set_to_other_than("OCF_RESKEY_CRM_meta_interval", "0");

	return !is_probe && argc == 2 &&
	       (strcmp(argv[1], "monitor") == 0 || strcmp(argv[1], "status") == 0) &&
	       !is_set_to_other_than("OCF_CHECK_LEVEL", "0") &&
	       !is_set_to_other_than("OCF_RESKEY_OCF_CHECK_LEVEL", "0") &&
	       !is_set_to_other_than("OCF_RESKEY_hang_timeout", "0s") &&
	       getenv("OCF_RESKEY_monitor_scripts") == NULL;
}

static int64_t quick_ms(void)
{
	int64_t timeout_ms = vrms_int_or(getenv(TIMEOUT), 1, INT32_MAX, TIMEOUT_MS_DEFAULT);

	return MIN(timeout_ms / QUICK_SHARE, QUICK_MS_MAX);
}

static bool read_cache(struct vrms_vm_cache *cache)
{
	char path[PATH_MAX];
	const char *instance = getenv("OCF_RESOURCE_INSTANCE");

	/* While a waiter's file exists, the main agent has to see that the waiter lives. */
	if (instance == NULL || instance[0] == '\0' ||
	    vrms_vm_cache_path(instance, VRMS_VM_WAITER_FILE, path, sizeof(path)) < 0 ||
	    access(path, F_OK) == 0 ||
	    vrms_vm_cache_path(instance, "state", path, sizeof(path)) < 0) {
		return false;
	}
	/* Only the socket that libvirt itself would use for this URI is known here. */
	return vrms_vm_cache_read(path, environ, vrms_clock_date_s(), cache, NULL) == 0 &&
	       strcmp(cache->uri, "qemu:///system") == 0;
}

static bool is_listed_as_silent(const struct vrms_vm_cache *cache)
{
	char *names VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(VRMS_VM_SILENT_BYTES_MAX, VRMS_VM_SILENT_MARK);
	char line[sizeof(cache->domain) + 2];

	(void)snprintf(line, sizeof(line), "\n%s\n", cache->domain);
	return names != NULL && strstr(names, line) != NULL;
}

/* True only when the domain certainly runs well; false: who knows. */
static bool runs_well(int64_t deadline_ms)
{
	struct vrms_vm_cache cache;
	struct vrms_libvirt_answer answer;

	/* Libvirt is asked about the UUID, which another machine may have by now. */
	if (!read_cache(&cache) || is_listed_as_silent(&cache) ||
	    !vrms_qemu_has_pid_file(vrms_qemu_roots_system(), cache.domain) ||
	    vrms_qemu_has_changed(vrms_qemu_roots_system(), cache.domain, &cache.written)) {
		return false;
	}
	int fd VRMS_CLEANUP(vrms_closep) = vrms_libvirt_connect(vrms_libvirt_sockets(), NULL);
	if (fd < 0) {
		return false;
	}
	const struct vrms_libvirt_question question = {.uri = cache.uri,
						       .domain = cache.domain,
						       .uuid = cache.uuid};
	if (vrms_libvirt_ask(fd, &question, NULL, deadline_ms, &answer, NULL) < 0) {
		return false;
	}
	return vrms_vm_health_from(answer.state, answer.reason) == VRMS_VM_HEALTHY &&
	       !vrms_vm_state_is_unexplained(answer.state, answer.reason);
}

static int print_metadata(void)
{
	struct vrms_vm_agent table;

	vrms_vm_agent_init(&table, NULL);
	vrms_ocf_metadata_print(&table.agent, stdout);
	return fflush(stdout) == 0 ? VRMS_OCF_SUCCESS : VRMS_OCF_ERR_GENERIC;
}

int main(int argc, char **argv)
{
	if (argc == 2 && strcmp(argv[1], "meta-data") == 0) {
		return print_metadata();
	}
	if (is_plain_monitor(argc, argv) && !vrms_ocf_is_traced()) {
		int64_t start_ms = vrms_now_ms();

		if (runs_well(start_ms + quick_ms())) {
			return VRMS_OCF_SUCCESS;
		}
		vrms_libexec_shorten_timeout(vrms_now_ms() - start_ms);
	}
	return vrms_libexec_become(FULL_AGENT, argv);
}
