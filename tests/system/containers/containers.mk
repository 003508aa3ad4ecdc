# SPDX-License-Identifier: MIT
# The tests and the benchmark that need a container engine. They run as root, in namespaces of their own.
# CONTAINER_TESTS takes arguments for pytest, which runs in tests/system/containers. ENGINE is podman or docker.

.PHONY: check-containers bench-containers
container_programs := $(addprefix $(BUILD)/,dtssd dtss-agent dtss)
# Debian's pytest is installed for Debian's Python, which need not be the first in PATH.
container_python = $(or $(firstword $(foreach p,python3 /usr/bin/python3,$(shell $(p) -c 'import pytest' 2>/dev/null && command -v $(p)))),\
	$(error the container tests need python3-pytest; run make deps-containers))
in_container_tests = cd tests/system/containers && export PATH="$$PATH:$(TOOLS)" DTSS_BUILD=$(abspath $(BUILD)) DTSS_SOURCE=$(CURDIR) \
	PYTHONPATH=$(CURDIR)/tests/system/web:$(CURDIR)/tests/system/story/guides:$(harness) PYTHONDONTWRITEBYTECODE=1 && \
	$(if $(SANITIZE),sh ../../support/asan/run.sh) bash isolate.sh bash -c 'bash engine.sh check && exec "$$@"' - $(container_python)

check-containers: $(container_programs)
	@$(test_environment) $(in_container_tests) -m pytest -q -p no:cacheprovider --tb=short $(CONTAINER_TESTS)

bench-containers: $(container_programs)
	@$(in_container_tests) bench.py $(ROUNDS)
