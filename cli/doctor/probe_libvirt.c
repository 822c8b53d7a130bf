/* Probes of libvirt: the domains that it runs, whether it could start each VM of the cluster, and
 * whether it reaches the other hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <libgen.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <zlib.h>

#include "agents/vm/vm_peers.h"
#include "backup/disk/take.h"
#include "cli/doctor/check.h"
#include "cli/doctor/probe.h"
#include "cli/domain/hardware.h"
#include "cli/domain/requests.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/text.h"
#include "common/xml_read.h"
#include "hypervisor/libvirt/domain_stats.h"
#include "hypervisor/libvirt/drift_libvirt.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/local_path.h"
#include "hypervisor/records/start_mark.h"
#include "hypervisor/vm_state.h"
#include "lvm/domain.h"
#include "lvm/group.h"

_Static_assert((int)VRMS_LOGIN_MS < VRMS_PROBE_HOST_MS, "a slow login must fit into the probes");

enum { PATHS_MAX = 128 };

/* Connections and domains are not released here, because each probe's process ends with the probe.
 */

static const char *uri_of(const struct vrms_probe_call *call, int vm)
{
	const char *uri = vm >= 0 ? vrms_cib_param(call->cib, vm, call->node, "hypervisor") : NULL;

	return uri ?: getenv("LIBVIRT_DEFAULT_URI") ?: "qemu:///system";
}

/* Iterates over the VMs that libvirt runs.  VRMS_CIB_NONE both begins and ends the iteration. */
static int next_vm(const struct vrms_probe_call *call, int vm)
{
	do {
		vm = vrms_cib_next_vm(call->cib, vm + 1);
	} while (vm >= 0 && strcmp(vrms_cib_resource(call->cib, vm)->type, "Xen") == 0);
	return vm;
}

static int failure(const struct vrms_probe_call *call)
{
	return vrms_error_set(call->error, -EIO, "%s", virGetLastErrorMessage());
}

static const xmlNode *describe_host(virConnectPtr connection)
{
	char *text VRMS_CLEANUP(vrms_freep) = virConnectGetCapabilities(connection);

	return vrms_xml_child(xmlDocGetRootElement(vrms_xml_parse(text ?: "")), "host");
}

/* Returns what keeps libvirt from migrating the domain, or NULL.  `domain` is NULL for a mere
 * definition.  Source: qemuMigrationSrcIsAllowed() of libvirt. */
static const char *find_migration_blocker(const struct vrms_xml_edit *definition,
					  virDomainPtr domain)
{
	VRMS_XML_FOR_EACH (at, definition->devices, "hostdev") {
		if (!vrms_xml_has(at, "type", "usb") && vrms_xml_child(at, "teaming") == NULL) {
			return "a device of the host";
		}
	}
	if (definition->domain->has_tpm && !vrms_path_is_local(VRMS_SWTPM_FOLDER)) {
		return "its TPM on a shared mount of " VRMS_SWTPM_FOLDER;
	}
	return vrms_xml_child(definition->devices, "filesystem") != NULL ? "a directory of the host"
	       : domain != NULL && virDomainSnapshotNum(domain, 0) > 0   ? "libvirt snapshots"
									 : NULL;
}

static bool has_agent(const struct vrms_xml_edit *definition)
{
	VRMS_XML_FOR_EACH (at, definition->devices, "channel") {
		if (vrms_xml_has(vrms_xml_child(at, "target"), "name", "org.qemu.guest_agent.0")) {
			return vrms_xml_has(vrms_xml_child(at, "target"), "state", "connected");
		}
	}
	return false;
}

static bool is_on_file_server(const struct statfs *system)
{
	enum { FUSE_MAGIC = 0x65735546 }; /* statfs(2); the headers of EL 9 lack it. */
	uint32_t type = (uint32_t)system->f_type;

	return type == NFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC || type == CIFS_SUPER_MAGIC ||
	       type == CEPH_SUPER_MAGIC || type == FUSE_MAGIC;
}

