# SPDX-License-Identifier: GPL-2.0-or-later
#
# run.sh reads this file, and automake does not: the fuzzer needs clang, whatever compiles the rest.

# The parser of each target, as patterns without ".c".  The long run gives the coverage of these
# files, and the mutations use the words in their strings.
parsers.units             = lib/common/parse lib/common/hex
parsers.text              = lib/common/text lib/common/utf8 lib/common/printable
parsers.ini               = lib/common/ini
parsers.command_line      = lib/common/command_parse lib/common/command_complete
parsers.fence_options     = ocf/fence_options
parsers.vm_parameters     = agents/vm/vm_table agents/vm/vm_params agents/vm/ready lib/hypervisor/migrate_options
parsers.vm_cache          = lib/hypervisor/records/vm_cache
parsers.drbd              = agents/drbd/drbd_events2 agents/drbd/drbd_json agents/drbd/drbd_proc agents/drbd/drbd_state \
	agents/drbd/drbd_version agents/drbd/drbd_judge
parsers.health            = agents/health/node_health_core agents/health/node_health_record
parsers.inventory         = lib/hypervisor/inventory* lib/hypervisor/domain_xml lib/hypervisor/domain_drive
parsers.drift             = lib/hypervisor/drift
parsers.definition        = lib/hypervisor/records/move_record lib/hypervisor/records/restore_record cluster/vm_fit_pages \
	lib/hypervisor/records/disk_identity $(addprefix cli/domain/,hardware pci xml_edit)
parsers.domain_status     = lib/hypervisor/libvirt/block_jobs lib/hypervisor/firmware_files
parsers.image_header      = lib/hypervisor/image_header
parsers.definition_record = lib/hypervisor/records/definition_record lib/hypervisor/records/definition_rule
parsers.libvirt           = lib/hypervisor/libvirt/libvirt_rpc
parsers.scsi_kernel       = lib/san/kernel lib/san/sense
parsers.scsi_iscsi        = lib/san/iscsi
parsers.san_settings      = lib/san/lun_address lib/san/keys lib/san/key_file lib/san/multipath_conf
parsers.lvm               = lib/lvm/call lib/lvm/group lib/lvm/mapping
parsers.vrmsd_conf        = quorum/api/settings lib/common/param
parsers.heartbeat         = quorum/beat/beat quorum/beat/beat_cache
parsers.vrmsd_peers       = quorum/api/gather quorum/corosync/message
parsers.vrmsd_clients     = quorum/daemon/daemon_serve quorum/api/verdict_socket
parsers.relay             = quorum/api/relay quorum/watch/remote_views
parsers.cib               = $(addprefix lib/pacemaker/cib,_allowed _dates _health _hold _nodes _ops _pairs _resources _rules _runs \
	_start_order) lib/pacemaker/cib $(addprefix quorum/fencing/,cib_fencing host_policy remote_facts topology) \
	quorum/watch/cib_vms quorum/watch/vm_fail_count
parsers.cib_records       = $(addprefix lib/pacemaker/cib_,migration start_order vm_settings) cli/domain/explain cluster/balancer \
	lib/placement/io/cib_settings lib/placement/io/cib_unfit
