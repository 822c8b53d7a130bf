/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * "vrms-lab vm ...": virtual machines as an admin of a lab sees them.
 */
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/parse.h"
#include "lab/cluster/cluster.h"
#include "lab/cluster/vm_files.h"
#include "lab/guest/vm.h"
#include "lab/node/command_rows.h"

enum { STOP_WAIT_MS = 150000 };

struct add_settings {
	int64_t memory_mib; /* 0: not given */
	const char *agent, *guest;
	struct vrms_lab_vm vm; /* with the options that need no conversion */
	struct vrms_texts params, hosts;
	bool files_only;
};

struct list_settings {
	bool json;
};

static int add_param(struct vrms_lab_vm *vm, const char *value, struct vrms_error *error)
{
	const char *equals = strchr(value, '=');

	if (equals == NULL || equals == value) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not NAME=VALUE", value);
	}
	if (vm->param_count == VRMS_LAB_VM_PARAMS_MAX) {
		return vrms_error_set(error, -E2BIG, "more than %d", VRMS_LAB_VM_PARAMS_MAX);
	}
	vm->params[vm->param_count++] = value;
	return 0;
}

static int check_duration(const char *name, const char *text, struct vrms_error *error)
{
	int64_t ms;
	int rc = text == NULL ? 0 : vrms_duration_parse(text, &ms, error);

	return rc < 0 ? vrms_error_wrap(error, rc, "--%s", name) : 0;
}

static int describe(const struct add_settings *settings, struct vrms_lab_vm *vm,
		    struct vrms_error *error)
{
	int rc = vrms_lab_agent_parse(settings->agent, &vm->agent, error);

	rc = rc < 0 ? rc : vrms_guest_kind_parse(settings->guest, &vm->guest, error);
	rc = rc < 0 ? rc : check_duration("monitor", vm->monitor, error);
	rc = rc < 0 ? rc : check_duration("deadline", vm->deadline, error);
	for (size_t i = 0; rc == 0 && i < settings->params.count; i++) {
		rc = add_param(vm, settings->params.rows[i], error);
	}
	vm->memory_mib = (int)settings->memory_mib;
	vm->hosts = settings->hosts.rows;
	vm->host_count = settings->hosts.count;
	return rc;
}

static int run_add(const struct vrms_call *call, struct vrms_error *error)
{
	const struct add_settings *settings = call->settings;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct vrms_lab_vm vm = settings->vm;

	if (describe(settings, &vm, error) < 0) {
		return VRMS_LAB_EXIT_USAGE;
	}
	int rc = vrms_lab_open(&vrms_lab_context_of(call)->place, &lab, error);

	rc = rc < 0 ? rc : vrms_lab_vm_complete(lab, call->argv[0], &vm, error);
	if (rc == 0 && settings->files_only) {
		rc = vrms_lab_vm_files_create(lab, &vm, error);
	} else if (rc == 0) {
		rc = vrms_lab_vm_add(lab, &vm, error);
	}
	return rc;
}

/* What the guest itself says; a record of zeros when it has said nothing. */
static struct vrms_guest_record read_guest(const struct vrms_lab *lab, const char *vm)
{
	struct vrms_guest_record record;

	return vrms_lab_vm_record_read(lab, vm, &record) == 0 ? record
							      : (struct vrms_guest_record){0};
}

static const char *state_of(const struct vrms_lab_resource *vm)
{
	if (vm->pending[0] != '\0') {
		return vm->pending;
	}
	if (vm->blocked) {
		return "Blocked";
	}
	return vm->failed ? "Failed" : vm->role;
}

static void print_rows(const struct vrms_lab *lab, const struct vrms_lab_view *view)
{
	printf("%-16s %-8s %-10s %6s  %-10s %5s %8s %5s\n", "NAME", "NODE", "STATE", "MEMORY",
	       "AGENT", "BOOTS", "TICKS", "FAILS");
	VRMS_EACH_IN (vm, view->resources, view->count) {
		if (!vrms_lab_resource_is_vm(vm)) {
			continue;
		}
		struct vrms_guest_record guest = read_guest(lab, vm->name);
		printf("%-16s %-8s %-10s %6d  %-10s %5u %8u %5u\n", vm->name,
		       vm->node[0] != '\0' ? vm->node : "-", state_of(vm),
		       vrms_lab_vm_memory_mib(lab, vm->name),
		       strstr(vm->agent, "heartbeat") != NULL ? "heartbeat" : "vrms",
		       guest.boot_count, guest.tick_count, guest.fail_count);
	}
}

