/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "hypervisor/libvirt/block_jobs.h"
#include "hypervisor/inventory.h"
#include "hypervisor/libvirt/libvirt_call.h"

static int on_save(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	return virDomainSaveFlags(domain, call->text, NULL, 0) < 0 ? -1 : 0;
}

static int save(struct vrms_hypervisor *hypervisor, const char *uuid, const char *path,
		struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_save, .text = path};

	return vrms_libvirt_run(hypervisor, uuid, &call, error);
}

static int on_restore(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	return virDomainRestoreFlags(connection, call->text, NULL, VIR_DOMAIN_SAVE_RUNNING);
}

static int restore(struct vrms_hypervisor *hypervisor, const char *path, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_connection = on_restore, .text = path};

	return vrms_libvirt_run(hypervisor, NULL, &call, error);
}

enum { AGAIN_MS = 200, TRY_MS_MAX = 5000 };

/* Half of the time, so that the last refusal is still heard. */
static int64_t try_until_ms(const struct vrms_hypervisor *hypervisor)
{
	const struct vrms_libvirt *libvirt = hypervisor->context;
	int64_t now_ms = vrms_clock_now_ms(libvirt->clock);
	int64_t half_ms = (hypervisor->deadline_ms - now_ms) / 2;

	return now_ms + (half_ms < TRY_MS_MAX ? half_ms : TRY_MS_MAX);
}

/* Several starts on one host may bring up the same thing: who is not the first is refused, until it
 * is active.  Returns true when it is worth another try. */
static bool may_try_again(struct vrms_libvirt_call *call)
{
	struct vrms_deadline deadline = vrms_deadline_at(call->libvirt->clock, call->number);

	return vrms_deadline_pause(&deadline, AGAIN_MS);
}

/* An active one is refreshed, for new files count as its volumes only then; while somebody makes a
 * volume in it that is refused, and it is as good as before. */
static int on_start_pool(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	virStoragePoolPtr pool = virStoragePoolLookupByName(connection, call->text);

	if (pool == NULL) {
		return -1;
	}
	int rc;
	do {
		bool is_active = virStoragePoolIsActive(pool) == 1;

		if (is_active) {
			(void)virStoragePoolRefresh(pool, 0);
		}
		rc = is_active ? 0 : virStoragePoolCreate(pool, 0);
	} while (rc < 0 && may_try_again(call));
	rc = rc < 0 ? vrms_libvirt_take_error(&call->job.error) : 0; /* freeing forgets it */
	(void)virStoragePoolFree(pool);
	return rc;
}

static int start_pool(struct vrms_hypervisor *hypervisor, const char *name,
		      struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_connection = on_start_pool,
					 .text = name,
					 .number = try_until_ms(hypervisor)};
	int rc = vrms_libvirt_run(hypervisor, NULL, &call, error);

	return rc < 0 ? vrms_error_wrap(error, rc, "storage pool \"%s\"", name) : 0;
}

static int on_start_network(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	virNetworkPtr network = virNetworkLookupByName(connection, call->text);

	if (network == NULL) {
		return -1;
	}
	int rc;
	do {
		rc = virNetworkIsActive(network) == 1 ? 0 : virNetworkCreate(network);
	} while (rc < 0 && may_try_again(call));
	rc = rc < 0 ? vrms_libvirt_take_error(&call->job.error) : 0;
	(void)virNetworkFree(network);
	return rc;
}

static int start_network(struct vrms_hypervisor *hypervisor, const char *name,
			 struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_connection = on_start_network,
					 .text = name,
					 .number = try_until_ms(hypervisor)};
	int rc = vrms_libvirt_run(hypervisor, NULL, &call, error);

	return rc < 0 ? vrms_error_wrap(error, rc, "network \"%s\"", name) : 0;
}

int vrms_inventory_find_volume(void *connection, const char *pool_name, const char *name,
			       char ret_path[PATH_MAX])
{
	virStoragePoolPtr pool = virStoragePoolLookupByName(connection, pool_name);
	virStorageVolPtr volume = pool == NULL ? NULL : virStorageVolLookupByName(pool, name);
	char *path VRMS_CLEANUP(vrms_freep) = volume == NULL ? NULL : virStorageVolGetPath(volume);

	if (volume != NULL) {
		(void)virStorageVolFree(volume);
	}
	if (pool != NULL) {
		(void)virStoragePoolFree(pool);
	}
	return path != NULL && snprintf(ret_path, PATH_MAX, "%s", path) < PATH_MAX ? 0 : -ENOENT;
}

