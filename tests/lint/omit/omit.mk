# SPDX-License-Identifier: MIT
# Builds the library without its optional parts, and runs a program on each configuration.

.PHONY: check-omit
check-omit: amalgamation
	@+$(MAKE) --no-print-directory -s BUILD=$(BUILD)/smallest CFLAGS='-O0 $(optional_parts:%=-DDTSS_OMIT_%)' \
		lib $(BUILD)/smallest/libdtss-sqlite.a
	@BUILD=$(BUILD) CC='$(CC)' PARTS='$(optional_parts)' sh tests/lint/omit/run.sh
