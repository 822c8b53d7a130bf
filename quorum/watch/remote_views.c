/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/remote_views.h"

#include <glib.h>
#include <unistd.h>

#include "common/field.h"
#include "common/file.h"

static json_t *describe_vm(const struct vrms_cib_vm *vm)
{
	const struct vrms_vm_resource *resource = &vm->resource;

	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I, s:b, s:b, s:b, s:b, s:i}", "id",
			 resource->id, "provider", resource->provider, "type", resource->type,
			 "run", resource->run, "config", vm->config, "call", (json_int_t)vm->call,
			 "meant", resource->is_meant, "busy", resource->is_busy, "moving",
			 resource->is_moving, "agent_io", resource->io_policy == VRMS_VM_IO_AGENT,
			 "recovery", (int)resource->recovery);
}

bool vrms_remote_views_read_vm(const json_t *element, struct vrms_cib_vm *ret_vm)
{
	struct vrms_vm_resource *resource = &ret_vm->resource;

	*ret_vm = (struct vrms_cib_vm){
	    .call = (long)vrms_field_int(element, "call"),
	    .resource = {.is_meant = vrms_field_true(element, "meant"),
			 .is_busy = vrms_field_true(element, "busy"),
			 .is_moving = vrms_field_true(element, "moving"),
			 .recovery = (enum vrms_reason)vrms_field_int(element, "recovery"),
			 .io_policy = vrms_field_true(element, "agent_io") ? VRMS_VM_IO_AGENT
									   : VRMS_VM_IO_FAIL},
	};
	g_strlcpy(resource->id, vrms_field_text(element, "id"), sizeof(resource->id));
	g_strlcpy(resource->provider, vrms_field_text(element, "provider"),
		  sizeof(resource->provider));
	g_strlcpy(resource->type, vrms_field_text(element, "type"), sizeof(resource->type));
	g_strlcpy(resource->run, vrms_field_text(element, "run"), sizeof(resource->run));
	g_strlcpy(ret_vm->config, vrms_field_text(element, "config"), sizeof(ret_vm->config));
	return resource->id[0] != '\0' && vrms_field_is(element, "id", resource->id);
}

static json_t *describe_view(const struct vrms_cib *cib, int node, uint32_t members)
{
	const char *name = vrms_cib_node(cib, node)->name;
	char *storage VRMS_CLEANUP(vrms_freep) = vrms_host_policy_storage_input(cib, name);
	int holder = vrms_cib_connection(cib, node).holder;
	json_t *vms = json_array();
	struct vrms_cib_vm vm;

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const xmlNode *history = vrms_cib_history(cib, i, node);

		if (history != NULL && !vrms_cib_is_empty_probe(history) &&
		    vrms_cib_vms_read(cib, i, node, &vm)) {
			json_array_append_new(vms, describe_vm(&vm));
		}
	}
	return json_pack("{s:b, s:I, s:s*, s:o}", "online",
			 vrms_cib_node(cib, node)->is_online && holder >= 0 &&
			     vrms_cib_node(cib, holder)->is_online,
			 "members", (json_int_t)members, "storage", storage, "vms", vms);
}

json_t *vrms_remote_views_list_hosts(const struct vrms_cib *cib)
{
	json_t *hosts = json_array();

	VRMS_EACH_NODE (node, cib) {
		bool is_remote = node->kind == VRMS_CIB_NODE_REMOTE;

		if (node->kind != VRMS_CIB_NODE_GUEST) {
			json_array_append_new(
			    hosts, json_pack("{s:s, s:s, s:b, s:b}", "name", node->name, "address",
					     is_remote ? vrms_cib_connection(cib, node_at).address
						       : node->name,
					     "remote", is_remote, "online", node->is_online));
		}
	}
	return hosts;
}

/* A change of the hash makes the remote hosts fetch the list at once. */
static uint32_t hash_members(const json_t *hosts)
{
	uint32_t hash = 0;

	VRMS_EACH (host, hosts) {
		hash = (hash * 31 + g_str_hash(vrms_field_text(host, "name")) +
			vrms_field_true(host, "online")) *
			   31 +
		       g_str_hash(vrms_field_text(host, "address"));
	}
	return hash;
}

bool vrms_remote_views_store(const char *path, const json_t *content, mode_t mode)
{
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(content, JSON_COMPACT);

	return text != NULL && vrms_file_write_text(path, text, mode, NULL) == 0;
}

/* Returns whether the file has the content now.  Somebody may have deleted it since `old`. */
static bool update(const char *path, const json_t *old, const json_t *content, mode_t mode)
{
	return (json_equal(old, content) && access(path, F_OK) == 0) ||
	       vrms_remote_views_store(path, content, mode);
}

/* A view that cannot be written is left out of `written`, so its old file is deleted. */
static void write_views(const struct vrms_remote_views *views, const struct vrms_cib *cib,
			json_t *written)
{
	uint32_t members = hash_members(views->hosts);

	(void)!vrms_file_mkdir_all(views->folder, 0700, NULL);
	VRMS_EACH_NODE (node, cib) {
		const char *name = node->name;

		if (node->kind != VRMS_CIB_NODE_REMOTE || strchr(name, '/')) {
			continue;
		}
		json_auto_t *view = describe_view(cib, node_at, members);
		g_autofree char *path = g_build_filename(views->folder, name, NULL);

		if (update(path, json_object_get(views->by_name, name), view, 0600)) {
			json_object_set(written, name, view);
		}
	}
}

/* The directory is read, because an earlier vm-watch may have left files in it. */
static void delete_other_views(const struct vrms_remote_views *views)
{
	g_autoptr(GDir) folder = g_dir_open(views->folder, 0, NULL);

	for (const char *name; folder != NULL && (name = g_dir_read_name(folder)) != NULL;) {
		if (!vrms_field_has(views->by_name, name)) {
			g_autofree char *path = g_build_filename(views->folder, name, NULL);

			(void)unlink(path);
		}
	}
}

void vrms_remote_views_write(struct vrms_remote_views *views, const struct vrms_cib *cib)
{
	json_t *written = json_object();

	if (cib != NULL && vrms_cib_count_nodes(cib, VRMS_CIB_NODE_REMOTE) == 0) {
		(void)unlink(views->hosts_path);
		json_decref(VRMS_TAKE(views->hosts));
	} else if (cib != NULL) {
		json_auto_t *hosts = vrms_remote_views_list_hosts(cib);

		if (update(views->hosts_path, views->hosts, hosts, 0644)) {
			json_decref(views->hosts);
			views->hosts = VRMS_TAKE(hosts);
		}
		if (vrms_cib_has_quorum(cib, false)) {
			write_views(views, cib, written);
		}
	}
	json_decref(views->by_name);
	views->by_name = written;
	delete_other_views(views);
}
