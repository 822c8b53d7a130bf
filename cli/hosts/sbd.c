/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/sbd.h"

#include <fnmatch.h>

#include "cli/hosts/member.h"
#include "cli/hosts/ring_conf.h"
#include "cluster/devices.h"
#include "cluster/value.h"
#include "common/device.h"
#include "common/format.h"
#include "common/word_list.h"
#include "quorum/fencing/sbd_conf.h"

enum { RUN_MS = 120000, DISK_MIB_MIN = 4 };

/* ---- the steps */

/* This is the disk of this run of the command, and whether some host was configured with it. */
static const char *disk;
static bool is_known;

static int ask(struct vrms_change *change, const char *host, const char *step)
{
	char *header VRMS_CLEANUP(vrms_freep) = vrms_sbd_query(disk, "dump");
	json_t *answer;
	int rc = vrms_member_ask(change->task, host,
				 json_pack("{ssssssssss*}", "verb", "sbd", "step", step, "disk",
					   disk, "host", host, "header", header),
				 &answer);

	is_known |= vrms_field_true(answer, "has_disk");
	return rc;
}

static int ask_all(struct vrms_change *change, const char *step)
{
	VRMS_EACH (host, change->others) {
		int rc = ask(change, json_string_value(host), step);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static int create_disk(struct vrms_change *change)
{
	int rc = vrms_device_check_blank(disk, DISK_MIB_MIN, change->task->error);

	if (rc < 0) {
		return rc;
	}
	return VRMS_CHILD_CHECK(RUN_MS, change->task->error, "sbd", "-d", disk, "-1",
				VRMS_SBD_WATCHDOG_S, "-4", VRMS_SBD_MSGWAIT_S, "create");
}

/* A daemon clears a test message from its slot.  "sbd ping" waits for that, but always exits with 0
 * (ping_via_slots() in sbd-md.c). */
static int ping(const char *host, struct vrms_error *error)
{
	int rc = VRMS_CHILD_CHECK(RUN_MS, error, "sbd", "-d", disk, "ping", host);
	char *slots VRMS_CLEANUP(vrms_freep) = vrms_sbd_query(disk, "list");

	if (rc == 0 && strstr(slots ?: "", vrms_format("\t%s\tclear", host).text) == NULL) {
		return vrms_error_set(error, -EIO,
				      "sbd on %s does not read %s: if it has run before without "
				      "this disk, reboot the hosts with \"vrms roll\"",
				      host, disk);
	}
	return rc;
}

static int start_all(struct vrms_change *change)
{
	int rc = ask_all(change, "start");

	VRMS_EACH (host, change->others) {
		rc = rc < 0 ? rc : ping(json_string_value(host), change->task->error);
	}
	return rc;
}

static int configure_new_host(struct vrms_change *change)
{
	return ask(change, change->host, "configure");
}

/* ---- the plans */

static const char *find_obstacle(const struct vrms_change *change)
{
	if (change->task->arg_count != 2) {
		return "sbd takes one LUN";
	}
	if (fnmatch("/dev/+([[:alnum:]/_.:+@-])", disk, FNM_EXTMATCH) != 0 ||
	    !vrms_device_is_lasting(disk)) {
		return "sbd needs a name of its disk that outlasts a reboot, in /dev/mapper or "
		       "/dev/disk/by-id";
	}
	if (json_array_size(change->offline) > 0) {
		return "all hosts of the ring have to be online, because sbd would report the "
		       "fence of a host on which it does not run";
	}
	if (vrms_devices_has_watchdog(change->task->cib)) {
		return "stonith-watchdog-timeout is set, but sbd with a disk resets no host that "
		       "has only lost the quorum";
	}
	/* Source: sbd_cpg_membership_health_update() in sbd-cluster.c. */
	if (vrms_ring_conf_has_device(change->conf) &&
	    vrms_value_setting(change->conf, "quorum.device.sync_timeout", INT32_MAX) >=
		VRMS_SBD_WATCHDOG_MS) {
		return "an outage of the storage would reset all hosts: first give the quorum "
		       "device \"sync_timeout: 4000\" and \"timeout: 2000\" in corosync.conf";
	}
	return NULL;
}

/* Behind a second opinion, a reboot becomes "off" and "on".  sbd cannot switch a host on, and would
 * wait for msgwait once more.  The agent's "off" succeeds whenever the slot has such a message,
 * also an unread one (get_power_status() in fence_sbd). */
static void describe(struct vrms_change *change, json_t *params)
{
	const char *hosts = "";

	VRMS_EACH (entry, json_object_get(change->conf, "nodes")) {
		hosts =
		    vrms_task_text(change->task, "%s %s", hosts, vrms_field_text(entry, "name"));
	}
	vrms_field_set_text(params, "devices", disk);
	vrms_field_set_text(params, "sbd_path", VRMS_SBD_SCRIPT);
	vrms_field_set_text(params, "pcmk_host_list", hosts + 1);
	vrms_field_set_text(params, "pcmk_on_action", "list");
	vrms_field_set_text(params, "pcmk_off_action", "reboot");
}

int vrms_sbd_plan_cluster(struct vrms_change *change, json_t *params)
{
	disk = change->task->args[1];
	describe(change, params);
	const char *obstacle = find_obstacle(change);

	if (obstacle != NULL) {
		return vrms_error_set(change->task->error, -EINVAL, "%s", obstacle);
	}
	int rc = ask_all(change, "check");

	if (rc < 0) {
		return rc;
	}
	char *slots VRMS_CLEANUP(vrms_freep) = vrms_sbd_query(disk, "list");

	if (slots != NULL && slots[0] != '\0' && !is_known) {
		return vrms_error_set(change->task->error, -EEXIST,
				      "%s has the slots of another cluster", disk);
	}
	if (slots == NULL) {
		vrms_change_plan(change, create_disk, NULL, "Initialize %s for sbd.", disk);
	}
	vrms_change_plan(change, start_all, NULL,
			 "Start sbd with the watchdog on %s, now and at each boot, and send each a "
			 "test message.",
			 vrms_format_list(change->others, 32).text);
	return slots != NULL ? 0 : vrms_device_check_blank(disk, DISK_MIB_MIN, change->task->error);
}

const char *vrms_sbd_disk(const struct vrms_cib *cib)
{
	int device = vrms_cib_find_resource(cib, VRMS_SBD_RESOURCE);

	if (device < 0 || !vrms_text_is(vrms_cib_param(cib, device, VRMS_CIB_NONE, "sbd_path"),
					VRMS_SBD_SCRIPT)) {
		return NULL;
	}
	return vrms_cib_param(cib, device, VRMS_CIB_NONE, "devices");
}

int vrms_sbd_plan_new_host(struct vrms_change *change)
{
	const char *path = vrms_sbd_disk(change->task->cib);

	if (path == NULL) {
		return 0;
	}
	disk = vrms_task_text(change->task, "%s", path);
	vrms_change_plan(change, configure_new_host, NULL, "Configure sbd on %s.", change->host);
	return ask(change, change->host, "check");
}
