/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One cluster with everything in it, on which all users of the reader agree, and Pacemaker too. */
#include <errno.h>
#include <libxml/parser.h>
#include <unistd.h>

#include "backup/vm/cluster.h"
#include "common/child.h"
#include "common/field.h"
#include "common/file.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib.h"
#include "placement/io/import.h"
#include "quorum/watch/cib_vms.h"
#include "quorum/fencing/topology.h"
#include "simulator/import/cluster_import.h"
#include "tests/unit/unit.h"

#define FILE_NAME EXAMPLES "/everything.xml"

/* The VMs: resource, what is placed (itself or its group), its host, and whether a failure there
 * would be told to Pacemaker. */
static const struct {
	const char *id, *placed, *host;
	bool is_meant;
} vms[] = {
    {"made", "made", "kvm1", true},      {"plain", "plain", "kvm2", true},
    {"shop-vm", "shop", "kvm3", true},   {"desk", "desk", "kvm4", false},  /* in maintenance */
    {"moving", "moving", "kvm1", false}, {"far", "far", "rem1", true},     /* a remote host */
    {"lost", "lost", "kvm6", true},      {"inner", "inner", "kvm2", true}, /* a guest node */
    {"off", NULL, NULL, false},
};

static char *text;
static struct vrms_error error;

static void read_text(void)
{
	ck_assert_msg(vrms_file_read(FILE_NAME, 1 << 20, &text, NULL, &error) == 0, "%s",
		      error.text);
}

static struct vrms_cib *read_cib(void)
{
	struct vrms_cib *cib = NULL;

	read_text();
	ck_assert_msg(vrms_cib_read(text, strlen(text), "cib", &cib, &error) == 0, "%s",
		      error.text);
	return cib;
}

static const char *name_of(const struct vrms_cib *cib, int node)
{
	return node < 0 ? "" : vrms_cib_node(cib, node)->name;
}

START_TEST(the_reader_knows_where_each_vm_is)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = read_cib();

	for (size_t i = 0; i < VRMS_COUNT_OF(vms); i++) {
		int resource = vrms_cib_find_resource(cib, vms[i].id);

		ck_assert_int_ge(resource, 0);
		ck_assert(vrms_cib_is_vm(cib, resource));
		ck_assert_str_eq(name_of(cib, vrms_cib_host(cib, resource)),
				 vms[i].host == NULL ? "" : vms[i].host);
	}
}
END_TEST

START_TEST(placement_and_simulator_put_them_there)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = NULL;
	struct vrms_import_notes notes;
	struct vrms_sim_scenario scenario;

	read_text();
	ck_assert_msg(vrms_import_text(text, "cib", &notes, &model, &error) == 0, "%s", error.text);
	vrms_sim_scenario_init(&scenario);
	ck_assert_msg(vrms_sim_cib_import(&scenario, FILE_NAME, &error) == 0, "%s", error.text);
	ck_assert_int_eq(vrms_model_node_count(model), 7); /* no guest, no former one */
	for (size_t i = 0; i < VRMS_COUNT_OF(vms); i++) {
		int vm = vms[i].placed == NULL ? -1 : vrms_model_find_vm(model, vms[i].placed);
		int own =
		    vms[i].placed == NULL ? -1 : vrms_sim_scenario_vm(&scenario, vms[i].placed);

		if (vms[i].placed == NULL) {
			ck_assert_int_lt(vrms_model_find_vm(model, vms[i].id), 0);
			continue;
		}
		ck_assert_int_ge(vm, 0);
		ck_assert_str_eq(vrms_model_node_name(model, vrms_model_vm_host(model, vm)),
				 vms[i].host);
		ck_assert_int_ge(own, 0);
		ck_assert_str_eq(scenario.node[scenario.vm[own].host].name, vms[i].host);
	}
	vrms_sim_scenario_done(&scenario);
}
END_TEST

START_TEST(backups_are_left_to_the_host_that_runs_it)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;

	read_text();
	ck_assert_int_eq(vrms_cluster_parse(text, "kvm2", &cluster, &error), 0);
	ck_assert(vrms_cluster_has_quorum(cluster));
	ck_assert(!vrms_cluster_is_coordinator(cluster));
	for (size_t i = 0; i < VRMS_COUNT_OF(vms); i++) {
		const char *host = vrms_cluster_active_on(cluster, vms[i].id);

		ck_assert_str_eq(vrms_cluster_resource(cluster, vms[i].id), vms[i].id);
		ck_assert_str_eq(host == NULL ? "" : host, vms[i].host == NULL ? "" : vms[i].host);
	}
}
END_TEST

