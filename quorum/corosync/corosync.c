/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/corosync/corosync.h"

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/child.h"
#include "common/clock.h"
#include "quorum/corosync/corosync_versions.h"
#include "common/socket_peer.h"
#include "quorum/corosync/totem.h"

enum {
	QUEUE_MAX = 32,
	RETRY_MS = 10,
	NODES_MAX = VRMS_MEMBERS_MAX,
	VERSION_MS = 2000,
};

static const char group_name[] = "vrmsd";

struct vrms_corosync {
	qb_loop_t *loop;
	struct vrms_corosync_events events;
	cpg_handle_t cpg;
	quorum_handle_t quorum;
	cmap_handle_t cmap;
	int cpg_fd, quorum_fd, cmap_fd; /* -1: not open */
	uint32_t self;
	char name[VRMS_COROSYNC_NAME_BYTES];
	uint64_t life;
	uint8_t queue[QUEUE_MAX][VRMS_MESSAGE_BYTES];
	unsigned queue_count;
	bool refuses_reload;
	/* Kept, for cmap does not answer while corosync is forming a ring. */
	struct vrms_corosync_conf conf;
	qb_loop_timer_handle retry;
	bool is_retrying;
	struct {
		uint32_t node; /* 0: free */
		int64_t at_ms;
	} left[NODES_MAX];
};

static int failure(cs_error_t code, const char *what, struct vrms_error *error)
{
	return vrms_error_set(error, vrms_corosync_errno(code), "corosync: %s: %s", what,
			      cs_strerror(code));
}

static struct vrms_corosync *of_cpg(cpg_handle_t handle)
{
	void *context = NULL;

	(void)cpg_context_get(handle, &context);
	return context;
}

static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node,
		       uint32_t pid, void *bytes, size_t size)
{
	struct vrms_corosync *cluster = of_cpg(handle);
	struct vrms_message message;

	(void)group;
	(void)pid;
	if (vrms_message_decode(bytes, size, &message) == 0) {
		cluster->events.message(cluster->events.context, node, &message);
	}
}

static void on_group(cpg_handle_t handle, const struct cpg_name *group,
		     const struct cpg_address *members, size_t count,
		     const struct cpg_address *left, size_t left_count,
		     const struct cpg_address *joined, size_t joined_count)
{
	struct vrms_corosync *cluster = of_cpg(handle);
	uint32_t nodes[NODES_MAX];
	unsigned node_count = 0;

	(void)group;
	(void)left;
	(void)left_count;
	(void)joined;
	(void)joined_count;
	for (size_t i = 0; i < count && node_count < NODES_MAX; i++) {
		nodes[node_count++] = members[i].nodeid;
	}
	cluster->events.group(cluster->events.context, nodes, node_count);
}

static void on_ring(cpg_handle_t handle, struct cpg_ring_id ring_id, uint32_t count,
		    const uint32_t *members)
{
	struct vrms_corosync *cluster = of_cpg(handle);
	struct vrms_ring_id ring = {.node = ring_id.nodeid, .sequence = ring_id.seq};

	cluster->events.ring(cluster->events.context, &ring, members,
			     count < NODES_MAX ? count : NODES_MAX);
}

static void on_quorum(quorum_handle_t handle, uint32_t quorate, uint64_t ring_sequence,
		      uint32_t count, uint32_t *members)
{
	const void *context = NULL;

	(void)ring_sequence;
	(void)count;
	(void)members;
	if (quorum_context_get(handle, &context) == CS_OK && context != NULL) {
		const struct vrms_corosync *cluster = context;

		cluster->events.quorum(cluster->events.context, quorate != 0);
	}
}

static void on_token(cmap_handle_t handle, cmap_track_handle_t track, int32_t event,
		     const char *key, struct cmap_notify_value value,
		     struct cmap_notify_value old_value, void *context)
{
	struct vrms_corosync *cluster = context;
	uint32_t token_ms;

	(void)handle;
	(void)track;
	(void)event;
	(void)key;
	(void)old_value;
	/* Not asked for: cmap may not answer now. */
	if (value.type == CMAP_VALUETYPE_UINT32 && value.len == sizeof(token_ms)) {
		memcpy(&token_ms, value.data, sizeof(token_ms));
		cluster->events.token(cluster->events.context, token_ms);
	}
}

