/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command table of "vrms vm", its options, and the completion of names. */
#include <signal.h>
#include <unistd.h>

#include "common/printable.h"
#include "cli/domain/backups.h"
#include "cli/domain/turn.h"
#include "cli/vm/commands.h"
#include "cli/vm/leftovers.h"
#include "cli/vm/move_disk_job.h"
#include "cli/vm/stray.h"
#include "common/utf8.h"
#include "common/word_list.h"

#define FLAG(field)       VRMS_FLAG_IN(struct vrms_vm_options, field)
#define TEXT(field, word) VRMS_STRING_IN(struct vrms_vm_options, field), .value = word
#define LIST(field, word) VRMS_LIST_IN(struct vrms_vm_options, field), .value = word
#define COUNT(field)      VRMS_INTEGER_IN(struct vrms_vm_options, field), .value = "N"
#define TIME(field)       VRMS_DURATION_IN(struct vrms_vm_options, field), .value = "TIME"
#define SIZE(field)                                                 \
	.type = VRMS_PARAM_OWN, .read = read_size, .value = "SIZE", \
	.offset = VRMS_PARAM_FIELD(struct vrms_vm_options, field, struct vrms_vm_size)
#define DAY_MS INT64_C(86400000)

static const char *const policies[] = {VRMS_BACKUPS_INTERVALS, NULL};
static const char *const firmwares[] = {"bios", "uefi", NULL};
static const char *const buses[] = {"sata", "virtio", "ide", NULL};
static const char *const types[] = {"kvm", "qemu", NULL};

static int read_size(const struct vrms_param *option, const char *text, void *field,
		     struct vrms_error *error)
{
	const struct vrms_param number = {option->name, VRMS_SIZE_IN(struct vrms_vm_size, bytes),
					  .minimum = 1 << 20, .maximum = INT64_C(1) << 46};
	struct vrms_vm_size *size = field;

	size->is_added = text[0] == '+';
	return vrms_param_read(&number, text + size->is_added, size, error);
}

