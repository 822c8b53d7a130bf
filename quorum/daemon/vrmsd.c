/* vrmsd.c - the daemon's main program.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <poll.h>
#include <malloc.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/host.h"
#include "common/ini.h"
#include "common/log.h"
#include "common/process.h"
#include "common/remote_hosts.h"
#include "config.h"
#include "quorum/api/ipc.h"
#include "quorum/daemon/balance_job.h"
#include "quorum/daemon/self_stop.h"
#include "quorum/daemon/daemon.h"
#include "quorum/daemon/daemon_gather.h"
#include "quorum/daemon/daemon_lock.h"
#include "quorum/daemon/daemon_jobs.h"
#include "quorum/daemon/daemon_claim.h"
#include "quorum/corosync/token_restorer.h"
#include "quorum/fencing/guest_nets.h"
#include "quorum/daemon/notify.h"
#include "quorum/daemon/plan_job.h"
#include "quorum/daemon/remote_fencing.h"
#include "quorum/beat/beat_cache.h"
#include "quorum/corosync/totem.h"
#include "quorum/api/verdict_socket.h"
#include "quorum/daemon/vms.h"

enum {
	TICK_MS = 250,
	LEAVE_MS = 6000,
	NICE = -20, /* as corosync with "priority: max" */
	RESTORE_STEP_MS = 1000,
	REAP_MS = 3000,
	REAP_STEP_MS = 20,
};

/* One daemon a process; here, where main() is. */
static struct vrms_daemon daemon_ = {.verdict_fd = -1};
static int64_t watchdog_ms, watchdog_last_ms;
static int64_t tuner_last_ms, probe_last_ms;
static struct vrms_settings settings_;
static const char *settings_path;
static bool begins_anew; /* when it has left */

/* Looks often, because the wait may become shorter meanwhile. */
static void check_probe(struct vrms_daemon *daemon, int64_t now_ms)
{
	if (now_ms - probe_last_ms >= vrms_daemon_probe_wait_ms(daemon)) {
		probe_last_ms = now_ms;
		vrms_daemon_probe(daemon);
	}
}

static void start_beater(struct vrms_daemon *daemon, const char *device,
			 struct vrms_beater **beater)
{
	if (*beater != NULL || device == NULL) {
		return;
	}
	struct vrms_beater_config config = {
	    .device = device,
	    .cluster = daemon->settings->cluster_name ?: vrms_corosync_name(daemon->cluster),
	    .seen_path = VRMS_SEEN_PATH,
	    .node_name = daemon->node_name,
	    .is_remote = vrms_daemon_is_remote(daemon),
	    .node_id = vrms_daemon_is_remote(daemon) ? 0 : vrms_corosync_self(daemon->cluster),
	    .interval_ms = daemon->settings->beat_interval_ms,
	    .silent_count = daemon->settings->silent_intervals,
	    .fence = daemon->claim_record.claim,
	};
	struct vrms_error error;

	if (daemon->settings->second_beat_device != NULL) {
		config.fence.ticket = 0; /* vrms_beater_set_fence() decides when it may be shown. */
	}
	if (vrms_beater_start(&config, beater, &error) < 0) {
		vrms_log_trouble(&daemon->troubles.beats, "heartbeats: %s", error.text);
	}
}

/* A node that leaves waits for the configured token first. */
static void check_leaving(struct vrms_daemon *daemon, int64_t now_ms)
{
	if (!daemon->is_leaving) {
		return;
	}
	bool is_done = daemon->cluster == NULL || daemon->applied_ms == daemon->configured_ms;

	if (is_done || now_ms >= daemon->leave_by_ms) {
		qb_loop_stop(daemon->loop);
	}
}

