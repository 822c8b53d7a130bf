/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "backup/disk/differences.h"
#include "backup/repository/copy.h"
#include "tests/fakes/backup_world.h"
#include "tests/unit/unit.h"

enum { RECORD = VRMS_RECORD_HEADER_BYTES + BLOCK };

/* A distant view of a world's store, which counts the reads of data packs. */
static struct {
	const struct vrms_store *real;
	struct vrms_store port;
	atomic_uint_least64_t bytes, requests;
	uint64_t bytes_max;            /* The line is down after so many bytes; 0 means never. */
	struct store_memory *dies_too; /* It then takes no changes, as after a kill. */
} line;

static int line_read(void *file, void *buffer, size_t size, uint64_t offset)
{
	uint8_t head[VRMS_PACK_HEADER_BYTES];
	struct vrms_pack_header header;

	if (offset > 0 && line.real->read(file, head, sizeof(head), 0) == 0 &&
	    vrms_pack_header_decode(head, &header, NULL) == 0 && header.kind == VRMS_PACK_DATA) {
		if (line.bytes_max > 0 && line.bytes >= line.bytes_max) {
			if (line.dies_too != NULL) {
				store_memory_fail_at(line.dies_too, 1);
			}
			return -ECOMM;
		}
		line.bytes += size;
		line.requests++;
	}
	return line.real->read(file, buffer, size, offset);
}

static void move_away(struct world *world)
{
	line.real = world->store;
	line.port = *world->store;
	line.port.read = line_read;
	line.port.is_distant = true;
	line.bytes = line.requests = line.bytes_max = 0;
	world->store = &line.port;
	world_reopen(world);
}

/* Gives that share of the blocks new random bytes. */
static void change(struct world *world, uint8_t *disk, size_t blocks, unsigned int pct)
{
	for (size_t i = 0; i < blocks; i++) {
		bool is_changed = vrms_random_below(&world->random, 100) < pct;

		for (size_t at = 0; at < BLOCK && is_changed; at += sizeof(uint64_t)) {
			uint64_t noise = vrms_random_next(&world->random);

			memcpy(disk + i * BLOCK + at, &noise, sizeof(noise));
		}
	}
}

static void take(struct world *world, const char *vm, const uint8_t *disk, size_t blocks,
		 struct vrms_point *ret_point)
{
	struct source_memory memory = {.data = disk, .bytes = blocks * BLOCK};
	struct vrms_source source = source_memory_port(&memory);
	struct vrms_job_disk row = {.name = "vda", .mode = VRMS_MODE_FULL, .source = &source};
	struct vrms_take request = {.vm = vm, .mode = VRMS_MODE_FULL, .thread_count = 1};
	struct vrms_job job = {.take = &request, .generation = 1, .disks = &row, .disk_count = 1};
	struct vrms_error error = {0};

	vrms_point_done(ret_point);
	ck_assert_msg(vrms_job_run(world->repository, &job, ret_point, &error) == 0, "%s",
		      error.text);
}

static int write_memory(void *context, unsigned int lane, const void *data, size_t size,
			uint64_t offset)
{
	(void)lane;
	memcpy((uint8_t *)context + offset, data, size);
	return 0;
}

static int zero_memory(void *context, unsigned int lane, uint64_t size, uint64_t offset)
{
	(void)lane;
	memset((uint8_t *)context + offset, 0, size);
	return 0;
}

