/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libxml/uri.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/vm.h"
#include "agents/vm/definition/drift.h"
#include "agents/vm/guest/order.h"
#include "common/log.h"
#include "common/parse.h"

static int check_uri(const char *name, const char *text, struct vrms_error *error)
{
	if (!vrms_param_is_set(text)) {
		return 0;
	}

	xmlURI *uri = xmlParseURI(text);
	bool is_uri = uri != NULL && uri->scheme != NULL;
	xmlFreeURI(uri);
	return is_uri ? 0 : vrms_error_set(error, -EINVAL, "%s: \"%s\" is not a URI", name, text);
}

static int check_folder(const char *name, const char *path, struct vrms_error *error)
{
	struct stat status;

	if (!vrms_param_is_set(path)) {
		return 0;
	}
	if (stat(path, &status) < 0) {
		return vrms_error_errno(error, -errno, "%s: %s", name, path);
	}
	return S_ISDIR(status.st_mode)
		   ? 0
		   : vrms_error_set(error, -ENOENT, "%s: %s is not a directory", name, path);
}

static int check_access(const char *name, const char *path, int mode, struct vrms_error *error)
{
	if (vrms_param_is_set(path) && access(path, mode) < 0) {
		return vrms_error_errno(error, -errno, "%s: %s", name, path);
	}
	return 0;
}

static int check_program(const char *name, const char *program, struct vrms_error *error)
{
	const char *folder = getenv("PATH");

	while (folder != NULL && *folder != '\0') {
		size_t length = strcspn(folder, ":");

		char path[4096];
		int size = snprintf(path, sizeof(path), "%.*s/%s", (int)length, folder, program);

		if (size > 0 && (size_t)size < sizeof(path) && access(path, X_OK) == 0) {
			return 0;
		}
		folder += length + (folder[length] == ':' ? 1 : 0);
	}
	return vrms_error_set(error, -ENOENT, "%s needs the program %s, which is not installed",
			      name, program);
}

static int check_programs(const struct vrms_vm_config *config, struct vrms_error *error)
{
	int rc = 0;

	if (config->sync_config_on_stop) {
		rc = check_program("sync_config_on_stop", "csync2", error);
	}
	if (rc == 0 && vrms_param_is_set(config->backingfile)) {
		rc = check_program("backingfile", "qemu-img", error);
	}
	if (rc == 0 && vrms_param_is_set(config->backingfile) &&
	    vrms_param_is_set(config->copyindirs)) {
		rc = check_program("copyindirs", "virt-copy-in", error);
	}
	return rc;
}

static int check_scripts(const struct vrms_vm_config *config, struct vrms_error *error)
{
	const char *rest = config->monitor_scripts;
	char script[PATH_MAX];
	int rc = 0;

	while (rc == 0 && vrms_next_word(&rest, script, sizeof(script))) {
		rc = script[0] == '/' ? check_access("monitor_scripts", script, X_OK, error)
				      : check_program("monitor_scripts", script, error);
	}
	return rc;
}

static int validate(struct vrms_vm *vm, struct vrms_error *error)
{
	const struct vrms_vm_config *config = vm->config;
	int rc = vrms_vm_identify(vm, error);

	if (vm->config_rc < 0) {
		*error = vm->config_error;
		return vm->config_rc;
	}
	if (rc == 0) {
		rc = check_uri("hypervisor", config->hypervisor, error);
	}
	if (rc == 0) {
		rc = check_folder("snapshot", config->snapshot, error);
	}
	if (rc == 0) {
		rc = check_access("backingfile", config->backingfile, R_OK, error);
	}
	if (rc == 0) {
		rc = check_programs(config, error);
	}
	if (rc == 0) {
		rc = check_scripts(config, error);
	}
	return rc;
}

/* Every action reads the parameters anew.  One that makes no sense is said: as a failure it would
 * end a machine that runs. */
static int reload(struct vrms_vm *vm, struct vrms_error *error)
{
	vrms_vm_forget_cache(vm);
	if (validate(vm, error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", vrms_vm_name(vm), error->text);
	}
	vrms_vm_order_reload(vm);
	return 0;
}

static const struct {
	const char *name;
	int (*run)(struct vrms_vm *vm, struct vrms_error *error);
} runners[] = {
    {"start", vrms_vm_start},           {"stop", vrms_vm_stop},
    {"monitor", vrms_vm_monitor},       {"status", vrms_vm_monitor},
    {"migrate_to", vrms_vm_migrate_to}, {"migrate_from", vrms_vm_migrate_from},
    {"reload-agent", reload},           {"validate-all", validate},
    {"note-disks", vrms_vm_note_disks},
};

int vrms_vm_run_action(struct vrms_vm *vm, enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(runners); i++) {
		if (strcmp(runners[i].name, vm->call->action) == 0) {
			vm->exit_code = VRMS_OCF_SUCCESS;
			int rc = runners[i].run(vm, error);

			if (rc == 0) {
				*ret_exit = vm->exit_code;
				vrms_error_clear(error); /* of detours that led nowhere */
			}
			return rc;
		}
	}
	return vrms_error_set(error, -EOPNOTSUPP, "action \"%s\" is not known", vm->call->action);
}