static const struct vrms_param options[] = {
    {"all", FLAG(all), .shortdesc = "act on every VM"},
    {"on", TEXT(on, "HOST"), .shortdesc = "take only the VMs that run on this host"},
    {"failed", FLAG(failed), .shortdesc = "list only the VMs that should run and do not"},
    {"addresses", FLAG(with_addresses), .later = true,
     .shortdesc = "also list the guests' IP addresses, where they are known"},
    {"force", FLAG(force), .shortdesc = "skip a check or a clean shutdown, at your own risk"},
    {"for", TIME(for_ms), .minimum = 1000, .maximum = 365 * DAY_MS,
     .shortdesc = "let Pacemaker start the VM again after this time, such as 2h"},
    {"cold", FLAG(cold), .shortdesc = "shut the VM down, and start it on the other host"},
    {"serial", FLAG(serial), .shortdesc = "attach to the serial console (default)"},
    {"vnc", FLAG(vnc),
     .shortdesc = "print the command that opens the VM's screen from your desktop"},
    {"stdio", FLAG(stdio), .later = true,
     .shortdesc = "connect standard input and output to the screen's VNC server"},
    {"show-cmd", FLAG(show_cmd), .shortdesc = "only print the command"},
    {"running", FLAG(running),
     .shortdesc = "clone a running VM, from a restore point that is made now"},
    {"memory", SIZE(memory),
     .shortdesc = "the size of the VM's memory, such as 4G, or +1G for more"},
    {"cpus", COUNT(cpu_count), .minimum = 1, .maximum = 4096,
     .shortdesc = "the number of the VM's processors"},
    {"disk", LIST(disks, "DISK"), .unique = true,
     .shortdesc = "a disk and its size or file, such as vda=40G"},
    {"net", LIST(nets, "BRIDGE"),
     .shortdesc = "add a network card on this bridge, or on libvirt's network=NAME; "
		  "BRIDGE,vlan=TAG puts it into a VLAN"},
    {"iso", LIST(isos, "FILE"),
     .shortdesc = "add a CD, from which the VM boots while its disk is empty"},
    {"remove", LIST(removals, "DEVICE"),
     .shortdesc = "unplug the disk with this target, or the network card with this MAC address"},
    {"os", TEXT(os, "ID"),
     .shortdesc = "the guest's operating system; an ID that begins with win gets SATA, e1000e and "
		  "local time, and any other gets virtio; win11 also gets UEFI and a TPM"},
    {"tpm", FLAG(tpm), .shortdesc = "add a TPM 2.0"},
    {"ssh-key", LIST(ssh_keys, "FILE"),
     .shortdesc = "public keys that cloud-init gives to the image's default user"},
    {"address", LIST(addresses, "ADDRESS"),
     .shortdesc = "the address that cloud-init gives to the next network card, such as "
		  "192.0.2.12/24,gateway=192.0.2.1,dns=192.0.2.2, or dhcp"},
    {"user-data", TEXT(user_data, "FILE"), .shortdesc = "the user data for cloud-init"},
    {"disk-size", SIZE(disk_size),
     .shortdesc = "the size to which the first disk grows, such as 40G or +10G"},
    {"to", TEXT(to, "DIR|GROUP"),
     .shortdesc =
	 "the directory or volume group for the disks; an import takes the only group by default"},
    {"from", TEXT(from, "DIR|GROUP"),
     .shortdesc = "move only the disks in this directory or volume group"},
    {"rate", TEXT(rate, "SIZE"),
     .shortdesc = "copy at most this much per second, such as 200M; 0 for no limit"},
    {"delete-old", FLAG(delete_old),
     .shortdesc = "delete each old image afterwards, unless a VM uses it"},
    {"pause", FLAG(pause), .shortdesc = "stop copying until the command is given again"},
    {"back", FLAG(back), .shortdesc = "return the disk that is being moved to its old image"},
    {"name", TEXT(name, "NAME"), .shortdesc = "the VM's name, by default the one that it had"},
    {"source-dir", LIST(source_dirs, "[STORAGE=]DIR"),
     .shortdesc = "a further directory from which the source's disks may be read"},
    {"firmware", TEXT(firmware, "TYPE"), .choices = firmwares,
     .shortdesc = "the firmware, by default bios or the one that an imported VM had"},
    {"bus", TEXT(bus, "BUS"), .choices = buses,
     .shortdesc = "the bus of all disks, by default the one that each had"},
    {"base", FLAG(base),
     .shortdesc = "copy only the disks below the snapshot on which the VM still runs"},
    {"state-dir", TEXT(state_dir, "DIR"), .fallback = VRMS_STATEDIR "/import",
     .shortdesc = "the directory that remembers unfinished imports"},
    {"virt-type", TEXT(virt_type, "TYPE"), .choices = types,
     .shortdesc = "the hypervisor, by default kvm if this host has it"},
    {"no-watchdog", FLAG(no_watchdog), .shortdesc = "leave the watchdog device out"},
    {"no-agent", FLAG(no_agent), .shortdesc = "leave the channel for the QEMU guest agent out"},
    {"replace-disks", FLAG(replace_disks),
     .shortdesc = "let a file take a disk or the TPM from its VM"},
    {"no-start", FLAG(no_start), .shortdesc = "leave the VM stopped"},
    {"backup", TEXT(backup, "WHEN"), .choices = policies,
     .shortdesc = "how often the VM is backed up, by default daily for a new VM"},
    {"balance", TEXT(balance, "yes|no"), .later = true,
     .shortdesc = "whether the balancer may move the VM (default: yes)"},
    {"priority", COUNT(priority), .maximum = VRMS_CIB_INFINITY, .absent = -1,
     .shortdesc = "when not all VMs fit, those with a higher priority run"},
    {"prefer", TEXT(prefer, "HOST"),
     .shortdesc = "the host where the VM starts if possible; '' for none"},
    {"only", TEXT(only, "HOST,..."), .shortdesc = "run the VM only on these hosts; '' for all"},
    {"apart", LIST(apart, "VM"),
     .shortdesc = "never run the VM on the same host as that VM; '' for none"},
    {"together", LIST(together, "VM"),
     .shortdesc = "run the VM only on the host of that VM; '' for none"},
    {"after", LIST(after, "VM"),
     .shortdesc = "boot the guest only when that VM is ready; '' for none"},
    {"ready", TEXT(ready, "TEST"),
     .shortdesc = "when the VM counts as ready: tcp:ADDRESS:PORT, agent, or a time such as 45s; '' "
		  "for no test"},
    {"ready-timeout", TIME(ready_timeout_ms), .minimum = 1000, .maximum = DAY_MS,
     .shortdesc = "how long other VMs wait for this one, by default 5min"},
    {"stop-timeout", TIME(stop_timeout_ms), .minimum = 20000, .maximum = DAY_MS,
     .shortdesc = "how long the VM may take to stop, by default 90s for a new VM"},
    {"hang-timeout", TIME(hang_timeout_ms), .maximum = DAY_MS, .absent = -1, .later = true,
     .shortdesc = "restart the VM when its guest agent is silent for this long; 0 for never"},
    {"param", LIST(params, "NAME=VALUE"),
     .shortdesc = "set a parameter of the VM's resource agent"},
    {"config-folder", TEXT(config_folder, "DIR"),
     .shortdesc = "keep the definition in this shared directory, instead of letting vrmsd copy it "
		  "to each host"},
    {"virtio", FLAG(virtio),
     .shortdesc = "change the disk controllers and network cards to virtio"},
    {"no-virtio", FLAG(no_virtio), .shortdesc = "bring back the devices that --virtio replaced"},
    {"from-running", FLAG(from_running),
     .shortdesc = "take the changes of the running domain into the definition"},
    {"ova", TEXT(ova, "FILE"), .shortdesc = "the archive to write, which must not exist"},
    {"keep-disks", FLAG(keep_disks), .shortdesc = "keep the VM's disks (default)"},
    {"delete-disks", FLAG(delete_disks),
     .shortdesc = "delete the VM's disks, after you have typed its name"},
    {"wipe", FLAG(wipe),
     .shortdesc = "overwrite the VM's volumes with zeros before they are freed"},
    {"trash", TEXT(trash, "DIR"), .fallback = VRMS_STATEDIR "/trash",
     .shortdesc = "the directory that keeps the VM's definition for 30 days"},
    {"no-save", FLAG(no_save), .shortdesc = "do not save the present disks as a snapshot first"},
    {"links-up", FLAG(links_up),
     .shortdesc = "connect a copy to the network although its original runs"},
    {"repository", TEXT(repository, "DIR"), .environment = "VRMS_BACKUP_REPOSITORY",
     .shortdesc = "the backup repository, if it is not the one in backup.conf"},
    {"key-file", TEXT(key_file, "FILE"), .environment = "VRMS_BACKUP_KEY_FILE",
     .shortdesc = "the key of an encrypted repository"},
    {"no-wait", FLAG(common.no_wait),
     .shortdesc = "return at once, and do not wait for the result"},
    VRMS_OPTION_TIMEOUT(100, "wait no longer than this"),
    VRMS_OPTION_YES,
    VRMS_OPTION_DRY_RUN_SCRIPT,
    {"connect", TEXT(connect, "URI"),
     .shortdesc = "the URI of this host's libvirt, if no resource names one"},
    VRMS_OPTION_JSON,
    VRMS_OPTION_VERBOSE,
};

