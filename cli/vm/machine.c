/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/machine.h"

#include "cli/domain/hosts.h"
#include "common/word_list.h"
#include "common/xml_read.h"

#define HOST_MODEL "<cpu mode='host-model'/>"

enum { WIN11_MIB = 4096, WIN11_CPUS = 2 }; /* Microsoft, "Windows 11 requirements" */

bool vrms_machine_os_is(const struct vrms_task *task, const char *prefix)
{
	return strncasecmp(vrms_vm_options(task)->os ?: "", prefix, strlen(prefix)) == 0;
}

struct vrms_builder_model vrms_machine_from_options(struct vrms_task *task, const char *name)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	bool is_win11 = vrms_machine_os_is(task, "win11");
	const struct vrms_builder_model model = {
	    .name = name,
	    .memory_mib = vrms_vm_options_resolve_memory(task, 0),
	    .cpu_count = options->cpu_count ?: (is_win11 ? WIN11_CPUS : 1),
	    .is_windows = vrms_machine_os_is(task, "win"),
	    .is_uefi =
		options->firmware != NULL ? strcmp(options->firmware, "uefi") == 0 : is_win11,
	    .has_secure_boot = is_win11,
	    .has_tpm = is_win11,
	};

	if (is_win11 &&
	    (!model.is_uefi || model.memory_mib < WIN11_MIB || model.cpu_count < WIN11_CPUS)) {
		VRMS_SAY(task,
			 "the setup of Windows 11 needs UEFI, 2 processors and 4 GiB of memory");
	}
	return model;
}

static json_t *model_request(const char *type, json_t *cpus)
{
	return json_pack("{ss ss* sO*}", "verb", "model", "type", type, "cpus", cpus);
}

/* Returns the <cpu> with all that the hosts have in common.  A host that fails is left to the check
 * of the hosts, and a host of release 0.3.0 does not name its processor. */
static int find_common_cpu(struct vrms_task *task, const struct vrms_replies *hosts,
			   const char *type, const char **ret_cpu)
{
	const char *only = vrms_vm_options(task)->only;
	json_auto_t *cpus = json_array();
	json_t *answer = NULL;

	VRMS_EACH_REPLY (reply, hosts) {
		const char *cpu = vrms_field_text(reply->answer, "cpu");

		if (reply->failure != NULL || vrms_field_lists(cpus, cpu) ||
		    (only != NULL && !vrms_text_has_word(only, ",", reply->host))) {
			continue;
		}
		if (cpu[0] == '\0') {
			return vrms_error_set(task->error, -ENOTSUP, "%s does not name its model",
					      reply->host);
		}
		vrms_field_append(cpus, cpu);
	}
	int rc = vrms_hosts_ask(task, NULL, NULL, model_request(type, cpus), &answer);

	if (rc == 0) {
		*ret_cpu = vrms_field_text(answer, "cpu");
	}
	return rc;
}

/* An emulated VM keeps QEMU's default, except that Windows 11 needs newer instructions. */
static xmlDoc *choose_cpu(struct vrms_task *task, const struct vrms_replies *hosts,
			  const struct vrms_builder_model *model)
{
	const char *cpu = HOST_MODEL;

	if (strcmp(model->type, "kvm") != 0 && !vrms_machine_os_is(task, "win11")) {
		return NULL;
	}
	if (model->is_resource && find_common_cpu(task, hosts, model->type, &cpu) < 0) {
		VRMS_SAY(task,
			 "no processor model is known that all hosts have (%s), so %s gets that of "
			 "the host where it starts, and may not migrate to every other",
			 task->error->text, model->name);
	}
	return vrms_xml_parse(cpu);
}

/* A newer QEMU keeps the older versions of q35, so all hosts have that of the oldest QEMU. */
static const char *find_common_machine(const struct vrms_replies *hosts, const char *own)
{
	const char *oldest = own;

	VRMS_EACH_REPLY (reply, hosts) {
		const char *machine = vrms_field_text(reply->answer, "machine");

		if (machine[0] != '\0' && strverscmp(machine, oldest) < 0) {
			oldest = machine;
		}
	}
	return oldest;
}

/* Without --virt-type, each host answers for its own default. */
static bool has_other_type(const struct vrms_replies *hosts, const char *type)
{
	VRMS_EACH_REPLY (reply, hosts) {
		if (reply->failure == NULL && !vrms_field_is(reply->answer, "type", type)) {
			return true;
		}
	}
	return false;
}

int vrms_machine_open(struct vrms_task *task, struct vrms_builder_model model,
		      struct vrms_xml_edit *definition)
{
	const char *type = vrms_vm_options(task)->virt_type;
	struct vrms_replies hosts = vrms_hosts_ask_all(task, NULL, model_request(type, NULL));
	const struct vrms_reply *own = vrms_replies_find(&hosts, NULL);
	const json_t *host = own->answer;

	if (vrms_reply_check(own, task->error) < 0) {
		return -EIO;
	}
	if (type == NULL && !vrms_field_is(host, "type", "kvm")) {
		VRMS_SAY(task, "this host has no KVM: %s is emulated, and slow", model.name);
	}
	model.type = vrms_field_text(host, "type");
	model.arch = vrms_field_text(host, "arch");
	model.is_resource = task->cib != NULL;
	if (has_other_type(&hosts, model.type)) {
		hosts = vrms_hosts_ask_all(task, NULL, model_request(model.type, NULL));
	}
	model.machine_type = find_common_machine(&hosts, vrms_field_text(host, "machine"));
	xmlDoc *cpu VRMS_CLEANUP(xmlFreeDocp) = choose_cpu(task, &hosts, &model);

	model.cpu = xmlDocGetRootElement(cpu);
	return vrms_builder_open(definition, &model, task->error);
}

void vrms_machine_add_devices(struct vrms_task *task, struct vrms_xml_edit *definition)
{
	if (!vrms_vm_options(task)->no_watchdog) {
		/* In a cluster the agent sees the pause and reports a failure, and Pacemaker
		 * restarts the VM. */
		vrms_builder_add_watchdog(definition, task->cib != NULL ? "pause" : "reset");
	}
	if (!vrms_vm_options(task)->no_agent) {
		vrms_builder_add_agent(definition);
	}
	if (vrms_vm_options(task)->tpm) {
		vrms_builder_add_tpm(definition);
	}
}
