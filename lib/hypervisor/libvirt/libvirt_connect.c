/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/libvirt_connect.h"

#include <libvirt/virterror.h>

#include "common/cleanup.h"

static void ignore_error(void *context, virErrorPtr error)
{
	(void)context;
	(void)error;
}

void vrms_libvirt_silence(void)
{
	virSetErrorFunc(NULL, ignore_error);
}

/* libvirt calls this for credentials that auth.conf lacks.  Source: remoteAuthInteract(). */
static int ask_nobody(virConnectCredentialPtr credentials, unsigned int count, void *context)
{
	(void)credentials;
	(void)count;
	(void)context;
	return -1;
}

/* Without a callback libvirt does not even read auth.conf. */
virConnectPtr vrms_libvirt_connect_to(const char *uri, unsigned int flags)
{
	static int kinds[] = {VIR_CRED_AUTHNAME, VIR_CRED_ECHOPROMPT, VIR_CRED_PASSPHRASE,
			      VIR_CRED_NOECHOPROMPT, VIR_CRED_REALM};
	virConnectAuth auth = {
	    .credtype = kinds,
	    .ncredtype = VRMS_COUNT_OF(kinds),
	    .cb = ask_nobody,
	};

	return virConnectOpenAuth(uri, &auth, flags);
}

virConnectPtr vrms_libvirt_connect_reader(const char *uri)
{
	virConnectPtr connection = vrms_libvirt_connect_to(uri, VIR_CONNECT_RO);

	return connection != NULL ? connection : vrms_libvirt_connect_to(uri, 0);
}
