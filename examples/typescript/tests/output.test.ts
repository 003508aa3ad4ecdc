// SPDX-License-Identifier: MIT
// Logs, emitted values, and the cancellation of descendants. The shared scenarios run on a real scheduler and in the test mode.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { type TestContext, test as nodeTest } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Client, Fatal, type HandlersWithOptions, type Job, type JobHandle, Snooze, type StreamEvent } from "../src/index.js";
import { TestScheduler } from "../src/index.js";
import { type Jobs, setUp, work } from "./scenario.js";
import { directory, gateway, proxy, scheduler, until } from "./scheduler.js";

const RETRIES = { retry: { attempts_max: 3, backoff_ms_min: 1, backoff_ms_max: 1 } };
const numbers = (count: number) => [...Array(count).keys()];
const durable = (handler: (args: unknown, job: Job) => unknown) => ({ any: { durable: true, handler } });

/** The scenarios mostly wait for their workers to stop, so the last statement of this file runs several at a time. */
const scenarios = new Map<string, (t: TestContext) => Promise<void>>();
const scenario = (name: string, body: (t: TestContext) => Promise<void>) => scenarios.set(name, body);

async function collect(events: AsyncIterable<StreamEvent>): Promise<unknown[]> {
  const values = [];
  for await (const { kind, value } of events) values.push(kind === "value" ? value : kind);
  return values;
}

function gate(): { open: () => void; opened: Promise<void> } {
  let open = () => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { open, opened };
}

interface Driver {
  client: Client<Jobs>;
  start(handlers: HandlersWithOptions<Jobs>): Promise<number>;
  job(id: number): JobHandle;
  state(id: number): Promise<string>;
  result(id: number): Promise<unknown>;
  cancel(id: number): Promise<boolean>;
}

async function real(t: TestContext): Promise<Driver> {
  const { client } = await setUp(t);
  return {
    client,
    start: (handlers) => (work(t, client, handlers, { concurrency: 4 }), client.submit("any", "root")),
    job: (id) => client.job(id),
    state: async (id) => (await client.info(id)).state,
    result: (id) => client.result(id),
    cancel: (id) => client.cancel(id),
  };
}

/** Its client has an address that is never used. */
function inline(): Driver {
  let test: TestScheduler<Jobs>;
  return {
    client: new Client<Jobs>({ url: "http://127.0.0.1:1" }),
    start: (handlers) => (test = new TestScheduler(handlers)).submit("any", "root"),
    job: (id) => test.job(id),
    state: async (id) => test.info(id).state,
    result: (id) => test.result(id),
    cancel: (id) => test.cancel(id),
  };
}

function both(name: string, body: (driver: Driver) => Promise<void>) {
  scenario(name, async (t) => body(await real(t)));
  scenario(`in the test mode: ${name}`, () => body(inline()));
}

both("a replay stores each line and value once, also beside a wait that has lost a race", async (d) => {
  const id = await d.start(durable(async (_, job) => {
    const write = (text: string) => (job.log(text), job.emit(text));
    write("top");
    await Promise.race([job.receive("never"), job.sleep(20)]);
    write("after the race");
    await job.step("step", () => write("in a step"));
    write("after the step");
    write(await job.receive<string>("message"));
    await job.sleep(20);
    write("end");
  }));
  const values = [];
  for await (const { value } of d.job(id).stream<string>()) {
    values.push(value);
    if (value === "after the step") await d.job(id).send("message", "received");
  }
  assert.deepEqual(values, ["top", "after the race", "in a step", "after the step", "received", "end"]);
  assert.equal(await d.job(id).logs(), `${values.join("\n")}\n`);
});

both("lines are formatted and limited, and an error follows them", async (d) => {
  const id = await d.start({
    any(_, job) {
      job.log("%d of", 1, { a: 2n }, "\0\ud83d\n");
      job.log("%s", { toString: () => assert.fail() });
      for (let i = 0; i < 1100; i++) job.log("x".repeat(1000));
      throw new Fatal("broken");
    },
  });
  await assert.rejects(d.result(id), /broken/);
  const log = await d.job(id).logs({ stream: "stderr" });
  assert.match(log, /^1 of \{ a: 2n \} \\0\ufffd\n\[dtss: .* formatted\]\nx/);
  assert.match(log, /\]\n(x+\n){1047}\[dtss: the log exceeds .*\]\nFatal: broken\n/);
  assert.equal(await d.job(id).logs({ stream: "stdout" }), "");
});

