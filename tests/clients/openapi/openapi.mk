# SPDX-License-Identifier: MIT
# The OpenAPI document of a real dtssd, as Redocly and a generated TypeScript client see it.

.PHONY: check-openapi
check-openapi: $(addprefix $(BUILD)/,dtssd supervise)
	@$(call refuse_lacking,openapi)
	@$(test_environment) DTSS_NODE_MODULES=$(abspath $(TOOLS))/node/node_modules \
	$(supervise) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short tests/clients/openapi $(pytest_selection)
