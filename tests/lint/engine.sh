#!/bin/sh
# SPDX-License-Identifier: MIT
# engine.sh: dtss-core.c needs only string functions and an allocator, and behaves like the library with or without its messages.
# The example in its header prints what it should, and stays within its size budget. examples/embed/durable.c survives
# crashes, which SEED (1) chooses.
set -eu
export LC_ALL=C
budget=300000 # bytes, with gcc 12 on x86-64; see dtss_performance(7)
build=$(realpath "${BUILD:-build}")
source=$(pwd)
tmp=$(mktemp -d) && trap 'rm -rf "$tmp"' EXIT
cd "$tmp"
cp "$build/dtss-core.c" "$build/dtss-core.h" .

fail() {
	echo "engine: $*"
	exit 1
}
compile() {
	gcc -std=c99 -pedantic -Wall -Wextra -Werror -Wno-misleading-indentation -U_FORTIFY_SOURCE -fno-stack-protector -I. "$@"
}
# needs OBJECT PATTERN: besides the string functions, the object uses only the symbols that match.
needs() {
	others=$(nm -uj "$1" | grep -Ev "^(mem(cpy|move|set|cmp|chr)|str(len|cmp|ncmp|chr)|_GLOBAL_OFFSET_TABLE_|$2)$" || :)
	[ -z "$others" ] || fail "dtss-core.c needs $others"
}

compile -Os -ffunction-sections -fdata-sections -DDTSS_OMIT_MESSAGES -c dtss-core.c -o small.o
compile -DDTSS_OMIT_MALLOC -DDTSS_OMIT_ASSERT_HANDLER -c dtss-core.c -o bare.o
needs small.o 'malloc|realloc|free'
needs bare.o dtss_assert_failed

nm -gj --defined-only small.o | grep -v '^dtss_private_' | sort >defined
sed -n 's/^DTSS_API [^(]*[ *]\(dtss_[a-z0-9_]*\)(.*/\1/p' dtss-core.h | sort | diff - defined ||
	fail 'dtss-core.h (<) and dtss-core.c (>) have different functions'
! grep -E '^(struct|enum) dtss_(node|request|store_ops)\b' dtss-core.c dtss-core.h || fail 'the core includes a header of the node'

sed -n '/^#if 0/,/^#endif/{/^#if 0/d;/^#endif/q;p}' dtss-core.h >example.c
compile -Os -ffunction-sections -fdata-sections -Wl,--gc-sections -s example.c small.o -o example
./example >output
diff - output <<'END' || fail 'examples/embed/engine.c prints something else'
   0 ms: attempt 1 on large-gpu exits with 1
 500 ms: attempt 2 on small-gpu exits with 1
1500 ms: attempt 3 on large-gpu exits with 0
task 1 succeeded
END

compile "$source/tests/lint/omit/engine.c" small.o -o small
compile "$source/tests/lint/omit/engine.c" -DDTSS_OMIT_ASSERT_HANDLER bare.o -o bare
compile "$source/tests/lint/omit/engine.c" "$build/libdtss.a" -o library
for program in small bare library; do
	"./$program" >"$program.out" || fail "tests/lint/omit/engine.c fails with the $program build: $(cat "$program.out")"
	grep -v '^text' "$program.out" >"$program.data"
done
diff library.out bare.out || fail 'dtss-core.c behaves differently from the library'
diff library.data small.data || fail 'DTSS_OMIT_MESSAGES changes more than texts'
texts=$(sed -n 's/^text[^:]*: //p' small.out | tr '\n' ,)
[ "$texts" = ',,DTSS_E_NOT_FOUND,left_out,' ] || fail "DTSS_OMIT_MESSAGES leaves the texts $texts"
! grep -aqE 'dtss-core[.]c|no worker has|a non-empty string' example || fail 'DTSS_OMIT_MESSAGES leaves texts in the program'
gcc -E -DDTSS_OMIT_MESSAGES -I"$source/include" -I"$source/lib" "$source/lib/base/sentence.c" 2>&1 >/dev/null |
	grep -q 'only to dtss-core.c' || fail 'the library accepts DTSS_OMIT_MESSAGES'

compile -D_DEFAULT_SOURCE -I"$source/include" "$source/examples/embed/durable.c" "$source/tests/lint/omit/machine.c" small.o -o durable \
	-Wl,--wrap=clock_gettime,--wrap=clock_nanosleep,--wrap=fwrite,--wrap=fsync,--wrap=rename,--wrap=dtss_sched_stored
python3 -B "$source/tests/lint/omit/durable.py" ./durable || fail "examples/embed/durable.c fails with SEED=${SEED:-1}"

size=$(wc -c <example)
if [ "$(gcc -dumpmachine) $(gcc -dumpversion)" = 'x86_64-linux-gnu 12' ]; then
	[ "$size" -le "$budget" ] || fail "examples/embed/engine.c takes $size bytes; the budget is $budget"
else
	echo "engine: examples/embed/engine.c takes $size bytes; only gcc 12 on x86-64 has a budget"
fi
