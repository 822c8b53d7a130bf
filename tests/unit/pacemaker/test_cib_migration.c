/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>
#include <string.h>

#include "pacemaker/cib_migration.h"
#include "tests/unit/unit.h"

#define PAIR(name, value) "<nvpair name='" name "' value='" value "'/>"
#define OP(name, call, status)                                          \
	"<lrm_rsc_op id='" name "' operation='" name "' call-id='" call \
	"' rc-code='0' op-status='" status "' interval='0'/>"
#define STARTED OP("start", "1", "0")
#define SIZE    "<utilization>" PAIR("memory", "4") "</utilization>"
#define STANDBY PAIR("standby", "on")

/* The VM "web" runs on h1, "big" runs on h2, and "db" is down.  A member that is not NULL changes
 * that. */
struct cluster {
	const char *strategy, *capacity, *type_of_db, *meta_of_db, *constraints;
	const char *attributes_of_h1, *attributes_of_h2, *is_h2_in_ring, *ops_of_big,
	    *history_of_h2;
};

static bool delays_start(const struct cluster *cluster)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char text[8192];

	snprintf(
	    text, sizeof(text),
	    "<cib have-quorum='1'><configuration><crm_config><cluster_property_set>"
	    "<nvpair name='placement-strategy' value='%s'/></cluster_property_set></crm_config>"
	    "<nodes><node id='1' uname='h1'><utilization><nvpair name='memory' value='%s'/>"
	    "</utilization></node><node id='2' uname='h2'/></nodes><resources>"
	    "<primitive id='web' type='VirtualMachine'>" SIZE "</primitive>"
	    "<primitive id='big' type='VirtualMachine'>" SIZE "</primitive>"
	    "<primitive id='db' type='%s'>" SIZE "<meta_attributes>%s</meta_attributes>"
	    "</primitive></resources><constraints>%s</constraints></configuration><status>"
	    "<node_state id='1' uname='h1' in_ccm='true' crmd='online' join='member'>"
	    "<transient_attributes><instance_attributes>%s</instance_attributes>"
	    "</transient_attributes><lrm><lrm_resources><lrm_resource id='web'>" STARTED
	    "</lrm_resource></lrm_resources></lrm></node_state>"
	    "<node_state id='2' uname='h2' in_ccm='%s' crmd='online' join='member' "
	    "expected='member'>"
	    "<transient_attributes><instance_attributes>%s</instance_attributes>"
	    "</transient_attributes><lrm><lrm_resources><lrm_resource id='big'>" STARTED
	    "%s</lrm_resource>%s</lrm_resources></lrm></node_state></status></cib>",
	    cluster->strategy ?: "balanced", cluster->capacity ?: "8",
	    cluster->type_of_db ?: "VirtualMachine", cluster->meta_of_db ?: "",
	    cluster->constraints ?: "", cluster->attributes_of_h1 ?: "",
	    cluster->is_h2_in_ring ?: "true", cluster->attributes_of_h2 ?: "",
	    cluster->ops_of_big ?: "", cluster->history_of_h2 ?: "");
	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
	return vrms_cib_migration_delays_start(cib, vrms_cib_find_resource(cib, "web"),
					       vrms_cib_find_node(cib, "h1"));
}

START_TEST(a_migration_delays_only_a_start_that_could_begin_beside_it)
{
	static const struct cluster others[] = {
	    {.strategy = "default"},
	    {.capacity = "7"},
	    {.type_of_db = "Dummy"},
	    {.meta_of_db = PAIR("target-role", "Stopped")},
	    {.meta_of_db = PAIR("is-managed", "false")},
	    {.constraints = "<rsc_location id='b' rsc='db' node='h1' score='-INFINITY'/>"},
	    {.attributes_of_h1 = PAIR("fail-count-db#start_0", "INFINITY")},
	    {.attributes_of_h1 = STANDBY},
	    {.attributes_of_h2 = STANDBY},
	    {.is_h2_in_ring = "false"},
	    {.ops_of_big = OP("migrate_to", "-1", "-1")},
	    {.history_of_h2 = "<lrm_resource id='db'>" STARTED "</lrm_resource>"},
	};

	ck_assert(delays_start(&(struct cluster){0}));
	for (size_t i = 0; i < VRMS_COUNT_OF(others); i++) {
		ck_assert_msg(!delays_start(&others[i]), "row %zu", i);
	}
}
END_TEST

UNIT_MAIN("cib_migration", a_migration_delays_only_a_start_that_could_begin_beside_it)
