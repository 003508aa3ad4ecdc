// SPDX-License-Identifier: MIT
// Each management call: alone, with a token that lacks the right, and with a response that is lost in a failover.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import type { TestContext } from "node:test";
import { Client, Fatal, type Job, Manager } from "../src/index.js";
import { type Jobs, add, scenario, setUp, work } from "./scenario.js";
import { directory, gateway, mock, scheduler, until } from "./scheduler.js";

const ADMIN = "0123456789abcdef0123456789abcdef", YEARLY = "0 0 1 1 *", LATER = { not_before: "+1h" };
const NAME = "../a/b.c ü+%2F?&#日本😀";
const names = (list: { name: string }[]) => list.map(({ name }) => name);

async function ids(jobs: AsyncIterable<{ id: number }>): Promise<number[]> {
  const found = [];
  for await (const { id } of jobs) found.push(id);
  return found;
}

/** Start a scheduler with tokens. Jobs 1 to 4 are cancelled, and jobs 5 to 7 are delayed. Each has a key such as "k1". */
async function prepare(t: TestContext) {
  const file = `${directory()}/token`;
  writeFileSync(file, ADMIN, { mode: 0o600 });
  const server = await scheduler(t, "", "--token-file", file);
  const client = new Client<Jobs>({ url: server.url, token: ADMIN }), admin = new Manager(client);
  const numbers = [1, 2, 3, 4, 5, 6, 7];
  await client.submitMany("any", numbers, { ...LATER, queue: "q", perJob: numbers.map((number) => ({ key: `k${number}` })) });
  await admin.cancelMany({ ids: [1, 2, 3, 4] });
  const clientOf = async (role: string) => {
    const { token } = await server.api<{ token: string }>("/tokens", "POST", JSON.stringify({ name: role, role }), ADMIN);
    return new Client<Jobs>({ url: server.url, token });
  };
  return { server, admin, clientOf };
}

type Step = (manager: Manager<Jobs>) => Promise<unknown>;
const queue = (field: string): Step => async (m) => (await m.queues()).find(({ name }) => name === "q")?.[field];
const schedule = (field: string): Step => async (m) => (await m.scheduleInfo(NAME))?.[field];
const state = (key: string): Step => async (m) => (await m.findJob(key))?.state;
const all: Step = (m) => ids(m.jobs()), workers: Step = (m) => m.workers();
const payload: Step = async (m) => String(await m.payload(6));
const schedules: Step = async (m) => names(await m.listSchedules());

/** The calls run in this order. Each row has a call and its result, and for a change, a query and its result afterwards. */
const CALLS: [call: Step, result: unknown, query?: Step, after?: unknown][] = [
  [async (m) => (await m.queues()).map(({ tasks }) => [tasks.cancelled, tasks.delayed, tasks.failed]), [[4, 3, 0]]],
  [workers, []],
  [(m) => ids(m.jobs({ state: "delayed" })), [7, 6, 5]],
  [async (m) => (await m.findJob("k2"))?.id, 2],
  [(m) => m.pause("q"), undefined, queue("paused"), true],
  [(m) => m.resume("q"), undefined, queue("paused"), false],
  [(m) => m.setQueue("q", { concurrency: 3 }), undefined, queue("concurrency"), 3],
  [(m) => m.setLimit("db", { rate: "5/s" }), undefined, async (m) => (await m.limits("db"))[0].rate, "5/s"],
  [async (m) => (await m.limits()).map(({ key }) => key), ["db"]],
  [(m) => m.remove(1), undefined, all, [7, 6, 5, 4, 3, 2]],
  [(m) => m.promote(5), undefined, state("k5"), "ready"],
  [(m) => m.retry(2), 8, all, [8, 7, 6, 5, 4, 3, 2]],
  [async (m) => (await m.retryMany({ ids: [3] })).left, 0, all, [9, 8, 7, 6, 5, 4, 3, 2]],
  [async (m) => (await m.removeMany({ key: "k4" })).left, 0, all, [9, 8, 7, 6, 5, 3, 2]],
  [payload, "6"],
  [async (m) => (await m.cancelMany({ key: "k7" })).left, 0, state("k7"), "cancelled"],
  [(m) => m.schedule(NAME, YEARLY, "add", { a: 1, b: 2 }), undefined, schedule("dynamic"), true],
  [schedules, [NAME]],
  [schedule("cron"), YEARLY],
  [(m) => m.pauseSchedule(NAME), undefined, schedule("paused"), true],
  [(m) => m.runSchedule(NAME), 10, schedule("runs"), 1],
  [(m) => m.resumeSchedule(NAME), undefined, schedule("paused"), false],
  [(m) => m.unschedule(NAME), true, (m) => m.listSchedules(), []],
];

