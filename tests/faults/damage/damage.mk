# SPDX-License-Identifier: MIT
# make check-damage: damages each kind of file that a store or the agent keeps. DAMAGE_TESTS takes arguments for pytest, SEED (1)
# chooses the positions, and ROUNDS (1) is the number of positions for each kind of file and of damage.

# The tests mostly wait for processes to start and for elections, so all files run at once. Their stores are in memory if
# possible, because a busy disk would make the short leases expire.
.PHONY: check-damage
check-damage: raft-needs $(addprefix $(BUILD)/,dtssd dtss-agent dtss supervise)
	@$(test_environment) cd tests/faults/damage && python=python3 && { $$python -c 'import pytest' 2>/dev/null || python=/usr/bin/python3; } && \
		tmp=$$(mktemp -d -p /dev/shm 2>/dev/null || mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && \
		export TMPDIR=$$tmp PYTHONPATH=../../backends/raft:$(harness) SEED=$(SEED) ROUNDS=$(ROUNDS) && \
		$(supervise) sh -c '$(if $(DAMAGE_TESTS),,ls test_*.py | xargs -n 1 -P 6) "$$@"' - \
		$$python -B -m pytest -q -p no:cacheprovider --tb=short $(DAMAGE_TESTS)
