/* Checks of the domains that libvirt runs, and of the VMs' definitions on each host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "cli/doctor/check.h"
#include "common/format.h"
#include "pacemaker/cib_allowed.h"

enum { PAUSE_S = 3600 };

/* Returns the resource whose definition on any host has the domain's name, or VRMS_CIB_NONE. */
static int resource_of(const struct vrms_check_ctx *ctx, const json_t *domain)
{
	VRMS_EACH (host, ctx->hosts) {
		const char *id = vrms_check_resource_of(host, domain);

		if (id != NULL) {
			return vrms_cib_find_resource(ctx->cib, id);
		}
	}
	return VRMS_CIB_NONE;
}

/* Reports the domain if a domain on another host has the same UUID or disk, and then returns true.
 * `seen` maps each UUID and disk found so far to {host, vm}. */
static bool report_duplicate(struct vrms_check_ctx *ctx, json_t *seen, const char *key,
			     const char *host, const json_t *domain)
{
	const json_t *first = json_object_get(seen, key);
	const char *name = vrms_field_text(domain, "name");

	if (first == NULL || vrms_field_is(first, "host", host)) {
		json_object_set_new(seen, key, json_pack("{s:s, s:s}", "host", host, "vm", name));
		return false;
	}
	const char *other = vrms_field_text(first, "host"),
		   *other_vm = vrms_field_text(first, "vm");
	int vm = ctx->cib != NULL ? resource_of(ctx, domain) : VRMS_CIB_NONE;
	bool is_expected =
	    vm >= 0 && vrms_cib_host(ctx->cib, vm) == vrms_cib_find_node(ctx->cib, host);

	if (strcmp(other_vm, name) == 0) {
		vrms_check_report(ctx, name, "%s runs on %s and on %s", name, other, host);
	} else {
		vrms_check_report(ctx, name, "%s on %s and %s on %s both have %s", other_vm, other,
				  name, host, key);
	}
	vrms_check_advise(ctx, "on %s, now: virsh destroy --domain=%s", is_expected ? other : host,
			  is_expected ? other_vm : name);
	return true;
}

static void twice(struct vrms_check_ctx *ctx)
{
	json_auto_t *seen = json_object();

	VRMS_EACH (host, ctx->hosts) {
		const char *name = vrms_field_text(host, "host");

		VRMS_EACH (domain, json_object_get(host, "domains")) {
			bool is_done = !vrms_field_true(domain, "active") ||
				       vrms_field_true(domain, "migrating");

			VRMS_EACH (key, json_object_get(domain, "owns")) {
				is_done =
				    is_done || report_duplicate(ctx, seen, json_string_value(key),
								name, domain);
			}
		}
	}
}

static void unprotected(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	VRMS_EACH (domain, json_object_get(facts, "domains")) {
		const char *name = vrms_field_text(domain, "name");

		if (vrms_field_true(domain, "active") && resource_of(ctx, domain) < 0) {
			vrms_check_report(ctx, name, "%s runs on %s outside the cluster", name,
					  host);
			vrms_check_advise(ctx, "on %s: vrms vm import -- %s", host, name);
		}
	}
}

static void autostart(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	VRMS_EACH (domain, json_object_get(facts, "domains")) {
		const char *name = vrms_field_text(domain, "name");

		if (vrms_field_true(domain, "autostart") && resource_of(ctx, domain) >= 0) {
			vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", host, name),
					  "libvirt of %s starts a second %s at each boot", host,
					  name);
			vrms_check_fix(ctx, host,
				       vrms_check_shell(ctx,
							"virsh autostart --disable --domain=%s",
							name),
				       vrms_check_shell(ctx, "virsh autostart --domain=%s", name));
		}
	}
}

static void paused(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	VRMS_EACH (domain, json_object_get(facts, "domains")) {
		const char *name = vrms_field_text(domain, "name");
		int64_t for_s = vrms_value_int(domain, "paused_for_s");

		if (vrms_field_has(domain, "trouble")) {
			vrms_check_report(ctx, name, "%s on %s: %s", name, host,
					  vrms_field_text(domain, "trouble"));
			vrms_check_advise(ctx, "vrms vm show -- %s", name);
		} else if (for_s > PAUSE_S) {
			vrms_check_report(ctx, name, "%s on %s has been paused for %" PRId64 " h",
					  name, host, for_s / PAUSE_S);
			vrms_check_advise(ctx, "vrms vm resume -- %s", name);
		}
	}
}

/* ---- definitions */

struct search {
	const struct vrms_cib *cib;
	int top;
};

