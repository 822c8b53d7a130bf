/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/self_stop_kill.h"

#include <glob.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file.h"
#include "common/process.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/domain_xml.h"
#include "quorum/daemon/vm_row.h"

/* A LUN that the kernel holds is recognized by a path that contains its identifier, as the paths
 * under /dev/disk/by-id do. */
static bool is_on_luns(const xmlNode *source, const char *luns)
{
	char *copy VRMS_CLEANUP(vrms_freep) = strdup(luns);
	const char *device = vrms_xml_get(source, "dev");

	for (char *rest = copy; rest != NULL;) {
		const char *word = strsep(&rest, " ");

		if ((vrms_xml_has(source, "protocol", "iscsi") &&
		     vrms_xml_has(source, "name", word)) ||
		    (device != NULL && strncmp(word, "naa.", 4) == 0 && word[4] != '\0' &&
		     strcasestr(device, word + 4) != NULL)) {
			return true;
		}
	}
	return false;
}

bool vrms_self_stop_must_kill(const char *status, bool is_of_cluster, const char *luns)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(status);
	const xmlNode *root = xmlDocGetRootElement(document);
	bool must_kill = is_of_cluster;

	if (vrms_xml_has(root, "state", "paused") && vrms_xml_has(root, "reason", "post-copy")) {
		return false;
	}
	for (const xmlNode *at = root; at != NULL && !must_kill; at = vrms_xml_walk(root, at)) {
		must_kill = (at->ns != NULL &&
			     xmlStrEqual(at->ns->href, (const xmlChar *)VRMS_DOMAIN_MARK_SPACE)) ||
			    (vrms_xml_is_named(at, "source") && is_on_luns(at, luns));
	}
	return must_kill;
}

static bool kill_vm(struct vrms_daemon *daemon, const char *name, const char *luns)
{
	const struct vrms_qemu_roots *roots = vrms_qemu_roots_system();
	struct vrms_qemu_process process VRMS_CLEANUP(vrms_qemu_process_done) =
	    VRMS_QEMU_PROCESS_NONE;
	struct vrms_vm_row *vm = vrms_vm_row_need(daemon, name);
	char *status VRMS_CLEANUP(vrms_freep) = NULL;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.xml", roots->run, name);
	int rc = vrms_file_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &status, NULL, NULL);

	if (!vrms_self_stop_must_kill(rc < 0 ? "" : status,
				      vm != NULL && vm->resource.id[0] != '\0', luns) ||
	    vrms_qemu_process_find(roots, name, &process, NULL) < 0) {
		return false;
	}
	if (pidfd_send_signal(process.pidfd, SIGKILL, NULL, 0) == 0 && vm != NULL &&
	    vm->ended_pid != process.pid) {
		vm->ended_pid = process.pid;
		vrms_vm_row_record(vm, "ended", VRMS_REASON_VM_SHUT_OUT,
				   vrms_reason_text(VRMS_REASON_VM_SHUT_OUT));
		/* The VM's end must not be reported to the next Pacemaker as a failure. */
		vrms_vm_row_feed(vm, (struct vrms_fault_event){.kind = VRMS_FAULT_MANAGED});
	}
	return true;
}

unsigned vrms_self_stop_kill_vms(struct vrms_daemon *daemon, const char *luns)
{
	glob_t files VRMS_CLEANUP(globfree) = {0};
	char pattern[PATH_MAX];
	unsigned count = 0;

	/* The names are taken from the status files, because those of the pid files are escaped. */
	snprintf(pattern, sizeof(pattern), "%s/*.xml", vrms_qemu_roots_system()->run);
	(void)glob(pattern, GLOB_PERIOD, NULL, &files);
	for (size_t i = 0; daemon->vms != NULL && i < files.gl_pathc; i++) {
		char *name = strrchr(files.gl_pathv[i], '/') + 1;

		*strrchr(name, '.') = '\0';
		count += kill_vm(daemon, name, luns);
	}
	return count;
}

/* Returns true if the process runs such a program and belongs to this host, not to a container or a
 * lab on it. */
static bool is_program(pid_t pid, const char *prefix)
{
	char path[PATH_MAX], program[PATH_MAX] = "";
	struct stat own, its;

	snprintf(path, sizeof(path), "/proc/%d/exe", (int)pid);
	if (readlink(path, program, sizeof(program) - 1) < 0 ||
	    strncmp(basename(program), prefix, strlen(prefix)) != 0) {
		return false;
	}
	snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)pid);
	return stat("/proc/self/ns/net", &own) == 0 && stat(path, &its) == 0 &&
	       own.st_ino == its.st_ino;
}

void vrms_self_stop_kill_pacemaker(void)
{
	/* pacemakerd is killed first, because it would restart the others. */
	static const char *const prefixes[] = {"pacemakerd", "pacemaker-"};

	for (size_t pass = 0; pass < VRMS_COUNT_OF(prefixes); pass++) {
		struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};

		while (vrms_process_next(&walk) > 0) {
			int fd VRMS_CLEANUP(vrms_closep) = pidfd_open(walk.pid, 0);

			if (fd >= 0 && is_program(walk.pid, prefixes[pass])) {
				(void)pidfd_send_signal(fd, SIGKILL, NULL, 0);
			}
		}
	}
}
