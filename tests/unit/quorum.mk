# SPDX-License-Identifier: GPL-2.0-or-later

quorum_tests = \
	tests/unit/quorum/test_agree \
	tests/unit/quorum/test_any_events \
	tests/unit/quorum/test_beat \
	tests/unit/quorum/test_beat_remote \
	tests/unit/quorum/test_cib_fencing \
	tests/unit/quorum/test_claim \
	tests/unit/quorum/test_self_stop \
	tests/unit/quorum/test_daemon \
	tests/unit/quorum/test_daemon_jobs \
	tests/unit/quorum/test_gather \
	tests/unit/quorum/test_race \
	tests/unit/quorum/test_remote \
	tests/unit/quorum/test_remote_fencing \
	tests/unit/quorum/test_fence_advice \
	tests/unit/quorum/test_fence_model \
	tests/unit/quorum/test_fence_query \
	tests/unit/quorum/test_reconnect \
	tests/unit/quorum/test_race_client \
	tests/unit/quorum/test_ipc \
	tests/unit/quorum/test_job \
	tests/unit/quorum/test_prefork \
	tests/unit/quorum/test_verdict_loop \
	tests/unit/quorum/test_plan_timer \
	tests/unit/quorum/test_sickness \
	tests/unit/quorum/test_latency \
	tests/unit/quorum/test_lost_history \
	tests/unit/quorum/test_members \
	tests/unit/quorum/test_pacemaker \
	tests/unit/quorum/test_plan_job \
	tests/unit/quorum/test_relay \
	tests/unit/quorum/test_remote_views \
	tests/unit/quorum/test_tuner_limits \
	tests/unit/quorum/test_tuner_series \
	tests/unit/quorum/test_stall_model \
	tests/unit/quorum/test_verdict_events \
	tests/unit/quorum/test_topology \
	tests/unit/quorum/test_totem \
	tests/unit/quorum/test_tuner \
	tests/unit/quorum/test_verdict \
	tests/unit/quorum/test_vg_lock \
	tests/unit/quorum/test_vm_failure \
	tests/unit/quorum/test_vm_rows \
	tests/unit/quorum/test_vm_watch \
	tests/unit/quorum/test_vms \
	tests/unit/quorum/test_ringwatch \
	tests/unit/quorum/test_sensors
UNIT_TESTS += $(quorum_tests)
quorum_test_libs = $(QUORUM_VERDICT_LIBS) $(QUORUM_WATCH_LIBS) $(QUORUM_DAEMON_LIBS) $(PACEMAKER_LIBS)
$(quorum_tests): LDADD = $(quorum_test_libs) $(CHECK_LIBS)
$(quorum_tests): $(filter %.a,$(quorum_test_libs))

# Without Pacemaker's daemons: they are in the test.
tests_unit_quorum_test_pacemaker_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_child_start
# The test replaces the clock, the cluster and the children.
tests_unit_quorum_test_daemon_jobs_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_now_ms \
	-Wl,--wrap=vrms_vg_is_any,--wrap=vrms_daemon_is_first_of_group,--wrap=vrms_corosync_conf \
	-Wl,--wrap=vrms_child_job_tick,--wrap=vrms_child_job_start,--wrap=vrms_folder_watch_poll
# The test replaces cibadmin.
tests_unit_quorum_test_lost_history_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_cib_send_merge
# The test replaces corosync's cmap.
tests_unit_quorum_test_ringwatch_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_ipc_is_corosync_trusted
# The tests write libvirt's status files.
tests_unit_quorum_test_vm_rows_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_qemu_roots_system
tests_unit_quorum_test_vm_watch_LDFLAGS = $(tests_unit_quorum_test_vm_rows_LDFLAGS)
EXTRA_DIST += tests/unit/quorum/pacemaker_world.h tests/unit/quorum/status_file.h
# Without libvirt: it is in the test.
tests_unit_quorum_test_vm_watch_SOURCES = tests/unit/quorum/test_vm_watch.c quorum/watch/vm_watch.c \
	lib/hypervisor/libvirt/libvirt_connect.c
# The test replaces the clock, the heartbeat thread and the children, and can make a host silent.
tests_unit_quorum_test_remote_fencing_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_now_ms \
	-Wl,--wrap=vrms_beater_state,--wrap=vrms_child_job_start,--wrap=connect
EXTRA_DIST += tests/unit/quorum/fence_world.h tests/unit/quorum/remote_world.h
