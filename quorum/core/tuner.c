/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/tuner.h"

#include <assert.h>
#include <math.h>

#include "quorum/core/loads.h"

enum {
	BLOCK_MS = 1000,
	BLOCK_COUNT = VRMS_TUNER_WINDOW_S * 1000 / BLOCK_MS,
	FIT_EVERY_MS = 5000,
	EARN_FACTOR = 1000,
	DAY_MS = 86400000,
	PAUSE_DAYS = 28,
	BOOT_PAUSE_US_MIN = 1000000,
};

static const double loss_factor = 2.0;
static const double disturbance_factor = 0.8;
static const double recent_factor = 1.25; /* 1 / disturbance_factor */
static const double pause_factor = 1.1;
static const double year_ms = 365.25 * 86400e3;

#define NAME(name, word, use, text) word,
#define USE(name, word, use, text)  use,
static const char *const source_names[] = {VRMS_TUNER_SOURCES(NAME)};
static const enum vrms_tuner_use uses[] = {VRMS_TUNER_SOURCES(USE)};

struct source {
	struct vrms_tail *tail;
	struct vrms_history history;
	struct vrms_tail_fit fit;
	bool fitted;
	int64_t first_ms; /* -1: never measured */
	int64_t last_ms;
	uint32_t last_us;
};

struct day {
	int64_t number;
	uint32_t longest_us;
};

struct vrms_tuner {
	struct vrms_tuner_config config;
	struct source sources[VRMS_TUNER_SOURCE_COUNT];
	bool enabled;
	bool guarded;
	int64_t born_ms; /* -1: nothing has happened yet */
	int64_t fitted_ms;
	int64_t model_ms; /* what the model asks for; -1: no model */
	int64_t links_ms; /* shortest token that outlives a dead link */
	int64_t lines_ms; /* and that corosync.conf leaves room for */
	enum vrms_reason held;
	struct day days[PAUSE_DAYS];
	int64_t pause_ms, pause_day; /* the longest of them, as seen from that day */
	int64_t solved_ms;           /* the last solution before it was rounded */
	int64_t predicted_ms; /* the token that the predictions are for; 0: they are out of date */
	struct vrms_loads loads;
	int64_t load_until_ms;
	int64_t knock_until_ms;
	int64_t penalty_until_ms, penalty_token_ms;
	int64_t false_loss_until_ms;
	int64_t shorter_since_ms; /* -1: nothing smaller would do */
	int64_t shorter_max_ms;   /* the largest wish since then */
	int64_t started_ms, counted_ms;
	struct vrms_tuner_need need;
	struct vrms_tuner_observed observed;
};

const char *vrms_tuner_source_name(enum vrms_tuner_source source)
{
	return (unsigned)source < VRMS_TUNER_SOURCE_COUNT ? source_names[source] : "unknown";
}

struct vrms_tuner *vrms_tuner_new(const struct vrms_tuner_config *config)
{
	struct vrms_tuner *tuner VRMS_CLEANUP(vrms_tuner_freep) = calloc(1, sizeof(*tuner));

	assert(config->floor_ms > 0 && config->source_bits != 0);
	if (tuner == NULL) {
		return NULL;
	}
	tuner->config = *config;
	tuner->enabled = true;
	tuner->model_ms = -1;
	tuner->shorter_since_ms = -1;
	tuner->started_ms = -1;
	tuner->born_ms = -1;
	tuner->need.token_ms = config->configured_ms;
	tuner->need.reason = VRMS_REASON_TUNER_WARMING_UP;
	for (unsigned i = 0; i < VRMS_TUNER_SOURCE_COUNT; i++) {
		struct source *source = &tuner->sources[i];

		source->first_ms = -1;
		vrms_history_init(&source->history);
		source->tail = vrms_tail_new(BLOCK_MS, BLOCK_COUNT);
		if (source->tail == NULL) {
			return NULL;
		}
	}
	return VRMS_TAKE(tuner);
}

void vrms_tuner_configure(struct vrms_tuner *tuner, const struct vrms_tuner_config *config)
{
	tuner->config = *config;
	tuner->fitted_ms = 0;
}

void vrms_tuner_free(struct vrms_tuner *tuner)
{
	if (tuner == NULL) {
		return;
	}
	for (unsigned i = 0; i < VRMS_TUNER_SOURCE_COUNT; i++) {
		vrms_tail_free(tuner->sources[i].tail);
	}
	free(tuner);
}

static bool source_is_used(const struct vrms_tuner *tuner, unsigned index)
{
	return (tuner->config.source_bits >> index & 1) != 0;
}

