# SPDX-License-Identifier: MIT
# make check-durable: a sample of tests/proof/durable.sh, which sets the sizes.

.PHONY: check-durable
check-durable: $(addprefix $(BUILD)/,dtssd dtss supervise durable-c durable-cpp durable-go typescript/package.json) for-python
	@$(test_environment) cd tests/proof/durable && PYTHONPATH=../../compat/mixed:$(harness) SEED=$(SEED) \
	$(supervise) $(test_python) -B -m pytest -q -rP --show-capture=$(if $(V),all,no) -p no:cacheprovider --tb=short \
		-n $(or $(JOBS),4) $(pytest_selection)

$(BUILD)/durable-c: $(BUILD)/tests/proof/durable/worker.o $(app_libraries)
	$(call link,-pie $^ $(app_link))

$(BUILD)/durable-cpp: tests/proof/durable/worker.cpp include/dtss.hpp $(app_libraries)
	$(quiet)$(CXX) -std=c++17 -Wall -Wextra -Iinclude $(LDFLAGS) -o $@ $< $(app_libraries) $(app_link)

$(BUILD)/durable-go: tests/proof/durable/worker.go $(wildcard examples/go/*.go examples/go/internal/*/*.go)
	$(call link_go,go/durable)
