/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm.h"

#include <errno.h>
#include <libvirt/libvirt.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/vfs.h>

#include "agents/vm/vm_record.h"
#include "common/array.h"
#include "common/file.h"
#include "common/fork_call.h"
#include "common/host.h"
#include "common/log.h"
#include "hypervisor/records/move_record.h"

/* --- Who it is ------------------------------------------------------------------- */

enum { CONFIG_PERCENT = 20, CONFIG_MS_MAX = 3000 };

/* A file server answers each statfs(2) itself, whereas a read may come from the cache. */
static void touch_storage(void *data)
{
	const char *path = *(const char **)data;
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s", path);
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	struct statfs space;

	if (text == NULL || statfs(path, &space) < 0 ||
	    vrms_domain_xml_parse(text, strlen(text), path, &xml, NULL) < 0) {
		return;
	}
	VRMS_EACH_IN (drive, xml->drives, xml->drive_count) {
		if (drive->device == VRMS_DRIVE_DISK) {
			(void)!statfs(drive->path, &space);
		}
	}
}

/* A monitor that timed out would have the guest restarted, although the guest is only waiting for
 * the same storage.  Without the definition, a monitor touches no shared storage, and takes the
 * domain's name from the agent's memory. */
static bool must_skip_config(const struct vrms_vm *vm)
{
	const char *path = vm->config->config;
	int64_t limit_ms =
	    vrms_vm_share_up_to_ms(vm, CONFIG_PERCENT, CONFIG_MS_MAX) - vrms_vm_now_ms(vm);

	return vm->has_run_here && strcmp(vm->call->action, "monitor") == 0 &&
	       vrms_fork_call(touch_storage, &path, sizeof(path), limit_ms, NULL) == -ETIMEDOUT;
}

static int read_config(struct vrms_vm *vm, struct vrms_error *error)
{
	const char *path = vm->config->config;

	if (path == NULL || path[0] == '\0') {
		return vrms_error_set(error, -EINVAL, "config: required, not set");
	}
	if (must_skip_config(vm)) {
		return vrms_error_set(error, -ETIMEDOUT,
				      "config: the storage of %s or of a disk hangs", path);
	}

	int rc = vrms_vm_config_identify(path, &vm->config_id, error);
	if (rc == 0) {
		rc = vrms_file_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &vm->xml_text, &vm->xml_bytes,
				    error);
	}
	if (rc == 0) {
		rc = vrms_domain_xml_parse(vm->xml_text, vm->xml_bytes, path, &vm->xml, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "config") : 0;
}

static void add_id(struct vrms_vm *vm, const char *name, const char *uuid)
{
	for (size_t i = 0; i < vm->id_count; i++) {
		if (strcmp(vm->ids[i].name, name) == 0) {
			return;
		}
	}

	struct vrms_domain_id *id = &vm->ids[vm->id_count++];
	(void)snprintf(id->name, sizeof(id->name), "%s", name);
	(void)snprintf(id->uuid, sizeof(id->uuid), "%s", uuid);
}

enum { MARK_PERCENT = 40, MARK_STEP_MS = 250 }; /* of the time left, for libvirt's answer */

static bool has_any_machine(const struct vrms_vm *vm)
{
	pid_t pid;
	enum vrms_qemu_process_state state;
	struct vrms_error error;

	return vm->host->find_process(vm->host->context, NULL, &pid, &state, &error) != -ESRCH;
}

/* A machine that has migrated here needs no config for that.  One of those that run here may be it:
 * a libvirtd that is being restarted is waited for. */
