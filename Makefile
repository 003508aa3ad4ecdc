# SPDX-License-Identifier: MIT
#
# libdtss. GNU make; everything that is made goes to $(BUILD). `make help` lists the goals.

# ---- deps: install what is missing, in front of any other goals ---------------------------------------------------
# Nothing below may be looked at before the packages are there, so the other goals are made by a second make.

PACKAGES_deps := gcc libc6-dev g++ pkg-config libmicrohttpd-dev libjansson-dev libcurl4-openssl-dev libsqlite3-dev libyaml-dev check \
	mandoc python3 python3-pytest python3-flask gunicorn tzdata dpkg-dev
PACKAGES_deps-proof := clang-format-14 clang-14 libclang-rt-14-dev gcc-12-multilib libc6-dev-i386 gcc-s390x-linux-gnu \
	libc6-dev-s390x-cross qemu-user gcc-mingw-w64-x86-64 cmake meson lintian debootstrap faketime flake8 mypy golang-go
PACKAGES_deps-bench := wrk
PACKAGES_deps-peers := beanstalkd gearman-job-server redis-server postgresql libpq-dev python3-rq python3-celery

wanted := $(filter deps deps-proof deps-bench deps-peers,$(MAKECMDGOALS))
ifneq ($(wanted),)
others := $(filter-out $(wanted),$(MAKECMDGOALS))
packages := $(foreach w,deps $(filter-out deps,$(wanted)),$(PACKAGES_$(w))) # what is built with is needed for each of them
.PHONY: $(wanted) packages others $(others)
$(wanted): packages
	@:
packages: # all at once: two of apt-get would meet
	@missing=; for p in $(packages); do \
		dpkg-query -W -f='$${db:Status-Status}\n' $$p 2>/dev/null | grep -qx installed || missing="$$missing $$p"; \
	done; \
	[ -n "$$missing" ] || { echo 'deps: nothing is missing'; exit 0; }; \
	command -v apt-get >/dev/null || { echo "deps: this machine has no apt-get; install:$$missing" >&2; exit 1; }; \
	sudo=; [ "$$(id -u)" = 0 ] || sudo=sudo; \
	[ -z "$$sudo" ] || command -v sudo >/dev/null || { echo "deps: only root can install:$$missing" >&2; exit 1; }; \
	echo "deps: installing$$missing"; \
	$$sudo apt-get update -qq && \
	$$sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $$missing >/dev/null
others: $(wanted)
	@$(MAKE) --no-print-directory $(others)
$(others): others
	@:
else

# ---- configuration ------------------------------------------------------------------------------------------------

BUILD ?= build
PREFIX ?= /usr/local
BINDIR ?= $(PREFIX)/bin
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
DATADIR ?= $(PREFIX)/share
MANDIR ?= $(DATADIR)/man
DESTDIR ?=
STAGE ?= $(BUILD)/stage
CC ?= cc
PKG_CONFIG ?= pkg-config
SUITES ?= # for example "unit/map conform/store": the runner gets these alone

.DELETE_ON_ERROR:
.SUFFIXES:
MAKEFLAGS += -r

version := $(shell sed -n 's/^\#define DTSS_VERSION "\(.*\)"/\1/p' include/dtss/version.h)
soversion := $(firstword $(subst ., ,$(version)))

# Every flag of a list that the compiler takes: all at once, and one by one if it does not take them all.
takes = $(shell $(CC) -Werror $(1) -x c -c /dev/null -o /dev/null 2>/dev/null && echo yes)
taken = $(if $(call takes,$(1)),$(1),$(foreach f,$(1),$(if $(call takes,$(f)),$(f))))

# A compiler that is newer than this code may warn of something, which must not keep anybody from using it.
WERROR ?= $(if $(CI),-Werror)
WARN := -Wall -Wextra $(WERROR) -Wshadow -Wstrict-prototypes -Wmissing-prototypes
HARDEN := -fno-delete-null-pointer-checks $(call taken,-fstack-protector-strong -fstack-clash-protection \
	-fcf-protection=full -ftrivial-auto-var-init=zero -fzero-call-used-regs=used-gpr -Wtrampolines -Wbidi-chars=any)
LDFLAGS ?=
HARDEN_LINK := -Wl,-z,relro,-z,now,-z,noexecstack

# gcc clears and copies a struct with "rep", whose start costs more than the whole call of the C library.
# The library binds its own calls (lib/libdtss.dynamic), so a compiler may inline them.
TUNING := $(call taken,-mstringop-strategy=libcall -fno-semantic-interposition -fno-plt)

ifdef SANITIZE
CFLAGS ?= -O1 -g
HARDEN := -fsanitize=$(SANITIZE) -fno-sanitize-recover=all -fno-omit-frame-pointer
HARDEN_LINK := -fsanitize=$(SANITIZE)
else
CFLAGS ?= -O2 -g
HARDEN += -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=$(if $(call taken,-O2 -D_FORTIFY_SOURCE=3),3,2)
endif
HARDEN += $(call taken,-ffile-prefix-map=$(CURDIR)=.) # the same bytes wherever it is built

C99 := -std=c99 -pedantic $(WARN)
C11 := -std=c11 -D_GNU_SOURCE $(WARN)
depend = -MMD -MP -MT $@ -MF $(@:.o=.d)

# Of a list of packages: those that are missing, and the flags of the others.
missing = $(foreach p,$(1),$(shell $(PKG_CONFIG) --exists $(p) 2>/dev/null || echo $(p)))
package_cflags = $(foreach p,$(1),$(shell $(PKG_CONFIG) --cflags $(p) 2>/dev/null))
package_libs = $(foreach p,$(1),$(shell $(PKG_CONFIG) --libs $(p) 2>/dev/null))

