/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/import/job.h"

#include <fnmatch.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cli/domain/pci.h"
#include "cli/import/adapt.h"
#include "cli/import/domain.h"
#include "cli/vm/disks_lvm.h"
#include "cli/vm/machine.h"
#include "cli/volume/volumes.h"
#include "common/alloc.h"
#include "common/units.h"
#include "common/word_list.h"
#include "lvm/group.h"

void vrms_import_note_problem(struct vrms_import_job *job, int rc)
{
	json_auto_t *problem = vrms_json_message("%s", job->task->error->text);

	if (rc < 0 && !vrms_field_lists(job->problems, json_string_value(problem))) {
		json_array_append(job->problems, problem);
	}
}

int vrms_import_warn(struct vrms_task *task, const char *danger)
{
	if (task->options.yes || task->options.dry_run) {
		VRMS_SAY(task, "%s", danger);
	}
	return vrms_task_confirm(task, "%s", danger);
}

void vrms_import_apply_options(struct vrms_import_job *job)
{
	const struct vrms_vm_options *options = vrms_vm_options(job->task);
	struct vrms_import_description *vm = &job->vm;

	if (options->name != NULL) {
		snprintf(vm->name, sizeof(vm->name), "%s", options->name);
	}
	vm->memory_mib =
	    (int64_t)vrms_vm_options_resolve_memory(job->task, (uint64_t)vm->memory_mib)
		?: vm->memory_mib;
	vm->cpu_count = options->cpu_count ?: vm->cpu_count;
	if (vrms_new_vm_check_name(job->task, vm->name) < 0) {
		vrms_import_note_problem(job, vrms_error_wrap(job->task->error, -EINVAL,
							      "--name has to give another name"));
	}
}

void vrms_import_grow_disk(struct vrms_import_job *job)
{
	const struct vrms_vm_size size = vrms_vm_options(job->task)->disk_size;
	struct vrms_import_disk *disk = &job->vm.disks[0];
	int64_t bytes = (int64_t)size.bytes + (size.is_added ? disk->bytes : 0);

	if (bytes >= disk->bytes) {
		disk->bytes = (int64_t)vrms_volumes_round_size((uint64_t)bytes);
	} else if (bytes > 0) {
		vrms_import_note_problem(
		    job, vrms_error_set(job->task->error, -EINVAL,
					"--disk-size: the disk %s has %s, and disks only grow",
					disk->key, vrms_units_capacity(disk->bytes).text));
	}
}

/* Files are also looked up by the last part of their names, and that is often the same for disks in
 * two storages.  Of a domain's XML the description has only that last part. */
int vrms_import_check_own_file(const struct vrms_import_job *job,
			       const struct vrms_import_disk *disk,
			       const struct vrms_import_copy *copy)
{
	for (size_t i = 0; &job->copies[i] != copy; i++) {
		const struct vrms_import_disk *other = &job->vm.disks[i];
		bool has_same_name = job->new_vm.definition.root == NULL &&
				     strcmp(disk->file, other->file) == 0 &&
				     strcmp(disk->storage, other->storage) == 0;

		if (!has_same_name && strcmp(job->copies[i].top ?: "", copy->top) == 0) {
			return vrms_error_set(job->task->error, -EINVAL,
					      "%s is already the file of the disk %s; --disk "
					      "KEY=FILE says which file each disk has",
					      copy->top, other->key);
		}
	}
	return 0;
}

/* ---- networks */

/* libvirt tags a port of a Linux bridge only since 11.0, so each VLAN counts as a network of its
 * own. */
static const char *network_of(struct vrms_task *task, const struct vrms_import_card *card)
{
	return card->vlan == 0 ? card->network
			       : vrms_task_text(task, "%s.%d", card->network, card->vlan);
}

static bool has_one_network(const struct vrms_import_description *vm)
{
	for (size_t i = 1; i < vm->card_count; i++) {
		if (strcmp(vm->cards[i].network, vm->cards[0].network) != 0 ||
		    vm->cards[i].vlan != vm->cards[0].vlan) {
			return false;
		}
	}
	return true;
}

bool vrms_import_is_plain_net(const char *text)
{
	return fnmatch("?(network=)*([!=])?(,vlan=*)", text, FNM_EXTMATCH) == 0;
}

