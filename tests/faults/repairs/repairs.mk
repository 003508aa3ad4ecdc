# SPDX-License-Identifier: MIT
# Random edits and repairs of workflow runs. SEED is the seed of the first sequence, and ROUNDS the number of sequences.

.PHONY: check-repairs
check-repairs: $(addprefix $(BUILD)/,dtssd dtss-agent supervise)
	@$(test_environment) PYTHONPATH=$(harness) \
		$(supervise) python3 -B tests/faults/repairs/run.py $(SEED:%=--seed %) $(ROUNDS:%=--rounds %)
