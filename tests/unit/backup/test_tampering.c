/* What somebody else wrote into a repository, or took out of it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/repository/document.h"
#include "backup/repository/mirrored.h"
#include "tests/fakes/backup_world.h"
#include "tests/unit/unit.h"

static const char vm[] = "vm 1";

static void copy_file(struct world *world, const char *from, const char *to)
{
	uint8_t *data;
	size_t size;

	ck_assert_int_eq(vrms_store_get(world->store, from, 1 << 20, &data, &size), 0);
	ck_assert_int_eq(vrms_store_put(world->store, to, data, size, NULL), 0);
	free(data);
}

static struct world *world_with_a_point(uint64_t seed, bool is_encrypted)
{
	struct world *world = world_new(seed, is_encrypted);

	world_live(world);
	world_must_take(world, VRMS_MODE_FULL);
	return world;
}

START_TEST(a_key_for_what_is_not_encrypted_is_refused)
{
	struct world *world = world_new(1, false);
	struct vrms_repository *repository = NULL;
	struct vrms_error error = {0};

	ck_assert_int_eq(vrms_repository_open(world->store, &world->secret, &repository, &error),
			 -EKEYREJECTED);
	ck_assert_ptr_nonnull(strstr(error.text, "is not encrypted"));
	world_free(world);
}
END_TEST

START_TEST(a_document_that_is_not_sealed_counts_for_nothing)
{
	struct world *world = world_with_a_point(2, true);
	struct vrms_point point;
	json_t *value;

	ck_assert_int_eq(vrms_point_read(world->repository, vm, &point, NULL), 0);
	value = vrms_point_encode(&point);
	vrms_point_done(&point);
	ck_assert_int_eq(vrms_document_write(world->store, "points/vm%201/0000000001", NULL, value,
					     NULL),
			 0);
	ck_assert_int_eq(vrms_point_read(world->repository, vm, &point, NULL), -EBADMSG);
	json_decref(value);
	world_free(world);
}
END_TEST

START_TEST(a_sealed_document_counts_in_its_own_place_only)
{
	struct world *world = world_with_a_point(3, true);
	const struct vrms_key *master = vrms_repository_master(world->repository);
	json_t *value = json_pack("[s]", "a"), *again = NULL;

	ck_assert_int_eq(vrms_document_write(world->store, "verified", master, value, NULL), 0);
	ck_assert_int_eq(vrms_document_read(world->store, "verified", master, &again, NULL), 0);
	json_decref(again);
	copy_file(world, "verified", "damaged");
	ck_assert_int_eq(vrms_document_read(world->store, "damaged", master, &again, NULL),
			 -EBADMSG);
	json_decref(value);
	world_free(world);
}
END_TEST

/* Says of the point's disk what `member` is to be; returns what reading the point gives. */
static int read_with(struct world *world, const char *member, json_int_t number)
{
	struct vrms_point point = {0};
	json_t *value;
	int rc;

	ck_assert_int_eq(vrms_point_read(world->repository, vm, &point, NULL), 0);
	value = vrms_point_encode(&point);
	vrms_point_done(&point);
	copy_file(world, "points/vm%201/0000000001", "kept");
	json_object_set_new(json_array_get(json_object_get(value, "parts"), 0), member,
			    json_integer(number));
	ck_assert_int_eq(vrms_document_write(world->store, "points/vm%201/0000000001", NULL, value,
					     NULL),
			 0);
	json_decref(value);
	rc = vrms_point_read(world->repository, vm, &point, NULL);
	vrms_point_done(&point);
	copy_file(world, "kept", "points/vm%201/0000000001");
	return rc;
}

START_TEST(sizes_that_contradict_each_other_are_damage)
{
	struct world *world = world_with_a_point(4, false);

	ck_assert_int_eq(read_with(world, "bytes", DISK_BYTES), 0);
	ck_assert_int_eq(read_with(world, "bytes", DISK_BYTES + BLOCK), -EBADMSG);
	ck_assert_int_eq(read_with(world, "bytes", 100), -EBADMSG);
	ck_assert_int_eq(read_with(world, "bytes", INT64_MAX), -EBADMSG);
	ck_assert_int_eq(read_with(world, "bytes", -1), -EBADMSG);
	ck_assert_int_eq(read_with(world, "blocks", 1), -EBADMSG);
	ck_assert_int_eq(read_with(world, "blocks", INT64_MAX), -EBADMSG);
	world_free(world);
}
END_TEST

START_TEST(lost_settings_and_keys_have_a_copy)
{
	static const char *const paths[] = {VRMS_REPOSITORY_PATH, VRMS_KEYS_PATH};
	struct world *world = world_with_a_point(5, true);

	for (size_t i = 0; i < VRMS_COUNT_OF(paths); i++) {
		ck_assert(!vrms_mirrored_is_damaged(world->store, paths[i]));
		ck_assert_int_eq(world->store->remove(world->store->context, paths[i], NULL), 0);
		ck_assert(vrms_mirrored_is_damaged(world->store, paths[i]));
		world_reopen(world);
		ck_assert_uint_eq(world_check_all(world), 1);
		ck_assert_int_eq(vrms_mirrored_repair(world->store, paths[i], NULL), 0);
		ck_assert(!vrms_mirrored_is_damaged(world->store, paths[i]));
	}
	world_free(world);
}
END_TEST

