# The manual as HTML: the README, doc/ and the man pages.
# SPDX-License-Identifier: GPL-2.0-or-later

EXTRA_DIST += doc

manual_sources = $(wildcard $(addprefix $(top_srcdir)/,README.md NEWS HACKING.md doc/*.md doc/*.png doc/*.svg \
	doc/internals/*.md doc/manual.css))
manual_pages = $(dist_man_MANS) $(nodist_man_MANS)

# Automake recognizes only the first target of a rule.
if HTML
all-local: html/index.html
html-local: html/index.html
else
html-local:
	$(error make html needs the Debian packages mandoc and lowdown, and then another configure)
endif
html/index.html: doc/html.sh $(manual_sources) $(manual_pages)
	$(AM_V_GEN)LOWDOWN='$(LOWDOWN)' MANDOC='$(MANDOC)' $< $(top_srcdir) html $(filter %.1 %.5 %.7 %.8,$^)

# Cockpit gets a copy and not a link, because a package may not depend on files in /usr/share/doc.
manual_dirs = "$(DESTDIR)$(docdir)/html" "$(DESTDIR)$(cockpitdir)/manual"

.PHONY: install-manual
if HTML
install-manual: html/index.html
	for to in $(manual_dirs); do \
		$(MKDIR_P) "$$to" && cp -R html/. "$$to" && chmod -R u+w,a+rX "$$to" || exit; \
	done
else
install-manual:
	@echo "The manual is not installed as HTML, because that needs the packages mandoc and lowdown."
endif

uninstall-local:
	rm -rf $(manual_dirs)

mostlyclean-local:
	rm -rf html html.new
