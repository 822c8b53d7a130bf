#!/bin/bash
# vrms notify on one host, with a mail server and an HTTP receiver on loopback.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin ip jq openssl" "pacemaker-cli-utils iproute2 jq openssl"
/usr/bin/python3 -c 'import aiosmtpd' || skip "no aiosmtpd (Debian package: python3-aiosmtpd)"
grep -q '^localstatedir = /var$' Makefile || skip "the state directory is not in /var"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
mount -t tmpfs none /var/lib
ip link set lo up
export no_proxy='*' CIB_file=$work/cib.xml
STATE=/var/lib/vrms/notify.json
ODD='=?utf-8?q?x?= "数据" <!channel> *a* @everyone'

holds() { jq -es --arg odd "$ODD" "$2" "$work/$1" >/dev/null || fail "not $2 in $(cat "$work/$1")"; } # FILE FILTER
add() { vrms notify add "$@" 2>/dev/null | sed 's/^[A-Za-z]* the target \([^.]*\).*/\1/'; }
start_afresh() { rm -f $STATE "$work/mail" "$work/http"; }

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
	-addext subjectAltName=DNS:localhost -keyout "$work/key" -out "$work/certificate" 2>/dev/null
"$srcdir/tests/fakes/receivers.py" "$work" 127.0.0.1 "$work/certificate" "$work/key" 2>"$work/receivers.log" &
"$srcdir/tests/fakes/cluster.py" 3 3 "$work"
soon test -e "$work/listens"

# Bad input is refused, and nothing is stored.
printf 'ops\n' >"$work/no-colon"
printf 'ops\nse:cret\n' >"$work/two-lines"
printf '\xef\xbb\xbfops:se:cret\r\n' >"$work/login"
expect 1 "must be one address" -- vrms notify add mail $'ops@example.org\r\nBcc: b@example.org'
expect 1 "must be one address" -- vrms notify add mail ops
expect 1 "--from must be" -- vrms notify add mail ops@example.org --from 'a b@example.org'
expect 1 "smtps:// or smtp://" -- vrms notify add mail ops@example.org --server http://localhost:8080
expect 1 "use --login-file" -- vrms notify add mail ops@example.org --server smtp://a:b@localhost:2525
expect 1 "https:// or http://" -- vrms notify add webhook "file://$work/login"
expect 1 "https:// or http://" -- vrms notify add heartbeat localhost:8080
expect 1 "no-colon:1: the line must be USER:PASSWORD" -- vrms notify add mail ops@example.org --login-file "$work/no-colon"
expect 1 "must have one line" -- vrms notify add mail ops@example.org --login-file "$work/two-lines"
expect 1 "at most 168h" -- vrms notify mute 169h
expect 1 "there is no target 'ledger'" -- vrms notify remove ledger
expect 1 "there is no target;" -- vrms notify test
[ ! -e $STATE ] || fail "a refused command has stored something"

