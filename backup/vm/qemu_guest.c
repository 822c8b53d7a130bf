/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/qemu_guest.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <libvirt/libvirt.h>

#include "backup/disk/nbd_server.h"
#include "backup/vm/live.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file.h"
#include "hypervisor/domain_xml.h"

/* A VM is resumed up to TRIES times.  A request that failed while the server was away may have to
 * fail once more before QEMU's NBD client reconnects (QEMU, block/nbd.c, without reconnect-delay).
 */
enum { LISTEN_MS = 30000, POLL_MS = 100, TRIES = 10, TRY_MS = 500 };
enum { RULES_BYTES_MAX = 1 << 20 };

/* Finds the user and group as which libvirt runs QEMU.  The capabilities give them as the label of
 * the DAC driver, such as "+64055:+104" (formatcaps, secmodel). */
static bool find_user(virConnectPtr connection, unsigned int *ret_user, unsigned int *ret_group)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virConnectGetCapabilities(connection);
	const char *model = xml != NULL ? strstr(xml, "<model>dac</model>") : NULL;
	const char *label = model != NULL ? strstr(model, "<baselabel") : NULL;

	label = label != NULL ? strchr(label, '>') : NULL;
	return label != NULL && sscanf(label, ">+%u:+%u<", ret_user, ret_group) == 2;
}

static void own_socket(virConnectPtr connection, const char *socket)
{
	unsigned int user, group;

	if (geteuid() == 0 && find_user(connection, &user, &group) &&
	    (chmod(socket, 0600) < 0 || chown(socket, user, group) < 0)) {
		return; /* QEMU reports a socket that it cannot open. */
	}
}

void vrms_qemu_own_socket(const char *uri, const char *socket)
{
	virConnectPtr connection = virConnectOpenReadOnly(uri);

	if (connection != NULL) {
		own_socket(connection, socket);
		virConnectClose(connection);
	}
}

/* Debian 12's kernel checks the AppArmor profile when a socket is created, but not on a connect.
 * Kernels that check connects list that among their features.  Source: Linux,
 * security/apparmor/net.c. */
static bool apparmor_checks_connections(void)
{
	return access("/sys/kernel/security/apparmor/features/network/af_unix", F_OK) == 0 ||
	       access("/sys/kernel/security/apparmor/features/network_v9/af_unix", F_OK) == 0;
}

static bool has_apparmor(const char *uri)
{
	virConnectPtr connection = virConnectOpenReadOnly(uri);
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	if (connection != NULL) {
		xml = virConnectGetCapabilities(connection);
		virConnectClose(connection);
	}
	return xml != NULL && strstr(xml, "<model>apparmor</model>") != NULL;
}

int vrms_qemu_check_socket(const char *uri, const char *vm, const char *socket,
			   struct vrms_error *error)
{
	static const char profile[] = "/etc/apparmor.d/local/abstractions/libvirt-qemu";
	const char *mark = strstr(socket, VRMS_QEMU_SOCKET_MARK), *slash = strrchr(socket, '/');
	char *rules VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;

	if ((mark != NULL && strcmp(mark + strlen(VRMS_QEMU_SOCKET_MARK), vm) == 0) ||
	    slash == NULL || !apparmor_checks_connections() || !has_apparmor(uri)) {
		return 0;
	}
	/* AppArmor's patterns are not evaluated here.  Any rule that names the socket's folder is
	 * assumed to allow the socket. */
	if (vrms_file_read(profile, RULES_BYTES_MAX, &rules, &size, NULL) == 0 &&
	    memmem(rules, size, socket, (size_t)(slash - socket) + 1) != NULL) {
		return 0;
	}
	return vrms_error_set(error, -EACCES,
			      "AppArmor keeps QEMU from the socket; %s needs the line: \"%s\" rw,",
			      profile, socket);
}

bool vrms_qemu_uses_socket(const char *xml, const char *socket)
{
	struct vrms_domain_xml *vm VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;

	if (vrms_domain_xml_parse(xml, strlen(xml), "libvirt", &vm, NULL) < 0) {
		return false;
	}
	for (size_t i = 0; i < vm->drive_count; i++) {
		for (char **below = vm->drives[i].below; below != NULL && *below != NULL; below++) {
			if (strstr(*below, socket) != NULL) {
				return true;
			}
		}
	}
	return false;
}

/* Resumes a VM that uses the socket and was paused by an I/O error.  Returns whether it did, in
 * which case the VM may pause again. */
static bool resume(virDomainPtr domain, const char *socket)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	if (!vrms_live_is_paused(domain, VIR_DOMAIN_PAUSED_IOERROR)) {
		return false;
	}
	xml = virDomainGetXMLDesc(domain, 0);
	return xml != NULL && vrms_qemu_uses_socket(xml, socket) && virDomainResume(domain) == 0;
}

static bool resume_all(virConnectPtr connection, const char *socket)
{
	virDomainPtr *domains = NULL;
	int count = virConnectListAllDomains(connection, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	bool is_any = false;

	for (int i = 0; i < count; i++) {
		is_any = resume(domains[i], socket) || is_any;
		virDomainFree(domains[i]);
	}
	free(domains);
	return is_any;
}

void vrms_qemu_resume_guests(const char *uri, const char *socket)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, LISTEN_MS);
	virConnectPtr connection;

	while (vrms_nbd_server_probe(socket) < 0) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return;
		}
	}
	connection = virConnectOpen(uri);
	if (connection == NULL) {
		return;
	}
	own_socket(connection, socket);
	for (int i = 0; i < TRIES && resume_all(connection, socket); i++) {
		vrms_sleep_ms(TRY_MS);
	}
	virConnectClose(connection);
}
