/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/problem_list.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/utf8.h"

json_t *vrms_problem_add(json_t *found, const char *name, const char *id, const char *level,
			 const char *fix, const char *format, ...)
{
	bool takes_name = name != NULL && fix[0] != '\0' && fix[strlen(fix) - 1] == ' ';
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	va_list values;

	va_start(values, format);
	if (vasprintf(&text, format, values) < 0) {
		vrms_out_of_memory();
	}
	va_end(values);
	vrms_utf8_mend(text);
	if (!vrms_field_has(found, text)) {
		json_object_set_new(found, text,
				    json_pack("{s:s, s:s, s:s, s:s, s:s+, s:[]}", "id", id, "level",
					      level, "text", text, "what", text, "mend", fix,
					      takes_name ? vrms_format_argument(name).text : "",
					      "names"));
	}
	vrms_field_push(json_object_get(found, text), "names", json_string(name));
	return json_object_get(found, text);
}

struct vrms_format vrms_problem_on_host(const json_t *status, const char *host, const char *fix)
{
	return host[0] == '\0' || fix[0] == '\0' || vrms_field_is(status, "node", host)
		   ? vrms_format("%s", fix)
		   : vrms_format("on %s: %s", host, fix);
}

void vrms_problem_add_state(json_t *found, const json_t *status, const char *name,
			    const struct vrms_problem_kind *kind)
{
	bool lacks_journal = kind->needs_journal && vrms_field_has(status, "no_vrmsd");

	if (kind->id != NULL) {
		VRMS_PROBLEM_BLOCK(kind->blocker, found, name, kind->id, kind->level,
				   lacks_journal ? "crm_mon -1 -m" : kind->fix, "%s", kind->text);
	}
}