int64_t vrms_corosync_take_absence_ms(struct vrms_corosync *cluster, uint32_t node)
{
	for (unsigned i = 0; i < NODES_MAX; i++) {
		if (cluster->left[i].node == node) {
			cluster->left[i].node = 0;
			return vrms_now_ms() - cluster->left[i].at_ms;
		}
	}
	return 0;
}

/* Corosync sets a member's status as soon as a ring has formed (confchg_fn() in exec/main.c). */
static void on_member(cmap_handle_t handle, cmap_track_handle_t track, int32_t event,
		      const char *key, struct cmap_notify_value value,
		      struct cmap_notify_value old_value, void *context)
{
	struct vrms_corosync *cluster = context;
	bool has_left = value.len == sizeof("left") && memcmp(value.data, "left", value.len) == 0;
	unsigned node;

	(void)handle;
	(void)track;
	(void)event;
	(void)old_value;
	if (sscanf(key, "runtime.members.%u.", &node) != 1) {
		return;
	}
	(void)vrms_corosync_take_absence_ms(cluster, node);
	for (unsigned i = 0; has_left && i < NODES_MAX; i++) {
		if (cluster->left[i].node == 0) {
			cluster->left[i].node = node;
			cluster->left[i].at_ms = vrms_now_ms();
			return;
		}
	}
}

/* Ends with the handle freed: the caller of a dispatch must not touch it any more. */
static int32_t give_up(struct vrms_corosync *cluster)
{
	struct vrms_corosync_events events = cluster->events;

	vrms_corosync_free(cluster);
	events.lost(events.context);
	return -1;
}

static int32_t dispatch(int32_t fd, int32_t revents, void *context)
{
	struct vrms_corosync *cluster = context;
	cs_error_t code = CS_OK;

	if ((revents & (POLLHUP | POLLERR | POLLNVAL)) != 0) {
		return give_up(cluster);
	}
	if (fd == cluster->cpg_fd) {
		code = cpg_dispatch(cluster->cpg, CS_DISPATCH_ALL);
	} else if (fd == cluster->quorum_fd) {
		code = quorum_dispatch(cluster->quorum, CS_DISPATCH_ALL);
	} else {
		code = cmap_dispatch(cluster->cmap, CS_DISPATCH_ALL);
	}
	if (code != CS_OK && code != CS_ERR_TRY_AGAIN) {
		return give_up(cluster);
	}
	return 0;
}

static int watch(struct vrms_corosync *cluster, int fd, struct vrms_error *error)
{
	int rc = qb_loop_poll_add(cluster->loop, QB_LOOP_HIGH, fd, POLLIN, cluster, dispatch);

	return rc < 0 ? vrms_error_errno(error, rc, "main loop") : 0;
}

static int open_cpg(struct vrms_corosync *cluster, struct vrms_error *error)
{
	cpg_model_v1_data_t model = {
	    .cpg_deliver_fn = on_message,
	    .cpg_confchg_fn = on_group,
	    .cpg_totem_confchg_fn = on_ring,
	    .flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF,
	};
	struct cpg_name group = {.length = sizeof(group_name) - 1};
	int fd;
	cs_error_t code =
	    cpg_model_initialize(&cluster->cpg, CPG_MODEL_V1, (cpg_model_data_t *)&model, cluster);

	if (code != CS_OK) {
		return failure(code, "connect to cpg", error);
	}
	memcpy(group.value, group_name, group.length);
	code = cpg_local_get(cluster->cpg, &cluster->self);
	code = code == CS_OK ? cpg_fd_get(cluster->cpg, &fd) : code;
	code = code == CS_OK ? cpg_join(cluster->cpg, &group) : code;
	if (code != CS_OK) {
		cpg_finalize(cluster->cpg);
		return failure(code, "join the group", error);
	}
	cluster->cpg_fd = fd;
	return watch(cluster, fd, error);
}

static int open_quorum(struct vrms_corosync *cluster, struct vrms_error *error)
{
	quorum_callbacks_t callbacks = {.quorum_notify_fn = on_quorum};
	uint32_t type;
	int fd;
	cs_error_t code = quorum_initialize(&cluster->quorum, &callbacks, &type);

	if (code != CS_OK) {
		return failure(code, "connect to quorum", error);
	}
	code = quorum_context_set(cluster->quorum, cluster);
	code = code == CS_OK ? quorum_fd_get(cluster->quorum, &fd) : code;
	code = code == CS_OK
		   ? quorum_trackstart(cluster->quorum, CS_TRACK_CURRENT | CS_TRACK_CHANGES)
		   : code;
	if (code != CS_OK) {
		quorum_finalize(cluster->quorum);
		return failure(code, "follow quorum", error);
	}
	cluster->quorum_fd = fd;
	return watch(cluster, fd, error);
}

