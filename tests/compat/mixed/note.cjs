// SPDX-License-Identifier: MIT
// node note.cjs PACKAGE URL: a worker of the TypeScript package for the jobs of ledger.py, which the argument names.
const { appendFileSync, existsSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

const [packagePath, url] = process.argv.slice(2);
const { Client } = require(packagePath);

async function note(name) {
  appendFileSync("runs", `${name}\n`);
  while (name.includes("long") && !existsSync("gate")) await sleep(20);
}

new Client({ url }).work({ note }, { concurrency: 2, prefetch: 8 });
