/* san_lun.c - ocf:vrms:SanLun: is the storage there, is it ours, and is it fast enough.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "agents/san/san_lun.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "agents/san/san_admit.h"
#include "agents/san/san_cluster.h"
#include "agents/san/san_params.h"
#include "agents/san/san_users.h"
#include "common/file.h"
#include "common/log.h"
#include "common/parse.h"
#include "config.h"
#include "ocf/agent.h"
#include "san/key_file.h"

enum { COMMAND_TIMEOUT_MS = 15000, STATE_BYTES_MAX = 512, RESERVE_MS = 2000 };

static const struct vrms_param params[] = {
    {
	.name = "luns",
	VRMS_STRING_IN(struct vrms_san_lun_config, san.luns),
	.reloadable = true,
	.shortdesc = "LUNs that hold the disks of VMs",
	.longdesc =
	    "The LUNs, separated by spaces and written as for fence_vrms_scsi. An iSCSI LUN is "
	    "iscsi://host[:port]/target/lun, with | between several portals and an optional #ID "
	    "for its identifier. You can also list multipath devices and SCSI disks. The agent "
	    "then reads and counts each of their paths, registers the host's key on a path that "
	    "has come back, and leaves the key registered at a stop.",
    },
    {
	.name = "paths",
	VRMS_STRING_IN(struct vrms_san_lun_config, paths),
	.shortdesc = "Block devices and files to monitor",
	.longdesc = "The paths, separated by spaces. You may append #ID to a block device, where "
		    "ID is its wwid (/sys/block/.../wwid) or the UUID of a device-mapper device. "
		    "Files are meant for NFS and for tests.",
    },
    VRMS_SAN_PARAMS(struct vrms_san_lun_config, san.),
    {
	.name = "register",
	VRMS_FLAG_IN(struct vrms_san_lun_config, registers),
	.fallback = "true",
	.shortdesc = "Register this host's key",
	.longdesc =
	    "When true, a start registers the key on every LUN, and a stop removes it. A monitor "
	    "operation registers it again only if the array has lost it. A start does not register "
	    "the key if anything but a stop has removed it since this host booted, because the "
	    "host was then fenced. Set this to false if fence_vrms_scsi unfences the host and the "
	    "key should outlive this resource. In either case the monitor fails if this cluster "
	    "has reserved a LUN and the host's key is not on it.",
    },
    {
	.name = "login",
	VRMS_FLAG_IN(struct vrms_san_lun_config, logs_in),
	.fallback = "false",
	.shortdesc = "Log the kernel's iSCSI initiator in at a start",
	.longdesc = "When true, a start runs iscsiadm (package open-iscsi) for every portal, so "
		    "that the block devices appear. It changes none of open-iscsi's records. A "
		    "stop does not log out, because other resources may use the devices.",
    },
    {
	.name = "reads",
	VRMS_INTEGER_IN(struct vrms_san_lun_config, reads),
	.fallback = "3",
	.minimum = 1,
	.maximum = 100,
	.advanced = true,
	.reloadable = true,
	.shortdesc = "Number of reads in each monitor operation",
	.longdesc = "The slowest of these reads counts as the latency.",
    },
    {
	.name = "latency_warn",
	VRMS_DURATION_IN(struct vrms_san_lun_config, limits.warn_ms),
	.fallback = "100ms",
	.minimum = 1,
	.maximum = 600000,
	.reloadable = true,
	.shortdesc = "Latency above which the host's health is yellow",
	.longdesc = "After a slower read the health attribute becomes yellow, but the resource "
		    "keeps running.",
    },
    {
	.name = "latency_fail",
	VRMS_DURATION_IN(struct vrms_san_lun_config, limits.fail_ms),
	.fallback = "40s",
	.minimum = 1,
	.maximum = 600000,
	.reloadable = true,
	.shortdesc = "Latency above which the monitor fails",
	.longdesc = "After a slower read the health attribute becomes red and the monitor "
		    "operation fails. The agent also waits this long for a LUN that does not "
		    "answer, is busy or is changing its paths. If the monitor's time-out is "
		    "shorter, the wait continues over several monitor operations.",
    },
    {
	.name = "paths_min",
	VRMS_INTEGER_IN(struct vrms_san_lun_config, limits.paths_min),
	.fallback = "1",
	.minimum = 1,
	.maximum = VRMS_SAN_PATHS_MAX,
	.reloadable = true,
	.shortdesc = "Number of working paths that each LUN needs",
	.longdesc = "With fewer paths the monitor operation fails. With enough paths, but fewer "
		    "than are configured, the health attribute becomes yellow.",
    },
    {
	.name = "publish",
	VRMS_FLAG_IN(struct vrms_san_lun_config, publishes),
	.fallback = "true",
	.reloadable = true,
	.shortdesc = "Publish node attributes",
	.longdesc = "When true, the agent sets the node attributes #health-vrms-INSTANCE (green, "
		    "yellow or red), INSTANCE-latency-ms and INSTANCE-paths to the values of the "
		    "worst LUN. See Pacemaker's node-health-strategy.",
    },
    {
	.name = "key_file",
	VRMS_STRING_IN(struct vrms_san_lun_config, san.key_file),
	.fallback = VRMS_SAN_KEY_FILE,
	.advanced = true,
	.shortdesc = "File to which a start writes this host's keys",
	.longdesc =
	    "iscsi-guest.so reads this file for the VMs whose QEMU connects to the LUNs itself.",
    },
};

static int check_config(const void *config_, struct vrms_error *error)
{
	const struct vrms_san_lun_config *config = config_;

	if (config->san.luns == NULL && config->paths == NULL) {
		return vrms_error_set(error, -EINVAL, "neither luns nor paths are given");
	}
	return config->limits.warn_ms <= config->limits.fail_ms
		   ? 0
		   : vrms_error_set(error, -EINVAL, "latency_warn is above latency_fail");
}

/* ---- what the cluster is told ---- */

