/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/rehearse.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "backup/disk/restore.h"
#include "backup/vm/live.h"
#include "backup/vm/test_folder.h"
#include "backup/vm/vm_state.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/units.h"
#include "common/utf8.h"
#include "common/xml_read.h"
#include "hypervisor/domain_xml.h"

/* The command holds a lock, so all domains and networks with this prefix are its own. */
#define PREFIX "vrms-rehearsal-"

enum { PING_S = 1, THREADS = 4 };

struct guest {
	const struct vrms_recovery_vm *vm;
	struct vrms_test_folder folder;
	struct vrms_overlays overlays;
	struct vrms_live *live; /* NULL while it does not run */
	char *console;
	bool has_agent;
	int64_t start_ms;
	bool is_decided;
};

struct run {
	struct vrms_recovery *recovery;
	const struct vrms_rehearsal *rehearsal;
	struct guest *guests;
	json_t *networks; /* {the new network: the isolated one} */
	json_t *results;
	uint64_t free_bytes;
	bool has_failed;
};

/* ---- Networks */

/* libvirt cannot tie a network to a connection, so those of a killed run are removed here too. */
static void remove_networks(virConnectPtr libvirt)
{
	virNetworkPtr *networks = NULL;
	int count =
	    virConnectListAllNetworks(libvirt, &networks, VIR_CONNECT_LIST_NETWORKS_TRANSIENT);

	for (int i = 0; i < count; i++) {
		if (strncmp(virNetworkGetName(networks[i]), PREFIX, strlen(PREFIX)) == 0) {
			(void)!virNetworkDestroy(networks[i]);
		}
		virNetworkFree(networks[i]);
	}
	free(networks);
}

/* A network without <forward> and <ip> connects its guests only with each other.  Source: libvirt's
 * formatnetwork, "Network config with no gateway addresses". */
static int isolate(struct run *run, const char *network, struct vrms_error *error)
{
	if (json_object_get(run->networks, network) == NULL) {
		char *name VRMS_CLEANUP(vrms_freep) =
		    vrms_xasprintf(PREFIX "%zu", json_object_size(run->networks) + 1);
		char *xml VRMS_CLEANUP(vrms_freep) = vrms_xasprintf(
		    "<network ipv6='yes'><name>%s</name><bridge stp='off'/></network>", name);
		virNetworkPtr made = virNetworkCreateXML(run->recovery->libvirt, xml);

		if (made == NULL) {
			return vrms_error_wrap(error, vrms_live_error(-EIO, error),
					       "the isolated network");
		}
		virNetworkFree(made);
		json_object_set_new(run->networks, network, json_string(name));
	}
	return 0;
}

static int add_interfaces(struct run *run, const xmlNode *saved, xmlNode *root,
			  struct vrms_error *error)
{
	VRMS_XML_FOR_EACH (old, vrms_xml_child(saved, "devices"), "interface") {
		char *network VRMS_CLEANUP(vrms_freep) = vrms_recovery_network_of(old);
		const char *tag =
		    vrms_xml_get(vrms_xml_child(vrms_xml_child(old, "vlan"), "tag"), "id");

		vrms_xappendf(&network, " %s", tag ?: "");
		int rc = isolate(run, network, error);

		if (rc < 0) {
			return rc;
		}
		xmlNode *card = vrms_xml_add(vrms_xml_child(root, "devices"), "interface", "type",
					     "network", NULL);

		vrms_xml_add(card, "source", "network", vrms_field_text(run->networks, network),
			     NULL);
		vrms_xml_add_copy(card, vrms_xml_child(old, "mac"));
		vrms_xml_add_copy(card, vrms_xml_child(old, "model"));
		/* Guests name a card by its PCI address. */
		vrms_xml_add_copy(card, vrms_xml_find(old, "address", "type", "pci"));
	}
	VRMS_XML_FOR_EACH (old, vrms_xml_child(saved, "devices"), "controller") {
		if (vrms_xml_has(old, "type", "pci")) {
			vrms_xml_add_copy(vrms_xml_child(root, "devices"), old);
		}
	}
	return 0;
}

/* ---- One guest */

static void end_guest(struct run *run, struct guest *guest)
{
	if (guest->live != NULL) {
		(void)!vrms_live_destroy(guest->live, NULL); /* Closing it ends it in any case. */
		vrms_live_close(VRMS_TAKE(guest->live));
		run->free_bytes += guest->vm->memory_bytes;
	}
	vrms_overlays_done(&guest->overlays);
	vrms_test_folder_remove(&guest->folder);
	free(VRMS_TAKE(guest->console));
}

