/* Probes of this host: systemd units, memory, clock, needrestart, LUNs, versions and vrmsd.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <glob.h>
#include <grp.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/sysinfo.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <zlib.h>

#include "cli/doctor/probe.h"
#include "cli/doctor/remote_settings.h"
#include "cli/planning/reach.h"
#include "cluster/cache.h"
#include "cluster/devices.h"
#include "common/device.h"
#include "common/file.h"
#include "common/format.h"
#include "common/host.h"
#include "common/remote_hosts.h"
#include "common/word_list.h"
#include "lvm/group.h"
#include "pacemaker/ipc_buffer.h"
#include "quorum/api/ipc.h"

/* "systemctl show" prints NAME=VALUE, and an empty line between two units. */
int vrms_probe_units(const struct vrms_probe_call *call)
{
	const char *const *argv =
	    VRMS_ARGV("systemctl", "show",
		      "--property=Id,LoadState,ActiveState,UnitFileState,After,TimeoutStopUSec,"
		      "JobTimeoutUSec",
		      "pacemaker.service", "pacemaker_remote.service", "corosync.service",
		      "vrmsd.service", "libvirtd.service", "virtqemud.service",
		      "libvirt-guests.service", "resource-agents-deps.target",
		      "corosync-qdevice.service", "reboot.target", "poweroff.target");
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	json_auto_t *unit = json_object();
	int rc = vrms_host_has_systemd() ? vrms_probe_output(call, argv, 0, &text) : 0;

	for (char *rest = text, *value; (value = strsep(&rest, "\n")) != NULL;) {
		const char *name = strsep(&value, "=");

		if (value != NULL) {
			vrms_field_set_text(unit, name, value);
			continue;
		}
		if (vrms_field_is(unit, "LoadState", "loaded")) {
			json_object_set_new(vrms_field_need(call->facts, "units", json_object),
					    vrms_field_text(unit, "Id"), json_copy(unit));
		}
		json_object_clear(unit);
	}
	return rc;
}

static json_int_t read_aio(const char *name)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(32, "/proc/sys/fs/%s", name);

	return strtoll(text ?: "", NULL, 10);
}

/* systemd calls a clock synchronised while its largest error is below 16 s (timedated.c). */
int vrms_probe_kernel(const struct vrms_probe_call *call)
{
	struct timex clock = {0};
	struct sysinfo system;

	if (sysinfo(&system) < 0) {
		return vrms_error_errno(call->error, -errno, "sysinfo");
	}
	json_object_set_new(
	    call->facts, "memory",
	    json_pack("{s:I, s:I}", "total_mib",
		      (json_int_t)system.totalram * system.mem_unit >> 20, "swapped_mib",
		      (json_int_t)(system.totalswap - system.freeswap) * system.mem_unit >> 20));
	vrms_field_set_int(call->facts, "processors", get_nprocs());
	vrms_field_set_int(call->facts, "ipc_buffer_bytes", vrms_ipc_buffer_in_force());
	json_object_set_new(call->facts, "aio",
			    json_pack("{s:I, s:I}", "used", read_aio("aio-nr"), "max",
				      read_aio("aio-max-nr")));
	json_object_set_new(call->facts, "clock",
			    adjtimex(&clock) < 0
				? json_object()
				: json_pack("{s:b}", "synchronised", clock.maxerror < 16000000));
	return 0;
}

/* The files are Perl; only the usual lines are understood. */
static void read_needrestart(char *text, json_t *found)
{
	static const char *const daemons[] = {"corosync", "pacemaker"};

	for (char *line; (line = strsep(&text, "\n")) != NULL;) {
		char mode;

		line[strcspn(line, "#")] = '\0';
		if (sscanf(line, " $nrconf{restart} = %*1['\"]%c", &mode) == 1) {
			vrms_field_set_bool(found, "automatic", mode == 'a');
		}
		for (size_t i = 0; i < VRMS_COUNT_OF(daemons); i++) {
			if (strstr(line, daemons[i]) != NULL) {
				vrms_field_set_bool(found, daemons[i], true);
			}
		}
	}
}

int vrms_probe_needrestart(const struct vrms_probe_call *call)
{
	json_t *found = vrms_field_need(call->facts, "needrestart", json_object);
	glob_t files VRMS_CLEANUP(globfree) = {0};

	(void)glob("/etc/needrestart/{needrestart,conf.d/*}.conf", GLOB_BRACE, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		char *text VRMS_CLEANUP(vrms_freep) = NULL;
		int rc = vrms_file_read(files.gl_pathv[i], 1 << 20, &text, NULL, call->error);

		if (rc < 0) {
			return rc;
		}
		read_needrestart(text, found);
	}
	return 0;
}

