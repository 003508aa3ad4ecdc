# SPDX-License-Identifier: MIT
# make check-raft: the tests of the Raft store, then the store and cluster suites on it. RAFT_TESTS takes arguments for pytest,
# and skips those suites.

.PHONY: check-raft raft-needs
raft-needs:
	@$(if $(missing_raft),echo 'make check-raft needs $(missing_raft); run make deps-raft' >&2; exit 1,:)

# The tests mostly wait for timeouts, so three files run at once.
# Debian's pytest is installed for Debian's Python, which need not be the first in PATH.
check-raft: raft-needs $(addprefix $(BUILD)/,dtssd dtss-agent dtss)
	@cd tests/raft && python=python3 && { $$python -c 'import pytest' 2>/dev/null || python=/usr/bin/python3; } && \
		export DTSS_BUILD=$(abspath $(BUILD)) && $(if $(RAFT_TESTS),,ls test_*.py | xargs -n 1 -P 3) \
		$$python -B -m pytest -q -p no:cacheprovider --tb=short $(RAFT_TESTS)
	@$(if $(RAFT_TESTS),:,DTSS_TEST_STORE=raft $(MAKE) --no-print-directory check \
		SUITES='conform story/cluster story/tokens_cluster story/store_replicated')
