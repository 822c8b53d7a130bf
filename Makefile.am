# One Makefile for the whole tree; each folder adds its part in local.mk.
# SPDX-License-Identifier: GPL-2.0-or-later

AM_CPPFLAGS = -D_GNU_SOURCE -I$(top_srcdir) -I$(top_srcdir)/lib -I$(top_builddir) $(FOLDER_CPPFLAGS) $(PACKAGE_CFLAGS)
# VRMS's own folders.  Those of Pacemaker, corosync and libvirt, and /run, do not follow configure.
vrmsconfdir = $(sysconfdir)/vrms
FOLDER_CPPFLAGS = -DVRMS_CONFDIR='"$(vrmsconfdir)"' -DVRMS_LOGDIR='"$(localstatedir)/log/vrms"' \
	-DVRMS_STATEDIR='"$(localstatedir)/lib/vrms"'
# Where the headers of all packages are, so that no target lists its own.
PACKAGE_CFLAGS = $(QB_CFLAGS) $(XML_CFLAGS) $(JANSSON_CFLAGS) $(COROSYNC_CFLAGS) $(CMAP_CFLAGS) \
	$(CPG_CFLAGS) $(QUORUM_CFLAGS) $(ZLIB_CFLAGS) $(CHECK_CFLAGS) $(PACEMAKER_CFLAGS) \
	$(FENCING_CFLAGS) $(LIBVIRT_CFLAGS) $(LIBVIRT_QEMU_CFLAGS) $(NBD_CFLAGS) $(NBDKIT_CFLAGS) \
	$(ZSTD_CFLAGS) $(CRYPTO_CFLAGS) $(ISCSI_CFLAGS) $(XXHASH_CFLAGS) $(CURL_CFLAGS) $(ARCHIVE_CFLAGS) \
	$(GNUTLS_CFLAGS) $(FUSE_CFLAGS)
AM_CFLAGS   = -std=gnu11 $(WARN_CFLAGS) $(HARDEN_CFLAGS) $(SANITIZE_CFLAGS) $(COVERAGE_CFLAGS)
AM_LDFLAGS  = $(HARDEN_LDFLAGS) $(SANITIZE_CFLAGS) $(COVERAGE_CFLAGS) -Wl,--as-needed

noinst_LIBRARIES =
noinst_PROGRAMS  =
bin_PROGRAMS     =
sbin_PROGRAMS    =
check_PROGRAMS   =
EXTRA_PROGRAMS   =
check_LIBRARIES  =
TEST_EXTENSIONS  = .sh
TESTS            =
LONG_TESTS       =
BENCHES          =
BUILT_SOURCES    =
CLEANFILES       =
dist_man_MANS    =
nodist_man_MANS  =
EXTRA_DIST       = autogen.sh README.md NEWS HACKING.md SECURITY.md COPYING .clang-format .ci/run
# Archives that may call memory and string functions only (tests/hygiene/pure.sh).
PURE_ARCHIVES    =

exampledir = $(docdir)/examples
vrmsagent_PROGRAMS =
fence_PROGRAMS =
vrmslibexecdir = $(libexecdir)/vrms
vrmslibexec_PROGRAMS =

include lib/common/local.mk
include ocf/local.mk
include lib/san/local.mk
include lib/lvm/local.mk
include lib/hypervisor/local.mk
include agents/local.mk
include lib/pacemaker/local.mk
include lib/placement/local.mk
include quorum/local.mk
include cluster/local.mk
include lib/web/local.mk
include simulator/local.mk
include backup/local.mk
include cli/local.mk
include cli/doctor/local.mk
include lab/guest/local.mk
include lab/local.mk
include doc/local.mk
include packaging/local.mk
include tests/local.mk
