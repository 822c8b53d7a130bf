/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/actions/stop_cause.h"

#include <strings.h>
#include <time.h>

#include "agents/vm/cluster.h"
#include "agents/vm/migration/refresh.h"
#include "common/log.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/records/boot_log.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_in_force.h"
#include "pacemaker/cib_site.h"

/* The whole CIB would be too slow to read in the recovery of a crashed guest.  The arguments are
 * the resource and the node.  crm_resource names its constraints "cli-ban-" and "cli-prefer-"
 * (tools/crm_resource_ban.c).  They stay after the move, so only one that leads away counts. */
#define CONFIG    "/cib/configuration/"
#define PRIMITIVE CONFIG "resources//primitive[@id='%1$s']"
#define TRANSIENT "/cib/status/node_state[@uname='%2$s']/transient_attributes/*"
#define XPATH                                                                               \
	"/cib | /cib/status | (" PRIMITIVE "/ancestor-or-self::* | " CONFIG "rsc_defaults)" \
	"/meta_attributes/*[@name='target-role' or @name='allow-migrate']"                  \
	" | " CONFIG "crm_config/*/*[@name='stop-all-resources']"                           \
	" | (" CONFIG "nodes/*[@uname='%2$s']/* | " TRANSIENT ")"                           \
	"/*[@name='standby' or @name='shutdown' and @value!='0']"                           \
	" | " TRANSIENT "[starts-with(@id,'" VRMS_CIB_SITE_PREFIX "')]"                     \
	" | " CONFIG "constraints/*[@id='" VRMS_CIB_OFF_PREFIX "%1$s']//date_expression"    \
	" | " CONFIG "constraints/*[@rsc='%1$s']"                                           \
	"[@id='cli-ban-%1$s-on-%2$s' or (@node | rule/expression/@value)!='%2$s' and "      \
	"(@id='cli-prefer-%1$s' or @id='" VRMS_CIB_MOVE_PREFIX "%1$s')]"

enum { QUERY_PERCENT = 10, QUERY_MS_MAX = 5000, XPATH_BYTES = 4096 };

/* A CIB that does not answer must not use up the time of the stop. */
static xmlDoc *query(const struct vrms_vm *vm)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int64_t limit_ms =
	    vrms_vm_share_up_to_ms(vm, QUERY_PERCENT, QUERY_MS_MAX) - vrms_vm_now_ms(vm);
	char xpath[XPATH_BYTES];

	(void)snprintf(xpath, sizeof(xpath), XPATH, vm->call->instance, vm->call->node);
	if (limit_ms <= 0 || vrms_vm_cluster_query(vm, xpath, limit_ms, &result, NULL) < 0) {
		vrms_log(LOG_NOTICE, "%s: the CIB does not answer, so the stop counts as unasked",
			 vm->call->instance);
		return NULL;
	}
	return vrms_xml_parse(result.output);
}

/* The resources precede their defaults in the CIBs that Pacemaker writes. */
static const char *value_of(const xmlNode *answer, const char *name)
{
	return vrms_xml_get(vrms_xml_find(answer, "nvpair", "name", name), "value");
}

static bool is_stop_asked(const xmlNode *answer)
{
	const xmlNode *ban = vrms_xml_child(answer, "date_expression");

	return strcasecmp(value_of(answer, "target-role") ?: "", "Stopped") == 0 ||
	       vrms_cib_is_true(value_of(answer, "stop-all-resources"), false) ||
	       value_of(answer, "shutdown") != NULL ||
	       vrms_xml_child(answer, "instance_attributes") != NULL ||
	       (ban != NULL && vrms_cib_date_holds(ban, time(NULL)));
}

/* An admin who moves a VM that can migrate has not asked for its restart. */
static bool is_cold_move_asked(const xmlNode *answer)
{
	return !vrms_cib_is_true(value_of(answer, "allow-migrate"), false) &&
	       (vrms_cib_is_true(value_of(answer, "standby"), false) ||
		vrms_xml_child(answer, "rsc_location") != NULL);
}

const char *vrms_vm_stop_cause(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	if (!look->is_active && vm->host->has_migrated(vm->host->context, vrms_vm_name(vm))) {
		return NULL;
	}
	if (vm->call->node[0] == '\0') {
		return VRMS_BOOT_LOG_ASKED; /* The agent is run by hand. */
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = query(vm);
	const xmlNode *answer = xmlDocGetRootElement(document);

	if (is_stop_asked(answer)) {
		return VRMS_BOOT_LOG_ASKED;
	}
	if (!vrms_vm_is_well(vm, look)) {
		return VRMS_BOOT_LOG_FAILED;
	}
	if (!vrms_cib_is_true(vrms_xml_get(vrms_xml_child(answer, "cib"), "have-quorum"), true)) {
		return VRMS_BOOT_LOG_NO_QUORUM;
	}
	return is_cold_move_asked(answer) ? VRMS_BOOT_LOG_ASKED : VRMS_BOOT_LOG_UNASKED;
}
