/* The command "vrms-lab chaos".  Each round injects random faults into a running lab, repairs them,
 * and waits until every VM runs again.  Meanwhile the observer checks that no VM ever runs twice,
 * and the history judges the fences and the notifications.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "lab/chaos/chaos_round.h"
#include "lab/chaos/history_watch.h"
#include "lab/chaos/receiver.h"
#include "lab/cluster/cluster.h"
#include "lab/node/command_rows.h"
#include "lab/chaos/observer.h"
#include "lab/node/internal.h"

extern const char vrms_lab_chaos_script[]; /* lab/chaos/chaos.sh, by lab/guest/files.S */

enum {
	SCRIPT_MS = 900000,
	STEP_MS = 1000,
	/* A count may grow to twice its first value and this much more, because all VMs may have
	 * moved to one node. */
	GROWTH_SPARE = 30,
	SCRIPT_ARGUMENTS = 8,
	/* The cluster makes its messages once a minute (vrms-notify(8)). */
	LINGER_MS_MAX = 70000,
	LINGER_SHARE = 20,
};

struct settings {
	int64_t seed, minutes, rounds, bound_ms;
	const char *only, *spare;
	bool has_admin;
};

struct chaos {
	struct settings settings;
	const volatile sig_atomic_t *interrupted;
	struct vrms_lab *lab;
	struct vrms_lab_observed vms;
	struct vrms_lab_observer *observer;
	struct vrms_lab_history_watch *watch; /* NULL in a lab without vrmsd */
	struct vrms_chaos_generator generator;
	unsigned failed[VRMS_CHAOS_KINDS_MAX];
	char *first_counts; /* the first output of the script's function "measure" */
	int round;
	int64_t begin_ms, slowest_ms;
};

/* Calls a function of chaos.sh.  `arguments` holds its name and up to VRMS_CHAOS_ACTIONS_MAX
 * arguments, and ends with NULL. */
static int script(const struct chaos *chaos, const char *const *arguments, char **ret_output,
		  struct vrms_error *error)
{
	char program[32], facts[128];
	const char *name = vrms_lab_name(chaos->lab), *dir = vrms_lab_dir(chaos->lab);
	const char *argv[SCRIPT_ARGUMENTS + VRMS_CHAOS_ACTIONS_MAX + 2] = {
	    "bash", "-c", vrms_lab_chaos_script, "chaos", program, name, dir, facts};
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = SCRIPT_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	snprintf(program, sizeof(program), "/proc/%d/exe", (int)getpid());
	snprintf(facts, sizeof(facts), "%d %d %" PRId64 " %s %s", vrms_lab_node_count(chaos->lab),
		 vrms_lab_ring_count(chaos->lab), vrms_lab_cluster_token_ms(chaos->lab),
		 vrms_lab_has_vrmsd(chaos->lab) ? "vrmsd" : "-", chaos->settings.spare ?: "-");
	for (int i = 0; arguments[i] != NULL; i++) {
		argv[SCRIPT_ARGUMENTS + i] = arguments[i];
	}
	int rc = vrms_child_run(&spec, &result, error);

	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "%s: %.*s", arguments[0],
				      (int)strcspn(result.errors, "\n"), result.errors);
	}
	if (ret_output != NULL) {
		*ret_output = VRMS_TAKE(result.output);
	}
	return 0;
}

/* ---- after a fault */

/* A monitor whose first run has failed stays pending in the CIB of Pacemaker 2.1.5. */
static bool is_settled(struct vrms_lab_resource vm)
{
	if (strcmp(vm.pending, "Monitoring") == 0) {
		vm.pending[0] = '\0';
	}
	return vrms_lab_resource_is_settled(&vm);
}

static int check_vms(const struct chaos *chaos, struct vrms_error *error)
{
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	int rc = vrms_lab_cluster_view(chaos->lab, &view, error);
	struct vrms_lab_observation observation = vrms_lab_observer_latest(chaos->observer);

	if (observation.unhealthy.text[0] != '\0') {
		*error = observation.unhealthy;
		return -EAGAIN;
	}
	for (int i = 0; rc == 0 && i < chaos->vms.count; i++) {
		const struct vrms_lab_resource *vm = vrms_lab_view_find(&view, chaos->vms.names[i]);

		if (vm == NULL || !is_settled(*vm)) {
			rc = vrms_error_set(error, -EAGAIN, "Pacemaker is not done with %s",
					    chaos->vms.names[i]);
		}
	}
	return rc;
}