static void state_path(const struct vrms_ocf_call *call, const char *ending, char path[256])
{
	snprintf(path, 256, "/run/vrms/SanLun-%.200s%s", call->instance, ending);
	for (char *c = path + strlen("/run/vrms/"); *c != '\0'; c++) {
		*c = *c == '/' || *c == ':' ? '-' : *c;
	}
}

static int publish_one(const char *name, const char *value)
{
	struct vrms_error error = {""};
	int rc = vrms_san_set_attribute(name, value, COMMAND_TIMEOUT_MS, &error);
	if (rc < 0) {
		vrms_log(LOG_WARNING, "%s: %s", name, error.text);
	}
	return rc;
}

static void print_names(const struct vrms_ocf_call *call, char names[3][160])
{
	/* "storage:2" is an instance of the clone "storage"; attributes are per node anyway. */
	int length = (int)strcspn(call->instance, ":");

	snprintf(names[0], 160, "#health-vrms-%.*s", length, call->instance);
	snprintf(names[1], 160, "%.*s-latency-ms", length, call->instance);
	snprintf(names[2], 160, "%.*s-paths", length, call->instance);
}

/* Only what differs from the last time: a process for each attribute is a price.  But Pacemaker
 * loses a node's attributes when the node leaves, so a probe and bad news are always told. */
static void publish(const struct vrms_ocf_call *call, const struct vrms_san_lun_look *look)
{
	char names[3][160];
	char path[256];
	char text[STATE_BYTES_MAX];
	char *before VRMS_CLEANUP(vrms_freep) = NULL;
	int64_t latency_ms = look->latency_us < 0 ? -1 : (look->latency_us + 999) / 1000;

	/* Powers of two, so that noise is not news. */
	int64_t rounded_ms = 1;
	while (rounded_ms < latency_ms) {
		rounded_ms *= 2;
	}
	char latency[24], counts[32];

	snprintf(latency, sizeof(latency), "%lld", (long long)(latency_ms < 0 ? -1 : rounded_ms));
	snprintf(counts, sizeof(counts), "%u/%u", look->good_count, look->path_count);
	snprintf(text, sizeof(text), "%s %s %s", vrms_lun_health_name(look->health), latency,
		 counts);
	state_path(call, "", path);
	if (!call->is_probe && look->health == VRMS_LUN_GREEN &&
	    vrms_file_read(path, STATE_BYTES_MAX, &before, NULL, NULL) == 0 &&
	    strcmp(before, text) == 0) {
		return;
	}
	print_names(call, names);
	int rc = publish_one(names[0], vrms_lun_health_name(look->health));
	rc = publish_one(names[1], latency) < 0 ? -EIO : rc;
	rc = publish_one(names[2], counts) < 0 ? -EIO : rc;
	struct vrms_error ignored;
	if (rc < 0) { /* the next monitor tries again */
		text[0] = '\0';
	}
	if (vrms_file_write(path, text, strlen(text), 0644, &ignored) < 0) {
		vrms_log(LOG_WARNING, "%s", ignored.text);
	}
}