# under DIRS,PATTERN: the matching files in DIRS and in all their subdirectories.
under = $(sort $(foreach d,$(1),$(wildcard $(d)/$(2) $(d)/*/$(2) $(d)/*/*/$(2) $(d)/*/*/*/$(2))))
objects = $(patsubst %.c,$(BUILD)/%.o,$(1))

# One short line for each step; V=1 shows the commands instead, -s nothing.
quiet := $(if $(V),,@)
say = $(if $(V)$(findstring s,$(firstword -$(MAKEFLAGS))),,@echo '  $(1)')

# ---- goals --------------------------------------------------------------------------------------------------------

.PHONY: all lib programs python demo cluster picture stage check python-needs bench bench-peers bench-python bench-plot chaos asan fuzz fuzzers proof planted lint format amalgamation install uninstall whole deb dist clean help equipped \
	FORCE
all: lib programs

help:
	@sed -n 's/^#: //p' Makefile
#: make               builds what the installed packages allow, and names what it left out
#: make deps          installs what build, check and lint need; works in one line with other goals: make deps check
#: make lib           builds the library alone: needs a C compiler and make
#: make python        builds the Python package in build/python: for PYTHONPATH, or to be installed by pip
#: make demo          runs real work on three workers that survives a killed worker and a killed scheduler
#: make cluster       runs a scheduler and three agents until Ctrl-C, and says how to talk to them
#: make picture       draws the session that the README shows
#: make check         runs every test; SUITES="unit/map conform/store" these alone; JOBS=N processes (one a processor)
#: make bench         measures, beside what one would pick instead; NAME="place timers" these alone
#: make chaos         kills, stops and cuts apart real processes for two minutes; SECONDS=, SEED=
#: make asan          runs every test under AddressSanitizer and UBSan
#: make fuzz T=60     runs libFuzzer on every target for so many seconds each; TARGET="record batch" these alone
#: make proof PART=…  does the long runs, in parts that go on where they were stopped: tests/proof/PART.sh
#: make planted       sees whether the simulator finds every fault of tests/planted; PLANTED="name..." these alone, JOBS=N
#: make bench-peers   installs other queues, and measures dtssd beside them; NAME="peers:redis,dtssd" these alone
#: make bench-python  measures the Python package beside RQ and Celery; NAME=burn: 1,000,000 empty jobs, burnt down
#: make bench-plot    draws placements and peers as SVG, from a run or from the lines of one: FIGURES=FILE
#: make deps-bench    installs what deps does, and wrk, which the http bench needs
#: make deps-proof    installs what deps does, and what fuzz, proof and the last gates need: clang and cross compilers
#: make lint          runs the gates; silent when all is well
#: make format        runs clang-format over all sources
#: make amalgamation  makes build/dtss.c and build/dtss.h, the library in two files
#: make build/core.o  makes the engines one object that needs nothing but mem* and str*
#: make install       to PREFIX (/usr/local), below DESTDIR; LIBDIR=/usr/lib/x86_64-linux-gnu, BINDIR=, INCLUDEDIR=,
#:                    DATADIR= and MANDIR= for what goes elsewhere
#: make uninstall     takes away what make install has put there, given these places again
#: make deb           makes build/deb/*.deb for this Debian or Ubuntu: dtss, libdtss0 and libdtss-dev
#: make dist          makes build/dist/*.tar.gz: the programs with their libraries, for other Linux systems
#: make clean         removes build/
#: BUILD=DIR          another place than build/ for all that is made; V=1 shows the commands

clean:
	rm -rf $(BUILD)

# ---- libdtss: a C compiler is enough ------------------------------------------------------------------------------

