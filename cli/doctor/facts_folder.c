/* Saves and loads the facts of a support case.  The folder holds cib.xml, corosync.conf and
 * cluster.json, and every other *.json file holds the facts of one host.  Its vrmsd.conf is only
 * for vrms-sim.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <sys/stat.h>

#include "cli/doctor/facts.h"
#include "cli/doctor/probe.h"
#include "cluster/devices.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/format.h"
#include "common/secret.h"
#include "common/text.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "quorum/core/heuristic.h"

enum { SECTION_DEPTH_MAX = 8 };

static int load_json(struct vrms_doctor_facts *facts, const char *path, bool is_cluster,
		     struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read_some(path, 64 << 20, &text, error);
	json_error_t why;

	if (rc < 0) {
		return rc;
	}
	json_auto_t *object = json_loads(text, JSON_REJECT_DUPLICATES, &why);
	const char *host = vrms_field_text(object, "host");

	if (object == NULL) {
		return vrms_error_set(error, -EINVAL, "%s:%d: %s", path, why.line, why.text);
	}
	if (vrms_field_int(object, "format") > VRMS_FACTS_FORMAT) {
		return vrms_error_set(error, -ENOTSUP, "%s: written by a newer vrms", path);
	}
	if (!json_is_object(object) || (!is_cluster && host[0] == '\0')) {
		return vrms_error_set(error, -EINVAL, "%s: not the facts of %s", path,
				      is_cluster ? "a cluster" : "a host: no \"host\" names it");
	}
	if (!is_cluster && vrms_field_find(facts->hosts, "host", host) != NULL) {
		return vrms_error_set(error, -EEXIST, "%s: another file is about the same host",
				      path);
	}
	rc = is_cluster ? json_object_update(facts->cluster, object)
			: json_array_append(facts->hosts, object);
	if (rc < 0) {
		vrms_out_of_memory();
	}
	return 0;
}

static int is_known(const struct dirent *entry)
{
	return fnmatch("@(cib.xml|corosync.conf|*.json)", entry->d_name,
		       FNM_EXTMATCH | FNM_PERIOD) == 0;
}

static int load_file(struct vrms_doctor_facts *facts, const char *folder, const char *name,
		     struct vrms_error *error)
{
	char *path VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%s/%s", folder, name);
	json_t *ring = NULL;
	int rc;

	if (strcmp(name, "cib.xml") == 0) {
		rc = vrms_facts_add_cib(facts, path, error);
	} else if (strcmp(name, "corosync.conf") == 0) {
		rc = vrms_probe_read_ring(path, &ring, error);
		json_object_set_new(facts->cluster, "ring", ring);
	} else {
		rc = load_json(facts, path, strcmp(name, "cluster.json") == 0, error);
	}
	return rc;
}

int vrms_facts_load(struct vrms_doctor_facts *facts, const char *folder, struct vrms_error *error)
{
	struct dirent **entries VRMS_CLEANUP(vrms_freep) = NULL;
	int count = scandir(folder, &entries, is_known, versionsort);

	if (count < 0) {
		return vrms_error_errno(error, -errno, "%s", folder);
	}
	if (count == 0) {
		return vrms_error_set(error, -ENOENT, "%s has no cib.xml, corosync.conf or *.json",
				      folder);
	}
	int rc = vrms_facts_of_files(facts, NULL, NULL, error);

	for (int i = 0; i < count; i++) {
		if (rc == 0) { /* after an error the remaining entries are only freed */
			rc = load_file(facts, folder, entries[i]->d_name, error);
		}
		free(entries[i]);
	}
	vrms_facts_choose_ring(facts);
	return rc;
}

/* Writes the text into a file of the folder, and frees it. */
static int save(const char *folder, const char *name, char *text, struct vrms_error *error)
{
	char *owned VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(text);
	char *path VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%s/%s", folder, name);

	return vrms_file_write_text(path, owned, 0600, error);
}

/* An alert's address or parameter may be a secret under any name, as a web hook is. */
static bool has_secret_value(const xmlNode *element)
{
	const char *name = vrms_xml_get(element, "name") ?: "";

	for (const xmlNode *at = element; at->type == XML_ELEMENT_NODE; at = at->parent) {
		if (vrms_xml_is_named(at, "alert")) {
			return true;
		}
	}
	return strchr(name, '#') == NULL ? vrms_devices_is_secret(name)
					 : vrms_starts_with(name, "#digests-");
}

/* Each program has its own option for a password, so a text ends at its first option. */
static void mask_options(char *text)
{
	for (char *at = text; (at = strchr(at, '-')) != NULL; at++) {
		if ((at == text || strchr(" \t\n\"'", at[-1]) != NULL) &&
		    isalpha((unsigned char)at[strspn(at, "-")]) != 0 &&
		    strcasecmp(at, "-INFINITY") != 0) {
			strcpy(at, "*");
		}
	}
}

static void mask_attribute(xmlNode *element, const char *name)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(vrms_xml_get(element, name) ?: "");

	if (strchr(text, '=') != NULL || strstr(text, "://") != NULL) {
		vrms_secret_mask(text);
	}
	if (!vrms_xml_has(element, "name", "migrate_options")) { /* The doctor judges those. */
		mask_options(text);
	}
	if (vrms_xml_get(element, name) != NULL) {
		vrms_xml_set(element, name, text);
	}
}

