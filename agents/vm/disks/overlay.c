/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disks/overlay.h"

#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/disks/overlay_record.h"
#include "common/cleanup.h"
#include "common/fork.h"
#include "common/log.h"
#include "hypervisor/drift.h"
#include "hypervisor/local_path.h"
#include "hypervisor/records/move_record.h"
#include "hypervisor/records/overlay.h"

enum {
	AHEAD_S = 24 * 3600,
	STORAGE_WAIT_MS = 1000,
	STORAGE_LIMIT_S = 60,
};

/* Also returns false when the guest does not write to the drive. */
static bool find_image(struct vrms_vm *vm, const struct vrms_domain_drive *drive,
		       struct vrms_overlay_base *image)
{
	char path[PATH_MAX];

	if (drive->device != VRMS_DRIVE_DISK || drive->is_readonly ||
	    !vrms_vm_find_drive(vm, drive, path) || !vrms_overlay_read_base(path, image)) {
		return false;
	}
	if (S_ISBLK(image->status.st_mode)) {
		vrms_overlay_name_link(vm->config->config, drive->target, image->link);
	}
	return true;
}

static void remove_marker(const char *overlay)
{
	char marker[VRMS_OVERLAY_LINK_BYTES];

	vrms_overlay_name_marker(overlay, marker);
	(void)unlink(marker);
}

/* This compares only names, so it touches no storage.  A NULL drive has no images. */
static bool has_image(const struct vrms_domain_drive *drive, const char *path)
{
	const char *image = drive == NULL ? NULL : drive->path;

	for (size_t i = 0; image != NULL && strcmp(image, path) != 0; i++) {
		image = drive->below == NULL ? NULL : drive->below[i];
	}
	return image != NULL;
}

/* Forgets the disk's overlays, except those in the backing chain of `in_use`.  They stay even when
 * this host's `config` names them, because another host may have an older `config`. */
static void forget_recorded(json_t *record, const char *target,
			    const struct vrms_domain_drive *in_use)
{
	char overlay[PATH_MAX];

	for (unsigned i = 0; vrms_overlay_record_get(record, target, i, overlay); i++) {
		vrms_overlay_record_remove(record, target, i);
		if (has_image(in_use, overlay)) {
			vrms_overlay_record_add(record, target, overlay);
		} else {
			remove_marker(overlay);
		}
	}
}

static void forget_link(const char *link, const struct vrms_domain_drive *in_use)
{
	char overlay[PATH_MAX];

	if (vrms_overlay_read_link(link, overlay) && !has_image(in_use, overlay) &&
	    unlink(link) == 0) {
		remove_marker(overlay);
	}
}

/* Writes the record if it differs from `old`.  Returns false after a failure. */
static bool update_record(const struct vrms_vm *vm, const json_t *old, const json_t *record)
{
	struct vrms_error error;

	if (record != NULL && !json_equal(old, record) &&
	    vrms_vm_overlays_write(vm, record, &error) < 0) {
		vrms_log(LOG_ERR, "%s: the other hosts do not know the state of its snapshots: %s",
			 vrms_vm_name(vm), error.text);
		return false;
	}
	return true;
}

/* --- Before a start ------------------------------------------------------------------------- */

static int check_drive(struct vrms_vm *vm, const struct vrms_domain_drive *drive, json_t *record,
		       struct vrms_error *error)
{
	struct vrms_overlay_base image;

	if (!find_image(vm, drive, &image)) {
		return 0;
	}
	int rc = vrms_overlay_refuse(&image, vm->config->config, record, drive->target, error);

	if (rc < 0) {
		return rc;
	}
	/* The link of a block device and the record belong to the whole disk, so they may name this
	 * image or an overlay below it. */
	bool is_lowest = !vrms_overlay_has_backing_file(image.path);

	if (is_lowest || S_ISREG(image.status.st_mode)) {
		forget_link(image.link, NULL);
	}
	if (is_lowest) {
		forget_recorded(record, drive->target, NULL);
	}
	return 0;
}

static int refuse_left(const struct vrms_vm *vm, const json_t *record, struct vrms_error *error)
{
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {.texts[VRMS_DRIFT_DEFINED] =
								     vm->xml_text};
	int rc = json_object_size(record) == 0 ? 0 : vrms_drift_compare(&drift, error);

	VRMS_EACH_IN (drive, vm->xml->drives, vm->xml->drive_count) {
		const struct vrms_drift_part *part = vrms_drift_find_disk(&drift, drive->target);

		if (rc == 0 && part != NULL) {
			rc = vrms_overlay_record_refuse_left(record, drive->target,
							     part->values[VRMS_DRIFT_DEFINED].text,
							     error);
		}
	}
	return rc;
}