core_sources := $(wildcard lib/base/*.c) $(call under,lib/core lib/agent lib/codec lib/cron lib/schedule,*.c)
lib_sources := $(core_sources) $(call under,lib/base/os lib/link lib/node lib/transport,*.c) $(wildcard lib/store/memory*.c lib/store/memory/*.c)
lib_objects := $(call objects,$(lib_sources))

lib: $(addprefix $(BUILD)/,libdtss.a libdtss.so libdtss.pc dtss-config-version.cmake)

# C99 alone, but for the files that are there to ask the system.
$(call objects,$(call under,lib,posix*.c)): C99 := $(C11)

# Checksums by the processor, where it turns out to have the instruction. core.o and the amalgamation go without.
$(call objects,lib/base/hash_crc.c): C99 += -DDTSS_CRC_INSTRUCTION

COVERAGE ?= # flags for the engines alone; tests/proof/coverage.sh measures them
$(call objects,$(core_sources)): C99 += $(COVERAGE)

# With -flto too, so that the static libraries serve every compiler.
PLAIN_TOO := $(call taken,-ffat-lto-objects)

$(BUILD)/lib/%.o: lib/%.c
	@mkdir -p $(@D)
	$(call say,CC $<)
	$(quiet)$(CC) $(C99) $(CFLAGS) $(HARDEN) $(TUNING) $(PLAIN_TOO) -fPIC -fvisibility=hidden -Iinclude -Ilib $(depend) -c $< -o $@

$(BUILD)/%.a:
	@mkdir -p $(@D)
	$(call say,AR $@)
	$(quiet)rm -f $@ && $(AR) rcs $@ $^

# What is installed defines no global name without dtss_, so that no function of a program is taken for one of the library's:
# in it private functions get that prefix too. $(BUILD)/private has the same archives with the names of the sources, for tests
# and for our own programs.
binutil = $(shell $(CC) -print-prog-name=$(1)) # the compiler's own, when it compiles for another machine
$(BUILD)/private/libdtss.a: $(lib_objects)
$(addprefix $(BUILD)/,libdtss.a libdtss-sqlite.a libdtss-sim.a): $(BUILD)/%.a: $(BUILD)/private/%.a
	$(call say,NAMES $@)
	$(quiet)$(call binutil,nm) -g --defined-only $< | awk 'NF == 3 && $$3 !~ /^(dtss)?_/ { print $$3, "dtss_private_" $$3 }' >$<.names
	$(quiet)$(call binutil,objcopy) --remove-section='.gnu.lto_*' --redefine-syms=$<.names $< $@

comma := ,
# The versioned file, and the two names that lead to it.
$(BUILD)/libdtss.so.$(version): LIBS := -pthread # a part of the C library since glibc 2.34
$(BUILD)/libdtss.so.$(version): $(lib_objects) lib/libdtss.dynamic
$(BUILD)/%.so.$(version): lib/%.map
	$(call say,LD $@)
	$(quiet)$(CC) -shared $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -Wl,-z,defs -Wl,-soname,$*.so.$(soversion) \
		-Wl,--version-script=$< $(addprefix -Wl$(comma)--dynamic-list=,$(filter %.dynamic,$^)) \
		-o $@ $(filter %.o %.so,$^) $(LIBS)
$(BUILD)/%.so.$(soversion): $(BUILD)/%.so.$(version)
	@ln -sf $(<F) $@
$(BUILD)/%.so: $(BUILD)/%.so.$(soversion)
	@ln -sf $(<F) $@

write_version = $(quiet)mkdir -p $(@D) && sed 's|@VERSION@|$(version)|' $< >$@
$(BUILD)/%.pc: pkgconfig/%.pc.in include/dtss/version.h
	$(write_version)
$(BUILD)/%.cmake: pkgconfig/cmake/%.cmake.in include/dtss/version.h
	$(write_version)

# ---- core.o: the engines alone, for programs that have no libc to speak of ----------------------------------------

core_objects := $(patsubst lib/%.c,$(BUILD)/core/%.o,$(core_sources))

$(BUILD)/core/%.o: lib/%.c
	@mkdir -p $(@D)
	$(call say,CC $< (core.o))
	$(quiet)$(CC) $(C99) -O2 -fno-pie -U_FORTIFY_SOURCE -fno-stack-protector -Iinclude -Ilib $(depend) -c $< -o $@

$(BUILD)/core.o: $(core_objects) tests/lint/core.sh
	$(call say,LD $@)
	$(quiet)$(LD) -r -o $@ $(core_objects)
	$(quiet)sh tests/lint/core.sh $@

# ---- amalgamation: the library in two files ------------------------------------------------------------------------

portable_sources := $(filter-out $(call under,lib,posix*.c),$(lib_sources))
full_sources := $(call under,lib,posix*.c) $(call under,lib/store,sqlite*.c) # with -DDTSS_FULL
amalgamate = $(quiet)mkdir -p $(@D) && awk -v version=$(version) -f lib/amalgamate.awk

amalgamation: $(BUILD)/dtss.c
$(BUILD)/dtss.c: $(BUILD)/dtss.h lib/amalgamate.awk $(portable_sources) $(full_sources) $(wildcard lib/*/*.h lib/*/*/*.h)
	$(call say,ONE $@)
	$(amalgamate) $(portable_sources) full=1 $(full_sources) >$@
