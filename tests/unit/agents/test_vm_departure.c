/* Tests when the source of a migration has Pacemaker probe the target.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <libxml/xpath.h>
#include <string.h>

#include "common/xml.h"
#include "common/xml_read.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

static enum vrms_ocf_exit migrate_to(struct fake_world *world)
{
	return fake_world_run(world, "migrate_to", 120000);
}

static bool has_remote_hosts;

bool __wrap_vrms_remote_has_relay_key(void);
bool __wrap_vrms_remote_has_relay_key(void)
{
	return has_remote_hosts;
}

/* Returns the programs that a probe runs. */
static const char *probe(struct fake_world *world)
{
	world->programs[0] = '\0';
	world->call.interval_ms = 0;
	ck_assert_int_eq(fake_world_run(world, "monitor", 30000), VRMS_OCF_NOT_RUNNING);
	return world->programs;
}

#define OP(name, call, rc, status)                                                                \
	"<lrm_rsc_op operation='" name "' call-id='" call "' rc-code='" rc "' op-status='" status \
	"'/>"

static bool selects(const char *xpath, const char *operations)
{
	char text[1000];

	snprintf(text, sizeof(text),
		 "<cib><status><node_state uname='node2'><lrm><lrm_resources><lrm_resource "
		 "id='web'>%s</lrm_resource></lrm_resources></lrm></node_state></status></cib>",
		 operations);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	xmlXPathContext *context = xmlXPathNewContext(document);
	xmlXPathObject *found = xmlXPathEval((const xmlChar *)xpath, context);
	bool is_selected = xmlXPathCastToBoolean(found);

	xmlXPathFreeObject(found);
	xmlXPathFreeContext(context);
	return is_selected;
}

START_TEST(with_remote_hosts_the_next_stop_or_probe_has_the_target_probed)
{
	WORLD;
	char xpath[1000];

	fake_world_boot(world);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(probe(world), "");
	has_remote_hosts = true;
	fake_world_boot(world);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_int_eq(fake_world_run(world, "stop", 30000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "cibadmin --delete"));
	ck_assert_str_eq(probe(world), "");

	fake_world_boot(world);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	has_remote_hosts = false;
	world->program_rc = -ETIMEDOUT;
	ck_assert_str_ne(probe(world), "");
	world->program_rc = 0;
	ck_assert_int_eq(sscanf(probe(world), "cibadmin --delete --xpath %999[^|]", xpath), 1);
	ck_assert_str_eq(probe(world), "");
	ck_assert(selects(xpath, OP("monitor", "5", "7", "0")));
	ck_assert(selects(xpath, OP("migrate_from", "9", "0", "0") OP("stop", "10", "0", "0")));
	ck_assert(!selects(xpath, OP("stop", "9", "0", "0") OP("migrate_from", "10", "0", "0")));
	ck_assert(!selects(xpath, OP("stop", "9", "0", "0") OP("migrate_from", "-1", "193", "-1")));
	ck_assert(!selects(xpath, OP("stop", "9", "1", "0")));
}
END_TEST

UNIT_MAIN("agents_vm_departure", with_remote_hosts_the_next_stop_or_probe_has_the_target_probed)
