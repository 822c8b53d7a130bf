/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/scenario/scenario.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "common/random.h"
#include "common/utf8.h"
#include "simulator/scenario/settings.h"

static const struct {
	const char *word, *subject, *text;
} faults[] = {
#define ROW(name, word, subject, text) {word, subject, text},
    VRMS_SIM_FAULTS(ROW)
#undef ROW
};

const char *vrms_sim_fault_word(enum vrms_sim_fault_kind kind)
{
	return faults[kind].word;
}

const char *vrms_sim_fault_text(enum vrms_sim_fault_kind kind)
{
	return faults[kind].text;
}

const char *vrms_sim_fault_subject(enum vrms_sim_fault_kind kind)
{
	return faults[kind].subject;
}

int vrms_sim_fault_by_word(const char *word)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(faults); i++) {
		if (strcasecmp(faults[i].word, word) == 0) {
			return (int)i;
		}
	}
	return -ENOENT;
}

int64_t vrms_sim_token_us(const struct vrms_sim_settings *settings, int node_count)
{
	/* Source: corosync.conf(5), token_coefficient. */
	int64_t beyond = node_count > 2 ? node_count - 2 : 0;

	return settings->token_us + beyond * settings->token_coefficient_us;
}

int64_t vrms_sim_consensus_us(const struct vrms_sim_settings *settings, int64_t token_us)
{
	return settings->consensus_us > 0 ? settings->consensus_us : token_us * 6 / 5;
}

void vrms_sim_scenario_init(struct vrms_sim_scenario *scenario)
{
	memset(scenario, 0, sizeof(*scenario));
	vrms_params_default(vrms_sim_settings_table.rows, vrms_sim_settings_table.count,
			    &scenario->settings);
}

void vrms_sim_scenario_done(struct vrms_sim_scenario *scenario)
{
	for (int i = 0; i < VRMS_SIM_CONSTRAINT_KINDS; i++) {
		free(scenario->constraints[i].rows);
	}
	free(scenario->other);
	free(scenario->load);
	free(scenario->load_first);
	free(scenario->node);
	free(scenario->vm);
	free(scenario->fault);
	free(scenario->group);
	free(scenario->preference);
	free(scenario->ruled);
	free(scenario->size);
	free(scenario->note);
	memset(scenario, 0, sizeof(*scenario));
}

/* Duplicates `count` items; NULL stays NULL. */
static void *copy_array(const void *from, size_t count, size_t size)
{
	return from == NULL ? NULL : memcpy(vrms_xcalloc(count, size), from, count * size);
}

void vrms_sim_scenario_copy(struct vrms_sim_scenario *to, const struct vrms_sim_scenario *from)
{
	size_t nodes = (size_t)from->node_count, vms = (size_t)from->vm_count;

	*to = *from;
	for (int i = 0; i < VRMS_SIM_CONSTRAINT_KINDS; i++) {
		struct vrms_sim_constraints *kind = &to->constraints[i];

		kind->rows = copy_array(kind->rows, (size_t)kind->count, sizeof(*kind->rows));
	}
	to->other = copy_array(from->other, (size_t)from->other_count, sizeof(*to->other));
	to->node = copy_array(from->node, nodes, sizeof(*to->node));
	to->vm = copy_array(from->vm, vms, sizeof(*to->vm));
	to->fault = copy_array(from->fault, from->fault_count, sizeof(*to->fault));
	to->group = copy_array(from->group, (size_t)from->cut_count * nodes, sizeof(*to->group));
	to->load = copy_array(from->load, from->load_count, sizeof(*to->load));
	to->load_first = copy_array(from->load_first, vms + 1, sizeof(*to->load_first));
	to->preference =
	    copy_array(from->preference, (size_t)from->preference_count, sizeof(*to->preference));
	to->ruled = copy_array(from->ruled, (size_t)from->ruled_count, sizeof(*to->ruled));
	to->size = copy_array(from->size, (size_t)from->size_count, sizeof(*to->size));
	to->note = copy_array(from->note, (size_t)from->note_count, sizeof(*to->note));
}

int vrms_sim_scenario_node(const struct vrms_sim_scenario *scenario, const char *name)
{
	for (int i = 0; i < scenario->node_count; i++) {
		if (strcasecmp(scenario->node[i].name, name) == 0) {
			return i;
		}
	}
	return -ENOENT;
}

int vrms_sim_scenario_vm(const struct vrms_sim_scenario *scenario, const char *name)
{
	for (int i = 0; i < scenario->vm_count; i++) {
		if (strcmp(scenario->vm[i].name, name) == 0) {
			return i;
		}
	}
	return -ENOENT;
}

