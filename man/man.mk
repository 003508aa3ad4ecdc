# SPDX-License-Identifier: MIT
# make html: the guide and the manual as a static site.

.PHONY: html
html: $(BUILD)/html/search/search_index.js # The build writes this file last.

$(BUILD)/html/search/search_index.js: $(wildcard man/*.[1-8] man/guide/* man/site/*.* man/site/theme/*) lib/README.md examples/README.md
	@for tool in mandoc mkdocs; do \
		command -v $$tool >/dev/null || { echo "make html needs the package $$tool; run make deps-html" >&2; exit 1; }; \
	done
	@mkdocs build --help | grep -q material || { echo 'make html needs the package mkdocs-material; run make deps-html' >&2; exit 1; }
	@mkdir -p $(BUILD)
	$(call say,HTML $(BUILD)/html/index.html)
	$(quiet)PYTHONDONTWRITEBYTECODE=1 PYTHONUTF8=1 mkdocs build -f man/site/mkdocs.yml -d $(abspath $(BUILD))/html 2>$(BUILD)/html.log || \
		{ cat $(BUILD)/html.log >&2; rm -f $@; exit 1; }
