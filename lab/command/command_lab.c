/* The commands about a whole lab: up, down, wait.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "lab/cluster/cluster.h"
#include "lab/node/command_rows.h"
#include "lab/node/internal.h"
#include "lab/node/lvm.h"
#include "lab/node/wait.h"

enum { TIMEOUT_MS_MAX = 3600000 };

struct up_settings {
	struct vrms_lab_options options;
	int64_t ring_count, remote_count;
	int san; /* index into `sans` */
	struct vrms_texts stages_of;
};

static const char *const sans[] = {"folder", "iscsi", "lvm", "fuse", NULL};

static const struct vrms_param up_options[] = {
    {.name = "nodes",
     .option = 'n',
     VRMS_INTEGER_IN(struct up_settings, ring_count),
     .value = "N",
     .minimum = 1,
     .maximum = VRMS_LAB_NODES_MAX,
     .shortdesc = "the number of hosts in the ring (default: 3)"},
    {.name = "remotes",
     VRMS_INTEGER_IN(struct up_settings, remote_count),
     .later = true,
     .value = "N",
     .maximum = VRMS_LAB_NODES_MAX - 1,
     .shortdesc = "add this many remote hosts, which run pacemaker-remoted and no Corosync"},
    {.name = "token",
     VRMS_INTEGER_IN(struct up_settings, options.setup.token_ms),
     .value = "MS",
     .minimum = VRMS_LAB_TOKEN_MS_MIN,
     .maximum = VRMS_LAB_TOKEN_MS_MAX,
     .shortdesc = "Corosync's token time-out; this also sets token_coefficient to 0"},
    {.name = "stage-of",
     VRMS_LIST_IN(struct up_settings, stages_of),
     .value = "HOST=DIR",
     .later = true,
     .shortdesc = "run another staged version on this host"},
    {.name = "no-libvirt",
     VRMS_FLAG_IN(struct up_settings, options.without_libvirt),
     .shortdesc = "start no libvirtd, which makes room for many hosts"},
    {.name = "vrmsd",
     VRMS_FLAG_IN(struct up_settings, options.setup.has_vrmsd),
     .shortdesc = "start vrmsd, with a heartbeat area in the shared directory"},
    {.name = "san",
     VRMS_CHOICE_IN(struct up_settings, san, sans),
     .value = "WHAT",
     .fallback = "folder",
     .shortdesc = "where the disks are: in files, on LUNs with fencing at the storage, in a "
		  "volume group, or in files whose mounts can fail"},
    {.name = "locks",
     VRMS_FLAG_IN(struct up_settings, options.setup.has_locks),
     .shortdesc = "put the VMs under libvirt's lock manager (virtlockd)"},
    {.name = "quorum-device",
     VRMS_FLAG_IN(struct up_settings, options.setup.has_qnetd),
     .shortdesc = "give the ring a quorum device, with corosync-qnetd on the lab's switch"},
    {.name = "host-prefix",
     VRMS_STRING_IN(struct up_settings, options.host_prefix),
     .later = true,
     .value = "WORD",
     .shortdesc = "call the hosts WORD1, WORD2 and so on, instead of node1, node2"},
    {.name = "qemu-user",
     VRMS_FLAG_IN(struct up_settings, options.setup.has_qemu_user),
     .shortdesc = "run QEMU as libvirt's own user and not as root"},
    {.name = "stock",
     VRMS_FLAG_IN(struct up_settings, options.setup.is_stock),
     .later = true,
     .shortdesc = "leave Pacemaker's settings to \"vrms setup\", and run QEMU as its own user"},
    {.name = "shared",
     VRMS_FLAG_IN(struct up_settings, options.setup.is_shared),
     .shortdesc = "use no real-time priority, because other labs run too"},
    {.name = "no-sizes",
     VRMS_FLAG_IN(struct up_settings, options.setup.without_sizes),
     .shortdesc = "declare no utilization for the hosts"},
    {.name = "boot-delay",
     VRMS_DURATION_IN(struct up_settings, options.setup.boot_delay_ms),
     .value = "TIME",
     .absent = -1,
     .shortdesc = "the time from off to on in a power cycle (default: 5s)"},
    {.name = "timeout",
     VRMS_DURATION_IN(struct up_settings, options.timeout_ms),
     .value = "TIME",
     .minimum = 1,
     .maximum = TIMEOUT_MS_MAX,
     .shortdesc = "give up after this time (default: 300s)"},
    {.name = "no-wait",
     VRMS_FLAG_IN(struct up_settings, options.without_wait),
     .shortdesc = "do not wait until all hosts are online"},
};