const char *vrms_import_find_value(const struct vrms_texts *pairs, const char *key)
{
	for (size_t i = 0; i < pairs->count; i++) {
		if (vrms_starts_with(pairs->rows[i], key) && pairs->rows[i][strlen(key)] == '=') {
			return pairs->rows[i] + strlen(key) + 1;
		}
	}
	return NULL;
}

static bool lacks_vlan(const struct vrms_import_card *card, const char *net)
{
	return card->vlan != 0 && strcmp(net, "none") != 0 && strstr(net, ",vlan=") == NULL;
}

/* Adds the card's VLAN tag to a mapping that does not mention one.  It returns `fallback` if the
 * hosts cannot use the tag. */
static const char *keep_vlan(struct vrms_task *task, const struct vrms_import_card *card,
			     const char *net, const char *fallback)
{
	if (!lacks_vlan(card, net)) {
		return net;
	}
	const char *tagged = vrms_task_text(task, "%s,vlan=%d", net, card->vlan);
	const char *obstacle = vrms_import_vlan_obstacle(task, tagged);

	if (obstacle == NULL) {
		return tagged;
	}
	VRMS_SAY(task,
		 "the VLAN tag %d stays behind (%s), so the card needs a bridge that carries this "
		 "VLAN untagged",
		 card->vlan, obstacle);
	return fallback;
}

static const char *find_mapping(const struct vrms_import_job *job,
				const struct vrms_import_card *card)
{
	const char *network = network_of(job->task, card);
	const struct vrms_texts *nets = &vrms_vm_options(job->task)->nets;
	const char *net = vrms_import_find_value(nets, network);

	for (size_t i = 0; net != NULL && i < nets->count; i++) {
		if (vrms_starts_with(nets->rows[i], vrms_task_text(job->task, "%s=", network)) &&
		    strcmp(nets->rows[i] + strlen(network) + 1, net) != 0) {
			VRMS_SAY(job->task, "--net sets %s again, and only its first value counts",
				 network);
		}
	}
	if (net != NULL) {
		return net;
	}
	if (nets->count == 1 && vrms_import_is_plain_net(nets->rows[0]) &&
	    has_one_network(&job->vm)) {
		/* This is short for OLD.TAG=BRIDGE, so the bridge may be the VLAN's own. */
		if (lacks_vlan(card, nets->rows[0])) {
			VRMS_SAY(job->task,
				 "the VLAN tag %d stays behind, so %s has to carry this VLAN "
				 "untagged; --net %s,vlan=%d asks for the tag",
				 card->vlan, nets->rows[0], nets->rows[0], card->vlan);
		}
		return nets->rows[0];
	}
	const char *answer = json_string_value(json_object_get(job->answers, network));

	/* A tag in the mapping of the untagged network would put two VLANs into one. */
	net = vrms_import_find_value(nets, card->network);
	if (net == NULL || strstr(net, ",vlan=") != NULL) {
		return answer;
	}
	return keep_vlan(job->task, card, net, answer);
}

void vrms_import_map_networks(struct vrms_import_job *job)
{
	struct vrms_task *task = job->task;
	bool may_ask = vrms_task_is_interactive(task) && json_array_size(job->problems) == 0;

	for (size_t i = 0; i < job->vm.card_count; i++) {
		const char *network = network_of(task, &job->vm.cards[i]);
		const char *net = job->nets[i] ?: find_mapping(job, &job->vm.cards[i]);

		if (net == NULL && may_ask) {
			net = vrms_task_prompt(
			    task,
			    vrms_task_text(task,
					   "Which bridge is the network '%s' of %s here? [BRIDGE, "
					   "network=NAME or none]",
					   network, job->vm.name));
			vrms_field_set_text(job->answers, network, net);
		}
		job->nets[i] = net != NULL && net[0] != '\0' ? net : NULL;
		if (job->nets[i] == NULL) {
			const char *option = vrms_task_text(task, "%s=BRIDGE", network);

			vrms_import_note_problem(
			    job,
			    vrms_error_set(task->error, -EINVAL,
					   "which bridge is the network '%s' here? Say --net %s",
					   network, vrms_task_quote(task, option)));
		}
	}
}

/* ---- the place of the disks */

const char *vrms_import_directory(struct vrms_task *task)
{
	const char *to = vrms_vm_options(task)->to ?: "";

	return strchr(to, '/') == NULL && to[0] != '.'
		   ? NULL
		   : vrms_task_adopt(task, realpath(to, NULL)) ?: vrms_task_path(task, to);
}

