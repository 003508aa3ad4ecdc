#!/bin/sh
# SPDX-License-Identifier: MIT
# web.sh: tsc checks the JSDoc types of the web UI, and ESLint checks its style.
set -u
modules=${TOOLS:-$PWD/${BUILD:-build}/tools}/node/node_modules
if ! command -v node >/dev/null || [ ! -d "$modules" ]; then
	echo 'web: skipped, TypeScript and ESLint are not installed; run make deps-web'
	[ -z "${CI:-}" ]
	exit
fi
code=0
node "$modules/typescript/bin/tsc" --pretty false -p tests/system/web/tsconfig.json || code=1
NODE_PATH=$modules node "$modules/eslint/bin/eslint.js" --max-warnings 0 -c tests/system/web/eslint.config.cjs examples/dtssd/web || code=1
exit $code
