/* Which processors of a domain a host accepts.  The test stands in for libvirt on an AMD host with
 * KVM.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "cluster/vm_fit.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "tests/unit/unit.h"

#define DOMAIN(features) \
	"<domain type='kvm'><cpu check='full'><model>EPYC</model>" features "</cpu></domain>"
#define REQUIRE(name) "<feature policy='require' name='" name "'/>"

char *virConnectGetDomainCapabilities(virConnectPtr conn, const char *emulatorbin, const char *arch,
				      const char *machine, const char *virttype, unsigned int flags)
{
	(void)conn, (void)emulatorbin, (void)arch, (void)machine, (void)virttype, (void)flags;
	return strdup("<domainCapabilities><model>EPYC</model></domainCapabilities>");
}

int virConnectCompareHypervisorCPU(virConnectPtr conn, const char *emulator, const char *arch,
				   const char *machine, const char *virttype, const char *xmlCPU,
				   unsigned int flags)
{
	(void)conn, (void)emulator, (void)arch, (void)machine, (void)virttype, (void)flags;
	return strstr(xmlCPU, "topoext") != NULL || strstr(xmlCPU, "avx512f") != NULL
		   ? VIR_CPU_COMPARE_ERROR
		   : VIR_CPU_COMPARE_SUPERSET;
}

static int check(const char *text)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	char *machine VRMS_CLEANUP(vrms_freep) = NULL;

	return vrms_fit_check_machine(NULL, xmlDocGetRootElement(document), &machine, NULL);
}

START_TEST(topoext_is_the_only_feature_that_libvirt_need_not_list)
{
	ck_assert_int_eq(check(DOMAIN("")), 0);
	ck_assert_int_eq(check(DOMAIN(REQUIRE("topoext"))), 0);
	ck_assert_int_eq(check(DOMAIN(REQUIRE("topoext") REQUIRE("avx512f"))), -ENOTSUP);
}
END_TEST

UNIT_MAIN("fit_cpu", topoext_is_the_only_feature_that_libvirt_need_not_list)
