/* sweep_svg.c - draws the result of a sweep: the time to notice a dead node against the rates of
 * live nodes lost and of needless fences.
 *
 * The two panels have logarithmic axes that span the simulated points.  A rate of zero has no place
 * on such an axis, so it is drawn in a band below.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <math.h>
#include <string.h>

#include "simulator/report/sweep.h"
#include "simulator/report/format.h"

/* The picture is narrow, so that its text can be read on a phone. */
enum { WIDTH = 460, LEFT = 72, RIGHT = 436, PLOT = 200, BAND = 46, PANEL = 330, LINE = 16 };
enum { LABELS_MAX = 256, LINE_BYTES = 62, LETTER = 7 };

static const char *const colours[] = {"#0a5796", "#c2410c", "#15803d", "#7d3c98", "#8a6d00"};
static const char *const shapes[] = {"<circle r=\"4\"", "<path d=\"M-6-6H6V6H-6z\"",
				     "<path d=\"M0-9L9 0 0 9-9 0z\"", "<path d=\"M0-8L8 6H-8z\""};
static const char *const dashes[VRMS_SIM_DETECTOR_COUNT] = {"none", "7 4", "2 3", "9 3 2 3"};

struct decades {
	int low, high;
};

struct label {
	double x, y, point_y;
	char text[48];
};

struct picture {
	FILE *out;
	const struct vrms_sim_inputs *inputs;
	const struct vrms_sim_cell *cells;
	int count;
	struct decades seconds, rates;
	struct label label[LABELS_MAX]; /* of the current panel */
	int label_count;
	int y; /* of the next line of the caption */
};

static void widen(struct decades *decades, double value)
{
	if (value > 0) {
		decades->low = (int)fmin(decades->low, floor(log10(value)));
		decades->high = (int)fmax(decades->high, floor(log10(value)) + 1);
	}
}

static double x_of(const struct picture *picture, double ms)
{
	struct decades axis = picture->seconds;

	return LEFT + (log10(ms / 1000) - axis.low) / (axis.high - axis.low) * (RIGHT - LEFT);
}

static double y_of(const struct picture *picture, double rate)
{
	struct decades axis = picture->rates;

	return rate > 0 ? PLOT - (log10(rate) - axis.low) / (axis.high - axis.low) * PLOT
			: PLOT + BAND - 10;
}

static void put_text(FILE *out, double x, double y, const char *anchor, const char *text)
{
	fprintf(out, "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\">", x, y, anchor);
	vrms_sim_format_escape(out, text);
	fputs("</text>\n", out);
}

static void put_line(FILE *out, double x, double y, double to_x, double to_y)
{
	fprintf(out, "<path d=\"M%.1f %.1fL%.1f %.1f\" stroke=\"#d0d0d0\"/>\n", x, y, to_x, to_y);
}

static void put_axes(const struct picture *picture)
{
	FILE *out = picture->out;
	char text[32];

	fprintf(out, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"#f0f0f0\"/>\n",
		LEFT, PLOT + 10, RIGHT - LEFT, BAND - 10);
	put_text(out, LEFT - 6, y_of(picture, 0) + 4, "end", "none seen");
	for (int i = picture->rates.low; i <= picture->rates.high; i++) {
		double y = y_of(picture, pow(10, i));

		snprintf(text, sizeof(text), "%g", pow(10, i));
		put_line(out, LEFT, y, RIGHT, y);
		put_text(out, LEFT - 6, y + 4, "end", text);
	}
	for (int i = 2 * picture->seconds.low; i <= 2 * picture->seconds.high; i++) {
		double seconds = pow(10, floor(i / 2.0)) * (i % 2 == 0 ? 1 : 3);
		double x = x_of(picture, seconds * 1000);

		snprintf(text, sizeof(text), "%g s", seconds);
		put_line(out, x, 0, x, PLOT);
		put_text(out, x, PLOT + BAND + LINE, "middle", text);
	}
	put_text(out, (LEFT + RIGHT) / 2.0, PLOT + BAND + 2 * LINE, "middle",
		 "median time to notice a dead host (logarithmic)");
}

