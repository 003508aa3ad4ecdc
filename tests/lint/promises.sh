#!/bin/sh
# promises.sh: every promise (P, S, L or X and a number) that the engine's check or the simulator names is named by a test,
# and stands once in dtss_failure_model(7) or dtss_invariants(7). A test names each invariant of the manual.
set -u
code=0
page=$(sed -n 's/^\.It \([PSLX][0-9]*\)$/\1/p' man/dtss_failure_model.7 man/dtss_invariants.7 | sort)
for id in $(grep -rhoE '"[PSLX][0-9]+"' lib/core lib/agent lib/sim --include='*.c' | tr -d '"' | sort -u); do
	grep -rqw "$id" tests --include='*.c' --include='*.py' || { echo "promises: $id is checked by the library and named by no test"; code=1; }
	echo "$page" | grep -qx "$id" || { echo "promises: $id is checked by the library and is not in the manual"; code=1; }
done
for id in $(echo "$page" | grep -v P | uniq); do
	grep -rqw "$id" tests --include='*.c' --include='*.py' || { echo "promises: $id is in dtss_invariants(7) and named by no test"; code=1; }
done
echo "$page" | uniq -d | sed 's/$/: stands twice in the manual/; s/^/promises: /' | grep . && code=1
exit $code
