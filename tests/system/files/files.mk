# SPDX-License-Identifier: MIT
# Uploads and artifacts, in a directory and on SeaweedFS. FILES_TESTS takes arguments for pytest.

.PHONY: check-files bench-files
files_programs := $(addprefix $(BUILD)/,dtssd dtss-agent dtss)

check-files: raft-needs $(files_programs) $(BUILD)/supervise
	@$(test_environment) \
	command -v weed >/dev/null || { echo 'make check-files needs SeaweedFS; run make deps-files' >&2; exit 1; }; \
	cd tests/system/files && tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && \
	export TMPDIR=$$tmp PYTHONPATH=../../backends/raft:$(harness) SEED=$(SEED) KILLS=$(KILLS) && \
	$(if $(SANITIZE),sh ../../support/asan/run.sh) $(supervise) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short $(FILES_TESTS)

bench-files: $(files_programs) $(BUILD)/supervise
	@DTSS_BUILD=$(abspath $(BUILD)) PATH="$$PATH:$(TOOLS)" PYTHONPATH=tests/backends/raft:$(harness) $(supervise) python3 -B tests/system/files/bench.py $(FILES_BENCH)
