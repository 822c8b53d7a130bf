/* fence_vrms_libvirt.c - the table: cluster nodes that are guests of libvirt.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/power/fence_libvirt.h"
#include "config.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "ocf/fence.h"

enum { ANSWER_TIMEOUT_MS = 20000 }; /* when Pacemaker sets no other */

struct libvirt_config {
	const char *uri;
	bool single_host;
	bool missing_as_off;
};

static const struct vrms_param params[] = {
    {
	.name = "uri",
	VRMS_STRING_IN(struct libvirt_config, uri),
	.required = true,
	.option = 'u',
	.shortdesc = "libvirt URIs of the hypervisors",
	.longdesc =
	    "One or more libvirt connection URIs, separated by commas, such as "
	    "qemu+tls://outer1/system,qemu+tls://outer2/system. The agent queries all of them at "
	    "the same time. It takes user names and passwords from libvirt's auth.conf.",
    },
    {
	.name = "single_host",
	VRMS_FLAG_IN(struct libvirt_config, single_host),
	.fallback = "false",
	.shortdesc = "All URIs lead to one hypervisor",
	.longdesc = "Set this if all URIs lead to the same hypervisor, so that one answer is "
		    "enough. By default every hypervisor has to answer before a domain counts as "
		    "off, because it may run on any of them. The exception is a domain that the "
		    "agent has found running and has destroyed.",
    },
    {
	.name = "missing_as_off",
	VRMS_FLAG_IN(struct libvirt_config, missing_as_off),
	.fallback = "false",
	.shortdesc = "Count an unknown domain as off",
	.longdesc = "Set this for transient domains, which disappear when they stop. Every "
		    "hypervisor then has to say that it does not know the domain. Be aware that a "
		    "mistyped plug name would then count as off while the host runs. By default an "
		    "unknown domain is an error, unless the same call has just destroyed it.",
    },
};

/* A domain without a definition (virsh create) is gone when it ends.  To know nobody of that name
 * is a proof only for who has just ended it, or was told that such domains are the rule here. */
static bool has_ended_it;

static bool is_gone(const struct libvirt_config *config, const struct vrms_outers *outers)
{
	return (has_ended_it || config->missing_as_off) &&
	       vrms_outers_verdict(outers) == VRMS_VERDICT_ABSENT;
}

static int64_t deadline_of(const struct vrms_fence_call *call)
{
	return call->deadline_ms > 0 ? call->deadline_ms
				     : vrms_clock_now_ms(call->clock) + ANSWER_TIMEOUT_MS;
}

static int run_off(const struct vrms_fence_call *call, const void *config_of_call,
		   struct vrms_error *error)
{
	const struct libvirt_config *config = config_of_call;
	struct vrms_outers outers VRMS_CLEANUP(vrms_outers_done);
	int rc = vrms_outers_init(&outers, config->uri, config->single_host, error);

	if (rc == 0) {
		rc = vrms_outers_off(&outers, call->plug, call->clock, deadline_of(call), error);
		has_ended_it = rc == 0;
	}
	if (rc == -ENODEV && is_gone(config, &outers)) {
		vrms_error_clear(error);
		rc = 0;
	}
	return rc;
}

static int run_on(const struct vrms_fence_call *call, const void *config_of_call,
		  struct vrms_error *error)
{
	const struct libvirt_config *config = config_of_call;
	struct vrms_outers outers VRMS_CLEANUP(vrms_outers_done);
	int rc = vrms_outers_init(&outers, config->uri, config->single_host, error);

	return rc < 0 ? rc
		      : vrms_outers_on(&outers, call->plug, call->clock, deadline_of(call), error);
}

static int run_status(const struct vrms_fence_call *call, const void *config_of_call,
		      struct vrms_error *error)
{
	const struct libvirt_config *config = config_of_call;
	struct vrms_outers outers VRMS_CLEANUP(vrms_outers_done);
	int rc = vrms_outers_init(&outers, config->uri, config->single_host, error);

	if (rc < 0) {
		return rc;
	}
	vrms_outers_ask(&outers, VRMS_OUTER_LOOK, call->plug, -1, call->clock, deadline_of(call));
	switch (vrms_outers_verdict(&outers)) {
	case VRMS_VERDICT_ON:
		return VRMS_FENCE_OK;
	case VRMS_VERDICT_OFF:
		return VRMS_FENCE_IS_OFF;
	case VRMS_VERDICT_ABSENT:
		return is_gone(config, &outers)
			   ? VRMS_FENCE_IS_OFF
			   : vrms_error_set(error, -ENODEV, "no domain \"%s\" at %s", call->plug,
					    config->uri);
	default:
		return vrms_outers_complain(&outers, call->plug, error);
	}
}

static int ask_for_lists(const struct vrms_fence_call *call, const struct libvirt_config *config,
			 struct vrms_outers *outers, struct vrms_error *error)
{
	size_t silent = 0;
	int rc = vrms_outers_init(outers, config->uri, config->single_host, error);

	if (rc < 0) {
		return rc;
	}
	vrms_outers_ask(outers, VRMS_OUTER_LIST, NULL, -1, call->clock, deadline_of(call));
	for (size_t i = 0; i < outers->count; i++) {
		if (outers->hosts[i].rc < 0) {
			*error = outers->hosts[i].error;
			silent++;
		}
	}
	return silent == outers->count ? -EIO : 0;
}

