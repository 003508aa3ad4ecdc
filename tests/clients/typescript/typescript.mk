# SPDX-License-Identifier: MIT
# The TypeScript package, and the guide's chapter on HTTP. tests/lint/typescript.sh runs ESLint.

.PHONY: check-typescript
node_modules := $(abspath $(TOOLS))/node/node_modules
typescript_build := $(abspath $(BUILD))/typescript

# The output mirrors the source tree. Its package.json makes Node.js read it as CommonJS, wherever it is.
$(BUILD)/typescript/package.json: $(wildcard tests/faults/disruptions/*.ts tests/clients/interop/*.ts) \
		tests/clients/typescript/tsconfig.json $(wildcard examples/typescript/*.json examples/typescript/*/*.ts)
	@[ -d $(node_modules)/typescript ] || { echo 'the TypeScript package needs tsc; run make deps-typescript' >&2; exit 1; }
	$(call say,TSC examples/typescript)
	$(quiet)node $(node_modules)/typescript/bin/tsc -p tests/clients/typescript --typeRoots $(node_modules)/@types --outDir $(@D)
	@echo '{}' >$@
# Two checks use it, and make check-all runs them at the same time.
check-programs: $(if $(wildcard $(node_modules)/@types/node),$(BUILD)/typescript/package.json)

# The package's tests run on the oldest Node.js that it supports, the guide on the system's, and the installed package on both.
check-typescript: $(addprefix $(BUILD)/,dtssd dtss dtss-agent supervise typescript/package.json) python python-launcher
	@$(call refuse_lacking,typescript)
	@$(test_environment) export DTSS_NODE_MODULES=$(node_modules); tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && \
	cd $$tmp && $(supervise) $(abspath $(TOOLS))/node-18/bin/node --test --test-concurrency=4 \
		$(if $(TESTS),--test-name-pattern='$(TESTS)') $(typescript_build)/examples/typescript/tests/*.test.js >report; \
	status=$$?; cat report; [ $$status = 0 ] || exit 1; \
	grep -q '^# pass [1-9]' report || { echo 'check-typescript: no test has "$(TESTS)" in its name' >&2; exit 1; }; \
	$(if $(TESTS),:,DTSS_OLDEST_NODE=$(abspath $(TOOLS))/node-18/bin/node \
		$(supervise) node $(CURDIR)/tests/clients/typescript/package.test.cjs && \
		$(supervise) python3 -B $(CURDIR)/tests/system/story/guides/http_chapter.py)
