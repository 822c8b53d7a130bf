/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * vm-watch's side that listens to libvirt, on a libvirt of this file: it counts who holds what.
 */
#include "quorum/watch/vm_watch.h"

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <poll.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "hypervisor/libvirt/domain_stats.h"
#include "hypervisor/records/start_mark.h"
#include "quorum/api/vm_socket.h"
#include "tests/unit/quorum/status_file.h"
#include "tests/unit/unit.h"

enum { CONNECTIONS_MAX = 8 };

/* What libvirt knows of a connection: it lives until nobody refers to it. */
struct _virConnect {
	atomic_int references;
	virConnectCloseFunc on_close;
	virConnectDomainEventCallback on_lifecycle;
	void *context;
};

struct _virDomain {
	const char *name;
	int id;
};

static struct _virConnect connections[CONNECTIONS_MAX];
static atomic_int opened;
static struct _virDomain vm1 = {"no such machine", 7};

/* ---- libvirt */

virConnectPtr virConnectOpenAuth(const char *name, virConnectAuthPtr auth, unsigned int flags)
{
	(void)name;
	(void)auth;
	(void)flags;
	int at = atomic_fetch_add(&opened, 1);

	if (at >= CONNECTIONS_MAX) {
		return NULL;
	}
	connections[at].references = 1;
	return &connections[at];
}

char *virDomainGetXMLDesc(virDomainPtr domain, unsigned int flags)
{
	(void)domain;
	(void)flags;
	return NULL;
}

int virConnectClose(virConnectPtr connection)
{
	return --connection->references;
}

int virConnectRegisterCloseCallback(virConnectPtr connection, virConnectCloseFunc function,
				    void *context, virFreeCallback release)
{
	(void)release;
	connection->on_close = function;
	connection->context = context;
	connection->references++;
	return 0;
}

int virConnectUnregisterCloseCallback(virConnectPtr connection, virConnectCloseFunc function)
{
	(void)function;
	connection->references--;
	return 0;
}

/* Old servers do not know all events. */
int virConnectDomainEventRegisterAny(virConnectPtr connection, virDomainPtr domain, int event,
				     virConnectDomainEventGenericCallback function, void *context,
				     virFreeCallback release)
{
	(void)domain;
	(void)context;
	(void)release;
	if (event == VIR_DOMAIN_EVENT_ID_LIFECYCLE) {
		connection->on_lifecycle = (virConnectDomainEventCallback)(void (*)(void))function;
	}
	if (event == VIR_DOMAIN_EVENT_ID_MEMORY_FAILURE) {
		return -1;
	}
	connection->references++;
	return event;
}

int virConnectDomainEventDeregisterAny(virConnectPtr connection, int id)
{
	ck_assert_int_ge(id, 0);
	connection->references--;
	return 0;
}

int virConnectSetKeepAlive(virConnectPtr connection, int interval_s, unsigned int count)
{
	(void)connection;
	(void)interval_s;
	(void)count;
	return 0;
}

int virConnectIsAlive(virConnectPtr connection)
{
	(void)connection;
	return 1;
}

int virConnectListAllDomains(virConnectPtr connection, virDomainPtr **ret_domains,
			     unsigned int flags)
{
	(void)connection;
	(void)flags;
	*ret_domains = calloc(2, sizeof(**ret_domains));
	(*ret_domains)[0] = &vm1;
	return 1;
}

int vrms_domain_stats_state(virDomainPtr domain, int *ret_state, int *ret_reason)
{
	(void)domain;
	*ret_state = VIR_DOMAIN_PAUSED;
	*ret_reason = VIR_DOMAIN_PAUSED_MIGRATION;
	return 0;
}

const char *virDomainGetName(virDomainPtr domain)
{
	return domain->name;
}

unsigned int virDomainGetID(virDomainPtr domain)
{
	return (unsigned)domain->id;
}

int virDomainFree(virDomainPtr domain)
{
	(void)domain;
	return 0;
}

