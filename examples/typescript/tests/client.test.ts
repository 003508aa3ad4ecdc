// SPDX-License-Identifier: MIT
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { Client, Fatal, type Job, RetryAfter } from "../src/index.js";
import { type Jobs, SHORT_LEASES, add, scenario, setUp, stopped, work } from "./scenario.js";
import { directory, mock, proxy, scheduler, until } from "./scheduler.js";

/** The compiler runs this test. */
export async function wrongTypes(client: Client<Jobs>): Promise<string> {
  // @ts-expect-error There is no such handler.
  await client.submit("subtract", { a: 1, b: 2 });
  // @ts-expect-error An argument is missing.
  await client.submit("add", { a: 1 });
  // @ts-expect-error The result is not a number.
  await client.work({ add: ({ a }) => `${a}` });
  await client.work({ "add(a,b)": ({ a, b }) => a + b });
  // @ts-expect-error The result is not a string.
  return client.result(await client.submit("add", { a: 1, b: 2 }));
}

scenario("a job whose retry was removed has no result", async (t) => {
  const { server, client } = await setUp(t);
  const id = await client.submit("add", { a: 1, b: 2 });
  await client.cancel(id);
  const retry = await server.api<{ id: number }>(`/tasks/${id}/retry`, "POST");
  await client.cancel(retry.id);
  await server.api(`/tasks/${retry.id}/remove`, "POST");
  await assert.rejects(client.result(id), { code: "NOT_FOUND" });
});

scenario("values and the results of dependencies arrive unchanged", async (t) => {
  const { client } = await setUp(t);
  const { errors } = work(t, client, { "add(a,b)": add, any: (args, job) => (args === "inputs" ? job.dependencies : args) });
  for (const value of [{ text: "é\n😀", list: [1.5, null] }, 0, "", "\\ud83d", false, null, Buffer.from([0, 255])])
    assert.deepEqual(await client.result(await client.submit("any", value)), value);
  const id = await client.submit("add", { a: 1, b: 2 }, { python: true });
  assert.deepEqual(await client.result(await client.submit("any", "inputs", { after: [id] })), [{ id, result: 3 }]);
  assert.deepEqual(errors, []);
});

scenario("result tells apart no result, no job and an unfinished job", async (t) => {
  const { client } = await setUp(t);
  const id = await client.submit("any", null);
  await assert.rejects(client.result(id, { timeoutMs: 20 }), { code: "AGAIN" });
  await assert.rejects(client.result(id, { signal: AbortSignal.timeout(20) }), { name: "TimeoutError" });
  await assert.rejects(client.result(99), { code: "NOT_FOUND" });
  work(t, client, { any: () => undefined });
  assert.equal(await client.result(id), undefined);
});

scenario("bad input is rejected", async (t) => {
  const { client } = await setUp(t);
  await assert.rejects(client.submit("any", 1, { queeu: "x" }), { code: "INVALID", message: /queeu/ });
  await assert.rejects(client.submit("any", "x".repeat(20 << 20)), { code: "TOO_BIG" });
  await assert.rejects(client.work({}), { code: "INVALID", message: /handlers/ });
  await assert.rejects(client.work({ add }, { concurrency: 0 }), RangeError);
  assert.throws(() => new Client({ url: "dtss://127.0.0.1:1" }), /url: expected/);
});

scenario("a backlog fills the slots, leases no more, and completes with the next lease call", async (t) => {
  const { server, client } = await setUp(t);
  const ids = await client.submitMany("add", Array.from({ length: 12 }, (_, a) => ({ a, b: 1 })));
  const batches: number[] = [], gates: (() => void)[] = [];
  const url = await proxy(t, server.url, (body) => batches.push(JSON.parse(body).complete?.length ?? 0) < 0);
  const gated = (args: { a: number; b: number }) => new Promise<number>((open) => gates.push(() => open(add(args))));
  work(t, new Client<Jobs>({ url }), { add: gated }, { concurrency: 4 });
  for (const ready of [8, 4, 0]) {
    await until(() => gates.length === 4);
    assert.equal((await server.api<{ tasks: [] }>("/tasks?state=ready")).tasks.length, ready);
    gates.splice(0).forEach((open) => open());
  }
  assert.deepEqual(await Promise.all(ids.map((id) => client.result(id))), ids.map((_, a) => a + 1));
  assert.deepEqual(batches.filter(Boolean), [4, 4, 4]);
});