static void withdraw(const struct vrms_ocf_call *call)
{
	char names[3][160];

	print_names(call, names);
	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		(void)publish_one(names[i], NULL);
	}
}

/* ---- the actions ---- */

static bool is_started(const struct vrms_ocf_call *call)
{
	char path[256];

	state_path(call, "", path);
	return access(path, F_OK) == 0;
}

/* Early enough to tell Pacemaker why. */
static int64_t deadline_of(const struct vrms_ocf_call *call)
{
	return call->deadline_ms - MIN(RESERVE_MS, call->timeout_ms / 5);
}

/* Since when the monitors have had no answer; now, if the last one had one. */
static int64_t read_silent_since(const struct vrms_ocf_call *call, const char *path)
{
	int64_t now_ms = vrms_clock_now_ms(call->clock);
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(STATE_BYTES_MAX, "%s", path);

	return vrms_int_or(text, 0, now_ms, now_ms);
}

static int judge(const struct vrms_ocf_call *call, const struct vrms_san_lun_config *config,
		 enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct vrms_san_lun_times times = {.deadline_ms = deadline_of(call),
					   .is_start = strcmp(call->action, "start") == 0};
	struct vrms_san_lun_look look;
	char path[256];

	state_path(call, ".silent", path);
	int64_t since_ms = read_silent_since(call, path);
	times.patience_ms = times.is_start ? times.deadline_ms : since_ms + config->limits.fail_ms;
	int rc = vrms_san_lun_take_look(config, &times, &look, error);
	if (rc < 0) {
		return rc;
	}
	if (look.is_pending && look.health != VRMS_LUN_RED) {
		char text[24];

		vrms_log(LOG_WARNING,
			 "no answer from the storage yet: the next monitor goes on waiting");
		snprintf(text, sizeof(text), "%lld", (long long)since_ms);
		return vrms_file_write(path, text, strlen(text), 0644, error);
	}
	unlink(path);
	if (config->publishes) {
		publish(call, &look);
	}
	*error = look.why;
	*ret_exit = look.health == VRMS_LUN_RED ? VRMS_OCF_ERR_GENERIC : VRMS_OCF_SUCCESS;
	return 0;
}

static int run_monitor(const struct vrms_ocf_call *call, const void *config,
		       enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	if (!is_started(call)) {
		*ret_exit = VRMS_OCF_NOT_RUNNING;
		return 0;
	}
	return judge(call, config, ret_exit, error);
}

static int prepare(const struct vrms_san_lun_config *config, int64_t deadline_ms,
		   struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	int rc = vrms_san_lun_make(config, &san, error);

	san.access.deadline_ms = deadline_ms;
	if (rc == 0 && config->logs_in) {
		rc = vrms_san_kernel_log_in(&san, error);
	}
	if (rc == 0 && config->registers && san.luns.count > 0) {
		rc = vrms_san_admit(&san, false, error);
	}
	return rc;
}

static int run_start(const struct vrms_ocf_call *call, const void *config_,
		     enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	const struct vrms_san_lun_config *config = config_;
	char path[256];

	if (is_started(call)) {
		return judge(call, config, ret_exit, error);
	}
	int rc = vrms_file_mkdir_all("/run/vrms", 0755, error);
	rc = rc < 0 ? rc : prepare(config, deadline_of(call), error);
	state_path(call, "", path);
	rc = rc < 0 ? rc : vrms_file_write(path, "", 0, 0644, error);
	return rc < 0 ? rc : judge(call, config, ret_exit, error);
}

static int run_stop(const struct vrms_ocf_call *call, const void *config_,
		    enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	const struct vrms_san_lun_config *config = config_;
	struct vrms_san san VRMS_CLEANUP(vrms_san_done) = {.node = NULL};
	char path[256];

	*ret_exit = VRMS_OCF_SUCCESS;
	if (!is_started(call)) {
		return 0;
	}
	int rc = config->registers ? vrms_san_lun_make(config, &san, error) : 0;
	san.access.deadline_ms = call->deadline_ms - call->timeout_ms / 2;
	if (rc == 0 && san.luns.count > 0) {
		rc = vrms_san_release(&san, error);
	}
	/* Storage out of reach is no reason to be fenced: the key that stays there harms nobody. */
	if (rc < 0) {
		vrms_log(LOG_WARNING, "keys may stay registered: %s", error->text);
		vrms_error_clear(error);
	}
	if (config->publishes) {
		withdraw(call);
	}
	state_path(call, "", path);
	return vrms_file_remove(path, error);
}

