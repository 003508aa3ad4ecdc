#!/bin/sh
# SPDX-License-Identifier: MIT
# layers.sh: includes and calls follow the module order in lib/README.md and the programs' orders in examples/README.md,
# programs use only public headers, no directory has more than 40 C files, and tests/unit mirrors the source directories.
set -u
build=${BUILD:-build}

# A module may use itself and the modules in earlier groups. Modules in one group (joined by commas) are independent.
order='base cron codec core,agent,schedule,link,store,transport node,tls runtime,sim,conform'
# The same for the directories of lib/node. The dot stands for its own files, which assemble the node.
node_order='kernel ops,client,trace access,forecast,server,worker cells .'
# The same for some directories of lib/node/ops. The others may use each other.
ops_order='run deps rerun,remove'

# examples/README.md has a heading "### `PROGRAM/`" for each of these, and under it a table with a row "| `FOLDER/` | ..." for
# each folder, from the bottom up. The program's own directory comes last. A subfolder counts as a part of its folder.
programs='dtss dtssd dtss-agent'

# Both functions print lines of the form "SOURCE_FILE USED_PATH".
includes() {
	grep -rHE --include='*.[ch]' '^#[[:space:]]*include' lib examples |
		sed -nE 's/^([^:]*):[^"<]*("([^"]*)"|<([^>]*\.\.[^>]*)>).*/\1 \3\4/p'
}
calls() { # DIRECTORY: only the calls within it, because the programs may have functions of the same name
	find "$1" -name '*.c' | sed "s|\(.*\)c$|$build/\1o|" | while read -r object; do
		[ ! -e "$object" ] || echo "$object" # A backend is not built if its package is missing.
	done | xargs -r nm -Ag | sed "s|^$build/||; s/[.]o:/.c /" | awk '
		$(NF - 1) == "U" { used[$1 " " $NF]; next }
		{ home[$NF] = substr($1, index($1, "/") + 1) }
		END { for (use in used) { split(use, part); if (part[2] in home) print part[1], home[part[2]] ":" part[2] } }'
}

check_order() {
	awk -v order="$order" -v node_order="$node_order" -v ops_order="$ops_order" '
		function read_order(text, prefix) {
			for (i = split(text, group); i; i--) for (j = split(group[i], name, ","); j; j--) rank[prefix name[j]] = i
		}
		BEGIN { read_order(order, ""); read_order(node_order, "node/"); read_order(ops_order, "node/ops/") }
		function reject(reason) { print $1 " uses " $2 ": " reason }
		{ split($1, from, "/"); split($2, to, "/"); user = from[2]; used = to[1] }
		$2 ~ /[.][.]\// { reject("write the path from lib/ or examples/"); next }
		from[1] == "examples" {
			if (user == "dtss-slurm" && used == "dtss") next # It shares the client code.
			if (used != user && used != "common") reject("a program may use only include/, its own directory and common/")
			next
		}
		user == "node" && used == "node" { user = "node/" (4 in from ? from[3] : "."); used = "node/" (3 in to ? to[2] : ".") }
		user == "node/ops" && used == user && (user "/" from[4]) in rank && (used "/" to[3]) in rank {
			user = user "/" from[4]; used = used "/" to[3]
		}
		!(user in rank) || !(used in rank) { reject("unknown module; add it to the order in tests/lint/layers.sh"); next }
		used != user && rank[used] >= rank[user] { reject(user " may not depend on " used); next }
		used == "core" && user != "core" && $2 ~ /[.]h$/ && $2 != "core/driver.h" { reject("include core/driver.h instead") }'
}

check_program_order() { # PROGRAM
	find "examples/$1" -mindepth 1 -maxdepth 1 -type d | sed 's|.*/||' | xargs | {
		read -r folders
		{ includes | grep "^examples/$1/"; calls "examples/$1"; } | awk -v program="$1" -v folders="$folders" '
			function folder_of(path) { sub("^(examples/)?" program "/", "", path); return sub("/.*", "", path) ? path "/" : "" }
			function name_of(folder) { return folder == "" ? "the top directory" : folder }
			FILENAME != "-" {
				if (/^#/) is_in_table = $0 == "### `" program "/`"
				if (is_in_table && /^[|] `[^`]*[/]` [|]/) rank[substr($2, 2, length($2) - 2)] = ++count
				next
			}
			!count || index($2, program "/") != 1 { next }
			{ user = folder_of($1); used = folder_of($2); rank[""] = count + 1 }
			(user in rank) && (used in rank) && rank[used] > rank[user] {
				print $1 " uses " $2 ": " user " may not depend on " name_of(used) \
					"; move the shared code down, as the order in examples/README.md requires"
			}
			END {
				if (!count) exit
				for (i = split(folders, name); i; i--) exists[name[i] "/"]
				for (folder in exists) if (!(folder in rank)) print "examples/README.md lacks a row for " program "/" folder
				for (folder in rank) if (folder != "" && !(folder in exists)) print "examples/README.md lists " program "/" folder ", which does not exist"
			}' examples/README.md -
	}
}

{
	{ includes; calls lib; } | check_order
	for program in $programs; do check_program_order "$program"; done
	find lib examples tests -name '*.c' | sed 's|/[^/]*$||' | sort | uniq -c |
		awk '$1 > 40 { print $2 " has " $1 " C files; the limit is 40, so group them by topic" }'
	find tests/unit -name '*.c' | sed 's|^tests/unit||; s|/[^/]*$||' | sort -u | while read -r directory; do
		[ -n "$directory" ] && { [ -d "lib$directory" ] || [ -d "examples$directory" ]; } ||
			echo "tests/unit$directory has tests but matches no directory in lib/ or examples/"
	done
} | sed 's/^/layers: /' | grep . && exit 1
exit 0
