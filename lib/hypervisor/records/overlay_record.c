/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/overlay_record.h"

#include <errno.h>
#include <libxml/uri.h>

#include "common/alloc.h"
#include "common/cleanup.h"
#include "common/field.h"
#include "common/format.h"

enum { KEY_BYTES = 128 };

static const char *name_key(const char *target, unsigned index, char key[KEY_BYTES])
{
	(void)snprintf(key, KEY_BYTES, "%.100s.%u", target, index);
	return index == 0 ? target : key;
}

void vrms_overlay_record_parse(json_t *record, const char *value)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(value ?: "");

	for (char *rest = text, *entry; (entry = strsep(&rest, " ")) != NULL;) {
		const char *key = strsep(&entry, "=");

		if (entry != NULL) {
			vrms_field_set_text(record, key, entry);
		}
	}
}

bool vrms_overlay_record_get(const json_t *record, const char *target, unsigned index,
			     char ret_overlay[PATH_MAX])
{
	char key[KEY_BYTES];
	char *path =
	    xmlURIUnescapeString(vrms_field_text(record, name_key(target, index, key)), 0, NULL);
	int length = snprintf(ret_overlay, PATH_MAX, "%s", path ?: "");

	xmlFree(path);
	return length > 0;
}

/* Pacemaker 2.1.5 escapes nothing behind a character that is not ASCII (crm_xml_escape()), and a
 * path may have blanks. */
void vrms_overlay_record_add(json_t *record, const char *target, const char *overlay)
{
	xmlChar *escaped = xmlURIEscapeStr((const xmlChar *)overlay, (const xmlChar *)"/");
	char old[PATH_MAX], key[KEY_BYTES];
	unsigned index = 0;

	while (vrms_overlay_record_get(record, target, index, old) && strcmp(old, overlay) != 0) {
		index++;
	}
	json_object_set_new(record, name_key(target, index, key),
			    json_string((const char *)escaped));
	xmlFree(escaped);
}

void vrms_overlay_record_remove(json_t *record, const char *target, unsigned index)
{
	char key[KEY_BYTES];

	json_object_del(record, name_key(target, index, key));
}

#define MOVED(target) vrms_format("%s.moved", target).text

void vrms_overlay_record_forget_move(json_t *record, const char *target)
{
	vrms_overlay_record_remove(record, MOVED(target), 0);
	vrms_overlay_record_remove(record, MOVED(target), 1);
}

void vrms_overlay_record_move(json_t *record, const char *target, const char *from, const char *to)
{
	vrms_overlay_record_forget_move(record, target);
	vrms_overlay_record_add(record, MOVED(target), from);
	vrms_overlay_record_add(record, MOVED(target), to);
}

/* The way out comes early, because Pacemaker 2.1 keeps only 128 bytes of an exit reason. */
int vrms_overlay_refuse_moved(const char *from, const char *to, const char *note,
			      struct vrms_error *error)
{
	return vrms_error_set(error, -EINVAL,
			      "the disk has moved to %.110s: name that with \"vrms vm edit\" "
			      "(--from-running while the VM runs). %.100s is outdated; "
			      "only if it has the data that you want, delete %.120s",
			      to, from, note);
}

int vrms_overlay_record_refuse_left(const json_t *record, const char *target, const char *source,
				    struct vrms_error *error)
{
	char path[PATH_MAX];

	if (!vrms_overlay_record_get(record, MOVED(target), 0, path) || strcmp(path, source) != 0 ||
	    !vrms_overlay_record_get(record, MOVED(target), 1, path)) {
		return 0;
	}
	return vrms_overlay_refuse_moved(source, path, VRMS_OVERLAY_RECORD_NAME, error);
}
