#!/bin/sh
# SPDX-License-Identifier: MIT
# facts.sh SOURCE BUILD STAGE FILE: prints the names and numbers that programs and scripts depend on, one fact per line:
# constants, struct layouts, exported functions, commands, options and dtssd.conf settings. last/facts.txt has this output of the last
# release, and each of its lines must remain true.
#
# Layouts and limits are printed for the names that FILE mentions.
set -u
source=$1 build=$2 stage=$3 names=$4 python=unused
here=$(cd "${0%/*}" && pwd)
# shellcheck source=tests/compat/release/common.sh
. "$here/common.sh"

constants() { # NAME = 1 and X(NAME, 1, ...), wherever the lines are broken; then the macros that are strings
	cat "$source"/include/dtss/*.h | tr -s '\n\t\\ ' ' ' |
		grep -oE '(X\(DTSS_[A-Z0-9_]+, |DTSS_[A-Z0-9_]+ = )-?[0-9]+' | sed 's/^X(//; s/ =//; s/,//; /^DTSS_AFTER_WHENS /d'
	sed -n '/^#define DTSS_VERSION /d; s/^#define \(DTSS_[A-Z0-9_]*\)  *\("[^"]*"\).*/\1 \2/p' "$source"/include/dtss/*.h
}

layouts_and_limits() { # a limit may be raised, so its fact is a lower bound
	awk '
		BEGIN { print "#include <stddef.h>\n#include <stdio.h>\n#include <dtss.h>\nint main(void)\n{" }
		function show(name, value) { if (!seen[name]++) print "printf(\"" name " %zu\\n\", " value ");" }
		/^struct dtss_/ { show("struct " $2, "sizeof(struct " $2 ")") }
		/^dtss_[a-z_]*\./ { dot = index($1, "."); show($1, "offsetof(struct " substr($1, 1, dot - 1) ", " substr($1, dot + 1) ")") }
		/^DTSS_[A-Z0-9_]* >= / && !seen[$0]++ { print "if (" $0 ") puts(\"" $0 "\");" }
		END { print "}" }' "$names" >"$tmp/layout.c"
	${CC:-cc} -std=c99 -I"$source/include" "$tmp/layout.c" -o "$tmp/layout" && "$tmp/layout"
}

functions() {
	for lib in libdtss libdtss-app libdtss-sqlite libdtss-sim libdtss-tls libdtss-postgres libdtss-redis libdtss-raft; do
		[ ! -e "$stage/lib/$lib.so" ] || nm -D --defined-only "$stage/lib/$lib.so" | awk -v lib=$lib '{ print lib, $3 }'
	done
}

help_of() { # PROGRAM [COMMAND]...: its help, without the examples
	path=$build/$1
	shift
	if [ "$path $#" = "$build/dtss 0" ]; then "$path" help --all; else "$path" "$@" --help; fi | sed '/^Examples:/,/^$/d'
}

options() { # PROGRAM [COMMAND]...: its options, whether they take a value, and their short forms
	help_of "$@" | awk -v command="$*" '
		!/^ +(-[a-zA-Z], )?--[a-z]/ { next }
		{ letter = "" }
		$1 ~ /^-.,$/ { letter = substr($1, 1, 2); sub(/-., /, "") }
		{ print command, $1 ($0 ~ /^ +[^ ]+ [A-Z]/ ? " VALUE" : "") }
		letter { print command, letter, "is", $1 }'
}

commands() { # PROGRAM: its commands, such as "ls" and "schedule add", with their options
	help_of "$1" | sed -nE 's/^  ([a-z][a-z-]*( [a-z]+)?)(  +[a-zA-Z]| [A-Z]).*/\1/p' | while read -r command subcommand; do
		echo "$1 $command${subcommand:+ $subcommand}"
		options "$1" "$command" ${subcommand:+"$subcommand"}
	done
}

slurm_options() { # the options that Slurm's commands accept, with or without effect
	for command in sbatch srun squeue sacct scancel sinfo scontrol; do
		"$build/slurm/$command" --help | sed '/^Refused:/,$d' | grep -oE -e '(-./)?--[A-Za-z_-]+' |
			awk -F/ -v command=$command '{ print command, $NF } NF == 2 { print command, $1, "is", $2 }'
	done
}

settings() { # the lines of settings.txt with which dtssd starts
	echo 0123456789abcdef0123456789abcdef >"$tmp/token" && chmod 600 "$tmp/token"
	grep '^[a-z]' "$here/settings.txt" | while read -r setting; do
		echo "$setting" >"$tmp/dtssd.conf"
		start_scheduler --config dtssd.conf && echo "dtssd.conf $setting"
		stop_scheduler
	done
}

constants
layouts_and_limits
functions
for program in dtssd dtss-agent dtss dtss-sim; do options $program; done
commands dtss
commands dtss-sim
slurm_options # of dtss-slurm
settings
