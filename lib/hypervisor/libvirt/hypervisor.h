/* hypervisor.h - what the agent needs from a hypervisor, as four ports over one connection.
 *
 * Implementations: hypervisor/libvirt/hypervisor_libvirt.c, tests/fakes/hypervisor.c.
 *
 * No call outlasts the port's deadline: at it, a call returns -ETIMEDOUT and
 * the connection counts as stuck, so that every later call returns at once.
 *
 * Errors that the agent tells apart:
 *   -ESRCH      no such domain
 *   -ENOTCONN   the daemon cannot be reached
 *   -ETIMEDOUT  it did not answer before the deadline
 *   -EBUSY      a disk or the domain is in use elsewhere (image lock, lock manager)
 *   -EEXIST     another domain has this name or UUID
 *   -EAGAIN     not now: another job of the domain has to end first
 *   -ENOSYS     this node's hypervisor cannot do it
 *   -EINVAL     what was asked is wrong everywhere (malformed XML)
 *   -EACCES     not allowed
 *   -EIO        anything else; the text is the hypervisor's own
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_HYPERVISOR_H
#define VRMS_HYPERVISOR_LIBVIRT_HYPERVISOR_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "hypervisor/domain_xml.h"
#include "hypervisor/migrate_options.h"
#include "hypervisor/records/start_mark.h"
#include "common/error.h"

struct vrms_hypervisor;

/* A domain as the hypervisor knows it. */
struct vrms_domain_view {
	bool present; /* false: not known, the rest is zero */
	struct vrms_domain_id id;
	int state;  /* virDomainState */
	int reason; /* the state's reason, or VRMS_PAUSED_KVM_ERROR */
	bool persistent;
};

struct vrms_domain_size {
	uint64_t cpu_count;
	uint64_t memory_mib; /* maximum */
};

/* The everyday port. */
struct vrms_hypervisor_ops {
	/* The connection's URI, "qemu:///system". */
	int (*get_uri)(struct vrms_hypervisor *hypervisor, char *buffer, size_t buffer_bytes,
		       struct vrms_error *error);
	/* A sign of life from libvirt's daemon.  Unlike find, it waits for no domain's lock. */
	int (*ping)(struct vrms_hypervisor *hypervisor, struct vrms_error *error);
	/* By name: a host has one domain of a name, and its UUID may differ from host to host.
	 * Not known is present == false, no error. */
	int (*find)(struct vrms_hypervisor *hypervisor, const char *name,
		    struct vrms_domain_view *ret_view, struct vrms_error *error);
	int (*get_size)(struct vrms_hypervisor *hypervisor, const char *uuid,
			struct vrms_domain_size *ret_size, struct vrms_error *error);
	/* What runs (not what is defined beside it), as a description to start it from, secrets
	 * included; the caller frees *ret_xml. */
	int (*get_xml)(struct vrms_hypervisor *hypervisor, const char *uuid, char **ret_xml,
		       struct vrms_error *error);
	/* Starts a transient domain and announces it on its networks.  Returns once its CPUs run,
	 * or would run if it were not paused. */
	int (*create)(struct vrms_hypervisor *hypervisor, const char *xml, bool is_paused,
		      struct vrms_error *error);
	/* Removes a persistent definition and its autostart, and first of all the memory that
	 * libvirt has saved for its next start; keeps UEFI variables and TPM state.
	 * -ENOTEMPTY: that memory is still there.
	 * -EBUSY: it has snapshots or checkpoints; with drops_snapshots what libvirt knows of them
	 * goes as well, the snapshots themselves stay in the images. */
	int (*undefine)(struct vrms_hypervisor *hypervisor, const char *uuid, bool drops_snapshots,
			struct vrms_error *error);
	/* Tells the guest to shut down, for good, also where it is described to boot again.
	 * flags: virDomainShutdownFlagValues.
	 * -EINPROGRESS: libvirt waits for the guest's agent, which has been told; it goes on
	 * doing so.  Call again to tell the guest again. */
	int (*shutdown)(struct vrms_hypervisor *hypervisor, const char *uuid, unsigned int flags,
			struct vrms_error *error);
	/* Switches it off; returns once its process has ended. */
	int (*destroy)(struct vrms_hypervisor *hypervisor, const char *uuid,
		       struct vrms_error *error);
	/* Lets a paused guest run on, and wakes a sleeping one. */
	int (*resume)(struct vrms_hypervisor *hypervisor, const char *uuid,
		      struct vrms_error *error);
	/* A sign of life from the QEMU guest agent.  -EAGAIN: the guest has not opened its end of
	 * the channel: it boots, or no agent runs in it.  -EIO: it is silent.  Anything else:
	 * libvirt has not asked it, for one because somebody else's question to it is still open.
	 */
	int (*ping_agent)(struct vrms_hypervisor *hypervisor, const char *uuid,
			  struct vrms_error *error);
	/* For how long QEMU has owed libvirt an answer, or 0.  This does not wait for QEMU. */
	int (*get_silence)(struct vrms_hypervisor *hypervisor, const char *uuid, int64_t *ret_ms,
			   struct vrms_error *error);
	/* Returns whether QEMU has stopped the guest to send its memory, and libvirt has no job any
	 * more that would resume or end it.  Without an answer it returns false. */
	bool (*is_stranded)(struct vrms_hypervisor *hypervisor, const char *uuid);
	/* What the guest has written to all its disks since QEMU's start. */
	int (*get_written)(struct vrms_hypervisor *hypervisor, const char *uuid, int64_t *ret_bytes,
			   struct vrms_error *error);
};

