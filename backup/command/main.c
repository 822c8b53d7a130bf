/* vrms-backup - full, incremental and differential backups of VMs, and their restore.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "backup/command/cli.h"
#include "backup/command/command_recover.h"
#include "backup/command/run.h"
#include "cluster/audit.h"
#include "common/command_parts.h"
#include "common/printable.h"
#include "config.h"

/* Fields of struct vrms_cli. */
#define TEXT(field)     VRMS_STRING_IN(struct vrms_cli, field)
#define FLAG(field)     VRMS_FLAG_IN(struct vrms_cli, field)
#define NUMBER(field)   VRMS_INTEGER_IN(struct vrms_cli, field)
#define DURATION(field) VRMS_DURATION_IN(struct vrms_cli, field)
#define SIZE(field)     VRMS_SIZE_IN(struct vrms_cli, field)
#define LIST(field)     VRMS_LIST_IN(struct vrms_cli, field)

/* How many points a rule of prune keeps. */
#define KEEP(rule) NUMBER(keep[VRMS_KEEP_##rule]), .value = "N", .minimum = 0, .maximum = UINT32_MAX

static const char *const hashes[] = {"sha256", "xxh3", NULL};
static const char *const compressions[] = {"zstd", "none", NULL};
static const char *const modes[] = {"auto", "full", "incremental", "differential", NULL};
static const char *const formats[] = {"qcow2", "raw", NULL};

