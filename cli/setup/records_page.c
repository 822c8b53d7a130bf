/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The build runs this program, which prints vrms_records(7) from cluster/state_table.h.  With
 * --purged it prints a line "PACKAGE PATTERN" for each file that a purge deletes. */
#include <stdio.h>
#include <string.h>

#include "cluster/state_table.h"
#include "common/format.h"
#include "ocf/mdoc.h"

static const struct {
	const char *title, *text;
} places[VRMS_STATE_PLACES] = {
    [VRMS_STATE_ELEMENT] = {"Elements of the CIB",
			    "These are the ids of constraints and of sets in the configuration."},
    [VRMS_STATE_ATTRIBUTE] = {"Properties and attributes",
			      "These are their names in the configuration. vrms leave cluster also "
			      "deletes any other attribute whose name begins with vrms-."},
    [VRMS_STATE_PARAMETER] = {"Parameters of a VM", "VirtualDomain lacks these parameters."},
    [VRMS_STATE_STATUS] = {"The status section of the CIB",
			   "Pacemaker forgets this section when the whole cluster stops."},
    [VRMS_STATE_METADATA] =
	{"Metadata of domains",
	 "These are the namespaces of elements in a definition or in a running domain."},
    [VRMS_STATE_STORAGE] = {"Images and volumes", "These items lie on the storage of the VMs."},
    [VRMS_STATE_CMAP] = {"Keys of Corosync", "corosync-cmapctl shows these keys."},
    [VRMS_STATE_FILE] = {"Files", "Each host has files of its own."},
    [VRMS_STATE_RUNTIME_FILE] = {"Files that a reboot ends", "Each host has files of its own."},
    [VRMS_STATE_OTHER_FILE] = {"Files of other programs", "VRMS writes or saves these files too."},
};

/* The subject of the first text is one command, and that of the second several. */
static const char *const fates[][2] = {
    [VRMS_STATE_DELETE] = {"deletes it", "delete it"},
    [VRMS_STATE_SET_ASIDE] = {"renames it", "rename it"},
    [VRMS_STATE_NAME] = {"keeps it, and names each VM that has it"},
    [VRMS_STATE_REFUSE] = {"refuses while a VM has it"},
    [VRMS_STATE_OWN_STEP] = {"removes what has become needless of it",
			     "remove what has become needless of it"},
    [VRMS_STATE_WITH_OWNER] = {"deletes it with what it belongs to",
			       "delete it with what it belongs to"},
};

static const char *const savings[] = {
    [VRMS_STATE_NOT_RECOVERED] = "The recovery of a site leaves it out.",
    [VRMS_STATE_SAVED] = "The backup of the site saves it.",
    [VRMS_STATE_SAVED_SETTINGS] =
	"The backup of the site saves it, and its passwords only into an encrypted repository.",
    [VRMS_STATE_SAVED_SECRET] =
	"The backup of the site saves it only into an encrypted repository.",
};

static void print_sentence(const char *text)
{
	if (text != NULL) {
		vrms_mdoc_text_print(stdout, text);
	}
}

/* Prints one sentence for all commands under which the item has that fate. */
static void print_fate(const struct vrms_state_row *row, enum vrms_state_fate fate)
{
	static const char *const commands[] = {"vrms leave cluster", "vrms vm remove",
					       "vrms node remove"};
	const bool has[] = {row->at_leave == fate, row->at_vm_remove == fate,
			    row->at_node_remove == fate};
	const int count = has[0] + has[1] + has[2];
	struct vrms_format text = {""};

	for (int i = 0, left = count; left > 0; i++) {
		if (has[i]) {
			left--;
			vrms_format_append(&text, "%s%s ", commands[i],
					   left > 1    ? ","
					   : left == 1 ? " and"
						       : "");
		}
	}
	if (count > 0) {
		print_sentence(vrms_format("%s%s.", text.text, fates[fate][count > 1]).text);
	}
}

static void print_row(const struct vrms_state_row *row)
{
	fputs(".It Li ", stdout);
	vrms_mdoc_argument_print(stdout, "", row->name, "");
	putchar('\n');
	print_sentence(row->text);
	print_sentence(row->end);
	if (row->migrate_options != NULL) {
		print_sentence(vrms_format("VirtualDomain gets %s in migrate_options instead.",
					   row->migrate_options)
				   .text);
	}
	for (enum vrms_state_fate fate = VRMS_STATE_DELETE; fate <= VRMS_STATE_WITH_OWNER; fate++) {
		print_fate(row, fate);
	}
	print_sentence(savings[row->saving]);
	if (row->purged_by != NULL) {
		print_sentence(
		    vrms_format("A purge of the package %s deletes it.", row->purged_by).text);
	}
	print_sentence(row->may_delete ? "You may delete it." : NULL);
}

static void print_page(void)
{
	vrms_mdoc_head_print(stdout, "vrms_records", "7",
			     "all that VRMS stores, and what ends each item");
	puts(".Sh DESCRIPTION");
	print_sentence("Each entry says who writes an item and what ends it. A command that it "
		       "does not name keeps the item. "
		       "Delete an item by hand only if its entry allows that. An asterisk stands "
		       "for any text, such as the name of a VM.\n\n"
		       "The backup of the site always has the configuration of the CIB and the "
		       "definitions of the VMs.");
	for (enum vrms_state_place place = 0; place < VRMS_STATE_PLACES; place++) {
		printf(".Ss %s\n", places[place].title);
		print_sentence(places[place].text);
		puts(".Bl -tag -width Ds");
		VRMS_EACH_STATE_ROW (row) {
			if (row->place == place) {
				print_row(row);
			}
		}
		puts(".El");
	}
	puts(
	    ".Sh SEE ALSO\n.Xr vrms 8 ,\n.Xr vrms-backup 8 ,\n.Xr vrms-leave 8 ,\n.Xr vrms-node 8");
}

int main(int argc, char **argv)
{
	if (argc > 1 && strcmp(argv[1], "--purged") == 0) {
		VRMS_EACH_STATE_ROW (row) {
			if (row->purged_by != NULL) {
				printf("%s %s\n", row->purged_by, row->name);
			}
		}
	} else {
		print_page();
	}
	return fflush(stdout) != 0 || ferror(stdout);
}
