/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/health/node_health_sample.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "hypervisor/libvirt/libvirt_rpc.h"
#include "hypervisor/libvirt/worker.h"
#include "common/device.h"
#include "common/file.h"

enum {
	TEXT_BYTES_MAX = 4 << 20,
	SAN_MS_MAX = 5000, /* a read that takes longer is given up: that long it counts */
	LIBVIRT_MS_MAX = 2000,
};
static const double SAN_FAILED_MS = 1e6;

static int read_text(const char *root, const char *name, char **ret_text, struct vrms_error *error)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s", root, name);
	return vrms_file_read(path, TEXT_BYTES_MAX, ret_text, NULL, error);
}

static int read_pressure(const struct vrms_health_sources *sources, const char *name,
			 double *ret_value, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = read_text(sources->proc_root, name, &text, error);

	if (rc == 0 && vrms_health_psi_parse(text, ret_value) < 0) {
		rc = vrms_error_set(error, -EPROTO, "%s: no \"full avg10\"", name);
	}
	return rc == -EOPNOTSUPP ? -ENOENT : rc; /* psi=0 */
}

static void add_counter(struct vrms_health_counters *counters, const char *name, size_t size,
			double value)
{
	uint32_t source = 0;

	for (size_t i = 0; i < size; i++) {
		source = source * 131 + (unsigned char)name[i];
	}
	if (counters->count < VRMS_HEALTH_COUNTERS_MAX) {
		counters->of[counters->count++] = (struct vrms_health_counter){source, value};
	}
}

static bool is_set(const char *folder, const char *name)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	return read_text(folder, name, &text, NULL) == 0 && strtol(text, NULL, 0) != 0;
}

/* A drive without a medium answers each poll with an error; so does a standby path to a SAN, on all
 * hosts alike.  Sources: SPC-4, peripheral device type 0; the names that Linux's transport classes
 * give to a port of Fibre Channel and a session of iSCSI. */
static bool is_local_disk(const char *folder)
{
	char device[PATH_MAX], real[PATH_MAX];

	if (is_set(folder, "device/type") || is_set(folder, "removable")) {
		return false;
	}
	(void)snprintf(device, sizeof(device), "%s/device", folder);
	return realpath(device, real) != NULL && strstr(real, "/rport-") == NULL &&
	       strstr(real, "/session") == NULL;
}

static const struct counter_files {
	const char *folders, *file; /* a number in it, decimal or "0x" hexadecimal */
	bool (*counts)(const char *folder);
} counter_files[VRMS_HEALTH_COUNT] = {
    [VRMS_HEALTH_EDAC_CORRECTED] = {"devices/system/edac/mc/mc*", "ce_count", NULL},
    [VRMS_HEALTH_EDAC_UNCORRECTED] = {"devices/system/edac/mc/mc*", "ue_count", NULL},
    [VRMS_HEALTH_THERMAL_THROTTLE] = {"devices/system/cpu/cpu*",
				      "thermal_throttle/core_throttle_count", NULL},
    [VRMS_HEALTH_DISK_ERRORS] = {"block/*", "device/ioerr_cnt", is_local_disk},
};

static int read_files(const char *root, const struct counter_files *files,
		      struct vrms_health_counters *counters, struct vrms_error *error)
{
	char path[PATH_MAX];
	glob_t found VRMS_CLEANUP(globfree) = {0};

	(void)snprintf(path, sizeof(path), "%s/%s", root, files->folders);
	if (glob(path, 0, NULL, &found) != 0) {
		return vrms_error_set(error, -ENOENT, "there is no %s", path);
	}
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *text VRMS_CLEANUP(vrms_freep) = NULL;
		const char *folder = found.gl_pathv[i];

		if (read_text(folder, files->file, &text, NULL) == 0 &&
		    (files->counts == NULL || files->counts(folder))) {
			add_counter(counters, folder, strlen(folder),
				    (double)strtoull(text, NULL, 0));
		}
	}
	return counters->count > 0
		   ? 0
		   : vrms_error_set(error, -ENOENT, "there is no %s/%s", path, files->file);
}

static int read_machine_checks(const char *root, struct vrms_health_counters *counters,
			       struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	double sum;
	int rc = read_text(root, "interrupts", &text, error);

	if (rc < 0) {
		return rc;
	}
	if (vrms_health_interrupts_parse(text, "MCE", &sum) < 0) {
		return vrms_error_set(error, -ENOENT, "interrupts: no row \"MCE\"");
	}
	/* The first line names the processors that are on: with others the sum is another counter.
	 */
	add_counter(counters, text, strcspn(text, ":\n"), sum);
	return 0;
}

int vrms_health_read_counters(const struct vrms_health_sources *sources,
			      enum vrms_health_signal signal, struct vrms_health_counters *counters,
			      struct vrms_error *error)
{
	return signal == VRMS_HEALTH_MACHINE_CHECKS
		   ? read_machine_checks(sources->proc_root, counters, error)
		   : read_files(sources->sys_root, &counter_files[signal], counters, error);
}

/* --- The SAN: a read that may never return --------------------------------------------------- */

struct san_read {
	struct vrms_worker_job job; /* first */
	char *path;
};