# A certificate is verified, and a password is never sent without TLS.
starttls=$(add mail a@example.org --server smtp://localhost:2587 --login-file "$work/login")
smtps=$(add mail b@example.org --server smtps://localhost:2465)
https=$(echo https://localhost:8443/token | add webhook -)
expect 0 "Replaced the target $https" -- vrms notify add webhook $' https://localhost:8443/token\xc2\xa0 '
expect 0 "Replaced the target $smtps" -- vrms notify add mail 'b@example.org ' --server 'smtps://localhost:2465 '
for target in "$starttls" "$smtps" "$https"; do
	expect 2 "failed: SSL peer certificate" -- vrms notify test "$target"
done
mount -t tmpfs none /etc/ssl/certs
cp "$work/certificate" /etc/ssl/certs/ca-certificates.crt
expect 0 "$starttls from $(uname -n): sent" "$smtps from" "$https from" -- vrms notify test
holds mail 'map(.to[0]) | sort == ["a@example.org", "b@example.org"]'
holds http 'map(.path) == ["/token"]'
expect 2 "failed: SSL peer certificate" -- vrms notify test "$(add webhook https://127.0.0.1:8443/other-name)"
expect 2 "failed: Requested SSL level" -- vrms notify test "$(add mail c@example.org --server smtp://localhost:2525 --login-file "$work/login")"
echo ops:wrong >"$work/wrong"
expect 0 "Replaced the target $starttls" -- vrms notify add mail a@example.org --server smtp://localhost:2587 --login-file "$work/wrong"
expect 2 "failed: Login denied" -- vrms notify test "$starttls"

# The URL's path is the name for EHLO, and a mail server may be slow to answer that.
expect 0 ": sent" -- vrms notify test "$(add mail d@example.org --server smtp://localhost:2525/slow.example.org)"

# Only root's file has the secrets.
[ "$(stat -c %a $STATE)" = 600 ] || fail "others can read $STATE"
{ vrms notify list && vrms notify list --json; } >"$work/lists"
lacks 'token|cret|wrong' cat "$work/lists" || fail "the list shows a secret"
expect 0 "Removed" -- vrms notify remove "$https"
lacks token cat $STATE || fail "the URL of a removed target is still stored"
echo '{"version": 1, "records": se:cret' >$STATE
expect 1 "$STATE is damaged" -- vrms notify list
lacks cret cat "$work/output" || fail "the error quotes the file"

# A failed backup of a VM with an odd name reaches each target once, as text.
start_afresh
mkdir "$work/bin"
printf '#!/bin/sh\ncat %s\n' "$work/backups" >"$work/bin/vrms-backup"
chmod +x "$work/bin/vrms-backup"
export PATH=$work/bin:$PATH VRMS_BACKUP_REPOSITORY=$work
backups_fail() { jq -n '[$ARGS.positional[] | {vm: ., alarms: ["failed"]}]' --args "$@" >"$work/backups"; } # VM...
reported() { vrms notify run && vrms notify list --json | jq -e "[.messages[].subject] | length == $1"; } # COUNT
add mail ops@example.org --server smtp://localhost:2525 --from cluster@example.org
for format in json text slack discord; do add webhook "http://localhost:8080/$format" --format $format; done
add webhook http://localhost:8080/errors --level error
add heartbeat http://localhost:8080/ping
backups_fail "$ODD"$'\r\nBcc: b@example.org'
soon reported 1
vrms notify run
holds mail 'length == 1 and (.[0] | .is_ascii and .sender == "cluster@example.org" and (.headers | index("Bcc") | not) and
	.subject == "[san1] \($odd)??Bcc: b@example.org: backup: the last attempt failed" and (.text | contains($odd)))'
holds http 'map(select(.method == "POST").path) | sort == ["/discord", "/json", "/slack", "/text"]'
holds http 'map(select(.method == "GET" and .path == "/ping")) | length >= 2'
holds http 'INDEX(.path) | map_values(.body) | (.["/text"] | startswith("[san1] " + $odd)) and
	(.["/json"] | fromjson | (.subject | contains($odd)) and keys == ["at_s", "cluster", "id", "level", "resolved", "subject", "text"]) and
	(.["/slack"] | fromjson | .text | contains("&lt;!channel&gt;")) and
	(.["/discord"] | fromjson | .allowed_mentions.parse == [] and (.content | contains("\\*a\\*")))'

# Messages wait for a receiver that is away, even when their problems end meanwhile.
start_afresh
hook=$(add webhook http://localhost:8080/token)
touch "$work/away"
backups_fail web
soon reported 1
backups_fail db
soon reported 2
expect 0 "$hook: waits: the server has answered with the code 503" -- vrms notify list
rm "$work/away"
expect 0 "muted until" -- vrms notify mute 2h
vrms notify run
[ ! -e "$work/http" ] || fail "a message was sent while muted"
expect 0 "sent again" -- vrms notify mute off
vrms notify run
vrms notify run
holds http 'map(.body | fromjson | .subject | split(":")[0]) == ["[san1] web", "[san1] db"]'

# A message that a receiver refuses does not hold up the later ones.
start_afresh
hook=$(add webhook http://localhost:8080/token)
mail=$(add mail ops@example.org --server smtp://localhost:2525)
backups_fail spam
soon reported 1
backups_fail db
soon reported 2
holds http 'map(.body | fromjson | .subject | split(":")[0]) == ["[san1] db"]'
holds mail 'map(.subject | split(":")[0]) == ["[san1] db"]'
expect 0 "$hook: waits: the server has answered with the code 400" "$mail: waits: the server has answered with the code 554" -- vrms notify list

# The status shows the targets for which a message has waited long.
failing() { vrms status --json | jq -e --arg names "$*" '[.problems[] | select(.id == "notify.failed").names[]] | sort | join(" ") == $names'; } # TARGET...
edit_state() { jq "$1" $STATE >"$work/state" && cp "$work/state" $STATE; } # FILTER
edit_state '.records.ledger.messages[].at_s += 86400'
soon failing
edit_state '.records.ledger.messages[].at_s = 1 | (.. | .added_s? | numbers) = 1'
soon failing "$mail" "$hook"

# A target that is removed and added again does not get the messages that waited for it.
vrms notify remove "$hook"
soon failing "$mail"
add webhook http://localhost:8080/token
vrms notify run
expect 0 "$mail: waits" -- vrms notify list
lacks "$hook: waits" cat "$work/output" || fail "a message still waits for the removed target"

# A message names all hosts that are lost together, although the status otherwise has only five losses.
start_afresh
add webhook http://localhost:8080/token
mkdir -p /var/log/vrms
for host in old{1..3} r{1..8}; do
	[[ $host = old* ]] && at=$((EPOCHSECONDS - 3600)) || at=$((EPOCHSECONDS + 5))
	for reason in LOST JOINED; do
		printf '{"v":1,"mono_ms":%d,"wall":"%(%FT%T)TZ","node":"n","event":"member","name":"%s","reason":"MEMBER_%s"}\n' \
			$((at * 1000)) "$at" "$host" $reason
	done
done >/var/log/vrms/journal.jsonl
soon reported 1
holds http '[.[].body | fromjson | .text | scan("  (\\w+) fell silent")[]] == [range(1; 9) | "r\(.)"]'
vrms status --json | jq -e '.failovers | length == 8' || fail "the status has old losses too"
holds http 'all(.body | contains("lost from the membership") | not)'

# The other of two hosts has written a newer ledger without having seen this one.
jq '{records: {ledger: {changed_ms: (.records.ledger.changed_ms + 1)}}}' $STATE | vrms answer notify-records >"$work/answer"
holds answer '.[0].answer.records.ledger | has("messages") | not'
vrms notify run
holds http 'map(select(.body | contains("r1 lost"))) | length == 1'

# While this host collects the status, it joins hosts that have reported those losses.
cp $STATE "$work/joined"
jq 'del(.records.ledger)' "$work/joined" >$STATE
printf '#!/bin/sh\ncp %s %s\nexec env -u CIB_shadow %s "$@"\n' "$work/joined" $STATE "$(command -v cibadmin)" >"$work/bin/cibadmin"
chmod +x "$work/bin/cibadmin"
CIB_shadow=any vrms notify run # With a shadow, the status runs cibadmin and does not read the file.
holds http 'map(select(.body | contains("r1 lost"))) | length == 1'
rm /var/log/vrms/journal.jsonl "$work/bin/cibadmin"

# A sender that dies during a delivery loses nothing, and no second run sends beside it.
start_afresh
add webhook http://localhost:8081/token
vrms notify run &
sender=$!
sends_or_has_ended() { [ -e "$work/silent" ] || has_ended "$sender"; }
soon sends_or_has_ended
[ -e "$work/silent" ] || fail "the sender has ended without a delivery"
kill -STOP "$sender"
expect 2 -- vrms notify run
kill -KILL "$sender"
wait "$sender" || [ $? = 137 ]
id=$(vrms notify list --json | jq -r '.messages[0].id')
sed -i s/:8081/:8080/ $STATE
vrms notify run
holds http "map(.body | fromjson | .id) == [\"$id\"]"

[ "$failures" = 0 ]
