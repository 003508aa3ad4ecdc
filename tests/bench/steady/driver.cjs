// SPDX-License-Identifier: MIT
// The Node.js driver of make bench-steady: driver.cjs QUEUE ROLE ADDRESS. ledger.py describes its roles and its input.
// Node.js cannot map the ledger, so it reads and writes the file.
const fs = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

const BATCH_MAX = 1000, PLAN_FIELDS = 7, ENTRY_FIELDS = 5;
const SUBMITTED = 0, RETURNED = 1, STARTED = 2, ENDED = 3;
const now = process.hrtime.bigint, offset = (job, field) => 8 * (PLAN_FIELDS + job * ENTRY_FIELDS + field);

function read(position, count) {
  const values = new BigInt64Array(count);
  fs.readSync(0, values, 0, 8 * count, position);
  return Array.from(values, Number);
}

function write(job, field, ...values) {
  fs.writeSync(0, BigInt64Array.from(values), 0, 8 * values.length, offset(job, field));
}

const [jobs, threads, producers, jobUs, pauseUs, lengthUs, logs] = read(0, PLAN_FIELDS);
const runs = new BigInt64Array(jobs);

async function runJob(payload, attempt) {
  const job = Number(payload), started = now();
  if (logs) attempt.log("processing", payload);
  if (jobUs) await sleep(jobUs / 1000);
  write(job, STARTED, started, now(), ++runs[job]);
}

function newJob(job) {
  write(job, SUBMITTED, now());
  return String(job).padStart(100, "0");
}

const queues = {
  dtss(address, prefetch = 0) {
    const { Client } = require(`${process.env.DTSS_TYPESCRIPT}/examples/typescript/src/index.js`);
    const client = new Client({ url: address.replace("dtss:", "http:") });
    return {
      submit: (payload) => client.submit("job", payload),
      submitMany: (payloads) => client.submitMany("job", payloads),
      work: () => client.work({ job: runJob }, { concurrency: threads, prefetch }),
    };
  },
  "dtss-prefetch": (address) => queues.dtss(address, 128),
  // BullMQ has its defaults, so it keeps finished jobs, as libdtss does.
  bullmq(port) {
    const { Queue, Worker } = require("bullmq");
    const connection = { host: "127.0.0.1", port: Number(port) }, queue = new Queue("jobs", { connection });
    return {
      submit: (payload) => queue.add("job", payload),
      submitMany: (payloads) => queue.addBulk(payloads.map((data) => ({ name: "job", data }))),
      work: () => new Worker("jobs", (job) => runJob(job.data), { connection, concurrency: threads, autorun: false }).run(),
    };
  },
};

const roles = {
  work: (queue) => queue.work(),
  async fill(queue) {
    for (let first = 0; first < jobs; first += BATCH_MAX)
      await queue.submitMany(Array.from({ length: Math.min(BATCH_MAX, jobs - first) }, (_, i) => newJob(first + i)));
  },
  async produce(queue) {
    await queue.submit(newJob(0));
    while (!read(offset(0, ENDED), 1)[0]) await sleep(1);
    const until = now() + BigInt(lengthUs) * 1000n;
    let next = 1;
    await Promise.all(Array.from({ length: producers }, async () => {
      while (next < jobs && now() <= until) {
        const job = next++;
        await queue.submit(newJob(job));
        write(job, RETURNED, now());
        if (pauseUs) await sleep(pauseUs / 1000);
      }
    }));
  },
};

const [name, role, address] = process.argv.slice(2);
roles[role](queues[name](address)).then(() => process.exit(0));
