/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_settings.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/san/san_unames.h"
#include "common/field.h"
#include "common/file.h"
#include "common/host.h"
#include "common/log.h"
#include "common/remote_hosts.h"
#include "san/members.h"
#include "san/wait.h"

enum { PASSWORD_BYTES_MAX = 256, NAME_BYTES = 256 };

void vrms_san_log(int priority, const char *line)
{
	static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;

	pthread_mutex_lock(&one_at_a_time);
	vrms_log(priority, "%s", line);
	pthread_mutex_unlock(&one_at_a_time);
}

static void tell(const char *line)
{
	vrms_san_log(LOG_NOTICE, line);
}

/* By corosync's name for this host, else Pacemaker's, else its own, with or without the domain. */
static const struct vrms_san_node *find_self(const struct vrms_san_cluster *cluster,
					     const char *in_ring)
{
	const char *host = vrms_host_name();
	char shorter[NAME_BYTES];

	snprintf(shorter, sizeof(shorter), "%.*s", (int)strcspn(host, "."), host);
	const char *const names[] = {in_ring, getenv("OCF_RESKEY_CRM_meta_on_node"), host, shorter};
	const struct vrms_san_node *self = NULL;

	for (size_t i = 0; i < VRMS_COUNT_OF(names) && self == NULL; i++) {
		self = names[i] != NULL ? vrms_san_node_find(cluster, names[i]) : NULL;
	}
	return self;
}

/* %n is the node's name, %c the cluster's. */
static int fill_template(const char *text, const char *node, const char *cluster, char *name,
			 struct vrms_error *error)
{
	size_t used = 0;

	for (const char *c = text; *c != '\0'; c++) {
		char one[2] = {*c, '\0'};
		const char *part = one;

		if (c[0] == '%' && (c[1] == 'n' || c[1] == 'c')) {
			part = *++c == 'n' ? node : cluster;
		}
		if (used + strlen(part) >= NAME_BYTES) {
			return vrms_error_set(error, -EINVAL, "initiator: \"%s\" gets too long",
					      text);
		}
		used += (size_t)sprintf(name + used, "%s", part);
	}
	name[used] = '\0';
	return 0;
}

static void add_if_remote(struct vrms_san_cluster *cluster, const char *name)
{
	json_auto_t *hosts = name == NULL ? NULL : vrms_remote_hosts();

	if (hosts != NULL && vrms_san_node_find(cluster, name) == NULL &&
	    vrms_field_true(vrms_field_find(hosts, "name", name), "remote")) {
		vrms_san_members_add_remote(cluster, name);
	}
}

static int read_cluster(const struct vrms_san_settings *settings, const char *node_name,
			struct vrms_san *san, struct vrms_error *error)
{
	struct vrms_san_cluster *cluster = &san->cluster;
	bool needs_ring = settings->cluster == NULL || settings->nodes == NULL;
	struct vrms_san_node in_ring = {.id = 0};
	int rc = vrms_san_members_read(cluster, needs_ring ? error : NULL);

	for (size_t i = 0; i < cluster->node_count; i++) {
		in_ring = cluster->nodes[i].id == cluster->own_id ? cluster->nodes[i] : in_ring;
	}
	rc = needs_ring ? rc : 0;
	if (rc == 0 && settings->cluster != NULL) {
		snprintf(cluster->name, sizeof(cluster->name), "%s", settings->cluster);
	}
	if (rc == 0 && settings->nodes != NULL) {
		rc = vrms_san_nodes_parse(settings->nodes, cluster, error);
	}
	if (settings->nodes == NULL) {
		add_if_remote(cluster, node_name);
	}
	san->self = find_self(cluster, in_ring.name);
	return rc < 0 ? rc
		      : vrms_san_keys_make((enum vrms_san_key_format)settings->key_format,
					   settings->keys, cluster, error);
}

static int read_password(const struct vrms_san_settings *settings, char **ret_password,
			 struct vrms_error *error)
{
	char *text = NULL;

	if (settings->chap_password_file == NULL) {
		*ret_password =
		    strdup(settings->chap_password != NULL ? settings->chap_password : "");
		return *ret_password != NULL ? 0 : -ENOMEM;
	}
	int rc =
	    vrms_file_read(settings->chap_password_file, PASSWORD_BYTES_MAX, &text, NULL, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "chap_password_file");
	}
	text[strcspn(text, "\r\n")] = '\0';
	*ret_password = text;
	return 0;
}