static void put_rivals(const struct picture *picture)
{
	for (size_t i = 0; i < VRMS_SIM_DETECTOR_COUNT; i++) {
		fprintf(picture->out,
			"<polyline clip-path=\"url(#plot)\" fill=\"none\" stroke=\"#777\" "
			"stroke-dasharray=\"%s\" points=\"",
			dashes[i]);
		for (int point = 0; point < VRMS_SIM_RIVAL_POINTS; point++) {
			struct vrms_sim_detection rival =
			    vrms_sim_sweep_rival(picture->cells, i, point);

			if (rival.mistakes_per_node_year > 0 && rival.detect_ms > 0) {
				fprintf(picture->out, "%.1f,%.1f ", x_of(picture, rival.detect_ms),
					y_of(picture, rival.mistakes_per_node_year));
			}
		}
		fputs("\"/>\n", picture->out);
	}
}

/* Returns the cell's label without its token setting; cells with the same result form one series.
 * ret_token: receives the token as the label has it, or else the mean token of the run. */
static struct vrms_sim_text series_of(const struct vrms_sim_cell *cell, char ret_token[48])
{
	struct vrms_sim_text others = {""};
	size_t used = 0;

	snprintf(ret_token, 48, "%.32s", vrms_units_span_precise(cell->token_ms * 1000).text);
	for (const char *at = cell->label; *at != '\0';) {
		size_t length = strcspn(at, " "), whole = length + (at[length] == ' ');

		if (strncmp(at, "token=", 6) == 0) {
			snprintf(ret_token, 48, "%.*s", (int)length - 6, at + 6);
		} else {
			memcpy(others.text + used, at, whole);
			used += whole;
		}
		at += whole;
	}
	return others;
}

static bool are_alike(const struct vrms_sim_cell *one, const struct vrms_sim_cell *other)
{
	char token[48];

	return strcmp(series_of(one, token).text, series_of(other, token).text) == 0;
}

static bool begins_series(const struct picture *picture, int index)
{
	for (int i = index - 1; i >= 0; i--) {
		if (are_alike(&picture->cells[i], &picture->cells[index])) {
			return false;
		}
	}
	return true;
}

/* The marks are hollow and of different sizes, so that several on one spot all stay visible. */
static void put_mark(FILE *out, double x, double y, size_t series, const char *title)
{
	fprintf(out, "<g transform=\"translate(%.1f %.1f)\"><title>", x, y);
	vrms_sim_format_escape(out, title);
	fprintf(out, "</title>%s fill-opacity=\"0\" stroke=\"%s\" stroke-width=\"2\"/></g>\n",
		shapes[series % VRMS_COUNT_OF(shapes)], colours[series % VRMS_COUNT_OF(colours)]);
}

/* Puts a label above its point, and above any label that is in its way.  Points on one spot share
 * an equal label. */
static void put_label(struct picture *picture, struct label label)
{
	label.y = label.point_y - 11;
	for (int i = 0; i < picture->label_count; i++) {
		const struct label *other = &picture->label[i];
		double reach = (double)(strlen(label.text) + strlen(other->text)) * LETTER / 2;

		if (strcmp(label.text, other->text) == 0 &&
		    hypot(label.x - other->x, label.point_y - other->point_y) < 26) {
			return;
		}
		if (fabs(label.x - other->x) < reach && fabs(label.y - other->y) < 12) {
			label.y = other->y - 13;
			i = -1;
		}
	}
	if (label.y < label.point_y - 12) {
		put_line(picture->out, label.x, label.y + 2, label.x, label.point_y - 7);
	}
	put_text(picture->out, label.x, label.y, "middle", label.text);
	if (picture->label_count < LABELS_MAX) {
		picture->label[picture->label_count++] = label;
	}
}

static void put_series(struct picture *picture, int first, size_t series, bool of_fences)
{
	for (int i = first; i < picture->count; i++) {
		const struct vrms_sim_cell *cell = &picture->cells[i];

		if (cell->detections == 0 || !are_alike(cell, &picture->cells[first])) {
			continue;
		}
		struct label label = {.x = x_of(picture, cell->detect_p50_ms),
				      .point_y =
					  y_of(picture, of_fences ? cell->needless_per_node_year
								  : cell->mistakes_per_node_year)};

		series_of(cell, label.text);
		put_mark(picture->out, label.x, label.point_y, series, cell->label);
		put_label(picture, label);
	}
}

