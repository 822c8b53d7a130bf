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

#include "backup/remote/s3_request.h"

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

/* ListObjectVersions for all keys that begin with `below`.  The caller calls _done on the list in
 * every case. */
VRMS_MUST_CHECK int vrms_s3_list(struct vrms_s3 *s3, const char *below,
				 struct vrms_s3_versions *ret_versions, struct vrms_error *error);

/* GetObjectRetention.  Returns 1 if the version is locked in compliance mode at least until that
 * time, or else 0. */
VRMS_MUST_CHECK int vrms_s3_is_locked(struct vrms_s3 *s3, const char *key, const char *id,
				      int64_t until_s, struct vrms_error *error);

/* PutObjectRetention: makes sure that the version is locked at least until that time. */
VRMS_MUST_CHECK int vrms_s3_extend(struct vrms_s3 *s3, const char *key, const char *id,
				   int64_t until_s, struct vrms_error *error);

/* DeleteObject for one version.  A server refuses a locked one with -EACCES. */
VRMS_MUST_CHECK int vrms_s3_delete(struct vrms_s3 *s3, const char *key, const char *id,
				   struct vrms_error *error);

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
