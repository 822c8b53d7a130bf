/* bench_bare_io - makes a disk do the reads and writes of a backup or a restore, and nothing else.
 * It writes so many random bytes to a new file and flushes them, while a second thread reads the
 * sources.  Both bypass the page cache, with the same kind of buffer as vrms-backup.
 * usage: bench_bare_io TARGET BYTES [SOURCE]...
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include "backup/repository/crypto.h"
#include "backup/repository/file_io.h"
#include "common/file.h"
#include "common/parse.h"

static void *read_sources(void *argument)
{
	void *buffer VRMS_CLEANUP(vrms_freep) = vrms_io_buffer_new();

	for (char **path = argument; *path != NULL; path++) {
		int fd VRMS_CLEANUP(vrms_closep) = open(*path, O_RDONLY | O_DIRECT | O_CLOEXEC);
		ssize_t got = fd < 0 ? -1 : VRMS_IO_BUFFER_BYTES;

		while (got == VRMS_IO_BUFFER_BYTES) {
			got = read(fd, buffer, VRMS_IO_BUFFER_BYTES);
		}
		if (got < 0) {
			err(1, "%s", *path);
		}
	}
	return NULL;
}

static void write_target(const char *path, int64_t bytes)
{
	void *buffer VRMS_CLEANUP(vrms_freep) = vrms_io_buffer_new();
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0 || buffer == NULL || vrms_random_fill(buffer, VRMS_IO_BUFFER_BYTES, NULL) < 0) {
		err(1, "%s", path);
	}
	(void)fcntl(fd, F_SETFL, O_DIRECT); /* The tmpfs of an older kernel refuses it. */
	for (int64_t at = 0; at < bytes; at += VRMS_IO_BUFFER_BYTES) {
		if (vrms_io_write(fd, buffer, VRMS_IO_BUFFER_BYTES, (uint64_t)at) < 0) {
			err(1, "%s", path);
		}
	}
	if (fsync(fd) < 0) {
		err(1, "%s", path);
	}
}

int main(int argc, char **argv)
{
	pthread_t reader;
	int64_t bytes;

	if (argc < 3 || vrms_int_parse(argv[2], 1, INT64_MAX, &bytes, NULL) < 0) {
		errx(2, "usage: bench_bare_io TARGET BYTES [SOURCE]...");
	}
	if (pthread_create(&reader, NULL, read_sources, argv + 3) != 0) {
		errx(1, "no thread could be started");
	}
	write_target(argv[1], bytes);
	return pthread_join(reader, NULL);
}