int vrms_sim_scenario_typed_vm(const struct vrms_sim_scenario *scenario, const char *name)
{
	int exact = vrms_sim_scenario_vm(scenario, name), found = -ENOENT, count = 0;

	for (int i = 0; i < scenario->vm_count && exact < 0; i++) {
		if (strcasecmp(scenario->vm[i].name, name) == 0) {
			found = i;
			count++;
		}
	}
	return count == 1 ? found : exact;
}

static int check_name(const char *name, struct vrms_error *error)
{
	if (name[0] == '\0') {
		return vrms_error_set(error, -EINVAL, "a name is empty");
	}
	if (vrms_utf8_has_control(name)) {
		return vrms_error_set(error, -EILSEQ, "the name \"%s\" has a control character",
				      name);
	}
	if (strlen(name) >= VRMS_SIM_NAME_BYTES) {
		return vrms_error_set(error, -ENAMETOOLONG,
				      "the name \"%s\" is longer than %d characters", name,
				      VRMS_SIM_NAME_BYTES - 1);
	}
	if (!vrms_utf8_is(name)) {
		return vrms_error_set(error, -EILSEQ,
				      "the name \"%s\" is not in UTF-8: save the file as UTF-8",
				      name);
	}
	return 0;
}

int vrms_sim_scenario_add_node(struct vrms_sim_scenario *scenario, const char *name,
			       struct vrms_error *error)
{
	int index = vrms_sim_scenario_node(scenario, name);
	int rc = check_name(name, error);

	if (index >= 0 || rc < 0) {
		return index >= 0 ? index : rc;
	}
	if (scenario->node_count == VRMS_SIM_NODES_MAX) {
		return vrms_error_set(error, -ENOSPC,
				      "more than %d nodes: they would be one ring, and Corosync is "
				      "built for 384 at most; cut the input into clusters",
				      VRMS_SIM_NODES_MAX);
	}
	struct vrms_sim_node_spec *node = VRMS_APPEND(scenario->node, scenario->node_count);

	vrms_params_default(vrms_sim_node_table.rows, vrms_sim_node_table.count, node);
	snprintf(node->name, sizeof(node->name), "%s", name);
	return scenario->node_count - 1;
}

static int append_vm(struct vrms_sim_scenario *scenario, const char *name)
{
	struct vrms_sim_vm_spec *vm = VRMS_APPEND(scenario->vm, scenario->vm_count);

	vrms_params_default(vrms_sim_vm_table.rows, vrms_sim_vm_table.count, vm);
	vm->host = -1;
	vm->fails_on = -1;
	vm->restarts = vm->relocations = 1;
	snprintf(vm->name, sizeof(vm->name), "%s", name);
	return scenario->vm_count - 1;
}

int vrms_sim_scenario_add_vm(struct vrms_sim_scenario *scenario, const char *name,
			     struct vrms_error *error)
{
	int index = vrms_sim_scenario_vm(scenario, name);
	int rc = check_name(name, error);

	if (index >= 0 || rc < 0) {
		return index >= 0 ? index : rc;
	}
	if (scenario->vm_count == VRMS_SIM_VMS_MAX) {
		return vrms_error_set(error, -ENOSPC, "more than %d VMs", VRMS_SIM_VMS_MAX);
	}
	return append_vm(scenario, name);
}

bool vrms_sim_scenario_find(const struct vrms_sim_scenario *scenario, const char *name,
			    int *ret_resource)
{
	for (int i = -scenario->other_count; i < scenario->vm_count; i++) {
		if (strcmp(vrms_sim_scenario_resource(scenario, i)->name, name) == 0) {
			*ret_resource = i;
			return true;
		}
	}
	return false;
}

int vrms_sim_scenario_add_other(struct vrms_sim_scenario *scenario, const char *name,
				struct vrms_error *error)
{
	int known, rc = check_name(name, error);

	if (rc < 0) {
		return rc;
	}
	if (vrms_sim_scenario_find(scenario, name, &known)) {
		return vrms_error_set(error, -EEXIST, "resource \"%s\" is there twice", name);
	}
	struct vrms_sim_vm_spec *other = VRMS_APPEND(scenario->other, scenario->other_count);

	vrms_params_default(vrms_sim_other_table.rows, vrms_sim_other_table.count, other);
	other->host = -1;
	strcpy(other->name, name);
	return scenario->other_count - 1;
}

void vrms_sim_scenario_add_fault(struct vrms_sim_scenario *scenario,
				 const struct vrms_sim_fault *fault)
{
	*VRMS_APPEND(scenario->fault, scenario->fault_count) = *fault;
}

int vrms_sim_scenario_add_cut(struct vrms_sim_scenario *scenario)
{
	size_t width = (size_t)scenario->node_count;
	size_t rows = (size_t)scenario->cut_count;

	VRMS_RESERVE(scenario->group, (rows + 1) * width + 1);
	memset(&scenario->group[rows * width], 0, width * sizeof(*scenario->group));
	return scenario->cut_count++;
}