/* Returns true if the path names the same disk on all hosts.  That is not so for /dev/sdb or for a
 * file on a local file system. */
static bool is_same_everywhere(const char *path)
{
	enum { GFS2 = 0x01161970 };
	struct statfs system;

	if (vrms_lv_is(path) || strstr(path, "://") != NULL ||
	    vrms_starts_with(path, "/dev/disk/by-id/")) {
		return true;
	}
	return statfs(path, &system) == 0 &&
	       (is_on_file_server(&system) || system.f_type == OCFS2_SUPER_MAGIC ||
		system.f_type == GFS2);
}

static int read_inventory(virConnectPtr connection, const char *xml,
			  struct vrms_inventory *inventory)
{
	const struct vrms_inventory_host host = {vrms_inventory_find_volume, connection,
						 vrms_lv_read_header};

	return vrms_inventory_read(inventory, xml, "domain", &host, NULL);
}

static void describe_active(virDomainPtr domain, json_t *row)
{
	char *text VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};

	if (text == NULL || vrms_xml_edit_open(&definition, text, "domain", NULL) < 0 ||
	    read_inventory(virDomainGetConnect(domain), text, &inventory) < 0) {
		return;
	}
	json_t *owns = json_pack("[s]", definition.domain->uuid);

	VRMS_EACH_ITEM (item, &inventory) {
		if (vrms_item_is_storage(item) && item->use == VRMS_USE_WRITE &&
		    is_same_everywhere(item->name)) {
			vrms_field_append(owns, item->name);
		}
	}
	json_object_update_new(row, json_pack("{s:o, s:I, s:b, s:s*}", "owns", owns, "memory_mib",
					      (json_int_t)definition.memory_mib, "agent",
					      has_agent(&definition), "hindrance",
					      find_migration_blocker(&definition, domain)));
}

/* QEMU writes a bitmap into its image only when it ends, and the probe's connection cannot ask it.
 */
static bool has_snapshot_beside_bitmap(virDomainPtr domain)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	if (virDomainSnapshotNum(domain, VIR_DOMAIN_SNAPSHOT_LIST_INTERNAL) <= 0) {
		return false;
	}
	char *uri VRMS_CLEANUP(vrms_freep) = virConnectGetURI(virDomainGetConnect(domain));

	return VRMS_CHILD_RUN(VRMS_PROBE_MS / 4, &result, NULL, "virsh", "--connect", uri ?: "",
			      "qemu-monitor-command", "--domain", virDomainGetName(domain),
			      "query-block") == 0 &&
	       strstr(result.output, "\"name\":\"" VRMS_TAKE_BITMAP_PREFIX) != NULL;
}

static json_t *describe_domain(virDomainPtr domain)
{
	int state, reason, starts = 0;
	char path[PATH_MAX];
	struct stat status;

	if (vrms_domain_stats_state(domain, &state, &reason) < 0) {
		return NULL; /* it has ended meanwhile */
	}
	(void)virDomainGetAutostart(domain, &starts);
	enum vrms_vm_health health = vrms_vm_health_from(state, reason);
	bool is_active = state != VIR_DOMAIN_SHUTOFF, is_paused = state == VIR_DOMAIN_PAUSED;
	json_t *row = json_pack("{s:s, s:b, s:b, s:b, s:s*}", "name", virDomainGetName(domain),
				"active", is_active, "autostart", starts, "migrating",
				is_paused && (reason == VIR_DOMAIN_PAUSED_MIGRATION ||
					      reason == VIR_DOMAIN_PAUSED_POSTCOPY ||
					      reason == VIR_DOMAIN_PAUSED_POSTCOPY_FAILED ||
					      reason == VIR_DOMAIN_PAUSED_STARTING_UP),
				"trouble", is_active ? vrms_vm_health_trouble(health) : NULL);

	/* libvirt writes this file at each change of the state, so the pause is at least as old. */
	snprintf(path, sizeof(path), "/run/libvirt/qemu/%s.xml", virDomainGetName(domain));
	if (is_paused && reason == VIR_DOMAIN_PAUSED_USER && stat(path, &status) == 0) {
		vrms_field_set_int(row, "paused_for_s", vrms_clock_date_s() - status.st_mtime);
	}
	if (is_active) {
		struct vrms_start_mark mark;

		describe_active(domain, row);
		if (has_snapshot_beside_bitmap(domain)) {
			vrms_field_set_bool(row, "snapshot_beside_bitmap", true);
		}
		if (is_paused || (vrms_start_mark_read(domain, &mark) == 0 && mark.since_ms != 0)) {
			vrms_field_set_bool(row, "paused_or_booting", true);
		}
	}
	return row;
}