$(BUILD)/dtss.h: lib/amalgamate.awk include/dtss.h $(wildcard include/dtss/*.h)
	$(call say,ONE $@)
	$(amalgamate) include/dtss.h >$@

# ---- libdtss-sqlite and libdtss-sim -------------------------------------------------------------------------------

missing_sqlite := $(call missing,sqlite3)
sqlite_sources := $(call under,lib/store,sqlite*.c)
sqlite_libs := $(if $(sqlite_sources),$(if $(missing_sqlite),,$(addprefix $(BUILD)/libdtss-sqlite,.a .so .pc)))

$(call objects,$(sqlite_sources)): C99 := $(C11)
$(BUILD)/private/libdtss-sqlite.a: $(call objects,$(sqlite_sources))
$(BUILD)/libdtss-sqlite.so.$(version): LIBS := $(call package_libs,sqlite3)
$(BUILD)/libdtss-sqlite.so.$(version): $(call objects,$(sqlite_sources)) $(BUILD)/libdtss.so

sim_objects := $(call objects,$(call under,lib/sim,*.c))
sim_libs := $(addprefix $(BUILD)/libdtss-sim,.a .so .pc)
$(BUILD)/private/libdtss-sim.a: $(sim_objects)
$(BUILD)/libdtss-sim.so.$(version): $(sim_objects) $(BUILD)/libdtss.so

# ---- install: one manifest for install, uninstall and the stage ---------------------------------------------------
# source:destination below PREFIX. The stage is an installation of the libraries in $(BUILD)/stage.

in = $(foreach f,$(2),$(f):$(1)/$(notdir $(f)))
manifest_of = $(call in,lib,$(addprefix $(BUILD)/$(1).,a so so.$(soversion) so.$(version))) \
	$(call in,lib/pkgconfig,$(BUILD)/$(1).pc)
headers := $(call in,include,include/dtss.h include/dtss.hpp) $(call in,include/dtss,$(wildcard include/dtss/*.h))
found_by := $(BUILD)/libdtss.pc:lib/pkgconfig/dtss.pc \
	$(call in,lib/cmake/dtss,pkgconfig/cmake/dtss-config.cmake $(BUILD)/dtss-config-version.cmake)
libraries := $(headers) $(found_by) $(call manifest_of,libdtss) $(call manifest_of,libdtss-sim) $(if $(sqlite_libs),$(call manifest_of,libdtss-sqlite))
manifest = $(libraries) $(call in,bin,$(addprefix $(BUILD)/,$(built))) \
	$(if $(filter dtss,$(built)),examples/dtss/completion.bash:share/bash-completion/completions/dtss) \
	$(call in,share/gocode/src/dtss,examples/go/go.mod $(filter-out %_test.go,$(wildcard examples/go/*.go))) \
	$(foreach m,$(wildcard man/*.[1-8]),$(m):share/man/man$(subst .,,$(suffix $(m)))/$(notdir $(m)))

source = $(firstword $(subst :, ,$(1)))
destination = $(lastword $(subst :, ,$(1)))
staged = $(foreach m,$(1),$(BUILD)/stage/$(call destination,$(m)))

stage: $(call staged,$(libraries))
define stage_rule
$(call staged,$(1)): $(call source,$(1))
	@mkdir -p $$(@D) && cp -Pf $$< $$@
endef
$(foreach m,$(libraries),$(eval $(call stage_rule,$(m))))

# FROM:TO of all that is installed.
place = $(patsubst bin/%,$(BINDIR)/%,$(patsubst lib/%,$(LIBDIR)/%,$(patsubst include/%,$(INCLUDEDIR)/%,\
	$(patsubst share/%,$(DATADIR)/%,$(patsubst share/man/%,$(MANDIR)/%,$(1))))))
installed = $(foreach m,$(manifest),$(call source,$(m)):$(DESTDIR)$(strip $(call place,$(call destination,$(m)))))

# The files for pkg-config and CMake say where the headers are seen from their own place, as far as both are below PREFIX.
below := $(patsubst $(PREFIX)/%,%,$(filter $(PREFIX)/%,$(LIBDIR)))
above = $(if $(below),$(1)/$(shell echo $(below) | sed 's|[^/][^/]*|..|g'),$(PREFIX))
pc_place = sed -e 's|^prefix=.*|prefix=$(call above,$${pcfiledir}/..)|' \
	-e 's|^includedir=.*|includedir=$(INCLUDEDIR:$(PREFIX)/%=$${prefix}/%)|'
cmake_place = sed -e 's|^set(dtss_prefix .*|set(dtss_prefix "$(call above,$${dtss_libdir})")|' \
	-e 's|^set(dtss_includedir .*|set(dtss_includedir "$(INCLUDEDIR:$(PREFIX)/%=$${dtss_prefix}/%)")|'

# The loader's cache is made anew when it covers LIBDIR; -vNX only lists what it covers.
install: all
	@for m in $(installed); do \
		from=$${m%%:*} to=$${m#*:}; mkdir -p "$${to%/*}" && rm -f "$$to" || exit 1; \
		case $$to in \
			*.pc) $(pc_place) "$$from" >"$$to" ;; \
			*.cmake) $(cmake_place) "$$from" >"$$to" ;; \
			*) cp -P "$$from" "$$to" ;; \
		esac || exit 1; \
		[ -L "$$to" ] || chmod $$([ -x "$$to" ] && echo 755 || echo 644) "$$to"; \
	done
	@[ -n "$(DESTDIR)" ] || { PATH="$$PATH:/usr/sbin:/sbin"; \
		for d in $$(ldconfig -vNX 2>/dev/null | sed -n 's|^\(/[^:]*\):.*|\1|p'); do \
			[ ! "$$d" -ef "$(LIBDIR)" ] || { ldconfig 2>/dev/null; exit 0; }; \
		done; \
		echo 'install: the loader does not look in $(LIBDIR): link with -Wl,-rpath,$(LIBDIR), or set LD_LIBRARY_PATH'; }
uninstall:
	@for m in $(installed); do rm -f "$${m#*:}"; done
	@rmdir "$(DESTDIR)$(INCLUDEDIR)/dtss" "$(DESTDIR)$(LIBDIR)/cmake/dtss" "$(DESTDIR)$(DATADIR)/gocode/src/dtss" 2>/dev/null || :

# ---- programs -----------------------------------------------------------------------------------------------------
# Each is a main.c and an archive of the rest, so that tests can link the rest. They see the public headers alone.

programs := dtssd dtss-agent dtss dtss-sim
needs_dtssd := libmicrohttpd jansson sqlite3
needs_dtss-agent := libcurl jansson
needs_dtss := libcurl jansson yaml-0.1
needs_dtss-sim :=
$(foreach p,$(programs),$(eval missing_$(p) := $(call missing,$(needs_$(p)))))

existing := $(foreach p,$(programs),$(if $(wildcard examples/$(p)/main.c),$(p)))
built := $(foreach p,$(existing),$(if $(strip $(missing_$(p))),,$(p)))
common_sources := $(call under,examples/common,*.c)
examples_cflags := $(call package_cflags,libmicrohttpd jansson libcurl yaml-0.1)

programs: $(sqlite_libs) $(sim_libs) $(addprefix $(BUILD)/,$(built))
	@$(foreach n,sqlite $(existing),$(if $(strip $(missing_$(n))),\
		echo 'left out: $(n:sqlite=libdtss-sqlite) needs $(strip $(missing_$(n))); make deps installs it';)):

$(BUILD)/examples/%.o: examples/%.c | $(call staged,$(headers))
	@mkdir -p $(@D)
	$(call say,CC $<)
	$(quiet)$(CC) $(C11) $(CFLAGS) $(HARDEN) -fPIE -I$(BUILD)/stage/include -Iexamples $(examples_cflags) \
		$(depend) -c $< -o $@

$(BUILD)/common.a: $(call objects,$(common_sources))
common_plain := $(call objects,examples/common/options.c examples/common/nearest.c) # what needs no package

define program_rules
$(BUILD)/$(1).a: $(call objects,$(filter-out %/main.c,$(call under,examples/$(1),*.c)))
$(BUILD)/$(1) $(BUILD)/movable/$(1): $(BUILD)/examples/$(1)/main.o $(BUILD)/$(1).a \
		$(if $(needs_$(1)),$(BUILD)/common.a,$(common_plain) $(BUILD)/private/libdtss-sim.a) \
		$(if $(filter sqlite3,$(needs_$(1))),$(BUILD)/private/libdtss-sqlite.a) $(BUILD)/private/libdtss.a
	@mkdir -p $$(@D)
	$$(call say,LD $$@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) $$(BESIDE) -pie -o $$@ $$^ -Wl,--as-needed $(call package_libs,$(needs_$(1))) -lm
endef
$(foreach p,$(programs),$(eval $(call program_rules,$(p))))

# The simulator with a pool for which a few workers are many, and which compares each choice with a plain scan's.
strained := $(patsubst lib/%.c,$(BUILD)/strained/%.o,$(wildcard lib/core/pool/*.c))
$(BUILD)/strained/%.o: lib/%.c
	@mkdir -p $(@D)
	$(call say,CC $< (strained))
	$(quiet)$(CC) $(C99) $(CFLAGS) $(HARDEN) -DDTSS_POOL_STRAINED -fPIE -Iinclude -Ilib $(depend) -c $< -o $@
$(BUILD)/dtss-sim-strained: $(BUILD)/examples/dtss-sim/main.o $(strained) $(BUILD)/dtss-sim.a $(common_plain) \
		$(BUILD)/private/libdtss-sim.a $(BUILD)/private/libdtss.a
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -pie -o $@ $^

# ---- packages -----------------------------------------------------------------------------------------------------

missing_pack := $(sort $(missing_sqlite) $(foreach p,$(programs),$(missing_$(p))))
whole:
	@$(if $(missing_pack),echo 'packages need $(missing_pack); make deps installs it' >&2; exit 1,:)

deb: whole all
	@rm -rf $(BUILD)/deb
	@BUILD=$(BUILD) MAKE='$(MAKE)' sh pkgconfig/deb/make.sh

# These look for libraries in their own directory first. As an RPATH, not a RUNPATH, that holds for the libraries of these too.
movable := $(addprefix $(BUILD)/movable/,dtss dtssd dtss-agent)
$(movable): BESIDE := -Wl,--disable-new-dtags,-rpath,'$$ORIGIN'
dist: whole $(movable)
	@BUILD=$(BUILD) sh pkgconfig/dist/make.sh $(movable)

# The Python package, as it is imported and as it is installed. One that a sanitizer looks at would need a python of its own.
PACKAGE ?= $(BUILD)/python
python_files := $(patsubst examples/python/%,$(PACKAGE)/%,$(wildcard examples/python/dtss/*)) \
	$(addprefix $(PACKAGE)/dtss/,_declared.py libhub.so dtssd)
python: $(if $(SANITIZE),,$(if $(strip $(missing_dtssd)),python-needs,$(python_files)))
python-needs:
	@echo 'the Python package needs $(strip $(missing_dtssd)); make deps installs it' >&2; exit 1
$(PACKAGE)/dtss/%: examples/python/dtss/%
	@mkdir -p $(@D) && cp $< $@
$(PACKAGE)/dtss/_declared.py: examples/python/declare.py lib/runtime/hub.h $(wildcard include/dtss/*.h)
	@mkdir -p $(@D)
	$(call say,MAKE $@)
	$(quiet)python3 $< lib/runtime/hub.h include/dtss >$@
$(PACKAGE)/dtss/libhub.so: $(wildcard lib/runtime/*.[ch]) $(BUILD)/libdtss.a | $(call staged,$(headers))
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(quiet)$(CC) $(C11) $(CFLAGS) $(HARDEN) -fPIC -shared $(HARDEN_LINK) $(LDFLAGS) -Wl,-z,defs,--exclude-libs,ALL \
		-Iinclude -Ilib -o $@ $(filter %.c %.a,$^) -pthread
$(PACKAGE)/dtss/dtssd: $(BUILD)/dtssd
	@mkdir -p $(@D) && cp $< $@

demo cluster: all
	@bash examples/demo/$@.sh $(BUILD)
picture: all
	@bash examples/demo/picture.sh $(BUILD) >$(BUILD)/session.svg && cp $(BUILD)/session.svg examples/demo/

# ---- check: one runner, made from the list of test files ----------------------------------------------------------
# tests/unit/base/map.c defines suite_unit_map(). Tests link the archives, so they reach private functions too.

all_suites := $(call under,tests/unit tests/story,*.c) $(sort $(wildcard $(patsubst %,tests/%/*.c,conform torture sim release)))
suite_kind = $(word 2,$(subst /, ,$(1)))
suites_of = $(or $(filter tests/$(1).c tests/$(1)/% tests/$(dir $(1))%/$(notdir $(1)).c,$(all_suites)),$(error no such suite: $(1)))
suites := $(if $(SUITES),$(sort $(foreach s,$(SUITES),$(call suites_of,$(s)))),$(all_suites))
suite_names := $(patsubst sim_sim_%,sim_%,$(subst -,_,$(foreach s,$(suites),$(call suite_kind,$(s))_$(basename $(notdir $(s))))))
archives := $(BUILD)/support.a $(foreach p,$(built),$(BUILD)/$(p).a) $(if $(common_sources),$(BUILD)/common.a) \
	$(addprefix $(BUILD)/private/,libdtss-sim.a $(notdir $(filter %.a,$(sqlite_libs))) libdtss.a)
check_needs := check $(sort $(foreach p,$(programs),$(needs_$(p))))
missing_check := $(strip $(call missing,$(check_needs)))

equipped:
	@$(if $(missing_check),echo 'check needs $(missing_check); make deps installs it' >&2; exit 1,:)

$(BUILD)/suites.c: FORCE
	@mkdir -p $(@D)
	@{ echo '#include "suites.h"'; \
	for s in $(suite_names); do echo "Suite *suite_$$s(void);"; done; \
	echo 'const struct suite suites[] = {'; \
	for s in $(suite_names); do echo "{ \"$$s\", suite_$$s },"; done; \
	echo '{ NULL, NULL } };'; } >$@.new
	@cmp -s $@.new $@ && rm $@.new || mv $@.new $@

compile_test = $(quiet)$(CC) $(C11) $(fuzz_name) $(CFLAGS) $(HARDEN) -fPIE -Iinclude -Ilib -Itests -Iexamples \
	$(examples_cflags) $(call package_cflags,check) $(depend) -c $< -o $@
$(BUILD)/tests/%.o: tests/%.c | equipped
	@mkdir -p $(@D)
	$(call say,CC $<)
	$(compile_test)
$(BUILD)/suites.o: $(BUILD)/suites.c
	$(compile_test)

$(BUILD)/support.a: $(call objects,$(filter-out %/probe.c,$(call under,tests/support tests/torture/rows,*.c)))

# What tests give to agents as a task.
$(BUILD)/probe $(BUILD)/tests/support/probe.o: HARDEN := # it tells what it was given, not what a sanitizer does
$(BUILD)/probe: HARDEN_LINK :=
$(BUILD)/probe: $(BUILD)/tests/support/probe.o
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -pie -o $@ $< $(call package_libs,jansson)

# ---- chaos: real processes that are killed, stopped and cut apart --------------------------------------------------

chaos_parts := $(addprefix $(BUILD)/,chaos chaos-job nth_fsync.so)
chaos_sources := $(filter-out %/job.c %/nth_fsync.c,$(wildcard tests/chaos/*.c))

$(BUILD)/chaos: $(call objects,$(chaos_sources)) $(BUILD)/common.a $(filter %.a,$(sqlite_libs)) $(BUILD)/libdtss.a
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -pie -o $@ $^ -Wl,--as-needed \
		$(call package_libs,libcurl jansson sqlite3 yaml-0.1) -lpthread
# What runs within tasks, and within what a sanitizer looks at, has none.
$(BUILD)/chaos-job $(BUILD)/nth_fsync.so: HARDEN :=
$(BUILD)/chaos-job $(BUILD)/nth_fsync.so: HARDEN_LINK :=
$(BUILD)/chaos-job: $(BUILD)/tests/chaos/job.o
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(LDFLAGS) -pie -o $@ $<
$(BUILD)/tests/chaos/nth_fsync.o: C11 += -fPIC
$(BUILD)/nth_fsync.so: $(BUILD)/tests/chaos/nth_fsync.o
	$(call say,LD $@)
	$(quiet)$(CC) -shared $(CFLAGS) $(LDFLAGS) -o $@ $< -ldl

chaos: $(chaos_parts) all
	@DTSS_BUILD=$(abspath $(BUILD)) $(BUILD)/chaos --seconds $(or $(SECONDS),100) --points 3 $(if $(SEED),--seed $(SEED)) --plain

# Units of the library need no program, and nothing that programs are made of.
plain_suites := $(if $(filter-out unit/%,$(or $(SUITES),all)),,$(if $(shell grep -lE \
	'DTSS_(BUILD|STAGE)|#include "(common|dtss[a-z-]*|support/(agent_story|cli|cluster|described|dtssd|outside|raw))[./]' $(suites)),,yes))
plain_archives := %/support.a %/libdtss.a %/libdtss-sqlite.a $(if $(filter unit/sim%,$(SUITES)),%/libdtss-sim.a)

$(BUILD)/check: $(BUILD)/tests/main.o $(BUILD)/suites.o $(call objects,$(suites)) \
		$(if $(plain_suites),$(filter $(plain_archives),$(archives)),$(archives))
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -pie -Wl,--wrap=_mark_point -o $@ $(filter %.o,$^) \
		-Wl,--start-group $(filter %.a,$^) -Wl,--end-group -Wl,--as-needed $(call package_libs,$(check_needs)) -lm

check: $(BUILD)/check $(if $(plain_suites),,$(BUILD)/dtss-sim-strained $(BUILD)/probe $(chaos_parts) $(BUILD)/corpora all stage amalgamation python)
	@DTSS_BUILD=$(abspath $(BUILD)) DTSS_STAGE=$(abspath $(STAGE)) DTSS_SOURCE=$(CURDIR) DTSS_PYTHON=$(abspath $(PACKAGE)) \
		CHECK_JOBS=$(JOBS) $(BUILD)/check

# What a user's program links, in the stage, stays as a user has it.
asan: stage python
	@$(MAKE) --no-print-directory BUILD=$(BUILD)/asan STAGE=$(BUILD)/stage PACKAGE=$(BUILD)/python SANITIZE=address,undefined check

# ---- what tests ask of other languages, each as its users build it ---------------------------------------------------

go := $(shell command -v go)
check: $(if $(plain_suites),,$(BUILD)/wrapper-cpp $(BUILD)/wrapper-python $(if $(go),$(BUILD)/wrapper-go,without-go))
.PHONY: without-go
without-go:
	@echo 'left out: what is tested of examples/go needs go; make deps-proof installs it'

$(BUILD)/wrapper-cpp: tests/story/wrapper.cpp $(STAGE)/include/dtss.hpp $(STAGE)/lib/libdtss.a | stage
	$(call say,CXX $<)
	$(quiet)$(CXX) -std=c++11 -Wall -Wextra $(WERROR) -O1 -I$(STAGE)/include $< $(STAGE)/lib/libdtss.a -pthread -o $@
$(BUILD)/wrapper-python: tests/story/wrapper.py
	@mkdir -p $(@D) && printf '#!/bin/sh\nPYTHONPATH=$$DTSS_PYTHON exec "%s" "%s" "$$@"\n' \
		"$$(python3 -c 'import sys; print(sys.executable)')" $(abspath $<) >$@ && chmod +x $@
$(BUILD)/wrapper-go: tests/story/wrapper.go $(wildcard examples/go/*.go)
	$(call say,GO $<)
	@mkdir -p $(BUILD)/go && cp $< $(BUILD)/go/main.go
	@printf 'module wrapper\ngo 1.18\nrequire dtss v0.0.0\nreplace dtss => %s\n' $(CURDIR)/examples/go >$(BUILD)/go/go.mod
	$(quiet)cd $(BUILD)/go && GOFLAGS= GOPROXY=off GOCACHE=$(abspath $(BUILD))/go/cache go build -buildvcs=false -o $(abspath $@) .

# ---- bench: tests/bench/NAME.c is a bench, bench_NAME --------------------------------------------------------------

bench_names := $(patsubst tests/bench/%.c,%,$(sort $(wildcard tests/bench/*.c)))

$(BUILD)/bench_list.c: FORCE
	@mkdir -p $(@D)
	@{ echo '#include "bench/support/run.h"'; \
	for b in $(bench_names); do echo "extern const struct bench bench_$$b;"; done; \
	echo 'const struct bench *const bench_list[] = {'; \
	for b in $(bench_names); do echo "&bench_$$b,"; done; \
	echo 'NULL };'; } >$@.new
	@cmp -s $@.new $@ && rm $@.new || mv $@.new $@
$(BUILD)/bench_list.o: $(BUILD)/bench_list.c
	$(compile_test)
# The library as users have it, without what tests put around it.
$(BUILD)/dtss-bench: $(BUILD)/bench_list.o $(call objects,$(wildcard tests/bench/*.c tests/bench/support/*.c)) $(archives)
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -pie -o $@ $(filter %.o,$^) \
		-Wl,--start-group $(filter %.a,$^) -Wl,--end-group -Wl,--as-needed $(call package_libs,$(check_needs)) -lpthread -lm

# Programs that benches start: what a server is measured beside, and what a task runs.
bench_parts := $(addprefix $(BUILD)/,bench-constant bench-job)
$(bench_parts): $(BUILD)/bench-%: $(BUILD)/tests/bench/programs/%.o
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -pie -o $@ $< -Wl,--as-needed $(call package_libs,libmicrohttpd)

# That they work; how fast is nothing for a test.
check: $(if $(plain_suites),,$(BUILD)/dtss-bench $(bench_parts))

bench: $(BUILD)/dtss-bench $(bench_parts) all
	@DTSS_BUILD=$(abspath $(BUILD)) $(BUILD)/dtss-bench $(NAME)

# ---- bench-peers: tests/bench/peers/NAME.c has peers_NAME; linked is measured first ----------------------------------

peer_names := linked $(filter-out linked,$(patsubst tests/bench/peers/%.c,%,$(sort $(wildcard tests/bench/peers/*.c))))
peer_objects := $(call objects,$(wildcard tests/bench/peers/*.c tests/bench/peers/support/*.c tests/bench/support/*.c))
$(call objects,tests/bench/peers/postgres.c): examples_cflags += $(call package_cflags,libpq)

$(BUILD)/peer_lists.c: $(wildcard tests/bench/peers/*.c)
	@mkdir -p $(@D)
	@{ echo '#include "bench/peers/support/peer.h"'; \
	for p in $(peer_names); do echo "extern const struct peer peers_$$p[];"; done; \
	echo 'const struct peer *const peer_lists[] = {'; \
	for p in $(peer_names); do echo "peers_$$p,"; done; \
	echo 'NULL };'; } >$@
$(BUILD)/peer_lists.o: $(BUILD)/peer_lists.c
	$(compile_test)
$(BUILD)/bench-peers: $(BUILD)/peer_lists.o $(peer_objects) $(archives)
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -pie -o $@ $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) \
		-Wl,--end-group -Wl,--as-needed $(call package_libs,$(check_needs) libpq) -lpthread -lm

# The second make sees what the first has installed.
bench-peers:
	@$(MAKE) --no-print-directory deps-peers
	@$(MAKE) --no-print-directory $(BUILD)/bench-peers all
	@DTSS_BUILD=$(abspath $(BUILD)) $(BUILD)/bench-peers $(NAME)

# RQ and Celery are installed for the system's Python.
bench-python: python
	@$(if $(filter burn,$(NAME)),:,$(MAKE) --no-print-directory deps-peers)
	@PYTHONPATH=$(abspath $(PACKAGE)) /usr/bin/python3 tests/bench/programs/python.py $(NAME)

# From the lines of a run (FIGURES=FILE: dtss-bench --plain place, bench-peers --plain), or from a new one.
bench-plot:
	@$(if $(FIGURES),,$(MAKE) --no-print-directory bench NAME='--plain place' >$(BUILD)/plot.figures && \
		$(MAKE) --no-print-directory bench-peers NAME=--plain >>$(BUILD)/plot.figures)
	@for f in place peers; do \
		awk -f tests/bench/plot_$$f.awk $(or $(FIGURES),$(BUILD)/plot.figures) >$(BUILD)/$$f.svg.new && \
			mv $(BUILD)/$$f.svg.new $(BUILD)/$$f.svg && echo '  $(BUILD)'/$$f.svg || exit 1; \
	done

# ---- fuzz: tests/fuzz/NAME.c is a target ---------------------------------------------------------------------------
# Each has a corpus and becomes a program of its own with libFuzzer; in `make check` one program feeds it all corpora.

fuzz_sources := $(sort $(wildcard tests/fuzz/*.c))
fuzz_targets := $(fuzz_sources:tests/fuzz/%.c=%)
fuzz_support := $(call objects,$(filter-out %/corpora.c,$(wildcard tests/fuzz/support/*.c)))
fuzz_libs = -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(call package_libs,jansson sqlite3 yaml-0.1) -lm

ifdef FUZZER
# Comparisons lead to the values that decoders expect; in engines they are too many, and mean nothing.
$(call objects,$(wildcard lib/base/*.c) $(call under,lib/core lib/sim,*.c)): HARDEN += -fno-sanitize-coverage=trace-cmp
else
$(call objects,$(fuzz_sources)): fuzz_name = -DLLVMFuzzerTestOneInput=fuzz_$(basename $(@F))
endif

$(BUILD)/corpora_targets.c: FORCE
	@mkdir -p $(@D)
	@{ echo '#include "fuzz/support/corpora.h"'; \
	for t in $(fuzz_targets); do echo "int fuzz_$$t(const uint8_t *data, size_t size);"; done; \
	echo 'const struct corpora_target corpora_targets[] = {'; \
	for t in $(fuzz_targets); do echo "{ \"$$t\", fuzz_$$t },"; done; \
	echo '{ NULL, NULL } };'; } >$@.new
	@cmp -s $@.new $@ && rm $@.new || mv $@.new $@
$(BUILD)/corpora_targets.o: $(BUILD)/corpora_targets.c
	$(compile_test)
$(BUILD)/corpora: $(BUILD)/tests/fuzz/support/corpora.o $(BUILD)/corpora_targets.o $(call objects,$(fuzz_sources)) \
		$(fuzz_support) $(archives)
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -pie -o $@ $(filter %.o,$^) $(fuzz_libs)

$(BUILD)/fuzzers/%: $(BUILD)/tests/fuzz/%.o $(fuzz_support) $(archives)
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) -fsanitize=fuzzer $(LDFLAGS) -o $@ $(filter %.o,$^) $(fuzz_libs)
fuzzers: $(fuzz_targets:%=$(BUILD)/fuzzers/%)

TARGET ?= $(fuzz_targets)
FUZZ_CC ?= $(firstword $(shell command -v clang-14 clang) clang-14)
fuzz:
	@command -v $(FUZZ_CC) >/dev/null || { echo 'fuzz needs clang; make deps-proof installs it' >&2; exit 1; }
	@$(MAKE) --no-print-directory BUILD=$(BUILD)/fuzz CC=$(FUZZ_CC) FUZZER=1 \
		SANITIZE=fuzzer-no-link,address,undefined $(TARGET:%=$(BUILD)/fuzz/fuzzers/%)
	@BUILD=$(BUILD) TARGET='$(TARGET)' T='$(T)' RUNS='$(RUNS)' sh tests/fuzz/run.sh

# ---- proof: the long runs -------------------------------------------------------------------------------------------

# Without PART: what there is, with the last line of what each came to. JOBS=N for those that can share the work.

parts := $(patsubst tests/proof/%.sh,%,$(sort $(wildcard tests/proof/*.sh)))
proof:
	@mkdir -p $(BUILD)/proof
	@$(if $(PART),,for p in $(parts); do \
		echo "$$p: $$(tail -n 1 $(BUILD)/proof/$$p.figures 2>/dev/null || echo 'not yet run: make proof PART='$$p)"; done)
	@for p in $(PART); do \
		rm -f $(BUILD)/proof/$$p.failed; \
		{ BUILD=$(BUILD) CC='$(CC)' MAKE='$(MAKE)' sh tests/proof/$$p.sh || touch $(BUILD)/proof/$$p.failed; } | \
			tee $(BUILD)/proof/$$p.figures; \
		[ ! -e $(BUILD)/proof/$$p.failed ] || exit 1; \
	done

# ---- planted faults: the tester, tested ---------------------------------------------------------------------------

planted:
	@BUILD=$(BUILD) CC='$(CC)' MAKE='$(MAKE)' sh tests/planted/run.sh

# ---- lint: each gate is a script that prints what is wrong --------------------------------------------------------

lint: all stage amalgamation python $(BUILD)/core.o
	@bad=; for gate in tests/lint/*.sh; do BUILD=$(BUILD) CC='$(CC)' MAKE='$(MAKE)' sh $$gate || bad="$$bad $$gate"; done; \
		[ -z "$$bad" ] || { echo "lint:$$bad"; exit 1; }

format:
	$(firstword $(shell command -v clang-format-14 clang-format)) -i $(shell find include lib examples tests -name '*.[ch]')

# ---- header dependencies ------------------------------------------------------------------------------------------

-include $(shell find $(BUILD) \( -path $(BUILD)/asan -o -path $(BUILD)/proof -o -path $(BUILD)/fuzz -o -path $(BUILD)/planted \) -prune -o -name '*.d' -print 2>/dev/null)

endif
