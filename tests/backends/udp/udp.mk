# SPDX-License-Identifier: MIT
# make check-udp: tests the example transport, examples/embed/udp.c. SEED (1) chooses the faults of the network.

$(BUILD)/udp-example: $(BUILD)/examples/embed/udp.o $(BUILD)/libdtss.a
	$(call link,-pie $^ -pthread)
$(BUILD)/udp-conform: $(BUILD)/tests/backends/udp/conform.o $(BUILD)/libdtss-sim.a $(BUILD)/libdtss.a
	$(call link,-pie $^ -pthread)

.PHONY: check-udp
check-udp: $(addprefix $(BUILD)/,udp-example udp-conform supervise)
	@$(BUILD)/udp-conform
	@$(test_environment) SEED=$(or $(SEED),1) $(supervise) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short \
		tests/backends/udp $(pytest_selection)
