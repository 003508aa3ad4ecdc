# SPDX-License-Identifier: MIT
# make check-portable: builds with PORTABLE=yes, and tests that build under a stand-in for macOS.

portable_build := $(BUILD)/portable
# CI builds it from nothing for a few short tests, so optimization would cost more time than it saves.
portable_flags = $(if $(CI),CFLAGS='$(SUITE_CFLAGS)')
portable_python_tests = $(addprefix examples/python/tests/,$(shell grep '^test_' tests/system/portable/package_tests.txt))

.PHONY: check-portable portable-programs
portable-programs:
	@+$(submake) PORTABLE=yes BUILD=$(portable_build) PACKAGE=$(portable_build)/python $(portable_flags) python

check-portable: portable-programs $(addprefix $(portable_build)/,standin.so dtss-linux-probe) $(BUILD)/supervise python-launcher
	@$(test_environment) export DTSS_BUILD=$(abspath $(portable_build)) DTSS_PYTHON=$(abspath $(portable_build))/python; \
	$(test_python) -m compileall -q $$DTSS_PYTHON && PYTHONPATH=$$DTSS_PYTHON:$(harness) \
	$(supervise) sh tests/system/portable/standin/run.sh $(portable_build)/standin.so \
		$(test_python) -B -m pytest -q -p no:cacheprovider --tb=short \
		tests/system/portable $(portable_python_tests) $(pytest_selection)

$(portable_build)/standin.so: $(wildcard tests/system/portable/standin/*.[ch])
	$(call link,$(C11) -shared -fPIC $(filter %.c,$^))

# The stand-in recognizes the product by its file name.
$(portable_build)/dtss-linux-probe: tests/system/portable/probe.c
	$(call link,$(C11) $< -pthread)
