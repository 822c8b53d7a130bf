/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_peers.h"

#include <ctype.h>
#include <errno.h>
#include <libvirt/libvirt.h>
#include <libxml/uri.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "common/parse.h"

VRMS_DEFINE_CLEANUP(xmlURI *, xmlFreeURI);
VRMS_DEFINE_CLEANUP(xmlChar *, xmlFree);

static int copy_uri(char ret_uri[VRMS_URI_BYTES], const char *text, struct vrms_error *error)
{
	if (strlen(text) >= VRMS_URI_BYTES) {
		return vrms_error_set(error, -ENAMETOOLONG, "\"%.64s...\" is too long for a URI",
				      text);
	}
	memcpy(ret_uri, text, strlen(text) + 1);
	return 0;
}

/* Puts `node` in place of every %n. */
static int fill_in_node(const char *pattern, const char *node, char ret_uri[VRMS_URI_BYTES],
			struct vrms_error *error)
{
	char text[VRMS_URI_BYTES];
	size_t used = 0;

	while (*pattern != '\0') {
		bool is_node = strncmp(pattern, "%n", 2) == 0;
		const char *piece = is_node ? node : pattern;
		size_t size = is_node ? strlen(node) : 1;

		if (used + size >= sizeof(text)) {
			return vrms_error_set(error, -ENAMETOOLONG, "URI for host \"%s\" too long",
					      node);
		}
		memcpy(text + used, piece, size);
		used += size;
		pattern += is_node ? 2 : 1;
	}
	text[used] = '\0';
	return copy_uri(ret_uri, text, error);
}

/* "node2.example.org" and "-mig" give "node2-mig.example.org". */
static int make_host(const struct vrms_vm_config *config, const char *node,
		     char ret_host[VRMS_URI_BYTES], struct vrms_error *error)
{
	const char *suffix = config->migration_network_suffix ?: "";
	int label = (int)strcspn(node, ".");
	int length =
	    snprintf(ret_host, VRMS_URI_BYTES, "%.*s%s%s", label, node, suffix, node + label);

	if (length < 0 || length >= VRMS_URI_BYTES) {
		return vrms_error_set(error, -ENAMETOOLONG, "name of host \"%s\" too long", node);
	}
	return 0;
}

/* Others are ignored, as ocf:heartbeat:VirtualDomain does. */
static bool is_user_name(const char *text)
{
	if (!vrms_param_is_set(text) || !islower((unsigned char)text[0])) {
		return false;
	}
	return text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-")] == '\0';
}

/* The URI is a shallow copy, so its fields can point to texts that libxml2 does not own. */
static int derive_uri(const struct vrms_vm_config *config, xmlURI uri, char *host,
		      xmlChar **ret_text)
{
	char scheme[VRMS_URI_BYTES];

	if (vrms_param_is_set(config->migration_transport)) {
		if (snprintf(scheme, sizeof(scheme), "%.*s+%s", (int)strcspn(uri.scheme, "+"),
			     uri.scheme, config->migration_transport) >= VRMS_URI_BYTES) {
			return -ENAMETOOLONG;
		}
		uri.scheme = scheme;
	}
	if (is_user_name(config->migration_user)) {
		uri.user = (char *)config->migration_user;
	}
	uri.server = host;
	*ret_text = xmlSaveUri(&uri);
	return *ret_text == NULL ? -ENOMEM : 0;
}

int vrms_vm_peer_uri(const struct vrms_vm_config *config, const char *local_uri, const char *node,
		     char ret_uri[VRMS_URI_BYTES], struct vrms_error *error)
{
	char host[VRMS_URI_BYTES];

	if (vrms_param_is_set(config->remoteuri)) {
		return fill_in_node(config->remoteuri, node, ret_uri, error);
	}

	xmlURI *uri VRMS_CLEANUP(xmlFreeURIp) = xmlParseURI(local_uri);
	if (uri == NULL || uri->scheme == NULL) {
		return vrms_error_set(error, -EINVAL, "hypervisor: \"%s\" is not a URI", local_uri);
	}
	int rc = make_host(config, node, host, error);
	if (rc < 0) {
		return rc;
	}
	xmlChar *text VRMS_CLEANUP(xmlFreep) = NULL;

	rc = derive_uri(config, *uri, host, &text);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "URI of host \"%s\"", node);
	}
	return copy_uri(ret_uri, (const char *)text, error);
}

