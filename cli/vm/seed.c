/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/seed.h"

#include <archive.h>
#include <archive_entry.h>
#include <arpa/inet.h>
#include <ctype.h>
#include <fnmatch.h>
#include <limits.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cli/domain/builder.h"
#include "cli/domain/hardware.h"
#include "cli/domain/pci.h"
#include "cli/vm/disks.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/file.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/text.h"
#include "common/utf8.h"
#include "common/word_list.h"
#include "lvm/group.h"

#define SERIAL "vrms-seed"
#define TARGET "vdz" /* The last target leaves vdb to the VM's next disk. */

enum { TEXT_BYTES_MAX = 1 << 20, MIB = 1 << 20 };

bool vrms_seed_is_asked(const struct vrms_vm_options *options)
{
	return options->user_data != NULL || options->ssh_keys.count + options->addresses.count > 0;
}

bool vrms_seed_remove(struct vrms_xml_edit *definition)
{
	VRMS_XML_FOR_EACH (disk, definition->devices, "disk") {
		if (vrms_text_is(vrms_xml_text(vrms_xml_child(disk, "serial")), SERIAL)) {
			vrms_xml_remove(disk);
			return true;
		}
	}
	return false;
}

/* ---- the files.  cloud-init reads them as YAML, which includes JSON. */

static void add_file(json_t *files, const char *name, const json_t *content)
{
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(json_dumps(content, JSON_INDENT(1)));

	vrms_field_set_text(files, name, text);
}

/* The message does not quote the line, which may belong to a private key. */
static int read_keys(const char *path, json_t *keys, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read_some(path, TEXT_BYTES_MAX, &text, error), number = 1;
	size_t before = json_array_size(keys);

	for (char *rest = text; rest != NULL; number++) {
		const char *line = vrms_utf8_trim(strsep(&rest, "\n"));

		if (line[0] != '\0' && line[0] != '#' &&
		    (fnmatch("*[ \t]AAAA*", line, 0) != 0 ||
		     json_array_append_new(keys, json_string(line)) < 0)) {
			return vrms_error_set(error, -EINVAL,
					      "%s:%d: the line is not a public key of OpenSSH",
					      path, number);
		}
	}
	if (rc == 0 && json_array_size(keys) == before) {
		return vrms_error_set(error, -EINVAL, "%s has no key", path);
	}
	return rc;
}

/* cloud-init sets the guest up anew, with new host keys, whenever the instance-id changes. */
static int add_meta_data(struct vrms_task *task, const struct vrms_domain_xml *domain,
			 json_t *files)
{
	const struct vrms_texts *paths = &vrms_vm_options(task)->ssh_keys;
	json_auto_t *keys = json_array();
	char host[HOST_NAME_MAX] = "";

	for (size_t i = 0; i < paths->count; i++) {
		if (read_keys(paths->rows[i], keys, task->error) < 0) {
			return vrms_error_wrap(task->error, -EINVAL, "--ssh-key");
		}
	}
	for (size_t i = 0; i < strnlen(domain->name, sizeof(host) - 1); i++) {
		char letter = domain->name[i];

		host[i] = (isascii(letter) && isalnum(letter)) || letter == '.' ? letter : '-';
	}
	json_auto_t *content = json_pack("{ss ss sO}", "instance-id", domain->uuid,
					 "local-hostname", host, "public-keys", keys);

	add_file(files, "meta-data", content);
	return 0;
}

/* cloud-init ignores a text whose beginning names no format (its manual, "User data formats"). */
static int add_user_data(const char *path, json_t *files, struct vrms_error *error)
{
	static const char known[] = "*([[:space:]])@(#cloud-|#!|#include|#part-handler|## "
				    "template:|Content-Type:|MIME-Version:)*";
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (path != NULL && vrms_text_read_some(path, TEXT_BYTES_MAX, &text, error) < 0) {
		return vrms_error_wrap(error, -EINVAL, "--user-data");
	}
	if (text != NULL && (!vrms_utf8_is(text) || fnmatch(known, vrms_format("%s", text).text,
							    FNM_EXTMATCH | FNM_CASEFOLD) != 0)) {
		return vrms_error_set(error, -EINVAL,
				      "--user-data: %s has to be UTF-8, and to begin with "
				      "#cloud-config or another header of cloud-init",
				      path);
	}
	vrms_field_set_text(files, "user-data", text ?: "#cloud-config\n{}\n");
	return 0;
}

/* Returns the number of bits of an IP address, or 0 for another text. */
static int bits_of(const char *text)
{
	struct in6_addr address;

	if (inet_pton(AF_INET, text, &address) == 1) {
		return 32;
	}
	return inet_pton(AF_INET6, text, &address) == 1 ? 128 : 0;
}

/* Adds one of the words of --address to the settings of a card, or returns false.
 *
 * For guests without netplan, cloud-init 22.4 turns the route ::/0 into ::/64, and gives each route
 * to the family of the first address (_v2_to_v1_ipcfg()).  So IPv6 uses the older key gateway6, and
 * an address of IPv4 goes first. */
