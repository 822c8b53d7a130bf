/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Source: Pacemaker Explained, "Special Options for Fencing Resources" and "Fencing Topologies". */
#include "cluster/devices.h"

#include <fnmatch.h>
#include <zlib.h>

#include "cluster/value.h"
#include "common/alloc.h"
#include "common/secret.h"
#include "common/xml.h"
#include "quorum/fencing/topology.h"

bool vrms_devices_is_enabled(const struct vrms_cib *cib, int resource)
{
	return resource >= 0 && vrms_value_is(vrms_cib_resource(cib, resource)->class, "stonith") &&
	       vrms_cib_resource(cib, resource)->type != NULL &&
	       !vrms_cib_is_stopped(cib, resource);
}

bool vrms_devices_is_verdict(const struct vrms_cib *cib, int resource)
{
	return vrms_value_is(vrms_cib_resource(cib, resource)->type, VRMS_DEVICES_VERDICT);
}

bool vrms_devices_is_watchdog(const struct vrms_cib *cib, int resource)
{
	return vrms_value_is(vrms_cib_resource(cib, resource)->type, "fence_watchdog");
}

bool vrms_devices_is_real(const struct vrms_cib *cib, int resource)
{
	return vrms_devices_is_enabled(cib, resource) && !vrms_devices_is_verdict(cib, resource);
}

bool vrms_devices_exist(const struct vrms_cib *cib)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_devices_is_real(cib, i)) {
			return true;
		}
	}
	return false;
}

static bool has_type(const struct vrms_cib *cib, int device, const char *pattern)
{
	return fnmatch(pattern, vrms_cib_resource(cib, device)->type ?: "", FNM_EXTMATCH) == 0;
}

bool vrms_devices_is_sbd(const struct vrms_cib *cib, int resource)
{
	return vrms_devices_is_enabled(cib, resource) &&
	       has_type(cib, resource, "@(fence_|external/)sbd");
}

/* The parameter "action" is an old way to say so (xml2device_params() of Pacemaker). */
const char *vrms_devices_action(const struct vrms_cib *cib, int device, const char *action)
{
	const char *name = strcmp(action, "off") == 0 ? "pcmk_off_action" : "pcmk_reboot_action";
	const char *old = vrms_cib_param(cib, device, VRMS_CIB_NONE, "action") ?: "";

	return vrms_cib_param(cib, device, VRMS_CIB_NONE, name)
		   ?: old[0] != '\0' && strcmp(old, "reboot") != 0 ? old
								   : action;
}

/* fence_heuristics_ping only decides whether the next device of its level is tried.  With
 * livedangerously, external/ssh takes a host that does not answer for one that is off. */
bool vrms_devices_is_dummy(const struct vrms_cib *cib, int device)
{
	return has_type(cib, device,
			"@(fence_dummy*|fence_true|fence_heuristics_*|?(external/)null)") ||
	       (has_type(cib, device, "external/ssh") &&
		vrms_value_is(vrms_cib_param(cib, device, VRMS_CIB_NONE, "livedangerously"),
			      "yes"));
}

static bool uses_reservations(const struct vrms_cib *cib, int device)
{
	return has_type(cib, device, "*@(scsi|mpath)*");
}

bool vrms_devices_unfences(const struct vrms_cib *cib, int resource)
{
	return vrms_value_is(vrms_cib_meta(cib, resource, "provides"), "unfencing");
}

bool vrms_devices_is_storage(const struct vrms_cib *cib, int resource)
{
	return uses_reservations(cib, resource) ||
	       has_type(cib, resource, "fence_@(brocade|sanbox2|cisco_mds|ifmib)") ||
	       vrms_devices_unfences(cib, resource);
}

const char *vrms_devices_address(const struct vrms_cib *cib, int device, int node)
{
	return vrms_cib_param(cib, device, node, "ip")
		   ?: vrms_cib_param(cib, device, node, "ipaddr");
}

int64_t vrms_devices_timeout_ms(const struct vrms_cib *cib, int device, const char *name)
{
	return vrms_topology_timeout_reader(
	    cib)(vrms_cib_param(cib, device, VRMS_CIB_NONE, name),
		 vrms_topology_ms(vrms_cib_property(cib, "stonith-timeout"),
				  VRMS_DEVICES_TIMEOUT_MS));
}

char *vrms_devices_copy_luns(const struct vrms_cib *cib, int resource)
{
	if (!vrms_devices_is_enabled(cib, resource) || !uses_reservations(cib, resource)) {
		return NULL;
	}
	const char *luns = vrms_cib_param(cib, resource, VRMS_CIB_NONE, "luns")
			       ?: vrms_cib_param(cib, resource, VRMS_CIB_NONE, "devices");

	return vrms_xstrdup(luns ?: "");
}

bool vrms_devices_has_lun_change(const struct vrms_cib *cib)
{
	return vrms_xml_find(vrms_cib_section(cib, "rsc_defaults"), NULL, "id",
			     VRMS_DEVICES_LUN_CHANGE) != NULL;
}

