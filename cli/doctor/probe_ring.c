/* Probes of corosync: its configuration file, the configuration that it has loaded, its links, and
 * the host names that it uses.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fnmatch.h>

#include "cli/doctor/probe.h"
#include "cli/planning/votes.h"
#include "cluster/value.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/format.h"
#include "common/host.h"
#include "common/nodelist.h"
#include "common/remote_hosts.h"
#include "common/parse.h"
#include "common/word_list.h"
#include "quorum/corosync/corosync_file.h"
#include "quorum/fencing/sbd_conf.h"

enum { KEY_BYTES = 256 };

/* Validates the numbers that the checks calculate with.  Corosync itself does not start if one of
 * them is not a number. */
static int check_number(const char *key, const char *value, struct vrms_error *error)
{
	static const char keys[] =
	    "@(consensus|join|hold|token_retransmit|token_retransmits_before_loss_const|"
	    "two_node|wait_for_all|auto_tie_breaker|expected_votes|quorum_votes|votes)";
	int64_t number;

	if (fnmatch(keys, key, FNM_EXTMATCH) == 0 &&
	    vrms_int_parse(value, 0, UINT32_MAX, &number, error) < 0) {
		return vrms_error_wrap(error, -EINVAL, "%s", key);
	}
	return 0;
}

static int take_key(void *ring, const char *section, const char *key, const char *value,
		    struct vrms_error *error)
{
	bool is_node = strcmp(section, "nodelist.node") == 0;
	char path[KEY_BYTES];

	if (key == NULL) {
		json_array_append(vrms_field_need(ring, "nodes", json_array),
				  json_object_get(ring, "node"));
		json_object_del(ring, "node");
		return 0;
	}
	snprintf(path, sizeof(path), "%s.%s", section, key);
	if (is_node) {
		vrms_field_set_text(vrms_field_need(ring, "node", json_object), key, value);
	} else if ((vrms_starts_with(path, "totem.") || vrms_starts_with(path, "quorum.")) &&
		   strcmp(key, "key") != 0 && strcmp(key, "bindnetaddr") != 0) {
		vrms_field_set_text(ring, path, value);
	}
	return check_number(key, value, error);
}

int vrms_probe_read_ring(const char *path, json_t **ret_ring, struct vrms_error *error)
{
	json_auto_t *ring = json_object();
	int rc = vrms_corosync_file_read(path, take_key, ring, error);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_field_has(ring, "nodes")) {
		return vrms_error_set(error, -EINVAL, "%s: no section of a corosync.conf", path);
	}
	*ret_ring = VRMS_TAKE(ring);
	return 0;
}

const char *vrms_probe_node_name(const json_t *node)
{
	const char *link = vrms_field_text(node, "ring0_addr");

	return vrms_field_has(node, "name")     ? vrms_field_text(node, "name")
	       : vrms_nodelist_is_address(link) ? ""
						: link;
}

/* corosync-cmapctl prints "KEY (TYPE) = VALUE". */
static int read_map(const struct vrms_probe_call *call, const char *const *argv, json_t *map)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_probe_output(call, argv, 0, &text);

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		const char *value = strstr(line, ") = ");

		if (value != NULL) {
			vrms_field_set_text(map, strsep(&line, " "), value + 4);
		}
	}
	return rc;
}

/* Each key costs Corosync two requests, and it has about thirty keys for each link.  So only the
 * state of each link in the node list is read.  Only knet has those keys, and corosync-cmapctl
 * fails if no prefix matches (its main()), so the first prefix is one that every transport has. */
static int read_links(const struct vrms_probe_call *call, json_t *map)
{
	json_auto_t *words = json_pack("[s s s s]", "corosync-cmapctl", "-m", "stats", "stats.pg.");

	VRMS_EACH_MEMBER (key, value, map) {
		char node[16], link[4];

		if (sscanf(key, "nodelist.node.%15[0-9].ring%3[0-9]", node, link) == 2) {
			const char *id =
			    vrms_field_text(map, vrms_format("nodelist.node.%s.nodeid", node).text);

			json_array_append_new(words,
					      json_sprintf("stats.knet.node%s.link%s.connected", id,
							   link));
		}
	}
	const char **argv VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(json_array_size(words) + 1, sizeof(*argv));

	VRMS_EACH (word, words) {
		argv[word_at] = json_string_value(word);
	}
	return read_map(call, argv, map);
}

/* Lists the settings of the file that the running corosync does not have.  The totem section is
 * left out, because vrmsd changes it at run time. */
static json_t *find_unloaded(const json_t *ring, const json_t *map)
{
	const json_t *nodes = json_object_get(ring, "nodes");
	json_t *unloaded = json_array();
	char path[KEY_BYTES];

	VRMS_EACH_MEMBER (key, value, ring) {
		if (vrms_starts_with(key, "quorum.") &&
		    !json_equal(value, json_object_get(map, key))) {
			vrms_field_append(unloaded, key);
		}
	}
	VRMS_EACH (node, nodes) {
		VRMS_EACH_MEMBER (key, value, node) {
			snprintf(path, sizeof(path), "nodelist.node.%zu.%s", node_at, key);
			if (!json_equal(value, json_object_get(map, path))) {
				vrms_field_append(unloaded, path);
			}
		}
	}
	snprintf(path, sizeof(path), "nodelist.node.%zu.nodeid", json_array_size(nodes));
	if (nodes != NULL && vrms_field_has(map, path)) {
		vrms_field_append(unloaded, "the removal of a node");
	}
	return unloaded;
}

