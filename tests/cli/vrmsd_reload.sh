#!/bin/sh
# vrmsd through logrotate, a full disk and new settings; monitors that do not repeat themselves.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

if [ $$ != 1 ]; then
	unshare --net --mount --pid --fork true 2>/dev/null || skip "needs root and namespaces"
	exec unshare --net --mount --pid --mount-proc --kill-child "$0"
fi
for folder in /run /dev/shm; do mount -t tmpfs none $folder; done
work=/run/work journal=/run/work/small/journal
mkdir -p $work/small
mount -t tmpfs -o size=64k none $work/small
export PCMK_logfacility=none

appears() { # TEXT FILE
	(soon grep -qs -- "$1" "$2") || fail "no '$1' in $2; the log: $(cat $work/log)"
}
settings() { printf '%s\n' "journal = $journal" 'vm_watch = no' "$@" >$work/conf; }
print_status() { ./vrms status --json 2>&1 || [ $? = 2 ]; }
status_has() { print_status | grep -q "$1"; }

settings
./vrmsd -v -c $work/conf 2>$work/log &
daemon=$!
appears '"start"' $journal

mv $journal $journal-old
./vrms announce 1s rotated
appears rotated $journal

truncate -s 4096 $journal
cat /dev/zero >$work/small/other 2>/dev/null || : # until it is full
./vrms announce 1s lost
appears 'nothing is recorded.*No space' $work/log
status_has 'nothing is recorded' || fail "status does not tell of the full disk"
rm $work/small/other
appears '"unrecorded"' $journal
appears 'recorded again' $work/log
[ "$(grep -c 'nothing is recorded' $work/log)" = 1 ] || fail "the full disk is logged more than once"

settings 'tuning = perhaps'
kill -HUP $daemon
appears 'old settings stay.*line 3' $work/log
status_has 'would not start again' || fail "status does not tell of the refused file"

settings 'tuning = observe' 'token_floor = 1500ms'
kill -HUP $daemon
appears 'read anew' $work/log
status_has '"mode": *"observe"' || fail "the new setting is not in force"
lacks 'would not start again' print_status || fail "the mended file is still told of"
lacks 'restarting with' cat $work/log || fail "the measurements were thrown away"

journal=$work/elsewhere
settings
kill -HUP $daemon
appears "\"start\".*\"pid\":$daemon}" $journal
kill -TERM $daemon
wait $daemon

monitor() { # INTERVAL: of a VM without its description; prints how long the log is
	HA_RSCTMP=$work PCMK_logfile=$work/agent OCF_RESOURCE_INSTANCE=web OCF_RESKEY_config=$work/web.xml \
		OCF_RESKEY_CRM_meta_interval=$1 OCF_RESKEY_hypervisor=test:///default agents/vm-agent monitor >&2 || : # it does not run
	wc -l <$work/agent
}
first=$(monitor 10000)
[ "$first" -gt 0 ] || fail "the first monitor logs nothing"
[ "$(monitor 10000)" = "$first" ] || fail "the second monitor repeats the first: $(cat $work/agent)"
[ "$(monitor 0)" -gt "$first" ] || fail "a probe is silenced"
