/* step_faults.c - is preloaded into vrms-backup and its children, and disturbs one of their steps.
 *
 * A step is a call that changes something lasting.  The kinds of steps and the faults are described
 * in tests/model/faults.py, which sets these variables:
 *
 *	VRMS_FAULT        "KIND NUMBER FAULT": the fault meets that step of this kind, counted from
 *1 VRMS_FAULT_STATE  a file of zeros, in which the processes count their steps together
 *	VRMS_FAULT_LOG    a file that gets a line for each step, with a "!" for the disturbed one
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum outcome { WORKS, FAILS, WORKS_AND_FAILS };

static struct {
	atomic_int command; /* the process of vrms-backup */
	atomic_int count;   /* of the steps of the wanted kind */
} * shared;

static char wanted_kind[32], fault[32];
static int wanted_number;
static bool is_qemu, fails_at_exit;

static bool is(const char *text, const char *other)
{
	return strcmp(text, other) == 0;
}

static enum outcome take_step(const char *kind, const char *call, const char *object)
{
	bool counts = is(wanted_kind, "any") || is(wanted_kind, kind);
	int number = counts ? ++shared->count : shared->count;
	bool is_hit = counts && number == wanted_number;
	int log = open(getenv("VRMS_FAULT_LOG"), O_WRONLY | O_APPEND | O_CLOEXEC);

	dprintf(log, "%s%s %s %s\n", is_hit ? "!" : "", kind, call, object);
	close(log);
	if (is_hit && is(fault, "kill")) {
		kill(shared->command, SIGKILL);
	}
	if (is_hit && (is(fault, "kill") || is(fault, "crash"))) {
		raise(SIGKILL);
	}
	if (is_hit && is(fault, "lost")) {
		return WORKS_AND_FAILS;
	}
	return is_hit || (number >= wanted_number && is(fault, "outage")) ? FAILS : WORKS;
}

/* A forked child of vrms-backup, such as the guard of a backup, is spared. */
static bool is_watched(void)
{
	return shared != NULL && (is_qemu || shared->command == getpid());
}

static enum outcome step_by_name(const char *kind, const char *call, const char *object)
{
	return is_watched() && !is_qemu ? take_step(kind, call, object) : WORKS;
}

/* The removal of a file that is not there changes nothing. */
static enum outcome step_by_removal(const char *call, int folder, const char *path)
{
	struct stat status;

	return fstatat(folder, path, &status, AT_SYMLINK_NOFOLLOW) == 0
		   ? step_by_name("unlink", call, path)
		   : WORKS;
}

static enum outcome step_by_descriptor(const char *kind, const char *call, int fd)
{
	char link[32], path[PATH_MAX] = "", qemu_kind[32];
	struct stat status;

	if (!is_watched() || fd <= STDERR_FILENO || fstat(fd, &status) < 0 ||
	    !(S_ISREG(status.st_mode) || S_ISBLK(status.st_mode) || S_ISDIR(status.st_mode))) {
		return WORKS;
	}
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	snprintf(qemu_kind, sizeof(qemu_kind), "qemu-%s", kind);
	(void)!readlink(link, path, sizeof(path) - 1);
	return take_step(is_qemu ? qemu_kind : kind, call, path);
}

static bool changes_cib(const char *program, char **argv)
{
	static const char *const readers[] = {"--query", "-Q", "-G", "--wait", "--locate"};

	for (; *argv != NULL; argv++) {
		for (size_t i = 0; i < sizeof(readers) / sizeof(*readers); i++) {
			if (is(*argv, readers[i])) {
				return false;
			}
		}
	}
	return is(program, "cibadmin") || is(program, "crm_resource") ||
	       is(program, "crm_attribute") || is(program, "vm-cib-status");
}

/* One run of a program that changes the CIB is one step, because a real CIB changes atomically. */
__attribute__((constructor)) static void begin(int argc, char **argv)
{
	const char *program = program_invocation_short_name;
	int fd = open(getenv("VRMS_FAULT_STATE"), O_RDWR | O_CLOEXEC);

	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	close(fd);
	if (shared == MAP_FAILED ||
	    sscanf(getenv("VRMS_FAULT"), "%31s %d %31s", wanted_kind, &wanted_number, fault) != 3) {
		abort();
	}
	is_qemu = is(program, "qemu-nbd") || is(program, "qemu-img");
	if (is(program, "vrms-backup") && shared->command == 0) {
		shared->command = getpid();
	}
	if (argc > 1 && changes_cib(program, argv)) {
		enum outcome outcome = take_step("cib", program, argv[1]);

		if (outcome == FAILS) {
			_exit(EXIT_FAILURE);
		}
		fails_at_exit = outcome == WORKS_AND_FAILS;
	}
}

