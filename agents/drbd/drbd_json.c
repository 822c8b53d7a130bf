/* drbd_json.c - what "drbdsetup status --json" of DRBD 9 says.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "agents/drbd/drbd_state.h"
#include "common/field.h"

static unsigned int suspended_of(const json_t *resource)
{
	static const struct {
		const char *key;
		unsigned int bit;
	} reasons[] = {
	    {"suspended-user", VRMS_DRBD_SUSPENDED_USER},
	    {"suspended-no-data", VRMS_DRBD_SUSPENDED_NO_DATA},
	    {"suspended-fencing", VRMS_DRBD_SUSPENDED_FENCING},
	    {"suspended-quorum", VRMS_DRBD_SUSPENDED_QUORUM},
	};
	unsigned int bits = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(reasons); i++) {
		bits |= vrms_field_true(resource, reasons[i].key) ? reasons[i].bit : 0;
	}
	return bits == 0 && vrms_field_true(resource, "suspended") ? VRMS_DRBD_SUSPENDED_OTHER
								   : bits;
}

static int take_device(const json_t *device, struct vrms_drbd_resource *resource)
{
	struct vrms_drbd_volume *volume =
	    vrms_drbd_volume_at(resource, (int)vrms_field_int(device, "volume"));

	if (volume == NULL) {
		return -E2BIG;
	}
	volume->minor = (int)vrms_field_int(device, "minor");
	volume->disk = vrms_drbd_disk_parse(vrms_field_text(device, "disk-state"));
	volume->is_client = vrms_field_true(device, "client");
	volume->has_quorum = !json_is_false(json_object_get(device, "quorum"));
	return 0;
}

static int take_connection(const json_t *connection, struct vrms_drbd_resource *resource)
{
	struct vrms_drbd_peer *peer =
	    vrms_drbd_peer_at(resource, (int)vrms_field_int(connection, "peer-node-id"));

	if (peer == NULL) {
		return -E2BIG;
	}
	(void)snprintf(peer->name, sizeof(peer->name), "%s", vrms_field_text(connection, "name"));
	peer->connection =
	    vrms_drbd_connection_parse(vrms_field_text(connection, "connection-state"));
	peer->role = vrms_drbd_role_parse(vrms_field_text(connection, "peer-role"));
	VRMS_EACH (device, json_object_get(connection, "peer_devices")) {
		struct vrms_drbd_peer_volume *volume =
		    vrms_drbd_peer_volume_at(peer, (int)vrms_field_int(device, "volume"));

		if (volume == NULL) {
			return -E2BIG;
		}
		volume->disk = vrms_drbd_disk_parse(vrms_field_text(device, "peer-disk-state"));
		volume->replication =
		    vrms_drbd_replication_parse(vrms_field_text(device, "replication-state"));
	}
	return 0;
}

static int take_resource(const json_t *object, struct vrms_drbd_resource *resource)
{
	int rc = 0;

	resource->exists = true;
	resource->role = vrms_drbd_role_parse(vrms_field_text(object, "role"));
	resource->suspended = suspended_of(object);
	VRMS_EACH (part, json_object_get(object, "devices")) {
		rc = rc < 0 ? rc : take_device(part, resource);
	}
	VRMS_EACH (part, json_object_get(object, "connections")) {
		rc = rc < 0 ? rc : take_connection(part, resource);
	}
	return rc;
}

int vrms_drbd_json_parse(const char *text, struct vrms_drbd_resource *resource,
			 struct vrms_error *error)
{
	json_error_t failure;
	json_t *root VRMS_CLEANUP(json_decrefp) = json_loads(text, 0, &failure);
	struct vrms_drbd_resource found;

	if (!json_is_array(root)) {
		return vrms_error_set(error, -EPROTO, "%s: status is no JSON list: %s",
				      resource->name, root == NULL ? failure.text : "not a list");
	}
	vrms_drbd_resource_init(&found, resource->name);
	VRMS_EACH (object, root) {
		if (strcmp(vrms_field_text(object, "name"), resource->name) == 0 &&
		    take_resource(object, &found) < 0) {
			return vrms_error_set(error, -E2BIG, "%s: more than %d volumes or %d peers",
					      resource->name, VRMS_DRBD_VOLUMES_MAX,
					      VRMS_DRBD_PEERS_MAX);
		}
	}
	vrms_drbd_resource_sort(&found);
	*resource = found;
	return 0;
}
