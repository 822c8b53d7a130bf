/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/take.h"
#include "backup/site/site.h"
#include "backup/vm/live_list.h"
#include "cluster/state_table.h"
#include "common/array.h"
#include "common/file.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"

#define LEFT_OUT "(secret)"

enum { FILE_BYTES_MAX = 4 << 20 };

void vrms_saved_site_files_done(struct vrms_saved_site_files *files)
{
	for (size_t i = 0; i < files->count; i++) {
		free((void *)(uintptr_t)files->rows[i].name);
		free((void *)(uintptr_t)files->rows[i].data);
	}
	free(files->rows);
}

/* Takes the data over. */
static void add(struct vrms_saved_site_files *files, const char *name, char *data, size_t size)
{
	*VRMS_APPEND(files->rows, files->count) =
	    (struct vrms_job_file){vrms_xstrdup(name), data, size};
}

void vrms_saved_site_files_add(struct vrms_saved_site_files *files, const char *name,
			       const char *text)
{
	add(files, name, vrms_xstrdup(text), strlen(text));
}

/* The original is saved as a secret only if the open text lacks something of it. */
static void add_both(struct vrms_saved_site_files *open, struct vrms_saved_site_files *secret,
		     const char *name, const char *open_text, const char *original)
{
	vrms_saved_site_files_add(open, name, open_text);
	if (strcmp(open_text, original) != 0) {
		vrms_saved_site_files_add(secret, name, original);
	}
}

static bool sounds_secret(const char *name)
{
	return strcasestr(name, "passw") != NULL || strcasestr(name, "secret") != NULL;
}

/* A comment begins with a '#' at the start of the line or after a blank. */
static int length_before_comment(const char *line)
{
	int length = 0;

	while (
	    line[length] != '\0' && line[length] != '\n' &&
	    !(line[length] == '#' && (length == 0 || isblank((unsigned char)line[length - 1])))) {
		length++;
	}
	return length;
}

/* Leaves out the comments and the lines that may hold a password: commands for the shell, and the
 * "key" of corosync.conf(5).  The whole line is searched, because a name may be written in capitals
 * or follow "export". */
static char *redact_settings(const char *text)
{
	char *result = vrms_xstrdup("");

	while (*text != '\0') {
		size_t length = strcspn(text, "\n");
		char *line VRMS_CLEANUP(vrms_freep) =
		    vrms_xasprintf("%.*s", length_before_comment(text), text);
		const char *word = line + strspn(line, " \t");
		int name_length = (int)strcspn(word, " \t:=");
		bool is_comment = word[0] == ';' || (word[0] == '\0' && strlen(line) < length);
		bool is_secret = sounds_secret(line) || strcasestr(line, "_command") != NULL ||
				 (name_length == 3 && strncasecmp(word, "key", 3) == 0);

		if (!is_comment && is_secret) {
			vrms_xappendf(&result, "# %.*s " LEFT_OUT "\n", name_length, word);
		} else if (!is_comment) {
			vrms_xappendf(&result, "%s\n", line);
		}
		text += length + (text[length] == '\n');
	}
	return result;
}

static int add_file(const char *path, const char *name, enum vrms_state_saving saving,
		    struct vrms_saved_site_files *open, struct vrms_saved_site_files *secret,
		    struct vrms_error *error)
{
	char *data VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	int rc = vrms_file_read(path, FILE_BYTES_MAX, &data, &size, error);

	if (rc < 0) {
		return rc == -ENOENT || rc == -EISDIR ? 0 : rc;
	}
	if (saving == VRMS_STATE_SAVED_SETTINGS) {
		char *redacted VRMS_CLEANUP(vrms_freep) = redact_settings(data);

		add_both(open, secret, name, redacted, data);
	} else {
		add(saving == VRMS_STATE_SAVED ? open : secret, name, VRMS_TAKE(data), size);
	}
	return 0;
}

static int add_settings(const char *root, struct vrms_saved_site_files *open,
			struct vrms_saved_site_files *secret, struct vrms_error *error)
{
	int rc = 0;

	VRMS_EACH_STATE_ROW (row) {
		if (row->saving < VRMS_STATE_SAVED || rc != 0) {
			continue;
		}
		char *pattern VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%s%s", root, row->name);
		glob_t found VRMS_CLEANUP(globfree) = {0};

		if (glob(pattern, 0, NULL, &found) == GLOB_NOSPACE) {
			vrms_out_of_memory();
		}
		for (size_t k = 0; k < found.gl_pathc && rc == 0; k++) {
			rc = add_file(found.gl_pathv[k], found.gl_pathv[k] + strlen(root) + 1,
				      row->saving, open, secret, error);
		}
	}
	return rc;
}

/* Any parameter of a fence device, an alert or a foreign agent may be a password.  Only those of
 * VMs and nodes, and the names that are known to be harmless, are therefore open. */
