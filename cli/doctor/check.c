/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/check.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>

#include "cli/base/format.h"
#include "common/parse.h"
#include "common/utf8.h"

enum { LISTED_MAX = 4 };

/* Takes the text over. */
static const char *keep(struct vrms_exam *exam, char *text)
{
	assert(text != NULL); /* a finding that is lost would pass for health */
	vrms_utf8_mend(text);
	json_t *kept = json_string(text);
	int rc = json_array_append_new(exam->texts, kept);

	assert(rc == 0);
	free(text);
	return json_string_value(kept);
}

VRMS_PRINTF(2, 0)
static const char *make_text(struct vrms_exam *exam, const char *format, va_list values)
{
	char *text;

	return keep(exam, vasprintf(&text, format, values) < 0 ? NULL : text);
}

static const char *make_line(struct vrms_exam *exam, const char *format, va_list words)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	assert(out != NULL);
	for (const char *at = format; *at != '\0'; at++) {
		if (*at == '%') {
			at++;
			assert(*at == 's');
			vrms_shell_print(va_arg(words, const char *), out);
		} else {
			fputc(*at, out);
		}
	}
	fclose(out);
	return keep(exam, text);
}

const char *vrms_exam_text(struct vrms_exam *exam, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	const char *text = make_text(exam, format, values);

	va_end(values);
	return text;
}

const char *vrms_exam_line(struct vrms_exam *exam, const char *format, ...)
{
	va_list words;

	va_start(words, format);
	const char *line = make_line(exam, format, words);

	va_end(words);
	return line;
}

const char *vrms_exam_list(struct vrms_exam *exam, const json_t *texts)
{
	size_t count = json_array_size(texts);
	const char *list = "";

	for (size_t i = 0; i < count && i < LISTED_MAX; i++) {
		const char *text = json_string_value(json_array_get(texts, i));

		list = vrms_exam_text(exam, "%s%s%s", list, i > 0 ? ", " : "",
				      text != NULL ? text : "?");
	}
	return count > LISTED_MAX
		   ? vrms_exam_text(exam, "%s and %zu more", list, count - LISTED_MAX)
		   : list;
}

const char *vrms_exam_xml(struct vrms_exam *exam, const xmlNode *element)
{
	xmlBuffer *buffer = xmlBufferCreate();

	assert(buffer != NULL);
	xmlNodeDump(buffer, element->doc, (xmlNode *)element, 0, 0);
	const char *text = vrms_exam_text(exam, "%s", (const char *)xmlBufferContent(buffer));

	xmlBufferFree(buffer);
	return text;
}

void vrms_exam_find(struct vrms_exam *exam, const char *object, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	exam->last = json_pack("{s:s, s:s, s:s, s:s, s:s}", "id", exam->check->id, "level",
			       vrms_level_word(exam->check->level), "object", object, "text",
			       make_text(exam, format, values), "mend", "");
	va_end(values);
	int rc = json_array_append_new(exam->findings, exam->last);

	assert(rc == 0);
}

void vrms_exam_level(struct vrms_exam *exam, enum vrms_level level)
{
	vrms_field_set_text(exam->last, "level", vrms_level_word(level));
}

void vrms_exam_advise(struct vrms_exam *exam, const char *format, ...)
{
	va_list words;

	va_start(words, format);
	vrms_field_set_text(exam->last, "mend", make_line(exam, format, words));
	va_end(words);
}

/* ---- fixes */

void vrms_exam_fix(struct vrms_exam *exam, const char *host, const char *line, const char *undo)
{
	if (vrms_field_true(exam->last, "fix")) {
		line = vrms_exam_text(exam, "%s && %s", vrms_field_text(exam->last, "mend"), line);
		undo = vrms_exam_text(exam, "%s && %s", undo, vrms_field_text(exam->last, "undo"));
	}
	json_object_update_new(exam->last, json_pack("{s:s, s:b, s:s, s:s*}", "mend", line, "fix",
						     1, "undo", undo, "host", host));
}

static void add_change(struct vrms_exam *exam, json_t *change)
{
	json_array_append_new(vrms_field_need(exam->last, "changes", json_array), change);
}

static const char *property_line(struct vrms_exam *exam, const char *name, const char *value)
{
	return value != NULL
		   ? vrms_exam_line(exam, "crm_attribute --name %s --update %s", name, value)
		   : vrms_exam_line(exam, "crm_attribute --name %s --delete", name);
}

void vrms_exam_fix_property(struct vrms_exam *exam, const char *name, const char *value)
{
	add_change(exam, json_pack("{s:s, s:s?}", "property", name, "value", value));
	vrms_exam_fix(exam, NULL, property_line(exam, name, value),
		      property_line(exam, name, vrms_cib_property(exam->cib, name)));
}

static const char *meta_line(struct vrms_exam *exam, const char *id, const char *name,
			     const char *value)
{
	return value != NULL
		   ? vrms_exam_line(exam, "crm_resource -r %s --meta -p %s -v %s", id, name, value)
		   : vrms_exam_line(exam, "crm_resource -r %s --meta -d %s", id, name);
}

void vrms_exam_fix_meta(struct vrms_exam *exam, int resource, const char *name, const char *value)
{
	const char *id = vrms_cib_resource(exam->cib, resource)->id;

	add_change(exam,
		   json_pack("{s:s, s:s, s:s?}", "resource", id, "meta", name, "value", value));
	vrms_exam_fix(exam, NULL, meta_line(exam, id, name, value),
		      meta_line(exam, id, name, vrms_cib_meta(exam->cib, resource, name)));
}

