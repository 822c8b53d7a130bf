/* node_health.c - ocf:vrms:NodeHealth, a clone: the actions and the table.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "agents/health/node_health_record.h"
#include "agents/health/node_health_sample.h"
#include "common/child.h"
#include "common/file.h"
#include "common/host.h"
#include "common/log.h"
#include "config.h"
#include "ocf/agent.h"

enum { REPEAT_MS = 300000, TOOL_MS_MAX = 10000, RESTART_S_MAX = 600 };

struct health_config {
#define FIELD(NAME, name, limits, counted, what) const char *name;
	VRMS_HEALTH_SIGNALS(FIELD)
#undef FIELD
	int64_t rise, fall, clear_pct;
	const char *san_device;
	int64_t failover_need, host_reserve;
	bool set_utilization;
	const char *proc_root, *sys_root;
};

/* --- Parameters ---------------------------------------------------------------------------- */

static const struct vrms_param params[] = {
#define SIGNAL_PARAM(NAME, field, limits, counted, what)                                       \
	{                                                                                      \
	    .name = #field,                                                                    \
	    VRMS_STRING_IN(struct health_config, field),                                       \
	    .fallback = limits,                                                                \
	    .reloadable = true,                                                                \
	    .shortdesc = "Limits of this signal, yellow:red",                                  \
	    .longdesc = "The signal is the " what ". Write its limits as \"yellow:red\". "     \
			"A limit of \"-\" is never reached, and \"off\" disables the signal.", \
	},
    VRMS_HEALTH_SIGNALS(SIGNAL_PARAM)
#undef SIGNAL_PARAM
	{
	    .name = "rise",
	    VRMS_INTEGER_IN(struct health_config, rise),
	    .fallback = "2",
	    .minimum = 1,
	    .maximum = 100,
	    .reloadable = true,
	    .shortdesc = "Number of monitor operations before a colour gets worse",
	    .longdesc =
		"A signal gets a worse colour only when this many consecutive monitor operations "
		"have found it worse. It then gets the mildest colour that they have found.",
	},
    {
	.name = "fall",
	VRMS_INTEGER_IN(struct health_config, fall),
	.fallback = "12",
	.minimum = 1,
	.maximum = 10000,
	.reloadable = true,
	.shortdesc = "Number of monitor operations before a colour gets better",
	.longdesc =
	    "A signal gets a better colour only when this many consecutive monitor operations have "
	    "found it better, so that VMs do not return to a host that is still unhealthy.",
    },
    {
	.name = "clear_pct",
	VRMS_INTEGER_IN(struct health_config, clear_pct),
	.fallback = "70",
	.minimum = 1,
	.maximum = 100,
	.reloadable = true,
	.advanced = true,
	.shortdesc = "Percentage of a limit below which a signal recovers",
	.longdesc = "Once a signal has reached a limit, it keeps that colour until its value falls "
		    "below this percentage of the limit.",
    },
    {
	.name = "san_device",
	VRMS_STRING_IN(struct health_config, san_device),
	.reloadable = true,
	.shortdesc = "Device or file of the SAN to read from",
	.longdesc = "Each monitor operation reads the first 4 KiB with O_DIRECT. If this is not "
		    "set, the signal san_latency is off.",
    },
    {
	.name = "failover_need",
	VRMS_INTEGER_IN(struct health_config, failover_need),
	.fallback = "0",
	.maximum = INT32_MAX,
	.reloadable = true,
	.shortdesc = "Memory in MiB for VMs that would fail over to this host",
	.longdesc = "The host has to keep this much memory available for the VMs of hosts that may "
		    "die. With 0, the signal failover_memory is off.",
    },
    {
	.name = "set_utilization",
	VRMS_FLAG_IN(struct health_config, set_utilization),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Publish the host's capacity as utilization",
	.longdesc = "When true, the agent sets the host's utilization attribute cpu to the number "
		    "of online processors, and hv_memory to its memory in MiB minus host_reserve.",
    },
    {
	.name = "host_reserve",
	VRMS_INTEGER_IN(struct health_config, host_reserve),
	.fallback = "1024",
	.maximum = INT32_MAX,
	.reloadable = true,
	.shortdesc = "MiB that the host keeps for itself",
	.longdesc = "set_utilization does not offer this memory to VMs.",
    },
    {
	.name = "proc_root",
	VRMS_STRING_IN(struct health_config, proc_root),
	.fallback = "/proc",
	.advanced = true,
	.shortdesc = "Where /proc is",
	.longdesc = "Tests set this to another directory.",
    },
    {
	.name = "sys_root",
	VRMS_STRING_IN(struct health_config, sys_root),
	.fallback = "/sys",
	.advanced = true,
	.shortdesc = "Where /sys is",
	.longdesc = "Tests set this to another directory.",
    },
};

