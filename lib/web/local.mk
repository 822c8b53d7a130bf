# The pages: as files for Cockpit, and as texts in C for programs that write one (lib/web/page.h).
# SPDX-License-Identifier: GPL-2.0-or-later

# In the order of lib/web/cockpit/index.html.
CLUSTER_JS = lib/web/parts.js lib/web/folds.js lib/web/verdict.js lib/web/hosts.js lib/web/equipment.js \
	lib/web/history.js lib/web/vms.js lib/web/cluster.js

cockpitdir         = $(datadir)/cockpit/vrms
dist_cockpit_DATA  = lib/web/page.css lib/web/page.js lib/web/cluster.css $(CLUSTER_JS) \
	lib/web/cockpit/commands.js lib/web/cockpit/jobs.js lib/web/cockpit/dialog.js lib/web/cockpit/fields.js \
	lib/web/cockpit/forms.js lib/web/cockpit/screen.js lib/web/cockpit/actions.js lib/web/cockpit/live.js \
	lib/web/cockpit/job.sh lib/web/cockpit/forms.css lib/web/cockpit/index.html lib/web/cockpit/manifest.json

# The page gets a copy of noVNC's library, because Debian's package novnc would bring Node.js to each host.
NOVNC = /usr/share/novnc

.PHONY: install-novnc uninstall-novnc
install-novnc:
	if [ -d "$(NOVNC)/core" ]; then \
		$(MKDIR_P) "$(DESTDIR)$(cockpitdir)/novnc" && \
		cp -RL "$(NOVNC)/core" "$(NOVNC)/vendor" "$(DESTDIR)$(cockpitdir)/novnc" && \
		chmod -R u+w,a+rX "$(DESTDIR)$(cockpitdir)/novnc"; \
	else echo "$(NOVNC) is missing, so the page in Cockpit will show no screens."; fi
uninstall-novnc:
	rm -rf "$(DESTDIR)$(cockpitdir)/novnc"

EXTRA_DIST += lib/web/page.h
CLEANFILES += lib/web/page.c lib/web/cluster.c

lib/web/page.c: lib/web/page.css lib/web/page.js
lib/web/cluster.c: lib/web/cluster.css $(CLUSTER_JS)
lib/web/page.c lib/web/cluster.c:
	$(AM_V_GEN)$(MKDIR_P) lib/web && text() { \
		echo "const char *vrms_$(basename $(@F))_$$1(void) { static const char text[] = {"; shift; \
		od -An -v -td1 "$$@" | sed 's/[0-9][0-9]*/&,/g'; \
		echo '0}; return text; }'; } && { \
		echo '/* SPDX-License-Identifier: GPL-2.0-or-later */'; \
		echo '#include "web/page.h"'; \
		text css $(filter %.css,$^); text js $(filter %.js,$^); } >$@.new && mv $@.new $@

# Draws the README's picture again.  It needs root, Chromium and Cockpit.
.PHONY: page-picture
page-picture: vrms tests/fakes/vrmsd_stand_in
	$(srcdir)/tests/page/picture.sh $(abs_srcdir)/doc/page.png
