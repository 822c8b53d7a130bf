/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/kernel.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <scsi/sg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "common/bytes.h"
#include "common/device.h"
#include "common/file.h"
#include "common/fork_call.h"
#include "common/trace.h"
#include "san/sense.h"

/* Source: SPC-4, PERSISTENT RESERVE IN and OUT; SBC-3, READ (10). */
enum { PR_IN = 0x5e, PR_OUT = 0x5f, READ_10 = 0x28, CDB_BYTES = 10, OUT_BYTES = 24 };
enum { READ_KEYS, READ_RESERVATION, REPORT_CAPABILITIES };
enum { IN_BYTES = 4096, HEADER_BYTES = 8, SENSE_BYTES = 64, ATTENTIONS_MAX = 20 };
enum { GRACE_MS = 1000 }; /* beyond the time-out that the kernel is given */

/* ---- sysfs */

static bool attribute_begins(dev_t device, const char *attribute, const char *prefix)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_device_attribute(device, attribute);

	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

/* The pattern is relative to the device's directory in sysfs. */
static glob_t list(dev_t device, const char *pattern)
{
	return vrms_glob(0, "/sys/dev/block/%u:%u/%s", major(device), minor(device), pattern);
}

/* Returns the number of the device that has this directory in sysfs, or 0 if it has just gone. */
static dev_t number_of(const char *folder)
{
	char path[PATH_MAX];
	struct stat status;

	snprintf(path, sizeof(path), "/dev/%s", basename(folder));
	return stat(path, &status) == 0 ? status.st_rdev : 0;
}

/* Returns false when the kernel reports no wwid, as for a path that is being deleted. */
static bool read_id(dev_t device, char id[VRMS_ISCSI_ID_BYTES])
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_device_attribute(device, "device/wwid");

	snprintf(id, VRMS_ISCSI_ID_BYTES, "%s", text ?: "");
	for (char *blank = id; (blank = strchr(blank, ' ')) != NULL;) {
		*blank = '_';
	}
	return id[0] != '\0';
}

static int add_path(struct vrms_kernel_lun *lun, const char *folder, struct vrms_error *error)
{
	struct vrms_kernel_path path = {.device = number_of(folder)};
	char id[VRMS_ISCSI_ID_BYTES];

	snprintf(path.name, sizeof(path.name), "%s", basename(folder));
	if (lun->count == VRMS_KERNEL_PATHS_MAX) {
		return vrms_error_set(error, -EINVAL, "more than %d paths", VRMS_KERNEL_PATHS_MAX);
	}
	if (read_id(path.device, id)) {
		if (lun->id[0] != '\0' && strcmp(lun->id, id) != 0) {
			return vrms_error_set(error, -ESTALE,
					      "the paths lead to different LUNs, %s and %s",
					      lun->id, id);
		}
		strcpy(lun->id, id);
	}
	lun->paths[lun->count++] = path;
	return 0;
}

int vrms_kernel_add(struct vrms_kernel_lun *lun, const char *device, struct vrms_error *error)
{
	glob_t found VRMS_CLEANUP(globfree) = {0};
	struct stat status;
	int rc = 0;

	if (stat(device, &status) < 0) {
		return vrms_error_set(error, -ENODEV, "%s: %s", device, strerror(errno));
	}
	dev_t number = S_ISBLK(status.st_mode) ? status.st_rdev : 0;

	if (attribute_begins(number, "dm/uuid", "mpath-")) {
		found = list(number, "slaves/*");
	} else if (attribute_begins(number, "device/scsi_level", "")) {
		found = list(number, "holders/*");
		/* A link may point to one path of a multipath device.  Its other paths need the
		 * key, too. */
		dev_t holder = found.gl_pathc == 1 ? number_of(found.gl_pathv[0]) : 0;
		bool is_part = attribute_begins(holder, "dm/uuid", "mpath-");

		globfree(&found);
		found = list(is_part ? holder : number, is_part ? "slaves/*" : "device/block/*");
	} else {
		return vrms_error_set(error, -EINVAL,
				      "%s is neither a whole SCSI disk nor a multipath device",
				      device);
	}
	for (size_t i = 0; rc == 0 && i < found.gl_pathc; i++) {
		rc = add_path(lun, found.gl_pathv[i], error);
	}
	return rc;
}

static char *find_volume(dev_t device)
{
	glob_t found VRMS_CLEANUP(globfree) = list(device, "holders/*");
	char *name = attribute_begins(device, "dm/uuid", "LVM-")
			 ? vrms_device_attribute(device, "dm/name")
			 : NULL;

	for (size_t i = 0; name == NULL && i < found.gl_pathc; i++) {
		name = find_volume(number_of(found.gl_pathv[i]));
	}
	return name;
}

char *vrms_kernel_find_volume(const char *device)
{
	struct stat status;

	return stat(device, &status) == 0 ? find_volume(status.st_rdev) : NULL;
}

/* ---- commands */

/* The target's status counts even when the kernel has added a status of its own, as it does for a
 * reservation conflict (scsi_decide_disposition()).  Sense data come in descriptor or in fixed
 * format (SPC-4). */
