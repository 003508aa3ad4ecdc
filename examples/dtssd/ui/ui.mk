# SPDX-License-Identifier: MIT
# Embeds the web UI in dtssd: the files in examples/dtssd/web, and the JavaScript libraries that are installed.

# The roots under which Debian's packages are searched. "make deps" unpacks into the second. WEB_ROOTS= embeds no library.
WEB_ROOTS ?= / $(TOOLS)/web/
web_find = $(firstword $(wildcard $(addsuffix usr/share/$(1),$(WEB_ROOTS))))

# For each library: its browser build, its Debian package, and the packages of the code that this build contains.
web_libraries := chart ansi_up dagre
web_file_chart := $(call web_find,javascript/chart.js/chart.min.js)
web_packages_chart := libjs-chart.js
web_file_ansi_up := $(call web_find,javascript/ansi_up/ansi_up.min.js)
web_packages_ansi_up := libjs-ansi-up
web_file_dagre := $(call web_find,nodejs/dagre/dist/dagre.min.js)
web_packages_dagre := node-dagre-layout node-graphlibrary node-lodash

web_present := $(foreach l,$(web_libraries),$(if $(web_file_$(l)),$(l)))
web_missing := $(foreach l,$(filter-out $(web_present),$(web_libraries)),$(firstword $(web_packages_$(l))))
web_licences := $(foreach l,$(web_present),$(foreach p,$(web_packages_$(l)),$(call web_find,doc/$(p)/copyright)))
web_inputs := $(shell find examples/dtssd/web -type f ! -name '.*' ! -name '*~' ! -name '\#*' | LC_ALL=C sort) \
	$(foreach l,$(web_libraries),$(web_file_$(l))) $(web_licences)
web_build := $(BUILD)/examples/dtssd/embedded

# The list changes when a file is added or removed, whatever its modification time is.
web_list := $(web_build)/$(firstword $(shell echo $(web_inputs) | cksum)).list
$(web_list):
	@mkdir -p $(@D) && rm -f $(@D)/*.list && touch $@

web_notice := $(BUILD)/web-licences.txt
$(web_notice): $(web_list) $(web_licences)
	@{ echo 'The web UI is part of libdtss, which has the MIT licence. The licences of its libraries follow.'; \
		for file in $(web_licences); do printf '\n==== %s ====\n\n' "$$(basename "$${file%/*}")"; cat "$$file"; done; } >$@

# web_module LIBRARY: a command that prints it as an ES module. The default export of a missing library is null.
web_module = $(if $(web_file_$(1)),echo 'const module = { exports: {} }$(comma) exports = module.exports;'; \
	cat $(web_file_$(1)); echo; echo 'export default module.exports.default ?? module.exports;',echo 'export default null;')

$(web_build)/assets.c: examples/dtssd/ui/embed.sh examples/dtssd/ui/ui.mk $(web_list) $(web_inputs) $(web_notice)
	$(call say,EMBED examples/dtssd/web)
	@mkdir -p $(@D)/files/lib
	@$(foreach l,$(web_libraries),{ $(call web_module,$(l)); } >$(@D)/files/lib/$(l).js &&) :
	@cp $(web_notice) $(@D)/files/lib/licences.txt
	$(quiet)sh $< examples/dtssd/web $(@D)/files >$@

$(web_build)/assets.o: $(web_build)/assets.c examples/dtssd/ui/assets.h
	$(quiet)$(CC) $(C11) $(CFLAGS) $(HARDEN) -fPIE -Iexamples -c $< -o $@
$(BUILD)/dtssd.a: $(web_build)/assets.o