static bool is_open_pair(const struct vrms_cib *cib, const xmlNode *pair)
{
	static const char *const harmless[] = {"ip",      "ipaddr",    "ipport", "port",
					       "plug",    "device",    "nic",    "cidr_netmask",
					       "devices", "directory", "fstype", "OCF_CHECK_LEVEL"};
	const char *name = vrms_xml_get(pair, "name") ?: "";
	const xmlNode *owner = pair->parent->parent;
	int resource = vrms_cib_find_resource(cib, vrms_xml_get(owner, "id"));

	return !sounds_secret(name) &&
	       (!vrms_xml_is_named(pair->parent, "instance_attributes") ||
		vrms_xml_is_named(owner, "node") || vrms_starts_with(name, "pcmk_") ||
		VRMS_WORD_LIST_HAS(harmless, name) ||
		(resource >= 0 && vrms_cib_is_vm(cib, resource)) ||
		vrms_starts_with(vrms_xml_get(owner, "type"), "Virtual"));
}

/* The status and the epoch are left out, because they change all the time. */
static void add_cib(const struct vrms_cib *cib, struct vrms_saved_site_files *open,
		    struct vrms_saved_site_files *secret)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("cib");
	xmlNode *root = xmlDocGetRootElement(document);

	vrms_xml_set(root, "validate-with", vrms_xml_get(vrms_cib_root(cib), "validate-with"));
	vrms_xml_add_copy(root, vrms_xml_child(vrms_cib_root(cib), "configuration"));
	char *whole VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print(root, VRMS_XML_INDENT));

	for (xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (vrms_xml_is_named(at, "recipient") ||
		    (vrms_xml_is_named(at, "nvpair") && !is_open_pair(cib, at))) {
			vrms_xml_set(at, "value", LEFT_OUT);
		}
	}
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(root, VRMS_XML_INDENT));

	add_both(open, secret, "cib.xml", text, whole);
}

/* A definition may hold the password of the VM's screen (libvirt, formatdomain, "passwd"). */
static void add_definition(const char *resource, const char *xml,
			   struct vrms_saved_site_files *open, struct vrms_saved_site_files *secret)
{
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("vm/%s.xml", resource);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(vrms_xml_parse(xml));
	xmlNode *root = xmlDocGetRootElement(document);
	char *redacted VRMS_CLEANUP(vrms_freep) = NULL;

	VRMS_XML_FOR_EACH (graphics, vrms_xml_child(root, "devices"), "graphics") {
		if (vrms_xml_get(graphics, "passwd") != NULL) {
			vrms_xml_set(graphics, "passwd", NULL);
			free(redacted);
			redacted = VRMS_ALLOCATED(vrms_xml_print(root, 0));
		}
	}
	add_both(open, secret, name, redacted ?: xml, xml);
}

int vrms_saved_site_collect(const struct vrms_cib *cib, const char *root,
			    struct vrms_saved_site_files *open,
			    struct vrms_saved_site_files *secret, struct vrms_error *error)
{
	add_cib(cib, open, secret);
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		char name[VRMS_DOMAIN_NAME_BYTES];
		char *xml VRMS_CLEANUP(vrms_freep) =
		    vrms_cib_is_vm(cib, i) ? vrms_stopped_describe(cib, i, name) : NULL;

		if (xml != NULL) {
			add_definition(vrms_cib_resource(cib, i)->id, xml, open, secret);
		}
	}
	return add_settings(root, open, secret, error);
}

bool vrms_saved_site_is_saved(struct vrms_repository *repository, const char *name,
			      const struct vrms_saved_site_files *files)
{
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};

	if (vrms_point_read(repository, name, &point, NULL) < 0 ||
	    point.part_count != files->count) {
		return false;
	}
	for (size_t i = 0; i < files->count; i++) {
		const struct vrms_job_file *file = &files->rows[i];
		char *saved VRMS_CLEANUP(vrms_freep) = NULL;

		if (vrms_saved_site_read_file(repository, &point, file->name, &saved, NULL) < 0 ||
		    vrms_point_find(&point, file->name)->bytes != file->size ||
		    memcmp(saved, file->data, file->size) != 0) {
			return false;
		}
	}
	return true;
}

int vrms_saved_site_write(struct vrms_repository *repository, const char *name,
			  const struct vrms_saved_site_files *files, const char *note,
			  struct vrms_error *error)
{
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	/* Without earlier points the newest generation is taken, so that the site keeps no old
	 * generation alive. */
	const struct vrms_point_list none = {0};
	const struct vrms_take take = {.vm = name,
				       .mode = VRMS_MODE_FULL,
				       .note = note,
				       .files = files->rows,
				       .file_count = files->count,
				       .thread_count = 1};
	const struct vrms_job job = {.take = &take, .consistency = "offline", .checkpoint = ""};

	if (vrms_saved_site_is_secret(name) && !vrms_repository_config(repository)->is_encrypted) {
		return vrms_error_set(error, -EPERM, "'%s' needs an encrypted repository", name);
	}
	return vrms_take_run(repository, job, &none, &point, error);
}