static bool has_driver(const char *uri, const char *driver)
{
	size_t size = strlen(driver);

	return strncmp(uri, driver, size) == 0 && (uri[size] == ':' || uri[size] == '+');
}

/* Without a port the target's libvirt takes a free one of its own.
 * Source: qemuMigrationDstPrepareDirect(); qemu.conf, migration_port_min. */
static int make_migrate_uri(const char *local_uri, const char *host, int64_t port,
			    char ret_uri[VRMS_URI_BYTES], struct vrms_error *error)
{
	int length = 0;

	ret_uri[0] = '\0';
	if (has_driver(local_uri, "qemu") && port > 0) {
		length = snprintf(ret_uri, VRMS_URI_BYTES, "tcp://%s:%lld", host, (long long)port);
	} else if (has_driver(local_uri, "qemu")) {
		length = snprintf(ret_uri, VRMS_URI_BYTES, "tcp://%s", host);
	} else if (has_driver(local_uri, "xen")) {
		length = snprintf(ret_uri, VRMS_URI_BYTES, "%s", host);
	}
	if (length < 0 || length >= VRMS_URI_BYTES) {
		return vrms_error_set(error, -ENAMETOOLONG, "migration URI for \"%s\" too long",
				      host);
	}
	return 0;
}

static int use_pattern(const char *local_uri, const char *pattern, const char *node,
		       char ret_uri[VRMS_URI_BYTES], struct vrms_error *error)
{
	char text[VRMS_URI_BYTES];
	int rc = fill_in_node(pattern, node, text, error);

	if (rc < 0) {
		return rc;
	}
	/* libvirt's QEMU driver wants a scheme: "10.0.0.2" and "node2-mig:49200" have none.
	 * "tcp:node2:49152" is libvirt's old way to write it. */
	bool is_plain = has_driver(local_uri, "qemu") && strstr(text, "://") == NULL &&
			strncmp(text, "tcp:", 4) != 0;
	const char *colon = strchr(text, ':');
	bool is_ipv6 =
	    is_plain && text[0] != '[' && colon != NULL && strchr(colon + 1, ':') != NULL;
	int length = snprintf(ret_uri, VRMS_URI_BYTES, "%s%s%s%s", is_plain ? "tcp://" : "",
			      is_ipv6 ? "[" : "", text, is_ipv6 ? "]" : "");
	return length < VRMS_URI_BYTES ? 0
				       : vrms_error_set(error, -ENAMETOOLONG,
							"migration URI for \"%s\" too long", node);
}

int vrms_vm_migrate_uri(const struct vrms_vm_config *config, const char *local_uri,
			const char *node, const char *options_uri, char ret_uri[VRMS_URI_BYTES],
			struct vrms_error *error)
{
	char host[VRMS_URI_BYTES];
	int rc = make_host(config, node, host, error);

	if (rc < 0) {
		return rc;
	}
	const char *pattern =
	    vrms_param_is_set(config->migrateuri) ? config->migrateuri : options_uri;
	if (vrms_param_is_set(pattern)) {
		/* Source: what VirtualDomain does with %n; its documentation contradicts itself. */
		return use_pattern(local_uri, pattern,
				   vrms_param_is_set(config->remoteuri) ? node : host, ret_uri,
				   error);
	}
	if (!vrms_param_is_set(config->migration_network_suffix)) {
		ret_uri[0] = '\0';
		return 0;
	}
	return make_migrate_uri(local_uri, host, config->migrateport, ret_uri, error);
}