static const char *limits_text(const struct health_config *config, enum vrms_health_signal signal)
{
	const char *const texts[] = {
#define TEXT(NAME, name, limits, counted, what) [VRMS_HEALTH_##NAME] = config->name,
	    VRMS_HEALTH_SIGNALS(TEXT)
#undef TEXT
	};

	return texts[signal];
}

static int check_config(const void *config_of_call, struct vrms_error *error)
{
	const struct health_config *config = config_of_call;
	struct vrms_health_limits limits;

	for (enum vrms_health_signal signal = 0; signal < VRMS_HEALTH_COUNT; signal++) {
		int rc = vrms_health_limits_parse(limits_text(config, signal), &limits, error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "%s", vrms_health_name(signal));
		}
	}
	return 0;
}

/* --- One look ------------------------------------------------------------------------------ */

struct look {
	const struct vrms_ocf_call *call;
	const struct health_config *config;
	struct vrms_health_memory memory;
	char path[PATH_MAX];             /* of the memory */
	char stopped_path[PATH_MAX + 8]; /* where a stop leaves it */
};

static void look_init(struct look *look, const struct vrms_ocf_call *call, const void *config)
{
	look->call = call;
	look->config = config;
	vrms_health_memory_init(&look->memory);
	(void)snprintf(look->path, sizeof(look->path), "%s/NodeHealth-%s.json",
		       vrms_host_agent_folder(), call->instance);
	(void)snprintf(look->stopped_path, sizeof(look->stopped_path), "%s.stopped", look->path);
}

static int run_tool(const struct look *look, const char *const argv[])
{
	struct vrms_error error = {.text = ""};
	int64_t left_ms = vrms_ocf_call_left_ms(look->call, 1500);
	const struct vrms_child_spec spec = {.argv = argv,
					     .timeout_ms =
						 left_ms < TOOL_MS_MAX ? left_ms + 1 : TOOL_MS_MAX};

	if (left_ms == 0) {
		return -ETIMEDOUT;
	}
	int rc = vrms_child_check(&spec, &error);

	if (rc < 0) {
		vrms_log(LOG_WARNING, "%s %s: %s", argv[0], argv[2], error.text);
	}
	return rc;
}

static void name_attribute(enum vrms_health_signal signal, char name[64])
{
	(void)snprintf(name, 64, "#health-vrms-%s", vrms_health_name(signal));
	for (char *at = name; *at != '\0'; at++) {
		*at = *at == '_' ? '-' : *at;
	}
}