/* Distributions may have the fix (crmsh's pull request 1203) in any version, so this looks for the
 * second reading of the CIB in do_standby() and do_online(). */
int vrms_probe_crmsh(const struct vrms_probe_call *call)
{
	glob_t found VRMS_CLEANUP(globfree) =
	    vrms_glob(GLOB_BRACE, "/usr/lib/python3*/{dist,site}-packages/crmsh/ui_node.py");

	vrms_field_set_bool(call->facts, "crmsh_races", false);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(1 << 20, "%s", found.gl_pathv[i]);

		if (strstr(text ?: "", "orig_cib = xmlutil.cibdump2elem()") != NULL) {
			vrms_field_set_bool(call->facts, "crmsh_races", true);
		}
	}
	return 0;
}

/* libvirt makes the profile of each VM from the template (security_apparmor.c). */
int vrms_probe_apparmor(const struct vrms_probe_call *call)
{
	char *enabled VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(8, "/sys/module/apparmor/parameters/enabled");
	char *conf VRMS_CLEANUP(vrms_freep) = vrms_file_load(1 << 20, "/etc/apparmor/parser.conf");
	char *version VRMS_CLEANUP(vrms_freep) = NULL;
	bool is_chosen = false;
	int major = 0;

	if (!vrms_text_is(enabled, "Y\n") || conf == NULL || conf[0] == '\0' ||
	    access("/etc/apparmor.d/libvirt/TEMPLATE.qemu", F_OK) < 0 ||
	    vrms_probe_output(call, VRMS_ARGV("apparmor_parser", "--version"), 0, &version) < 0 ||
	    sscanf(version, "AppArmor parser version %2d", &major) != 1) {
		return 0;
	}
	for (char *rest = conf, *line; (line = strsep(&rest, "\n")) != NULL;) {
		line[strcspn(line, "#")] = '\0';
		is_chosen |= strstr(line, "expr-simplify") != NULL;
	}
	json_object_set_new(call->facts, "apparmor",
			    json_pack("{s:i, s:b}", "parser_major", major, "has_expr_setting",
				      is_chosen));
	return 0;
}

/* Only sysfs is read, because I/O to the LUN may hang.  The paths of a multipath device are its
 * "slaves". */
static json_t *describe_lun(const char *path)
{
	glob_t states VRMS_CLEANUP(globfree) = {0};
	struct stat status;
	bool is_there = stat(path, &status) == 0 && S_ISBLK(status.st_mode);
	json_t *row = json_pack("{sb}", "missing", !is_there);

	if (is_there) {
		states = vrms_glob(GLOB_BRACE, "/sys/dev/block/%u:%u/{,slaves/*/}device/state",
				   major(status.st_rdev), minor(status.st_rdev));
	}
	for (size_t i = 0; i < states.gl_pathc; i++) {
		char *state VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(128, "%s", states.gl_pathv[i]);

		vrms_field_add(row, "paths", 1);
		vrms_field_add(row, "running",
			       vrms_text_is(state, "running\n") || vrms_text_is(state, "live\n"));
	}
	return row;
}

int vrms_probe_luns(const struct vrms_probe_call *call)
{
	json_t *rows = vrms_field_need(call->facts, "luns", json_object);
	json_auto_t *groups = vrms_vg_names();
	json_auto_t *devices = json_array();

	for (int i = 0; call->cib != NULL && i < vrms_cib_resource_count(call->cib); i++) {
		char *luns VRMS_CLEANUP(vrms_freep) = vrms_devices_copy_luns(call->cib, i);

		for (char *rest = luns, *word;
		     (word = strsep(&rest, VRMS_DEVICES_BETWEEN_LUNS)) != NULL;) {
			if (word[0] == '/') {
				json_object_set_new(rows, word, describe_lun(word));
			}
		}
	}
	VRMS_EACH (group, groups) {
		int rc = vrms_vg_devices(json_string_value(group), devices, call->error);

		if (rc < 0) {
			return rc;
		}
	}
	VRMS_EACH (device, devices) {
		const char *path = json_string_value(device);
		json_t *row = describe_lun(path);

		vrms_field_set_text(row, "not_in",
				    call->cib == NULL
					? NULL
					: vrms_devices_find_lacking(call->cib, path, NULL,
								    vrms_device_is_same));
		json_object_set_new(rows, path, row);
	}
	return 0;
}

/* Returns the first word that begins with digits and dots, as in "version '3.1.7'" or "(libvirt)
 * 9.0.0". */
static json_t *version_in(char *text)
{
	for (const char *word; (word = strsep(&text, " '\n")) != NULL;) {
		size_t length = strspn(word, "0123456789.");

		if (length > 2) {
			return json_stringn(word, length);
		}
	}
	return NULL;
}

enum { VERSION_CACHE_MS = 24 * 3600000 };

