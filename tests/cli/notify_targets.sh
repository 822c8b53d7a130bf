#!/bin/bash
# Messages get through relays, fit their webhooks and fill the manual's templates, or the heartbeat stops.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin ip jq openssl prometheus-alertmanager amtool" "pacemaker-cli-utils iproute2 jq openssl prometheus-alertmanager"
/usr/bin/python3 -c 'import aiosmtpd' || skip "no aiosmtpd (Debian package: python3-aiosmtpd)"
grep -q '^localstatedir = /var$' Makefile || skip "the state directory is not in /var"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
mount -t tmpfs none /var/lib
ip link set lo up
export no_proxy='*' CIB_file=$work/cib.xml PATH=$work/bin:$PATH VRMS_BACKUP_REPOSITORY=$work
STATE=/var/lib/vrms/notify.json
HOST=127.0.0.2 # VRMS does not take this address for its own host.
URL=http://$HOST:8080
ODD='a", "b": "\ {{id}} %s 数据 <*_&>'

holds() { jq -es --arg odd "$ODD" "$2" "$work/$1" >/dev/null || fail "not $2 in $(cat "$work/$1")"; } # FILE FILTER
posted() { holds http "map(select(.path == \"/$1\").body | fromjson) | $2"; }                          # PATH FILTER
add() { vrms notify add "$@" 2>/dev/null | sed 's/^[A-Za-z]* the target \([^.]*\).*/\1/'; }
try() { vrms notify test "$(add "$@")"; }
start_afresh() { rm -f $STATE && : >"$work/mail" && : >"$work/http"; }
backups_fail() { # VM...
	jq -n '[$ARGS.positional[] | {vm: ., alarms: ["failed"]}]' --args "$@" >"$work/backups"
	soon status_has "[.backups.vms[].vm] | length == $#"
	vrms notify run
}
status_has() { vrms status --json | jq -e "$1"; }
# The stored times move back, and the job runs.
pass() { # SECONDS
	jq "(.. | objects | (.at_s, .gone_s, .told_s) | numbers) -= $1" $STATE >"$work/state"
	cp "$work/state" $STATE
	vrms notify run
}

for name in relay other; do
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=relay \
		-keyout "$work/$name.key" -out "$work/$name.pem" 2>/dev/null
done
"$srcdir/tests/fakes/receivers.py" "$work" $HOST "$work/relay.pem" "$work/relay.key" 2>"$work/receivers.log" &
echo '{route: {receiver: nobody}, receivers: [{name: nobody}]}' >"$work/alertmanager.yml"
prometheus-alertmanager --config.file="$work/alertmanager.yml" --storage.path="$work/alertmanager" \
	--web.listen-address=$HOST:9093 --cluster.listen-address= --log.level=error &