static int find_node(const char *name, struct vrms_san *san, struct vrms_error *error)
{
	if (name != NULL && vrms_san_node_find(&san->cluster, name) == NULL) {
		vrms_san_unames_read(&san->cluster);
	}
	san->node = name != NULL ? vrms_san_node_find(&san->cluster, name) : NULL;
	return name == NULL || san->node != NULL
		   ? 0
		   : vrms_error_set(error, -ENOENT, "no node \"%s\" in the cluster \"%s\"", name,
				    san->cluster.name);
}

/* Linux's target lets every session of an initiator write that has any key
 * (core_scsi3_pr_seq_non_holder()): the marker must not have the node's name. */
static int fill_initiators(const char *text, const char *node, const char *cluster,
			   struct vrms_san_initiators *names, struct vrms_error *error)
{
	int rc = fill_template(text, node, cluster, names->node, error);

	snprintf(names->marker, sizeof(names->marker), "%s.witness", names->node);
	return rc;
}

static int fill_access(const struct vrms_san_settings *settings, struct vrms_san *san,
		       struct vrms_error *error)
{
	const char *self = san->self != NULL ? san->self->name : vrms_host_name();
	int rc =
	    fill_initiators(settings->initiator, self, san->cluster.name, &san->of_self, error);
	if (rc == 0) {
		rc =
		    fill_initiators(settings->initiator, san->node != NULL ? san->node->name : self,
				    san->cluster.name, &san->of_node, error);
	}
	san->access = (struct vrms_san_access){
	    .initiators = {[VRMS_PR_CLUSTER] = san->of_self.node,
			   [VRMS_PR_NODE] = san->of_node.node,
			   [VRMS_PR_VICTIM] = san->of_node.node,
			   [VRMS_PR_MARKER] = san->of_node.marker},
	    .host_key = san->self != NULL ? san->self->key : 0,
	    .tell = tell,
	    .user = settings->chap_user,
	    .password = san->password,
	    .timeout_ms = settings->portal_timeout_ms,
	    .settle_ms = settings->settle_ms,
	    .clock = vrms_clock_system(),
	};
	return rc;
}

int vrms_san_make(const struct vrms_san_settings *settings, const char *node_name,
		  struct vrms_san *ret_san, struct vrms_error *error)
{
	memset(ret_san, 0, sizeof(*ret_san));
	ret_san->lets_foreign_be = settings->foreign_keys == VRMS_SAN_FOREIGN_ALLOW;
	ret_san->key_file = settings->key_file;
	ret_san->shares_keys = settings->keys != NULL || settings->key_format != VRMS_SAN_KEYS_OWN;
	int rc = vrms_san_luns_parse(settings->luns, &ret_san->luns, error);

	rc = rc < 0 ? rc : read_cluster(settings, node_name, ret_san, error);
	rc = rc < 0 ? rc : find_node(node_name, ret_san, error);
	rc = rc < 0 ? rc : read_password(settings, &ret_san->password, error);
	return rc < 0 ? rc : fill_access(settings, ret_san, error);
}

void vrms_san_turn_to_self(struct vrms_san *san)
{
	san->node = san->self;
	san->access.initiators[VRMS_PR_NODE] = san->of_self.node;
	san->access.initiators[VRMS_PR_VICTIM] = san->of_self.node;
	san->access.initiators[VRMS_PR_MARKER] = san->of_self.marker;
}

int vrms_san_make_own(const struct vrms_san_settings *settings, struct vrms_san *ret_san,
		      struct vrms_error *error)
{
	int rc = vrms_san_make(settings, NULL, ret_san, error);

	if (rc == 0 && ret_san->self == NULL) {
		return find_node(vrms_host_name(), ret_san, error);
	}
	vrms_san_turn_to_self(ret_san);
	return rc;
}

struct vrms_san vrms_san_impatient(const struct vrms_san *san)
{
	struct vrms_san copy = *san;

	copy.access.deadline_ms = 0;
	return copy;
}

void vrms_san_done(struct vrms_san *san)
{
	vrms_san_luns_done(&san->luns);
	free(san->password);
	san->password = NULL;
}

struct vrms_pr_job vrms_san_job(const struct vrms_san *san, enum vrms_pr_goal goal)
{
	struct vrms_pr_job job = {
	    .goal = goal,
	    .cluster_key = san->cluster.key,
	    .known = san->cluster.known,
	    .known_count = san->cluster.node_count * VRMS_SAN_KEYS_PER_NODE,
	    .lets_foreign_be = san->lets_foreign_be,
	};

