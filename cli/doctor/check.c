/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/check.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>

#include "cluster/devices.h"
#include "common/alloc.h"
#include "common/format.h"
#include "common/utf8.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_versions.h"

enum { LISTED_MAX = 4, LINKS_MAX = 8 };

const char *vrms_level_name(enum vrms_level level)
{
	return level == VRMS_ERROR ? "error" : level == VRMS_WARNING ? "warning" : "note";
}

enum vrms_level vrms_level_of(const json_t *finding)
{
	return vrms_field_is(finding, "level", "error")     ? VRMS_ERROR
	       : vrms_field_is(finding, "level", "warning") ? VRMS_WARNING
							    : VRMS_NOTE;
}

/* Copies the text into the context, as valid UTF-8, and frees it. */
static const char *retain(struct vrms_check_ctx *ctx, char *text)
{
	/* A finding that is lost for lack of memory would pass for health. */
	vrms_utf8_mend(VRMS_ALLOCATED(text));
	json_t *retained = json_string(text);

	if (json_array_append_new(ctx->texts, retained) < 0) {
		vrms_out_of_memory();
	}
	free(text);
	return json_string_value(retained);
}

VRMS_PRINTF(2, 0)
static const char *make_text(struct vrms_check_ctx *ctx, const char *format, va_list values)
{
	char *text;

	return retain(ctx, vasprintf(&text, format, values) < 0 ? NULL : text);
}

static const char *make_shell_line(struct vrms_check_ctx *ctx, const char *format, va_list words)
{
	char *text = NULL;
	size_t size;
	FILE *out = VRMS_ALLOCATED(open_memstream(&text, &size));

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
	return retain(ctx, text);
}

const char *vrms_check_text(struct vrms_check_ctx *ctx, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	const char *text = make_text(ctx, format, values);

	va_end(values);
	return text;
}

const char *vrms_check_shell(struct vrms_check_ctx *ctx, const char *format, ...)
{
	va_list words;

	va_start(words, format);
	const char *line = make_shell_line(ctx, format, words);

	va_end(words);
	return line;
}

const char *vrms_check_list(struct vrms_check_ctx *ctx, const json_t *texts)
{
	size_t count = json_array_size(texts);
	const char *list = "";

	for (size_t i = 0; i < count && i < LISTED_MAX; i++) {
		const char *text = json_string_value(json_array_get(texts, i));

		list = vrms_check_text(ctx, "%s%s%s", list, i > 0 ? ", " : "",
				       text != NULL ? text : "?");
	}
	return count > LISTED_MAX
		   ? vrms_check_text(ctx, "%s and %zu more", list, count - LISTED_MAX)
		   : list;
}

const char *vrms_check_xml(struct vrms_check_ctx *ctx, const xmlNode *element)
{
	return retain(ctx, vrms_xml_print(element, 0));
}

const char *vrms_check_seconds(struct vrms_check_ctx *ctx, int64_t ms)
{
	return vrms_check_text(ctx, "%" PRId64 "s", (ms + 999) / 1000);
}

void vrms_check_report(struct vrms_check_ctx *ctx, const char *object, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	ctx->last = json_pack("{s:s, s:s, s:s, s:s, s:s}", "id", ctx->check->id, "level",
			      vrms_level_name(ctx->check->level), "object", object, "text",
			      make_text(ctx, format, values), "mend", "");
	va_end(values);
	int rc = json_array_append_new(ctx->findings, ctx->last);

	assert(rc == 0);
}

void vrms_check_set_level(struct vrms_check_ctx *ctx, enum vrms_level level)
{
	vrms_field_set_text(ctx->last, "level", vrms_level_name(level));
}

void vrms_check_advise(struct vrms_check_ctx *ctx, const char *format, ...)
{
	va_list words;

	va_start(words, format);
	vrms_field_set_text(ctx->last, "mend", make_shell_line(ctx, format, words));
	va_end(words);
}

void vrms_check_append(struct vrms_check_ctx *ctx, const char *text)
{
	vrms_field_set_text(ctx->last, "mend",
			    vrms_check_text(ctx, "%s%s", vrms_field_text(ctx->last, "mend"), text));
}

/* Pacemaker unfences all hosts again after such a change, and restarts the resources that require
 * unfencing (pe_fence_op() in lib/pengine/pe_actions.c). */
void vrms_check_mind_unfencing(struct vrms_check_ctx *ctx, int device)
{
	if (device >= 0 && vrms_devices_unfences(ctx->cib, device)) {
		vrms_check_append(ctx, "   # restarts the VMs, because the device unfences");
		json_object_del(ctx->last, "fix");
		json_object_del(ctx->last, "undo");
		json_object_del(ctx->last, "changes");
	}
}