static int stop_at_top(void *context, int resource)
{
	const struct search *search = context;

	return vrms_cib_resource(search->cib, resource)->top == search->top ? -1 : 0;
}

static bool names_vm(const struct vrms_cib *cib, const char *name, int vm)
{
	struct search search = {cib, vrms_cib_resource(cib, vm)->top};

	return name != NULL && vrms_cib_each_named(cib, name, stop_at_top, &search) < 0;
}

/* Returns true if the order starts the VM after a resource that may bring its storage along. */
static bool is_provided_by(const struct vrms_cib *cib, const xmlNode *order, int vm, int node)
{
	for (const xmlNode *at = order; at != NULL; at = vrms_xml_walk(order, at)) {
		if (vrms_xml_is_named(at, "resource_ref") &&
		    names_vm(cib, vrms_xml_get(at, "id"), vm)) {
			return true;
		}
	}
	int first = names_vm(cib, vrms_xml_get(order, "then"), vm)
			? vrms_cib_find_resource(cib, vrms_xml_get(order, "first"))
			: VRMS_CIB_NONE;

	return first >= 0 && !vrms_cib_is_vm(cib, first) &&
	       (vrms_cib_resource(cib, first)->kind != VRMS_CIB_CLONE ||
		vrms_cib_node(cib, node)->is_standby);
}

bool vrms_check_must_be_ready(const struct vrms_cib *cib, int vm, int node)
{
	int parent = vrms_cib_resource(cib, vm)->parent;
	bool is_provided = parent >= 0 && parent != vm - 1;

	VRMS_XML_FOR_EACH (order, vrms_cib_section(cib, "constraints"), "rsc_order") {
		is_provided = is_provided || is_provided_by(cib, order, vm, node);
	}
	return is_provided ? vrms_cib_host(cib, vm) == node : vrms_cib_may_run(cib, vm, node);
}

bool vrms_check_must_have(const struct vrms_cib *cib, int vm, int node, const char *kind)
{
	if (vrms_text_has_word("machine cpu pages free_pages", " ", kind)) {
		return vrms_cib_may_run(cib, vm, node);
	}
	return vrms_check_must_be_ready(cib, vm, node);
}

static bool is_candidate(const struct vrms_check_ctx *ctx, int vm, const json_t *host)
{
	int node = vrms_cib_find_node(ctx->cib, vrms_field_text(host, "host"));

	return node >= 0 && vrms_check_must_be_ready(ctx->cib, vm, node);
}

/* Reports one finding for all candidate hosts whose definition of the VM has a problem under that
 * key.  Returns true if it did. */
static bool report_missing(struct vrms_check_ctx *ctx, int vm, const char *id, const char *key)
{
	json_auto_t *hosts = json_array();
	const char *why = NULL;
	bool has_fit_host = false;

	VRMS_EACH (host, ctx->hosts) {
		const json_t *definition = vrms_field_inner(host, "definitions", id);
		int node = vrms_cib_find_node(ctx->cib, vrms_field_text(host, "host"));

		if (definition == NULL || node < 0 ||
		    !vrms_check_must_have(ctx->cib, vm, node, key)) {
			continue;
		}
		if (vrms_field_has(definition, key)) {
			json_array_append(hosts, json_object_get(host, "host"));
			why = vrms_field_text(definition, key);
		} else {
			has_fit_host = true;
		}
	}
	if (why != NULL) {
		vrms_check_report(ctx, id, "%s cannot start on %s: %s", id,
				  vrms_check_list(ctx, hosts), why);
		vrms_field_set_bool(ctx->last, "everywhere", !has_fit_host);
	}
	return why != NULL;
}

/* Reports one finding if two candidate hosts have different values under that key.  Returns true if
 * it did. */
static bool report_difference(struct vrms_check_ctx *ctx, int vm, const char *id, const char *key,
			      const char *what)
{
	const json_t *first = NULL, *value = NULL;

	VRMS_EACH (host, ctx->hosts) {
		const json_t *own = json_object_get(vrms_field_inner(host, "definitions", id), key);

		if (own == NULL || json_equal(own, value)) {
			continue;
		}
		if (first == NULL || !is_candidate(ctx, vm, first)) {
			first = host;
			value = own;
		} else if (is_candidate(ctx, vm, host)) {
			vrms_check_report(ctx, id, "%s and %s have different %s of %s",
					  vrms_field_text(first, "host"),
					  vrms_field_text(host, "host"), what, id);
			return true;
		}
	}
	return false;
}