/* Pacemaker's attribute: told when it is news, and now and then, for it may forget. */
static void publish(struct look *look, enum vrms_health_signal signal)
{
	char name[64];
	enum vrms_health_colour colour = look->memory.states[signal].colour;
	int64_t now_ms = vrms_clock_now_ms(look->call->clock);
	const char *const argv[] = {
	    "attrd_updater", "--name", name, "--update", vrms_health_colour_name(colour), NULL};

	if (look->memory.told[signal] == (int)colour &&
	    now_ms - look->memory.told_ms[signal] < REPEAT_MS &&
	    now_ms >= look->memory.told_ms[signal]) {
		return;
	}
	name_attribute(signal, name);
	if (run_tool(look, argv) == 0) {
		if (look->memory.told[signal] != (int)colour) {
			vrms_log(colour > VRMS_HEALTH_GREEN ? LOG_WARNING : LOG_INFO, "%s is %s",
				 vrms_health_name(signal), vrms_health_colour_name(colour));
		}
		look->memory.told[signal] = (int)colour;
		look->memory.told_ms[signal] = now_ms;
	}
}

static void withdraw(struct look *look, enum vrms_health_signal signal)
{
	char name[64];

	name_attribute(signal, name);
	if (run_tool(look, VRMS_ARGV("attrd_updater", "--name", name, "--delete")) == 0) {
		look->memory.told[signal] = -1;
	}
	look->memory.states[signal] = (struct vrms_health_state){.colour = VRMS_HEALTH_GREEN};
}

/* False: the signal has no colour to tell. */
static bool sample(struct look *look, const struct vrms_health_sources *sources,
		   enum vrms_health_signal signal, const struct vrms_health_limits *limits)
{
	double value = 0;
	struct vrms_error error = {.text = ""};
	struct vrms_health_state *state = &look->memory.states[signal];
	const struct vrms_health_damping damping = {
	    .rise = (int)look->config->rise,
	    .fall = (int)look->config->fall,
	    .clear_pct = (double)look->config->clear_pct,
	};
	struct vrms_health_counters counters = {.count = 0};
	int rc = vrms_health_is_counted(signal)
		     ? vrms_health_read_counters(sources, signal, &counters, &error)
		     : vrms_health_read(sources, signal, &value, &error);

	if (rc < 0) { /* nothing is known now: the colour stays */
		vrms_log(LOG_DEBUG, "%s: %s", vrms_health_name(signal), error.text);
		if (rc == -ENOENT &&
		    look->memory.told[signal] >= 0) { /* it is not asked any more */
			withdraw(look, signal);
		}
		return rc != -ENOENT && look->memory.told[signal] >= 0;
	}
	if (vrms_health_is_counted(signal)) {
		value = vrms_health_count(state, signal, &counters,
					  vrms_clock_now_ms(look->call->clock));
	}
	enum vrms_health_colour before = state->colour;
	vrms_health_step(state, limits, &damping, value);
	vrms_log(LOG_DEBUG, "%s is %.1f", vrms_health_name(signal), value);
	if (state->colour != before) {
		vrms_log(LOG_NOTICE, "%s: %.1f, %s after %s", vrms_health_name(signal), value,
			 vrms_health_colour_name(state->colour), vrms_health_colour_name(before));
	}
	return true;
}

static void publish_amount(const struct look *look, const char *name, int64_t amount, int64_t *told)
{
	char text[32];

	(void)snprintf(text, sizeof(text), "%" PRId64, amount);
	if (*told != amount &&
	    run_tool(look, VRMS_ARGV("crm_attribute", "--name", name, "--utilization", "--node",
				     look->call->node, "--update", text)) == 0) {
		*told = amount;
	}
}

static void publish_capacity(struct look *look, const struct vrms_health_sources *sources)
{
	int64_t cpu_count, memory_mib;
	struct vrms_error error = {.text = ""};

	if (vrms_health_capacity(sources, &cpu_count, &memory_mib, &error) < 0) {
		vrms_log(LOG_WARNING, "capacity: %s", error.text);
		return;
	}
	memory_mib -= look->config->host_reserve;
	memory_mib = memory_mib > 0 ? memory_mib : 0;
	publish_amount(look, "cpu", cpu_count, &look->memory.told_cpu_count);
	publish_amount(look, "hv_memory", memory_mib, &look->memory.told_memory_mib);
}

