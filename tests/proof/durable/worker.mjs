// SPDX-License-Identifier: MIT
// worker.mjs ADDRESS EFFECTS_FILE: the TypeScript worker of the proof for durable jobs.
// An order's payload is {"n":N}. DTSS_TYPESCRIPT is the folder into which make has compiled the package.
import { randomInt } from "node:crypto";
import { openSync, writeSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";

const entry = resolve(process.env.DTSS_TYPESCRIPT, "examples/typescript/src/index.js");
const { Client, Fatal, StepFailed, TimeoutError } = createRequire(import.meta.url)(entry);

const [url, effectsFile] = process.argv.slice(2);
const dtss = new Client({ url }), effects = openSync(effectsFile, "a");

function effect(text) {
  writeSync(effects, `${text}\n`);
}

function part({ n, i }, job) {
  effect(`part ${n} ${i} ${job.id}`);
  return n * 10 + i;
}

function reserve(n) {
  const token = randomInt(1e9);
  effect(`reserve ${n} ${token}`);
  return token;
}

function charge(n) {
  effect(`charge ${n}`);
  if (n % 4 === 0) throw new Error("declined");
}

async function expectTimeout(job) {
  try {
    await job.receive("never", { timeout: 50 });
  } catch (error) {
    if (error instanceof TimeoutError) return;
    throw error;
  }
  throw new Fatal("a message that was never sent has arrived");
}

async function shipOrRefund(job, n, token) {
  try {
    await job.step("charge", () => charge(n), { retries: 1, backoff: 20 });
  } catch (error) {
    if (!(error instanceof StepFailed)) throw error;
    await job.step("refund", () => effect(`refund ${n} ${token}`));
    return 0;
  }
  await job.step("ship", () => effect(`ship ${n} ${token}`));
  return 1;
}

async function order({ n }, job) {
  const token = await job.step("reserve", () => reserve(n)), client = dtss.forJob(job);
  await job.sleep(50);
  const parts = await client.submitMany("part", [0, 1, 2].map((i) => ({ n, i })), { retry: { lost_max: 1000 } });
  const sum = (await client.results(parts)).reduce((total, value) => total + value);
  const a = await job.receive("add"), b = await job.receive("add");
  await expectTimeout(job);
  const outcome = await shipOrRefund(job, n, token);
  await job.sleep(20);
  return [token, sum, a, b, outcome];
}

const worker = dtss.work({ part, order: { durable: true, handler: order } }, { concurrency: 8 });
console.log("ready");
await worker;
