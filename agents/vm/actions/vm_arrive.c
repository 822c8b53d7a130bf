/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>

#include "agents/vm/vm.h"
#include "agents/vm/migration/destination.h"
#include "agents/vm/disks/devices.h"
#include "agents/vm/disks/firmware.h"
#include "agents/vm/guest/order.h"
#include "agents/vm/vm_peers.h"
#include "agents/vm/migration/refresh.h"
#include "agents/vm/disks/volumes.h"
#include "common/format.h"
#include "common/log.h"
#include "common/xml.h"

enum {
	LOOK_PERCENT = 50, /* of the time left: libvirt's share for an answer */
	ABSENT_MS_MAX = 5000,
	STEP_MS = 100,
	RUN_RESERVE_MS = 1000,
};

enum arrival {
	ARRIVED,
	ON_ITS_WAY,
	NOT_HERE,
	FAILED,
};

/* Paused by an admin on the source, it arrives paused: that counts as running, as there. */
static enum arrival judge(const struct vrms_vm_look *look)
{
	if (look->source == VRMS_VM_BY_PROCESS) {
		return ON_ITS_WAY; /* its process alone does not prove that it runs */
	}
	if (!look->is_active || look->is_orphan) {
		return NOT_HERE;
	}
	if (vrms_vm_health_is_failure(look->health)) {
		return FAILED;
	}
	if (look->domain.state == VIR_DOMAIN_PAUSED &&
	    look->domain.reason != VIR_DOMAIN_PAUSED_USER) {
		return ON_ITS_WAY;
	}
	return ARRIVED;
}

static int await_arrival(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	int64_t absent_until_ms = vrms_clock_now_ms(vm->call->clock) + ABSENT_MS_MAX;

	for (;;) {
		int rc = vrms_vm_look(vm, vrms_vm_share_ms(vm, LOOK_PERCENT), look, error);
		enum arrival arrival = rc < 0 ? ON_ITS_WAY : judge(look);

		bool may_wait = arrival == FAILED && look->health == VRMS_VM_IO_ERROR &&
				(vrms_vm_retry_full_disks(vm, &look->id) ||
				 vm->config->on_io_error == VRMS_ON_IO_ERROR_WAIT);

		if (arrival == ARRIVED || may_wait) {
			vrms_error_clear(error);
			return 0;
		}
		if (arrival == FAILED) {
			return vrms_error_set(error, -EIO, "domain \"%s\" is %s", look->id.name,
					      vrms_vm_health_text(look->health));
		}
		if (arrival == NOT_HERE && vrms_vm_now_ms(vm) >= absent_until_ms) {
			return vrms_error_set(error, -EIO, "\"%s\" is not here", look->id.name);
		}
		if (!vrms_ocf_call_pause(vm->call, RUN_RESERVE_MS, STEP_MS)) {
			return rc < 0 ? rc
				      : vrms_error_set(error, -ETIMEDOUT,
						       "\"%s\" is here but does not run",
						       look->id.name);
		}
	}
}

/* Memory knows it from now on; a mark that stays would be copied with the definition. */
static void forget_mark(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	struct vrms_error error = {.text = ""};

	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, LOOK_PERCENT);
	if (vm->hypervisor->definition->mark(vm->hypervisor, id->uuid, NULL, &error) < 0) {
		vrms_log(LOG_INFO, "%s: the mark of the migration stays: %s", id->name, error.text);
	}
}

void vrms_vm_adopt(struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	if (!vm->has_run_here && look->domain.state == VIR_DOMAIN_RUNNING &&
	    look->domain.reason == VIR_DOMAIN_RUNNING_MIGRATED) {
		forget_mark(vm, &look->id);
	}
	if ((vm->call->is_probe || !vm->has_run_here) && look->domain.state == VIR_DOMAIN_RUNNING) {
		vrms_vm_hold_block_jobs(vm, &look->id, false);
	}
}

/* The move of this host's connection ends only in a transition that plans no migrate_from here.  So
 * all VMs that have failed to come here have to await their probes at the same time. */
static void refresh_others(const struct vrms_vm *vm)
{
	long long now_s = vrms_clock_date_s();
	xmlDoc *failures VRMS_CLEANUP(xmlFreeDocp) = vrms_vm_cluster_select(
	    vm,
	    "/cib/status/"
	    "*[@target='%s'][@time>%lld][starts-with(@id,'" VRMS_CIB_FAILED_MIGRATION_PREFIX "')]"
	    "[not(../*/@id=concat('" VRMS_CIB_MIGRATION_PREFIX
	    "',substring-after(@id,'migration-')))]",
	    vm->call->node, now_s - VRMS_VM_FAILURE_LIFE_S);

	VRMS_XML_FOR_EACH (record, xmlDocGetRootElement(failures), VRMS_CIB_RECORD) {
		const char *id =
		    vrms_xml_get(record, "id") + strlen(VRMS_CIB_FAILED_MIGRATION_PREFIX);

		(void)vrms_vm_cluster_change(vm, "--refresh", id, NULL);
	}
	(void)vrms_vm_cluster_record(vm, VRMS_CIB_FAILED_MIGRATION_PREFIX,
				     VRMS_ARGV("source", vm->call->migrate_source, "target",
					       vm->call->node, "attempts", "1", "time",
					       vrms_format("%lld", now_s).text, "reason",
					       "it has not arrived", "lost-host", ""));
}

/* While the connection to a remote target is half moved, the scheduler of Pacemaker 2.1.5 takes
 * migrate_to for unrunnable, and still orders migrate_from. */
static void spare_source(struct vrms_vm *vm)
{
	const char *source = vm->call->migrate_source;

	if (vm->id_count > 0 && vrms_param_is_set(source) &&
	    vrms_vm_is_active_on(vm, source,
				 vrms_vm_share_up_to_ms(vm, LOOK_PERCENT, ABSENT_MS_MAX)) > 0 &&
	    vrms_vm_destination_record(vm, source, false)) {
		refresh_others(vm);
		(void)vrms_vm_refresh(vm, source);
	}
}

int vrms_vm_migrate_from(struct vrms_vm *vm, struct vrms_error *error)
{
	struct vrms_vm_look look;
	int rc = vrms_vm_identify(vm, error);

	if (rc == 0) {
		rc = await_arrival(vm, &look, error);
	}
	if (rc < 0) {
		spare_source(vm);
		return vrms_error_wrap(error, rc, "live migration of \"%s\" from host \"%s\"",
				       vrms_vm_name(vm), vm->call->migrate_source);
	}
	vrms_vm_remember(vm, &look.domain.id);
	vrms_vm_note_devices(vm);
	forget_mark(vm, &look.domain.id);
	vrms_vm_destination_clear(vm);
	vrms_vm_firmware_send(vm);
	vrms_vm_hold_block_jobs(vm, &look.domain.id, false);
	vrms_vm_save_config(vm, look.domain.id.uuid);
	rc = vrms_vm_order_follow(vm, &look.domain) ? 0 : vrms_vm_await_scripts(vm, error);
	if (rc < 0) {
		vrms_vm_forget_cache(vm);
		return rc;
	}
	vrms_log(LOG_INFO, "%s: migrated here from host %s", look.domain.id.name,
		 vm->call->migrate_source);
	return 0;
}