scenario("each management call works, but not for a token that lacks the right", async (t) => {
  const { server, admin, clientOf } = await prepare(t), stranger = new Manager(new Client<Jobs>({ url: server.url, token: "x" }));
  const reader = new Manager(await clientOf("reader")), worker = new Manager(await clientOf("worker"));
  for (const [call, result, query, after] of CALLS) {
    await assert.rejects(call(stranger), { status: 401 }, `${call}`);
    if (call === workers || call === schedules) assert.deepEqual(await call(worker), []);
    else await assert.rejects(call(worker), { code: call === payload ? "NOT_FOUND" : "DENIED" }, `${call}`);
    if (query || call === payload) await assert.rejects(call(reader), { code: "DENIED" }, `${call}`);
    assert.deepEqual([await call(admin), await query?.(admin)], [result, after], `${call}`);
  }
});

scenario("each management call acts once if the scheduler dies before its response arrives", async (t) => {
  const { server, admin } = await prepare(t);
  let { kill } = server, isArmed = false;
  for (const [call, result, query, after] of CALLS) {
    // The first address executes the request. It then dies, and a new process takes over the store behind the second one.
    const dying = await mock(t, async (request, response) => {
      const { method, url = "" } = request, chunks = [];
      for await (const chunk of request) chunks.push(chunk);
      const headers = Object.entries(request.headers).filter(([name]) => /^(authoriz|idempot)/.test(name)) as [string, string][];
      const reply = await fetch(server.url + url, { method, headers, body: chunks.length ? Buffer.concat(chunks) : undefined });
      const text = await reply.text(), isPreparation = query && (method === "GET" || url.includes("dry_run"));
      if (isPreparation) return void response.writeHead(reply.status, { "content-type": "application/json" }).end(text);
      await kill();
      ({ kill } = await server.restart());
      isArmed = false;
      response.destroy();
    });
    isArmed = true;
    const manager = new Manager(new Client<Jobs>({ url: [dying, server.url], token: ADMIN }));
    assert.deepEqual([await call(manager), await query?.(admin), isArmed], [result, after, false], `${call}`);
  }
});

scenario("a repeated bulk retry selects neither a retry that has failed again nor a newer job", async (t) => {
  const { server, client } = await setUp(t), manager = new Manager(client);
  const failed = async () => (await ids(manager.jobs({ state: "failed" }))).length;
  work(t, client, { any: () => Promise.reject(new Fatal("no")) });
  await client.submitMany("any", [1, 2]);
  await until(async () => (await failed()) === 2);
  let changes = 0, isAway = true;
  const url = await gateway(t, server.url, (path) =>
    !path.includes("dry_run") && isAway ? { status: 502, isLate: changes++ === 0 } : undefined);
  const retrying = new Manager(new Client<Jobs>({ url })).retryMany({ state: "failed" });
  await until(async () => (await failed()) === 4);
  await client.submit("any", 3);
  await until(async () => (await failed()) === 5);
  isAway = false;
  await retrying;
  assert.deepEqual(await ids(manager.jobs()), [5, 4, 3, 2, 1]);
});

scenario("a bulk call follows next to the end, and removal repeats for dependencies", async (t) => {
  const page = (found: number, done: number, next: string | null) => ({ found, done, left: found - done, next, start: "s" });
  const pages = [page(9, 0, "x"), page(2, 1, "n"), page(3, 3, null), page(1, 1, null)], paths: unknown[] = [];
  const url = await mock(t, (request, response) => response.end(JSON.stringify(pages[paths.push(request.url) - 1])));
  assert.deepEqual(await new Manager(new Client({ url })).removeMany({ queue: "q" }), { found: 5, done: 5, left: 0 });
  const ends = ["dry_run=yes", "after=s", "after=n", "after=s"];
  assert.deepEqual(paths, ends.map((end) => `/api/v2/tasks/remove?queue=q&${end}`));
});

