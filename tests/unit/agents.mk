# SPDX-License-Identifier: GPL-2.0-or-later

agents_tests = \
	tests/unit/agents/test_drbd_agent \
	tests/unit/agents/test_drbd_score \
	tests/unit/agents/test_drbd_state \
	tests/unit/agents/test_fence_libvirt \
	tests/unit/agents/test_node_health \
	tests/unit/agents/test_san_cluster \
	tests/unit/agents/test_utilization \
	tests/unit/agents/test_vm_arrive \
	tests/unit/agents/test_vm_destination \
	tests/unit/agents/test_vm_devices \
	tests/unit/agents/test_vm_errors \
	tests/unit/agents/test_vm_front \
	tests/unit/agents/test_vm_stop_cause \
	tests/unit/agents/test_vm_health \
	tests/unit/agents/test_vm_abort \
	tests/unit/agents/test_vm_migrate \
	tests/unit/agents/test_vm_migration_plan \
	tests/unit/agents/test_vm_monitor \
	tests/unit/agents/test_vm_order \
	tests/unit/agents/test_vm_overlay \
	tests/unit/agents/test_vm_peers \
	tests/unit/agents/test_vm_refresh \
	tests/unit/agents/test_vm_save \
	tests/unit/agents/test_vm_convergence \
	tests/unit/agents/test_vm_current \
	tests/unit/agents/test_vm_start \
	tests/unit/agents/test_vm_stop \
	tests/unit/agents/test_vm_table \
	tests/unit/agents/test_vm_utilization \
	tests/unit/agents/test_vm_validate \
	tests/unit/agents/test_vm_volumes
UNIT_TESTS += $(agents_tests)
agents_test_libs = $(SAN_AGENT_LIBS) $(FENCE_LIBVIRT_LIBS) $(HEALTH_LIBS) $(DRBD_LIBS) agents/libvrms-vmutilization.a $(VM_LIBS) $(LIBVIRT_ADAPTER_LIBS) $(HOST_LIBS)
$(agents_tests): LDADD = $(agents_test_libs) $(CHECK_LIBS)
$(agents_tests): $(filter %.a,$(agents_test_libs))

tests_unit_agents_test_vm_front_SOURCES = tests/unit/agents/test_vm_front.c tests/fakes/libvirtd.c \
	tests/fakes/libvirtd.h
tests_unit_agents_test_vm_front_CPPFLAGS = $(AM_CPPFLAGS) \
	-DFRONT_PROGRAM='"$(abs_top_builddir)/agents/VirtualMachine"' \
	-DMAIN_PROGRAM='"$(abs_top_builddir)/agents/vm-agent"'
EXTRA_tests_unit_agents_test_vm_front_DEPENDENCIES = agents/VirtualMachine agents/vm-agent
tests_unit_agents_test_vm_utilization_CPPFLAGS = $(AM_CPPFLAGS) \
	-DUTILIZATION_PROGRAM='"$(abs_top_builddir)/agents/vm-utilization"'
EXTRA_tests_unit_agents_test_vm_utilization_DEPENDENCIES = agents/vm-utilization
# The actions, on a made-up node.
VM_WORLD = tests/fakes/hypervisor.c tests/fakes/hypervisor.h tests/fakes/migration.c tests/fakes/vm_world.c \
	tests/fakes/vm_world.h
tests_unit_agents_test_vm_devices_SOURCES = tests/unit/agents/test_vm_devices.c $(VM_WORLD)
tests_unit_agents_test_vm_health_SOURCES = tests/unit/agents/test_vm_health.c $(VM_WORLD)
tests_unit_agents_test_vm_stop_cause_SOURCES = tests/unit/agents/test_vm_stop_cause.c $(VM_WORLD)
tests_unit_agents_test_vm_monitor_SOURCES = tests/unit/agents/test_vm_monitor.c $(VM_WORLD)
tests_unit_agents_test_vm_order_SOURCES = tests/unit/agents/test_vm_order.c $(VM_WORLD)
tests_unit_agents_test_vm_overlay_SOURCES = tests/unit/agents/test_vm_overlay.c $(VM_WORLD)
tests_unit_agents_test_vm_refresh_SOURCES = tests/unit/agents/test_vm_refresh.c $(VM_WORLD)
tests_unit_agents_test_vm_save_SOURCES = tests/unit/agents/test_vm_save.c $(VM_WORLD)
tests_unit_agents_test_vm_stop_SOURCES = tests/unit/agents/test_vm_stop.c $(VM_WORLD)
tests_unit_agents_test_vm_arrive_SOURCES = tests/unit/agents/test_vm_arrive.c $(VM_WORLD)
tests_unit_agents_test_vm_abort_SOURCES = tests/unit/agents/test_vm_abort.c $(VM_WORLD)
tests_unit_agents_test_vm_migrate_SOURCES = tests/unit/agents/test_vm_migrate.c $(VM_WORLD)
tests_unit_agents_test_vm_destination_SOURCES = tests/unit/agents/test_vm_destination.c $(VM_WORLD)
tests_unit_agents_test_vm_current_SOURCES = tests/unit/agents/test_vm_current.c $(VM_WORLD)
tests_unit_agents_test_vm_start_SOURCES = tests/unit/agents/test_vm_start.c $(VM_WORLD)
tests_unit_agents_test_vm_validate_SOURCES = tests/unit/agents/test_vm_validate.c $(VM_WORLD)
tests_unit_agents_test_vm_volumes_SOURCES = tests/unit/agents/test_vm_volumes.c $(VM_WORLD)
tests_unit_agents_test_vm_volumes_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_vg_is_any,--wrap=vrms_lv_is
tests_unit_agents_test_drbd_state_CPPFLAGS = $(AM_CPPFLAGS) \
	-DCAPTURES='"$(abs_top_srcdir)/tests/drbd/captures"' \
	-DSTATES_EXPECTED='"$(abs_top_srcdir)/tests/drbd/states.expected"'
tests_unit_agents_test_drbd_agent_CPPFLAGS = $(AM_CPPFLAGS) \
	-DCAPTURES='"$(abs_top_srcdir)/tests/drbd/captures"' \
	-DAGENT='"$(abs_top_builddir)/agents/Drbd"' \
	-DFULL_AGENT_FOLDER='"$(abs_top_builddir)/agents"'
EXTRA_tests_unit_agents_test_drbd_agent_DEPENDENCIES = agents/Drbd agents/drbd-agent
tests_unit_agents_test_node_health_CPPFLAGS = $(AM_CPPFLAGS) \
	-DAGENT='"$(abs_top_builddir)/agents/NodeHealth"'
EXTRA_tests_unit_agents_test_node_health_DEPENDENCIES = agents/NodeHealth
