#!/bin/sh
# el9.sh SOURCES - each C file of the programs compiles with the headers of EL 9's glibc, kernel, libcurl and libarchive.
# They come from conda-forge.  The other headers are this machine's, and nothing is linked.  Run it in the build directory.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
top=$(realpath "$1") headers=$PWD/el9
command -v micromamba >/dev/null || { echo "el9.sh: micromamba is missing, which fetches the headers" >&2; exit 1; }
[ -e "$headers/include/archive.h" ] || micromamba create --quiet --yes --no-deps --prefix "$headers" --override-channels \
	--channel conda-forge sysroot_linux-64=2.34 kernel-headers_linux-64=5.14 libcurl=7.76.1 libarchive=3.5.2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' HUP INT TERM
unset MAKEFLAGS MAKELEVEL MFLAGS

# A header that only this machine's glibc or kernel has must not be found.
cp -Rs /usr/include "$work"
dpkg-query --listfiles libc6-dev linux-libc-dev | sed -n "s|^/usr\(/include/.*\.h\)$|$work\1|p" | xargs rm -f
multiarch=$(gcc -print-multiarch)
compiler="gcc -fsyntax-only -nostdinc -I$headers/include -isystem $(gcc -print-file-name=include)"
compiler="$compiler -isystem $headers/x86_64-conda-linux-gnu/sysroot/usr/include -isystem $work/include -isystem $work/include/$multiarch"
for sample in '#include <sys/pidfd.h>' '#include <stdlib.h>\nvoid *a = arc4random;' '#include <curl/curl.h>\nvoid *a = curl_easy_header;'; do
	! printf '%b\n' "$sample" | $compiler -xc - 2>/dev/null || { echo "FAILED: this compiles: $sample"; exit 1; }
done

# make knows the flags of each file, and prints the commands of a new build without running them.
mkdir "$work/build"
env -C "$work/build" "$top/configure" -q --enable-werror --disable-dependency-tracking --disable-silent-rules CFLAGS=-O2
make -C "$work/build" --dry-run all-am CC="$compiler" |
	sed -n "/^gcc .* -c -o .*\.c$/ { s| -I/usr/include/$multiarch | |g; p; }" >"$work/commands"
[ -s "$work/commands" ] || { echo "FAILED: make names no file"; exit 1; }
xargs -d '\n' -n 1 -P "${JOBS:-$(nproc)}" sh -c <"$work/commands"
echo "$(wc -l <"$work/commands") files compile"
