/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/storage_route.h"

#include <ifaddrs.h>
#include <limits.h>
#include <mntent.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "common/file.h"
#include "common/port.h"
#include "common/word_list.h"

enum { LAYERS_MAX = 8, LINE_BYTES = 4096 };

struct search {
	const char *root;
	char interface[IF_NAMESIZE]; /* towards the other host */
	int same_count, other_count; /* of the storage's servers */
};

/* Linux links an interface to those below it (Documentation/ABI/testing/sysfs-class-net).  A bridge
 * has its guests' ports below it too, which are no devices and have nothing below them. */
static bool step_down(const char *root, char name[IF_NAMESIZE])
{
	static const char *const kinds[] = {"lower_*", "device"};

	for (size_t i = 0; i < VRMS_COUNT_OF(kinds); i++) {
		glob_t found VRMS_CLEANUP(globfree) =
		    vrms_glob(0, "%s/sys/class/net/%s/lower_*/%s", root, name, kinds[i]);

		if (found.gl_pathc > 0) {
			char *path = found.gl_pathv[0];

			*strrchr(path, '/') = '\0';
			snprintf(name, IF_NAMESIZE, "%s", strrchr(path, '/') + strlen("/lower_"));
			return true;
		}
	}
	return false;
}

static bool find_interface(const char *root, const char *address, char name[IF_NAMESIZE])
{
	char text[NI_MAXHOST];
	struct vrms_route route;
	struct ifaddrs *all;

	name[0] = '\0';
	if (!vrms_route_find(address, AF_UNSPEC, AI_NUMERICHOST, &route) || getifaddrs(&all) < 0) {
		return false;
	}
	for (const struct ifaddrs *at = all; at != NULL; at = at->ifa_next) {
		if (at->ifa_addr != NULL &&
		    getnameinfo(at->ifa_addr, sizeof(struct sockaddr_in6), text, sizeof(text), NULL,
				0, NI_NUMERICHOST) == 0 &&
		    strcmp(text, route.from) == 0) {
			/* An address can have a label such as "eth0:1". */
			snprintf(name, IF_NAMESIZE, "%.*s", (int)strcspn(at->ifa_name, ":"),
				 at->ifa_name);
		}
	}
	freeifaddrs(all);
	for (int i = 0; i < LAYERS_MAX && step_down(root, name); i++) {
	}
	return name[0] != '\0';
}

/* `text` begins with the address, which a comma or the end of the line ends. */
static void count_server(struct search *search, const char *text)
{
	char address[NI_MAXHOST], name[IF_NAMESIZE];

	snprintf(address, sizeof(address), "%.*s", (int)strcspn(text, ",\n"), text);
	if (find_interface(search->root, address, name)) {
		bool is_same = strcmp(name, search->interface) == 0;

		search->same_count += is_same;
		search->other_count += !is_same;
	}
}

/* Counts the server in each of the files that begins with `prefix`. */
static void count_servers(struct search *search, const char *pattern, const char *prefix)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, "%s%s", search->root, pattern);

	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(LINE_BYTES, "%s", found.gl_pathv[i]);

		if (vrms_starts_with(text, prefix)) {
			count_server(search, text + strlen(prefix));
		}
	}
}

static void count_block_servers(struct search *search)
{
	glob_t adapters = vrms_glob(0, "%s/sys/class/fc_remote_ports/*", search->root);

	search->other_count += (int)adapters.gl_pathc;
	globfree(&adapters);
	count_servers(search, "/sys/class/iscsi_connection/*/persistent_address", "");
	count_servers(search, "/sys/class/nvme/*/address", "traddr=");
}

/* The kernel lists the server of an NFS mount as its option "addr". */
static void count_file_server(struct search *search, const char *file)
{
	char path[PATH_MAX], line[LINE_BYTES], server[NI_MAXHOST] = "";
	struct mntent mount;
	size_t longest = 0;

	snprintf(path, sizeof(path), "%s/proc/self/mounts", search->root);
	FILE *mounts = setmntent(path, "re");

	if (mounts == NULL) {
		return;
	}
	while (getmntent_r(mounts, &mount, line, sizeof(line)) != NULL) {
		size_t length = strlen(mount.mnt_dir);

		if (length >= longest && strncmp(file, mount.mnt_dir, length) == 0 &&
		    file[length] == '/') {
			const char *option = strstr(mount.mnt_opts, ",addr=") ?: ",addr=";

			snprintf(server, sizeof(server), "%s", option + strlen(",addr="));
			longest = length;
		}
	}
	endmntent(mounts);
	count_server(search, server);
}

bool vrms_storage_route_is_shared(const char *root, const char *device, const char *address,
				  char ret_interface[IF_NAMESIZE])
{
	struct search search = {.root = root};

	if (!find_interface(root, address, search.interface)) {
		return false;
	}
	if (vrms_starts_with(device, "/dev/")) {
		count_block_servers(&search);
	} else {
		count_file_server(&search, device);
	}
	if (search.same_count == 0 || search.other_count > 0) {
		return false;
	}
	memcpy(ret_interface, search.interface, IF_NAMESIZE);
	return true;
}