/* These programs take longer to load than all other probes take, so an answer is kept until the
 * program's file changes. */
static json_t *find_version(const struct vrms_probe_call *call, const char *name,
			    const char *const *argv)
{
	const struct vrms_format cache = vrms_format("version-%s", name);
	json_auto_t *known = vrms_cache_read(cache.text, VERSION_CACHE_MS);
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct stat status;

	if (stat(argv[0], &status) < 0) {
		return NULL;
	}
	if (known != NULL && vrms_field_int(known, "since_s") == status.st_ctime) {
		json_object_del(known, "age_ms");
		return VRMS_TAKE(known);
	}
	if (vrms_probe_output(call, argv, 0, &text) < 0) {
		return NULL;
	}
	json_t *found = json_pack("{s:s, s:o, s:I}", "name", name, "version", version_in(text),
				  "since_s", (json_int_t)status.st_ctime);

	if (found != NULL) {
		vrms_cache_write(cache.text, found);
	}
	return found;
}

int vrms_probe_versions(const struct vrms_probe_call *call)
{
	struct utsname host = {0};
	char qemu[128];

	(void)uname(&host);
	snprintf(qemu, sizeof(qemu), "/usr/bin/qemu-system-%s", host.machine);
	/* Red Hat's systems have only this program. */
	if (access(qemu, X_OK) < 0) {
		snprintf(qemu, sizeof(qemu), "/usr/libexec/qemu-kvm");
	}
	const char *const programs[][4] = {
	    {"corosync", "/usr/sbin/corosync", "-v"},
	    {"pacemaker", "/usr/sbin/cibadmin", "--version"},
	    {"libvirt", "/usr/bin/virsh", "--version"},
	    {"qemu", qemu, "--version"},
	    {"vrms", "/proc/self/exe", "--version"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(programs); i++) {
		json_t *version = find_version(call, programs[i][0], programs[i] + 1);

		if (version != NULL) {
			vrms_field_push(call->facts, "versions", version);
		}
	}
	return 0;
}

/* Sixteen bits of a checksum tell keys apart, and say nothing useful about one. */
static int digest_of(const char *key, size_t size)
{
	return (int)(crc32(0, (const Bytef *)key, (uInt)size) & 0xffff);
}

int vrms_probe_remote_key(const struct vrms_probe_call *call)
{
	const struct group *group = getgrnam(VRMS_REMOTE_KEY_GROUP);
	char *relay_key VRMS_CLEANUP(vrms_freep) = NULL;
	char *key VRMS_CLEANUP(vrms_freep) = NULL;
	struct stat status;
	size_t size;

	if (call->cib == NULL || vrms_cib_count_nodes(call->cib, VRMS_CIB_NODE_REMOTE) == 0) {
		return 0;
	}
	if (vrms_file_read(VRMS_REMOTE_RELAY_KEY_PATH, 1 << 20, &relay_key, &size, NULL) == 0) {
		vrms_field_set_int(call->facts, "relay_key", digest_of(relay_key, size));
	}
	int rc = vrms_file_read(VRMS_REMOTE_KEY, 1 << 20, &key, &size, call->error);

	if (rc == -ENOENT) {
		return json_object_set_new(call->facts, "remote_key", json_object());
	}
	if (rc < 0 || stat(VRMS_REMOTE_KEY, &status) < 0) {
		return rc;
	}
	/* pacemaker-remoted runs as root, and a key of another user is taken to be hacluster's. */
	bool is_readable =
	    vrms_remote_is_this_host() || status.st_uid != 0 || (status.st_mode & S_IROTH) != 0 ||
	    (group != NULL && status.st_gid == group->gr_gid && (status.st_mode & S_IRGRP) != 0);

	return json_object_set_new(call->facts, "remote_key",
				   json_pack("{sisb}", "digest", digest_of(key, size), "readable",
					     is_readable));
}

int vrms_probe_vrmsd(const struct vrms_probe_call *call)
{
	json_t *found = vrms_field_need(call->facts, "vrmsd", json_object);
	json_auto_t *status = NULL;

	if (vrms_ipc_ask(json_pack("{s:s}", "command", "status"), &status, call->error) < 0) {
		vrms_field_set_text(found, "error", call->error->text);
	}
	VRMS_FIELD_COPY(found, status, "attached", "tuning", "beats", "problems", "troubles");
	return 0;
}

int vrms_probe_reach(const struct vrms_probe_call *call)
{
	if (call->node >= 0 && vrms_cib_node(call->cib, call->node)->kind == VRMS_CIB_NODE_MEMBER) {
		json_auto_t *hosts = vrms_reach_list(call->cib);

		json_object_set_new(call->facts, "reach", vrms_reach_try(hosts));
	}
	return 0;
}
