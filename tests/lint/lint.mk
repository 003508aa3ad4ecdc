# SPDX-License-Identifier: MIT
# make lint: each script in tests/lint is one check. It prints its findings and exits with 1 if there are any.

.PHONY: lint format

lint: all stage amalgamation python html $(BUILD)/core.o
	@failed=; for check in tests/lint/*.sh; do \
		PATH="$$PATH:$(TOOLS)" BUILD=$(BUILD) TOOLS=$(TOOLS) CC='$(CC)' MAKE='$(MAKE)' PACKAGE_CFLAGS='$(examples_cflags) $(grpc_cflags)' sh $$check || failed="$$failed $$check"; \
	done; \
	[ -z "$$failed" ] || { echo "lint: failed:$$failed"; exit 1; }

format:
	$(firstword $(shell command -v clang-format-14 clang-format)) -i $(shell find include lib examples tests -path 'tests/release/[0-9]*' -prune -o -name '*.[ch]' -print)
