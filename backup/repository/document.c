/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/document.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/repository/format.h"

enum {
	SEALED_WITH = 32, /* leading header bytes that the tag protects */
	PLACE_AT = 10, /* in the salt: before it are random bytes, from here on those of the path */
	PURPOSE_BYTES = 400,
};

/* The salt says where the document belongs, to whoever has the key: so none can be put into the
 * place of another.  To a program that knows nothing of it the salt is as random as ever. */
static int bind_salt(const struct vrms_key *master, const char *path, struct vrms_id *salt,
		     struct vrms_error *error)
{
	char purpose[PURPOSE_BYTES];
	struct vrms_key place;
	int rc;

	memset(salt->bytes + PLACE_AT, 0, VRMS_ID_BYTES - PLACE_AT);
	snprintf(purpose, sizeof(purpose), "place %s", path);
	rc = vrms_key_derive(master, salt->bytes, purpose, &place, error);
	if (rc == 0) {
		memcpy(salt->bytes + PLACE_AT, place.bytes, VRMS_ID_BYTES - PLACE_AT);
	}
	return rc;
}

/* Those of earlier programs are not bound; the flag is sealed, so nobody can take it away. */
static int check_place(const struct vrms_key *master, const char *path,
		       const struct vrms_document_header *header, struct vrms_error *error)
{
	struct vrms_id salt = header->salt;
	int rc = header->is_bound ? bind_salt(master, path, &salt, error) : 0;

	if (rc == 0 && !vrms_id_is_equal(&salt, &header->salt)) {
		rc = vrms_error_set(error, -EBADMSG, "was made for another place");
	}
	return rc;
}

/* Each document has a key of its own, so its nonce may always be zero. */
static int prepare(const struct vrms_key *master, const uint8_t *bytes, struct vrms_key *key,
		   struct vrms_sealing *ret_sealing, struct vrms_error *error)
{
	struct vrms_sealing sealing = {
	    .key = key,
	    .associated = bytes,
	    .associated_bytes = SEALED_WITH,
	};

	*ret_sealing = sealing;
	return vrms_key_derive(master, bytes + 16, "document", key, error);
}

static int encode(const struct vrms_key *master, const char *path, const char *text, uint8_t *bytes,
		  size_t size, struct vrms_error *error)
{
	struct vrms_document_header header = {
	    .is_encrypted = master != NULL,
	    .is_bound = master != NULL,
	    .payload_bytes = size - VRMS_DOCUMENT_HEADER_BYTES,
	};
	uint8_t *payload = bytes + VRMS_DOCUMENT_HEADER_BYTES;
	struct vrms_sealing sealing;
	struct vrms_key key;
	int rc = vrms_random_fill(&header.salt, sizeof(header.salt), error);

	if (rc == 0 && master != NULL) {
		rc = bind_salt(master, path, &header.salt, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (master == NULL) {
		memcpy(payload, text, header.payload_bytes);
	} else {
		vrms_document_header_encode(&header, bytes);
		rc = prepare(master, bytes, &key, &sealing, error);
		if (rc == 0) {
			rc = vrms_seal(&sealing, text, strlen(text), payload, error);
		}
		if (rc < 0) {
			return rc;
		}
	}
	header.payload_checksum = vrms_checksum(payload, header.payload_bytes);
	vrms_document_header_encode(&header, bytes);
	return 0;
}

int vrms_document_write(const struct vrms_store *store, const char *path,
			const struct vrms_key *master, const json_t *value,
			struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    json_dumps(value, JSON_INDENT(1) | JSON_PRESERVE_ORDER);
	uint8_t *bytes VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	int rc;

	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "%s: out of memory", path);
	}
	size = VRMS_DOCUMENT_HEADER_BYTES + strlen(text) + (master != NULL ? VRMS_TAG_BYTES : 0);
	bytes = calloc(1, size);
	if (bytes == NULL || size > VRMS_DOCUMENT_BYTES_MAX) {
		return vrms_error_set(error, -EFBIG, "%s: too large a document", path);
	}
	rc = encode(master, path, text, bytes, size, error);
	return rc < 0 ? vrms_error_wrap(error, rc, "%s", path)
		      : vrms_store_put(store, path, bytes, size, error);
}

static int check(const uint8_t *bytes, size_t size, struct vrms_document_header *ret_header,
		 struct vrms_error *error)
{
	int rc;

	if (size < VRMS_DOCUMENT_HEADER_BYTES) {
		return vrms_error_set(error, -EBADMSG, "not a document of a backup repository");
	}
	rc = vrms_document_header_decode(bytes, ret_header, error);
	if (rc < 0) {
		return rc;
	}
	if (ret_header->payload_bytes != size - VRMS_DOCUMENT_HEADER_BYTES ||
	    ret_header->payload_checksum !=
		vrms_checksum(bytes + VRMS_DOCUMENT_HEADER_BYTES, ret_header->payload_bytes)) {
		return vrms_error_set(error, -EBADMSG, "damaged document");
	}
	return 0;
}

static int decode(const struct vrms_key *master, const char *path, uint8_t *bytes, size_t size,
		  json_t **ret_value, struct vrms_error *error)
{
	struct vrms_document_header header;
	uint8_t *payload = bytes + VRMS_DOCUMENT_HEADER_BYTES;
	struct vrms_sealing sealing;
	struct vrms_key key;
	json_error_t problem;
	size_t length;
	int rc = check(bytes, size, &header, error);

	if (rc < 0) {
		return rc;
	}
	if (master != NULL && !header.is_encrypted) {
		return vrms_error_set(error, -EBADMSG,
				      "was not sealed with the key of this repository");
	}
	length = header.payload_bytes;
	if (header.is_encrypted) {
		if (master == NULL) {
			return vrms_error_set(error, -ENOKEY, "encrypted, and no key was given");
		}
		rc = check_place(master, path, &header, error);
		if (rc == 0) {
			rc = prepare(master, bytes, &key, &sealing, error);
		}
		if (rc == 0) {
			rc = vrms_unseal(&sealing, payload, length, payload, error);
		}
		if (rc < 0) {
			return rc;
		}
		length -= VRMS_TAG_BYTES;
	}
	*ret_value = json_loadb((const char *)payload, length, JSON_REJECT_DUPLICATES, &problem);
	return *ret_value != NULL ? 0 : vrms_error_set(error, -EBADMSG, "%s", problem.text);
}

int vrms_document_read(const struct vrms_store *store, const char *path,
		       const struct vrms_key *master, json_t **ret_value, struct vrms_error *error)
{
	uint8_t *bytes VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	int rc = vrms_store_get(store, path, VRMS_DOCUMENT_BYTES_MAX, &bytes, &size);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", path);
	}
	rc = decode(master, path, bytes, size, ret_value, error);
	if (rc == -EBADMSG && store->fetch != NULL) {
		struct vrms_store uncached = vrms_store_uncached(store);

		vrms_error_clear(error);
		return vrms_document_read(&uncached, path, master, ret_value, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "%s", path) : 0;
}
