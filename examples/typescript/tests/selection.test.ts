// SPDX-License-Identifier: MIT
// A call reaches the scheduler and the jobs that its caller meant, or fails at once.
import assert from "node:assert/strict";
import { Client, type JobFilter, Manager } from "../src/index.js";
import { type Jobs, scenario, setUp, work } from "./scenario.js";
import { gateway, until } from "./scheduler.js";

const any = (value: unknown) => value as never;
const range = (length: number) => Array.from({ length }, (_, index) => index);

async function ids(jobs: AsyncIterable<{ id: number }>): Promise<number[]> {
  const found = [];
  for await (const { id } of jobs) found.push(id);
  return found;
}

scenario("an undefined or malformed address does not select the default scheduler", async () => {
  assert.throws(() => new Client({ url: undefined }), /url: expected an address, not undefined/);
  for (const url of ["", "host:8080", "http://host:port", "http://a,", null, [undefined]])
    assert.throws(() => new Client({ url: any(url) }), /url: expected http\[s\]:/, `${url}`);
  for (const connection of ["http://jobs:8080", new URL("http://jobs:8080"), null])
    assert.throws(() => new Client(any(connection)), /connection: expected an object such as/);
  assert.throws(() => new Client(any({ host: "jobs", port: 8080 })), /connection: unknown field "host"/);
  assert.doesNotThrow(() => [new Client(), new Client({ token: undefined }), new Client(any({ url: "http://a", own: 1 }))]);
});

scenario("a worker with an empty list of queues does not serve all", async () => {
  const client = new Client<Jobs>({ url: "http://127.0.0.1:1" }), signal = AbortSignal.abort();
  await assert.rejects(client.work({ any: () => 1 }, { queues: [], signal }), /queues: expected at least one queue/);
});

scenario("an undefined filter value is an error, and changes nothing", async (t) => {
  const { client } = await setUp(t), manager = new Manager(client), id = await client.submit("any", 1, { queue: "q", key: "k" });
  for (const field of ["state", "task", "labels", "key", "ids"]) {
    const filter = { queue: "q", [field]: undefined }, error = new RegExp(`filter.${field}: expected .*, not undefined`);
    await assert.rejects(manager.cancelMany(filter), error);
    await assert.rejects(ids(manager.jobs(filter)), error);
  }
  await assert.rejects(manager.removeMany({ queue: "q", until: undefined }), /filter.until/);
  await assert.rejects(manager.findJob("k", { queue: undefined }), /filter.queue/);
  await assert.rejects(ids(manager.jobs(any(Promise.resolve({ queue: "other" })))), /filter: expected a plain object/);
  await assert.rejects(manager.setLimit("db", { concurrency: 1, owner: undefined }), /owner: expected/);
  for (const call of [client.info, client.cancel, client.result])
    await assert.rejects(Reflect.apply(call, client, [""]), /id: expected the ID of a job, not ''/);
  assert.deepEqual([(await client.info(id)).state, await manager.limits()], ["ready", []]);
});

scenario("removing each failed job leaves a retry that has succeeded", async (t) => {
  const { client } = await setUp(t), manager = new Manager(client);
  const id = await client.submit("any", null);
  work(t, client, { any: (_, job) => job.id !== id || Promise.reject(new Error("no")) });
  await until(async () => (await client.info(id)).state === "failed");
  const retry = await manager.retry(id);
  await client.result(retry);
  assert.equal(await client.cancel(id), false);
  for await (const job of manager.jobs({ state: "failed" })) await manager.remove(job.id);
  assert.deepEqual(await ids(manager.jobs()), [retry]);
});

scenario("a list by finish time continues after its jobs have been removed", async (t) => {
  const { server, client } = await setUp(t), manager = new Manager(client), until = new Date(Date.now() + 3_600_000);
  for (const cursor of ["17", "5.0", "-5.1", "5.1x"])
    assert.equal((await server.api<{ field: string }>(`/tasks?since=1h&cursor=${cursor}`)).field, "cursor");
  for (const order of ["newest", "oldest"] as const) {
    const submitted = await client.submitMany("any", range(101)), seen = [];
    await manager.cancelMany({ task: "any" });
    for await (const { id } of manager.jobs({ until }, { order })) {
      if (seen.push(id) % 100 === 0) await manager.removeMany({ ids: seen });
    }
    assert.deepEqual(seen.sort((a, b) => a - b), submitted);
    assert.equal((await manager.removeMany({ task: "any" })).done, 1);
  }
});

scenario("a filter can have 500 IDs", async (t) => {
  const { client } = await setUp(t), manager = new Manager(client), submitted = await client.submitMany("any", range(300));
  const [spared, ...selected] = submitted, missing = range(200).map((index) => 2 ** 40 - 1 - index);
  const filter: JobFilter<"any"> = { ids: [...missing, ...[...selected].reverse(), selected[0]], task: "any" };
  assert.deepEqual(await ids(manager.jobs(filter, { order: "oldest" })), selected);
  assert.deepEqual(await ids(manager.jobs(filter)), [...selected].reverse());
  assert.deepEqual(await manager.cancelMany(filter, { dryRun: true }), { found: 299, done: 0, left: 0 });
  assert.deepEqual(await manager.cancelMany(filter), { found: 299, done: 299, left: 0 });
  assert.deepEqual(await manager.removeMany(filter), { found: 299, done: 299, left: 0 });
  assert.deepEqual(await ids(manager.jobs()), [spared]);
  await assert.rejects(manager.cancelMany({ ids: range(501) }), /filter.ids: expected 1 to 500 job IDs/);
});

scenario("a request that is too large fails at once", async (t) => {
  const { server } = await setUp(t), statuses: number[] = [];
  let requests = 0;
  const url = await gateway(t, server.url, () => (requests++, statuses.length ? { status: statuses[0] } : undefined));
  const behind = new Client<Jobs>({ url }), id = await behind.submit("add", { a: 1, b: 2 });
  await assert.rejects(new Manager(behind).findJob("k".repeat(3000), {}, { timeoutMs: 500 }), { status: 414 });
  for (statuses[0] of [414, 431]) await assert.rejects(behind.info(id, { timeoutMs: 500 }), { code: "TOO_BIG" });
  assert.equal(requests, 4);
});
