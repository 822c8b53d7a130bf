#!/bin/sh
# autogen.sh - bootstrap; or, as root on Debian 12 or 13, everything up to demo, tests or packages.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
cd "$(dirname "$0")"
# sudo keeps the caller's umask, and the lab's nodes must be able to read what is installed.
umask 022

usage() {
	cat <<'EOF'
usage: ./autogen.sh            make ./configure (needs autoconf and automake)
       ./autogen.sh deps [ci | hosts]
                               install the packages this needs (root, Debian 12 or 13), and
                               those of CI or of "make check-hosts"
       ./autogen.sh build      deps, bootstrap, configure and build in ./build
       ./autogen.sh demo [OPTION...]
                               a power cut in a cluster of three hosts, without and with VRMS
                               (root); with --full many cuts at 3 and 8 nodes (25 minutes)
       ./autogen.sh check [--all | --rest]
                               build, then the unit and CLI tests and the lab tests of the main
                               promises (root; 4 to 8 minutes after the build); --all runs all that
                               CI runs (up to an hour); --rest runs only what --all adds
       ./autogen.sh deb        Debian packages, in ./build/deb
       ./autogen.sh apt KEY [12 | 13]
                               a repository with the packages for both releases of Debian or for
                               one, signed by that key of gpg, in ./build/apt (root)

Environment: CC (compiler), VRMS_CONFIGURE (more arguments for configure),
VRMS_BUILD (build folder; default "build"), JOBS (default: number of cores).
EOF
}

BUILD=${VRMS_BUILD:-build}
JOBS=${JOBS:-$(nproc)}
NEEDS="build unit run test" # see packaging/debian.packages
# shellcheck source=/dev/null
RELEASE=$([ ! -r /etc/os-release ] || . /etc/os-release; [ "${ID:-}" != debian ] || echo "${VERSION_ID:-}")

say() { printf '== %s\n' "$*"; }
die() { printf 'autogen.sh: %s\n' "$*" >&2; exit 1; }
package_names() { packaging/packages.sh "$RELEASE" "$NEEDS"; }

# What the user owns is built as the user, also under sudo.
as_owner() {
	if [ "$(id -u)" = 0 ] && [ -n "${SUDO_USER:-}" ] && [ "$(stat -c %U .)" = "$SUDO_USER" ]; then
		runuser -u "$SUDO_USER" -- "$@"
	else
		"$@"
	fi
}

# with_progress WHAT COMMAND...: prints a line every four seconds while the command runs.
with_progress() {
	(
		seconds=0
		while sleep 1 && kill -0 $$ 2>/dev/null; do
			seconds=$((seconds + 1))
			[ $((seconds % 4)) != 0 ] || echo "   still $1 ($seconds s)"
		done
	) &
	reporter=$!
	shift
	outcome=0
	"$@" || outcome=$?
	kill "$reporter"
	return "$outcome"
}

need_root() {
	[ "$(id -u)" = 0 ] || die "'$1' needs root: it installs packages and makes namespaces; try: sudo ./autogen.sh $1"
}

missing_packages() {
	for name in $(package_names); do
		dpkg-query -W -f '${Status}' "$name" 2>/dev/null | grep -q '^install ok installed$' || echo "$name"
	done
}

