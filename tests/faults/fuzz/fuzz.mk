# SPDX-License-Identifier: MIT
# Fuzzing. Each tests/faults/fuzz/NAME.c is a libFuzzer target with a corpus. The suite torture/corpora replays all corpora in one program.

.PHONY: fuzz fuzzers for-corpora

fuzz_sources := $(sort $(wildcard tests/faults/fuzz/*.c))
fuzz_targets := $(fuzz_sources:tests/faults/fuzz/%.c=%)
fuzz_support := $(call objects,$(filter-out %/corpora.c,$(wildcard tests/faults/fuzz/support/*.c)))
fuzz_inputs = $(call test_inputs,jansson yaml-0.1 $(backend_needs) $(gnutls) $(s3))
check-programs: for-corpora
for-corpora: $(BUILD)/corpora

ifdef FUZZER
# Tracing comparisons helps to find the values that decoders expect. In the engines it only adds noise.
$(call objects,$(wildcard lib/base/*.c) $(call under,lib/core lib/sim,*.c)): HARDEN += -fno-sanitize-coverage=trace-cmp
else
$(call objects,$(fuzz_sources)): fuzz_name = -DLLVMFuzzerTestOneInput=fuzz_$(basename $(@F))
endif

$(BUILD)/corpora_targets.c: FORCE
	@mkdir -p $(@D)
	@{ echo '#include "faults/fuzz/support/corpora.h"'; \
	for t in $(fuzz_targets); do echo "int fuzz_$$t(const uint8_t *data, size_t size);"; done; \
	echo 'const struct corpora_target corpora_targets[] = {'; \
	for t in $(fuzz_targets); do echo "{ \"$$t\", fuzz_$$t },"; done; \
	echo '{ NULL, NULL } };'; } >$@.$(new)
	$(replace_if_changed)
$(BUILD)/corpora_targets.o: $(BUILD)/corpora_targets.c
	$(compile_test)
$(BUILD)/corpora: $(BUILD)/tests/faults/fuzz/support/corpora.o $(BUILD)/corpora_targets.o $(call objects,$(fuzz_sources)) \
		$(fuzz_support) $(archives)
	$(call link,-pie $(fuzz_inputs))

$(BUILD)/fuzzers/%: $(BUILD)/tests/faults/fuzz/%.o $(fuzz_support) $(archives)
	$(call link,-fsanitize=fuzzer $(fuzz_inputs))
fuzzers: $(fuzz_targets:%=$(BUILD)/fuzzers/%)

TARGET ?= $(fuzz_targets)
FUZZ_CC ?= $(firstword $(shell command -v clang-14 clang) clang-14)
fuzz:
	@command -v $(FUZZ_CC) >/dev/null || { echo 'make fuzz needs clang; run make deps-proof' >&2; exit 1; }
	@$(MAKE) --no-print-directory BUILD=$(BUILD)/fuzz CC=$(FUZZ_CC) FUZZER=1 \
		SANITIZE=fuzzer-no-link,address,undefined $(TARGET:%=$(BUILD)/fuzz/fuzzers/%)
	@BUILD=$(BUILD) TARGET='$(TARGET)' T='$(T)' RUNS='$(RUNS)' sh tests/faults/fuzz/run.sh
