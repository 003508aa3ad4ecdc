# SPDX-License-Identifier: MIT
# make check-mixed: the real programs of the last release beside today's.

.PHONY: check-mixed mixed-programs
mixed-programs: $(addprefix $(BUILD)/,dtssd dtss-agent dtss supervise) for-python last-release

check-mixed: mixed-programs
	@$(test_environment) cd tests/compat/mixed && \
	$(supervise) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short $(pytest_selection)
