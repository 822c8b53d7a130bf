/* The targets for san/ and lvm/.  No command reaches a device.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include <scsi/sg.h>
#include <sys/param.h>

#include "lvm/call.h"
#include "lvm/group.h"
#include "lvm/mapping.h"
#include "san/kernel.h"
#include "san/key_file.h"
#include "san/keys.h"
#include "san/lun.h"
#include "san/multipath_conf.h"

/* Its readers of answers are static. */
#include "san/iscsi.c"

/* ---- the linker puts these in the place of the real functions */

static struct fuzz_input answers;

static size_t take_bytes(void *buffer, size_t bytes)
{
	bytes = MIN(bytes, answers.size);
	memcpy(buffer, answers.data, bytes);
	answers.data += bytes;
	answers.size -= bytes;
	return bytes;
}

/* An answer has three bytes: the status, the host's status, and the length in units of 8 bytes.
 * The data follow, or the sense data if the status is not good. */
int __wrap_ioctl(int fd, unsigned long request, struct sg_io_hdr *io)
{
	uint8_t head[3] = {0};

	take_bytes(head, sizeof(head));
	io->status = head[0];
	io->host_status = head[1];
	if (io->status != 0) {
		take_bytes(io->sbp, MIN(head[2] * 8, io->mx_sb_len));
	} else {
		io->resid =
		    io->dxfer_len - take_bytes(io->dxferp, MIN(head[2] * 8U, io->dxfer_len));
	}
	return 0;
}

char *__wrap_vrms_device_attribute(dev_t device, const char *name)
{
	return strcmp(name, "device/state") == 0 ? vrms_xstrdup("running") : NULL;
}

int __wrap_vrms_fork_call(void (*work)(void *data), void *data, size_t bytes, int64_t timeout_ms,
			  struct vrms_error *error)
{
	work(data);
	return 0;
}

ssize_t __wrap_sendto(int fd, const void *data, size_t size, int flags, const void *to, int bytes)
{
	return size; /* The notes about calls of lvm must not reach a vrmsd of this host. */
}

/* ---- the targets */

/* A target's answers to PERSISTENT RESERVE IN, through SG_IO. */
FUZZ(scsi_kernel)
{
	struct vrms_kernel_lun lun = {.count = 2, .paths = {{"null"}, {"null"}}};
	struct vrms_pr_view view;

	answers = *in;
	if (vrms_kernel_read_keys(&lun, &view, &fuzz_error) == VRMS_PR_GOOD) {
		assert(view.key_count <= VRMS_PR_KEYS_MAX && view.key_count * 8 <= in->size);
	}
}

/* Returns what libiscsi makes of the answer to the task, which owns the result. */
static const void *unmarshall(struct scsi_task *task, struct scsi_data answer)
{
	task->datain = answer;
	const void *result = scsi_datain_unmarshall(task);

	task->datain = (struct scsi_data){0};
	assert(result != NULL);
	return result;
}

/* libiscsi can only be given a page that its designators fill exactly.  It lists them backwards. */
static void compare_designator(struct scsi_data page, const uint8_t *ours)
{
	int end = 4;

	while (end + 4 <= page.size) {
		end += 4 + page.data[end + 3];
	}
	if (end != page.size || vrms_be_get(page.data + 2, 2) != end - 4 || page.data[1] != 0x83) {
		return;
	}
	struct scsi_task *task VRMS_CLEANUP(free_taskp) = scsi_cdb_inquiry(1, 0x83, VPD_BYTES);
	const struct scsi_inquiry_device_identification *all = unmarshall(task, page);
	const struct scsi_inquiry_device_designator *one = all->designators;

	while (one->association != SCSI_ASSOCIATION_LOGICAL_UNIT ||
	       (int)one->designator_type != type_of(ours)) {
		one = one->next;
	}
	assert(one->designator_length == ours[3] &&
	       memcmp(one->designator, ours + 4, ours[3]) == 0);
}

