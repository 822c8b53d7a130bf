#!/bin/sh
# Every resource agent writes a trace where ocf-shellfuncs would, and leaves the passwords out.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
exec </dev/null
export VRMS_LIBEXECDIR="$PWD/agents" HA_VARLIB="$work" HA_RSCTMP="$work" PCMK_logfacility=none OCF_RESOURCE_INSTANCE=web
export OCF_RESKEY_config="$work/web.xml" OCF_RESKEY_hypervisor=test:///default OCF_RESKEY_drbd_resource=r0
export OCF_RESKEY_luns='iscsi://me%hunter2@127.0.0.1/iqn.a:b/1' OCF_RESKEY_chap_password='two words hunter2'
echo "<domain type='test'><name>web</name><memory>1024</memory><os><type>hvm</type></os></domain>" >"$work/web.xml"

validate() { env OCF_CHECK_LEVEL=0 "$@" validate-all; } # [VARIABLE=VALUE]... AGENT

expect 0 -- validate OCF_RESKEY_trace_ra=0 agents/NodeHealth
[ ! -e "$work/trace_ra" ] || fail "a trace was written without trace_ra"

export OCF_RESKEY_trace_ra=1
for agent in VirtualMachine SanLun Drbd NodeHealth; do
	expect 0 'name="trace_ra" required="0" reloadable="1"' -- "agents/$agent" meta-data
	expect 0 -- validate "agents/$agent"
	set -- "$work/trace_ra/$agent"/web.validate-all.????-??-??.??:??:??
	expect 0 "luns=iscsi://*@127.0.0.1/" "chap_password=*" "validate-all ends with 0" -- cat "$1"
	expect 0 600 -- stat -c %a "$1"
done
expect 1 -- grep -r hunter2 "$work/trace_ra"

expect 7 "libvirt test:///default: find" "monitor ends with 7" -- env OCF_TRACE_FILE=/dev/stderr agents/VirtualMachine monitor
expect 0 -- validate OCF_RESKEY_trace_dir="$work/a b/网" agents/NodeHealth
expect 0 -- validate OCF_RESKEY_trace_file="$work/file" agents/NodeHealth
expect 0 -- validate OCF_TRACE_FILE=7 agents/NodeHealth 7>"$work/descriptor"
for file in "$work/a b/网"/NodeHealth/web.* "$work/file" "$work/descriptor"; do
	expect 0 "validate-all of web begins" -- cat "$file"
done

# A trace that cannot be written does not fail the action.
ln -s target "$work/link"
mkfifo "$work/fifo"
for file in "$work/link" "$work/fifo" "$work/file/below" relative; do
	expect 0 -- validate PCMK_logfile="$work/log" OCF_RESKEY_trace_file="$file" agents/NodeHealth
	expect 0 "no trace is written to '$file'" -- cat "$work/log"
done
[ "$failures" = 0 ]
