/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms metrics" collects this host's metrics and writes them for Prometheus. */
#include <corosync/cmap.h>
#include <errno.h>

#include "cli/base/task.h"
#include "cli/base/text_page.h"
#include "cli/doctor/probe.h"
#include "cli/metrics/samples.h"
#include "cli/status/answers.h"
#include "cli/status/losses.h"
#include "cli/status/repository.h"
#include "cli/status/snapshot.h"
#include "cluster/cache.h"
#include "common/clock.h"
#include "common/file.h"
#include "config.h"
#include "quorum/corosync/corosync_file.h"

#define COUNTERS VRMS_STATEDIR "/counters.json"

enum { COROSYNC_MS = 2000 };

struct settings {
	struct vrms_task_options common;
	const char *output;
};

struct scrape {
	json_t *sheet;
	json_t *daemon; /* NULL: vrmsd does not answer */
	json_t *ring;   /* the result of ask_corosync() */
	struct vrms_overview overview;
	bool is_coordinator;
};

static void scrape_done(struct scrape *scrape)
{
	json_decref(scrape->sheet);
	json_decref(scrape->daemon);
	json_decref(scrape->ring);
	vrms_overview_done(&scrape->overview);
}

/* Returns {node, cluster, detection_ms}.  Source: cmap_keys(7). */
static json_t *ask_corosync(json_t *nothing)
{
	char *name VRMS_CLEANUP(vrms_freep) = NULL;
	json_t *ring = json_pack("{s:s}", "node", vrms_own_name(NULL));
	uint32_t token_ms, consensus_ms;
	cmap_handle_t map;

	(void)nothing;
	if (cmap_initialize(&map) != CS_OK) {
		return ring;
	}
	if (cmap_get_string(map, "totem.cluster_name", &name) == CS_OK) {
		vrms_field_set_text(ring, "cluster", name);
	}
	if (cmap_get_uint32(map, "runtime.config.totem.token", &token_ms) == CS_OK &&
	    cmap_get_uint32(map, "runtime.config.totem.consensus", &consensus_ms) == CS_OK) {
		vrms_field_set_int(ring, "detection_ms", (json_int_t)token_ms + consensus_ms);
	}
	cmap_finalize(map);
	return ring;
}

static void collect_ring(struct scrape *scrape)
{
	json_auto_t *file = NULL;

	scrape->daemon = vrms_answer_ask_daemon("status");
	VRMS_SHEET_SET(scrape->sheet, build_info, 1, PACKAGE_VERSION);
	VRMS_SHEET_SET(scrape->sheet, vrmsd_up, scrape->daemon != NULL);
	if (scrape->daemon != NULL) {
		vrms_samples_of_daemon(scrape->sheet, scrape->daemon);
	}
	/* The label "cluster" must not change when corosync stops, so the name is also read from
	 * its file. */
	if (vrms_probe_read_ring(VRMS_COROSYNC_FILE, &file, NULL) == 0) {
		json_object_set(scrape->ring, "cluster",
				json_object_get(file, "totem.cluster_name"));
	}
	json_object_update_new(scrape->ring, vrms_run_within(ask_corosync, NULL, COROSYNC_MS));
	vrms_field_copy(scrape->ring, scrape->daemon, "node");
	if (vrms_field_has(scrape->ring, "detection_ms")) {
		VRMS_SHEET_SET(scrape->sheet, detection_seconds,
			       vrms_field_real(scrape->ring, "detection_ms") / 1000);
	}
}

/* Adds the new events of the journal to the counters, and saves these if they have changed. */
static int update_counters(const char *journal, json_t *counters, struct vrms_error *error)
{
	json_auto_t *before = json_deep_copy(counters), *incidents = json_array(),
		    *observations = NULL;
	int rc = vrms_losses_read(journal, VRMS_LOSSES_ALL_FILES, incidents, &observations, error);

	if (rc < 0) {
		return rc;
	}
	vrms_samples_count(counters, observations, incidents);
	if (json_equal(counters, before)) {
		return 0;
	}
	rc = vrms_file_mkdir_all(VRMS_STATEDIR, 0755, error);
	return rc < 0 ? rc : vrms_cache_save(COUNTERS, counters, error);
}

/* A user who cannot read the journal gets a warning and the other metrics. */
static void collect_journal(struct scrape *scrape)
{
	json_auto_t *settings = vrms_answer_settings(scrape->daemon != NULL);
	json_auto_t *saved = json_load_file(COUNTERS, 0, NULL);
	json_auto_t *counters = json_is_object(saved) ? json_incref(saved) : json_object();
	struct vrms_error error;
	int rc = update_counters(vrms_field_text(settings, "journal"), counters, &error);

	if (rc < 0 && rc != -ENOENT) {
		fprintf(stderr, "vrms metrics: fences, failures and downtime may be wrong: %s\n",
			error.text);
	}
	json_object_update(scrape->sheet, json_object_get(counters, "sheet"));
}

