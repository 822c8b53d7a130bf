#!/bin/bash
# The settings and the records of unfinished work that the releases since 0.3.0 have left on a host and in the CIB open whole.
# tests/lab/helpers/write-records.sh has made the samples, and says what happened.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
set -eu
if [ -z "${VRMS_RELEASE:-}" ]; then # The samples of each release get their own namespaces.
	VRMS_RELEASE=c25928d1 "$0"
	VRMS_RELEASE=8e445f3b exec "$0"
fi
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin jq libvirtd qemu-img xz" "pacemaker-cli-utils jq libvirt-daemon qemu-utils xz-utils"
grep -q '^localstatedir = /var$' Makefile || skip "the state directory is not in /var"
grep -q '^sysconfdir = /etc$' Makefile || skip "the settings are not in /etc"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
tar xJf "$srcdir/tests/cli/releases.tar.xz" --no-same-owner --warning=no-timestamp -C "$work" "$VRMS_RELEASE/records"
samples=$work/$VRMS_RELEASE/records

# The samples take the places that they had.  The rest of /etc stays visible through links.
mkdir "$work/etc" "$work/bin"
mount --rbind /etc "$work/etc"
find "$work/etc" -mindepth 1 -maxdepth 1 ! -name vrms -exec ln -st "$samples/root/etc" {} +
for directory in /etc /srv /var/lib; do mount --bind "$samples/root$directory" $directory; done
printf '#!/bin/sh\necho node1\n' | install /dev/stdin "$work/bin/crm_node"
lenient_schemas "$work/schemas"
export CIB_file=$samples/cib.xml CIB_shadow_dir=$work PCMK_schema_directory=$work/schemas PATH=$work/bin:$PATH
unset "${!VRMS_BACKUP_@}" VRMS_STATEDIR
exec </dev/null

vrms() { unshare --uts sh -c 'hostname node1 && exec vrms "$@"' sh "$@"; }
holds() { # FILTER COMMAND...: for its JSON
	"${@:2}" --json | tee "$work/json" | jq -en "input | $1" >/dev/null || fail "${*:2}: not $1 in $(cat "$work/json")"
}
reads_as_before() { # NAME COMMAND...: it prints each value that the release has printed
	holds '. as $new | '"$(cat "$samples/read/$1.json")"' | . as $old | [paths(scalars | true)] |
		length > 0 and all(. as $path | ($old | getpath($path)) == ($new | getpath($path)))' "${@:2}"
}

# ---- what the daemons and the agent read

touch /etc/vrms/relay.key
cp /var/lib/vrms/hosts.json /run/vrms
version=$(printf %016d "$(jq .version /etc/vrms/vm/.state/win.json)")
expect 0 "db has backup=weekly" "app has balance=no" "app starts after db" "app writes to /srv/source/app top" "app waits for db" \
	"win has the definition $version-" "the disk of lost is known" "waits 420000 ms for 2 hosts" "node2 is listed" \
	"node 2 may have the lock" -- tests/fakes/read_records "$CIB_file" "$samples/waiting.xml"
expect 0 "db migrates to node2" -- tests/fakes/read_records "$samples/migrating.xml" "$samples/waiting.xml"
rm /etc/vrms/relay.key /var/lib/vrms/site-off.json

# ---- backups, and the recovery of a site

reads_as_before site vrms-backup list site/
reads_as_before rehearsal vrms-backup recover --report
expect 0 "was inconclusive after" "needs wait_for" -- vrms-backup recover --report
sed -n '/VRMS-KEY/,+4p' "$samples/sheet" >/etc/vrms/backup.key
expect 0 "0 damaged" -- vrms-backup verify
expect 1 "/srv/source/db top" -- vrms-backup take db
expect 0 -- vrms-backup recover --dry-run /srv/plan
# The recovery's state and its claim count, because a plan that contradicts them is refused.
sed 's,^to = /srv/disk,to = /srv/source,' /srv/plan >"$work/plan"
expect 1 lost.recovering/state.json -- vrms-backup recover --dry-run "$work/plan"
sed '/name="vrms-recover-lost"/s/node1/node2/' "$CIB_file" >"$work/claimed.xml"
expect 1 node2 -- env CIB_file="$work/claimed.xml" vrms-backup recover --dry-run /srv/plan

# ---- the cluster's settings and records

reads_as_before notify vrms notify list
holds '.mode == "advise" and .threshold_pct == 77 and .rest_s == 7200' vrms rebalance --status
holds '.roll | tostring | contains("status 7 on node3")' vrms status
expect 0 "$(grep -o 'vm="lost",cause="planned".*' "$samples/read/metrics")" -- vrms metrics
holds 'any(.findings[]; .id == "vm.agent")' vrms doctor --facts-from "$samples/facts"
[ "$VRMS_RELEASE" != c25928d1 ] || holds 'any(.findings[]; .id == "vm.start-list")' vrms doctor --facts-from "$samples/facts"
expect 0 vrms-setup-record -- vrms setup --undo --dry-run
expect 0 'bus="sata"' e1000e -- vrms vm edit win --no-virtio --dry-run --force

# The roll's command has failed in the first attempt, so only a second one runs it again.
vrms roll-command 1
[ ! -e /var/log/vrms/roll.log ] || fail "the roll's command has run twice"
vrms roll-command 2
expect 0 -- jq -e '.attempt == 2 and .status == 7' /var/lib/vrms/roll-result.json

# ---- unfinished imports

# The inodes in this record are no longer those of the files, so the copy would begin again.  The dry run
# ends after it has read the record, because libvirt's test driver has no machine for the VM.
expect 1 /srv/disk/web-hda.qcow2 q35 -- vrms vm import /srv/source/web.vmx --to /srv/disk --dry-run

# Without its modules, libvirtd has only the test driver.
mkdir /var/log/libvirt
LIBVIRT_DRIVER_DIR=$work/bin libvirtd --daemon --config /dev/null
uri=$(jq -r .uri /var/lib/vrms/import/post/unfinished.json)
expect 1 "post from $uri is unfinished" -- vrms vm import "$uri#post" --dry-run

# A damaged file of the only group is reported as JSON, and no device is opened.
echo damaged >/etc/vrms/storage/san.json
holds '.error | contains("san.json")' vrms storage tidy
[ "$failures" = 0 ]
