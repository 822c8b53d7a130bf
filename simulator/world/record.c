/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/world/record.h"

#include <math.h>
#include <string.h>

#include "common/array.h"

static const struct {
	const char *word, *text;
} rules[] = {
#define ROW(name, word, text) {word, text},
    VRMS_SIM_RULES(ROW)
#undef ROW
};

static const char *const steps[] = {
#define ROW(name, text) text,
    VRMS_SIM_STEPS(ROW)
#undef ROW
};

static const struct {
	const char *key, *text;
} causes[] = {
#define ROW(name, key, text) {key, text},
    VRMS_SIM_CAUSES(ROW)
#undef ROW
};

const char *vrms_sim_cause_key(enum vrms_sim_cause cause)
{
	return causes[cause].key;
}

const char *vrms_sim_cause_text(enum vrms_sim_cause cause)
{
	return causes[cause].text;
}

const char *vrms_sim_rule_word(enum vrms_sim_rule rule)
{
	return rules[rule].word;
}

const char *vrms_sim_rule_text(enum vrms_sim_rule rule)
{
	return rules[rule].text;
}

const char *vrms_sim_step_text(enum vrms_sim_step_kind kind)
{
	return steps[kind];
}

void vrms_sim_record_done(struct vrms_sim_record *record)
{
	free(record->failure);
	free(record->membership);
	free(record->step);
	free(record->downtime);
	free(record->outages.span);
	free(record->stays.span);
	free(record->rests.span);
	free(record->troubles.span);
	free(record->recover_ms.value);
	free(record->mistake_ms.value);
	memset(record, 0, sizeof(*record));
}

void vrms_sim_series_add(struct vrms_sim_series *series, double value)
{
	*VRMS_APPEND(series->value, series->count) = value;
}

struct vrms_sim_failure vrms_sim_failure_at(int64_t at_us, int node, int vm, int fault)
{
	return (struct vrms_sim_failure){
	    .at_us = at_us,
	    .detected_us = -1,
	    .asked_us = -1,
	    .fenced_us = -1,
	    .running_us = -1,
	    .node = node,
	    .vm = vm,
	    .fault = (int16_t)fault,
	    .max_over_mean = -1,
	};
}

int vrms_sim_record_failure(struct vrms_sim_record *record, const struct vrms_sim_failure *failure)
{
	*VRMS_APPEND(record->failure, record->failure_count) = *failure;
	return (int)record->failure_count - 1;
}

void vrms_sim_record_step(struct vrms_sim_record *record, const struct vrms_sim_step *step)
{
	if (record->step_count >= record->step_limit) {
		record->steps_left_out++;
		return;
	}
	*VRMS_APPEND(record->step, record->step_count) = *step;
}

uint32_t vrms_sim_record_span(struct vrms_sim_record *record, struct vrms_sim_spans *spans,
			      const struct vrms_sim_span *span)
{
	if (spans->count >= record->span_limit) {
		if (spans->left_out++ == 0) {
			spans->until_us = span->from_us;
		}
		return 0;
	}
	*VRMS_APPEND(spans->span, spans->count) = *span;
	return (uint32_t)spans->count;
}

void vrms_sim_record_token(struct vrms_sim_record *record, int64_t at_us, int64_t token_us)
{
	record->token_sum += (double)record->token_us * (double)(at_us - record->token_since_us);
	record->token_changes += record->token_us > 0 && record->token_us != token_us ? 1 : 0;
	record->token_since_us = at_us;
	record->token_us = token_us;
	if (record->token_us_min == 0 || token_us < record->token_us_min) {
		record->token_us_min = token_us;
	}
	if (token_us > record->token_us_max) {
		record->token_us_max = token_us;
	}
}

static int compare_doubles(const void *left, const void *right)
{
	const double *a = left, *b = right;

	return (*a > *b) - (*a < *b);
}

double vrms_sim_series_quantile(struct vrms_sim_series *series, double share)
{
	if (series->count == 0) {
		return 0;
	}
	qsort(series->value, series->count, sizeof(double), compare_doubles);

	size_t rank = (size_t)ceil(share * (double)series->count);

	return series->value[rank > 0 ? rank - 1 : 0];
}