scenario("a filter selects exactly its jobs, and a dry run changes none", async (t) => {
  const { client } = await setUp(t), manager = new Manager(client);
  const perJob = [{ labels: { a: NAME, b: "1" } }, { labels: { b: "1" }, key: NAME }, { queue: "q" }];
  await client.submitMany("any", [1, 2, 3], { perJob });
  await client.submit("add", { a: 1, b: 2 }, { after: [3] });
  await client.cancel(2);
  const hour = (hours: number) => new Date(Date.now() + hours * 3_600_000);
  const cases: [Parameters<typeof manager.jobs>[0], number[]][] = [
    [{ labels: { a: NAME, b: "1" } }, [1]], [{ labels: { b: "1" } }, [2, 1]], [{ key: NAME }, [2]],
    [{ queue: "q" }, [3]], [{ task: "add" }, [4]], [{ state: ["blocked", "cancelled"] }, [4, 2]], [{ ids: [1, 3, 99] }, [3, 1]],
    [{ since: "1h", until: hour(1) }, [2]], [{ until: hour(-1) }, []], [{ retried: true }, []],
  ];
  for (const [filter, expected] of cases) assert.deepEqual(await ids(manager.jobs(filter)), expected, JSON.stringify(filter));
  assert.deepEqual([await manager.findJob(NAME, { queue: "q" }), await manager.findJob("none")], [undefined, undefined]);
  assert.deepEqual(await manager.removeMany({ task: "any" }, { dryRun: true }), { found: 1, done: 0, left: 0 });
  assert.deepEqual(await manager.removeMany({ task: "any" }), { found: 1, done: 1, left: 0 });
  assert.deepEqual(await ids(manager.jobs({}, { order: "oldest" })), [1, 3, 4]);
});

scenario("a management call rejects input that it cannot apply", async (t) => {
  const { admin } = await prepare(t), any = (value: unknown) => value as never;
  const wrong = [{ queu: "q" }, { queue: "q", stat: undefined }, { queue: "" }, { queue: null }, { queue: "q", state: [] },
    { state: [""] }, { queue: "q", ids: [] }, { ids: [undefined] }, { labels: {} }, { labels: { a: undefined } },
    { labels: { "a=b": "c" } }, { retried: "no" }, { queue: "q", until: new Date(NaN) }, "q", null];
  for (const filter of wrong) await assert.rejects(ids(admin.jobs(any(filter))), TypeError, JSON.stringify(filter));
  for (const call of [admin.removeMany, admin.retryMany, admin.cancelMany])
    for (const filter of [...wrong, undefined, {}, { queue: undefined }])
      await assert.rejects(call.call(admin, any(filter)), TypeError, JSON.stringify(filter));
  const calls: [Step, object][] = [
    [(m) => m.removeMany({ queue: "q" }, any({ dry_run: true })), /unknown field "dry_run"/],
    [(m) => m.remove(1, any({ dryRun: true })), /unknown field "dryRun"/],
    [(m) => m.remove(any("1/retry?")), TypeError],
    [(m) => m.remove(5), { reason: "task_unfinished" }],
    [(m) => m.retry(99), { code: "NOT_FOUND" }],
    [(m) => m.promote(1), { status: 409 }],
    [(m) => m.findJob(any(undefined)), TypeError],
    [(m) => m.pause(any(undefined)), TypeError],
    [(m) => m.limits(""), TypeError],
    [(m) => m.setQueue("q", { concurrency: NaN }), TypeError],
    [(m) => m.setQueue("q", { concurency: 1 }), { reason: "unknown_field" }],
    [(m) => m.setQueue("q", {}), { code: "INVALID" }],
    [(m) => m.schedule("s", { every_ms: 1500 }, "any", 1), /multiple of 1000/],
    [(m) => m.schedule("s", any({ every_ms: 1000, cron: YEARLY }), "any", 1), /not both/],
    [(m) => m.schedule("s", any({ cron: YEARLY, timezone: "UTC" }), "any", 1), /unknown field "timezone"/],
    [(m) => m.schedule("s", { cron: YEARLY, end: new Date(NaN) }, "any", 1), /when.end/],
    [(m) => m.schedule("s", "never", "any", 1), { code: "INVALID" }],
    [(m) => m.runSchedule("s"), { code: "NOT_FOUND" }],
  ];
  for (const [call, error] of calls) await assert.rejects(call(admin), error, `${call}`);
  assert.deepEqual([await all(admin), await admin.unschedule("s")], [[7, 6, 5, 4, 3, 2, 1], false]);
});

