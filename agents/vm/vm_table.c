/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_table.h"

#include <errno.h>
#include <libvirt/libvirt.h>
#include <string.h>

#include "hypervisor/migrate_options.h"
#include "agents/vm/vm_params.h"
#include "agents/vm/ready.h"

/* A monitor at check level 10 has no row: pcs makes an operation of every row, and a machine
 * without guest agent would only get warnings.  The long description tells of it.
 *
 * Only validate-all has its parameters read by the library: a wrong one is "not configured" there,
 * which for Pacemaker means that the machine may run nowhere. */
static const struct vrms_ocf_action actions[VRMS_VM_ACTION_COUNT] = {
    {.name = "start", .timeout = "90s", .no_params = true},
    {.name = "stop", .timeout = "90s", .no_params = true},
    {.name = "status", .timeout = "30s", .interval = "10s", .depth = "0", .no_params = true},
    {.name = "monitor", .timeout = "30s", .interval = "10s", .depth = "0", .no_params = true},
    {.name = "migrate_from", .timeout = "60s", .no_params = true},
    {.name = "migrate_to", .timeout = VRMS_VM_MIGRATE_TIMEOUT, .no_params = true},
    {.name = "reload-agent", .timeout = "20s", .no_params = true},
    {.name = "validate-all", .timeout = "5s"},
    {.name = "meta-data", .timeout = "5s", .no_params = true},
};

static const char longdesc[] =
    "This agent starts, stops, monitors and migrates one virtual machine under libvirt. It takes "
    "all parameters of ocf:heartbeat:VirtualDomain with the same meaning, and some of its own. "
    "\"vrms setup --change-over\" switches running VMs from that agent to this one.\n\n"
    "A VM has failed if it has crashed, or is paused by a panic, a watchdog, an error of KVM or a "
    "migration or save that has ended. "
    "So has one whose QEMU has not answered vrmsd for about half a minute, although its storage "
    "works. After an I/O error, on_io_error decides. The VM has not failed if an admin has paused "
    "it, or while it is migrating, being "
    "saved, rebooting or sleeping. When libvirt is down or does not answer, the agent looks for "
    "the QEMU process itself, and a stop kills that process.\n\n"
    "A VM that fails three times in a row on one host, each time within ten minutes of its boot, "
    "is banned from that host for 30 s. After each further failure there, its boot is delayed by "
    "15 s to four minutes. A migration-threshold turns both off. A VM that has a disk starts "
    "without a CD whose image is missing or closed to QEMU's user, unless the CD's startupPolicy "
    "forbids that.\n\n"
    "A monitor operation with OCF_CHECK_LEVEL=10 also pings the QEMU guest agent, for which the VM "
    "needs a channel. The monitor fails if the guest agent is connected but does not answer, "
    "unless the storage hangs, or the guest writes to its disks in the first hour of its silence. "
    "It "
    "does not fail if the guest agent is not connected, as during a boot or an update. It waits up "
    "to ten minutes for a guest agent that is busy with another request, such as a reboot or a "
    "freeze.\n\n"
    "The agent identifies the VM by the domain name in config, whatever its UUID. It leaves a "
    "domain with the same UUID and another name alone, and a start then fails and says why. If "
    "config cannot be read, the agent recognizes the VM by its own record of the start on this "
    "host, and by a mark in the domain that migrates with it.\n\n"
    "The VM always starts from the file in config. If libvirt has its own definition of that name, "
    "the agent removes it before a start, and on the target before a migration. It also removes "
    "memory that libvirt has saved for that definition, because the disks may have changed since. "
    "It keeps the UEFI variables and the TPM state. It switches libvirt's autostart off, because "
    "only Pacemaker may start the VM.\n\n"
    "After an external snapshot the VM runs on a new image. The agent refuses to start it from the "
    "old image until config names the new one, which save_config_on_stop does for you. The next "
    "monitor operation records the snapshot, so that every host refuses that start, even one that "
    "cannot see the new image. If the host dies or the guest powers off before that monitor, only "
    "a snapshot in the old image's directory is found. The monitor creates a link named "
    "*.vrms-overlay beside the old image, and one named *.vrms-base beside the overlay. If the old "
    "image is a block device, it sets the resource's meta attribute vrms-overlays, and any link "
    "lies beside config. The first monitor after \"virsh blockcommit --pivot\" removes all of "
    "them, and config then has to name the old image. If the VM has ended before that monitor, or "
    "you have merged the snapshot while it was off, move the overlay to another directory or "
    "delete it; if its whole directory is gone, delete the link. A merged overlay must be neither "
    "merged again nor started. The agent also updates the modification time of each image file on "
    "which the VM runs, so that a merged overlay is the older one even for an idle guest. If "
    "\"virsh blockcopy\" has moved a disk, the agent records that in the same way, and refuses "
    "the old disk. Where vrmsd runs, a pivot is recorded at once. \"vrms vm edit --from-running\" "
    "puts the new image into config.\n\n"
    "A start waits for a locked disk until its time-out. A file server keeps the locks of a dead "
    "host for a while, with NFS 4 for 90 s, so give the start a time-out that is 30 s longer than "
    "that.\n\n"
    "The agent aborts a migration when its target has not answered for 15 s, when the copy has not "
    "begun after 20 minutes or has not moved for two, when a busy guest does not converge in spite "
    "of all help, or when the target shuts down. So give migrate_to a time-out that it never "
    "reaches. The agent also aborts a copy when another host is lost, because Pacemaker would "
    "begin no fence before it ends. After an aborted or failed migration the guest keeps running, "
    "with the exceptions that vrms_failures(7) lists.\n\n"
    "The cluster property vrms-migrate-options sets --migrateuri, --tls, --parallel and "
    "--parallel-connections for all VMs. A VM's own parameters take precedence.\n\n"
    "A wrong parameter never stops a running VM by itself. The parameters that only a migration "
    "needs are checked when the VM migrates, and a wrong one makes the migration fail.\n\n"
    "When a host shuts down, systemd first stops Pacemaker, which moves the VMs away, and only "
    "then libvirt and the other services that the VMs need. The file "
    "resource-agents-deps.target.d/vrms.conf sets that order.";

