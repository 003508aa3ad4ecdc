# SPDX-License-Identifier: MIT
# The end-to-end suites that run under the sanitizers: those where our code meets processes, files and other languages.
#
# They take several times as long there, so they take turns in CI, which derives TURN from the commit. The suites of the other
# turns then run in the ordinary build. Without TURN, all of them run under the sanitizers.

turn_0 := story/agent story/share
turn_1 := story/cli story/cli_flow story/cli_apply story/cli_earlier
turn_2 := containers
turn_3 := story/app story/app_cluster story/wrappers files
turn_count := 4

all_turns := $(turn_0) $(turn_1) $(turn_2) $(turn_3)
sanitized := $(if $(TURN),$(turn_$(shell echo $$(($(TURN) % $(turn_count))))),$(all_turns))

# in_this_turn ROWS: the rows of the table, with NAME in place of each NAME-asan whose turn it is not.
in_this_turn = $(foreach r,$(1),$(if $(filter $(r:-asan=),$(filter-out $(sanitized),$(all_turns))),$(r:-asan=),$(r)))
