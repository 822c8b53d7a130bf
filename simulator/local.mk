# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: the world and its events.  Needs -lm.
SIM_SOURCES = \
	simulator/world/affinity.c \
	simulator/world/ask.c \
	simulator/world/assign.c \
	simulator/world/keep.c \
	simulator/world/order.c \
	simulator/world/scores.c simulator/world/scores.h \
	simulator/world/transition.c \
	simulator/scenario/constraints.c simulator/scenario/constraints.h \
	simulator/world/balance.c \
	simulator/world/accounts.c \
	simulator/world/cluster.c \
	simulator/world/daemon.c simulator/world/daemon.h \
	simulator/world/daemon_settings.c \
	simulator/world/detector.c simulator/world/detector.h \
	simulator/world/event.c \
	simulator/world/fault.c \
	simulator/scenario/csv_number.c simulator/scenario/csv_number.h \
	simulator/scenario/csv_row.c simulator/scenario/csv_row.h \
	simulator/scenario/csv_table.c simulator/scenario/csv_table.h \
	simulator/scenario/fault_read.c \
	simulator/world/fence.c \
	simulator/world/fits.c \
	simulator/world/fuzz.c simulator/world/fuzz.h \
	simulator/world/gather.c \
	simulator/world/generate.c \
	simulator/world/host.c \
	simulator/world/lateness.c simulator/world/lateness.h \
	simulator/world/list.c \
	simulator/world/load.c \
	simulator/world/move.c \
	simulator/scenario/note.c \
	simulator/scenario/overlap.c \
	simulator/scenario/load_read.c \
	simulator/world/net.c \
	simulator/world/operation.c \
	simulator/world/cross_check.c \
	simulator/world/place.c \
	simulator/world/plan.c simulator/world/plan.h \
	simulator/world/injected_bugs.h \
	simulator/world/proxmox.c simulator/world/proxmox.h \
	simulator/world/proxmox_allow.c \
	simulator/world/proxmox_score.c \
	simulator/world/queue.c simulator/world/queue.h \
	simulator/scenario/reader.h \
	simulator/world/rebalance.c \
	simulator/world/record.c simulator/world/record.h \
	simulator/world/connection.c simulator/world/connection.h \
	simulator/world/remote.c simulator/world/remote.h \
	simulator/world/replay.c simulator/world/replay.h \
	simulator/world/replay_cluster.c simulator/world/replay_cluster.h \
	simulator/world/ring.c \
	simulator/world/round.c \
	simulator/world/rules.c \
	simulator/scenario/scenario.c simulator/scenario/scenario.h \
	simulator/scenario/rows.c simulator/scenario/rows.h \
	simulator/scenario/rule_read.c \
	simulator/scenario/scenario_rules.c \
	simulator/scenario/scenario_read.c \
	simulator/scenario/setting_value.c \
	simulator/world/scheduler.h \
	simulator/scenario/settings.c simulator/scenario/settings.h \
	simulator/world/sickness.c \
	simulator/world/sim.c simulator/world/sim.h \
	simulator/world/totem.c \
	simulator/world/unit.c \
	simulator/world/vm.c \
	simulator/world/votes.c \
	simulator/world/world.c simulator/world/world.h
noinst_LIBRARIES += simulator/libvrms-sim.a
simulator_libvrms_sim_a_SOURCES = $(SIM_SOURCES)
PURE_ARCHIVES += simulator/libvrms-sim.a

SIM_LIBS = simulator/libvrms-sim.a lib/placement/libvrms-placement.a $(QUORUM_CORE_LIBS)

