/* The targets for common/ and ocf/.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "agents/vm/vm_params.h"
#include "agents/vm/vm_table.h"
#include "common/command_parts.h"
#include "common/hex.h"
#include "common/ini.h"
#include "common/parse.h"
#include "common/printable.h"
#include "common/text.h"
#include "common/units.h"
#include "common/utf8.h"
#include "ocf/fence_options.h"

FUZZ(units)
{
	int64_t number, ms, us;
	uint64_t bytes;
	uint8_t pair[2];
	char digits[5];
	bool flag;

	if (fuzz_ok(vrms_int_parse(in->text, INT64_MIN, INT64_MAX, &number, &fuzz_error))) {
		assert(number == strtoll(in->text, NULL, 10));
		vrms_units_age(number);
	}
	if (fuzz_ok(vrms_duration_parse(in->text, &ms, &fuzz_error))) {
		assert(ms >= 0 && vrms_units_span(ms).text[0] != '\0');
	}
	if (fuzz_ok(vrms_duration_us_parse(in->text, &us, &fuzz_error))) {
		assert(us >= 0 &&
		       (vrms_duration_parse(in->text, &ms, NULL) < 0 || ms == us / 1000));
	}
	if (fuzz_ok(vrms_size_parse(in->text, &bytes, &fuzz_error))) {
		assert(vrms_units_size(bytes).text[0] != '\0');
	}
	fuzz_ok(vrms_bool_parse(in->text, &flag, &fuzz_error));
	if (vrms_hex_parse(in->text, pair, sizeof(pair)) == 0) {
		vrms_hex_print(pair, sizeof(pair), digits);
		assert(strcasecmp(digits, in->text) == 0);
	}
}

/* A file in any encoding, and a name that is to be printed. */
FUZZ(text)
{
	const char *path = fuzz_file("text", in->data, in->size);
	char *clean VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;

	if (fuzz_ok(vrms_text_read(path, 1 << 20, &clean, &size, &fuzz_error))) {
		assert(strlen(clean) == size && strchr(clean, '\r') == NULL);
		vrms_utf8_explain(&fuzz_error, -1, vrms_utf8_line(clean, 2), true);
	}
	char *log VRMS_CLEANUP(vrms_freep) = NULL;

	if (fuzz_ok(vrms_text_read_log(path, 1 << 20, &log, &fuzz_error))) {
		assert(clean == NULL || strcmp(log, clean) == 0);
	}
	struct vrms_printable name = vrms_printable_cut(in->text, 20);

	assert(name.columns <= 20 && vrms_utf8_is(name.text) && !vrms_utf8_has_control(name.text));
	vrms_utf8_mend(in->text);
	vrms_utf8_mask_controls(in->text);
	json_auto_t *string = json_string(vrms_utf8_trim(in->text));

	assert(string != NULL && !vrms_utf8_has_control(in->text));
}

static void check_names(char *rest)
{
	for (char *name, quoted[1024]; (name = vrms_ini_word(&rest, " \t,")) != NULL;) {
		char *again = strdupa(vrms_ini_quote(name, quoted, sizeof(quoted)));

		assert(strlen(name) > 500 || strcmp(vrms_ini_word(&again, " \t") ?: "", name) == 0);
	}
}

FUZZ(ini)
{
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};

	assert(vrms_ini_begin(&ini, "ini", in->text, NULL) == 0);
	while (vrms_ini_next(&ini)) {
		const char *name;
		char *value;

		if (!fuzz_ok(vrms_ini_section(&ini, &value, &fuzz_error))) {
			vrms_ini_fail(&ini, -1, &fuzz_error);
		} else if (value != NULL) {
			check_names(value);
		} else if (fuzz_ok(vrms_ini_setting(&ini, &name, &value, &fuzz_error))) {
			vrms_ini_unquote(value);
		}
	}
}

/* A command line with a word in each line, for a command that has an option for each parameter of
 * the VM agent. */
FUZZ(command_line)
{
	struct vrms_command command = {"fuzz", "HOST [VM]...",
				       .settings_bytes = sizeof(struct vrms_vm_config)};
	struct vrms_call call VRMS_CLEANUP(vrms_command_parse_done) = {&command};
	char *argv[32] = {"fuzz"};
	enum vrms_command_wish wish;
	int argc = 1;

	command.options = vrms_vm_params(&command.option_count);
	while (in->text != NULL && argc < 31) {
		argv[argc++] = strsep(&in->text, "\n");
	}
	fuzz_ok(vrms_command_parse(&call, argc, argv, &wish, &fuzz_error));
	vrms_command_complete(&command, argc - 1, argv + 1, fuzz_nowhere);
}

/* The standard input of a fence agent. */
FUZZ(fence_options)
{
	static const struct vrms_fence_agent agent = {"fuzz"};
	struct vrms_fence_options options VRMS_CLEANUP(vrms_fence_options_done) = {0};
	struct vrms_fence_standard standard = {0};
	FILE *lines = fmemopen(in->text, in->size, "r");

	if (fuzz_ok(vrms_fence_options_read_lines(&agent, lines, &options, &fuzz_error))) {
		fuzz_ok(vrms_params_read(vrms_fence_standard_params, VRMS_FENCE_STANDARD_COUNT,
					 vrms_fence_options_lookup, &options, &standard,
					 &fuzz_error));
	}
	fclose(lines);
}