/* Returns a copy of a host's or the cluster's facts without the commands of the admin's heuristics
 * for a quorum device. */
static json_t *without_commands(json_t *facts)
{
	json_t *copy = VRMS_ALLOCATED(json_copy(facts));

	VRMS_EACH_MEMBER (key, value, facts) {
		const char *name = strstr(key, "heuristics.exec_");
		bool is_foreign =
		    name != NULL && strcmp(name, "heuristics." VRMS_HEURISTIC_KEY) != 0;

		json_object_set_new(copy, key,
				    is_foreign ? json_string("****") : without_commands(value));
	}
	return copy;
}

/* Returns the CIB without passwords, without the admin's remarks, and without the digests of
 * parameters, against which a password could be guessed. */
static char *without_secrets(const struct vrms_cib *cib)
{
	xmlDoc *copy VRMS_CLEANUP(xmlFreeDocp) = xmlCopyDoc(vrms_cib_root(cib)->doc, 1);
	xmlNode *root = xmlDocGetRootElement(copy);

	for (xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (vrms_xml_get(at, "value") != NULL && has_secret_value(at)) {
			vrms_xml_set(at, "value", "****");
		} else if (!vrms_xml_has(at, "name",
					 "pcmk_host_map")) { /* It may have "turnkey=1". */
			mask_attribute(at, "value");
		}
		mask_attribute(at, "exit-reason");
		vrms_xml_set(at, "description", NULL);
		vrms_xml_set(at, "op-digest", NULL);
		vrms_xml_set(at, "op-restart-digest", NULL);
		vrms_xml_set(at, "op-secure-digest", NULL);
		for (xmlNode *child = at->children; child != NULL; child = child->next) {
			if (child->type == XML_COMMENT_NODE) {
				xmlNodeSetContent(child, BAD_CAST "");
			}
		}
	}
	return vrms_xml_print_document(copy, VRMS_XML_INDENT | VRMS_XML_UTF8);
}

/* Appends a section of corosync.conf.  The keys of `members` are paths such as "device.net.host".
 */
static void append_section(char **text, const char *name, const json_t *members, int depth)
{
	json_auto_t *sections = json_object();

	if (depth > 0) {
		vrms_xappendf(text, "%*s%s {\n", 4 * (depth - 1), "", name);
	}
	VRMS_EACH_MEMBER (key, value, members) {
		const char *dot = strchr(key, '.');

		if (dot != NULL && depth < SECTION_DEPTH_MAX) {
			json_object_set(
			    vrms_field_need(sections,
					    vrms_format("%.*s", (int)(dot - key), key).text,
					    json_object),
			    dot + 1, value);
		} else if (json_is_string(value)) {
			vrms_xappendf(text, "%*s%s: %s\n", 4 * depth, "", key,
				      json_string_value(value));
		}
	}
	VRMS_EACH_MEMBER (key, section, sections) {
		append_section(text, key, section, depth + 1);
	}
	if (depth > 0) {
		vrms_xappendf(text, "%*s}\n", 4 * (depth - 1), "");
	}
}

static char *corosync_conf_of(const json_t *ring)
{
	char *text =
	    vrms_xstrdup("# This is an extract of corosync.conf.  Do not install it on a host.\n");

	append_section(&text, "", ring, 0);
	vrms_xappendf(&text, "nodelist {\n");
	VRMS_EACH (node, json_object_get(ring, "nodes")) {
		append_section(&text, "node", node, 2);
	}
	vrms_xappendf(&text, "}\n");
	return text;
}

static char *vrmsd_conf_of(const json_t *lines)
{
	char *text = vrms_xstrdup("# Most hosts of the ring have these settings.\n");

	VRMS_EACH (line, lines) {
		vrms_xappendf(&text, "%s\n", json_string_value(line) ?: "");
	}
	return text;
}

int vrms_facts_save(const struct vrms_doctor_facts *facts, const char *folder,
		    struct vrms_error *error)
{
	const json_t *vrmsd = vrms_facts_most_common(facts, "vrmsd_conf");

	if (mkdir(folder, 0700) < 0) {
		return vrms_error_errno(error, -errno, "%s", folder);
	}
	json_auto_t *cluster = without_commands(facts->cluster);
	int rc = save(folder, "cluster.json", json_dumps(cluster, JSON_INDENT(1)), error);

	if (rc == 0 && facts->cib != NULL) {
		rc = save(folder, "cib.xml", without_secrets(facts->cib), error);
	}
	if (rc == 0 && vrms_field_has(facts->cluster, "ring")) {
		rc = save(folder, "corosync.conf",
			  corosync_conf_of(json_object_get(cluster, "ring")), error);
	}
	if (rc == 0 && vrmsd != NULL) {
		rc = save(folder, "vrmsd.conf", vrmsd_conf_of(vrmsd), error);
	}
	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (host, facts->hosts) {
		/* The files are numbered, because a host's name is not safe as a file name. */
		char *name VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("host%zu.json", host_at + 1);
		json_auto_t *masked = without_commands(host);

		rc = save(folder, name, json_dumps(masked, JSON_INDENT(1)), error);
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}