int vrms_probe_domains(const struct vrms_probe_call *call)
{
	virConnectPtr connection =
	    vrms_libvirt_connect_reader(uri_of(call, next_vm(call, VRMS_CIB_NONE)));
	json_t *rows = vrms_field_need(call->facts, "domains", json_array);
	virDomainPtr *domains = NULL;
	int count = connection != NULL ? virConnectListAllDomains(connection, &domains, 0) : -1;

	if (count < 0) { /* a node that only votes may have no libvirt at all */
		if (access("/run/libvirt", F_OK) == 0 || access("/var/lib/libvirt", F_OK) == 0) {
			return failure(call);
		}
		return 0;
	}
	for (int i = 0; i < count; i++) {
		json_array_append_new(rows, describe_domain(domains[i]));
	}
	const char *uuid = vrms_xml_text(vrms_xml_child(describe_host(connection), "uuid"));

	json_object_set_new(call->facts, "uuid", json_string(uuid));
	return 0;
}

/* ---- definitions */

/* Records the usage of the path's file system, with one row for each file system.  For a disk
 * image, `definition` is the row of its VM.  For a folder it is NULL. */
static void add_space(const struct vrms_probe_call *call, const char *path, json_t *definition)
{
	json_t *rows = vrms_field_need(call->facts, "space", json_array);
	char device[32], copy[PATH_MAX];
	struct statfs system;
	struct stat status;

	if (stat(path, &status) < 0 || S_ISBLK(status.st_mode) || statfs(path, &system) < 0) {
		return;
	}
	uint64_t used = system.f_blocks - system.f_bfree, all = used + system.f_bavail;

	if (is_on_file_server(&system)) {
		vrms_field_set_bool(definition, "on_file_server", true);
	}
	snprintf(device, sizeof(device), "%jx", (uintmax_t)status.st_dev);
	snprintf(copy, sizeof(copy), "%s", path);
	if (all > 0 && vrms_field_find(rows, "device", device) == NULL) {
		json_array_append_new(rows,
				      json_pack("{s:s, s:s, s:b, s:i}", "path",
						definition != NULL ? dirname(copy) : path, "device",
						device, "images", definition != NULL, "used_pct",
						(int)((100 * used + all - 1) / all)));
	}
}

static json_int_t digest_of(const char *text)
{
	return text != NULL ? (json_int_t)crc32_z(0, (const Bytef *)text, strlen(text)) : 0;
}

/* Checks whether this host has everything that the VM needs, by the same request as "vrms vm add".
 */
static void add_fit(virConnectPtr connection, const char *xml, bool starts_resources, json_t *row)
{
	json_auto_t *request =
	    json_pack("{s:s, s:b}", "xml", xml, "start_resources", starts_resources);
	json_auto_t *answer = json_object();
	struct vrms_request_call fit = {.request = request,
					.answer = answer,
					.connection = connection};

	if (request == NULL || vrms_request_fit(&fit) < 0) {
		return;
	}
	const json_t *unshared = json_object_get(answer, "unshared");
	char *places VRMS_CLEANUP(vrms_freep) = json_dumps(unshared, 0);

	json_object_update(row, json_object_get(answer, "lacks"));
	VRMS_EACH_MEMBER (path, state, json_object_get(answer, "state")) {
		json_object_set_new(vrms_field_need(row, "local_state", json_object), path,
				    json_integer(digest_of(vrms_field_text(state, "identity"))));
	}
	if (json_object_size(unshared) > 0) {
		vrms_field_set_int(row, "unshared", digest_of(places));
	}
}

