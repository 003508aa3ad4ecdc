# SPDX-License-Identifier: MIT
# The Python and Go tests of the releases in RELEASED, on today's packages. RELEASED_TESTS selects files and Go suites.

.PHONY: check-released
RELEASED ?= $(lastword $(sort $(notdir $(wildcard tests/release/[0-9]*))))
check-released: for-python stage $(addprefix $(BUILD)/,dtssd dtss dtss-agent supervise)
	@$(test_environment) $(supervise) python3 -B tests/released/run.py --only '$(RELEASED_TESTS)' $(RELEASED)
