/* The plan of a recovery.  What is printed of a plan that was read must be readable again.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "backup/site/plan.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct vrms_recovery_plan plan VRMS_CLEANUP(vrms_recovery_plan_done) = {0};
	struct vrms_recovery_plan again VRMS_CLEANUP(vrms_recovery_plan_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = strndup((const char *)data, size);
	struct vrms_error error;

	if (text == NULL || vrms_recovery_plan_parse(text, "plan", &plan, &error) < 0) {
		return 0;
	}
	char *printed VRMS_CLEANUP(vrms_freep) = vrms_recovery_plan_print(&plan);

	/* Two names that differ only in control characters are printed alike. */
	if (vrms_recovery_plan_parse(printed, "plan", &again, &error) < 0
		? strchr(printed, '?') == NULL
		: again.count != plan.count) {
		abort();
	}
	return 0;
}
