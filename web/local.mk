# Style and script of all pages; for programs that write a page, as texts in C (web/page.h).
# SPDX-License-Identifier: GPL-2.0-or-later

EXTRA_DIST += web/page.css web/page.js web/page.h
CLEANFILES += web/page.c

web/page.c: $(srcdir)/web/page.css $(srcdir)/web/page.js
	$(AM_V_GEN)$(MKDIR_P) web && { \
		echo '/* SPDX-License-Identifier: GPL-2.0-or-later */'; \
		echo '#include "web/page.h"'; \
		for kind in css js; do \
			echo "const char *vrms_page_$$kind(void) { static const char text[] = {"; \
			od -An -v -td1 $(srcdir)/web/page.$$kind | sed 's/[0-9][0-9]*/&,/g'; \
			echo '0}; return text; }'; \
		done; } >$@.new && mv $@.new $@
