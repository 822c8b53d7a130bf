#!/bin/bash
# A locked copy on a real S3 server survives an intruder and 50 kills, and is restored with few requests.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"
. "${srcdir:-.}/tests/cli/s3_lib.sh"
needs "jq nbdkit nbdcopy openssl qemu-img" "jq nbdkit libnbd-bin openssl qemu-utils"
needs faketime faketime

backup=${VRMS_BACKUP:-./vrms-backup}
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-s3.XXXXXX")
server_pid=
trap 's3_stop; [ -z "$server_pid" ] || kill "$server_pid"; rm -rf "$work"' EXIT
export VRMS_BACKUP_CONFIG=$work/backup.conf VRMS_LIBEXECDIR=$PWD/backup TMPDIR=$work LIBVIRT_DEFAULT_URI=test:///default
offline=(--connect test:///default)
vm='web 1+%ä'

s3_start "$work/s3"
s3_start_proxy proxy
proxy=$S3_PROXY
requests=$work/s3/proxy.requests
(umask 077 && echo secret >"$work/key")

fault() { echo "$*" >"$work/s3/proxy.mode"; }

# configure PREFIX SETTING...: the remote "offsite" is reached directly, and "proxy" is the same through the proxy.
configure() {
	prefix=$1
	shift
	fault plain
	printf '%s\n' "repository = $work/$prefix" "key_file = $work/key" "$(s3_remote offsite "http://$S3_HOST/backup/$prefix")" \
		"$@" "$(s3_remote proxy "http://$proxy/backup/$prefix")" "$@" >"$VRMS_BACKUP_CONFIG"
}

# begin PREFIX SETTING...: a new repository with one restore point.
begin() {
	echo "--- $1"
	configure "$@"
	"$backup" init --encrypt --pack-size 1M >/dev/null
	head -c 2500000 /dev/urandom >"$work/disk"
	truncate -s 12M "$work/disk"
	take
}

take() {
	dd if=/dev/urandom of="$work/disk" bs=64k seek=$((RANDOM % 190)) count=1 conv=notrunc status=none
	"$backup" take "$vm" --image "vda=$work/disk" >/dev/null
}

restore() { "$backup" restore "$vm" --disk "vda=$work/back" --overwrite "$@"; }

# restores FILE OPTION...
restores() {
	restore "${@:2}" >/dev/null
	cmp "$1" "$work/back" || fail "the restore with ${*:2} differs from $1"
}

is_past() { [ "$(date +%s)" -gt "$1" ]; }
alarms() {
	"$backup" status "${offline[@]}" --json >"$work/status.json" || [ $? = 3 ] || return
	jq -nr 'input | [.[].alarms[]] | join(" ")' "$work/status.json"
}

case_reading() {
	begin reading "copy = $(date -d '-6 hours' +%H:%M)"
	[ "$(alarms)" = no-copy ] || fail "alarms before the first copy: $(alarms)"
	refused "holds no complete copy" "$backup" list -r offsite
	expect 0 "the copy to offsite is due" "the copy has 1 restore point (" -- "$backup" schedule run "${offline[@]}"
	"$backup" schedule run "${offline[@]}" >"$work/out"
	[ ! -s "$work/out" ] || fail "the schedule copies again: $(cat "$work/out")"
	prints_nothing alarms || fail "alarms after the copy"
	"$backup" copy --to offsite --json | jq -e '.sent_files == 0 and .extended_locks == 0' >/dev/null
	s3_tool get reading/keys/master | cmp - "$work/reading/keys/master"

	# Without its notes a copy recognizes the files in the bucket.
	rm -r "$work/reading/remotes"
	"$backup" copy --to offsite --json | jq -e '.sent_files == 0 and .extended_locks == .files' >/dev/null

	"$backup" list --json >"$work/list"
	rm -r "$work/reading"
	"$backup" list -r offsite --json | cmp - "$work/list"
	restores "$work/disk" -r offsite
	expect 0 "0 damaged" "0 blocks lost" -- "$backup" verify -r offsite
	"$backup" serve "$vm" -r offsite --socket "$work/nbd" >/dev/null &
	server_pid=$!
	soon nbdinfo "nbd+unix:///vda?socket=$work/nbd"
	nbdcopy --request-size 65536 "nbd+unix:///vda?socket=$work/nbd" "$work/served"
	cmp "$work/disk" "$work/served"
	for command in init prune repair unlock "remove x@1"; do
		# shellcheck disable=SC2086 # words
		refused "is a remote, which only" "$backup" $command -r offsite
	done

	"$backup" init --encrypt >/dev/null
	refused "holds the copies of another repository" "$backup" copy --to offsite
	"$backup" copy -r offsite --to "$work/reading" --to-key-file "$work/key" >/dev/null
	restores "$work/disk"
	refused "needs a remote" "$backup" list --as-of 2026-12-20
	refused "is not a date" "$backup" list -r offsite --as-of 2026-02-30
	refused "the oldest copy is of" "$backup" list -r offsite --as-of 2001-01-01
}

case_intruder() {
	begin intruder
	take
	"$backup" copy --to offsite >/dev/null
	cp "$work/disk" "$work/before"
	before=$("$backup" list -r offsite --copies)
	soon is_past $(($(date -d "$before" +%s) + 3))

	# The intruder has the host with its key, and copies a ruined VM and a replayed state first.
	state=$(s3_tool list intruder/state- | cut -d' ' -f1)
	head -c 1M /dev/urandom >"$work/disk"
	take
	"$backup" remove "$vm@2" >/dev/null
	"$backup" prune --keep-last 1 >/dev/null
	"$backup" copy --to offsite >/dev/null
	s3_tool get "$state" >"$work/state"
	s3_tool put "intruder/state-20010101T000000Z-${state##*-}" "$work/state"
	refused "was not signed" "$backup" list -r offsite
	s3_tool destroy intruder/ | tee "$work/out"
	grep -q ' 1 deleted, 0 visible' "$work/out" || fail "more than the replayed state was deleted"
	for key in intruder/packs intruder/keys "$state/x"; do # On MinIO these hide directories.
		s3_tool put "$key" "$work/state"
	done
	rm -r "$work/intruder"
	s3_tool put "intruder/state-$(date -u -d '+1 day' +%Y%m%dT%H%M%SZ)-junk" "$work/state"
	refused "cannot be read (--as-of" "$backup" list -r offsite
	restores "$work/before" -r offsite --as-of "$before"
	CIB_file=$work/no-cluster "$backup" recover -r offsite --as-of "$before" --plan "$work/plan" "${offline[@]}"
	grep -qF "point = \"$vm@2\"" "$work/plan" || fail "the plan is not of the earlier copy: $(cat "$work/plan")"
	refused "needs a cluster" env CIB_file="$work/no-cluster" "$backup" recover -r offsite --dry-run "$work/plan" "${offline[@]}"
	restores "$work/before" -r offsite --as-of "${state#*/}"
	fault unreadable_first
	restores "$work/before" -r proxy --as-of "${state#*/}"
	for key in 1 2 3 4 5 6; do # radosgw puts such a key into its XML as it is, at the border of a page.
		s3_tool put "intruder/state-"$'\001'"$key" "$work/state"
	done
	fault small_pages
	restores "$work/before" -r proxy --as-of "$(date -u -d "$before" +%FT%TZ)"
	expect 0 "0 damaged" "0 blocks lost" -- "$backup" verify -r offsite --as-of "$before"
}

# Each round adds a point and kills its copy at a random request.  The bucket must then give back the last complete copy,
# which may be the killed one.
case_kills() {
	begin kills "keep_last = 1"
	"$backup" copy --to proxy >/dev/null
	complete=$(md5sum <"$work/disk")
	kills=0 rounds=0 places=(before after)
	while [ "$kills" -lt 50 ]; do
		rounds=$((rounds + 1))
		[ "$rounds" -le 500 ] || fail "only $kills of 500 copies were killed"
		take
		status=0
		sh -c 'echo "$1 $$" >"$2"; exec "$3" copy --to proxy' - "kill $((RANDOM % 24 + 1)) ${places[RANDOM % 2]}" \
			"$work/s3/proxy.mode" "$backup" >"$work/out" 2>&1 || status=$?
		[ "$status" = 0 ] || [ "$status" = 137 ] || fail "status $status after $kills kills: $(cat "$work/out")"
		kills=$((kills + (status == 137)))
		restore -r offsite >/dev/null
		back=$(md5sum <"$work/back")
		[ "$back" = "$(md5sum <"$work/disk")" ] || [ "$status $back" = "137 $complete" ] || fail "wrong after $kills kills"
		complete=$back
	done 2> >(grep -v Killed >&2)
	fault plain
	"$backup" copy --to proxy >/dev/null
	restores "$work/disk" -r offsite
	expect 0 "0 damaged" "0 blocks lost" -- "$backup" verify -r offsite
	[ "$("$backup" list -r offsite --json)" = "$("$backup" list --json)" ] || fail "the copy has other points"
	s3_tool list kills/packs/ >"$work/versions"
	# A request of a killed copy may arrive after the next copy has listed the bucket, so a few packs may go up twice.
	[ "$(wc -l <"$work/versions")" -le $(($(find "$work/kills/packs" -type f | wc -l) + 25)) ] || fail "copies do not resume"
	awk -v end=$(($(date +%s) + 29 * 86400)) '$2 < end { exit 1 }' "$work/versions" || fail "a pack is not locked"
}

# The limit is 300 requests for each GiB.  A smaller disk has it harder, because each incremental costs a request.
case_requests() {
	mib=384
	echo "--- requests"
	configure requests
	"$backup" init --encrypt >/dev/null
	s3_aged_disk "$work/image" "$mib" "$backup" take "$vm" --image "vda=qcow2:$work/image"
	"$backup" copy --to offsite
	: >"$requests"
	restore -r proxy --format raw >/dev/null
	qemu-img compare -f qcow2 -F raw "$work/image" "$work/back"
	echo "the restore of $mib MiB after 30 incrementals took $(wc -l <"$requests") requests"
	[ "$(wc -l <"$requests")" -le $((300 * mib / 1024)) ] || fail "more than 300 requests for each GiB"
	rm -r "$work/requests" "$work/image" "$work/back"
}

case_refusals() {
	begin refusals
	fault no_locks
	refused "does not lock objects: it has deleted a locked one" "$backup" copy --to proxy
	fault governance
	refused "does not lock objects" "$backup" copy --to proxy
	fault no_extensions
	refused "does not lock objects: a lock was not extended" "$backup" copy --to proxy
	for what in time mode; do
		fault weakens "$what"
		refused "does not lock objects: a lock was not extended, was shortened" "$backup" copy --to proxy
	done
	fault no_versions
	refused "does not lock objects: it keeps no versions" "$backup" copy --to proxy
	prints_nothing s3_tool list refusals/packs/ || fail "packs went to a server that does not lock"
	[ "$(alarms)" = copy-failed ] || fail "alarms after a refusal: $(alarms)"

	s3_tool bucket plain plain
	s3_remote plain "http://$S3_HOST/plain" >>"$VRMS_BACKUP_CONFIG"
	refused "takes no locked object" "$backup" copy --to plain
	s3_remote absent "http://$S3_HOST/absent" >>"$VRMS_BACKUP_CONFIG"
	refused "NoSuchBucket" "$backup" copy --to absent
	sed 's/test.secret/wrong/' "$work/s3/credentials" >"$work/wrong"
	s3_remote wrong | sed "s|$work/s3/credentials|$work/wrong|" >>"$VRMS_BACKUP_CONFIG"
	chmod 644 "$work/wrong"
	expect 1 "SignatureDoesNotMatch" "every user can read the key in '$work/wrong'" -- "$backup" copy --to wrong
	"$backup" init -r "$work/open" >/dev/null
	refused "is not encrypted" "$backup" copy -r "$work/open" --to offsite

	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -days 2 \
		-keyout "$work/tls.key" -out "$work/tls.crt" 2>/dev/null
	cat "$work/tls.key" "$work/tls.crt" >"$work/tls.pem"
	s3_start_proxy tls "$work/tls.pem"
	s3_remote tls "https://$S3_PROXY/backup/refusals" >>"$VRMS_BACKUP_CONFIG"
	refused "certificate" "$backup" copy --to tls
	echo "ca_file = $work/tls.crt" >>"$VRMS_BACKUP_CONFIG"
	start=$(date +%s%3N)
	"$backup" copy --to tls --rate 1M >/dev/null
	[ $(($(date +%s%3N) - start)) -ge 2000 ] || fail "2.4 MiB went up faster than the rate allows"
	restores "$work/disk" -r tls

	configure refusals
	sed -i /allow_weak_locks/d "$VRMS_BACKUP_CONFIG"
	cp "$VRMS_BACKUP_CONFIG" "$work/strict.conf"
	echo "allow_weak_locks = yes" >>"$VRMS_BACKUP_CONFIG"
	fault overflow
	: >"$requests"
	refused 'accept that with "allow_weak_locks = yes"' "$backup" copy --to proxy --config "$work/strict.conf"
	lacks 'PUT.*/(packs/|state-)' cat "$requests" || fail "a server with weak locks got a copy"
	restores "$work/disk" -r proxy --config "$work/strict.conf"
	expect 0 "warning: remote 'proxy': the server lets an intruder end the locks" -- "$backup" copy --to proxy
	expect 0 "the server lets an intruder end the locks" -- sh -c '"$@" || [ $? = 3 ]' - "$backup" status "${offline[@]}"
	fault 2106 2099
	s3_tool put refusals/lock-test-2106 "$work/key" # An object without a lock says nothing about the server.
	"$backup" copy --to proxy --config "$work/strict.conf" >"$work/out" 2>&1
	lacks warning cat "$work/out" || fail "a sound server gets a warning"
}

case_network() {
	begin network
	fault flaky
	"$backup" copy --to proxy >/dev/null
	restores "$work/disk" -r proxy
	fault small_pages
	"$backup" copy --to proxy --json | jq -e '.sent_files == 0' >/dev/null
	fault skew
	start=$(date +%s)
	"$backup" copy --to proxy --json | jq -e ".locked_until_s >= $start + 30 * 86400 + 7000" >/dev/null

	# A pack that is out of reach is not damaged, so a salvaging restore must not put zeros in its place.
	pack=$(find "$work/network/packs" -type f -size +1000k -printf '%f\n' -quit)
	fault deny "$pack"
	refused "AccessDenied" restore -r proxy --salvage
	prints_nothing grep_or_none -i 'zeros\|damaged' "$work/out" || fail "a refusal counts as damage"
	fault lose "$pack"
	expect 1 "damaged: " -- "$backup" verify -r proxy
	expect 1 "zeros" -- restore -r proxy --salvage
}

# cut_line SPEED OPTION...: starts vrms-backup with a clock that is so many times as fast.  The line breaks after 300 kB.
cut_line() {
	echo 300000 >"$work/s3/line.budget"
	s3_line_count
	# shellcheck disable=SC2016 # The loader expands $LIB.
	FAKETIME="+0 x$1" LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 \
		"$backup" "${@:2}" -r line >"$work/waiting" 2>&1 &
	server_pid=$!
}
is_waiting() { grep "remote 'line' does not answer; waiting" "$work/waiting"; }
has_requests() { [ "$(wc -l <"$work/s3/line.requests")" -ge "$1" ]; }
ends_with() {
	status=0
	soon has_ended "$server_pid"
	wait "$server_pid" || status=$?
	server_pid=
	rm -f "$work/s3/line.budget"
	[ "$status" = "$1" ] || fail "status $status instead of $1: $(cat "$work/waiting")"
}

case_outage() {
	begin outage
	"$backup" copy --to offsite >/dev/null
	s3_start_line 0
	s3_remote line "http://$S3_LINE/backup/outage" >>"$VRMS_BACKUP_CONFIG"

	# A restore has one request for each of its three packs, and each of them fails more than ten times.
	cut_line 60 restore "$vm" --disk "vda=$work/back" --overwrite
	soon is_waiting
	soon has_requests $(($(wc -l <"$work/s3/line.requests") + 33))
	rm "$work/s3/line.budget"
	ends_with 0
	grep -q "remote 'line' answers again" "$work/waiting" || fail "the end of the outage is not reported"
	cmp "$work/disk" "$work/back"

	cut_line 10 serve "$vm" --socket "$work/outage.nbd"
	soon test -S "$work/outage.nbd"
	# nbdkit 1.32 aborts if a client leaves while several of its requests run.
	nbdcopy --synchronous "nbd+unix:///vda?socket=$work/outage.nbd" null: 2>/dev/null &
	soon is_waiting
	kill "$server_pid"
	ends_with 0
}

case_pauses() {
	begin pauses "copy = daily" "pause_after = 1ms"
	sed -i '/^.remote proxy/,$d' "$VRMS_BACKUP_CONFIG"
	expect 0 "the next run of the schedule goes on" -- "$backup" schedule run --threads 1 "${offline[@]}"
	[ "$(alarms)" = no-copy ] || fail "alarms during a pause: $(alarms)"
	for _ in "$work"/pauses/packs/*/* last; do
		"$backup" schedule run "${offline[@]}"
	done
	restores "$work/disk" -r offsite
	s3_tool list pauses/packs/ >"$work/sent"
	cut -d' ' -f1 "$work/sent" | prints_nothing uniq -d || fail "a pack was sent twice"

	configure pauses
	fault deny state-
	refused "AccessDenied" "$backup" copy --to proxy
	status=0
	sh -c 'echo "stop $$" >"$1"; exec "$2" copy --to proxy' - "$work/s3/proxy.mode" "$backup" || status=$?
	[ "$status" != 0 ] || fail "the copy was not interrupted"
	expect 3 "copy-failed" -- "$backup" status "${offline[@]}" --json
	expect 3 "AccessDenied" -- "$backup" status "${offline[@]}"
	fault plain
	"$backup" copy --to proxy >/dev/null
	prints_nothing alarms || fail "alarms after a good copy"
}

case_damage() {
	begin damage
	printf 'rot' | dd of="$(find "$work/damage/packs" -type f -size +1000k -print -quit)" bs=1 seek=5000 conv=notrunc status=none
	expect 1 "damaged: " "the copy has the damage" -- "$backup" copy --to offsite
	expect 1 "damaged: " "sent 0 files" -- "$backup" copy --to offsite
	[ "$(alarms)" = copy-failed ] || fail "alarms after the copy of damage: $(alarms)"

	begin mending "lock = 1h"
	"$backup" copy --to proxy >/dev/null
	fault rot "$(find "$work/mending/packs" -type f -size +1000k -printf '%f\n' -quit)"
	expect 1 "the bucket has lost 1 files" -- "$backup" verify -r proxy
	configure mending "lock = 3h"
	fault deny lock-test
	refused "AccessDenied" "$backup" copy --to proxy
	s3_tool list mending/ | awk -v end=$(($(date +%s) + 7200)) '!/lock-test|damaged-/ && $2 < end { exit 1 }' ||
		fail "the last copy is not locked again while uploads fail"
	fault plain
	expect 0 "sent 1 files" -- "$backup" copy --to proxy
}

case_expiry() {
	begin expiry "lock = 10s" "keep_last = 1"
	"$backup" copy --to offsite >/dev/null
	echo other >"$work/other"
	s3_tool put expiry/inner/repository "$work/other"
	head -c 1M /dev/urandom | dd of="$work/disk" conv=notrunc status=none
	take
	"$backup" prune --keep-last 1 --min-live 0 >/dev/null
	soon is_past $(($(s3_tool list expiry/ | grep -v lock-test | cut -d' ' -f2 | sort -n | tail -n 1) + 2))
	[ "$(alarms)" = lock-ending ] || fail "alarms after the end of the lock: $(alarms)"
	expect 2 CRITICAL -- "$backup" status "${offline[@]}" --nagios
	fault no_deletes
	refused "pruning failed: a copy whose lock has ended cannot be deleted.*AccessDenied" "$backup" copy --to proxy

	configure expiry "lock = 1h" "keep_last = 1"
	"$backup" copy --to offsite --json | jq -e '.extended_locks > 0 and .removed_copies == 0' >/dev/null
	configure expiry "lock = 10s" "keep_last = 1"
	"$backup" copy --to offsite --json | jq -e '.removed_copies >= 1 and .freed_bytes > 900000' >/dev/null
	s3_tool list expiry/packs/ | awk -v end=$(($(date +%s) + 3000)) '$2 > end { print $1 }' | sort >"$work/versions"
	(cd "$work" && find expiry/packs -type f | sort) | diff - "$work/versions"
	[ "$(s3_tool list expiry/packs/ | wc -l)" = "$(wc -l <"$work/versions")" ] || fail "unused packs remain"
	s3_tool get expiry/inner/repository | cmp - "$work/other"
	restores "$work/disk" -r offsite
}

for name in ${VRMS_CASES:-reading intruder refusals network outage pauses damage expiry kills requests}; do
	RANDOM=${VRMS_SEED:-1} # A case draws the same numbers when it runs alone.
	"case_$name"
done
[ "$failures" = 0 ]
