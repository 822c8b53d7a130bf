/* The table of the page's forms.  Each is about the cluster, a host, a VM, or several VMs, which is called its subject.
 *
 * group, label   The row of buttons, and the button in it.  `title` replaces the label in the dialog.
 * when(subject)  Says whether the button is shown.  The command still decides whether it can be done.
 * isForSeveral   The subject may also be {vms}, the VMs that are ticked in the table.
 * shows(subject) Returns a command that changes nothing.  The form then only shows its output.
 * note           Says what the command does.
 * ask(subject)   Gives the facts that the fields need, or {error}.
 * fields(facts, subject)           Returns the fields: {key, label, value, example, hint, isOptional, when(values)},
 *                                  with `isCheck`, with `choices` of [value, text], or with `offers` for a text.
 * command(values, subject, facts)  Returns the command (commands.js), or null if it would change nothing.
 * loses(values, subject, facts)    Says which data are destroyed.  The form then asks for the VM's name.
 * renewsBackups  The command changes the repository.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global FILE_FIELD, MIB, NOTHING, SCHEDULES, SWITCH_OFF, askBoth, askChoices, askHardware, askPoints, cdField, diskField, freeName,
   hostField, isUp, keyOfPoint, needing, networkFields, networkOf, newDisk, page, pointChoices, present, storageField,
   tellPoint, withUnit */
"use strict";

const isOff = vm => ["stopped", "down"].includes(vm.state);
const vmsOf = subject => subject.vms ?? [subject];
const onVms = (verb, subject, options, ...more) =>
	({command: `vm ${verb}`, names: [...vmsOf(subject).map(vm => vm.name), ...present(more)], options});
const plainly = verb => (options, subject) => onVms(verb, subject, options);
const onHost = (command, options) => (values, host) => ({command, names: [host.name], options});
const isHost = vm => page.status.hosts.some(host => host.name.toLowerCase() === vm.name.toLowerCase());
const isCd = ({source}) => source === "cd";
const isCloud = ({source}) => source === "cloud";
const findPoint = (values, {points}) => tellPoint(points.find(point => keyOfPoint(point) === values.point));

const CLUSTER_FORMS = [
	{label: "Create a VM", note: "The cluster creates the VM with its disk, starts it, and restarts it if its host fails.",
		ask: askChoices,
		fields: facts => [
			{key: "name", label: "Name", example: "web1"},
			{key: "source", label: "Install from", choices: [["cd", "an installer's CD"], ["cloud", "a cloud image"]]},
			{...cdField(facts), when: isCd, value: facts.cds.length === 1 ? facts.cds[0] : null},
			{key: "os", label: "Operating system", when: isCd,
				choices: [["", "Linux, or another one with drivers for virtio"], ["win11", "Windows 11"], ["win10", "another Windows"]]},
			{key: "image", label: "Cloud image", offers: facts.images, example: "/srv/debian.qcow2", when: isCloud, hint: "The VM gets a copy."},
			{key: "key", label: "Public ssh key", example: "ssh-ed25519 AAAA\u2026", when: isCloud, isOptional: true,
				hint: "A cloud image has no password, so you log in with this key."},
			{key: "memory", label: "Memory in MiB", value: "2048"},
			{key: "cpus", label: "Processors", value: "2"},
			storageField(facts),
			{key: "gib", label: "Disk in GiB", value: "20"},
			{...FILE_FIELD, when: values => isCd(values) && FILE_FIELD.when(values)},
			networkFields(facts, [["", "none"]]),
			{key: "address", label: "Address", example: "192.0.2.12/24,gateway=192.0.2.1,dns=192.0.2.1", isOptional: true,
				when: values => isCloud(values) && values.net !== "", hint: "Without one, the guest uses DHCP."},
			{key: "backup", label: "Back up", choices: SCHEDULES, value: "daily"}],
		command(values) {
			const {name, iso, os, image, key, address, storage, gib, file, cpus, backup} = values;
			const common = {memory: withUnit(values.memory, "M"), cpus, net: networkOf(values), backup: backup !== "daily" && backup};

			return isCd(values) ? {command: "vm add", names: [name], options: {...common, disk: newDisk(storage, file || name, gib), iso, os}} :
				{command: "vm import", names: [image], input: key,
					options: {name, ...common, to: storage, "disk-size": withUnit(gib, "G"), address, "ssh-key": key && "/dev/stdin"}};
		}},
	{label: "Import a VM", note: "The cluster protects a VM that this host's libvirt already has, without stopping it.",
		fields: () => [{key: "name", label: "Name", example: "web1"}],
		command: ({name}) => ({command: "vm import", names: [name]})},
];

