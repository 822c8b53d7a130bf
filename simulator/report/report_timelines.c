/* report_timelines.c - draws when VMs and hosts were out of service, and for how long.
 *
 * Each row is divided into SLICES slices of time.  So the page for a run of years is no larger than
 * that for a run of minutes, and still shows every outage.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <math.h>

#include "common/array.h"
#include "simulator/report/report_page.h"

enum { VMS_SHOWN = 40, NODES_SHOWN = 64, SLICES = 1000, ROW = 18, BAR = 14, LOW_BAR = 5 };

/* A layer draws those spans that have one colour. */
struct layer {
	const struct vrms_sim_spans *spans;
	unsigned what_bits;
	const char *colour, *text;
};

enum { LAYERS = 3 };

struct timeline {
	const char *things;
	bool of_hosts;
	int row[NODES_SHOWN], row_count, count;
	struct layer layer[LAYERS]; /* the last lies on top */
};

static double position(const struct vrms_sim_page *page, int64_t at_us)
{
	return (double)at_us / (double)page->result->simulated_us * SLICES;
}

static int height_of(double share)
{
	return share >= 0.5 ? BAR : share > 0 ? LOW_BAR : 0;
}

static void put_layer(const struct vrms_sim_page *page, const struct layer *layer, int subject,
		      int bottom)
{
	double share[SLICES + 1] = {0};

	VRMS_EACH_IN (span, layer->spans->span, layer->spans->count) {
		if (span->subject != subject || (layer->what_bits >> span->what & 1) == 0) {
			continue;
		}
		double from = position(page, span->from_us), to = position(page, span->to_us);

		for (int slice = (int)from; slice < to && slice < SLICES; slice++) {
			share[slice] += fmin(to, slice + 1) - fmax(from, slice);
		}
	}
	/* The partly filled slices at the ends of a long span are drawn at full height, so that
	 * they do not look like short outages. */
	for (int slice = 0, from = 0, height = 0; slice <= SLICES; slice++) {
		int now = height_of(share[slice]);

		if (now == LOW_BAR &&
		    (share[slice + 1] >= 1 || (slice > 0 && share[slice - 1] >= 1))) {
			now = BAR;
		}
		if (now != height && height > 0) {
			fprintf(page->out,
				"<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" "
				"fill=\"var(--%s)\"/>\n",
				from, bottom - height, slice - from, height, layer->colour);
		}
		from = now != height ? slice : from;
		height = now;
	}
}

/* Prints what the drawing leaves out.  Returns the time up to which it is complete. */
static int64_t put_limits(const struct vrms_sim_page *page, const struct timeline *timeline)
{
	int64_t until_us = page->result->simulated_us;

	fprintf(page->out,
		"<p class=\"dim\">Pale green means in service. A low mark lasted less than half "
		"of the drawing's step of %s.",
		vrms_units_span_precise((double)until_us / SLICES).text);
	if (timeline->row_count < timeline->count) {
		fprintf(
		    page->out,
		    " These are the %d of %d %s that were out longest; the others are left out.",
		    timeline->row_count, timeline->count, timeline->things);
	}
	fputs("</p>\n", page->out);
	for (int i = 0; i < LAYERS; i++) {
		const struct vrms_sim_spans *spans = timeline->layer[i].spans;

		until_us =
		    spans->left_out > 0 && spans->until_us < until_us ? spans->until_us : until_us;
	}
	if (until_us < page->result->simulated_us) {
		fprintf(page->out,
			"<p class=\"news\">Outages that begin after %s are left out of this "
			"drawing, not out of the figures. A larger --rows draws them.</p>\n",
			vrms_units_span_precise((double)until_us).text);
	}
	return until_us;
}

static void put_timeline(const struct vrms_sim_page *page, const struct timeline *timeline)
{
	int64_t until_us = put_limits(page, timeline);
	int height = timeline->row_count * ROW;
	FILE *out = page->out;

	fputs("<div class=\"chart\"><div class=\"names\">\n", out);
	for (int i = 0; i < timeline->row_count; i++) {
		int row = timeline->row[i];
		const char *name = timeline->of_hosts ? page->scenario->node[row].name
						      : page->scenario->vm[row].name;

		fputs("<div title=\"", out);
		vrms_sim_format_escape(out, name);
		fputs("\">", out);
		vrms_sim_format_escape(out, name);
		fputs("</div>\n", out);
	}
	fprintf(out,
		"</div><svg height=\"%d\" viewBox=\"0 0 %d %d\" preserveAspectRatio=\"none\" "
		"role=\"img\" aria-label=\"timeline of the %s\">\n",
		height, SLICES, height, timeline->things);
	for (int i = 0; i < timeline->row_count; i++) {
		fprintf(out,
			"<rect x=\"0\" y=\"%d\" width=\"%.0f\" height=\"%d\" fill=\"var(--good)\" "
			"opacity=\".22\"/>\n",
			i * ROW + 2, position(page, until_us), BAR);
	}
	for (int k = 0; k < LAYERS; k++) {
		/* The stroke keeps one slice visible on a narrow screen. */
		fprintf(out, "<g stroke=\"var(--%s)\" stroke-width=\".7\">\n",
			timeline->layer[k].colour);
		for (int i = 0; i < timeline->row_count; i++) {
			put_layer(page, &timeline->layer[k], timeline->row[i], i * ROW + 2 + BAR);
		}
		fputs("</g>\n", out);
	}
	fputs("</svg>\n", out);
	vrms_sim_page_axis(out, (double)page->result->simulated_us, "simulated time");
	fputs("</div><ul class=\"legend\">\n", out);
	for (int k = LAYERS - 1; k >= 0; k--) {
		vrms_sim_page_key(out, timeline->layer[k].colour, timeline->layer[k].text);
	}
	fputs("</ul>\n", out);
}