static const char man_examples[] =
    "A VM that migrates over TCP, in crmsh:\n"
    ".Bd -literal -offset indent\n"
    "primitive web ocf:vrms:VirtualMachine \\\\\n"
    "    params config=/srv/vm/web.xml hypervisor=qemu:///system \\\\\n"
    "           migration_transport=ssh \\\\\n"
    "    meta allow-migrate=true \\\\\n"
    "    op start timeout=120s op stop timeout=120s \\\\\n"
    "    op migrate_to timeout=" VRMS_VM_MIGRATE_TIMEOUT " \\\\\n"
    "    op monitor interval=10s timeout=30s\n"
    ".Ed\n";

static const char man_see_also[] = ".Xr virsh 1 ,\n.Xr pacemakerd 8\n";

static int check_config(const void *config, struct vrms_error *error)
{
	return vrms_vm_config_check(config, error);
}

void vrms_vm_agent_init(struct vrms_vm_agent *ret_table, vrms_ocf_action_run *run)
{
	size_t param_count;
	const struct vrms_param *params = vrms_vm_params(&param_count);

	memcpy(ret_table->actions, actions, sizeof(actions));
	for (size_t i = 0; i < VRMS_COUNT_OF(actions); i++) {
		if (strcmp(actions[i].name, "meta-data") != 0) { /* the library answers that */
			ret_table->actions[i].run = run;
		}
	}
	ret_table->agent = (struct vrms_ocf_agent){
	    .name = "VirtualMachine",
	    .provider = "vrms",
	    .version = "1.0",
	    .shortdesc = "A virtual machine under libvirt",
	    .longdesc = longdesc,
	    .params = params,
	    .param_count = param_count,
	    .actions = ret_table->actions,
	    .action_count = VRMS_VM_ACTION_COUNT,
	    .config_size = sizeof(struct vrms_vm_config),
	    .check = check_config,
	    .man_examples = man_examples,
	    .man_see_also = man_see_also,
	};
}

static const struct {
	const char *word;
	unsigned int flag;
} shutdown_modes[] = {
    {"acpi", VIR_DOMAIN_SHUTDOWN_ACPI_POWER_BTN}, {"agent", VIR_DOMAIN_SHUTDOWN_GUEST_AGENT},
    {"initctl", VIR_DOMAIN_SHUTDOWN_INITCTL},     {"signal", VIR_DOMAIN_SHUTDOWN_SIGNAL},
    {"paravirt", VIR_DOMAIN_SHUTDOWN_PARAVIRT},
};

static int add_shutdown_mode(const char *word, size_t size, unsigned int *flags,
			     struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(shutdown_modes); i++) {
		if (strlen(shutdown_modes[i].word) == size &&
		    memcmp(shutdown_modes[i].word, word, size) == 0) {
			*flags |= shutdown_modes[i].flag;
			return 0;
		}
	}
	return vrms_error_set(error, -EINVAL,
			      "shutdown_mode: \"%.*s\" is none of acpi, agent, initctl, signal, "
			      "paravirt",
			      (int)size, word);
}

