# SPDX-License-Identifier: GPL-2.0-or-later

common_tests = \
	tests/unit/common/test_array \
	tests/unit/common/test_child \
	tests/unit/common/test_clock \
	tests/unit/common/test_columns \
	tests/unit/common/test_command \
	tests/unit/common/test_error \
	tests/unit/common/test_file \
	tests/unit/common/test_fork \
	tests/unit/common/test_ini \
	tests/unit/common/test_log \
	tests/unit/common/test_param \
	tests/unit/common/test_parse \
	tests/unit/common/test_process \
	tests/unit/common/test_progress \
	tests/unit/common/test_random \
	tests/unit/common/test_text \
	tests/unit/common/test_thread \
	tests/unit/common/test_units \
	tests/unit/common/test_xml
UNIT_TESTS += $(common_tests)
common_test_libs = $(COMMON_LIBS) $(JANSSON_LIBS) $(XML_LIBS) $(QB_LIBS)
$(common_tests): LDADD = $(common_test_libs) $(CHECK_LIBS)
$(common_tests): $(filter %.a,$(common_test_libs))
