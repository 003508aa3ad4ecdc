# SPDX-License-Identifier: MIT
# make check-mixed: the real programs of the last release beside today's.

.PHONY: check-mixed mixed-programs
mixed-programs: $(addprefix $(BUILD)/,dtssd dtss-agent dtss supervise) for-python last-release

check-mixed: mixed-programs
	@$(test_environment) cd tests/compat/mixed && \
	$(supervise) $(test_python) -B -m pytest -q -p no:cacheprovider --tb=short $(pytest_selection)

# ledger.go is built with the package of each release. ledger.c is built once, with the last release's headers and libraries.
mixed-programs: stage $(addprefix $(BUILD)/,ledger-go ledger-go-last ledger-c-last)

$(BUILD)/ledger-go: tests/compat/mixed/ledger.go $(wildcard examples/go/*.go examples/go/internal/*/*.go)
	$(call link_go,go/ledger)

$(BUILD)/ledger-go-last: tests/compat/mixed/ledger.go $(last_release)/commit
	$(call link_go,go/ledger-last,$(last_release))

$(BUILD)/ledger-c-last: tests/compat/mixed/ledger.c $(last_release)/commit
	$(call say,CC $<)
	$(quiet)$(CC) $(C11) -I$(last_release)/build/stage/include $< -L$(last_release)/build/stage/lib -ldtss-app -o $@

# note.cjs loads the compiled TypeScript package.
mixed-programs: $(BUILD)/typescript/package.json