static void take_all(struct look *look)
{
	const struct health_config *config = look->config;
	const struct vrms_health_sources sources = {
	    .proc_root = config->proc_root,
	    .sys_root = config->sys_root,
	    .san_device = config->san_device,
	    .failover_need_mib = config->failover_need,
	    .clock = look->call->clock,
	    .deadline_ms = look->call->deadline_ms - 1000,
	};
	bool is_known[VRMS_HEALTH_COUNT] = {false};

	for (enum vrms_health_signal signal = 0; signal < VRMS_HEALTH_COUNT; signal++) {
		struct vrms_health_limits limits;

		if (vrms_health_limits_parse(limits_text(config, signal), &limits, NULL) == 0 &&
		    !limits.is_off) {
			is_known[signal] = sample(look, &sources, signal, &limits);
		} else if (look->memory.told[signal] >= 0) {
			withdraw(look, signal);
		}
	}
	/* Afterwards: a slow Pacemaker must not use up the time that the SAN has for its answer. */
	for (int i = 0; i < VRMS_HEALTH_COUNT; i++) {
		if (is_known[i]) {
			publish(look, (enum vrms_health_signal)i);
		}
	}
	if (config->set_utilization && look->call->node[0] != '\0') {
		publish_capacity(look, &sources);
	}
}

/* --- Actions ------------------------------------------------------------------------------- */

/* A failure would have Pacemaker restart the agent, which mends no full file system. */
static int remember(const struct look *look, struct vrms_error *error)
{
	int rc = vrms_health_memory_write(look->path, &look->memory, error);

	if (rc < 0 && access(look->path, F_OK) == 0) {
		vrms_log(LOG_INFO, "%s", error->text);
		vrms_error_clear(error);
		return 0;
	}
	return rc;
}

static void make_all_due(struct look *look)
{
	for (int i = 0; i < VRMS_HEALTH_COUNT; i++) {
		look->memory.told_ms[i] = vrms_clock_now_ms(look->call->clock) - REPEAT_MS;
	}
	look->memory.told_cpu_count = look->memory.told_memory_mib = 0;
}

/* A probe follows a start of Pacemaker, which clears the node's transient attributes (Pacemaker
 * Explained, "Node Attributes"): the probe tells the colours, and the first monitor once more. */
static void tell_again(struct look *look)
{
	make_all_due(look);
	for (int i = 0; i < VRMS_HEALTH_COUNT; i++) {
		if (look->memory.told[i] >= 0) {
			publish(look, (enum vrms_health_signal)i);
		}
	}
	make_all_due(look);
}

/* A restart of the agent heals no host. */
static void resume(struct look *look)
{
	struct stat about;

	if (stat(look->stopped_path, &about) == 0 && time(NULL) - about.st_mtime <= RESTART_S_MAX) {
		(void)rename(look->stopped_path, look->path);
	}
	if (vrms_health_memory_read(look->path, &look->memory, NULL) == 0) {
		make_all_due(look);
	}
}

static int run_start(const struct vrms_ocf_call *call, const void *config,
		     enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct look look;

	(void)ret_exit;
	look_init(&look, call, config);
	resume(&look);
	take_all(&look);
	return remember(&look, error);
}

static int run_monitor(const struct vrms_ocf_call *call, const void *config,
		       enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct look look;

	look_init(&look, call, config);
	int rc = vrms_health_memory_read(look.path, &look.memory, error);
	if (rc == -ENOENT) {
		*ret_exit = VRMS_OCF_NOT_RUNNING;
		return vrms_error_set(error, 0, "not started on this node");
	}
	if (call->is_probe) {
		vrms_error_clear(error);
		tell_again(&look);
		return remember(&look, error);
	}
	if (rc < 0) { /* the past is lost, nothing more */
		vrms_log(LOG_WARNING, "%s", error->text);
		vrms_error_clear(error);
	}
	take_all(&look);
	return remember(&look, error);
}