static int check_text(const struct vrms_param *option, const char *text, struct vrms_error *error)
{
	const char *const *choice =
	    text[0] == '\0' && option->value_optional ? NULL : option->choices;

	while (choice != NULL && *choice != NULL && strcmp(*choice, text) != 0) {
		choice++;
	}
	if (!vrms_utf8_is(text) || strchr(text, '\n') != NULL ||
	    (choice != NULL && *choice == NULL)) {
		return vrms_error_set(error, -EINVAL, "--%s: '%.200s' is not %s", option->name,
				      vrms_printable(text).text,
				      choice != NULL ? "one of those that --help lists"
						     : "one line of UTF-8");
	}
	return 0;
}

/* The turn is taken before the CIB is read, so the arguments have to stand for the resources.
 * cli/domain/lookup.c corrects that where they do not.  A stop with --force or --no-wait overtakes
 * the command that it would otherwise wait for. */
static int take_turn(struct vrms_task *task)
{
	const char *command = task->call->command->name;
	json_auto_t *ids = vrms_add_named_disks(task);
	bool names_one =
	    vrms_text_has_word("edit remove restore revert backup snapshot", " ", command);

	if (!names_one &&
	    !vrms_text_has_word("start stop restart add clone rename", " ", command)) {
		return 0;
	}
	if (vrms_text_has_word("start stop", " ", command) &&
	    (task->options.no_wait || vrms_vm_options(task)->force)) {
		return 0;
	}
	if (vrms_vm_options(task)->name != NULL) { /* A restore to another name spares its VM. */
		char id[VRMS_DELTA_ID_BYTES];

		vrms_delta_id_of(vrms_vm_options(task)->name, id);
		return vrms_turn_take_one(task, VRMS_TURN_VMS, id, false);
	}
	for (int i = 0; i < task->arg_count && (i == 0 || !names_one); i++) {
		char id[VRMS_DELTA_ID_BYTES];

		vrms_delta_id_of(vrms_task_slice(task, task->args[i],
						 strchrnul(task->args[i], '@')),
				 id);
		vrms_field_append(ids, i == 0 && strcmp(command, "clone") == 0 ? NULL : id);
	}
	return vrms_turn_take(task, &(struct vrms_turn_wish){VRMS_TURN_VMS, ids});
}