static const struct vrms_param options[] = {
    {.name = "json", FLAG(json), .shortdesc = "print JSON"},
    {.name = "nagios",
     FLAG(nagios),
     .later = true,
     .shortdesc = "print one line for a monitoring system, and exit with 0 (good), 1 (warning), 2 "
		  "(critical) or 3 (unknown)"},
    {.name = "encrypt", FLAG(encrypt), .shortdesc = "encrypt with AES-256-GCM, which needs a key"},
    {.name = "fast", FLAG(fast), .shortdesc = "hash with XXH3-128 and compress with zstd -2"},
    {.name = "hash",
     TEXT(hash),
     .value = "NAME",
     .choices = hashes,
     .shortdesc = "the hash that identifies a block, by default sha256"},
    {.name = "compression",
     TEXT(compression),
     .value = "NAME",
     .choices = compressions,
     .shortdesc = "how blocks are compressed, by default zstd"},
    {.name = "level",
     NUMBER(level),
     .value = "N",
     .minimum = -7,
     .maximum = 19,
     .absent = INT64_MIN,
     .shortdesc = "the compression level of zstd, by default 1"},
    {.name = "block-size",
     SIZE(block_bytes),
     .value = "SIZE",
     .shortdesc = "the size of a block, 4K to 1M and by default 64K; equal blocks are stored once"},
    {.name = "pack-size",
     SIZE(pack_bytes),
     .value = "SIZE",
     .shortdesc = "the size of the repository's files, 1M to 1G and by default 256M"},
    {.name = "mode",
     TEXT(mode),
     .value = "MODE",
     .choices = modes,
     .shortdesc =
	 "which blocks are read; the default, auto, reads only changed blocks where that is safe"},
    {.name = "self-contained",
     FLAG(self_contained),
     .shortdesc = "make a full backup that shares no block with earlier ones"},
    {.name = "note",
     TEXT(note),
     .later = true,
     .value = "TEXT",
     .shortdesc = "store this line of text with the restore point"},
    {.name = "keep",
     FLAG(is_kept),
     .later = true,
     .shortdesc = "keep the point until \"remove\" is used; no prune removes it"},
    {.name = "policy",
     FLAG(follows_policy),
     .later = true,
     .shortdesc = "follow exclude, consistency and rate of the VM's policy in backup.conf"},
    {.name = "pairs",
     FLAG(pairs),
     .later = true,
     .shortdesc = "show which of the VM's present disks are those of the point"},
    {.name = "all",
     FLAG(all),
     .later = true,
     .shortdesc = "remove all points of the VM, also those that are kept"},
    {.name = "links-down",
     FLAG(links_down),
     .later = true,
     .shortdesc = "keep the VM off the network, as if its cards had no cables"},
    {.name = "image",
     LIST(images),
     .value = "DISK=PATH",
     .shortdesc = "a disk of a VM that is not running, by its path or URI"},
    {.name = "exclude", LIST(excluded), .value = "DISK", .shortdesc = "leave this disk out"},
    {.name = "connect",
     TEXT(connect),
     .value = "URI",
     .shortdesc = "the URI of libvirt, as virsh(1) takes it"},
    {.name = "scratch",
     TEXT(scratch),
     .value = "DIR",
     .shortdesc =
	 "the directory for temporary images; a backup puts them beside each disk by default"},
    {.name = "no-freeze",
     FLAG(no_freeze),
     .shortdesc = "do not ask the guest agent to freeze the file systems"},
    {.name = "file",
     LIST(files),
     .value = "NAME=PATH",
     .shortdesc = "save this file in the restore point too"},
    {.name = "rate",
     SIZE(rate_bytes),
     .later = true,
     .value = "SIZE",
     .shortdesc = "read or send at most this much per second, such as 100M"},
    {.name = "socket",
     TEXT(socket),
     .value = "PATH",
     .shortdesc = "the socket on which the NBD server listens"},
    {.name = "writable",
     FLAG(writable),
     .shortdesc = "accept writes too, and discard them at the end"},
    {.name = "no-copy", FLAG(no_copy), .shortdesc = "do not copy the disks out of the repository"},
    {.name = "salvage",
     FLAG(salvage),
     .shortdesc = "write zeros where a block is damaged, and name the place"},
    {.name = "whole", FLAG(whole), .shortdesc = "write every block of the disks, into new images"},
    {.name = "filesystem",
     TEXT(filesystem),
     .value = "DEVICE",
     .shortdesc = "read only this file system of the guest, such as /dev/sdb1"},
    {.name = "tar",
     TEXT(tar),
     .value = "FILE",
     .shortdesc = "write a new tar file, or with \"-\" to standard output"},
    {.name = "copy-at",
     TEXT(copy_at),
     .value = "TEXT",
     .shortdesc = "record where a copy is kept that is made by other means"},
    {.name = "wait-for",
     TEXT(wait_for),
     .value = "TEXT",
     .shortdesc = "the text that must appear on the serial console"},
    {.name = "timeout",
     DURATION(timeout_ms),
     .value = "TIME",
     .fallback = "3min",
     .shortdesc = "how long to wait for the guest"},
    {.name = "to",
     TEXT(to),
     .value = "DIR|REMOTE",
     .shortdesc = "the other repository, or the name of a remote in backup.conf"},
    {.name = "copies",
     FLAG(copies),
     .later = true,
     .shortdesc = "list the times of a remote's copies, for --as-of"},
    {.name = "plan",
     TEXT(plan),
     .later = true,
     .value = "FILE",
     .shortdesc = "write a plan for the recovery to this file, and change nothing else"},
    {.name = "site",
     TEXT(site),
     .later = true,
     .value = "POINT",
     .shortdesc = "the restore point of the site, by default the newest one with VMs"},
    {.name = "take-over",
     TEXT(take_over),
     .later = true,
     .value = "HOST",
     .shortdesc = "go on with the VMs that this host had begun to recover before it died"},
    {.name = "rehearse",
     FLAG(rehearse),
     .later = true,
     .shortdesc = "boot the VMs on isolated networks with throw-away disks, and keep a report"},
    {.name = "memory",
     SIZE(memory_bytes),
     .later = true,
     .value = "SIZE",
     .shortdesc = "the memory for a rehearsal's guests, by default half of what is free"},
    {.name = "report",
     FLAG(report),
     .later = true,
     .shortdesc = "show the report of the last rehearsal"},
    {.name = "to-key-file",
     TEXT(to_key_file),
     .value = "FILE",
     .shortdesc = "the key of the other repository"},
    {.name = "disk",
     LIST(disks),
     .value = "DISK[=TARGET]",
     .shortdesc = "take only this disk, and write it to TARGET"},
    {.name = "format",
     TEXT(format),
     .value = "FORMAT",
     .choices = formats,
     .shortdesc = "the format of the new images, by default that of the originals"},
    {.name = "output",
     TEXT(output),
     .value = "DIR",
     .shortdesc = "the directory for the new files"},
    {.name = "overwrite", FLAG(overwrite), .shortdesc = "replace images and VMs that exist"},
    {.name = "define",
     FLAG(define),
     .shortdesc = "define the VM in libvirt, with the restored disks"},
    {.name = "name",
     TEXT(name),
     .value = "NAME",
     .shortdesc = "define another VM of this name, with a new UUID and new MAC addresses"},
    {.name = "trust",
     FLAG(trust),
     .later = true,
     .shortdesc = "keep the saved definition's references to files and programs of this host"},
    {.name = "chain",
     FLAG(chain),
     .shortdesc = "write one image for each point, with the one before as its backing file"},
    {.name = "budget",
     SIZE(budget_bytes),
     .value = "SIZE",
     .shortdesc = "read a random sample of this size, such as 50G"},
    {.name = "new", FLAG(only_new), .shortdesc = "read only blocks that no verify has read yet"},
    {.name = "dry-run", FLAG(dry_run), .shortdesc = "show what would be done, and change nothing"},
    {.name = "yes",
     FLAG(yes),
     .option = 'y',
     .later = true,
     .shortdesc = "answer yes to every question"},
    {.name = "force",
     FLAG(force),
     .shortdesc =
	 "go on despite damaged points, too little space, an old CIB, or the locks of others"},
    {.name = "min-live",
     NUMBER(live_pct),
     .value = "PERCENT",
     .fallback = "50",
     .minimum = 0,
     .maximum = 100,
     .shortdesc = "rewrite a pack file if less than this share of it is in use"},
    {.name = "keep-last", KEEP(LAST), .shortdesc = "keep the last N points"},
    {.name = "keep-hourly", KEEP(HOURLY), .shortdesc = "keep one point of each of N hours"},
    {.name = "keep-daily", KEEP(DAILY), .shortdesc = "keep one point of each of N days"},
    {.name = "keep-weekly", KEEP(WEEKLY), .shortdesc = "keep one point of each of N weeks"},
    {.name = "keep-monthly", KEEP(MONTHLY), .shortdesc = "keep one point of each of N months"},
    {.name = "keep-yearly", KEEP(YEARLY), .shortdesc = "keep one point of each of N years"},
    {.name = "config",
     TEXT(config),
     .later = true,
     .value = "FILE",
     .environment = "VRMS_BACKUP_CONFIG",
     .shortdesc = "the file with the policies, by default /etc/vrms/backup.conf"},
    {.name = "cluster-config",
     FLAG(cluster_config),
     .shortdesc = "show or restore the VM's configuration in Pacemaker"},
    {.name = "new-key-file",
     TEXT(new_key_file),
     .value = "FILE",
     .shortdesc = "the file with the new key"},
    {.name = "new-key-command",
     TEXT(new_key_command),
     .value = "COMMAND",
     .shortdesc = "a command that prints the new key"},
    {.name = "repository",
     .option = 'r',
     TEXT(repository),
     .value = "DIR|REMOTE",
     .environment = "VRMS_BACKUP_REPOSITORY",
     .shortdesc = "the repository, if it is not the one in backup.conf, or the name of a remote"},
    {.name = "as-of",
     TEXT(as_of),
     .later = true,
     .value = "DATE",
     .shortdesc = "read a remote as it was at this time, such as '2026-12-20 05:30'"},
    {.name = "key-file",
     TEXT(key_file),
     .value = "FILE",
     .environment = "VRMS_BACKUP_KEY_FILE",
     .shortdesc = "the key of an encrypted repository"},
    {.name = "key-command",
     TEXT(key_command),
     .value = "COMMAND",
     .shortdesc = "a command that prints the key"},
    {.name = "lock-wait",
     DURATION(lock_wait_ms),
     .value = "TIME",
     .fallback = "0",
     .shortdesc = "how long to wait for others who use the repository"},
    {.name = "threads",
     NUMBER(threads),
     .value = "N",
     .minimum = 1,
     .maximum = 15,
     .shortdesc = "the number of worker threads, by default one for each processor"},
};