struct meant {
	const char *node;
	size_t seen;
};

static void take_vm(void *context, const struct vrms_cib_vm *vm)
{
	struct meant *meant = context;

	for (size_t i = 0; i < VRMS_COUNT_OF(vms); i++) {
		if (strcmp(vms[i].id, vm->resource.id) == 0) {
			bool is_here = vms[i].host != NULL && strcmp(vms[i].host, meant->node) == 0;

			meant->seen++;
			ck_assert_msg(vm->resource.is_meant == (is_here && vms[i].is_meant),
				      "%s on %s", vms[i].id, meant->node);
		}
	}
}

START_TEST(failures_are_told_where_it_is_meant_to_run)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = read_cib();

	for (int n = 0; n < vrms_cib_node_count(cib); n++) {
		struct meant meant = {.node = vrms_cib_node(cib, n)->name};

		vrms_cib_vms_each(cib, meant.node, take_vm, &meant);
		ck_assert_uint_eq(meant.seen, VRMS_COUNT_OF(vms));
	}
}
END_TEST

START_TEST(the_second_opinion_finds_the_fence_beside_it)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	read_text();
	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, &error), 0);
	ck_assert_int_eq(vrms_topology_check_cib(cib, "KVM1", "fence_vrms_verdict", &error), 0);
	ck_assert_int_eq(vrms_topology_check_cib(cib, "kvm2", "fence_vrms_verdict", &error),
			 -EPERM);
}
END_TEST

START_TEST(values_are_those_that_pacemaker_inherits)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = read_cib();
	int made = vrms_cib_find_resource(cib, "made"),
	    shop = vrms_cib_find_resource(cib, "shop-vm");
	int kvm2 = vrms_cib_find_node(cib, "KVM2");

	ck_assert_str_eq(vrms_cib_property(cib, "no-quorum-policy"), "freeze");
	ck_assert_str_eq(vrms_cib_meta(cib, made, "resource-stickiness"), "1000");
	ck_assert_str_eq(vrms_cib_meta(cib, made, "allow-migrate"), "true");
	ck_assert_str_eq(vrms_cib_param(cib, made, kvm2, "on_io_error"), "resume");
	ck_assert_str_eq(vrms_cib_meta(cib, shop, "priority"), "7");
	ck_assert(vrms_cib_is_barred(cib, made, kvm2));
	ck_assert(!vrms_cib_is_barred(cib, vrms_cib_find_resource(cib, "far"), kvm2));
	ck_assert(vrms_cib_is_promotable(cib, vrms_cib_find_resource(cib, "mirror")));
	ck_assert(!vrms_cib_is_promotable(cib, vrms_cib_find_resource(cib, "store")));
	ck_assert_int_eq(vrms_cib_node(cib, vrms_cib_find_node(cib, "guest1"))->kind,
			 VRMS_CIB_NODE_GUEST);
	ck_assert_int_eq(vrms_cib_find_node(cib, "former"), VRMS_CIB_NONE);
}
END_TEST

/* ---- Pacemaker's own word */

/* Its state of hosts as versions before 2.1.7 write it, which all can read. */
static void write_old(const char *path)
{
	static const char *const since[] = {"in_ccm=\"1734500000\"", "crmd=\"1734500003\""};
	static const char *const words[] = {"in_ccm=\"true\"      ", "crmd=\"online\"    "};

	for (size_t i = 0; i < VRMS_COUNT_OF(since); i++) {
		char *at = strstr(text, since[i]);

		ck_assert_ptr_nonnull(at);
		memcpy(at, words[i], strlen(words[i]));
	}
	ck_assert_int_eq(vrms_file_write(path, text, strlen(text), 0600, NULL), 0);
}

