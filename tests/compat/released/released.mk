# SPDX-License-Identifier: MIT
# The Python, Go and TypeScript tests of the last release, on today's packages. RELEASED_TESTS selects files and suites.

.PHONY: check-released
check-released: for-python stage $(addprefix $(BUILD)/,dtssd dtss dtss-agent supervise)
	@$(test_environment) DTSS_TOOLS=$(abspath $(TOOLS)) \
		$(supervise) python3 -B tests/compat/released/run.py --only '$(RELEASED_TESTS)'