static bool add_setting(struct vrms_task *task, const char *word, json_t *settings)
{
	const char *equals = strchr(word, '='), *slash = strchr(word, '/');
	const char *value =
	    equals != NULL ? equals + 1 : vrms_task_slice(task, word, slash ?: word);
	int bits = bits_of(value);
	bool is_gateway = vrms_starts_with(word, "gateway=");

	if (strcmp(word, "dhcp") == 0) {
		vrms_field_set_bool(settings, "dhcp4", true);
	} else if (bits == 32 && is_gateway && !vrms_field_has(settings, "routes")) {
		json_object_set_new(settings, "routes",
				    json_pack("[{ss ss}]", "to", "0.0.0.0/0", "via", value));
	} else if (bits == 128 && is_gateway && !vrms_field_has(settings, "gateway6")) {
		vrms_field_set_text(settings, "gateway6", value);
	} else if (bits > 0 && vrms_starts_with(word, "dns=")) {
		json_t *servers = vrms_field_need(settings, "nameservers", json_object);

		vrms_field_append(vrms_field_need(servers, "addresses", json_array), value);
	} else if (bits > 0 && equals == NULL && isdigit((unsigned char)slash[1]) &&
		   vrms_int_or(slash + 1, 1, bits, 0) > 0) {
		json_t *list = vrms_field_need(settings, "addresses", json_array);
		const char *first = json_string_value(json_array_get(list, 0)) ?: "";
		bool goes_first = bits == 32 && strchr(first, ':') != NULL;

		json_array_insert_new(list, goes_first ? 0 : json_array_size(list),
				      json_string(word));
	} else {
		return false;
	}
	return true;
}

/* Linux refuses a route whose gateway is in no subnet of the card. */
static bool reaches_gateway(struct vrms_task *task, const json_t *settings)
{
	const char *gateway =
	    vrms_field_text(json_array_get(json_object_get(settings, "routes"), 0), "via");
	bool reaches = gateway[0] == '\0' || vrms_field_has(settings, "dhcp4");

	VRMS_EACH (row, json_object_get(settings, "addresses")) {
		const char *text = json_string_value(row), *slash = strchr(text, '/');
		const char *address = vrms_task_slice(task, text, slash);
		uint32_t difference = ntohl(inet_addr(address) ^ inet_addr(gateway));

		reaches |= bits_of(address) == 32 &&
			   difference >> (32 - vrms_int_or(slash + 1, 1, 32, 32)) == 0;
	}
	return reaches;
}

static int configure_card(struct vrms_task *task, const xmlNode *card, const char *text,
			  json_t *settings)
{
	const char *mac = vrms_xml_get(vrms_xml_child(card, "mac"), "address");
	bool is_valid = true;

	if (mac == NULL) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "--address %s: each --address needs a network card of its own", text);
	}
	json_object_set_new(settings, "match", json_pack("{ss}", "macaddress", mac));
	for (char *rest = vrms_task_adopt(task, vrms_xstrdup(text)); is_valid && rest != NULL;) {
		is_valid = add_setting(task, strsep(&rest, ","), settings);
	}
	if (!is_valid ||
	    !(vrms_field_has(settings, "addresses") || vrms_field_has(settings, "dhcp4"))) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "--address: '%s' is not ADDRESS/PREFIX[,gateway=ADDRESS][,dns=ADDRESS] or dhcp",
		    text);
	}
	if (!reaches_gateway(task, settings)) {
		return vrms_error_set(task->error, -EINVAL,
				      "--address %s: the gateway is outside the subnet", text);
	}
	return 0;
}

/* Without this file, cloud-init uses DHCP on the first card. */
static int add_network_config(struct vrms_task *task, const xmlNode *devices, json_t *files)
{
	const struct vrms_texts *texts = &vrms_vm_options(task)->addresses;
	json_auto_t *content = json_pack("{si}", "version", 2);
	json_t *cards = vrms_field_need(content, "ethernets", json_object);
	const xmlNode *card = vrms_xml_child(devices, "interface");

	for (size_t i = 0; i < texts->count; i++, card = vrms_xml_next(card, "interface")) {
		json_t *settings =
		    vrms_field_need(cards, vrms_format("eth%zu", i).text, json_object);

		if (configure_card(task, card, texts->rows[i], settings) < 0) {
			return -EINVAL;
		}
	}
	if (texts->count > 0) {
		add_file(files, "network-config", content);
	}
	return 0;
}

/* ---- the disk */