int vrms_vm_refuse_image_below(struct vrms_vm *vm, struct vrms_error *error)
{
	json_auto_t *old = NULL;
	int rc = vrms_vm_overlays_read(vm, NULL, &old, error);
	json_auto_t *record = json_copy(old);

	if (rc == 0) {
		rc = refuse_left(vm, record, error);
	}
	for (size_t i = 0; rc == 0 && i < vm->xml->drive_count; i++) {
		rc = check_drive(vm, &vm->xml->drives[i], record, error);
	}
	(void)update_record(vm, old, record);
	return rc;
}

/* --- While libvirt has the domain -------------------------------------------------------- */

/* Returns the member of the drive's backing chain whose backing file is the image, or NULL. */
static const char *find_in_chain(const struct vrms_domain_drive *drive,
				 const struct vrms_overlay_base *image)
{
	if (strcmp(drive->format, "qcow2") != 0) {
		return NULL;
	}
	const char *overlay = drive->path;

	for (size_t i = 0; overlay != NULL && !vrms_overlay_is_based_on(overlay, image); i++) {
		overlay = drive->below == NULL ? NULL : drive->below[i];
	}
	return overlay;
}

static void make_link(const char *link, const char *to)
{
	char old[PATH_MAX];

	if (vrms_overlay_read_link(link, old) && strcmp(old, to) == 0) {
		return;
	}
	(void)unlink(link);
	if (symlink(to, link) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", link, strerror(errno));
	}
}

/* An overlay that is a device gets no marker, because each host has its own /dev. */
static void link_overlay(const struct vrms_overlay_base *image, const char *overlay)
{
	char marker[VRMS_OVERLAY_LINK_BYTES];
	struct stat status;

	if (image->link[0] != '\0') {
		make_link(image->link, overlay);
	}
	vrms_overlay_name_marker(overlay, marker);
	if (stat(overlay, &status) == 0 && S_ISREG(status.st_mode)) {
		make_link(marker, image->path);
	}
}

/* A link counts while it is newer than the image.  A block commit writes to the image long before
 * that is complete, so the link is dated ahead while the guest runs on the overlay. */
static void date_link_ahead(const struct vrms_overlay_base *image)
{
	const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
					  {.tv_sec =
					       MAX(time(NULL), image->status.st_mtime) + AHEAD_S}};

	if (utimensat(AT_FDCWD, image->link, times, AT_SYMLINK_NOFOLLOW) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", image->link, strerror(errno));
	}
}

/* Notes every overlay from the image up to the top, because `config` may be changed to name one in
 * the middle. */
static void note_chain(const struct vrms_domain_drive *known, bool is_active,
		       struct vrms_overlay_base *image, const char *overlay, json_t *record)
{
	for (unsigned depth = 0; overlay != NULL && depth < VRMS_OVERLAY_DEPTH_MAX; depth++) {
		link_overlay(image, overlay);
		if (S_ISBLK(image->status.st_mode)) {
			vrms_overlay_record_add(record, known->target, overlay);
		} else if (is_active) {
			date_link_ahead(image);
		}
		overlay =
		    vrms_overlay_read_base(overlay, image) ? find_in_chain(known, image) : NULL;
	}
}

/* Returns whether libvirt has the disk on an overlay of the image that `config` names. */
static bool note_drive(struct vrms_vm *vm, const struct vrms_domain_drive *named,
		       const struct vrms_domain_drive *known, bool is_active, json_t *record)
{
	struct vrms_overlay_base image;
	const char *overlay = find_image(vm, named, &image) ? find_in_chain(known, &image) : NULL;

	if (overlay == NULL || (!is_active && vrms_overlay_is_outdated(known->path, image.path))) {
		/* The disk was copied or merged, or `config` was edited. */
		if (named->device == VRMS_DRIVE_DISK) {
			vrms_log(LOG_WARNING,
				 "%s: libvirt has %s on %s%s; %s names %s%s for a start",
				 vrms_vm_name(vm), named->target, known->path, known->volume,
				 vm->config->config, named->path, named->volume);
		}
		return false;
	}
	vrms_log(LOG_WARNING, "%s: no start is possible until %s names the snapshot %s, not %s",
		 vrms_vm_name(vm), vm->config->config, known->path, image.path);
	note_chain(known, is_active, &image, overlay, record);
	return true;
}