static void put_panel(struct picture *picture, bool of_fences)
{
	size_t series = 0;

	fprintf(picture->out,
		"<g transform=\"translate(0 %d)\"><text x=\"8\" y=\"-26\" font-weight=\"bold\">%s "
		"per host and year (logarithmic)</text>\n",
		44 + (of_fences ? PANEL : 0), of_fences ? "Needless fences" : "Live hosts lost");
	put_axes(picture);
	if (!of_fences) {
		put_rivals(picture);
	}
	picture->label_count = 0;
	for (int i = 0; i < picture->count; i++) {
		if (begins_series(picture, i)) {
			put_series(picture, i, series++, of_fences);
		}
	}
	fputs("</g>\n", picture->out);
}

/* Prints a text of the caption, wrapped between UTF-8 characters.  While there is no output file,
 * it only counts the lines. */
static void put_caption_line(struct picture *picture, int x, const char *before, const char *line)
{
	char text[1024];

	snprintf(text, sizeof(text), "%s%.900s", before, line);
	for (char *at = text; *at != '\0'; picture->y += LINE + 2) {
		size_t length = strnlen(at, LINE_BYTES);

		while ((at[length] & 0xc0) == 0x80) {
			length++;
		}
		char next = at[length];

		at[length] = '\0';
		if (picture->out != NULL) {
			put_text(picture->out, x, picture->y, "start", at);
		}
		at += length;
		*at = next;
	}
}

static void put_caption(struct picture *picture)
{
	size_t series = 0;
	char text[96];

	picture->y = 2 * PANEL + 20;
	for (int i = 0; i < picture->count; i++) {
		if (!begins_series(picture, i)) {
			continue;
		}
		if (picture->out != NULL) {
			put_mark(picture->out, 22, picture->y - 4, series++, "simulated");
		}
		put_caption_line(picture, 44, "simulated ",
				 series_of(&picture->cells[i], text).text);
	}
	for (int i = 0; i < VRMS_SIM_DETECTOR_COUNT; i++) {
		if (picture->out != NULL) {
			fprintf(picture->out,
				"<path d=\"M8 %dh28\" stroke=\"#777\" stroke-dasharray=\"%s\"/>\n",
				picture->y - 4, dashes[i]);
		}
		put_caption_line(picture, 44,
				 vrms_sim_detector_name((enum vrms_sim_detector_kind)i),
				 " detector by formula, where within the axes");
	}
	put_caption_line(picture, 8, "", "Each point is labelled with its token.");
	snprintf(text, sizeof(text), "First point: %d nodes, %.3g node-years, seed %lld.",
		 picture->cells[0].scenario.node_count, picture->cells[0].node_years,
		 (long long)picture->cells[0].scenario.settings.seed);
	put_caption_line(picture, 8, "", text);
	for (int i = 0; i < picture->inputs->count; i++) {
		put_caption_line(picture, 8, "Input: ", picture->inputs->paths[i]);
	}
	for (int i = 0; i < picture->count; i++) {
		if (picture->cells[i].detections == 0) {
			put_caption_line(picture, 8, "Not drawn, dead nodes: none seen: ",
					 picture->cells[i].label);
		}
	}
}

static void put_picture(FILE *out, void *context)
{
	struct picture *picture = context;

	put_caption(picture);
	picture->out = out;
	fprintf(out,
		"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
		"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" "
		"font-family=\"sans-serif\" font-size=\"12\">\n"
		"<rect width=\"100%%\" height=\"100%%\" fill=\"#fff\"/>\n"
		"<clipPath id=\"plot\"><rect x=\"%d\" width=\"%d\" height=\"%d\"/></clipPath>\n",
		WIDTH, picture->y, LEFT, RIGHT - LEFT, PLOT);
	put_panel(picture, false);
	put_panel(picture, true);
	put_caption(picture);
	fputs("</svg>\n", out);
}

int vrms_sim_sweep_svg(const char *path, const struct vrms_sim_inputs *inputs,
		       const struct vrms_sim_cell *cells, int count, struct vrms_error *error)
{
	struct picture picture = {.inputs = inputs,
				  .cells = cells,
				  .count = count,
				  .seconds = {0, 1},
				  .rates = {99, -99}};

	for (int i = 0; i < count; i++) {
		widen(&picture.seconds, cells[i].detect_p50_ms / 1000);
		widen(&picture.rates, 1 / cells[i].node_years); /* one case in the whole run */
		widen(&picture.rates, cells[i].mistakes_per_node_year);
		widen(&picture.rates, cells[i].needless_per_node_year);
	}
	return vrms_sim_save_output(path, put_picture, &picture, error);
}
