# SPDX-License-Identifier: MIT
# make lint: each script in tests/lint is one check. It prints its findings and exits with 1 if there are any.

lint_checks := $(patsubst tests/lint/%.sh,lint-%,$(sort $(wildcard tests/lint/*.sh)))
.PHONY: lint lint-all lint-programs $(lint_checks) format

# With -j, the checks run in parallel. With -k, all of them run even if one fails.
lint: $(lint_checks)
lint-all: export LINT_ALL := 1
lint-all: lint

lint-programs: all stage amalgamation python html $(BUILD)/core.o
$(lint_checks): lint-%: lint-programs
	@PATH="$$PATH:$(TOOLS)" BUILD=$(BUILD) TOOLS=$(TOOLS) CC='$(CC)' MAKE='$(MAKE)' \
		PACKAGE_CFLAGS='$(examples_cflags) $(grpc_cflags)' sh tests/lint/$*.sh

format:
	$(firstword $(shell command -v clang-format-14 clang-format)) -i $(shell find include lib examples tests -path 'tests/release/[0-9]*' -prune -o -name '*.[ch]' -print)
