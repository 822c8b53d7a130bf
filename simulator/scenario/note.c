/* note.c - collects the notes about settings of the input that the simulator does not model.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdarg.h>
#include <string.h>

#include "common/array.h"
#include "common/utf8.h"
#include "simulator/scenario/scenario.h"

void vrms_sim_scenario_note(struct vrms_sim_scenario *scenario, const char *format, ...)
{
	char text[VRMS_SIM_NOTE_BYTES];
	va_list arguments;

	va_start(arguments, format);
	vrms_utf8_format(text, sizeof(text), format, arguments);
	va_end(arguments);
	for (int i = 0; i < scenario->note_count; i++) {
		if (strcmp(scenario->note[i], text) == 0) {
			return;
		}
	}
	strcpy(*VRMS_APPEND(scenario->note, scenario->note_count), text);
}
