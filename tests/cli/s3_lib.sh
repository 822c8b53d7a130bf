# s3_lib.sh - starts a real S3 server for a test: MinIO where it is installed, and otherwise radosgw.
#
# VRMS_S3_SERVER=radosgw or minio selects one.  S3_ADDRESS is the address on which the server listens.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh

s3_pids=
s3_tool() { python3 "${srcdir:-.}/tests/fakes/s3_tool.py" "$@"; }

s3_start_minio() {
	HOME=$s3_dir MINIO_UPDATE=off MINIO_BROWSER=off MINIO_ROOT_USER=$S3_KEY MINIO_ROOT_PASSWORD=$S3_SECRET \
		minio server --quiet --address "$S3_HOST" "$s3_dir/data" >"$s3_dir/log" 2>&1 &
	s3_pids="$s3_pids $!"
}

# The cluster behind radosgw has one monitor and one OSD, which keeps its objects in memory.
s3_start_ceph() { # ADDRESS PORT
	s3_monitor=v2:$1:$2
	s3_fsid=$(cat /proc/sys/kernel/random/uuid)
	mkdir -p "$s3_dir/mon" "$s3_dir/osd" "$s3_dir/rgw"
	cat >"$s3_dir/ceph.conf" <<-END
		[global]
		fsid = $s3_fsid
		mon host = [$s3_monitor]
		public addr = $1
		cluster addr = $1
		ms bind msgr1 = false
		auth cluster required = none
		auth service required = none
		auth client required = none
		ms mon client mode = crc
		run dir = $s3_dir
		crash dir = $s3_dir
		admin socket =
		log file = $s3_dir/log
		mon cluster log file = /dev/null
		mon data = $s3_dir/mon
		mon data avail crit = 0
		paxos propose interval = 0.01
		paxos min wait = 0.01
		osd data = $s3_dir/osd
		osd objectstore = memstore
		osd class update on start = false
		memstore device bytes = ${S3_BYTES:-2147483648}
		osd pool default size = 1
		osd pool default pg num = 1
		osd pool default pgp num = 1
		osd pool default pg autoscale mode = off
		osd crush chooseleaf type = 0
		rgw data = $s3_dir/rgw
		rgw frontends = beast endpoint=$S3_HOST tcp_nodelay=1
		rgw thread pool size = 16
		rgw enable gc threads = false
		rgw enable lc threads = false
		rgw run sync thread = false
		rgw dynamic resharding = false
		rgw gc max objs = 1
		rgw lc max objs = 1
	END
	set -- -c "$s3_dir/ceph.conf"
	{
		monmaptool "$@" --create --addv a "[$s3_monitor]" --fsid "$s3_fsid" "$s3_dir/monmap" &&
			ceph-mon "$@" -i a --mkfs --monmap "$s3_dir/monmap"
	} >>"$s3_dir/log" 2>&1 || return
	ceph-mon "$@" -i a -f >>"$s3_dir/log" 2>&1 &
	s3_pids="$s3_pids $!"
	{ timeout 300 ceph "$@" osd create && ceph-osd "$@" -i 0 --mkfs; } >>"$s3_dir/log" 2>&1 || return
	ceph-osd "$@" -i 0 -f >>"$s3_dir/log" 2>&1 &
	s3_pids="$s3_pids $!"
}

s3_start_radosgw() {
	s3_start_ceph 127.0.0.1 "$(s3_tool port)" || return
	set -- -c "$s3_dir/ceph.conf"
	timeout 300 radosgw-admin "$@" user create --uid test --display-name test --access-key "$S3_KEY" \
		--secret-key "$S3_SECRET" >>"$s3_dir/log" 2>&1 || return
	radosgw "$@" -f >>"$s3_dir/log" 2>&1 &
	s3_pids="$s3_pids $!"
}

