# SPDX-License-Identifier: MIT
# make check-web: the browser tests. WEB_TESTS takes arguments for pytest, which runs in tests/web.

.PHONY: check-web
# Debian's Selenium is installed for Debian's Python, which need not be the first in PATH.
web_python = $(or $(firstword $(foreach p,python3 /usr/bin/python3,$(shell $(p) -c 'import pytest, selenium' 2>/dev/null && echo $(p)))),\
	$(error the browser tests need python3-pytest and python3-selenium; run make deps-web))
web_environment = PATH="$$PATH:$(TOOLS)" DTSS_BUILD=$(abspath $(BUILD)) PYTHONDONTWRITEBYTECODE=1 \
	DTSS_AXE=$(TOOLS)/node/node_modules/axe-core/axe.min.js
web_programs := $(addprefix $(BUILD)/,dtssd dtss-agent dtss)

check-web: $(web_programs)
	@cd tests/web && $(web_environment) $(web_python) -m pytest -q -p no:cacheprovider --tb=short $(WEB_TESTS)
