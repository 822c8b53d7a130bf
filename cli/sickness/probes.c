/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/sickness/probes.h"

#include <errno.h>
#include <net/if.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/device.h"
#include "common/field.h"
#include "common/file.h"
#include "common/format.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/libvirt/libvirt_rpc.h"
#include "quorum/fencing/guest_nets.h"

enum { NETWORK_BYTES_MAX = 1 << 20, LIBVIRT_MS = 60000 };

/* Only an error that a guest would get too may lead to a fence.  ESTALE is none, because it may
 * concern the directory alone.  A refusal, as by root_squash, shows that the server answers. */
static enum vrms_need_state state_of(int rc)
{
	switch (-rc) {
	case 0:
	case EACCES:
	case EPERM:
		return VRMS_NEED_WORKS;
	case EIO:
	case ENXIO: /* The SCSI device is offline (sd_open() in Linux). */
	case ENOLINK:
	case ENOTCONN:
	case EHOSTDOWN:
	case ETIMEDOUT:
		return VRMS_NEED_FAILED;
	default:
		return VRMS_NEED_MISSING;
	}
}

static struct vrms_probe_result probe_device(const char *path)
{
	return (struct vrms_probe_result){state_of(vrms_device_read(path))};
}

/* A file server answers each statfs(2) itself (nfs_statfs() and fuse_statfs() in Linux), and the
 * call takes no lock or delegation from a guest's host.  Other file systems answer from memory, so
 * their device is read. */
static struct vrms_probe_result probe_directory(const char *path)
{
	struct statfs space;
	struct stat status;

	if (statfs(path, &space) < 0 || stat(path, &status) < 0) {
		return (struct vrms_probe_result){state_of(-errno)};
	}
	struct vrms_format device =
	    vrms_format("/dev/block/%u:%u", major(status.st_dev), minor(status.st_dev));
	bool has_failed = probe_device(device.text).state == VRMS_NEED_FAILED;

	return (struct vrms_probe_result){has_failed ? VRMS_NEED_FAILED : VRMS_NEED_WORKS};
}

static struct vrms_probe_result probe_interface(const char *name)
{
	if (if_nametoindex(name) == 0) {
		return (struct vrms_probe_result){VRMS_NEED_MISSING};
	}
	struct vrms_guest_net net = vrms_guest_nets_read("/sys/class/net", name);

	return (struct vrms_probe_result){net.is_up ? VRMS_NEED_WORKS : VRMS_NEED_FAILED,
					  net.has_port, net.is_bridge && !net.has_port};
}

/* libvirt keeps this file while the network is active (virNetworkObjSaveStatus()). */
#define NETWORK_STATUS_PATH "/run/libvirt/network/%s.xml"

static struct vrms_probe_result probe_network(const char *name)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(NETWORK_BYTES_MAX, NETWORK_STATUS_PATH, name);
	xmlDoc *status VRMS_CLEANUP(xmlFreeDocp) = text != NULL ? vrms_xml_parse(text) : NULL;
	const xmlNode *network = vrms_xml_child(xmlDocGetRootElement(status), "network");
	const char *bridge = vrms_xml_get(vrms_xml_child(network, "bridge"), "name");

	if (bridge == NULL) {
		return (struct vrms_probe_result){network ? VRMS_NEED_WORKS : VRMS_NEED_MISSING};
	}
	struct vrms_probe_result result = probe_interface(bridge);

	/* libvirt makes the bridge of any other network itself, and gives it no port. */
	result.lacks_port &= vrms_xml_has(vrms_xml_child(network, "forward"), "mode", "bridge");
	return result;
}

/* "virsh net-define" writes this file.  Only in the mode "bridge" does the bridge exist before the
 * network starts ("Using an existing host bridge" in libvirt's formatnetwork.html). */
static struct vrms_probe_result probe_defined_network(const char *name)
{
	/* The agent leaves an active network as it is, also if its bridge has gone, and an edit of
	 * the definition takes effect only at the next start. */
	if (access(vrms_format(NETWORK_STATUS_PATH, name).text, F_OK) == 0) {
		return probe_network(name);
	}
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(NETWORK_BYTES_MAX, "/etc/libvirt/qemu/networks/%s.xml", name);
	xmlDoc *definition VRMS_CLEANUP(xmlFreeDocp) = text != NULL ? vrms_xml_parse(text) : NULL;
	const xmlNode *network = xmlDocGetRootElement(definition);
	const char *bridge = vrms_xml_get(vrms_xml_child(network, "bridge"), "name");

	if (bridge != NULL && vrms_xml_has(vrms_xml_child(network, "forward"), "mode", "bridge")) {
		return probe_interface(bridge);
	}
	return (struct vrms_probe_result){network ? VRMS_NEED_WORKS : VRMS_NEED_MISSING};
}

static struct vrms_probe_result probe_libvirt(const char *nothing)
{
	bool answers = vrms_libvirt_answers(NULL, vrms_now_ms() + LIBVIRT_MS, NULL);

	(void)nothing;
	return (struct vrms_probe_result){answers ? VRMS_NEED_WORKS : VRMS_NEED_FAILED};
}

static const struct probe {
	const char *prefix;
	enum vrms_need_kind kind;
	struct vrms_probe_result (*run)(const char *rest);
} probes[] = {
    {VRMS_PROBE_DIRECTORY, VRMS_NEED_STORAGE, probe_directory},
    {VRMS_PROBE_DEVICE, VRMS_NEED_STORAGE, probe_device},
    {VRMS_PROBE_INTERFACE, VRMS_NEED_NETWORK, probe_interface},
    {VRMS_PROBE_NETWORK, VRMS_NEED_NETWORK, probe_network},
    {VRMS_PROBE_DEFINED_NETWORK, VRMS_NEED_NETWORK, probe_defined_network},
    {"", VRMS_NEED_LIBVIRT, probe_libvirt},
};

static const struct probe *find_probe(const char *name)
{
	const struct probe *probe = probes;

	while (!vrms_starts_with(name, probe->prefix)) {
		probe++;
	}
	return probe;
}

enum vrms_need_kind vrms_probe_kind(const char *name)
{
	return find_probe(name)->kind;
}

static enum vrms_need_state probe_files(const json_t *files, bool reads)
{
	enum vrms_need_state state =
	    json_array_size(files) == 0 ? VRMS_NEED_WORKS : VRMS_NEED_MISSING;

	VRMS_EACH (file, files) {
		const char *path = json_string_value(file) ?: "";

		if (access(path, F_OK) < 0 && errno == ENOENT) {
			continue;
		}
		if (!reads || probe_device(path).state != VRMS_NEED_FAILED) {
			return VRMS_NEED_WORKS;
		}
		state = VRMS_NEED_FAILED;
	}
	return state;
}

struct vrms_probe_result vrms_probe_run(const char *name, const json_t *files, bool reads)
{
	const struct probe *probe = find_probe(name);
	struct vrms_probe_result result = probe->run(name + strlen(probe->prefix));

	if (result.state == VRMS_NEED_WORKS) {
		result.state = probe_files(files, reads);
	}
	return result;
}