/* Returns whether the VM runs below the overlay that `config` names, as it does after a merge.  A
 * start from that overlay would mix its old blocks with newer ones, so its link points down. */
static bool note_merged(struct vrms_vm *vm, const struct vrms_domain_drive *named,
			const struct vrms_domain_drive *known, json_t *record)
{
	struct vrms_overlay_base overlay, base;
	char linked[PATH_MAX];

	if (strcmp(named->format, "qcow2") != 0 || !find_image(vm, named, &overlay)) {
		return false;
	}
	/* The image to which the link points may have got the next snapshot. */
	if (vrms_overlay_read_link(overlay.link, linked) && vrms_overlay_read_base(linked, &base)) {
		note_chain(known, true, &base, find_in_chain(known, &base), record);
	}
	if (!find_image(vm, known, &base) || !vrms_overlay_lies_above(overlay.path, base.path)) {
		return false;
	}
	/* The link is made anew and not dated ahead, so a later overlay of this name outdates it.
	 */
	if (S_ISREG(overlay.status.st_mode) && !vm->config->save_config_on_stop) {
		(void)unlink(overlay.link);
		make_link(overlay.link, known->pool[0] == '\0' ? known->path : base.path);
	}
	return true;
}

/* Notes a disk that has left the source in `config` without a snapshot, and forgets that when the
 * disk has returned.  A link that leads into the running disk's backing chain is kept.  A new link
 * is dated ahead, because a copy back to the file writes to it long before it is complete. */
static void note_moved(struct vrms_vm *vm, const struct vrms_drift *drift,
		       const struct vrms_domain_drive *named, const struct vrms_domain_drive *known,
		       json_t *record)
{
	const struct vrms_drift_part *part = vrms_drift_find_disk(drift, named->target);
	struct vrms_overlay_base image;
	char path[PATH_MAX];

	if (part == NULL) {
		return;
	}
	const char *from = part->values[VRMS_DRIFT_DEFINED].text,
		   *to = part->values[VRMS_DRIFT_LIVE].text;

	if (vrms_overlay_record_refuse_left(record, named->target, to, NULL) < 0) {
		vrms_overlay_record_forget_move(record, named->target);
	}
	if (!vrms_drift_has_left(drift, part)) {
		return;
	}
	vrms_move_record_announce(vm->call->instance); /* vrmsd takes it into the definition. */
	if (!find_image(vm, named, &image) || !S_ISREG(image.status.st_mode)) {
		/* A file that was deleted needs no record, which would bar its restored copy. */
		if (strcmp(named->type, "file") != 0) {
			vrms_overlay_record_move(record, named->target, from, to);
		}
		return;
	}
	if (!vrms_overlay_read_link(image.link, path) || strcmp(known->format, "qcow2") != 0 ||
	    !vrms_overlay_lies_above(known->path, path)) {
		make_link(image.link, vrms_vm_find_drive(vm, known, path) ? path : to);
	}
	if (!vrms_overlay_lies_above(image.path, path)) {
		date_link_ahead(&image);
	}
}

/* At the end of a move the domain is on another image than `config` names, and a start from either
 * is right while the guest is paused.  A stop resumes it for its shutdown.  A move of release 0.4
 * begins with an empty overlay in `config`. */
static bool is_switching(const struct vrms_vm *vm, const struct vrms_drift *drift,
			 const struct vrms_domain_view *domain, const char *target)
{
	const xmlNode *move =
	    vrms_move_record_find(xmlDocGetRootElement(drift->documents[VRMS_DRIFT_DEFINED]));
	const struct vrms_drift_part *part = vrms_drift_find_disk(drift, target);

	return vrms_xml_has(move, "disk", target) && part != NULL &&
	       !vrms_xml_has(move, "phase", "end") &&
	       ((part->state == VRMS_DRIFT_WAITING && vrms_move_record_has_overlay(move)) ||
		(!vrms_xml_has(move, "phase", "pull") && domain->state == VIR_DOMAIN_PAUSED &&
		 strcmp(vm->call->action, "stop") != 0));
}

static bool has_same_source(const struct vrms_domain_drive *a, const struct vrms_domain_drive *b)
{
	return strcmp(a->path, b->path) == 0 && strcmp(a->pool, b->pool) == 0 &&
	       strcmp(a->volume, b->volume) == 0;
}

/* The guest runs on this file, so each overlay of it has been merged or given up.  The file is
 * touched, because an idle guest would leave it older than such an overlay.  Its storage may hang,
 * so a child does the work. */
