/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/s3_sign.h"

#include <errno.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#include "backup/remote/s3_text.h"
#include "backup/repository/format.h"
#include "common/ini.h"
#include "common/text.h"

enum { FILE_BYTES_MAX = 1 << 16, HASH_BYTES = SHA256_DIGEST_LENGTH };

/* Returns NULL, or the reason why the current line is wrong. */
static const char *take_line(struct vrms_ini *ini, struct vrms_s3_credentials *credentials)
{
	const char *name;
	char *value, *field;

	if (ini->text[0] == '[') { /* Amazon's tools write "[default]". */
		return NULL;
	}
	if (vrms_ini_setting(ini, &name, &value, NULL) < 0 ||
	    (strcasecmp(name, "aws_access_key_id") != 0 &&
	     strcasecmp(name, "aws_secret_access_key") != 0)) {
		return "the line sets neither aws_access_key_id nor aws_secret_access_key";
	}
	field =
	    strcasecmp(name, "aws_access_key_id") == 0 ? credentials->key_id : credentials->secret;
	if (field[0] != '\0') {
		return "the file has more than one pair of credentials";
	}
	if (snprintf(field, VRMS_S3_CREDENTIAL_BYTES, "%s", vrms_ini_unquote(value)) >=
	    VRMS_S3_CREDENTIAL_BYTES) {
		return "the value is too long";
	}
	return NULL;
}

int vrms_s3_credentials_read(const char *path, struct vrms_s3_credentials *ret_credentials,
			     struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};
	struct vrms_s3_credentials credentials = {"", ""};
	int rc = vrms_text_read(path, FILE_BYTES_MAX, &text, NULL, error);

	if (rc == 0) {
		rc = vrms_ini_begin(&ini, path, text, error);
	}
	if (rc < 0) {
		return rc;
	}
	while (vrms_ini_next(&ini)) {
		const char *problem = take_line(&ini, &credentials);

		if (problem != NULL) {
			return vrms_error_set(error, -EINVAL, "%s:%d: %s", path, ini.line, problem);
		}
	}
	if (credentials.key_id[0] == '\0' || credentials.secret[0] == '\0') {
		return vrms_error_set(error, -EINVAL,
				      "%s must set aws_access_key_id and aws_secret_access_key",
				      path);
	}
	*ret_credentials = credentials;
	return 0;
}

static void print_names(const char *const *headers, FILE *to)
{
	for (size_t i = 0; headers[i] != NULL; i++) {
		fprintf(to, "%s%.*s", i > 0 ? ";" : "", (int)strcspn(headers[i], ":"), headers[i]);
	}
}

/* Computes the hash of the canonical request, in hexadecimal. */
static bool hash_request(const struct vrms_s3_signing *signing, char *ret_text)
{
	char *request VRMS_CLEANUP(vrms_freep) = NULL;
	uint8_t hash[HASH_BYTES];
	size_t size;
	FILE *to = open_memstream(&request, &size);

	if (to == NULL) {
		return false;
	}
	fprintf(to, "%s\n%s\n%s\n", signing->method, signing->path, signing->query);
	for (size_t i = 0; signing->headers[i] != NULL; i++) {
		fprintf(to, "%s\n", signing->headers[i]);
	}
	fputc('\n', to);
	print_names(signing->headers, to);
	fprintf(to, "\n%s", signing->payload_hash);
	if (fclose(to) != 0 || SHA256((const uint8_t *)request, size, hash) == NULL) {
		return false;
	}
	vrms_hex_print(hash, sizeof(hash), ret_text);
	return true;
}

/* Each text is signed with the signature of the one before it. */
static bool sign_in_turn(const char *secret, const char *const *texts, char *ret_text)
{
	uint8_t key[4 + VRMS_S3_CREDENTIAL_BYTES], next[HASH_BYTES];
	int size = snprintf((char *)key, sizeof(key), "AWS4%s", secret);

	for (; *texts != NULL; texts++, size = HASH_BYTES) {
		if (HMAC(EVP_sha256(), key, size, (const uint8_t *)*texts, strlen(*texts), next,
			 NULL) == NULL) {
			return false;
		}
		memcpy(key, next, sizeof(next));
	}
	vrms_hex_print(key, HASH_BYTES, ret_text);
	return true;
}

char *vrms_s3_sign(const struct vrms_s3_signing *signing)
{
	struct vrms_s3_time now = vrms_s3_time(signing->time_s, true);
	char day[9], scope[320], hash[2 * HASH_BYTES + 1], text[512], signature[2 * HASH_BYTES + 1];
	const char *const texts[] = {day, signing->region, "s3", "aws4_request", text, NULL};
	char *header VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;

	if (!hash_request(signing, hash)) {
		return NULL;
	}
	snprintf(day, sizeof(day), "%.8s", now.text);
	snprintf(scope, sizeof(scope), "%s/%.255s/s3/aws4_request", day, signing->region);
	snprintf(text, sizeof(text), "AWS4-HMAC-SHA256\n%s\n%s\n%s", now.text, scope, hash);
	FILE *to = sign_in_turn(signing->credentials->secret, texts, signature)
		       ? open_memstream(&header, &size)
		       : NULL;

	if (to == NULL) {
		return NULL;
	}
	fprintf(to, "Authorization:AWS4-HMAC-SHA256 Credential=%s/%s,SignedHeaders=",
		signing->credentials->key_id, scope);
	print_names(signing->headers, to);
	fprintf(to, ",Signature=%s", signature);
	return fclose(to) == 0 ? VRMS_TAKE(header) : NULL;
}