const char *virGetLastErrorMessage(void)
{
	return "too many connections";
}

void virSetErrorFunc(void *context, virErrorFunc function)
{
	(void)context;
	(void)function;
}

int virEventRegisterDefaultImpl(void)
{
	return 0;
}

bool vrms_start_mark_waits(virDomainPtr domain, int state, struct vrms_start_mark *ret_mark)
{
	(void)domain;
	*ret_mark = (struct vrms_start_mark){.since_ms = 1, .awaited = "db cache"};
	return state == VIR_DOMAIN_PAUSED;
}

/* ---- what is heard */

/* The next word of that kind. */
static struct vrms_vm_message hear(int line, enum vrms_vm_message_kind kind)
{
	struct vrms_vm_message word;

	do {
		struct pollfd waited = {.fd = line, .events = POLLIN};

		ck_assert_int_eq(poll(&waited, 1, 20000), 1);
		ck_assert_int_eq(vrms_vm_socket_receive(line, &word), 0);
	} while (word.kind != kind);
	return word;
}

START_TEST(a_lost_connection_is_made_anew_and_let_go)
{
	int fds[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds), 0);
	ck_assert_int_eq(vrms_vm_watch_start("fake:///", fds[0], NULL), 0);
	for (int i = 0; i < 3; i++) {
		ck_assert(hear(fds[1], VRMS_VM_MESSAGE_LIBVIRT).yes);
		for (int before = 0; before < i; before++) {
			ck_assert_msg(connections[before].references == 0,
				      "%d still refer to a connection that is lost",
				      connections[before].references);
		}
		(void)hear(fds[1], VRMS_VM_MESSAGE_LIST_BEGIN);
		ck_assert_str_eq(hear(fds[1], VRMS_VM_MESSAGE_MOVING).domain, vm1.name);
		ck_assert_str_eq(hear(fds[1], VRMS_VM_MESSAGE_NOTE).text, "waits for db cache");
		ck_assert(hear(fds[1], VRMS_VM_MESSAGE_LIST_END).yes);
		connections[i].on_close(&connections[i], 0, connections[i].context);
		ck_assert(!hear(fds[1], VRMS_VM_MESSAGE_LIBVIRT).yes);
	}
}
END_TEST

static bool is_evidence(int line, int id, int event, int detail)
{
	struct _virDomain domain = {vm1.name, id};
	struct vrms_vm_message word;

	connections[0].on_lifecycle(&connections[0], &domain, event, detail,
				    connections[0].context);
	ck_assert_int_eq(vrms_vm_socket_receive(line, &word), 0);
	return word.kind == VRMS_VM_MESSAGE_EVIDENCE;
}

START_TEST(an_event_of_an_earlier_run_is_no_evidence)
{
	int fds[2];

	write_status(vm1.name, "<domstatus>\n<domain type='kvm' id='7'/></domstatus>");
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds), 0);
	ck_assert_int_eq(vrms_vm_watch_start("fake:///", fds[0], NULL), 0);
	(void)hear(fds[1], VRMS_VM_MESSAGE_LIST_END);
	ck_assert(
	    !is_evidence(fds[1], -1, VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_DESTROYED));
	ck_assert(!is_evidence(fds[1], 6, VIR_DOMAIN_EVENT_SUSPENDED,
			       VIR_DOMAIN_EVENT_SUSPENDED_IOERROR));
	ck_assert(
	    is_evidence(fds[1], 7, VIR_DOMAIN_EVENT_SUSPENDED, VIR_DOMAIN_EVENT_SUSPENDED_IOERROR));
	remove_status();
	ck_assert(
	    is_evidence(fds[1], -1, VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_DESTROYED));
}
END_TEST

UNIT_MAIN("quorum_vm_watch", an_event_of_an_earlier_run_is_no_evidence,
	  a_lost_connection_is_made_anew_and_let_go)
