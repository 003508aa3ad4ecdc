# SPDX-License-Identifier: MIT
# The tests under AddressSanitizer and UBSan. These targets share one build.

.PHONY: asan check-asan check-containers-asan check-files-asan asan-programs asan-app
asan_build := $(abspath $(BUILD))/asan
# Instrumented code takes twice as long to compile with -O1 -g. Reports need only the line numbers of -g1.
# Instrumentation causes false warnings, so only the ordinary build treats warnings as errors.
ASAN_CFLAGS ?= -Og -g1
in_asan_build = $(MAKE) --no-print-directory BUILD=$(BUILD)/asan TOOLS=$(TOOLS) STAGE=$(BUILD)/stage SANITIZE=address,undefined \
	CFLAGS='$(ASAN_CFLAGS)' WERROR=

# All suites. The stage and the Python package are built without sanitizers, because tests link them as users do.
asan: stage python
	@+$(in_asan_build) PACKAGE=$(BUILD)/python check

# The edges, where our code meets processes, files and other languages. These suites run only programs, so the ordinary
# test runner serves, and the Python package and the C++ program use the instrumented library.
asan_suites := $(call suite_files,story/agent story/cli story/cli_flow story/cli_apply story/share story/wrappers story/python \
	story/app story/app_cluster)
$(eval $(call runner_rules,-asan,$(asan_suites),programs))
asan-programs: stage
	@+$(in_asan_build) $(addprefix $(BUILD)/asan/,dtssd dtss dtss-agent probe wrapper-cpp wrapper-python app-member) python

# The in-process tests of libdtss-app have a small runner of their own.
asan-app: asan-programs
	@+$(in_asan_build) SUITES=unit/runtime $(BUILD)/asan/check-app
	@sh tests/asan/run.sh $(asan_build)/check-app

check-asan: asan-programs $(BUILD)/supervise $(if $(SUITES),$(BUILD)/check,$(BUILD)/check-asan asan-app)
	@$(test_environment) DTSS_BUILD=$(asan_build) DTSS_PYTHON=$(asan_build)/python CC='$(CC)' \
		sh tests/asan/run.sh $(call run_suites,asan)

check-containers-asan check-files-asan: asan-programs
	@+$(in_asan_build) $(@:-asan=)
