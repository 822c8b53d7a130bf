# SPDX-License-Identifier: GPL-2.0-or-later

cli_vm_tests = \
	tests/unit/vm/test_blueprint \
	tests/unit/vm/test_delta
UNIT_TESTS += $(cli_vm_tests)
$(cli_vm_tests): LDADD = $(CLI_VM_LIBS) $(CHECK_LIBS)
$(cli_vm_tests): $(filter %.a,$(CLI_VM_LIBS))
tests_unit_vm_test_delta_SOURCES = tests/unit/vm/test_delta.c cli/base/format.c
