# SPDX-License-Identifier: MIT
# make check-commands: compare the output of dtss with the recording of the last release. See run.py.

.PHONY: check-commands record-commands
fixed_clock := $(BUILD)/fixed_clock.so
$(fixed_clock) $(BUILD)/tests/compat/commands/clock.o: HARDEN :=
$(fixed_clock): HARDEN_LINK :=
$(BUILD)/tests/compat/commands/clock.o: suite_cflags := -fPIC
$(fixed_clock): $(BUILD)/tests/compat/commands/clock.o
	$(call link,-shared $<)

check-commands: $(addprefix $(BUILD)/,dtssd dtss-agent dtss supervise) slurm $(fixed_clock)
	@$(test_environment) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short tests/compat/commands && \
		$(supervise) python3 -B tests/compat/commands/run.py check

record-commands: $(fixed_clock)
	@$(test_environment) python3 -B tests/compat/commands/run.py record $(or $(RELEASE),$(error set RELEASE to the release's build directory))