const char *vrms_devices_find_lacking(const struct vrms_cib *cib, const char *path,
				      const char *but_type,
				      bool (*is_same)(const char *path, const char *other))
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		char *luns VRMS_CLEANUP(vrms_freep) = vrms_devices_copy_luns(cib, i);
		bool is_named = false;

		for (char *rest = luns; rest != NULL && !is_named;) {
			is_named = is_same(path, strsep(&rest, VRMS_DEVICES_BETWEEN_LUNS));
		}
		if (luns != NULL && !is_named &&
		    !vrms_value_is(but_type, vrms_cib_resource(cib, i)->type)) {
			return vrms_cib_resource(cib, i)->id;
		}
	}
	return NULL;
}

int64_t vrms_devices_verdict_timeout_ms(const struct vrms_cib *cib, int verdict)
{
	enum { DEFAULT_GRACE_MS = 2000, BEYOND_GRACE_MS = 20000 };
	const char *grace = vrms_cib_param(cib, verdict, VRMS_CIB_NONE, "grace");

	return vrms_topology_ms(grace, DEFAULT_GRACE_MS) + BEYOND_GRACE_MS;
}

bool vrms_devices_has_sbd(const struct vrms_cib *cib)
{
	return vrms_cib_is_true(vrms_cib_property(cib, "have-watchdog"), false);
}

bool vrms_devices_has_diskless_sbd(const struct vrms_cib *cib)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_devices_is_sbd(cib, i)) {
			return false;
		}
	}
	return vrms_devices_has_sbd(cib);
}

bool vrms_devices_has_watchdog(const struct vrms_cib *cib)
{
	const char *timeout = vrms_cib_property(cib, "stonith-watchdog-timeout");

	return timeout != NULL && vrms_value_ms(timeout, 1) != 0 && vrms_devices_has_sbd(cib);
}

bool vrms_devices_are_on(const struct vrms_cib *cib)
{
	return vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true);
}

/* Returns the host's entry in a list such as "a b,c" or "a:1;b:2,3", or NULL. */
static const char *entry_of(const char *list, const char *between, const char *host)
{
	for (const char *at = list; at != NULL && *at != '\0'; at += strcspn(at, between)) {
		at += strspn(at, between);
		if (strcspn(at, " \t\n,;:=") == strlen(host) &&
		    strncasecmp(at, host, strlen(host)) == 0) {
			return at;
		}
	}
	return NULL;
}

static const char *host_map_entry(const struct vrms_cib *cib, int device, int node)
{
	return entry_of(vrms_cib_param(cib, device, VRMS_CIB_NONE, "pcmk_host_map"), " \t\n;",
			vrms_cib_node(cib, node)->name);
}

/* The fencer drops an entry of a map that has no ':' or '=', and loses the host's name in one that
 * has several, such as "a:1,b:2".  A backslash escapes them (build_port_aliases()). */
static bool is_mapped(const char *map, const char *host)
{
	const char *at = entry_of(map, " \t\n;", host);
	int count = 0;

	for (; at != NULL && strchr(" \t;", *at) == NULL; at++) {
		count += *at == ':' || *at == '=';
		at += at[0] == '\\' && at[1] != '\0';
	}
	return count == 1;
}

/* The plugins of cluster-glue, whose types do not begin with "fence_", answer the fencer's "list"
 * from one of these parameters.  Source: gethosts in /usr/lib/stonith/plugins/external.  These
 * plugins also allow AUTO, or map names in their own ways, so then the list is not known. */
static const char *plugin_hosts(const struct vrms_cib *cib, int device, int from)
{
	static const char *const names[] = {"hostname", "nodename", "hostlist"};
	const char *type = vrms_cib_resource(cib, device)->type;

	for (size_t i = 0; strncmp(type, "fence_", 6) != 0 && i < VRMS_COUNT_OF(names); i++) {
		const char *hosts = vrms_cib_param(cib, device, from, names[i]);

		if (hosts != NULL && !vrms_value_is(hosts, "AUTO") && strchr(hosts, '/') == NULL) {
			return hosts;
		}
	}
	return NULL;
}

struct host_lists {
	bool is_known;
	const char *list, *map;
};

/* Source: target_list_type() and can_fence_host_with_device() of the fencer. */
static struct host_lists host_lists_of(const struct vrms_cib *cib, int device, int from)
{
	const char *how = vrms_cib_param(cib, device, from, "pcmk_host_check");
	const char *list = vrms_cib_param(cib, device, from, "pcmk_host_list");
	const char *map = vrms_cib_param(cib, device, from, "pcmk_host_map");

