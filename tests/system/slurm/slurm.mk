# SPDX-License-Identifier: MIT
# Slurm's commands, and tools that use them. SLURM_TESTS takes arguments for tools/run.py, and then selects only those tests.
# So does a value of TESTS such as dask:kill. Any other value selects tests of the commands.

.PHONY: check-slurm slurm-proof slurm-programs
SLURM_TESTS ?= $(if $(findstring :,$(TESTS)),$(TESTS))
slurm_python = $(if $(SANITIZE),sh tests/support/asan/run.sh) $(supervise) $(test_python) -B
slurm-programs: programs $(BUILD)/supervise

check-slurm: slurm-programs
	@$(test_environment) export DTSS_TOOLS=$(abspath $(TOOLS)); \
	[ -x $$DTSS_TOOLS/slurm-python/bin/python ] || { echo 'make check-slurm needs submitit; run make deps-slurm' >&2; exit 1; }; \
	$(if $(SLURM_TESTS),:,$(slurm_python) -m pytest -q -p no:cacheprovider --tb=short \
		$(addprefix tests/system/slurm/,commands.py steps.py options.py) $(pytest_selection)) && \
	$(if $(SLURM_TESTS)$(if $(TESTS),,all),$(slurm_python) tests/system/slurm/tools/run.py $(SLURM_TESTS),:)

# For make proof PART=slurm.
slurm-proof: slurm-programs
	@$(test_environment) export DTSS_TOOLS=$(abspath $(TOOLS)); \
	[ -x $$DTSS_TOOLS/slurm-tools/bin/toil ] || { echo 'this part needs Toil; run make deps-slurm-tools' >&2; exit 1; }; \
	$(slurm_python) tests/system/slurm/tools/run.py --all; status=$$?; \
	$(slurm_python) tests/system/slurm/tools/shipped.py && exit $$status
