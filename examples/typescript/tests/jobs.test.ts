// SPDX-License-Identifier: MIT
// What clients and handlers can do with a job, and large integers.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { Client, type Job, type Progress, Snooze } from "../src/index.js";
import { type Jobs, SHORT_LEASES, scenario, setUp, stopped, work } from "./scenario.js";
import { directory, proxy, scheduler, until } from "./scheduler.js";

scenario("progress is sent when it changes, and may have fractions", async (t) => {
  const { server, client } = await setUp(t);
  const id = await client.submit("any", null), jobs: Job[] = [];
  let extensions = 0;
  const url = await proxy(t, server.url, (body) => body.includes("progress") && ++extensions < 0);
  const any = (_: unknown, job: Job) => (jobs.push(job), stopped(job));
  const { errors } = work(t, new Client<Jobs>({ url }), { any });
  await until(() => jobs.length);
  const shows = (shown: Progress) => until(async () => isDeepStrictEqual((await client.info(id)).progress, shown));
  const startedAt = performance.now();
  jobs[0].progress = { done: 0.29, total: 1, message: "a" };
  await shows({ done: 29, total: 100, message: "a" });
  jobs[0].progress.done = 0.5;
  await shows({ done: 50, total: 100, message: "a" });
  jobs[0].progress = { done: 300.5, total: 200, message: "é".repeat(200) };
  await shows({ done: 300, total: 300, message: "é".repeat(127) });
  assert.ok(performance.now() - startedAt < 10_000, "three regular extensions take longer");
  assert.deepEqual([extensions, errors], [3, []]);

  jobs[0].progress = { done: -1 };
  await until(() => errors.length);
  assert.match(errors.join(), /the progress was not recorded: progress.done/);
  assert.equal(jobs[0].signal.aborted, false);
});

scenario("a client reads and cancels a job", async (t) => {
  const { client } = await setUp(t, SHORT_LEASES), reasons: string[] = [];
  const [running, waiting] = await client.submitMany("any", [1, 2]);
  assert.equal((await client.info(running)).state, "ready");
  work(t, client, { any: async (_, job) => ((job.progress = { done: 1 }), reasons.push(await stopped(job))) });
  await until(async () => (await client.info(running)).progress);
  assert.deepEqual([await client.cancel(waiting), await client.cancel(waiting)], [true, false]);
  assert.equal(await client.cancel(running), true);
  await assert.rejects(client.result(running), { name: "JobFailed", state: "cancelled" });
  await until(() => reasons.length);
  assert.deepEqual([reasons, (await client.info(waiting)).state], [["cancel"], "cancelled"]);
  await assert.rejects(client.info(99), { code: "NOT_FOUND" });
  await assert.rejects(client.cancel(99), { code: "NOT_FOUND" });
});

scenario("a cancellation whose response is lost reports that it took effect", async (t) => {
  const { server, client } = await setUp(t);
  let requests = 0;
  const lossy = new Client({ url: await proxy(t, server.url, () => ++requests < 2) });
  assert.equal(await lossy.cancel(await client.submit("any", null)), true);
});

scenario("a snooze uses no retry", async (t) => {
  const { server, client } = await setUp(t), delays = [0, 1.5, 3_600_000];
  const id = await client.submit("any", null, { retry: { attempts_max: 1 } });
  const { errors } = work(t, client, { any: () => Promise.reject(new Snooze(delays.shift()!)) });
  await until(async () => (await server.task(id)).attempts?.[2]?.state === "ended");
  const { state, failed_count = 0, attempts } = await server.task(id);
  assert.deepEqual([state, failed_count, attempts[2].delay_ms, errors], ["delayed", 0, 3_600_000, []]);
});

scenario("failures omits the attempts that used no retry", async (t) => {
  const { client } = await setUp(t), seen: number[] = [];
  const id = await client.submit("any", null, { retry: { attempts_max: 3, backoff_ms_min: 1 } });
  const any = async (_: unknown, job: Job) => {
    if (seen.push(await client.failures(job)) < 4) throw seen.length === 1 ? new Snooze(0) : new Error("again");
    return seen;
  };
  work(t, client, { any });
  assert.deepEqual(await client.result(id), [0, 0, 1, 2]);
});

scenario("each attempt has its fencing token", async (t) => {
  const { client } = await setUp(t), fences: unknown[] = [];
  const id = await client.submit("any", null);
  work(t, client, { any: (_, job) => fences.push(job.fence) > 1 || Promise.reject(new Snooze(0)) });
  await client.result(id);
  assert.deepEqual(fences, (await client.info(id)).attempts?.map(({ fence }) => fence));
});

scenario("a handler submits for its job's owner", async (t) => {
  const root = "root-secret-of-some-length", file = `${directory()}/token`;
  writeFileSync(file, root, { mode: 0o600 });
  const { url, api } = await scheduler(t, "", "--token-file", file);
  const login = async (name: string, role: string) => {
    const { token } = await api<{ token: string }>("/tokens", "POST", JSON.stringify({ name, role }), root);
    return new Client<Jobs>({ url, token });
  };
  const app = await login("app", "submitter"), worker = await login("shop", "worker"), clients: Client<Jobs>[] = [];
  const any = async (_: unknown, job: Job) => {
    assert.ok(job.token && !JSON.stringify(job).includes(job.token));
    clients.push(worker.forJob(job));
    await assert.rejects(worker.submit("any", null), { code: "DENIED" });
    return clients[0].submit("add", { a: 1, b: 2 }, { queue: "other" });
  };
  work(t, worker, { any }, { name: "shop", queues: ["default"] });
  const child = await app.result(await app.submit("any", null));
  assert.equal((await app.info(child as number)).owner, "app");
  await assert.rejects(clients[0].submit("any", null), { status: 401 });
});

const LARGE = '{"id":1234567890123456789,"low":[-9007199254740993,9007199254740991,0.12345678901234567],' +
  '"text":"\\\\\\" 1234567890123456789\\\\"}';

scenario("large integers arrive unchanged", async (t) => {
  const { server, client } = await setUp(t);
  const { id } = await server.api<{ id: number }>("/tasks", "POST", `{"handler":"any","args":${LARGE}}`);
  const { errors } = work(t, client, { any: (args, job) => job.dependencies[0]?.result ?? args });
  const low = [-9007199254740993n, 9007199254740991, 0.12345678901234566];
  const value = { id: 1234567890123456789n, low, text: '\\" 1234567890123456789\\' };
  assert.deepEqual(await client.result(id), value);
  assert.deepEqual(await client.result(await client.submit("any", null, { after: [id] })), value);
  for (const args of [10n ** 30n, 2 ** 60, [-(2 ** 53), 1e21, 2n ** 60n], [10n ** 18n, '"'.repeat(400_000)]])
    assert.deepEqual(await client.result(await client.submit("any", args)), args);
  assert.equal(await new Client({ url: server.url, bigint: false }).result(await client.submit("any", 2n ** 60n)), 2n ** 60n);
  assert.deepEqual(errors, []);
});