START_TEST(a_damaged_point_can_be_named_and_removed)
{
	struct world *world = world_with_a_point(6, false);
	char name[VRMS_VM_BYTES_MAX + 1];
	struct vrms_point damaged = {.vm = name}, point;

	ck_assert_ptr_nonnull(store_memory_damage(world->memory, "points/", 0, 100));
	ck_assert_int_eq(vrms_point_read(world->repository, vm, &point, NULL), -EBADMSG);
	ck_assert_int_eq(vrms_point_locate(world->repository, vm, name, &damaged.sequence, NULL),
			 0);
	ck_assert_uint_eq(damaged.sequence, 1);
	ck_assert_int_eq(vrms_point_remove(world->repository, &damaged, NULL), 0);
	ck_assert_int_eq(vrms_point_read(world->repository, vm, &point, NULL), -ENOENT);
	world_free(world);
}
END_TEST

START_TEST(an_init_that_was_killed_can_be_repeated)
{
	struct vrms_repository_config config = {.block_bytes = BLOCK,
						.pack_bytes = 1 << 20,
						.hash = VRMS_HASH_SHA256,
						.level = 1};
	struct vrms_error error = {0};
	int rc = -EIO;

	for (uint64_t call = 1; rc < 0; call++) {
		struct store_memory *memory = store_memory_new();
		const struct vrms_store *store = store_memory_port(memory);
		struct vrms_repository *repository = NULL;

		store_memory_fail_at(memory, call);
		rc = vrms_repository_create(store, &config, NULL, &error);
		store_memory_fail_at(memory, 0);
		if (rc < 0 && vrms_repository_open(store, NULL, &repository, NULL) < 0) {
			ck_assert_msg(vrms_repository_create(store, &config, NULL, &error) == 0,
				      "after call %u: %s", (unsigned int)call, error.text);
		}
		vrms_repository_close(repository);
		store_memory_free(memory);
	}
}
END_TEST

START_TEST(a_folder_with_files_of_others_is_no_place_for_a_repository)
{
	static const char *const paths[] = {"tmp/letter.txt", "keys/house", "packs/x", "photos"};
	struct vrms_repository_config config = {.block_bytes = BLOCK,
						.pack_bytes = 1 << 20,
						.hash = VRMS_HASH_SHA256,
						.level = 1};

	for (size_t i = 0; i < VRMS_COUNT_OF(paths); i++) {
		struct store_memory *memory = store_memory_new();
		const struct vrms_store *store = store_memory_port(memory);

		ck_assert_int_eq(store->folder(store->context, "tmp", NULL), 0);
		ck_assert_int_eq(vrms_store_put(store, paths[i], "x", 1, NULL), 0);
		ck_assert_int_eq(vrms_repository_create(store, &config, NULL, NULL), -ENOTEMPTY);
		store_memory_free(memory);
	}
}
END_TEST

START_TEST(names_of_any_length_have_a_folder_of_their_own)
{
	char long_name[VRMS_VM_BYTES_MAX + 2], first[VRMS_POINT_FOLDER_BYTES],
	    second[VRMS_POINT_FOLDER_BYTES];

	ck_assert_int_eq(vrms_point_folder("R&D", first, NULL), 0);
	ck_assert_str_eq(first, "points/R%26D");
	memset(long_name, 0xe5, sizeof(long_name));
	long_name[VRMS_VM_BYTES_MAX] = '\0';
	ck_assert_int_eq(vrms_point_folder(long_name, first, NULL), 0);
	ck_assert_uint_le(strlen(first), strlen("points/") + 255);
	long_name[VRMS_VM_BYTES_MAX - 1] = 'x';
	ck_assert_int_eq(vrms_point_folder(long_name, second, NULL), 0);
	ck_assert_str_ne(first, second);
	long_name[VRMS_VM_BYTES_MAX] = 'x';
	long_name[VRMS_VM_BYTES_MAX + 1] = '\0';
	ck_assert_int_eq(vrms_point_folder(long_name, second, NULL), -EINVAL);
}
END_TEST

/* As many generations as a self-contained full every week makes in a year. */
START_TEST(deduplication_has_no_last_generation)
{
	struct world *world = world_with_a_point(7, false);
	uint64_t before;

	for (int i = 0; i < 52; i++) {
		world->generation++;
		world_must_take(world, VRMS_MODE_FULL);
	}
	before = store_memory_bytes(world->memory, "packs/");
	world_must_take(world, VRMS_MODE_FULL);
	ck_assert_uint_eq(store_memory_bytes(world->memory, "packs/"), before);
	world_free(world);
}
END_TEST

UNIT_MAIN("backup_tampering", a_key_for_what_is_not_encrypted_is_refused,
	  a_document_that_is_not_sealed_counts_for_nothing,
	  a_sealed_document_counts_in_its_own_place_only,
	  sizes_that_contradict_each_other_are_damage, lost_settings_and_keys_have_a_copy,
	  a_damaged_point_can_be_named_and_removed, an_init_that_was_killed_can_be_repeated,
	  a_folder_with_files_of_others_is_no_place_for_a_repository,
	  names_of_any_length_have_a_folder_of_their_own, deduplication_has_no_last_generation)
