# SPDX-License-Identifier: MIT
# make bench-durable: steps and messages beside DBOS; see main.py.

dbos_version := 5.3.0
$(BUILD)/dbos/package.json:
	npm install --prefix $(@D) --ignore-scripts --no-audit --no-fund @dbos-inc/dbos-sdk@$(dbos_version)

.PHONY: bench-durable
bench-durable: $(addprefix $(BUILD)/,dtssd dbos/package.json) python
	@$(if $(call lacks,typescript),$(MAKE) --no-print-directory deps-typescript)
	@$(MAKE) -s --no-print-directory $(BUILD)/typescript/package.json
	@DTSS_BUILD=$(abspath $(BUILD)) PYTHONPATH=$(harness):$(abspath $(PACKAGE)) NODE_PATH=$(abspath $(BUILD))/dbos/node_modules \
		python3 -B tests/bench/durable/main.py $(NAME)
