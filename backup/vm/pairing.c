/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/pairing.h"

#include <errno.h>
#include <string.h>

#include "backup/disk/image.h"
#include "backup/disk/restore.h"
#include "backup/vm/definition_xml.h"
#include "common/alloc.h"
#include "common/word_list.h"
#include "common/xml_read.h"
#include "hypervisor/records/disk_identity.h"

struct pairing {
	const struct vrms_point *point;
	const struct vrms_known_vm *vm;
	const xmlNode *saved, *present; /* the definitions; either may be NULL */
	bool is_remade; /* The VM only has the name of the point's, so its serial numbers are
			   others. */
	struct vrms_pair *pairs;
};

static const xmlNode *find_disk(const xmlNode *domain, const char *target)
{
	VRMS_XML_FOR_EACH (disk, vrms_xml_child(domain, "devices"), "disk") {
		if (vrms_text_is(vrms_definition_target(disk), target)) {
			return disk;
		}
	}
	return NULL;
}

static const char *serial_of(const xmlNode *domain, const char *target)
{
	return vrms_xml_text(vrms_xml_child(find_disk(domain, target), "serial")) ?: "";
}

static bool is_free(const struct pairing *pairing, const struct vrms_item *item)
{
	const struct vrms_domain_drive *drive =
	    vrms_domain_xml_find_drive(pairing->vm->parsed, item->target);

	for (size_t i = 0; i < pairing->point->part_count; i++) {
		if (pairing->pairs[i].partner == item) {
			return false;
		}
	}
	return item->kind == VRMS_ITEM_DISK && drive != NULL &&
	       drive->device != VRMS_DRIVE_REMOVABLE &&
	       (item->name[0] == '/' || drive->path[0] != '\0');
}

static const char *path_of(const xmlNode *domain, const char *target)
{
	const xmlNode *source = vrms_xml_child(find_disk(domain, target), "source");

	return vrms_xml_get(source, "file") ?: vrms_xml_get(source, "dev");
}

/* Returns whether the image is the disk's, or lies below an external snapshot of it. */
static bool has_path(const struct pairing *pairing, const char *path, const struct vrms_item *disk)
{
	struct vrms_inventory source VRMS_CLEANUP(vrms_inventory_done) = {0};

	if (path == NULL || vrms_inventory_read_image(&source, path, "") < 0 || source.count == 0) {
		return false;
	}
	VRMS_EACH_ITEM (item, &pairing->vm->inventory) {
		if (strcmp(item->target, disk->target) == 0 &&
		    vrms_item_is_same(item, source.items)) {
			return true;
		}
	}
	return false;
}

/* Returns whether the part was an external snapshot of the disk, which has been merged since.  Each
 * line of its chain begins with a path (backup/disk/chain.h). */
static bool was_merged(const struct vrms_point_part *part, const struct vrms_item *disk)
{
	for (const char *line = strchr(part->image, '\n'); line != NULL;
	     line = strchr(line + 1, '\n')) {
		if (vrms_image_is_same(
			vrms_format("%.*s", (int)strcspn(line + 1, "\t"), line + 1).text,
			disk->name)) {
			return disk->use == VRMS_USE_WRITE;
		}
	}
	return false;
}

static bool is_newer(const struct pairing *pairing, const struct vrms_pair *pair,
		     const struct vrms_item *disk)
{
	const char *serial = serial_of(pairing->present, disk->target);

	return !pairing->is_remade && vrms_disk_identity_is_drawn(serial) &&
	       strcmp(serial, pair->serial.text) != 0;
}

/* Returns whether both have a serial number or the mark of a move, and these differ, or whether the
 * disk is another one of the point that has moved since.  The path alone proves nothing then. */
static bool differs(const struct pairing *pairing, const struct vrms_pair *pair,
		    const struct vrms_item *disk)
{
	const char *serial = serial_of(pairing->present, disk->target);
	const char *first = vrms_disk_identity_first(pairing->present, disk->name);

	if (serial[0] != '\0' && pair->serial.text[0] != '\0') {
		return !pairing->is_remade && strcmp(serial, pair->serial.text) != 0;
	}
	for (size_t i = 0; i < pairing->point->part_count; i++) {
		if (&pairing->pairs[i] != pair && pairing->point->parts[i].is_disk &&
		    strcmp(pairing->point->parts[i].name, disk->target) == 0 &&
		    vrms_disk_identity_began_at(first, pairing->pairs[i].first.text)) {
			return true;
		}
	}
	return first != NULL && pair->has_moved && strcmp(first, pair->first.text) != 0;
}

/* Returns 0 for another disk, and otherwise more for a stronger proof.  Several disks may lie on
 * one backing file, or have been given one serial number, and only then does the target decide. */
