/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/recovery.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/vm/live.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/utf8.h"
#include "pacemaker/cib_start_order.h"

enum { LOOK_MS = 200, MEMINFO_BYTES_MAX = 64 << 10 };

static void vm_done(struct vrms_recovery_vm *vm)
{
	for (size_t i = 0; i < vm->disk_count; i++) {
		free((void *)(uintptr_t)vm->disks[i].path);
	}
	vrms_point_done(&vm->point);
	xmlFreeDoc(vm->domain);
	xmlFreeDoc(vm->constraints);
	free(vm->nvram_directory);
	free(vm->definition_path);
	free(vm->config);
}

void vrms_recovery_done(struct vrms_recovery *recovery)
{
	for (size_t i = 0; i < recovery->vm_count; i++) {
		vm_done(&recovery->vms[i]);
	}
	for (size_t i = 0; i < recovery->finding_count; i++) {
		free(recovery->findings[i].text);
	}
	free(recovery->vms);
	free(recovery->findings);
	if (recovery->libvirt != NULL) {
		virConnectClose(recovery->libvirt);
	}
	vrms_cluster_close(recovery->cluster);
	vrms_saved_site_done(&recovery->site);
	vrms_recovery_plan_done(&recovery->plan);
}

void vrms_recovery_find(struct vrms_recovery *recovery, bool is_problem, const char *format, ...)
{
	char text[1024];
	va_list arguments;

	va_start(arguments, format);
	vrms_utf8_format(text, sizeof(text), format, arguments);
	va_end(arguments);
	for (size_t i = 0; i < recovery->finding_count; i++) {
		if (strcmp(recovery->findings[i].text, text) == 0) {
			return;
		}
	}
	*VRMS_APPEND(recovery->findings, recovery->finding_count) =
	    (struct vrms_recovery_finding){vrms_xstrdup(text), is_problem};
	recovery->problem_count += is_problem;
}

void vrms_recovery_say(const struct vrms_recovery *recovery, const char *format, ...)
{
	char text[1024];
	int length = snprintf(text, sizeof(text), "%6.1f s  ",
			      (double)(vrms_now_ms() - recovery->start_ms) / 1e3);
	va_list arguments;

	va_start(arguments, format);
	vrms_utf8_format(text + length, sizeof(text) - (size_t)length, format, arguments);
	va_end(arguments);
	recovery->say(text);
}

/* Only the guests that still read from the repository are resumed. */
static void resume_guests(const struct vrms_recovery *recovery)
{
	virDomainPtr *domains = NULL;
	int count =
	    virConnectListAllDomains(recovery->libvirt, &domains, VIR_CONNECT_LIST_DOMAINS_PAUSED);

	for (int i = 0; i < count; i++) {
		char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domains[i], 0);

		if (xml != NULL && strstr(xml, VRMS_RECOVERY_SUFFIX "/") != NULL &&
		    vrms_live_is_paused(domains[i], VIR_DOMAIN_PAUSED_IOERROR)) {
			(void)!virDomainResume(domains[i]);
		}
		virDomainFree(domains[i]);
	}
	free(domains);
}

int vrms_recovery_pause(const struct vrms_recovery *recovery, struct vrms_error *error)
{
	resume_guests(recovery);
	vrms_sleep_ms(LOOK_MS);
	if (atomic_load(recovery->stop)) {
		return vrms_error_set(error, -ECANCELED, "interrupted");
	}
	return 0;
}

bool vrms_recovery_is_here(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm)
{
	return strcasecmp(vm->section->host, recovery->here) == 0;
}

bool vrms_recovery_follows(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm,
			   const struct vrms_recovery_vm *first)
{
	const struct vrms_cib *cib = vrms_cluster_cib(recovery->site.cluster);

	return vm->resource != NULL && first->resource != NULL &&
	       vrms_cib_starts_after(cib, vrms_cib_find_resource(cib, vm->resource),
				     vrms_cib_find_resource(cib, first->resource)) > 0;
}

char *vrms_recovery_network_of(const xmlNode *interface)
{
	const xmlNode *source = vrms_xml_child(interface, "source");

	if (vrms_xml_get(source, "network") != NULL) {
		return vrms_xasprintf("network=%s", vrms_xml_get(source, "network"));
	}
	return vrms_xstrdup(
	    vrms_xml_get(source, vrms_xml_has(interface, "type", "direct") ? "dev" : "bridge"));
}

uint64_t vrms_recovery_free_memory(void)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(MEMINFO_BYTES_MAX, "/proc/meminfo");
	const char *line = text != NULL ? strstr(text, "MemAvailable:") : NULL;
	uint64_t kib;

	return line != NULL && sscanf(line, "MemAvailable: %" SCNu64, &kib) == 1 ? kib << 10 : 0;
}