parsers.planner_cib       = $(addprefix lib/placement/io/,import_cib cib_colocations cib_dependencies cib_lists cib_locations cib_unfit)
parsers.planner_json      = lib/placement/io/import_json lib/placement/io/draft
parsers.planner_ganeti    = lib/placement/io/*ganeti*
parsers.ring_conf         = cli/hosts/ring_conf
parsers.votes             = cli/planning/votes
parsers.sim_scenario      = $(addprefix simulator/scenario/,constraints fault_read rule_read scenario_read setting*)
parsers.sim_trace         = $(addprefix simulator/scenario/,csv_* load_read rows) $(addprefix simulator/import/,trace trace_csv trace_date)
parsers.sim_monitor       = $(addprefix simulator/import/trace_,json monitor nagios)
parsers.sim_journal       = simulator/import/journal_read
parsers.sim_proxmox       = simulator/import/proxmox*
parsers.sim_cib           = simulator/import/cib_*
parsers.corosync_conf     = quorum/corosync/corosync_file simulator/import/corosync_import
parsers.sim_vrmsd         = simulator/import/vrmsd_import quorum/api/settings
parsers.sim_samples       = simulator/calibrate/samples simulator/calibrate/lab_log simulator/report/assertion
parsers.journal           = cli/status/losses* cli/status/incidents cli/base/journal_text lib/common/log_reader
parsers.notify            = $(addprefix cli/notify/,draft formats ledger outages problems event restarts incidents template)
parsers.ovf               = cli/import/ovf*
parsers.proxmox           = cli/import/proxmox
parsers.vmx               = cli/import/vmx
parsers.domain            = cli/import/libvirt_xml cli/import/esx
parsers.image             = cli/import/image
parsers.grains            = cli/import/grains
parsers.uefi              = cli/import/loaders cli/import/varstore
parsers.manifest          = cli/import/pairs
parsers.calendar          = backup/policy/calendar
parsers.backup_conf       = backup/policy/policy* backup/policy/retention backup/policy/sharing
parsers.plan              = backup/site/plan
parsers.s3                = backup/remote/s3_text backup/remote/state
parsers.s3_list           = backup/remote/state
parsers.saved_definition  = backup/vm/definition* backup/vm/sanitize_* lib/hypervisor/records/disk_identity
parsers.saved_resource    = backup/vm/cluster_config lib/pacemaker/cib_references
parsers.guestfish         = backup/files/guest backup/files/guestfish
parsers.unpack            = backup/files/unpack
parsers.document          = $(addprefix backup/repository/,document point repository_config)
parsers.index             = backup/repository/index_segment
parsers.pack              = backup/repository/pack_read backup/repository/pack_window
parsers.recovery_key      = backup/repository/recovery_key
parsers.point_name        = backup/repository/point_name backup/repository/lock_holder
parsers.host_files        = agents/health/node_health_sample agents/vm/disks/overlay_record agents/vm/vm_record backup/disk/chain \
	backup/site/recovery cli/hosts/member* lib/common/process lib/common/remote_hosts lib/hypervisor/qemu_process lib/hypervisor/records/start_mark \
	cli/domain/requests_addresses cli/events lib/hypervisor/records/overlay_record quorum/fencing/storage_route
parsers.tool_output       = $(addprefix cli/doctor/probe_,cluster devices ring san system) agents/san/san_cluster \
	cli/maintenance/host_restart lib/pacemaker/scheduler cli/status/answers lib/pacemaker/controller \
	agents/drbd/drbd_node lib/pacemaker/cib_follow quorum/verdict/fence_query
parsers.arguments         = $(addprefix cli/,doctor/mentions doctor/mute hosts/arguments notify/send vm/disks vm/disks_lvm \
	vm/resource) agents/power/fence_libvirt backup/remote/remote quorum/fencing/guest_nets simulator/command/command_sweep
parsers.typed             = cli/domain/builder cli/hosts/fence_try cli/vm/seed lib/common/secret
parsers.records           = agents/vm/cluster agents/vm/actions/stop_cause cli/import/machine_type cluster/firmware_record cluster/reply \
	lab/chaos/restarts lib/hypervisor/records/boot_log lib/hypervisor/records/restore_record quorum/verdict/reconnect
parsers.facts             = $(addprefix cli/doctor/,beat_place check checks_* facts_folder run_checks) cluster/devices \
	cli/setup/leave_cib cli/setup/plan_undo
parsers.lines             = agents/vm/disks/devices backup/site/site_save cli/doctor/probe_san cli/setup/report_journal quorum/daemon/pauses \
	cli/domain/backups cli/setup/conf_edit lib/common/log_reader \
	$(addprefix lab/,chaos/history command/log_line demo/timeline node/partition)

# The parsers and these files are compiled with the sanitizers.  All others come from the archives of
# the ordinary build.
others = $(addprefix lib/common/,array error names units xml xml_read) $(addprefix backup/repository/,coder format) \
	backup/policy/civil backup/remote/s3_sign lib/common/format cli/import/description cluster/roll_record \
	lib/pacemaker/cib_site lib/pacemaker/cib_versions lib/placement/core/model lib/placement/io/cib_moves lib/placement/io/declared \
	cli/import/settings quorum/daemon/daemon_gather simulator/import/input simulator/scenario/scenario* lab/node/setup
# A target includes these, and names those in lib/ without that directory.
included := $(shell sed -n 's/^.include "\(.*\)\.c"$$/\1/p' $(src)/tests/fuzz/*.c)
# The targets have a function __wrap_NAME in the place of each of these.
wrapped  = glob ioctl sendto virDomainGetMetadata vrms_child_check vrms_child_run vrms_child_start vrms_device_attribute \
	vrms_device_await_writes vrms_file_read vrms_fork_call vrms_fork_wait vrms_host_has_systemd vrms_route_find vrms_vg_is_any \
	virDomainGetBlockJobInfo virDomainGetName vrms_firmware_path vrms_s3_get vrms_cib_copy_subscribe

files    = $(patsubst $(src)/%.c,%,$(wildcard $(1:%=$(src)/%.c)))
rows     = $(filter parsers.%,$(.VARIABLES))
sources  = $(filter-out $(included) $(included:%=lib/%),$(sort $(call files,tests/fuzz/* $(others) $(foreach row,$(rows),$($(row))))))
archives = $(filter-out lab/% %-planted.a,$(wildcard */libvrms-*.a lib/*/libvrms-*.a))

# The short run is not worth an optimized build.
flags.short = -O0
flags.long  = -O1 -fprofile-instr-generate -fcoverage-mapping
out         = tests/fuzz/$(form)
packages    = libxml-2.0 jansson libcrypto libzstd libxxhash zlib libqb gnutls libarchive libiscsi glib-2.0 \
	libcmap libcpg libquorum libcfg libcorosync_common libcurl libvirt libvirt-qemu libnbd
flags      := $(flags.$(form)) -gline-tables-only -fsanitize=address,undefined -fno-sanitize-recover=undefined
includes   := -I$(src) -I$(src)/lib -I. $(shell pkg-config --cflags $(packages))
# The target "lvm" writes the file of its volume group there.
folders     = $(foreach name,CONF LOG STATE BIN,-DVRMS_$(name)DIR='"$(out)/scratch/lvm"')

# The archives need libgcov after "configure --enable-coverage".
$(out)/fuzzer: $(sources:%=$(out)/%.o) $(archives) $(out)/commands.a
	clang $(flags) -fsanitize=fuzzer -o $@ $(wrapped:%=-Wl,--wrap=%) -Wl,--start-group $^ -Wl,--end-group \
		-Wl,--as-needed $(shell pkg-config --libs $(packages)) -lgcov

# The ordinary build has no archive of the commands.
$(out)/commands.a: $(wildcard $(addsuffix .o,$(filter-out %/main,$(call files,cli/* cli/*/* simulator/*/*))))
	rm -f $@
	ar qcsT $@ $^

$(out)/%.o: $(src)/%.c
	mkdir -p $(@D)
	clang $(flags) -fsanitize=fuzzer-no-link -std=gnu11 -D_GNU_SOURCE $(folders) $(includes) -MMD -MP -c $< -o $@

# Prints a line for each target, with its name and the paths of its parser.
list:
	$(foreach row,$(sort $(rows)),$(info $(row:parsers.%=%) $(patsubst %,$(src)/%.c,$(call files,$($(row))))))

.PHONY: list
.SUFFIXES:
-include $(wildcard $(sources:%=$(out)/%.d))
