# SPDX-License-Identifier: MIT
# make check-raft: the tests of the Raft store, then the cluster suites on it. RAFT_TESTS takes arguments for pytest,
# and skips those suites. The conformance suites already cover every store that was built.

.PHONY: check-raft raft-needs
raft-needs:
	@$(if $(missing_raft),echo 'make check-raft needs $(missing_raft); run make deps-raft' >&2; exit 1,:)

# The tests mostly wait for timeouts, so three files run at once.
# Debian's pytest is installed for Debian's Python, which need not be the first in PATH.
check-raft: raft-needs $(addprefix $(BUILD)/,dtssd dtss-agent dtss supervise) $(if $(RAFT_TESTS),,$(call runner_of,cluster))
	@$(test_environment) cd tests/backends/raft && python=python3 && { $$python -c 'import pytest' 2>/dev/null || python=/usr/bin/python3; } && \
		$(supervise) sh -c '$(if $(RAFT_TESTS),,ls test_*.py | xargs -n 1 -P 3) "$$@"' - \
		$$python -B -m pytest -q -p no:cacheprovider --tb=short $(RAFT_TESTS)
	@$(if $(RAFT_TESTS),:,$(test_environment) DTSS_TEST_STORE=raft $(call run_suites,cluster))
