#!/bin/sh
# abi.sh: what libdtss.so exports is what the map and DTSS_API say, it needs libc alone, and the layout of the
# public structs is the pinned one.
set -u
build=${BUILD:-build}
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
code=0
complain() { echo "abi: $*"; code=1; }

api() { cat include/dtss/*.h lib/node/*/tune.h include/dtss/private/losses.h lib/agent/tune.h | tr '\n' ' ' | grep -o 'DTSS_API [^;(]*(' | sed -n 's/.*[ *]\(dtss_[a-z0-9_]*\)($/\1/p' | LC_ALL=C sort; }
exports() { nm -D --defined-only "$1" | awk '$2 != "A" { sub(/@.*/, "", $3); print $3 }' | LC_ALL=C sort; }
mapped() { sed -n 's/^[ \t]*\(dtss_[a-z0-9_]*\);.*/\1/p' "$1" | LC_ALL=C sort; }
same() { diff "$tmp/$1" "$tmp/$2" | sed -n "s/^< /abi: $3: in $1, not in $2: /p; s/^> /abi: $3: in $2, not in $1: /p" | grep . && code=1; }

api >"$tmp/all"
libraries=$(cd lib && ls libdtss*.map | sed 's/[.]map$//')
prefixes=$(echo "$libraries" | sed -n 's/^libdtss-//p' | paste -sd '|')
for lib in $libraries; do
	[ -e "$build/$lib.so" ] || continue
	case $lib in
	libdtss) grep -vE "^dtss_($prefixes|job)_|_conform$" "$tmp/all" ;;
	libdtss-sim) grep -E '^dtss_sim_|_conform$' "$tmp/all" ;;
	libdtss-app) grep -E '^dtss_(app|job)_' "$tmp/all" ;;
	*) grep "^dtss_${lib#libdtss-}_" "$tmp/all" ;;
	esac >"$tmp/headers"
	exports "$build/$lib.so" >"$tmp/exports"
	mapped "lib/$lib.map" >"$tmp/map"
	same headers map $lib
	same map exports $lib
done

needed=$(objdump -p "$build/libdtss.so" | awk '$1 == "NEEDED" { print $2 }')
[ "$needed" = libc.so.6 ] || complain "libdtss.so needs more than libc:" $needed

# Programs of the first release give the library room for what it fills in, and read arrays of it: no such struct may ever
# grow. Those that a program fills in, and whose size member says how much of them there is, may, at their end. So may an
# answer, as long as it is not the largest message, and a batch, of which dtss_sched_batch() fills in what it then had. A store
# fills in the newer part of its info only if the size asks for it.
grows="dtss_task_spec dtss_config dtss_node_config dtss_agent_config dtss_request dtss_message_answer dtss_message_assign dtss_batch dtss_store_op dtss_store_info dtss_attempt_facts"
${CC:-cc} -std=c99 -Iinclude tests/compat/abi/layout.c -o "$tmp/layout" && "$tmp/layout" >"$tmp/layout.txt" || code=1
awk -v grows=" $grows " '
	{ value = $NF; name = $0; sub(/ [0-9]+$/, "", name) }
	NR == FNR { now[name] = value; next }
	now[name] == value || ($1 == "struct" && index(grows, " " $2 " ") && now[name] + 0 > value + 0) { next }
	{ print "abi: " name " was " value " in the first release and is " now[name]; bad = 1 }
	END { exit bad }' "$tmp/layout.txt" tests/unit/golden/layout.txt || code=1
exit $code
