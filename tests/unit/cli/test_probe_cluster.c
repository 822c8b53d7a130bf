/* How the doctor reads the answers of Pacemaker's fencer.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/doctor/probe.h"
#include "common/alloc.h"
#include "common/field.h"
#include "tests/unit/unit.h"

int vrms_probe_output(const struct vrms_probe_call *call, const char *const *argv, int also,
		      char **ret_output)
{
	(void)call, (void)argv, (void)also;
	*ret_output = vrms_xstrdup("<r><list><item><a/></item><item/><item>f:0</item></list></r>");
	return 0;
}

START_TEST(an_item_without_text_is_no_device_and_hides_no_other)
{
	const char *text =
	    "<cib><configuration><nodes><node id='1' uname='a'/></nodes></configuration></cib>";
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	json_auto_t *facts = json_object();
	json_auto_t *expected = json_pack("{s{s{sb}}}", "fencers", "a", "f", true);

	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
	ck_assert_int_eq(vrms_probe_fencers(&(struct vrms_probe_call){cib, .facts = facts}), 0);
	ck_assert(json_equal(facts, expected));
}
END_TEST

UNIT_MAIN("probe_cluster", an_item_without_text_is_no_device_and_hides_no_other)
