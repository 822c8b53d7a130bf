/* s3.h - the operations on versions of objects that a locked copy needs.
 *
 * A lock protects a version and not a name, so every operation names a version.  Keys are relative
 * to the remote's prefix.  The errors are those of vrms_s3_send(), and -EPROTO for an answer that
 * makes no sense.
 *
 * Source: Amazon S3 API Reference, under the name that each function gives.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_S3_H
#define VRMS_BACKUP_REMOTE_S3_H

#include <errno.h>

#include "backup/remote/s3_request.h"

/* So many small requests are under way at once, so that their round trips overlap. */
enum { VRMS_S3_THREADS = 16 };

/* Returns a body for borrowed bytes. */
struct vrms_s3_body vrms_s3_body_of(const void *data, size_t size);

/* PutObject with a lock in compliance mode.  The caller frees the id of the new version.  Returns
 * -ENOLCK if the server keeps no versions. */
VRMS_MUST_CHECK int vrms_s3_put(struct vrms_s3 *s3, const char *key,
				const struct vrms_s3_body *body, int64_t until_s, char **ret_id,
				struct vrms_error *error);

/* GetObject for a range, which must lie inside the object. */
VRMS_MUST_CHECK int vrms_s3_get(struct vrms_s3 *s3, const char *key, const char *id, void *ret_data,
				size_t size, uint64_t offset, struct vrms_error *error);

/* Downloads a version.  Returns 1 if it has this MD5 digest, and 0 if it has another one or the
 * server refuses or is unable to send it. */
VRMS_MUST_CHECK int vrms_s3_has_digest(struct vrms_s3 *s3, const struct vrms_s3_version *version,
				       const uint8_t *md5, struct vrms_error *error);

/* ListObjectVersions for all keys that begin with `below`.  The caller calls _done on the list in
 * every case. */
VRMS_MUST_CHECK int vrms_s3_list(struct vrms_s3 *s3, const char *below,
				 struct vrms_s3_versions *ret_versions, struct vrms_error *error);

/* GetObjectRetention.  Returns the end of the version's lock in compliance mode, 0 if it has no
 * such lock, or a negative errno. */
int64_t vrms_s3_lock_end_s(struct vrms_s3 *s3, const char *key, const char *id,
			   struct vrms_error *error);

/* PutObjectRetention: makes sure that the version is locked at least until that time. */
VRMS_MUST_CHECK int vrms_s3_extend(struct vrms_s3 *s3, const char *key, const char *id,
				   int64_t until_s, struct vrms_error *error);

/* DeleteObject for one version.  A server refuses a locked one with -EACCES. */
VRMS_MUST_CHECK int vrms_s3_delete(struct vrms_s3 *s3, const char *key, const char *id,
				   struct vrms_error *error);

/* Returns true for a failure that concerns one object, so that requests for others may succeed. */
static inline bool vrms_s3_is_refusal(int rc)
{
	return rc == -EACCES || rc == -ENOENT || rc == -EPROTO || rc == -EIO || rc == -ENOMEDIUM;
}

#define VRMS_S3_LOCK_TEST_KEY "lock-test"

/* Stores a small locked object, extends its lock, and tries to shorten that and to delete it.
 * Returns -ENOLCK unless the object survives that with its lock. */
VRMS_MUST_CHECK int vrms_s3_test_lock(struct vrms_s3 *s3, int64_t until_s,
				      struct vrms_error *error);

/* Returns 1 if the server deletes an object whose lock ends in 2106, or else 0.  Such a server
 * keeps 32 bits of the time, so extending a lock that far ends it (Ceph's issue 63537).  The object
 * stays unless the credentials may bypass governance mode, and is used again if `versions` has it.
 */
VRMS_MUST_CHECK int vrms_s3_test_overflow(struct vrms_s3 *s3,
					  const struct vrms_s3_versions *versions,
					  struct vrms_error *error);

#endif
