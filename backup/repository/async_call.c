/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/async_call.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>

struct vrms_async {
	pthread_t thread;
	bool has_thread;
	bool is_ending;
	pthread_mutex_t lock; /* over all below */
	pthread_cond_t changed;
	vrms_async_call call; /* NULL: idle */
	void *context;
	int rc; /* first failure */
	struct vrms_error error;
};

struct vrms_async *vrms_async_new(void)
{
	struct vrms_async *async = calloc(1, sizeof(*async));

	if (async != NULL) {
		pthread_mutex_init(&async->lock, NULL);
		pthread_cond_init(&async->changed, NULL);
	}
	return async;
}

static void *work(void *argument)
{
	struct vrms_async *async = argument;

	pthread_mutex_lock(&async->lock);
	while (true) {
		struct vrms_error error = {0};
		int rc;

		while (async->call == NULL && !async->is_ending) {
			pthread_cond_wait(&async->changed, &async->lock);
		}
		if (async->call == NULL) {
			break;
		}
		pthread_mutex_unlock(&async->lock);
		rc = async->call(async->context, &error);
		pthread_mutex_lock(&async->lock);
		if (rc < 0) {
			async->rc = rc;
			async->error = error;
		}
		async->call = NULL;
		pthread_cond_broadcast(&async->changed);
	}
	pthread_mutex_unlock(&async->lock);
	return NULL;
}

void vrms_async_free(struct vrms_async *async)
{
	if (async == NULL) {
		return;
	}
	pthread_mutex_lock(&async->lock);
	async->is_ending = true;
	pthread_cond_broadcast(&async->changed);
	pthread_mutex_unlock(&async->lock);
	if (async->has_thread) {
		pthread_join(async->thread, NULL);
	}
	pthread_cond_destroy(&async->changed);
	pthread_mutex_destroy(&async->lock);
	free(async);
}

int vrms_async_start(struct vrms_async *async, vrms_async_call call, void *context,
		     struct vrms_error *error)
{
	int rc = vrms_async_wait(async, error);

	if (rc < 0) {
		return rc;
	}
	if (!async->has_thread) {
		async->has_thread = pthread_create(&async->thread, NULL, work, async) == 0;
	}
	if (!async->has_thread) {
		async->rc = call(context, &async->error);
		return 0;
	}
	pthread_mutex_lock(&async->lock);
	async->call = call;
	async->context = context;
	pthread_cond_broadcast(&async->changed);
	pthread_mutex_unlock(&async->lock);
	return 0;
}

int vrms_async_wait(struct vrms_async *async, struct vrms_error *error)
{
	int rc;

	pthread_mutex_lock(&async->lock);
	while (async->call != NULL) {
		pthread_cond_wait(&async->changed, &async->lock);
	}
	rc = async->rc;
	pthread_mutex_unlock(&async->lock);
	return rc < 0 ? vrms_error_set(error, rc, "%s", async->error.text) : 0;
}

void vrms_async_reset(struct vrms_async *async)
{
	async->rc = 0;
}

unsigned int vrms_async_run_threads(unsigned int wanted, void *(*run)(void *), void *argument)
{
	pthread_t threads[64];
	unsigned int started = 0;

	while (started < wanted && started < VRMS_COUNT_OF(threads) &&
	       pthread_create(&threads[started], NULL, run, argument) == 0) {
		started++;
	}
	for (unsigned int i = 0; i < started; i++) {
		pthread_join(threads[i], NULL);
	}
	return started;
}

struct each {
	int (*job)(void *context, size_t index, struct vrms_error *error);
	void *context;
	size_t count;
	struct vrms_error *error;
	atomic_size_t next;
	atomic_int rc;
};

static void *run_jobs(void *argument)
{
	struct each *each = argument;

	for (size_t i = each->next++; i < each->count; i = each->next++) {
		struct vrms_error why = {0};
		int none = 0, rc = each->job(each->context, i, &why);

		if (rc != 0 && atomic_compare_exchange_strong(&each->rc, &none, -abs(rc))) {
			vrms_error_set(each->error, -abs(rc), "%s", why.text);
		}
		if (rc < 0) {
			each->next = each->count;
		}
	}
	return NULL;
}

int vrms_async_each(unsigned int thread_count, size_t count,
		    int (*job)(void *context, size_t index, struct vrms_error *error),
		    void *context, struct vrms_error *error)
{
	struct each each = {job, context, count, error};

	if (vrms_async_run_threads(thread_count, run_jobs, &each) == 0) {
		run_jobs(&each);
	}
	return each.rc;
}