static double rotation_us(const struct vrms_tuner *tuner)
{
	return tuner->sources[VRMS_TUNER_LINK].last_us;
}

/* By how much a stall may have been longer than what was measured of it. */
static double unseen_us(const struct vrms_tuner *tuner, unsigned index)
{
	return index == VRMS_TUNER_SCHEDULING ? (double)tuner->config.sampling_us : 0;
}

/* Expected stalls per year longer than factor x token - R, all sources together. */
static double rate_per_year(const struct vrms_tuner *tuner, double factor, int64_t token_ms)
{
	double x_us = factor * (double)token_ms * 1000 - rotation_us(tuner);
	double rate = 0;

	for (unsigned i = 0; i < VRMS_TUNER_SOURCE_COUNT; i++) {
		const struct source *source = &tuner->sources[i];

		if (source->fitted) {
			double seen_us = x_us - unseen_us(tuner, i);

			rate += vrms_tail_rate_per_year(&source->fit, seen_us > 0 ? seen_us : 0);
		}
	}
	return rate;
}

static bool is_within_budget(const struct vrms_tuner *tuner, int64_t token_ms)
{
	return rate_per_year(tuner, loss_factor, token_ms) <= tuner->need.allowed_loss_per_year &&
	       rate_per_year(tuner, disturbance_factor, token_ms) <=
		   tuner->config.disturbances_per_year;
}

/* How long all that must be measured has been measured. */
static int64_t measured_ms(const struct vrms_tuner *tuner, int64_t now_ms)
{
	int64_t least_ms = INT64_MAX;

	for (unsigned i = 0; i < VRMS_TUNER_SOURCE_COUNT; i++) {
		int64_t first_ms = tuner->sources[i].first_ms;
		int64_t ms = first_ms < 0 ? 0 : now_ms - first_ms;

		if (source_is_used(tuner, i) && ms < least_ms) {
			least_ms = ms;
		}
	}
	return least_ms;
}

static double allowed_loss(const struct vrms_tuner *tuner, int64_t now_ms)
{
	const struct vrms_tuner_config *config = &tuner->config;
	double earned = year_ms / ((double)EARN_FACTOR * (double)(measured_ms(tuner, now_ms) + 1));

	if (earned > config->loss_start_per_year) {
		earned = config->loss_start_per_year;
	}
	if (tuner->guarded && config->loss_guarded_per_year > earned) {
		earned = config->loss_guarded_per_year;
	}
	return earned > config->loss_per_year ? earned : config->loss_per_year;
}

/* A fit wavers by a few percent every time: not worth a change of the whole cluster's token. */
static int64_t round_up(int64_t token_ms)
{
	if (token_ms < 400) {
		return (token_ms + 19) / 20 * 20;
	}
	return token_ms < 1000 ? (token_ms + 49) / 50 * 50 : (token_ms + 99) / 100 * 100;
}

/* The shortest token within the budget: the rates fall as the token grows. */
static int64_t solve(struct vrms_tuner *tuner)
{
	int64_t low = tuner->config.floor_ms;
	int64_t high = tuner->config.configured_ms;
	int64_t last = tuner->solved_ms;

	/* Mostly the last solution still is the one. */
	if (last >= low && last <= high && (last == high || is_within_budget(tuner, last)) &&
	    (last == low || !is_within_budget(tuner, last - 1))) {
		low = high = last;
	}
	while (low < high) {
		int64_t middle = low + (high - low) / 2;

		if (is_within_budget(tuner, middle)) {
			high = middle;
		} else {
			low = middle + 1;
		}
	}
	tuner->solved_ms = low;
	if (low == tuner->config.floor_ms) {
		return low;
	}
	low = round_up(low);
	return low < tuner->config.configured_ms ? low : tuner->config.configured_ms;
}

static void fit(struct vrms_tuner *tuner, int64_t now_ms)
{
	bool all = true;

	for (unsigned i = 0; i < VRMS_TUNER_SOURCE_COUNT; i++) {
		struct source *source = &tuner->sources[i];

		source->fitted =
		    uses[i] == VRMS_TUNER_MODELLED && vrms_tail_fit(source->tail, &source->fit);
		all = all && (source->fitted || uses[i] != VRMS_TUNER_MODELLED ||
			      !source_is_used(tuner, i));
	}
	tuner->need.allowed_loss_per_year = allowed_loss(tuner, now_ms);
	tuner->model_ms = all ? solve(tuner) : -1;
	tuner->fitted_ms = now_ms;
	tuner->predicted_ms = 0;
}

