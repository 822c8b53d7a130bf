# SPDX-License-Identifier: GPL-2.0-or-later

# The logic about the whole cluster that vrms and vrms-backup share.
noinst_LIBRARIES += cluster/libvrms-cluster.a
cluster_libvrms_cluster_a_SOURCES = \
	cluster/announce.c cluster/announce.h \
	cluster/audit.c cluster/audit.h \
	cluster/balancer.c cluster/balancer.h \
	cluster/cache.c cluster/cache.h \
	cluster/cib_query.c cluster/cib_query.h \
	cluster/definitions.c cluster/definitions.h \
	cluster/definitions_change.c cluster/definitions_change.h \
	cluster/definitions_store.c cluster/definitions_store.h \
	cluster/definitions_sync.c cluster/definitions_sync.h \
	cluster/devices.c cluster/devices.h \
	cluster/firmware_record.c cluster/firmware_record.h \
	cluster/firmware_state.c cluster/firmware_state.h \
	cluster/gather.c cluster/gather.h \
	cluster/gather_relay.c cluster/gather_relay.h \
	cluster/gather_vm.c cluster/gather_vm.h \
	cluster/node_name.c cluster/node_name.h \
	cluster/reply.c cluster/reply.h \
	cluster/roll_record.c cluster/roll_record.h \
	cluster/site_state.c cluster/site_state.h \
	cluster/state_table.c cluster/state_table.h \
	cluster/state_table_cib.c cluster/state_table_files.c cluster/state_table_vm.c \
	cluster/value.h \
	cluster/verbs.c cluster/verbs.h \
	cluster/vm_fit.c cluster/vm_fit.h cluster/vm_fit_pages.c \
	cluster/vm_off.c cluster/vm_off.h \
	cluster/vm_users.c cluster/vm_users.h \
	cluster/vm_users_here.c cluster/vm_users_here.h
CLUSTER_LIBS = cluster/libvrms-cluster.a $(DEFINITION_LIBS) $(QUORUM_WATCH_LIBS) $(XXHASH_LIBS) $(ZLIB_LIBS) \
	$(CRYPTO_LIBS)