static const char *param_line(struct vrms_exam *exam, const char *id, const char *name,
			      const char *value)
{
	return value != NULL
		   ? vrms_exam_line(exam, "crm_resource -r %s -p %s -v %s", id, name, value)
		   : vrms_exam_line(exam, "crm_resource -r %s -d %s", id, name);
}

void vrms_exam_fix_param(struct vrms_exam *exam, int resource, const char *name, const char *value)
{
	const char *id = vrms_cib_resource(exam->cib, resource)->id;
	const char *old = vrms_cib_param(exam->cib, resource, VRMS_CIB_NONE, name);

	add_change(exam,
		   json_pack("{s:s, s:s, s:s?}", "resource", id, "param", name, "value", value));
	vrms_exam_fix(exam, NULL, param_line(exam, id, name, value),
		      param_line(exam, id, name, old));
}

/* As the value of an attribute: ids in a file need not be what Pacemaker's schema allows. */
static const char *escaped(struct vrms_exam *exam, const char *text)
{
	xmlChar *plain = xmlEncodeSpecialChars(NULL, (const xmlChar *)text);
	const char *kept = vrms_exam_text(exam, "%s", plain != NULL ? (char *)plain : "");

	xmlFree(plain);
	return kept;
}

static void change_op(struct vrms_exam *exam, const xmlNode *op, const char *attribute)
{
	const char *xml = vrms_exam_text(exam, "<op id=\"%s\" %s/>",
					 escaped(exam, vrms_xml_get(op, "id")), attribute);

	vrms_exam_fix(exam, NULL, vrms_exam_line(exam, "cibadmin -M -o resources -X %s", xml),
		      vrms_exam_line(exam, "cibadmin -R -o resources -X %s",
				     vrms_exam_xml(exam, op)));
}

void vrms_exam_fix_op(struct vrms_exam *exam, int resource, const char *name, const char *interval,
		      int64_t timeout_ms)
{
	const struct vrms_cib_resource *of = vrms_cib_resource(exam->cib, resource);
	const xmlNode *list = vrms_xml_child(of->element, "operations");
	const xmlNode *op = vrms_cib_op(exam->cib, resource, name).element;
	const char *timeout =
	    vrms_exam_text(exam, "timeout=\"%" PRId64 "s\"", (timeout_ms + 999) / 1000);

	add_change(exam, json_pack("{s:s, s:s, s:s, s:I}", "resource", of->id, "op", name,
				   "interval", interval, "timeout_ms", (json_int_t)timeout_ms));
	if (op != NULL) {
		change_op(exam, op, timeout);
		return;
	}
	/* A second one of the same name and interval would be an error. */
	for (op = vrms_xml_child(list, "op"); op != NULL; op = vrms_xml_next(op, "op")) {
		if (vrms_xml_has(op, "name", name) &&
		    !vrms_cib_is_true(vrms_xml_get(op, "enabled"), true)) {
			change_op(exam, op, "enabled=\"true\"");
			return;
		}
	}
	const char *id = escaped(exam, of->id);
	const char *begin = vrms_exam_text(exam, "<op id=\"%s-vrms-%s\"", id, name);
	const char *xml = vrms_exam_text(exam,
					 "<primitive id=\"%s\"><operations>%s name=\"%s\" "
					 "interval=\"%s\" %s/></operations></primitive>",
					 id, begin, name, interval, timeout);

	vrms_exam_fix(exam, NULL, vrms_exam_line(exam, "cibadmin -M -o resources -X %s", xml),
		      vrms_exam_line(exam, "cibadmin -D -o resources -X %s",
				     vrms_exam_text(exam, "%s/>", begin)));
}

/* ---- reading */

bool vrms_exam_is(const char *text, const char *word)
{
	return text != NULL && strcasecmp(text, word) == 0;
}

int64_t vrms_exam_ms(const char *text, int64_t fallback_ms)
{
	int64_t ms;

	return text != NULL && vrms_duration_parse(text, &ms, NULL) == 0 && ms < 1LL << 40
		   ? ms
		   : fallback_ms;
}

int64_t vrms_exam_number(const char *text, int64_t fallback)
{
	int64_t number;

	return text != NULL && vrms_int_parse(text, 0, 1LL << 40, &number, NULL) == 0 ? number
										      : fallback;
}

int64_t vrms_exam_int(const json_t *object, const char *key)
{
	const double limit = 0x1p50;
	double number = vrms_field_real(object, key);

	number = number > limit ? limit : number < -limit ? -limit : number;
	return vrms_exam_number(vrms_field_text(object, key), (int64_t)number);
}

int vrms_exam_count_nodes(const struct vrms_exam *exam, enum vrms_cib_node_kind kind)
{
	int count = 0;

	for (int node = 0; node < vrms_cib_node_count(exam->cib); node++) {
		count += vrms_cib_node(exam->cib, node)->kind == kind;
	}
	return count;
}

int vrms_exam_count_vms(const struct vrms_exam *exam)
{
	int count = 0;

	for (int i = 0; i < vrms_cib_resource_count(exam->cib); i++) {
		count += vrms_cib_is_vm(exam->cib, i);
	}
	return count;
}

int vrms_exam_find_type(const struct vrms_exam *exam, const char *type)
{
	for (int i = 0; i < vrms_cib_resource_count(exam->cib); i++) {
		if (vrms_exam_is(vrms_cib_resource(exam->cib, i)->type, type)) {
			return i;
		}
	}
	return VRMS_CIB_NONE;
}
