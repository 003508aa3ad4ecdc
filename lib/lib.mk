# SPDX-License-Identifier: MIT
# The libraries. libdtss itself needs only a C compiler.

# The pure modules do no I/O and read no clock. In libdtss, only lib/runtime and files named posix*.c use the operating system.
core_sources := $(sort $(wildcard lib/base/*.c)) $(call under,$(addprefix lib/,cron codec core agent schedule),*.c)
all_lib_sources := $(filter-out lib/conform/% lib/sim/% lib/tls/% lib/runtime/app/% $(foreach b,$(all_backends) replicated threaded,lib/store/$(b)/%),$(call under,lib,*.c))

# The optional parts, which -DDTSS_OMIT_NAME in CFLAGS leaves out; see dtss(7). Cells need access control and links.
optional_parts := CELLS ACCESS FORECAST TRACE LINK
sources_CELLS := lib/node/cells/%
sources_ACCESS := lib/node/access/%
sources_FORECAST := lib/node/forecast/%
sources_TRACE := lib/node/trace/%
sources_LINK := lib/link/% lib/node/client/% lib/node/server/% lib/runtime/app/%
omitted := $(foreach flag,$(filter -DDTSS_OMIT_%,$(CFLAGS)),$(firstword $(subst =, ,$(flag:-DDTSS_OMIT_%=%))))
omitted += $(if $(filter ACCESS LINK,$(omitted)),CELLS)
$(if $(filter MESSAGES MALLOC ASSERT_HANDLER,$(omitted)),$(error DTSS_OMIT_MESSAGES, _MALLOC and _ASSERT_HANDLER apply only to dtss-core.c))
$(foreach part,$(filter-out $(optional_parts),$(omitted)),$(error DTSS_OMIT_$(part) is unknown; the optional parts are $(optional_parts)))
lib_sources := $(filter-out $(foreach part,$(omitted),$(sources_$(part))),$(all_lib_sources))
posix_sources := $(filter $(call under,lib,posix*.c) lib/runtime/%,$(all_lib_sources))
lib_objects := $(call objects,$(lib_sources))

.PHONY: lib amalgamation
lib: $(addprefix $(BUILD)/,libdtss.a libdtss.so libdtss.pc dtss-config-version.cmake)

$(call objects,$(posix_sources)): C99 := $(C11)

# Use the CRC instruction if the CPU has it at run time. core.o and the amalgamation use portable code. So do macOS and
# FreeBSD, because zig cc, which checks those builds, cannot link the test for the instruction.
$(call objects,lib/base/hash_crc.c): C99 += $(if $(macos)$(freebsd),,-DDTSS_CRC_INSTRUCTION)

COVERAGE ?= # extra flags for the pure modules, set by tests/proof/coverage.sh
$(call objects,$(core_sources)): C99 += $(COVERAGE)

# Keep machine code in the objects under -flto, so that any compiler can link the static libraries.
PLAIN_TOO := $(call taken,-ffat-lto-objects)

VISIBILITY := -fvisibility=hidden
define compile_library
@mkdir -p $(@D)
$(call say,CC $<)
$(quiet)$(CC) $(C99) $(TIME_BITS) $(CFLAGS) $(HARDEN) $(TUNING) $(PLAIN_TOO) -fPIC $(VISIBILITY) -Iinclude -Ilib $(depend) -c $< -o $@
endef
$(BUILD)/lib/%.o: lib/%.c
	$(compile_library)

$(BUILD)/%.a:
	@mkdir -p $(@D)
	$(call say,AR $@)
	$(quiet)rm -f $@ && $(AR) rcs $@ $(filter %.o,$^)
ifdef macos # It has no objcopy for the step below, but its linker makes hidden symbols local when it combines objects.
	$(quiet)$(if $(filter $(BUILD)/private/%,$@),$(CC) -r -nostdlib -o $(@:.a=.o) $^,:)
endif

# Installed archives must not clash with a program's own symbols, so private functions get the prefix dtss_private_.
# Tests and our own programs link the archives in $(BUILD)/private, which keep the original names.
binutil = $(shell $(CC) -print-prog-name=$(1)) # asks the compiler, to support cross builds
$(BUILD)/private/libdtss.a: $(lib_objects)
# A backend's copies of shared code are private too, and get a prefix of their own, so that they link beside the originals.
$(foreach b,$(backends),$(eval $(BUILD)/libdtss-$(b).a: own := $(b)_))
$(BUILD)/libdtss-app.a: own := app_
$(patsubst %,$(BUILD)/%.a,libdtss libdtss-app libdtss-sim libdtss-tls $(backends:%=libdtss-%)): $(BUILD)/%.a: $(BUILD)/private/%.a
	$(call say,NAMES $@)
ifdef macos
	$(quiet)rm -f $@ && $(AR) rcs $@ $(<:.a=.o)
else
	$(quiet)$(call binutil,nm) -g --defined-only $< | awk 'NF == 3 && $$3 !~ /^(dtss_$(own)|dtss_job_|_)/ { print $$3, "dtss_private_$(own)" $$3 }' >$<.names
	$(quiet)$(call binutil,objcopy) --remove-section='.gnu.lto_*' --redefine-syms=$<.names $< $@
endif

# Shared libraries: the versioned file and its two symbolic links.
ifdef macos # Its linker finds libraries named .so too. It has no version scripts, so visibility alone selects the exports.
shared_flags = -Wl,-install_name,@rpath/$*.so.$(soversion)
else
shared_flags = -Wl,-soname,$*.so.$(soversion) -Wl,--version-script=$<
# A program's RUNPATH does not apply to indirect dependencies, so our libraries must find each other.
shared_flags += $(if $(filter %.so,$^),-Wl$(comma)-rpath$(comma)'$$ORIGIN')
ifndef freebsd # There, environ is defined by the program, and so is undefined in a library.
shared_flags += -Wl,-z,defs $(addprefix -Wl$(comma)--dynamic-list=,$(filter %.dynamic,$^))
endif
endif
$(BUILD)/libdtss.so.$(version): LIBS := -pthread # a part of the C library since glibc 2.34
$(BUILD)/libdtss.so.$(version): $(lib_objects) lib/libdtss.dynamic
$(BUILD)/%.so.$(version): lib/%.map
	$(call say,LD $@)
	$(quiet)$(CC) -shared $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) $(shared_flags) -o $@ $(filter %.o %.so,$^) $(LIBS)
$(BUILD)/%.so.$(soversion): $(BUILD)/%.so.$(version)
	@ln -sf $(<F) $@
$(BUILD)/%.so: $(BUILD)/%.so.$(soversion)
	@ln -sf $(<F) $@

# The application API refers to these functions only weakly, so a static link includes them only on request.
$(foreach l,postgres tls,$(eval $(BUILD)/libdtss-$(l).pc: PC_LIBS := -Wl,-u,$(if $(macos),_)dtss_$(l)_open))
write_version = $(quiet)mkdir -p $(@D) && sed 's|@VERSION@|$(version)|; s|@LIBS@|$(PC_LIBS)|' $< >$@
$(BUILD)/%.pc: pkgconfig/%.pc.in include/dtss/version.h
	$(write_version)
$(BUILD)/%.cmake: pkgconfig/cmake/%.cmake.in include/dtss/version.h
	$(write_version)

# ---- core.o: the pure modules, for systems with a minimal C library -----------------------------------------------

core_objects := $(patsubst lib/%.c,$(BUILD)/core/%.o,$(core_sources))

$(BUILD)/core/%.o: lib/%.c
	@mkdir -p $(@D)
	$(call say,CC $< (core.o))
	$(quiet)$(CC) $(C99) -O2 -DDTSS_CORE_OBJECT -fno-pie -U_FORTIFY_SOURCE -fno-stack-protector -Iinclude -Ilib $(depend) -c $< -o $@

$(BUILD)/core.o: $(core_objects) tests/lint/core.sh
	$(call say,LD $@)
	$(quiet)$(LD) -r -o $@ $(core_objects)
	$(quiet)sh tests/lint/core.sh $@

# ---- amalgamation: the library in two files ------------------------------------------------------------------------

portable_sources := $(filter-out $(posix_sources),$(all_lib_sources))
sqlite_sources := $(call under,lib/store/sqlite lib/runtime/app,*.c) # like posix_sources, compiled only with -DDTSS_FULL
amalgamate = $(quiet)mkdir -p $(@D) && awk -v version=$(version) -f lib/amalgamate.awk
with_parts = $(foreach file,$(1),$(foreach part,$(optional_parts),$(if $(filter $(sources_$(part)),$(file)),part=$(part))) $(file))

amalgamation: $(BUILD)/dtss.c $(BUILD)/dtss-core.c $(BUILD)/dtss-core.h
$(BUILD)/dtss.c: $(BUILD)/dtss.h lib/amalgamate.awk $(all_lib_sources) $(sqlite_sources) $(call under,lib include/dtss/private,*.h)
	$(call say,ONE $@)
	$(amalgamate) $(call with_parts,$(portable_sources)) full=1 $(call with_parts,$(posix_sources)) \
		sqlite=1 $(call with_parts,$(sqlite_sources)) >$@
$(BUILD)/dtss.h: lib/amalgamate.awk include/dtss.h $(wildcard include/dtss/*.h)
	$(call say,ONE $@)
	$(amalgamate) include/dtss.h include/dtss/cpp.h >$@

# The core: the two engines, and those parts of the codec that they and their drivers call.
engine_codec := array_labels batch_* block classify container cut heartbeat_check image indices message_* order parts pass \
	query_wire record_* scope wire body/queue_policy packed/* task/ancestors task/graph task/spec_* task/warning_set
engine_sources := $(filter-out lib/base/keep.c lib/cron/% lib/codec/% lib/schedule/%,$(core_sources)) \
	$(sort $(wildcard $(engine_codec:%=lib/codec/%.c)))
$(BUILD)/dtss-core.c: lib/amalgamate.awk lib/dtss-core.c.in lib/base/os/mem.c $(engine_sources) $(call under,include lib,*.h)
	$(call say,ONE $@)
	$(amalgamate) -v core=1 lib/dtss-core.c.in part=MALLOC lib/base/os/mem.c $(engine_sources) >$@
$(BUILD)/dtss-core.h: $(BUILD)/dtss-core.c lib/prune.awk examples/embed/engine.c
	$(call say,ONE $@)
	$(amalgamate) lib/dtss-core.h | awk -v example=examples/embed/engine.c -f lib/prune.awk $< - >$@

# ---- libdtss-NAME for each optional backend -----------------------------------------------------------------------

# libdtss exports no private function, so each backend has its own copy of the code that it shares with others.
# A backend that sets threaded_NAME gets lib/store/threaded. One that sets replicated_NAME is an adapter of
# lib/store/replicated. It also gets that directory and the SQLite store, so needs_NAME must include libzstd and sqlite3.
threaded_objects := $(call objects,$(call under,lib/store/threaded,*.c))
replicated_objects := $(call objects,$(call under,lib/store/replicated lib/store/sqlite,*.c))
$(threaded_objects): C99 := $(C11)
$(replicated_objects): C99 := $(C11) $(call package_cflags,sqlite3) $(call package_cflags,libzstd)
is_threaded = $(threaded_$(1))$(replicated_$(1))
shared_objects = $(if $(filter $(1),$(backends)),$(call objects,lib/base/keep.c lib/base/hash_crc.c)) \
	$(if $(is_threaded),$(threaded_objects)) $(if $(replicated_$(1)),$(replicated_objects))

$(BUILD)/private/libdtss-replicated.a: $(call objects,$(call under,lib/store/replicated,*.c)) $(threaded_objects) # for its own tests

define backend_rules
missing_$(1) := $(strip $(call missing,$(needs_$(1))))
$(2): C99 := $(C11) $(cflags_$(1)) $(call package_cflags,$(needs_$(1)))
$(BUILD)/private/libdtss-$(1).a: $(2) $(shared_objects)
$(BUILD)/libdtss-$(1).so.$(version): LIBS := $(call package_libs,$(needs_$(1))) $(if $(is_threaded),-pthread)
$(BUILD)/libdtss-$(1).so.$(version): $(2) $(shared_objects) $(BUILD)/libdtss.so
endef
$(foreach b,$(backends),$(eval $(call backend_rules,$(b),$(call objects,$(call under,lib/store/$(b),*.c)))))

built_backends := $(foreach b,$(backends),$(if $(missing_$(b)),,$(b)))
basic_backends := $(foreach b,$(backends),$(if $(deps_of_$(b)),,$(b))) # make deps provides for these
backend_archives := $(built_backends:%=$(BUILD)/private/libdtss-%.a)
backend_needs := $(foreach b,$(built_backends),$(needs_$(b)))

# ---- libdtss-tls, which is built like a backend ---------------------------------------------------------------------

needs_tls := libcurl
tls_objects := $(call objects,$(call under,lib/tls,*.c))
$(eval $(call backend_rules,tls,$(tls_objects)))
$(BUILD)/libdtss-tls.so.$(version): LIBS += -pthread

# ---- libdtss-app: the application API -------------------------------------------------------------------------------

# The structs of the runtime are not ABI, so libdtss-app has its own copy of that code, as the Python package does.
runtime_sources := $(sort $(wildcard lib/runtime/*.c lib/runtime/output/*.c))
app_objects := $(call objects,$(call under,lib/runtime/app,*.c))
app_shared_objects := $(call objects,$(runtime_sources) lib/base/hash.c lib/base/map.c lib/base/size.c \
	lib/base/sentence.c lib/codec/cut.c lib/codec/json_tokenizer.c lib/codec/packed/tags.c)
missing_app := $(missing_sqlite)$(filter LINK,$(omitted))
$(app_objects): C99 := $(C11)
$(BUILD)/private/libdtss-app.a: $(app_objects) $(app_shared_objects)
$(BUILD)/libdtss-app.so.$(version): LIBS := -pthread -ldl
$(BUILD)/libdtss-app.so.$(version): $(app_objects) $(app_shared_objects) $(BUILD)/libdtss-sqlite.so $(BUILD)/libdtss.so

# ---- libdtss-sim --------------------------------------------------------------------------------------------------

sim_objects := $(call objects,$(call under,lib/sim lib/conform,*.c))
$(BUILD)/private/libdtss-sim.a: $(sim_objects)
$(BUILD)/libdtss-sim.so.$(version): $(sim_objects) $(BUILD)/libdtss.so

extra_libraries := $(if $(missing_app),,libdtss-app) libdtss-sim $(if $(missing_tls),,libdtss-tls) $(built_backends:%=libdtss-%)
