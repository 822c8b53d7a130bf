/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm console". */
#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"

/* Prints a command that opens an ssh tunnel and a viewer.  ssh keeps the tunnel open for as long as
 * the viewer uses it. */
static int print_viewer(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	struct vrms_xml_edit live VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	json_t *info = NULL;
	int rc = vrms_hosts_inspect(task, vm, vm->host, "live", &info, &live);

	if (rc < 0) {
		return rc;
	}
	const xmlNode *screen = vrms_xml_child(live.devices, "graphics");
	const char *address = vrms_xml_get(screen, "listen") ?: "127.0.0.1";
	const char *end = vrms_xml_get(screen, "socket");
	long port = end != NULL ? 5900 : strtol(vrms_xml_get(screen, "port") ?: "0", NULL, 10);

	if (port <= 0) {
		return vrms_error_set(
		    task->error, -ENODEV,
		    "%s has no screen (<graphics>); --serial opens its serial line", vm->name);
	}
	end = end
		  ?: vrms_task_text(task, strchr(address, ':') != NULL ? "[%s]:%ld" : "%s:%ld",
				    address, port);
	vrms_task_print(task, "commands",
			"ssh -f -o ExitOnForwardFailure=yes -L %ld:%s %s sleep 10 && remote-viewer "
			"%s://localhost:%ld",
			port, vrms_task_quote(task, end), vrms_task_quote(task, vm->host),
			vrms_xml_has(screen, "type", "spice") ? "spice" : "vnc", port);
	return 0;
}

/* Returns 1 when the console has ended because the VM left its host, once the VM runs on another
 * one. */
static int follow(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	const char *before = vm->host;

	if (vm->id == NULL || vrms_managed_vm_refresh(task, vm) < 0 ||
	    (!vrms_managed_vm_is(vm, "migrating") && !vrms_managed_vm_is(vm, "lost") &&
	     strcmp(vm->host ?: before, before) == 0)) {
		return 0;
	}
	int rc = vrms_commit_await(task, vm, "moving", vrms_commit_is_running, NULL);

	return rc < 0 ? rc : strcmp(vm->host, before) != 0;
}

int vrms_work_console(struct vrms_task *task)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	struct vrms_managed_vm *vm = NULL;
	const char *argv[VRMS_HOSTS_ARGS_MAX];

	if (options->vnc && options->serial) {
		return vrms_error_set(task->error, -EINVAL,
				      "--serial and --vnc exclude each other");
	}
	if (options->stdio && (!options->vnc || options->show_cmd || task->options.json)) {
		return vrms_error_set(task->error, -EINVAL,
				      "--stdio needs --vnc, without --show-cmd and --json");
	}
	int rc = vrms_managed_vm_open(task, &vm);

	if (rc < 0) {
		return rc;
	}
	if (vrms_managed_vm_is(vm, "stopped")) {
		return vrms_error_set(task->error, -ESRCH,
				      "%s does not run; \"vrms vm show\" says why", vm->name);
	}
	if (options->vnc) {
		return options->stdio ? vrms_console_relay(task, vm) : print_viewer(task, vm);
	}
	while ((rc = vrms_hosts_virsh(task, vm, "console", argv)) > 0) {
		if (options->show_cmd || task->options.json) {
			vrms_task_print_command(task, argv);
			return 0;
		}
		rc = vrms_task_spawn(task, argv);
		int moved = follow(task, vm);

		if (moved <= 0) {
			return moved < 0 ? moved : rc;
		}
		VRMS_SAY(task, "%s has moved to %s", vm->name, vm->host);
	}
	return rc;
}
