# SPDX-License-Identifier: GPL-2.0-or-later

status_tests = tests/unit/cli/test_load tests/unit/cli/test_definitions_sync \
	tests/unit/cli/test_definition_rule tests/unit/cli/test_reply
UNIT_TESTS += $(status_tests)
status_test_libs = $(PLACEMENT_LIBS) $(CLUSTER_LIBS)
$(status_tests): LDADD = $(status_test_libs) $(CHECK_LIBS)
$(status_tests): $(filter %.a,$(status_test_libs))

cli_vm_tests = \
	tests/unit/cli/test_xml_edit \
	tests/unit/cli/test_hardware \
	tests/unit/cli/test_fit_pages \
	tests/unit/cli/test_delta
UNIT_TESTS += $(cli_vm_tests)
$(cli_vm_tests): LDADD = $(CLI_VM_LIBS) $(CHECK_LIBS)
$(cli_vm_tests): $(filter %.a,$(CLI_VM_LIBS))
tests_unit_cli_test_fit_pages_SOURCES = tests/unit/cli/test_fit_pages.c cluster/vm_fit_pages.c

fit_cpu_test = tests/unit/cli/test_fit_cpu
UNIT_TESTS += $(fit_cpu_test)
$(fit_cpu_test): LDADD = $(CLUSTER_LIBS) $(LIBVIRT_ADAPTER_LIBS) $(DOMAIN_XML_LIBS) $(CHECK_LIBS)
$(fit_cpu_test): $(filter %.a,$(CLUSTER_LIBS) $(LIBVIRT_ADAPTER_LIBS) $(DOMAIN_XML_LIBS))

import_test = tests/unit/cli/test_import
UNIT_TESTS += $(import_test)
$(import_test): LDADD = $(CLI_IMPORT_LIBS) $(CHECK_LIBS)
$(import_test): $(filter %.a,$(CLI_IMPORT_LIBS))

UNIT_TESTS += tests/unit/cli/test_import_settings
tests_unit_cli_test_import_settings_CFLAGS = $(AM_CFLAGS) -DTOP='"$(abs_top_srcdir)"'
tests_unit_cli_test_import_settings_LDADD = $(CLI_IMPORT_LIBS) $(CHECK_LIBS)
EXTRA_DIST += tests/unit/cli/descriptions

notify_tests = tests/unit/cli/test_notify_formats tests/unit/cli/test_notify_ledger
UNIT_TESTS += $(notify_tests)
$(notify_tests): LDADD = $(COMMON_LIBS) $(XXHASH_LIBS) $(JANSSON_LIBS) $(CHECK_LIBS)
$(notify_tests): $(filter %.a,$(COMMON_LIBS))
tests_unit_cli_test_notify_formats_SOURCES = tests/unit/cli/test_notify_formats.c cli/notify/draft.c \
	cli/notify/formats.c cli/notify/incidents.c cli/notify/template.c
tests_unit_cli_test_notify_ledger_SOURCES = tests/unit/cli/test_notify_ledger.c cli/notify/ledger.c \
	cli/notify/draft.c cli/notify/outages.c cli/notify/problems.c cli/notify/event.c \
	cli/notify/incidents.c cli/notify/restarts.c cli/status/losses_answers.c

hosts_test = tests/unit/cli/test_hosts
UNIT_TESTS += $(hosts_test)
hosts_test_libs = $(CLUSTER_LIBS) $(CLI_VM_LIBS)
$(hosts_test): LDADD = $(hosts_test_libs) $(CHECK_LIBS)
$(hosts_test): $(filter %.a,$(hosts_test_libs))
tests_unit_cli_test_hosts_SOURCES = tests/unit/cli/test_hosts.c cli/hosts/cib_hosts.c cli/hosts/ring_conf.c \
	cli/hosts/cib_levels.c \
	cli/hosts/cib_remote.c cli/doctor/remote_settings.c cli/doctor/mentions.c quorum/corosync/corosync_file.c

probe_test = tests/unit/cli/test_probe_cluster
UNIT_TESTS += $(probe_test)
probe_test_libs = $(BACKUP_LIBS) $(hosts_test_libs)
$(probe_test): LDADD = $(probe_test_libs) $(CHECK_LIBS)
$(probe_test): $(filter %.a,$(probe_test_libs))
tests_unit_cli_test_probe_cluster_SOURCES = tests/unit/cli/test_probe_cluster.c cli/doctor/probe_cluster.c \
	cli/doctor/check.c

roll_test = tests/unit/cli/test_roll_rule
UNIT_TESTS += $(roll_test)
$(roll_test): LDADD = cli/libvrms-roll-core.a $(COMMON_LIBS) $(CHECK_LIBS)
$(roll_test): cli/libvrms-roll-core.a $(filter %.a,$(COMMON_LIBS))

UNIT_TESTS += tests/unit/cli/test_import_libvirt
tests_unit_cli_test_import_libvirt_LDADD = $(CLI_IMPORT_LIBS) $(CHECK_LIBS)