static void on_tick(void *context)
{
	struct vrms_daemon *daemon = context;
	int64_t now_ms = vrms_now_ms();

	int64_t wait_ms = vrms_daemon_probe_wait_ms(daemon);
	qb_loop_timer_handle handle;

	/* libqb spins for up to a millisecond before a timer is due: few timers, few ticks. */
	if (qb_loop_timer_add(daemon->loop, QB_LOOP_HIGH, (uint64_t)MIN(wait_ms, TICK_MS) * 1000000,
			      daemon, on_tick, &handle) < 0) {
		vrms_log(LOG_ERR, "the main loop takes no timer");
		qb_loop_stop(daemon->loop);
	}
	vrms_daemon_check_journal(daemon, now_ms);
	vrms_daemon_connect(daemon);
	vrms_daemon_check_token(daemon);
	if (daemon->cluster != NULL || vrms_daemon_is_remote(daemon)) {
		start_beater(daemon, daemon->settings->beat_device, &daemon->beater);
		start_beater(daemon, daemon->settings->second_beat_device, &daemon->second_beater);
	}
	vrms_daemon_check_beats(daemon);
	vrms_daemon_check_claim(daemon);
	vrms_daemon_feed_agree(daemon, (struct vrms_agree_event){.kind = VRMS_AGREE_TICK});
	if (now_ms - tuner_last_ms >= 1000) {
		vrms_daemon_take_ring(daemon);
		vrms_daemon_check_preconditions(daemon);
		tuner_last_ms = now_ms;
		vrms_daemon_tune(daemon, VRMS_TUNER_TICK, 0);
	}
	if (watchdog_ms > 0 && now_ms - watchdog_last_ms >= watchdog_ms) {
		watchdog_last_ms = now_ms;
		vrms_notify("WATCHDOG=1");
	}
	check_probe(daemon, now_ms);
	vrms_daemon_gather_tick(daemon);
	vrms_daemon_lock_tick(daemon);
	vrms_vms_tick(daemon);
	if (!vrms_daemon_is_trial(daemon)) {
		vrms_self_stop_tick(daemon);
	}
	vrms_plan_job_tick(daemon, vrms_now_ms());
	vrms_balance_job_tick(daemon, vrms_now_ms());
	if (vrms_daemon_jobs_tick(daemon, vrms_now_ms())) {
		vrms_notify("READY=1");
	}
	check_leaving(daemon, now_ms);
}

static int32_t on_stall(int32_t fd, int32_t revents, void *context)
{
	struct vrms_daemon *daemon = context;
	uint32_t late_us;

	(void)fd;
	(void)revents;
	while (vrms_stall_take(daemon->stall, &late_us)) {
		vrms_daemon_record_stall(daemon, "host", vrms_now_ms(), late_us);
		if (daemon->pauses != NULL) {
			vrms_pauses_note(daemon->pauses, late_us);
		}
		vrms_daemon_sample(daemon, VRMS_TUNER_SCHEDULING, late_us);
	}
	return 0;
}

static void leave(struct vrms_daemon *daemon)
{
	struct vrms_message bye = {.kind = VRMS_MESSAGE_BYE};

	daemon->is_leaving = true;
	daemon->leave_by_ms = vrms_now_ms() + LEAVE_MS;
	if (daemon->cluster != NULL) {
		(void)vrms_corosync_send(daemon->cluster, &bye);
	}
	vrms_daemon_feed_agree(daemon, (struct vrms_agree_event){.kind = VRMS_AGREE_LEAVING});
}

static int32_t on_signal(int32_t number, void *context)
{
	struct vrms_daemon *daemon = context;

	begins_anew = false;
	if (daemon->is_leaving) {
		qb_loop_stop(daemon->loop); /* asked twice: now */
		return 0;
	}
	vrms_log(LOG_NOTICE, "stopping (%s)", strsignal(number));
	vrms_notify("STOPPING=1");
	leave(daemon);
	return 0;
}

static int32_t on_hangup(int32_t number, void *context)
{
	struct vrms_daemon *daemon = context;

	(void)number;
	if (!daemon->is_leaving && vrms_daemon_reload(daemon, &settings_, settings_path)) {
		vrms_log(LOG_NOTICE, "restarting with the changed settings");
		begins_anew = true;
		leave(daemon);
	}
	return 0;
}