static int check_growth(struct chaos *chaos, struct vrms_error *error)
{
	char *counts VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = script(chaos, VRMS_ARGV("measure"), &counts, error);

	if (rc == 0 && chaos->first_counts == NULL) {
		chaos->first_counts = VRMS_TAKE(counts);
	}
	for (char *first = chaos->first_counts, *now = counts; first != NULL && now != NULL;
	     first = strchr(first, '\n')) {
		const char *line = strsep(&now, "\n");
		long was = strtol(first, &first, 10);

		if (strtol(line, NULL, 10) > 2 * was + GROWTH_SPARE) {
			return vrms_error_set(error, -EAGAIN, "%s, %ld at first", line, was);
		}
	}
	return rc;
}

static int check_messages(const struct chaos *chaos, struct vrms_error *error)
{
	vrms_lab_history_watch_take_boots(chaos->watch, &chaos->vms, chaos->observer);
	struct vrms_lab_history_findings findings = vrms_lab_history_watch_latest(chaos->watch);

	if (findings.unreported >= 0) {
		return vrms_error_set(error, -EAGAIN, "no notification has reported the loss of %s",
				      vrms_lab_node_name(chaos->lab, findings.unreported));
	}
	if (findings.unreported_vm != NULL) {
		return vrms_error_set(error, -EAGAIN,
				      "no notification has reported the restart of %s",
				      findings.unreported_vm);
	}
	return 0;
}

/* Repairs the lab.  Returns 0 if the cluster has recovered by now. */
static int repair_and_check(struct chaos *chaos, struct vrms_error *error)
{
	int rc = script(chaos, VRMS_ARGV("mend"), NULL, error);

	if (rc < 0) {
		return rc;
	}
	rc = check_vms(chaos, error);
	if (rc < 0) {
		return rc;
	}
	rc = check_messages(chaos, error);
	if (rc < 0) {
		return rc;
	}
	rc = check_growth(chaos, error);
	return rc < 0 ? rc : script(chaos, VRMS_ARGV("tidy"), NULL, error);
}

static int heal(struct chaos *chaos, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, chaos->settings.bound_ms);

	while (*chaos->interrupted == 0) {
		int rc = repair_and_check(chaos, error);
		struct vrms_error violation = vrms_lab_observer_latest(chaos->observer).violation;

		if (violation.text[0] == '\0') {
			violation = vrms_lab_history_watch_latest(chaos->watch).violation;
		}
		if (violation.text[0] != '\0') {
			*error = violation;
			return -EEXIST;
		}
		if (rc == 0) {
			vrms_error_clear(error);
			return 0;
		}
		if (!vrms_deadline_pause(&deadline, STEP_MS)) {
			return vrms_error_wrap(error, -ETIMEDOUT, "%" PRId64 " s after healing",
					       chaos->settings.bound_ms / 1000);
		}
	}
	if (error->text[0] == '\0') {
		return vrms_error_set(error, -EINTR, "interrupted");
	}
	return vrms_error_wrap(error, -EINTR, "interrupted");
}

/* ---- rounds */

