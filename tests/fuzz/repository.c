/* The targets for backup/repository/.  They correct the checksums of their input, or nothing would
 * get past those.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "backup/repository/coder.h"
#include "backup/repository/document.h"
#include "backup/repository/index_segment.h"
#include "backup/repository/lock_holder.h"
#include "backup/repository/pack_window.h"
#include "backup/repository/point.h"
#include "backup/repository/recovery_key.h"
#include "backup/repository/repository.h"
#include "backup/repository/repository_config.h"
#include "common/bytes.h"

/* In this store, every file has the same bytes. */
struct one_file {
	struct vrms_store port;
	uint8_t *data;
	size_t size;
};

static int open_it(void *context, const char *path, void **ret_file, uint64_t *ret_bytes,
		   struct vrms_error *error)
{
	struct one_file *file = context;

	*ret_file = file;
	*ret_bytes = file->size;
	return 0;
}

static int read_it(void *context, void *buffer, size_t size, uint64_t offset)
{
	const struct one_file *file = context;

	if (offset > file->size || size > file->size - offset) {
		return -EBADMSG;
	}
	memcpy(buffer, file->data + offset, size);
	return 0;
}

static void close_it(void *context)
{
}

/* Copies the bytes, and fills them up to `room` with zeros.  The caller frees .data. */
static void one_file_init(struct one_file *file, const uint8_t *data, size_t size, size_t room)
{
	file->port = (struct vrms_store){.context = file,
					 .open = open_it,
					 .read = read_it,
					 .close = close_it};
	file->size = size < room ? room : size;
	file->data = vrms_xcalloc(1, file->size + 1);
	if (size > 0) {
		memcpy(file->data, data, size);
	}
}

static void read_all(const struct vrms_store *store)
{
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	json_t *value VRMS_CLEANUP(json_decrefp) = NULL;
	struct vrms_repository_config config;
	struct vrms_error error = {0};

	if (vrms_document_read(store, "points/vm/0000000001", NULL, &value, &error) < 0) {
		return;
	}
	if (vrms_point_decode(value, &point, &error) == 0) {
		json_t *again = vrms_point_encode(&point);

		json_decref(again);
	}
	(void)!vrms_repository_config_decode(value, &config, &error);
}

/* A document as it is, and as the JSON of one, with a point or the settings in it. */
FUZZ(document)
{
	struct one_file file;
	struct vrms_document_header header = {.payload_bytes = in->size,
					      .payload_checksum =
						  vrms_checksum(in->data, in->size)};

	one_file_init(&file, in->data, in->size, VRMS_DOCUMENT_HEADER_BYTES);
	read_all(&file.port); /* as it is */
	free(file.data);
	one_file_init(&file, NULL, 0, VRMS_DOCUMENT_HEADER_BYTES + in->size);
	vrms_document_header_encode(&header, file.data);
	if (in->size > 0) {
		memcpy(file.data + VRMS_DOCUMENT_HEADER_BYTES, in->data, in->size);
	}
	read_all(&file.port);
	free(file.data);
}

static void mend_index(struct one_file *file, const struct vrms_id *repository)
{
	struct vrms_index_header header = {
	    .repository = *repository,
	    .fan_bits = file->data[12] % 25,
	    .pack_count = vrms_le32_get(file->data + 32),
	    .entry_count = vrms_le32_get(file->data + 40),
	};
	uint64_t tables = (uint64_t)header.pack_count * VRMS_INDEX_PACK_BYTES +
			  4 * (((uint64_t)1 << header.fan_bits) + 1);
	uint64_t entries = header.entry_count * VRMS_INDEX_ENTRY_BYTES;
	uint64_t at = VRMS_INDEX_HEADER_BYTES + tables;

	if (at + entries + VRMS_INDEX_TAIL_BYTES <= file->size) {
		header.tables_checksum =
		    vrms_checksum(file->data + VRMS_INDEX_HEADER_BYTES, tables);
		vrms_le64_put(file->data + at + entries, vrms_checksum(file->data + at, entries));
		file->size = at + entries + VRMS_INDEX_TAIL_BYTES;
	}
	vrms_index_header_encode(&header, file->data);
}