static struct vrms_sense decode_sense(const struct sg_io_hdr *io)
{
	const unsigned char *sense = io->sbp;
	bool is_descriptor = (sense[0] & 0x7f) >= 0x72;
	int status =
	    io->status == 0 && (io->host_status != 0 || io->driver_status != 0) ? -1 : io->status;

	return is_descriptor ? vrms_sense_of(status, sense[1] & 0xf, sense[2] << 8 | sense[3])
			     : vrms_sense_of(status, sense[2] & 0xf, sense[12] << 8 | sense[13]);
}

/* The wwid is compared again, because the kernel may have given the path's name and number to
 * another LUN meanwhile.  The path is opened read-only, because udev would otherwise probe the disk
 * after each close. */
static int open_path(const struct vrms_kernel_lun *lun, const struct vrms_kernel_path *path)
{
	char name[PATH_MAX], id[VRMS_ISCSI_ID_BYTES];

	snprintf(name, sizeof(name), "/dev/%s", path->name);
	(void)read_id(path->device, id);
	errno = ENOLINK;
	return path->is_lost || strcmp(id, lun->id) != 0 ||
		       !attribute_begins(path->device, "device/state", "running")
		   ? -1
		   : open(name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

/* The caller sets the command and the data in `io`, and gets .resid back. */
static enum vrms_pr_answer run(struct vrms_kernel_lun *lun, unsigned index, struct sg_io_hdr *io,
			       struct vrms_error *error)
{
	struct vrms_kernel_path *path = &lun->paths[index];
	int fd VRMS_CLEANUP(vrms_closep) = open_path(lun, path);
	struct vrms_sense sense = {VRMS_PR_AGAIN, ""};

	for (int i = 0; i < ATTENTIONS_MAX && sense.answer == VRMS_PR_AGAIN; i++) {
		unsigned char data[SENSE_BYTES] = {0};
		struct sg_io_hdr one = {.interface_id = 'S',
					.dxfer_direction = io->cmdp[0] == PR_OUT
							       ? SG_DXFER_TO_DEV
							       : SG_DXFER_FROM_DEV,
					.cmd_len = CDB_BYTES,
					.mx_sb_len = sizeof(data),
					.dxfer_len = io->dxfer_len,
					.dxferp = io->dxferp,
					.cmdp = io->cmdp,
					.sbp = data,
					.timeout = (unsigned)lun->timeout_ms};

		if (fd >= 0 && ioctl(fd, SG_IO, &one) == 0) {
			sense = decode_sense(&one);
		} else {
			sense =
			    (struct vrms_sense){errno == EPERM || errno == EACCES ? VRMS_PR_OTHER
										  : VRMS_PR_LOST,
						strerrordesc_np(errno)};
		}
		io->resid = one.resid;
	}
	vrms_trace("SCSI command %02x/%02x on %s: %s", io->cmdp[0], io->cmdp[1], path->name,
		   sense.text);
	path->is_lost = sense.answer == VRMS_PR_LOST;
	if (sense.answer != VRMS_PR_GOOD) {
		vrms_error_set(error, 0, "path %s: %s", path->name, sense.text);
	}
	return sense.answer;
}

/* A truncated answer is an error, because a missing key might be that of the node to be fenced. */
static enum vrms_pr_answer reserve_in(struct vrms_kernel_lun *lun, unsigned path, int action,
				      unsigned char data[IN_BYTES], struct vrms_error *error)
{
	unsigned char cdb[CDB_BYTES] = {PR_IN, (unsigned char)action, [7] = IN_BYTES >> 8};
	struct sg_io_hdr io = {.cmdp = cdb,
			       .dxferp = memset(data, 0, IN_BYTES),
			       .dxfer_len = IN_BYTES};
	enum vrms_pr_answer answer = run(lun, path, &io, error);

	if (answer == VRMS_PR_GOOD && action != REPORT_CAPABILITIES &&
	    HEADER_BYTES + vrms_be_get(data + 4, 4) + (unsigned)io.resid > IN_BYTES) {
		vrms_error_set(error, 0, "the answer is cut short, or has more than %d keys",
			       VRMS_PR_KEYS_MAX);
		return VRMS_PR_OTHER;
	}
	return answer;
}

/* The keys are read after the reservation.  In the other order a node could register and the LUN be
 * reserved between the two reads, and the view would wrongly show that node as shut out. */
static enum vrms_pr_answer read_keys_over(struct vrms_kernel_lun *lun, unsigned path,
					  struct vrms_pr_view *ret_view, struct vrms_error *error)
{
	unsigned char data[IN_BYTES];
	bool has_capabilities =
	    reserve_in(lun, path, REPORT_CAPABILITIES, data, NULL) == VRMS_PR_GOOD;
	struct vrms_pr_view view = {.can_persist = has_capabilities && (data[2] & 1) != 0,
				    .is_persistent = has_capabilities && (data[3] & 1) != 0};
	enum vrms_pr_answer answer = reserve_in(lun, path, READ_RESERVATION, data, error);

	if (answer != VRMS_PR_GOOD) {
		return answer;
	}
	view.is_reserved = vrms_be_get(data + 4, 4) > 0;
	view.holder = view.is_reserved ? vrms_be_get(data + HEADER_BYTES, 8) : 0;
	view.type = view.is_reserved ? data[21] & 0xf : 0;
	answer = reserve_in(lun, path, READ_KEYS, data, error);
	if (answer != VRMS_PR_GOOD) {
		return answer;
	}
	view.generation = (uint32_t)vrms_be_get(data, 4);
	view.key_count = vrms_be_get(data + 4, 4) / 8;
	for (size_t i = 0; i < view.key_count; i++) {
		view.keys[i] = vrms_be_get(data + HEADER_BYTES + 8 * i, 8);
	}
	*ret_view = view;
	return answer;
}

static enum vrms_pr_answer reserve_out(struct vrms_kernel_lun *lun, unsigned path,
				       const struct vrms_paths_command *command,
				       struct vrms_error *error)
{
	unsigned char cdb[CDB_BYTES] = {PR_OUT, command->action,
					(unsigned char)command->type, [8] = OUT_BYTES};
	const uint64_t keys[] = {htobe64(command->key), htobe64(command->action_key)};
	unsigned char data[OUT_BYTES] = {[20] = command->aptpl};

	memcpy(data, keys, sizeof(keys));
	return run(lun, path,
		   &(struct sg_io_hdr){.cmdp = cdb, .dxferp = data, .dxfer_len = OUT_BYTES}, error);
}

static enum vrms_pr_answer read_block(struct vrms_kernel_lun *lun, unsigned path,
				      struct vrms_error *error)
{
	unsigned char cdb[CDB_BYTES] = {READ_10, [8] = 1}, data[VRMS_ISCSI_BLOCK_MAX];
	unsigned bytes =
	    attribute_begins(lun->paths[path].device, "queue/logical_block_size", "512")
		? 512
		: sizeof(data);

	return run(lun, path, &(struct sg_io_hdr){.cmdp = cdb, .dxferp = data, .dxfer_len = bytes},
		   error);
}

/* ---- commands that can be given up */

struct request {
	int opcode;
	struct vrms_kernel_lun *lun;
	unsigned path;
	const struct vrms_paths_command *command; /* of PR_OUT */
	struct vrms_pr_view view;                 /* the result of PR_IN */
	enum vrms_pr_answer answer;
	struct vrms_error why;
};

static void carry_out(void *context)
{
	struct request *request = context;
	struct vrms_kernel_lun *lun = request->lun;

	if (request->opcode == PR_IN) {
		request->answer = read_keys_over(lun, request->path, &request->view, &request->why);
	} else if (request->opcode == PR_OUT) {
		request->answer = reserve_out(lun, request->path, request->command, &request->why);
	} else {
		request->answer = read_block(lun, request->path, &request->why);
	}
}

/* SG_IO's own time-out does not run while the transport has blocked the path, which open-iscsi does
 * for replacement_timeout, 120 s by default (iscsi_eh_cmd_timed_out() of Linux). */
static enum vrms_pr_answer submit(struct request *request, struct vrms_error *error)
{
	struct vrms_kernel_path *path = &request->lun->paths[request->path];

	if (vrms_fork_call(carry_out, request, sizeof(*request),
			   request->lun->timeout_ms + GRACE_MS, &request->why) < 0) {
		request->answer = VRMS_PR_LOST;
		vrms_error_wrap(&request->why, 0, "path %s", path->name);
	}
	path->is_lost = request->answer == VRMS_PR_LOST;
	if (request->answer != VRMS_PR_GOOD) {
		vrms_error_set(error, 0, "%s", request->why.text);
	}
	return request->answer;
}

enum vrms_pr_answer vrms_kernel_read_keys(struct vrms_kernel_lun *lun,
					  struct vrms_pr_view *ret_view, struct vrms_error *error)
{
	struct request request = {.opcode = PR_IN, .lun = lun};
	enum vrms_pr_answer answer = VRMS_PR_LOST;
	struct vrms_error why = {"the device has no paths"};

	for (; request.path < lun->count && answer != VRMS_PR_GOOD && answer != VRMS_PR_UNKNOWN;
	     request.path++) {
		answer = submit(&request, &why);
	}
	if (answer == VRMS_PR_GOOD) {
		*ret_view = request.view;
	} else {
		vrms_error_set(error, 0, "%s", why.text);
	}
	return answer;
}

enum vrms_pr_answer vrms_kernel_send(struct vrms_kernel_lun *lun, unsigned path,
				     const struct vrms_paths_command *command,
				     struct vrms_error *error)
{
	struct request request = {.opcode = PR_OUT, .lun = lun, .path = path, .command = command};

	/* A registration that arrived later could undo a fence, and nobody would take it back. */
	return command->action == VRMS_PATHS_REGISTER_IGNORE
		   ? reserve_out(lun, path, command, error)
		   : submit(&request, error);
}

enum vrms_pr_answer vrms_kernel_read(struct vrms_kernel_lun *lun, unsigned path,
				     struct vrms_error *error)
{
	return submit(&(struct request){.opcode = READ_10, .lun = lun, .path = path}, error);
}
