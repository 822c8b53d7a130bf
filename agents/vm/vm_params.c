/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_params.h"

#include "agents/vm/ready.h"
#include "agents/vm/vm_table.h"

static const char *const on_io_error_choices[] = {"fail", "resume", "ignore", "wait", NULL};

/* Order: ocf:heartbeat:VirtualDomain's own parameters first, in its order. */
static const struct vrms_param params[] = {
    {
	.name = "config",
	VRMS_STRING_IN(struct vrms_vm_config, config),
	.required = true,
	.unique = true,
	.shortdesc = "Path of the domain's libvirt XML",
	.longdesc = "The absolute path of the VM's libvirt domain XML. The file may be on shared "
		    "storage. If a probe runs on a host that cannot see the file, it reports that "
		    "the VM does not run there.",
    },
    {
	.name = "hypervisor",
	VRMS_STRING_IN(struct vrms_vm_config, hypervisor),
	.shortdesc = "Connection URI of the hypervisor",
	.longdesc = "The URI of this host's libvirt, such as qemu:///system. The default is the "
		    "URI that \"virsh uri\" prints.",
    },
    {
	.name = "force_stop",
	VRMS_FLAG_IN(struct vrms_vm_config, force_stop),
	.fallback = "0",
	.reloadable = true,
	.shortdesc = "Power the VM off without a shutdown of the guest",
	.longdesc = "When true, a stop destroys the domain at once. When false, the agent first "
		    "asks the guest to shut down, and destroys the domain only if the guest is not "
		    "off in time. This cannot be combined with snapshot.",
    },
    {
	.name = "migration_transport",
	VRMS_STRING_IN(struct vrms_vm_config, migration_transport),
	.fallback = "",
	.reloadable = true,
	.shortdesc = "Transport to the target's libvirt",
	.longdesc = "The libvirt transport, such as ssh, tls or tcp, by which a migration reaches "
		    "the target. The agent inserts it into the URI in hypervisor, so that \"tcp\" "
		    "turns qemu:///system into qemu+tcp://TARGET/system. By default libvirt "
		    "chooses the transport.",
    },
    {
	.name = "migration_user",
	VRMS_STRING_IN(struct vrms_vm_config, migration_user),
	.reloadable = true,
	.shortdesc = "User name in the target's URI",
	.longdesc = "The user name that the agent puts before the target's host name in the "
		    "connection URI. By default there is none, which means root for ssh. It is "
		    "ignored when remoteuri is set.",
    },
    {
	.name = "migration_downtime",
	VRMS_INTEGER_IN(struct vrms_vm_config, migration_downtime_ms),
	.fallback = "0",
	.maximum = 2000000,
	.reloadable = true,
	.shortdesc = "Longest pause at the switch-over of a live migration, in milliseconds",
	.longdesc =
	    "The longest time, in milliseconds, for which the guest may be paused at the end of a "
	    "live migration. The agent sets it before the memory is copied, so it also applies to "
	    "a migration that takes less than a second. With 0, the limit begins at QEMU's 300 ms, "
	    "and doubles up to 2000 ms while the migration does not converge. It does not grow in "
	    "a move of the balancer.",
    },
    {
	.name = "migration_speed",
	VRMS_INTEGER_IN(struct vrms_vm_config, migration_speed_mibs),
	.fallback = "0",
	.maximum = 8796093022207,
	.reloadable = true,
	.shortdesc = "Bandwidth limit of a live migration, in MiB/s",
	.longdesc = "The highest rate, in MiB per second, at which a live migration of this VM "
		    "sends data. With 0, the agent sets no limit.",
    },
    {
	.name = "migration_network_suffix",
	VRMS_STRING_IN(struct vrms_vm_config, migration_network_suffix),
	.fallback = "",
	.reloadable = true,
	.shortdesc = "Suffix of the target's name on the migration network",
	.longdesc = "The agent appends this text to the target's name to get its name on the "
		    "migration network. In a fully qualified name the text goes before the first "
		    "dot, so \"-mig\" turns node2.example.org into node2-mig.example.org. The "
		    "source has to be able to resolve that name. It is used for the connection URI "
		    "and, with QEMU and Xen, also for the migration URI.",
    },
    {
	.name = "migrateuri",
	VRMS_STRING_IN(struct vrms_vm_config, migrateuri),
	.reloadable = true,
	.shortdesc = "URI to which the migration data are sent",
	.longdesc =
	    "Set this if the migration URI that the agent builds does not fit. %n stands for the "
	    "target's name, to which migration_network_suffix is appended unless remoteuri is set. "
	    "The agent then ignores migrateport, and --migrateuri in migrate_options.",
    },
    {
	.name = "migrate_options",
	VRMS_STRING_IN(struct vrms_vm_config, migrate_options),
	.reloadable = true,
	.shortdesc = "Further options of \"virsh migrate\"",
	.longdesc = "Options of \"virsh migrate\" for live migrations, such as \"--unsafe\", "
		    "\"--copy-storage-all\", \"--compressed\" or \"--migrateuri=tcp://%n-mig\". In "
		    "the last one %n has the same meaning as in migrateuri, and migrateport is "
		    "then ignored. An unknown option is a configuration error, and so is one that "
		    "would leave the VM on another host than the cluster expects.",
    },
    {
	.name = "monitor_scripts",
	VRMS_STRING_IN(struct vrms_vm_config, monitor_scripts),
	.fallback = "",
	.reloadable = true,
	.shortdesc = "Programs that check the services inside the guest",
	.longdesc = "The paths of programs, separated by spaces. Each monitor operation of a "
		    "running VM runs them one after the other, and fails at the first one that "
		    "does not exit with 0. A start and a migrate_from wait until all of them "
		    "succeed, so give these operations long enough time-outs.",
    },
    {
	.name = "autoset_utilization_cpu",
	VRMS_FLAG_IN(struct vrms_vm_config, autoset_utilization_cpu),
	.fallback = "true",
	.reloadable = true,
	.shortdesc = "Keep the utilization attribute cpu up to date",
	.longdesc = "When true, a monitor writes the number of virtual CPUs into the resource's "
		    "utilization attribute cpu when it has changed.",
    },
    {
	.name = "autoset_utilization_host_memory",
	VRMS_FLAG_IN(struct vrms_vm_config, autoset_utilization_host_memory),
	.fallback = "true",
	.reloadable = true,
	.shortdesc = "Keep the utilization attribute host_memory up to date",
	.longdesc = "When true, a monitor writes the domain's maximum memory, in MiB, into the "
		    "resource's utilization attribute host_memory when it has changed.",
    },
    {
	.name = "autoset_utilization_hv_memory",
	VRMS_FLAG_IN(struct vrms_vm_config, autoset_utilization_hv_memory),
	.fallback = "true",
	.reloadable = true,
	.shortdesc = "Keep the utilization attribute hv_memory up to date",
	.longdesc = "When true, a monitor writes the domain's maximum memory, in MiB, into the "
		    "resource's utilization attribute hv_memory when it has changed.",
    },
    {
	.name = "unset_utilization_cpu",
	VRMS_FLAG_IN(struct vrms_vm_config, unset_utilization_cpu),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Remove the utilization attribute cpu",
	.longdesc = "When true, and autoset_utilization_cpu is false, a monitor removes the "
		    "resource's utilization attribute cpu.",
    },
    {
	.name = "unset_utilization_host_memory",
	VRMS_FLAG_IN(struct vrms_vm_config, unset_utilization_host_memory),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Remove the utilization attribute host_memory",
	.longdesc =
	    "When true, and autoset_utilization_host_memory is false, a monitor removes the "
	    "resource's utilization attribute host_memory.",
    },
    {
	.name = "unset_utilization_hv_memory",
	VRMS_FLAG_IN(struct vrms_vm_config, unset_utilization_hv_memory),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Remove the utilization attribute hv_memory",
	.longdesc = "When true, and autoset_utilization_hv_memory is false, a monitor removes the "
		    "resource's utilization attribute hv_memory.",
    },
    {
	.name = "migrateport",
	VRMS_INTEGER_IN(struct vrms_vm_config, migrateport),
	.minimum = 1,
	.maximum = 65535,
	.reloadable = true,
	.shortdesc = "Port of the migration URI",
	.longdesc =
	    "The port in the migration URI that the agent builds with migration_network_suffix. By "
	    "default the target's libvirt chooses a free port.",
    },
    {
	.name = "remoteuri",
	VRMS_STRING_IN(struct vrms_vm_config, remoteuri),
	.reloadable = true,
	.shortdesc = "Connection URI of the target's libvirt",
	.longdesc = "Set this if the URI that the agent builds for the target's libvirt does not "
		    "fit. %n stands for the target's name. migration_user and "
		    "migration_network_suffix are not applied to this URI.",
    },
    {
	.name = "save_config_on_stop",
	VRMS_FLAG_IN(struct vrms_vm_config, save_config_on_stop),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Write changes of the running VM back to config",
	.longdesc = "When true, the agent writes the definition of the running VM to the file in "
		    "config whenever the two differ. It compares them at a stop, at a migration "
		    "and at each monitor operation. When false, changes that were made to the "
		    "running VM are lost when it stops.",
    },
    {
	.name = "sync_config_on_stop",
	VRMS_FLAG_IN(struct vrms_vm_config, sync_config_on_stop),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Distribute config by csync2 after it was written back",
	.longdesc = "This implies save_config_on_stop. After the agent has written the file, it "
		    "runs \"csync2 -x FILE\" to copy it to the other hosts. You have to configure "
		    "csync2 for that.",
    },
    {
	.name = "snapshot",
	VRMS_STRING_IN(struct vrms_vm_config, snapshot),
	.fallback = "",
	.reloadable = true,
	.shortdesc = "Directory for the memory image of a stopped VM",
	.longdesc = "When set, a stop saves the guest's memory to NAME.state in this directory "
		    "instead of shutting the guest down, and the next start resumes the guest from "
		    "that file. The start first renames the file to NAME.state.restoring, so that "
		    "it is never used twice. If an image file was written or replaced after the "
		    "memory was saved, the guest boots instead. The agent cannot detect such a "
		    "write to a block device or a network disk, so with those all hosts have to "
		    "share the directory. This cannot be combined with force_stop.",
    },
    {
	.name = "backingfile",
	VRMS_STRING_IN(struct vrms_vm_config, backingfile),
	.fallback = "",
	.shortdesc = "Backing file of a copy-on-write disk",
	.longdesc = "The full path of an image that serves as the backing file of a qcow2 overlay, "
		    "which the agent creates before the VM starts. The overlay has the path in "
		    "config, with the extension .qcow2. The backing file itself is never written.",
    },
    {
	.name = "stateless",
	VRMS_FLAG_IN(struct vrms_vm_config, stateless),
	.fallback = "false",
	.shortdesc = "Create a new copy-on-write disk at each start",
	.longdesc =
	    "When true, each start creates a new qcow2 overlay on backingfile, which must be set. "
	    "When false, only the first start creates the overlay, and later starts reuse it.",
    },
    {
	.name = "copyindirs",
	VRMS_STRING_IN(struct vrms_vm_config, copyindirs),
	.fallback = "",
	.shortdesc = "Directories copied into a fresh copy-on-write disk",
	.longdesc = "Files and directories, separated by spaces, that virt-copy-in (package "
		    "libguestfs-tools) copies into the root directory of a new copy-on-write disk "
		    "before the VM boots from it.",
    },
    {
	.name = "shutdown_mode",
	VRMS_STRING_IN(struct vrms_vm_config, shutdown_mode),
	.fallback = "",
	.reloadable = true,
	.shortdesc = "How the guest is asked to shut down",
	.longdesc = "One or more of acpi, agent, initctl, signal and paravirt, separated by "
		    "commas, as in \"virsh shutdown --mode\". By default libvirt uses the guest "
		    "agent if there is one, and otherwise ACPI. The agent repeats the request "
		    "every ten seconds, because a guest that is still in its firmware ignores it.",
    },
    {
	.name = "start_resources",
	VRMS_FLAG_IN(struct vrms_vm_config, start_resources),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Start the storage pools and networks that the VM uses",
	.longdesc = "When true, libvirt's storage pools and virtual networks named in config are "
		    "started before the VM starts, and on the target before it migrates.",
    },

    {
	.name = "on_io_error",
	VRMS_CHOICE_IN(struct vrms_vm_config, on_io_error, on_io_error_choices),
	.fallback = "wait",
	.reloadable = true,
	.shortdesc = "Result of a monitor for a VM that an I/O error has paused",
	.longdesc =
	    "With wait, each monitor tries to resume the guest, for as long as a restart could not "
	    "help. It fails only when QEMU has been unable for 30 s to read a file that this host "
	    "can open anew, as after a lost lock of NFS, or when the storage has been missing for "
	    "100 s on this host while another one has it. If the storage fails on this host "
	    "alone, the property vrms-sick-hosts moves the VM. "
	    "With fail, the monitor operation fails and the cluster recovers the VM. With resume, "
	    "the monitor waits up to io_error_wait for the VM's disks to answer again, resumes the "
	    "guest, and fails only if that does not work. With ignore, the error is logged and the "
	    "monitor succeeds. A full file system or volume is never a failure. The guest stays "
	    "paused, and each monitor tries to resume it, after extending a full volume of "
	    "vrms-storage(8).",
    },
    {
	.name = "io_error_wait",
	VRMS_DURATION_IN(struct vrms_vm_config, io_error_wait_ms),
	.fallback = "15s",
	.maximum = 3600000,
	.reloadable = true,
	.advanced = true,
	.shortdesc = "How long on_io_error=resume waits for the disks",
	.longdesc =
	    "Each monitor operation waits this long, or less if its own time-out is shorter.",
    },
    {
	.name = "destroy_reserve",
	VRMS_DURATION_IN(struct vrms_vm_config, destroy_reserve_ms),
	.fallback = "17s",
	.minimum = 1000,
	.maximum = 3600000,
	.reloadable = true,
	.advanced = true,
	.shortdesc = "Part of the stop time-out kept for destroying the VM",
	.longdesc =
	    "The agent destroys a guest that is still running this long before the stop's "
	    "time-out, and uses the remaining time to prove that its process is gone. It never "
	    "reserves more than half of the time-out. If this parameter is not set, it reserves no "
	    "more than a quarter of the time-out or 5 s, whichever is longer.",
    },
    {
	.name = "migration_p2p",
	VRMS_FLAG_IN(struct vrms_vm_config, migration_p2p),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Use peer-to-peer migration",
	.longdesc = "When true, the source's libvirt itself connects to the target's and manages "
		    "the migration (peer to peer). When false, the agent connects to both.",
    },
    {
	.name = "migration_tunnelled",
	VRMS_FLAG_IN(struct vrms_vm_config, migration_tunnelled),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Send the migration data through libvirt's connection",
	.longdesc = "When true, the memory is sent through the connection between the two libvirt "
		    "daemons instead of a separate one, so it is encrypted if that connection is. "
		    "This implies migration_p2p, and no migration URI is used.",
    },
    {
	.name = "migration_tls",
	VRMS_FLAG_IN(struct vrms_vm_config, migration_tls),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Encrypt the migration data with TLS",
	.longdesc = "When true, QEMU encrypts the migration data with the certificates that "
		    "qemu.conf names for migrations. If this is not set, the cluster's "
		    "vrms-migrate-options decide.",
    },
    {
	.name = "migration_auto_converge",
	VRMS_FLAG_IN(struct vrms_vm_config, migration_auto_converge),
	.fallback = "true",
	.reloadable = true,
	.shortdesc = "Slow the guest down until its migration converges",
	.longdesc = "When true, a guest that writes to its memory faster than the migration can "
		    "send it is slowed down step by step. The default applies only to QEMU, and "
		    "not to a move of the balancer.",
    },
    {
	.name = "migration_post_copy",
	VRMS_FLAG_IN(struct vrms_vm_config, migration_post_copy),
	.fallback = "false",
	.reloadable = true,
	.shortdesc = "Switch to post-copy when the first pass did not converge",
	.longdesc =
	    "When true, the guest switches to the target after one pass over its memory, and then "
	    "fetches the remaining pages from the source. Such a migration always finishes, but "
	    "the running guest is lost if either host or the network fails in that phase.",
    },
    {
	.name = "peers",
	VRMS_STRING_IN(struct vrms_vm_config, peers),
	.reloadable = true,
	.shortdesc = "Hosts to ask before a start whether the VM runs there",
	.longdesc =
	    "Host names, separated by spaces. A start asks the libvirt of each of these hosts, at "
	    "the URI that a migration would use, and refuses if the VM is active there. It skips a "
	    "host that does not answer within a few seconds. By default a start checks only this "
	    "host, the locks on the disks and libvirt's lock manager.",
    },
    {
	.name = "backup",
	VRMS_STRING_IN(struct vrms_vm_config, backup),
	.reloadable = true,
	.shortdesc = "When vrms-backup backs the VM up",
	.longdesc = "The value is no, or times such as daily. See vrms_backup.conf(5).",
    },
    {
	.name = "balance",
	VRMS_STRING_IN(struct vrms_vm_config, balance),
	.reloadable = true,
	.shortdesc = "Whether the balancer may move the VM",
	.longdesc = "The value no excludes the VM. See vrms-balancer(8).",
    },
    {
	.name = "restoring",
	VRMS_STRING_IN(struct vrms_vm_config, restoring),
	.reloadable = true,
	.shortdesc = "Record of an unfinished restore",
	.longdesc = "vrms-backup sets this parameter while it restores the VM, and deletes it when "
		    "the VM is whole. Until then every start fails. See vrms-backup(8).",
    },
    {
	.name = "after",
	VRMS_STRING_IN(struct vrms_vm_config, after),
	.reloadable = true,
	.shortdesc = "VMs that have to be ready before this guest boots",
	.longdesc =
	    "Resource ids of other VMs, separated by blanks. If one of them is meant to run "
	    "and is not ready, a start creates the domain paused and succeeds. The guest "
	    "is resumed when all of them are ready, or when their ready_timeout is over. "
	    "Nothing is restarted when one of them moves or fails later. \"vrms vm edit "
	    "--after\" writes an ordering constraint with the same effect, which also follows a "
	    "rename. It sets this parameter only for hosts of release 0.3.",
    },
    {
	.name = "ready",
	VRMS_STRING_IN(struct vrms_vm_config, ready),
	.reloadable = true,
	.shortdesc = "When the guest counts as ready for the VMs that start after it",
	.longdesc = "tcp:ADDRESS:PORT means that the port accepts a connection from the VM's host, "
		    "agent means that the QEMU guest agent answers, and a time such as 45s means "
		    "that the guest has run for so long. The test is made only after a start, and "
		    "never makes an operation fail. By default a VM is ready as soon as it runs.",
    },
    {
	.name = "ready_timeout",
	VRMS_DURATION_IN(struct vrms_vm_config, ready_timeout_ms),
	.minimum = 1000,
	.maximum = VRMS_READY_MS_MAX,
	.reloadable = true,
	.shortdesc = "Longest time for which other VMs wait for this one",
	.longdesc = "The VMs that start after this one boot after this time, even if this one is "
		    "not ready or does not run. The default is five minutes, plus the time in "
		    "ready if that is one.",
    },
    {
	.name = "hang_timeout",
	VRMS_DURATION_IN(struct vrms_vm_config, hang_timeout_ms),
	.maximum = VRMS_READY_MS_MAX,
	.reloadable = true,
	.shortdesc = "Time after which a guest whose guest agent is silent is restarted",
	.longdesc =
	    "Each monitor operation pings the QEMU guest agent, and fails if one that has "
	    "answered before is silent for this long. The VM is then switched off without "
	    "a shutdown. A guest that boots, sleeps, is paused or waits for its storage is spared. "
	    "So is one that writes to its disks, for an hour. By default, and with 0, no ping is "
	    "sent.",
    },
};

const struct vrms_param *vrms_vm_params(size_t *ret_count)
{
	*ret_count = VRMS_COUNT_OF(params);
	return params;
}