static void fill_in(struct vrms_sim_scenario *scenario)
{
	const struct vrms_sim_settings *settings = &scenario->settings;
	struct vrms_random random;

	vrms_random_init(&random, (uint64_t)settings->seed ^ UINT64_C(0x5a17));
	for (int i = 0; i < scenario->node_count; i++) {
		struct vrms_sim_node_spec *node = &scenario->node[i];

		node->memory = node->memory > 0 ? node->memory : settings->memory;
		node->cores = node->cores > 0 ? node->cores : settings->cores;
		node->rack = node->rack >= 0 ? node->rack : i % settings->racks;
	}
	VRMS_EACH_IN (vm, scenario->vm, scenario->vm_count) {
		if (vm->memory == 0) {
			double low = (double)settings->vm_memory;
			double high = fmax(low, (double)settings->vm_memory_max);

			vm->memory = (int64_t)(low * pow(high / low, vrms_random_unit(&random)));
		}
		vm->cores = vm->cores > 0 ? vm->cores : settings->vm_cores;
		vm->dirty = vm->dirty > 0 ? vm->dirty : settings->vm_dirty;
	}
}

/* Equal times keep the order of the file, on every machine. */
static int compare_faults(const void *left, const void *right)
{
	const struct vrms_sim_fault *a = *(void *const *)left, *b = *(void *const *)right;

	return a->at_us != b->at_us ? (a->at_us < b->at_us ? -1 : 1) : (a > b) - (a < b);
}

static void sort_faults(struct vrms_sim_scenario *scenario)
{
	size_t count = scenario->fault_count;
	struct vrms_sim_fault *unsorted VRMS_CLEANUP(vrms_freep) = scenario->fault;
	void **order VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count, sizeof(*order));

	for (size_t i = 0; i < count; i++) {
		order[i] = &unsorted[i];
	}
	qsort(order, count, sizeof(*order), compare_faults);
	scenario->fault = vrms_xcalloc(count, sizeof(*unsorted));
	for (size_t i = 0; i < count; i++) {
		scenario->fault[i] = *(struct vrms_sim_fault *)order[i];
	}
}

int vrms_sim_scenario_populate(struct vrms_sim_scenario *scenario, struct vrms_error *error)
{
	bool has_vms = scenario->vm_count > 0;
	char name[VRMS_SIM_NAME_BYTES];

	/* Names are only made up where none are given, so that a trace may name a few of many. */
	for (int i = 1; scenario->node_count < scenario->settings.nodes; i++) {
		snprintf(name, sizeof(name), "node%d", i);
		int rc = vrms_sim_scenario_add_node(scenario, name, error);

		if (rc < 0) {
			return rc;
		}
	}
	for (int64_t i = 1; !has_vms && i <= scenario->settings.vms; i++) {
		snprintf(name, sizeof(name), "vm%lld", (long long)i);
		append_vm(scenario, name);
	}
	return 0;
}

static int compare_points(const void *left, const void *right)
{
	const struct vrms_sim_load_point *a = left, *b = right;

	return a->vm != b->vm ? (a->vm > b->vm) - (a->vm < b->vm)
			      : (a->from_us > b->from_us) - (a->from_us < b->from_us);
}

/* Puts the points in order, and remembers where each VM's begin. */
static void index_load(struct vrms_sim_scenario *scenario)
{
	size_t at = 0;

	if (scenario->load_count == 0) {
		return;
	}
	free(scenario->load_first);
	scenario->load_first =
	    vrms_xcalloc((size_t)scenario->vm_count + 1, sizeof(*scenario->load_first));
	qsort(scenario->load, scenario->load_count, sizeof(*scenario->load), compare_points);
	for (int vm = 0; vm <= scenario->vm_count; vm++) {
		scenario->load_first[vm] = (int64_t)at;
		while (at < scenario->load_count && scenario->load[at].vm == vm) {
			int64_t from_us = scenario->load[at].from_us;

			scenario->load_end_us =
			    from_us > scenario->load_end_us ? from_us : scenario->load_end_us;
			at++;
		}
	}
}

/* Fitted by maximum likelihood to the failure data of Los Alamos National Laboratory,
 * LA-UR-05-7318: Weibull to the times from one outage of a node to its next one (2538 of system 16,
 * 2061 of system 20), lognormal to the lengths of the outages.  Rates: nodes times days over
 * outages. These families are what Schroeder and Gibson found for the same data ("A large-scale
 * study of failures in high-performance computing systems", DSN 2006).
 */