# s3_start DIRECTORY: starts the server and makes the bucket "backup" with object lock.  It sets S3_HOST to
# ADDRESS:PORT, and writes DIRECTORY/credentials.
s3_start() {
	s3_dir=$1
	s3_server=${VRMS_S3_SERVER:-$(command -v minio >/dev/null && echo minio || echo radosgw)}
	for s3_program in python3 "$s3_server" $([ "$s3_server" = minio ] || echo ceph-mon ceph-osd); do
		command -v "$s3_program" >/dev/null || {
			echo "SKIP: no $s3_program (Debian packages: python3 radosgw ceph-mon ceph-osd)"
			exit 77
		}
	done
	mkdir -p "$s3_dir"
	S3_HOST=${S3_ADDRESS:-127.0.0.1}:$(s3_tool port)
	export S3_HOST S3_KEY=test-key S3_SECRET='test/secret+key' no_proxy='*' NO_PROXY='*'
	printf 'aws_access_key_id = %s\naws_secret_access_key = %s\n' "$S3_KEY" "$S3_SECRET" >"$s3_dir/credentials"
	chmod 600 "$s3_dir/credentials"
	if ! "s3_start_$s3_server" || ! s3_tool bucket backup; then
		tail -n 30 "$s3_dir/log"
		echo "FAILED: $s3_server did not start"
		exit 1
	fi
}

# s3_start_proxy NAME [CERTIFICATE]: starts the proxy of s3_tool.py, and sets S3_PROXY to its ADDRESS:PORT.  The file
# DIRECTORY/NAME.mode selects its fault, and DIRECTORY/NAME.requests gets a line for each request.
s3_start_proxy() {
	: >"$s3_dir/$1.mode"
	mkfifo "$s3_dir/$1.port"
	python3 "${srcdir:-.}/tests/fakes/s3_tool.py" proxy "$s3_dir/$1" ${2:+"$2"} >"$s3_dir/$1.port" &
	s3_pids="$s3_pids $!"
	# shellcheck disable=SC2034 # for the test
	S3_PROXY=127.0.0.1:$(head -n 1 "$s3_dir/$1.port")
}

# s3_start_line MILLISECONDS: starts slow_line.py with the stem DIRECTORY/line, and sets S3_LINE to its ADDRESS:PORT.
s3_start_line() {
	mkfifo "$s3_dir/line.port"
	python3 "${srcdir:-.}/tests/fakes/slow_line.py" "$S3_HOST" "$s3_dir/line" "$1" >"$s3_dir/line.port" &
	s3_pids="$s3_pids $!"
	# shellcheck disable=SC2034 # for the test
	S3_LINE=127.0.0.1:$(head -n 1 "$s3_dir/line.port")
}

# s3_line_count begins to count, and s3_line_bytes prints the bytes that have come down the line since then.
s3_line_count() { : >"$s3_dir/line.bytes" && : >"$s3_dir/line.requests"; }
s3_line_bytes() { awk '{ sum += $1 } END { printf "%.0f\n", sum }' "$s3_dir/line.bytes"; }

# Prints the settings that the server needs.  Debian 12's radosgw is refused by default; see vrms_backup_remote(7).
s3_server_settings() {
	[ "$s3_server" != radosgw ] || echo "allow_weak_locks = yes"
}

# s3_remote NAME [URL]: prints a section for backup.conf, to which settings may be appended.
s3_remote() {
	printf '[remote %s]\nurl = %s\ncredentials_file = %s\n' "$1" "${2:-http://$S3_HOST/backup/$1}" "$s3_dir/credentials"
	s3_server_settings
}

# s3_aged_disk IMAGE MIB COMMAND...: makes a qcow2 image with so much random data, and runs the command 31 times.
# Before each run but the first, 1 % of the blocks change.
s3_aged_disk() {
	s3_image=$1 s3_mib=$2
	shift 2
	qemu-img create -q -f qcow2 "$s3_image" "${s3_mib}M"
	for s3_round in $(seq 0 30); do
		python3 -c 'import os, random, ssl, sys
random.seed(sys.argv[2])
count = int(sys.argv[3]) * 16
with open(sys.argv[1], "wb") as changes:
    changes.truncate(count * 65536)
    for block in range(count) if sys.argv[2] == "0" else random.sample(range(count), round(count / 100)):
        os.pwrite(changes.fileno(), ssl.RAND_bytes(65536), block * 65536)' "$s3_image.changes" "$s3_round" "$s3_mib"
		qemu-img convert -n --target-is-zero -f raw -O qcow2 "$s3_image.changes" "$s3_image"
		"$@" >/dev/null
	done
	rm "$s3_image.changes"
}

s3_stop() {
	for s3_pid in $s3_pids; do
		kill -KILL "$s3_pid" 2>/dev/null || continue
		wait "$s3_pid" 2>/dev/null || continue # It reports the kill.
	done
	s3_pids=
}
