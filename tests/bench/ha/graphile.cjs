// SPDX-License-Identifier: MIT
// Usage: node graphile.cjs URL JOBS PROCESSES
// Fills a graphile-worker queue with empty jobs, drains it, and prints the seconds that draining took.
"use strict";
const { fork } = require("node:child_process");
const { once } = require("node:events");
const { Logger, runMigrations, runOnce } = require("graphile-worker");
const { Client } = require("pg");

const [connectionString, jobs, processes] = process.argv.slice(2);
const options = {
  logger: new Logger(() => (level, message) => level === "error" && console.error(message)),
  taskList: { empty() {} },
  // These are the settings of the measurements at https://worker.graphile.org/docs/performance.
  preset: {
    worker: {
      connectionString,
      concurrentJobs: 24,
      maxPoolSize: 25,
      localQueue: { size: 500 },
      completeJobBatchDelay: 0,
      failJobBatchDelay: 0,
    },
  },
};

// The time for starting Node.js and loading the modules is not measured.
async function work() {
  process.send("ready");
  await once(process, "message");
  await runOnce(options);
  process.send("done");
}

async function measure() {
  const db = new Client({ connectionString });
  await db.connect();
  await runMigrations(options);
  await db.query(
    `SELECT count(*) FROM graphile_worker.add_jobs(ARRAY(
       SELECT json_populate_record(NULL::graphile_worker.job_spec, '{"identifier": "empty"}')
       FROM generate_series(1, $1::int)))`,
    [jobs],
  );
  await db.query("VACUUM ANALYZE");
  await db.query("CHECKPOINT");
  const workers = Array.from({ length: Number(processes) }, () => fork(__filename, [connectionString]));
  const allReport = () => Promise.all(workers.map((worker) => once(worker, "message")));
  for (const worker of workers) worker.on("exit", (status) => status && process.exit(1));
  await allReport();
  const start = performance.now();
  for (const worker of workers) worker.send("start");
  await allReport();
  const seconds = (performance.now() - start) / 1000;
  const { rows } = await db.query("SELECT count(*)::int AS jobs FROM graphile_worker.jobs");
  if (rows[0].jobs > 0) throw new Error(`${rows[0].jobs} jobs were not completed`);
  for (const worker of workers) worker.kill("SIGKILL");
  await db.query("DROP SCHEMA graphile_worker CASCADE");
  await db.end();
  console.log(seconds);
}

process.on("disconnect", () => process.exit(1));
(jobs ? measure() : work()).catch((error) => {
  console.error(error);
  process.exit(1);
});
