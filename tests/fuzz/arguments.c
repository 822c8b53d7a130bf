/* The target for the arguments that have a syntax of their own, and for such values of settings.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "agents/power/fence_libvirt.h"
#include "backup/remote/remote.h"
#include "cli/hosts/arguments.h"
#include "cli/notify/send.h"

/* Their readers are static, and the public functions would carry out the commands. */
#include "cli/doctor/mentions.c"
#include "cli/doctor/mute.c"
#include "cli/vm/disks.c"
#include "cli/vm/resource.c"
#include "quorum/fencing/guest_nets.c"
#include "simulator/command/command_sweep.c"

/* Each reader gets the whole input as its argument. */
FUZZ(arguments)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};
	json_auto_t *mail = json_pack("{ss ss}", "kind", "mail", "url", "smtp://example.org");
	json_auto_t *two = json_pack("[ss]", "a", "b");
	struct vrms_disk_request request = {0};
	struct vrms_outers outers;
	json_t *list;

	vrms_task_init(&task, &(struct vrms_task_options){0}, fuzz_nowhere, &fuzz_error);
	task.args = (char *[]){"cluster", "a", in->text};
	task.arg_count = 3;
	fuzz_ok(vrms_arguments_hosts(&task, &list));
	if (fuzz_ok(vrms_arguments_addresses(&task, "--link", in->text, two, &list))) {
		assert(json_array_size(list) == 2);
	}
	fuzz_ok(vrms_disks_parse_request(&task, in->text, &request));
	if (fuzz_ok(read_disk(&task, in->text, &(struct vrms_xml_edit_disk){0}, &request.bytes))) {
		assert(request.bytes <= INT64_MAX);
	}
	fuzz_ok(check_param(&task, in->text));
	fuzz_ok(read_peers(in->text, &(struct vrms_guest_nets){0}, &fuzz_error));
	fuzz_ok(read_axis(in->text, &(struct axis){0}, &fuzz_error));
	fuzz_ok(vrms_offsite_date_parse(in->text, &(int64_t){0}, &fuzz_error));
	fuzz_ok(vrms_outers_init(&outers, in->text, false, &fuzz_error));
	free(outers.text);
	vrms_field_set_text(mail, "to", in->text);
	if (fuzz_ok(vrms_notify_check_target(mail, &fuzz_error))) {
		assert(strpbrk(in->text, "\r\n<> ") == NULL);
	}
	json_decref(read_mute(PREFIX "a--b", in->text));
	json_decref(split(&lists[in->size % VRMS_COUNT_OF(lists)], in->text));
}
