/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/domain_stats.h"

#include <stdlib.h>

#include "hypervisor/records/restore_record.h"
#include "hypervisor/records/start_mark.h"
#include "hypervisor/vm_state.h"

enum { DISK_COUNT_MAX = 64, MONITOR_STUCK_MS = 10000 };

int64_t vrms_domain_stats_silence_ms(virDomainPtr domain)
{
	virDomainControlInfo control;

	if (virDomainGetControlInfo(domain, &control, 0) < 0 ||
	    control.state != VIR_DOMAIN_CONTROL_OCCUPIED) {
		return 0;
	}
	return (int64_t)control.stateTime;
}

/* The empty name stands for the sum of all disks (virDomainBlockStats()). */
int64_t vrms_domain_stats_written_bytes(virDomainPtr domain)
{
	virDomainBlockStatsStruct stats;

	return virDomainBlockStats(domain, "", &stats, sizeof(stats)) < 0 ? -1 : stats.wr_bytes;
}

/* No disk has an error if the agent has just resumed the guest, and that is no failure either. */
static bool lacks_only_space(virDomainPtr domain)
{
	virDomainDiskError errors[DISK_COUNT_MAX];

	if (vrms_domain_stats_silence_ms(domain) > MONITOR_STUCK_MS) {
		return false;
	}
	int count = virDomainGetDiskErrors(domain, errors, DISK_COUNT_MAX, 0), full_count = 0;

	for (int i = 0; i < count; i++) {
		full_count += errors[i].error == VIR_DOMAIN_DISK_ERROR_NO_SPACE;
		free(errors[i].disk);
	}
	return full_count == count;
}

int vrms_domain_stats_state(virDomainPtr domain, int *ret_state, int *ret_reason)
{
	if (virDomainGetState(domain, ret_state, ret_reason, 0) < 0) {
		return -1;
	}
	if (vrms_vm_health_from(*ret_state, *ret_reason) == VRMS_VM_IO_ERROR &&
	    lacks_only_space(domain)) {
		*ret_reason = VRMS_PAUSED_NO_SPACE;
	}
	return 0;
}

static json_t *describe_domain(virDomainPtr domain)
{
	virDomainInfo info;
	struct vrms_start_mark mark;
	int reason = 0;

	if (virDomainGetInfo(domain, &info) < 0) {
		return NULL; /* it has ended meanwhile */
	}
	int state = info.state;

	if (state != VIR_DOMAIN_RUNNING && state != VIR_DOMAIN_SHUTOFF &&
	    vrms_domain_stats_state(domain, &state, &reason) < 0) {
		return NULL;
	}
	enum vrms_vm_health health = vrms_vm_health_from(state, reason);
	bool has_failed = vrms_vm_health_is_failure(health) && health != VRMS_VM_IO_ERROR;
	bool is_paused = state == VIR_DOMAIN_PAUSED || state == VIR_DOMAIN_PMSUSPENDED;
	const char *state_name = has_failed              ? "failed"
				 : health == VRMS_VM_OFF ? "stopped"
				 : is_paused             ? "paused"
							 : "running";
	char *xml VRMS_CLEANUP(vrms_freep) =
	    state == VIR_DOMAIN_SHUTOFF ? virDomainGetXMLDesc(domain, 0) : NULL;
	const struct vrms_format record = vrms_restore_record_find(xml);

	return json_pack("{s:i, s:s*, s:s, s:s*, s:s*, s:I, s:i, s:I}", "id",
			 (int)virDomainGetID(domain), "restoring",
			 record.text[0] != '\0' ? record.text : NULL, "state", state_name,
			 "trouble", vrms_vm_health_trouble(health), "waits_for",
			 vrms_start_mark_waits(domain, state, &mark) ? mark.awaited : NULL,
			 "memory_bytes", (json_int_t)info.maxMem * 1024, "cpus",
			 (int)info.nrVirtCpu, "cpu_ms", (json_int_t)(info.cpuTime / 1000000));
}

json_t *vrms_domain_stats_query(virConnectPtr connection, unsigned int flags)
{
	virDomainPtr *domains = NULL;
	int count = virConnectListAllDomains(connection, &domains, flags);
	json_t *all = count < 0 ? NULL : json_object();

	for (int i = 0; i < count; i++) {
		json_object_set_new(all, virDomainGetName(domains[i]), describe_domain(domains[i]));
		virDomainFree(domains[i]);
	}
	free(domains);
	return all;
}

const char *vrms_domain_stats_job_kind(int operation)
{
	switch (operation) {
	case VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT:
		return "migration";
	case VIR_DOMAIN_JOB_OPERATION_BACKUP:
		return "backup";
	case VIR_DOMAIN_JOB_OPERATION_SAVE:
		return "save";
	case VIR_DOMAIN_JOB_OPERATION_SNAPSHOT:
		return "snapshot";
	case VIR_DOMAIN_JOB_OPERATION_DUMP:
		return "dump";
	default:
		return NULL;
	}
}

static json_t *describe_job(virDomainPtr domain)
{
	virTypedParameterPtr values = NULL;
	unsigned long long elapsed_ms = 0, total = 0, left = 0;
	int type, count = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

	if (virDomainGetJobStats(domain, &type, &values, &count, 0) < 0 || count == 0) {
		return NULL;
	}
	virTypedParamsGetInt(values, count, VIR_DOMAIN_JOB_OPERATION, &operation);
	virTypedParamsGetULLong(values, count, VIR_DOMAIN_JOB_TIME_ELAPSED, &elapsed_ms);
	virTypedParamsGetULLong(values, count, VIR_DOMAIN_JOB_DATA_TOTAL, &total);
	virTypedParamsGetULLong(values, count, VIR_DOMAIN_JOB_DATA_REMAINING, &left);
	virTypedParamsFree(values, count);
	if (vrms_domain_stats_job_kind(operation) == NULL) {
		return NULL;
	}
	return json_pack("{s:s, s:s, s:I, s:I, s:I}", "vm", virDomainGetName(domain), "kind",
			 vrms_domain_stats_job_kind(operation), "elapsed_ms",
			 (json_int_t)elapsed_ms, "total_bytes", (json_int_t)total, "left_bytes",
			 (json_int_t)left);
}

json_t *vrms_domain_stats_jobs(virConnectPtr connection)
{
	virDomainPtr *domains = NULL;
	int count = virConnectListAllDomains(connection, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	json_t *jobs = json_array();

	for (int i = 0; i < count; i++) {
		json_array_append_new(jobs, describe_job(domains[i]));
		virDomainFree(domains[i]);
	}
	free(domains);
	return jobs;
}
