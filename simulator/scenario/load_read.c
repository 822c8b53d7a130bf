/* load_read.c - load of VMs over time, from files.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "simulator/scenario/rows.h"

enum form { FORM_ROWS, FORM_SAMPLES, FORM_MACHINES };

/* Columns, in the order of the headings below. */
enum { ROW_VM };
enum { SAMPLE_END, SAMPLE_VM, SAMPLE_DURATION, SAMPLE_MHZ };
enum { MACHINE_VM, MACHINE_VCPU, MACHINE_MHZ, MACHINE_KB };

static const struct vrms_csv_table_form forms[] = {
    [FORM_ROWS] = {.column = {"vm", "t0"}},
    [FORM_SAMPLES] = {.column = {"end_s", "vm", "duration_s", "cpu_mhz"}, .is_open = true},
    [FORM_MACHINES] = {.column = {"vm", "vcpu", "cpu_capacity_mhz", "mem_kb"}, .is_open = true},
};

struct reader {
	struct vrms_sim_scenario *scenario;
	int form;
	int known_vms;  /* the number of VMs before this file */
	int64_t *at_us; /* ROWS: of each cell; -1: it is no load */
	int last_vm;    /* samples of one VM mostly follow each other */
};

bool vrms_sim_load_is(const char *text)
{
	struct vrms_csv_table *table VRMS_CLEANUP(vrms_csv_table_closep) = NULL;

	return vrms_csv_table_open(text, forms, VRMS_COUNT_OF(forms), &table, NULL) != -ENOENT;
}

/* "t300": the time of a column.  Others, "remarks" or the VM's name, have none. */
static int read_heading(const char *text, int64_t *ret_us, struct vrms_error *error)
{
	const char *digits = text + strcspn(text, "0123456789");
	char *end;
	double seconds = strtod(digits, &end);

	*ret_us = -1;
	if ((text[0] != 't' && text[0] != 'T') ||
	    strspn(text + 1, " _") != (size_t)(digits - text - 1) || digits[0] == '\0') {
		return 0;
	}
	if (*end != '\0' || !(seconds >= 0 && seconds <= 4e9)) {
		return vrms_error_set(error, -EINVAL, "the heading \"%s\" is not tSECONDS", text);
	}
	*ret_us = (int64_t)(seconds * 1e6);
	return 0;
}

static int read_headings(struct reader *reader, const struct vrms_csv_table *table,
			 struct vrms_error *error)
{
	int count = vrms_csv_table_heading_count(table), rc = 0;

	reader->at_us = vrms_xcalloc((size_t)count, sizeof(*reader->at_us));
	for (int i = 0; i < count && rc == 0; i++) {
		rc = read_heading(vrms_csv_table_heading(table, i), &reader->at_us[i], error);
	}
	return rc;
}

static void add_point(struct vrms_sim_scenario *scenario, int vm, int64_t at_us, double pct)
{
	*VRMS_APPEND(scenario->load, scenario->load_count) =
	    (struct vrms_sim_load_point){.from_us = at_us, .vm = vm, .pct = (float)pct};
}

/* A name in another letter case means a VM of an earlier file, but not one of this file. */
static int add_vm(struct reader *reader, const char *name, struct vrms_error *error)
{
	int vm = reader->known_vms > 0 ? vrms_sim_scenario_typed_vm(reader->scenario, name) : -1;

	return vm >= 0 && vm < reader->known_vms
		   ? vm
		   : vrms_sim_scenario_add_vm(reader->scenario, name, error);
}

/* A VM by row: its name, then percent of its CPUs for each column. */
static int read_loads(struct reader *reader, struct vrms_csv_table *table, struct vrms_error *error)
{
	const char *name;
	size_t before = reader->scenario->load_count;
	int rc = vrms_csv_table_text(table, ROW_VM, &name, error);
	int vm = rc < 0 ? rc : add_vm(reader, name, error);

	if (vm >= reader->known_vms) {
		reader->scenario->vm[vm].is_from_loads = true;
	}
	rc = vm < 0 ? vm : 0;
	for (int i = 0; rc == 0 && i < vrms_csv_table_heading_count(table); i++) {
		double pct = 0;

		if (reader->at_us[i] >= 0) {
			rc = vrms_csv_table_cell_number(table, i, 0, 1000, &pct, error);
			add_point(reader->scenario, vm, reader->at_us[i], pct);
		}
	}
	if (rc < 0) {
		reader->scenario->load_count = before; /* half a row is none */
	}
	return rc;
}

