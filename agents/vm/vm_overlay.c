/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_overlay.h"

#include <errno.h>
#include <libvirt/libvirt.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/vm_overlay_record.h"
#include "common/cleanup.h"
#include "common/log.h"
#include "hypervisor/image_header.h"
#include "hypervisor/overlay.h"

enum {
	KEY_BYTES = 128,
	DEPTH_MAX = 200, /* libvirt refuses a longer backing chain */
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

/* The record has a disk's overlays under "vda", "vda.1" and so on. */
static const char *name_key(const char *target, unsigned index, char key[KEY_BYTES])
{
	(void)snprintf(key, KEY_BYTES, "%.100s.%u", target, index);
	return index == 0 ? target : key;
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

static void record_overlay(json_t *record, const char *target, const char *overlay)
{
	char old[PATH_MAX], key[KEY_BYTES];
	unsigned index = 0;

	while (vrms_vm_overlays_get(record, name_key(target, index, key), old) &&
	       strcmp(old, overlay) != 0) {
		index++;
	}
	vrms_vm_overlays_set(record, name_key(target, index, key), overlay);
}

/* Forgets the disk's overlays, except those in the backing chain of `in_use`.  They stay even when
 * this host's `config` names them, because another host may have an older `config`. */
static void forget_recorded(json_t *record, const char *target,
			    const struct vrms_domain_drive *in_use)
{
	char overlay[PATH_MAX], key[KEY_BYTES];

	for (unsigned i = 0; vrms_vm_overlays_get(record, name_key(target, i, key), overlay); i++) {
		json_object_del(record, name_key(target, i, key));
		if (has_image(in_use, overlay)) {
			record_overlay(record, target, overlay);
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

static int refuse(const struct vrms_vm *vm, const struct vrms_overlay_base *image,
		  const char *overlay, const char *note, struct vrms_error *error)
{
	if (note != NULL && !vrms_overlay_is_readable(overlay)) {
		return vrms_error_set(
		    error, -EINVAL,
		    "%.120s is the image below the snapshot %.120s, which this host cannot "
		    "read: name that one in config, or if it is gone for good, delete %.130s",
		    image->path, overlay, note);
	}
	return vrms_error_set(error, -EINVAL,
			      "%.200s is the image below the snapshot %.200s, which has what the "
			      "guest wrote since: name that one in %.200s, or remove it",
			      image->path, overlay, vm->config->config);
}

static bool has_backing_file(const char *path)
{
	struct vrms_image_header header VRMS_CLEANUP(vrms_image_header_done) = {0};

	return vrms_image_header_read(path, "qcow2", &header) == 0 && header.backing != NULL;
}

static int check_drive(struct vrms_vm *vm, const struct vrms_domain_drive *drive, json_t *record,
		       struct vrms_error *error)
{
	struct vrms_overlay_base image;
	char overlay[PATH_MAX], key[KEY_BYTES];

	if (!find_image(vm, drive, &image)) {
		return 0;
	}
	if (vrms_overlay_read_link(image.link, overlay) &&
	    vrms_overlay_still_counts(overlay, &image)) {
		return refuse(vm, &image, overlay, image.link, error);
	}
	for (unsigned i = 0; vrms_vm_overlays_get(record, name_key(drive->target, i, key), overlay);
	     i++) {
		if (vrms_overlay_still_counts(overlay, &image)) {
			return refuse(vm, &image, overlay,
				      "the resource's meta attribute " VRMS_VM_OVERLAYS_ATTRIBUTE,
				      error);
		}
	}
	if (vrms_overlay_find_beside(&image, vm->config->config, overlay)) {
		return refuse(vm, &image, overlay, NULL, error);
	}
	/* The link of a block device and the record belong to the whole disk, so they may name this
	 * image or an overlay below it. */
	bool is_lowest = !has_backing_file(image.path);

	if (is_lowest || S_ISREG(image.status.st_mode)) {
		forget_link(image.link, NULL);
	}
	if (is_lowest) {
		forget_recorded(record, drive->target, NULL);
	}
	return 0;
}

int vrms_vm_refuse_image_below(struct vrms_vm *vm, struct vrms_error *error)
{
	json_auto_t *old = NULL;
	int rc = vrms_vm_overlays_read(vm, &old, error);
	json_auto_t *record = json_copy(old);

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

/* Notes every overlay from the image up to the top, because `config` may be changed to name one in
 * the middle. */
static void note_chain(const struct vrms_vm *vm, const struct vrms_domain_drive *known,
		       struct vrms_overlay_base *image, const char *overlay, json_t *record)
{
	char beside[PATH_MAX];

	for (unsigned depth = 0; overlay != NULL && depth < DEPTH_MAX; depth++) {
		if (!vrms_overlay_find_beside(image, vm->config->config, beside)) {
			link_overlay(image, overlay);
		}
		if (S_ISBLK(image->status.st_mode)) {
			record_overlay(record, known->target, overlay);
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
	note_chain(vm, known, &image, overlay, record);
	return true;
}

static bool has_same_source(const struct vrms_domain_drive *a, const struct vrms_domain_drive *b)
{
	return strcmp(a->path, b->path) == 0 && strcmp(a->pool, b->pool) == 0 &&
	       strcmp(a->volume, b->volume) == 0;
}

bool vrms_vm_note_overlays(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	if (!domain->present || vm->xml == NULL || vm->xml->drive_count == 0) {
		return true;
	}
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_vm_read_domain(vm, domain->id.uuid);
	json_auto_t *old = NULL;
	struct vrms_error error;
	bool is_active = domain->state != VIR_DOMAIN_SHUTOFF;
	bool is_read = vrms_vm_overlays_read(vm, &old, &error) == 0;
	json_auto_t *record = json_copy(old);

	if (!is_read) {
		vrms_log(LOG_WARNING, "%s: %s", vrms_vm_name(vm), error.text);
	}
	for (size_t i = 0; xml != NULL && i < vm->xml->drive_count; i++) {
		const struct vrms_domain_drive *named = &vm->xml->drives[i];
		const struct vrms_domain_drive *known =
		    vrms_domain_xml_find_drive(xml, named->target);
		char link[VRMS_OVERLAY_LINK_BYTES];
		bool is_same = known != NULL && has_same_source(named, known);
		bool is_above =
		    known != NULL && !is_same && note_drive(vm, named, known, is_active, record);

		/* A block device has no modification time that would show a merge, so an overlay is
		 * forgotten when it leaves the running VM's chain. */
		if ((is_same || is_above) && is_active) {
			vrms_overlay_name_link(vm->config->config, named->target, link);
			forget_link(link, known);
			forget_recorded(record, named->target, known);
		}
	}
	return update_record(vm, old, record) && is_read;
}
