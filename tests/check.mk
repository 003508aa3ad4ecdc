# SPDX-License-Identifier: MIT
# The suites of one file each. A file NAME.c in one of c_folders defines suite_KIND_NAME(), where KIND is the last part of that
# folder's name. A story may also be a file test_NAME.py, which pytest runs.

include tests/support/sets/table.mk
.PHONY: check-needs without-go proof planted

flat_folders := backends/conform faults/torture faults/sim compat/release
c_folders := unit system/story $(flat_folders)
c_suites := $(call under,tests/unit tests/system/story,*.c) $(sort $(wildcard $(flat_folders:%=tests/%/*.c)))
all_suites := $(c_suites) $(call under,tests/system/story,test_*.py)
# An entry of SUITES is a directory (unit/core), a file without .c (unit/base/map), a kind and a name (unit/map), or "all".
# The folder above a kind may be omitted: story/cli is system/story/cli.
suite_kind = $(word $(if $(filter tests/unit/%,$(1)),2,3),$(subst /, ,$(1)))
above_kind = tests/$(dir $(filter %/$(firstword $(subst /, ,$(1))),$(c_folders)))
suite_paths = $(1) $(1)/% $(foreach f,$(notdir $(1)).c test_$(notdir $(1)).py,$(dir $(1))$(f) $(dir $(1))%/$(f))
suite_patterns = $(if $(filter all,$(1)),%,$(addprefix $(above_kind),$(suite_paths)))
suites_of = $(or $(filter $(call suite_patterns,$(1)),$(all_suites)),$(error unknown suite "$(1)" in SUITES; see $(table) and the directories in tests/))
suite_files = $(sort $(foreach s,$(1),$(call suites_of,$(s))))
names_of = $(patsubst sim_sim_%,sim_%,$(subst -,_,$(foreach s,$(1),$(call suite_kind,$(s))_$(basename $(notdir $(s))))))
suites := $(if $(c_selection),$(call suite_files,$(c_selection)),$(all_suites))

# TESTS selects tests in any suite. The older variables take arguments for one suite's runner, and override it.
pytest_selection := $(if $(TESTS),-k '$(TESTS)')
$(foreach s,WEB CONTAINER RAFT DAMAGE FILES DISRUPTION VALUES,$(eval $(s)_TESTS ?= $$(pytest_selection)))
$(foreach v,ALERT_TESTS DJANGO_TESTS RELEASED_TESTS ROUNDTRIP,$(eval $(v) ?= $$(TESTS)))

# Tests link the archives, so they can call private functions.
archives := $(BUILD)/support.a $(built:%=$(BUILD)/%.a) $(BUILD)/common.a $(BUILD)/private/libdtss-app.a $(BUILD)/private/libdtss-sim.a $(backend_archives) \
	$(BUILD)/private/libdtss-replicated.a $(BUILD)/private/libdtss-tls.a $(BUILD)/private/libdtss.a
check_needs := check $(sort $(foreach n,$(programs) $(basic_backends),$(needs_$(n))))
missing_check := $(call missing,$(check_needs))

check-needs:
	$(call require,make check,$(missing_check))

# test_inputs PACKAGES: the linker arguments of a test program.
test_inputs = $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(as_needed) \
	$(call package_libs,$(1)) -lpthread -lm

# Generated tables are replaced only when they change, so that their objects are not rebuilt.
# Several makes may run in one build directory, so each has its own temporary file.
new := new$(shell echo $$PPID)
replace_if_changed = @cmp -s $@.$(new) $@ && rm $@.$(new) || mv $@.$(new) $@

# Optimization triples the compile time of a suite, whose code mostly runs once. The torture suites and the support code have
# hot loops, so they stay optimized. Without its range analysis, gcc warns of truncation that cannot happen.
SUITE_CFLAGS := -O0 -U_FORTIFY_SOURCE $(call taken,-Wno-format-truncation -Wno-format-overflow)
$(call objects,$(filter-out tests/faults/torture/%,$(c_suites))): suite_cflags := $(SUITE_CFLAGS)
compile_test = $(quiet)$(CC) $(C11) $(fuzz_name) $(CFLAGS) $(HARDEN) $(suite_cflags) -fPIE -Iinclude -Ilib -Itests -Iexamples \
	$(examples_cflags) $(call package_cflags,check) $(depend) -c $< -o $@
$(BUILD)/tests/%.o: tests/%.c | check-needs
	@mkdir -p $(@D)
	$(call say,CC $<)
	$(compile_test)

$(BUILD)/support.a: $(call objects,$(filter-out %/probe.c tests/support/runner/%,$(call under,tests/support tests/faults/torture/rows,*.c)))

# probe is the task that tests give to agents. It reports its environment, which a sanitizer would change.
$(BUILD)/probe $(BUILD)/tests/support/probe.o: HARDEN :=
$(BUILD)/probe: HARDEN_LINK :=
$(BUILD)/probe: $(BUILD)/tests/support/probe.o
	$(call link,-pie $< $(call package_libs,jansson))

$(BUILD)/supervise: $(BUILD)/tests/support/runner/supervise.o
	$(call link,-pie $<)

$(BUILD)/certificates: $(call objects,tests/support/runner/certificates.c tests/support/certificates.c) $(filter-out %/support.a,$(archives))
	$(call link,-pie $(call test_inputs,$(check_needs)))

# The amalgamation is slow to compile, so story/amalgamation and lint-amalgamation share these objects. The latter reads the logs.
# Inlining across source files finds warnings that the ordinary build cannot. -Wmisleading-indentation would take half a minute,
# and the ordinary build checks each file for it.
amalgamation_objects := $(addprefix $(BUILD)/amalgamation/,full.o portable.o)
$(BUILD)/amalgamation/full.o: amalgamation_flags := -DDTSS_FULL -O2
$(amalgamation_objects): $(BUILD)/dtss.c
	@mkdir -p $(@D)
	$(call say,CC $@)
	$(quiet)$(CC) -std=c99 -pedantic -Wall -Wextra -Wno-misleading-indentation $(amalgamation_flags) -c $< -o $@ \
		2>$(@:.o=.log) || { cat $(@:.o=.log) >&2; exit 1; }

# ---- runners, and the programs that their suites need ---------------------------------------------------------------

# For each word that needs.sh prints, for-WORD builds the things that a suite runs, and link_WORD names the archives that it
# links. The makefiles in the subdirectories add their own words.
suite_needs = $(shell sh tests/support/runner/needs.sh $(1))
link_always := %/support.a %/libdtss.a %/libdtss-app.a %/libdtss-replicated.a $(backend_archives)
link_programs := $(filter-out %-sim.a,$(archives))
link_simulator := %-sim.a

.PHONY: check-programs for-programs for-simulator for-slurm for-strained for-stage for-amalgamation for-python for-wrappers \
	for-certificates
check-programs: all for-programs for-strained for-stage for-amalgamation for-python for-wrappers for-certificates
for-certificates: $(BUILD)/certificates
for-programs: $(addprefix $(BUILD)/,$(filter-out dtss-sim,$(built)) probe) python-launcher
for-simulator: $(BUILD)/dtss-sim
for-slurm: slurm
for-strained: $(BUILD)/dtss-sim-strained
for-stage: stage
for-amalgamation: amalgamation $(amalgamation_objects)

define list_suites
@mkdir -p $(@D)
@{ echo '#include "suites.h"'; \
for s in $(names); do echo "Suite *suite_$$s(void);"; done; \
echo 'const struct suite suites[] = {'; \
for s in $(names); do echo "{ \"$$s\", suite_$$s },"; done; \
echo '{ NULL, NULL } };'; } >$@.$(new)
$(replace_if_changed)
endef

# runner_rules SUFFIX,FILES,WORDS: $(BUILD)/checkSUFFIX runs the C suites in FILES. runnerSUFFIX also builds what all need.
wrap_check := -Wl,--wrap=_mark_point,--wrap=_tcase_add_test
define runner_rules
.PHONY: runner$(1)
files_of_runner$(1) := $(2)
runner$(1): $(if $(filter %.c,$(2)),$(BUILD)/check$(1)) $(BUILD)/supervise $(addprefix for-,$(3))
$(BUILD)/check$(1): $(BUILD)/tests/main.o $(BUILD)/suites$(1).o $(call objects,$(filter %.c,$(2))) \
		$(filter $(link_always) $(foreach w,$(3),$(link_$(w))),$(archives))
	$$(call link,-pie $$(wrap_check) $$(runner_exports) $$(call test_inputs,$$(check_needs)))
$(BUILD)/suites$(1).o: $(BUILD)/suites$(1).c
	$$(compile_test)
$(BUILD)/suites$(1).c: names = $$(call names_of,$(filter %.c,$(2)))
$(BUILD)/suites$(1).c: FORCE
	$$(list_suites)
endef
$(eval $(call runner_rules,,$(suites),$(if $(c_selection),$(call suite_needs,$(suites)),programs simulator)))

# Tests start Python thousands of times. They bypass a version manager's launcher, and find the package compiled. If only the
# system's interpreter has the packages of make deps, all tests use it, instead of trying both.
test_python = $(shell for p in python3 /usr/bin/python3; do \
	$$p -c 'import importlib.util, sys; assert importlib.util.find_spec("xdist"); print(sys.executable)' 2>/dev/null && exit; done; \
	python3 -c 'import sys; print(sys.executable)')
.PHONY: python-launcher
python-launcher:
	@mkdir -p $(BUILD)/bin
	@printf '#!/bin/sh\nexec "%s" "$$@"\n' "$(test_python)" >$(BUILD)/bin/python3.$(new)
	@chmod +x $(BUILD)/bin/python3.$(new) && mv $(BUILD)/bin/python3.$(new) $(BUILD)/bin/python3
for-python: python python-launcher
	@$(BUILD)/bin/python3 -m compileall -q $(PACKAGE)

harness := $(CURDIR)/tests/support/python
# glibc overwrites freed memory, so that a use after free gives wrong results even without a sanitizer. It does not do that
# for blocks in its thread cache.
test_environment := export MALLOC_PERTURB_=165 GLIBC_TUNABLES=glibc.malloc.tcache_count=0 DTSS_BUILD=$(abspath $(BUILD)) \
	DTSS_STAGE=$(abspath $(STAGE)) DTSS_SOURCE=$(CURDIR) DTSS_PYTHON=$(abspath $(PACKAGE)) PYTHONPATH=$(harness) \
	DTSS_LAST=$(abspath $(BUILD))/last \
	PATH="$(abspath $(BUILD))/bin:$$PATH:$(TOOLS)" CHECK_JOBS=$(JOBS) CHECK_TESTS='$(TESTS)' $(if $(SANITIZE),CHECK_STDERR=1);
supervise := $(abspath $(BUILD))/supervise
# runner_of SET and run_suites SET: the target that builds, and the command that runs, the suites in SUITES, or else those in SET.
runner_of = runner$(if $(SUITES),,-$(1))
run_suites = $(supervise) sh tests/support/runner/run.sh \
	'$(if $(filter %.c,$(files_of_$(runner_of))),$(runner_of:runner%=$(BUILD)/check%))' $(filter %.py,$(files_of_$(runner_of)))

# These suites run on PostgreSQL by default. check-redis and check-raft repeat them on the other shared stores.
cluster_suites := $(call suite_files,story/cluster story/tokens_cluster)
$(eval $(call runner_rules,-cluster,$(cluster_suites),$(call suite_needs,$(cluster_suites))))
.PHONY: check-redis
check-redis: $(call runner_of,cluster)
	@$(test_environment) DTSS_TEST_STORE=redis $(call run_suites,cluster)

# ---- test programs for the wrappers, built as users build them ----------------------------------------------------

go := $(shell command -v go)
for-wrappers: for-python $(BUILD)/wrapper-cpp $(BUILD)/wrapper-python $(if $(go),$(BUILD)/wrapper-go,without-go)
without-go:
	@echo 'skipped: the tests of examples/go need go; run make deps'

$(BUILD)/wrapper-cpp: tests/system/story/wrapper.cpp $(wildcard tests/system/story/wrapper_*.hpp) $(STAGE)/include/dtss.hpp \
		$(BUILD)/libdtss-tls.a $(BUILD)/libdtss.a | $(if $(SANITIZE),,$(staged_headers))
	$(call say,CXX $<)
	$(quiet)$(CXX) -std=c++11 -Wall -Wextra $(WERROR) $(if $(SANITIZE),-g1 $(HARDEN)) -I$(STAGE)/include $< $(filter %.a,$^) \
		$(call package_libs,libcurl) -pthread -o $@
$(BUILD)/wrapper-python: tests/system/story/wrapper.py
	@mkdir -p $(@D) && printf '#!/bin/sh\nPYTHONPATH=$$DTSS_PYTHON exec "%s" "%s" "$$@"\n' \
		"$(if $(SANITIZE),python3,$(test_python))" $(abspath $<) >$@ && chmod +x $@
# link_go DIR[,SOURCE]: a recipe that builds a Go program of one file in the module $(BUILD)/DIR, with the package of a source tree.
define link_go
$(call say,GO $<)
@mkdir -p $(BUILD)/$(1) && cp $< $(BUILD)/$(1)/main.go
@printf 'module wrapper\ngo 1.18\nrequire dtss v0.0.0\nreplace dtss => %s\n' $(or $(2),$(CURDIR))/examples/go >$(BUILD)/$(1)/go.mod
$(quiet)cd $(BUILD)/$(1) && GOFLAGS= GOPROXY=off GOCACHE=$(abspath $(BUILD))/go/cache go build -buildvcs=false -o $(abspath $@) .
endef
$(BUILD)/wrapper-go: tests/system/story/wrapper.go $(wildcard examples/go/*.go examples/go/internal/*/*.go)
	$(call link_go,go)

# ---- long runs ----------------------------------------------------------------------------------------------------

# Without PART, list the parts with their last results. Some parts take JOBS=N.
parts := $(patsubst tests/proof/%.sh,%,$(sort $(wildcard tests/proof/*.sh)))
proof:
	@mkdir -p $(BUILD)/proof
	@$(if $(PART),,for p in $(parts); do \
		echo "$$p: $$(tail -n 1 $(BUILD)/proof/$$p.figures 2>/dev/null || echo 'not run yet; run make proof PART='$$p)"; done)
	@for p in $(PART); do \
		rm -f $(BUILD)/proof/$$p.failed; \
		{ BUILD=$(BUILD) CC='$(CC)' MAKE='$(MAKE)' sh tests/proof/$$p.sh || touch $(BUILD)/proof/$$p.failed; } | \
			tee $(BUILD)/proof/$$p.figures; \
		[ ! -e $(BUILD)/proof/$$p.failed ] || exit 1; \
	done

# The scripts copy the objects of these programs.
planted: $(BUILD)/dtss-sim $(BUILD)/dtss-sim-strained
	@[ "$(SAMPLE)$(PLANTED)" = cells ] || BUILD=$(BUILD) CC='$(CC)' MAKE='$(MAKE)' sh tests/faults/planted/run.sh
	@[ "$(or $(SAMPLE),$(PLANTED),cells)" != cells ] || BUILD=$(BUILD) CC='$(CC)' MAKE='$(MAKE)' sh tests/faults/planted/cells/run.sh

# ---- the Python package's own tests ---------------------------------------------------------------------------------

# They start many interpreters and wait for real leases, so two files run at a time.
run_package_tests = $(supervise) python3 -B -m pytest -q -p no:cacheprovider --tb=short -o faulthandler_timeout=100 \
	--numprocesses=2 --dist=loadfile examples/python/tests $(pytest_selection)

.PHONY: check-python
check-python: for-python for-programs $(BUILD)/supervise
	@$(test_environment) PYTHONPATH=$$DTSS_PYTHON $(run_package_tests)

# ---- the OpenTelemetry and Sentry recipes, whose SDKs come from conda-forge -----------------------------------------

.PHONY: check-telemetry
check-telemetry: python $(BUILD)/supervise
	@[ -x $(TOOLS)/telemetry/bin/python ] || { echo 'make check-telemetry needs the SDKs; run make deps-telemetry' >&2; exit 1; }
	@$(test_environment) PYTHONPATH=$$DTSS_PYTHON $(supervise) $(TOOLS)/telemetry/bin/python -B -m pytest -q -p no:cacheprovider \
		tests/clients/telemetry $(pytest_selection)

# ---- Python's arguments and results, with interpreters and Pydantic 2 from conda-forge ------------------------------

# Pydantic 1 does not support Python 3.14.
.PHONY: check-values
check-values: python $(BUILD)/supervise
	@$(test_environment) for version in $(or $(PYTHONS),3.8 3.14); do \
		python=$(abspath $(TOOLS))/python-$$version/bin/python; \
		[ -x $$python ] || { echo "make check-values needs Python $$version; run make deps-values" >&2; exit 1; }; \
		PYDANTIC="pydantic $$([ $$version = 3.14 ] || echo pydantic.v1)" VALUES_SEED=$(or $(SEED),1) \
		VALUES_EXAMPLES=$(or $(ROUNDS),60) PYTHONPATH=$(or $(VALUES_PACKAGE),$$DTSS_PYTHON) $(supervise) $$python -B -m pytest \
			-q -p no:cacheprovider --tb=short $(addprefix examples/python/tests/,test_values.py test_released_values.py \
			test_ordinary_values.py test_changed_values.py test_zones.py numpy_values.py test_habits.py) \
			'examples/python/tests/test_soft_timeout.py::test_the_job_gets_its_soft_timeout[computation]' \
			$(VALUES_TESTS) || exit 1; \
	done

# ---- grpcurl, which Debian does not package -----------------------------------------------------------------------

.PHONY: check-grpcurl
check-grpcurl: $(addprefix $(BUILD)/,dtssd dtss-agent supervise)
	$(call require,make check-grpcurl,$(missing_grpc))
	@$(test_environment) \
	command -v grpcurl >/dev/null || { echo 'make check-grpcurl needs grpcurl; run make deps-grpcurl' >&2; exit 1; }; \
	$(supervise) sh tests/system/story/grpc/python.sh tests/system/story/grpc/grpcurl.py

# ---- the other directories ------------------------------------------------------------------------------------------

# Other rules name the libraries of app.mk as prerequisites, so it comes first.
include tests/system/app/app.mk $(filter-out %/app.mk %/table.mk %/turns.mk,$(sort $(wildcard tests/*/*.mk tests/*/*/*.mk)))