static int inject_faults(struct chaos *chaos, struct vrms_error *error)
{
	const struct vrms_chaos_kind *kinds = vrms_chaos_kinds();
	struct vrms_chaos_action actions[VRMS_CHAOS_ACTIONS_MAX];
	char texts[VRMS_CHAOS_ACTIONS_MAX][160];
	const char *arguments[VRMS_CHAOS_ACTIONS_MAX + 2] = {"strike"};
	char *failed VRMS_CLEANUP(vrms_freep) = NULL;
	int count = vrms_chaos_draw(&chaos->generator, actions);

	printf("round %d:", ++chaos->round);
	for (int i = 0; i < count; i++) {
		snprintf(texts[i], sizeof(texts[i]), "%s %s %s %s %d", kinds[actions[i].kind].name,
			 vrms_lab_node_name(chaos->lab, actions[i].node),
			 vrms_lab_node_name(chaos->lab, actions[i].other),
			 chaos->vms.names[actions[i].vm], actions[i].for_ms);
		arguments[1 + i] = texts[i];
		printf(" %s ms;", texts[i]);
	}
	fflush(stdout);
	int rc = script(chaos, arguments, &failed, error);

	for (char *rest = failed; rest != NULL;) {
		const char *name = strsep(&rest, "\n");

		for (int kind = 0; kinds[kind].name != NULL; kind++) {
			chaos->failed[kind] += strcmp(name, kinds[kind].name) == 0;
		}
	}
	return rc;
}

static int run_round(struct chaos *chaos, struct vrms_error *error)
{
	int injected = inject_faults(chaos, error);
	int64_t healed_ms = vrms_now_ms();
	int rc = injected < 0 ? injected : heal(chaos, error);
	int64_t took_ms = vrms_now_ms() - healed_ms;

	chaos->slowest_ms = MAX(chaos->slowest_ms, took_ms);
	printf(" %s after %.1f s\n", rc < 0 ? "ended" : "well", (double)took_ms / 1000);
	return rc < 0 ? rc : script(chaos, VRMS_ARGV("sample"), NULL, error);
}

static void print_output(const struct chaos *chaos, const char *function)
{
	char *table VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error error;

	if (script(chaos, VRMS_ARGV(function), &table, &error) < 0) {
		vrms_lab_complain(error.text);
		return;
	}
	fputs(table, stdout);
}

static void print_summary(const struct chaos *chaos)
{
	const struct vrms_chaos_kind *kinds = vrms_chaos_kinds();
	struct vrms_lab_observation observation = vrms_lab_observer_latest(chaos->observer);
	struct vrms_lab_history_findings findings = vrms_lab_history_watch_latest(chaos->watch);
	struct vrms_lab_history_counts counts = findings.counts;

	printf("\n%-16s %5s %6s\n", "KIND", "DRAWN", "FAILED");
	for (int i = 0; kinds[i].name != NULL; i++) {
		if (chaos->generator.counts[i] > 0) {
			printf("%-16s %5u %6u\n", kinds[i].name, chaos->generator.counts[i],
			       chaos->failed[i]);
		}
	}
	print_output(chaos, "growth");
	print_output(chaos, "count_moves");
	if (chaos->watch != NULL) {
		printf(
		    "%u fences, %u of them of living hosts; %u outages of the network, %u of them "
		    "within the patience; %u times a host lost its power, %u losses were "
		    "reported\n",
		    counts.fences, counts.living_fences, counts.outages, counts.short_outages,
		    counts.losses, counts.reports);
		printf("%u times a guest booted unasked, %u restarts were reported\n",
		       findings.unasked_restarts, findings.reported_restarts);
	}
	printf("seed %" PRId64 ": %d rounds in %.1f minutes, %" PRIu64 " restarts of VMs, %" PRIu64
	       " looks for two copies and two writers, longest recovery %.1f s\n",
	       chaos->settings.seed, chaos->round,
	       (double)(vrms_now_ms() - chaos->begin_ms) / 60000, observation.start_count,
	       observation.poll_count, (double)chaos->slowest_ms / 1000);
}

/* Copies the logs to a folder outside the lab's own, because "down" removes that one. */
static void keep_logs(const struct chaos *chaos)
{
	char *folder VRMS_CLEANUP(vrms_freep) =
	    vrms_xasprintf("%s.chaos-XXXXXX", vrms_lab_dir(chaos->lab));
	struct vrms_error error;

	if (mkdtemp(folder) == NULL) {
		vrms_lab_complain("no directory for the logs: they stay in the lab's own");
		return;
	}
	if (script(chaos, VRMS_ARGV("keep", folder), NULL, &error) < 0) {
		vrms_lab_complain(error.text);
		return;
	}
	printf("logs: %s\n", folder);
	if (vrms_lab_has_vrmsd(chaos->lab)) {
		puts("replay there: vrms-sim scenario --state cib.xml >lab.sim && "
		     "vrms-sim run lab.sim node*/vrms/journal.jsonl");
	}
}