# Installs without starting the services that the packages bring: the lab has its own,
# and a cluster node is not made by a build.
deps() {
	if [ "$RELEASE" != 12 ] && [ "$RELEASE" != 13 ]; then
		echo "autogen.sh: this is neither Debian 12 nor 13; install the equivalents of these, then run ./autogen.sh, configure and make by hand:" >&2
		package_names | sed 's/^/  /' >&2
		exit 1
	fi
	missing=$(missing_packages)
	[ -n "$missing" ] || return 0
	need_root deps
	say "installing: $(echo $missing)"
	log=$(mktemp)
	# shellcheck disable=SC2086
	if ! with_progress installing install_quietly $missing; then
		tail -n 30 "$log" >&2
		die "apt-get failed; its whole output is in $log"
	fi
	rm -f "$log"
	# The tests want only the programs of these; at the next boot they would open a port.
	for name in $missing; do
		case $name in
		cockpit-ws) rm -f /etc/systemd/system/*.wants/cockpit.socket ;;
		prometheus | corosync-qnetd) rm -f /etc/systemd/system/*.wants/"$name".service ;;
		esac
	done
}

# In a subshell, so that the policy is gone when it ends, whatever this script does afterwards:
# demo ends in an exec, which runs no traps.
install_quietly() (
	exec >"$log" 2>&1 </dev/null
	policy=/usr/sbin/policy-rc.d
	if [ ! -e "$policy" ]; then
		trap 'rm -f "$policy"' EXIT
		trap 'exit 129' HUP
		trap 'exit 130' INT
		trap 'exit 143' TERM
		printf '#!/bin/sh\nexit 101\n' >"$policy"
		chmod 755 "$policy"
	fi
	apt-get update -q &&
		DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@"
)

prepare() { # MORE ARGUMENTS FOR CONFIGURE
	case $PWD in
	*[[:space:]:,]*) die "automake and the lab cannot use the path \"$PWD\"; move the clone to one without blanks, colons and commas" ;;
	esac
	deps
	if [ ! -x configure ] || [ ! -f Makefile.in ] || [ configure.ac -nt configure ]; then
		say "bootstrapping"
		with_progress bootstrapping as_owner ./autogen.sh
	fi
	as_owner mkdir -p "$BUILD"
	if [ ! -f "$BUILD/Makefile" ] || [ configure -nt "$BUILD/config.status" ]; then
		say "configuring in $BUILD"
		# shellcheck disable=SC2086
		(cd "$BUILD" && with_progress configuring as_owner "$OLDPWD/configure" -q --prefix=/usr --sysconfdir=/etc \
			--localstatedir=/var "$@" ${VRMS_CONFIGURE:-})
	fi
}

build() {
	prepare
	say "building"
	with_progress building as_owner make -s -C "$BUILD" -j "$JOBS"
}

deb() {
	NEEDS="build deb"
	prepare
	say "building packages"
	as_owner make -s -C "$BUILD" deb JOBS="$JOBS"
}

apt_repository() { # KEY [RELEASE]
	case $#:${2:-} in
	1: | 2:12 | 2:13) need_root "apt $*" ;;
	*) usage >&2; die "apt takes a key, and 12 or 13 for only one release" ;;
	esac
	NEEDS="build apt"
	prepare
	say "building packages"
	make -s -C "$BUILD" apt-repository KEY="$1" RELEASES="${2:-12 13}" JOBS="$JOBS"
}

stage() { # TARGET: builds what that target installs, and installs it in $STAGE
	say "building"
	as_owner rm -rf "$STAGE"
	with_progress building install_stage "$1"
}
install_stage() { as_owner make -s -C "$BUILD" -j "$JOBS" "$1" DESTDIR="$STAGE" >/dev/null; }

# The demo without options gets a small build without optimization, in a folder of its own, so that
# no later full build inherits anything from it.  Measurements get the full build, and so does a
# clone that has one already.
demo() {
	need_root demo
	STAGE=$PWD/$BUILD/stage
	[ $# != 0 ] || say "This takes about three minutes on two cores, half of them to install and build."
	if [ $# = 0 ] && [ ! -f "$BUILD/Makefile" ]; then
		NEEDS=demo BUILD=$BUILD/demo
		prepare --enable-demo-only CFLAGS=-O0
		stage install-demo
	else
		NEEDS="build demo"
		prepare
		stage install
	fi
	exec "$STAGE/usr/bin/vrms-lab" --stage "$STAGE" demo "$@"
}

check() {
	case $* in
	'') need_root check ;;
	--all) need_root check; exec .ci/run ;;
	--rest) need_root check; build; exec .ci/run packages long promises shard ;;
	*) usage >&2; die "check takes --all or --rest, not '$*'" ;;
	esac
	build
	began=$(date +%s) failed=0
	make -s -C "$BUILD" forget-results
	say "unit, golden and CLI tests (make check)"
	as_owner make -s -C "$BUILD" -k -j $((2 * JOBS)) check VERBOSE=1 || failed=1
	say "lab tests of the main promises (make check-lab-main)"
	make -s -C "$BUILD" check-lab-main || failed=1
	say "the tests took $(($(date +%s) - began)) s after the build"
	# The count is the last line, so make's own complaint about a failure is left out.
	as_owner make -s -C "$BUILD" check-summary 2>/dev/null || failed=1
	exit "$failed"
}

case ${1:-} in
'') exec autoreconf --install --force --warnings=all ;;
deps)
	case ${2:-} in
	'' | ci | hosts) NEEDS="$NEEDS ${2:-}"; deps ;;
	*) usage >&2; die "deps takes ci or hosts, not '$2'" ;;
	esac
	;;
build) build ;;
demo) shift; demo "$@" ;;
check) shift; check "$@" ;;
deb) deb ;;
apt) shift; apt_repository "$@" ;;
-h | --help | help) usage ;;
*) usage >&2; die "unknown command '$1'" ;;
esac
