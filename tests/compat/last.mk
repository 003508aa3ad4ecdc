# SPDX-License-Identifier: MIT
# The last release, built from the git history for the tests that run it beside today's programs.
# Its source tree is $(last_release), which the tests find in DTSS_LAST. Its programs, stage and Python package are in build/ there.

last_release := $(abspath $(BUILD))/last

.PHONY: last-release
last-release: $(last_release)/commit

# It is built without optimization, which takes a third of the time. The copy of the commit file marks a finished build.
$(last_release)/commit: tests/compat/last/commit
	$(call say,MAKE $(BUILD)/last)
	@rm -rf $(@D) && mkdir -p $(@D) && git archive "$$(cat $<)" | tar -x -C $(@D)
	@MAKEFLAGS= $(MAKE) -s -C $(@D) -j$(CPUS) BUILD=build TOOLS=$(abspath $(TOOLS)) CFLAGS=-O0 SANITIZE= WERROR= all stage python
	@cp $< $@