int vrms_import_place(struct vrms_import_job *job, const char *target, const char **ret_path)
{
	struct vrms_task *task = job->task;
	const char *directory = vrms_import_directory(task);
	json_auto_t *groups = vrms_vg_names();

	if (directory != NULL && fnmatch("/dev/!(shm*)", directory, FNM_EXTMATCH) == 0) {
		return vrms_error_set(task->error, -EINVAL,
				      "--to %s: a volume group is written without /dev/",
				      directory);
	}
	if (directory != NULL) {
		*ret_path = vrms_task_text(task, "%s/%s-%s.qcow2", directory, job->vm.name, target);
		if (access(vrms_task_text(task, "%s/.", directory), F_OK) != 0) {
			return vrms_error_errno(task->error, -errno, "--to %s", directory);
		}
		return 0;
	}
	if (vrms_vm_options(task)->to == NULL && json_array_size(groups) != 1) {
		return vrms_error_set(task->error, -EINVAL,
				      "the disks need a destination; give --to /DIRECTORY%s",
				      json_array_size(groups) > 1 ? " or --to GROUP" : "");
	}
	return vrms_disks_name_volume(task, vrms_vm_options(task)->to, job->vm.name, ret_path);
}

/* ---- the definition */

static int point_interfaces(struct vrms_import_job *job)
{
	size_t index = 0;

	VRMS_XML_FOR_EACH (card, job->new_vm.definition.devices, "interface") {
		const char *net = index < job->vm.card_count ? job->nets[index++] : "none";

		if (strcmp(net, "none") == 0) {
			vrms_xml_remove(card);
		} else if (vrms_builder_connect_card(card, net, job->task->error) < 0) {
			return -EINVAL;
		}
	}
	return 0;
}

static void point_disks(struct vrms_import_job *job, const struct vrms_xml_edit_disk *images)
{
	VRMS_XML_FOR_EACH (element, job->new_vm.definition.devices, "disk") {
		for (size_t i = 0; i < job->vm.disk_count; i++) {
			const char *key = job->vm.disks[i].key;

			if (!vrms_xml_has(vrms_xml_child(element, "target"), "dev", key)) {
				continue;
			}
			if (images[i].path == NULL) {
				vrms_xml_remove(element);
			} else {
				vrms_xml_edit_move_disk(&job->new_vm.definition, key, &images[i]);
			}
			break;
		}
	}
}

static void list_images(const struct vrms_import_job *job, struct vrms_xml_edit_disk *images)
{
	for (size_t i = 0; i < job->vm.disk_count; i++) {
		const char *to = job->copies[i].to;

		images[i] = (struct vrms_xml_edit_disk){to, "qcow2", to != NULL && vrms_lv_is(to)};
	}
}

int vrms_import_adapt_definition(struct vrms_import_job *job)
{
	const struct vrms_vm_options *options = vrms_vm_options(job->task);
	struct vrms_xml_edit *definition = &job->new_vm.definition;
	struct vrms_xml_edit_disk images[VRMS_IMPORT_DISKS_MAX];

	list_images(job, images);
	point_disks(job, images);
	if (point_interfaces(job) < 0) {
		return -EINVAL;
	}
	if (options->tpm) {
		vrms_builder_add_tpm(definition);
	}
	vrms_xml_set_text(vrms_xml_ensure(definition->root, "name"), job->vm.name);
	if (options->virt_type != NULL) {
		vrms_xml_set(definition->root, "type", options->virt_type);
	}
	int rc = vrms_xml_edit_resize(definition, options->memory.bytes >> 20, options->cpu_count,
				      job->task->error);

	return rc < 0 ? rc : vrms_xml_edit_serialize(definition, job->task->error);
}

int vrms_import_build_definition(struct vrms_import_job *job)
{
	struct vrms_xml_edit_disk images[VRMS_IMPORT_DISKS_MAX];
	struct vrms_xml_edit *definition = &job->new_vm.definition;
	int rc = vrms_machine_open(job->task, vrms_import_model(&job->vm), definition);

	if (rc < 0) {
		return rc;
	}
	list_images(job, images);
	rc = vrms_import_build_domain(definition, &job->vm, images, job->nets, job->task->error);
	if (rc < 0) {
		return rc;
	}
	vrms_machine_add_devices(job->task, definition);
	vrms_pci_place_all(definition);
	return 0;
}

