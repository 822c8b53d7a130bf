# SPDX-License-Identifier: GPL-2.0-or-later

lab_tests = \
	tests/unit/lab/test_cpu_idle \
	tests/unit/lab/test_chaos \
	tests/unit/lab/test_cpu_affinity \
	tests/unit/lab/test_figures \
	tests/unit/lab/test_guest_record \
	tests/unit/lab/test_log_line \
	tests/unit/lab/test_members \
	tests/unit/lab/test_partition \
	tests/unit/lab/test_power \
	tests/unit/lab/test_process \
	tests/unit/lab/test_config_files \
	tests/unit/lab/test_setup \
	tests/unit/lab/test_timeline \
	tests/unit/lab/test_victim \
	tests/unit/lab/test_view \
	tests/unit/lab/test_vm_xml
UNIT_TESTS += $(lab_tests)
lab_test_libs = $(LAB_LIBS)
$(lab_tests): LDADD = $(lab_test_libs) $(CHECK_LIBS)
$(lab_tests): $(filter %.a,$(lab_test_libs))
