/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/fakes/vm_world.h"

#include <check.h>
#include <errno.h>
#include <ftw.h>
#include <libvirt/libvirt.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/exit_status.h"

void fake_append(char *buffer, size_t bytes, const char *first, const char *second)
{
	size_t used = strlen(buffer);

	(void)snprintf(buffer + used, bytes - used, "%s%s", first, second);
}

/* --- Time ------------------------------------------------------------------------------- */

static int64_t get_now_ms(void *context)
{
	return ((struct fake_world *)context)->now_ms;
}

static void pass_time_at(struct fake_hypervisor *hypervisor, int64_t now_ms)
{
	for (size_t i = 0; i < hypervisor->domain_count; i++) {
		struct fake_domain *domain = &hypervisor->domains[i];

		if (domain->off_at_ms > 0 && now_ms >= domain->off_at_ms) {
			fake_domain_end(domain);
			if (hypervisor == &hypervisor->world->local) {
				hypervisor->world->has_process = false;
			}
		}
		if (domain->run_at_ms > 0 && now_ms >= domain->run_at_ms) {
			domain->run_at_ms = 0;
			domain->view.state = VIR_DOMAIN_RUNNING;
			domain->view.reason = VIR_DOMAIN_RUNNING_MIGRATED;
		}
	}
	if (hypervisor->back_at_ms > 0 && now_ms >= hypervisor->back_at_ms) {
		hypervisor->is_down = false;
	}
}

void fake_world_pass(struct fake_world *world, int64_t ms)
{
	world->now_ms += ms > 0 ? ms : 0;
	pass_time_at(&world->local, world->now_ms);
	pass_time_at(&world->target, world->now_ms);
}

static void sleep_for_ms(void *context, int64_t ms)
{
	fake_world_pass(context, ms);
}

/* --- The node ------------------------------------------------------------------------------------
 */

static bool is_its_process(const struct fake_world *world, const char *name)
{
	return world->has_process && (name == NULL || strcmp(world->process_name, name) == 0);
}

static int find_process(void *context, const char *name, pid_t *ret_pid,
			enum vrms_qemu_process_state *ret_state, struct vrms_error *error)
{
	struct fake_world *world = context;

	if (world->find_process_rc < 0) {
		return vrms_error_set(error, world->find_process_rc, "/proc: not readable");
	}
	if (!is_its_process(world, name)) {
		return vrms_error_set(error, -ESRCH, "no process");
	}
	*ret_pid = world->process_pid ?: VRMS_FORK_NO_PID;
	*ret_state = world->process_state;
	return 0;
}

static struct vrms_qemu_storage inspect_storage(void *context, const char *name, const char *xml,
						int64_t timeout_ms)
{
	struct fake_world *world = context;

	(void)name;
	(void)xml;
	fake_world_pass(world, world->storage.state == VRMS_STORAGE_HANGS ? timeout_ms : 0);
	return world->storage;
}

static int end_process(void *context, const char *name, int64_t grace_ms, int64_t deadline_ms,
		       struct vrms_error *error)
{
	struct fake_world *world = context;

	(void)grace_ms;
	if (!is_its_process(world, name)) {
		return 0;
	}
	world->end_process_count++;
	if (world->process_hangs) {
		fake_world_pass(world, deadline_ms - world->now_ms);
		return vrms_error_set(error, -ETIMEDOUT, "QEMU does not die");
	}
	world->has_process = false;
	for (size_t i = 0; i < world->local.domain_count && !world->libvirt_keeps_the_dead; i++) {
		fake_domain_end(&world->local.domains[i]);
	}
	return 0;
}

static void log_event(void *context, const char *event, const char *resource)
{
	(void)resource;
	((struct fake_world *)context)->last_event = event;
}

static bool has_migrated(void *context, const char *name)
{
	(void)name;
	return ((const struct fake_world *)context)->has_migrated;
}

static int run_program(void *context, const struct vrms_child_spec *spec,
		       struct vrms_child_result *result, struct vrms_error *error)
{
	struct fake_world *world = context;

	if (strcmp(spec->argv[0], "cibadmin") == 0 && strcmp(spec->argv[1], "--query") == 0) {
		bool is_later = world->later_cib != NULL && world->now_ms >= world->later_cib_at_ms;
		const char *answer = is_later ? world->later_cib : world->cib;
		char cache[128];

		(void)snprintf(cache, sizeof(cache), "%s/VirtualMachine-web.state", world->folder);
		world->had_cache_at_query = access(cache, F_OK) == 0;
		*result = (struct vrms_child_result){
		    .output = strdup((spec->argv[2] == NULL ? world->whole_cib : answer) ?: "")};
		return 0;
	}
	size_t index = world->program_count++;

	for (const char *const *word = spec->argv; *word != NULL; word++) {
		fake_append(world->programs, sizeof(world->programs),
			    strstr(*word, "vm-cib-status") ?: *word, word[1] == NULL ? "|" : " ");
	}
	*result = (struct vrms_child_result){.exit_code = 0};
	if (world->program_rc < 0) {
		return vrms_error_set(error, world->program_rc, "cannot be run");
	}
	if (world->exit_count > 0) {
		result->exit_code =
		    world->exit_codes[index < world->exit_count ? index : world->exit_count - 1];
	}
	result->output = strdup(world->program_output == NULL ? "" : world->program_output);
	result->errors = strdup("said on stderr\n");
	return 0;
}

/* --- Making one ----------------------------------------------------------------------------------
 */

static const char *lookup_nothing(void *context, const char *name)
{
	(void)context;
	(void)name;
	return NULL;
}