/* Source: cmap_keys(7). */
static json_t *find_links_down(const json_t *ring, json_t *map)
{
	json_t *down = json_array();

	VRMS_EACH_MEMBER (key, value, map) {
		char id[16], link[4], last[16], member[KEY_BYTES];

		if (sscanf(key, "stats.knet.node%15[0-9].link%3[0-9].%15s", id, link, last) != 3 ||
		    strcmp(last, "connected") != 0 || !vrms_field_is(map, key, "0")) {
			continue;
		}
		const char *name = vrms_probe_node_name(
		    vrms_field_find(json_object_get(ring, "nodes"), "nodeid", id));

		snprintf(member, sizeof(member), "runtime.members.%s.status", id);
		if (vrms_field_is(map, member, "joined") &&
		    !vrms_field_is(map, "runtime.votequorum.this_node_id", id)) {
			json_array_append_new(down, json_sprintf("link %s to %s", link,
								 name[0] != '\0' ? name : id));
		}
	}
	return down;
}

int vrms_probe_corosync(const struct vrms_probe_call *call)
{
	if (vrms_remote_is_this_host()) {
		return 0;
	}
	json_auto_t *map = json_object();
	int rc = read_map(call,
			  VRMS_ARGV("corosync-cmapctl", "-m", "icmap", "quorum.", "nodelist.",
				    "runtime.members.", "runtime.votequorum.this_node_id"),
			  map);

	if (rc < 0) {
		return rc;
	}
	rc = read_links(call, map);
	json_object_set_new(call->facts, "corosync",
			    json_pack("{s:o, s:o}", "not_loaded", find_unloaded(call->ring, map),
				      "links_down", find_links_down(call->ring, map)));
	return rc;
}

int vrms_probe_qdevice(const struct vrms_probe_call *call)
{
	char *watchdog VRMS_CLEANUP(vrms_freep) = vrms_sbd_conf_copy("SBD_WATCHDOG_TIMEOUT");
	json_auto_t *votes = NULL;

	if (call->ring != NULL) { /* The advice to add a device needs this fact too. */
		vrms_field_set_int(call->facts, "sbd_watchdog_ms",
				   vrms_value_ms(watchdog, VRMS_SBD_WATCHDOG_MS));
	}
	if (!vrms_field_has(call->ring, "quorum.device.model")) {
		return 0;
	}
	int rc = vrms_votes_ask(VRMS_PROBE_MS, &votes, call->error);

	if (rc == 0) {
		vrms_field_set_int(call->facts, "qdevice_votes", vrms_votes_from_device(votes));
	}
	return rc;
}

static void add_name(json_t *names, const char *name, bool is_link)
{
	json_t *known = vrms_field_find(names, "name", name);

	if (known != NULL && is_link) {
		vrms_field_set_bool(known, "link", true);
	} else if (known == NULL && !vrms_nodelist_is_address(name)) {
		json_array_append_new(names,
				      json_pack("{s:s, s:b}", "name", name, "link", is_link));
	}
}

static void read_hosts_line(char *line, const json_t *names)
{
	char *rest;

	line[strcspn(line, "#")] = '\0';
	const char *address = strtok_r(line, " \t\r", &rest);
	bool is_loopback = vrms_starts_with(address, "127.") || vrms_text_is(address, "::1");

	for (const char *word;
	     address != NULL && (word = strtok_r(NULL, " \t\r", &rest)) != NULL;) {
		VRMS_EACH (row, names) {
			if (!vrms_field_has(row, "address") &&
			    strcasecmp(word, vrms_field_text(row, "name")) == 0) {
				json_object_update_new(row, json_pack("{s:s, s:b, s:b}", "address",
								      address, "in_hosts", 1,
								      "loopback", is_loopback));
			}
		}
	}
}

/* Only /etc/hosts is read, because nothing else resolves names while the name server is down. */
int vrms_probe_names(const struct vrms_probe_call *call)
{
	json_t *names = vrms_field_need(call->facts, "names", json_array);
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_file_read("/etc/hosts", 64 << 20, &text, NULL, call->error);

	add_name(names, vrms_host_name(), false);
	VRMS_EACH (node, json_object_get(call->ring, "nodes")) {
		VRMS_EACH_MEMBER (key, value, node) {
			if (vrms_starts_with(key, "ring") || strcmp(key, "name") == 0) {
				add_name(names, json_string_value(value),
					 vrms_starts_with(key, "ring"));
			}
		}
	}
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		read_hosts_line(line, names);
	}
	return rc;
}