static int work(struct vrms_task *task)
{
	task->vm_options = task->settings;
	vrms_task_end_at_once(task);
	int rc = take_turn(task);

	return rc < 0 ? rc : task->call->command->work(task);
}

/* Checks all text options first, because they are written into XML and JSON. */
static int run(const struct vrms_call *call, struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(options); i++) {
		const void *field = (const char *)call->settings + options[i].offset;
		const struct vrms_texts *list = field;
		const char *const *text = field;

		if (options[i].type == VRMS_PARAM_STRING && *text != NULL &&
		    check_text(&options[i], *text, error) < 0) {
			return -EINVAL;
		}
		for (size_t k = 0; options[i].type == VRMS_PARAM_LIST && k < list->count; k++) {
			if (check_text(&options[i], list->rows[k], error) < 0) {
				return -EINVAL;
			}
		}
	}
	int rc = vrms_task_run(call, work, error);

	vrms_leftovers_forget();
	return rc;
}

#define ASKS   " yes dry-run"
#define WAITS  " timeout" ASKS
#define SEED   " ssh-key address user-data"
#define POINTS " repository key-file"
#define RESOURCE                                                                        \
	" backup balance priority prefer only apart together after ready ready-timeout" \
	" stop-timeout hang-timeout param force"
#define SWITCHES_OFF "With --force the VM is switched off, and its guest is not asked to shut down."
#define OVERRULES \
	"With --force the command goes on although a host lacks something that the VM needs."
#define RESTORES "force no-save" POINTS WAITS " + disk name to links-up no-start"

#define TAKES(names) \
	VRMS_OPTIONS(options, struct vrms_vm_options), .takes = names " connect json verbose"

/* clang-format off */
#define ROW(name, arguments, names, summary, details, lines) \
	{#name, arguments, summary, details, TAKES(names), .run = run, .work = vrms_work_##name, \
	 .example = lines}