scenario("a handler controls its retries", async (t) => {
  const { server, client } = await setUp(t);
  const errors = { plain: new Error("no\0luck \ud800"), fatal: new Fatal("never"), later: new RetryAfter(3_600_000, "busy") };
  work(t, client, { any: (name) => Promise.reject(errors[name as keyof typeof errors]) });
  const retry = { attempts_max: 2, backoff_ms_min: 1 };
  const [plain, fatal, later] = await client.submitMany("any", Object.keys(errors), { retry });
  await assert.rejects(client.result(plain), { name: "JobFailed", state: "failed", message: /luck/ });
  await assert.rejects(client.result(fatal), { name: "JobFailed", message: /never/ });
  await until(async () => (await server.task(later)).state === "delayed");
  assert.equal((await server.task(later)).attempts[0].delay_ms, 3_600_000);
  assert.deepEqual([(await server.task(plain)).attempts.length, (await server.task(fatal)).attempts.length], [2, 1]);
});

scenario("a result that cannot be stored fails only its own job", async (t) => {
  const { client } = await setUp(t);
  const results = [() => 1, "x".repeat(3 << 20), "x".repeat(20 << 20), "fine"];
  const ids = await client.submitMany("any", [0, 1, 2, 3]);
  work(t, client, { any: (index) => results[index as number] }, { concurrency: 4 });
  for (const id of ids.slice(0, 3)) await assert.rejects(client.result(id), /cannot report the outcome|unfinished work/);
  assert.equal(await client.result(ids[3]), "fine");
});

scenario("extensions keep a job and carry its progress, until a cancellation or a timeout stops it", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES), reasons: string[] = [];
  const any = async (_: unknown, job: Job) => {
    job.progress = { done: 1, total: 2 };
    reasons.push(await stopped(job));
    job.signal.throwIfAborted();
  };
  const { errors } = work(t, client, { any }, { concurrency: 2 });
  const endless = await client.submit("any", 1), limited = await client.submit("any", 2, { timeout_ms: 3500 });
  await assert.rejects(client.result(limited), { name: "JobFailed" });
  await until(() => reasons.length);
  const { state, progress, attempts } = await server.task(endless);
  assert.deepEqual([state, attempts.length, { ...progress, message: "" }], ["running", 1, { done: 1, total: 2, message: "" }]);
  await server.api(`/tasks/${endless}/cancel`, "POST");
  await until(async () => (await server.task(endless)).attempts[0].state === "ended");
  assert.deepEqual([reasons, errors], [["timeout", "cancel"], []]);
});

scenario("a worker that is cut off loses its lease, and its late result is not recorded", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES);
  let isCut = false, reason = "";
  const url = await mock(t, async (request, response) => {
    if (isCut) return void response.writeHead(503).end();
    const reply = await fetch(server.url + request.url, { method: "POST", body: Buffer.concat(await request.toArray()) })
      .catch(() => new Response("", { status: 502 }));
    response.writeHead(reply.status).end(await reply.text());
  });
  const id = await client.submit("any", null);
  const stale = work(t, new Client<Jobs>({ url }), { any: async (_, job) => ((isCut = true), (reason = await stopped(job))) });
  await until(() => isCut);
  work(t, client, { any: () => "fresh" });
  assert.equal(await client.result(id), "fresh");
  isCut = false;
  await until(() => stale.errors.some((message) => message.includes("not recorded")));
  assert.deepEqual([reason, await client.result(id)], ["lost", "fresh"]);
});

scenario("a shutdown lets jobs finish, and releases those that outlast the grace period", async (t) => {
  const { server, client } = await setUp(t);
  const gates: ((value: string) => void)[] = [];
  const patient = work(t, client, { any: () => new Promise((open) => gates.push(open)) }, { graceMs: 60_000, concurrency: 2 });
  const first = await client.submit("any", 1);
  await until(() => gates.length);
  const done = patient.stop();
  gates[0]("finished");
  await done;
  assert.equal(await client.result(first, { timeoutMs: 0 }), "finished");

  let reason: Promise<string> | undefined;
  const endless = (_: unknown, job: Job) => (reason = stopped(job)).then(() => Promise.reject(job.signal.reason));
  const hasty = work(t, client, { add: endless }, { name: "hasty" });
  const second = await client.submit("add", { a: 1, b: 2 });
  await until(() => reason !== undefined);
  await hasty.stop();
  const { failed_count = 0, lost_count = 0, attempts } = await server.task(second);
  const causes = attempts.filter(({ worker }) => worker.startsWith("hasty~")).map(({ cause }) => cause);
  assert.deepEqual([await reason, causes, failed_count, lost_count], ["shutdown", ["released"], 0, 0]);
  assert.deepEqual([patient.errors, hasty.errors], [[], []]);
});