/* Our agent starts a VM without a missing CD, so that alone hinders only a migration. */
static void separate_missing_cd(virConnectPtr connection, const char *xml, bool starts_resources,
				json_t *row)
{
	char *without_cds VRMS_CLEANUP(vrms_freep) = vrms_domain_eject_cds(xml, NULL, NULL);

	if (without_cds != NULL) {
		json_object_set(row, "cd", json_object_get(row, "disk"));
		json_object_del(row, "disk");
		add_fit(connection, without_cds, starts_resources, row);
	}
	if (vrms_field_has(row, "disk")) {
		json_object_del(row, "cd");
	}
}

/* Records what the definition lacks of the machine that cli/domain/builder.h gives a new VM. */
static void add_hardware(const struct vrms_xml_edit *definition, json_t *row)
{
	const xmlNode *root = definition->root, *devices = definition->devices;
	json_t *lacks = vrms_field_need(row, "lacks", json_object);

	vrms_field_set_text(row, "unsafe_disk", vrms_hardware_find_unsafe(devices));
	if (vrms_xml_child(devices, "panic") == NULL) {
		vrms_field_set_bool(lacks, "panic", true);
	}
	/* A clock in local time is the sign of Windows. */
	if (vrms_xml_has(vrms_xml_child(root, "clock"), "offset", "localtime") &&
	    definition->cpu_count > 2 &&
	    vrms_xml_child(vrms_xml_child(root, "cpu"), "topology") == NULL) {
		vrms_field_set_bool(lacks, "cores", true);
	}
	VRMS_XML_FOR_EACH (disk, devices, "disk") {
		if (vrms_hardware_is_hard_disk(disk) && vrms_xml_has(disk, "type", "file") &&
		    vrms_xml_get(vrms_xml_child(disk, "driver"), "discard") == NULL) {
			vrms_field_set_bool(lacks, "discard", true);
		}
	}
	VRMS_XML_FOR_EACH (card, devices, "interface") {
		if (vrms_xml_child(card, "address") == NULL) {
			vrms_field_set_bool(lacks, "addresses", true);
		}
	}
}

/* A guest keeps the processor of the host where it has started, so hosts that would give it
 * different ones report different "cpu_features".  qemu64 lists AMD's "svm", which QEMU leaves out
 * under KVM. */
static void add_cpu(virConnectPtr connection, const xmlNode *root, json_t *host_cpu, json_t *row)
{
	const xmlNode *cpu = vrms_xml_child(root, "cpu");

	if (vrms_starts_with(vrms_xml_get(cpu, "mode"), "host-")) {
		json_object_update(row, host_cpu);
	} else if (vrms_xml_has(cpu, "check", "none") &&
		   strcmp(vrms_xml_text(vrms_xml_child(cpu, "model")) ?: "qemu64", "qemu64") != 0) {
		char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(cpu, 0));
		int rc = virConnectCompareHypervisorCPU(connection, NULL, NULL, NULL,
							vrms_xml_get(root, "type"), text,
							VIR_CONNECT_COMPARE_CPU_FAIL_INCOMPATIBLE);

		vrms_field_set_int(row, "cpu_features",
				   rc < 0 ? digest_of(virGetLastErrorMessage()) : 0);
	}
}

/* Returns the facts for a VM that gets this host's processor.  Two processors with the same name
 * can differ in their features. */
static json_t *describe_host_cpu(virConnectPtr connection)
{
	const xmlNode *cpu = vrms_xml_child(describe_host(connection), "cpu");
	json_auto_t *answer = json_object();

	(void)vrms_request_model(
	    &(struct vrms_request_call){.answer = answer, .connection = connection});
	return json_pack("{s:s*, s:I}", "host_cpu", vrms_xml_text(vrms_xml_child(cpu, "model")),
			 "cpu_features", digest_of(vrms_field_text(answer, "cpu")));
}