static const struct vrms_command commands[] = {
    /* This is the earlier name of restore. */
    {"revert", "VM [POINT]", .details = "This is another name for \"vrms vm restore\".",
     TAKES(RESTORES), .run = run, .work = vrms_work_restore},
    ROW(list, "[PATTERN]", "on failed addresses" POINTS, "list the VMs of all hosts", NULL,
	"vrms vm list --on kvm1 'web*'"),
    ROW(show, "VM", POINTS, "show one VM in full, and why it does not run", NULL,
	"vrms vm show web1"),
    ROW(start, "[VM]...", "all on no-wait" WAITS, "start VMs", NULL, "vrms vm start web1 db1"),
    ROW(stop, "[VM]...", "all on force for no-wait" WAITS, "shut VMs down", SWITCHES_OFF,
	"vrms vm stop web1 --for 2h"),
    ROW(restart, "[VM]...", "all on force" WAITS, "stop VMs, and start them on the same host",
	SWITCHES_OFF, "vrms vm restart web1"),
    ROW(migrate, "[VM]... [HOST]", "all on cold force" WAITS,
	"move running VMs to another host",
	"By default the planner chooses the host. Ctrl-C leaves the VM where it was. With "
	"--force the command neither checks the hosts first nor waits for a running backup.",
	"vrms vm migrate web1 kvm2"),
    ROW(console, "VM", "serial vnc stdio show-cmd",
	"open a VM's serial console or screen, on any host",
	NULL, "vrms vm console web1 --vnc"),
    ROW(pause, "[VM]...", "all on" ASKS, "pause the processors of VMs", NULL,
	"vrms vm pause web1"),
    ROW(resume, "[VM]...", "all on" ASKS, "resume paused or sleeping VMs", NULL,
	"vrms vm resume web1"),
    ROW(choices, "", "", "list the storage, the networks and the images that all hosts have", NULL,
	"vrms vm choices"),
    ROW(add, "FILE.xml|NAME", "memory cpus disk net iso os virt-type no-watchdog "
	"no-agent no-start config-folder no-wait" RESOURCE WAITS " + firmware tpm" SEED,
	"create a VM with its disks, its definition and its resource",
	"DISK is PATH[,size=SIZE][,format=qcow2|raw], and a disk with a size is created. Or it "
	"is [TARGET=][GROUP:]SIZE, such as vda=40G, for a new volume (see vrms storage).\n"
	OVERRULES, "vrms vm add web1 --memory 4G --net br0 --disk /srv/vm/web1.qcow2,size=40G"),
    ROW(import, "SOURCE...", "to net name memory cpus disk source-dir firmware bus os base "
	"state-dir virt-type no-watchdog no-agent no-start config-folder" RESOURCE WAITS
	" + tpm disk-size" SEED,
	"bring VMs from VMware, Proxmox, Hyper-V or libvirt into the cluster",
	"SOURCE is an .ova, .ovf or .vmx file, a .conf file of Proxmox, or a disk image. Or it "
	"is a VM of this host's libvirt, which is taken while it runs. --net OLD=BRIDGE says "
	"where the cards on the old network go. DISK is KEY=FILE, which says where a disk of "
	"the source is, or KEY=none. --dry-run shows the networks and the keys.\n" OVERRULES,
	"vrms vm import web1.ova --to /srv/vm --net 'VM Network=br0'\n"
	"vrms vm import web1 --backup daily"),
    ROW(edit, "VM", "memory cpus disk virtio no-virtio" RESOURCE ASKS " + from-running net iso "
	"remove os firmware tpm virt-type no-watchdog no-agent timeout",
	"change a VM's definition or its resource",
	"A running VM gets the change at once where libvirt can do that. DISK is TARGET=SIZE, "
	"such as vda=80G or vda=+10G, for a disk that grows or is created, or it is written as for "
	"\"vrms vm add\". --iso changes the CD, and --iso '' ejects it. If no option is given, the "
	"definition is opened in $EDITOR.\n" OVERRULES,
	"vrms vm edit web1 --memory 8G --disk vda=80G"),
    ROW(apply, "FILE.xml...", "replace-disks no-watchdog no-agent no-start config-folder" RESOURCE WAITS,
	"add or change VMs, so that they are as their files and the options say",
	"A VM keeps what VRMS has filled in and the file leaves open, such as its UUID and its MAC "
	"addresses. A second run changes nothing. With --force the command "
	"goes on although a host lacks something that the VM needs.",
	"vrms vm apply vms/*.xml --dry-run\nvrms vm apply vms/web1.xml --backup daily --after db1"),
    ROW(rename, "VM NEW", "force" POINTS WAITS,
	"give a VM another name; its rules, its TPM and its backups follow",
	"A running VM is restarted. " SWITCHES_OFF, "vrms vm rename mail1 mail2"),
    {"move-disk", "[VM] [DISK]...", "move the disks of running or stopped VMs to other storage",
     "DISK is a target such as vda, or nvram; by default all disks move. The move of a running "
     "resource's disk goes on after Ctrl-C, a migration or a fail-over. Without --to the command "
     "watches or changes that move. With --back, the rate rises until the copy has caught up "
     "with the guest's writes.",
     TAKES("to from all rate delete-old pause back no-wait" WAITS), .run = run,
     .work = vrms_work_move_disk,
     .example = "vrms vm move-disk db1 vda --to newsan --rate 200M\n"
		"vrms vm move-disk --all --from oldsan --to newsan --delete-old"},
    ROW(sync, "VM|FILE", "force", "bring a VM's definition up to date on all hosts",
	"Changes that were made to the file by hand are passed on. With --force the command "
	"goes on although the current version cannot be fetched.", "vrms vm sync web1"),
    {"firmware-state", "VM", "fetch a stopped VM's TPM state and UEFI variables",
     "With --force the VM may start on this host although another host may have a newer state.",
     TAKES("force"), .run = run, .work = vrms_work_firmware_state,
     .example = "vrms vm firmware-state win1"},
    ROW(clone, "VM NEW", "running disk no-start config-folder no-wait" RESOURCE POINTS WAITS
	" +" SEED,
	"create another VM with copies of a VM's disks",
	"DISK is TARGET=FILE, such as vda=/srv/new.qcow2, and says where that copy goes.\n"
	OVERRULES, "vrms vm clone web1 web2 --running"),
    ROW(export, "VM", "ova", "write a stopped VM into an OVA file for other systems", NULL,
	"vrms vm export web2 --ova /srv/web2.ova"),
    ROW(remove, "VM", "keep-disks delete-disks wipe trash force" WAITS,
	"stop a VM and remove it from the cluster", SWITCHES_OFF,
	"vrms vm remove web2 --delete-disks"),
    ROW(backup, "[VM]", "dry-run" POINTS " + all",
	"back a VM up now, from any host; the restore point is pruned like others", NULL,
	"vrms vm backup web1\nvrms vm backup --all"),
    ROW(snapshot, "VM [NAME]", "dry-run" POINTS,
	"make a restore point of a VM's disks that is never pruned", NULL,
	"vrms vm snapshot web1 before-upgrade"),
    ROW(snapshots, "VM", POINTS, "list only the snapshots of a VM", NULL,
	"vrms vm snapshots web1"),
    {"remove-snapshot", "VM NAME", "remove a snapshot; the next prune frees its space",
     TAKES("yes dry-run" POINTS), .run = run, .work = vrms_work_remove_snapshot,
     .example = "vrms vm remove-snapshot web1 before-upgrade"},
    ROW(points, "VM", POINTS, "list the restore points of a VM, both backups and snapshots", NULL,
	"vrms vm points web1"),
    ROW(restore, "VM [POINT]", RESTORES, "put the disks of a restore point back into a VM",
	"POINT is written as \"vrms vm points\" prints it, such as web1@3, and the VM may then "
	"be left out. POINT may also be @3, "
	"latest, or the name of a snapshot. The VM is stopped, its present disks are saved as "
	"a snapshot, and the VM is started again if it ran. A disk or a VM that has been "
	"removed comes back. With --name the point becomes another VM. DISK is a disk of the point, "
	"such as vdb, and the others then stay as they are.\n" SWITCHES_OFF,
	"vrms vm restore web1@3\nvrms vm restore web1 before-upgrade\n"
	"vrms vm restore web1@3 --name web1-old"),
    ROW(log, "VM", "", "show what the hosts' journals and QEMU's log say about a VM", NULL,
	"vrms vm log web1"),
    {NULL},
};
/* clang-format on */