void fake_world_write_config(struct fake_world *world, const char *text)
{
	FILE *file = fopen(world->config_path, "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0) {
		abort();
	}
}

static void init_call(struct fake_world *world)
{
	struct vrms_error warning;

	world->call = (struct vrms_ocf_call){
	    .instance = "web",
	    .node = "node1",
	    .migrate_source = "node1",
	    .migrate_target = "node2",
	    .interval_ms = 10000,
	    .clock = &world->clock,
	    .lookup = lookup_nothing,
	};
	vrms_vm_config_read_leniently(&world->call, &world->config, &warning);
	world->config.config = world->config_path;
	world->config.hypervisor = "qemu:///system";
}

struct fake_world *fake_world_new(void)
{
	static char *const no_environment[] = {NULL};
	struct fake_world *world = calloc(1, sizeof(*world));

	if (world == NULL) {
		abort();
	}
	(void)strcpy(world->folder, "/tmp/vrms-test-XXXXXX");
	if (mkdtemp(world->folder) == NULL || setenv("HA_RSCTMP", world->folder, 1) < 0) {
		abort();
	}
	(void)snprintf(world->config_path, sizeof(world->config_path), "%s/web.xml", world->folder);
	fake_world_write_config(world, FAKE_CONFIG);
	world->now_ms = 1000000;
	world->storage.state = VRMS_STORAGE_WORKS;
	world->clock = (struct vrms_clock){
	    .context = world,
	    .now_ms = get_now_ms,
	    .sleep_ms = sleep_for_ms,
	};
	fake_hypervisor_init(world, &world->local);
	fake_hypervisor_init(world, &world->target);
	(void)strcpy(world->process_name, "web");
	world->migration_ms = 3000;
	init_call(world);
	world->vm.environment = no_environment;
	return world;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place)
{
	(void)status;
	(void)kind;
	(void)place;
	return remove(path);
}

void fake_world_free(struct fake_world *world)
{
	if (world == NULL) {
		return;
	}
	(void)nftw(world->folder, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
	free(world);
}

struct fake_domain *fake_world_boot(struct fake_world *world)
{
	world->has_process = true;
	return fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_RUNNING,
			      VIR_DOMAIN_RUNNING_BOOTED);
}

enum vrms_ocf_exit fake_world_run(struct fake_world *world, const char *action, int64_t timeout_ms)
{
	world->host = (struct vrms_vm_host){
	    .context = world,
	    .find_process = find_process,
	    .end_process = end_process,
	    .log_event = log_event,
	    .has_migrated = has_migrated,
	    .inspect_storage = inspect_storage,
	    .run_program = world->run_program ?: run_program,
	};

	world->call.action = action;
	world->call.timeout_ms = timeout_ms;
	world->call.deadline_ms = world->now_ms + timeout_ms;
	world->call.is_probe = strcmp(action, "monitor") == 0 && world->call.interval_ms == 0;
	world->vm = (struct vrms_vm){
	    .call = &world->call,
	    .config = &world->config,
	    .hypervisor = &world->local.port,
	    .host = &world->host,
	    .environment = world->vm.environment,
	};
	world->exit_code = VRMS_OCF_SUCCESS;
	vrms_error_clear(&world->error);

	int rc = vrms_vm_run_action(&world->vm, &world->exit_code, &world->error);
	vrms_vm_done(&world->vm);
	return rc < 0 ? vrms_vm_exit_for(action, rc) : world->exit_code;
}

bool fake_world_has_called(const struct fake_hypervisor *hypervisor, const char *operation)
{
	char word[64];

	(void)snprintf(word, sizeof(word), "%s ", operation);
	return strstr(hypervisor->calls, word) != NULL;
}

void fake_world_says(const struct fake_world *world, const char *expected)
{
	ck_assert_msg(strstr(world->error.text, expected) != NULL, "%s", world->error.text);
}

struct fake_domain *fake_world_add(struct fake_hypervisor *hypervisor, const char *name,
				   const char *uuid, int state, int reason)
{
	struct fake_domain *domain = NULL;

	for (size_t i = 0; i < hypervisor->domain_count; i++) {
		if (strcmp(hypervisor->domains[i].view.id.uuid, uuid) == 0) {
			domain = &hypervisor->domains[i];
		}
	}
	if (domain == NULL) {
		if (hypervisor->domain_count == FAKE_DOMAIN_MAX) {
			abort();
		}
		domain = &hypervisor->domains[hypervisor->domain_count++];
	}
	*domain = (struct fake_domain){.view = {.present = true, .state = state, .reason = reason}};
	(void)snprintf(domain->view.id.name, sizeof(domain->view.id.name), "%s", name);
	(void)snprintf(domain->view.id.uuid, sizeof(domain->view.id.uuid), "%s", uuid);
	return domain;
}

void fake_world_fail(struct fake_hypervisor *hypervisor, const char *operation, int rc,
		     const char *text)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(hypervisor->faults); i++) {
		if (hypervisor->faults[i].operation == NULL) {
			hypervisor->faults[i] =
			    (struct fake_fault){.operation = operation, .rc = rc, .text = text};
			return;
		}
	}
	abort();
}

void fake_domain_end(struct fake_domain *domain)
{
	domain->off_at_ms = 0;
	domain->view.state = VIR_DOMAIN_SHUTOFF;
	domain->view.reason = VIR_DOMAIN_SHUTOFF_SHUTDOWN;
	domain->view.present = domain->view.persistent;
}

int fake_hold_block_jobs(struct vrms_hypervisor *port, const char *uuid, bool holds,
			 struct vrms_error *error)
{
	(void)port;
	(void)uuid;
	(void)holds;
	(void)error;
	return 0;
}
