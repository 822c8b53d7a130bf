# SPDX-License-Identifier: GPL-2.0-or-later
#
# These targets test VRMS on whole Debian machines in QEMU; see doc/internals/whole-machines.md.

EXTRA_DIST += tests/hosts/apparmor.sh tests/hosts/build.sh tests/hosts/build-one.sh tests/hosts/check.sh tests/hosts/idle.S tests/hosts/lib.sh \
	tests/hosts/machine.sh tests/hosts/one-host.sh tests/hosts/site.sh tests/hosts/slowly.sh tests/hosts/steps.sh

.PHONY: check-host check-hosts

# The lab's stage runs only on the release of Debian on which it was built.
HOST_IMAGES = /var/cache/vrms-lab/host/$(DEBIAN)
host_is_native = $(filter debian-$(DEBIAN),$(shell . /etc/os-release && echo "$$ID-$$VERSION_ID"))
check-host:
	$(if $(HOST_STAGE),,$(MAKE) $(AM_MAKEFLAGS) $(if $(host_is_native),lab-stage,dist))
	$(top_srcdir)/tests/hosts/build-one.sh $(DEBIAN) \
		$(or $(HOST_STAGE),$(if $(host_is_native),$(LAB_STAGE),$(distdir).tar.xz)) $(HOST_IMAGES)
	$(top_srcdir)/tests/hosts/check.sh $(HOST_IMAGES) check-host-$(DEBIAN) one-host

HOSTS_IMAGES = /var/cache/vrms-lab/hosts/$(DEBIAN)
hosts_scenarios = $(shell sed -n 's/. STEPS+=.*//p' $(top_srcdir)/tests/hosts/steps.sh)
SCENARIO = $(hosts_scenarios)
check-hosts:
	@test -n "$(SCENARIO)" && test -z "$(filter-out $(hosts_scenarios),$(SCENARIO))" || \
		{ echo "SCENARIO has to name some of these: $(hosts_scenarios)" >&2; exit 2; }
	$(MAKE) $(AM_MAKEFLAGS) dist
	$(top_srcdir)/tests/hosts/build.sh $(DEBIAN) $(distdir).tar.xz $(HOSTS_IMAGES)
	for scenario in $(SCENARIO); do \
		$(top_srcdir)/tests/hosts/check.sh $(HOSTS_IMAGES) check-hosts-$(DEBIAN)/$$scenario $$scenario || exit; \
	done
