# SPDX-License-Identifier: GPL-2.0-or-later
#
# "make check-hosts": our packages on three whole Debian machines in QEMU, without KVM.

EXTRA_DIST += tests/hosts/build.sh tests/hosts/check.sh tests/hosts/lib.sh tests/hosts/machine.sh \
	tests/hosts/site.sh tests/hosts/slowly.sh tests/hosts/steps.sh

HOSTS_IMAGES = /var/cache/vrms-lab/hosts/$(DEBIAN)
.PHONY: check-hosts
check-hosts: dist
	$(top_srcdir)/tests/hosts/build.sh $(DEBIAN) $(distdir).tar.xz $(HOSTS_IMAGES)
	$(top_srcdir)/tests/hosts/check.sh $(HOSTS_IMAGES) check-hosts-$(DEBIAN)