static const struct vrms_command *command_rows(void)
{
	return commands;
}

const struct vrms_command *vrms_vm_rows(void)
{
	static vrms_command_rows *const parts[] = {command_rows, NULL};
	static const struct vrms_command_group groups[] = {
	    {"Look at VMs", "list show log console"},
	    {"Run VMs", "start stop restart migrate pause resume"},
	    {"Create, change and remove VMs", "choices add import export clone edit apply rename "
					      "move-disk sync firmware-state remove"},
	    {"Restore points", "backup points restore snapshot snapshots remove-snapshot"},
	    {NULL},
	};
	static const struct vrms_command rows[] = {
	    {"vm", .summary = "list, start, stop, migrate, create and restore VMs",
	     .details = "A VM is named by its libvirt domain or by its Pacemaker resource. Write "
			"\"--\" before a name that begins with a dash.",
	     .parts = parts, .groups = groups,
	     .example = "vrms vm list\nvrms vm migrate web1 kvm2"},
	    {"move-disks", "", VRMS_PLAIN_TASK(vrms_command_move_disks)},
	    {"clear-leftovers", "", VRMS_PLAIN_TASK(vrms_command_clear_leftovers)},
	    {"compare-definitions", "", VRMS_PLAIN_TASK(vrms_command_compare_definitions)},
	    {"take-up-edits", "", VRMS_PLAIN_TASK(vrms_command_take_up_edits)},
	    {"find-domain", "NAME UUID|any [URI]", .run = vrms_command_find_domain},
	    {"relay-screen", "NAME [URI]", .run = vrms_command_relay_screen},
	    {NULL},
	};

	return rows;
}