static void config_missing(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	const char *config = vrms_check_param(ctx->cib, vm, "config");
	const char *provider = vrms_cib_resource(ctx->cib, vm)->provider ?: "vrms";

	if (!report_missing(ctx, vm, id, "error") &&
	    !report_difference(ctx, vm, id, "digest", "definitions")) {
		return;
	}
	if (vrms_value_is(provider, "vrms") || vrms_value_is(provider, "heartbeat")) {
		vrms_check_advise(ctx, "copy the right %s to each host", config ?: "file");
	} else {
		/* Another provider's agent may fetch the file at each start, as that of SEAPATH
		 * does. */
		vrms_check_set_level(ctx, VRMS_NOTE);
		vrms_check_advise(ctx, "make sure that the agent from %s fetches the file itself",
				  provider);
	}
}

static void disk_missing(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (report_missing(ctx, vm, id, "disk") ||
	    report_difference(ctx, vm, id, "unshared", "local copies of a disk")) {
		vrms_check_advise(ctx,
				  "put the disk on shared storage that is open to QEMU's user, or "
				  "keep %s off those hosts",
				  id);
	}
}

static void network_missing(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (report_missing(ctx, vm, id, "network")) {
		vrms_check_advise(ctx, "make the network there, or keep %s off those hosts", id);
	}
}

static void device_missing(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (report_missing(ctx, vm, id, "device")) {
		vrms_check_advise(ctx, "vrms vm edit --only NODE,... %s   # the hosts that have it",
				  id);
	}
}

static void huge_pages(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (report_missing(ctx, vm, id, "pages")) {
		vrms_check_advise(ctx,
				  "provide the pages there, or: vrms vm edit --only NODE,... %s",
				  id);
	} else if (report_missing(ctx, vm, id, "free_pages")) {
		vrms_check_set_level(ctx, VRMS_WARNING);
		vrms_check_advise(ctx, "reserve more huge pages there");
	}
}

static void state_local(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (report_difference(ctx, vm, id, "local_state", "UEFI variables or TPM states")) {
		vrms_check_advise(ctx,
				  "run the same release of vrmsd on all hosts; give %s a <uuid>, "
				  "and keep these files in libvirt's own directories",
				  id);
	}
}

static void shared(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	VRMS_EACH (host, ctx->hosts) {
		const json_t *definition = vrms_field_inner(host, "definitions", id);

		if (vrms_field_has(definition, "conflict") && is_candidate(ctx, vm, host)) {
			vrms_check_report(ctx, id, "%s: %s", id,
					  vrms_field_text(definition, "conflict"));
			vrms_check_advise(ctx, "vrms vm edit %s   # give it its own", id);
			return;
		}
	}
}

static void machine_type(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (report_missing(ctx, vm, id, "machine")) {
		vrms_check_advise(ctx, "upgrade those hosts, or: vrms vm edit %s", id);
	}
}

static void cpu(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (report_missing(ctx, vm, id, "cpu") ||
	    report_difference(ctx, vm, id, "host_cpu",
			      "processors for the host-model or host-passthrough") ||
	    report_difference(ctx, vm, id, "cpu_features", "features for the processor")) {
		vrms_check_advise(ctx, "vrms vm edit %s   # name a CPU model that all hosts have",
				  id);
	}
}

static void ignores_fsync(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	VRMS_EACH (host, ctx->hosts) {
		const json_t *definition = vrms_field_inner(host, "definitions", id);

		if (vrms_field_has(definition, "unsafe_disk") && is_candidate(ctx, vm, host)) {
			vrms_check_report(ctx, id, "the disk %s of %s ignores fsync",
					  vrms_field_text(definition, "unsafe_disk"), id);
			vrms_check_advise(
			    ctx, "vrms vm edit %s   # replace the cache mode unsafe by none", id);
			return;
		}
	}
}

/* Reports one finding for all VMs that lack the part with this key. */
static void report_lack(struct vrms_check_ctx *ctx, const char *key, const char *text)
{
	json_auto_t *seen = json_object(), *vms = json_array();

	VRMS_EACH (host, ctx->hosts) {
		VRMS_EACH_MEMBER (id, definition, json_object_get(host, "definitions")) {
			if (vrms_field_inner(definition, "lacks", key) != NULL &&
			    !vrms_field_has(seen, id)) {
				vrms_field_set_bool(seen, id, true);
				vrms_field_append(vms, id);
			}
		}
	}
	if (json_array_size(vms) > 0) {
		vrms_check_report(ctx, key, "%s %s", text, vrms_check_list(ctx, vms));
		vrms_check_advise(ctx, "vrms doctor explain vm.hardware   # has the XML to add");
	}
}