static void decide(struct run *run, struct guest *guest, const char *result, const char *text)
{
	char *mended VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(text);

	vrms_utf8_mend(mended);
	json_t *row = json_pack("{s:s, s:s, s:s, s:I, s:s}", "vm", guest->vm->name, "point",
				guest->vm->section->point ?: "", "result", result, "took_ms",
				(json_int_t)(vrms_now_ms() - guest->start_ms), "text", mended);

	run->has_failed |= strcmp(result, "failed") == 0 || row == NULL;
	json_array_append_new(run->results, row);
	guest->is_decided = true;
	vrms_recovery_say(run->recovery, "%s %s: %s", guest->vm->name, result, text);
}

static int make_disks(const struct run *run, struct guest *guest, const char *name,
		      char **ret_nvram, struct vrms_error *error)
{
	const struct vrms_point *point = &guest->vm->point;
	const struct vrms_overlays_place place = {guest->folder.path, "disk", name,
						  run->recovery->connect};
	struct vrms_serve serve = run->recovery->serve;
	int rc = vrms_test_folder_make(run->rehearsal->scratch, &guest->folder, error);

	if (rc == 0 && vrms_point_find_file(point, "nvram") != NULL) {
		*ret_nvram = vrms_xasprintf("%s/vars.fd", guest->folder.path);
		rc = vrms_vm_state_put(run->recovery->repository, point,
				       &(struct vrms_vm_state){*ret_nvram, "", NULL,
							       VRMS_VM_STATE_REPLACE},
				       error);
	}
	serve.outlives = false;
	serve.vm = point->vm;
	serve.sequence = point->sequence;
	return rc < 0 ? rc : vrms_overlays_make(point, &serve, &place, &guest->overlays, error);
}

static int start_guest(struct run *run, struct guest *guest, struct vrms_error *error)
{
	const xmlNode *root = xmlDocGetRootElement(guest->vm->domain);
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xasprintf(PREFIX "%td", guest - run->guests + 1);
	char *saved VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(root, 0));
	char *nvram VRMS_CLEANUP(vrms_freep) = NULL;
	char *bare VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_domain_xml *parsed VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	int rc = vrms_domain_xml_parse(saved, strlen(saved), "domain.xml", &parsed, error);

	if (rc == 0) {
		rc = make_disks(run, guest, name, &nvram, error);
	}
	if (rc < 0) {
		return rc;
	}
	const struct vrms_definition wanted = {.name = name,
					       .nvram = nvram,
					       .disks = guest->overlays.moves,
					       .disk_count = guest->overlays.count};

	guest->has_agent = parsed->has_guest_agent;
	guest->console = vrms_xasprintf("%s/console", guest->folder.path);
	rc = vrms_definition_for_test(saved, &wanted, guest->console, &bare, error);
	if (rc < 0) {
		return rc;
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(vrms_xml_parse(bare));

	rc = add_interfaces(run, root, xmlDocGetRootElement(document), error);
	char *xml VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print(xmlDocGetRootElement(document), 0));

	return rc < 0 ? rc : vrms_live_try(run->recovery->connect, xml, &guest->live, error);
}

static int read_disks(const struct run *run, const struct vrms_point *point,
		      struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; run->rehearsal->is_whole && i < point->part_count && rc == 0; i++) {
		rc = vrms_restore_rehearse(&(struct vrms_restore){.repository =
								      run->recovery->repository,
								  .part = &point->parts[i],
								  .thread_count = THREADS,
								  .stop = run->recovery->stop},
					   error);
	}
	return rc;
}

static void watch_guest(struct run *run, struct guest *guest)
{
	const char *wanted = guest->vm->section->wait_for ?: run->rehearsal->wait_for;
	bool is_active = false;

	if (wanted != NULL && vrms_test_console_says(guest->console, wanted)) {
		decide(run, guest, "works", "its text has appeared on the serial console");
	} else if (wanted == NULL && guest->has_agent &&
		   vrms_live_ping(guest->live, PING_S, NULL) == 0) {
		decide(run, guest, "works", "its guest agent answers");
	} else if (vrms_live_is_active(guest->live, &is_active, NULL) < 0 || !is_active) {
		decide(run, guest, "failed", "the VM has ended");
	} else if (wanted == NULL && !guest->has_agent) {
		decide(run, guest, "started", "it has no guest agent, and no text is waited for");
	} else if (vrms_now_ms() - guest->start_ms > run->rehearsal->timeout_ms) {
		decide(run, guest, "failed",
		       wanted != NULL ? "its text has not appeared on the serial console in time"
				      : "its guest agent has not answered in time");
	}
}

