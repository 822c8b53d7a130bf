/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/sbd_conf.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/ini.h"
#include "common/text.h"

enum { FILE_BYTES_MAX = 1 << 20 };

/* The last assignment counts, as in the shell. */
static char *copy_from(const char *path, const char *wanted)
{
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

char *vrms_sbd_conf_copy(const char *name)
{
	return copy_from("/etc/default/sbd", name) ?: copy_from("/etc/sysconfig/sbd", name);
}
