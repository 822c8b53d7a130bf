/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disks/base.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/log.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/inventory.h"

enum { SEARCH_MS_MAX = 500, SEARCH_PERCENT = 10, FOUND = 3 };

/* Tells whether the other VM has nothing left to lose.  That is so when its top image has been
 * deleted, or when the base has been written since.  Only a file can show either. */
static bool is_lost(const struct vrms_item *top, const struct vrms_item *base)
{
	struct stat above, below;

	if (top->name[0] != '/' || strncmp(top->name, "/dev/", strlen("/dev/")) == 0) {
		return false;
	}
	if (stat(top->name, &above) < 0) {
		return errno == ENOENT;
	}
	return S_ISREG(above.st_mode) && stat(base->name, &below) == 0 && S_ISREG(below.st_mode) &&
	       vrms_clock_is_later(&below.st_mtim, &above.st_mtim);
}

/* Returns the image of ours on which the VM in that file is based, or NULL. */
static const struct vrms_item *find_base(const struct vrms_vm *vm,
					 const struct vrms_inventory *ours, const char *path)
{
	struct vrms_inventory theirs VRMS_CLEANUP(vrms_inventory_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s", path);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	const xmlNode *domain = xmlDocGetRootElement(document);
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xml_content(vrms_xml_child(domain, "name"));
	const struct vrms_item *top = NULL;

	if (name == NULL || strcmp(name, vm->xml->name) == 0 ||
	    vrms_inventory_read_chains(&theirs, domain) < 0) {
		return NULL;
	}
	VRMS_EACH_ITEM (below, &theirs) {
		top = top == NULL || below->kind == VRMS_ITEM_DISK ? below : top;
		VRMS_EACH_ITEM (item, ours) {
			if (below->depth > 0 && vrms_item_conflicts(item, below) &&
			    !is_lost(top, item)) {
				return item;
			}
		}
	}
	return NULL;
}

/* Runs in the child, and returns its exit code.  It writes the reason for a refusal to fd. */
static int search(const struct vrms_vm *vm, int fd)
{
	struct vrms_inventory ours VRMS_CLEANUP(vrms_inventory_done) = {0};
	const char *config = vm->config->config;

	if (vrms_inventory_read(&ours, vm->xml_text, config, &vrms_inventory_here, NULL) < 0) {
		return EXIT_FAILURE;
	}
	glob_t found VRMS_CLEANUP(globfree) =
	    vrms_glob(0, "%.*s*.xml", (int)(basename(config) - config), config);

	(void)glob("/etc/libvirt/qemu/*.xml", GLOB_APPEND, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const struct vrms_item *base = find_base(vm, &ours, found.gl_pathv[i]);

		if (base != NULL) {
			dprintf(fd,
				"%.200s is a backing file of the VM in %.200s, and must not change",
				base->name, found.gl_pathv[i]);
			return FOUND;
		}
	}
	return EXIT_SUCCESS;
}

int vrms_vm_refuse_base(struct vrms_vm *vm, struct vrms_error *error)
{
	char reason[sizeof(error->text)] = "";
	int fd VRMS_CLEANUP(vrms_closep) = -1;

	if (vm->xml->drive_count == 0) {
		return 0;
	}
	int64_t limit_ms =
	    vrms_vm_share_up_to_ms(vm, SEARCH_PERCENT, SEARCH_MS_MAX) - vrms_vm_now_ms(vm);
	pid_t pid = vrms_fork(VRMS_FORK_PIPE_FROM_CHILD | VRMS_FORK_CLOSE_FDS |
				  VRMS_FORK_NULL_STDIO | VRMS_FORK_DIE_WITH_PARENT,
			      &fd, NULL);

	if (pid == 0) {
		_exit(search(vm, fd));
	}
	int code = pid < 0 ? pid : vrms_fork_wait(pid, limit_ms > 0 ? limit_ms : 0);

	if (code == FOUND && read(fd, reason, sizeof(reason) - 1) > 0) {
		return vrms_error_set(error, -EINVAL, "%s", reason);
	}
	if (code == -ETIMEDOUT) {
		(void)vrms_fork_end(pid, 0, 0);
	}
	if (code != EXIT_SUCCESS) {
		vrms_log(LOG_WARNING,
			 "%s: it is not known whether another VM is based on its disks",
			 vrms_vm_name(vm));
	}
	return 0;
}