/* Is every source measured, and for long enough? */
static enum vrms_reason find_gap(const struct vrms_tuner *tuner, int64_t now_ms)
{
	for (unsigned i = 0; i < VRMS_TUNER_SOURCE_COUNT; i++) {
		const struct source *source = &tuner->sources[i];

		if (!source_is_used(tuner, i)) {
			continue;
		}
		if (source->first_ms < 0 || now_ms - source->first_ms < tuner->config.warmup_ms) {
			return VRMS_REASON_TUNER_WARMING_UP;
		}
		if (now_ms - source->last_ms > tuner->config.stale_ms) {
			return VRMS_REASON_TUNER_STALE;
		}
	}
	return tuner->model_ms < 0 ? VRMS_REASON_TUNER_WARMING_UP : VRMS_REASON_NONE;
}

static int64_t recent_need_ms(const struct vrms_tuner *tuner, int64_t now_ms)
{
	double longest_us = 0;

	for (unsigned i = 0; i < VRMS_TUNER_SOURCE_COUNT; i++) {
		if (uses[i] == VRMS_TUNER_ROTATION) {
			continue;
		}
		double value_us = (double)vrms_tail_recent_max_us(tuner->sources[i].tail, now_ms,
								  VRMS_TUNER_RECENT_MS) +
				  unseen_us(tuner, i);

		longest_us = value_us > longest_us ? value_us : longest_us;
	}
	return (int64_t)ceil(recent_factor * (longest_us + rotation_us(tuner)) / 1000);
}

/* Days of the monotonic clock: what was remembered from before the boot has a time below 0. */
static int64_t day_of(int64_t ms)
{
	return (ms + (int64_t)DAY_MS * 2 * PAUSE_DAYS) / DAY_MS;
}

static void remember_pause(struct vrms_tuner *tuner, int64_t at_ms, uint32_t value_us)
{
	int64_t number = day_of(at_ms);
	struct day *day = &tuner->days[number % PAUSE_DAYS];

	if (number < 0 || number < day->number) {
		return;
	}
	if (day->number != number || value_us > day->longest_us) {
		*day = (struct day){.number = number, .longest_us = value_us};
		tuner->pause_day = 0;
	}
}

int64_t vrms_tuner_pause_ms(const struct vrms_tuner *tuner, int64_t now_ms)
{
	uint32_t longest_us = 0;

	for (unsigned i = 0; i < PAUSE_DAYS; i++) {
		const struct day *day = &tuner->days[i];

		if (day_of(now_ms) - day->number < PAUSE_DAYS && day->longest_us > longest_us) {
			longest_us = day->longest_us;
		}
	}
	return (longest_us + 999) / 1000;
}

static int64_t pause_need_ms(const struct vrms_tuner *tuner)
{
	int64_t seen_ms = tuner->pause_ms;
	int64_t pause_ms = seen_ms > tuner->config.pause_ms ? seen_ms : tuner->config.pause_ms;
	double whole_ms = (double)pause_ms + rotation_us(tuner) / 1000;

	return pause_ms == 0 ? 0 : round_up((int64_t)ceil(pause_factor * whole_ms / loss_factor));
}

/* A wish with its reason; the longer of two wins. */
struct wish {
	int64_t token_ms;
	enum vrms_reason reason;
};

static void want(struct wish *wish, int64_t token_ms, enum vrms_reason reason)
{
	if (token_ms > wish->token_ms) {
		wish->token_ms = token_ms;
		wish->reason = reason;
	}
}

static struct wish find_wish(const struct vrms_tuner *tuner, int64_t now_ms)
{
	int64_t configured_ms = tuner->config.configured_ms;
	struct wish wish = {tuner->config.floor_ms, VRMS_REASON_TUNER_FLOOR};
	enum vrms_reason gap = find_gap(tuner, now_ms);

	if (gap != VRMS_REASON_NONE) {
		return (struct wish){configured_ms, gap};
	}
	if (now_ms < tuner->false_loss_until_ms) {
		return (struct wish){configured_ms, VRMS_REASON_TUNER_FALSE_LOSS};
	}
	want(&wish, tuner->model_ms, VRMS_REASON_TUNER_BUDGET);
	want(&wish, recent_need_ms(tuner, now_ms), VRMS_REASON_TUNER_RECENT_STALL);
	want(&wish, pause_need_ms(tuner), VRMS_REASON_TUNER_PAUSE);
	want(&wish, tuner->links_ms, VRMS_REASON_TUNER_LINKS);
	want(&wish, tuner->lines_ms, VRMS_REASON_TUNER_LINES);
	if (now_ms < tuner->load_until_ms) {
		want(&wish, tuner->config.load_floor_ms, VRMS_REASON_TUNER_LOAD_ANNOUNCED);
	}
	if (now_ms < tuner->knock_until_ms) {
		want(&wish, tuner->config.load_floor_ms, VRMS_REASON_TUNER_KNOCK);
	}
	if (now_ms < tuner->penalty_until_ms) {
		want(&wish, tuner->penalty_token_ms, VRMS_REASON_TUNER_DISTURBED);
	}
	if (wish.token_ms >= configured_ms) {
		wish = (struct wish){configured_ms, VRMS_REASON_TUNER_CONFIGURED};
	}
	return wish;
}

