# SPDX-License-Identifier: MIT
# Our Slurm commands beside Debian's Slurm. These targets need root, except bench-squeue.

.PHONY: compare-slurm bench-slurm bench-squeue
compare_python = DTSS_BUILD=$(abspath $(BUILD)) PYTHONPATH=$(harness) python3 -B
compare-slurm bench-slurm bench-squeue: slurm $(addprefix $(BUILD)/,dtss dtssd dtss-agent)

# For make proof PART=slurm-compare.
compare-slurm:
	@$(compare_python) tests/system/slurm/compare.py --tools $(TOOLS)
	@$(compare_python) tests/system/slurm/compare.py --tools $(TOOLS) --group steps

bench-slurm:
	@$(compare_python) tests/system/slurm/compare_speed.py --tools $(TOOLS) $(NAME)

bench-squeue:
	@$(compare_python) tests/system/slurm/compare_queries.py $(NAME)
