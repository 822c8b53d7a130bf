/* The targets for agents/ and hypervisor/.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include <sys/param.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "agents/drbd/drbd_judge.h"
#include "agents/drbd/drbd_version.h"
#include "agents/health/node_health_record.h"
#include "agents/vm/ready.h"
#include "agents/vm/vm_table.h"
#include "hypervisor/records/definition_record.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/image_header.h"
#include "hypervisor/inventory.h"
#include "hypervisor/libvirt/libvirt_rpc.h"
#include "hypervisor/migrate_options.h"
#include "hypervisor/records/vm_cache.h"

static const char *look_up(void *pairs, const char *name)
{
	return json_string_value(json_object_get(pairs, name));
}

/* The parameters of the VM agent, as lines NAME=VALUE. */
FUZZ(vm_parameters)
{
	json_auto_t *pairs = json_object();
	const struct vrms_ocf_call call = {.lookup = look_up, .lookup_context = pairs};
	struct vrms_migrate_options options;
	struct vrms_vm_config config;
	struct vrms_ready ready;

	for (char *value; (value = strsep(&in->text, "\n")) != NULL;) {
		const char *name = strsep(&value, "=");

		json_object_set_new_nocheck(pairs, name, json_string_nocheck(value));
	}
	fuzz_ok(vrms_vm_config_read_for_start(&call, &config, &fuzz_error));
	vrms_vm_config_read_leniently(&call, &config, &fuzz_error);
	fuzz_ok(vrms_vm_config_check(&config, &fuzz_error));
	fuzz_ok(vrms_migrate_defaults_parse(config.migrate_options, &options, &fuzz_error));
	fuzz_ok(vrms_migrate_options_parse(config.migrate_options, &options, &fuzz_error));
	fuzz_ok(vrms_ready_parse(config.ready, &ready, &fuzz_error));
	assert(vrms_ready_limit_ms(config.ready, config.ready_timeout_ms) >= 0);
}

/* The cache of the VM agent's fast path. */
FUZZ(vm_cache)
{
	const char *path = fuzz_file("cache", in->data, in->size);
	char *const environment[] = {"OCF_RESKEY_config=a", NULL};
	struct vrms_vm_cache cache;

	fuzz_ok(vrms_vm_cache_read(path, environment, time(NULL) + 1, &cache, &fuzz_error));
}

static void judge_drbd(int rc, struct vrms_drbd_resource *resource, const char *log)
{
	struct vrms_drbd_judgement judgement;

	if (fuzz_ok(rc)) {
		vrms_drbd_judge(resource, vrms_drbd_log_tells_split_brain(log, resource),
				&judgement);
		vrms_drbd_score_of(resource);
		for (size_t i = 1; i < resource->peer_count; i++) {
			assert(resource->peers[i - 1].node_id < resource->peers[i].node_id);
		}
	}
	vrms_drbd_resource_init(resource, "r0");
}

/* An output of DRBD, and the kernel's log. */
FUZZ(drbd)
{
	static const struct vrms_drbd_minor minors[] = {{0, 0}, {1, 1}};
	static struct vrms_drbd_resource resource;
	const char *text = fuzz_part(in), *log = fuzz_part(in);
	struct vrms_drbd_version version;

	vrms_drbd_resource_init(&resource, "r0");
	judge_drbd(vrms_drbd_events2_parse(text, &resource, &fuzz_error), &resource, log);
	judge_drbd(vrms_drbd_json_parse(text, &resource, &fuzz_error), &resource, log);
	judge_drbd(vrms_drbd_proc_parse(text, minors, 2, &resource, &fuzz_error), &resource, log);
	fuzz_ok(vrms_drbd_module_version_parse(text, &version, &fuzz_error));
	fuzz_ok(vrms_drbd_tools_version_parse(text, &version, &fuzz_error));
}

/* The limits of NodeHealth, the files in /proc that it reads, and its record. */
FUZZ(health)
{
	static struct vrms_health_memory memory;
	struct vrms_health_limits limits;
	double value;

	if (fuzz_ok(vrms_health_limits_parse(in->text, &limits, &fuzz_error))) {
		assert(limits.is_off || limits.yellow <= limits.red);
	}
	(void)!vrms_health_psi_parse(in->text, &value);
	(void)!vrms_health_interrupts_parse(in->text, "MCE", &value);
	(void)!vrms_health_meminfo_parse(in->text, "MemAvailable", &value);
	fuzz_ok(vrms_health_memory_read(fuzz_text_file("health", in->text), &memory, &fuzz_error));
}

FUZZ(inventory)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	struct vrms_domain_xml *domain VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	char *kept VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size = strlen(in->text);

	if (fuzz_ok(vrms_inventory_read(&inventory, in->text, "xml", NULL, &fuzz_error))) {
		VRMS_EACH_ITEM (item, &inventory) {
			assert(item->name && item->target && item->format && item->what);
			assert(vrms_item_is_same(item, inventory.items) ==
			       vrms_item_is_same(inventory.items, item));
		}
	}
	if (fuzz_ok(vrms_domain_xml_parse(in->text, size, "xml", &domain, &fuzz_error))) {
		assert(domain->name[0] != '\0' && strchr(domain->name, '/') == NULL);
		fuzz_ok(vrms_domain_xml_keep_tpm_state(in->text, size, &kept, &fuzz_error));
	}
}

FUZZ(image_header)
{
	const char *path = fuzz_file("image", in->data, in->size), *format;
	struct vrms_image_header header VRMS_CLEANUP(vrms_image_header_done) = {0};

	assert(vrms_image_header_probe(path, &format) == 0);
	(void)!vrms_image_header_read(path, format, &header);
}

/* The record of a definition.  Its history stays sorted. */
FUZZ(definition_record)
{
	json_auto_t *record = json_loads(in->text, 0, NULL);
	struct vrms_version version = vrms_record_version(record);
	struct vrms_version next = vrms_version_after(&version);

	assert(vrms_version_decide(&version, &version, true) == VRMS_VERSION_KEEP);
	for (int i = 1; i < next.replaced_count; i++) {
		assert(vrms_stamp_compare(next.replaced[i - 1], next.replaced[i]) >= 0);
	}
	vrms_stamp_number(vrms_stamp_parse(in->text));
}

/* The answers of libvirtd.  The client refuses answers that come at once.  So the input has pieces,
 * each behind its length in two bytes, and one read gets one piece. */
FUZZ(libvirt)
{
	static const struct vrms_libvirt_question question = {
	    "qemu:///system", "vm", "77000000-0000-4000-9000-0000000000a1"};
	const struct vrms_clock *clock = vrms_clock_system();
	struct vrms_libvirt_answer answer;
	int pair[2];

	assert(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, pair) == 0);
	for (size_t at = 2, length; at < in->size; at += length + 2) {
		length = MIN((size_t)in->data[at - 2] << 8 | in->data[at - 1], in->size - at);
		if (length == 0 || send(pair[1], in->data + at, length, MSG_NOSIGNAL) < 0) {
			break;
		}
	}
	shutdown(pair[1], SHUT_WR); /* The client can still send its questions. */
	fuzz_ok(vrms_libvirt_ask(pair[0], &question, clock, vrms_clock_now_ms(clock) + 1000,
				 &answer, &fuzz_error));
	close(pair[0]);
	close(pair[1]);
}