/* ---- the report */

/* A refusal comes with the whole plan, because its remedy needs the keys of disks and networks. */
static bool shows_details(const struct vrms_import_job *job)
{
	return vrms_task_is_verbose(job->task) || json_array_size(job->problems) > 0;
}

static void show_disk(struct vrms_import_job *job, const struct vrms_import_disk *disk,
		      const struct vrms_import_copy *copy)
{
	struct vrms_task *task = job->task;
	size_t count = json_array_size(copy->chain);
	const char *bus = vrms_import_bus_names[disk->bus];
	const char *from = disk->file[0] == '\0' ? "empty"
			   : count > 1
			       ? vrms_task_text(task, "%s, a chain of %zu", disk->file, count)
			       : disk->file;

	vrms_task_print(task, "plan", "  disk %s (%s; %s on %s%s%s) -> %s", disk->key, from,
			disk->bytes == 0 ? "unknown size" : vrms_units_capacity(disk->bytes).text, bus,
			copy->bus != NULL ? ", here on " : "", copy->bus ?: "",
			copy->is_left_out ? "left out" : copy->to ?: "?");
	vrms_task_report(task, "disks",
			 json_pack("{ss ss ss ss so? sI sb sb ss?}", "key", disk->key, "file",
				   disk->file, "bus", bus, "new_bus", copy->bus ?: bus, "size",
				   disk->bytes == 0 ? NULL : json_integer(disk->bytes), "chain",
				   (json_int_t)count, "empty", disk->file[0] == '\0', "lun",
				   disk->is_lun, "to", copy->to));
}

static void show_card(struct vrms_import_job *job, const struct vrms_import_card *card,
		      const char *net)
{
	struct vrms_task *task = job->task;
	const char *slot = card->pci_slot == 0
			       ? ""
			       : vrms_task_text(task, " in slot %d%s", card->pci_slot,
						card->is_slot_assumed ? ", which is assumed" : "");

	vrms_task_print(task, "plan", "  network %s (%s%s; %s%s%s) -> %s",
			card->is_added ? "card" : network_of(task, card), card->model ?: "a card",
			slot, card->mac[0] != '\0' ? card->mac : "a new MAC address",
			card->is_trunk ? "; needs a trunk of VLANs" : "",
			card->is_down ? "; link down" : "", net ?: "?");
	vrms_task_report(task, "networks",
			 json_pack("{ss ss? ss? so* so* ss* sb ss?}", "source", card->network,
				   "mac", card->mac[0] != '\0' ? card->mac : NULL, "model",
				   card->model, "vlan",
				   card->vlan == 0 ? NULL : json_integer(card->vlan), "slot",
				   card->pci_slot == 0 ? NULL : json_integer(card->pci_slot),
				   "link", card->is_down ? "down" : NULL, "trunk", card->is_trunk,
				   "to", net));
}

static void show_left(struct vrms_import_job *job)
{
	struct vrms_task *task = job->task;
	json_t *names = vrms_field_need(task->report, "stays_behind", json_array);
	const char *list = "";

	for (int i = 0; i < VRMS_IMPORT_LEFT_COUNT; i++) {
		if (job->vm.left[i]) {
			vrms_field_append(names, vrms_import_left_names[i]);
			list = vrms_task_text(task, "%s, %s", list, vrms_import_left_names[i]);
		}
	}
	if (list[0] != '\0') {
		vrms_task_print(task, "plan", "  stays behind: %s", list + strlen(", "));
	}
}

static void show_named(struct vrms_import_job *job)
{
	struct vrms_task *task = job->task;
	json_t *names = vrms_field_need(task->report, "settings_behind", json_array);
	char *list VRMS_CLEANUP(vrms_freep) = NULL;

	for (const char *at = job->vm.named, *end; (end = strchr(at, '\n')) != NULL; at = end + 1) {
		const char *name = vrms_task_slice(task, at, end);

		vrms_field_append(names, name);
		vrms_xappendf(&list, "%s%s", list != NULL ? ", " : "", name);
	}
	if (list != NULL) {
		vrms_task_print(task, "plan", "  settings that stay behind: %s", list);
	}
}