/* State files and what a domain stands on. */
struct vrms_hypervisor_storage_ops {
	/* Writes the memory to `path` and ends the domain. */
	int (*save)(struct vrms_hypervisor *hypervisor, const char *uuid, const char *path,
		    struct vrms_error *error);
	int (*restore)(struct vrms_hypervisor *hypervisor, const char *path,
		       struct vrms_error *error);
	/* An active one is taken as it is; one that somebody else is starting is waited for. */
	int (*start_pool)(struct vrms_hypervisor *hypervisor, const char *name,
			  struct vrms_error *error);
	int (*start_network)(struct vrms_hypervisor *hypervisor, const char *name,
			     struct vrms_error *error);
	/* The path of a volume of an active pool. */
	int (*find_volume)(struct vrms_hypervisor *hypervisor, const char *pool, const char *volume,
			   char ret_path[PATH_MAX], struct vrms_error *error);
	/* "vda: no space, vdb: error"; "" when no disk has one. */
	int (*get_disk_errors)(struct vrms_hypervisor *hypervisor, const char *uuid, char *buffer,
			       size_t buffer_bytes, struct vrms_error *error);
	/* The room on a disk's block device behind the highest offset that QEMU has tried to write.
	 * It is negative after a write beyond the end.  target: such as "vda". */
	int (*get_disk_room)(struct vrms_hypervisor *hypervisor, const char *uuid,
			     const char *target, int64_t *ret_bytes, struct vrms_error *error);
	/* Interrupts the domain's block jobs, or starts them again
	 * (hypervisor/libvirt/block_jobs.h). */
	int (*hold_block_jobs)(struct vrms_hypervisor *hypervisor, const char *uuid, bool holds,
			       struct vrms_error *error);
};

