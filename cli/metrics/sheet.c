/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/metrics/sheet.h"

#include <assert.h>

#include "common/alloc.h"
#include "common/cleanup.h"
#include "common/field.h"

static const struct {
	const char *name, *labels, *help;
} metrics[] = {
#define ROW(name, labels, help) {"vrms_" #name, labels, help},
    VRMS_METRICS(ROW)
#undef ROW
};

static void put_value(FILE *out, const char *text)
{
	fputs("=\"", out);
	for (; *text != '\0'; text++) {
		if (strchr("\\\"\n", *text) != NULL) {
			fputc('\\', out);
		}
		fputc(*text == '\n' ? 'n' : *text, out);
	}
	fputc('"', out);
}

static json_t *zero(void)
{
	return json_real(0);
}

json_t *vrms_sheet_sample(json_t *sheet, enum vrms_metric metric, const char *const *values)
{
	char *labels VRMS_CLEANUP(vrms_freep) = NULL;
	size_t bytes;
	FILE *out = VRMS_ALLOCATED(open_memstream(&labels, &bytes));

	for (const char *at = metrics[metric].labels; *at != '\0'; at += *at == ' ') {
		int length = (int)strcspn(at, " ");

		assert(*values != NULL);
		fprintf(out, ",%.*s", length, at);
		put_value(out, *values++);
		at += length;
	}
	assert(*values == NULL);
	if (fclose(out) != 0) {
		vrms_out_of_memory();
	}
	return vrms_field_need(vrms_field_need(sheet, metrics[metric].name, json_object), labels,
			       zero);
}

void vrms_sheet_add(json_t *sample, double number)
{
	json_real_set(sample, json_real_value(sample) + number);
}

char *vrms_sheet_print(const json_t *sheet, const char *cluster)
{
	char *text = NULL;
	size_t bytes;
	FILE *out = VRMS_ALLOCATED(open_memstream(&text, &bytes));

	for (size_t i = 0; i < VRMS_COUNT_OF(metrics); i++) {
		const char *name = metrics[i].name;
		json_t *samples = json_object_get(sheet, name);

		if (json_object_size(samples) > 0) {
			fprintf(out, "# HELP %s %s.\n# TYPE %s %s\n", name, metrics[i].help, name,
				strcmp(strrchr(name, '_'), "_total") == 0 ? "counter" : "gauge");
		}
		VRMS_EACH_MEMBER (labels, number, samples) {
			fprintf(out, "%s{cluster", name);
			put_value(out, cluster);
			fprintf(out, "%s} %.15g\n", labels, json_number_value(number));
		}
	}
	return VRMS_ALLOCATED(fclose(out) == 0 ? text : NULL);
}