/* Every command takes the last ones of the table. */
#define OPTIONS(names)                                                                    \
	.options = options, .option_count = VRMS_COUNT_OF(options),                       \
	.takes = "repository config as-of key-file key-command lock-wait threads " names, \
	.settings_bytes = sizeof(struct vrms_cli)

/* run_init() and so on: the commands as the table wants them. */
#define COMMAND(name, runner)                                                         \
	static int run_##name(const struct vrms_call *call, struct vrms_error *error) \
	{                                                                             \
		return runner(vrms_command_##name, call, error);                      \
	}                                                                             \
	struct vrms_command

COMMAND(init, vrms_run_reporting);
COMMAND(take, vrms_run_plain);
COMMAND(guard, vrms_run_plain);
COMMAND(list, vrms_run_plain);
COMMAND(show, vrms_run_plain);
COMMAND(diff, vrms_run_plain);
COMMAND(restore, vrms_run_reporting);
COMMAND(files, vrms_run_plain);
COMMAND(extract, vrms_run_plain);
COMMAND(sheet, vrms_run_plain);
COMMAND(serve, vrms_run_plain);
COMMAND(boot, vrms_run_plain);
COMMAND(test_restore, vrms_run_reporting);
COMMAND(recover, vrms_run_reporting);
COMMAND(copy, vrms_run_plain);
COMMAND(export, vrms_run_reporting);
COMMAND(verify, vrms_run_plain);
COMMAND(check, vrms_run_plain);
COMMAND(repair, vrms_run_reporting);
COMMAND(prune, vrms_run_plain);
COMMAND(keep, vrms_run_reporting);
COMMAND(rename, vrms_run_reporting);
COMMAND(remove, vrms_run_reporting);
COMMAND(stats, vrms_run_plain);
COMMAND(rekey, vrms_run_reporting);
COMMAND(unlock, vrms_run_reporting);
COMMAND(release, vrms_run_reporting);
COMMAND(schedule, (strcmp(call->argv[0], "next") == 0 ? vrms_run_plain : vrms_run_reporting));
COMMAND(status, vrms_run_plain);

#define EXAMPLE(words) .example = "vrms-backup " words

static const struct vrms_command commands[] = {
    {"init", "", "create a repository in an empty directory", .run = run_init,
     OPTIONS("encrypt fast hash compression level block-size pack-size json"),
     EXAMPLE("init --repository /srv/backup")},
    {"take", "VM", "back a VM up now", .run = run_take,
     OPTIONS("mode self-contained note keep exclude rate no-freeze scratch connect image file "
	     "policy json"),
     EXAMPLE("take web1 --rate 100M")},
    {"list", "[VM]", "list the restore points", .run = run_list, OPTIONS("copies json"),
     EXAMPLE("list web1")},
    {"show", "POINT", "show one restore point in full", .run = run_show,
     OPTIONS("json cluster-config + pairs connect"), EXAMPLE("show web1@3")},
    {"diff", "POINT POINT", "compare two restore points, disk by disk", .run = run_diff,
     OPTIONS("json"), EXAMPLE("diff web1@2 web1@3")},
    {"restore", "POINT", "write a restore point's disks to images, and define the VM",
     "To put a point back into a VM that still exists, use \"vrms vm restore\".",
     .run = run_restore,
     OPTIONS("disk format output overwrite force salvage define name connect cluster-config trust "
	     "whole links-down json"),
     EXAMPLE("restore web1@3 --output /srv/vm --define --name web1-copy")},
    {"files", "POINT [PATH]", "list a directory of the guest, or its file systems",
     .run = run_files, OPTIONS("filesystem"), EXAMPLE("files web1@3 /etc/nginx")},
    {"extract", "POINT PATH...", "copy files and directories of the guest out of a restore point",
     .run = run_extract, OPTIONS("filesystem output tar"),
     EXAMPLE("extract web1@3 /etc/nginx --output /root/got")},
    {"serve", "POINT", "serve a restore point's disks over NBD", .run = run_serve,
     OPTIONS("disk socket writable"), EXAMPLE("serve web1@3 --socket /run/web1.sock")},
    {"boot", "POINT", "start a VM from a restore point, and copy its disks meanwhile",
     .run = run_boot, OPTIONS("name output connect rate no-copy force socket trust links-down"),
     EXAMPLE("boot web1@3 --name web1-copy --output /srv/vm")},
    {"test-restore", "POINT", "check that a restore point boots, in an isolated VM",
     .run = run_test_restore, OPTIONS("wait-for timeout scratch whole force connect json"),
     EXAMPLE("test-restore web1 --wait-for login:")},
    {"recover", "[FILE]", "bring all VMs of a lost site back in a new cluster, by a plan",
     .run = run_recover,
     OPTIONS("plan site overwrite dry-run yes force trust rehearse wait-for timeout memory scratch "
	     "whole report take-over connect json"),
     EXAMPLE("recover --plan /root/plan")},
    {"export", "POINT", "write a restore point as plain qcow2 images", .run = run_export,
     OPTIONS("disk output overwrite force chain json"),
     EXAMPLE("export web1@3 --output /srv/export")},
    {"copy", "[VM|POINT]...", "copy restore points to another repository, or to a locked bucket",
     .run = run_copy, OPTIONS("to to-key-file rate json"), EXAMPLE("copy --to /mnt/offsite")},
    {"verify", "", "read the stored blocks back and check them", .run = run_verify,
     OPTIONS("budget new json"), EXAMPLE("verify --budget 50G")},
    {"check", "", "check that no block is missing, without reading the blocks", .run = run_check,
     OPTIONS("json"), EXAMPLE("check")},
    {"repair", "", "rebuild the index, and replace damaged blocks by good copies",
     .run = run_repair, OPTIONS("json"), EXAMPLE("repair")},
    {"prune", "[VM]", "remove old restore points by rules, and free their space", .run = run_prune,
     OPTIONS("keep-last keep-hourly keep-daily keep-weekly keep-monthly keep-yearly dry-run force "
	     "min-live json"),
     EXAMPLE("prune --keep-daily 7 --keep-weekly 4 --dry-run")},
    {"keep", "POINT", "protect a restore point from every prune", .run = run_keep,
     OPTIONS("note json"), EXAMPLE("keep web1@3 --note audit-2026")},
    {"rename", "VM NEW", "give the restore points of a VM its new name", .run = run_rename,
     OPTIONS("json"), EXAMPLE("rename mail1 mail2")},
    {"remove", "POINT", "remove one restore point, or all of a VM; the next prune frees the space",
     .run = run_remove, OPTIONS("all yes dry-run json"), EXAMPLE("remove web1@3")},
    {"release", "VM", "remove the backup's bitmaps before a libvirt snapshot is reverted",
     .run = run_release, OPTIONS("connect image json"), EXAMPLE("release web1")},
    {"schedule", "run|next|sync|install-timers",
     "take the backups that are due, show the next ones, pass an edited policy on, or set up the "
     "timer",
     .run = run_schedule, OPTIONS("connect scratch dry-run json output"), EXAMPLE("schedule next")},
    {"status", "[VM]", "show the age, size and alarms of each VM's backups", .run = run_status,
     OPTIONS("connect json nagios"), EXAMPLE("status")},
    {"sheet", "", "print one page with all that is needed after the loss of the site",
     .run = run_sheet, OPTIONS("copy-at"), EXAMPLE("sheet")},
    {"stats", "", "show how much the repository holds and takes", .run = run_stats, OPTIONS("json"),
     EXAMPLE("stats")},
    {"rekey", "", "replace the key of an encrypted repository", .run = run_rekey,
     OPTIONS("new-key-file new-key-command json"),
     EXAMPLE("rekey --key-file old.key --new-key-file new.key")},
    {"unlock", "", "remove the locks of dead processes, or with --force all locks",
     .run = run_unlock, OPTIONS("force json"), EXAMPLE("unlock")},
    /* Of our own: not for people. */
    {"guard", "NOTE", .run = run_guard, OPTIONS("")},
    {NULL},
};

/* ---- completion */

enum { OFFER_S = 3 };

static void print_offer(const char *name, const char *begun)
{
	if (strncmp(name, begun, strlen(begun)) == 0 &&
	    strcmp(vrms_printable(name).text, name) == 0) {
		puts(name);
	}
}

/* The arguments are the kind of name and its beginning.  No lock is taken, because the alarm would
 * leave it behind. */
static int offer_names(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	const char *kind = cli->arguments[0], *begun = cli->arguments[1];
	int rc = vrms_open_unlocked(cli, &open, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_points_read(open.repository, NULL, &list, error);
	for (size_t i = 0; i < list.count; i++) {
		const struct vrms_point *point = &list.points[i];
		char name[VRMS_VM_BYTES_MAX + 32];

		if (strstr(kind, "VM") != NULL &&
		    (i == 0 || strcmp(point[-1].vm, point->vm) != 0)) {
			print_offer(point->vm, begun);
		}
		if (strstr(kind, "POINT") != NULL) {
			snprintf(name, sizeof(name), "%s@%" PRIu64, point->vm, point->sequence);
			print_offer(name, begun);
		}
	}
	return rc;
}

static void offer(const struct vrms_call *call, const char *kind, const char *begun)
{
	struct vrms_cli *cli = call->settings;
	const char *words[] = {kind, begun};
	struct vrms_error ignored;

	if (strstr(kind, "VM") != NULL || strstr(kind, "POINT") != NULL) {
		cli->arguments = (char **)words;
		alarm(OFFER_S); /* A repository that hangs must not hang the shell. */
		vrms_run_completed(offer_names, cli, &ignored);
	}
}

static const struct vrms_command *rows(void)
{
	return commands;
}

/* What users of restic, borg and virsh may type. */
static const struct vrms_command_word words[] = {
    {"backup|create|snapshot", "take"},
    {"snapshots|points", "list"},
    {"ls", "list", " for restore points, and 'files' for the files in one"},
    {"mount|find", "files"},
    {"dump|export-tar", "extract"},
    {"info", "show"},
    {"sync|transfer", "copy"},
    {"rebuild-index", "repair"},
    {"forget", "prune", " by rules, and 'remove' for one restore point"},
    {"delete|rm", "remove"},
    {NULL},
};

int main(int argc, char **argv)
{
	static vrms_command_rows *const parts[] = {rows, NULL};
	static const struct vrms_command_group groups[] = {
	    {"Every day", "status list show take schedule"},
	    {"Restoring", "restore files extract boot serve export test-restore diff recover"},
	    {"Looking after the repository", "init prune keep rename remove copy verify check "
					     "repair sheet stats rekey unlock release"},
	    {NULL},
	};

	if (getenv(VRMS_COMMAND_CALLED_AS) != NULL) {
		vrms_cli_name = "vrms backup";
		unsetenv(VRMS_COMMAND_CALLED_AS);
	}
	const struct vrms_command command = {
	    .name = vrms_cli_name,
	    .summary = "Makes full, incremental and differential backups of VMs, and restores them",
	    .details = "A POINT is a restore point, written as VM@NUMBER. VM@latest and the VM's "
		       "name alone stand for the newest one.",
	    .parts = parts,
	    .offer = offer,
	    EXAMPLE("list web1"),
	    .groups = groups,
	};
	const struct vrms_program program = {
	    .command = &command,
	    .version = PACKAGE_VERSION,
	    .usage_status = 2,
	    .failed_status = 1,
	    .words = words,
	};

	vrms_command_use_frame(vrms_audit_frame);
	return vrms_program_run(&program, argc, argv);
}
