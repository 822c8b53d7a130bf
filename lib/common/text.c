/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/text.h"

#include <errno.h>
#include <iconv.h>
#include <string.h>
#include <sys/stat.h>

#include "common/file.h"

struct encoding {
	const char *name; /* NULL means UTF-8 or another superset of ASCII. */
	size_t mark_bytes;
};

/* These are the byte-order marks of The Unicode Standard, section 23.8.  UTF-32 comes first,
 * because its mark begins like that of UTF-16. */
static const struct {
	const char *mark;
	size_t bytes;
	const char *name;
} marks[] = {
    {"\xef\xbb\xbf", 3, NULL},   {"\xff\xfe\0\0", 4, "UTF-32LE"}, {"\0\0\xfe\xff", 4, "UTF-32BE"},
    {"\xff\xfe", 2, "UTF-16LE"}, {"\xfe\xff", 2, "UTF-16BE"},
};

static struct encoding encoding_of(const char *text, size_t size)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(marks); i++) {
		if (size >= marks[i].bytes && memcmp(text, marks[i].mark, marks[i].bytes) == 0) {
			return (struct encoding){marks[i].name, marks[i].bytes};
		}
	}
	/* Without a mark, the zero bytes in the first two ASCII characters show UTF-16 (RFC 4627,
	 * section 3). */
	if (size >= 4 && text[0] != '\0' && text[1] == '\0' && text[2] != '\0' && text[3] == '\0') {
		return (struct encoding){"UTF-16LE", 0};
	}
	if (size >= 4 && text[0] == '\0' && text[1] != '\0' && text[2] == '\0' && text[3] != '\0') {
		return (struct encoding){"UTF-16BE", 0};
	}
	return (struct encoding){NULL, 0};
}

static int convert(char **text, size_t *size, const struct encoding *encoding, const char *name,
		   struct vrms_error *error)
{
	iconv_t converter = iconv_open("UTF-8", encoding->name);
	/* Two bytes of input become at most three, and four become four. */
	size_t room = 2 * *size;
	char *whole VRMS_CLEANUP(vrms_freep) = malloc(room + 1);
	char *from = *text + encoding->mark_bytes, *to = whole;
	size_t left = *size - encoding->mark_bytes, before = room;

	if (converter == (iconv_t)-1) {
		return vrms_error_set(error, -EILSEQ,
				      "%s: %s, which cannot be converted here: save it as UTF-8",
				      name, encoding->name);
	}
	size_t rc = whole == NULL ? (size_t)-1 : iconv(converter, &from, &left, &to, &room);

	iconv_close(converter);
	if (whole == NULL) {
		return vrms_error_set(error, -ENOMEM, "%s: out of memory", name);
	}
	if (rc == (size_t)-1) {
		return vrms_error_set(error, -EILSEQ, "%s: damaged %s, at byte %zu", name,
				      encoding->name, *size - left);
	}
	*size = before - room;
	whole[*size] = '\0';
	free(*text);
	*text = VRMS_TAKE(whole);
	return 0;
}

/* Blanks out the encoding in an XML declaration.  libxml2 refuses a text that has been converted to
 * UTF-8 and still declares UTF-16. */
static void drop_declaration(char *text)
{
	char *end = strncmp(text, "<?xml", 5) == 0 ? strstr(text, "?>") : NULL;
	char *at = end == NULL ? NULL : memmem(text, (size_t)(end - text), "encoding", 8);
	char *quote = at == NULL ? NULL : strpbrk(at, "\"'?");
	char *close = quote == NULL || *quote == '?' ? NULL : strchr(quote + 1, *quote);

	if (close != NULL && close < end) {
		memset(at, ' ', (size_t)(close + 1 - at));
	}
}

/* Converts the line ends CR LF and CR to LF.  CR CR LF, which a file has after two conversions, is
 * also one line end. */
static size_t join_line_ends(char *text, size_t size)
{
	char *to = memchr(text, '\r', size);
	const char *end = text + size;

	if (to == NULL) {
		return size;
	}
	for (const char *at = to; at < end;) {
		size_t returns = strspn(at, "\r");

		if (returns == 0) {
			*to++ = *at++;
			continue;
		}
		at += returns;
		if (*at == '\n') {
			returns = 1;
			at++;
		}
		memset(to, '\n', returns);
		to += returns;
	}
	*to = '\0';
	return (size_t)(to - text);
}

static int refuse_nul(const char *text, const char *nul, const char *name, struct vrms_error *error)
{
	int line = 1;

	for (const char *at = text; at < nul; at++) {
		line += *at == '\n' || (*at == '\r' && at[1] != '\n') ? 1 : 0;
	}
	return vrms_error_set(error, -EILSEQ,
			      "%s:%d: a NUL byte: not a text file, or a damaged one", name, line);
}

int vrms_text_clean(char **text, size_t *size, const char *name, struct vrms_error *error)
{
	struct encoding encoding = encoding_of(*text, *size);

	if (encoding.name != NULL) {
		int rc = convert(text, size, &encoding, name, error);

		if (rc < 0) {
			return rc;
		}
	} else if (encoding.mark_bytes > 0) {
		*size -= encoding.mark_bytes;
		memmove(*text, *text + encoding.mark_bytes, *size + 1);
	}
	if (encoding.name != NULL || encoding.mark_bytes > 0) {
		drop_declaration(*text);
	}
	const char *nul = memchr(*text, '\0', *size);

	if (nul != NULL) {
		return refuse_nul(*text, nul, name, error);
	}
	*size = join_line_ends(*text, *size);
	return 0;
}

static size_t end_lines_at_nul(char *text, size_t size)
{
	size_t kept = 0;

	for (size_t i = 0; i < size; i++) {
		if (text[i] != '\0') {
			text[kept++] = text[i];
		} else if (kept > 0 && text[kept - 1] != '\n') {
			text[kept++] = '\n';
		}
	}
	text[kept] = '\0';
	return kept;
}

static int read_text(const char *path, size_t size_max, bool is_log, char **ret_text,
		     size_t *ret_size, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	int rc = vrms_file_read(path, size_max, &text, &size, error);

	if (rc < 0) {
		return rc;
	}
	if (is_log && encoding_of(text, size).name == NULL) {
		size = end_lines_at_nul(text, size);
	}
	rc = vrms_text_clean(&text, &size, path, error);
	if (rc < 0) {
		return rc;
	}
	*ret_text = VRMS_TAKE(text);
	if (ret_size != NULL) {
		*ret_size = size;
	}
	return 0;
}

int vrms_text_read(const char *path, size_t size_max, char **ret_text, size_t *ret_size,
		   struct vrms_error *error)
{
	return read_text(path, size_max, false, ret_text, ret_size, error);
}

static int read_some(const char *path, size_t size_max, bool is_log, char **ret_text,
		     struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct stat status;
	int rc = read_text(path, size_max, is_log, &text, NULL, error);

	if (rc < 0) {
		return rc;
	}
	if (text[strspn(text, " \t\n")] == '\0' &&
	    !(stat(path, &status) == 0 && S_ISCHR(status.st_mode))) {
		return vrms_error_set(error, -ENODATA, "%s: the file is empty", path);
	}
	*ret_text = VRMS_TAKE(text);
	return 0;
}

int vrms_text_read_some(const char *path, size_t size_max, char **ret_text,
			struct vrms_error *error)
{
	return read_some(path, size_max, false, ret_text, error);
}

int vrms_text_read_log(const char *path, size_t size_max, char **ret_text, struct vrms_error *error)
{
	return read_some(path, size_max, true, ret_text, error);
}
