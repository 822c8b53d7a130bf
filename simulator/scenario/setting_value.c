/* setting_value.c - reads and writes the values of settings.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/scenario/settings.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

int vrms_sim_setting_store(const struct vrms_param *setting, void *base, const char *value,
			   struct vrms_error *error)
{
	char limits[256];
	int rc = vrms_param_read(setting, value, base, error);

	vrms_param_limits_print(setting, limits, sizeof(limits));
	if (rc == -ERANGE && limits[0] != '\0') {
		vrms_error_set(error, rc, "\"%s\" is outside its limits: %s", value, limits);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "%s", setting->name) : 0;
}

int vrms_sim_settings_assign(struct vrms_sim_settings *settings, const char *text,
			     struct vrms_error *error)
{
	char section[64], key[64];
	const char *dot = strchr(text, '.');
	const char *equals = strchr(text, '=');
	const struct vrms_sim_table *table = &vrms_sim_settings_table;

	if (dot == NULL || equals == NULL || equals < dot || dot - text >= (int)sizeof(section) ||
	    equals - dot > (int)sizeof(key)) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not section.key=value", text);
	}
	snprintf(section, sizeof(section), "%.*s", (int)(dot - text), text);
	snprintf(key, sizeof(key), "%.*s", (int)(equals - dot - 1), dot + 1);

	const struct vrms_param *setting = vrms_param_find(table->rows, table->count, section, key);

	if (setting == NULL) {
		return vrms_error_set(error, -ENOENT, "there is no setting \"%s.%s\"", section,
				      key);
	}
	return vrms_sim_setting_store(setting, settings, equals + 1, error);
}

struct vrms_sim_device *vrms_sim_scenario_add_device(struct vrms_sim_scenario *scenario,
						     const char *name)
{
	struct vrms_sim_device *device = &scenario->device[scenario->device_count++];

	vrms_params_default(vrms_sim_device_table.rows, vrms_sim_device_table.count, device);
	snprintf(device->name, sizeof(device->name), "%s", name);
	return device;
}

void vrms_sim_scenario_default_device(struct vrms_sim_scenario *scenario)
{
	if (scenario->device_count == 0) {
		vrms_sim_scenario_add_device(scenario, "fence");
	}
}

/* text: "NAME.key=value" */
static int assign_device(struct vrms_sim_scenario *scenario, const char *text,
			 struct vrms_error *error)
{
	const char *equals = strchr(text, '='), *dot = strchr(text, '.');
	char key[64];
	const struct vrms_sim_table *table = &vrms_sim_device_table;

	if (equals == NULL || dot == NULL || dot > equals || equals - dot > (int)sizeof(key)) {
		return vrms_error_set(error, -EINVAL, "\"device.%s\" is not device.NAME.key=value",
				      text);
	}
	snprintf(key, sizeof(key), "%.*s", (int)(equals - dot - 1), dot + 1);
	vrms_sim_scenario_default_device(scenario);

	const struct vrms_param *setting = vrms_param_find(table->rows, table->count, NULL, key);

	for (int i = 0; i < scenario->device_count; i++) {
		struct vrms_sim_device *device = &scenario->device[i];

		if (strlen(device->name) == (size_t)(dot - text) &&
		    strncasecmp(device->name, text, (size_t)(dot - text)) == 0) {
			return setting == NULL
				   ? vrms_error_set(error, -ENOENT,
						    "there is no \"%s\" of a device", key)
				   : vrms_sim_setting_store(setting, device, equals + 1, error);
		}
	}
	return vrms_error_set(error, -ENOENT, "there is no device \"%.*s\"", (int)(dot - text),
			      text);
}

int vrms_sim_scenario_assign(struct vrms_sim_scenario *scenario, const char *text,
			     struct vrms_error *error)
{
	static const char prefix[] = "device.";

	return strncasecmp(text, prefix, strlen(prefix)) == 0
		   ? assign_device(scenario, text + strlen(prefix), error)
		   : vrms_sim_settings_assign(&scenario->settings, text, error);
}
