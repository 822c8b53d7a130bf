/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request that finds the addresses of this host's guests. */
#include <arpa/inet.h>
#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <net/if_arp.h>

#include "cli/domain/requests.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/xml.h"
#include "common/xml_read.h"

#define CONNECTED_AGENT "name='org.qemu.guest_agent.0' state='connected'"
#define AGENT_COMMAND   "{\"execute\":\"guest-network-get-interfaces\"}"

enum { AGENT_S = 2, ALL_AGENTS_MS = 10000, ADDRESSES_MAX = 8, ARP_BYTES_MAX = 4 << 20 };

/* The guest has chosen the text, so only a well-formed address passes.  A link-local one does not
 * help an administrator to reach the guest. */
static void add_address(json_t *addresses, const char *text)
{
	struct in6_addr address;
	bool is_useful = inet_pton(AF_INET6, text, &address) == 1
			     ? !IN6_IS_ADDR_LINKLOCAL(&address)
			     : inet_pton(AF_INET, text, &address) == 1;

	if (is_useful && json_array_size(addresses) < ADDRESSES_MAX &&
	    !vrms_field_lists(addresses, text)) {
		vrms_field_append(addresses, text);
	}
}

/* Adds the addresses that the guest agent names for one card.  Asking by the card leaves out the
 * guest's loopback and the bridges of its containers.
 * Source: "guest-network-get-interfaces" in the reference of QEMU's guest agent. */
static void add_from_agent(const json_t *reply, const char *mac, json_t *addresses)
{
	VRMS_EACH (link, json_object_get(reply, "return")) {
		if (vrms_field_is(link, "hardware-address", mac)) {
			VRMS_EACH (row, json_object_get(link, "ip-addresses")) {
				add_address(addresses, vrms_field_text(row, "ip-address"));
			}
		}
	}
}

/* The columns are the address, the hardware type, the flags and the MAC address (proc(5)). */
static void add_from_arp(const char *table, const char *mac, json_t *addresses)
{
	for (const char *line = table ?: ""; *line != '\0'; line = strchrnul(line + 1, '\n')) {
		char address[INET_ADDRSTRLEN], seen[18];
		unsigned int flags;

		if (sscanf(line, "%15s %*s %x %17s", address, &flags, seen) == 3 &&
		    (flags & ATF_COM) != 0 && strcmp(seen, mac) == 0) {
			add_address(addresses, address);
		}
	}
}

/* virDomainInterfaceAddresses() would wait for the agent without a time limit.  In libvirt 9.0 it
 * also fails to read the ARP table of a newer kernel, with "wrong nlmsg len". */
static json_t *find_addresses(virDomainPtr domain, bool asks_agent, const char *arp)
{
	char *text VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	char *said VRMS_CLEANUP(vrms_freep) =
	    asks_agent && strstr(text ?: "", CONNECTED_AGENT) != NULL
		? virDomainQemuAgentCommand(domain, AGENT_COMMAND, AGENT_S, 0)
		: NULL;
	json_auto_t *reply = json_loads(said ?: "", 0, NULL);
	json_t *addresses = json_array();

	VRMS_XML_FOR_EACH (card, vrms_xml_child(xmlDocGetRootElement(document), "devices"),
			   "interface") {
		const char *mac = vrms_xml_get(vrms_xml_child(card, "mac"), "address") ?: "-";

		if (reply != NULL) {
			add_from_agent(reply, mac, addresses);
		} else {
			add_from_arp(arp, mac, addresses);
		}
	}
	return addresses;
}

int vrms_request_addresses(struct vrms_request_call *call)
{
	virDomainPtr *domains VRMS_CLEANUP(vrms_freep) = NULL;
	int count =
	    virConnectListAllDomains(call->connection, &domains, VIR_CONNECT_LIST_DOMAINS_RUNNING);
	char *arp VRMS_CLEANUP(vrms_freep) = vrms_file_load(ARP_BYTES_MAX, "/proc/self/net/arp");
	int64_t until_ms = vrms_now_ms() + ALL_AGENTS_MS;
	json_t *guests = vrms_field_need(call->answer, "addresses", json_object);

	if (count < 0) {
		return vrms_error_set(call->error, -EIO, "libvirt: %s", virGetLastErrorMessage());
	}
	for (int i = 0; i < count; i++) {
		json_object_set_new(guests, virDomainGetName(domains[i]),
				    find_addresses(domains[i], vrms_now_ms() < until_ms, arp));
		virDomainFree(domains[i]);
	}
	return 0;
}