scenario("a job that is on its way at a shutdown still runs", async (t) => {
  const { server, client } = await setUp(t);
  const id = await client.submit("add", { a: 1, b: 2 });
  let stop = (): unknown => undefined;
  const url = await proxy(t, server.url, () => (stop(), false));
  const worker = work(t, new Client<Jobs>({ url }), { add }, { graceMs: 60_000 });
  await new Promise((resolve) => (stop = () => resolve(worker.stop())));
  assert.equal(await client.result(id, { timeoutMs: 0 }), 3);
  assert.deepEqual([(await server.task(id)).attempts.length, worker.errors], [1, []]);
});

scenario("a job and a submission outlast a crash of the scheduler", async (t) => {
  const { server, client } = await setUp(t);
  const gates: ((value: string) => void)[] = [];
  const { errors } = work(t, client, { add, any: () => new Promise((open) => gates.push(open)) });
  const id = await client.submit("any", null);
  await until(() => gates.length);
  await server.kill();
  gates[0]("kept");
  const submitted = client.submit("add", { a: 1, b: 2 });
  await until(() => errors.length);
  await server.restart();
  assert.deepEqual([await client.result(id), await client.result(await submitted), gates.length], ["kept", 3, 1]);
  assert.match(errors.join("\n"), /^waiting for the scheduler: .*$/);
});

scenario("a submission whose response is lost creates one job", async (t) => {
  const { server } = await setUp(t);
  let requests = 0;
  const id = await new Client({ url: await proxy(t, server.url, () => ++requests < 3) }).submit("any", null);
  assert.deepEqual([id, requests, (await server.api<{ tasks: [] }>("/tasks")).tasks.length], [1, 3, 1]);
});

scenario("a standby's hint is followed only to a listed address", async (t) => {
  const { server } = await setUp(t);
  let visits = 0;
  const other = await mock(t, (_, response) => response.writeHead(503).end(`${++visits}`));
  const standby = (leader: string) =>
    mock(t, (request, response) => response.writeHead(307, { location: leader + request.url, "dtss-leader": leader }).end());
  assert.equal(await new Client({ url: [await standby(other), server.url] }).submit("any", 1), 1);
  assert.equal(await new Client({ url: `${await standby(server.url)},${other},${server.url}` }).submit("any", 1), 2);
  assert.equal(visits, 0);
  const silent = await mock(t, () => undefined);
  await assert.rejects(new Client({ url: silent }).submit("any", 1, {}, { timeoutMs: 0 }), { code: "UNAVAILABLE" });
});

scenario("TLS needs the authority, and a worker needs its token and its name", async (t) => {
  const home = directory(), files = `${home}/dtss`;
  const env = { HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home };
  const dtss = (...words: string[]) => execFileSync(`${process.env.DTSS_BUILD}/dtss`, words, { env, stdio: "pipe" }).toString();
  dtss("cluster", "init", "--host=127.0.0.1");
  const { url } = await scheduler(t, "", "--tls-cert", `${files}/server.pem`, "--tls-key", `${files}/server.key`,
    "--token-file", `${files}/admin.token`);
  const ca = readFileSync(`${files}/ca.pem`), token = readFileSync(`${files}/admin.token`, "utf8");
  await assert.rejects(new Client({ url, token }).submit("any", 1), { reason: "UNTRUSTED" });
  await assert.rejects(new Client<Jobs>({ url, ca }).work({ add }), { status: 401 });

  const login = ["--url", url, "--ca", `${files}/ca.pem`, "--token-file", `${files}/admin.token`];
  const worker = new Client<Jobs>({ url, ca, token: dtss(...login, "token", "create", "shop", "--role", "worker") });
  await assert.rejects(worker.work({ add }, { name: "other" }), { code: "DENIED" });
  work(t, worker, { add }, { name: "shop" });
  const admin = new Client<Jobs>({ url, ca, token });
  assert.equal(await admin.result(await admin.submit("add", { a: 1, b: 2 })), 3);
});