static void note_top_file(struct vrms_vm *vm, const struct vrms_domain_drive *drive,
			  const struct vrms_deadline *deadline)
{
	struct vrms_overlay_base image;
	char path[PATH_MAX];

	/* A pool that is being refreshed does not answer, and a stop still needs libvirt. */
	if (drive->pool[0] != '\0' && strcmp(vm->call->action, "stop") == 0) {
		return;
	}
	if (drive->device != VRMS_DRIVE_DISK || drive->is_readonly || drive->is_transient ||
	    strcmp(drive->type, "block") == 0 || !vrms_vm_find_drive(vm, drive, path)) {
		return;
	}
	pid_t pid = vrms_fork(VRMS_FORK_CLOSE_FDS | VRMS_FORK_NULL_STDIO | VRMS_FORK_RESET_SIGNALS,
			      NULL, NULL);

	if (pid == 0) {
		alarm(STORAGE_LIMIT_S);
		if (vrms_overlay_read_base(path, &image) && S_ISREG(image.status.st_mode)) {
			(void)utimensat(AT_FDCWD, image.path, NULL, 0);
			vrms_overlay_forget(image.path);
		}
		_exit(0);
	}
	if (pid > 0) {
		(void)vrms_fork_wait(pid, vrms_deadline_left_ms(deadline));
	}
}

/* A link on this host's own disk would outlive a merge that another host sees, so it stands in for
 * the record only until the CIB has that. */
static void remove_local_links(const struct vrms_vm *vm, const json_t *record)
{
	char link[VRMS_OVERLAY_LINK_BYTES];

	for (size_t i = 0; i < vm->xml->drive_count; i++) {
		const char *target = vm->xml->drives[i].target;

		if (json_object_get(record, target) != NULL &&
		    vrms_path_is_local(vm->config->config)) {
			vrms_overlay_name_link(vm->config->config, target, link);
			(void)unlink(link);
		}
	}
}

enum { STORAGE_PERCENT = 30 }; /* of the time that the action has left */

bool vrms_vm_note_overlays(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	if (!domain->present || vm->xml == NULL || vm->xml->drive_count == 0) {
		return true;
	}
	char *live VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_vm_read_domain(vm, domain->id.uuid, &live);
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {.texts = {live, vm->xml_text}};
	json_auto_t *old = NULL;
	struct vrms_error error;
	bool is_active = domain->state != VIR_DOMAIN_SHUTOFF;
	bool is_read = vrms_vm_overlays_read(vm, xml, &old, &error) == 0;
	json_auto_t *record = json_copy(old);
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, STORAGE_WAIT_MS);

	if (vrms_drift_compare(&drift, &error) < 0 || !is_read) {
		vrms_log(LOG_WARNING, "%s: %s", vrms_vm_name(vm), error.text);
	}
	for (size_t i = 0; xml != NULL && i < vm->xml->drive_count; i++) {
		const struct vrms_domain_drive *named = &vm->xml->drives[i];
		const struct vrms_domain_drive *known =
		    is_switching(vm, &drift, domain, named->target)
			? NULL
			: vrms_domain_xml_find_drive(xml, named->target);
		char link[VRMS_OVERLAY_LINK_BYTES];
		bool is_same = known != NULL && has_same_source(named, known);

		/* The headers of the images are read next, and this process must not hang in that.
		 */
		if (known != NULL && !is_same && is_active && named->device == VRMS_DRIVE_DISK &&
		    vm->host->inspect_storage(vm->host->context, domain->id.name, live,
					      vrms_vm_share_ms(vm, STORAGE_PERCENT) -
						  vrms_vm_now_ms(vm))
			    .state == VRMS_STORAGE_HANGS) {
			return false;
		}
		bool is_above =
		    known != NULL && !is_same && note_drive(vm, named, known, is_active, record);

		if (!is_active || known == NULL) {
			continue;
		}
		/* An overlay is forgotten when it leaves the running VM's chain. */
		if (is_same || is_above || note_merged(vm, named, known, record)) {
			vrms_overlay_name_link(vm->config->config, named->target, link);
			forget_link(link, known);
			forget_recorded(record, named->target, known);
		}
		if (!is_above) {
			note_moved(vm, &drift, named, known, record);
		}
		note_top_file(vm, known, &deadline);
	}
	if (!update_record(vm, old, record)) {
		return false;
	}
	remove_local_links(vm, record);
	return is_read;
}