void vrms_check_mind_verdict(struct vrms_check_ctx *ctx)
{
	if (vrms_check_find_type(ctx->cib, VRMS_DEVICES_VERDICT) >= 0) {
		vrms_check_append(ctx, ", then: vrms setup");
	}
}

/* ---- fixes */

void vrms_check_fix(struct vrms_check_ctx *ctx, const char *host, const char *line,
		    const char *undo)
{
	assert(vrms_field_is(ctx->last, "id", ctx->check->id)); /* the check has reported */
	if (vrms_field_true(ctx->last, "fix")) {
		line = vrms_check_text(ctx, "%s && %s", vrms_field_text(ctx->last, "mend"), line);
		undo = vrms_check_text(ctx, "%s && %s", undo, vrms_field_text(ctx->last, "undo"));
	}
	json_object_update_new(ctx->last, json_pack("{s:s, s:b, s:s, s:s*}", "mend", line, "fix", 1,
						    "undo", undo, "host", host));
}

static const char *property_line(struct vrms_check_ctx *ctx, const char *name, const char *value)
{
	return value != NULL
		   ? vrms_check_shell(ctx, "crm_attribute --name %s --update %s", name, value)
		   : vrms_check_shell(ctx, "crm_attribute --name %s --delete", name);
}

void vrms_check_fix_property(struct vrms_check_ctx *ctx, const char *name, const char *value)
{
	name = vrms_cib_property_name(ctx->cib, name);
	vrms_field_push(ctx->last, "changes",
			json_pack("{s:s, s:s?}", "property", name, "value", value));
	vrms_check_fix(ctx, NULL, property_line(ctx, name, value),
		       property_line(ctx, name, vrms_cib_property(ctx->cib, name)));
}

static const char *resource_line(struct vrms_check_ctx *ctx, bool is_meta, const char *id,
				 const char *name, const char *value)
{
	const char *change = value != NULL ? vrms_check_shell(ctx, "-p %s -v %s", name, value)
					   : vrms_check_shell(ctx, "-d %s", name);

	return vrms_check_text(ctx, "%s%s %s", vrms_check_shell(ctx, "crm_resource -r %s", id),
			       is_meta ? " --meta" : "", change);
}

static void fix_resource(struct vrms_check_ctx *ctx, bool is_meta, int resource, const char *name,
			 const char *value)
{
	const char *id = vrms_cib_resource(ctx->cib, resource)->id;
	const char *old = is_meta ? vrms_cib_meta(ctx->cib, resource, name)
				  : vrms_check_param(ctx->cib, resource, name);

	vrms_field_push(ctx->last, "changes",
			json_pack("{s:s, s:s, s:s?}", "resource", id, is_meta ? "meta" : "param",
				  name, "value", value));
	vrms_check_fix(ctx, NULL, resource_line(ctx, is_meta, id, name, value),
		       resource_line(ctx, is_meta, id, name, old));
}

void vrms_check_fix_meta(struct vrms_check_ctx *ctx, int vm, const char *name, const char *value)
{
	fix_resource(ctx, true, vm, name, value);
}

void vrms_check_fix_param(struct vrms_check_ctx *ctx, int device, const char *name,
			  const char *value)
{
	fix_resource(ctx, false, device, name, value);
}

const char *vrms_check_escaped(struct vrms_check_ctx *ctx, const char *text)
{
	xmlChar *encoded = xmlEncodeSpecialChars(NULL, BAD_CAST text);
	const char *retained = vrms_check_text(ctx, "%s", (char *)encoded ?: "");

	xmlFree(encoded);
	return retained;
}

static const char *attribute_line(struct vrms_check_ctx *ctx, const xmlNode *element,
				  const char *name, const char *value)
{
	const char *xml =
	    vrms_check_text(ctx, "<%s id=\"%s\" %s=\"%s\"/>", (const char *)element->name,
			    vrms_check_escaped(ctx, vrms_xml_get(element, "id")), name,
			    vrms_check_escaped(ctx, value));

	return vrms_check_shell(ctx, "cibadmin -M -o configuration -X %s", xml);
}

void vrms_check_fix_attribute(struct vrms_check_ctx *ctx, const xmlNode *element, const char *name,
			      const char *value)
{
	const char *line = attribute_line(ctx, element, name, value);

	vrms_field_push(ctx->last, "changes",
			json_pack("{s:s, s:s, s:s, s:s}", "element", vrms_xml_get(element, "id"),
				  "attribute", name, "value", value, "line", line));
	vrms_check_fix(ctx, NULL, line,
		       attribute_line(ctx, element, name, vrms_xml_get(element, name)));
}