static void hardware(struct vrms_check_ctx *ctx)
{
	report_lack(ctx, "panic", "no panic device would report a crashed kernel in");
	report_lack(ctx, "discard", "discards free no space in the image files of");
	report_lack(ctx, "cores", "a desktop edition of Windows would use only two processors of");
	report_lack(ctx, "addresses", "a network card has no fixed PCI address in");
}

static void internal_snapshots(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	VRMS_EACH (domain, json_object_get(facts, "domains")) {
		const char *name = vrms_field_text(domain, "name");

		if (vrms_field_true(domain, "snapshot_beside_bitmap")) {
			vrms_check_report(ctx, name,
					  "\"virsh snapshot-revert\" on %s would switch %s off",
					  host, name);
			vrms_check_advise(ctx, "before a revert, on %s: vrms backup release -- %s",
					  host, name);
		}
	}
}

static void cannot_migrate(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	VRMS_EACH (domain, json_object_get(facts, "domains")) {
		int vm =
		    vrms_field_has(domain, "hindrance") ? resource_of(ctx, domain) : VRMS_CIB_NONE;

		if (vm >= 0 && vrms_check_may_migrate(ctx->cib, vm)) {
			const char *id = vrms_cib_resource(ctx->cib, vm)->id;

			vrms_check_report(ctx, id, "%s cannot migrate from %s: it has %s", id, host,
					  vrms_field_text(domain, "hindrance"));
			vrms_check_advise(
			    ctx,
			    "remove that, or: crm_resource -r %s --meta -p allow-migrate -v false",
			    id);
		}
	}
	VRMS_EACH_MEMBER (id, definition, json_object_get(facts, "definitions")) {
		int vm = vrms_field_has(definition, "cd") ? vrms_cib_find_resource(ctx->cib, id)
							  : VRMS_CIB_NONE;

		if (vm >= 0 && is_candidate(ctx, vm, facts)) {
			vrms_check_report(ctx, id, "%s cannot take its CD to %s: %s", id, host,
					  vrms_field_text(definition, "cd"));
			vrms_check_advise(ctx, "vrms vm edit %s --iso ''", id);
		}
	}
}

static void agent(struct vrms_check_ctx *ctx)
{
	json_auto_t *vms = json_array();

	VRMS_EACH (host, ctx->hosts) {
		VRMS_EACH (domain, json_object_get(host, "domains")) {
			if (json_is_false(json_object_get(domain, "agent")) &&
			    !vrms_field_true(domain, "migrating")) {
				json_array_append(vms, json_object_get(domain, "name"));
			}
		}
	}
	if (json_array_size(vms) > 0) {
		vrms_check_report(ctx, "", "no guest agent is connected in %s",
				  vrms_check_list(ctx, vms));
		vrms_check_advise(ctx, "install qemu-guest-agent; the XML needs its channel");
	}
}