/* ---- All guests */

/* Returns false while the guest has to wait for others.  To make room it ends guests that have been
 * decided, but those that it needs last of all. */
static bool make_way(struct run *run, const struct guest *guest)
{
	bool is_any_open = false;

	for (const struct guest *first = run->guests; first < guest; first++) {
		if (!first->is_decided &&
		    vrms_recovery_follows(run->recovery, guest->vm, first->vm)) {
			return false;
		}
		is_any_open |= !first->is_decided;
	}
	if (is_any_open) {
		return guest->vm->memory_bytes <= run->free_bytes;
	}
	for (int ends_needed = 0; ends_needed < 2; ends_needed++) {
		for (struct guest *first = run->guests;
		     first < guest && guest->vm->memory_bytes > run->free_bytes; first++) {
			if (ends_needed ||
			    !vrms_recovery_follows(run->recovery, guest->vm, first->vm)) {
				end_guest(run, first);
			}
		}
	}
	return true;
}

static void begin_guest(struct run *run, struct guest *guest)
{
	const struct vrms_recovery_vm *vm = guest->vm;
	struct vrms_error why = {"its point or its definition cannot be read"};
	int rc = vm->domain != NULL ? read_disks(run, &vm->point, &why) : -ENOENT;

	guest->start_ms = vrms_now_ms();
	if (rc == 0 && !vm->section->is_started) {
		decide(run, guest, "stopped", "the plan does not start it");
		return;
	}
	if (rc == 0 && vm->memory_bytes > run->free_bytes) {
		rc = vrms_error_set(&why, -ENOMEM, "it needs more memory than the rehearsal's %s",
				    vrms_units_size(run->free_bytes).text);
	}
	if (rc < 0 || start_guest(run, guest, &why) < 0) {
		decide(run, guest, "failed", why.text);
		return;
	}
	run->free_bytes -= vm->memory_bytes;
}

static int run_guests(struct run *run, struct vrms_error *error)
{
	struct guest *next = run->guests, *const end = run->guests + run->recovery->vm_count;

	for (;;) {
		bool is_pending = next < end;

		if (next < end && (!next->vm->section->is_started || make_way(run, next))) {
			begin_guest(run, next++);
		}
		for (struct guest *guest = run->guests; guest < next; guest++) {
			if (!guest->is_decided) {
				watch_guest(run, guest);
				is_pending = true;
			}
		}
		int rc = is_pending ? vrms_recovery_pause(run->recovery, error) : 0;

		if (rc < 0 || !is_pending) {
			return rc;
		}
	}
}

static void run_done(struct run *run)
{
	for (size_t i = 0; i < run->recovery->vm_count; i++) {
		end_guest(run, &run->guests[i]);
	}
	remove_networks(run->recovery->libvirt);
	free(run->guests);
	json_decref(run->networks);
	json_decref(run->results);
}

static json_t *list_findings(const struct vrms_recovery *recovery, bool are_problems)
{
	json_t *texts = json_array();

	for (size_t i = 0; i < recovery->finding_count; i++) {
		if (recovery->findings[i].is_problem == are_problems) {
			vrms_field_append(texts, recovery->findings[i].text);
		}
	}
	return texts;
}

int vrms_rehearse(struct vrms_recovery *recovery, const struct vrms_rehearsal *rehearsal,
		  json_t **ret_report, struct vrms_error *error)
{
	struct run run VRMS_CLEANUP(run_done) = {
	    .recovery = recovery,
	    .rehearsal = rehearsal,
	    .guests = vrms_xcalloc(recovery->vm_count, sizeof(*run.guests)),
	    .networks = json_object(),
	    .results = json_array(),
	    .free_bytes = rehearsal->memory_bytes ?: vrms_recovery_free_memory() / 2,
	};

	for (size_t i = 0; i < recovery->vm_count; i++) {
		run.guests[i].vm = &recovery->vms[i];
	}
	remove_networks(recovery->libvirt);
	int rc = run_guests(&run, error);

	if (rc < 0) {
		return rc;
	}
	*ret_report =
	    VRMS_ALLOCATED(json_pack("{s:I, s:s, s:I, s:b, s:o, s:o, s:O}", "time_s",
				     (json_int_t)time(NULL), "host", recovery->here, "took_ms",
				     (json_int_t)(vrms_now_ms() - recovery->start_ms), "passed",
				     !run.has_failed && recovery->problem_count == 0, "problems",
				     list_findings(recovery, true), "notes",
				     list_findings(recovery, false), "vms", run.results));
	return 0;
}