static int find_vm(struct reader *reader, const char *name)
{
	if (reader->last_vm < reader->scenario->vm_count &&
	    strcmp(reader->scenario->vm[reader->last_vm].name, name) == 0) {
		return reader->last_vm;
	}
	return vrms_sim_scenario_typed_vm(reader->scenario, name);
}

/* end_s,vm,duration_s,cpu_mhz: the mean over the time that ends at end_s. */
static int read_sample(struct reader *reader, struct vrms_csv_table *table,
		       struct vrms_error *error)
{
	double end_s = 0, duration_s = 0, mhz = 0;
	const char *name;
	int rc = vrms_csv_table_number(table, SAMPLE_END, 0, 4e9, &end_s, error);

	rc = rc < 0 ? rc : vrms_csv_table_text(table, SAMPLE_VM, &name, error);
	rc = rc < 0 ? rc
		    : vrms_csv_table_number(table, SAMPLE_DURATION, 0, end_s, &duration_s, error);
	rc = rc < 0 ? rc : vrms_csv_table_number(table, SAMPLE_MHZ, 0, 1e9, &mhz, error);
	if (rc < 0) {
		return rc;
	}
	int vm = find_vm(reader, name);

	if (vm < 0 || !(reader->scenario->vm[vm].capacity_mhz > 0)) {
		return vrms_error_set(error, -ENOENT,
				      "the capacity of \"%s\" is not known: the file of machines "
				      "comes first",
				      name);
	}
	reader->last_vm = vm;
	add_point(reader->scenario, vm, (int64_t)((end_s - duration_s) * 1e6),
		  mhz / reader->scenario->vm[vm].capacity_mhz * 100);
	return 0;
}

static int read_machine(struct reader *reader, struct vrms_csv_table *table,
			struct vrms_error *error)
{
	const char *name;
	double vcpu = 0, mhz = 0, kb = 0;
	int rc = vrms_csv_table_text(table, MACHINE_VM, &name, error);

	rc = rc < 0 ? rc : vrms_csv_table_number(table, MACHINE_VCPU, 1, 100000, &vcpu, error);
	rc = rc < 0 ? rc : vrms_csv_table_number(table, MACHINE_MHZ, 1, 1e9, &mhz, error);
	rc = rc < 0 ? rc : vrms_csv_table_number(table, MACHINE_KB, 1, 1e12, &kb, error);

	int vm = rc < 0 ? rc : add_vm(reader, name, error);

	if (vm < 0) {
		return vm;
	}
	reader->scenario->vm[vm].cores = (int64_t)vcpu;
	reader->scenario->vm[vm].memory = (int64_t)(kb * 1024);
	reader->scenario->vm[vm].capacity_mhz = mhz;
	return 0;
}

static int read_row(void *context, struct vrms_csv_table *table, struct vrms_error *error)
{
	struct reader *reader = context;

	switch (reader->form) {
	case FORM_ROWS:
		return read_loads(reader, table, error);
	case FORM_SAMPLES:
		return read_sample(reader, table, error);
	default:
		return read_machine(reader, table, error);
	}
}

int vrms_sim_load_read(struct vrms_sim_scenario *scenario, const char *text,
		       const struct vrms_sim_trace_options *options, struct vrms_error *error)
{
	struct vrms_csv_table *table VRMS_CLEANUP(vrms_csv_table_closep) = NULL;
	struct reader reader = {.scenario = scenario, .known_vms = scenario->vm_count};
	int rc;

	reader.form = vrms_csv_table_open(text, forms, VRMS_COUNT_OF(forms), &table, error);
	rc = reader.form;
	if (reader.form == FORM_ROWS) {
		rc = read_headings(&reader, table, error);
	}
	if (rc < 0) {
		rc = vrms_error_wrap(error, rc, "%s", options->path);
	} else {
		rc = vrms_sim_rows_read(scenario, table, options, read_row, &reader, error);
	}
	free(reader.at_us);
	return rc;
}