	if (san->node != NULL) {
		job.subjects[0] = san->node->key;
		job.subjects[1] = san->node->guests_key;
		job.marker_key = san->node->marker_key;
	}
	memcpy(job.families, san->cluster.families, sizeof(job.families));
	return job;
}

static int look_once(const struct vrms_san_wait *wait, struct vrms_pr_view *ret_view,
		     struct vrms_error *error)
{
	int result = -EIO;

	for (unsigned path = 0; path < wait->lun->path_count && result < 0; path++) {
		struct vrms_san_session *session VRMS_CLEANUP(vrms_san_session_closep) = NULL;
		int rc = vrms_san_session_open(wait->lun, path, &wait->access, VRMS_PR_CLUSTER,
					       &session, error);

		rc = rc < 0 ? rc : vrms_san_session_read_keys(session, ret_view, error);
		result = rc < 0 && vrms_san_is_transient(result) ? result : rc;
	}
	return result;
}

int vrms_san_look_at(const struct vrms_san *san, const struct vrms_san_lun *lun,
		     struct vrms_pr_view *ret_view, struct vrms_error *error)
{
	struct vrms_san_wait wait = vrms_san_wait_begin(lun, &san->access);
	int rc;

	do {
		rc = look_once(&wait, ret_view, error);
	} while (vrms_san_wait_again(&wait, rc, error));
	return rc;
}

/* One LUN's share of the work. */
struct one {
	const struct vrms_san *san;
	size_t index;
	vrms_san_work *work;
	void *context;
	pthread_t thread;
	bool has_thread;
	int rc;
	struct vrms_error error;
};

static void *run_one(void *one_)
{
	struct one *one = one_;
	char name[NAME_BYTES];

	one->rc = one->work(one->san, one->index, one->context, &one->error);
	if (one->rc < 0) {
		vrms_san_lun_name(&one->san->luns.luns[one->index], name, sizeof(name));
		if (strncmp(one->error.text, name, strlen(name)) != 0) {
			vrms_error_wrap(&one->error, one->rc, "%s", name);
		}
	}
	return NULL;
}

static int summarize(const struct one *ones, size_t count, struct vrms_error *error)
{
	const struct one *first = NULL;
	size_t failed_count = 0;

	for (size_t i = 0; i < count; i++) {
		if (ones[i].rc < 0) {
			first = first == NULL ? &ones[i] : first;
			failed_count++;
		}
	}
	if (failed_count > 1) {
		return vrms_error_set(error, first->rc, "%.380s (and %zu more of %zu LUNs)",
				      first->error.text, failed_count - 1, count);
	}
	return first != NULL ? vrms_error_set(error, first->rc, "%s", first->error.text) : 0;
}

int vrms_san_each(const struct vrms_san *san, vrms_san_work *work, void *context,
		  struct vrms_error *error)
{
	struct one *ones VRMS_CLEANUP(vrms_freep) = calloc(san->luns.count, sizeof(*ones));

	if (ones == NULL) {
		return vrms_error_set(error, -ENOMEM, "no memory");
	}
	for (size_t i = 0; i < san->luns.count; i++) {
		ones[i] = (struct one){.san = san, .index = i, .work = work, .context = context};
		ones[i].has_thread = pthread_create(&ones[i].thread, NULL, run_one, &ones[i]) == 0;
		if (!ones[i].has_thread) {
			run_one(&ones[i]);
		}
	}
	for (size_t i = 0; i < san->luns.count; i++) {
		if (ones[i].has_thread) {
			pthread_join(ones[i].thread, NULL);
		}
	}
	return summarize(ones, san->luns.count, error);
}

static int run_job(const struct vrms_san *san, size_t index, void *goal, struct vrms_error *error)
{
	struct vrms_pr_job job = vrms_san_job(san, *(const enum vrms_pr_goal *)goal);

	return vrms_san_run(&san->luns.luns[index], &san->access, &job, error);
}

int vrms_san_run_all(const struct vrms_san *san, enum vrms_pr_goal goal, struct vrms_error *error)
{
	return vrms_san_each(san, run_job, &goal, error);
}

int vrms_san_start_behind(const char *command, const char *node, struct vrms_error *error)
{
	pid_t pid = vrms_fork(VRMS_SAN_DETACHED, NULL, error);

	if (pid == 0) {
		setenv("VRMS_FENCE_NODE", node, 1);
		execl("/bin/sh", "sh", "-c", command, NULL);
		_exit(EXIT_FAILURE);
	}
	return pid < 0 ? vrms_error_wrap(error, pid, "behind") : 0;
}