static int run_san_read(struct vrms_worker_job *job)
{
	return vrms_device_read(((struct san_read *)job)->path);
}

static void free_san_read(struct vrms_worker_job *job)
{
	free(((struct san_read *)job)->path);
	free(job);
}

static int read_san_latency(const struct vrms_health_sources *sources, double *ret_value,
			    struct vrms_error *error)
{
	int64_t begin_ms = vrms_clock_now_ms(sources->clock);
	struct vrms_worker *worker = vrms_worker_new();
	struct san_read *read_job = calloc(1, sizeof(*read_job));

	if (sources->san_device == NULL || worker == NULL || read_job == NULL ||
	    (read_job->path = strdup(sources->san_device)) == NULL) {
		free(read_job);
		vrms_worker_free(worker);
		return vrms_error_set(error, sources->san_device == NULL ? -ENOENT : -ENOMEM,
				      "san_device is not set");
	}
	read_job->job.run = run_san_read;
	read_job->job.free = free_san_read;
	int rc = vrms_worker_begin(worker, &read_job->job);
	if (rc < 0) {
		free_san_read(&read_job->job);
	} else {
		rc = vrms_worker_wait(worker, sources->clock,
				      MIN(begin_ms + SAN_MS_MAX, sources->deadline_ms), true);
		*ret_value = (double)(vrms_clock_now_ms(sources->clock) - begin_ms);
		if (rc == 0) {
			*ret_value = read_job->job.rc < 0 ? SAN_FAILED_MS : *ret_value;
			free_san_read(&read_job->job);
		} else { /* what hangs for that long is a SAN that is gone */
			*ret_value = SAN_MS_MAX;
			rc = 0;
		}
	}
	vrms_worker_free(worker);
	return rc;
}

/* --- libvirtd, memory --------------------------------------------------------------------------
 */

static int read_libvirtd(const struct vrms_health_sources *sources, double *ret_value,
			 struct vrms_error *error)
{
	int64_t now_ms = vrms_clock_now_ms(sources->clock);
	int64_t deadline_ms = MIN(now_ms + LIBVIRT_MS_MAX, sources->deadline_ms);

	*ret_value = vrms_libvirt_answers(sources->clock, deadline_ms, error) ? 0 : 1;
	return 0;
}

static int read_failover(const struct vrms_health_sources *sources, double *ret_value,
			 struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	double need_mib = (double)sources->failover_need_mib, free_mib;

	if (need_mib <= 0) {
		return vrms_error_set(error, -ENOENT, "failover_need is not set");
	}
	int rc = read_text(sources->proc_root, "meminfo", &text, error);
	if (rc == 0 && vrms_health_meminfo_parse(text, "MemAvailable", &free_mib) < 0) {
		rc = vrms_error_set(error, -EPROTO, "meminfo: no MemAvailable");
	}
	if (rc == 0) {
		*ret_value = free_mib >= need_mib ? 0 : 100.0 * (need_mib - free_mib) / need_mib;
	}
	return rc;
}

int vrms_health_read(const struct vrms_health_sources *sources, enum vrms_health_signal signal,
		     double *ret_value, struct vrms_error *error)
{
	switch (signal) {
	case VRMS_HEALTH_MEMORY_PRESSURE:
		return read_pressure(sources, "pressure/memory", ret_value, error);
	case VRMS_HEALTH_IO_PRESSURE:
		return read_pressure(sources, "pressure/io", ret_value, error);
	case VRMS_HEALTH_SAN_LATENCY:
		return read_san_latency(sources, ret_value, error);
	case VRMS_HEALTH_LIBVIRTD:
		return read_libvirtd(sources, ret_value, error);
	default:
		return read_failover(sources, ret_value, error);
	}
}

/* Returns 5 for "0-3,5", and 0 for a text that is no such list. */
static int64_t count_processors(const char *text)
{
	int64_t count = 0;

	for (const char *at = text; *at >= '0' && *at <= '9';) {
		char *end;
		long first = strtol(at, &end, 10), last = first;

		if (*end == '-') {
			last = strtol(end + 1, &end, 10);
		}
		if (last < first || last > INT32_MAX) {
			return 0;
		}
		count += last - first + 1;
		at = end + (*end == ',');
	}
	return count;
}

int vrms_health_capacity(const struct vrms_health_sources *sources, int64_t *ret_cpu_count,
			 int64_t *ret_memory_mib, struct vrms_error *error)
{
	char *online VRMS_CLEANUP(vrms_freep) = NULL;
	char *memory VRMS_CLEANUP(vrms_freep) = NULL;
	double total_mib;
	int rc = read_text(sources->sys_root, "devices/system/cpu/online", &online, error);

	if (rc == 0 && count_processors(online) == 0) {
		return vrms_error_set(error, -EPROTO, "cpu/online is not a list of processors");
	}
	if (rc == 0) {
		rc = read_text(sources->proc_root, "meminfo", &memory, error);
	}
	if (rc == 0 && vrms_health_meminfo_parse(memory, "MemTotal", &total_mib) < 0) {
		rc = vrms_error_set(error, -EPROTO, "meminfo: no MemTotal");
	}
	if (rc == 0) {
		*ret_cpu_count = count_processors(online);
		*ret_memory_mib = (int64_t)total_mib;
	}
	return rc;
}
