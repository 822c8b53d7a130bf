# SPDX-License-Identifier: GPL-2.0-or-later
AC_PREREQ([2.69])
AC_INIT([vrms], [0.5.0], [], [vrms])
AC_CONFIG_SRCDIR([lib/common/error.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects no-dist-gzip dist-xz tar-ustar -Wall -Werror -Wno-portability -Wno-override])
AM_SILENT_RULES([yes])

AC_PROG_CC
AM_PROG_AS
AM_PROG_AR
AC_SUBST([ARFLAGS], [cr])
AC_PROG_RANLIB
AC_PROG_SED
AC_PROG_MKDIR_P
AC_PATH_PROG([NM], [nm])

dnl AC_PROG_CC looks for C11 only from autoconf 2.70 on.
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#if __STDC_VERSION__ < 201112L
#error no C11
#endif
]])], [], [AC_MSG_ERROR([the compiler cannot do C11 (Debian package: gcc or clang)])])

dnl Every missing thing is collected and reported at once, with the Debian package that has it.
vrms_missing=
AC_DEFUN([VRMS_PKG], dnl prefix, module, Debian package
 [PKG_CHECK_MODULES([$1], [$2], [], [vrms_missing="$vrms_missing
  $2 (Debian package: $3)"])])
AC_DEFUN([VRMS_PROGRAM], dnl variable, program, Debian package
 [AC_PATH_PROG([$1], [$2], [], [$PATH:/usr/sbin:/sbin])
  AS_IF([test -z "$$1"], [MISSING_FOR_TESTS="$MISSING_FOR_TESTS $3"])])

m4_ifdef([PKG_PROG_PKG_CONFIG], [PKG_PROG_PKG_CONFIG],
 [m4_fatal([pkg.m4 not found (Debian package: pkg-config)])])
AS_IF([test -z "$PKG_CONFIG"], [AC_MSG_ERROR([pkg-config not found (Debian package: pkg-config)])])

AC_ARG_ENABLE([simulator-only],
 [AS_HELP_STRING([--enable-simulator-only], [build only vrms-sim, which needs libxml2 and Jansson])],
 [], [enable_simulator_only=no])
AM_CONDITIONAL([SIMULATOR_ONLY], [test "x$enable_simulator_only" != xno])

VRMS_PKG([XML], [libxml-2.0], [libxml2-dev])
VRMS_PKG([JANSSON], [jansson], [libjansson-dev])
AS_IF([test "x$enable_simulator_only" = xno], [
VRMS_PKG([QB], [libqb >= 2.0], [libqb-dev])
VRMS_PKG([LIBVIRT], [libvirt >= 9.0], [libvirt-dev])
VRMS_PKG([LIBVIRT_QEMU], [libvirt-qemu >= 9.0], [libvirt-dev])
VRMS_PKG([COROSYNC], [libcorosync_common], [libcorosync-common-dev])
VRMS_PKG([CMAP], [libcmap], [libcmap-dev])
VRMS_PKG([CFG], [libcfg], [libcfg-dev])
VRMS_PKG([CPG], [libcpg], [libcpg-dev])
VRMS_PKG([QUORUM], [libquorum], [libquorum-dev])
VRMS_PKG([CURSES], [ncursesw], [libncurses-dev])
VRMS_PKG([ZLIB], [zlib], [zlib1g-dev])
VRMS_PKG([PACEMAKER], [pacemaker-cib >= 2.1], [pacemaker-dev])
VRMS_PKG([FENCING], [pacemaker-fencing >= 2.1], [pacemaker-dev])
VRMS_PKG([NBD], [libnbd >= 1.14], [libnbd-dev])
VRMS_PKG([ZSTD], [libzstd >= 1.4], [libzstd-dev])
VRMS_PKG([CRYPTO], [libcrypto >= 3.0], [libssl-dev])
VRMS_PKG([GNUTLS], [gnutls >= 3.7], [libgnutls28-dev])
VRMS_PKG([CURL], [libcurl >= 7.76], [libcurl4-gnutls-dev])
VRMS_PKG([FUSE], [fuse3 >= 3.3], [libfuse3-dev])
VRMS_PKG([XXHASH], [libxxhash >= 0.8], [libxxhash-dev])
VRMS_PKG([ARCHIVE], [libarchive >= 3.5], [libarchive-dev])
VRMS_PKG([ISCSI], [libiscsi >= 1.19], [libiscsi-dev])
])

AC_ARG_ENABLE([demo-only],
 [AS_HELP_STRING([--enable-demo-only], [ask only for the libraries that "make install-demo" needs])],
 [], [enable_demo_only=no])
AS_IF([test "x$enable_demo_only$enable_simulator_only" = xnono],
 [VRMS_PKG([NBDKIT], [nbdkit >= 1.32], [nbdkit-plugin-dev])])

AS_IF([test -n "$vrms_missing"], [AC_MSG_ERROR([these are missing:$vrms_missing
  "./autogen.sh deps" as root installs them all on Debian 12 and 13])])

dnl Only the tests and the manual as HTML need these.
PKG_CHECK_MODULES([CHECK], [check >= 0.15], [], [MISSING_FOR_TESTS=check])
VRMS_PROGRAM([MANDOC], [mandoc], [mandoc])
VRMS_PROGRAM([LOWDOWN], [lowdown], [lowdown])
VRMS_PROGRAM([XMLLINT], [xmllint], [libxml2-utils])
AC_SUBST([MISSING_FOR_TESTS])
AM_CONDITIONAL([HTML], [test -n "$MANDOC" && test -n "$LOWDOWN"])

dnl Pacemaker and systemd look in their own folders only, which are those of --prefix=/usr.  Under
dnl any other prefix nothing is written outside it.
AC_PREFIX_DEFAULT([/usr])
AS_CASE([$prefix], [NONE | /usr | /usr/],
 [AS_IF([test "x$sysconfdir" = 'x${prefix}/etc'], [sysconfdir=/etc])
  AS_IF([test "x$localstatedir" = 'x${prefix}/var'], [localstatedir=/var])
  vrms_unitdir=`$PKG_CONFIG --variable=systemdsystemunitdir systemd 2>/dev/null`])
AS_IF([test -z "$vrms_unitdir"], [vrms_unitdir='${prefix}/lib/systemd/system'])

AC_ARG_WITH([ocfdir], [AS_HELP_STRING([--with-ocfdir=DIR], [OCF root (default: PREFIX/lib/ocf)])],
 [ocfdir=$withval], [ocfdir='${prefix}/lib/ocf'])
AC_ARG_WITH([fencedir], [AS_HELP_STRING([--with-fencedir=DIR], [folder of fence agents (default: SBINDIR)])],
 [fencedir=$withval], [fencedir='${sbindir}'])
AC_ARG_WITH([systemdsystemunitdir],
 [AS_HELP_STRING([--with-systemdsystemunitdir=DIR],
  [folder of systemd units, or "no" (default: as systemd says for /usr, else PREFIX/lib/systemd/system)])],
 [], [with_systemdsystemunitdir=$vrms_unitdir])
AS_IF([test "x$with_systemdsystemunitdir" = xno], [with_systemdsystemunitdir=])
AC_SUBST([systemdsystemunitdir], [$with_systemdsystemunitdir])
AC_SUBST([ocfdir])
AC_SUBST([fencedir])
AC_SUBST([vrmsagentdir], ['${ocfdir}/resource.d/vrms'])

AC_ARG_ENABLE([sanitize], [AS_HELP_STRING([--enable-sanitize], [build with ASan and UBSan])],
 [], [enable_sanitize=no])
AS_IF([test "x$enable_sanitize" != xno],
 [SANITIZE_CFLAGS="-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer"])
AC_SUBST([SANITIZE_CFLAGS])
AM_CONDITIONAL([SANITIZE], [test "x$enable_sanitize" != xno])

AC_ARG_ENABLE([coverage], [AS_HELP_STRING([--enable-coverage], [build with gcov counters])],
 [], [enable_coverage=no])
AS_IF([test "x$enable_coverage" != xno], [COVERAGE_CFLAGS="--coverage -O0"])
AC_SUBST([COVERAGE_CFLAGS])

AC_ARG_ENABLE([hardening],
 [AS_HELP_STRING([--disable-hardening], [no stack protector, FORTIFY or full RELRO])], [], [enable_hardening=yes])
AS_IF([test "x$enable_hardening" != xno],
 [HARDEN_CFLAGS=-fstack-protector-strong
  HARDEN_LDFLAGS=-Wl,-z,relro,-z,now
  dnl FORTIFY needs the optimiser and hides calls from ASan; a level that the builder has chosen stands.
  AS_IF([test "x$enable_sanitize$enable_coverage" = xnono],
   [AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#if !defined __OPTIMIZE__ || defined _FORTIFY_SOURCE
#error not here
#endif
]])], [HARDEN_CFLAGS="$HARDEN_CFLAGS -D_FORTIFY_SOURCE=2"])])])
AC_SUBST([HARDEN_CFLAGS])
AC_SUBST([HARDEN_LDFLAGS])

AC_ARG_ENABLE([werror], [AS_HELP_STRING([--enable-werror], [treat warnings as errors])], [], [enable_werror=no])
WARN_CFLAGS="-Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition \
-Wwrite-strings -Wpointer-arith -Wformat=2 -Wundef -Wvla -Wimplicit-fallthrough -Wno-missing-field-initializers"
AS_IF([test "x$enable_werror" != xno], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])
AC_SUBST([WARN_CFLAGS])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT
