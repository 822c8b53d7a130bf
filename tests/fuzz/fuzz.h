/* fuzz.h - declares the targets of the fuzzer, which is one program for all of them.
 *
 * A target is a function FUZZ(name) in a file of this directory, a row "parsers.name" in
 * targets.mk and its seeds in seeds.sh.  An input with several parts has form feeds between them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_TESTS_FUZZ_FUZZ_H
#define VRMS_TESTS_FUZZ_FUZZ_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"
#include "common/error.h"
#include "common/field.h"

struct fuzz_input {
	const uint8_t *data;
	size_t size;
	char *text; /* a copy with a NUL behind it, which the target may change */
};

typedef void fuzz_target(struct fuzz_input *in);

void fuzz_offer(const char *name, fuzz_target *target);

#define FUZZ(name)                                                  \
	static fuzz_target fuzz_##name;                             \
	__attribute__((constructor)) static void offer_##name(void) \
	{                                                           \
		fuzz_offer(#name, fuzz_##name);                     \
	}                                                           \
	static void fuzz_##name(struct fuzz_input *in)

/* fuzz_ok() takes the result of a call that was given &fuzz_error, and tells whether the call has
 * succeeded.  It asserts that a failure has left a message. */
extern struct vrms_error fuzz_error;
bool fuzz_ok(int64_t rc);

/* Returns the next part of in->text, or "" behind the last one.  The part has an allocation of its
 * own, so that the sanitizer sees a read beyond its end.  It lives until the target returns. */
char *fuzz_part(struct fuzz_input *in);

/* Writes a file into the target's own directory.  The path is valid until the next call. */
const char *fuzz_file(const char *name, const void *data, size_t size);
const char *fuzz_text_file(const char *name, const char *text);

/* What is printed here is discarded. */
extern FILE *fuzz_nowhere;

/* No target runs a program.  Each vrms_child_run() gets this text as the program's output. */
extern const char *fuzz_child_output;

/* Once a target has set this, each vrms_file_read() gets it as the file's content. */
extern const char *fuzz_file_content;

#endif