/* The same, unless somebody wants the configured value whatever is measured. */
static struct wish choose(struct vrms_tuner *tuner, int64_t now_ms)
{
	if (tuner->pause_day != day_of(now_ms)) {
		tuner->pause_day = day_of(now_ms);
		tuner->pause_ms = vrms_tuner_pause_ms(tuner, now_ms);
	}
	struct wish wish = find_wish(tuner, now_ms);

	tuner->need.wish_ms = wish.token_ms;
	if (!tuner->enabled) {
		return (struct wish){tuner->config.configured_ms, VRMS_REASON_TUNER_OFF};
	}
	if (tuner->held != VRMS_REASON_NONE) {
		return (struct wish){tuner->config.configured_ms, tuner->held};
	}
	return wish;
}

/* Longer at once; shorter only after it would have been enough for a while. */
static void move(struct vrms_tuner *tuner, const struct wish *wish, int64_t now_ms)
{
	struct vrms_tuner_need *need = &tuner->need;
	if (need->token_ms > tuner->config.configured_ms) { /* the admin made it smaller */
		need->token_ms = tuner->config.configured_ms;
		need->changed = true;
	}
	int64_t line_ms = need->token_ms * (100 - tuner->config.hysteresis_pct) / 100;
	bool at_limit = wish->token_ms == tuner->config.floor_ms;

	if (wish->token_ms >= need->token_ms) {
		need->changed = need->changed || wish->token_ms != need->token_ms;
		need->token_ms = wish->token_ms;
		need->reason = wish->reason;
		tuner->shorter_since_ms = -1;
		return;
	}
	if (wish->token_ms > line_ms && !at_limit) {
		tuner->shorter_since_ms = -1;
		return;
	}
	if (tuner->shorter_since_ms < 0) {
		tuner->shorter_since_ms = now_ms;
		tuner->shorter_max_ms = 0;
	}
	if (wish->token_ms > tuner->shorter_max_ms) {
		tuner->shorter_max_ms = wish->token_ms;
	}
	if (now_ms - tuner->shorter_since_ms >= tuner->config.shorten_after_ms) {
		need->token_ms = tuner->shorter_max_ms;
		need->reason = wish->reason;
		need->changed = true;
		tuner->shorter_since_ms = -1;
	}
}

static void absorb_sample(struct vrms_tuner *tuner, const struct vrms_tuner_event *event)
{
	struct source *source = &tuner->sources[event->source];

	assert((unsigned)event->source < VRMS_TUNER_SOURCE_COUNT);
	if (event->now_ms - tuner->born_ms < tuner->config.settle_ms) {
		if (event->source == VRMS_TUNER_SCHEDULING &&
		    event->value_us >= BOOT_PAUSE_US_MIN) {
			remember_pause(tuner, event->now_ms, event->value_us);
		}
		return;
	}
	if (source->first_ms < 0 || event->now_ms - source->last_ms > tuner->config.stale_ms) {
		source->first_ms = event->now_ms; /* after a gap it must prove itself again */
	}
	source->last_ms = event->now_ms;
	if (uses[event->source] == VRMS_TUNER_ROTATION && source->last_us != event->value_us) {
		tuner->predicted_ms = 0;
	}
	source->last_us = event->value_us;
	if (event->source == VRMS_TUNER_SCHEDULING) {
		remember_pause(tuner, event->now_ms, event->value_us);
	}
	vrms_tail_add(source->tail, event->now_ms, event->value_us);
	vrms_history_add(&source->history, event->now_ms, event->value_us);
}

static void absorb_disturbance(struct vrms_tuner *tuner, const struct vrms_tuner_event *event)
{
	tuner->observed.disturbances++;
	tuner->penalty_token_ms = 2 * event->value_ms;
	tuner->penalty_until_ms = event->now_ms + tuner->config.penalty_ms;
}