static void identify_by_mark(struct vrms_vm *vm)
{
	struct vrms_domain_view domain = {.present = false};
	struct vrms_error error = {.text = ""};
	struct vrms_deadline deadline =
	    vrms_deadline_at(vm->call->clock, vrms_vm_share_ms(vm, MARK_PERCENT));
	int rc;

	vm->hypervisor->deadline_ms = deadline.end_ms;
	do {
		rc = vm->hypervisor->definition->find_marked(vm->hypervisor, vm->call->instance,
							     &domain, &error);
	} while (rc == -ENOTCONN && has_any_machine(vm) &&
		 vrms_deadline_pause_within(&deadline, MARK_STEP_MS));
	if (rc == 0 && domain.present) {
		vrms_log(LOG_NOTICE, "%s: %s; \"%s\" has migrated here as this resource",
			 vm->call->instance, vm->config_error.text, domain.id.name);
		add_id(vm, domain.id.name, domain.id.uuid);
	}
	vm->is_mark_unknown = rc < 0;
}

/* "/srv/vm/web.xml" is called after "web", as libvirt's own files are; and so are resources. */
static void identify_by_guess(struct vrms_vm *vm)
{
	char name[VRMS_DOMAIN_NAME_BYTES];

	(void)snprintf(name, sizeof(name), "%s", basename(vm->config->config ?: ""));
	char *dot = strrchr(name, '.');
	if (dot != NULL) {
		*dot = '\0';
	}
	if (name[0] != '\0') {
		add_id(vm, name, "");
		add_id(vm, vm->call->instance, "");
		vm->is_guess = true;
	}
}

int vrms_vm_identify(struct vrms_vm *vm, struct vrms_error *error)
{
	struct vrms_vm_memory memory;
	struct vrms_error memory_error = {.text = ""};

	int rc = vrms_vm_memory_read(vm->call->instance, &memory, &memory_error);
	vm->has_run_here = rc == 0 && memory.is_running;
	vm->may_be_starting = rc == 0 && memory.is_starting;

	vrms_error_clear(&vm->config_error);
	vm->config_rc = read_config(vm, &vm->config_error);
	vm->id_count = 0;
	if (rc == 0 && (memory.is_running || memory.is_starting || vm->xml == NULL)) {
		add_id(vm, memory.id.name, memory.id.uuid);
	} else if (rc < 0 && rc != -ENOENT) {
		vrms_log(LOG_WARNING, "%s", memory_error.text);
	}
	if (vm->xml != NULL) {
		add_id(vm, vm->xml->name, vm->xml->uuid);
	}
	if (vm->id_count == 0) {
		identify_by_mark(vm);
	}
	if (vm->id_count == 0) {
		identify_by_guess(vm);
	}
	if (vm->id_count == 0) {
		*error = vm->config_error;
		return vm->config_rc;
	}
	return 0;
}

void vrms_vm_done(struct vrms_vm *vm)
{
	free(VRMS_TAKE(vm->xml_text));
	vrms_domain_xml_free(VRMS_TAKE(vm->xml));
}

const char *vrms_vm_name(const struct vrms_vm *vm)
{
	return vm->id_count > 0 ? vm->ids[0].name : vm->call->instance;
}

/* "qemu:///system" and "qemu+unix:///session?x=y" are local, "qemu+ssh://host/system" is not. */
bool vrms_vm_is_local_qemu(const struct vrms_vm *vm)
{
	const char *uri = vrms_param_is_set(vm->config->hypervisor)
			      ? vm->config->hypervisor
			      : vrms_getenv("LIBVIRT_DEFAULT_URI", "qemu:///system");

	const char *slashes = strstr(uri, "://");
	return strncmp(uri, "qemu", 4) == 0 && (uri[4] == ':' || uri[4] == '+') &&
	       slashes != NULL && slashes[3] == '/';
}

/* --- How it is ------------------------------------------------------------------- */

int64_t vrms_vm_share_up_to_ms(const struct vrms_vm *vm, int percent, int64_t most_ms)
{
	enum { MIGRATE_STEPS_MS = 300000 };
	int64_t left_ms = vrms_ocf_call_left_ms(vm->call, 0);

	/* The long time-out of migrate_to is meant for the copy, and not for a step that hangs. */
	if (left_ms > MIGRATE_STEPS_MS && strcmp(vm->call->action, "migrate_to") == 0) {
		left_ms = MIGRATE_STEPS_MS;
	}
	return vrms_vm_now_ms(vm) + MIN(left_ms * percent / 100, most_ms);
}

