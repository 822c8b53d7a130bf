/* The part of sbd.h that runs on each host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/hosts/sbd.h"
#include "cli/hosts/services.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/host.h"
#include "common/word_list.h"
#include "quorum/fencing/sbd_conf.h"

static const char unit[] = "[Unit]\nAfter=multipathd.service open-iscsi.service\n"
			   "[Service]\nTimeoutStartSec=infinity\n";

/* sbd reports success when the disk has refused its message (slot_msg() in sbd-md.c of 1.5.2), and
 * when a target with quorum cannot read it.  So fence_sbd calls this script in its place.  It reads
 * the slot back.  For a target in the ring, msgwait only begins when that has left. */
static const char script[] =
    "#!/bin/sh\n"
    "# Written by \"vrms fence add\".\n"
    "[ \"$3\" = message ] || exec sbd \"$@\"\n"
    "is_member() {\n"
    "\tmembers=$(crm_node --partition) || exit 1\n"
    "\tprintf '%s\\n' $members | grep -qxF \"$1\"\n"
    "}\n"
    "if is_member \"$4\"; then pause=" VRMS_SBD_MSGWAIT_S "; else pause=0; fi\n"
    "sbd \"$@\" || exit\n"
    "sbd -d \"$2\" list | cut -f 2,3 | grep -qxF \"$4\t$5\" || exit\n"
    "while is_member \"$4\"; do pause=" VRMS_SBD_MSGWAIT_S "; sleep 1; done\n"
    "sleep $pause\n";

enum { RUN_MS = 120000, CONF_BYTES_MAX = 1 << 20 };

char *vrms_sbd_query(const char *path, const char *command)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = VRMS_CHILD_RUN(RUN_MS, &result, NULL, "sbd", "-d", path, command);

	return rc == 0 && result.exit_code == 0 ? vrms_xstrdup(result.output) : NULL;
}

static int check_host(const char *path, json_t *answer, struct vrms_error *error)
{
	char *used VRMS_CLEANUP(vrms_freep) = vrms_sbd_conf_copy("SBD_DEVICE");
	char *watchdog VRMS_CLEANUP(vrms_freep) = vrms_sbd_conf_copy("SBD_WATCHDOG_DEV");
	char *options VRMS_CLEANUP(vrms_freep) = vrms_sbd_conf_copy("SBD_OPTS");
	struct stat status;

	if (!vrms_host_has_systemd() || !vrms_services_is_installed("sbd") ||
	    !vrms_services_is_installed("fence_sbd")) {
		return vrms_error_set(error, -ENOENT,
				      "the host needs systemd and the programs sbd and fence_sbd");
	}
	/* sbd would also run with /dev/null, or with -W twice, and then reset no frozen host. */
	if (!vrms_starts_with(watchdog ?: "/dev/watchdog", "/dev/watchdog") ||
	    access(watchdog ?: "/dev/watchdog", F_OK) < 0 || strstr(options ?: "", "-W") != NULL) {
		return vrms_error_set(
		    error, -ENODEV,
		    "sbd has no watchdog: load a driver such as iTCO_wdt, now and at each boot");
	}
	if (used != NULL && used[0] != '\0' && strcmp(used, path) != 0) {
		return vrms_error_set(error, -EEXIST, "sbd has the disk %s already", used);
	}
	if (stat(path, &status) < 0 || !S_ISBLK(status.st_mode)) {
		return vrms_error_set(error, -ENOTBLK, "%s is not a block device", path);
	}
	vrms_field_set_bool(answer, "has_disk", vrms_text_is(used, path));
	return 0;
}

static int install(const char *path, const char *text, mode_t mode, struct vrms_error *error)
{
	char *directory VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(path);
	int rc = vrms_file_mkdir_all(dirname(directory), 0755, error);

	return rc < 0 ? rc : vrms_file_write_text(path, text, mode, error);
}

/* Corosync requires sbd, and nothing repeats a failed start.  After a power cut of the site, sbd
 * therefore has to wait for the array (-s, in seconds).  The delay keeps a host that boots quickly
 * from joining before its fence is reported. */
static int configure(const char *path, const char *host, struct vrms_error *error)
{
	const char *conf = vrms_sbd_conf_path();
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	char *lines VRMS_CLEANUP(vrms_freep) = vrms_xasprintf(
	    "\n# These lines of \"vrms fence add\" override those above.\nSBD_DEVICE=%s\n"
	    "SBD_PACEMAKER=yes\nSBD_DELAY_START=30\nSBD_TIMEOUT_ACTION=noflush,reboot\n"
	    "SBD_OPTS=\"-n %s -s 1000000\"\n",
	    path, host);
	int rc = vrms_file_read(conf, CONF_BYTES_MAX, &text, NULL, error);

	if (rc == 0 && strstr(text, lines) == NULL) {
		vrms_xappendf(&text, "%s", lines);
		rc = install(conf, text, 0644, error);
	}
	if (rc == 0) {
		rc = install("/etc/systemd/system/sbd.service.d/vrms.conf", unit, 0644, error);
	}
	if (rc == 0) {
		rc = install(VRMS_SBD_SCRIPT, script, 0700, error);
	}
	return rc < 0 ? rc : VRMS_CHILD_CHECK(RUN_MS, error, "systemctl", "enable", "sbd");
}

/* The unit refuses a manual start.  The start of the Corosync that already runs pulls it in, and
 * disturbs no VM (Requires= in systemd.unit(5)). */
static int start(struct vrms_error *error)
{
	if (VRMS_CHILD_CHECK(RUN_MS, NULL, "systemctl", "start", "corosync", "pacemaker") == 0 &&
	    VRMS_CHILD_CHECK(RUN_MS, NULL, "systemctl", "is-active", "sbd") == 0) {
		return 0;
	}
	return vrms_error_set(error, -EIO,
			      "sbd does not start, and Corosync needs it at the next boot: see "
			      "\"journalctl -u sbd\"");
}

int vrms_sbd_answer(const json_t *request, json_t *answer, struct vrms_error *error)
{
	const char *path = vrms_field_text(request, "disk");
	int rc = check_host(path, answer, error);

	if (rc < 0 || vrms_field_is(request, "step", "check")) {
		return rc;
	}
	char *header VRMS_CLEANUP(vrms_freep) = vrms_sbd_query(path, "dump"); /* It has a UUID. */

	if (header == NULL || !vrms_field_is(request, "header", header)) {
		return vrms_error_set(error, -ENXIO, "%s is not the same disk on all hosts", path);
	}
	rc = configure(path, vrms_field_text(request, "host"), error);
	return rc == 0 && vrms_field_is(request, "step", "start") ? start(error) : rc;
}
