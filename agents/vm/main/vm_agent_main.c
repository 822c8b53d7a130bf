/* vm_agent_main.c - the full agent: every action, with libvirt.
 *
 * The installed agent (vm_front.c) becomes this program for everything that
 * it does not answer by itself.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "hypervisor/libvirt/hypervisor_libvirt.h"
#include "agents/vm/utilization.h"
#include "agents/vm/vm.h"
#include "agents/vm/exit_status.h"
#include "common/clock.h"
#include "common/log.h"

static enum vrms_utilization_wish wish(bool autoset, bool unset)
{
	if (autoset) {
		return VRMS_UTILIZATION_SET;
	}
	return unset ? VRMS_UTILIZATION_UNSET : VRMS_UTILIZATION_LEAVE;
}

enum { SIZE_PERCENT = 50, NOTE_MS = 60000 };

static int measure(struct vrms_vm *vm, struct vrms_domain_size *ret_size, struct vrms_error *error)
{
	struct vrms_domain_view domain;
	struct vrms_hypervisor *hypervisor = vm->hypervisor;

	hypervisor->deadline_ms = vrms_vm_share_ms(vm, SIZE_PERCENT);
	int rc = hypervisor->ops->find(hypervisor, vm->ids[0].name, &domain, error);

	if (rc < 0) {
		return rc;
	}
	return hypervisor->ops->get_size(hypervisor, domain.id.uuid, ret_size, error);
}

/* Returns only when there is nothing to do, or it cannot be done: then that is logged. */
static void update_utilization(struct vrms_vm *vm)
{
	const struct vrms_vm_config *config = vm->config;
	enum vrms_utilization_wish cpu =
	    wish(config->autoset_utilization_cpu, config->unset_utilization_cpu);
	enum vrms_utilization_wish host_memory =
	    wish(config->autoset_utilization_host_memory, config->unset_utilization_host_memory);
	enum vrms_utilization_wish hv_memory =
	    wish(config->autoset_utilization_hv_memory, config->unset_utilization_hv_memory);
	struct vrms_domain_size size;
	struct vrms_error error = {.text = ""};

	if (cpu == VRMS_UTILIZATION_LEAVE && host_memory == VRMS_UTILIZATION_LEAVE &&
	    hv_memory == VRMS_UTILIZATION_LEAVE) {
		return;
	}
	if (measure(vm, &size, &error) < 0) {
		vrms_log(LOG_INFO, "%s: size not known: %s", vrms_vm_name(vm), error.text);
		return;
	}
	const struct vrms_utilization wanted = {
	    .resource = vm->call->instance,
	    .items = {[VRMS_UTILIZATION_CPU] = {cpu, size.cpu_count},
		      [VRMS_UTILIZATION_HOST_MEMORY] = {host_memory, size.memory_mib},
		      [VRMS_UTILIZATION_HV_MEMORY] = {hv_memory, size.memory_mib}},
	};

	if (vrms_utilization_is_due(&wanted, vrms_clock_date_s()) &&
	    vrms_utilization_exec(&wanted, VRMS_OCF_SUCCESS, vrms_ocf_call_left_ms(vm->call, 0),
				  &error) < 0) {
		vrms_log(LOG_WARNING, "%s: utilization: %s", vrms_vm_name(vm), error.text);
	}
}

/* The actions of ocf:heartbeat:VirtualDomain that set it: all that run a monitor. */
static bool sets_utilization(const char *action)
{
	return strcmp(action, "start") == 0 || strcmp(action, "monitor") == 0 ||
	       strcmp(action, "status") == 0 || strcmp(action, "migrate_from") == 0;
}

static int run_in_time(struct vrms_vm *vm, enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct vrms_hypervisor *hypervisor VRMS_CLEANUP(vrms_hypervisor_libvirt_freep) = NULL;
	int rc = vrms_hypervisor_libvirt_new(vm->config->hypervisor, vm->call->clock, &hypervisor,
					     error);

	if (rc < 0) {
		return rc;
	}
	vm->hypervisor = hypervisor;
	rc = vrms_vm_run_action(vm, ret_exit, error);
	if (rc == 0 && *ret_exit == VRMS_OCF_SUCCESS && sets_utilization(vm->call->action)) {
		update_utilization(vm);
	}
	vrms_vm_done(vm);
	return rc;
}

static int run(const struct vrms_ocf_call *call, const void *given, enum vrms_ocf_exit *ret_exit,
	       struct vrms_error *error)
{
	struct vrms_vm_config config;
	struct vrms_vm vm = {
	    .call = call,
	    .config = &config,
	    .host = vrms_vm_host_system(),
	    .environment = environ,
	};
	int rc = 0;

	if (strcmp(call->action, "validate-all") == 0) {
		vm.config = given;
	} else if (strcmp(call->action, "start") == 0) {
		/* This fails for parameters that are wrong on every host. */
		rc = vrms_vm_config_read_for_start(call, &config, error);
	} else {
		struct vrms_error warning = {.text = ""};

		vrms_vm_config_read_leniently(call, &config, &warning);
		if (warning.text[0] != '\0') {
			vrms_log(LOG_WARNING, "%s: %s", call->instance, warning.text);
		}
	}
	if (rc < 0) {
		return rc;
	}
	rc = run_in_time(&vm, ret_exit, error);
	if (rc < 0) {
		*ret_exit = vrms_vm_exit_for(call->action, rc);
	}
	return 0;
}

/* vm-watch runs "vm-agent note-disks RESOURCE CONFIG URI".  Pacemaker does not know this action. */
static int note_disks(char **argv)
{
	const struct vrms_ocf_call call = {.action = argv[1],
					   .instance = argv[2],
					   .clock = vrms_clock_system(),
					   .deadline_ms = vrms_now_ms() + NOTE_MS};
	const struct vrms_vm_config config = {.config = argv[3], .hypervisor = argv[4]};
	struct vrms_vm vm = {.call = &call, .config = &config, .host = vrms_vm_host_system()};
	enum vrms_ocf_exit code = VRMS_OCF_ERR_GENERIC;
	struct vrms_error error;

	vrms_log_open("vm-agent", false);
	if (run_in_time(&vm, &code, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: its disks are not recorded: %s", call.instance,
			 error.text);
	}
	return (int)code;
}

/* A libvirtd that is restarted is an error of one call.  Unlike SIG_IGN this is not inherited by
 * scripts and programs that the agent runs. */
static void ignore_signal(int signal)
{
	(void)signal;
}

int main(int argc, char **argv)
{
	struct vrms_vm_agent table;

	(void)signal(SIGPIPE, ignore_signal);
	if (argc == 5 && strcmp(argv[1], "note-disks") == 0) {
		_exit(note_disks(argv));
	}
	vrms_vm_agent_init(&table, run);
	int code = vrms_ocf_main(&table.agent, argc, argv);
	/* A thread may still hang in libvirt, holding its locks: no atexit functions. */
	(void)fflush(stdout);
	_exit(code);
}