/* What libvirt keeps about a domain beside running it. */
struct vrms_hypervisor_definition_ops {
	/* Defines it, with autostart off. */
	int (*define)(struct vrms_hypervisor *hypervisor, const char *xml,
		      struct vrms_error *error);
	/* Keeps libvirt from starting it with the host; *ret_was_on: it would have. */
	int (*forbid_autostart)(struct vrms_hypervisor *hypervisor, const char *uuid,
				bool *ret_was_on, struct vrms_error *error);
	/* Writes into the running domain which resource it is: the mark travels with it.
	 * resource: NULL removes the mark. */
	int (*mark)(struct vrms_hypervisor *hypervisor, const char *uuid, const char *resource,
		    struct vrms_error *error);
	/* The active domain with this mark.  None is present == false, no error. */
	int (*find_marked)(struct vrms_hypervisor *hypervisor, const char *resource,
			   struct vrms_domain_view *ret_view, struct vrms_error *error);
	/* The mark of hypervisor/records/start_mark.h; a zeroed one is none. */
	int (*get_start_mark)(struct vrms_hypervisor *hypervisor, const char *uuid,
			      struct vrms_start_mark *ret_mark, struct vrms_error *error);
	int (*set_start_mark)(struct vrms_hypervisor *hypervisor, const char *uuid,
			      const struct vrms_start_mark *mark, struct vrms_error *error);
	/* Puts the element of vrms_drift_next_mark() into the running domain. */
	int (*set_drift_mark)(struct vrms_hypervisor *hypervisor, const char *uuid,
			      const char *element, struct vrms_error *error);
};

struct vrms_migration {
	const char *uuid;
	const char *target_uri;  /* connection URI of the target's libvirt */
	const char *migrate_uri; /* where the data go; NULL: the target says */
	const char *xml;         /* for the target, unless options has one; NULL: as it runs */
	unsigned int flags;      /* virDomainMigrateFlags, with VIR_MIGRATE_LIVE */
	const struct vrms_migrate_options *options;
	int64_t speed_mibs; /* 0: no limit */
	bool spares_backup; /* a running backup makes the migration fail, and is not cancelled */
};

enum vrms_migration_phase {
	VRMS_MIGRATION_UNDERWAY,
	VRMS_MIGRATION_SUCCEEDED,
	VRMS_MIGRATION_FAILED,
};

struct vrms_migration_progress {
	enum vrms_migration_phase phase;
	uint64_t total_bytes;
	uint64_t remaining_bytes;
	uint64_t pass_count; /* passes over the memory so far; 1: the first */
	int failure;         /* FAILED: a negative errno; the text is in poll's `error` */
};

/* Live migration.  One at a time. */
struct vrms_hypervisor_migration_ops {
	/* A second hypervisor, connected at its first use; end it with close_peer. */
	int (*open_peer)(struct vrms_hypervisor *hypervisor, const char *uri,
			 struct vrms_hypervisor **ret_peer, struct vrms_error *error);
	void (*close_peer)(struct vrms_hypervisor *peer);
	/* Begins and returns; the migration is not bound to the deadline. */
	int (*begin)(struct vrms_hypervisor *hypervisor, const struct vrms_migration *migration,
		     struct vrms_error *error);
	/* Waits up to 0.5 s for its end.  Returns 0 also for FAILED; unknown numbers are 0. */
	int (*poll)(struct vrms_hypervisor *hypervisor, const char *uuid,
		    struct vrms_migration_progress *ret_progress, struct vrms_error *error);
	int (*abort)(struct vrms_hypervisor *hypervisor, const char *uuid,
		     struct vrms_error *error);
	int (*switch_to_post_copy)(struct vrms_hypervisor *hypervisor, const char *uuid,
				   struct vrms_error *error);
	int (*set_downtime)(struct vrms_hypervisor *hypervisor, const char *uuid, int64_t ms,
			    struct vrms_error *error);
	int (*suspend)(struct vrms_hypervisor *hypervisor, const char *uuid,
		       struct vrms_error *error);
};

struct vrms_hypervisor {
	const struct vrms_hypervisor_ops *ops;
	const struct vrms_hypervisor_storage_ops *storage;
	const struct vrms_hypervisor_definition_ops *definition;
	const struct vrms_hypervisor_migration_ops *migration;
	void *context;
	int64_t deadline_ms; /* of every call, on the caller's clock; set it before calling */
};

#endif