const struct vrms_check vrms_checks_domain[] = {
    {"host.autostart", VRMS_ERROR, "cib domains definitions",
     "A VM of the cluster is marked for autostart in a host's libvirt. When that host comes back "
     "after a fail-over, it starts a second copy on the same disk.",
     .host = autostart},
    {"host.machine-type", VRMS_ERROR, "cib definitions",
     "A host that may have to run the VM lacks the VM's machine type, its emulator or KVM, or has "
     "less memory than the VM needs. The VM cannot start there after a failure.",
     .vm = machine_type},
    {"host.cpu", VRMS_WARNING, "cib definitions",
     "A host that may have to run the VM lacks the VM's CPU model, or the hosts would give the VM "
     "different processors, as host-model, host-passthrough and check='none' allow. A migration is "
     "then refused, or the guest crashes after it. Compare virsh domcapabilities on the hosts.",
     .vm = cpu},
    {"vm.twice", VRMS_ERROR, "domains",
     "A VM with the same UUID, or a writable disk that is not marked shareable, is active on two "
     "hosts, and no migration explains that. The two copies are destroying the disk. End the copy "
     "that Pacemaker does not know of, and then check the guest's file systems or restore the VM "
     "from a backup.",
     .once = twice},
    {"vm.unprotected", VRMS_WARNING, "cib domains definitions",
     "A running VM is not a resource of the cluster. It is not restarted when its host dies, a "
     "drain does not move it, and the plan does not count its memory.",
     .host = unprotected},
    {"vm.paused", VRMS_ERROR, "domains",
     "A VM is paused after an I/O error, a panic or its watchdog, or was paused by hand more than "
     "an hour ago. Its services are down.",
     .host = paused},
    {"vm.config-missing", VRMS_ERROR, "cib definitions",
     "The file that the parameter config names is missing or unreadable on a host that may have "
     "to run the VM, or it differs between two such hosts. The VM then does not start there, or "
     "starts with an outdated definition. If another resource provides the VM's storage, only the "
     "VM's current host is checked. For an agent of another provider than vrms or heartbeat the "
     "finding is a note, because such an agent may fetch the file itself.",
     .vm = config_missing},
    {"vm.disk-missing", VRMS_ERROR, "cib definitions",
     "A disk, backing file, data file, firmware, shared directory, secret or storage pool of the "
     "VM is missing on a host that may get it, or each host has a copy of its own on a local file "
     "system. After a failure the VM does not start, or starts with old data.",
     .vm = disk_missing},
    {"vm.network-missing", VRMS_ERROR, "cib definitions",
     "A bridge, interface, libvirt network, network filter or listening address of the VM is "
     "missing on a host that may get it, so the VM does not start there.",
     .vm = network_missing},
    {"vm.device-missing", VRMS_ERROR, "cib definitions",
     "A host device, a socket, a pinned processor or the directory of a log file of the VM is "
     "missing on a host that may get it, so the VM does not start there.",
     .vm = device_missing},
    {"vm.huge-pages", VRMS_ERROR, "cib definitions",
     "A host that may get the VM has reserved too few huge pages of the VM's size, or has mounted "
     "no hugetlbfs for that size. The VM can neither start there nor migrate there. The finding is "
     "a warning if the host has the pages but too few of them are free. The sysctl vm.nr_hugepages "
     "reserves pages of the default size, and the kernel's parameters hugepagesz and hugepages "
     "reserve those of any size.",
     .vm = huge_pages},
    {"vm.state-local", VRMS_WARNING, "cib definitions",
     "The VM's UEFI variables or the state of its TPM lie on each host's own disk, and vrmsd does "
     "not copy them to all hosts. After a fail-over the guest may find blank or old ones, and lack "
     "its boot entry or its disk key. Do not share /var/lib/libvirt/swtpm, because that prevents "
     "live migration.",
     .vm = state_local},
    {"vm.shared", VRMS_WARNING, "cib definitions",
     "The VM writes to a disk or to UEFI variables that another resource reads, writes or is based "
     "on, and they are not marked shareable in both; or the two have one MAC address. One VM "
     "damages the other's data or takes its traffic. A template is safe only while it stays "
     "stopped.",
     .vm = shared},
    {"vm.cannot-migrate", VRMS_WARNING, "cib domains definitions",
     "allow-migrate is true, but the running VM has a PCI, SCSI or mediated device of its host, a "
     "directory of its host, a TPM in a shared directory, or libvirt snapshots. Such a VM "
     "cannot migrate, so vrms drain cannot move it live. Nor can a VM migrate to a host that "
     "lacks the image of its CD, although it starts there with an empty drive.",
     .host = cannot_migrate},
    {"vm.internal-snapshot", VRMS_WARNING, "domains",
     "The running VM has an internal snapshot of libvirt, and a disk with the bitmap of a backup. "
     "QEMU refuses to revert such a disk, and the VM is off afterwards. Remove the bitmaps just "
     "before a revert, or use vrms vm snapshot instead.",
     .host = internal_snapshots},
    {"vm.fsync", VRMS_WARNING, "cib definitions",
     "A disk of the VM has cache='unsafe', so QEMU drops every flush. A power cut loses what the "
     "guest has committed, and can ruin a qcow2 image.",
     .vm = ignores_fsync},
    {"vm.hardware", VRMS_NOTE, "cib definitions",
     "The VM lacks something that new VMs get, and vrms vm edit can add it for the next start. A "
     "kernel panic is noticed with the device <panic model='isa'/>. An image file gives space back "
     "with discard='unmap' in the disk's <driver>, and discard='ignore' says that it shall not. "
     "Windows uses all processors if <topology> in <cpu> makes them the cores of one socket. A "
     "network card keeps its name when other devices change if it has the <address> that virsh "
     "dumpxml shows.",
     .once = hardware},
    {"vm.agent", VRMS_NOTE, "domains",
     "The VM has no channel org.qemu.guest_agent.0, or nothing in the guest has opened it. Its "
     "backups are only crash-consistent, and its stop depends on the power button.",
     .once = agent},
    {0},
};