/* With real-time priority as low as it goes: before everything that is not, behind corosync. */
static void become_urgent(bool is_realtime)
{
	struct sched_param priority = {.sched_priority = 1};

	if (is_realtime && sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &priority) < 0) {
		vrms_log(LOG_WARNING, "no real-time priority: %s", strerrordesc_np(errno));
	}
	if (!is_realtime && setpriority(PRIO_PROCESS, 0, NICE) < 0) {
		vrms_log(LOG_WARNING, "no priority: %s", strerrordesc_np(errno));
	}
	/* The heap cannot return locked pages from its middle.  By default glibc raises this
	 * threshold at the first free(), and the clients' buffers then spread over the heap:
	 * mallopt(3). */
	(void)mallopt(M_MMAP_THRESHOLD, VRMS_IPC_BYTES_MAX / 4);
	if (mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) < 0) {
		vrms_log(LOG_WARNING, "memory is not locked: %s", strerrordesc_np(errno));
	}
}

/* The start time of pid 1 counts too, because a node that is a set of namespaces boots without its
 * kernel.  The digest must not change between versions: claims and other hosts remember it. */
static int read_boot(struct vrms_daemon *daemon, struct vrms_error *error)
{
	char kernel[VRMS_BOOT_ID_BYTES], text[2 * VRMS_BOOT_ID_BYTES];
	struct vrms_process_stat init;
	int rc = vrms_host_boot_id(kernel, error);

	rc = rc < 0 ? rc : vrms_process_stat(NULL, 1, &init, error);
	if (rc < 0) {
		return rc;
	}
	snprintf(text, sizeof(text), "%s\n%" PRIu64, kernel, init.start_ticks);
	/* FNV-1a: only has to differ. */
	uint64_t digest = 14695981039346656037ULL;

	for (const char *at = text; *at != '\0'; at++) {
		digest = (digest ^ (uint8_t)*at) * 1099511628211ULL;
	}
	daemon->boot = digest & INT64_MAX;
	return 0;
}

/* For the commands and agents of this host; see common/remote_hosts.h. */
static int publish_identity(const struct vrms_settings *settings, struct vrms_error *error)
{
	char name[VRMS_COROSYNC_NAME_BYTES * 2], cluster[sizeof(name)], text[3 * sizeof(name)];

	if (settings->remote_name == NULL) {
		(void)unlink(VRMS_REMOTE_IDENTITY_PATH);
		return 0;
	}
	snprintf(text, sizeof(text), "remote_name = %s\ncluster_name = %s\n",
		 vrms_ini_quote(settings->remote_name, name, sizeof(name)),
		 vrms_ini_quote(settings->cluster_name, cluster, sizeof(cluster)));
	return vrms_file_write(VRMS_REMOTE_IDENTITY_PATH, text, strlen(text), 0644, error);
}

static int measure_for_token(struct vrms_daemon *daemon, struct vrms_error *error)
{
	bool is_realtime = daemon->settings->realtime;
	int rc = vrms_stall_start(&daemon->stall, &is_realtime, error);

	if (rc < 0) {
		return rc;
	}
	if (daemon->settings->realtime && !is_realtime) {
		vrms_log(LOG_WARNING, "scheduling is measured without real-time priority");
	}
	rc = vrms_ringwatch_start(&daemon->ringwatch, daemon->settings->realtime, error);
	if (rc < 0) {
		return rc;
	}
	rc = qb_loop_poll_add(daemon->loop, QB_LOOP_MED, vrms_stall_fd(daemon->stall), POLLIN,
			      daemon, on_stall);
	return rc < 0 ? vrms_error_errno(error, rc, "main loop") : 0;
}

