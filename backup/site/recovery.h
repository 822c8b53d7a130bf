/* recovery.h - holds what a recovery knows: the saved site, the plan, the VMs and the findings.
 *
 * resolve.h fills it, fit.h checks it, and recover.h and rehearse.h do the work.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_RECOVERY_H
#define VRMS_BACKUP_SITE_RECOVERY_H

#include <libvirt/libvirt.h>
#include <stdatomic.h>

#include "backup/site/plan.h"
#include "backup/site/site.h"
#include "backup/vm/overlay.h"
#include "common/xml.h"

/* vrmsd copies the definitions in this directory to all hosts. */
#define VRMS_RECOVERY_DEFINITIONS VRMS_CONFDIR "/vm"

/* The name of a VM's workspace ends in this. */
#define VRMS_RECOVERY_SUFFIX ".recovering"

/* A VM that is to be recovered.  It owns its texts, including the paths of its disks. */
struct vrms_recovery_vm {
	const char *name;
	struct vrms_recovery_section *section;
	const char *resource;
	struct vrms_point point;
	xmlDoc *domain; /* the saved definition with the new networks, and still the old disks */
	uint64_t memory_bytes;
	struct vrms_definition_disk disks[VRMS_OVERLAY_MAX]; /* where they end up */
	size_t disk_count;
	char *nvram_directory; /* NULL for libvirt's own */
	char *definition_path;
	char *config;        /* the resource as a <vrms-cluster-config> without constraints */
	xmlDoc *constraints; /* those of the resource and of its group, with the new hosts */
	bool is_usable;      /* All of the above is known. */
	bool reaches_host;   /* It would get something of this host that nobody has allowed. */
};

struct vrms_recovery_finding {
	char *text;
	bool is_problem; /* Otherwise it is a note. */
};

struct vrms_recovery {
	/* The caller sets these members, and parses the plan if there is one. */
	struct vrms_repository *repository;
	struct vrms_serve serve; /* says how a server opens the repository */
	const char *connect;
	const atomic_bool *stop;
	void (*say)(const char *text); /* prints a line of progress */
	struct vrms_sanitizer sanitizer;
	const char *dead_host; /* whose claims may be taken over, or NULL */
	bool is_forced;        /* See struct vrms_restored_vm. */
	bool is_rehearsal;
	struct vrms_recovery_plan plan;

	struct vrms_saved_site site;
	virConnectPtr libvirt;
	struct vrms_cluster *cluster; /* the new one; NULL when none answers */
	const char *here;             /* this host's name in it */
	const char *directory;
	struct vrms_recovery_vm *vms;
	size_t vm_count;
	struct vrms_recovery_finding *findings;
	size_t finding_count, problem_count;
	int64_t start_ms;
};
void vrms_recovery_done(struct vrms_recovery *recovery);

/* Adds a finding, unless the same text is there already. */
void vrms_recovery_find(struct vrms_recovery *recovery, bool is_problem, const char *format, ...)
    VRMS_PRINTF(3, 4);

/* Prints a line that begins with the time since the start. */
void vrms_recovery_say(const struct vrms_recovery *recovery, const char *format, ...)
    VRMS_PRINTF(2, 3);

/* Sleeps between two queries, and resumes the guests that a read error has paused.  Returns
 * -ECANCELED when the command is to stop. */
VRMS_MUST_CHECK int vrms_recovery_pause(const struct vrms_recovery *recovery,
					struct vrms_error *error);

/* Whether the plan gives the VM to this host. */
bool vrms_recovery_is_here(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm);

/* Whether the old cluster started the VM only after `first`. */
bool vrms_recovery_follows(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm,
			   const struct vrms_recovery_vm *first);

/* Returns an <interface>'s bridge or "network=NAME", which the caller frees, or NULL. */
char *vrms_recovery_network_of(const xmlNode *interface);

/* Returns MemAvailable of proc_meminfo(5). */
uint64_t vrms_recovery_free_memory(void);

#endif
