/* The target for the small records and replies that hosts keep or send to each other.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include <ctype.h>

#include "agents/vm/cluster.h"
#include "cli/import/machine_type.h"
#include "cluster/firmware_record.h"
#include "cluster/reply.h"
#include "hypervisor/records/boot_log.h"
#include "hypervisor/records/restore_record.h"
#include "lab/chaos/restarts.h"

/* Their readers are static. */
#include "agents/vm/actions/stop_cause.c"
#include "quorum/verdict/reconnect.c"

/* The real function names a file of libvirt. */
struct vrms_format __wrap_vrms_firmware_path(const char *uuid, const char *nvram, const char *part)
{
	return vrms_format("%s", fuzz_text_file("firmware", ""));
}

/* The real function would connect to this host's vm-watch. */
int __wrap_vrms_cib_copy_subscribe(void)
{
	return -1;
}

static void read_json(json_t *value)
{
	static const char *const questions[] = {"vm", "reboot", "volume"};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

	for (size_t i = 0; i < VRMS_COUNT_OF(questions); i++) {
		const struct vrms_reply *reply =
		    vrms_replies_unpack(&replies, "a", questions[i], value);

		assert(!fuzz_ok(vrms_reply_check(reply, &fuzz_error)) || reply->answer != NULL);
	}
	assert(!vrms_firmware_record_is_newer(value, value));
	if (vrms_firmware_record_is_valid(value)) {
		fuzz_ok(vrms_firmware_record_install(value, "tpm", &fuzz_error));
	}
	assert(vrms_import_choose_machine(vrms_field_text(value, "wanted"),
					  json_object_get(value, "machines")) != NULL);
}

static int run_program(void *context, const struct vrms_child_spec *spec,
		       struct vrms_child_result *result, struct vrms_error *error)
{
	return vrms_child_run(spec, result, error);
}

/* The parts are two answers that the VM agent gets from cibadmin. */
static void read_agent_queries(struct fuzz_input *in)
{
	const struct vrms_ocf_call call = {.clock = vrms_clock_system(),
					   .instance = "v",
					   .node = "a",
					   .migrate_source = "a",
					   .migrate_target = "b"};
	const struct vrms_vm vm = {&call,
				   .host = &(struct vrms_vm_host){.run_program = run_program}};
	struct vrms_vm_cluster cluster VRMS_CLEANUP(vrms_vm_cluster_done) = {0};

	for (int i = 0; i < 2; i++) {
		fuzz_child_output = fuzz_part(in);
		vrms_vm_cluster_poll(&vm, &cluster);
	}
	vrms_vm_cluster_has_changed(&vm, &cluster);
	is_stop_asked(xmlDocGetRootElement(cluster.first));
	is_cold_move_asked(xmlDocGetRootElement(cluster.first));
}

static void read_notification(const char *text)
{
	json_auto_t *vms = json_object(), *told = json_object();
	struct vrms_lab_restarts restarts = {vms, told};

	vrms_lab_restarts_take_boots(&restarts, "v", 1);
	vrms_lab_restarts_take_message(&restarts, text);
}

/* Each reader gets the whole input. */
FUZZ(records)
{
	json_auto_t *value = json_loads(in->text, 0, NULL);
	const char *path = fuzz_file("record", in->data, in->size);
	struct vrms_format point = vrms_restore_record_get(in->text, "point"), again = {""};

	json_decref(vrms_boot_log_read(path, 0));
	if (isdigit((uint8_t)in->text[0])) { /* This reader also syncs a file, which is slow. */
		fuzz_ok(count_attempt(path, "key", &fuzz_error));
	}
	vrms_restore_record_add(&again, "point", point.text);
	assert(strlen(point.text) > 64 ||
	       strcmp(vrms_restore_record_get(again.text, "point").text, point.text) == 0);
	read_json(value);
	read_notification(in->text);
	read_agent_queries(in);
}