/* Restores the blocks that `differences` names, and checks that no other block is written. */
static void check_restore(struct world *world, const struct vrms_point *point, const uint8_t *disk,
			  const struct vrms_differences *differences)
{
	size_t bytes = point->parts->bytes;
	uint8_t *back VRMS_CLEANUP(vrms_freep) = memset(malloc(bytes), 0xff, bytes);
	uint8_t untouched[BLOCK];
	struct vrms_target target = {back, bytes, .lane_max = 4, .write = write_memory,
				     .zero = zero_memory};
	struct vrms_restore restore = {world->repository, point->parts, &target, 4,
				       .differences = differences};
	struct vrms_error error = {0};
	size_t wrong = 0;

	memset(untouched, 0xff, BLOCK);
	ck_assert_msg(vrms_restore_run(&restore, &error) == 0, "%s", error.text);
	for (size_t at = 0; at < bytes; at += BLOCK) {
		bool is_wanted = vrms_differences_has(differences, at / BLOCK);

		wrong += memcmp(back + at, is_wanted ? disk + at : untouched, BLOCK) != 0;
	}
	ck_assert_uint_eq(wrong, 0);
}

/* Counts the blocks that do not lie directly behind the disk's block before them. */
static size_t count_jumps(struct world *world, const struct vrms_tree *tree)
{
	struct vrms_block_reader *reader VRMS_CLEANUP(vrms_block_reader_freep) = NULL;
	struct vrms_location last = {0}, place;
	size_t jumps = 0;

	ck_assert_int_eq(vrms_block_reader_new(world->repository, &reader, NULL), 0);
	struct vrms_tree_cursor cursor = {.reader = reader, .tree = *tree};

	for (uint64_t i = 0; i < tree->block_count; i++, last = place) {
		const struct vrms_name *names;

		ck_assert_int_eq(vrms_tree_cursor_leaf(&cursor, i / VRMS_TREE_FAN, &names, NULL),
				 0);
		struct vrms_want want = {names[i % VRMS_TREE_FAN], 1, BLOCK};

		ck_assert_int_eq(vrms_block_reader_locate(reader, &want, &place, NULL), 0);
		jumps +=
		    place.pack != last.pack || place.entry.offset != last.entry.offset + RECORD;
	}
	return jumps;
}

START_TEST(a_prune_puts_each_newest_disk_together_in_its_order)
{
	enum { VMS = 3, BLOCKS = 200 };
	static const char *const names[VMS] = {"a", "b", "c"};
	static uint8_t disks[VMS][BLOCKS * BLOCK];
	struct world *world = world_new(1, false);
	struct vrms_point points[VMS] = {0};

	for (int day = 0; day < 3; day++) {
		for (int i = 0; i < VMS; i++) {
			change(world, disks[i], BLOCKS, day == 0 ? 100 : 30);
			take(world, names[i], disks[i], BLOCKS, &points[i]);
		}
	}
	ck_assert_uint_gt(count_jumps(world, &points[0].parts->tree), 50);
	ck_assert_int_eq(world_sweep(world, 100, NULL), 0);
	for (int i = 0; i < VMS; i++) {
		/* The disk begins somewhere, and one pack may end within it. */
		ck_assert_uint_le(count_jumps(world, &points[i].parts->tree), 2);
		check_restore(world, &points[i], disks[i], NULL);
		vrms_point_done(&points[i]);
	}
	world_free(world);
}
END_TEST

START_TEST(any_share_of_a_disk_downloads_at_most_130_percent_of_its_bytes)
{
	enum { BLOCKS = 2048 };
	static const unsigned int shares_pct[] = {1, 10, 50, 70, 90};
	static uint8_t disk[BLOCKS * BLOCK];
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct world *world = world_new(2, false);

	change(world, disk, BLOCKS, 100);
	take(world, "vm", disk, BLOCKS, &point);
	move_away(world);
	check_restore(world, &point, disk, NULL); /* It also loads the index. */
	for (size_t k = 0; k < VRMS_COUNT_OF(shares_pct); k++) {
		uint8_t bits[BLOCKS / NBBY] = {0};
		uint64_t count = 0;

		for (size_t i = 0; i < BLOCKS; i++) {
			if (vrms_random_below(&world->random, 100) < shares_pct[k]) {
				setbit(bits, i);
				count++;
			}
		}
		line.bytes = line.requests = 0;
		check_restore(world, &point, disk, &(struct vrms_differences){.bits = bits});
		ck_assert_uint_ge(line.bytes, count * RECORD);
		ck_assert_uint_le(line.bytes, count * RECORD * 13 / 10);
	}
	/* All gaps of the last share fit into the budget. */
	ck_assert_uint_le(line.requests, store_memory_count(world->memory, "packs/"));
	world_free(world);
}
END_TEST

