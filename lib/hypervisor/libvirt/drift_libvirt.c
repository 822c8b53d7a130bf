/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/drift_libvirt.h"

#include "common/host.h"
#include "hypervisor/local_path.h"

VRMS_DEFINE_CLEANUP(virDomainPtr, virDomainFree);

json_t *vrms_drift_query(virConnectPtr connection, const char *name, const char *config,
			 const char *defined, bool marks)
{
	virDomainPtr domain VRMS_CLEANUP(virDomainFreep) = virDomainLookupByName(connection, name);

	if (domain == NULL || (int)virDomainGetID(domain) < 0) {
		return NULL;
	}
	bool is_persistent = virDomainIsPersistent(domain) == 1;
	bool has_own = is_persistent && !vrms_path_is_libvirt_definition(config);
	char *live VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	char *own VRMS_CLEANUP(vrms_freep) =
	    has_own ? virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE) : NULL;
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {.texts = {live, defined, own},
								 .host = vrms_host_name(),
								 .is_persistent = is_persistent};

	if (live == NULL || vrms_drift_compare(&drift, NULL) < 0) {
		return NULL;
	}
	char *mark VRMS_CLEANUP(vrms_freep) = marks ? vrms_drift_next_mark(&drift, false) : NULL;

	if (mark != NULL) {
		(void)virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, mark,
					   VRMS_DRIFT_MARK_PREFIX, VRMS_DRIFT_MARK_SPACE,
					   VIR_DOMAIN_AFFECT_LIVE);
	}
	return vrms_drift_report(&drift);
}