static void compare_node(const struct vrms_cib *cib, const xmlNode *theirs)
{
	int number = vrms_cib_find_node(cib, vrms_xml_get(theirs, "name"));
	const struct vrms_cib_node *node = number < 0 ? NULL : vrms_cib_node(cib, number);

	if (node == NULL || node->kind == VRMS_CIB_NODE_GUEST) {
		return;
	}
	ck_assert_msg(node->is_online == vrms_xml_has(theirs, "online", "true") &&
			  (!node->is_online ||
			   (node->is_standby == vrms_xml_has(theirs, "standby", "true") &&
			    node->is_maintenance == vrms_xml_has(theirs, "maintenance", "true") &&
			    node->is_leaving == vrms_xml_has(theirs, "shutdown", "true"))),
		      "%s", node->name);
}

static void compare_resource(const struct vrms_cib *cib, const xmlNode *theirs)
{
	int number = vrms_cib_find_resource(cib, vrms_xml_get(theirs, "id"));
	const char *host = vrms_xml_get(vrms_xml_child(theirs, "node"), "name");

	if (number >= 0 && vrms_cib_resource(cib, number)->parent == VRMS_CIB_NONE) {
		ck_assert_str_eq(name_of(cib, vrms_cib_host(cib, number)),
				 host == NULL ? "" : host);
	}
}

START_TEST(pacemaker_sees_the_same)
{
	const struct vrms_child_spec spec = {
	    .argv = (const char *const[]){"crm_mon", "--one-shot", "--inactive", "--output-as=xml",
					  NULL},
	    .timeout_ms = 20000,
	};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = read_cib();
	char path[] = "/tmp/vrms-test-everything-XXXXXX";
	xmlDoc *document = NULL;
	int fd = mkstemp(path), rc, seen = 0;

	ck_assert_int_ge(fd, 0);
	close(fd);
	write_old(path);
	setenv("CIB_file", path, 1);
	rc = vrms_child_run(&spec, &result, &error);
	unlink(path);
	if (rc == -ENOENT) {
		unit_skip("no crm_mon here");
		return;
	}
	ck_assert_int_eq(result.exit_code, 0);
	ck_assert_int_eq(vrms_xml_read(result.output, strlen(result.output), "crm_mon", &document,
				       &error),
			 0);
	const xmlNode *root = xmlDocGetRootElement(document);

	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (vrms_xml_is_named(at, "node") && vrms_xml_is_named(at->parent, "nodes")) {
			compare_node(cib, at);
			seen++;
		} else if (vrms_xml_is_named(at, "resource")) {
			compare_resource(cib, at);
			seen++;
		}
	}
	ck_assert_int_gt(seen, 20);
	xmlFreeDoc(document);
}
END_TEST

START_TEST(the_loops_visit_each_row_once_and_end_at_a_break)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = read_cib();
	json_auto_t *seen = json_pack("{s:[]}", "vms");
	json_t *ids = json_object_get(seen, "vms");
	size_t vm_count = 0;
	int node_count = 0;

	VRMS_EACH_VM (vm, cib) {
		vrms_field_append(ids, vrms_cib_resource(cib, vm)->id);
	}
	VRMS_EACH_RESOURCE (resource, cib) {
		ck_assert(vrms_field_lists(ids, resource->id) == vrms_cib_is_vm(cib, resource_at));
		vm_count += vrms_cib_is_vm(cib, resource_at);
	}
	ck_assert_uint_ge(vm_count, VRMS_COUNT_OF(vms));
	ck_assert_uint_eq(vrms_field_count(seen, "vms"), vm_count);
	ck_assert_int_eq(vrms_cib_next_vm(NULL, 0), VRMS_CIB_NONE);
	VRMS_EACH_NODE (node, cib) {
		ck_assert_ptr_eq(node, vrms_cib_node(cib, node_count));
		node_count++;
		if (node_at == 1) {
			break;
		}
	}
	ck_assert_int_eq(node_count, 2);
}
END_TEST

UNIT_MAIN("pacemaker_cib_users", the_loops_visit_each_row_once_and_end_at_a_break,
	  the_reader_knows_where_each_vm_is, placement_and_simulator_put_them_there,
	  backups_are_left_to_the_host_that_runs_it, failures_are_told_where_it_is_meant_to_run,
	  the_second_opinion_finds_the_fence_beside_it, values_are_those_that_pacemaker_inherits,
	  pacemaker_sees_the_same)
