/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/restarts.h"

#include <sys/param.h>

#include "common/field.h"
#include "common/format.h"

void vrms_lab_restarts_take_boots(struct vrms_lab_restarts *restarts, const char *name,
				  uint32_t boot_count)
{
	json_t *vm = vrms_field_need(restarts->vms, name, json_object);
	json_int_t count = boot_count - (vrms_field_int(vm, "boots") ?: boot_count);

	if (count > 0) {
		count -= vrms_field_true(vm, "is_asked");
		vrms_field_set_bool(vm, "is_asked", false);
		vrms_field_add(vm, "owed", count);
		restarts->unasked_count += (unsigned)count;
	}
	vrms_field_set_int(vm, "boots", boot_count);
}

void vrms_lab_restarts_take_power(struct vrms_lab_restarts *restarts, const char *line)
{
	VRMS_EACH_MEMBER (name, vm, restarts->vms) {
		if (strstr(line, " chaos begins a round") != NULL) {
			vrms_field_set_int(vm, "owed", MAX(vrms_field_int(vm, "owed"), 0));
			vrms_field_set_bool(vm, "is_asked", false);
		} else if (strstr(line, " chaos asks for the stop of all VMs") != NULL ||
			   strstr(line, vrms_format(" chaos asks %s to restart", name).text) !=
			       NULL) {
			vrms_field_set_bool(vm, "is_asked", true);
		}
	}
}

/* Returns how many restarts of the VM a line tells. */
static int count_told(struct vrms_lab_restarts *restarts, const char *name, const char *heading,
		      const char *line)
{
	int count = 1;

	if (strstr(line, vrms_format("  %s failed on ", name).text) != NULL) {
		(void)sscanf(strstr(line, "the last of ") ?: "", "the last of %6d", &count);
		return count - (strstr(line, "not seen to start") != NULL);
	}
	if (strstr(line, vrms_format("  %s: runs on ", name).text) != NULL) {
		/* The second message about a long fail-over repeats the VMs of the first. */
		struct vrms_format key = vrms_format("%s %s", heading, name);

		count = !vrms_field_has(restarts->told, key.text);
		vrms_field_set_bool(restarts->told, key.text, true);
		return count;
	}
	return strstr(line, vrms_format("  %s: restarted on ", name).text) != NULL;
}

void vrms_lab_restarts_take_message(struct vrms_lab_restarts *restarts, const char *text)
{
	struct vrms_format heading = {""};

	for (size_t length; *text != '\0'; text += length + (text[length] != '\0')) {
		length = strcspn(text, "\n");
		struct vrms_format line = vrms_format("%.*s", (int)length, text);

		heading = text[0] == ' ' ? heading : line;
		VRMS_EACH_MEMBER (name, vm, restarts->vms) {
			int count = count_told(restarts, name, heading.text, line.text);

			if (strstr(heading.text, vrms_format("  %s failed on ", name).text) !=
			    NULL) {
				vrms_field_set_bool(vm, "is_held",
						    strstr(line.text, "one message an hour") !=
							NULL);
			}
			vrms_field_add(vm, "owed", -count);
			restarts->reported_count += (unsigned)count;
		}
	}
}

const char *vrms_lab_restarts_find_unreported(const struct vrms_lab_restarts *restarts)
{
	VRMS_EACH_MEMBER (name, vm, restarts->vms) {
		if (vrms_field_int(vm, "owed") > 0 && !vrms_field_true(vm, "is_held")) {
			return name;
		}
	}
	return NULL;
}
