# SPDX-License-Identifier: MIT
# make chaos: kill, suspend and partition real processes.

.PHONY: chaos for-chaos
chaos_parts := $(addprefix $(BUILD)/,chaos chaos-job nth_fsync.so)
chaos_sources := $(filter-out %/job.c %/nth_fsync.c,$(wildcard tests/faults/chaos/*.c))
check-programs: for-chaos
for-chaos: $(chaos_parts)

$(BUILD)/chaos: $(call objects,$(chaos_sources)) $(BUILD)/common.a $(built_backends:%=$(BUILD)/libdtss-%.a) $(BUILD)/libdtss.a
	$(call link,-pie $(call test_inputs,libcurl jansson yaml-0.1 $(backend_needs) $(gnutls)))

# The task program and the preloaded library are built without sanitizers.
$(BUILD)/chaos-job $(BUILD)/nth_fsync.so: HARDEN :=
$(BUILD)/chaos-job $(BUILD)/nth_fsync.so: HARDEN_LINK :=
$(BUILD)/chaos-job: $(BUILD)/tests/faults/chaos/job.o
	$(call link,-pie $<)
$(BUILD)/tests/faults/chaos/nth_fsync.o: C11 += -fPIC
$(BUILD)/nth_fsync.so: $(BUILD)/tests/faults/chaos/nth_fsync.o
	$(call link,-shared $< -ldl)

chaos: $(chaos_parts) all
	@DTSS_BUILD=$(abspath $(BUILD)) $(BUILD)/chaos --seconds $(or $(SECONDS),100) --points 3 $(if $(SEED),--seed $(SEED)) --plain