static int prepare(struct vrms_daemon *daemon, struct vrms_error *error)
{
	qb_loop_signal_handle handle;
	int rc = read_boot(daemon, error);

	snprintf(daemon->node_name, sizeof(daemon->node_name), "%s",
		 daemon->settings->remote_name ?: vrms_host_name());
	if (rc < 0) {
		return rc;
	}
	daemon->loop = qb_loop_create();
	daemon->members = vrms_members_new();
	if (daemon->loop == NULL || daemon->members == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = vrms_ipc_serve(vrms_daemon_answer, daemon, &daemon->server, error);
	rc = rc < 0 ? rc : publish_identity(daemon->settings, error);
	if (rc < 0) {
		return rc;
	}
	vrms_daemon_open_claim(daemon);
	vrms_daemon_hear_verdicts(daemon, VRMS_VERDICT_SOCKET_PATH);
	vrms_daemon_hear_lvm(daemon);
	rc = vrms_daemon_is_remote(daemon) ? 0 : measure_for_token(daemon, error);
	if (rc < 0) {
		return rc;
	}
	rc = qb_loop_signal_add(daemon->loop, QB_LOOP_HIGH, SIGTERM, daemon, on_signal, &handle);
	rc = rc < 0 ? rc
		    : qb_loop_signal_add(daemon->loop, QB_LOOP_HIGH, SIGINT, daemon, on_signal,
					 &handle);
	rc = rc < 0 ? rc
		    : qb_loop_signal_add(daemon->loop, QB_LOOP_LOW, SIGHUP, daemon, on_hangup,
					 &handle);
	return rc < 0 ? vrms_error_errno(error, rc, "main loop") : 0;
}

static void finish(struct vrms_daemon *daemon)
{
	vrms_ipc_server_free(daemon->server);
	vrms_daemon_gather_stop(daemon);
	vrms_daemon_lock_stop(daemon);
	vrms_self_stop_stop(daemon);
	vrms_vms_stop(daemon);
	vrms_remote_fencing_stop(daemon);
	vrms_plan_job_stop(daemon);
	vrms_balance_job_stop();
	vrms_daemon_jobs_stop();
	vrms_daemon_hear_no_verdicts(daemon);
	vrms_beater_stop(daemon->beater, VRMS_BEATER_STOP_MS);
	vrms_beater_stop(daemon->second_beater, VRMS_BEATER_STOP_MS);
	vrms_guest_nets_free(daemon->nets);
	vrms_stall_free(daemon->stall);
	vrms_ringwatch_free(daemon->ringwatch);
	vrms_corosync_free(daemon->cluster);
	json_decref(daemon->node_names);
	vrms_agree_free(daemon->agree);
	vrms_tuner_free(daemon->tuner);
	vrms_members_free(daemon->members);
	vrms_daemon_record(daemon, "stop", NULL);
	vrms_journal_free(daemon->journal);
	vrms_pauses_free(daemon->pauses);
	if (daemon->loop != NULL) {
		qb_loop_destroy(daemon->loop);
	}
}

static int run(const struct vrms_settings *settings)
{
	struct vrms_error error;
	int guardian_fd = -1;
	int rc = settings->remote_name != NULL ? 0 : vrms_guardian_start(&guardian_fd, &error);

	daemon_.settings = settings;
	daemon_.mode = vrms_settings_tuning(settings);
	daemon_.is_virtual = vrms_pauses_is_virtual();
	vrms_log_start_thread(); /* after the fork */
	become_urgent(settings->realtime);
	rc = rc < 0 ? rc : prepare(&daemon_, &error);
	if (rc < 0) {
		vrms_log(LOG_ERR, "%s", error.text);
		finish(&daemon_);
		if (guardian_fd >= 0) {
			/* Nothing was changed; another daemon may be at work. */
			vrms_guardian_dismiss(guardian_fd);
		}
		return EXIT_FAILURE;
	}
	vrms_daemon_check_journal(&daemon_, vrms_now_ms());
	watchdog_ms = vrms_notify_watchdog_ms();
	if (settings->vm_watch && vrms_vms_start(&daemon_, &error) < 0) {
		vrms_log(LOG_ERR, "%s", error.text); /* the token is tuned all the same */
	}
	if (vrms_plan_job_start(&daemon_, &error) < 0) {
		vrms_log(LOG_ERR, "%s", error.text);
	}
	on_tick(&daemon_);
	qb_loop_run(daemon_.loop);
	if (begins_anew) { /* no loop hears a stop any more, and it must not get lost */
		signal(SIGTERM, SIG_DFL);
		signal(SIGINT, SIG_DFL);
		vrms_notify("WATCHDOG=1");
	}
	bool is_clean = daemon_.cluster == NULL || daemon_.applied_ms == daemon_.configured_ms;

	finish(&daemon_);
	if (is_clean && guardian_fd >= 0) {
		vrms_guardian_dismiss(guardian_fd);
	}
	return EXIT_SUCCESS;
}

/* Under the same pid, so that systemd sees no end.  Returns only when that fails. */
static int begin_anew(char **argv)
{
	const struct sched_param ordinary = {0};
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, REAP_MS);

	signal(SIGHUP, SIG_IGN);
	vrms_notify("WATCHDOG=1");
	/* The next program would know nothing of the guardian and the helpers. */
	while (waitpid(-1, NULL, WNOHANG) >= 0 && vrms_deadline_pause(&deadline, REAP_STEP_MS)) {
	}
	(void)sched_setscheduler(0, SCHED_OTHER, &ordinary);
	(void)close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
	execvp(argv[0], argv);
	fprintf(stderr, "vrmsd: %s: %s\n", argv[0], strerrordesc_np(errno));
	return EXIT_FAILURE;
}

