/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects standard input and output to the VNC server of a VM, for "vrms vm console --stdio". */
#include <libvirt/virterror.h>
#include <libxml/uri.h>
#include <poll.h>
#include <unistd.h>

#include "cli/domain/hosts.h"
#include "cli/vm/commands.h"
#include "common/file.h"
#include "common/word_list.h"
#include "common/xml_read.h"
#include "hypervisor/libvirt/libvirt_connect.h"

/* libvirt hands one end of a socket pair to QEMU, so the screen need not listen anywhere.  It gives
 * that only to a client that may change the domain.  Source: virDomainOpenGraphicsFD(). */
static int open_vnc(virDomainPtr domain, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	unsigned int index = 0;

	VRMS_XML_FOR_EACH (screen, vrms_xml_child(xmlDocGetRootElement(document), "devices"),
			   "graphics") {
		if (vrms_xml_has(screen, "type", "vnc")) {
			int fd = virDomainOpenGraphicsFD(domain, index,
							 VIR_DOMAIN_OPEN_GRAPHICS_SKIPAUTH);

			if (fd < 0) {
				return vrms_error_set(error, -EIO, "libvirt: %s",
						      virGetLastErrorMessage());
			}
			return fd;
		}
		index++;
	}
	return vrms_error_set(error, -ENODEV, "%s has no screen with VNC (<graphics type='vnc'>)",
			      virDomainGetName(domain));
}

/* Returns the descriptor of a connection to the screen of one of this host's domains. */
static int connect_screen(const char *name, const char *uri, struct vrms_error *error)
{
	vrms_libvirt_silence();
	virConnectPtr connection = vrms_libvirt_connect_to(uri, 0);
	virDomainPtr domain = connection == NULL ? NULL : virDomainLookupByName(connection, name);
	int fd = domain != NULL
		     ? open_vnc(domain, error)
		     : vrms_error_set(error, -EIO, "libvirt: %s", virGetLastErrorMessage());

	if (domain != NULL) {
		virDomainFree(domain);
	}
	if (connection != NULL) {
		virConnectClose(connection);
	}
	return fd;
}

/* Copies in both directions until one side ends. */
static int relay(const char *name, const char *uri, struct vrms_error *error)
{
	int fd VRMS_CLEANUP(vrms_closep) = connect_screen(name, uri, error);
	struct pollfd from[] = {{fd, POLLIN}, {STDIN_FILENO, POLLIN}};
	const int to[] = {STDOUT_FILENO, fd};
	char bytes[1 << 16];

	while (fd >= 0 && TEMP_FAILURE_RETRY(poll(from, 2, -1)) > 0) {
		size_t side = from[1].revents != 0;
		ssize_t size = read(from[side].fd, bytes, sizeof(bytes));

		if (size <= 0 || vrms_file_write_all(to[side], bytes, (size_t)size) < 0) {
			break;
		}
	}
	return fd < 0 ? fd : 0;
}

int vrms_command_relay_screen(const struct vrms_call *call, struct vrms_error *error)
{
	return relay(call->argv[0], call->argv[1], error);
}

int vrms_console_relay(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const char *local = vrms_hosts_param(task, vm, "hypervisor"), *remote = NULL;

	vrms_interrupt_set_fatal(true);
	if (strcasecmp(vm->host, vrms_hosts_here(task)) == 0) {
		return relay(vm->name, local, task->error);
	}
	/* ssh knows the host's key under the name that live migrations use. */
	xmlURI *uri = vrms_hosts_uri(task, vm, vm->host, &remote) < 0 ? NULL : xmlParseURI(remote);
	bool is_ssh = uri != NULL && uri->server != NULL && vrms_text_is(uri->scheme, "qemu+ssh");
	const char *host = vrms_task_text(task, "%s", is_ssh ? uri->server : vm->host);

	xmlFreeURI(uri);
	execlp("sh", "sh", "-c", vrms_gather_ssh_line().text, "sh", host,
	       vrms_task_text(task, "vrms relay-screen -- %s %s", vrms_task_quote(task, vm->name),
			      local == NULL ? "" : vrms_task_quote(task, local)),
	       NULL);
	return vrms_error_errno(task->error, -errno, "sh");
}
