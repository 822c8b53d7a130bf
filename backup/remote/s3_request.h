/* s3_request.h - sends signed requests to one bucket with libcurl, and repeats those that fail for
 * a passing reason.
 *
 * Source: Amazon S3 API Reference, "Error responses", and User Guide, "Amazon S3 error best
 * practices".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_S3_REQUEST_H
#define VRMS_BACKUP_REMOTE_S3_REQUEST_H

#include <stdatomic.h>

#include "backup/policy/policy.h"
#include "backup/remote/s3_text.h"

struct vrms_s3; /* Several threads may use it at once. */

/* Reads the credentials, and sends nothing yet.  The caller owns the result.  `stop` ends requests
 * with -ECANCELED, and may be NULL. */
VRMS_MUST_CHECK int vrms_s3_open(const struct vrms_policy_remote *remote, const atomic_bool *stop,
				 struct vrms_s3 **ret_s3, struct vrms_error *error);
void vrms_s3_close(struct vrms_s3 *s3); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_s3 *, vrms_s3_close);

/* From now on a request is repeated for up to an hour, and not only for a minute.  `warn` gets a
 * sentence when an outage lasts, and one when it has ended.  No request may be running. */
void vrms_s3_wait_out_outages(struct vrms_s3 *s3, void (*warn)(const char *text));

const struct vrms_policy_remote *vrms_s3_remote(const struct vrms_s3 *s3);

/* The part of the URL after the bucket, with a slash at its end, or "". */
const char *vrms_s3_prefix(const struct vrms_s3 *s3);

/* The server's time in seconds since 1970.  Before its first answer this is the host's time. */
int64_t vrms_s3_now_s(const struct vrms_s3 *s3);

/* The content of a PUT. */
struct vrms_s3_body {
	const void *data; /* If it is NULL, `read` supplies the bytes. */
	int (*read)(void *context, void *buffer, size_t size, uint64_t offset);
	void *context;
	uint64_t bytes;
	uint8_t md5[VRMS_S3_MD5_BYTES];
};

struct vrms_s3_request {
	const char *method;
	const char *key;        /* The key is relative to the prefix.  NULL means the bucket. */
	const char *query;      /* The query is escaped and sorted. */
	const char *headers[3]; /* "name:value" in lower case, up to a NULL. */
	const struct vrms_s3_body *body;
	size_t answer_bytes_max; /* An answer of 64 KiB is always accepted. */
};

struct vrms_s3_answer {
	long status;
	char *data;
	size_t size;
	char version[VRMS_S3_TEXT_BYTES];
};

void vrms_s3_answer_done(struct vrms_s3_answer *answer); /* accepts a zeroed one */

/* Returns 0 for a status of 2xx.  The caller calls _done on the answer in every case.
 *
 * Returns -ENOENT if the key or version does not exist, -EACCES for any other refusal, -ETIMEDOUT
 * or -ECOMM if the server cannot be reached or stays busy, -EFBIG for too long an answer, or the
 * error of the body's `read`.  So no fault of the network counts as damage of the stored data.
 * A download returns -ENOMEDIUM if the object is archived, and -EIO if the server keeps failing at
 * the same byte of it while it sends the first object that was downloaded, usually a state. */
VRMS_MUST_CHECK int vrms_s3_send(struct vrms_s3 *s3, const struct vrms_s3_request *request,
				 struct vrms_s3_answer *ret_answer, struct vrms_error *error);

#endif
