/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/move_disk_progress.h"

#include <limits.h>
#include <sys/param.h>

#include "common/progress.h"
#include "hypervisor/libvirt/block_copy.h"

enum {
	SAMPLE_MS = 1000,
	STALL_MS = 60000,
	SCAN_MS = 600000,
	GAIN_BYTES = 64 << 20,  /* A job that gets so much further than all before it works. */
	BURST_BYTES = 16 << 20, /* DEFAULT_MIRROR_BUF_SIZE in QEMU's block/mirror.c */
};

/* A job with a rate rests after each burst.  Before its first one, QEMU scans the whole image. */
static bool has_stalled(const json_t *progress, const virDomainBlockJobInfo *job, int64_t now_ms)
{
	int64_t moved_ms =
	    MAX(vrms_field_int(progress, "sample_ms"), vrms_field_int(progress, "began_ms"));
	int64_t rest_ms =
	    job->bandwidth == 0 ? 0 : (int64_t)(2000ULL * BURST_BYTES / job->bandwidth);

	return (json_int_t)job->cur == vrms_field_int(progress, "done_bytes") && moved_ms > 0 &&
	       now_ms - moved_ms > (job->cur == 0 ? SCAN_MS : STALL_MS + rest_ms);
}

/* The speed is a moving average, because a job skips holes. */
static struct vrms_format sample(json_t *progress, const virDomainBlockJobInfo *job, int64_t now_ms)
{
	json_int_t last_ms = vrms_field_int(progress, "sample_ms"),
		   bytes = (json_int_t)job->cur - vrms_field_int(progress, "done_bytes");
	double speed = vrms_field_real(progress, "bytes_per_ms");
	char text[80];

	if (now_ms - last_ms < SAMPLE_MS) {
		return (struct vrms_format){""};
	}
	if (last_ms > 0 && bytes > 0) {
		double latest = (double)bytes / (double)(now_ms - last_ms);

		speed = (latest + 3 * (speed ?: latest)) / 4;
		json_object_set_new(progress, "bytes_per_ms", json_real(speed));
	} else if (last_ms > 0) {
		speed = MIN(speed, (double)BURST_BYTES / (double)(now_ms - last_ms));
	}
	speed = speed ?: (double)job->bandwidth / 1000;
	vrms_progress_print(job->cur, job->end, speed > 0 ? (int64_t)((double)job->cur / speed) : 0,
			    text);
	if (bytes != 0) {
		vrms_field_set_int(progress, "sample_ms", now_ms);
		vrms_field_set_int(progress, "done_bytes", (json_int_t)job->cur);
	}
	return vrms_format("%s%s", text,
			   job->type == VIR_DOMAIN_BLOCK_JOB_TYPE_COPY ? "; scheduled backups wait"
								       : "");
}

struct vrms_format vrms_move_disk_measure(json_t *progress, const virDomainBlockJobInfo *job,
					  int64_t now_ms)
{
	if ((json_int_t)job->cur > vrms_field_int(progress, "most_bytes") + GAIN_BYTES) {
		vrms_field_set_int(progress, "most_bytes", (json_int_t)job->cur);
		vrms_field_set_int(progress, "tries", 1);
	}
	if (job->cur / VRMS_BLOCK_COPY_PASSES_MAX >
	    (unsigned long long)MAX(vrms_field_int(progress, "first_bytes") ?: LLONG_MAX,
				    GAIN_BYTES)) {
		vrms_field_set_bool(progress, "is_outrun", true);
	}
	vrms_field_set_bool(progress, "has_stalled", has_stalled(progress, job, now_ms));
	const struct vrms_format state = sample(progress, job, now_ms);

	if (vrms_field_true(progress, "has_stalled")) {
		return vrms_format("the copy makes no progress; the storage may hang");
	}
	if (vrms_field_true(progress, "is_outrun")) {
		return vrms_format("the guest writes faster than the copy can follow");
	}
	return state;
}

void vrms_move_disk_note_rest(json_t *progress, int64_t now_ms)
{
	json_object_del(progress, "has_stalled");
	vrms_field_set_int(progress, "sample_ms", now_ms);
}

bool vrms_move_disk_is_hopeless(const json_t *progress)
{
	return vrms_field_true(progress, "is_outrun") || vrms_field_true(progress, "has_stalled");
}
