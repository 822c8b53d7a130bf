# SPDX-License-Identifier: GPL-2.0-or-later
#
# The programs as a user types them.

CLI_TESTS = \
	tests/cli/backup_copy.sh \
	tests/cli/backup_rare_states.sh \
	tests/cli/backup_device.sh \
	tests/cli/backup_file_server.sh \
	tests/cli/backup_format.sh \
	tests/cli/backup_disk_full.sh \
	tests/cli/backup_alike.sh \
	tests/cli/backup_hooks.sh \
	tests/cli/backup_identity.sh \
	tests/cli/backup_interrupt.sh \
	tests/cli/backup_update.sh \
	tests/cli/backup_announce.sh \
	tests/cli/backup_policy.sh \
	tests/cli/backup_refused.sh \
	tests/cli/backup_serve.sh \
	tests/cli/backup_tampering.sh \
	tests/cli/backup_resize.sh \
	tests/cli/audit.sh \
	tests/cli/doctor.sh \
	tests/cli/events.sh \
	tests/cli/leave.sh \
	tests/cli/failover_report.sh \
	tests/cli/failovers.sh \
	tests/cli/cluster_create.sh \
	tests/cli/fence_luns.sh \
	tests/cli/node_refused.sh \
	tests/cli/fence_sbd.sh \
	tests/cli/plan.sh \
	tests/cli/relay.sh \
	tests/cli/released_formats.sh \
	tests/cli/remote_disconnected.sh \
	tests/cli/san_reload.sh \
	tests/cli/roll.sh \
	tests/cli/sim.sh \
	tests/cli/sim_balance.sh \
	tests/cli/sim_fuzz.sh \
	tests/cli/sim_history.sh \
	tests/cli/sim_import.sh \
	tests/cli/sim_limits.sh \
	tests/cli/sim_outages.sh \
	tests/cli/sim_sickness.sh \
	tests/cli/vrmsd_reload.sh \
	tests/cli/trace.sh \
	tests/cli/verdict.sh \
	tests/cli/unit_capabilities.sh \
	tests/cli/vrmsd.sh

LONG_CLI_TESTS = \
	tests/cli/status.sh \
	tests/cli/backup_bitmaps.sh \
	tests/cli/reach.sh \
	tests/cli/backup_kill.sh \
	tests/cli/roll_return.sh \
	tests/cli/backup_released_format.sh \
	tests/cli/vm.sh \
	tests/cli/disk_guard.sh \
	tests/cli/backup_cluster.sh \
	tests/cli/import.sh \
	tests/cli/causes.sh \
	tests/cli/backup_site.sh \
	tests/cli/backup_pairs.sh \
	tests/cli/backup_parallel.sh \
	tests/cli/backup_crash_points.sh \
	tests/cli/backup_readme.sh \
	tests/cli/retry.sh \
	tests/cli/backup_sheet.sh \
	tests/cli/notify.sh \
	tests/cli/backup_maintenance.sh \
	tests/cli/cure_hosts.sh \
	tests/cli/balancer.sh \
	tests/cli/moves.sh \
	tests/cli/plan_live.sh \
	tests/cli/doctor_advice.sh \
	tests/cli/backup_in_place.sh \
	tests/cli/backup_large_copy.sh \
	tests/cli/backup_s3.sh \
	tests/cli/backup_unfinished.sh \
	tests/cli/backup_s3_faults.sh \
	tests/cli/command_line.sh \
	tests/cli/metrics.sh \
	tests/cli/notify_targets.sh \
	tests/cli/plan_losses.sh \
	tests/cli/plan_property.sh \
	tests/cli/plan_remote.sh \
	tests/cli/plan_settings.sh \
	tests/cli/released_records.sh \
	tests/cli/setup.sh \
	tests/cli/setup_property.sh \
	tests/cli/sim_html.sh \
	tests/cli/sim_pacemaker.sh \
	tests/cli/sim_property.sh \
	tests/cli/sim_cluster.sh \
	tests/cli/site.sh

EXTRA_DIST += tests/cli/backup_s3_faults.py tests/cli/backup_s3_case.py \
	tests/fakes/s3_bucket.py tests/cli/bucket.tar.xz
tests/cli/backup_s3_faults.log: tests/cli/backup_s3_faults.py tests/cli/backup_s3_case.py \
	tests/fakes/s3_bucket.py tests/cli/bucket.tar.xz
EXTRA_DIST += tests/cli/plan_property.py tests/cli/sim_property.py
tests/cli/sim_property.log: tests/cli/plan_property.py tests/cli/sim_property.py vrms$(EXEEXT)
tests/cli/plan_property.log: tests/cli/plan_property.py
EXTRA_DIST += tests/cli/setup_property.py
tests/cli/setup_property.log: tests/cli/setup_property.py
EXTRA_DIST += tests/fakes/receivers.py
tests/cli/command_line.log: tests/cli/json_failures.py
tests/cli/notify.log: tests/fakes/receivers.py
tests/cli/notify_targets.log: tests/fakes/receivers.py doc/notifications.md
EXTRA_DIST += tests/cli/s3_lib.sh tests/fakes/s3_tool.py tests/fakes/slow_line.py
tests/cli/backup_s3.log: tests/cli/s3_lib.sh tests/fakes/s3_tool.py tests/fakes/slow_line.py
EXTRA_DIST += tests/cli/metrics_alerts.yml
EXTRA_DIST += tests/cli/large_copy_lib.sh tests/fakes/large_copy.py
tests/cli/backup_large_copy.log: tests/cli/large_copy_lib.sh tests/fakes/large_copy.py
EXTRA_DIST += tests/cli/releases.tar.xz
tests/cli/released_formats.log: tests/cli/releases.tar.xz
check_PROGRAMS += tests/fakes/read_records
tests_fakes_read_records_LDADD = $(BACKUP_LIVE_LIBS) $(QUORUM_DAEMON_LIBS)
tests/cli/released_records.log: tests/cli/releases.tar.xz tests/fakes/read_records$(EXEEXT)
EXTRA_DIST += tests/cli/doctor tests/cli/doctor_checks.py tests/cli/doctor_advice.py
tests/cli/doctor_advice.log: tests/cli/doctor_advice.py tests/cli/doctor/advice

TESTS      += $(CLI_TESTS)
LONG_TESTS += $(LONG_CLI_TESTS)
EXTRA_DIST += $(CLI_TESTS) $(LONG_CLI_TESTS) tests/cli/command_line.options tests/cli/lib.sh tests/cli/backup_format.py \
	tests/cli/json_failures.py tests/cli/repositories.tar.xz
EXTRA_DIST += tests/cli/import_lib.sh tests/cli/esxi_disk.py
tests/cli/import.log: tests/cli/import_lib.sh tests/cli/esxi_disk.py
