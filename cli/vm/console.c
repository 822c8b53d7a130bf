/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm console. */
#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"

/* The tunnel stays for as long as the viewer uses it. */
static int print_viewer(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	struct vrms_blueprint live VRMS_CLEANUP(vrms_blueprint_done) = {0};
	json_t *look = NULL;
	int rc = vrms_hosts_ask(errand, machine, machine->host, VRMS_VERB("look"), &look)
		     ?: vrms_blueprint_open(&live, vrms_field_text(look, "live"), machine->name,
					    errand->error);
	const xmlNode *screen = vrms_xml_child(live.devices, "graphics");
	const char *address = vrms_xml_get(screen, "listen") ?: "127.0.0.1",
		   *socket = vrms_xml_get(screen, "socket");
	long port = socket != NULL ? 5900 : strtol(vrms_xml_get(screen, "port") ?: "0", NULL, 10);

	if (rc < 0 || port <= 0) {
		return rc
			   ?: vrms_error_set(
				  errand->error, -ENODEV,
				  "%s has no screen (<graphics>); --serial opens its serial line",
				  machine->name);
	}
	const char *end =
	    socket
		?: vrms_errand_text(errand, strchr(address, ':') != NULL ? "[%s]:%ld" : "%s:%ld",
				    address, port);

	vrms_errand_say(errand, "commands",
			"ssh -f -o ExitOnForwardFailure=yes -L %ld:%s %s sleep 10 && remote-viewer "
			"%s://localhost:%ld",
			port, vrms_errand_quote(errand, end),
			vrms_errand_quote(errand, machine->host),
			vrms_xml_has(screen, "type", "spice") ? "spice" : "vnc", port);
	return 0;
}

/* 1: the console has ended because the VM left its host, and it runs on another now. */
static int follow(struct vrms_errand *errand, struct vrms_machine *machine)
{
	const char *before = machine->host;

	if (machine->id == NULL || vrms_errand_refresh(errand) < 0) {
		return 0;
	}
	vrms_machine_locate(errand, machine);
	if (!vrms_machine_is(machine, "migrating") && !vrms_machine_is(machine, "lost") &&
	    strcmp(machine->host ?: before, before) == 0) {
		return 0;
	}
	return vrms_commit_await(errand, machine, "moving", vrms_commit_is_running, NULL)
		   ?: strcmp(machine->host, before) != 0;
}

int vrms_work_console(struct vrms_errand *errand)
{
	struct vrms_machine *machine = NULL;
	const char *argv[VRMS_HOSTS_WORDS_MAX];
	int rc = errand->options.vnc && errand->options.serial
		     ? vrms_error_set(errand->error, -EINVAL, "one of --serial and --vnc")
		     : vrms_machine_open(errand, &machine);

	if (rc == 0 && vrms_machine_is(machine, "stopped")) {
		rc = vrms_error_set(errand->error, -ESRCH,
				    "%s does not run; \"vrms vm show\" says why", machine->name);
	}
	if (rc < 0 || errand->options.vnc) {
		return rc ?: print_viewer(errand, machine);
	}
	while ((rc = vrms_hosts_virsh(errand, machine, "console", argv)) > 0) {
		if (errand->options.show_cmd || errand->options.json) {
			vrms_errand_print_command(errand, argv);
			return 0;
		}
		rc = vrms_errand_spawn(errand, argv);
		int moved = follow(errand, machine);

		if (moved <= 0) {
			return moved ?: rc;
		}
		vrms_errand_say(errand, "notes", "%s has moved to %s", machine->name,
				machine->host);
	}
	return rc;
}
