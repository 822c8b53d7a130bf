/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/stall_model.h"

#include <assert.h>
#include <math.h>
#include <string.h>

static const double shape_prior = 0.15;
static const double shape_prior_peaks = 30;
static const double shape_max = 0.5; /* beyond, the moments do not exist */
static const double year_ms = 365.25 * 86400e3;

/* Twice what a fit needs: peaks that grow too old are seldom missed. */
enum { PEAKS_KEPT = 2 * VRMS_TAIL_PEAKS };

/* The `count` largest block maxima, in rising order. */
struct peaks {
	int64_t count;
	uint32_t values[PEAKS_KEPT];
};

/* The largest maximum from block `oldest` on, and the last block that has it. */
struct recent {
	int64_t oldest, block;
	uint32_t value;
};

struct vrms_tail {
	int64_t block_ms;
	int64_t block_count;
	int64_t first_block; /* -1: nothing measured yet */
	int64_t last_block;
	int64_t last_slot;
	struct peaks peaks;
	struct recent recent;
	struct vrms_tail_fit fit; /* of these peaks; block_count 0: there is none */
	uint32_t maxima[];        /* ring: the last block is at last_slot */
};

struct vrms_tail *vrms_tail_new(int64_t block_ms, int64_t block_count)
{
	assert(block_ms > 0 && block_count >= VRMS_TAIL_BLOCKS_MIN);
	struct vrms_tail *tail =
	    calloc(1, sizeof(*tail) + (size_t)block_count * sizeof(tail->maxima[0]));

	if (tail != NULL) {
		tail->block_ms = block_ms;
		tail->block_count = block_count;
		tail->first_block = -1;
		tail->recent.block = -1;
	}
	return tail;
}

void vrms_tail_free(struct vrms_tail *tail)
{
	free(tail);
}

static void drop_peak(struct peaks *peaks, uint32_t value)
{
	int64_t at = 0;

	while (peaks->values[at] < value) {
		at++;
	}
	peaks->count--;
	memmove(&peaks->values[at], &peaks->values[at + 1],
		(size_t)(peaks->count - at) * sizeof(value));
}

static void keep_peak(struct peaks *peaks, uint32_t value)
{
	int64_t at = 0;

	if (peaks->count == PEAKS_KEPT) {
		if (value <= peaks->values[0]) {
			return;
		}
		drop_peak(peaks, peaks->values[0]);
	}
	while (at < peaks->count && peaks->values[at] < value) {
		at++;
	}
	memmove(&peaks->values[at + 1], &peaks->values[at],
		(size_t)(peaks->count - at) * sizeof(value));
	peaks->values[at] = value;
	peaks->count++;
}

static bool is_peak(const struct peaks *peaks, uint32_t value)
{
	return peaks->count > 0 && value >= peaks->values[0];
}

/* Changes the last block's maximum; the peaks stay the largest, but may become fewer. */
static inline void set_last(struct vrms_tail *tail, uint32_t value)
{
	uint32_t old = tail->maxima[tail->last_slot];

	tail->maxima[tail->last_slot] = value;
	if (is_peak(&tail->peaks, old)) {
		drop_peak(&tail->peaks, old);
		tail->fit.block_count = 0;
	}
	if (is_peak(&tail->peaks, value)) {
		keep_peak(&tail->peaks, value);
		tail->fit.block_count = 0;
	}
}

static void roll(struct vrms_tail *tail, int64_t now_ms)
{
	if (tail->first_block < 0) {
		tail->first_block = now_ms / tail->block_ms;
		tail->last_block = tail->first_block;
	}
	if (now_ms >= (tail->last_block + tail->block_count) * tail->block_ms) {
		memset(tail->maxima, 0, (size_t)tail->block_count * sizeof(tail->maxima[0]));
		tail->last_block = now_ms / tail->block_ms;
		tail->peaks.count = 0;
		tail->fit.block_count = 0;
	}
	while (now_ms >= (tail->last_block + 1) * tail->block_ms) {
		tail->last_block++;
		tail->last_slot = tail->last_slot + 1 < tail->block_count ? tail->last_slot + 1 : 0;
		set_last(tail, 0);
		/* Last touched hours ago, the next blocks are in no cache. */
		__builtin_prefetch(
		    &tail->maxima[tail->last_slot + 16 < tail->block_count ? tail->last_slot + 16
									   : 0]);
	}
}

void vrms_tail_add(struct vrms_tail *tail, int64_t now_ms, uint32_t value_us)
{
	roll(tail, now_ms);
	if (value_us > tail->maxima[tail->last_slot]) {
		set_last(tail, value_us);
	}
	if (value_us >= tail->recent.value && tail->last_block >= tail->recent.oldest) {
		tail->recent.value = value_us;
		tail->recent.block = tail->last_block;
	}
}

int64_t vrms_tail_block_count(const struct vrms_tail *tail)
{
	if (tail->first_block < 0) {
		return 0;
	}
	int64_t count = tail->last_block - tail->first_block + 1;

	return count < tail->block_count ? count : tail->block_count;
}