/* Records what this host lacks for the VM, with regard to what its agent provides at the start. */
static void add_resource_fit(const struct vrms_probe_call *call, int vm, virConnectPtr connection,
			     const char *text, json_t *row)
{
	const char *starts = vrms_cib_param(call->cib, vm, call->node, "start_resources");

	add_fit(connection, text, vrms_cib_is_true(starts, false), row);
	if (vrms_field_has(row, "disk") &&
	    strcmp(vrms_cib_resource(call->cib, vm)->provider ?: "", "vrms") == 0) {
		separate_missing_cd(connection, text, vrms_cib_is_true(starts, false), row);
	}
	if (vrms_cib_param(call->cib, vm, call->node, "backingfile") != NULL) {
		json_object_del(row, "disk"); /* the agent creates the disk at the start */
		json_object_del(row, "unshared");
	}
}

static json_t *describe_definition(const struct vrms_probe_call *call, int vm,
				   virConnectPtr connection, json_t *host_cpu,
				   struct vrms_inventory *inventory)
{
	const char *path = vrms_cib_param(call->cib, vm, call->node, "config");
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_error error = {"the resource has no parameter config"};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (path == NULL ||
	    vrms_text_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, NULL, &error) < 0 ||
	    vrms_xml_edit_open(&definition, text, path, &error) < 0) {
		return json_pack("{s:o}", "error", vrms_json_message("%s", error.text));
	}
	json_t *row = json_pack("{s:s, s:I, s:s*}", "name", definition.domain->name, "digest",
				digest_of(definition.text), "hindrance",
				find_migration_blocker(&definition, NULL));

	vrms_field_set_int(row, "memory_mib", (json_int_t)definition.memory_mib);
	vrms_field_set_int(row, "cpus", (json_int_t)definition.cpu_count);
	if (vrms_cib_host(call->cib, vm) == call->node) {
		json_object_set_new(row, "drift",
				    vrms_drift_query(connection, definition.domain->name, path,
						     text, false));
	}
	add_cpu(connection, definition.root, host_cpu, row);
	add_hardware(&definition, row);
	add_resource_fit(call, vm, connection, text, row);
	if (read_inventory(connection, text, inventory) < 0) {
		return row;
	}
	if (vrms_vg_check_start(inventory, &error) < 0) {
		json_object_set_new(row, "refused", vrms_json_message("%s", error.text));
	}
	VRMS_EACH_ITEM (item, inventory) {
		if (item->use != VRMS_USE_READ &&
		    (item->kind == VRMS_ITEM_DISK || item->kind == VRMS_ITEM_DATA_FILE)) {
			add_space(call, item->name, row);
		}
	}
	return row;
}

/* Returns a message about the first storage or MAC address of `ours` that harms the other VM, or
 * NULL. */
static json_t *find_conflict(const struct vrms_inventory *ours, const struct vrms_inventory *theirs,
			     const char *other)
{
	VRMS_EACH_ITEM (a, ours) {
		if (a->use == VRMS_USE_READ ||
		    (!vrms_item_is_storage(a) && a->kind != VRMS_ITEM_MAC)) {
			continue;
		}
		VRMS_EACH_ITEM (b, theirs) {
			if (vrms_item_conflicts(a, b)) {
				return vrms_json_message("its %s %s is also the %s of %s", a->what,
							 a->name, b->what, other);
			}
		}
	}
	return NULL;
}

/* `inventories` has one entry for each resource. */
static void add_conflicts(const struct vrms_probe_call *call,
			  const struct vrms_inventory *inventories, json_t *rows)
{
	for (int vm = VRMS_CIB_NONE; (vm = next_vm(call, vm)) >= 0;) {
		json_t *conflict = NULL;

		VRMS_EACH_RESOURCE (other, call->cib) {
			if (conflict == NULL && other_at != vm) {
				conflict = find_conflict(&inventories[vm], &inventories[other_at],
							 other->id);
			}
		}
		json_object_set_new(json_object_get(rows, vrms_cib_resource(call->cib, vm)->id),
				    "conflict", conflict);
	}
}

