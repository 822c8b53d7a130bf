#!/bin/sh
# autogen.sh - bootstraps the build, or does everything up to the demo, the tests or the packages.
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
                               (root, or else simulated); with --full many cuts at 3 and 8 nodes (25 minutes)
       ./autogen.sh lab COMMAND...
                               run the vrms-lab that the demo has built
       ./autogen.sh simulator  build only vrms-sim, in ./build/simulator
       ./autogen.sh check [--all | --rest]
                               build, then the unit and CLI tests and the lab tests of the main
                               promises (these need root; 4 to 8 minutes after the build); --all runs all that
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
STAGE=$PWD/$BUILD/stage
JOBS=${JOBS:-$(nproc)}
NEEDS="build unit run test" # see packaging/debian.packages
# shellcheck source=/dev/null
SYSTEM=$([ ! -r /etc/os-release ] || . /etc/os-release; echo "${ID:-}:${VERSION_ID:-}: ${ID_LIKE:-} ")
# RELEASE says whose package names apply.  A relative of Debian names the release from which it stems in debian_version.
RELEASE='' IS_TESTED=''
case $SYSTEM in
debian:12:* | debian:13:*) RELEASE=$(echo "$SYSTEM" | cut -d: -f2) IS_TESTED=yes ;;
debian:* | *" debian "* | *" ubuntu "*) RELEASE=$(grep -qsE '^(bookworm|12)' /etc/debian_version && echo 12 || echo 13) ;;
esac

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

# with_progress WHAT COMMAND...: while the command runs, one line counts on a terminal, and a log gets one every 30 s.
with_progress() {
	(
		seconds=0
		while sleep 1 && kill -0 $$ 2>/dev/null; do
			seconds=$((seconds + 1))
			if [ -t 1 ]; then
				printf '   %s (%d s)\033[K\r' "$1" "$seconds"
			elif [ $((seconds % 30)) = 0 ]; then
				echo "   still $1 ($seconds s)"
			fi
		done
	) &
	reporter=$!
	shift
	outcome=0
	"$@" || outcome=$?
	kill "$reporter"
	[ ! -t 1 ] || printf '\033[K'
	return "$outcome"
}

need_root() {
	[ "$(id -u)" = 0 ] || die "'$1' needs root; try: sudo ./autogen.sh $1"
}

missing_packages() {
	for name in $(package_names); do
		dpkg-query -W -f '${Status}' "$name" 2>/dev/null | grep -q '^install ok installed$' || echo "$name"
	done
}

# Installs without starting the services that the packages bring: the lab has its own,
# and a cluster node is not made by a build.
deps() {
	if [ -z "$RELEASE" ]; then
		say "VRMS is untested on this system, and nothing is installed here; configure names each missing library."
		command -v autoreconf >/dev/null || die "install autoconf, automake, pkg-config, make and a C compiler first"
		return
	fi
	[ -n "$IS_TESTED" ] || say "VRMS is untested on this relative of Debian, which gets the packages of Debian $RELEASE."
	missing=$(missing_packages)
	[ -n "$missing" ] || return 0
	if [ "$(id -u)" != 0 ]; then
		say "Only root can install these missing packages, so this goes on without them: $(echo $missing)"
		command -v autoreconf >/dev/null || die "run this command again with sudo"
		return
	fi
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
	apt-get update -q || exit
	# A relative may lack some of the packages, and configure then says whether the build needs them.
	# shellcheck disable=SC2046 # The names have no blanks.
	[ -n "$IS_TESTED" ] || set -- $(apt-cache show --no-all-versions "$@" | sed -n 's/^Package: //p')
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
	# A tool for the tests may have been installed since configure missed it.
	if [ ! -f "$BUILD/Makefile" ] || [ configure -nt "$BUILD/config.status" ] ||
		grep -q '^MISSING_FOR_TESTS = *[a-z]' "$BUILD/Makefile"; then
		say "configuring in $BUILD"
		# Only the tested systems get -Werror, because another compiler may have warnings that nobody has seen yet.
		# shellcheck disable=SC2086
		(cd "$BUILD" && with_progress configuring as_owner "$OLDPWD/configure" -q --prefix=/usr --sysconfdir=/etc \
			--localstatedir=/var ${IS_TESTED:+--enable-werror} "$@" ${VRMS_CONFIGURE:-})
	fi
}

make_quietly() { as_owner make -s -C "$BUILD" -j "$JOBS" "$@" >/dev/null; }

build() {
	prepare
	say "building"
	with_progress building make_quietly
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
	with_progress building make_quietly "$1" DESTDIR="$STAGE"
}

simulator() {
	NEEDS=simulator BUILD=$BUILD/simulator
	prepare --enable-simulator-only "$@"
	say "building $BUILD/vrms-sim"
	with_progress building make_quietly
}

simulated_demo() { # REASON
	say "No lab can run here, because $1."
	say "The same power cut runs in the simulator instead.  This is a simulation: no real host or VM takes part."
	simulator
	say "Simulated: a power cut under Corosync's defaults"
	"$BUILD/vrms-sim" run doc/examples/sim/power-cut.sim --set vrmsd.enabled=no --set vrmsd.tuner=no
	say "Simulated: the same power cut with VRMS"
	"$BUILD/vrms-sim" run doc/examples/sim/power-cut.sim
	say "All these times are simulated.  For a real cluster, run this as root of a machine or of a privileged container."
}

lab() {
	[ -x "$STAGE/usr/bin/vrms-lab" ] || die "run ./autogen.sh demo first, which builds vrms-lab"
	VRMS_LAB_COMMAND="${VRMS_BUILD:+VRMS_BUILD=$VRMS_BUILD }./autogen.sh lab" exec "$STAGE/usr/bin/vrms-lab" --stage "$STAGE" "$@"
}

# The demo without options gets a small build without optimization, in a folder of its own, so that
# no later full build inherits anything from it.  Measurements get the full build, and so does a
# clone that has one already.
demo() {
	if ! why=$(lab/can-run.sh); then
		[ $# = 0 ] || die "the demo's options need a lab, which cannot run here, because $why"
		simulated_demo "$why"
		return
	fi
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
	lab demo "$@"
}

check() {
	case $* in
	'') ;;
	--all) need_root check; exec .ci/run ;;
	--rest) need_root check; build; exec .ci/run packages long promises shard ;;
	*) usage >&2; die "check takes --all or --rest, not '$*'" ;;
	esac
	VRMS_NO_LAB=$(lab/can-run.sh) || export VRMS_NO_LAB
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
lab) shift; lab "$@" ;;
simulator) simulator ;;
check) shift; check "$@" ;;
deb) deb ;;
apt) shift; apt_repository "$@" ;;
-h | --help | help) usage ;;
*) usage >&2; die "unknown command '$1'" ;;
esac
