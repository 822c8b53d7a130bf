/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/qemu_watch.h"

#include <string.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/thread.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/records/vm_cache.h"

enum { STACK_BYTES = 1 << 20, ROUND_MS = 5000, ANSWER_MS = 1000 };
enum silence { ANSWERS, OWES_OTHERS, OWES_US };

/* This question touches no disk, so it cannot stop a QEMU whose I/O thread waits for the storage
 * (qmp_query_iothreads() in QEMU's iothread.c). */
static void *ask(void *domain)
{
	virDomainIOThreadInfoPtr *threads VRMS_CLEANUP(vrms_freep) = NULL;
	int count = virDomainGetIOThreadInfo(domain, &threads, VIR_DOMAIN_AFFECT_LIVE);

	for (int i = 0; i < count; i++) {
		virDomainIOThreadInfoFree(threads[i]);
	}
	virDomainFree(domain);
	return NULL;
}

/* A question that stays open occupies a thread here and a worker of libvirtd.  So a QEMU gets one
 * at a time, and max_client_requests in libvirtd.conf limits the number of all of them. */
static enum silence find_silence(virDomainPtr domain, const char *last_mark)
{
	const struct vrms_thread_job job = {ask, domain, STACK_BYTES};
	virDomainControlInfo control;
	pthread_t thread;

	if (virDomainGetControlInfo(domain, &control, 0) < 0) {
		return ANSWERS;
	}
	if (control.state == VIR_DOMAIN_CONTROL_OCCUPIED && control.stateTime > ROUND_MS &&
	    strstr(last_mark, vrms_format(VRMS_VM_ASKED_LINE, virDomainGetName(domain)).text) !=
		NULL) {
		return OWES_US;
	}
	if (control.state != VIR_DOMAIN_CONTROL_OK) {
		return control.state == VIR_DOMAIN_CONTROL_OCCUPIED && control.stateTime > ANSWER_MS
			   ? OWES_OTHERS
			   : ANSWERS;
	}
	virDomainRef(domain);
	if (vrms_thread_start(&job, NULL, &thread, NULL) < 0) {
		virDomainFree(domain);
		return ANSWERS;
	}
	return vrms_thread_join_within(thread, ANSWER_MS) < 0 ? OWES_US : ANSWERS;
}

/* Returns false when libvirt has failed. */
static bool ask_all(virConnectPtr connection)
{
	virDomainPtr *domains VRMS_CLEANUP(vrms_freep) = NULL;
	int count =
	    virConnectListAllDomains(connection, &domains, VIR_CONNECT_LIST_DOMAINS_RUNNING);
	char *names VRMS_CLEANUP(vrms_freep) = vrms_xstrdup("");
	char *last VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(VRMS_VM_SILENT_BYTES_MAX, VRMS_VM_SILENT_MARK);

	for (int i = 0; i < count; i++) {
		enum silence silence = find_silence(domains[i], last ?: "");

		if (silence != ANSWERS) {
			vrms_xappendf(&names, "\n%s\n", virDomainGetName(domains[i]));
		}
		if (silence == OWES_US) {
			vrms_xappendf(&names, VRMS_VM_ASKED_LINE, virDomainGetName(domains[i]));
		}
		virDomainFree(domains[i]);
	}
	if (names[0] == '\0') {
		unlink(VRMS_VM_SILENT_MARK);
	} else {
		(void)!vrms_file_write_text(VRMS_VM_SILENT_MARK, names, 0644, NULL);
	}
	return count >= 0;
}

static void *run(void *uri)
{
	for (virConnectPtr connection = NULL;; vrms_sleep_ms(ROUND_MS)) {
		connection = connection != NULL ? connection : vrms_libvirt_connect_reader(uri);
		if (connection != NULL && !ask_all(connection)) {
			virConnectClose(VRMS_TAKE(connection));
		}
	}
	return NULL;
}

int vrms_qemu_watch_start(const char *uri, struct vrms_error *error)
{
	const struct vrms_thread_job job = {run, (void *)uri, STACK_BYTES};

	return vrms_thread_start(&job, NULL, NULL, error);
}
