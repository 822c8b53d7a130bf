/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_current.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/host.h"
#include "common/remote_hosts.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib.h"
#include "pacemaker/cibadmin.h"

enum {
	WAIT_MS = 30000,
	VERSION_BYTES = 64,
	ASK_VERSION_MS = 10000,
	SYNC_POLL_MS = 250,
	NOT_QUORATE = 2, /* corosync-quorumtool(8) */
};

int vrms_cib_read_saved(struct vrms_cib **ret_cib, struct vrms_error *error)
{
	const char *path = getenv("VRMS_CIB") ?: VRMS_SAVED_CIB; /* Tests set the variable. */
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	int rc = vrms_file_read(path, VRMS_CIBADMIN_BYTES_MAX, &text, &size, error);

	return rc < 0 ? rc : vrms_cib_read(text, size, path, ret_cib, error);
}

static void print_version(const xmlNode *root, char version[VERSION_BYTES])
{
	(void)snprintf(version, VERSION_BYTES, "%.20s.%.20s.%.20s",
		       vrms_xml_get(root, "admin_epoch") ?: "0", vrms_xml_get(root, "epoch") ?: "0",
		       vrms_xml_get(root, "num_updates") ?: "0");
}

/* Reads the version of that node's copy, or of the local one.  Returns false without an answer. */
static bool ask_version(const char *node, char version[VERSION_BYTES])
{
	const struct vrms_cibadmin_query query = {.node = node,
						  .no_children = true,
						  .timeout_ms = ASK_VERSION_MS};
	struct vrms_child_result answer VRMS_CLEANUP(vrms_child_result_done) = {0};
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;

	if (vrms_cibadmin_query(&query, &answer, NULL) < 0 ||
	    vrms_xml_read(answer.output, strlen(answer.output), "cibadmin", &document, NULL) < 0) {
		return false;
	}
	print_version(xmlDocGetRootElement(document), version);
	return true;
}

/* Compares two versions as strcmp() would, but without num_updates, which counts only the changes
 * of the status. */
static int compare_epochs(const char *one, const char *other)
{
	char left[VERSION_BYTES], right[VERSION_BYTES];

	(void)snprintf(left, sizeof(left), "%.*s", (int)(strrchr(one, '.') - one), one);
	(void)snprintf(right, sizeof(right), "%.*s", (int)(strrchr(other, '.') - other), other);
	return strverscmp(left, right);
}

bool vrms_cib_is_file(void)
{
	return getenv("CIB_file") != NULL || getenv("CIB_shadow") != NULL;
}

bool vrms_cib_is_unjoined(const struct vrms_cib *cib)
{
	return !vrms_cib_is_file() && vrms_cib_controller(cib) == VRMS_CIB_NONE;
}

const char *vrms_cib_why_outdated(const struct vrms_cib *live, const struct vrms_cib *saved)
{
	if (live == NULL) {
		return saved != NULL && vrms_cib_node_count(saved) > 1
			   ? "Pacemaker does not answer on this host"
			   : NULL;
	}
	if (vrms_cib_is_unjoined(live)) {
		return "this host has not joined the cluster yet";
	}
	if (!vrms_cib_has_quorum(live, true)) {
		return "this partition has no quorum";
	}
	/* The callers learn of an orphan on this host from its libvirt. */
	int here = vrms_cib_find_node(live, vrms_remote_own_name() ?: vrms_host_name());

	for (int node = 0; node < vrms_cib_node_count(live); node++) {
		if (node != here && vrms_cib_has_orphaned_vm(live, node)) {
			return "a VM whose resource was deleted still runs, as crm_mon shows";
		}
	}
	return NULL;
}

/* Until a node has joined, it serves the copy from its disk.  That copy claims the quorum of the
 * time when it was written, but names no DC (readCibXmlFile() in based_io.c). */
static bool is_from_disk(const char *text)
{
	static const char names_dc[] = " dc-uuid=";
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	/* The search in the first tag saves parsing the usual CIB. */
	return !vrms_cib_is_file() &&
	       memmem(text, strcspn(text, ">"), names_dc, strlen(names_dc)) == NULL &&
	       vrms_cib_read_lean(text, "CIB", &cib, NULL) == 0 &&
	       vrms_xml_get(vrms_cib_root(cib), "have-quorum") != NULL && vrms_cib_is_unjoined(cib);
}

int vrms_cib_fetch_joined(int (*on_wait)(void *context), void *context, char **ret_text,
			  struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, WAIT_MS);

	do {
		char *text VRMS_CLEANUP(vrms_freep) = NULL;
		int rc = vrms_cib_fetch(&text, error);

		if (rc < 0) {
			return rc;
		}
		if (!is_from_disk(text)) {
			*ret_text = VRMS_TAKE(text);
			return 0;
		}
		rc = on_wait == NULL ? 0 : on_wait(context);
		if (rc < 0) {
			return rc;
		}
	} while (vrms_deadline_pause(&deadline, SYNC_POLL_MS));
	return vrms_error_set(error, -EIO,
			      "this host has not joined the cluster yet, so its copy of the CIB "
			      "may be out of date; try again when crm_mon names a DC");
}

/* A DC answers its own host and the remote hosts that it serves without using the ring
 * (parse_local_options() in based_callbacks.c).  If it has just been cut off, it would apply a
 * patch in a membership of its own, and its higher epoch would later replace the changes of the
 * majority.  When partitions merge, the DC of the minority has quorum before it has the newer CIB.
 * So this returns true only if another member answers and has no newer configuration, or if none
 * has to be asked. */
