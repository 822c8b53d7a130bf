/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ocf/xml.h"

/* Writes one character that means the same in data and in a quoted value. */
static void print_character(FILE *out, char character)
{
	switch (character) {
	case '&':
		fputs("&amp;", out);
		break;
	case '<':
		fputs("&lt;", out);
		break;
	case '>': /* "]]>" may not stand in character data */
		fputs("&gt;", out);
		break;
	case '"':
		fputs("&quot;", out);
		break;
	default:
		fputc((unsigned char)character < ' ' ? '?' : character, out);
		break;
	}
}

void vrms_xml_text_print(FILE *out, const char *markup, const char *text)
{
	fputs(markup, out);
	for (; *text != '\0'; text++) {
		if (*text == '\n' || *text == '\t') {
			fputc(*text, out);
		} else {
			print_character(out, *text);
		}
	}
}

void vrms_xml_attribute_print(FILE *out, const char *name, const char *value)
{
	if (value == NULL) {
		return;
	}
	fprintf(out, " %s=\"", name);
	for (; *value != '\0'; value++) {
		if (*value == '\n' || *value == '\t') {
			fprintf(out, "&#%d;", *value);
		} else {
			print_character(out, *value);
		}
	}
	fputc('"', out);
}

void vrms_xml_flag_print(FILE *out, const char *name, bool value)
{
	fprintf(out, " %s=\"%d\"", name, value);
}

void vrms_xml_param_content_print(FILE *out, const struct vrms_param *param, const char *fallback,
				  const char *duration_type, const char *indent)
{
	const char *const types[] = {
	    [VRMS_PARAM_STRING] = "string",   [VRMS_PARAM_INTEGER] = "integer",
	    [VRMS_PARAM_BOOLEAN] = "boolean", [VRMS_PARAM_DURATION_MS] = duration_type,
	    [VRMS_PARAM_CHOICE] = "select",
	};

	fprintf(out, "%s<content", indent);
	vrms_xml_attribute_print(out, "type", types[param->type]);
	vrms_xml_attribute_print(out, "default", fallback);
	if (param->type != VRMS_PARAM_CHOICE) {
		fputs("/>\n", out);
		return;
	}
	fputs(">\n", out);
	for (const char *const *choice = param->choices; *choice != NULL; choice++) {
		fprintf(out, "%s%s<option", indent, indent[0] != '\0' ? "\t" : "");
		vrms_xml_attribute_print(out, "value", *choice);
		fputs("/>\n", out);
	}
	fprintf(out, "%s</content>\n", indent);
}
