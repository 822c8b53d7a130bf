/* The functions that libFuzzer calls.  $FUZZ_TARGET names the target, $FUZZ_WORDS a file with words
 * that its parser knows, and $FUZZ_SCRATCH a directory for its files.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include <ctype.h>
#include <limits.h>
#include <signal.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/child.h"
#include "common/file.h"

size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t size_max);
typeof(vrms_file_read) __real_vrms_file_read;

struct vrms_error fuzz_error;
FILE *fuzz_nowhere;
const char *fuzz_child_output, *fuzz_file_content;

static fuzz_target *chosen;
static char *words, *parts[16];
static size_t words_bytes, part_count;

void fuzz_offer(const char *name, fuzz_target *target)
{
	if (strcmp(getenv("FUZZ_TARGET") ?: "", name) == 0) {
		chosen = target;
	}
}

bool fuzz_ok(int64_t rc)
{
	assert(rc >= 0 || fuzz_error.text[0] != '\0');
	vrms_error_clear(&fuzz_error);
	return rc >= 0;
}

char *fuzz_part(struct fuzz_input *in)
{
	assert(part_count < VRMS_COUNT_OF(parts));
	return parts[part_count++] = vrms_xstrdup(strsep(&in->text, "\f") ?: "");
}

/* The old file is removed first, because ext4 writes a file to the disk after its truncation. */
const char *fuzz_file(const char *name, const void *data, size_t size)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", getenv("FUZZ_SCRATCH"), name);
	unlink(path);
	FILE *file = fopen(path, "w");

	assert(file != NULL && fwrite(data, 1, size, file) == size && fclose(file) == 0);
	return path;
}

const char *fuzz_text_file(const char *name, const char *text)
{
	return fuzz_file(name, text, strlen(text));
}

int __wrap_vrms_file_read(const char *path, size_t size_max, char **ret_text, size_t *ret_size,
			  struct vrms_error *error)
{
	if (fuzz_file_content == NULL) {
		return __real_vrms_file_read(path, size_max, ret_text, ret_size, error);
	}
	*ret_text = VRMS_ALLOCATED(strndup(fuzz_file_content, size_max));
	if (ret_size != NULL) {
		*ret_size = strlen(*ret_text);
	}
	return 0;
}

/* The linker does not redirect this function's call of vrms_child_run(), which is in its own file.
 */
int __wrap_vrms_child_check(const struct vrms_child_spec *spec, struct vrms_error *error)
{
	return 0;
}

int __wrap_vrms_child_run(const struct vrms_child_spec *spec, struct vrms_child_result *result,
			  struct vrms_error *error)
{
	*result = (struct vrms_child_result){.output = vrms_xstrdup(fuzz_child_output),
					     .output_size = strlen(fuzz_child_output),
					     .errors = vrms_xstrdup(fuzz_child_output),
					     .exit_code = fuzz_child_output[0] == '!'};
	return 0;
}

int __wrap_vrms_child_start(const struct vrms_child_spec *spec, pid_t *ret_pid)
{
	abort();
}

/* libFuzzer's own limit is one of wall time.  SIGUSR1 lets it finish the present input. */
static void end_run(int number)
{
	raise(SIGUSR1);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	assert(chosen != NULL && getenv("FUZZ_SCRATCH") != NULL && getenv("FUZZ_WORDS") != NULL);
	assert(vrms_file_read(getenv("FUZZ_WORDS"), 1 << 20, &words, &words_bytes, NULL) == 0);
	fuzz_nowhere = fopen("/dev/null", "w");
	json_object_seed(1);
	signal(SIGXCPU, end_run);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = memcpy(vrms_xcalloc(size + 1, 1), data, size);

	vrms_error_clear(&fuzz_error);
	chosen(&(struct fuzz_input){data, size, text});
	while (part_count > 0) {
		free(parts[--part_count]);
	}
	free(text);
	return 0;
}

/* ---- mutations that leave the syntax of a text intact */

struct span {
	const char *begin, *end;
};

static bool is_in(char byte, bool wants_line)
{
	return wants_line ? byte != '\n' : isalnum((uint8_t)byte) || byte == '_' || byte == '-';
}

/* Returns the word, or the line with its newline, at a random place of the text. */
static struct span pick(const char *text, size_t size, bool wants_line, unsigned *seed)
{
	const char *begin = text + rand_r(seed) % size, *end = begin;

	while (begin > text && is_in(begin[-1], wants_line)) {
		begin--;
	}
	while (end < text + size && is_in(*end, wants_line)) {
		end++;
	}
	return (struct span){begin, end + (wants_line && end < text + size)};
}

/* Most changes of single bytes end in the reader of XML or JSON, which is not ours.  So half of all
 * mutations replace a word by one of $FUZZ_WORDS or of the input, or a line by another line.  Some
 * repeat the replacement, in order to reach the limits of buffers and tables. */
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned seed)
{
	int choice = rand_r(&seed) % 16;

	if (size == 0 || choice >= 8) {
		return LLVMFuzzerMutate(data, size, size_max);
	}
	char *text VRMS_CLEANUP(vrms_freep) = memcpy(vrms_xcalloc(size, 1), data, size);
	struct span old = pick(text, size, choice < 2, &seed);
	struct span new = choice < 4 ? pick(text, size, choice < 2, &seed)
				     : pick(words, words_bytes, false, &seed);
	size_t count = rand_r(&seed) % 8 == 0 ? rand_r(&seed) % 300 : 1;
	size_t used = old.begin - text, bytes = new.end - new.begin, rest = text + size - old.end;

	for (; count > 0 && used + bytes + rest <= size_max; count--, used += bytes) {
		memcpy(data + used, new.begin, bytes);
	}
	memcpy(data + used, old.end, MIN(rest, size_max - MIN(used, size_max)));
	return MAX(MIN(used + rest, size_max), 1);
}
