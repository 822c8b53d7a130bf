/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/readiness.h"

#include <string.h>

#include "agents/vm/ready.h"
#include "common/field.h"
#include "common/port.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib_allowed.h"

bool vrms_readiness_lacks_channel(const char *config)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_domain_xml_load(config, NULL);

	return xml != NULL && !xml->has_guest_agent;
}

const char *vrms_readiness_flaw(const char *test, int64_t timeout_ms, bool lacks_channel)
{
	struct vrms_ready ready;

	if (vrms_ready_parse(test, &ready, NULL) < 0) {
		return "it is not tcp:ADDRESS:PORT, agent or a time";
	}
	if (ready.kind == VRMS_READY_AGENT && lacks_channel) {
		return "the VM has no channel for the QEMU guest agent";
	}
	return timeout_ms > 0 && ready.delay_ms > timeout_ms ? "its time-out is shorter" : NULL;
}

void vrms_readiness_try(const char *test, bool is_running, json_t *trial)
{
	struct vrms_ready ready;
	struct vrms_route route;

	if (vrms_ready_parse(test, &ready, NULL) < 0 || ready.kind != VRMS_READY_TCP) {
		return;
	}
	if (!vrms_route_find(ready.address, AF_UNSPEC, 0, &route)) {
		vrms_field_set_bool(trial, "no_route", true);
	} else if (is_running && !vrms_port_is_open(ready.address, ready.port)) {
		vrms_field_set_bool(trial, "closed", true);
		vrms_field_set_bool(trial, "own_address", strcmp(route.from, route.to) == 0);
	}
}

const char *vrms_readiness_failure(const struct vrms_cib *cib, int resource, const char *host,
				   const json_t *trial)
{
	int node = vrms_cib_find_node(cib, host);

	if (node < 0 || (resource < 0 ? vrms_cib_only_votes(cib, node)
				      : !vrms_cib_may_run(cib, resource, node))) {
		return NULL;
	}
	if (vrms_field_true(trial, "no_route")) {
		return "the address is unknown or has no route";
	}
	/* A port that QEMU forwards from the host's own address is open only where the VM runs. */
	if (vrms_field_true(trial, "own_address") &&
	    (resource < 0 || vrms_cib_host(cib, resource) != node)) {
		return NULL;
	}
	return vrms_field_true(trial, "closed") ? "the port accepts no connection" : NULL;
}