static void absorb(struct vrms_tuner *tuner, const struct vrms_tuner_event *event)
{
	switch (event->kind) {
	case VRMS_TUNER_SAMPLE:
		absorb_sample(tuner, event);
		break;
	case VRMS_TUNER_LOAD:
		tuner->load_until_ms =
		    vrms_loads_add(&tuner->loads, event->holder, event->now_ms, event->value_ms);
		break;
	case VRMS_TUNER_CONFIGURED:
		tuner->config.configured_ms = event->value_ms;
		tuner->fitted_ms = 0;
		break;
	case VRMS_TUNER_ENABLE:
		tuner->enabled = event->value_ms != 0;
		break;
	case VRMS_TUNER_GUARD:
		tuner->guarded = event->value_ms != 0;
		tuner->fitted_ms = 0;
		break;
	case VRMS_TUNER_LINKS:
		tuner->links_ms = event->value_ms;
		break;
	case VRMS_TUNER_LINES:
		tuner->lines_ms = event->value_ms;
		break;
	case VRMS_TUNER_HOLD:
		tuner->held = event->reason;
		break;
	case VRMS_TUNER_PAUSE:
		remember_pause(tuner, event->now_ms - event->value_ms, event->value_us);
		break;
	case VRMS_TUNER_KNOCK:
		tuner->knock_until_ms = event->now_ms + event->value_ms;
		break;
	case VRMS_TUNER_DISTURBED:
		absorb_disturbance(tuner, event);
		break;
	case VRMS_TUNER_FALSE_LOSS:
		tuner->observed.false_losses++;
		tuner->false_loss_until_ms = event->now_ms + VRMS_TUNER_FALSE_LOSS_MS;
		break;
	case VRMS_TUNER_TICK:
		break;
	}
}

/* Adds up what the model expects, so that it can be held against what happens. */
static void count(struct vrms_tuner *tuner, int64_t now_ms)
{
	double passed_ms = (double)(now_ms - tuner->counted_ms);

	if (tuner->started_ms < 0) {
		tuner->started_ms = now_ms;
		passed_ms = 0;
	}
	tuner->counted_ms = now_ms;
	tuner->observed.watched_ms = now_ms - tuner->started_ms;
	if (tuner->model_ms >= 0) {
		struct vrms_tuner_need *need = &tuner->need;

		if (tuner->predicted_ms != need->token_ms) {
			tuner->predicted_ms = need->token_ms;
			need->predicted_loss_per_year =
			    rate_per_year(tuner, loss_factor, need->token_ms);
			need->predicted_disturbances_per_year =
			    rate_per_year(tuner, disturbance_factor, need->token_ms);
		}
		tuner->observed.expected_losses +=
		    need->predicted_loss_per_year * passed_ms / year_ms;
		tuner->observed.expected_disturbances +=
		    need->predicted_disturbances_per_year * passed_ms / year_ms;
	} else {
		tuner->need.predicted_loss_per_year = -1;
		tuner->need.predicted_disturbances_per_year = -1;
	}
}

/* A sample alone changes the need only when it is long: the common one costs next to nothing. */
static bool needs_thought(const struct vrms_tuner *tuner, const struct vrms_tuner_event *event)
{
	double longest_us =
	    (double)event->value_us + unseen_us(tuner, event->source) + rotation_us(tuner);

	return event->kind != VRMS_TUNER_SAMPLE ||
	       longest_us * recent_factor > (double)tuner->need.token_ms * 1000;
}

void vrms_tuner_step(struct vrms_tuner *tuner, const struct vrms_tuner_event *event,
		     struct vrms_tuner_need *need)
{
	tuner->need.changed = false;
	if (tuner->born_ms < 0) {
		tuner->born_ms = event->now_ms;
	}
	absorb(tuner, event);
	if (needs_thought(tuner, event)) {
		if (event->now_ms - tuner->fitted_ms >= FIT_EVERY_MS || tuner->fitted_ms == 0) {
			fit(tuner, event->now_ms);
		}
		struct wish wish = choose(tuner, event->now_ms);

		move(tuner, &wish, event->now_ms);
		count(tuner, event->now_ms);
	}
	*need = tuner->need;
}

const struct vrms_tail_fit *vrms_tuner_fit(const struct vrms_tuner *tuner,
					   enum vrms_tuner_source source)
{
	assert((unsigned)source < VRMS_TUNER_SOURCE_COUNT);
	return tuner->sources[source].fitted ? &tuner->sources[source].fit : NULL;
}

const struct vrms_history *vrms_tuner_history(const struct vrms_tuner *tuner,
					      enum vrms_tuner_source source)
{
	assert((unsigned)source < VRMS_TUNER_SOURCE_COUNT);
	return &tuner->sources[source].history;
}

void vrms_tuner_observed(const struct vrms_tuner *tuner, struct vrms_tuner_observed *ret_observed)
{
	*ret_observed = tuner->observed;
}