/* Each snapshot is measured by itself, although it may only overwrite what lies below it.  But an
 * image never outgrows its disk and its tables, which take 10 bytes for 64 KiB. */
static uint64_t growth_of(const struct vrms_import_copy *copy, uint64_t bytes)
{
	uint64_t room = bytes + bytes / 4096 + (1 << 20);
	struct stat status;

	if (copy->kept_count > 0 && stat(copy->to, &status) == 0) {
		room -= MIN(room, (uint64_t)status.st_blocks * 512);
	}
	return MIN(room, (uint64_t)copy->needed_bytes);
}

/* The need of a file is an upper limit, because zeros in a flat image take no space in the copy. */
static int show_space(struct vrms_import_job *job)
{
	struct vrms_task *task = job->task;
	const char *directory = vrms_import_directory(task);
	uint64_t needed = 0, available = UINT64_MAX;
	struct statvfs status;

	for (size_t i = 0; i < job->vm.disk_count; i++) {
		const struct vrms_import_copy *copy = &job->copies[i];
		uint64_t bytes = (uint64_t)job->vm.disks[i].bytes;
		uint64_t whole = directory == NULL ? vrms_lv_bytes_for(bytes) : growth_of(copy, bytes) ?: bytes;

		if (copy->kept_count == 0) {
			needed += copy->is_left_out ? 0 : whole;
		} else if (directory != NULL) {
			needed += growth_of(copy, bytes);
		}
	}
	if (directory != NULL && statvfs(directory, &status) == 0) {
		available = (uint64_t)status.f_bavail * status.f_frsize;
	}
	vrms_field_set_int(task->report, "needed_bytes", (json_int_t)needed);
	if (shows_details(job) || needed > available) {
		vrms_task_print(task, "plan", "  space needed: up to %s",
				vrms_units_size(needed).text);
	}
	if (needed <= available || json_array_size(job->problems) > 0) {
		return 0;
	}
	VRMS_SAY(task, "%s has only %s free", directory, vrms_units_size(available).text);
	return vrms_task_confirm(task, "the disks of %s may not fit", job->vm.name);
}

int vrms_import_show(struct vrms_import_job *job)
{
	struct vrms_task *task = job->task;
	const struct vrms_import_description *vm = &job->vm;
	size_t count = json_array_size(job->problems);

	json_object_update_new(task->report,
			       json_pack("{ss sI sI ss sb sb}", "name", vm->name, "memory_mib",
					 (json_int_t)vm->memory_mib, "vcpus",
					 (json_int_t)vm->cpu_count, "firmware",
					 vm->is_uefi ? "uefi" : "bios", "secure_boot",
					 vm->has_secure_boot, "tpm", vm->has_tpm));
	vrms_task_print(task, "plan", "%s: %s of memory, %d processor%s, %s%s%s", vm->name,
			vrms_units_capacity(vm->memory_mib << 20).text, (int)vm->cpu_count,
			vm->cpu_count == 1 ? "" : "s", vm->is_uefi ? "UEFI" : "BIOS",
			vm->has_secure_boot ? " with Secure Boot" : "",
			vm->has_tpm ? ", a TPM" : "");
	for (size_t i = 0; i < vm->disk_count; i++) {
		/* A guest may not boot from another bus, and may miss the data of an empty disk. */
		if (shows_details(job) || job->copies[i].bus != NULL ||
		    vm->disks[i].file[0] == '\0') {
			show_disk(job, &vm->disks[i], &job->copies[i]);
		}
	}
	for (size_t i = 0; i < vm->card_count; i++) {
		const struct vrms_import_card *card = &vm->cards[i];

		/* With each of these the guest may come up without its network. */
		if (shows_details(job) || card->is_slot_assumed || card->mac[0] == '\0' ||
		    card->is_trunk || card->is_down) {
			show_card(job, card, job->nets[i]);
		}
	}
	show_left(job);
	show_named(job);
	int rc = show_space(job);

	if (count == 0) {
		return rc;
	}
	if (count == 1) {
		return vrms_error_set(task->error, -EINVAL, "%s",
				      json_string_value(json_array_get(job->problems, 0)));
	}
	vrms_task_print_all(task, "reasons", job->problems);
	return vrms_error_set(task->error, -EINVAL, "%s cannot be imported, for these %zu reasons",
			      vm->name, count);
}