both("emit copies a value, and rejects one that is not JSON or is too large", async (d) => {
  const id = await d.start({
    any(_, job) {
      const value = { n: 2n ** 70n };
      job.emit(value);
      value.n = 0n;
      job.emit(undefined);
      job.emit("a\r\n\n\u2028\0");
      for (const bad of [new Set(), NaN, () => 1, Buffer.of(1)]) assert.throws(() => job.emit(bad), TypeError);
      assert.throws(() => job.emit("é".repeat(32_768)), /65538 bytes/);
    },
  });
  await d.result(id);
  assert.deepEqual(await collect(d.job(id).stream()), [{ n: 2n ** 70n }, null, "a\r\n\n\u2028\0"]);
  const { value: first } = await d.job(id).stream().next();
  assert.deepEqual(await collect(d.job(id).stream({ cursor: first!.cursor })), [null, "a\r\n\n\u2028\0"]);
  await assert.rejects(collect(d.job(id).stream({ cursor: "x" })), { code: "INVALID" });
  await assert.rejects(collect(d.job(99).stream()), { code: "NOT_FOUND" });
});

both("a handler reads the values and the log of another job", async (d) => {
  const any = async (name: unknown, job: Job) => {
    if (name === "child") return job.log("line"), job.emit(1);
    const child = d.client.job(await d.client.submit("any", "child"));
    return [await collect(child.stream()), await child.logs()];
  };
  assert.deepEqual(await d.result(await d.start({ any })), [[1], "line\n"]);
});

both("a cancellation reaches attached descendants, also from a step and below an ordinary job", async (d) => {
  const ids: Record<string, number> = {};
  const submit = async (name: string, detach = false) => (ids[name] = await d.client.submit("any", name, { detach }));
  const { any } = durable(async (name, job) => {
    if (name === "root") {
      ids.ordinary = await d.client.submit("add", { a: 0, b: 0 });
      await job.step("step", () => submit("from a step"));
      await submit("detached", true);
    }
    await job.receive("never");
  });
  const root = await d.start({ any, add: () => submit("grandchild") });
  await until(() => Object.keys(ids).length === 4);
  await d.result(ids.ordinary);
  await until(async () => (await d.state(root)) === "delayed");
  assert.equal(await d.cancel(root), true);
  await assert.rejects(d.result(root), { state: "cancelled", reason: "cancel" });
  for (const name of ["from a step", "grandchild"])
    await assert.rejects(d.result(ids[name]), { state: "cancelled", reason: "parent_cancelled" });
  await until(async () => (await d.state(ids.detached)) === "delayed");
  assert.equal(await d.cancel(root), false);
});

both("cancelling a finished job reaches its children only if it is durable", async (d) => {
  const submitWaiter = () => d.client.submit("any", "waiter");
  const { any } = durable(async (name, job) => {
    if (name === "waiter") return job.receive("never");
    return [await submitWaiter(), await d.client.submit("add", { a: 0, b: 0 }, { detach: true })];
  });
  const root = await d.start({ any, add: submitWaiter }), [attached, ordinary] = (await d.result(root)) as number[];
  const independent = (await d.result(ordinary)) as number;
  assert.deepEqual([await d.cancel(ordinary), await d.cancel(root)], [false, true]);
  await assert.rejects(d.result(attached), { reason: "parent_cancelled" });
  await until(async () => (await d.state(independent)) === "delayed");
});

scenario("each of 64 concurrent jobs has only its own lines, which travel with its outcome", async (t) => {
  const { server, client } = await setUp(t), all = gate();
  let started = 0, logRequests = 0;
  const url = await gateway(t, server.url, (path) => void (logRequests += Number(path.endsWith("/log"))));
  const ids = await client.submitMany("any", numbers(64));
  const any = async (number: unknown, job: Job) => {
    if (++started === 64) all.open();
    await all.opened;
    for (const line of numbers(3)) await nextTurn().then(() => job.log(number, line));
  };
  const { errors } = work(t, new Client<Jobs>({ url }), { any }, { concurrency: 64 });
  await client.results(ids);
  for (const [n, id] of ids.entries()) assert.equal(await client.job(id).logs(), `${n} 0\n${n} 1\n${n} 2\n`);
  assert.deepEqual([errors, logRequests], [[], 0]);
});

