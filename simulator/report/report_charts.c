/* report_charts.c - draws three charts of the HTML page: the phases of a fail-over, the time until
 * a lost host is noticed, and the balance of the load.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <math.h>

#include "common/array.h"
#include "common/field.h"
#include "simulator/report/report_page.h"

enum { BINS = 40, HEIGHT = 120, PARTS = 5, HISTOGRAM_LEAST = 10 };

static bool is_whole(const struct vrms_sim_failure *failure)
{
	return failure->vm < 0 && failure->waiting == 0 && failure->detected_us >= failure->at_us &&
	       failure->asked_us >= failure->detected_us &&
	       failure->fenced_us >= failure->asked_us && failure->running_us >= failure->fenced_us;
}

/* Counts the complete fail-overs that took at most most_us, and sets *ret_longest to the longest of
 * them. */
static size_t count_up_to(const struct vrms_sim_record *record, int64_t most_us,
			  const struct vrms_sim_failure **ret_longest)
{
	int64_t longest_us = -1;
	size_t count = 0;

	VRMS_EACH_IN (failure, record->failure, record->failure_count) {
		int64_t took_us = failure->running_us - failure->at_us;

		if (!is_whole(failure) || took_us > most_us) {
			continue;
		}
		count++;
		if (took_us > longest_us) {
			longest_us = took_us;
			*ret_longest = failure;
		}
	}
	return count;
}

static int64_t time_to_service_us(const struct vrms_sim_page *page,
				  const struct vrms_sim_failure *failure)
{
	return failure->running_us - failure->at_us + page->scenario->settings.vm_boot_us;
}

int64_t vrms_sim_page_longest_us(const struct vrms_sim_page *page)
{
	const struct vrms_sim_failure *longest = NULL;

	count_up_to(&page->result->record, page->result->simulated_us, &longest);
	return longest == NULL ? -1 : time_to_service_us(page, longest);
}

static void put_split(const struct vrms_sim_page *page, const char *label,
		      const struct vrms_sim_failure *failure)
{
	static const char *const names[PARTS] = {"detection",
						 "Pacemaker, or waiting for quorum or storage",
						 "fencing", "VM start", "guests' boot"};
	/* The cluster's page and doc/failover.svg use the same colours. */
	static const int colours[PARTS] = {0, 4, 1, 2, 3};
	const int64_t parts_us[PARTS] = {failure->detected_us - failure->at_us,
					 failure->asked_us - failure->detected_us,
					 failure->fenced_us - failure->asked_us,
					 failure->running_us - failure->fenced_us,
					 page->scenario->settings.vm_boot_us};
	int64_t whole_us = time_to_service_us(page, failure);

	fprintf(page->out, "<p>%s: <b>%s</b>, ", label,
		vrms_units_span_precise((double)whole_us).text);
	vrms_sim_format_escape(page->out, page->scenario->node[failure->node].name);
	fprintf(page->out, " lost at %s</p><div role=\"img\" aria-label=\"split of an outage\">",
		vrms_units_span_precise((double)failure->at_us).text);
	vrms_sim_page_bar(page->out, parts_us, colours, PARTS, whole_us, 24);
	vrms_sim_page_axis(page->out, (double)whole_us, "time since the fault");
	fputs("</div>\n", page->out);
	vrms_sim_page_parts(page->out, parts_us, colours, names, PARTS);
}

/* Draws the median and the longest fail-over.  Both really occurred in the run; the medians of the
 * single phases would add up to a fail-over that never did. */
void vrms_sim_page_split(const struct vrms_sim_page *page)
{
	const struct vrms_sim_record *record = &page->result->record;
	const struct vrms_sim_failure *longest = NULL, *median = NULL;
	int64_t low_us = 0, high_us = page->result->simulated_us;
	size_t count = count_up_to(record, high_us, &longest);

	while (low_us < high_us) {
		int64_t middle_us = low_us + (high_us - low_us) / 2;

		if (2 * count_up_to(record, middle_us, &median) >= count) {
			high_us = middle_us;
		} else {
			low_us = middle_us + 1;
		}
	}
	count_up_to(record, low_us, &median);
	if (median == NULL) {
		fputs("<p class=\"dim\">No fail-over went from a fault through a fence "
		      "to all VMs running.</p>\n",
		      page->out);
		return;
	}
	put_split(page,
		  count > 2    ? "The median fail-over"
		  : count == 2 ? "The shorter fail-over"
			       : "The only fail-over with a fence",
		  median);
	if (longest != median) {
		put_split(page, count > 2 ? "The longest fail-over" : "The longer fail-over",
			  longest);
	}
}

