# SPDX-License-Identifier: GPL-2.0-or-later
#
# "make check-san": a target and two nodes of a stock Debian kernel in QEMU, without KVM; minutes.

EXTRA_DIST += tests/san/build-node.sh tests/san/live.sh tests/san/node.sh

.PHONY: check-san
check-san: vrms vrmsd agents/fence_vrms_scsi agents/SanLun
	VRMS_BINDIR=$(bindir) VRMS_CONFDIR=$(vrmsconfdir) $(top_srcdir)/tests/san/live.sh $(abs_builddir)