/* One line that is rewritten. */
static void show_progress(void *context, const char *text)
{
	char *last = context;

	if (strcmp(last, text) != 0) {
		snprintf(last, 512, "%s", text);
		fprintf(stderr, "\r\033[K%s", text);
	}
}

/* What went wrong stays the error, unless the lab cannot even be taken down. */
static int give_up(struct vrms_lab *lab, struct vrms_error *error)
{
	struct vrms_error down = {.text = ""};

	if (vrms_lab_down(lab, false, &down) < 0) {
		*error = down;
	}
	return VRMS_LAB_EXIT_FAILED;
}

/* As at a site, the fence devices have started and have unfenced the hosts before setup runs. */
static int set_up_hosts(const struct vrms_lab *lab, const struct vrms_lab_wait *wait,
			struct vrms_error *error)
{
	int rc = vrms_lab_cluster_wait_idle(lab, vrms_deadline_left_ms(&wait->deadline), error);

	for (int i = 0; rc == 0 && i < vrms_lab_ring_count(lab); i++) {
		rc = vrms_lab_wait_check(wait, error);
		if (rc == 0) {
			rc = vrms_lab_cluster_set_up(lab, i, error);
		}
	}
	return rc;
}

/* The ring is online.  Remote hosts follow when the cluster has their connections. */
static int complete(struct vrms_lab *lab, const struct vrms_lab_options *options, int64_t start_ms,
		    struct vrms_error *error)
{
	const struct vrms_lab_wait wait = {
	    .deadline = vrms_deadline_in(NULL, start_ms + options->timeout_ms - vrms_now_ms()),
	    .interrupted = options->interrupted,
	};
	int rc = vrms_lab_cluster_configure(lab, error);

	if (rc == 0 && options->setup.remote_count > 0) {
		rc = vrms_lab_wait_members(lab, options->setup.node_count, &wait, error);
	}
	if (rc == 0 && options->setup.is_stock && vrms_lab_has_vrmsd(lab)) {
		rc = set_up_hosts(lab, &wait, error);
	}
	if (rc == 0 && options->setup.has_lvm) {
		rc = vrms_lab_lvm_make_group(lab, error);
	}
	return rc < 0 ? rc : vrms_lab_wait_check(&wait, error);
}

static int check_options(const struct vrms_lab_options *options, struct vrms_error *error)
{
	if (options->setup.node_count > VRMS_LAB_NODES_MAX) {
		return vrms_error_set(
		    error, -ERANGE, "--nodes and --remotes make %d hosts, but a lab has at most %d",
		    options->setup.node_count, VRMS_LAB_NODES_MAX);
	}
	if (options->setup.is_stock && options->without_wait) {
		return vrms_error_set(error, -EINVAL,
				      "--stock needs running hosts, so omit --no-wait");
	}
	if (options->setup.has_fuse && options->setup.has_locks) {
		return vrms_error_set(error, -EINVAL,
				      "with --san fuse the hosts share no locks, so omit --locks");
	}
	return 0;
}

