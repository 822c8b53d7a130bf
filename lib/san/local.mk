# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: what to do about keys and reservations.
noinst_LIBRARIES += lib/san/libvrms-san-core.a
lib_san_libvrms_san_core_a_SOURCES = \
	lib/san/admission.c lib/san/admission.h \
	lib/san/sense.c lib/san/sense.h \
	lib/san/key_watch.c lib/san/key_watch.h \
	lib/san/health.c lib/san/health.h \
	lib/san/paths.c lib/san/paths.h \
	lib/san/pr.c lib/san/pr.h
PURE_ARCHIVES += lib/san/libvrms-san-core.a

# LUNs over iSCSI, the cluster's keys.
noinst_LIBRARIES += lib/san/libvrms-san.a
lib_san_libvrms_san_a_SOURCES = \
	lib/san/iscsi.c lib/san/iscsi.h \
	lib/san/kernel.c lib/san/kernel.h \
	lib/san/multipath_conf.c lib/san/multipath_conf.h \
	lib/san/session.c lib/san/session.h \
	lib/san/key_file.c lib/san/key_file.h \
	lib/san/ring.c \
	lib/san/wait.c lib/san/wait.h \
	lib/san/keys.c lib/san/keys.h \
	lib/san/lun.c lib/san/lun.h lib/san/lun_address.c \
	lib/san/members.c lib/san/members.h

SAN_LIBS = lib/san/libvrms-san.a lib/san/libvrms-san-core.a $(COMMON_LIBS) $(ISCSI_LIBS) $(CMAP_LIBS) \
	$(CPG_LIBS) $(QUORUM_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS)

dist_man_MANS += lib/san/vrms_luns.7

# Preloaded into QEMU, which is never built with sanitizers: without their flags.
vrmsguestdir = $(vrmslibexecdir)
vrmsguest_DATA = lib/san/iscsi-guest.so
CLEANFILES += lib/san/iscsi-guest.so
EXTRA_DIST += lib/san/iscsi_guest.c lib/san/guest_session.c lib/san/guest_session.h

lib/san/iscsi-guest.so: lib/san/iscsi_guest.c lib/san/guest_session.c lib/san/guest_session.h lib/san/key_file.c \
		lib/san/key_file.h lib/san/sense.c lib/san/sense.h lib/san/pr.h lib/common/bytes.h lib/common/clock.c lib/common/clock.h \
		Makefile
	$(AM_V_GEN)$(MKDIR_P) lib/san && $(CC) $(AM_CPPFLAGS) $(CPPFLAGS) -std=gnu11 $(WARN_CFLAGS) \
		$(HARDEN_CFLAGS) $(CFLAGS) $(HARDEN_LDFLAGS) $(LDFLAGS) \
		-fPIC -shared $(ISCSI_CFLAGS) -o $@.tmp $(filter %.c,$^) $(ISCSI_LIBS) -ldl && mv $@.tmp $@

# What QEMU may read under AppArmor.
vrmsapparmordir = $(sysconfdir)/apparmor.d/abstractions/libvirt-qemu.d
vrmsapparmor_DATA = lib/san/apparmor/vrms
dist_vrmsguest_SCRIPTS = lib/san/apparmor-rules
CLEANFILES += lib/san/apparmor/vrms

lib/san/apparmor/vrms: Makefile
	$(AM_V_GEN)$(MKDIR_P) lib/san/apparmor && \
		printf '  %s, # vrms\n' '$(vrmsguestdir)/iscsi-guest.so mr' '/run/vrms/san.key r' >$@

.PHONY: install-apparmor uninstall-apparmor install-man-link uninstall-man-link
install-data-hook: install-apparmor install-man-link
uninstall-hook: uninstall-apparmor uninstall-man-link
install-apparmor:
	$(SHELL) $(srcdir)/lib/san/apparmor-rules add "$(DESTDIR)$(sysconfdir)/apparmor.d"
uninstall-apparmor:
	$(SHELL) $(srcdir)/lib/san/apparmor-rules remove "$(DESTDIR)$(sysconfdir)/apparmor.d"

# vrms_luns(7) is also found under its released name.
install-man-link:
	ln -sf vrms_luns.7 "$(DESTDIR)$(man7dir)/vrms_storage.7"
uninstall-man-link:
	rm -f "$(DESTDIR)$(man7dir)/vrms_storage.7"
