/* s3_sign.h - signs a request with AWS Signature Version 4.
 *
 * libcurl has CURLOPT_AWS_SIGV4, but its versions 7.88 and 8.14 encode a query differently, and no
 * spelling of a plus sign in a version id passes both.
 *
 * Source: Amazon S3 API Reference, "Signature Calculations for the Authorization Header".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_S3_SIGN_H
#define VRMS_BACKUP_REMOTE_S3_SIGN_H

#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

enum { VRMS_S3_CREDENTIAL_BYTES = 256 };

struct vrms_s3_credentials {
	char key_id[VRMS_S3_CREDENTIAL_BYTES], secret[VRMS_S3_CREDENTIAL_BYTES];
};

/* Reads a file with aws_access_key_id and aws_secret_access_key.  No error quotes a line of it. */
VRMS_MUST_CHECK int vrms_s3_credentials_read(const char *path,
					     struct vrms_s3_credentials *ret_credentials,
					     struct vrms_error *error);

struct vrms_s3_signing {
	const struct vrms_s3_credentials *credentials;
	const char *region;
	int64_t time_s;
	const char *method;
	const char *path, *query;   /* Both are escaped, and the query is sorted. */
	const char *const *headers; /* "name:value", in lower case and sorted, up to a NULL. */
	const char *payload_hash;
};

/* Returns the header "Authorization:...", which the caller frees.  NULL means a lack of memory. */
char *vrms_s3_sign(const struct vrms_s3_signing *signing);

#endif
