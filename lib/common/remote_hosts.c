/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/remote_hosts.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "common/field.h"
#include "common/ini.h"
#include "common/process.h"
#include "common/text.h"

enum { SETTINGS_BYTES_MAX = 65536, NAME_BYTES = 256 };

struct identity {
	bool is_read;
	char name[NAME_BYTES], cluster[NAME_BYTES];
};

/* vrmsd reports the errors in this file (quorum/api/settings.h), so they are skipped here. */
static const struct identity *own_identity(void)
{
	static struct identity own;
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	const char *path = access(VRMS_REMOTE_IDENTITY_PATH, F_OK) == 0 ? VRMS_REMOTE_IDENTITY_PATH
									: VRMS_CONFDIR
			       "/vrmsd.conf";
	const char *name;
	char *value;

	if (own.is_read || vrms_text_read(path, SETTINGS_BYTES_MAX, &text, NULL, NULL) < 0 ||
	    vrms_ini_begin(&ini, path, text, NULL) < 0) {
		return &own;
	}
	own.is_read = true;
	while (vrms_ini_next(&ini)) {
		if (vrms_ini_setting(&ini, &name, &value, NULL) < 0) {
			continue;
		}
		if (strcasecmp(name, "remote_name") == 0) {
			snprintf(own.name, sizeof(own.name), "%s", vrms_ini_unquote(value));
		} else if (strcasecmp(name, "cluster_name") == 0) {
			snprintf(own.cluster, sizeof(own.cluster), "%s", vrms_ini_unquote(value));
		}
	}
	return &own;
}

const char *vrms_remote_own_name(void)
{
	const struct identity *own = own_identity();

	return own->name[0] != '\0' ? own->name : NULL;
}

const char *vrms_remote_cluster_name(void)
{
	return vrms_remote_is_this_host() ? own_identity()->cluster : NULL;
}

uint32_t vrms_remote_id(const char *name)
{
	uint32_t hash = 2166136261U;

	for (const char *at = name; *at != '\0'; at++) {
		hash = (hash ^ (uint8_t)tolower((unsigned char)*at)) * 16777619U;
	}
	return hash | 1U << 31;
}

pid_t vrms_remote_find_remoted(void)
{
	return vrms_process_find_daemon(VRMS_REMOTED_COMM)
		   ?: vrms_process_find_daemon("pacemaker_remot");
}

bool vrms_remote_has_relay_key(void)
{
	return access(VRMS_REMOTE_RELAY_KEY_PATH, F_OK) == 0;
}

json_t *vrms_remote_hosts(void)
{
	json_auto_t *hosts =
	    vrms_remote_has_relay_key() ? json_load_file(VRMS_REMOTE_HOSTS_PATH, 0, NULL) : NULL;

	return json_array_size(hosts) > 0 ? VRMS_TAKE(hosts) : NULL;
}

json_t *vrms_remote_find(const json_t *hosts, const char *name)
{
	VRMS_EACH (host, hosts) {
		if (strcasecmp(vrms_field_text(host, "name"), name) == 0) {
			return host;
		}
	}
	return NULL;
}
