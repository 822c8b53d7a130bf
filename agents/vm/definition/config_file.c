/* config_file.c - reconciles the file that the parameter `config` names with libvirt's own
 * records of the VM.  Only the file decides what is started.
 *
 * - The administrator and all hosts share the file.  Only save_config_on_stop writes it.
 * - A persistent definition in libvirt belongs to this host alone and may be years old.  It is
 *   removed before a start and before the VM migrates here.  While the VM runs, the running
 *   definition counts.
 * - A managed save holds old memory, and the disks may since have been written on another host. It
 *   is removed and never resumed.
 * - An external snapshot moves the VM to another image.  A file that still names the backing image
 *   is not started (disks/overlay.c).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/vm.h"
#include "agents/vm/definition/current.h"
#include "common/file.h"
#include "common/log.h"

/* --- The running definition -------------------------------------------------------------- */

int vrms_vm_describe(struct vrms_vm *vm, const char *uuid, char **ret_text,
		     struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vm->hypervisor->ops->get_xml(vm->hypervisor, uuid, &text, error);

	if (rc < 0) {
		return rc;
	}
	if (vm->xml == NULL) {
		*ret_text = VRMS_TAKE(text);
		return 0;
	}
	/* Libvirt has put this host's processor in place of "host-model". */
	return vrms_domain_xml_keep_processor(text, vm->xml_text, ret_text, error);
}

/* --- save_config_on_stop, sync_config_on_stop -------------------------------------------- */

static const char sync_program[] = "csync2";

/* The definition of another VM must never replace this VM's file. */
static int check_definition(struct vrms_vm *vm, const char *text, struct vrms_error *error)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	int rc = vrms_domain_xml_parse(text, strlen(text), "the running definition", &xml, error);

	if (rc < 0) {
		return rc;
	}
	if (vm->xml != NULL && strcmp(xml->name, vm->xml->name) != 0) {
		return vrms_error_set(error, -EINVAL, "the file describes \"%s\", and \"%s\" runs",
				      vm->xml->name, xml->name);
	}
	return vm->config->config == NULL ? -EINVAL : 0;
}

/* Writes through a symbolic link, and keeps the file's mode. */
static int replace_config(const char *path, const char *text, struct vrms_error *error)
{
	char *target VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);
	struct stat status;

	if (target == NULL) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	mode_t mode = stat(target, &status) == 0 ? status.st_mode & 07777 : 0600;

	return vrms_file_write_text(target, text, mode, error);
}

static int sync_config(struct vrms_vm *vm, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc =
	    vrms_vm_run_program(vm, VRMS_ARGV(sync_program, "-x", vm->config->config),
				vrms_vm_share_ms(vm, 25) - vrms_vm_now_ms(vm) + 1, &result, error);

	if (rc == 0 && result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "%s -x %s exited with %d", sync_program,
				      vm->config->config, result.exit_code);
	}
	return rc;
}

static int save_config(struct vrms_vm *vm, const char *uuid, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_vm_describe(vm, uuid, &text, error);

	if (rc < 0) {
		return rc;
	}
	rc = check_definition(vm, text, error);
	if (rc < 0 || (vm->xml_text != NULL && strcmp(vm->xml_text, text) == 0)) {
		return rc;
	}
	rc = replace_config(vm->config->config, text, error);
	if (rc < 0) {
		return rc;
	}
	vrms_log(LOG_INFO, "%s: the running definition was written to %s", vrms_vm_name(vm),
		 vm->config->config);
	free(vm->xml_text);
	vm->xml_text = VRMS_TAKE(text);
	vm->xml_bytes = strlen(vm->xml_text);
	rc = vrms_vm_config_identify(vm->config->config, &vm->config_id, error);
	/* The host that starts the VM next needs the new version, if vrmsd keeps the file. */
	if (rc == 0) {
		rc = vrms_vm_make_current(vm, error);
	}
	if (rc == 0 && vm->config->sync_config_on_stop) {
		rc = sync_config(vm, error);
	}
	return rc;
}

void vrms_vm_save_config(struct vrms_vm *vm, const char *uuid)
{
	struct vrms_error error = {.text = ""};

	if ((!vm->config->save_config_on_stop && !vm->config->sync_config_on_stop) ||
	    vm->config_rc == -ETIMEDOUT) {
		return;
	}
	if (save_config(vm, uuid, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s is not up to date: %s", vrms_vm_name(vm),
			 vm->config->config, error.text);
	}
}

/* --- Libvirt's definition ------------------------------------------------------------------- */

/* Undefining removes the file that libvirt keeps the definition in.  Config may be that file. */
static void restore_config(struct vrms_vm *vm, const struct stat *before)
{
	struct vrms_error error = {.text = ""};

	if (access(vm->config->config, F_OK) == 0) {
		return;
	}
	if (vrms_file_write(vm->config->config, vm->xml_text, vm->xml_bytes,
			    before->st_mode & 07777, &error) < 0 ||
	    vrms_vm_config_identify(vm->config->config, &vm->config_id, &error) < 0) {
		vrms_log(LOG_ERR, "%s", error.text);
	}
}

int vrms_vm_undefine(struct vrms_vm *vm, const struct vrms_domain_view *domain,
		     struct vrms_error *error)
{
	struct stat before;
	struct vrms_hypervisor *hypervisor = vm->hypervisor;

	if (!domain->present || !domain->persistent || vm->xml_text == NULL) {
		return 0;
	}
	if (stat(vm->config->config, &before) < 0) {
		before.st_mode = 0600;
	}
	int rc = hypervisor->ops->undefine(hypervisor, domain->id.uuid, false, error);

	/* If the old definition stayed with its other UUID, libvirt would refuse to start the
	 * VM. */
	if (rc == -EBUSY && vm->xml != NULL && strcmp(domain->id.uuid, vm->xml->uuid) != 0) {
		vrms_log(LOG_WARNING,
			 "%s: libvirt's old definition, UUID %s, goes with its list of snapshots",
			 domain->id.name, domain->id.uuid);
		rc = hypervisor->ops->undefine(hypervisor, domain->id.uuid, true, error);
	}
	if (rc == 0) {
		restore_config(vm, &before);
		return 0;
	}
	if (rc == -ENOTEMPTY) {
		return rc;
	}
	vrms_log(LOG_WARNING, "%s: its persistent definition stays: %s", domain->id.name,
		 error->text);
	vrms_error_clear(error);
	return 0;
}

void vrms_vm_forbid_autostart(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	struct vrms_error error = {.text = ""};
	bool was_on = false;

	if (!domain->present || !domain->persistent) {
		return;
	}
	int rc = vm->hypervisor->definition->forbid_autostart(vm->hypervisor, domain->id.uuid,
							      &was_on, &error);
	if (rc < 0) {
		vrms_log(LOG_WARNING, "%s: libvirt may start it with this host (autostart): %s",
			 domain->id.name, error.text);
	} else if (was_on) {
		vrms_log(LOG_NOTICE,
			 "%s: libvirt would have started it with this host; autostart is off now, "
			 "for Pacemaker starts it",
			 domain->id.name);
	}
}