/* The device works as long as one host answers; the others' reasons are still said. */
static int run_monitor(const struct vrms_fence_call *call, const void *config,
		       struct vrms_error *error)
{
	struct vrms_outers outers VRMS_CLEANUP(vrms_outers_done) = {.count = 0};

	return ask_for_lists(call, config, &outers, error);
}

/* True when the list of one of the first `before` hosts contains the text. */
static bool was_listed(const struct vrms_outers *outers, size_t before, const char *text)
{
	for (size_t i = 0; i < before; i++) {
		if (outers->hosts[i].names != NULL &&
		    strstr(outers->hosts[i].names, text) != NULL) {
			return true;
		}
	}
	return false;
}

static bool is_on_anywhere(const struct vrms_outers *outers, const char *uuid)
{
	char part[64];

	(void)snprintf(part, sizeof(part), "%s on\n", uuid);
	return was_listed(outers, outers->count, part);
}

/* "name,uuid" for list, "name,uuid,ON" for list-status. */
static void print_host(const struct vrms_outers *outers, size_t index, bool with_status)
{
	char name[256], uuid[40];
	const char *line = outers->hosts[index].names;

	for (; line != NULL && *line != '\0'; line = strchr(line, '\n') + 1) {
		const char *end = strchr(line, '\n');
		const char *status = memrchr(line, ' ', (size_t)(end - line));
		const char *middle = memrchr(line, ' ', (size_t)(status - line));

		(void)snprintf(name, sizeof(name), "%.*s", (int)(middle - line), line);
		(void)snprintf(uuid, sizeof(uuid), "%.*s", (int)(status - middle - 1), middle + 1);
		if (!was_listed(outers, index, uuid)) {
			printf("%s,%s%s\n", name, uuid,
			       !with_status                   ? ""
			       : is_on_anywhere(outers, uuid) ? ",ON"
							      : ",OFF");
		}
	}
}

static int run_list(const struct vrms_fence_call *call, const void *config,
		    struct vrms_error *error)
{
	struct vrms_outers outers VRMS_CLEANUP(vrms_outers_done) = {.count = 0};
	int rc = ask_for_lists(call, config, &outers, error);

	for (size_t i = 0; rc == 0 && i < outers.count; i++) {
		print_host(&outers, i, strcmp(call->action, "list-status") == 0);
	}
	return rc;
}

static const struct vrms_fence_action actions[] = {
    {.name = "on", .run = run_on, .needs_plug = true},
    {.name = "off", .run = run_off, .needs_plug = true},
    {.name = "status", .run = run_status, .needs_plug = true},
    {.name = "monitor", .run = run_monitor},
    {.name = "list", .run = run_list},
    {.name = "list-status", .run = run_list},
    {.name = "metadata"},
    {.name = "validate-all", .run = run_monitor},
};

static const struct vrms_fence_agent agent = {
    .name = "fence_vrms_libvirt",
    .version = PACKAGE_VERSION,
    .shortdesc = "Fence agent for cluster hosts that are libvirt guests",
    .longdesc =
	"This agent switches cluster hosts on and off that are virtual machines themselves. It "
	"uses libvirt's own protocol, so it needs no shell on the hypervisor and does not parse "
	"the output of virsh. A plug is the name or the UUID of a domain.\n\n"
	"A domain counts as off when the hypervisors confirm afterwards that it has no process. A "
	"paused or crashed domain counts as on. The actions off and on delete any saved memory of "
	"the domain, from virsh managedsave or libvirt-guests, because a fenced host has to boot. "
	"While a hypervisor that may run the domain does not answer, the domain does not count as "
	"off. A domain that no hypervisor knows is an error.\n\n"
	"The agent abandons a hanging call to libvirt after power_timeout.",
    .vendor_url = "https://libvirt.org/",
    .params = params,
    .param_count = VRMS_COUNT_OF(params),
    .actions = actions,
    .action_count = VRMS_COUNT_OF(actions),
    .default_action = "reboot",
    .config_size = sizeof(struct libvirt_config),
    .man_examples = "For cluster hosts that run on two hypervisors:\n"
		    ".Bd -literal -offset indent\n"
		    "crm configure primitive fencing stonith:fence_vrms_libvirt \\e\n"
		    "        params uri=qemu+tls://outer1/system,qemu+tls://outer2/system \\e\n"
		    "        op monitor interval=60s timeout=20s\n"
		    ".Ed\n",
    .man_see_also = ".Xr virsh 1 ,\n.Xr stonith_admin 8\n",
};

/* Unlike SIG_IGN this one is not inherited by programs. */
static void ignore_signal(int signal)
{
	(void)signal;
}

int main(int argc, char **argv)
{
	(void)signal(SIGPIPE,
		     ignore_signal); /* a libvirtd that is restarted is an error of a call */
	vrms_libvirt_silence();      /* what matters is said once, by the table's runner */
	int code = vrms_fence_main(&agent, argc, argv);
	/* A thread may still hang in libvirt, holding its locks: no atexit functions. */
	(void)fflush(stdout);
	(void)fflush(stderr);
	_exit(code);
}