/* ---- completion */

enum { OFFER_S = 3 };

static void offer(const char *name, const char *begun)
{
	if (vrms_starts_with(name, begun) && strcmp(vrms_printable(name).text, name) == 0) {
		puts(name);
	}
}

static int offer_points(struct vrms_task *task, const char *vm, const char *begun)
{
	json_t *points = NULL;
	int rc = vrms_backups_query(task, "list", vm, OFFER_S * 1000, &points);

	VRMS_EACH (point, points) {
		offer(vrms_backups_name(task, vm, point), begun);
		if (vrms_field_true(point, "keep") && vrms_field_text(point, "note")[0] != '\0') {
			offer(vrms_field_text(point, "note"), begun);
		}
	}
	return rc;
}

static int offer_names(struct vrms_task *task, const char *kind, const char *begun)
{
	bool wants_hosts = strstr(kind, "HOST") != NULL;

	if (strstr(kind, "POINT") != NULL) {
		return offer_points(task, task->args[0], begun);
	}
	if ((!wants_hosts && strstr(kind, "VM") == NULL) || vrms_managed_vms_open(task) < 0 ||
	    task->cib == NULL) {
		return 0;
	}
	for (const struct vrms_managed_vm *at = task->vms; strstr(kind, "VM") != NULL && at != NULL;
	     at = at->next) {
		offer(at->name, begun);
	}
	for (int i = 0; wants_hosts && i < vrms_cib_node_count(task->cib); i++) {
		offer(vrms_cib_node(task->cib, i)->name, begun);
	}
	return 0;
}

static void give_up(int number)
{
	(void)number;
	_exit(0);
}

void vrms_vm_offer(const struct vrms_call *call, const char *kind, const char *begun)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};
	struct vrms_error ignored;

	vrms_task_init(&task, &(struct vrms_task_options){0}, stdout, &ignored);
	task.args = call->argv;
	/* Only the restore points depend on options, namely those for the repository. */
	if (call->command->options == options && strstr(kind, "POINT") != NULL) {
		task.vm_options = call->settings;
	}
	signal(SIGALRM, give_up); /* A cluster that hangs must not hang the shell. */
	alarm(OFFER_S);
	offer_names(&task, kind, begun);
}
