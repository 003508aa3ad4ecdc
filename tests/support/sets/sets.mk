# SPDX-License-Identifier: MIT
# make check and make check-all, which divide the tests between them.

.PHONY: check check-all check-rest quick-in-parallel suite-programs

# ---- make check: six minutes on two CPUs, including the compilation of its tests ---------------------------------------

# The unit suites, and these stories, which run every program and every wrapper. Any other suite belongs to check-all.
quick_stories := $(call suite_files,$(addprefix story/,readme dtssd http_v2 workflow agent_run cli_submit dtss_sim app wrappers))
quick_suites := $(call suite_files,unit) $(quick_stories)
$(eval $(call runner_rules,-quick,$(quick_suites),$(sort programs simulator $(call suite_needs,$(quick_stories)))))

# Compiling takes half of the time, so it uses all CPUs even without -j.
quick-in-parallel:
	@+$(if $(is_parallel),:,$(submake) $(on_all_cpus) runner-quick)

# run_table OPTIONS,SUITES: a command that runs these rows of the table.
run_table = python3 -B tests/support/runner/table.py --table $(table) --make '$(submake) SUITES=' --tests '$(TESTS)' $(1) $(2)
# lacking SUITES: those that cannot run on this machine. report_lacks PREFIX,SUITES: a command that says why.
lacking = $(strip $(foreach s,$(1),$(if $(call lacks,$(s)),$(s))))
report_lacks = $(foreach s,$(call lacking,$(2)),\
	echo '$(1) $(s) lacks $(call lacks,$(s))$(if $(filter-out root history,$(call lacks,$(s))),; run make deps SUITES=$(s))';) :
refuse_lacking = $(if $(call lacking,$(1)),{ $(call report_lacks,cannot run:,$(1)); } >&2; exit 1,:)

runs_c = $(or $(c_selection),$(if $(SUITES),,quick))
left_out = $(words $(filter-out $(quick_suites),$(all_suites))) suites of one file, and these of $(table): $(filter-out rest,$(all_set))
check: $(if $(SUITES),,quick-in-parallel) $(if $(runs_c),$(call runner_of,quick))
	@$(call refuse_lacking,$(named_suites))
	@$(if $(runs_c),$(test_environment) $(call run_suites,quick),:)
	@+$(if $(named_suites),$(call run_table,,$(named_suites)),:)
	$(if $(runs_ci),$(call run_set,$(ci_set),lint-programs))
	@$(if $(SUITES)$(filter check-all,$(MAKECMDGOALS)),:,echo 'left out: $(left_out); make check-all runs them')

# ---- make check-all ---------------------------------------------------------------------------------------------------

# The suites of one file that neither check nor check-asan runs.
rest_suites := $(filter-out $(quick_suites) $(asan_suites),$(all_suites))
$(eval $(call runner_rules,-rest,$(rest_suites),programs simulator))
check-rest: $(call runner_of,rest) $(if $(SUITES),,check-programs)
	@$(test_environment) $(call run_suites,rest)

# Everything that two suites would otherwise build at the same time.
suite-programs: for-amalgamation runner-rest runner-cluster runner-sqlite runner-asan check-programs asan-programs

# The last release is built once, before the suites that run it. Without the git history, they are skipped.
history_programs = $(if $(filter history,$(call needs_of,$(filter-out $(call lacking,$(1)),$(1)))),last-release)

# run_set SUITES,TARGETS: a recipe that builds the targets, and runs the suites side by side on CPUS processors.
# A suite that this machine cannot run is skipped, except in CI.
CPUS ?= $(shell nproc)
define run_set
@$(if $(TESTS),echo 'TESTS needs particular suites in SUITES' >&2; exit 2,$(if $(CI),$(call refuse_lacking,$(1)),:))
@+$(submake) $(on_all_cpus) SUITES= suite-programs $(call history_programs,$(1)) $(2)
@+$(call run_table,--cpus $(CPUS) --logs $(BUILD)/logs,$(filter-out $(call lacking,$(1)),$(1))); status=$$?; \
$(call report_lacks,skipped:,$(1)); exit $$status
endef

ifneq ($(and $(SUITES),$(filter check-all,$(MAKECMDGOALS))),)
$(error make check-all takes no SUITES; use make check to select suites)
endif

# After make check has passed, "make -o check check-all" runs only the other tests.
check-all: check
	$(call run_set,$(all_set))