static struct recent find_recent(const struct vrms_tail *tail, int64_t oldest)
{
	struct recent recent = {.oldest = oldest, .block = tail->last_block};
	int64_t count = vrms_tail_block_count(tail), slot = tail->last_slot;

	for (int64_t i = 0; i < count && tail->last_block - i >= oldest; i++) {
		if (tail->maxima[slot] > recent.value) {
			recent.value = tail->maxima[slot];
			recent.block = tail->last_block - i;
		}
		slot = (slot > 0 ? slot : tail->block_count) - 1;
	}
	return recent;
}

uint32_t vrms_tail_recent_max_us(struct vrms_tail *tail, int64_t now_ms, int64_t window_ms)
{
	const struct recent *recent = &tail->recent;
	int64_t from_ms = now_ms > window_ms ? now_ms - window_ms : 0;

	if (tail->first_block < 0) {
		return 0;
	}
	if (from_ms < recent->oldest * tail->block_ms ||
	    from_ms >= (recent->block + 1) * tail->block_ms ||
	    tail->last_block - recent->block >= tail->block_count) {
		tail->recent = find_recent(tail, from_ms / tail->block_ms);
	}
	return recent->value;
}

/* The peaks that a fit rests on; the first becomes the threshold. */
static void find_peaks(struct vrms_tail *tail, int64_t block_count, struct peaks *peaks)
{
	int64_t wanted = block_count / 10;

	peaks->count = 1 + (wanted < VRMS_TAIL_PEAKS ? wanted : VRMS_TAIL_PEAKS);
	if (tail->peaks.count < peaks->count) {
		tail->peaks.count = 0;
		for (int64_t slot = 0; slot < tail->block_count; slot++) {
			keep_peak(&tail->peaks, tail->maxima[slot]);
		}
	}
	memcpy(peaks->values, &tail->peaks.values[tail->peaks.count - peaks->count],
	       (size_t)peaks->count * sizeof(peaks->values[0]));
}

/* Hosking and Wallis (1987), section 2, with plotting position (i - 0.35) / n. */
static void fit_moments(const struct peaks *peaks, double *ret_scale, double *ret_shape)
{
	double count = (double)(peaks->count - 1);
	double mean = 0, weighted = 0;

	for (int64_t i = 1; i < peaks->count; i++) {
		double excess = (double)peaks->values[i] - (double)peaks->values[0];

		mean += excess / count;
		weighted += excess * (1 - ((double)i - 0.35) / count) / count;
	}
	double spread = mean - 2 * weighted;

	if (spread <= 0 || mean <= 0) {
		*ret_scale = mean;
		*ret_shape = 0;
		return;
	}
	*ret_shape = 2 - mean / spread;
	*ret_scale = 2 * mean * weighted / spread;
}

static double cautious_shape(double shape, double count)
{
	double weight = count + shape_prior_peaks;
	double shrunk = (count * shape + shape_prior_peaks * shape_prior) / weight;
	/* Standard error of the maximum-likelihood estimate: (1 + xi) / sqrt(n). */
	double raised = shrunk + (1 + shrunk) / sqrt(weight);

	return raised < 0 ? 0 : raised > shape_max ? shape_max : raised;
}

bool vrms_tail_fit(struct vrms_tail *tail, struct vrms_tail_fit *ret_fit)
{
	int64_t block_count = vrms_tail_block_count(tail);
	struct peaks peaks;
	double shape;

	if (block_count < VRMS_TAIL_BLOCKS_MIN) {
		return false;
	}
	if (tail->fit.block_count == block_count) {
		*ret_fit = tail->fit;
		return true;
	}
	find_peaks(tail, block_count, &peaks);
	fit_moments(&peaks, &ret_fit->scale_us, &shape);
	ret_fit->threshold_us = peaks.values[0];
	/* The mean excess is scale / (1 - shape): with the shape changed, the scale follows, so
	 * that the fit keeps the mean that was measured. */
	double mean = shape < 1 ? ret_fit->scale_us / (1 - shape) : ret_fit->scale_us;

	ret_fit->shape = cautious_shape(shape, (double)(peaks.count - 1));
	ret_fit->scale_us = mean * (1 - ret_fit->shape);
	double scale_min = 1 + ret_fit->threshold_us / 20;

	if (ret_fit->scale_us < scale_min) {
		ret_fit->scale_us = scale_min;
	}
	ret_fit->block_count = block_count;
	ret_fit->exceed_share = (double)(peaks.count - 1) / (double)block_count;
	ret_fit->blocks_per_year = year_ms / (double)tail->block_ms;
	tail->fit = *ret_fit;
	return true;
}

double vrms_tail_rate_per_year(const struct vrms_tail_fit *fit, double x_us)
{
	double per_year = fit->blocks_per_year * fit->exceed_share;
	double excess = (x_us - fit->threshold_us) / fit->scale_us;

	if (excess <= 0) {
		return per_year; /* at least this often; below u the model says nothing more */
	}
	if (fit->shape < 1e-6) {
		return per_year * exp(-excess);
	}
	return per_year * pow(1 + fit->shape * excess, -1 / fit->shape);
}
