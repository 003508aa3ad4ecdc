# SPDX-License-Identifier: MIT
# make lint: each script in tests/lint is one check. It prints its findings and exits with 1 if there are any.

lint_checks := $(patsubst tests/lint/%.sh,lint-%,$(sort $(wildcard tests/lint/*.sh)))
.PHONY: lint lint-all lint-programs $(lint_checks) format

# With -j, the checks run in parallel. With -k, all of them run even if one fails.
lint: $(lint_checks)
lint-all: export LINT_ALL := 1
lint-all: lint

# A check that reads the build lists what it reads here.
lint-abi lint-names: stage
lint-amalgamation: for-amalgamation
lint-awk: $(BUILD)/private/libdtss.a $(BUILD)/core.o
lint-core: $(BUILD)/core.o
lint-engine: amalgamation $(BUILD)/libdtss.a
lint-glibc lint-go: $(addprefix $(BUILD)/,$(filter-out dtss-sim,$(built)))
lint-html: html
lint-install: all $(workflow_schema) $(guide_pages) $(engine_files)
lint-layers: $(patsubst %,$(BUILD)/private/%.a,libdtss $(extra_libraries)) $(addprefix $(BUILD)/,$(filter-out dtss-sim,$(built)))
lint-musl lint-tidy: $(if $(grpc),$(proto_build)/all.desc)
lint-python: $(filter %.py %.typed,$(python_files))
lint-programs: all stage for-amalgamation python html $(BUILD)/core.o $(workflow_schema)

$(lint_checks): lint-%:
	@PATH="$$PATH:$(TOOLS)" BUILD=$(BUILD) TOOLS=$(TOOLS) CC='$(CC)' MAKE='$(MAKE)' \
		PACKAGE_CFLAGS='$(examples_cflags) $(grpc_cflags)' sh tests/lint/$*.sh

format:
	$(firstword $(shell command -v clang-format-14 clang-format)) -i $(shell find include lib examples tests \( -path tests/compat/data -o -path tests/compat/last \) -prune -o -name '*.[ch]' -print)
