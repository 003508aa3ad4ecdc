# SPDX-License-Identifier: MIT
# make check-interop: random values between Python, Go and TypeScript. SEED chooses them, and ROUNDS their number.

.PHONY: check-interop
check-interop: $(addprefix $(BUILD)/,dtssd supervise interop-go typescript/package.json) python
	@$(test_environment) $(supervise) $(test_python) -B tests/clients/interop/run.py --seed $(or $(SEED),1) \
		--rounds $(or $(ROUNDS),3)

$(BUILD)/interop-go: tests/clients/interop/peer.go $(wildcard examples/go/*.go examples/go/internal/*/*.go)
	$(call link_go,go/interop)