alerts() { amtool --alertmanager.url=http://$HOST:9093 -o json alert query >"$work/alerts"; }
"$srcdir/tests/fakes/cluster.py" 3 3 "$work"
mkdir "$work/bin"
printf '#!/bin/sh\ncat %s\n' "$work/backups" >"$work/bin/vrms-backup"
chmod +x "$work/bin/vrms-backup"
echo ops:se:cret >"$work/login"
soon test -e "$work/listens"
soon alerts

# A relay with its own certificate gets the mail encrypted, but a login only when it has been verified.
relay=(mail ops@example.org --server "smtp://$HOST:2588")
login=(mail ops@example.org --server "smtp://$HOST:2587" --login-file "$work/login")
trusted=(--ca-file "$work/relay.pem" --tls-name relay)
expect 0 ": sent" -- try "${relay[@]}"
expect 2 "SSL peer certificate" -- try "${relay[@]}" --ca-file "$work/other.pem" --tls-name relay
expect 2 "Requested SSL level" -- try mail ops@example.org --server smtp://$HOST:2525 "${trusted[@]}"
expect 2 "SSL peer certificate" -- try mail ops@example.org --server smtps://$HOST:2465
expect 2 "see --ca-file and --tls-name" -- try "${login[@]}"
expect 2 "SSL peer certificate" -- try "${login[@]}" --ca-file "$work/relay.pem"
expect 2 "SSL peer certificate" -- try "${login[@]}" --tls-name relay
broken=(mail ops@example.org --server "smtp://$HOST:2589")
expect 0 ": sent" -- try "${broken[@]}"
expect 2 "SSL connect error" -- try "${broken[@]}" --login-file "$work/login"
expect 2 "SSL connect error" -- try "${broken[@]}" "${trusted[@]}"
[ ! -e "$work/logins" ] || fail "an unverified server has got the password"
expect 0 ": sent" -- try "${login[@]}" "${trusted[@]}"
holds logins 'length == 1'
expect 0 ": sent" -- try webhook https://$HOST:8443/ "${trusted[@]}"
expect 0 ": sent" -- try webhook $URL --login-file "$work/login"
expect 0 "use https:// for a login" -- vrms notify add webhook $URL/other --login-file "$work/login"
expect 1 "need https://" -- vrms notify add webhook $URL "${trusted[@]}"
expect 1 "no private key" -- vrms notify add "${relay[@]}" --ca-file "$work/relay.key"
expect 1 "--tls-name must be" -- vrms notify add "${relay[@]}" --tls-name relay:25

# A test quotes the server, without its control characters and the secret in the URL.
expect 2 "code 550: 550-No such user. 550 Ask the postmaster." -- try mail nobody@example.org --server smtp://$HOST:2525
expect 2 "Authentication required" -- try mail ops@example.org --server smtp://$HOST:2587
touch "$work/away-token"
expect 2 "code 503: ****** is [1m closed ?" -- try webhook $URL/token

# A token cannot be told from other text, so http:// gets a warning.
expect 0 "http:// is not encrypted" -- vrms notify add webhook $URL/token --template <(echo '["key", "{{text}}"]')

# A target of release 0.3 with a login for http:// gets its messages.
start_afresh
old=$(add webhook $URL/old)
sed -i 's/"kind"/"login": "ops", "password": "secret", &/' $STATE
expect 0 ": sent" -- vrms notify test "$old"
holds http 'length == 1'

# A wrong template is refused when it is added, even if only an all-clear would show the mistake.
wrong() { expect 1 "$2" -- vrms notify add webhook $URL --template <(echo "$1") "${@:3}"; } # TEMPLATE ERROR OPTION...
wrong '{"a": {{text}}}' ":1: a template must be JSON"
wrong '["{{txet}}"]' "'{{txet}}' is unknown"
wrong '["{{text"]' "'{{text' is unknown"
wrong '["{{incident}}", {"{{state}}": {"firing": 1}}]' 'lacks "resolved"'
wrong '{"{{subject}}": 1}' "a choice has the single member"
wrong "[\"$(printf %480s '')\", \"{{text}}\"]" "raise --max-bytes" --max-bytes 500
wrong '{}' "either --format or --template" --format text

# The manual's templates open an alert for each failure, and close only the one that has ended.
start_afresh
template() { sed -n "/^##* $1/,/^\`\`\`\$/p" "$srcdir/doc/notifications.md" | sed '1,/^```json/d; $d'; } # SERVICE
for service in PagerDuty Gotify Teams Telegram; do add webhook $URL/$service --template <(template $service); done
add webhook http://$HOST:9093/api/v2/alerts --template <(template Alertmanager)
firing() { alerts && holds alerts ".[0] | map(.annotations.summary[7:] | split(\": backup\")[0]) | sort == $1"; }
backups_fail "$ODD"
firing '[$odd]'
sed -i 's/"sent_s"/"forgotten"/g' $STATE # The sender has died before it could mark the message.
pass 60
backups_fail "$ODD" db
firing '[$odd, "db"]'
backups_fail db
pass 600
firing '["db"]'
expect 0 -- vrms notify test
# The rules are those of PagerDuty's events-v2/openapiv3.json and of Gotify's model/message.go.
posted PagerDuty 'map(.event_action) == ["trigger", "trigger", "trigger", "resolve", "trigger"] and
	(map(.dedup_key) | indices(.[0]) == [0, 1, 3]) and (.[0].payload.summary | contains($odd)) and
	all(.routing_key and (.payload | .source > "" and (.timestamp | fromdate) and (.severity | IN("warning", "info"))))'
posted Gotify 'map(.priority) == [5, 5, 5, 2, 5] and (.[0].message | contains($odd))'
posted Teams '.[0] | .type == "message" and (.attachments[0] | .contentType == "application/vnd.microsoft.card.adaptive" and
	.content.type == "AdaptiveCard" and [.content.body[].inlines[] | select(.text | contains($odd)).type] == ["TextRun", "TextRun"])'
posted Telegram '.[0] | keys == ["chat_id", "text"] and (.text | contains($odd))'

# The heartbeat stops while no message gets out, but not for one broken target beside a working one.
start_afresh
calls_after() { : >"$work/http" && pass "$1" && holds http "map(select(.path == \"/ping\")) | length == $2"; } # SECONDS COUNT
add webhook $URL/token
add webhook $URL/second
ping=$(add heartbeat $URL/ping)
touch "$work/away-second"
vrms notify run
calls_after 60 1
calls_after 240 0
expect 0 "withheld while no message gets out" -- vrms notify list
lacks closed cat $STATE || fail "the server's words are stored"
rm "$work/away-second"
calls_after 60 1

# A heartbeat that fails is shown until it works again.
touch "$work/away-ping"
calls_after 60 0
expect 0 "not reached since" -- vrms notify list
calls_after 300 0
soon status_has "any(.problems[]; .id == \"notify.failed\" and (.names | index(\"$ping\")))"
rm "$work/away-ping"
calls_after 60 1
soon status_has "all(.problems[]; .names | index(\"$ping\") | not)"

# A large outage fits every format after escaping, and keeps each host and the open problems.
start_afresh
for format in json text slack discord; do add webhook $URL/$format --format $format; done
add webhook $URL/Teams --template <(template Teams)
add webhook $URL/small --template <(template Telegram) --max-bytes 1024
mkdir -p /var/log/vrms
jq -nc --arg odd "$ODD" '("r1", "r2", "r3") as $host | {v: 1, mono_ms: 1000, wall: (now + 5 | todate), node: "n", name: $host} +
	({event: "member", reason: "MEMBER_LOST"}, {event: "displaced", resource: "\($odd)\($host)-\(range(30))"},
	{event: "member", reason: "MEMBER_JOINED"})' >/var/log/vrms/journal.jsonl
soon status_has '.failovers | length == 3'
vrms notify run
holds http 'length == 6 and all(({"/discord": 2000, "/small": 1024}[.path] // 4095) - (.body | utf8bytelength) | . >= 0 and . < 200)'
holds http 'all(.body | test("Now: .*r1 fell.*r2 fell.*r3 fell.*db: backup.*The rest is left out"; "p"))'

[ "$failures" = 0 ]