/* The key is 1 while corosync reads its file, and 0 afterwards. */
static void on_reload(cmap_handle_t handle, cmap_track_handle_t track, int32_t event,
		      const char *key, struct cmap_notify_value value,
		      struct cmap_notify_value old_value, void *context)
{
	struct vrms_corosync *cluster = context;

	(void)track;
	(void)event;
	(void)key;
	(void)old_value;
	if (value.type == CMAP_VALUETYPE_UINT8 && value.len == 1 &&
	    *(const uint8_t *)value.data == 0) {
		vrms_corosync_conf_read(handle, cluster->self, cluster->refuses_reload,
					&cluster->conf);
		cluster->events.reloaded(cluster->events.context);
	}
}

static bool does_refuse_reload(void)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	return VRMS_CHILD_RUN(VERSION_MS, &result, NULL, "corosync", "-v") == 0 &&
	       result.output != NULL && vrms_corosync_refuses_reload(result.output);
}

static int open_cmap(struct vrms_corosync *cluster, struct vrms_error *error)
{
	char *name VRMS_CLEANUP(vrms_freep) = NULL;
	cmap_track_handle_t track;
	int fd;
	cs_error_t code = cmap_initialize(&cluster->cmap);

	if (code != CS_OK) {
		return failure(code, "connect to cmap", error);
	}
	code = cmap_fd_get(cluster->cmap, &fd);
	code = code == CS_OK
		   ? cmap_track_add(cluster->cmap, "runtime.config.totem.token",
				    CMAP_TRACK_MODIFY | CMAP_TRACK_ADD, on_token, cluster, &track)
		   : code;
	code = code == CS_OK
		   ? cmap_track_add(cluster->cmap, "config.totemconfig_reload_in_progress",
				    CMAP_TRACK_MODIFY | CMAP_TRACK_ADD, on_reload, cluster, &track)
		   : code;
	if (code == CS_OK) {
		code = cmap_track_add(cluster->cmap, "runtime.members.",
				      CMAP_TRACK_MODIFY | CMAP_TRACK_PREFIX, on_member, cluster,
				      &track);
	}
	if (code != CS_OK) {
		cmap_finalize(cluster->cmap);
		return failure(code, "follow the token", error);
	}
	if (cmap_get_string(cluster->cmap, "totem.cluster_name", &name) == CS_OK) {
		snprintf(cluster->name, sizeof(cluster->name), "%s", name);
	}
	cluster->refuses_reload = does_refuse_reload();
	cluster->cmap_fd = fd;
	int rc = watch(cluster, fd, error);

	return rc < 0 ? rc : vrms_totem_life(cluster->cmap, &cluster->life, error);
}

int vrms_corosync_open(qb_loop_t *loop, const struct vrms_corosync_events *events,
		       struct vrms_corosync **ret_cluster, struct vrms_error *error)
{
	struct vrms_corosync *cluster VRMS_CLEANUP(vrms_corosync_freep) =
	    calloc(1, sizeof(*cluster));

