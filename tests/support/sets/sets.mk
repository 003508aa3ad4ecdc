# SPDX-License-Identifier: MIT
# make check and make check-all, which divide the tests between them.

.PHONY: check check-all check-rest quick-in-parallel

# ---- make check: six minutes on two CPUs, including the compilation of its tests ---------------------------------------

# The unit suites, and these stories, which run every program and every wrapper. Any other suite belongs to check-all.
quick_stories := $(call suite_files,$(addprefix story/,readme dtssd http_v2 workflow agent_run cli_submit dtss_sim app wrappers))
quick_suites := $(call suite_files,unit) $(quick_stories)
$(eval $(call runner_rules,-quick,$(quick_suites),$(sort programs simulator $(call suite_needs,$(quick_stories)))))

# Compiling takes half of the time, so it uses all CPUs even without -j.
quick-in-parallel:
	@+$(if $(is_parallel),:,$(submake) $(on_all_cpus) runner-quick)

left_out = $(words $(filter-out $(quick_suites),$(filter tests/system/story/%,$(all_suites)))) story suites, \
	$(foreach s,$(sort $(foreach f,$(filter-out $(quick_suites) tests/system/story/%,$(all_suites)),$(call suite_kind,$(f))) \
	$(other_checks:-asan=) $(if $(go),,go)),$(s)$(comma))
check: $(if $(SUITES),,quick-in-parallel) $(call runner_of,quick)
	@$(test_environment) $(call run_suites,quick)
	@$(if $(SUITES)$(filter check-all,$(MAKECMDGOALS)),:,echo 'left out: $(left_out) which make check-all runs')

# ---- make check-all ---------------------------------------------------------------------------------------------------

# The C suites that neither check nor check-asan runs. The sanitizer skips the Python tests that fork, so that suite runs here too.
rest_suites := $(filter-out $(quick_suites) $(filter-out %/python.c,$(asan_suites)),$(all_suites))
$(eval $(call runner_rules,-rest,$(rest_suites),programs simulator))
check-rest: $(call runner_of,rest) $(if $(SUITES),,check-programs)
	@$(test_environment) $(call run_suites,rest)

# The other targets check-NAME, three of which run at a time. The long ones that use one process start first. A target that is
# not listed here is found in the makefiles, and starts last. The container and file tests run only with the sanitizers.
ordered_checks := web files-asan released raft redis damage roundtrip containers-asan asan disruptions
other_checks = $(ordered_checks) $(filter-out $(ordered_checks) $(ordered_checks:-asan=) all rest needs programs,\
	$(call once,checks,sed -n 's/^check-\([a-z-]*\):.*/\1/p' $(filter tests/%.mk,$(MAKEFILE_LIST)) | sort -u))

# lacks_NAME says what to do if this machine cannot run check-NAME, and is otherwise empty.
unless = $(shell export PATH="$$PATH:$(TOOLS):/usr/sbin:/sbin"; { $(1); } >/dev/null 2>&1 || echo '$(2)')
lacks_servers = $(call unless,command -v go && bash examples/demo/postgres.sh check,run make deps)
lacks_web = $(call unless,command -v go && command -v chromedriver && \
	{ python3 -c 'import selenium' || /usr/bin/python3 -c 'import selenium'; },run make deps-web)
lacks_openapi = $(call unless,command -v node && ls $(TOOLS)/node/node_modules/.bin/redocly,run make deps-web)
lacks_raft = $(if $(missing_raft),run make deps-raft)
lacks_damage = $(lacks_raft)
lacks_files-asan = $(or $(call unless,command -v weed,run make deps-files deps-raft),$(lacks_raft))
lacks_redis = $(call unless,command -v "$${DTSS_TEST_REDIS:-redis-server}",run make deps)
lacks_roundtrip = $(if $(missing_grpc),run make deps,$(lacks_servers))
lacks_alerts = $(or $(call unless,command -v promtool && command -v faketime,run make deps-proof),$(lacks_raft),$(lacks_servers))
lacks_released = $(or $(call unless,command -v go && command -v mypy,run make deps-proof),$(lacks_typescript),\
	$(call unless,git cat-file -e $$(cat tests/compat/release/$(firstword $(RELEASED))/commit),it needs the git history))
lacks_disruptions = $(or $(lacks_servers),$(call unless,command -v node && ls $(TOOLS)/node/node_modules/@types/node,run make deps-typescript))
lacks_typescript = $(call unless,command -v npm && command -v jq && command -v ruby && \
	ls $(TOOLS)/node-18/bin/node $(TOOLS)/node/node_modules/@types/node,run make deps-typescript)
lacks_containers-asan = $(or $(call unless,bash tests/system/containers/engine.sh check,run make deps-containers),\
	$(call unless,[ "$$(id -u)" = 0 ],run it as root))
lacks_django = $(call unless,ls $(django_versions:%=$(TOOLS)/django-%/bin/python),run make deps-django)
lacks_grpcurl = $(if $(missing_grpc),run make deps,$(call unless,command -v grpcurl,run make deps-grpcurl))
lacks_telemetry = $(call unless,ls $(TOOLS)/telemetry/bin/python,run make deps-telemetry)
lacks_values = $(call unless,ls $(foreach v,$(or $(PYTHONS),3.8 3.14),$(TOOLS)/python-$(v)/bin/python),run make deps-values)
lacks_slurm = $(or $(call unless,ls $(TOOLS)/slurm-python/bin/python,run make deps-slurm),\
	$(call unless,[ "$$(id -u)" = 0 ],run it as root))
skipped_checks = $(strip $(foreach c,$(other_checks),$(if $(lacks_$(c)),$(c))))
report_skipped = $(foreach c,$(skipped),echo '$(1) check-$(c); $(strip $(lacks_$(c)))';)

ifneq ($(and $(SUITES),$(filter check-all,$(MAKECMDGOALS))),)
$(error make check-all takes no SUITES; use make check to select suites)
endif

# After make check has passed, "make -o check check-all" runs only the other tests. In CI, nothing may be skipped.
check-all: check
	$(eval skipped := $(skipped_checks))
	@$(if $(and $(CI),$(skipped)),{ $(call report_skipped,check-all: cannot run) } >&2; exit 1,:)
	@+$(submake) $(on_all_cpus) runner-rest runner-cluster runner-sqlite runner-asan check-programs asan-programs
	@+status=0; $(submake) check-rest || status=1; \
	$(submake) -k -j3 -Orecurse $(addprefix start-check-,$(filter-out $(skipped),$(other_checks))) || status=1; \
	$(call report_skipped,skipped:) exit $$status

# A make of its own for each check keeps their order. One make would postpone every check that has a prerequisite to run.
start-check-%: FORCE
	@+$(submake) check-$*
