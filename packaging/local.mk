# SPDX-License-Identifier: GPL-2.0-or-later

EXTRA_DIST += packaging/debian packaging/debian.packages packaging/deb.sh packaging/packages.sh \
	packaging/root.sh packaging/try.sh packaging/apt-repository.sh packaging/check-removal.sh \
	packaging/deb-in-root.sh packaging/vrms.spec

# Not installed where configure was given no folder for them.
systemdsystemunit_DATA = quorum/vrmsd.service backup/vrms-backup.service backup/vrms-backup.timer \
	cli/metrics/vrms-metrics.service cli/metrics/vrms-metrics.timer cli/maintenance/vrms-site.service
EXTRA_DIST += $(systemdsystemunit_DATA:=.in)
CLEANFILES += $(systemdsystemunit_DATA)
$(systemdsystemunit_DATA): %: %.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(SED) -e 's|@bindir[@]|$(bindir)|g' -e 's|@sbindir[@]|$(sbindir)|g' \
		-e 's|@vrmsconfdir[@]|$(vrmsconfdir)|g' -e 's|@localstatedir[@]|$(localstatedir)|g' $< >$@.tmp && mv $@.tmp $@

nodist_example_DATA = quorum/vrmsd.conf.example
dist_example_DATA   = backup/backup.conf.example cli/maintenance/nut.conf.example

install-data-local: install-confdir install-manual install-novnc install-site-link
install-confdir:
	$(MKDIR_P) "$(DESTDIR)$(vrmsconfdir)"

# Every start of Pacemaker pulls in vrms-site.service, which holds it back if the site was off.
SITE_LINK_DIR = $(DESTDIR)$(systemdsystemunitdir)/pacemaker.service.wants
.PHONY: install-site-link uninstall-site-link
install-site-link:
	test -z "$(systemdsystemunitdir)" || \
		{ $(MKDIR_P) "$(SITE_LINK_DIR)" && ln -sf ../vrms-site.service "$(SITE_LINK_DIR)/"; }
uninstall-local: uninstall-novnc uninstall-site-link
uninstall-site-link:
	rm -f "$(SITE_LINK_DIR)/vrms-site.service"

# All from the tarball, so that a file which it lacks is noticed.
DEBIAN = 13
.PHONY: install-confdir deb check-debian-ci check-debian-all check-debian-packages
deb: dist
	$(top_srcdir)/packaging/deb.sh $(distdir).tar.xz deb
check-debian-ci: dist
	$(top_srcdir)/packaging/try.sh ci $(DEBIAN) $(distdir).tar.xz
check-debian-all: dist
	$(top_srcdir)/packaging/try.sh all $(DEBIAN) $(distdir).tar.xz
check-debian-packages: dist
	$(top_srcdir)/packaging/try.sh packages $(DEBIAN) $(distdir).tar.xz

# "make clean" leaves the repository, which may have earlier releases.
RELEASES = 12 13
.PHONY: deb-12 deb-13 apt-repository
deb-12 deb-13: deb-%: dist
	$(top_srcdir)/packaging/deb-in-root.sh $* $(distdir).tar.xz $@
apt-repository:
	@test -n "$(KEY)" && gpg --list-secret-keys -- "$(KEY)" || \
		{ echo "KEY has to name the secret key of gpg that signs the repository" >&2; exit 2; }
	$(MAKE) $(AM_MAKEFLAGS) $(RELEASES:%=deb-%)
	$(top_srcdir)/packaging/apt-repository.sh "$(KEY)" apt $(RELEASES:%=deb-%/*.deb)

clean-local: clean-deb
.PHONY: clean-deb
clean-deb:
	rm -rf deb deb-12 deb-13 el9
