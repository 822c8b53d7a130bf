/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/report/format.h"

#include <string.h>

#include "common/alloc.h"
#include "common/file.h"

static void append(struct vrms_sim_text *result, const char *before, const char *text)
{
	size_t used = strlen(result->text);

	snprintf(result->text + used, sizeof(result->text) - used, "%s%.100s",
		 used > 0 ? before : "", text);
}

struct vrms_sim_text vrms_sim_format_step(const struct vrms_sim_scenario *scenario,
					  const struct vrms_sim_step *step, const char *before_node)
{
	const char *text = vrms_sim_step_text((enum vrms_sim_step_kind)step->kind);
	struct vrms_sim_text result = {""};

	if (step->kind == VRMS_SIM_STEP_MEMBERSHIP) {
		snprintf(result.text, sizeof(result.text), "%s of %d", text, step->detail);
		return result;
	}
	if (step->kind == VRMS_SIM_STEP_TOKEN) {
		snprintf(result.text, sizeof(result.text), "%s to %d ms", text, step->detail);
	} else {
		append(&result, "", text);
	}
	if (step->kind == VRMS_SIM_STEP_FAULT || step->kind == VRMS_SIM_STEP_GIVEN) {
		append(&result, " ", vrms_sim_fault_word((enum vrms_sim_fault_kind)step->fault));
		before_node = " ";
	}
	if (step->vm >= 0) {
		append(&result, " ", scenario->vm[step->vm].name);
	}
	if (step->node >= 0) {
		append(&result,
		       step->kind == VRMS_SIM_STEP_MOVE_REFUSED ? " to "
		       : step->vm >= 0                          ? before_node
								: " ",
		       scenario->node[step->node].name);
	}
	return result;
}

struct vrms_sim_text vrms_sim_format_causes(const struct vrms_sim_downtime *account)
{
	struct vrms_sim_text result = {""};

	for (int i = 0; i < VRMS_SIM_CAUSE_COUNT; i++) {
		if (account->cause_us[i] > 0) {
			append(&result, ", ", vrms_sim_cause_text((enum vrms_sim_cause)i));
			append(&result, " ",
			       vrms_units_span_precise((double)account->cause_us[i]).text);
		}
	}
	return result;
}

bool vrms_sim_has_quantile(int64_t count, int percent)
{
	return percent == 100 || (count > 2 && count * (100 - percent) >= 100);
}

struct vrms_sim_downtime vrms_sim_downtime_sum(const struct vrms_sim_result *result)
{
	struct vrms_sim_downtime sum = {.host = -1};

	for (int vm = 0; vm < result->vm_count; vm++) {
		const struct vrms_sim_downtime *account = &result->record.downtime[vm];

		sum.lost_us += account->lost_us;
		sum.outages += account->outages;
		sum.longest_us =
		    account->longest_us > sum.longest_us ? account->longest_us : sum.longest_us;
		for (int i = 0; i < VRMS_SIM_CAUSE_COUNT; i++) {
			sum.cause_us[i] += account->cause_us[i];
		}
	}
	return sum;
}

int vrms_sim_downtime_worst(const struct vrms_sim_result *result, int *ret_vms, int most)
{
	const struct vrms_sim_downtime *account = result->record.downtime;
	int count = 0;

	for (int vm = 0; vm < result->vm_count; vm++) {
		int at = count;

		while (at > 0 && account[ret_vms[at - 1]].lost_us < account[vm].lost_us) {
			at--;
		}
		if (at < most) {
			count += count < most;
			memmove(&ret_vms[at + 1], &ret_vms[at],
				(size_t)(count - 1 - at) * sizeof(*ret_vms));
			ret_vms[at] = vm;
		}
	}
	return count;
}

void vrms_sim_format_escape(FILE *out, const char *text)
{
	static const char special[] = "<>&\"";
	static const char *const entities[] = {"&lt;", "&gt;", "&amp;", "&quot;"};

	for (; *text != '\0'; text++) {
		const char *found = strchr(special, *text);

		if (found != NULL) {
			fputs(entities[found - special], out);
		} else {
			fputc(*text, out);
		}
	}
}

int vrms_sim_save_output(const char *path, void (*put)(FILE *out, void *context), void *context,
			 struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size = 0;
	FILE *out = VRMS_ALLOCATED(open_memstream(&text, &size));

	put(out, context);
	if (ferror(out) != 0 || fclose(out) != 0) {
		vrms_out_of_memory();
	}
	return vrms_file_write(path, text, size, 0644, error);
}
