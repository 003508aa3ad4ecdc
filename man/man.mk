# SPDX-License-Identifier: MIT
# make html: the manual as a static site.

.PHONY: html
html: $(BUILD)/html/index.html

$(BUILD)/html/index.html: $(wildcard man/*.[1-8]) man/html.sh man/style.css
	$(call say,HTML $(@D))
	$(quiet)sh man/html.sh $(@D)