static void apply_preset(struct vrms_sim_settings *settings)
{
	static const int64_t minute_us = 60000000, hour_us = 3600000000;
	bool is_16 = settings->preset == VRMS_SIM_LANL16;

	if (settings->preset == VRMS_SIM_PRESET_NONE) {
		return;
	}
	if (settings->model == VRMS_SIM_MODEL_NONE) {
		settings->model = VRMS_SIM_WEIBULL;
		settings->shape = is_16 ? 0.655 : 0.488;
		settings->repair_us = (is_16 ? 50 : 77) * minute_us;
		settings->repair_sigma = is_16 ? 1.44 : 1.12;
	}
	if (settings->mtbf_us == 0) {
		/* 16 nodes, 2059 days, 2554 outages; 512 nodes, 1359 days, 2461 outages. */
		settings->mtbf_us = is_16 ? 310 * hour_us : 6786 * hour_us;
	}
}

static int voter_count(const struct vrms_sim_scenario *scenario)
{
	int count = 0;

	for (int i = 0; i < scenario->node_count; i++) {
		count += scenario->node[i].votes > 0;
	}
	return count;
}

int vrms_sim_scenario_ring_count(const struct vrms_sim_scenario *scenario)
{
	int count = 0;

	for (int i = 0; i < scenario->node_count; i++) {
		count += !scenario->node[i].remote;
	}
	return count;
}

static void mark_remote_hosts(struct vrms_sim_scenario *scenario)
{
	int64_t left = scenario->settings.ring ?: scenario->node_count;

	VRMS_EACH_IN (node, scenario->node, scenario->node_count) {
		node->remote = node->remote || left-- <= 0;
		node->votes = node->remote ? 0 : node->votes;
	}
}

static void settle_strategy(struct vrms_sim_scenario *scenario)
{
	struct vrms_sim_settings *settings = &scenario->settings;
	const struct vrms_sim_constraints *all = scenario->constraints;
	bool has_scores = all[VRMS_SIM_LOCATION].count > 0 || all[VRMS_SIM_LIST].count > 0 ||
			  all[VRMS_SIM_COLOCATION].count > 0;

	if (has_scores && settings->strategy == VRMS_SIM_STRATEGY_NONE) {
		settings->strategy = VRMS_SIM_STRATEGY_UTILIZATION;
	}
	VRMS_EACH_IN (fault, scenario->fault, scenario->fault_count) {
		if (vrms_sim_fault_is_illness(fault->kind)) { /* The forecasts need scores. */
			settings->strategy = settings->strategy ?: VRMS_SIM_STRATEGY_BALANCED;
		}
	}
	if (has_scores && settings->policy == VRMS_SIM_PROXMOX) {
		vrms_sim_scenario_note(
		    scenario,
		    "Proxmox's manager ignores locations, colocations and fail-over lists");
	} else if (all[VRMS_SIM_LIST].count > 0) {
		vrms_sim_scenario_note(scenario,
				       "the fail-over lists are renewed only with vrmsd's plan = "
				       "keep (placement.policy = plan), and may then differ from "
				       "those that vrmsd would write");
	}
}

int vrms_sim_scenario_complete(struct vrms_sim_scenario *scenario, struct vrms_error *error)
{
	const struct vrms_sim_settings *settings = &scenario->settings;
	int rc = vrms_sim_scenario_populate(scenario, error);

	if (rc < 0) {
		return rc;
	}
	apply_preset(&scenario->settings);
	index_load(scenario);
	sort_faults(scenario);
	vrms_sim_scenario_merge_outages(scenario);
	mark_remote_hosts(scenario);
	int ring_count = vrms_sim_scenario_ring_count(scenario);

	if (ring_count == 0) {
		return vrms_error_set(error, -EINVAL,
				      "all hosts are remote hosts, so there is no ring");
	}
	if (settings->two_node && voter_count(scenario) != 2) {
		return vrms_error_set(error, -EINVAL, "two_node with %d nodes",
				      voter_count(scenario));
	}
	if (settings->model != VRMS_SIM_MODEL_NONE && settings->mtbf_us == 0) {
		return vrms_error_set(error, -EINVAL, "generate.model without generate.mtbf");
	}
	if (settings->tuner_always && !settings->tuner) {
		return vrms_error_set(error, -EINVAL, "vrmsd.tuner_always without vrmsd.tuner");
	}
	if (settings->vrmsd && settings->tuner && ring_count > VRMS_SIM_TUNER_NODES) {
		return vrms_error_set(error, -EINVAL, "vrmsd.tuner with %d nodes: it knows %d",
				      ring_count, VRMS_SIM_TUNER_NODES);
	}
	vrms_sim_scenario_default_device(scenario);
	settle_strategy(scenario);
	fill_in(scenario);
	return 0;
}