	if (cluster == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (!vrms_ipc_is_corosync_trusted()) {
		return vrms_error_set(error, -ENOTCONN, "no corosync of root runs here");
	}
	cluster->loop = loop;
	cluster->events = *events;
	cluster->cpg_fd = cluster->quorum_fd = cluster->cmap_fd = -1;
	int rc = open_cmap(cluster, error);

	rc = rc < 0 ? rc : open_quorum(cluster, error);
	rc = rc < 0 ? rc : open_cpg(cluster, error);
	if (rc < 0) {
		return rc;
	}
	vrms_corosync_conf_read(cluster->cmap, cluster->self, cluster->refuses_reload,
				&cluster->conf);
	*ret_cluster = VRMS_TAKE(cluster);
	return 0;
}

void vrms_corosync_free(struct vrms_corosync *cluster)
{
	if (cluster == NULL) {
		return;
	}
	if (cluster->is_retrying) {
		qb_loop_timer_del(cluster->loop, cluster->retry);
	}
	if (cluster->cpg_fd >= 0) {
		qb_loop_poll_del(cluster->loop, cluster->cpg_fd);
		cpg_finalize(cluster->cpg);
	}
	if (cluster->quorum_fd >= 0) {
		qb_loop_poll_del(cluster->loop, cluster->quorum_fd);
		quorum_finalize(cluster->quorum);
	}
	if (cluster->cmap_fd >= 0) {
		qb_loop_poll_del(cluster->loop, cluster->cmap_fd);
		cmap_finalize(cluster->cmap);
	}
	free(cluster);
}

uint64_t vrms_corosync_life(const struct vrms_corosync *cluster)
{
	return cluster->life;
}

uint32_t vrms_corosync_self(const struct vrms_corosync *cluster)
{
	return cluster->self;
}

const char *vrms_corosync_name(const struct vrms_corosync *cluster)
{
	return cluster->name;
}

void vrms_corosync_node_name(const struct vrms_corosync *cluster, uint32_t node,
			     char name[VRMS_COROSYNC_NAME_BYTES])
{
	for (unsigned i = 0; i < cluster->conf.host_count; i++) {
		const struct vrms_corosync_host *host = &cluster->conf.hosts[i];

		if (host->node == node && host->name[0] != '\0') {
			memcpy(name, host->name, VRMS_COROSYNC_NAME_BYTES);
			return;
		}
	}
	const struct vrms_corosync_events *events = &cluster->events;

	snprintf(name, VRMS_COROSYNC_NAME_BYTES, "%u", node);
	const char *known = events->name_of != NULL ? events->name_of(events->context, name) : NULL;

	if (known != NULL) {
		snprintf(name, VRMS_COROSYNC_NAME_BYTES, "%s", known);
	}
}

static int send_bytes(struct vrms_corosync *cluster, uint8_t *bytes)
{
	struct iovec piece = {.iov_base = bytes, .iov_len = VRMS_MESSAGE_BYTES};

	return vrms_corosync_errno(cpg_mcast_joined(cluster->cpg, CPG_TYPE_AGREED, &piece, 1));
}

/* In order: a report must not overtake an older one. */
static void flush(void *context)
{
	struct vrms_corosync *cluster = context;

	cluster->is_retrying = false;
	while (cluster->queue_count > 0 && send_bytes(cluster, cluster->queue[0]) == 0) {
		cluster->queue_count--;
		memmove(cluster->queue[0], cluster->queue[1],
			cluster->queue_count * sizeof(cluster->queue[0]));
	}
	if (cluster->queue_count > 0) {
		cluster->is_retrying =
		    qb_loop_timer_add(cluster->loop, QB_LOOP_HIGH, RETRY_MS * 1000000ULL, cluster,
				      flush, &cluster->retry) == 0;
	}
}

int vrms_corosync_send(struct vrms_corosync *cluster, const struct vrms_message *message)
{
	if (cluster->queue_count == QUEUE_MAX) {
		return -EAGAIN;
	}
	vrms_message_encode(message, cluster->queue[cluster->queue_count++]);
	if (!cluster->is_retrying) {
		flush(cluster);
	}
	return 0;
}

int vrms_corosync_send_now(struct vrms_corosync *cluster, const struct vrms_message *message)
{
	uint8_t bytes[VRMS_MESSAGE_BYTES];

	vrms_message_encode(message, bytes);
	return send_bytes(cluster, bytes);
}

int vrms_corosync_apply_token(struct vrms_corosync *cluster, int64_t token_ms,
			      struct vrms_error *error)
{
	return vrms_totem_apply(cluster->cmap, token_ms, error);
}

void vrms_corosync_forget_token(struct vrms_corosync *cluster)
{
	vrms_totem_forget(cluster->cmap);
}

int vrms_corosync_tokens(struct vrms_corosync *cluster, int64_t *ret_applied_ms,
			 int64_t *ret_configured_ms, struct vrms_error *error)
{
	int rc = vrms_totem_read(cluster->cmap, ret_applied_ms, error);

	return rc < 0 ? rc : vrms_totem_configured(cluster->cmap, ret_configured_ms, error);
}

const struct vrms_corosync_conf *vrms_corosync_conf(const struct vrms_corosync *cluster)
{
	return &cluster->conf;
}

int vrms_corosync_reload(struct vrms_error *error)
{
	corosync_cfg_handle_t cfg;
	corosync_cfg_callbacks_t callbacks = {0};
	cs_error_t code = corosync_cfg_initialize(&cfg, &callbacks);

	if (code != CS_OK) {
		return failure(code, "connect to cfg", error);
	}
	code = corosync_cfg_reload_config(cfg);
	corosync_cfg_finalize(cfg);
	return code == CS_OK ? 0 : failure(code, "reload", error);
}
