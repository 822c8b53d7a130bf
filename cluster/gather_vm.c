/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/gather_vm.h"

#include <errno.h>

#include "agents/vm/vm_peers.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/field.h"
#include "common/host.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_current.h"

enum { ASK_MS = 90000 };

static const char *common_param(const struct vrms_cib *cib, const char *name)
{
	const char *common = NULL;

	VRMS_EACH_VM (i, cib) {
		const char *value = vrms_cib_param(cib, i, VRMS_CIB_NONE, name);

		if (value == NULL || (common != NULL && strcmp(common, value) != 0)) {
			return NULL;
		}
		common = value;
	}
	return common;
}

json_t *vrms_gather_vm_params(const struct vrms_cib *cib, int resource)
{
	static const char *const names[] = {"hypervisor",     "migration_transport",
					    "migration_user", "migration_network_suffix",
					    "remoteuri",      "migrateuri",
					    "migration_p2p",  "migration_tunnelled",
					    "migration_tls",  "start_resources"};
	json_t *params = json_object();

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		const char *value = resource < 0
					? common_param(cib, names[i])
					: vrms_cib_param(cib, resource, VRMS_CIB_NONE, names[i]);

		json_object_set_new(params, names[i], json_string(value));
	}
	return params;
}

struct vrms_vm_hosts vrms_other_hosts(const struct vrms_cib *cib, const json_t *params)
{
	cib = vrms_cib_is_file() ? NULL : cib;
	return (struct vrms_vm_hosts){cib, cib != NULL ? vrms_own_name(cib) : vrms_host_name(),
				      params, .wants_offline = true, .are_others = true};
}

bool vrms_host_only_votes(const struct vrms_cib *cib, const char *host)
{
	int node = cib == NULL ? VRMS_CIB_NONE : vrms_cib_find_node(cib, host);

	return node >= 0 && vrms_cib_only_votes(cib, node);
}

static const char *param(const json_t *params, const char *name)
{
	return json_string_value(json_object_get(params, name));
}

int vrms_gather_vm_uri(const json_t *params, const char *host, char **ret_uri,
		       struct vrms_error *error)
{
	const struct vrms_vm_config config = {
	    .remoteuri = param(params, "remoteuri"),
	    .migration_transport = param(params, "migration_transport"),
	    .migration_user = param(params, "migration_user"),
	    .migration_network_suffix = param(params, "migration_network_suffix"),
	};
	char uri[VRMS_URI_BYTES];
	int rc = vrms_vm_peer_uri(&config, param(params, "hypervisor") ?: "qemu:///system", host,
				  uri, error);

	if (rc == 0) {
		*ret_uri = vrms_xstrdup(uri);
	}
	return rc;
}

static void ask_libvirt(const struct vrms_vm_hosts *hosts, const char *host, const json_t *request,
			struct vrms_replies *replies)
{
	json_auto_t *arguments = json_copy((json_t *)request);
	const struct vrms_question question = {"vm", arguments,
					       vrms_field_int(request, "timeout_ms"), host,
					       .route = VRMS_VIA_CHILD};
	char *uri VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error why;

	if (strcasecmp(host, hosts->here) != 0) {
		if (vrms_gather_vm_uri(hosts->params, host, &uri, &why) < 0) {
			vrms_replies_fail(replies, host, -EINVAL, why.text);
			return;
		}
		json_object_update_new(arguments,
				       VRMS_ALLOCATED(json_pack("{ss sb}", "uri",
								vrms_replies_text(replies, uri),
								"afar", true)));
	}
	vrms_gather(&question, replies, NULL);
}

/* Appends the host's reply to `chosen`, after asking its libvirt if vrmsd has brought no answer. */
static void choose(const struct vrms_vm_hosts *hosts, const char *host, const json_t *request,
		   struct vrms_replies *all, struct vrms_replies *chosen)
{
	struct vrms_reply reply = *vrms_replies_find(all, host);

	if (hosts->are_others && all->alone != NULL &&
	    !vrms_field_has(hosts->params, "remoteuri") &&
	    !vrms_field_has(hosts->params, "migration_transport")) {
		chosen->alone = all->alone;
		return;
	}
	if (reply.answer == NULL && !reply.is_direct) {
		ask_libvirt(hosts, host, request, all);
		reply = *vrms_replies_find(all, host);
	}
	if (reply.is_direct && reply.rc == -ENOENT && hosts->are_others) {
		chosen->alone = all->alone ?: reply.failure;
		return;
	}
	if (reply.is_direct && reply.rc == -ETIMEDOUT) {
		reply.failure = "libvirt or the storage does not answer";
	}
	reply.host = vrms_replies_text(all, host);
	reply.is_self = strcasecmp(host, hosts->here) == 0;
	*VRMS_APPEND(chosen->rows, chosen->count) = reply;
}

void vrms_gather_vm(const struct vrms_vm_hosts *hosts, const char *host, json_t *request,
		    struct vrms_replies *ret_replies)
{
	struct vrms_replies all VRMS_CLEANUP(vrms_replies_done) = {0};
	const struct vrms_cib *cib = hosts->cib;
	bool needs_vrmsd = host == NULL ? cib != NULL : strcasecmp(host, hosts->here) != 0;
	struct vrms_error why;

	json_object_update_missing_new(request, json_pack("{ss* si}", "uri",
							  param(hosts->params, "hypervisor"),
							  "timeout_ms", ASK_MS));
	const struct vrms_question question = {"vm", request, vrms_field_int(request, "timeout_ms"),
					       host, cib};

	if (needs_vrmsd && vrms_gather(&question, &all, &why) < 0 && host != NULL) {
		vrms_replies_fail(&all, host, -EREMOTEIO, why.text);
	}
	*ret_replies = (struct vrms_replies){0};
	if (host != NULL || !hosts->are_others) {
		choose(hosts, host ?: hosts->here, request, &all, ret_replies);
	}
	for (int i = 0; host == NULL && cib != NULL && i < vrms_cib_node_count(cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(cib, i);

		if (node->is_online && node->kind != VRMS_CIB_NODE_GUEST &&
		    strcasecmp(node->name, hosts->here) != 0) {
			choose(hosts, node->name, request, &all, ret_replies);
		}
	}
	VRMS_EACH_REPLY (reply, &all) {
		if (hosts->wants_offline && !reply->is_self && reply->failure == NULL &&
		    vrms_replies_find(ret_replies, reply->host)->host == NULL) {
			*VRMS_APPEND(ret_replies->rows, ret_replies->count) =
			    (struct vrms_reply){reply->host, reply->answer, .is_offline = true};
		}
	}
	ret_replies->owned = VRMS_TAKE(all.owned);
}