int vrms_shutdown_mode_parse(const char *text, unsigned int *ret_flags, struct vrms_error *error)
{
	unsigned int flags = VIR_DOMAIN_SHUTDOWN_DEFAULT;

	for (const char *word = vrms_param_is_set(text) ? text : NULL; word != NULL;) {
		size_t size = strcspn(word, ",");
		int rc = add_shutdown_mode(word, size, &flags, error);

		if (rc < 0) {
			return rc;
		}
		word = word[size] == ',' ? word + size + 1 : NULL;
	}
	*ret_flags = flags;
	return 0;
}

static int check_absolute(const char *name, const char *path, struct vrms_error *error)
{
	if (path == NULL || path[0] == '\0' || path[0] == '/') {
		return 0;
	}
	return vrms_error_set(error, -EINVAL, "%s: \"%s\" is not an absolute path", name, path);
}

static int check_for_start(const struct vrms_vm_config *config, struct vrms_error *error)
{
	unsigned int shutdown_flags;

	if (check_absolute("config", config->config, error) < 0 ||
	    check_absolute("snapshot", config->snapshot, error) < 0 ||
	    check_absolute("backingfile", config->backingfile, error) < 0) {
		return -EINVAL;
	}
	if (config->force_stop && vrms_param_is_set(config->snapshot)) {
		return vrms_error_set(error, -EINVAL,
				      "force_stop and snapshot=\"%s\" cannot be used together",
				      config->snapshot);
	}
	if (config->stateless && !vrms_param_is_set(config->backingfile)) {
		return vrms_error_set(error, -EINVAL,
				      "stateless needs backingfile, which is not set");
	}
	return vrms_shutdown_mode_parse(config->shutdown_mode, &shutdown_flags, error);
}

int vrms_vm_config_check(const struct vrms_vm_config *config, struct vrms_error *error)
{
	struct vrms_migrate_options options;
	struct vrms_ready ready;
	int rc = check_for_start(config, error);

	if (rc == 0 && vrms_ready_parse(config->ready, &ready, error) < 0) {
		return vrms_error_wrap(error, -EINVAL, "ready");
	}
	return rc < 0 ? rc : vrms_migrate_options_parse(config->migrate_options, &options, error);
}

static void read_param_leniently(const struct vrms_param *param, const struct vrms_ocf_call *call,
				 struct vrms_vm_config *config, struct vrms_error *warning)
{
	struct vrms_param optional = *param;
	struct vrms_error error = {.text = ""};

	optional.required = false;
	if (vrms_params_read(&optional, 1, call->lookup, call->lookup_context, config, &error) ==
	    0) {
		return;
	}
	*warning = error;
	/* The default of a row is known to be readable: test_vm_table sees to it. */
	if (param->fallback != NULL) {
		vrms_params_default(param, 1, config);
	}
}

void vrms_vm_config_read_leniently(const struct vrms_ocf_call *call,
				   struct vrms_vm_config *ret_config, struct vrms_error *warning)
{
	size_t param_count;
	const struct vrms_param *params = vrms_vm_params(&param_count);

	memset(ret_config, 0, sizeof(*ret_config));
	vrms_error_clear(warning);
	for (size_t i = 0; i < param_count; i++) {
		read_param_leniently(&params[i], call, ret_config, warning);
	}
	if (ret_config->force_stop && vrms_param_is_set(ret_config->snapshot)) {
		vrms_error_set(
		    warning, -EINVAL,
		    "force_stop and snapshot=\"%s\" cannot be used together: snapshot is "
		    "not used",
		    ret_config->snapshot);
		ret_config->snapshot = NULL;
	}
}

/* Only a migration looks at them, and a wrong one makes it fail. */
static bool is_for_migrations(const struct vrms_param *param)
{
	return strncmp(param->name, "migrat", 6) == 0 || strcmp(param->name, "remoteuri") == 0;
}

int vrms_vm_config_read_for_start(const struct vrms_ocf_call *call,
				  struct vrms_vm_config *ret_config, struct vrms_error *error)
{
	size_t param_count;
	struct vrms_error warning;
	const struct vrms_param *params = vrms_vm_params(&param_count);

	vrms_vm_config_read_leniently(call, ret_config, &warning);
	for (size_t i = 0; i < param_count; i++) {
		int rc = is_for_migrations(&params[i])
			     ? 0
			     : vrms_params_read(&params[i], 1, call->lookup, call->lookup_context,
						ret_config, error);
		if (rc < 0) {
			return rc;
		}
	}
	return check_for_start(ret_config, error);
}
