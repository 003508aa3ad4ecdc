# SPDX-License-Identifier: MIT
# Reads tests/suites.txt, and divides SUITES into rows of that table and C suites. make deps uses this file too.

SUITES ?=
table := tests/suites.txt
# Each row becomes NAME:FOLDER:SET:NEEDS.
rows := $(shell awk '/^[a-z]/ { print $$1 ":" $$2 ":" $$3 ":" $$7 }' $(table))
field = $(word $(1),$(subst :, ,$(2)))
rows_with = $(foreach r,$(rows),$(if $(filter $(2),$(call field,$(1),$(r))),$(call field,1,$(r))))
comma := ,
needs_of = $(filter-out -,$(subst $(comma), ,$(foreach r,$(filter $(addsuffix :%,$(1)),$(rows)),$(call field,4,$(r)))))

row_names := $(call rows_with,1,%)
# Paths are accepted as a shell or a compiler prints them, and the directory that is named after a row stands for that row.
requested := $(foreach s,$(patsubst tests/%,%,$(patsubst %/,%,$(SUITES:%.c=%))),\
	$(or $(filter $(notdir $(s)),$(call rows_with,2,$(s))),$(s)))
# A folder that has several rows stands for all of them, and for its C suites. "ci" is whatever CI runs after make check.
shared_folders := system clients backends faults compat
named_suites := $(strip $(filter $(row_names),$(requested)) \
	$(filter-out rest,$(foreach f,$(filter $(shared_folders),$(requested)),$(call rows_with,2,$(f) $(f)/%))))
runs_ci := $(filter ci,$(SUITES))
c_selection := $(filter-out $(row_names) clients ci,$(requested))

include tests/support/sets/turns.mk
all_set := $(call in_this_turn,$(call rows_with,3,all proof))
ci_set := $(call in_this_turn,$(call rows_with,3,all ci))
