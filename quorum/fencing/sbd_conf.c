/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/sbd_conf.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/ini.h"
#include "common/text.h"

enum { FILE_BYTES_MAX = 1 << 20 };

const char *vrms_sbd_conf_path(void)
{
	return access("/etc/default/sbd", F_OK) == 0 ? "/etc/default/sbd" : "/etc/sysconfig/sbd";
}

/* The last assignment counts, as in the shell. */
char *vrms_sbd_conf_copy(const char *wanted)
{
	const char *path = vrms_sbd_conf_path();
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	char *copy = NULL;
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};

	if (vrms_text_read(path, FILE_BYTES_MAX, &text, NULL, NULL) < 0 ||
	    vrms_ini_begin(&ini, path, text, NULL) < 0) {
		return NULL;
	}
	while (vrms_ini_next(&ini)) {
		const char *name;
		char *value;

		if (vrms_ini_setting(&ini, &name, &value, NULL) == 0 && strcmp(name, wanted) == 0) {
			free(copy);
			copy = strdup(vrms_ini_unquote(value));
		}
	}
	return copy;
}
