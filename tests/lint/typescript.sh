#!/bin/sh
# SPDX-License-Identifier: MIT
# typescript.sh: ESLint finds nothing in the TypeScript package and its tests, and the package has under 600 lines.
set -u
modules=${TOOLS:-$PWD/${BUILD:-build}/tools}/node/node_modules
if ! command -v node >/dev/null || [ ! -d "$modules/typescript-eslint" ]; then
	echo 'typescript: skipped, ESLint is not installed; run make deps-typescript'
	[ -z "${CI:-}" ]
	exit
fi
code=0
[ "$(cat examples/typescript/src/*.ts | wc -l)" -lt 600 ] || { echo 'typescript: the package has 600 lines or more'; code=1; }
NODE_PATH=$modules node "$modules/eslint/bin/eslint.js" --max-warnings 0 -c tests/typescript/eslint.config.cjs \
	examples/typescript/src examples/typescript/tests tests/disruptions/jobs.ts tests/bench/steady/driver.cjs || code=1
exit $code
