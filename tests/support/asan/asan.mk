# SPDX-License-Identifier: MIT
# The tests under AddressSanitizer and UBSan.

.PHONY: asan check-asan check-containers-asan check-files-asan check-python-asan asan-programs asan-app
# Instrumented code takes twice as long to compile with -O1 -g. Reports need only the line numbers of -g1.
# Instrumentation causes false warnings, so only the ordinary build treats warnings as errors.
ASAN_CFLAGS ?= -Og -g1
sanitized_make = $(MAKE) --no-print-directory TOOLS=$(TOOLS) STAGE=$(BUILD)/stage SANITIZE=address,undefined WERROR=

# All suites of one file. The stage and the Python package are built without sanitizers, because tests link them as users do.
asan: stage python
	@+$(sanitized_make) BUILD=$(BUILD)/asan CFLAGS='$(ASAN_CFLAGS)' PACKAGE=$(BUILD)/python check SUITES='$(or $(SUITES),all)'

# The other targets share a build in which undefined behaviour traps, and AddressSanitizer reports the trap with its stack.
# UBSan's own messages need 10 MB of data in each program, which doubles the time that a process takes to start and exit.
asan_build := $(BUILD)/asan-trap
in_asan_build = $(sanitized_make) BUILD=$(asan_build) CFLAGS='$(ASAN_CFLAGS) -fsanitize-undefined-trap-on-error'

# The stories of turns.mk run only programs, so an ordinary test runner serves. The Python package and the C++ program use
# the instrumented library.
asan_suites := $(call suite_files,$(filter story/%,$(sanitized)))
$(eval $(call runner_rules,-asan,$(asan_suites),programs))
asan-programs: stage
	@+$(in_asan_build) $(addprefix $(asan_build)/,dtssd dtss dtss-agent probe supervise wrapper-cpp wrapper-python app-member \
		app-daemon app-outcomes) python

# The in-process tests of libdtss-app have a small runner of their own.
asan-app: asan-programs
	@+$(in_asan_build) SUITES=unit/runtime $(asan_build)/check-app
	@DTSS_BUILD=$(abspath $(asan_build)) sh tests/support/asan/run.sh $(abspath $(asan_build))/check-app

with_sanitizers = DTSS_BUILD=$(abspath $(asan_build)) DTSS_PYTHON=$(abspath $(asan_build))/python CC='$(CC)' \
	sh tests/support/asan/run.sh
check-asan: asan-programs $(BUILD)/supervise $(if $(SUITES),$(BUILD)/check,$(BUILD)/check-asan $(if $(TESTS),,asan-app))
	@$(test_environment) $(with_sanitizers) $(call run_suites,asan)

# The tests that fork are skipped here; the suite python runs them.
check-python-asan: asan-programs $(BUILD)/supervise
	@$(test_environment) PYTHONPATH=$(abspath $(asan_build))/python $(with_sanitizers) $(run_package_tests)

check-containers-asan check-files-asan: asan-programs
	@+$(in_asan_build) $(@:-asan=)
