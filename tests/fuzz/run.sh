#!/bin/bash
# What strangers wrote, and what libvirtd or an S3 server answers, by libFuzzer: all targets side by side for
# $FUZZ_SECONDS (10), from seeds that our own programs wrote. They give way to other tests.
# By hand for longer, in the build folder: srcdir=.. FUZZ_SECONDS=3600 ../tests/fuzz/run.sh;
# FUZZ_ONLY=pack runs one. What ends a target lies in tests/fuzz/found in the build folder.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
src=$(cd "${srcdir:-.}" && pwd)
# shellcheck source=tests/cli/lib.sh
. "$src/tests/cli/lib.sh"
# shellcheck source=tests/cli/import_lib.sh
. "$src/tests/cli/import_lib.sh"
needs "clang xz python3 qemu-img" "clang xz-utils python3 qemu-utils"
work=tests/fuzz seeds=tests/fuzz/seeds targets=${FUZZ_ONLY:-document domain index pack libvirt s3 plan image manifest ovf proxmox vmx}
mkdir -p $work/found
echo 'int LLVMFuzzerTestOneInput(const char *data, unsigned long size) { return 0; }' |
	clang -x c - -fsanitize=fuzzer -o $work/none 2>/dev/null || skip "clang has no libFuzzer"
MAKEFLAGS='' make -s -j2 -f "$src/tests/fuzz/targets.mk" src="$src"

rm -rf $seeds
mkdir -p $seeds/{document,domain,index,pack,libvirt,s3,plan,old,image,manifest,ovf,proxmox,vmx}
tar xJf "$src/tests/cli/repositories.tar.xz" -C $seeds/old
find $seeds/old/{plain,bare} -type f | cat -n | while read -r number file; do
	case $file in
	*/index/*) cp "$file" "$seeds/index/$number" ;;
	*/packs/*) cp "$file" "$seeds/pack/$number" ;;
	*/points/* | */repository | */status) tail -c +57 "$file" >"$seeds/document/$number" ;;
	esac
done
rm -r $seeds/old
printf '%s\n' '[recovery]' 'directory = /srv' '[storage "/old disks/"]' 'to = /dev/vms # a group' '[vm web1]' 'start = no' \
	'wait_for = "a \"b\""' >$seeds/plan/plan
write_ovf $seeds/ovf/a a.vmdk
printf 'SHA256(a.ovf)= 0aF1\r\nSHA1 (./a (1).vmdk) = 00\n' >$seeds/manifest/a
write_conf $seeds/proxmox/a local:1/vm-1-disk-0.raw
write_vmx $seeds/vmx/a a.vmdk
for format in vmdk qcow2 qed vpc vdi; do
	qemu-img create -q -f $format $seeds/image/$format 1M
done
qemu-img create -q -f qcow2 -u -b a -F raw -o data_file=$seeds/image/data $seeds/image/overlay 1M
qemu-img create -q -f vmdk -o subformat=monolithicFlat $seeds/image/flat 1M
truncate -s '<2K' $seeds/image/*
# Four good answers: no log-in, open, state, close.
python3 - "$seeds/libvirt/answers" <<'P'
import struct, sys
def reply(procedure, serial, payload):
    size = 28 + len(payload)
    return struct.pack('>H7I', size, size, 0x20008086, 1, procedure, 1, serial, 0) + payload
open(sys.argv[1], 'wb').write(reply(66, 1, struct.pack('>2I', 1, 0)) + reply(1, 2, b'') +
                              reply(212, 3, struct.pack('>2i', 1, 1)) + reply(2, 4, b''))
P
cat >$seeds/domain/a <<'END'
<domain type='kvm'><name>a</name><memory unit='G'>1</memory><vcpu>2</vcpu><cputune/>
<os><type>hvm</type><loader type='pflash'>/usr/share/a</loader><nvram template='/usr/share/b'>/a</nvram></os><devices>
<disk type='file'><driver type='qcow2'/><source file='/a/b'/><target dev='sda' bus='scsi'/><boot order='1'/></disk>
<disk device='cdrom'><target dev='hdc'/></disk><controller type='scsi' index='0' model='vmpvscsi'/>
<interface type='bridge'><mac address='52:54:00:00:00:01'/><source bridge='a'/><vlan><tag id='4'/></vlan></interface>
<serial type='file'/><graphics type='vnc'/><rng/><tpm/><hostdev type='usb'/></devices></domain>
END
cat >$seeds/s3/listing <<'END'
<ListVersionsResult><EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextKeyMarker>b</NextKeyMarker>
<NextVersionIdMarker>2</NextVersionIdMarker><Version><Key>a%2F+</Key><VersionId>1</VersionId><Size>7</Size>
<LastModified>2026-12-20T05:00:00.123Z</LastModified><ETag>"0102030405060708090a0b0c0d0e0f10"</ETag></Version>
<DeleteMarker><Key>b</Key><VersionId>2</VersionId><LastModified>2026-12-20T05:00:01Z</LastModified></DeleteMarker>
</ListVersionsResult>
END
echo '<R><Mode>COMPLIANCE</Mode><RetainUntilDate>2026-12-20T05:00:00Z</RetainUntilDate></R>' >$seeds/s3/retention
echo '<Error><Code>SlowDown</Code><Message>Please wait.</Message></Error>' >$seeds/s3/refusal
printf '%064d\n{"format":"vrms-backup-state","version":1,"files":[%s]}' 0 \
	"$(printf '{"path":"a","version_id":"1","bytes":7,"md5":"%032d","head":"%0128d"}' 0 0)" >$seeds/s3/state

declare -A pids
trap 'kill "${pids[@]}"; exit 1' INT TERM
for target in $targets; do
	nice "$work/fuzz_$target" -max_total_time="${FUZZ_SECONDS:-10}" -timeout=120 -rss_limit_mb=1024 \
		-max_len=65536 -artifact_prefix="$work/found/$target-" "$seeds/$target" >"$work/$target.log" 2>&1 &
	pids[$target]=$!
done
for target in $targets; do
	if wait "${pids[$target]}"; then
		echo "$target: $(tail -n 1 "$work/$target.log")"
	else
		failures=$((failures + 1))
		echo "FAILED: $target:"
		tail -n 60 "$work/$target.log"
	fi
done
[ $failures = 0 ]
