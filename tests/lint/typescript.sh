#!/bin/sh
# SPDX-License-Identifier: MIT
# typescript.sh: ESLint finds nothing in the TypeScript package and its tests.
set -u
modules=${TOOLS:-$PWD/${BUILD:-build}/tools}/node/node_modules
if ! command -v node >/dev/null || [ ! -d "$modules/typescript-eslint" ]; then
	echo 'typescript: skipped, ESLint is not installed; run make deps-typescript'
	[ -z "${CI:-}" ]
	exit
fi
NODE_PATH=$modules node "$modules/eslint/bin/eslint.js" --max-warnings 0 -c tests/clients/typescript/eslint.config.cjs \
	examples/typescript/src examples/typescript/tests tests/faults/disruptions/*.ts tests/bench/steady/driver.cjs tests/bench/durable/driver.cjs tests/proof/durable/worker.mjs \
	examples/typescript/prepare.cjs tests/clients/typescript/package.test.cjs tests/clients/interop/*.ts
