// SPDX-License-Identifier: MIT
// The hooks for a job's start, success and failure.
import assert from "node:assert/strict";
import { Client, Fatal, type Hooks, type Job, RetryAfter, Snooze, Stopped } from "../src/index.js";
import { type Jobs, SHORT_LEASES, add, scenario, setUp, stopped, work } from "./scenario.js";
import { gateway, until } from "./scheduler.js";

const TWICE = { retry: { attempts_max: 2, backoff_ms_min: 1 } };
const fail = () => Promise.reject(new Error("no"));

/** Return hooks, and a function that waits for so many outcomes and returns them. */
function observe() {
  const seen: unknown[][] = [];
  const hooks: Hooks = {
    onSuccess: ({ result }) => seen.push(["success", result]),
    onFailure: ({ error, willRetry }) => seen.push([error instanceof Stopped ? error.reason : (error as Error).name, willRetry]),
  };
  return { hooks, outcomes: async (count: number) => (await until(() => seen.length >= count), seen) };
}

scenario("hooks see each job once, also with prefetching", async (t) => {
  const { client } = await setUp(t), seen: string[] = [];
  const ids = await client.submitMany("any", Array.from({ length: 200 }, (_, i) => i), { retry: { attempts_max: 1 } });
  const { errors } = work(t, client, { any: (n) => (n === 150 ? fail() : n) }, {
    prefetch: 16,
    onStart: ({ job, handler, args }) => seen.push(`${job.id} ${handler} ${args}`),
    onSuccess: ({ job, result }) => seen.push(`${job.id} = ${result}`),
    onFailure: ({ job, error, willRetry }) => seen.push(`${job.id} ${error} ${willRetry}`),
  });
  await until(() => seen.length >= 400);
  const expected = ids.flatMap((id, n) => [`${id} any ${n}`, n === 150 ? `${id} Error: no false` : `${id} = ${n}`]);
  assert.deepEqual([seen.sort(), errors], [expected.sort(), []]);
});

scenario("the failure hook says whether the job will be retried", async (t) => {
  const { client } = await setUp(t), { hooks, outcomes } = observe();
  const thrown = [new Snooze(0), new Error(), new RetryAfter(1), new Fatal()];
  work(t, client, { any: (_, job) => Promise.reject(thrown[job.attempt - 1]), add: fail }, hooks);
  await client.submit("any", null, { retry: { attempts_max: 9, backoff_ms_min: 1 } });
  assert.deepEqual((await outcomes(4)).splice(0), [["Snooze", true], ["Error", true], ["RetryAfter", true], ["Fatal", false]]);
  await client.submit("add", { a: 1, b: 2 }, TWICE);
  assert.deepEqual(await outcomes(2), [["Error", true], ["Error", false]]);
});

scenario("a failure that is repeated after its retry and a restart gets the same verdict for the hook", async (t) => {
  const { server, client } = await setUp(t), { hooks, outcomes } = observe();
  let isCut = true;
  const url = await gateway(t, server.url, (path) =>
    (isCut && path.endsWith("/fail") ? { status: 503, isLate: true } : undefined));
  const id = await client.submit("any", null, TWICE);
  work(t, new Client<Jobs>({ url }), { any: (_, job) => Promise.reject(job.attempt > 1 ? new TypeError() : new Error()) },
    { ...hooks, concurrency: 2 });
  await until(async () => (await server.task(id)).state === "failed");
  await server.kill();
  await server.restart();
  isCut = false;
  assert.deepEqual((await outcomes(2)).sort(), [["Error", true], ["TypeError", false]]);
});

scenario("a timeout and a cancellation reach the failure hook, even if the handler returns", async (t) => {
  const { client } = await setUp(t, SHORT_LEASES), { hooks, outcomes } = observe();
  const any = async (cancels: unknown, job: Job) => {
    await Promise.all([stopped(job), cancels && client.cancel(job.id)]);
    if (job.attempt === 2) job.signal.throwIfAborted();
  };
  work(t, client, { any }, hooks);
  await client.submit("any", false, { ...TWICE, timeout_ms: 100 });
  await outcomes(2);
  await client.submit("any", true, TWICE);
  assert.deepEqual(await outcomes(3), [["timeout", true], ["timeout", false], ["cancel", false]]);
});

scenario("a handler that never returns reaches the failure hook", async (t) => {
  const { client } = await setUp(t, `${SHORT_LEASES}kill_grace_ms = 100\n`), { hooks, outcomes } = observe();
  work(t, client, { any: () => new Promise(() => {}) }, hooks);
  await client.submit("any", null, { retry: { attempts_max: 1 }, timeout_ms: 100 });
  assert.deepEqual(await outcomes(1), [["timeout", false]]);
});

scenario("a lost lease and a shutdown reach the failure hook", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES), { hooks, outcomes } = observe();
  let isCut = false, attempt = 0;
  const url = await gateway(t, server.url, () => (isCut ? { status: 503 } : undefined));
  const id = await client.submit("any", null, TWICE);
  const any = async (_: unknown, job: Job) => {
    isCut = (attempt = job.attempt) === 1;
    await stopped(job);
    job.signal.throwIfAborted();
  };
  const { stop } = work(t, new Client<Jobs>({ url }), { any }, hooks);
  await until(async () => (await server.task(id)).lost_count);
  isCut = false;
  await until(() => attempt > 1);
  await stop();
  assert.deepEqual(await outcomes(2), [["lost", true], ["shutdown", true]]);
});

scenario("a result that cannot be stored reaches only the failure hook", async (t) => {
  const { client } = await setUp(t), { hooks, outcomes } = observe();
  work(t, client, { any: () => "x".repeat(3_000_000) }, hooks);
  await client.submit("any", null, TWICE);
  assert.deepEqual(await outcomes(1), [["DtssError", false]]);
});

scenario("a hook that throws, rejects or hangs changes no outcome and holds no slot", async (t) => {
  const throws = () => assert.fail("no"), hangs = () => new Promise(() => {});
  for (const hook of [throws, fail, hangs]) {
    const { client } = await setUp(t);
    const failing = await client.submit("any", null, { retry: { attempts_max: 1 } });
    const sum = await client.submit("add", { a: 1, b: 2 });
    const { errors, stop } = work(t, client, { add, any: fail }, { onStart: hook, onSuccess: hook, onFailure: hook });
    assert.equal(await client.result(sum), 3);
    assert.equal((await client.info(failing)).state, "failed");
    await stop();
    const calls = [[failing, "onStart"], [failing, "onFailure"], [sum, "onStart"], [sum, "onSuccess"]];
    const unfinished = ["the shutdown has ended before all hooks had finished (unfinished calls: 4)"];
    assert.deepEqual(errors, hook === hangs ? unfinished : calls.map(([id, name]) => `job ${id}: the hook ${name} failed: no`));
  }
});

scenario("many workers can share a signal without a warning", async (t) => {
  const { client } = await setUp(t), shutdown = new AbortController(), warnings: Error[] = [];
  const note = (warning: Error) => warnings.push(warning);
  process.on("warning", note);
  t.after(() => process.off("warning", note));
  const workers = Array.from({ length: 12 }, () => client.work({ any: () => 1 }, { signal: shutdown.signal }));
  await client.result(await client.submit("any", 0));
  shutdown.abort();
  await Promise.all(workers);
  assert.deepEqual(warnings.filter(({ name }) => name === "MaxListenersExceededWarning"), []);
});