START_TEST(a_disk_of_several_sections_with_zeros_and_repeated_blocks_comes_back)
{
	enum { BLOCKS = 30000, DISTINCT = 50 };
	uint8_t *disk VRMS_CLEANUP(vrms_freep) = calloc(BLOCKS, BLOCK);
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct world *world = world_new(3, false);

	change(world, disk, DISTINCT, 90);
	for (size_t i = DISTINCT; i < BLOCKS; i++) {
		memcpy(disk + i * BLOCK, disk + i % DISTINCT * BLOCK, BLOCK);
	}
	take(world, "vm", disk, BLOCKS, &point);
	move_away(world);
	check_restore(world, &point, disk, NULL);
	ck_assert_uint_le(line.bytes, 2 * DISTINCT * RECORD);
	world_free(world);
}
END_TEST

static void ignore_copied(void *context, const struct vrms_point *point, uint64_t there,
			  int64_t stored_bytes)
{
	(void)context, (void)point, (void)there, (void)stored_bytes;
}

static int copy_point(struct world *from, struct world *to, const struct vrms_point *point)
{
	struct vrms_fetched *fetched VRMS_CLEANUP(vrms_fetched_freep) = NULL;

	ck_assert_int_eq(vrms_fetched_read(to->repository, "away", &fetched, NULL), 0);
	struct vrms_copy copy = {from->repository, to->repository, fetched,
				 .copied = ignore_copied};

	line.bytes = 0;
	return vrms_copy_points(&copy, point, 1, NULL);
}

/* The source is encrypted, so its blocks have other names than those of the target. */
START_TEST(an_interrupted_copy_downloads_only_the_rest)
{
	enum { BLOCKS = 2560, MIB = 1 << 20 };
	static const struct {
		bool is_killed, is_pruned;
		uint64_t rest_mib;
	} rows[] = {{false, false, 4}, {true, false, 7}, {false, true, 11}};
	static uint8_t disk[BLOCKS * BLOCK];
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct world *from = world_new(4, true);

	change(from, disk, BLOCKS, 100);
	take(from, "vm", disk, BLOCKS, &point);
	move_away(from);
	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct vrms_point there VRMS_CLEANUP(vrms_point_done) = {0};
		struct world *to = world_new(5, false);

		line.bytes_max = 7 * MIB;
		line.dies_too = rows[i].is_killed ? to->memory : NULL;
		ck_assert_int_eq(copy_point(from, to, &point), -ECOMM);
		line.bytes_max = 0;
		store_memory_fail_at(to->memory, 0);
		world_reopen(to);
		if (rows[i].is_pruned) {
			ck_assert_int_eq(world_sweep(to, 50, NULL), 0);
		}
		ck_assert_int_eq(copy_point(from, to, &point), 0);
		ck_assert_uint_le(line.bytes, rows[i].rest_mib * MIB);
		ck_assert_int_eq(vrms_point_read(to->repository, "vm@1", &there, NULL), 0);
		check_restore(to, &there, disk, NULL);
		ck_assert_uint_eq(store_memory_count(to->memory, "unfinished."), 0);
		world_free(to);
	}
	world_free(from);
}
END_TEST

UNIT_MAIN("backup_distant", a_prune_puts_each_newest_disk_together_in_its_order,
	  any_share_of_a_disk_downloads_at_most_130_percent_of_its_bytes,
	  a_disk_of_several_sections_with_zeros_and_repeated_blocks_comes_back,
	  an_interrupted_copy_downloads_only_the_rest)