static void print_json(const struct vrms_lab *lab, const struct vrms_lab_view *view)
{
	json_auto_t *list = json_array();

	VRMS_EACH_IN (vm, view->resources, view->count) {
		struct vrms_guest_record guest = read_guest(lab, vm->name);

		if (vrms_lab_resource_is_vm(vm)) {
			json_array_append_new(
			    list,
			    json_pack("{s:s, s:s?, s:s, s:b, s:i, s:s, s:i, s:i, s:i}", "name",
				      vm->name, "node", vm->node[0] != '\0' ? vm->node : NULL,
				      "state", state_of(vm), "failed", vm->failed, "memory_mib",
				      vrms_lab_vm_memory_mib(lab, vm->name), "agent", vm->agent,
				      "boot_count", (int)guest.boot_count, "tick_count",
				      (int)guest.tick_count, "fail_count", (int)guest.fail_count));
		}
	}
	json_dumpf(list, stdout, JSON_INDENT(2));
	putchar('\n');
}

static int run_list(const struct vrms_call *call, struct vrms_error *error)
{
	const struct list_settings *settings = call->settings;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	int rc = vrms_lab_open(&vrms_lab_context_of(call)->place, &lab, error);

	if (rc == 0) {
		rc = vrms_lab_cluster_view(lab, &view, error);
	}
	if (rc == 0 && settings->json) {
		print_json(lab, &view);
	} else if (rc == 0) {
		print_rows(lab, &view);
	}
	return rc;
}

/* 1: yes, 0: not yet. */
static int is_stopped(const struct vrms_lab *lab, const char *name, struct vrms_error *error)
{
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	int rc = vrms_lab_cluster_view(lab, &view, error);

	if (rc == 0) {
		const struct vrms_lab_resource *vm = vrms_lab_view_find(&view, name);
		rc = vm == NULL || (vm->node_count == 0 && vm->pending[0] == '\0');
	}
	return rc;
}

/* To delete what is not there succeeds. */
static int delete_template(const struct vrms_lab *lab, const char *name, struct vrms_error *error)
{
	const char *argv[] = {"cibadmin", "--delete", "--scope", "resources", "--xml-pipe", NULL};

	return vrms_lab_cluster_run(lab, argv,
				    vrms_format("<template id='%s-template'/>", name).text, NULL,
				    error);
}

/* Deletes the constraints of "vm add --on", which would keep the resource from being deleted. */
static int delete_locations(const struct vrms_lab *lab, const char *name, struct vrms_error *error)
{
	struct vrms_format xpath =
	    vrms_format("//rsc_location[@rsc='%s' and starts-with(@id, '%s-on-')]", name, name);
	const char *argv[] = {"cibadmin", "--delete-all", "--force", "--xpath", xpath.text, NULL};

	return vrms_lab_cluster_run(lab, argv, NULL, NULL, error);
}

static int delete_resource(const struct vrms_lab *lab, const char *name, struct vrms_error *error)
{
	const char *stop[] = {"crm_resource",      "--resource",  name,
			      "--set-parameter",   "target-role", "--meta",
			      "--parameter-value", "Stopped",     NULL};
	const char *delete[] = {"crm_resource", "--resource", name, "--resource-type",
				"primitive",    "--delete",   NULL};
	struct vrms_deadline deadline = vrms_deadline_in(NULL, STOP_WAIT_MS);
	int rc = vrms_lab_cluster_run(lab, stop, NULL, NULL, error);

	while (rc == 0) {
		rc = is_stopped(lab, name, error);
		if (rc == 0 && !vrms_deadline_pause(&deadline, 200)) {
			rc = vrms_error_set(error, -ETIMEDOUT, "%s does not stop", name);
		}
	}
	rc = rc < 0 ? rc : delete_locations(lab, name, error);
	rc = rc < 0 ? rc : vrms_lab_cluster_run(lab, delete, NULL, NULL, error);
	return rc < 0 ? rc : delete_template(lab, name, error);
}

static int remove_vm(const struct vrms_lab *lab, const char *name, bool is_resource,
		     struct vrms_error *error)
{
	int rc = 0;

	if (!is_resource && access(vrms_lab_vm_xml_path(lab, name).text, F_OK) < 0) {
		return vrms_error_set(error, -ENOENT, "there is no VM \"%s\"", name);
	}
	if (is_resource) {
		rc = delete_resource(lab, name, error);
	}
	return rc < 0 ? rc : vrms_lab_vm_files_remove(lab, name, error);
}

static int run_remove(const struct vrms_call *call, struct vrms_error *error)
{
	char **argv = call->argv;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	int rc = vrms_lab_open(&vrms_lab_context_of(call)->place, &lab, error);

	if (rc == 0) {
		rc = vrms_lab_vm_name_check(argv[0], error);
	}
	if (rc == 0) {
		rc = vrms_lab_cluster_view(lab, &view, error);
	}
	if (rc == 0) {
		rc = remove_vm(lab, argv[0], vrms_lab_view_find(&view, argv[0]) != NULL, error);
	}
	return rc;
}

