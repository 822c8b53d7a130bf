# recover-lib.sh - what the tests of a lost site share.  The guests count their boots on their disks.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016 # The shells of the hosts expand those texts.
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"

# This directory outlives the labs.
AWAY=$(mktemp -d)
trap 'take_down; rm -rf "$AWAY"' EXIT

backup() { in_node "$ASK" vrms-backup "$@"; }
put() { in_node "$1" sh -c 'umask 077; cat >"$0"' "$2"; } # HOST FILE
cib() { in_node "$ASK" cibadmin --query --scope configuration; }

make_disk() { # NAME: with the lab's guest
	lab vm add "$1" --files-only >/dev/null
	rm "$SAN/vm/$1.xml"
}
add_vm() { # NAME OPTION...
	vrms vm add "$@" --yes --memory 32M --virt-type qemu --no-agent --no-watchdog --net guests \
		--param migration_transport=tcp --param migrate_options=--unsafe \
		--param force_stop=true | tail -n 1
}
add_file_vm() { # NAME OPTION...
	make_disk "$1"
	add_vm "$@" --disk "/srv/disk/$1.raw,format=raw"
}
has_counted() { [ "$(ticks "$1")" -gt 0 ]; }

# Starts the new site, whose hosts have other names, another bridge and another directory for images.
new_lab_up() { # OPTION...
	local host
	lab_up --host-prefix kvm "$@"
	for host in $(lab status --json | jq -r '.nodes[].name'); do
		in_node "$host" sh -c 'ip link set guests down && ip link set guests name lan && ip link set lan up'
	done
	mkdir -m 755 "$SAN/images"
}
edit_plan() { # FILE: as the administrator would
	sed -i -e '/^\[network guests\]/,/^to/s/^to.*/to = lan/' \
		-e '/^\[storage \/srv\/disk\]/,/^to/s,^to.*,to = /srv/images,' \
		-e 's,^directory.*,directory = /srv/images,' "$1"
}
new_record() { # IMAGE FORMAT FIELD [HOST]: 1 is the number of boots, and 2 that of the ticks
	local host=${4:-$ASK}
	in_node "$host" sh -c 'qemu-img dd -U -f "$1" bs=512 count=2 if="$0" of=/run/sectors && cat /run/sectors' "$1" "$2" |
		tail -c 512 | tr -d '\000' |
		sed -n 's/^VRMS boot 0*\([0-9]\{1,\}\) tick 0*\([0-9]\{1,\}\) .*/\1 \2/p' | cut -d' ' -f"$3"
}
new_boots() { new_record "/srv/images/$1.raw" raw 1; }
has_booted() { [ "$(new_boots "$1")" = "$2" ]; } # VM TIMES
is_protected() { [ -n "$(host_of "$1")" ] || fail "Pacemaker does not run $1"; }
nothing_is_left() {
	prints_nothing find "$SAN/images" -name '*.recovering'
	lacks vrms-recover cib
}

# Runs the recovery until it has called the program with that text, and kills it there.
killed_after() { # PROGRAM TEXT OPTION...
	local status=0
	rm -rf "${SAN:?}/bin"
	mkdir "$SAN/bin"
	cat >"$SAN/bin/$1" <<-END
		#!/bin/sh
		PATH=\${PATH#*:} $1 "\$@" || exit
		case "\$*" in *'$2'*) kill -KILL \$PPID ;; esac
	END
	chmod +x "$SAN/bin/$1"
	in_node kvm1 sh -c 'PATH=/srv/bin:$PATH vrms-backup recover /srv/plan --yes "$@"; exit $?' sh "${@:3}" || status=$?
	same "the status of the killed recovery" 137 $status
}
overlay_has_booted() { [ "$(new_record "/srv/images/$1.recovering/disk-vda.qcow2" qcow2 1)" = "$2" ]; }
