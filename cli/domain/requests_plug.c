/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests that change the devices and the processors of a running domain. */
#include <libvirt/virterror.h>

#include "cli/domain/requests.h"
#include "cli/volume/peers.h"
#include "common/alloc.h"
#include "common/parse.h"
#include "lvm/group.h"

/* libvirt has no code of its own for a PCI bus that is full or missing
 * (virDomainPCIAddressGetNextAddr() and virDomainPCIAddressValidate()). */
static int check_result(struct vrms_request_call *call, int result)
{
	int code = virGetLastErrorCode();
	char *message VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(virGetLastErrorMessage());

	if (result == 0) {
		return 0;
	}
	if (strstr(message, "PCI") != NULL) {
		json_object_set_new(
		    call->answer, "unable",
		    vrms_json_message("the running VM has no suitable PCI slot (%s)", message));
		return 0;
	}
	if (code == VIR_ERR_OPERATION_UNSUPPORTED || code == VIR_ERR_CONFIG_UNSUPPORTED ||
	    code == VIR_ERR_NO_SUPPORT) {
		json_object_set_new(call->answer, "unable", vrms_json_message("%s", message));
		return 0;
	}
	bool is_cut_off = virGetLastErrorDomain() == VIR_FROM_RPC ||
			  virGetLastErrorDomain() == VIR_FROM_REMOTE ||
			  virDomainIsActive(call->domain) != 1;

	return vrms_error_set(call->error, -EIO, "%s: %s",
			      is_cut_off ? "libvirt" : VRMS_REQUEST_REFUSED, message);
}

int vrms_request_plug(struct vrms_request_call *call)
{
	const char *value = vrms_field_text(call->request, "value");
	const unsigned int live = VIR_DOMAIN_AFFECT_LIVE;

	if (vrms_field_is(call->request, "verb", "setvcpus")) {
		unsigned int count = (unsigned int)vrms_int_or(value, 1, INT32_MAX, 0);

		return check_result(call, virDomainSetVcpusFlags(call->domain, count, live));
	}
	if (vrms_field_is(call->request, "verb", "detach-device")) {
		return check_result(call, virDomainDetachDeviceFlags(call->domain, value, live));
	}
	json_auto_t *mapping = json_pack("{ss ss++}", "verb", "domain", "xml", "<domain><devices>",
					 value, "</devices></domain>");
	json_auto_t *mapped = NULL;

	if (vrms_vg_is_any() && !vrms_field_true(call->request, "afar") &&
	    vrms_peers_answer(mapping, &mapped, call->error) < 0) {
		return -EIO;
	}
	if (vrms_field_is(call->request, "verb", "update-device")) {
		return check_result(call, virDomainUpdateDeviceFlags(call->domain, value, live));
	}
	return check_result(call, virDomainAttachDeviceFlags(call->domain, value, live));
}
