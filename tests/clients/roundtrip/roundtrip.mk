# SPDX-License-Identifier: MIT
# make check-roundtrip: one model test across all interfaces. ROUNDTRIP takes arguments for run.py, such as "--seed 7 cells".

.PHONY: check-roundtrip
roundtrip_clients := $(addprefix $(BUILD)/roundtrip/client-,c cpp go)
check-roundtrip: $(roundtrip_clients) $(addprefix $(BUILD)/,dtssd dtss supervise) python
	$(call require,make check-roundtrip,$(missing_grpc))
	@$(test_environment) PYTHONPATH=$$DTSS_PYTHON:$(harness) \
		$(supervise) sh tests/system/story/grpc/python.sh tests/clients/roundtrip/run.py $(ROUNDTRIP)

$(BUILD)/roundtrip/client-c: $(BUILD)/tests/clients/roundtrip/client.o $(BUILD)/private/libdtss.a
	@mkdir -p $(@D)
	$(call link,-pie $^ $(call package_libs,jansson))

$(BUILD)/roundtrip/client-cpp: tests/clients/roundtrip/client.cpp include/dtss.hpp $(BUILD)/private/libdtss.a
	@mkdir -p $(@D)
	$(call say,CXX $<)
	$(quiet)$(CXX) -std=c++11 -Wall -Wextra $(WERROR) $(HARDEN_LINK) -Iinclude $(call package_cflags,jansson) $< \
		$(filter %.a,$^) $(call package_libs,jansson) -pthread -o $@

$(BUILD)/roundtrip/client-go: tests/clients/roundtrip/client.go $(wildcard examples/go/*.go examples/go/internal/*/*.go)
	@command -v go >/dev/null || { echo 'make check-roundtrip needs go; run make deps' >&2; exit 1; }
	$(call say,GO $<)
	@mkdir -p $(@D)/go && cp $< $(@D)/go/main.go
	@printf 'module client\ngo 1.18\nrequire dtss v0.0.0\nreplace dtss => %s\n' $(CURDIR)/examples/go >$(@D)/go/go.mod
	$(quiet)cd $(@D)/go && GOFLAGS= GOPROXY=off GOCACHE=$(abspath $(BUILD))/go/cache go build -buildvcs=false -o $(abspath $@) .