int64_t vrms_vm_share_ms(const struct vrms_vm *vm, int percent)
{
	return vrms_vm_share_up_to_ms(vm, percent, INT64_MAX);
}

int vrms_vm_run_program(const struct vrms_vm *vm, const char *const *argv, int64_t timeout_ms,
			struct vrms_child_result *result, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = timeout_ms};

	return vm->host->run_program(vm->host->context, &spec, result, error);
}

bool vrms_vm_may_still_happen(int rc)
{
	return rc == -ETIMEDOUT || rc == -ENOTCONN;
}

struct vrms_domain_xml *vrms_vm_read_domain(struct vrms_vm *vm, const char *uuid, char **ret_text)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_domain_xml *xml = NULL;

	if (vm->hypervisor->ops->get_xml(vm->hypervisor, uuid, &text, NULL) == 0 &&
	    vrms_domain_xml_parse(text, strlen(text), "libvirt", &xml, NULL) == 0 &&
	    ret_text != NULL) {
		*ret_text = VRMS_TAKE(text);
	}
	return xml;
}

bool vrms_vm_find_drive(struct vrms_vm *vm, const struct vrms_domain_drive *drive,
			char ret_path[PATH_MAX])
{
	if (drive->pool[0] == '\0') {
		return snprintf(ret_path, PATH_MAX, "%s", drive->path) < PATH_MAX &&
		       ret_path[0] == '/';
	}
	return vm->hypervisor->storage->find_volume(vm->hypervisor, drive->pool, drive->volume,
						    ret_path, NULL) == 0 &&
	       ret_path[0] == '/';
}

static bool is_active(const struct vrms_domain_view *domain)
{
	return domain->present && domain->state != VIR_DOMAIN_SHUTOFF;
}

/* The active one of the candidates, else the first that is known, else none. */
static int ask_libvirt(struct vrms_vm *vm, struct vrms_domain_view *ret_domain,
		       struct vrms_error *error)
{
	struct vrms_domain_view best = {.present = false};

	for (size_t i = 0; i < vm->id_count; i++) {
		struct vrms_domain_view found = {.present = false};
		int rc = vm->hypervisor->ops->find(vm->hypervisor, vm->ids[i].name, &found, error);

		if (rc < 0) {
			return rc;
		}
		if (is_active(&found)) {
			*ret_domain = found;
			return 0;
		}
		if (found.present && !best.present) {
			best = found;
		}
	}
	*ret_domain = best;
	return 0;
}

/* Looks for a process of any candidate.  -ESRCH: there is certainly none. */
static int ask_processes(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	for (size_t i = 0; i < vm->id_count; i++) {
		int rc = vm->host->find_process(vm->host->context, vm->ids[i].name, &look->pid,
						&look->process_state, error);

		if (rc == 0 && look->process_state != VRMS_QEMU_DEAD) {
			look->id = vm->ids[i];
			return 0;
		}
		if (rc < 0 && rc != -ESRCH) {
			return rc;
		}
	}
	return -ESRCH;
}

bool vrms_vm_has_process(struct vrms_vm *vm)
{
	struct vrms_vm_look look;
	struct vrms_error error;

	return ask_processes(vm, &look, &error) == 0;
}

/* No driver for the URI: nothing was started by it on this node.  What was started by another,
 * before the parameter changed, is found by its process. */
static bool is_no_hypervisor(int rc)
{
	return rc == -ENOSYS || rc == -EINVAL;
}

/* With no name for sure and no word from libvirt, only a host without any machine is certain. */
static int check_guess(struct vrms_vm *vm, const struct vrms_vm_look *look,
		       struct vrms_error *error)
{
	if (!vm->is_guess || !vm->is_mark_unknown || !has_any_machine(vm)) {
		return 0;
	}
	return vrms_error_set(error, -EIO, "%s, and libvirt cannot be asked which VM it is: %.200s",
			      vm->config_error.text, look->no_libvirt.text);
}

