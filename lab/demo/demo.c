/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * "vrms-lab demo": a cluster, VMs, power cuts under Corosync's defaults and under vrmsd, what
 * becomes of the VMs, and both settings side by side.
 */
#include "lab/demo/demo.h"

#include <errno.h>
#include <string.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/file.h"
#include "common/parse.h"
#include "lab/demo/cpu_idle.h"
#include "lab/demo/demo_run.h"

enum { VMS_DEFAULT = 6, DETAILS_CUTS_MAX = 2 };
static const char NODES_DEFAULT[] = "3", CUTS_DEFAULT[] = "1";

/* What --full stands for: enough cuts for a median. */
static const char FULL_NODES[] = "3,8", FULL_CUTS[] = "8,5";

static int64_t cuts_of(const struct vrms_demo_settings *settings, size_t size)
{
	size_t last = settings->cut_count_count - 1;

	return settings->cut_counts[size < last ? size : last];
}

/* One cut, from the token that the setting leads to, to the verdict. */
static int do_cut(struct vrms_demo_run *run, enum vrms_figures_setting setting, int number,
		  int count, struct vrms_figures *figures, struct vrms_error *error)
{
	struct vrms_demo_style style = run->style;
	struct vrms_figures_cut cut;
	int64_t token_ms = 0;
	int rc = vrms_demo_settle(run, error);

	rc = rc < 0 ? rc : vrms_demo_tune(run, setting, &token_ms, error);
	if (rc < 0) {
		return rc;
	}
	if (figures->remote_count > 0) {
		vrms_demo_show_heading(&run->style, "%s: power cut %d of %d",
				       vrms_figures_heading(figures, setting), number, count);
	} else {
		vrms_demo_show_heading(&run->style, "%s, token %lld ms: power cut %d of %d",
				       vrms_figures_heading(figures, setting), (long long)token_ms,
				       number, count);
	}
	if (count > DETAILS_CUTS_MAX) {
		run->style.out = NULL; /* one line a cut is enough */
	}
	rc = vrms_demo_cut(run, number, error);
	if (rc == 0) {
		vrms_demo_show_heading(&run->style, "Afterwards");
		vrms_demo_show_load(&run->style, &run->demo, true);
		vrms_demo_show_heading(&run->style, "What the guests say");
		vrms_demo_show_verdict(&run->style, &run->demo);
	}
	run->style = style;
	if (rc < 0) {
		return rc;
	}
	vrms_figures_cut_read(&cut, &run->demo.timeline, token_ms);
	cut.is_dc = run->demo.is_dc;
	vrms_figures_add(figures, setting, &cut);
	vrms_demo_show_cut(&run->style, figures, &cut);
	if (run->stories != NULL) {
		json_t *story = VRMS_ALLOCATED(vrms_demo_json(&run->demo));

		vrms_field_set_text(story, "setting", vrms_figures_setting_word(setting));
		vrms_field_set_int(story, "token_ms", cut.token_ms);
		json_object_set_new(story, "dc", json_boolean(cut.is_dc));
		json_array_append_new(run->stories, story);
	}
	return 0;
}