static int run_up(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	const struct up_settings *up = call->settings;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct vrms_lab_options options = up->options, defaults;
	char last[512] = "";
	int64_t start_ms = vrms_now_ms();

	vrms_lab_options_init(&defaults);
	options.place = context->place;
	options.setup.remote_count = (int)up->remote_count;
	options.setup.node_count =
	    (up->ring_count > 0 ? (int)up->ring_count : defaults.setup.node_count) +
	    options.setup.remote_count;
	options.stages_of = up->stages_of.rows;
	options.stage_of_count = up->stages_of.count;
	options.setup.boot_delay_ms = options.setup.boot_delay_ms >= 0
					  ? options.setup.boot_delay_ms
					  : defaults.setup.boot_delay_ms;
	options.timeout_ms = options.timeout_ms > 0 ? options.timeout_ms : defaults.timeout_ms;
	options.setup.has_iscsi = strcmp(sans[up->san], "iscsi") == 0;
	options.setup.has_lvm = strcmp(sans[up->san], "lvm") == 0;
	options.setup.has_fuse = strcmp(sans[up->san], "fuse") == 0;
	if (check_options(&options, error) < 0) {
		return VRMS_LAB_EXIT_USAGE;
	}
	options.interrupted = context->interrupted;
	options.progress = isatty(STDERR_FILENO) ? show_progress : NULL;
	options.progress_context = last;
	int rc = vrms_lab_up(&options, &lab, error);
	if (last[0] != '\0') {
		fputs("\r\033[K", stderr);
	}
	if (rc < 0) {
		return VRMS_LAB_EXIT_FAILED;
	}
	if (!options.without_wait && complete(lab, &options, start_ms, error) < 0) {
		return give_up(lab, error);
	}
	printf("lab %s: %d node%s %s after %.1f s\n", vrms_lab_name(lab), options.setup.node_count,
	       options.setup.node_count > 1 ? "s" : "", options.without_wait ? "booted" : "online",
	       (double)(vrms_now_ms() - start_ms) / 1000);
	return VRMS_LAB_EXIT_OK;
}

struct down_settings {
	bool keep;
};

static const struct vrms_param down_options[] = {
    {.name = "keep",
     VRMS_FLAG_IN(struct down_settings, keep),
     .shortdesc = "keep the hosts' disks, the shared directory and the logs"},
};

static int run_down(const struct vrms_call *call, struct vrms_error *error)
{
	const struct down_settings *down = call->settings;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;

	int rc = vrms_lab_open_as_root(call, &lab, error);

	return rc < 0 ? rc : vrms_lab_down(lab, down->keep, error);
}

struct wait_settings {
	int64_t timeout_ms;
};

static const struct vrms_param wait_options[] = {
    {.name = "timeout",
     VRMS_DURATION_IN(struct wait_settings, timeout_ms),
     .value = "TIME",
     .fallback = "120s",
     .minimum = 1,
     .maximum = TIMEOUT_MS_MAX,
     .shortdesc = "give up after this time"},
};

static int run_wait(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	const struct wait_settings *given = call->settings;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct vrms_lab_wait wait = {.deadline = vrms_deadline_in(NULL, given->timeout_ms),
				     .interrupted = context->interrupted};
	int rc = vrms_lab_open_as_root(call, &lab, error);

	rc = rc < 0 ? rc : vrms_lab_wait_booted(lab, &wait, error);
	if (rc == 0 && vrms_lab_remote_count(lab) > 0) {
		/* After "up --no-wait" the cluster has no connections to them yet. */
		rc = vrms_lab_wait_members(lab, vrms_lab_ring_count(lab), &wait, error);
		rc = rc < 0 ? rc : vrms_lab_cluster_configure(lab, error);
	}
	return rc < 0 ? rc : vrms_lab_wait_members(lab, vrms_lab_node_count(lab), &wait, error);
}

const struct vrms_command *vrms_lab_lab_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "up",
		.summary = "Start a lab and wait until its hosts are online",
		.example = "vrms-lab up -n 3 --vrmsd",
		.details = "A lab that was taken down with --keep starts with the disks it had.\n"
			   "When it is interrupted, it takes the lab down again.",
		VRMS_LAB_OPTIONS(up_options, struct up_settings),
		.run = run_up,
	    },
	    {
		.name = "down",
		.summary = "Switch all hosts off and remove the lab",
		.example = "vrms-lab down",
		.details = "It also cleans up after a crash of any part of the lab.",
		VRMS_LAB_OPTIONS(down_options, struct down_settings),
		.run = run_down,
	    },
	    {
		.name = "wait",
		.summary = "Wait until all hosts are online",
		.example = "vrms-lab wait --timeout 5min",
		VRMS_LAB_OPTIONS(wait_options, struct wait_settings),
		.run = run_wait,
	    },
	    {NULL},
	};

	return rows;
}