static int look_by_process(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	if (!vrms_vm_is_local_qemu(vm) && !is_no_hypervisor(look->no_libvirt_rc)) {
		*error = look->no_libvirt;
		return look->no_libvirt_rc;
	}
	look->source = VRMS_VM_BY_PROCESS;

	int rc = ask_processes(vm, look, error);
	if (rc == -ESRCH) {
		return check_guess(vm, look, error);
	}
	look->is_active = rc == 0;
	return rc;
}

/* Libvirt says it does not run.  Libvirt can be wrong: it forgets what it cannot reconnect to. */
static int look_for_orphan(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	if (!vrms_vm_is_local_qemu(vm)) {
		return 0;
	}

	int rc = ask_processes(vm, look, error);
	if (rc == 0) {
		look->is_active = true;
		look->is_orphan = true;
	}
	return rc == -ESRCH ? 0 : rc;
}

int vrms_vm_look(struct vrms_vm *vm, int64_t deadline_ms, struct vrms_vm_look *ret_look,
		 struct vrms_error *error)
{
	struct vrms_vm_look look = {.id = vm->ids[0]};

	vm->hypervisor->deadline_ms = deadline_ms;
	int rc = ask_libvirt(vm, &look.domain, &look.no_libvirt);
	if (rc < 0) {
		look.no_libvirt_rc = rc;
		rc = look_by_process(vm, &look, error);
	} else {
		look.health = look.domain.present
				  ? vrms_vm_health_from(look.domain.state, look.domain.reason)
				  : VRMS_VM_OFF;
		look.is_active = is_active(&look.domain);
		if (look.domain.present) {
			look.id = look.domain.id;
		}
		rc = look.is_active ? 0 : look_for_orphan(vm, &look, error);
	}
	if (rc == 0) {
		*ret_look = look;
	}
	return rc;
}

enum { STEADY_MS = 1000, STEADY_STEP_MS = 100 };

int vrms_vm_look_steadily(struct vrms_vm *vm, int64_t deadline_ms, struct vrms_vm_look *ret_look,
			  struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(vm->call->clock, STEADY_MS);
	int rc;

	do {
		rc = vrms_vm_look(vm, deadline_ms, ret_look, error);
	} while (rc >= 0 && ret_look->is_orphan && vrms_deadline_pause(&deadline, STEADY_STEP_MS));
	return rc;
}

enum { PATIENT_STEP_MS = 250 };

int vrms_vm_look_patiently(struct vrms_vm *vm, int64_t deadline_ms, struct vrms_vm_look *ret_look,
			   struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_at(vm->call->clock, deadline_ms);
	int rc;

	do {
		rc = vrms_vm_look_steadily(vm, deadline_ms, ret_look, error);
	} while (rc >= 0 && ret_look->source != VRMS_VM_BY_LIBVIRT &&
		 ret_look->no_libvirt_rc == -ENOTCONN &&
		 vrms_deadline_pause_within(&deadline, PATIENT_STEP_MS));
	return rc;
}

/* --- What is remembered -------------------------------------------------------------- */

static bool is_cacheable(const struct vrms_vm *vm)
{
	/* With save_config_on_stop every monitor has work that only the full agent does. */
	return vm->config_rc == 0 && !vm->config->save_config_on_stop &&
	       !vm->config->sync_config_on_stop;
}

static int write_cache(struct vrms_vm *vm, const struct vrms_domain_id *id,
		       struct vrms_error *error)
{
	char path[PATH_MAX];
	struct vrms_vm_cache cache = {.config_id = vm->config_id};
	int rc = vrms_vm_cache_path(vm->call->instance, "state", path, sizeof(path));