int vrms_vm_local_uri(struct vrms_vm *vm, char ret_uri[VRMS_URI_BYTES], struct vrms_error *error)
{
	if (vrms_param_is_set(vm->config->hypervisor)) {
		return copy_uri(ret_uri, vm->config->hypervisor, error);
	}
	return vm->hypervisor->ops->get_uri(vm->hypervisor, ret_uri, VRMS_URI_BYTES, error);
}

/* --- peers ----------------------------------------------------------------------------- */

enum {
	PEER_MS_MAX = 3000, /* each; and all together no more than this share of the time left: */
	PEERS_PERCENT = 25,
};

static int find_at_peer(struct vrms_vm *vm, const char *uri, int64_t deadline_ms,
			struct vrms_domain_view *ret_domain, struct vrms_error *error)
{
	struct vrms_hypervisor *peer = NULL;
	int rc = vm->hypervisor->migration->open_peer(vm->hypervisor, uri, &peer, error);

	if (rc < 0) {
		return rc;
	}
	peer->deadline_ms = deadline_ms;
	rc = peer->ops->find(peer, vm->ids[vm->id_count - 1].name, ret_domain, error);
	vm->hypervisor->migration->close_peer(peer);
	return rc;
}

static int ask_peer(struct vrms_vm *vm, const char *local_uri, const char *node,
		    int64_t deadline_ms, struct vrms_error *error)
{
	char uri[VRMS_URI_BYTES];
	struct vrms_error reason = {.text = ""};
	struct vrms_domain_view domain = {.present = false};
	int rc = vrms_vm_peer_uri(vm->config, local_uri, node, uri, error);

	if (rc < 0) {
		return rc;
	}
	rc = find_at_peer(vm, uri, deadline_ms, &domain, &reason);
	if (rc < 0) {
		vrms_log(LOG_NOTICE, "%s: host %s cannot be asked whether it runs there: %s",
			 vrms_vm_name(vm), node, reason.text);
		return 0;
	}
	if (domain.present && domain.state != VIR_DOMAIN_SHUTOFF) {
		return vrms_error_set(
		    error, -EBUSY, "\"%s\" (UUID %s) is active on host \"%s\": not started twice",
		    domain.id.name, domain.id.uuid, node);
	}
	return 0;
}

int vrms_vm_is_active_on(struct vrms_vm *vm, const char *node, int64_t deadline_ms)
{
	char local_uri[VRMS_URI_BYTES], uri[VRMS_URI_BYTES];
	struct vrms_domain_view domain = {.present = false};
	int rc = vrms_vm_local_uri(vm, local_uri, NULL);

	if (rc == 0) {
		rc = vrms_vm_peer_uri(vm->config, local_uri, node, uri, NULL);
	}
	if (rc == 0) {
		rc = find_at_peer(vm, uri, deadline_ms, &domain, NULL);
	}
	return rc < 0 ? rc : domain.present && domain.state != VIR_DOMAIN_SHUTOFF;
}

int vrms_vm_ask_peers(struct vrms_vm *vm, struct vrms_error *error)
{
	char local_uri[VRMS_URI_BYTES];

	if (!vrms_param_is_set(vm->config->peers)) {
		return 0;
	}
	int rc = vrms_vm_local_uri(vm, local_uri, error);
	const char *rest = vm->config->peers;
	int64_t last_ms = vrms_vm_share_ms(vm, PEERS_PERCENT);
	char node[PATH_MAX];

	while (rc == 0 && vrms_next_word(&rest, node, sizeof(node))) {
		int64_t until_ms = vrms_vm_now_ms(vm) + PEER_MS_MAX;

		if (strcmp(node, vm->call->node) == 0) {
			continue;
		}
		rc = ask_peer(vm, local_uri, node, until_ms < last_ms ? until_ms : last_ms, error);
	}
	return rc;
}