__attribute__((destructor)) static void end(void)
{
	if (fails_at_exit) {
		_exit(EXIT_FAILURE);
	}
}

#define WRAP(type, failure, name, step, parameters, arguments)    \
	type name parameters                                      \
	{                                                         \
		type(*real) parameters = dlsym(RTLD_NEXT, #name); \
		enum outcome outcome = step;                      \
                                                                  \
		if (outcome == WORKS) {                           \
			return real arguments;                    \
		}                                                 \
		if (outcome == WORKS_AND_FAILS) {                 \
			real arguments;                           \
		}                                                 \
		errno = EIO;                                      \
		return failure;                                   \
	}
#define RENAME(name, ...) WRAP(int, -1, name, step_by_name("rename", #name, to), __VA_ARGS__)
#define UNLINK(name, folder, ...) \
	WRAP(int, -1, name, step_by_removal(#name, folder, path), __VA_ARGS__)
#define SYNC(name) WRAP(int, -1, name, step_by_descriptor("sync", #name, fd), (int fd), (fd))
#define WRITE(type, name, ...) \
	WRAP(type, -1, name, step_by_descriptor("write", #name, fd), __VA_ARGS__)
#define LIBVIRT(type, failure, name, ...) \
	WRAP(type, failure, name, step_by_name("libvirt", #name, ""), __VA_ARGS__)

/* clang-format off */
RENAME(rename, (const char *from, const char *to), (from, to))
RENAME(renameat, (int a, const char *from, int b, const char *to), (a, from, b, to))
RENAME(renameat2, (int a, const char *from, int b, const char *to, unsigned how), (a, from, b, to, how))
RENAME(link, (const char *from, const char *to), (from, to))
RENAME(linkat, (int a, const char *from, int b, const char *to, int how), (a, from, b, to, how))
UNLINK(unlink, AT_FDCWD, (const char *path), (path))
UNLINK(unlinkat, folder, (int folder, const char *path, int how), (folder, path, how))
UNLINK(rmdir, AT_FDCWD, (const char *path), (path))
SYNC(fsync)
SYNC(fdatasync)
SYNC(syncfs)
WRITE(ssize_t, write, (int fd, const void *data, size_t size), (fd, data, size))
WRITE(ssize_t, pwrite, (int fd, const void *data, size_t size, off_t at), (fd, data, size, at))
WRITE(ssize_t, pwrite64, (int fd, const void *data, size_t size, off64_t at), (fd, data, size, at))
WRITE(ssize_t, pwritev, (int fd, const struct iovec *parts, int count, off_t at), (fd, parts, count, at))
WRITE(ssize_t, pwritev64, (int fd, const struct iovec *parts, int count, off64_t at), (fd, parts, count, at))
WRITE(int, ftruncate, (int fd, off_t size), (fd, size))
WRITE(int, ftruncate64, (int fd, off64_t size), (fd, size))
WRITE(int, fallocate, (int fd, int how, off_t at, off_t size), (fd, how, at, size))
WRITE(int, fallocate64, (int fd, int how, off64_t at, off64_t size), (fd, how, at, size))
LIBVIRT(void *, NULL, virDomainDefineXML, (void *host, const char *xml), (host, xml))
LIBVIRT(void *, NULL, virDomainDefineXMLFlags, (void *host, const char *xml, unsigned how), (host, xml, how))
LIBVIRT(void *, NULL, virDomainCreateXML, (void *host, const char *xml, unsigned how), (host, xml, how))
LIBVIRT(int, -1, virDomainCreate, (void *vm), (vm))
LIBVIRT(int, -1, virDomainUndefineFlags, (void *vm, unsigned how), (vm, how))
LIBVIRT(int, -1, virDomainManagedSaveRemove, (void *vm, unsigned how), (vm, how))
LIBVIRT(int, -1, virDomainSetMetadata, (void *vm, int type, const char *text, const char *key, const char *uri, unsigned how),
	(vm, type, text, key, uri, how))
LIBVIRT(int, -1, virDomainBlockJobAbort, (void *vm, const char *disk, unsigned how), (vm, disk, how))
LIBVIRT(int, -1, virDomainSuspend, (void *vm), (vm))
LIBVIRT(int, -1, virDomainResume, (void *vm), (vm))
/* clang-format on */
