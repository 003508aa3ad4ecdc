# SPDX-License-Identifier: MIT
"""Scripts for the default shell. "many" overfills a pipe; "piper" does too, and reports EPIPE with status 1."""

from __future__ import annotations

PROGRAMS = {
    "many": "exec seq 200000",
    "piper": "trap '' PIPE; seq 200000 2>/dev/null",
    "broken": "exit 3",
    "library": "has_one() { if many | grep -q 1; then echo yes; fi; }",
}

# Each succeeds with this output.
SUCCEEDING: list[tuple[str, str]] = [
    ("many | head -1; echo $?", "1 0"),
    ("yes | head -2 | wc -l", "2"),
    ("x=$(many | sed 1q; echo 2); echo $x", "1 2"),
    ("echo `many | head -1` \"${none:-$(many | head -1)}\"", "1 1"),
    ("if many | grep -q 1; then echo yes; else echo no; fi", "yes"),
    ("if many | awk '/1/ {exit}'; then echo yes; fi", "yes"),
    ("! many | grep -q 1 || echo found", "found"),
    ("has() { many | grep -q 1; }; has && echo yes", "yes"),
    ("if broken | cat; then echo yes; else echo no; fi", "no"),
    ("if broken | grep -q 1; then echo yes; else echo no; fi", "no"),
    ("if piper | broken; then echo yes; else echo no; fi", "no"),
    ("broken | cat || echo $?; false | true || echo $?", "3 1"),
    ("broken | wc -l || true; piper | head -1 || true; x=$(piper | head -1) || :; echo $x", "0 1 1"),
    ("{ piper || true; } | head -1", "1"),
    ("set +e; broken; broken | cat; echo $?; piper | grep -q 1; echo $?", "3 0"),
    ("set +o pipefail; broken | cat; if piper | grep -q 1; then echo yes; fi", "yes"),
    ("set -o pipefail; many | head -1", "1"),
    ("set -au; IFS=14; many | head -1", "1"),
    ("while echo y; do :; done | head -1", "y"),
    ("f() { many; echo rest >f.out; }; f | head -1; cat f.out", "1 rest"),
    ("for i in 1 2; do many; echo $i >>i.out; done | head -1; cat i.out", "1 1 2"),
    ("{ many | cat; } | head -1", "1"),
    ("broken || echo $? | cat; broken || echo \"$(echo $?)\"", "3 3"),
    ("broken | cat || echo ${PIPESTATUS[0]} | cat", "3"),
    ("echo \"n=$(false; echo 5)\"", "n=5"),
    ("trap 'echo bye $?' EXIT; trap 'echo error' ERR; set -E; many | head -1", "1 bye 0"),
    ("cat <<END | head -2\n$(many | grep -q 1 && echo yes)\na|b\nEND\necho next", "yes a|b next"),
    ("x=$(cat <<-'END' | tr a b\n\ta $(x | y) it's\n\tEND\necho c\n); echo \"$x\"", "b $(x | y) it's c"),
    ("echo \"$(cat <<END\na\nEND\n)\" \"$(cat <<END\nb\nEND\necho c; echo d)\" | cat", "a b c d"),
    ("echo a | # it's | a comment\n  tr a b |\n  cat \\\n  -", "b"),
    ("case a in a|b) many | head -1;; (c) ;; esac | cat", "1"),
    ("echo 'a|b' \"c|d\" e\\|f $((1|2)) ${none:-g|h} >|q.out; cat q.out", "a|b c|d e|f 3 g|h"),
    ("many | sh -c 'echo $$ >p.out' & wait $!; [ $! = $(cat p.out) ] && echo same", "same"),
    ("f() { echo $1 | tr a b; }; export -f f; bash -c 'f a'", "b"),
    ("eval 'x=1' && . library && echo $x | cat; eval 'many | head -1 || true'", "1 1"),
    ("GROUPS=staff; echo $GROUPS $# $0", "staff 0 /bin/sh"),
    ("[ -f missing ] && echo found; echo end", "end"),
]

# Each has the output that it has under /bin/sh.
UNCHANGED = [r"echo 'a\tb' 'c\\d'; echo -n e | cat", "echo {a,b} x{1..2}", "alias say=echo\nsay a | cat"]

# Each fails with this status, and prints nothing.
FAILING: list[tuple[str, int]] = [
    ("broken | gzip >/dev/null", 3),
    ("broken\necho on", 3),
    ("false | true; echo on", 1),
    ("broken | head -1; echo on", 3),
    ("broken | sort | head -1", 3),
    ("x=$(broken | cat); echo on", 3),
    ("x=$(broken; echo a); echo on", 3),
    ("f() { broken; echo a; }; f | cat", 3),
    ("{ many; broken; echo on >&2; } | head -1 >/dev/null", 3),
    ("broken | cat && echo on", 3),
    ("sh -c 'kill -PIPE $$' | cat; echo on", 141),
    ("eval 'broken | cat'; echo on", 3),
    ("trap 'exit 7' ERR; broken | cat", 7),
]

# Each fails, prints nothing, and explains SIGPIPE.
DOUBTFUL = [
    "piper | head -1 >/dev/null",
    "if piper | awk '{exit}'; then echo yes; else echo no; fi",
    "if x=$(piper | head -1); then echo yes; else echo no; fi",
    "if sh -c 'echo down; exit 3' | grep -q down; then echo yes; else echo no; fi",
    "eval 'if many | grep -q 1; then echo yes; fi'",
    ". library; has_one",
    "eval 'many | head -1 >/dev/null'; echo on",
    "if piper | grep -q 1; then echo ${PIPESTATUS[0]}; else echo no; fi",
]