int vrms_probe_definitions(const struct vrms_probe_call *call)
{
	int vm = next_vm(call, VRMS_CIB_NONE);
	virConnectPtr connection = vm >= 0 ? vrms_libvirt_connect_to(uri_of(call, vm), 0) : NULL;

	if (vm >= 0 && connection == NULL) {
		return failure(call);
	}
	json_auto_t *host_cpu = vm >= 0 ? describe_host_cpu(connection) : NULL;
	json_t *rows =
	    call->cib != NULL ? vrms_field_need(call->facts, "definitions", json_object) : NULL;
	size_t count = vm >= 0 ? (size_t)vrms_cib_resource_count(call->cib) : 0;
	struct vrms_inventory *inventories VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(count + 1, sizeof(*inventories));

	for (; vm >= 0; vm = next_vm(call, vm)) {
		json_object_set_new(rows, vrms_cib_resource(call->cib, vm)->id,
				    describe_definition(call, vm, connection, host_cpu,
							&inventories[vm]));
	}
	add_conflicts(call, inventories, rows);
	while (count > 0) {
		vrms_inventory_done(&inventories[--count]);
	}
	add_space(call, "/var/lib/pacemaker", NULL);
	add_space(call, "/var/log", NULL);
	return 0;
}

/* ---- migration paths */

static int try_path(const struct vrms_probe_call *call)
{
	virConnectPtr connection = vrms_libvirt_connect_to(call->what, 0);

	if (connection == NULL) {
		return failure(call);
	}
	virConnectClose(connection); /* or the other libvirtd logs an error */
	return 0;
}

/* Adds the VM's migration URIs to `paths`, which maps each URI to its host. */
static void add_paths(const struct vrms_probe_call *call, int vm, json_t *paths)
{
	const struct vrms_vm_config config = {
	    .remoteuri = vrms_cib_param(call->cib, vm, call->node, "remoteuri"),
	    .migration_transport = vrms_cib_param(call->cib, vm, call->node, "migration_transport"),
	    .migration_user = vrms_cib_param(call->cib, vm, call->node, "migration_user"),
	    .migration_network_suffix =
		vrms_cib_param(call->cib, vm, call->node, "migration_network_suffix"),
	};

	for (int i = 0; i < vrms_cib_node_count(call->cib) && json_object_size(paths) < PATHS_MAX;
	     i++) {
		const struct vrms_cib_node *node = vrms_cib_node(call->cib, i);
		char uri[VRMS_URI_BYTES];

		if (i != call->node && node->is_online && node->kind != VRMS_CIB_NODE_GUEST &&
		    vrms_vm_peer_uri(&config, uri_of(call, vm), node->name, uri, NULL) == 0) {
			vrms_field_set_text(paths, uri, node->name);
		}
	}
}

int vrms_probe_paths(const struct vrms_probe_call *call)
{
	struct vrms_probe probes[PATHS_MAX];
	json_auto_t *paths = json_object();
	json_auto_t *tried = json_object();
	size_t count = 0;

	if (call->node < 0) {
		return 0;
	}
	for (int vm = VRMS_CIB_NONE; (vm = next_vm(call, vm)) >= 0;) {
		if (vrms_check_may_migrate(call->cib, vm)) {
			add_paths(call, vm, paths);
		}
	}
	VRMS_EACH_MEMBER (uri, host, paths) {
		probes[count++] = (struct vrms_probe){uri, try_path};
	}
	json_t *dead = vrms_field_need(call->facts, "dead_paths", json_array);

	vrms_probes_run(probes, count, (struct vrms_probe_call){.limit_ms = VRMS_LOGIN_MS}, tried);
	VRMS_EACH (gap, json_object_get(tried, "unseen")) {
		const char *uri = vrms_field_text(gap, "what");

		json_array_append_new(dead, json_pack("{s:s, s:s, s:s}", "to",
						      vrms_field_text(paths, uri), "uri", uri,
						      "why", vrms_field_text(gap, "why")));
	}
	return 0;
}