/* Begins a plot whose vertical axis starts at `base` and covers at least `range`.  Returns the
 * range that it covers. */
static double open_plot(FILE *out, const char *label, double base, double range, double least_step)
{
	double step = fmax(least_step, vrms_sim_page_step(fmax(range, least_step)));
	int count = (int)fmax(1, ceil(range / step));

	fprintf(out, "<div class=\"plot\"><svg height=\"%d\" role=\"img\" aria-label=\"%s\">\n",
		HEIGHT, label);
	for (int i = 0; i <= count; i++) {
		int y = HEIGHT - i * HEIGHT / count;

		fprintf(out,
			"<line x2=\"100%%\" y1=\"%d\" y2=\"%d\"/>"
			"<text x=\"-8\" y=\"%d\" text-anchor=\"end\">%g</text>\n",
			y, y, y + 4, base + i * step);
	}
	return count * step;
}

static void close_plot(FILE *out, double whole_us, const char *title)
{
	fputs("</svg>\n", out);
	vrms_sim_page_axis(out, whole_us, title);
	fputs("</div></section>\n", out);
}

static double figure(const struct vrms_sim_page *page, const char *object, const char *key)
{
	return vrms_field_real(json_object_get(page->figures, object), key);
}

void vrms_sim_page_detection(const struct vrms_sim_page *page)
{
	const struct vrms_sim_record *record = &page->result->record;
	double longest_us = figure(page, "detect", "max_ms") * 1000;
	int bin[BINS] = {0}, most = 1;

	if (longest_us <= 0 || figure(page, "detect", "count") < HISTOGRAM_LEAST) {
		return;
	}
	double step_us = vrms_sim_page_step(longest_us);
	double whole_us = (floor(longest_us / step_us) + 1) * step_us;

	VRMS_EACH_IN (failure, record->failure, record->failure_count) {
		if (failure->vm < 0 && !vrms_sim_fault_is_illness(failure->fault) &&
		    failure->detected_us >= failure->at_us) {
			int index =
			    (int)fmin(BINS - 1, (double)(failure->detected_us - failure->at_us) /
						    whole_us * BINS);

			most = ++bin[index] > most ? bin[index] : most;
		}
	}
	fprintf(page->out,
		"<section><h2>How soon a lost host is noticed</h2><p class=\"dim\">Number of "
		"failures, in steps of %s.</p>\n",
		vrms_units_span_precise(whole_us / BINS).text);
	double top = open_plot(page->out, "detection latency", 0, most, 1);

	for (int i = 0; i < BINS; i++) {
		double height = fmax(2, bin[i] / top * HEIGHT);

		if (bin[i] > 0) {
			fprintf(page->out,
				"<rect x=\"%.1f%%\" y=\"%.1f\" width=\"%.1f%%\" height=\"%.1f\" "
				"fill=\"var(--blue)\"><title>%d</title></rect>\n",
				100.0 * i / BINS, HEIGHT - height, 92.0 / BINS, height, bin[i]);
		}
	}
	close_plot(page->out, whole_us, "fault to new membership");
}

void vrms_sim_page_levels(const struct vrms_sim_page *page)
{
	const struct vrms_sim_record *record = &page->result->record;
	double whole_us = (double)page->result->simulated_us;

	if (figure(page, "balance", "count") == 0) {
		return;
	}
	fprintf(
	    page->out,
	    "<section><h2>How even the load is</h2><p class=\"dim\">%s of the fullest host, "
	    "divided by the mean of all hosts, after each fail-over. An even load gives 1.</p>\n",
	    page->scenario->load_count > 0 ? "CPU demand" : "Memory");
	double range = open_plot(page->out, "load level over time", 1,
				 figure(page, "balance", "worst_max_over_mean") - 1, 0.1);

	VRMS_EACH_IN (failure, record->failure, record->failure_count) {
		if (failure->vm < 0 && failure->max_over_mean > 0) {
			fprintf(
			    page->out,
			    "<circle cx=\"%.2f%%\" cy=\"%.1f\" r=\"%s\" fill=\"var(--blue)\"/>\n",
			    (double)failure->at_us / whole_us * 100,
			    HEIGHT - (failure->max_over_mean - 1) / range * HEIGHT,
			    record->failure_count > 200 ? "1.5" : "3.5");
		}
	}
	close_plot(page->out, whole_us, "simulated time");
}