static void collect_host(struct scrape *scrape)
{
	json_auto_t *wanted = json_pack("{s:s, s:b}", "only", vrms_field_text(scrape->ring, "node"),
					"no_daemon", scrape->daemon == NULL);
	struct vrms_overview *overview = &scrape->overview;
	struct vrms_error error;

	if (vrms_overview_read(overview, wanted, &error) < 0) {
		fprintf(stderr, "vrms metrics: %s\n", error.text);
	}
	const char *self = json_object_iter_key(json_object_iter(overview->answers));

	VRMS_SHEET_SET(scrape->sheet, pacemaker_up, overview->cib != NULL);
	if (self == NULL) {
		return;
	}
	VRMS_SHEET_SET(scrape->sheet, libvirt_up, !vrms_field_has(overview->silent, self));
	VRMS_EACH_VM_ROW (vm, overview) {
		if (strcmp(vm->host, self) == 0) {
			vrms_samples_of_vm(scrape->sheet, vm);
		}
	}
	/* Prometheus's increase() misses the first step of a counter that did not exist before, so
	 * the counters start at 0. */
	VRMS_EACH_HOST_ROW (host, overview) {
		VRMS_SHEET_ADD(scrape->sheet, fences_total, 0, host->name, "fenced");
		VRMS_SHEET_ADD(scrape->sheet, fences_total, 0, host->name, "failed");
		scrape->is_coordinator |= host->is_controller && strcmp(host->name, self) == 0;
	}
	if (overview->cib != NULL && scrape->daemon == NULL) {
		VRMS_SHEET_SET(scrape->sheet, quorate, vrms_cib_has_quorum(overview->cib, false));
	}
	if (overview->cib != NULL && !vrms_field_has(scrape->ring, "cluster")) {
		vrms_field_set_text(scrape->ring, "cluster",
				    vrms_cib_property(overview->cib, "cluster-name"));
	}
}

static void collect_cluster(struct scrape *scrape)
{
	if (!scrape->is_coordinator && scrape->overview.cib != NULL) {
		return;
	}
	json_auto_t *known =
	    json_pack("{s:o*}", "backups", vrms_repository_status(VRMS_REPOSITORY_LONG_WAIT));
	struct vrms_snapshot snapshot VRMS_CLEANUP(vrms_snapshot_done) = {0};
	struct vrms_error error;

	vrms_samples_of_backups(scrape->sheet, json_object_get(known, "backups"));
	if (vrms_snapshot_read(&snapshot, known, &error) < 0) {
		return;
	}
	vrms_samples_of_problems(scrape->sheet, snapshot.status);
	if (scrape->is_coordinator) {
		vrms_samples_of_cluster(scrape->sheet, &snapshot);
	}
}

static int run_metrics(struct vrms_task *task)
{
	static const struct {
		const char *name;
		void (*collect)(struct scrape *scrape);
	} parts[] = {{"ring", collect_ring},
		     {"journal", collect_journal},
		     {"host", collect_host},
		     {"cluster", collect_cluster}};
	struct scrape scrape VRMS_CLEANUP(scrape_done) = {.sheet = json_object(),
							  .ring = json_object()};
	const struct settings *settings = task->settings;

	for (size_t i = 0; i < VRMS_COUNT_OF(parts); i++) {
		int64_t began_ms = vrms_now_ms();

		parts[i].collect(&scrape);
		VRMS_SHEET_SET(scrape.sheet, metrics_collect_seconds,
			       (double)(vrms_now_ms() - began_ms) / 1000, parts[i].name);
	}
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_sheet_print(scrape.sheet, vrms_field_text(scrape.ring, "cluster"));

	/* The node exporter runs as another user and must be able to read the file. */
	return vrms_page_write_file(settings->output ?: "-", text, 0644, task->error);
}

const struct vrms_command *vrms_metrics_rows(void)
{
	static const struct vrms_param options[] = {
	    {.name = "output",
	     VRMS_STRING_IN(struct settings, output),
	     .value = "FILE",
	     .shortdesc = "write to this file, for the node exporter; it is replaced atomically"},
	};
	static const struct vrms_command rows[] = {
	    {"metrics", "", "print this host's metrics for Prometheus",
	     VRMS_PLAIN_TASK(run_metrics),
	     .example = "vrms metrics --output /var/lib/prometheus/node-exporter/vrms.prom",
	     VRMS_OPTIONS(options, struct settings)},
	    {NULL},
	};

	return rows;
}