static void change_op(struct vrms_check_ctx *ctx, const xmlNode *op, const char *attribute)
{
	const char *xml =
	    vrms_check_text(ctx, "<op id=\"%s\" %s/>",
			    vrms_check_escaped(ctx, vrms_xml_get(op, "id")), attribute);

	vrms_check_fix(ctx, NULL, vrms_check_shell(ctx, "cibadmin -M -o resources -X %s", xml),
		       vrms_check_shell(ctx, "cibadmin -R -o resources -X %s",
					vrms_check_xml(ctx, op)));
}

void vrms_check_fix_op(struct vrms_check_ctx *ctx, int resource, const char *name,
		       const char *interval, int64_t timeout_ms)
{
	const struct vrms_cib_resource *of = vrms_cib_resource(ctx->cib, resource);
	const xmlNode *op = vrms_cib_op(ctx->cib, resource, name).element;
	const char *timeout =
	    vrms_check_text(ctx, "timeout=\"%s\"", vrms_check_seconds(ctx, timeout_ms));

	vrms_field_push(ctx->last, "changes",
			json_pack("{s:s, s:s, s:s, s:I}", "resource", of->id, "op", name,
				  "interval", interval, "timeout_ms", (json_int_t)timeout_ms));
	if (op != NULL) {
		change_op(ctx, op, timeout);
		return;
	}
	/* Enable a disabled operation, because Pacemaker refuses a second one with the same name
	 * and interval. */
	op = vrms_check_disabled_op(of->element, name);
	if (op != NULL) {
		change_op(ctx, op, "enabled=\"true\"");
		return;
	}
	const char *id = vrms_check_escaped(ctx, of->id);
	const char *begin = vrms_check_text(ctx, "<op id=\"%s-vrms-%s\"", id, name);
	const char *xml = vrms_check_text(ctx,
					  "<primitive id=\"%s\"><operations>%s name=\"%s\" "
					  "interval=\"%s\" %s/></operations></primitive>",
					  id, begin, name, interval, timeout);

	vrms_check_fix(ctx, NULL, vrms_check_shell(ctx, "cibadmin -M -o resources -X %s", xml),
		       vrms_check_shell(ctx, "cibadmin -D -o resources -X %s",
					vrms_check_text(ctx, "%s/>", begin)));
}

/* ---- reading */

int vrms_check_count_vms(const struct vrms_cib *cib)
{
	int count = 0;

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		count += vrms_cib_is_vm(cib, i);
	}
	return count;
}

bool vrms_check_may_migrate(const struct vrms_cib *cib, int vm)
{
	return vrms_cib_is_true(vrms_cib_meta(cib, vm, "allow-migrate"), false);
}

bool vrms_check_has_one_link(struct vrms_check_ctx *ctx)
{
	const json_t *nodes = json_object_get(ctx->ring, "nodes");

	VRMS_EACH (node, nodes) {
		int count = 0;

		for (int link = 0; link < LINKS_MAX; link++) {
			count += vrms_field_has(node, vrms_check_text(ctx, "ring%d_addr", link));
		}
		if (count < 2) {
			return json_array_size(nodes) > 1;
		}
	}
	return false;
}

bool vrms_check_is_enabled(const json_t *facts, const char *unit)
{
	return vrms_field_is(vrms_field_inner(facts, "units", unit), "UnitFileState", "enabled");
}

bool vrms_check_only_votes(const struct vrms_check_ctx *ctx, const char *host)
{
	int node = ctx->cib != NULL ? vrms_cib_find_node(ctx->cib, host) : VRMS_CIB_NONE;

	return node >= 0 && vrms_cib_only_votes(ctx->cib, node);
}

const xmlNode *vrms_check_disabled_op(const xmlNode *resource, const char *name)
{
	VRMS_XML_FOR_EACH (op, vrms_xml_child(resource, "operations"), "op") {
		if (vrms_xml_has(op, "name", name) &&
		    !vrms_cib_is_true(vrms_xml_get(op, "enabled"), true)) {
			return op;
		}
	}
	return NULL;
}

const json_t *vrms_check_active_domain(const json_t *facts, const char *name)
{
	const json_t *domain = vrms_field_find(json_object_get(facts, "domains"), "name", name);

	return vrms_field_true(domain, "active") ? domain : NULL;
}

const char *vrms_check_resource_of(const json_t *facts, const json_t *domain)
{
	VRMS_EACH_MEMBER (id, row, json_object_get(facts, "definitions")) {
		if (vrms_field_is(row, "name", vrms_field_text(domain, "name"))) {
			return id;
		}
	}
	return NULL;
}

int vrms_check_find_type(const struct vrms_cib *cib, const char *type)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_value_is(vrms_cib_resource(cib, i)->type, type)) {
			return i;
		}
	}
	return VRMS_CIB_NONE;
}