	if (rc < 0) {
		return vrms_error_errno(error, rc, "cache of \"%s\"", vm->call->instance);
	}
	rc = vm->hypervisor->ops->get_uri(vm->hypervisor, cache.uri, sizeof(cache.uri), error);
	if (rc < 0) {
		return rc;
	}
	memcpy(cache.domain, id->name, sizeof(cache.domain));
	memcpy(cache.uuid, id->uuid, sizeof(cache.uuid));
	(void)snprintf(cache.config, sizeof(cache.config), "%s", vm->config->config);
	return vrms_vm_cache_write(path, &cache, vm->environment, error);
}

static void write_memory(struct vrms_vm *vm, const struct vrms_vm_memory *memory)
{
	struct vrms_error error = {.text = ""};

	if (vrms_vm_memory_write(vm->call->instance, memory, &error) < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}

void vrms_vm_remember_start(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	write_memory(vm, &(struct vrms_vm_memory){.id = *id, .is_starting = true});
}

void vrms_vm_remember(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	struct vrms_error error = {.text = ""};

	write_memory(vm, &(struct vrms_vm_memory){.id = *id, .is_running = true});
	if (vm->xml_text != NULL && strstr(vm->xml_text, VRMS_MOVE_SPACE) != NULL) {
		vrms_move_record_announce(vm->call->instance);
	}
	if (is_cacheable(vm) && write_cache(vm, id, &error) < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}

void vrms_vm_forget_cache(struct vrms_vm *vm)
{
	char path[PATH_MAX];
	struct vrms_error error = {.text = ""};

	if (vrms_vm_cache_path(vm->call->instance, "state", path, sizeof(path)) == 0 &&
	    vrms_file_remove(path, &error) < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}

void vrms_vm_forget(struct vrms_vm *vm)
{
	static const char *const kinds[] = {VRMS_VM_UNASKED,  VRMS_VM_SILENT,      VRMS_VM_WRITTEN,
					    VRMS_VM_WROTE_AT, VRMS_VM_STILL_SINCE, VRMS_VM_IO_BYTES,
					    VRMS_VM_IO_SINCE};
	struct vrms_domain_id id = vm->ids[0];

	vrms_vm_forget_cache(vm);
	VRMS_EACH_IN (kind, kinds, VRMS_COUNT_OF(kinds)) {
		vrms_vm_number_write(vm->call->instance, *kind, VRMS_VM_NO_NUMBER);
	}
	if (vm->is_guess) {
		return;
	}
	if (vm->xml != NULL) {
		memcpy(id.name, vm->xml->name, sizeof(id.name));
		memcpy(id.uuid, vm->xml->uuid, sizeof(id.uuid));
	}
	write_memory(vm, &(struct vrms_vm_memory){.id = id});
}

struct vrms_qemu_storage vrms_vm_inspect_storage(struct vrms_vm *vm,
						 const struct vrms_domain_id *id)
{
	enum { PERCENT = 20 };
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	if (vm->config_rc == -ETIMEDOUT) {
		return (struct vrms_qemu_storage){VRMS_STORAGE_HANGS};
	}
	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, PERCENT);
	if (!vrms_vm_is_local_qemu(vm) ||
	    vm->hypervisor->ops->get_xml(vm->hypervisor, id->uuid, &xml, NULL) < 0) {
		return (struct vrms_qemu_storage){VRMS_STORAGE_UNSEEN};
	}
	return vm->host->inspect_storage(vm->host->context, id->name, xml,
					 vrms_vm_share_ms(vm, PERCENT) - vrms_vm_now_ms(vm));
}

void vrms_vm_hold_block_jobs(struct vrms_vm *vm, const struct vrms_domain_id *id, bool holds)
{
	enum { PERCENT = 30, MS_MAX = 60000 };
	struct vrms_error error = {.text = ""};

	vm->hypervisor->deadline_ms = vrms_vm_share_up_to_ms(vm, PERCENT, MS_MAX);
	if (vm->hypervisor->storage->hold_block_jobs(vm->hypervisor, id->uuid, holds, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", id->name, error.text);
	}
}
