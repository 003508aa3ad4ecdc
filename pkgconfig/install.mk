# SPDX-License-Identifier: MIT
# Installation and packaging. One manifest of SOURCE:DESTINATION pairs drives install, uninstall and the stage, which is
# an installation of the libraries in $(BUILD)/stage for tests.

.PHONY: stage install uninstall all-packages deb dist wheel

in = $(foreach f,$(2),$(f):$(1)/$(notdir $(f)))
manifest_of = $(call in,lib,$(addprefix $(BUILD)/$(1).,a so so.$(soversion) so.$(version))) \
	$(call in,lib/pkgconfig,$(BUILD)/$(1).pc)
headers := $(call in,include,include/dtss.h include/dtss.hpp) $(call in,include/dtss,$(wildcard include/dtss/*.h))
found_by := $(BUILD)/libdtss.pc:lib/pkgconfig/dtss.pc \
	$(call in,lib/cmake/dtss,pkgconfig/cmake/dtss-config.cmake $(BUILD)/dtss-config-version.cmake)
libraries := $(headers) $(found_by) $(foreach l,libdtss $(extra_libraries),$(call manifest_of,$(l)))
workflow_schema := $(if $(filter dtss,$(built)),$(BUILD)/workflow.schema.json)
# A page is installed under each name in its NAME section. Under the names other than its own, it is only a .so request.
pages := $(wildcard man/*.[1-8])
guide_names := guide tutorial tutorial_c jobs admin migrating design
guide_pages := $(if $(shell command -v lowdown),$(guide_names:%=$(BUILD)/man/dtss_%.7))
# The guide, and the files that the manual refers to, keep the paths that they have in the source tree.
# The examples of the engine need its amalgamation.
engine_files := $(BUILD)/dtss-core.c $(BUILD)/dtss-core.h
document_files := $(wildcard man/guide/*.md man/guide/*.svg examples/embed/*.* examples/go/shop/*.go) lib/README.md \
	$(addprefix examples/,README.md daemon/daemon.c go/README.md python/web.py python/live.py python/live.html \
		typescript/README.md dtssd/dtssd.service dtss-agent/dtss-agent.service)
documents := $(foreach f,$(document_files),$(f):share/doc/dtss/$(f)) $(call in,share/doc/dtss/build,$(engine_files))
manual = $(if $(pages),$(shell awk -f pkgconfig/manual.awk $(pages))) $(call in,share/man/man7,$(guide_pages))
manifest = $(libraries) $(call in,bin,$(addprefix $(BUILD)/,$(built))) $(slurm_manifest) \
	$(if $(filter dtss,$(built)),examples/dtss/completion.bash:share/bash-completion/completions/dtss) \
	$(call in,share/dtss,$(workflow_schema) $(if $(filter dtssd,$(built)),$(web_notice) examples/dtssd/grafana.json examples/dtssd/alerts.yml)) \
	$(if $(filter dtssd,$(built)),$(grpc_manifest)) \
	$(call in,share/gocode/src/dtss,LICENSE examples/go/go.mod $(filter-out %_test.go,$(wildcard examples/go/*.go))) \
	$(foreach d,dtsstest internal/offline,$(call in,share/gocode/src/dtss/$(d),$(filter-out %_test.go,$(wildcard examples/go/$(d)/*.go)))) \
	$(documents) $(manual)

source = $(firstword $(subst :, ,$(1)))
destination = $(lastword $(subst :, ,$(1)))
staged = $(foreach m,$(1),$(BUILD)/stage/$(call destination,$(m)))

stage: $(call staged,$(libraries))
define stage_rule
$(call staged,$(1)): $(call source,$(1))
	@mkdir -p $$(@D) && cp -Pf $$< $$@
endef
$(foreach m,$(libraries),$(eval $(call stage_rule,$(m))))

# SOURCE:DESTINATION of every installed file, with the directory variables applied.
place = $(patsubst bin/%,$(BINDIR)/%,$(patsubst lib/%,$(LIBDIR)/%,$(patsubst include/%,$(INCLUDEDIR)/%,\
	$(patsubst share/%,$(DATADIR)/%,$(patsubst share/man/%,$(MANDIR)/%,$(1:prefix/%=$(PREFIX)/%))))))
installed = $(foreach m,$(manifest),$(call source,$(m)):$(DESTDIR)$(strip $(call place,$(call destination,$(m)))))

# The files for pkg-config and CMake use relative paths for directories under PREFIX, so an installation can be moved.
below := $(patsubst $(PREFIX)/%,%,$(filter $(PREFIX)/%,$(LIBDIR)))
above = $(if $(below),$(1)/$(shell echo $(below) | sed 's|[^/][^/]*|..|g'),$(PREFIX))
pc_place = sed -e 's|^prefix=.*|prefix=$(call above,$${pcfiledir}/..)|' \
	-e 's|^includedir=.*|includedir=$(INCLUDEDIR:$(PREFIX)/%=$${prefix}/%)|'
cmake_place = sed -e 's|^set(dtss_prefix .*|set(dtss_prefix "$(call above,$${dtss_libdir})")|' \
	-e 's|^set(dtss_includedir .*|set(dtss_includedir "$(INCLUDEDIR:$(PREFIX)/%=$${dtss_prefix}/%)")|'

$(BUILD)/workflow.schema.json: $(BUILD)/dtss
	@$< workflow schema >$@.new && mv $@.new $@

summary_guide := contents of the guide
chapters_guide := index
summary_tutorial := from a first task to a scheduled workflow
chapters_tutorial := first-steps cron workflows
summary_tutorial_c := embed a job queue or the engine in a C or C++ program
chapters_tutorial_c := embedding engine
summary_jobs := background jobs in Python, Django, Go and any other language
chapters_jobs := jobs http durable
summary_admin := set up and operate a cluster
chapters_admin := cluster slurm production
summary_migrating := equivalents for Celery, BullMQ, Airflow, Slurm, pueue and other job runners
chapters_migrating := migrating
summary_design := how libdtss works, and why it is built this way
chapters_design := how-it-works design
chapter_pages := $(foreach n,$(guide_names),$(chapters_$(n):%=%.md:dtss_$(n)))
$(BUILD)/man/dtss_%.7: pkgconfig/guide.sh pkgconfig/guide.awk $(wildcard man/guide/*.md)
	@mkdir -p $(@D) && sh $< dtss_$* '$(summary_$*)' '$(chapter_pages)' $(chapters_$*:%=man/guide/%.md) >$@.new && mv $@.new $@

# make would split such a path, and then replace or remove the file that its first word names.
refuse_spaces = $(foreach v,DESTDIR PREFIX BINDIR LIBDIR INCLUDEDIR DATADIR MANDIR,\
	$(if $(word 2,<$($(v))>),$(error $(v) is "$($(v))", but must not contain a space; use a symbolic link to that directory)))

# Refresh the loader's cache if it covers LIBDIR. ldconfig -vNX only lists the directories.
install: all $(workflow_schema) $(guide_pages) $(engine_files)
	@$(refuse_spaces) for m in $(installed); do \
		from=$${m%%:*} to=$${m#*:}; [ -d "$${to%/*}" ] || mkdir -p "$${to%/*}" || exit 1; \
		rm -f "$$to" || exit 1; \
		case $$to in \
			*.pc) $(pc_place) "$$from" >"$$to" ;; \
			*.cmake) $(cmake_place) "$$from" >"$$to" ;; \
			*/man[1-8]/*.[1-8]) if [ "$${to##*/}" = "$${from##*/}" ]; then cat "$$from"; \
				else echo ".so man$${from##*.}/$${from##*/}"; fi >"$$to" ;; \
			*) cp -P "$$from" "$$to" ;; \
		esac || exit 1; \
		[ -L "$$to" ] || chmod $$([ -x "$$to" ] && echo 755 || echo 644) "$$to"; \
	done
	@[ -n "$(DESTDIR)" ] || { PATH="$$PATH:/usr/sbin:/sbin"; \
		for d in $$(ldconfig -vNX 2>/dev/null | sed -n 's|^\(/[^:]*\):.*|\1|p'); do \
			[ ! "$$d" -ef "$(LIBDIR)" ] || { ldconfig 2>/dev/null; exit 0; }; \
		done; \
		echo 'install: the dynamic loader does not search $(LIBDIR); link with -Wl,-rpath,$(LIBDIR), or set $(if $(macos),DY)LD_LIBRARY_PATH'; }
uninstall:
	@$(refuse_spaces) for m in $(installed); do set -- "$$@" "$${m#*:}"; done; rm -f "$$@"
	@rmdir "$(DESTDIR)$(INCLUDEDIR)/dtss/v1" "$(DESTDIR)$(INCLUDEDIR)/dtss" "$(DESTDIR)$(LIBDIR)/cmake/dtss" \
		$(foreach d,dtsstest internal/offline internal,"$(DESTDIR)$(DATADIR)/gocode/src/dtss/$(d)") "$(DESTDIR)$(DATADIR)/gocode/src/dtss" \
		"$(DESTDIR)$(DATADIR)/dtss" "$(DESTDIR)$(PREFIX)/lib/dtss/slurm" "$(DESTDIR)$(PREFIX)/lib/dtss" 2>/dev/null || :
	@find "$(DESTDIR)$(DATADIR)/doc/dtss" -depth -type d -exec rmdir {} + 2>/dev/null || :

# ---- binary packages ----------------------------------------------------------------------------------------------

all-packages:
	$(call require,packaging,$(sort $(foreach n,$(basic_backends) $(programs),$(missing_$(n))) $(web_missing) $(missing_grpc)))

deb: all-packages all
	@rm -rf $(BUILD)/deb
	@BUILD=$(BUILD) MAKE='$(MAKE)' sh pkgconfig/deb/make.sh

# These programs search their own directory for libraries first. RPATH, unlike RUNPATH, also covers indirect dependencies.
movable := $(addprefix $(BUILD)/movable/,dtss dtssd dtss-agent dtss-slurm)
$(movable): RPATH := -Wl,--disable-new-dtags,-rpath,'$$ORIGIN'
dist: all-packages slurm $(movable) $(guide_pages) $(engine_files)
	@BUILD=$(BUILD) DOCUMENTS='$(documents) $(call in,share/man/man7,$(guide_pages))' sh pkgconfig/dist/make.sh $(movable)

wheel: all-packages python $(web_notice)
	@BUILD=$(BUILD) PATH="$$PATH:$(TOOLS)/auditwheel/bin" sh pkgconfig/dist/wheel.sh $(PACKAGE)