/* Its answers to READ KEYS, READ RESERVATION and INQUIRY over iSCSI.  libiscsi reads the same from
 * each answer that we accept. */
FUZZ(scsi_iscsi)
{
	struct scsi_task task = {.datain = {(int)MIN(in->size, PRIN_BYTES), (uint8_t *)in->data}};
	const uint8_t *designator = best_of(&task.datain);
	char id[VRMS_ISCSI_ID_BYTES];
	struct vrms_pr_view view;

	if (take_keys(&task, &view, NULL) == VRMS_PR_GOOD) {
		struct scsi_task *theirs VRMS_CLEANUP(free_taskp) =
		    scsi_cdb_persistent_reserve_in(SCSI_PERSISTENT_RESERVE_READ_KEYS, PRIN_BYTES);
		const struct scsi_persistent_reserve_in_read_keys *keys =
		    unmarshall(theirs, task.datain);

		assert(view.key_count == keys->num_keys && view.generation == keys->prgeneration);
		assert(memcmp(view.keys, keys->keys, view.key_count * 8) == 0);
	}
	if (take_reservation(&task, &view, NULL) == VRMS_PR_GOOD) {
		struct scsi_task *theirs VRMS_CLEANUP(free_taskp) =
		    scsi_cdb_persistent_reserve_in(SCSI_PERSISTENT_RESERVE_READ_RESERVATION,
						   PRIN_BYTES);
		const struct scsi_persistent_reserve_in_read_reservation *held =
		    unmarshall(theirs, task.datain);

		assert(in->size >= (view.is_reserved ? 22 : 8) &&
		       view.is_reserved == (held->reserved != 0));
		assert(view.holder == held->reservation_key && view.type == (held->pr_type & 0xf));
	}
	if (designator != NULL) {
		print_id(designator, id);
		assert(strnlen(id, sizeof(id)) < sizeof(id) && strchr(id, ' ') == NULL);
		compare_designator(task.datain, designator);
	}
}

/* LUNs, nodes and their keys as parameters, the key file, and multipath.conf. */
FUZZ(san_settings)
{
	struct vrms_san_luns luns VRMS_CLEANUP(vrms_san_luns_done) = {0};
	struct vrms_san_cluster cluster = {"fuzz"};
	struct vrms_san_key_file keys;
	char name[64];

	if (fuzz_ok(vrms_san_luns_parse(fuzz_part(in), &luns, &fuzz_error))) {
		vrms_san_lun_name(&luns.luns[vrms_san_luns_decider(&luns)], name, sizeof(name));
	}
	const char *nodes = fuzz_part(in), *given = fuzz_part(in);

	if (fuzz_ok(vrms_san_nodes_parse(nodes, &cluster, &fuzz_error)) &&
	    fuzz_ok(vrms_san_keys_make(in->size % 2, given, &cluster, &fuzz_error))) {
		for (size_t i = 1; i < cluster.node_count; i++) {
			assert(cluster.nodes[i].key != 0);
			assert(cluster.nodes[i].key != cluster.nodes[0].key);
		}
	}
	const char *path = fuzz_text_file("san", fuzz_part(in));

	(void)!vrms_san_key_file_read(path, &keys);
	json_decref(vrms_multipath_reservation_keys(path));
}

/* The file of the group "vg", and the output of lvs or dmsetup. */
FUZZ(lvm)
{
	json_auto_t *volumes = NULL, *mappings = NULL;
	struct vrms_lv lv;

	fuzz_text_file("storage/vg.json", fuzz_part(in));
	fuzz_child_output = fuzz_part(in);
	fuzz_ok(vrms_lvm_volumes("vg", &volumes, &fuzz_error));
	fuzz_ok(vrms_lv_mappings(&mappings, &fuzz_error));
	VRMS_EACH_MEMBER (path, volume, volumes) {
		json_auto_t *again = vrms_lv_parse(path, &lv) ? vrms_lv_path_of(lv.mapping) : NULL;

		assert(again == NULL || strcmp(json_string_value(again), path) == 0);
	}
}
