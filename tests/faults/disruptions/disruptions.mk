# SPDX-License-Identifier: MIT
# A mixed workload without retries, during outages. SEED chooses their order and lengths, and ROUNDS their number.

.PHONY: check-disruptions disruption-programs
disruption-programs: $(addprefix $(BUILD)/,dtssd dtss-agent dtss supervise disruptions-c disruptions-go deploy-go \
	on-call-go libdtss-tls.so slow_sync.so typescript/package.json) python slurm

check-disruptions: disruption-programs
	@$(test_environment) cd tests/faults/disruptions && tmp=$$(mktemp -d) && trap 'rm -rf "$$tmp"' EXIT && chmod 711 $$tmp && \
	TMPDIR=$$tmp PYTHONPATH=../../backends/raft:../../system/files:$(harness) SEED=$(SEED) ROUNDS=$(ROUNDS) OUTAGE_SCALE=$(OUTAGE_SCALE) \
	$(supervise) $(test_python) -B -m pytest -q -rP --show-capture=$(if $(V),all,no) -p no:cacheprovider --tb=short \
		$(DISRUPTION_TESTS)

$(BUILD)/disruptions-c: $(BUILD)/tests/faults/disruptions/jobs.o $(app_libraries)
	$(call link,-pie $^ $(app_link))

# A preloaded library is built without sanitizers.
$(BUILD)/slow_sync.so: HARDEN :=
$(BUILD)/slow_sync.so: HARDEN_LINK :=
$(BUILD)/tests/faults/disruptions/slow_sync.o: C11 += -fPIC
$(BUILD)/slow_sync.so: $(BUILD)/tests/faults/disruptions/slow_sync.o
	$(call link,-shared $<)

$(BUILD)/disruptions-go: tests/faults/disruptions/jobs.go $(wildcard examples/go/*.go examples/go/internal/*/*.go)
	$(call link_go,go/disruptions)

$(BUILD)/deploy-go: tests/faults/disruptions/deploy.go $(wildcard examples/go/*.go examples/go/internal/*/*.go)
	$(call link_go,go/deploy)

$(BUILD)/on-call-go: tests/faults/disruptions/on_call.go $(wildcard examples/go/*.go examples/go/internal/*/*.go)
	$(call link_go,go/on-call)