static unsigned find_features(const struct chaos *chaos)
{
	const struct vrms_lab *lab = chaos->lab;
	bool has_order = script(chaos, VRMS_ARGV("has_order"), NULL, NULL) == 0;
	bool has_real_guest = script(chaos, VRMS_ARGV("real_guests"), NULL, NULL) == 0;

	return (vrms_lab_has_vrmsd(lab) ? VRMS_CHAOS_VRMSD : 0U) |
	       (vrms_lab_has_iscsi(lab) ? VRMS_CHAOS_LUNS : VRMS_CHAOS_FOLDER) |
	       (lab->setup.has_fuse ? VRMS_CHAOS_MOUNTS : 0U) |
	       (lab->setup.has_lvm ? VRMS_CHAOS_VOLUMES : 0U) |
	       (vrms_lab_remote_count(lab) > 0 ? VRMS_CHAOS_REMOTES : 0U) |
	       (lab->setup.has_qnetd ? VRMS_CHAOS_QNETD : 0U) |
	       (has_order ? VRMS_CHAOS_ORDER : 0U) | (has_real_guest ? VRMS_CHAOS_REAL_GUEST : 0U) |
	       (chaos->settings.has_admin ? VRMS_CHAOS_ADMIN : 0U) |
	       (chaos->settings.spare == NULL ? VRMS_CHAOS_ALL_HOSTS : 0U);
}

static int choose_kinds(struct chaos *chaos, struct vrms_error *error)
{
	char *list VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(chaos->settings.only);

	for (char *rest = list; rest != NULL;) {
		const char *name = strsep(&rest, ",");
		int rc = vrms_chaos_choose(&chaos->generator, name);

		if (rc < 0) {
			return vrms_error_set(error, rc, "--only: \"%s\" %s; see vrms-lab(8)", name,
					      rc == -ENOENT ? "is no kind of fault"
							    : "is not possible in this lab");
		}
	}
	return 0;
}

static int prepare(struct chaos *chaos, struct vrms_error *error)
{
	const char *spare = chaos->settings.spare;
	int rc = spare == NULL ? 0 : vrms_lab_node_index(chaos->lab, spare, &(int){0}, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "--spare");
	}
	rc = vrms_lab_observed_read(chaos->lab, &chaos->vms, error);
	if (rc < 0) {
		return rc;
	}
	chaos->generator = (struct vrms_chaos_generator){
	    .has = find_features(chaos),
	    .node_count = vrms_lab_node_count(chaos->lab),
	    .vm_count = chaos->vms.count,
	};
	if (chaos->generator.node_count < 2 || chaos->vms.count == 0) {
		return vrms_error_set(error, -EINVAL,
				      "lab \"%s\" needs two nodes and a VM (vrms-lab vm add NAME)",
				      vrms_lab_name(chaos->lab));
	}
	vrms_random_init(&chaos->generator.random, (uint64_t)chaos->settings.seed);
	rc = choose_kinds(chaos, error);
	if (rc < 0) {
		return rc;
	}
	return vrms_lab_observer_start(chaos->lab, &chaos->vms, &chaos->observer, error);
}

