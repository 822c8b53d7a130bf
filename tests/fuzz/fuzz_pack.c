/* Packs: the table, or the records when it is damaged, and each block.  Checksums are made right.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdlib.h>
#include <string.h>

#include "backup/repository/coder.h"
#include "backup/repository/pack_window.h"
#include "backup/repository/repository.h"
#include "common/bytes.h"
#include "tests/fuzz/one_file.h"

enum { ENDS = VRMS_PACK_HEADER_BYTES + VRMS_PACK_TRAILER_BYTES };

static void seal(uint8_t *bytes, size_t size)
{
	vrms_le64_put(bytes + size, vrms_checksum(bytes, size));
}

static void mend(struct one_file *file)
{
	struct vrms_pack_header header = {.kind = VRMS_PACK_DATA, .generation = 1};
	uint8_t *trailer = file->data + file->size - VRMS_PACK_TRAILER_BYTES;
	uint64_t at = VRMS_PACK_HEADER_BYTES, table = vrms_le64_get(trailer + 16);

	vrms_pack_header_encode(&header, file->data);
	while (at + VRMS_RECORD_HEADER_BYTES <= file->size) { /* records one behind the other */
		memcpy(file->data + at, "VBLK", 4);
		seal(file->data + at, VRMS_RECORD_HEADER_BYTES - 8);
		at += VRMS_RECORD_HEADER_BYTES + (uint64_t)vrms_le32_get(file->data + at + 12);
	}
	if (table <= (uint64_t)(trailer - file->data)) {
		vrms_le64_put(trailer + 24, vrms_checksum(file->data + table,
							  (size_t)(trailer - file->data) - table));
	}
	memcpy(trailer, "VRMSEND\n", 8);
	seal(trailer, VRMS_PACK_TRAILER_BYTES - 8);
}

static void read_blocks(const struct vrms_pack_reader *reader,
			const struct vrms_pack_entry *entries, size_t count)
{
	static uint8_t raw[VRMS_BLOCK_BYTES_MAX];
	static struct vrms_coder *coder;
	struct vrms_coder_config config = {.hash = VRMS_HASH_SHA256,
					   .is_compressing = true,
					   .level = 1};
	struct vrms_pack_window *window = vrms_pack_window_new();
	struct vrms_error error = {0};

	if (window == NULL || (coder == NULL && vrms_coder_new(&config, &coder, &error) < 0)) {
		abort();
	}
	for (size_t i = 0; i < count && i < 64; i++) {
		struct vrms_block block;

		/* As backup/repository/block_reader.c does. */
		if (vrms_pack_window_get(window, reader, &entries[i], &block, &error) == 0 &&
		    block.raw_bytes <= sizeof(raw)) {
			struct vrms_record_header header = {.encoding = block.encoding,
							    .raw_bytes = block.raw_bytes};

			(void)!vrms_coder_expand(coder, &header, block.data, block.size, raw);
		}
	}
	vrms_pack_window_free(window);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct vrms_id id;
	struct vrms_pack_reader *reader = NULL;
	struct vrms_pack_entry *entries = NULL;
	struct vrms_error error = {0};
	struct one_file file;
	size_t count = 0;

	one_file_init(&file, data, size, ENDS);
	mend(&file);
	if (vrms_pack_reader_open(&file.port, &id, NULL, &reader, &error) == 0 &&
	    vrms_pack_reader_table(reader, &entries, &count, &error) == 0) {
		read_blocks(reader, entries, count);
	}
	free(entries);
	vrms_pack_reader_close(reader);
	free(file.data);
	return 0;
}
