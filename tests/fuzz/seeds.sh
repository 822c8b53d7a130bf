# seeds.sh - writes the first inputs of each target into $seeds/TARGET.  run.sh reads this file.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154

# Adds standard input, or else each of the texts, in which printf's escapes count, as a seed.
seed() { # TARGET [TEXT...]
	local files=("$seeds/$1"/*) text
	[ $# -gt 1 ] || cat >"$seeds/$1/${#files[@]}"
	for text in "${@:2}"; do
		printf %b "$text" >"$seeds/$1/${#files[@]}"
		files+=(more)
	done
}
shopt -s nullglob
healthy=$src/tests/cli/doctor/healthy examples=$src/doc/examples

# ---- files that the tests and the manual have

for target in cib cib_records planner_cib sim_cib; do cp "$healthy/cib.xml" "$src/tests/unit/pacemaker/everything.xml" "$seeds/$target"; done
for target in ring_conf corosync_conf; do
	cp "$healthy/corosync.conf" "$seeds/$target"
	sed 's/name: \(.\)/&\n\t\tnodeid: 1\n\t\tquorum_votes: 2/; s/#quorum/expected_votes: 6\n\ttwo_node: 0/
		s/#totem/token: 3000\n\tconfig_version: 7/' "$healthy/corosync.conf" | seed $target
done
for edit in '' 's|<!--b-->|<nvpair id="t" name="vrms-fence-tested" value="1700000000 7 900"/>|
	s|<!--resources-->|<primitive id="m" class="systemd" type="srv-a\\x2db.mount"/>|
	s|<!--params-->|\n<nvpair id="o" name="migrate_options" value="--p2p"/>\n<nvpair id="u" name="migration_tunnelled" value="1"/>|
	s|<nvpair id="limit"|<nvpair id="d" name="device" value="/srv/a-b/c"/>&|
	s|<!--properties-->|<nvpair id="vrms-leave-maintenance" name="maintenance-mode" value="true"/></cluster_property_set>\
<cluster_property_set id="vrms-setup-record">\n<nvpair id="w" name="vrms-was-timeout.stop" value="100s 20s"/>|'; do
	sed -s "$edit"'; $a\\f' "$healthy"/{cib.xml,cluster.json,a.json,b.json,corosync.conf} | seed facts
done
sed -s 's/#quorum/device {\nmodel: net\nvotes: 1\nnet {\nhost: a\nalgorithm: lms\n}\nheuristics {\nmode: sync\n}\n}/
	s/"digest": 1/&, "cpus": 2, "memory_mib": 64, "drift": [{"part": "memory", "level": "warning", "text": "a", "takes": true}]/
	s/"dead_paths"/"qdevice_votes": 0, "sbd_watchdog_ms": 5000, &/; $a\\f' "$healthy"/{cib.xml,cluster.json,a.json,b.json,corosync.conf} | seed facts
for target in journal sim_journal lines; do split -l 25 "$examples/sim/recorded.jsonl" "$seeds/$target/"; done
for target in ini backup_conf; do sed '/^# /d; s/^#//' "$src/backup/backup.conf.example" | seed $target; done
cp "$examples/state.json" "$seeds/planner_json"
cp "$examples"/sim/*.sim "$seeds/sim_scenario"
cp "$examples/sim/outages.csv" "$seeds/sim_trace"
cp "$src"/tests/cli/traces/{nagios,icinga,prometheus}.* "$seeds/sim_monitor"
seed sim_monitor '[{"node_id":"node1","event_time":0.5,"event_type":"fault_start"}]'
seed sim_trace 'host,start,end\na,2026-05-21T10:00:00.5+02:00,21.5.2026 1:00 PM\nb,1779350400000,\n' \
	'time,host,state,tz\n21 May 2026 10:00,a,join,UTC\n'
for file in "$src"/tests/drbd/captures/*/{04,15,21,31}-*/node[12]/[eps]*.txt; do
	sed '1d; /^--- stderr/,$d' "$file" | seed drbd
done
write_ovf "$seeds/ovf/a" a.vmdk
write_conf "$seeds/proxmox/a" local:1/vm-1-disk-0.raw
write_vmx "$seeds/vmx/a" a.vmdk
for pair in vmx:vmx ovf:ovf conf:proxmox xml:domain; do cp "$src"/tests/unit/cli/descriptions/*."${pair%:*}" "$seeds/${pair#*:}"; done

mkdir "$seeds/old"
tar xJf "$src/tests/cli/repositories.tar.xz" -C "$seeds/old"
while read -r file; do
	case $file in
	*/index/*) seed index <"$file" ;;
	*/packs/*) seed pack <"$file" ;;
	*/points/* | */repository | */status) tail -c +57 "$file" | seed document ;;
	esac
done < <(find "$seeds"/old/{plain,bare} -type f | sort)
rm -r "$seeds/old"

# ---- what programs write

for format in vmdk qcow2 qed vpc vdi; do qemu-img create -q -f $format "$seeds/image/$format" 1M; done
qemu-img create -q -f qcow2 -u -b a -F raw -o data_file="$seeds/image/data" "$seeds/image/overlay" 1M
qemu-img create -q -f vmdk -o subformat=monolithicFlat "$seeds/image/flat" 1M
# The short run would not repeat with the random identifiers and the date that qemu-img writes.
LC_ALL=C sed -i 's/^CID=.*/CID=1/' "$seeds"/image/{vmdk,flat}
blank() { dd if=/dev/zero of="$seeds/image/$1" bs=1 seek="$2" count="$3" conv=notrunc status=none; } # FILE AT BYTES
blank vpc 24 4
blank vpc 64 20
blank vdi 392 32
truncate -s '<2K' "$seeds"/image/*
cp "$seeds"/image/* "$seeds/image_header"

python3 - "$seeds" <<'END'
import base64, io, os, struct, sys, tarfile, zlib
os.chdir(sys.argv[1])
def seed(path, data):
    with open(path, 'wb') as file:
        file.write(data)
def sectors(*parts):
    return b''.join(part.ljust(512, b'\0') for part in parts)
seed('grains/hosted', sectors(struct.pack('<4sII4QI2Q', b'KDMV', 1, 4, 8, 1, 0, 0, 4, 0, 1), b'\2', b'\3\0\0\0\1', b'x'))
seed('grains/cowd', sectors(struct.pack('<4s6I', b'COWD', 1, 3, 8, 1, 1, 1), b'\2', b'\3') + bytes(16384))
seed('grains/se', sectors(struct.pack('<5Q88x3Q40xQ', 0xcafebabe, 0, 8, 1, 1, 1, 1, 2, 3), struct.pack('<Q', 1 << 60),
                          struct.pack('<2Q', 3 << 60, 2 << 60), b'x'))
def fat_entry(name, kind, cluster):
    return struct.pack('<11sB14xH4x', name.ljust(11), kind, cluster)
fat = sectors(struct.pack('<11xHBHBHHxH', 512, 1, 1, 1, 16, 8, 1), b'', fat_entry(b'EFI', 16, 2),
              fat_entry(b'\x41a\0\0\0', 15, 0) + fat_entry(b'A', 16, 3) + fat_entry(b'B', 16, 3), fat_entry(b'SHIM    EFI', 0, 4))
seed('uefi/mbr', struct.pack('<450xB3xII48xH', 0xef, 1, 8, 0xaa55) + fat)
seed('uefi/gpt', sectors(b'', struct.pack('<72sQII', b'EFI PART', 2, 4, 128), struct.pack('<32sQQ', b'x', 3, 10)) + fat)
seed('uefi/variables', sectors(struct.pack(
    '<32xQ32s16sI8xHB33xII16s24s', 512, b'_FVH', bytes.fromhex('782cf3aa7b949a43a1802e144ec37792'), 440, 0x55aa, 0x3f, 20, 4,
    bytes.fromhex('61dfe48bca93d211aa0d00e098032b8c'), 'BootOrder'.encode('utf-16le'))))
seed('records/firmware', b'{"format":1,"uuid":"77000000-0000-4000-9000-0000000000a1","epoch":2,"time_us":5,'
     b'"parts":{"tpm":{"bytes":9,"data":"%s"}}}' % base64.b64encode(zlib.compress(bytes(9))))
def reply(procedure, serial, payload):
    size = 28 + len(payload)
    return struct.pack('>H7I', size, size, 0x20008086, 1, procedure, 1, serial, 0) + payload
# libvirtd needs no log-in, and answers an open, a question about the state, and a close.
seed('libvirt/answers', reply(66, 1, struct.pack('>2I', 1, 0)) + reply(1, 2, b'') +
     reply(212, 3, struct.pack('>2i', 1, 1)) + reply(2, 4, b''))
seed('heartbeat/header', struct.pack('<8s4I16sq64s', b'VRMSAREA', 2, 512, 64, 3, b'a', 1, b'cluster'))
seed('heartbeat/slot', struct.pack('<8s2I16s16s3Q2IQ2I64s', b'VRMSBEAT', 1, 1, b'a', b'b', 1, 1, 1, 1, 100, 3, 9, 9, b'n1'))
seed('heartbeat/cache', struct.pack('<8s4q', b'VRMSSEEN', 900, 1, 5, 800))
seed('vrmsd_peers/report', struct.pack('<4s2H5q', b'VRM1', 1, 1, 500, 1000, 1000, 1, 0))
keys, held = struct.pack('>2I2Q', 1, 16, 0xa1, 0xb2), struct.pack('>2IQ5xB2x', 1, 16, 0xa1, 5)
seed('scsi_iscsi/keys', keys)
seed('scsi_iscsi/held', held)
seed('scsi_iscsi/inquiry', b'\0\x83\0\x18' + b'\2\1\0\x08IET  1 2' + b'\1\3\0\x0812345678')
seed('scsi_kernel/attention', b'\2\0\2\x70\0\6' + bytes(13) + b'\0\0\1\0\x08\1\1' + bytes(4) + b'\0\0\3' + held + b'\0\0\3' + keys)
for kind in b'0', b'1', b'2', b'3', b'5':
    entry, data = tarfile.TarInfo('./d/f'), io.BytesIO()
    entry.type, entry.linkname, entry.mode = kind, './d/g', 0o6755
    with tarfile.open(fileobj=data, mode='w', format=tarfile.GNU_FORMAT) as tar:
        tar.addfile(tarfile.TarInfo('./d/g'))
        tar.addfile(entry)
    seed('unpack/' + kind.decode(), data.getvalue()[:2048])
END

# ---- texts

seed units -17 '90 s' 250us PT1M30S P1DT2H 64KiB 1TB 1.5G 4Gi +10G yes 0aF1
seed text '\xef\xbb\xbfa\r\n\xc2\xa0\xe4\xb8\xad\x1b[0m' '\xff\xfea\0\n\0\x3d\xd8\0\xde' '\0\0\xfe\xff\0\0\0a'
for target in text lines journal; do
	seed $target '{"at_s":\0\0\0{"v":1,"mono_ms":9,"wall":"2026-11-23T05:59:03.286Z","node":"n1","event":"pause"}\n\0\0\n{"v"'
done
seed ini '[vm "a \\"b" c\\ d]\nname = '"'x # y'"' # z\n; w\n'
seed command_line '--config=a\n--force-stop\n--on-io-error\nresume\n--ready-timeout=5s\nhost\nvm' '--migr' '--\n-h'
seed fence_options 'action=off\n# a\nport=n1\ndelay=5\npower_timeout="20s"\nverbose=1\nother=\n'
seed vm_parameters 'config=/a.xml\nshutdown_mode=acpi,agent\nready=tcp:[::1]:22\nready_timeout=5min\non_io_error=resume
migrate_options=--timeout 10 --comp-methods=mt,xbzrle --parallel-connections 4\nmigrateport=49152\nmigration_transport=ssh'
seed vm_cache 'vrms-vm-cache 1\ndomain a\nuuid b\nuri qemu:///system\nconfig a\nconfig-id 1 2 3 4 5\nparam config=a\n'
seed drbd 'DRBDADM_VERSION=9.22.0\n' 'exists resource name:r0 role:Primary\nexists -\n\fdrbd r0/0 drbd0: Split-Brain detected but unresolved\n'
seed health 10:40 1:- 'some avg10=0.00\nfull avg10=1.23 avg60=0\n' ' MCE: 1 2 Machine check\n' 'MemAvailable: 1024 kB\n' \
	'{"disk_errors":{"colour":1,"worse":1,"recent":0.5,"counter_ms":1,"told":1,"counters":[[1,2.0]]}}'
seed definition_record 0000000000000002-00000000000000ab \
	'{"name":"a","version":3,"xml":"<a/>","replaces":["0000000000000002-00000000000000ab","0000000000000001-00000000000000ab"]}'
seed san_settings 'iscsi://u%p@a:3260/iqn.a/1|iscsi://b/iqn.a/1#naa.1, /dev/mapper/a\fn1:1 n2:2\fn1=0xa1\fa1 a2 a3 1 1\n' \
	'\f\f\fdefaults {\n\treservation_key "0xa1:aptpl" # a\n}\n'
seed lvm '{"devices":["/dev/mapper/a"]}\f'{'1:LVM-a:sda,sdb:vg-vm--a\n','!  WARNING: a\n  Volume group not found\n'} \
	'{"devices":["/dev/mapper/a"]}\f{"report":[{"lv":[{"lv_path":"/dev/vg/vm-a","lv_size":"4194304","lv_tags":"a,vrms_ready"}]}]}'
seed vrmsd_conf 'tuning = always\ntoken_floor = 500ms\nbeat_device = "/dev/a" # b\njournal_keep = 3\nguest_interfaces = br0\n' \
	'remote_name = r1\ncluster_name = c\nguest_addresses = 192.0.2.1\n'
cp "$seeds"/vrmsd_conf/* "$seeds/sim_vrmsd"
seed vrmsd_peers '{"ask":"host","id":7,"to":0,"root":true,"timeout_ms":500}\n{"a":[1]}' '{"id":1,"to":1}\n{"'{'answer":{}','error":"a"'}'}'
seed vrmsd_clients '{"command":"'{status,settings,lock,checkup}'","uid":0}' '{"command":"tune","on":false,"observe":true}' \
	'{"command":"announce","for_ms":5,"what":"a"}' '{"command":"vm-failed","host":"a","resource":"b","run":"c","uid":0}' \
	'{"command":"gather","question":"host","arguments":{},"host":"a","timeout_ms":5,"uid":0}' \
	'{"ticket":1,"wants":true,"shot":false,"hold_ms":5,"boot":1}'
seed relay '{"to":"","command":"gather","arguments":{"a":1}}' '{"error":"a"}' \
	'{"view":{"vms":[{"id":"a","provider":"vrms","type":"VirtualMachine","run":"1","config":"/a","call":5,"meant":true}]}}'
seed votes 'Expected votes: 2\nTotal votes: 2\nQuorum: 2\nFlags: Quorate AutoTieBreaker\n a = 2 1\n  1  1 a\n  2  1 b\n' \
	'Total votes: 3\nQuorum: 2 Activity blocked\n 1 1 A,V,NMW a\n 0 0 Qdevice (votes 1)\n'
seed planner_ganeti 'g|u|preferred||\n\nn1|1000|100|400|10|10|4|N|u|1|rack:a\nn2|1000|100|900|10|10|4|M|u|1|rack:b\n
a|300|0|2|running|Y|n1||ext|web:1|1\nb|100|0|1|ADMIN_down|Y|n2|n1|drbd|web:1|1\n\nhtools:iextags:web\nhtools:nlocation:rack\n'
seed sim_trace 'time_s,node,event\n5,a,down\n9.5,a,up\n' 'node;down_s;up_s\n"a";1,5;20\n' 'vm,t0,t300\na,100,0\nb,0,50\n' \
	'System,nodes,nodenumz,Prob Started,Prob Fixed\n2,9,4,3/1/2004 0:00,3/1/2004 1:00\n' \
	'vm,vcpu,cpu_capacity_mhz,mem_kb\n7,1,2600,1048576\n' 'end_s,vm,duration_s,cpu_mhz\n300,7,300,1300\n' \
	'1\t0\t7\t1\ta\t0\t10\t20\n'
seed sim_proxmox '{"a":{"power":"off","maxcpu":8,"maxmem":16e9},"b":{"power":"on","network":"on"}}\f
{"vm:1":{"node":"a","state":"started","group":"g"},"fa:120":{"node":"b"}}\f
[["power a on"],["network b off","delay 5"],["service vm:1 migrate b","service vm:2 add a"]]\f
resource-affinity: r\n\tresources vm:1,fa:120\n\taffinity positive\n\fgroup: g\n\tnodes a:2,b\n\trestricted 1\n\f{}\f
{"crs":{"ha":"static"}}\f{"vm:1":{"maxcpu":2,"maxmem":1e9}}\f{"vm:1":{"cpu":0.5,"mem":1e8}}'
seed sim_samples 'round,fault,step,vm,ms,load,wait_us\n1,power-cut,fenced,0,2447,0.5,10\n' 'downtime.max_s <= 5' \
	'node1 corosync   Nov 23 05:59:34.125 [4] node1 corosync notice  [TOTEM ] A new membership (1.1a) was formed. Members left: 3
node2 pacemaker  Nov 23 05:59:35.357 node2 pacemaker-controld  [63] notice: Result of start operation for vm12 on node2: ok\n'
seed journal "$(printf '{"v":1,"mono_ms":9000,"wall":"2026-11-23T05:59:03.286Z","node":"n1","event":%s}\n' \
	'"ring","representative":1,"ring":9,"members":[1,2]' '"member","name":"n3","reason":"MEMBER_LOST"' \
	'"displaced","name":"n3","resource":"a"' '"fence","target":"n3","state":"fenced","text":"off by n1"' \
	'"vm","vm":"a","resource":"a","state":'{'"VM_RUNNING"','"managed"','"failed"'} '"cib","started":"a","on":"n2"' \
	'"vm","vm":"a","resource":"a","state":"VM_RUNNING","text":"'{'its guest agent has connected','it has passed its test of readiness'}'"' \
	'"remote","name":"r1","reason":"REMOTE_ASKED","was":"REMOTE_WATCHED","dc":true,"unchanged_ms":600')"
status='"cluster":"c","problems":[{"id":"vm.down","level":"error","what":"down","names":["web"]}],
"hosts":[{"name":"n3","state":"offline"}],"vms":[{"resource":"web","state":"running"}],
"boots":{"n1":[{"at_ms":99000000,"event":"boot","resource":"db"},{"at_ms":100000000,"event":"unasked","resource":"db"},
{"at_ms":100000500,"event":"boot","resource":"db"},{"at_ms":100000900,"event":"boot","resource":"web"}]},
"failures":[{"vm":"web","host":"n1","down_ms":900,"at_ms":100000000,"to":"n1"}],
"failovers":[{"host":"n3","ring":[1,8],"at_ms":100000000,"fenced":true,"vms":[{"name":"web","resource":"web","to":"n1"}]}]'
seed notify '{"targets":{"a":{"kind":"mail","added_s":90000}},"ledger":{"losses":{"n2 1.4":{"seen_s":90000,"told":"begun"}}},
"statuses":[{"at_s":100010,'"$status"'},{"at_s":101000,'"$status"'},{"at_s":102000},{"at_s":109000}]}'
seed notify '{"targets":{"a":{"format":"discord","max_bytes":200},"b":{"has_incidents":true,"template":["{{text}}",
{"{{state}}":{"firing":1,"resolved":"{{ends}}"}}]}},"ledger":{},"statuses":[{"at_s":100010,'"$status"'},{"at_s":102000},{"at_s":109000}]}'
seed host_files "1 (a) b) S $(echo {4..23})" 'qemu\0-name\0guest=a,,b,c\0' '0::/machine/qemu-1\nUid:\t0\t0\n' '12\n' \
	'0-3,6\nMemTotal: 2048 kB\nMemAvailable: 1024 kB\nMCE: 1 2\n' ' 0: 0100007F:0C31 0:0 01\n' 'a:/b /srv nfs rw,addr=192.0.2.1 0 0\n' \
	'running\n77000000-0000-4000-9000-0000000000a1\na\n' '<start>5 a b</start>' '/a\t1\n/b\t2\t3\n' '[{"name":"R1"}]' '{"hex":"0a"}' \
	'remote_name = r1\ncluster_name = "c"\nmigration_host = a\n' '{"wall":"2026-11-23T05:59:03.286Z"}' \
	'<primitive><meta_attributes><nvpair name="vrms-overlays" value="vda=/a%20b vdb=/c"/></meta_attributes></primitive>'
seed host_files 'IP address HW type Flags HW address\n192.0.2.2 0x1 0x2 52:54:00:00:00:01 * br0\n' \
	'{"return":[{"hardware-address":"52:54:00:00:00:01","ip-addresses":[{"ip-address":"fe80::1"},{"ip-address":"192.0.2.2"}]}]}'
seed tool_output 'Controller is: a S_IDLE' 'name="a" host="b" value="1"' '!does not exist' 'Total votes: 3\nQuorum: 2\n 1 1 a\n 0 1 Q\n' \
	'stats.knet.node2.link0.connected (u8) = 0\nstats.knet.node2.link0.latency_ave (u32) = 9\nruntime.members.2.status (str) = joined\n' \
	'nodelist.node.0.nodeid (u32) = 2\nnodelist.node.0.ring0_addr (str) = a\n' \
	'Timeout (watchdog) : 5\nTimeout (msgwait) : 10\n' 'Id=a\nLoadState=loaded\n\n' 'a,0xa1\non:a\n127.0.0.1 a # b\n' \
	"\$nrconf{restart} = 'a';\ncorosync '3.1.7'" '<r><list><item>f:0</item><fence_event target="a" origin="b" action="off"
client="pacemaker-controld.1" completed="2026-12-03 03:16:56.1 +01:00" status="'{success,pending,failed}'"/></list></r>' \
	'<r><cluster_status><resources><clone>\n<resource id="v:0" role="Promoted"><node name="a"/></resource>\n</clone></resources>
</cluster_status><actions><node_action node="a" task="Fence (off)"/></actions><revised_cluster_status/></r>'
seed tool_output '<cib admin_epoch="0" epoch="1" num_updates="3" dc-uuid="1"></cib>'
seed arguments b %h-ring a,b vda=vg:40G /a,b.raw,size=1G,format=qcow2 migrateport=49152 a.b=1,2 '2026-12-20 05:30Z' a@example.org \
	'9 ab why%20not' 'a:1\\ 2;b=3' '192.0.2.1, ::1' /a,size=1,5G
seed lines '0 /\n' '{"at_s":5,"us":300000}\n' 'a = 1 # b\nkey: c\npassword=d\n' '1:LVM-a:v--g-l\n0:mpath-b:c\non:c\n' 'node1,node2|node3' \
	'Jan 02 03:04:05.678 '{'A new membership (1.2a) left: 1 3',"Operation 'off' targeting node1 by a: OK",'Initiating start operation a_start_0 on b'} \
	'2026-01-02 03:04:05.678 '{'node1 off, asked by node2: done (5 ms)','node1 on: done','chaos begins a round','chaos has cut the ring'}
seed lines '# before vrms setup: b = 1\nb = 2 # by vrms setup\nA = 3\n' 'repository = /a\n [vm a "d" e] # f\nschedule = daily\n'
seed typed network=a,vlan=7 bridge=br0 dhcp,dns=::1 2001:db8::2/64,192.0.2.2/24,gateway={192.0.2.1,2001:db8::1} \
	'# a\nssh-ed25519 AAAAC3 b\n' 'a\nERROR: sesame\n' 'iscsi://a%b@c https://d@e/f password=sesame'
seed records '\n1797678000000 boot web\n' '999999999999 1 key' 'point=web%401 pid=5 changed=vda,firmware' '{"error":"a"}' \
	'{"self":true,"answer":{"failure":"a","refused":"b","errno":5,"text":"c"}}' 'a\n  v: runs on b\n  v failed on a, the last of 3\n' \
	'{"wanted":"pc-q35-rhel8.3.0","machines":[["pc-q35-4.2","pc-q35-7.2"],["pc-q35-4.2"]]}'
answer='<xpath-query><cib epoch="1" have-quorum="1"/><status/>
<nvpair id="a" name="standby" value="on"/>\n<rsc_location id="vrms-move-v"/>\n<date_expression operation="lt" end="2026-01-01"/>
<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"/>
<nvpair id="h" name="#health-a" value="red"/>\n<nvpair id="f" name="fail-count-w" value="1"/>
<node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member"/>\n</xpath-query>'
seed records "$answer\f"{"$answer","${answer//true/false}"}
seed sim_scenario '[cluster]\nnodes = 2\n[vm]\ncount = 2\n[rule a]\nvms = vm1\nkind = '{{location,list}'\nnodes = node1:5','colocation\nothers = vm2:-INFINITY'}'\n'
seed sim_scenario '[cluster]\nnodes = 2\n[pacemaker]\nsick_hosts = no\n[faults]\n1s storage-lost node1 for 5s\n9s mount-back node2\n'
seed manifest 'SHA256(a.ovf)= 0aF1\r\nSHA1 (./a (1).vmdk) = 00\n'
seed calendar 'Mon..Fri 02:00' '*-*-01 03:30' '*:0/15' quarterly 'Sat,Sun 2027..2030/2-02-29 1,2:3..9:10'
seed backup_conf '[default]\naws_access_key_id = a\naws_secret_access_key = b\n'
seed plan '[recovery]\ndirectory = /srv\n[storage "/old disks/"]\nto = /dev/vms # a group\n[vm web1]\nstart = no\nwait_for = "a \\"b\\""\n'
seed recovery_key 'VRMS-KEY 1 0400\nAAAA BBBB-cccc 2222\n'
seed point_name web@7 '.a/b@latest' '{"kind":1,"id":"a","purpose":"b","host":"c","machine":"d","pid":1,"start":2,"beat":3}'
seed guestfish '/dev/sda1\f/: /dev/sda1\n\f/dev/sda1: ext4\n\f/dev/sda1\f/boot: /dev/sda2\n/: /dev/sda1\n\f\f\f-rw- /sysroot/a\n\f
st_mode: 33188\nst_size: 3\n\fabc' '\f\f\f/dev/sda1: xfs\n/dev/sda2: swap\n\f\f\fst_mode: 16877\n\f/a\f\f'
seed saved_definition '<vrms-cluster-config><resources><primitive id="a" class="ocf" provider="vrms" type="VirtualMachine">
<instance_attributes id="b"><nvpair id="c" name="monitor_scripts" value="/a"/></instance_attributes></primitive></resources>
<constraints><rsc_location id="d" rsc="a" node="n" score="1"/><rsc_order id="e" first="f" then="a"/></constraints></vrms-cluster-config>'
vm='<primitive id="a" class="ocf" provider="vrms" type="VirtualMachine"'
seed saved_resource '<vrms-cluster-config resource="a"><resources><template id="t"/><group id="g">'"$vm"' template="t">
<meta_attributes id="b"><nvpair id="c" name="is-managed" value="true"/></meta_attributes></primitive></group></resources>
<constraints><rsc_location id="d" rsc="a" node="n" score="1"/><rsc_order id="e"><resource_set id="f"><resource_ref id="a"/>
</resource_set></rsc_order></constraints></vrms-cluster-config>\f<cib><configuration><resources>'{,'<group id="g"/>',"$vm/>"}'</resources>
<constraints><rsc_location id="d" rsc="a" node="m" score="2"/></constraints></configuration></cib>'
seed saved_resource '<vrms-cluster-config resource="a"><resources>'"$vm"'><meta_attributes id="b">
<nvpair id="c" name="vrms-after" value="a, w"/></meta_attributes></primitive></resources>
<constraints><rsc_colocation id="vrms-with-a--w" rsc="a" with-rsc="w" score="1"/></constraints></vrms-cluster-config>'
for target in cib cib_records planner_cib sim_cib; do
	seed $target <<'END'
<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="p">
<nvpair id="p1" name="node-health-strategy" value="progressive"/>
<nvpair id="p2" name="stonith-watchdog-timeout" value="10s"/>
<nvpair id="p3" name="vrms-roll-id" value="1"/><nvpair id="p4" name="vrms-roll-state" value="running"/>
<nvpair id="p5" name="vrms-roll-hosts" value="a b"/><nvpair id="p6" name="vrms-roll-done" value="1"/>
<nvpair id="p7" name="vrms-balance" value="act"/><nvpair id="p8" name="vrms-balance-failed-at" value="1799999000"/>
<nvpair id="p9" name="vrms-former-strategy" value="minimal"/><nvpair id="pa" name="placement-strategy" value="utilization"/>
</cluster_property_set><cluster_property_set id="vrms-plan-unfit">
<nvpair id="q" name="vrms-unfit-a" value="v w"/>
</cluster_property_set></crm_config><nodes>
<node id="1" uname="a"><instance_attributes id="n"><nvpair id="n1" name="#health-x" value="yellow"/></instance_attributes></node>
<node id="2" uname="b"><instance_attributes id="m"><nvpair id="m1" name="rack" value="1.2"/></instance_attributes></node>
</nodes><resources>
<primitive id="r" class="ocf" provider="pacemaker" type="remote"/>
<primitive id="f" class="stonith" type="fence_vrms_verdict"/>
<primitive id="g" class="stonith" type="fence_vrms_scsi"><instance_attributes id="gi">
<nvpair id="g1" name="pcmk_delay_base" value="a:1s;b:5s"/>
<nvpair id="g2" name="pcmk_off_timeout" value="2min"/>
<nvpair id="g3" name="pcmk_host_map" value="a:1;b:2"/>
</instance_attributes></primitive>
<primitive id="v" class="ocf" provider="vrms" type="VirtualMachine"><meta_attributes id="vrms-hold-v">
<rule id="h" score="0"><date_expression id="h1" operation="lt" end="2026-01-01 00:00:00Z"/></rule>
<nvpair id="h2" name="maintenance" value="true"/></meta_attributes></primitive>
<primitive id="w" class="ocf" provider="vrms" type="VirtualMachine"/>
</resources><constraints>
<rsc_location id="l" rsc-pattern="^(v|w){1,2}$" resource-discovery="exclusive"><rule id="l1" score="9" boolean-op="or">
<expression id="l2" attribute="rack" operation="gt" value="1.10" type="version"/>
<expression id="l3" attribute="rack" operation="lte" value="3" type="number"/>
<date_expression id="l4" operation="in_range" start="2020-01-01T10:00:00+01:00"><duration id="l5" months="2"/></date_expression>
<date_expression id="l6" operation="date_spec"><date_spec id="l7" hours="9-16" weekdays="1-5"/></date_expression>
</rule></rsc_location>
<rsc_colocation id="c" score="-INFINITY" node-attribute="rack"><resource_set id="c1">
<resource_ref id="v"/>
<resource_ref id="w"/>
</resource_set></rsc_colocation>
<rsc_order id="vrms-after-w-v" first="v" then="w" kind="Optional"/>
<rsc_location id="vrms-plan-a-3" node="a" score="3"><resource_set id="k"><resource_ref id="w"/></resource_set></rsc_location>
<rsc_order id="o"><resource_set id="o1"><resource_ref id="v"/></resource_set>
<resource_set id="o2"><resource_ref id="w"/></resource_set></rsc_order>
</constraints><fencing-topology>
<fencing-level id="t" index="1" target-pattern="[ab]" devices="f,g"/>
<fencing-level id="u" index="2" target-attribute="rack" target-value="1.2" devices="g"/>
</fencing-topology></configuration><status>
<node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member"/>
<lrm_resources id="vrms-migration-v" source="a" target="b"/>
<lrm_resources id="vrms-failed-migration-w" source="b" target="a" attempts="2" time="4000000000" reason="c" lost-host="a"/>
</status></cib>
END
done
for target in definition domain inventory saved_definition; do
	seed $target <<'END'
<domain type='kvm'><name>a</name><memory unit='G'>1</memory><vcpu>2</vcpu><cputune/>
<os><type>hvm</type><loader type='pflash'>/usr/share/a</loader><nvram template='/usr/share/b'>/a</nvram></os><devices>
<disk type='file'><driver type='qcow2'/><source file='/a/b'/><target dev='sda' bus='scsi'/><boot order='1'/></disk>
<disk device='cdrom'><target dev='hdc'/></disk><controller type='scsi' index='0' model='vmpvscsi'/>
<interface type='bridge'><mac address='52:54:00:00:00:01'/><source bridge='a'/><vlan><tag id='4'/></vlan></interface>
<serial type='file'/><graphics type='vnc'/><rng/><tpm/><hostdev type='usb'/></devices></domain>
END
	seed $target <<'END'
<domain type='kvm'><name>b</name><uuid>77000000-0000-4000-9000-0000000000a1</uuid><memory>1024</memory><genid/>
<os><type machine='q35'>hvm</type><kernel>/srv/k</kernel></os><devices><emulator>/srv/e</emulator>
<disk type='network'><source protocol='iscsi' name='iqn.a/1'><host name='a' port='3260'/></source><target dev='vda'/>
<backingStore type='volume'><format type='raw'/><source pool='p' volume='v'/></backingStore><shareable/></disk>
<hostdev mode='subsystem' type='pci'><source><address domain='0' bus='1' slot='2' function='3'/></source></hostdev>
<channel type='unix'><source mode='bind' path='/srv/s'/><target name='org.qemu.guest_agent.0'/></channel>
<graphics type='spice' port='5900'><listen type='address' address='::1'/></graphics>
<tpm><backend type='emulator'/></tpm><filesystem><source dir='/srv/d'/></filesystem></devices></domain>
END
done
domain='<domain type="kvm"><name>a</name><uuid>77000000-0000-4000-9000-0000000000a1</uuid><metadata>
<d:drift xmlns:d="urn:vrms:drift">a1c9e02f4 s1c9e02f4 t77b01a3e o1c9e02f4 </d:drift>
<m:move xmlns:m="urn:vrms:move-disk" disk="vda" from="/a" to="/b" phase="pull" cache="none"/>
</metadata><memory unit="MiB">64</memory><vcpu current="2">4</vcpu>
<memoryBacking><hugepages><page size="2048" nodeset="0-2,^1"/></hugepages></memoryBacking>
<numatune><memory nodeset="0"/></numatune>
<cpu><topology sockets="2" cores="2" threads="1"/><numa><cell id="0" memory="65536"/></numa></cpu>
<os><type machine="q35">hvm</type><nvram>/var/lib/libvirt/qemu/nvram/a</nvram></os><devices>
<disk type="file"><driver type="qcow2"/><source file="/b"/><target dev="vda" bus="virtio"/>
<backingStore type="file"><format type="raw"/><source file="/a"><privateData><nodename name="n"/></privateData></source></backingStore>
<mirror type="file" job="copy"><format type="raw"/><source file="/c"/></mirror>
</disk><controller type="pci" index="1" model="pcie-root-port"/>
<interface type="bridge"><mac address="52:54:00:00:00:01"/><source bridge="a"/><address type="pci" bus="0x01" slot="0"/></interface>
<memory model="dimm"><target><size>4096</size><node>0</node></target></memory>
<tpm><backend type="emulator"/></tpm>
</devices><commandline><arg value="-VRMS has not finished the restore of this VM: point=a%401"/></commandline></domain>'
seed drift "$domain\f"{"$domain","${domain/\/b\"\//\/d\"\/}\f${domain/64/32}","$(cat "$seeds/inventory/1")"}
seed definition "$domain\f"'40\nHugepagesize: 2048 kB\na /b hugetlbfs rw,pagesize=2M 0 0\n'
identity='<i:disks xmlns:i="urn:vrms:disks"><disk path="/b" first="/c#vrms0123456789abcdef"/></i:disks></metadata>'
for target in definition saved_definition; do
	for disk in vda nvram; do
		sed -e "s|</metadata>|$identity|; s/ disk=.vda./ disk='$disk'/" -e 's/"pull"/"copy"/; s/vda/sda/g' <<<"$domain" | seed $target
	done
done
seed domain_status '<domstatus state="running" pid="self"><blockjobs><blockjob state="running" jobflags="0x4" type="'{pull,commit,copy}'">
<disk dst="vda"/><base node="n"/></blockjob></blockjobs>'"$domain</domstatus>" '<jobs><job type="pull" disk="/a" bandwidth="5"/></jobs>'
seed s3 <<'END'
<ListVersionsResult><EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextKeyMarker>b</NextKeyMarker>
<NextVersionIdMarker>2</NextVersionIdMarker><Version><Key>a%2F+</Key><VersionId>1</VersionId><Size>7</Size>
<LastModified>2026-12-20T05:00:00.123Z</LastModified><ETag>"0102030405060708090a0b0c0d0e0f10"</ETag></Version>
<DeleteMarker><Key>b</Key><VersionId>2</VersionId><LastModified>2026-12-20T05:00:01Z</LastModified></DeleteMarker>
</ListVersionsResult>
END
seed s3 '<R><Mode>COMPLIANCE</Mode><RetainUntilDate>2026-12-20T05:00:00Z</RetainUntilDate></R>' \
	'<Error><Code>SlowDown</Code><Message>Please wait.</Message></Error>'
printf '%064d\n{"format":"vrms-backup-state","version":1,"files":[%s]}' 0 \
	"$(printf '{"path":"pieces/a/0001","version_id":"1","bytes":7,"md5":"%032d","head":"%0128d"}' 0 0)" | seed s3
printf '%064d\n{"format":"vrms-backup-state","version":2,"pages":[{"first":"a","bytes":7,"sha256":"%064d"}],"list":%s}' 0 0 \
	"$(printf '{"path":"a","version_id":"1","bytes":7,"md5":"%032d","head":"%0128d"}' 0 0)" | seed s3
listed() { printf '{"path":"%s","version_id":"1","bytes":7,"locked_until":9,"damaged":true,"md5":"%032d","head":"%0128d"}' "$1" 0 0; }
seed s3_list {'a\fz','b\fc'}"\fa\f[$(listed a),$(listed b)]\fc\f[$(listed c)]\fp\f[$(listed pieces/a/0001)]"

# ---- inputs that the parsers once failed on

seed scsi_iscsi '\0\x83\0\x39\x01\x03\0\x351234' '\0\0\0\x01\x7f\xff\xff\xf8' '\0\0\0\x01' '\0\0\0\x01\x800000000000000000000'
seed unpack 'no archive'
seed lvm '{"devices":["/dev/mapper/a"]}\f1:LVM-a:\xff:vg-vm--a\n'
seed heartbeat 'VRMSSEEN\x84\x03\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x80'
seed plan "[vm $(printf %060000d 0)]"
seed notify '{"ledger":{"losses":{"a":{"seen_s":9}}},"statuses":[{"at_s":-9223372036854775808}]}'
seed journal '{"mono_ms":-9223372036854775808,"wall":"2026-11-23T05:59:03Z","event":"beat","unchanged_ms":1}'
seed sim_journal '{"v":1,"mono_ms":1,"wall":"2026-11-23T05:59:03.286Z","node":"a","event":"b","configured_ms":9223372036854775807}'
seed ring_conf 'nodelist {\nnode {\n'{first,last}': 4294967296\n}\n}\n' 'nodelist {\nnode {\n}\n}\ntotem {\nconfig_version {\n}\n}\n' \
	'nodelist {\nnode {\n}\nnode {\n}\nnode.a {\n}\n}\n}\n'
seed host_files '0\nMemTotal: '{-2048,nan,1e308} {3-0,0-9223372036854775807}'\nMemTotal: 1' '{"wall":"2026-11-23T05:59:03.9223372036854775807"}'
seed tool_output '<r><list><item><a/></item></list></r>'
for place in '<\/configuration>' '<\/fencing-topology>'; do
	sed -s "s/$place/<primitive id='verdict'\/>&/"'; $a\\f' "$healthy"/{cib.xml,cluster.json,a.json,b.json,corosync.conf} | seed facts
done
seed lines 'a b node1 off, asked by c: done (-9223372036854775808 ms)'
