# SPDX-License-Identifier: MIT
# make check-web: the browser tests. WEB_TESTS takes arguments for pytest, which runs in tests/system/web.

.PHONY: check-web screenshot bench-web
# Debian's Selenium is installed for Debian's Python, which need not be the first in PATH.
web_python = $(or $(firstword $(foreach p,python3 /usr/bin/python3,$(shell $(p) -c 'import pytest, selenium' 2>/dev/null && echo $(p)))),\
	$(error the browser tests need python3-pytest and python3-selenium; run make deps-web))
web_environment = PATH="$$PATH:$(TOOLS)" DTSS_BUILD=$(abspath $(BUILD)) PYTHONPATH=$(harness) PYTHONDONTWRITEBYTECODE=1 \
	DTSS_AXE=$(TOOLS)/node/node_modules/axe-core/axe.min.js
web_programs := $(addprefix $(BUILD)/,dtssd dtss-agent dtss)

# A second make embeds the UI without its libraries. That object comes first, so the linker skips the one in dtssd.a.
bare_assets := $(BUILD)/without-libraries/examples/dtssd/embedded/assets.o
$(bare_assets): FORCE
	@$(MAKE) -s WEB_ROOTS= BUILD=$(BUILD)/without-libraries $@
$(BUILD)/dtssd-without-libraries: $(bare_assets) $(BUILD)/examples/dtssd/main.o $(BUILD)/dtssd.a $(links_dtssd) $(BUILD)/private/libdtss.a
	$(call link,-pie $^ $(as_needed) $(call package_libs,$(needs_dtssd)) -lm)

check-web: $(web_programs) html lib $(BUILD)/libdtss-app.so python $(BUILD)/wrapper-cpp $(BUILD)/wrapper-go $(BUILD)/dtssd-without-libraries $(BUILD)/supervise
	@$(test_environment) cd tests/system/web && $(web_environment) $(supervise) $(web_python) -m pytest -q -p no:cacheprovider --tb=short $(WEB_TESTS)

screenshot: $(web_programs)
	@$(web_environment) $(web_python) tests/system/web/screenshot.py examples/demo/screenshot.png

bench-web: $(web_programs)
	@$(web_environment) $(web_python) tests/system/web/bench.py $(or $(TASKS),200000)