static int run_validate(const struct vrms_ocf_call *call, const void *config,
			enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);

	(void)call;
	*ret_exit = VRMS_OCF_SUCCESS;
	return vrms_san_lun_make(config, &san, error);
}

/* What is not published any more must not stay as it was: a red node has no guests. */
static int run_reload(const struct vrms_ocf_call *call, const void *config_,
		      enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	const struct vrms_san_lun_config *config = config_;
	char path[256];

	if (!is_started(call)) {
		*ret_exit = VRMS_OCF_NOT_RUNNING;
		return 0;
	}
	*ret_exit = VRMS_OCF_SUCCESS;
	/* A LUN may have been added.  Pacemaker restarts the VMs after a reload that fails or times
	 * out, so trouble with the storage is left to the monitor, which waits for latency_fail. */
	int rc = prepare(config, call->deadline_ms - call->timeout_ms / 2, error);

	if (rc == -EACCES) { /* This host was fenced, or the target does not let it in. */
		return rc;
	}
	if (rc < 0) {
		vrms_log(LOG_WARNING, "a new LUN may lack its login or its key: %s", error->text);
		vrms_error_clear(error);
	}
	if (config->publishes) {
		return 0;
	}
	withdraw(call);
	state_path(call, "", path);
	return vrms_file_write(path, "", 0, 0644, error);
}

static const struct vrms_ocf_action actions[] = {
    {.name = "start", .timeout = "60s", .run = run_start},
    {.name = "stop", .timeout = "60s", .run = run_stop},
    {.name = "status", .timeout = "60s", .interval = "10s", .depth = "0", .run = run_monitor},
    {.name = "monitor", .timeout = "60s", .interval = "10s", .depth = "0", .run = run_monitor},
    {.name = "reload-agent", .timeout = "60s", .run = run_reload},
    {.name = "validate-all", .timeout = "20s", .run = run_validate},
    {.name = "meta-data", .timeout = "5s", .no_params = true},
};

static const struct vrms_ocf_agent agent = {
    .name = "SanLun",
    .provider = "vrms",
    .version = PACKAGE_VERSION,
    .shortdesc = "Monitors the shared storage of VMs",
    .longdesc = "Run this agent as a clone on every host that runs VMs. Its monitor operation "
		"reads each LUN through each portal. It fails if a LUN does not answer, has the "
		"wrong identifier, is too slow or has too few paths. It also fails if a LUN has "
		"lost this host's key, which means that the host was fenced. A LUN that works but "
		"is degraded makes the host's health yellow. VMs that are ordered after the clone "
		"and colocated with it leave a host that has lost its storage.\n\n"
		"The agent talks iSCSI in user space, so neither the kernel's cache nor a hanging "
		"device affects it. It reads block devices and files with direct I/O. A start "
		"registers the host's key for persistent reservations, as fence_vrms_scsi does "
		"with the same parameters, and a stop removes it. A fenced host regains access "
		"only after a reboot, or through the action on of fence_vrms_scsi.",
    .params = params,
    .param_count = VRMS_COUNT_OF(params),
    .actions = actions,
    .action_count = VRMS_COUNT_OF(actions),
    .config_size = sizeof(struct vrms_san_lun_config),
    .check = check_config,
    .man_examples =
	"Run the VM web only on hosts whose storage works:\n"
	".Bd -literal -offset indent\n"
	"primitive storage ocf:vrms:SanLun \\\\\n"
	"    params luns=\"iscsi://10.0.0.1/iqn.2026-01.org.example:t/1\" register=false \\\\\n"
	"    op monitor interval=10s timeout=60s op start timeout=60s\n"
	"clone storages storage meta interleave=true\n"
	"order storage-first Mandatory: storages web\n"
	"colocation with-storage inf: web storages\n"
	"property node-health-strategy=migrate-on-red\n"
	".Ed\n",
    .man_see_also = ".Xr attrd_updater 8 ,\n.Xr fence_vrms_scsi 8\n",
};

int main(int argc, char **argv)
{
	return vrms_ocf_main(&agent, argc, argv);
}