static void usage(FILE *out)
{
	fputs("usage: vrmsd [-c FILE] [-t] [-v]\n"
	      "       vrmsd --restore\n\n"
	      "  -c, --config=FILE  settings (default " VRMS_SETTINGS_PATH ")\n"
	      "  -t, --test         check the settings and exit\n"
	      "  -v, --verbose      log to standard error, too\n"
	      "      --restore      put the configured token back into force and exit\n"
	      "      --example      print a settings file with all defaults\n"
	      "      --man          print vrmsd.conf(5)\n"
	      "  -V, --version      print the version\n"
	      "  -h, --help         show this help\n\n"
	      "Example:\n    vrmsd --test\n",
	      out);
}

struct call {
	const char *path;
	bool is_test, is_verbose, is_restore;
};

/* Returns GO_ON, or the status to exit with. */
enum { GO_ON = -1 };

static int take_options(int argc, char **argv, struct call *call)
{
	static const struct option options[] = {
	    {"config", required_argument, NULL, 'c'},
	    {"test", no_argument, NULL, 't'},
	    {"verbose", no_argument, NULL, 'v'},
	    {"restore", no_argument, NULL, 'r'},
	    {"example", no_argument, NULL, 'e'},
	    {"man", no_argument, NULL, 'm'},
	    {"version", no_argument, NULL, 'V'},
	    {"help", no_argument, NULL, 'h'},
	    {NULL, 0, NULL, 0},
	};

	for (int option; (option = getopt_long(argc, argv, "c:tvVh", options, NULL)) != -1;) {
		switch (option) {
		case 'c':
			call->path = optarg;
			break;
		case 't':
			call->is_test = true;
			break;
		case 'v':
			call->is_verbose = true;
			break;
		case 'r':
			call->is_restore = true;
			break;
		case 'e':
			vrms_settings_print_example();
			return EXIT_SUCCESS;
		case 'm':
			vrms_settings_print_man();
			return EXIT_SUCCESS;
		case 'V':
			puts("vrmsd " PACKAGE_VERSION);
			return EXIT_SUCCESS;
		case 'h':
			usage(stdout);
			return EXIT_SUCCESS;
		default:
			usage(stderr);
			return 2;
		}
	}
	if (optind != argc) {
		usage(stderr);
		return 2;
	}
	return GO_ON;
}

int main(int argc, char **argv)
{
	struct call call = {.path = VRMS_SETTINGS_PATH};
	struct vrms_error error;
	int status = take_options(argc, argv, &call);

	if (status != GO_ON) {
		return status;
	}
	if (call.is_restore) { /* whatever the settings have become */
		vrms_log_open("vrmsd", call.is_verbose);
		if (vrms_totem_restore(RESTORE_STEP_MS, &error) < 0) {
			/* No corosync, no token: nothing to put back. */
			vrms_log(LOG_INFO, "%s", error.text);
		}
		vrms_log_close();
		return EXIT_SUCCESS;
	}
	if (vrms_settings_load(call.path, &settings_, &error) < 0) {
		fprintf(stderr, "vrmsd: %s\n", error.text);
		return 2;
	}
	if (call.is_test) {
		vrms_settings_done(&settings_);
		return EXIT_SUCCESS;
	}
	vrms_log_open("vrmsd", call.is_verbose);
	setenv(VRMS_IPC_INTERNAL, "1", 1);
	settings_path = call.path;
	signal(SIGHUP, SIG_IGN); /* until the loop hears it */
	status = run(&settings_);
	vrms_log_close();
	vrms_settings_done(&settings_);
	return begins_anew ? begin_anew(argv) : status;
}