scenario("a job that logs and snoozes keeps all lines in two attempts, and one that does not counts its snoozes", async (t) => {
  const { server, client } = await setUp(t), count = 40;
  let runs = 0;
  const any = (logs: unknown, job: Job) => {
    if (logs) job.log(runs);
    if (logs) job.emit(runs);
    if (logs ? ++runs < count : job.attempt < 4) throw new Snooze(0);
  };
  work(t, client, { any });
  const [logging, silent] = await client.submitMany("any", [true, false]);
  assert.deepEqual(await collect(client.job(logging).stream()), numbers(count));
  await client.results([logging, silent]);
  assert.equal(await client.job(logging).logs(), `${numbers(count).join("\n")}\n`);
  assert.equal((await server.task(logging)).attempts.length, 2);
});

scenario("a reader learns of a retry, which is not muted, and continues after a restart of the scheduler", async (t) => {
  const { server, client } = await setUp(t), restarted = gate();
  let tries = 0;
  work(t, client, durable(async (_, job) => {
    job.emit("top");
    await job.step("step", () => job.emit("step"));
    if (++tries === 1) throw new Error("once");
    await restarted.opened;
    job.emit("last");
  }));
  const id = await client.submit("any", null, RETRIES), events = [];
  for await (const event of client.job(id).stream()) {
    if (events.push(event) !== 4) continue;
    await server.kill();
    restarted.open();
    await server.restart();
  }
  assert.deepEqual(events.map(({ kind, value }) => value ?? kind), ["top", "step", "restart", "top", "last"]);
  assert.deepEqual(await collect(client.job(id).stream({ cursor: events[2].cursor })), ["top", "last"]);
});

scenario("a running job's output is visible, lost responses store nothing twice, and a signal ends a stream", async (t) => {
  const { server, client } = await setUp(t), seen = gate(), dropped = new Set<string>();
  const url = await proxy(t, server.url, (body) => body.includes('"offset"') && !dropped.has(body) && Boolean(dropped.add(body)));
  const any = async (_: unknown, job: Job) => {
    job.log("first");
    job.emit(1);
    await seen.opened;
    job.log("second");
    job.emit(2);
  };
  work(t, new Client<Jobs>({ url }), { any });
  const job = client.job(await client.submit("any", null)), reading = new AbortController();
  const events = job.stream({ signal: reading.signal });
  assert.equal((await events.next()).value?.value, 1);
  const aborted = assert.rejects(events.next(), /enough/);
  await until(async () => (await job.logs()) === "first\n");
  reading.abort(new Error("enough"));
  await aborted;
  seen.open();
  assert.deepEqual([await collect(job.stream()), await job.logs(), dropped.size], [[1, 2], "first\nsecond\n", 3]);
});

scenario("rejected lines do not fail a job, and rejected values are reported", async (t) => {
  const { server, client } = await setUp(t);
  const json = { error: "unknown member", code: "INVALID", reason: "unknown_field" };
  const url = await gateway(t, server.url, (_, body) => (/"log"|"values"/.test(body) ? { status: 400, json } : undefined));
  const any = async (name: unknown, job: Job) => {
    job.log("x".repeat(name === "long" ? 5000 : 1));
    if (name !== "emits") return;
    job.emit(1);
    await until(() => errors.length);
    assert.throws(() => job.emit(2), /earlier values were not stored: unknown member/);
  };
  const { errors } = work(t, new Client<Jobs>({ url }), { any });
  await client.results(await client.submitMany("any", ["short", "long", "emits"]));
  assert.deepEqual(errors, ["job 3: emitted values were not stored: unknown member"]);
});

scenario("tokens are masked, and the option logs turns off only the lines", async (t) => {
  const file = `${directory()}/token`, root = "a-secret-of-the-admin";
  writeFileSync(file, root, { mode: 0o600 });
  const server = await scheduler(t, "", "--token-file", file);
  const { token } = await server.api<{ token: string }>("/tokens", "POST", '{"name":"boss","role":"admin"}', root);
  const client = new Client<Jobs>({ url: server.url, token });
  const any = (_: unknown, job: Job) => {
    job.log(token, job.token);
    job.emit(1);
    throw new Fatal(token);
  };
  for (const [queue, logs, lines] of [["on", true, "*** ***\n"], ["off", false, ""]] as const) {
    work(t, client, { any }, { queues: [queue], logs });
    const job = client.job(await client.submit("any", null, { queue }));
    assert.deepEqual(await collect(job.stream()), [1]);
    const log = await job.logs();
    assert.equal(log.slice(0, log.indexOf("    at ")), `${lines}Fatal: ***\n`);
  }
});

nodeTest("logs and values", { concurrency: 6 }, async (t) => {
  await Promise.all([...scenarios].map(([name, body]) => t.test(name, { timeout: 120_000 }, body)));
});
