# SPDX-License-Identifier: MIT
# The Python package, laid out in $(PACKAGE) as it is imported and installed.

PACKAGE ?= $(BUILD)/python
# The dtss command starts the other two programs from its own directory.
python_programs := $(filter $(if $(filter no,$(WITH_DTSSD)),,dtssd) dtss dtss-agent,$(built))
# Only store files need dtssd. On macOS, and with WITH_DTSSD=no, the package is built even if dtssd cannot be.
$(if $(filter-out yes no,$(WITH_DTSSD)),$(error WITH_DTSSD=$(WITH_DTSSD): expected yes or no))
python_missing := $(if $(filter no,$(or $(WITH_DTSSD),$(if $(macos),no))),,$(strip $(missing_dtssd)))
python_files := $(patsubst examples/python/%,$(PACKAGE)/%,$(call under,examples/python/dtss,*.py) examples/python/dtss/py.typed) \
	$(addprefix $(PACKAGE)/dtss/,_declared.py libhub.so $(python_programs) $(if $(missing_tls),,libhubtls.so))
.PHONY: python python-needs

# A sanitized build leaves the package alone if it uses that of the ordinary build.
python: $(if $(and $(SANITIZE),$(filter-out $(BUILD)/%,$(PACKAGE))),,$(if $(python_missing),python-needs,$(python_files)))
ifeq ($(filter dtssd,$(python_programs)),)
	@rm -f $(PACKAGE)/dtss/dtssd
	@$(if $(WITH_DTSSD),:,echo 'skipped: store files in the Python package need dtssd, which needs $(missing_dtssd)')
endif
python-needs:
	$(call require,the Python package,$(missing_dtssd))
$(PACKAGE)/dtss/%: examples/python/dtss/%
	@mkdir -p $(@D) && cp $< $@
python_headers := lib/runtime/hub.h include/dtss/private/inputs.h
$(PACKAGE)/dtss/_declared.py: examples/python/declare.py $(python_headers) $(wildcard include/dtss/*.h)
	@mkdir -p $(@D)
	$(call say,MAKE $@)
	$(quiet)python3 $< include/dtss $(python_headers) >$@

# libhub.so exports the functions of lib/runtime, which Python calls through ctypes, and hides the rest of libdtss.
# libdtss hides those functions too, so they are compiled a second time.
hub_objects := $(runtime_sources:lib/runtime/%.c=$(BUILD)/examples/python/hub/%.o)
$(hub_objects): C99 := $(C11)
$(hub_objects): VISIBILITY :=
$(hub_objects): $(BUILD)/examples/python/hub/%.o: lib/runtime/%.c
	$(compile_library)
# Apple's linker lacks these options. It rejects undefined symbols anyway, and binds each reference to one library.
hub_flags := -shared $(if $(macos),,-Wl,-z,defs,--exclude-libs,ALL) -pthread
$(PACKAGE)/dtss/libhub.so: $(hub_objects) $(BUILD)/private/libdtss.a
	$(call link,$(hub_flags) $^)

# libhubtls.so is separate, so that the package works without libcurl until it opens a dtsss:// address.
$(PACKAGE)/dtss/libhubtls.so: $(tls_objects) $(BUILD)/private/libdtss.a
	$(call link,$(hub_flags) $^ $(call package_libs,$(needs_tls)))

$(addprefix $(PACKAGE)/dtss/,$(python_programs)): $(PACKAGE)/dtss/%: $(BUILD)/%
	@mkdir -p $(@D) && cp $< $@