	if (how != NULL ? vrms_value_is(how, "static-list") : list != NULL || map != NULL) {
		return (struct host_lists){true, list, map};
	}
	/* With a value that the fencer does not know, the device is meant for nobody. */
	if (how != NULL &&
	    fnmatch("@(dynamic-list|status|none)", how, FNM_EXTMATCH | FNM_CASEFOLD) != 0) {
		return (struct host_lists){.is_known = true};
	}
	list = map == NULL && (how == NULL || vrms_value_is(how, "dynamic-list"))
		   ? plugin_hosts(cib, device, from)
		   : NULL;
	return (struct host_lists){list != NULL, list, NULL};
}

bool vrms_devices_has_host_list(const struct vrms_cib *cib, int device)
{
	return host_lists_of(cib, device, VRMS_CIB_NONE).is_known;
}

bool vrms_devices_can_fence(const struct vrms_cib *cib, int device, int node, int from)
{
	if (!vrms_devices_is_enabled(cib, device)) {
		return false;
	}
	/* The fencer ignores any other device of this type (stonith_device_register()). */
	if (vrms_devices_is_watchdog(cib, device) &&
	    (device != vrms_cib_find_resource(cib, "watchdog") ||
	     !vrms_devices_has_watchdog(cib))) {
		return false;
	}
	struct host_lists hosts = host_lists_of(cib, device, from);
	const char *name = vrms_cib_node(cib, node)->name;

	return !hosts.is_known || is_mapped(hosts.map, name) ||
	       entry_of(hosts.list, " \t\n,;", name) != NULL;
}

static void add(struct vrms_devices *devices, const struct vrms_cib *cib, int device)
{
	if (devices->count < VRMS_DEVICES_MAX && !vrms_devices_is_verdict(cib, device)) {
		devices->rows[devices->count++] = device;
	}
}

/* A level fences only when each of its devices does. */
static bool is_complete(const struct vrms_cib *cib, int node,
			const struct vrms_topology_level *level)
{
	for (int i = 0; i < level->device_count; i++) {
		if (!vrms_devices_can_fence(cib, level->devices[i], node, VRMS_CIB_NONE)) {
			return false;
		}
	}
	return level->unknown[0] == '\0' &&
	       (!level->has_watchdog || vrms_devices_has_watchdog(cib));
}

static void add_level(struct vrms_devices *devices, const struct vrms_cib *cib,
		      const struct vrms_topology_level *level)
{
	int before = devices->count;

	for (int i = 0; i < level->device_count; i++) {
		add(devices, cib, level->devices[i]);
	}
	devices->by_watchdog |= level->has_watchdog;
	devices->has_empty_level |= devices->count == before && !level->has_watchdog;
}

struct vrms_devices vrms_devices_of(const struct vrms_cib *cib, int node)
{
	struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
	int count = vrms_topology_levels(cib, vrms_cib_node(cib, node)->name, levels);
	struct vrms_devices devices = {.asks_first = count > 0};

	for (int i = 0; i < count; i++) {
		devices.asks_first &= levels[i].asks_first;
		if (is_complete(cib, node, &levels[i])) {
			add_level(&devices, cib, &levels[i]);
		}
	}
	for (int i = 0; count == 0 && i < vrms_cib_resource_count(cib); i++) {
		if (vrms_devices_can_fence(cib, i, node, VRMS_CIB_NONE)) {
			add(&devices, cib, i);
		}
	}
	/* The fencer falls back on the watchdog only for a host without levels
	 * (request_peer_fencing()).  A resource of that name limits it to the hosts that it lists.
	 */
	int watchdog = vrms_cib_find_resource(cib, "watchdog");

	devices.by_watchdog |=
	    count == 0 && vrms_devices_has_watchdog(cib) && !vrms_devices_is_enabled(cib, watchdog);
	return devices;
}

bool vrms_devices_is_secret(const char *name)
{
	return fnmatch("*@(" VRMS_SECRET_WORDS ")*", name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static uint32_t mix(uint32_t digest, const char *text, const char *ends)
{
	return text == NULL ? digest
			    : (uint32_t)crc32_z(digest, (const Bytef *)text, strcspn(text, ends));
}

/* The digest is a sum, because editors of the CIB may reorder the parameters. */
static uint32_t digest_params(const xmlNode *root)
{
	uint32_t sum = 0;

	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		const char *name = vrms_xml_get(at, "name");

		if (name != NULL && vrms_xml_is_named(at->parent, "instance_attributes") &&
		    strncmp(name, "pcmk_", 5) != 0 && !vrms_devices_is_secret(name)) {
			sum += mix(mix(0, name, ""), vrms_xml_get(at, "value"), "");
		}
	}
	return sum;
}

uint32_t vrms_devices_digest(const struct vrms_cib *cib, int node)
{
	struct vrms_devices devices = vrms_devices_of(cib, node);
	uint32_t digest = 0;

	for (int i = 0; i < devices.count; i++) {
		const struct vrms_cib_resource *device = vrms_cib_resource(cib, devices.rows[i]);

		digest += digest_params(device->element) + digest_params(device->template);
		digest = mix(mix(digest, device->type, ""),
			     host_map_entry(cib, devices.rows[i], node), " \t\n;");
	}
	return digest;
}