/* A file of the index. */
FUZZ(index)
{
	static const struct vrms_id repository = {{1}};
	struct vrms_segment *segment = NULL;
	struct vrms_error error = {0};
	struct one_file file;

	one_file_init(&file, in->data, in->size,
		      VRMS_INDEX_HEADER_BYTES + VRMS_INDEX_TAIL_BYTES + 8);
	mend_index(&file, &repository);
	if (vrms_segment_open(&file.port, &repository, "x", in->size % 2 == 1, &segment, &error) ==
	    0) {
		struct vrms_name name = {{0}};
		uint64_t first;

		(void)!vrms_segment_check(segment);
		for (int i = 0; i < 256; i += 17) {
			name.bytes[0] = (uint8_t)i;
			(void)!vrms_segment_find(segment, &name, &first);
		}
		for (uint64_t i = 0; i < segment->entry_count; i++) {
			struct vrms_index_entry entry;

			if (vrms_segment_read(segment, i, 1, &entry) == 0) {
				(void)!vrms_segment_find(segment, &entry.name, &first);
				(void)!vrms_segment_match(segment, &entry.name,
							  (struct vrms_index_entry[2]){0}, 2,
							  &first);
				(void)!vrms_segment_pack(segment, entry.pack,
							 &(struct vrms_index_pack){0});
			}
		}
	}
	vrms_segment_free(segment);
	free(file.data);
}

enum { ENDS = VRMS_PACK_HEADER_BYTES + VRMS_PACK_TRAILER_BYTES };

static void seal(uint8_t *bytes, size_t size)
{
	vrms_le64_put(bytes + size, vrms_checksum(bytes, size));
}

static void mend_pack(struct one_file *file)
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

/* The table alone, as a look-up in a distant store reads it. */
static void read_table(const struct vrms_store *store, const struct vrms_id *id)
{
	struct vrms_pack_reader *reader VRMS_CLEANUP(vrms_pack_reader_closep) = NULL;
	struct vrms_pack_entry *entries VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_pack_reader_open_table(store, id, &reader, NULL) == 0) {
		(void)!vrms_pack_reader_stored_table(reader, &entries, &(size_t){0});
	}
}

/* A pack: its table, or its records when the table is damaged, and each block. */
FUZZ(pack)
{
	static const struct vrms_id id;
	struct vrms_pack_reader *reader = NULL;
	struct vrms_pack_entry *entries = NULL;
	struct vrms_error error = {0};
	struct one_file file;
	size_t count = 0;

	one_file_init(&file, in->data, in->size, ENDS);
	mend_pack(&file);
	read_table(&file.port, &id);
	if (vrms_pack_reader_open(&file.port, &id, NULL, &reader, &error) == 0 &&
	    vrms_pack_reader_table(reader, &entries, &count, &error) == 0) {
		read_blocks(reader, entries, count);
	}
	free(entries);
	vrms_pack_reader_close(reader);
	free(file.data);
}

/* A typed recovery key.  The last two bytes also change one character of a right key, which must
 * then be refused or give the same master key. */
FUZZ(recovery_key)
{
	static const struct vrms_key master = {{1, 2, 3}};
	static const struct vrms_id id = {{4}};
	char right[VRMS_RECOVERY_KEY_TEXT_BYTES];
	struct vrms_key key;

	assert(vrms_recovery_key_print(&master, &id, right, NULL) == 0);
	if (in->size >= 2) {
		right[in->data[in->size - 2] % strlen(right)] = in->text[in->size - 1];
	}
	const struct vrms_secret typed = {in->data, in->size}, changed = {right, strlen(right)};

	if (vrms_recovery_key_is(&typed)) {
		fuzz_ok(vrms_recovery_key_parse(&typed, &id, &key, &fuzz_error));
	}
	if (vrms_recovery_key_is(&changed) &&
	    fuzz_ok(vrms_recovery_key_parse(&changed, &id, &key, &fuzz_error))) {
		assert(memcmp(&key, &master, sizeof(key)) == 0);
	}
}

/* The name of a restore point, whose path stays in its directory, and the file of a lock. */
FUZZ(point_name)
{
	char vm[VRMS_VM_BYTES_MAX + 1], path[VRMS_POINT_FOLDER_BYTES];
	struct vrms_lock_holder holder;
	uint64_t sequence;

	if (fuzz_ok(vrms_point_name_parse(in->text, vm, &sequence, &fuzz_error)) &&
	    fuzz_ok(vrms_point_folder(vm, path, &fuzz_error))) {
		assert(strchr(path, '/') == strrchr(path, '/') && strstr(path, "/.") == NULL);
	}
	if (vrms_lock_holder_read(fuzz_text_file("lock", in->text), &holder) == 0) {
		free(vrms_lock_holder_print(&holder));
	}
}