static int run_stop(const struct vrms_ocf_call *call, const void *config,
		    enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct look look;

	(void)ret_exit;
	look_init(&look, call, config);
	if (vrms_health_memory_read(look.path, &look.memory, NULL) == 0) {
		for (int i = 0; i < VRMS_HEALTH_COUNT; i++) {
			if (look.memory.told[i] >= 0) {
				withdraw(&look, (enum vrms_health_signal)i);
			}
		}
	}
	if (rename(look.path, look.stopped_path) == 0) {
		return 0;
	}
	return vrms_file_remove(look.path, error);
}

static int run_validate(const struct vrms_ocf_call *call, const void *config_of_call,
			enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	const struct health_config *config = config_of_call;

	(void)call;
	(void)ret_exit;
	if (access(config->proc_root, R_OK) != 0) {
		return vrms_error_errno(error, -errno, "proc_root: %s", config->proc_root);
	}
	if (config->san_device != NULL && access(config->san_device, R_OK) != 0) {
		return vrms_error_errno(error, -errno, "san_device: %s", config->san_device);
	}
	return 0;
}

static const struct vrms_ocf_action actions[] = {
    {.name = "start", .timeout = "30s", .run = run_start},
    {.name = "stop", .timeout = "30s", .run = run_stop},
    {.name = "monitor", .timeout = "30s", .interval = "10s", .depth = "0", .run = run_monitor},
    {.name = "reload-agent", .timeout = "30s", .run = run_monitor},
    {.name = "validate-all", .timeout = "5s", .run = run_validate},
    {.name = "meta-data", .timeout = "5s", .no_params = true},
};

static const struct vrms_ocf_agent agent = {
    .name = "NodeHealth",
    .provider = "vrms",
    .version = PACKAGE_VERSION,
    .shortdesc = "Reports signs that a host is about to fail",
    .longdesc =
	"This agent watches signals that often precede the failure of a host. It publishes a "
	"colour (green, yellow or red) for each signal in the node attribute #health-vrms-SIGNAL. "
	"With the cluster property node-health-strategy=migrate-on-red, Pacemaker then "
	"live-migrates the VMs away while the host still works.\n\n"
	"Run the agent as a clone with the meta attribute allow-unhealthy-nodes=true. Otherwise "
	"Pacemaker would stop it on a red host, which would remove its attributes.\n\n"
	"The agent counts hardware errors from its own start, and halves each count every ten "
	"minutes. If it is started within ten minutes of a stop, it continues with the previous "
	"colours and counts. Linux counts a disk's answers to SMART queries as errors, so the "
	"agent ignores four errors of a disk in ten seconds. It also ignores drives for removable "
	"media, and paths to a SAN over Fibre Channel or iSCSI. A signal that has no source on "
	"this host stays green. By default the signals libvirtd and failover_memory never turn "
	"red, because VMs cannot be migrated without libvirtd, and moving VMs away makes no room "
	"on the other hosts.",
    .params = params,
    .param_count = VRMS_COUNT_OF(params),
    .actions = actions,
    .action_count = VRMS_COUNT_OF(actions),
    .config_size = sizeof(struct health_config),
    .check = check_config,
    .man_examples = "Run the agent on every host, and move the VMs off a red one:\n"
		    ".Bd -literal -offset indent\n"
		    "primitive health ocf:vrms:NodeHealth op monitor interval=10s timeout=30s\n"
		    "clone health-everywhere health meta allow-unhealthy-nodes=true\n"
		    "property node-health-strategy=migrate-on-red\n"
		    ".Ed\n",
    .man_see_also = ".Xr attrd_updater 8 ,\n.Xr crm_mon 8\n",
};

int main(int argc, char **argv)
{
	int code = vrms_ocf_main(&agent, argc, argv);
	/* A thread may still wait for the SAN. */
	(void)fflush(stdout);
	(void)fflush(stderr);
	_exit(code);
}