SIM_PROGRAM_SOURCES = \
	simulator/report/assertion.c \
	simulator/calibrate/calibrate.h \
	simulator/calibrate/calibrate_fit.c \
	simulator/import/cib_import.c \
	simulator/import/cib_fence.c \
	simulator/import/cib_notes.c \
	simulator/import/cib_rules.c \
	simulator/import/vrmsd_import.c \
	simulator/import/cluster_import.h \
	simulator/command/arguments.c \
	simulator/command/command.h \
	simulator/command/command_balance.c \
	simulator/command/command_calibrate.c \
	simulator/command/command_run.c \
	simulator/command/command_scenario.c \
	simulator/command/command_sweep.c \
	simulator/import/corosync_import.c \
	simulator/command/crm.c simulator/command/crm.h \
	simulator/import/input.c simulator/import/input.h \
	simulator/import/journal_read.c simulator/import/journal_read.h \
	simulator/calibrate/lab_drive.c \
	simulator/calibrate/lab_log.c \
	simulator/calibrate/line.h \
	simulator/command/main.c \
	simulator/import/proxmox.c \
	simulator/import/proxmox_commands.c \
	simulator/import/proxmox_folder.h \
	simulator/import/proxmox_service.c \
	simulator/import/proxmox_rules.c \
	simulator/import/trace.c simulator/import/trace.h \
	simulator/import/trace_csv.c \
	simulator/import/trace_date.c \
	simulator/import/trace_json.c \
	simulator/import/trace_monitor.c \
	simulator/import/trace_nagios.c \
	simulator/report/change.c \
	simulator/report/report_junit.c \
	simulator/report/report.h \
	simulator/report/report_charts.c \
	simulator/report/report_history.c \
	simulator/report/report_page.c \
	simulator/report/report_steps.c \
	simulator/report/sweep_svg.c \
	simulator/report/format.c simulator/report/format.h \
	simulator/report/report_html.c \
	simulator/report/report_json.c \
	simulator/report/report_page.h \
	simulator/report/report_text.c \
	simulator/report/report_timelines.c \
	simulator/calibrate/samples.c \
	simulator/scenario/scenario_write.c simulator/scenario/scenario_write.h \
	simulator/report/sweep.c simulator/report/sweep.h \
	simulator/calibrate/trial.c \
	simulator/calibrate/wakeup.c simulator/calibrate/wakeup.h
# The archives of these four readers also have code that needs the libraries of Corosync.
SIM_PROGRAM_SOURCES += quorum/api/settings.c quorum/corosync/corosync_file.c quorum/fencing/guest_nets.c \
	quorum/fencing/topology.c
SIM_PROGRAM_LIBS = $(PLACEMENT_IO_LIBS) $(QUORUM_CORE_LIBS) $(COMMON_LIBS) $(JANSSON_LIBS) $(XML_LIBS)

if SIMULATOR_ONLY
.DEFAULT_GOAL := vrms-sim$(EXEEXT)
endif
.PHONY: install-simulator
install-simulator:
	$(MAKE) $(AM_MAKEFLAGS) bin_PROGRAMS=vrms-sim$(EXEEXT) install-binPROGRAMS install-dist_simexampleDATA

bin_PROGRAMS += vrms-sim
vrms_sim_LDFLAGS = $(AM_LDFLAGS) -pthread
vrms_sim_SOURCES = $(SIM_PROGRAM_SOURCES) simulator/command/command_fuzz.c
nodist_vrms_sim_SOURCES = lib/web/page.c
vrms_sim_LDADD   = simulator/libvrms-sim.a $(SIM_PROGRAM_LIBS)

# For the tests of the rules: the files that include injected_bugs.h once more, with bugs to switch
# on.  Their objects stand before libvrms-sim.a, so the linker leaves that archive's own out.
check_LIBRARIES += simulator/libvrms-sim-planted.a
simulator_libvrms_sim_planted_a_CFLAGS  = $(AM_CFLAGS) -DVRMS_SIM_PLANTED
simulator_libvrms_sim_planted_a_SOURCES = \
	simulator/command/command_fuzz.c \
	simulator/world/ask.c \
	simulator/world/fence.c \
	simulator/world/fits.c \
	simulator/world/operation.c \
	simulator/world/round.c
check_PROGRAMS += vrms-sim-planted
vrms_sim_planted_LDFLAGS = $(AM_LDFLAGS) -pthread
vrms_sim_planted_SOURCES = $(SIM_PROGRAM_SOURCES)
nodist_vrms_sim_planted_SOURCES = lib/web/page.c
vrms_sim_planted_LDADD   = $(simulator_libvrms_sim_planted_a_OBJECTS) $(vrms_sim_LDADD)

dist_man_MANS += simulator/vrms-sim.1 simulator/vrms-sim-scenario.5
simexampledir = $(datadir)/vrms-sim/examples
dist_simexample_DATA = doc/examples/sim/lab.sim doc/examples/sim/recorded.jsonl \
	doc/examples/sim/lab-remote.sim doc/examples/sim/remote-year.sim \
	doc/examples/sim/power-cut.sim \
	doc/examples/sim/outages.csv doc/examples/sim/rules.sim doc/examples/sim/stalls.sim doc/examples/sim/three-nodes.sim doc/examples/sim/tuner.sim
EXTRA_DIST += tests/cli/sim_lib.sh tests/cli/traces