/* Chooses the hosts that were out of service longest, and keeps the order of the scenario. */
static void choose_hosts(const struct vrms_sim_spans *troubles, struct timeline *timeline)
{
	int64_t out_us[VRMS_SIM_NODES_MAX] = {0};

	VRMS_EACH_IN (span, troubles->span, troubles->count) {
		out_us[span->subject] +=
		    span->what == VRMS_SIM_ABSENT ? 0 : span->to_us - span->from_us;
	}
	for (int node = 0; node < timeline->count; node++) {
		int worse = 0;

		for (int other = 0; other < timeline->count && worse < NODES_SHOWN; other++) {
			worse += out_us[other] > out_us[node] ||
				 (other < node && out_us[other] == out_us[node]);
		}
		if (worse < NODES_SHOWN) {
			timeline->row[timeline->row_count++] = node;
		}
	}
}

void vrms_sim_page_hosts(const struct vrms_sim_page *page)
{
	const struct vrms_sim_spans *troubles = &page->result->record.troubles;
	struct timeline timeline = {
	    .things = "hosts",
	    .of_hosts = true,
	    .count = page->result->node_count,
	    .layer = {{troubles, 1U << VRMS_SIM_ABSENT, "line", "not in the cluster yet"},
		      {troubles, 1U << VRMS_SIM_IDLE, "warn",
		       "takes no guests: no quorum, joining, standby"},
		      {troubles, 1U << VRMS_SIM_DOWN, "bad", "off, frozen or without storage"}},
	};

	choose_hosts(troubles, &timeline);
	fputs("<section><h2>Hosts</h2>\n", page->out);
	put_timeline(page, &timeline);
	fputs("</section>\n", page->out);
}

static void put_account(const struct vrms_sim_page *page, int vm, int64_t most_us)
{
	const struct vrms_sim_downtime *account = &page->result->record.downtime[vm];

	fputs("<tr><td>", page->out);
	vrms_sim_format_escape(page->out, page->scenario->vm[vm].name);
	fprintf(page->out,
		"</td><td><b>%s</b> in %" PRId64 " outage%s%s <span class=\"dim\">(%s)</span>",
		vrms_units_span_precise((double)account->lost_us).text, account->outages,
		account->outages == 1 ? "" : "s",
		account->is_down ? ", <b class=\"bad\">still down</b>" : "",
		vrms_sim_format_causes(account).text);
	vrms_sim_page_bar(page->out, account->cause_us, NULL, VRMS_SIM_CAUSE_COUNT, most_us, 7);
	fputs("</td></tr>\n", page->out);
}

static void put_downtimes(const struct vrms_sim_page *page, const struct timeline *timeline)
{
	const struct vrms_sim_downtime *account = page->result->record.downtime;
	struct vrms_sim_downtime sum = vrms_sim_downtime_sum(page->result);
	const char *names[VRMS_SIM_CAUSE_COUNT];

	for (int i = 0; i < VRMS_SIM_CAUSE_COUNT; i++) {
		names[i] = vrms_sim_cause_text((enum vrms_sim_cause)i);
	}
	fputs("<section><h2>Downtime and its causes</h2><p class=\"dim\">The legend has the sums "
	      "of all "
	      "VMs. Downtime includes the time that a guest needs to boot.</p>\n",
	      page->out);
	vrms_sim_page_parts(page->out, sum.cause_us, NULL, names, VRMS_SIM_CAUSE_COUNT);
	fputs("<table class=\"keyed\" aria-label=\"downtime of each VM\">\n", page->out);
	for (int i = 0; i < timeline->row_count && account[timeline->row[i]].lost_us > 0; i++) {
		put_account(page, timeline->row[i], account[timeline->row[0]].lost_us);
	}
	fputs("</table></section>\n", page->out);
}

void vrms_sim_page_vms(const struct vrms_sim_page *page)
{
	const struct vrms_sim_record *record = &page->result->record;
	const unsigned planned = 1U << VRMS_SIM_CAUSE_PLANNED;
	struct timeline timeline = {
	    .things = "VMs",
	    .count = page->result->vm_count,
	    .layer = {{&record->rests, 1, "line", "not meant to run"},
		      {&record->outages, planned, "blue", "being started or moved"},
		      {&record->outages, ~planned, "bad", "out of service"}},
	};

	if (timeline.count == 0) {
		return;
	}
	timeline.row_count = vrms_sim_downtime_worst(page->result, timeline.row, VMS_SHOWN);
	fputs("<section><h2>VMs</h2>\n", page->out);
	put_timeline(page, &timeline);
	fputs("</section>\n", page->out);
	if (record->lost_us > 0) {
		put_downtimes(page, &timeline);
	}
}