/* All cuts of one setting; false in *all_recovered when one VM of one of them did not come back. */
static int do_setting(struct vrms_demo_run *run, enum vrms_figures_setting setting, int count,
		      struct vrms_figures *figures, bool *all_recovered, struct vrms_error *error)
{
	for (int number = 1; number <= count; number++) {
		int rc = do_cut(run, setting, number, count, figures, error);

		if (rc < 0) {
			return rc;
		}
		*all_recovered = *all_recovered && run->demo.recovered;
		bool is_last =
		    number == count && (setting == VRMS_FIGURES_TUNED || run->without_vrmsd);

		rc = is_last ? 0 : vrms_demo_rejoin(run, error);
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static int do_size(struct vrms_demo_run *run, size_t size, struct vrms_figures *figures,
		   bool *all_recovered, struct vrms_error *error)
{
	const struct vrms_demo_settings *settings = run->settings;
	int count = (int)cuts_of(settings, size);
	int ring_count = (int)settings->node_counts[size];
	int rc = 0;

	figures->remote_count = (int)settings->remote_count;
	figures->node_count = ring_count + figures->remote_count;
	figures->vm_count = size == 0 ? (int)settings->vm_count : 0;
	for (int setting = 0; rc == 0 && setting < VRMS_FIGURES_SETTING_COUNT; setting++) {
		/* Pacemaker's own detection of a remote host is measured in a lab without vrmsd. */
		run->without_vrmsd = figures->remote_count > 0 && setting == VRMS_FIGURES_DEFAULTS;
		if (run->lab == NULL) {
			rc = vrms_demo_bring_up(run, ring_count, figures->vm_count, error);
		}
		rc = rc < 0 ? rc : do_setting(run, setting, count, figures, all_recovered, error);
		if (run->without_vrmsd) {
			rc = vrms_demo_take_down(run, rc, error);
		}
	}
	return vrms_demo_take_down(run, rc, error);
}

static void print_json(const struct vrms_demo_run *run, const struct vrms_figures *figures,
		       bool all_recovered)
{
	json_t *list = json_array();

	for (size_t size = 0; size < run->settings->size_count; size++) {
		json_array_append_new(list, vrms_demo_json_figures(&figures[size]));
	}
	json_auto_t *story = json_pack("{s:O, s:o, s:b}", "cuts", run->stories, "clusters", list,
				       "recovered", all_recovered);

	json_dumpf(VRMS_ALLOCATED(story), stdout, JSON_INDENT(2));
	putchar('\n');
}

static int tell(struct vrms_demo_run *run, bool *all_recovered, struct vrms_error *error)
{
	size_t size_count = run->settings->size_count;
	struct vrms_figures *figures VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(VRMS_DEMO_SIZES_MAX, sizeof(*figures));
	int rc = 0;

	for (size_t size = 0; rc == 0 && size < size_count; size++) {
		rc = do_size(run, size, &figures[size], all_recovered, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_demo_show_heading(&run->style, "Side by side");
	for (size_t size = 0; size < size_count; size++) {
		vrms_demo_show_figures(&run->style, &figures[size]);
	}
	if (run->settings->json) {
		print_json(run, figures, *all_recovered);
	}
	return 0;
}

/* "3,8" */
static int read_list(const char *value, int64_t least, int64_t most, int64_t *numbers,
		     size_t *ret_count, struct vrms_error *error)
{
	char *copy VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(value);
	char *state = NULL;

	*ret_count = 0;
	for (const char *word = strtok_r(copy, ",", &state); word != NULL;
	     word = strtok_r(NULL, ",", &state)) {
		if (*ret_count == VRMS_DEMO_SIZES_MAX) {
			return vrms_error_set(error, -ERANGE, "\"%s\": at most %d numbers", value,
					      VRMS_DEMO_SIZES_MAX);
		}
		int rc = vrms_int_parse(word, least, most, &numbers[*ret_count], error);

		if (rc < 0) {
			return rc;
		}
		(*ret_count)++;
	}
	return *ret_count > 0 ? 0 : vrms_error_set(error, -EINVAL, "\"%s\": no number", value);
}

/* As given on the command line. */
struct given {
	const char *nodes, *cuts, *agent;
	struct vrms_demo_settings plain; /* Its vm_count is -1 if that is not given. */
	bool full;
};

/* --shared says something about the machine, not about the demo. */
static bool is_short(const struct given *given)
{
	return given->nodes == NULL && given->cuts == NULL && given->plain.vm_count < 0 &&
	       given->plain.token_ms == 0 && given->plain.remote_count == 0 &&
	       strcmp(given->agent, "vrms") == 0 && !given->full && !given->plain.json &&
	       !given->plain.keep;
}

static int read_settings(const struct given *given, struct vrms_demo_settings *settings,
			 struct vrms_error *error)
{
	const char *nodes = given->full ? FULL_NODES : NODES_DEFAULT;
	const char *cuts = given->full ? FULL_CUTS : CUTS_DEFAULT;
	int rc = vrms_lab_agent_parse(given->agent, &settings->agent, error);

	settings->vm_count = given->plain.vm_count >= 0 ? given->plain.vm_count : VMS_DEFAULT;
	if (rc == 0) {
		rc = read_list(given->nodes ?: nodes, 2, 16, settings->node_counts,
			       &settings->size_count, error);
		rc = rc < 0 ? vrms_error_wrap(error, rc, "--nodes") : 0;
	}
	if (rc == 0) {
		rc = read_list(given->cuts ?: cuts, 1, VRMS_FIGURES_CUTS_MAX, settings->cut_counts,
			       &settings->cut_count_count, error);
		rc = rc < 0 ? vrms_error_wrap(error, rc, "--cuts") : 0;
	}
	for (size_t size = 0; rc == 0 && size < settings->size_count; size++) {
		if (settings->node_counts[size] + settings->remote_count > VRMS_LAB_NODES_MAX) {
			return vrms_error_set(
			    error, -ERANGE,
			    "--nodes and --remotes make more than the %d hosts that a lab can have",
			    VRMS_LAB_NODES_MAX);
		}
	}
	return rc;
}

/* Returns -EIO when a VM has not come back. */
static int measure(const struct vrms_lab_context *context,
		   const struct vrms_demo_settings *settings, struct vrms_error *error)
{
	struct vrms_lab_context own = *context;
	struct vrms_demo_run *run VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, sizeof(*run));
	bool all_recovered = true;

	if (own.place.name == NULL) {
		own.place.name = "demo"; /* a lab of the user's own stays as it is */
	}
	run->context = &own;
	run->settings = settings;
	if (settings->json) {
		run->stories = json_array();
	} else {
		vrms_demo_style_init(&run->style, stdout);
	}
	int rc = tell(run, &all_recovered, error);

	json_decref(run->stories);
	if (rc == 0 && !all_recovered) {
		return vrms_error_set(error, -EIO,
				      "the cluster did not recover from every power cut");
	}
	return rc;
}

static int run_demo(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	const struct given *given = call->settings;
	struct vrms_demo_settings settings = given->plain;
	struct vrms_error may_sleep;

	if (read_settings(given, &settings, error) < 0) {
		return VRMS_LAB_EXIT_USAGE;
	}
	int awake VRMS_CLEANUP(vrms_closep) = vrms_lab_stay_awake(VRMS_LAB_AWAKE_PATH, &may_sleep);

	if (awake < 0) {
		vrms_lab_complain(may_sleep.text); /* a warning: it goes on */
	}
	return is_short(given) ? vrms_demo_short_play(context, settings.is_shared, error)
			       : measure(context, &settings, error);
}

static const struct vrms_param options[] = {
    {.name = "nodes",
     .option = 'n',
     VRMS_STRING_IN(struct given, nodes),
     .value = "COUNT[,COUNT...]",
     .shortdesc = "the number of hosts in each cluster, 2 to 16 (default: 3)"},
    {.name = "remotes",
     VRMS_INTEGER_IN(struct given, plain.remote_count),
     .later = true,
     .value = "COUNT",
     .minimum = 2,
     .maximum = VRMS_LAB_NODES_MAX - 2,
     .shortdesc = "add this many remote hosts, run the VMs there, and cut one of them"},
    {.name = "cuts",
     VRMS_STRING_IN(struct given, cuts),
     .value = "COUNT[,COUNT...]",
     .shortdesc = "the number of power cuts in each setting (default: 1)"},
    {.name = "full",
     VRMS_FLAG_IN(struct given, full),
     .shortdesc = "make 8 cuts with 3 hosts and 5 cuts with 8, in about 25 minutes"},
    {.name = "vms",
     VRMS_INTEGER_IN(struct given, plain.vm_count),
     .value = "COUNT",
     .minimum = 0,
     .maximum = VRMS_DEMO_VMS_MAX,
     .absent = -1,
     .shortdesc = "the number of VMs; with 0 no libvirtd runs (default: 6)"},
    {.name = "token",
     VRMS_INTEGER_IN(struct given, plain.token_ms),
     .value = "MS",
     .minimum = 100,
     .maximum = 60000,
     .shortdesc =
	 "the configured token time-out (default: 3000, plus 650 for each host beyond two)"},
    {.name = "agent",
     .option = 'a',
     VRMS_STRING_IN(struct given, agent),
     .value = "AGENT",
     .fallback = "vrms",
     .shortdesc = "the VMs' resource agent: vrms, or heartbeat for comparison"},
    {.name = "shared",
     VRMS_FLAG_IN(struct given, plain.is_shared),
     .shortdesc = "use no real-time priority, because other labs run too"},
    {.name = "json",
     VRMS_FLAG_IN(struct given, plain.json),
     .shortdesc = "print the results as JSON at the end"},
    {.name = "keep",
     VRMS_FLAG_IN(struct given, plain.keep),
     .shortdesc = "leave the labs running afterwards"},
};

const struct vrms_command *vrms_lab_demo_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "demo",
		.summary = "Cut a host's power and watch its VMs come back on other hosts",
		.example = "vrms-lab demo",
		.details = "The demo starts its own labs and takes them down again.  It cuts a "
			   "host's\npower with Corosync's defaults and with vrmsd's tuning, and "
			   "shows both times.\nAny option but --shared makes it a measurement, "
			   "with every step, medians and\ngoals.  Of several clusters only the "
			   "first has VMs.  The exit status is 0 only\nif after every cut the host "
			   "was fenced and every guest ran on a host that\nhas power.",
		VRMS_LAB_OPTIONS(options, struct given),
		.run = run_demo,
	    },
	    {NULL},
	};

	return rows;
}