static int choose_path(struct vrms_task *task, const struct vrms_domain_xml *domain,
		       const char **ret_path)
{
	VRMS_EACH_IN (drive, domain->drives, domain->drive_count) {
		struct vrms_lv lv;

		if (!vrms_xml_edit_owns_disk(drive)) {
			continue;
		}
		if (vrms_lv_read(drive->path, &lv, NULL) == 0) {
			return vrms_disks_name_volume(task, lv.group, domain->name, ret_path);
		}
		if (strcmp(drive->type, "file") == 0 && drive->path[0] == '/') {
			*ret_path = vrms_task_text(task, "%s/%s-seed.qcow2",
						   vrms_task_slice(task, drive->path,
								   strrchr(drive->path, '/')),
						   domain->name);
			return 0;
		}
	}
	return vrms_error_set(
	    task->error, -EINVAL,
	    "the seed of cloud-init lies beside a disk in a file or on a volume, and %s has none",
	    domain->name);
}

static int add_disk(struct vrms_task *task, struct vrms_xml_edit *definition, const char *path)
{
	const struct vrms_xml_edit_disk disk = {path, "qcow2", vrms_lv_is(path), .target = TARGET};

	vrms_seed_remove(definition);
	if (vrms_hardware_find_disk(definition->devices, TARGET) != NULL) {
		return vrms_error_set(task->error, -EEXIST,
				      "the seed of cloud-init needs the target " TARGET
				      ", which another disk has");
	}
	xmlNode *element = vrms_builder_add_disk_on(definition, &disk, "virtio");

	vrms_xml_add_text(element, "serial", SERIAL);
	/* A definition has the balloon's address only if it leaves none to libvirt. */
	if (vrms_xml_child(vrms_xml_child(definition->devices, "memballoon"), "address") != NULL) {
		vrms_pci_place(definition, element);
	}
	return vrms_xml_edit_serialize(definition, task->error);
}

int vrms_seed_plan(struct vrms_task *task, struct vrms_xml_edit *definition, struct vrms_seed *seed)
{
	const char *path = NULL;

	seed->files = vrms_task_own(task, json_object());
	seed->plan = vrms_task_own(task, json_object());
	if (add_meta_data(task, definition->domain, seed->files) < 0 ||
	    add_user_data(vrms_vm_options(task)->user_data, seed->files, task->error) < 0 ||
	    add_network_config(task, definition->devices, seed->files) < 0 ||
	    choose_path(task, definition->domain, &path) < 0) {
		return -EINVAL;
	}
	int rc = vrms_disks_plan_path(task, seed->plan, path,
				      json_pack("{ss ss}", "format", "raw", "new_format", "qcow2"));

	return rc < 0 ? rc : add_disk(task, definition, path);
}

static bool write_member(struct archive *image, const char *name, const char *text)
{
	struct archive_entry *entry = VRMS_ALLOCATED(archive_entry_new());
	ssize_t size = (ssize_t)strlen(text);

	archive_entry_set_pathname(entry, name);
	archive_entry_set_mode(entry, AE_IFREG | 0400);
	archive_entry_set_size(entry, size);
	int rc = archive_write_header(image, entry);

	archive_entry_free(entry);
	return rc == ARCHIVE_OK && archive_write_data(image, text, (size_t)size) == size;
}

/* The image is padded to whole MiB, which is the smallest size of a volume's disk. */
static int write_image(int fd, json_t *files, struct vrms_error *error)
{
	struct archive *image = VRMS_ALLOCATED(archive_write_new());
	bool is_written = archive_write_set_format_iso9660(image) == ARCHIVE_OK &&
			  archive_write_set_options(image, "volume-id=cidata") == ARCHIVE_OK &&
			  archive_write_set_bytes_per_block(image, MIB) == ARCHIVE_OK &&
			  archive_write_set_bytes_in_last_block(image, MIB) == ARCHIVE_OK &&
			  archive_write_open_fd(image, fd) == ARCHIVE_OK;
	int rc = 0;

	VRMS_EACH_MEMBER (name, text, files) {
		is_written = is_written && write_member(image, name, json_string_value(text));
	}
	if (!is_written || archive_write_close(image) != ARCHIVE_OK) {
		rc = vrms_error_set(error, -EIO, "the seed of cloud-init: %s",
				    archive_error_string(image) ?: "it cannot be written");
	}
	archive_write_free(image);
	return rc;
}

int vrms_seed_make(struct vrms_task *task, const struct vrms_seed *seed)
{
	const char *path = json_object_iter_key(json_object_iter(seed->plan));

	if (path == NULL) {
		return 0;
	}
	if (task->options.dry_run) {
		vrms_task_print(task, "effects",
				"%s would be the seed of cloud-init, which no line here writes",
				path);
		return 0;
	}
	int fd VRMS_CLEANUP(vrms_closep) = memfd_create("seed", MFD_CLOEXEC);

	if (fd < 0) {
		return vrms_error_errno(task->error, -errno, "the seed of cloud-init");
	}
	int rc = write_image(fd, seed->files, task->error);

	vrms_field_set_text(json_object_get(seed->plan, path), "from",
			    vrms_format("/proc/%d/fd/%d", getpid(), fd).text);
	return rc < 0 ? rc : vrms_disks_make(task, seed->plan, NULL);
}