static bool peer_agrees(const struct vrms_cib *cib, int dc, const char *read)
{
	static int turn; /* A peer that hangs must not be the only one that is asked. */
	int count = vrms_cib_node_count(cib), here = vrms_cib_find_node(cib, vrms_host_name());
	char version[VERSION_BYTES];

	if (vrms_cib_is_file() || (here != VRMS_CIB_NONE && here != dc &&
				   vrms_cib_node(cib, here)->kind == VRMS_CIB_NODE_MEMBER)) {
		return true;
	}
	for (int i = 0; i < count; i++) {
		int index = (turn + i) % count;
		const struct vrms_cib_node *peer = vrms_cib_node(cib, index);

		if (index != dc && peer->kind == VRMS_CIB_NODE_MEMBER && peer->is_online) {
			bool answers = ask_version(peer->name, version);

			turn = answers ? index : index + 1;
			return answers && compare_epochs(version, read) <= 0;
		}
	}
	return true;
}

/* With two_node, both sides of a partition keep quorum until one has fenced the other
 * (votequorum(5)). */
static bool is_in_fence_race(const struct vrms_cib *cib)
{
	int online = 0, unclean = 0;

	VRMS_EACH_NODE (node, cib) {
		online += node->kind == VRMS_CIB_NODE_MEMBER && node->is_online;
		unclean += node->kind == VRMS_CIB_NODE_MEMBER && node->is_unclean;
	}
	return !vrms_cib_is_file() && online == 1 && unclean > 0 &&
	       vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true);
}

bool vrms_cib_has_lost_quorum(void)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	if (vrms_cib_is_file()) {
		return false;
	}
	int rc = VRMS_CHILD_RUN(ASK_VERSION_MS, &result, NULL, "corosync-quorumtool", "-s", "-i");

	return rc == 0 && result.exit_code == NOT_QUORATE;
}

/* Each node checks a patch against the version of its own copy (xml_patch_version_check()).  After
 * a join, a node can miss some updates until the DC sends its copy, 5 s after the last change
 * (process_ping_reply() in based_callbacks.c).  A patch for such a copy would succeed on that node
 * alone, and the node would then refuse the DC's copy as too old.  So this waits until the DC
 * confirms the version, or until the local copy changes, as it also does with a new DC. */
static int compare_with_dc(const struct vrms_cib *cib, bool will_patch, struct vrms_error *error)
{
	static bool has_waited_for_fence; /* A command can make many changes. */
	int (*compare)(const char *, const char *) = will_patch ? strcmp : compare_epochs;
	char read[VERSION_BYTES], of_dc[VERSION_BYTES] = "", local[VERSION_BYTES];
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, WAIT_MS);
	bool is_confirmed;
	int dc = vrms_cib_controller(cib);
	const char *name = dc == VRMS_CIB_NONE ? NULL : vrms_cib_node(cib, dc)->name;

	if (name == NULL && (vrms_cib_is_file() || !vrms_cib_has_quorum(cib, false))) {
		return 0;
	}
	print_version(vrms_cib_root(cib), read);
	do {
		is_confirmed = name != NULL && peer_agrees(cib, dc, read) &&
			       ask_version(name, of_dc) && compare(of_dc, read) == 0;
		if (is_confirmed && (has_waited_for_fence || !is_in_fence_race(cib))) {
			has_waited_for_fence = is_in_fence_race(cib);
			return 0;
		}
		if (!ask_version(NULL, local) || strcmp(local, read) != 0) {
			return vrms_error_set(
			    error, -ESTALE,
			    "the CIB was changed by somebody else, or this host's "
			    "copy lags behind that of the DC");
		}
	} while (vrms_deadline_pause(&deadline, SYNC_POLL_MS));
	/* A fence that takes so long is probably failing, and the change may be its repair. */
	if (is_confirmed) {
		has_waited_for_fence = true;
		return 0;
	}
	if (of_dc[0] == '\0') {
		return vrms_error_set(error, -EIO,
				      "the DC and its peers do not confirm this host's copy of the "
				      "CIB, so nothing is changed");
	}
	return vrms_error_set(error, -EIO,
			      "this host has version %s of the CIB, but the DC has %s, "
			      "so nothing is changed; run the command on %s",
			      read, of_dc, name);
}

int vrms_cib_check_current(const char *text, bool will_patch, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_read_lean(text, "CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	if (vrms_cib_has_quorum(cib, true)) {
		rc = compare_with_dc(cib, will_patch, error);
		if (rc < 0 || !vrms_cib_has_lost_quorum()) {
			return rc;
		}
	}
	return vrms_error_set(error, -ENOTCONN, "this partition has no quorum: nothing is changed");
}

/* A query for another node takes the same way through the ring as the changes before it. */
int vrms_cib_await_members(const struct vrms_cib *cib, struct vrms_error *error)
{
	VRMS_EACH_NODE (node, cib) {
		struct vrms_child_result answer VRMS_CLEANUP(vrms_child_result_done) = {0};
		const struct vrms_cibadmin_query query = {.node = node->name, .no_children = true};

		if (node->kind == VRMS_CIB_NODE_MEMBER && node->is_online &&
		    vrms_cibadmin_query(&query, &answer, error) < 0) {
			return vrms_error_wrap(error, -ENOTCONN,
					       "%s has not confirmed the change of the CIB",
					       node->name);
		}
	}
	return 0;
}