const HOST_FORMS = [
	{label: "Drain", when: host => host.online, command: onHost("drain"),
		note: "The host's VMs migrate to other hosts. The host takes no VMs until you undrain it."},
	{label: "Undrain", when: host => host.state !== "online", command: onHost("undrain"), note: "The host takes VMs again."},
	/* The command would end with the host that runs it. */
	{label: "Test fencing", when: host => host.online && host.name !== page.status.node, command: onHost("fence test", {yes: true}),
		note: "The command drains the host, really fences it, and waits until it is back."},
	{label: "Details", shows: host => ({command: "node show", names: [host.name]})},
];

const VM_FORMS = [
	{group: "Run", label: "Start", isForSeveral: true, when: isOff, command: plainly("start"), note: "Pacemaker starts the guest."},
	{group: "Run", label: "Boot now", when: vm => vm.state === "waiting", command: plainly("resume"),
		note: "The guest boots without waiting for the VMs that start before it."},
	{group: "Run", label: "Resume", isForSeveral: true, when: vm => vm.state === "paused", command: plainly("resume"),
		note: "The guest goes on where it was paused."},
	{group: "Run", label: "Stop", isForSeveral: true, when: vm => vm.state !== "stopped", command: plainly("stop"),
		note: "The guest shuts down, and stays off until you start it.",
		fields: () => [SWITCH_OFF]},
	{group: "Run", label: "Restart", isForSeveral: true, when: vm => !isOff(vm), command: plainly("restart"),
		note: "The guest shuts down, and starts again on the same host.",
		fields: () => [SWITCH_OFF]},
	{group: "Run", label: "Pause", isForSeveral: true, when: isUp, command: plainly("pause"),
		note: "The guest stands still until you resume it, and keeps its memory."},
	{group: "Run", label: "Migrate", isForSeveral: true, when: vm => !isOff(vm), note: "The guest moves to another host while it runs.",
		fields: (facts, subject) => [hostField(vmsOf(subject))],
		/* The command takes a last name that a host has too for the target. */
		command: ({host}, subject) => onVms("migrate", {vms: [...vmsOf(subject)].sort((one, other) => isHost(other) - isHost(one))}, {}, host)},

	{group: "Hardware", label: "Memory and processors", ask: askHardware,
		note: "A running guest gets more at once if it has room for that. Other changes wait for its next start.",
		fields: facts => [{key: "memory", label: "Memory in MiB", value: `${facts.memory_bytes / MIB}`},
			{key: "cpus", label: "Processors", value: `${facts.cpus}`}],
		command(values, vm, facts) {
			const memory = values.memory !== `${facts.memory_bytes / MIB}` && withUnit(values.memory, "M");
			const cpus = values.cpus !== `${facts.cpus}` && values.cpus;

			return memory || cpus ? onVms("edit", vm, {memory, cpus}) : null;
		}},
	{group: "Hardware", label: "Enlarge a disk", ask: needing(askHardware, "disks", "The VM has no disk."),
		note: "The disk grows at once. Then enlarge the partition and the file system in the guest.",
		fields: facts => [diskField(facts), {key: "gib", label: "GiB to add", example: "10"}],
		command: ({disk, gib}, vm) => onVms("edit", vm, {disk: `${disk}=+${gib}G`})},
	{group: "Hardware", label: "Add a disk", ask: askBoth, note: "The guest gets a new, empty disk.",
		fields: facts => [storageField(facts), {key: "gib", label: "Size in GiB", example: "20"}, FILE_FIELD],
		command: ({storage, gib, file}, vm, facts) => onVms("edit", vm, {disk: newDisk(storage, file || freeName(vm, storage, facts), gib)})},
	{group: "Hardware", label: "Unplug a disk", ask: needing(askHardware, "disks", "The VM has no disk."),
		note: "Unmount the disk in the guest first. Its image stays on the storage.",
		fields: facts => [{...diskField(facts), value: facts.disks.at(-1).target}],
		command: ({disk}, vm) => onVms("edit", vm, {remove: disk})},
	{group: "Hardware", label: "Add a network card", ask: askChoices, note: "The guest gets another network card.",
		fields: facts => networkFields(facts),
		command: (values, vm) => onVms("edit", vm, {net: networkOf(values)})},
	{group: "Hardware", label: "Unplug a network card", note: "The guest loses this card and its MAC address.",
		ask: needing(askHardware, "cards", "The VM has no network card."),
		fields: ({cards}) => [{key: "mac", label: "Card", choices: cards.map(card => [card.mac, `${card.mac} \u00b7 ${card.source}`]),
			value: cards.at(-1).mac}],
		command: ({mac}, vm) => onVms("edit", vm, {remove: mac})},
	{group: "Hardware", label: "CD", ask: askBoth, note: "The VM boots from its CD only while its disk is empty, so an installer's CD may stay in.",
		fields: facts => [facts.cd && {key: "ejects", isCheck: true, label: `Only eject ${facts.cd}`}, {...cdField(facts), when: ({ejects}) => !ejects}],
		command: ({ejects, iso}, vm) => onVms("edit", vm, {iso: ejects ? NOTHING : iso})},

	{group: "Backups", label: "Back up", command: plainly("backup"), renewsBackups: true,
		note: "The VM keeps running while its disks are copied into the repository. The backup is pruned like a scheduled one."},
	{group: "Backups", label: "Schedule", title: "Schedule of backups", ask: askHardware, renewsBackups: true,
		note: "The cluster backs the VM up by itself, and prunes its old backups.",
		fields: facts => [{key: "backup", label: "Back up", value: facts.backup_policy,
			choices: facts.backup_policy ? SCHEDULES : [["", "as backup.conf says"], ...SCHEDULES]}],
		command: ({backup}, vm, facts) => backup === (facts.backup_policy ?? "") ? null : onVms("edit", vm, {backup})},
	{group: "Backups", label: "Snapshot", renewsBackups: true,
		note: "A snapshot is a restore point that stays until you delete it. It has the disks, and not the memory.",
		fields: () => [{key: "name", label: "Name", example: "before-upgrade", isOptional: true}],
		command: ({name}, vm) => onVms("snapshot", vm, {}, name)},
	{group: "Backups", label: "Delete a snapshot", ask: needing(askPoints, "snapshots", "The VM has no snapshot."), renewsBackups: true,
		note: "The VM itself does not change.",
		fields: ({snapshots}) => [{key: "point", label: "Snapshot", choices: pointChoices(snapshots)}],
		command: ({point}, vm) => onVms("remove-snapshot", vm, {}, point),
		loses: (values, vm, facts) => `This snapshot is lost for good: ${findPoint(values, facts)}`},
	{group: "Backups", label: "Restore", renewsBackups: true,
		ask: needing(askPoints, "points", "The VM has no restore point yet. \"Back up\" and \"Snapshot\" make one."),
		note: "The disks of a backup or a snapshot go back into this VM, or into a new one.",
		fields: ({points}, vm) => [
			{key: "point", label: "Restore point", choices: pointChoices(points),
				value: keyOfPoint(points.find(point => point.backup && !point.keep) ?? points.find(point => point.backup) ?? points[0])},
			{key: "where", label: "Restore", choices: [["here", "in place, into this VM"], ["copy", "as a copy, beside this VM"]]},
			{key: "name", label: "Name of the copy", value: `${vm.name}-restored`, when: ({where}) => where === "copy",
				hint: "Its network links are down, because its guest has the addresses of the original. " +
					"It starts even if it takes the room that the other VMs need after the loss of a host."},
			{...SWITCH_OFF, when: ({where}) => where === "here" && !isOff(vm)}],
		command: ({point, name, force}, vm) => onVms("restore", vm, {name, force, yes: Boolean(name)}, point),
		/* Only the dry run knows whether the disks can be saved first, and its notes say so. */
		loses: (values, vm, facts) => !values.name && `The disks will lose all changes, also of their size, since ${findPoint(values, facts)}. ` +
			"A running VM will be shut down, and started again."},
	{group: "Backups", label: "Restore points", shows: vm => onVms("points", vm)},

	{group: "VM", label: "Clone", note: "The cluster starts another VM with copies of the disks and with new MAC addresses.",
		fields: () => [{key: "name", label: "Name of the clone"}], renewsBackups: true,
		command: ({name}, vm) => onVms("clone", vm, {running: !isOff(vm)}, name)},
	{group: "VM", label: "Rename", note: "The VM's rules and backups follow. A running VM is restarted.", renewsBackups: true,
		fields: (facts, vm) => [{key: "name", label: "New name"}, !isOff(vm) && SWITCH_OFF],
		command: ({name, force}, vm) => onVms("rename", vm, {force}, name)},
	{group: "VM", label: "Remove", note: "The VM will be stopped, and leave the cluster. Its backups stay.", renewsBackups: true,
		fields: (facts, vm) => [{key: "deletes", isCheck: true, label: "Delete its disks too."}, !isOff(vm) && SWITCH_OFF],
		command: ({deletes, force}, vm) => ({...onVms("remove", vm, {"delete-disks": deletes, force}), input: deletes && vm.name}),
		loses: ({deletes}) => deletes ? "The VM and its disks are lost for good." : "The VM and its rules are lost. Its disks stay on the storage."},
	{group: "VM", label: "Whole log", shows: vm => onVms("log", vm)},
];