static int run_order(const struct vrms_call *call, struct vrms_error *error)
{
	char **argv = call->argv;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	enum vrms_guest_order order;
	int rc = vrms_lab_open(&vrms_lab_context_of(call)->place, &lab, error);

	if (rc == 0) {
		rc = vrms_lab_vm_name_check(argv[0], error);
	}
	if (rc == 0) {
		rc = vrms_guest_order_parse(argv[1], &order, error);
	}
	if (rc == 0) {
		rc = vrms_guest_order_write(vrms_lab_vm_disk_path(lab, argv[0]).text, order, error);
	}
	return rc;
}

static const struct vrms_param add_options[] = {
    {.name = "memory",
     .option = 'm',
     VRMS_INTEGER_IN(struct add_settings, memory_mib),
     .value = "MIB",
     .minimum = 1,
     .maximum = VRMS_LAB_VM_MEMORY_MIB_MAX,
     .shortdesc = "the memory in MiB (default: 16, or 96 for Linux)"},
    {.name = "agent",
     .option = 'a',
     VRMS_STRING_IN(struct add_settings, agent),
     .value = "AGENT",
     .fallback = "vrms",
     .shortdesc = "the resource agent: vrms or heartbeat"},
    {.name = "guest",
     .option = 'g',
     VRMS_STRING_IN(struct add_settings, guest),
     .value = "GUEST",
     .fallback = "bootsector",
     .shortdesc = "the guest: bootsector or linux"},
    {.name = "param",
     .option = 'p',
     VRMS_LIST_IN(struct add_settings, params),
     .value = "NAME=VALUE",
     .shortdesc = "a parameter of the agent"},
    {.name = "monitor",
     VRMS_STRING_IN(struct add_settings, vm.monitor),
     .value = "TIME",
     .shortdesc = "the interval of the monitor (default: 10s)"},
    {.name = "deadline",
     VRMS_STRING_IN(struct add_settings, vm.deadline),
     .value = "TIME",
     .shortdesc = "the time-out of start and stop (default: 90s)"},
    {.name = "disk",
     VRMS_STRING_IN(struct add_settings, vm.disk),
     .value = "PATH",
     .shortdesc = "the disk's path on the hosts (default: /srv/disk/NAME.raw)"},
    {.name = "on",
     VRMS_LIST_IN(struct add_settings, hosts),
     .later = true,
     .value = "HOST",
     .shortdesc = "let it run only on the hosts so named, and prefer them in this order"},
    {.name = "template",
     VRMS_FLAG_IN(struct add_settings, vm.has_template),
     .shortdesc = "take the agent, parameters and operations from a resource template"},
    {.name = "net",
     VRMS_FLAG_IN(struct add_settings, vm.has_card),
     .later = true,
     .shortdesc = "give the VM a network card on the bridge \"guests\""},
    {.name = "files-only",
     VRMS_FLAG_IN(struct add_settings, files_only),
     .shortdesc = "create only the XML and the disk, and no resource"},
};

static const struct vrms_param list_options[] = {
    {.name = "json", VRMS_FLAG_IN(struct list_settings, json), .shortdesc = "print JSON"},
};

static const struct vrms_command *vm_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "add",
		.arguments = "NAME",
		.summary = "Create a VM and add it to the cluster",
		.example = "vrms-lab vm add vm1",
		VRMS_LAB_OPTIONS(add_options, struct add_settings),
		.run = run_add,
	    },
	    {
		.name = "list",
		.summary = "Show each VM's host and the last message of its guest",
		.example = "vrms-lab vm list",
		VRMS_LAB_OPTIONS(list_options, struct list_settings),
		.run = run_list,
	    },
	    {
		.name = "remove",
		.arguments = "NAME",
		.summary = "Stop a VM and remove it with its disk",
		.example = "vrms-lab vm remove vm1",
		.run = run_remove,
	    },
	    {
		.name = "order",
		.arguments = "NAME ORDER",
		.summary = "Make a guest misbehave",
		.example = "vrms-lab vm order vm1 panic",
		.details = "After \"deaf\" the guest ignores the power button, until it gets "
			   "\"obey\".  The\nother orders are panic, watchdog, reboot, off and "
			   "hang.  A running guest reacts\nwithin about a second.",
		.run = run_order,
	    },
	    {NULL},
	};

	return rows;
}

const struct vrms_command *vrms_lab_vm_rows(void)
{
	static vrms_command_rows *const parts[] = {vm_rows, NULL};
	static const struct vrms_command rows[] = {
	    {"vm", .summary = "Add, list and remove VMs, and make their guests misbehave",
	     .parts = parts, .example = "vrms-lab vm add web1"},
	    {NULL},
	};

	return rows;
}
