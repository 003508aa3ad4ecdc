#!/bin/sh
# SPDX-License-Identifier: MIT
# lean.sh: after make deps demo on a fresh system, the build is complete, and the tools of the tests are absent.
set -u
status=0
make -s 2>&1 | grep '^skipped' | grep -v libdtss-raft && status=1
for program in go spin python3 c++ build/tools/redis-server build/tools/postgresql; do
	if command -v $program >/dev/null || [ -e $program ]; then
		echo "make deps demo has installed $program"
		status=1
	fi
done
[ "$(make -s deps demo -o demo -o others)" = 'deps: all packages are installed' ] || { echo 'a second make deps has work to do'; status=1; }
exit $status