scenario("names in paths may have slashes, dots and any letters", async (t) => {
  const { client } = await setUp(t), manager = new Manager(client);
  for (const name of [NAME, ".", "..", "a/pause"]) {
    await manager.pause(name);
    await manager.setLimit(name, { concurrency: 2 });
    await manager.schedule(name, YEARLY, "any", null);
    assert.ok(names(await manager.queues()).includes(name));
    assert.deepEqual([(await manager.limits(name))[0].key, (await manager.scheduleInfo(name))?.name], [name, name]);
    assert.deepEqual([await manager.unschedule(name), await manager.scheduleInfo(name)], [true, undefined]);
  }
});

scenario("lists continue beyond their first page", async (t) => {
  const { client } = await setUp(t), manager = new Manager(client);
  const all = Array.from({ length: 1001 }, (_, i) => `n ${1000 + i}`);
  const perJob = all.map((name) => ({ queue: name, concurrency: { [name]: 1 } }));
  const submitted = await client.submitMany("any", all, { perJob });
  assert.deepEqual(await ids(manager.jobs({}, { order: "oldest" })), submitted);
  assert.deepEqual(await ids(manager.jobs()), submitted.reverse());
  assert.deepEqual([names(await manager.queues()), (await manager.limits()).map(({ key }) => key)], [all, all]);
});

scenario("a schedule runs its job at an interval, and its types are checked", async (t) => {
  const { client } = await setUp(t), manager = new Manager(client);
  await manager.schedule("sum", { cron: YEARLY, tz: "UTC", begin: new Date() }, "add", { a: 0, b: 0 });
  await manager.schedule("sum", { every_ms: 1000 }, "add", { a: 1, b: 2 }, { queue: "q" });
  work(t, client, { add }, { queues: ["q"] });
  await until(async () => (await manager.scheduleInfo("sum"))?.last_task);
  assert.equal(await client.result(1), 3);
  assert.deepEqual((await manager.workers()).map(({ status, queues }) => [status, queues]), [["online", ["q"]]]);
  // @ts-expect-error There is no such job.
  void (() => manager.schedule("s", YEARLY, "ad", { a: 1, b: 2 }));
  // @ts-expect-error The argument has the wrong type.
  void (() => manager.schedule("s", YEARLY, "add", { a: "1", b: 2 }));
  // @ts-expect-error A schedule has either a cron expression or an interval.
  void (() => manager.schedule("s", { cron: YEARLY, every_ms: 1000 }, "any", null));
});

scenario("a manager in a handler acts for the job's owner", async (t) => {
  const { admin, clientOf } = await prepare(t);
  const owner = await clientOf("submitter"), worker = await clientOf("worker");
  const any = async (_: unknown, job: Job) => (await new Manager(worker.forJob(job)).findJob("own"))?.id;
  work(t, worker, { any }, { name: "worker" });
  const id = await owner.submit("any", null, { key: "own" });
  assert.deepEqual([await owner.result(id), (await admin.findJob("own"))?.owner], [id, "submitter"]);
});

scenario("submitMany takes options for each job", async (t) => {
  const { client } = await setUp(t);
  const perJob = [{ queue: "a" }, undefined, { queue: undefined }];
  const submitted = await client.submitMany("any", [1, 2, 3], { queue: "q", perJob });
  assert.deepEqual(await Promise.all(submitted.map(async (id) => (await client.info(id)).queue)), ["a", "q", "q"]);
  await assert.rejects(client.submitMany("any", [1, 2], { perJob: [{}] }), /each of the 2 jobs/);
});

scenario("a job's own limits are merged with those of its batch", async (t) => {
  const { client } = await setUp(t), perJob = [{ concurrency: { "user:a": 1, db: 2 }, rate: { mail: "1/s" } }];
  const [id] = await client.submitMany("any", [1], { concurrency: { ledger: 1, db: 9 }, rate: { api: "5/s" }, perJob });
  const { concurrency, rate } = await client.info(id);
  assert.deepEqual([concurrency, rate], [{ ledger: 1, db: 2, "user:a": 1 }, { api: "5/s", mail: "1/s" }]);
});
