/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/mute.h"

#include <inttypes.h>
#include <libxml/uri.h>
#include <zlib.h>

#include "cli/doctor/check.h"
#include "common/alloc.h"
#include "common/utf8.h"

#define PREFIX "vrms-mute-"

static unsigned long hash_of(const char *object)
{
	return crc32_z(0, (const Bytef *)object, strlen(object));
}

static json_t *read_mute(const char *name, const char *value)
{
	char *copy VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(value);
	char *rest = copy;
	const char *id = name + strlen(PREFIX), *end = strstr(id, "--");
	int64_t until_s = vrms_value_number(strsep(&rest, " "), 0);
	const char *hashes = strsep(&rest, " ");

	if (rest != NULL) {
		vrms_utf8_mend(xmlURIUnescapeString(rest, 0, rest));
	}
	return json_pack("{s:s, s:s%, s:I, s:s*, s:s*}", "name", name, "id", id,
			 end != NULL ? (size_t)(end - id) : strlen(id), "until_s",
			 (json_int_t)until_s, "marks", hashes, "why", rest);
}

json_t *vrms_mutes_read(const struct vrms_cib *cib)
{
	const xmlNode *root = cib != NULL ? vrms_cib_section(cib, "crm_config") : NULL;
	json_t *mutes = json_array();

	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		const char *name = vrms_xml_get(at, "name"), *value = vrms_xml_get(at, "value");

		if (value != NULL && vrms_starts_with(name, PREFIX)) {
			json_array_append_new(mutes, read_mute(name, value));
		}
	}
	return mutes;
}

static bool covers(const json_t *mute, const json_t *finding)
{
	char hash[24];
	int length =
	    snprintf(hash, sizeof(hash), "%08lx:", hash_of(vrms_field_text(finding, "object")));
	const char *at = strstr(vrms_field_text(mute, "marks"), hash);

	return at != NULL && (int)vrms_level_of(finding) <= at[length] - '0';
}

void vrms_mutes_apply(const json_t *mutes, json_t *findings, int64_t now_s)
{
	VRMS_EACH (mute, mutes) {
		json_int_t until_s = vrms_field_int(mute, "until_s");

		VRMS_EACH (finding, findings) {
			if (until_s > now_s &&
			    vrms_field_is(finding, "id", vrms_field_text(mute, "id")) &&
			    covers(mute, finding)) {
				json_object_set_new(finding, "muted",
						    json_pack("{s:I, s:s}", "until_s", until_s,
							      "why", vrms_field_text(mute, "why")));
			}
		}
	}
}

struct vrms_format vrms_mute_name(const char *id, const char *object)
{
	if (object == NULL) {
		return vrms_format(PREFIX "%s", id);
	}
	return vrms_format(PREFIX "%s--%08lx", id, hash_of(object));
}

char *vrms_mute_value(const json_t *findings, int64_t until_s, const char *why)
{
	char *value = vrms_xasprintf("%" PRId64, until_s);

	VRMS_EACH (finding, findings) {
		vrms_xappendf(&value, "%c%08lx:%d", finding_at == 0 ? ' ' : ',',
			      hash_of(vrms_field_text(finding, "object")),
			      (int)vrms_level_of(finding));
	}
	xmlChar *escaped = xmlURIEscapeStr(BAD_CAST why, BAD_CAST " ,:/");

	vrms_xappendf(&value, " %s", escaped != NULL ? (char *)escaped : "");
	xmlFree(escaped);
	return value;
}