static int rate(const struct pairing *pairing, size_t row, const struct vrms_item *disk)
{
	const struct vrms_point_part *part = &pairing->point->parts[row];
	const struct vrms_pair *pair = &pairing->pairs[row];
	bool has_serial = pair->serial.text[0] != '\0' &&
			  strcmp(pair->serial.text, serial_of(pairing->present, disk->target)) == 0;
	int has_target = strcmp(disk->target, part->name) == 0;
	/* "take --image" may have read a snapshot of the array, or a relative path. */
	bool stayed = has_path(pairing, part->source, disk) ||
		      (has_target && has_path(pairing, path_of(pairing->saved, part->name), disk));
	const char *first = vrms_disk_identity_first(pairing->present, disk->name);
	/* A point from before the first move lacks the mark.  No move changes a target. */
	bool has_moved = vrms_text_is(first, pair->first.text) ||
			 (has_target && vrms_disk_identity_began_at(first, pair->first.text));

	if (is_newer(pairing, pair, disk) || differs(pairing, pair, disk) ||
	    (!stayed && disk->use != VRMS_USE_WRITE)) {
		return 0;
	}
	if (has_serial) {
		return 4 + 2 * stayed + has_target;
	}
	if (stayed && !vrms_image_is_same(part->source, disk->name)) {
		return 1 + has_target;
	}
	return stayed || has_moved || was_merged(part, disk) ? 3 : 0;
}

/* Returns the one free disk that fits best.  If several do, it sets the suspect instead. */
static const struct vrms_item *find_partner(const struct pairing *pairing, size_t row)
{
	const struct vrms_item *best = NULL;
	int best_rate = 0, count = 0;

	VRMS_EACH_ITEM (disk, &pairing->vm->inventory) {
		int own = is_free(pairing, disk) ? rate(pairing, row, disk) : 0;

		count = own > best_rate ? 1 : count + (own == best_rate);
		best = own > best_rate ? disk : best;
		best_rate = own > best_rate ? own : best_rate;
	}
	pairing->pairs[row].suspect = count > 1 ? best : NULL;
	return count == 1 ? best : NULL;
}

/* A disk without a serial number may have been moved by hand or by release 0.4, which left no note.
 */
static const struct vrms_item *find_suspect(const struct pairing *pairing, size_t row)
{
	const struct vrms_pair *pair = &pairing->pairs[row];
	const struct vrms_item *disk = vrms_inventory_find(&pairing->vm->inventory, VRMS_ITEM_DISK,
							   pairing->point->parts[row].name);

	if (disk == NULL || !is_free(pairing, disk) || disk->use != VRMS_USE_WRITE ||
	    is_newer(pairing, pair, disk)) {
		return NULL;
	}
	return pairing->is_remade || !vrms_disk_identity_is_drawn(pair->serial.text) ? disk : NULL;
}

/* Each pair that is found may leave only one choice to another disk. */
static void pair_all(const struct pairing *pairing)
{
	const struct vrms_point *point = pairing->point;

	for (bool has_found = true; has_found;) {
		has_found = false;
		for (size_t i = 0; i < point->part_count; i++) {
			if (point->parts[i].is_disk && pairing->pairs[i].partner == NULL) {
				pairing->pairs[i].partner = find_partner(pairing, i);
				has_found |= pairing->pairs[i].partner != NULL;
			}
		}
	}
	for (size_t i = 0; i < point->part_count; i++) {
		struct vrms_pair *pair = &pairing->pairs[i];

		if (point->parts[i].is_disk && pair->partner == NULL && pair->suspect == NULL) {
			pair->suspect = find_suspect(pairing, i);
		}
	}
}

static void describe(const xmlNode *saved, const struct vrms_point_part *part,
		     struct vrms_pair *pair)
{
	const xmlNode *disk = find_disk(saved, part->name);

	pair->serial = vrms_format("%s", serial_of(saved, part->name));
	pair->first =
	    vrms_format("%s", vrms_disk_identity_first(saved, part->source) ?: part->source);
	pair->has_moved = vrms_disk_identity_first(saved, part->source) != NULL;
	pair->was_own =
	    vrms_xml_child(disk, "readonly") == NULL && vrms_xml_child(disk, "shareable") == NULL;
}

int vrms_pair_disks(struct vrms_repository *repository, const struct vrms_point *point,
		    const struct vrms_known_vm *vm, struct vrms_pair **ret_pairs,
		    struct vrms_error *error)
{
	const struct vrms_point_part *file = vrms_point_find_file(point, "domain.xml");
	uint8_t *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = file != NULL ? vrms_restore_read(repository, file, &text, error) : 0;

	if (rc < 0 && rc != -ENOENT && !vrms_store_is_damage(rc)) {
		return rc;
	}
	vrms_error_clear(error); /* Without the definition, the paths still pair most disks. */
	xmlDoc *saved VRMS_CLEANUP(xmlFreeDocp) =
	    text != NULL ? vrms_xml_parse((char *)text) : NULL;
	xmlDoc *present VRMS_CLEANUP(xmlFreeDocp) = vm != NULL ? vrms_xml_parse(vm->xml) : NULL;
	struct pairing pairing = {point, vm, xmlDocGetRootElement(saved),
				  xmlDocGetRootElement(present),
				  .pairs =
				      vrms_xcalloc(point->part_count + 1, sizeof(*pairing.pairs))};

	for (size_t i = 0; i < point->part_count; i++) {
		if (point->parts[i].is_disk) {
			describe(pairing.saved, &point->parts[i], &pairing.pairs[i]);
		}
	}
	if (vm != NULL) {
		pairing.is_remade =
		    saved == NULL ||
		    (point->uuid[0] != '\0' && strcasecmp(point->uuid, vm->parsed->uuid) != 0);
		pair_all(&pairing);
	}
	*ret_pairs = pairing.pairs;
	return 0;
}