/* Waits for a healthy cluster, and has it send its notifications to the history. */
static int begin(struct chaos *chaos, struct vrms_error *error)
{
	int rc = heal(chaos, error);

	if (rc == 0 && vrms_lab_has_vrmsd(chaos->lab)) {
		rc = vrms_lab_history_watch_start(chaos->lab, &chaos->watch, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_lab_history_watch_take_boots(chaos->watch, &chaos->vms, chaos->observer);
	return script(chaos, VRMS_ARGV("begin", VRMS_LAB_RECEIVER_URL), NULL, error);
}

/* A late fence or a second message shows in the next round, which the last round does not have.  So
 * the run goes on without faults for a twentieth of its time, and is then checked once more. */
static int check_end(struct chaos *chaos, struct vrms_error *error)
{
	int64_t linger_ms = (vrms_now_ms() - chaos->begin_ms) / LINGER_SHARE;
	struct vrms_deadline deadline = vrms_deadline_in(NULL, MIN(linger_ms, LINGER_MS_MAX));

	while (*chaos->interrupted == 0 && vrms_deadline_pause(&deadline, STEP_MS)) {
	}
	int rc = heal(chaos, error);

	return rc < 0 ? rc : script(chaos, VRMS_ARGV("check_leaks"), NULL, error);
}

static int run_rounds(struct chaos *chaos, struct vrms_error *error)
{
	const struct settings *settings = &chaos->settings;

	printf("seed %" PRId64 "\n", settings->seed);
	int rc = begin(chaos, error);

	chaos->begin_ms = vrms_now_ms();
	while (rc == 0 && chaos->round != settings->rounds &&
	       vrms_now_ms() - chaos->begin_ms < settings->minutes * 60000) {
		rc = run_round(chaos, error);
	}
	if (rc == 0 && chaos->round > 0) {
		rc = check_end(chaos, error);
	}
	print_summary(chaos);
	if (rc == 0) {
		puts("no rule was broken");
		return script(chaos, VRMS_ARGV("end"), NULL, error);
	}
	if (rc != -EINTR) {
		keep_logs(chaos);
	}
	return vrms_error_wrap(error, rc, "seed %" PRId64 ", round %d", settings->seed,
			       chaos->round);
}

static void chaos_done(struct chaos *chaos)
{
	vrms_lab_history_watch_free(chaos->watch);
	vrms_lab_observer_free(chaos->observer);
	vrms_lab_free(chaos->lab);
	free(chaos->first_counts);
}

static int run_chaos(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	struct chaos chaos VRMS_CLEANUP(chaos_done) = {.settings =
							   *(const struct settings *)call->settings,
						       .interrupted = context->interrupted};
	int rc = vrms_lab_open_as_root(call, &chaos.lab, error);

	if (rc < 0) {
		return rc;
	}

	/* The times in the messages are in the hosts' zone, which is the machine's. */
	unsetenv("TZ");
	if (chaos.settings.seed < 0) {
		chaos.settings.seed = time(NULL);
	}
	rc = prepare(&chaos, error);
	return rc < 0 ? rc : run_rounds(&chaos, error);
}

static const struct vrms_param options[] = {
    {.name = "seed",
     VRMS_INTEGER_IN(struct settings, seed),
     .value = "S",
     .maximum = INT64_MAX,
     .absent = -1,
     .shortdesc = "the same seed gives the same faults (default: a new seed)"},
    {.name = "minutes",
     VRMS_INTEGER_IN(struct settings, minutes),
     .value = "M",
     .fallback = "10",
     .minimum = 1,
     .maximum = 100000,
     .shortdesc = "begin no round after this many minutes"},
    {.name = "rounds",
     VRMS_INTEGER_IN(struct settings, rounds),
     .value = "N",
     .maximum = 1000000,
     .absent = -1,
     .shortdesc = "stop after this many rounds"},
    {.name = "bound",
     VRMS_DURATION_IN(struct settings, bound_ms),
     .value = "TIME",
     .fallback = "240s",
     .minimum = 1000,
     .maximum = 3600000,
     .shortdesc = "the time after a repair within which every VM must run"},
    {.name = "only",
     VRMS_STRING_IN(struct settings, only),
     .value = "KIND,...",
     .shortdesc = "cause only these kinds of faults and work"},
    {.name = "spare",
     VRMS_STRING_IN(struct settings, spare),
     .value = "HOST",
     .shortdesc = "aim no fault at this host, so that its daemons live long"},
    {.name = "admin",
     VRMS_FLAG_IN(struct settings, has_admin),
     .shortdesc = "do an admin's work in every round, also with crm"},
};

const struct vrms_command *vrms_lab_chaos_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "chaos",
		.summary = "Cause random faults in a running lab, and check that each VM runs "
			   "exactly once",
		.example = "vrms-lab chaos --minutes 30",
		VRMS_LAB_OPTIONS(options, struct settings),
		.run = run_chaos,
	    },
	    {NULL},
	};

	return rows;
}
