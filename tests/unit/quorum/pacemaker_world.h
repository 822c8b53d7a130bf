/* pacemaker_world.h - a CIB and a controller that replace those of Pacemaker's libraries in
 * test_pacemaker.c.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_TESTS_UNIT_QUORUM_PACEMAKER_WORLD_H
#define VRMS_TESTS_UNIT_QUORUM_PACEMAKER_WORLD_H

#include <crm/cib.h>
#include <crm/common/ipc_controld.h>
#include <errno.h>
#include <glib.h>
#include <libxml/parser.h>
#include <stdio.h>
#include <string.h>

#include "common/child.h"
#include "tests/unit/unit.h"

/* Pacemaker keeps private data in the nodes of its own trees, and a patch needs them.  Since
 * release 3, only its own functions add them (copy_xml() in lib/common/xml.c). */
static xmlNode *read_xml(const char *text)
{
	xmlDoc *parsed = xmlReadMemory(text, (int)strlen(text), "test", NULL, 0);
	xmlNode *copy = copy_xml(xmlDocGetRootElement(parsed));

	xmlFreeDoc(parsed);
	return copy;
}

static pcmk_ipc_callback_t on_event;
static void *event_context;
static int controller; /* its address is the connection's */
static void (*on_change)(const char *event, xmlNode *message);
static unsigned fail_count, sign_on_count, query_count;
static int fail_rc, query_rc, sign_on_rc, connect_rc;
static int controller_count; /* of the objects whose memory has not been freed */
static char config[64];
static const char *whole_cib; /* replaces the usual answer to a query */

static int sign_on(cib_t *cib, const char *name, enum cib_conn_type type)
{
	(void)cib;
	(void)name;
	(void)type;
	sign_on_count++;
	return sign_on_rc;
}

static int sign_off(cib_t *cib)
{
	(void)cib;
	return 0;
}

static int notify_of_end(cib_t *cib, void (*function)(gpointer context))
{
	(void)cib;
	(void)function;
	return 0;
}

static int notify_of_changes(cib_t *cib, const char *event,
			     void (*function)(const char *event, xmlNode *message))
{
	(void)cib;
	(void)event;
	on_change = function;
	return 0;
}

static int query(cib_t *cib, const char *section, xmlNode **ret_tree, int options)
{
	char text[2048];

	(void)cib;
	(void)section;
	(void)options;
	query_count++;
	snprintf(text, sizeof(text),
		 "<cib><configuration><nodes><node id='1' uname='node1'/></nodes><resources>"
		 "<primitive id='r1' class='ocf' provider='vrms' type='VirtualMachine'>"
		 "<instance_attributes id='a'><nvpair id='a1' name='config' value='%s'/>"
		 "</instance_attributes></primitive></resources></configuration><status>"
		 "<node_state id='1' uname='node1'><lrm id='1'><lrm_resources>"
		 "<lrm_resource id='r1'><lrm_rsc_op id='r1_last_0' operation='start' "
		 "op-status='0' rc-code='0' call-id='12'/></lrm_resource></lrm_resources></lrm>"
		 "</node_state></status></cib>",
		 config);
	*ret_tree = query_rc < 0 ? NULL : read_xml(whole_cib != NULL ? whole_cib : text);
	return query_rc;
}

cib_t *cib_new_no_shadow(void)
{
	static cib_api_operations_t commands = {.signon = sign_on,
						.signoff = sign_off,
						.set_connection_dnotify = notify_of_end,
						.add_notify_callback = notify_of_changes,
						.query = query};
	static cib_t cib = {.cmds = &commands};

	return &cib;
}

void cib_delete(cib_t *cib)
{
	(void)cib;
}

int pcmk_new_ipc_api(pcmk_ipc_api_t **api, enum pcmk_ipc_server server)
{
	(void)server;
	controller_count++;
	*api = (pcmk_ipc_api_t *)&controller;
	return 0;
}

void pcmk_register_ipc_callback(pcmk_ipc_api_t *api, pcmk_ipc_callback_t function, void *context)
{
	(void)api;
	on_event = function;
	event_context = context;
}

int pcmk_connect_ipc(pcmk_ipc_api_t *api, enum pcmk_ipc_dispatch dispatch_type)
{
	(void)api;
	/* The library then loses the buffer of the connection. */
	controller_count += connect_rc != 0 && dispatch_type == pcmk_ipc_dispatch_main;
	return connect_rc;
}

void pcmk_disconnect_ipc(pcmk_ipc_api_t *api)
{
	(void)api;
}

void pcmk_free_ipc_api(pcmk_ipc_api_t *api)
{
	(void)api;
	controller_count--;
}

int pcmk_controld_api_node_info(pcmk_ipc_api_t *api, uint32_t node)
{
	pcmk_controld_api_reply_t reply = {.reply_type = pcmk_controld_reply_info,
					   .data.node_info.uname = "node1"};

	(void)node;
	on_event(api, pcmk_ipc_event_reply, CRM_EX_OK, &reply, event_context);
	return 0;
}

int pcmk_controld_api_fail(pcmk_ipc_api_t *api, const char *node, const char *router,
			   const char *resource, const char *long_id, const char *standard,
			   const char *provider, const char *type)
{
	(void)api;
	(void)router;
	(void)long_id;
	ck_assert_str_eq(node, "node1");
	ck_assert_str_eq(resource, "r1");
	ck_assert_str_eq(standard, "ocf");
	ck_assert_str_eq(provider, "vrms");
	ck_assert_str_eq(type, "VirtualMachine");
	fail_count++;
	return fail_rc;
}

static char spawned[1024]; /* the last command line */

/* The linker puts this in the place of vrms_child_start(). */
int __wrap_vrms_child_start(const struct vrms_child_spec *spec, pid_t *ret_pid);
int __wrap_vrms_child_start(const struct vrms_child_spec *spec, pid_t *ret_pid)
{
	g_autofree char *line = g_strjoinv(" ", (char **)spec->argv);

	ck_assert(spec->is_detached && ret_pid == NULL);
	snprintf(spawned, sizeof(spawned), "%s", line);
	return 0;
}

#endif