/* call->text: "pool/volume"; a pool's name has no slash (virStoragePoolDefParseXML()). */
static int on_find_volume(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	char names[PATH_MAX], path[PATH_MAX], *name = strcpy(names, call->text);
	const char *pool = strsep(&name, "/");

	if (vrms_inventory_find_volume(connection, pool, name, path) < 0) {
		return vrms_error_set(&call->job.error, -ENOENT, "libvirt has no volume %s",
				      call->text);
	}
	call->result = strdup(path);
	return call->result == NULL ? -ENOMEM : 0;
}

static int find_volume(struct vrms_hypervisor *hypervisor, const char *pool, const char *volume,
		       char ret_path[PATH_MAX], struct vrms_error *error)
{
	char names[PATH_MAX];

	(void)snprintf(names, sizeof(names), "%.255s/%s", pool, volume);
	struct vrms_libvirt_call call = {.on_connection = on_find_volume, .text = names};
	int rc = vrms_libvirt_run(hypervisor, NULL, &call, error);

	if (rc == 0) {
		(void)snprintf(ret_path, PATH_MAX, "%s", call.result);
		free(call.result);
	}
	return rc;
}

enum { DISK_COUNT_MAX = 64, DISK_TEXT_BYTES = 1024 };

static int on_get_disk_errors(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	virDomainDiskError errors[DISK_COUNT_MAX];
	int count = virDomainGetDiskErrors(domain, errors, DISK_COUNT_MAX, 0);
	size_t used = 0;

	call->result = calloc(1, DISK_TEXT_BYTES);
	if (count < 0 || call->result == NULL) {
		return count < 0 ? -1 : -ENOMEM;
	}
	for (int i = 0; i < count; i++) {
		int size = snprintf(call->result + used, DISK_TEXT_BYTES - used, "%s%s: %s",
				    i == 0 ? "" : ", ", errors[i].disk,
				    errors[i].error == VIR_DOMAIN_DISK_ERROR_NO_SPACE ? "no space"
										      : "error");
		if (size > 0 && (size_t)size < DISK_TEXT_BYTES - used) {
			used += (size_t)size;
		}
		free(errors[i].disk);
	}
	return 0;
}

static int get_disk_errors(struct vrms_hypervisor *hypervisor, const char *uuid, char *buffer,
			   size_t buffer_bytes, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_get_disk_errors};
	int rc = vrms_libvirt_run(hypervisor, uuid, &call, error);

	if (rc == 0) {
		(void)snprintf(buffer, buffer_bytes, "%s", call.result);
		free(call.result);
	}
	return rc;
}

/* For a block device, the allocation is QEMU's wr_highest_offset (qemuDomainGetBlockInfo()), which
 * also counts a write that has failed (bdrv_co_write_req_finish() in QEMU's block/io.c). */
static int on_get_disk_room(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	virDomainBlockInfo info;

	if (vrms_block_jobs_query_disk(domain, call->text, &info) < 0) {
		return -1;
	}
	call->number = (int64_t)info.physical - (int64_t)info.allocation;
	return 0;
}

static int get_disk_room(struct vrms_hypervisor *hypervisor, const char *uuid, const char *target,
			 int64_t *ret_bytes, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_get_disk_room, .text = target};
	int rc = vrms_libvirt_run(hypervisor, uuid, &call, error);

	if (rc == 0) {
		*ret_bytes = call.number;
	}
	return rc;
}

static int on_hold_block_jobs(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	int *lock = &call->libvirt->block_jobs_lock;

	if (call->flags == 0) {
		return vrms_block_jobs_release(domain, lock, &call->job.error);
	}
	vrms_block_jobs_interrupt(domain, lock);
	return 0;
}

static int hold_block_jobs(struct vrms_hypervisor *hypervisor, const char *uuid, bool holds,
			   struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_hold_block_jobs, .flags = holds};

	return vrms_libvirt_run(hypervisor, uuid, &call, error);
}

const struct vrms_hypervisor_storage_ops vrms_libvirt_storage_ops = {
    .save = save,
    .restore = restore,
    .start_pool = start_pool,
    .start_network = start_network,
    .find_volume = find_volume,
    .get_disk_errors = get_disk_errors,
    .get_disk_room = get_disk_room,
    .hold_block_jobs = hold_block_jobs,
};
