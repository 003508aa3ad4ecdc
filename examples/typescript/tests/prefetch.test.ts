// SPDX-License-Identifier: MIT
// Workers that hold jobs beyond their slots.
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { Client, type WorkOptions } from "../src/index.js";
import { type Jobs, add, scenario, setUp, work } from "./scenario.js";
import { gateway, proxy, until } from "./scheduler.js";

const SUMS = Array.from({ length: 50 }, (_, a) => ({ a, b: 1 }));

/** Start a worker whose only slot is blocked, and which holds the two jobs `held`. `ran` lists the arguments of "any". */
async function holding(t: TestContext, options: WorkOptions = {}, jobOptions = {}) {
  for (;;) {
    const { server, client } = await setUp(t), ran: unknown[] = [];
    let open = () => {};
    const gate = new Promise<void>((resolve) => (open = resolve));
    await client.submitMany("add", SUMS);
    await client.submit("any", "gate");
    const held = await client.submitMany("any", ["first", "second"], jobOptions);
    const any = (name: unknown) => (ran.push(name), name === "gate" ? gate : name);
    const worker = work(t, client, { add, any }, { prefetch: 8, ...options });
    await until(() => ran.length);
    if ((await server.task(held[1])).state === "leased") return { server, client, ran, held, open, ...worker };
    open(); // The machine was too slow for the scheduler to prefetch.
    await worker.stop();
  }
}

scenario("jobs start once and in order, also after a stall, with fewer requests than jobs", async (t) => {
  const { server, client } = await setUp(t), ran: number[] = [], numbers = Array.from({ length: 1000 }, (_, i) => i);
  let requests = 0;
  const url = await gateway(t, server.url, () => void requests++);
  await client.submitMany("any", numbers);
  // After a blocked event loop, the worker returns its jobs while the next ones are on their way.
  const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  const any = (n: unknown) => block(ran.push(n as number) % 300 ? 0 : 1100);
  const { errors, stop } = work(t, new Client<Jobs>({ url }), { any }, { prefetch: 64 });
  await until(() => ran.length >= numbers.length);
  await stop();
  assert.deepEqual([ran, errors], [numbers, []]);
  assert.ok(requests < numbers.length, `${requests} requests`);
});

scenario("a job is held for a second at most, and its timeout has not begun", async (t) => {
  const { server, client, held, open } = await holding(t, {}, { timeout_ms: 900 });
  await until(async () => (await server.task(held[1])).state === "ready");
  open();
  assert.equal(await client.result(held[1]), "second");
  assert.equal((await server.task(held[1])).attempts.length, 1);
});

scenario("a cancelled job does not start", async (t) => {
  const { client, ran, held, open } = await holding(t);
  await client.cancel(held[0]);
  open();
  await client.result(held[1]);
  assert.deepEqual(ran, ["gate", "second"]);
});

scenario("the jobs of a paused queue do not start", async (t) => {
  const { server, client, ran, open } = await holding(t);
  await server.api("/queues/default/pause", "POST");
  open();
  await client.result(await client.submit("any", "other", { queue: "other" }));
  assert.deepEqual(ran, ["gate", "other"]);
});

scenario("a graceful stop gives the held jobs back without using an attempt", async (t) => {
  const { server, client, ran, held, open, stop, errors } = await holding(t, { graceMs: 60_000 });
  const stopping = stop();
  await until(async () => (await server.task(held[1])).state === "ready");
  await server.api("/queues/default/pause", "POST"); // The open request could otherwise bring a job for the free slot.
  open();
  await stopping;
  assert.deepEqual([ran, errors], [["gate"], []]);
  await server.api("/queues/default/resume", "POST");
  work(t, client, { any: (_, job) => job.attempt });
  assert.deepEqual(await Promise.all(held.map((id) => client.result(id))), [1, 1]);
});

scenario("the leases of a lost response do not occupy the worker's slots", async (t) => {
  const { server, client } = await setUp(t, "lease_ms = 600000\n");
  let requests = 0;
  const url = await proxy(t, server.url, () => ++requests === 1);
  const [lost, next] = await client.submitMany("add", SUMS.slice(0, 2));
  work(t, new Client<Jobs>({ url }), { add }, { prefetch: 8 });
  assert.equal(await client.result(next), 2);
  assert.notEqual((await server.task(lost)).state, "succeeded");
});

scenario("a worker does not prefetch by default", async (t) => {
  const { server, client } = await setUp(t), bodies: string[] = [];
  const url = await gateway(t, server.url, (_, body) => void bodies.push(body));
  const ids = await client.submitMany("add", SUMS);
  work(t, new Client<Jobs>({ url }), { add });
  assert.equal(await client.result(ids[49]), 50);
  assert.deepEqual(bodies.filter((body) => /"(slots|prefetch|started|returned|duration_ms)"/.test(body)), []);
});

scenario("prefetch is checked, and is cut to the scheduler's limit", async (t) => {
  const { client } = await setUp(t);
  for (const prefetch of [-1, 1.5, 1001]) await assert.rejects(async () => client.work({ add }, { prefetch }), RangeError);
  work(t, client, { add }, { concurrency: 500, prefetch: 1000 });
  assert.equal(await client.result(await client.submit("add", { a: 1, b: 2 })), 3);
});
