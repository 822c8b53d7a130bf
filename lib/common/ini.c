/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/ini.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/utf8.h"

int vrms_ini_begin(struct vrms_ini *ini, const char *path, const char *text,
		   struct vrms_error *error)
{
	*ini = (struct vrms_ini){.path = path, .source = text, .copy = strdup(text)};
	ini->next = ini->copy;
	if (ini->copy == NULL) {
		return vrms_error_set(error, -ENOMEM, "%s: out of memory", path);
	}
	return 0;
}

void vrms_ini_done(struct vrms_ini *ini)
{
	free(ini->copy);
	*ini = (struct vrms_ini){0};
}

/* Returns the quotation mark that closes the one at `at`.  NULL means that there is none, and then
 * the opening mark is an ordinary character. */
static char *closing(char *at)
{
	for (char *end = at + 1; *end != '\0'; end++) {
		if (*end == '\\' && *at == '"' && (end[1] == '"' || end[1] == '\\')) {
			end++;
		} else if (*end == *at) {
			return end;
		}
	}
	return NULL;
}

/* Does the same as closing(), but takes a quotation mark inside a word for an apostrophe. */
static char *quoted_end(char *line, char *at)
{
	bool is_within = at > line && (isalnum((unsigned char)at[-1]) || (at[-1] & 0x80) != 0);

	return (*at == '"' || *at == '\'') && !is_within ? closing(at) : NULL;
}

/* Returns the bracket that ends a section header.  Only blanks and a comment may follow it. */
static char *section_end(char *line)
{
	for (char *at = line + 1; *at != '\0'; at++) {
		char *end = quoted_end(line, at);

		at = end != NULL ? end : at;
		if (*at == ']' && end == NULL) {
			size_t blanks = strspn(at + 1, " \t");

			if (at[1 + blanks] == '\0' || (at[1 + blanks] == '#' && blanks > 0)) {
				return at;
			}
		}
	}
	return NULL;
}

/* Replaces blanks of all kinds with spaces, and cuts off the comment. */
static void tidy(char *line)
{
	char *to = line;

	for (char *at = line; *at != '\0';) {
		size_t blank = vrms_utf8_blank_bytes(at);
		char *end = quoted_end(line, at);

		if (end != NULL) {
			memmove(to, at, (size_t)(end + 1 - at));
			to += end + 1 - at;
			at = end + 1;
		} else if (blank > 0) {
			*to++ = *at == '\t' ? '\t' : ' ';
			at += blank;
		} else if (*at == '#' && (to == line || to[-1] == ' ' || to[-1] == '\t')) {
			break;
		} else {
			*to++ = *at++;
		}
	}
	*to = '\0';
}

static char *tidy_section(char *line)
{
	char *end = section_end(line);

	if (end == NULL) {
		tidy(line);
	} else {
		end[1] = '\0';
	}
	return line;
}

bool vrms_ini_next(struct vrms_ini *ini)
{
	while (*ini->next != '\0') {
		char *line = ini->next;
		size_t length = strcspn(line, "\n");

		ini->source += ini->line > 0 ? strcspn(ini->source, "\n") + 1 : 0;
		ini->next += length + (line[length] == '\n');
		ini->line++;
		line[length] = '\0';
		line = vrms_utf8_trim(line);
		if (*line == ';') {
			continue;
		}
		if (*line == '[') {
			line = tidy_section(line);
		} else {
			tidy(line);
			line = vrms_utf8_trim(line);
		}
		if (*line != '\0') {
			ini->text = line;
			return true;
		}
	}
	return false;
}

int vrms_ini_section(const struct vrms_ini *ini, char **ret_names, struct vrms_error *error)
{
	size_t length = strlen(ini->text);

	*ret_names = NULL;
	if (ini->text[0] != '[') {
		return 0;
	}
	if (ini->text[length - 1] != ']') {
		return vrms_error_set(error, -EINVAL, "no ] at the end");
	}
	ini->text[length - 1] = '\0';
	*ret_names = vrms_utf8_trim(ini->text + 1);
	return 0;
}

int vrms_ini_setting(const struct vrms_ini *ini, const char **ret_name, char **ret_value,
		     struct vrms_error *error)
{
	char *equals = strchr(ini->text, '=');

	if (equals == NULL) {
		return vrms_error_set(error, -EINVAL, "\"%.60s\" is not NAME = VALUE", ini->text);
	}
	*equals = '\0';
	*ret_name = vrms_utf8_trim(ini->text);
	*ret_value = vrms_utf8_trim(equals + 1);
	return 0;
}

/* Copies the text between two quotation marks, and removes the backslashes that escape a character.
 */
static char *copy_quoted(char *to, const char *at, const char *end)
{
	for (char quote = *at++; at < end; at++) {
		if (*at == '\\' && quote == '"' && (at[1] == '"' || at[1] == '\\')) {
			at++;
		}
		*to++ = *at;
	}
	return to;
}

char *vrms_ini_unquote(char *value)
{
	char *end = *value == '"' || *value == '\'' ? closing(value) : NULL;

	if (end != NULL && end[1] == '\0') {
		*copy_quoted(value, value, end) = '\0';
	}
	return value;
}

char *vrms_ini_word(char **rest, const char *separators)
{
	char *at = *rest == NULL ? NULL : *rest + strspn(*rest, separators);
	char *word = at, *to = at;

	if (at == NULL || *at == '\0') {
		*rest = NULL;
		return NULL;
	}
	while (*at != '\0' && strchr(separators, *at) == NULL) {
		char *end = at == word && (*at == '"' || *at == '\'') ? closing(at) : NULL;

		if (end != NULL) {
			to = copy_quoted(to, at, end);
			at = end + 1;
			continue;
		}
		at += *at == '\\' && (at[1] == ' ' || at[1] == '\t') ? 1 : 0;
		*to++ = *at++;
	}
	*rest = *at == '\0' ? NULL : at + 1;
	*to = '\0';
	return word;
}

const char *vrms_ini_quote(const char *name, char *buffer, size_t buffer_bytes)
{
	size_t used = 1;

	if (name[0] != '\0' && strpbrk(name, " \t,\"'#\\]") == NULL) {
		snprintf(buffer, buffer_bytes, "%s", name);
		return buffer;
	}
	buffer[0] = '"';
	for (; *name != '\0' && used + 4 < buffer_bytes; name++) {
		if (*name == '"' || *name == '\\') {
			buffer[used++] = '\\';
		}
		buffer[used++] = *name;
	}
	buffer[used++] = '"';
	buffer[used] = '\0';
	return buffer;
}

int vrms_ini_fail(const struct vrms_ini *ini, int rc, struct vrms_error *error)
{
	vrms_utf8_explain(error, rc, ini->source, false);
	return vrms_error_wrap(error, rc, "%s:%d", ini->path, ini->line);
}
