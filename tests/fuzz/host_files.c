/* The target for the small files of a host: those in /proc, sysfs and /etc, and our own records.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "agents/health/node_health_sample.h"
#include "agents/vm/vm_record.h"
#include "backup/disk/chain.h"
#include "backup/site/recovery.h"
#include "hypervisor/records/start_mark.h"

/* Their readers are static, or the public functions would act on what they have read. */
#include "agents/vm/disks/overlay_record.c"
#include "cli/domain/requests_addresses.c"
#include "cli/events.c"
#include "cli/hosts/member.c"
#include "common/remote_hosts.c"
#include "hypervisor/qemu_process.c"
#include "quorum/fencing/storage_route.c"

char *__wrap_virDomainGetMetadata(virDomainPtr domain, int type, const char *uri, unsigned flags)
{
	return vrms_xstrdup(fuzz_file_content);
}

bool __wrap_vrms_route_find(const char *host, int family, int flags, struct vrms_route *ret_route)
{
	return false; /* The real function would connect a socket to an address of the input. */
}

static void read_kernel_files(const struct fuzz_input *in)
{
	const char *root = getenv("FUZZ_SCRATCH");
	const struct vrms_health_sources sources = {root, root};
	struct vrms_health_counters counters = {0};
	int64_t cpu_count, memory_mib;

	fuzz_ok(vrms_process_stat(root, 1, &(struct vrms_process_stat){0}, &fuzz_error));
	assert(!has_name(in->text, in->size, "a,b") ||
	       memmem(in->data, in->size, "guest=a,,b", 10));
	assert(!is_in_machine_cgroup(root) || strstr(in->text, ":/machine") != NULL);
	has_trusted_user(&(struct vrms_qemu_roots){.lib = root}, root);
	assert(read_pid_file(root, in->text) >= 0);
	has_remote_connection("tcp");
	vrms_recovery_free_memory();
	fuzz_ok(vrms_health_read_counters(&sources, VRMS_HEALTH_MACHINE_CHECKS, &counters,
					  &fuzz_error));
	if (fuzz_ok(vrms_health_capacity(&sources, &cpu_count, &memory_mib, &fuzz_error))) {
		assert(cpu_count > 0 && memory_mib >= 0);
	}
	assert(vrms_file_mkdir_all(vrms_format("%s/proc/self", root).text, 0700, NULL) == 0);
	fuzz_text_file("proc/self/mounts", in->text);
	count_file_server(&(struct search){root}, "/srv/beat");
}

static void read_vm_records(const char *text)
{
	xmlDoc *primitive VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	json_auto_t *overlays = parse(xmlDocGetRootElement(primitive));
	char path[PATH_MAX], again[PATH_MAX];
	struct vrms_start_mark mark;
	struct vrms_vm_memory run;

	if (vrms_overlay_record_get(overlays, "vda", 0, path)) {
		vrms_overlay_record_add(overlays, "vda", path);
		assert(vrms_overlay_record_get(overlays, "vda", 0, again) &&
		       strcmp(path, again) == 0);
	}
	if (fuzz_ok(vrms_vm_memory_read("a", &run, &fuzz_error))) {
		assert(run.id.name[0] != '\0' && strlen(run.id.name) < sizeof(run.id.name));
	}
	assert(vrms_start_mark_read(NULL, &mark) == 0);
	assert(mark.since_ms >= 0 && strchr(mark.awaited, '<') == NULL);
	vrms_chain_refuse(text, "/a\t1\n/b\t2\t3\n", true);
}

/* Each reader gets the whole input as the content of each of its files. */
FUZZ(host_files)
{
	json_auto_t *json = json_loads(in->text, 0, NULL), *addresses = json_array();

	add_from_arp(in->text, "52:54:00:00:00:01", addresses);
	add_from_agent(json, "52:54:00:00:00:01", addresses);
	fuzz_file_content = in->text;
	read_kernel_files(in);
	read_vm_records(in->text);
	has_migration_host();
	wall_ms_of(json);
	free(vrms_member_content(json, &(size_t){0}));
	vrms_remote_id(vrms_field_text(vrms_remote_find(json, "r1"), "name"));
	*(struct identity *)own_identity() = (struct identity){0}; /* It is read only once. */
}
