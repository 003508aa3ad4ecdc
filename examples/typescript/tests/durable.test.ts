// SPDX-License-Identifier: MIT
// Durable handlers. The shared scenarios run on a real scheduler and in the test mode, which must agree.
import assert from "node:assert/strict";
import { type TestContext, test as nodeTest } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Client, DtssError, Fatal, type HandlersWithOptions, type Job, type JobFailed, Manager } from "../src/index.js";
import { type Recipient, Snooze, StepFailed, TestScheduler, TimeoutError } from "../src/index.js";
import { setUp, work } from "./scenario.js";
import { proxy, until } from "./scheduler.js";

interface Jobs {
  add(args: { a: number; b: number }): number;
  any(args: unknown): unknown;
}

const DAY = 86_400_000;
const RETRIES = { retry: { attempts_max: 3, backoff_ms_min: 1, backoff_ms_max: 1 } };
const add = ({ a, b }: { a: number; b: number }) => {
  if (a < 0) throw new Fatal("negative");
  return a + b;
};
const durable = (flow: (job: Job) => unknown): HandlersWithOptions<Jobs> =>
  ({ add, any: { durable: true, handler: (_, job) => flow(job) } });
const fail = (message: string) => () => Promise.reject(new RangeError(message));

/** The scenarios mostly wait for their workers to stop, so the last statement of this file runs several at a time. */
const scenarios = new Map<string, (t: TestContext) => Promise<void>>();
const scenario = (name: string, body: (t: TestContext) => Promise<void>) => scenarios.set(name, body);

interface Driver {
  client: Client<Jobs>;
  start(flow: (job: Job) => unknown): Promise<number>;
  send(to: Recipient, name: string, value?: unknown, options?: { key: string }): Promise<unknown>;
  suspended(id: number): Promise<void>;
  result(id: number): Promise<unknown>;
}

async function real(t: TestContext, config = "") {
  const { server, client } = await setUp(t, config);
  return {
    server,
    client,
    start: (flow: (job: Job) => unknown, options = {}) => {
      work(t, client, durable(flow));
      return client.submit("any", null, { key: "flow", ...options });
    },
    send: (to: Recipient, name: string, value?: unknown, options?: { key: string }) => client.job(to).send(name, value, options),
    suspended: (id: number) => until(async () => (await client.info(id)).state === "delayed"),
    result: (id: number) => client.result(id),
  };
}

/** Its client has an address that is never used. */
function inline(): Driver {
  let test: TestScheduler<Jobs>;
  return {
    client: new Client<Jobs>({ url: "http://127.0.0.1:1" }),
    start: (flow) => (test = new TestScheduler(durable(flow))).submit("any", null, { key: "flow" }),
    send: (to, ...message) => test.job(to).send(...message),
    suspended: async (id) => assert.equal(test.info(id).state, "delayed"),
    result: (id) => test.result(id),
  };
}

function both(name: string, body: (driver: Driver) => Promise<void>) {
  scenario(name, async (t) => body(await real(t)));
  scenario(`in the test mode: ${name}`, () => body(inline()));
}

both("steps run once around sleeps, and messages keep their order", async (d) => {
  let calls = 0;
  const id = await d.start(async (job) => {
    const values: unknown[] = [];
    for (const value of [undefined, null, 2n ** 70n, Buffer.of(255, 0), new Date(0)]) {
      values.push(await job.step("value", () => (calls++, value)));
      await job.sleep(5);
    }
    assert.deepEqual(values, [undefined, null, 2n ** 70n, Buffer.of(255, 0), "1970-01-01T00:00:00.000Z"]);
    await assert.rejects(job.receive("never", { timeout: 5 }), TimeoutError);
    return [await job.receive("é"), ...(await Promise.all([job.receive("é"), job.receive("é")]))];
  });
  await d.send(id, "é", 1, { key: "first" });
  await d.send(id, "é", 1, { key: "first" });
  await d.send({ key: "flow" }, "é", { two: 2 });
  await d.send(id, "é");
  assert.deepEqual([await d.result(id), calls], [[1, { two: 2 }, null], 5]);
  await assert.rejects(d.send(id, "é", 4), { reason: "task_finished" });
});

both("a race has the same winner in every replay", async (d) => {
  const winners: unknown[] = [];
  const id = await d.start(async (job) => {
    let release = () => {};
    const slow = job.step("slow", () => new Promise((resolve) => (release = () => resolve("slow"))));
    const winner = await Promise.race([slow, job.step("quick", () => "quick").then((value) => value).then((value) => value)]);
    release();
    await slow;
    winners.push(winner);
    return job.receive("go");
  });
  await d.suspended(id);
  await d.send(id, "go", "done");
  assert.deepEqual([await d.result(id), winners], ["done", ["quick", "quick"]]);
});

both("a message wins against a long sleep, and the handler may then await other work", async (d) => {
  const id = await d.start(async (job) => {
    const winner = await Promise.race([job.sleep(400 * DAY), job.receive("review")]);
    await delay(10);
    return job.step("publish", () => winner);
  });
  await d.suspended(id);
  await d.send(id, "review", "fine");
  assert.equal(await d.result(id), "fine");
});

for (const order of [["approve", "reject"], ["reject", "approve"]]) {
  both(`the earlier of two messages wins a race: ${order[0]}`, async (d) => {
    const id = await d.start(async (job) => {
      await job.receive("go");
      const rivals = [job.receive("approve"), job.receive("reject")], winner = await Promise.race(rivals);
      await job.sleep(5);
      return [winner, await Promise.all(rivals)];
    });
    for (const name of [...order, "go"]) await d.send(id, name, name);
    assert.deepEqual(await d.result(id), [order[0], ["approve", "reject"]]);
  });
}

both("a job that has ended wins a race against a later message", async (d) => {
  const id = await d.start(async (job) => {
    const child = await d.client.submit("add", { a: 1, b: 2 });
    await d.client.result(child);
    await d.client.job(job.id).send("late", "message");
    return Promise.race([job.receive("late"), d.client.result(child)]);
  });
  assert.equal(await d.result(id), 3);
});

scenario("a deadline counts in a race while no worker runs", async (t) => {
  const { client } = await setUp(t), isIn = async (id: number, state: string) => (await client.info(id)).state === state;
  const handlers: HandlersWithOptions<Jobs> = { add, any: { durable: true, handler: async (isTimerFirst, job) => {
    const timer = () => job.sleep(4000).then(() => "timer");
    return Promise.race(isTimerFirst ? [timer(), job.receive("m")] : [job.receive("m"), timer()]);
  } } };
  const inTime = await client.submit("any", true), late = await client.submit("any", false);
  const worker = work(t, client, handlers);
  await until(async () => (await isIn(inTime, "delayed")) && isIn(late, "delayed"));
  await worker.stop();
  await client.job(inTime).send("m", "message");
  await until(() => isIn(late, "ready"));
  await client.job(late).send("m", "message");
  work(t, client, handlers);
  assert.deepEqual(await client.results([inTime, late]), ["message", "timer"]);
});

both("one receive can lose several races", async (d) => {
  const id = await d.start(async (job) => {
    const review = job.receive("review");
    for (let i = 0; i < 3; i++) assert.equal(await Promise.race([review, job.sleep(5)]), undefined);
    await d.client.job(job.id).send("review", "own");
    return review;
  });
  assert.equal(await d.result(id), "own");
});

both("a second receive beside the loser of a race is refused", async (d) => {
  const id = await d.start(async (job) => {
    for (;;) await Promise.race([job.receive("review"), job.sleep(5)]);
  });
  await assert.rejects(d.result(id), /an earlier receive\("review"\) is still pending/);
});

both("a saga replays the final error of a step", async (d) => {
  const effects: string[] = [], errors: string[] = [];
  const id = await d.start(async (job) => {
    try {
      await job.step("charge", () => (effects.push("charge") > 3 ? "paid" : fail("declined")()), { retries: 2, backoff: 5 });
      await job.step("ship", () => void effects.push("ship"));
    } catch (error) {
      assert.ok(error instanceof StepFailed);
      errors.push(`${error.step} ${error.errorType} ${error.detail}`);
      await job.step("refund", () => void effects.push("refund"));
    }
    await job.sleep(50);
  });
  await d.result(id);
  assert.deepEqual([effects, [...new Set(errors)]], [["charge", "charge", "charge", "refund"], ["charge RangeError declined"]]);
});

both("a retried step replays the steps inside it", async (d) => {
  let inner = 0, outer = 0;
  const id = await d.start((job) => job.step("outer", async () => {
    const value = await job.step("inner", () => ++inner);
    return job.step("second", () => (++outer < 3 ? fail("again")() : value));
  }, { retries: 2, backoff: 1 }));
  assert.deepEqual([await d.result(id), inner, outer], [1, 1, 3]);
});

both("children are submitted once, and their results and failures are replayed", async (d) => {
  const seen = new Set<string>();
  const id = await d.start(async (job) => {
    const ids = await d.client.submitMany("add", [1, 2, 3].map((a) => ({ a, b: 10 })));
    const twins = await Promise.all([0, 0].map((a) => d.client.submit("add", { a, b: 5 })));
    const bad = await d.client.submit("add", { a: -1, b: 0 });
    const sums = await d.client.results(ids);
    const error = await d.client.result(bad)
      .catch((e: JobFailed) => [e.name, e.id === bad, e.state, e.message.includes("negative")]);
    const refusal = await d.client.job(bad).send("late").catch((e: DtssError) => [e instanceof DtssError, e.reason, e.status]);
    seen.add(JSON.stringify([ids, twins, bad, sums, error, refusal]));
    await job.sleep(50);
    return [new Set([...ids, ...twins, bad]).size, sums, error, refusal];
  });
  assert.deepEqual(await d.result(id), [6, [11, 12, 13], ["JobFailed", true, "failed", true], [true, "task_finished", 409]]);
  assert.equal(seen.size, 1);
});

both("the failure of a child tells to retry it first", async (d) => {
  const id = await d.start(async () => d.client.result(await d.client.submit("add", { a: -1, b: 0 })));
  await assert.rejects(d.result(id), /negative.*; retry job \d+ before this one/);
});

both("a submit whose arguments change between runs fails the job", async (d) => {
  let runs = 0;
  const id = await d.start(async (job) => {
    await d.client.submit("add", { a: ++runs, b: 0 }).catch(() => undefined);
    await job.sleep(100);
  });
  await assert.rejects(d.result(id), /compute the arguments in a step, or pass a key/);
});

both("a wait inside a step fails the job, even if the handler catches the error", async (d) => {
  const id = await d.start((job) => job.step("outer", () => job.sleep(1)).catch(() => "caught"));
  await assert.rejects(d.result(id), /job.sleep cannot be called inside a step/);
});

scenario("an error that escapes is not recorded, and a running step is", async (t) => {
  const d = await real(t), calls: string[] = [];
  const id = await d.start((job) => Promise.all([
    job.step("flaky", () => (calls.push("flaky") < 3 ? fail("once")() : "second try")),
    job.step("slow", () => (calls.push("slow"), delay(50, "kept"))),
  ]), RETRIES);
  assert.deepEqual([await d.result(id), calls], [["second try", "kept"], ["flaky", "slow", "flaky"]]);
});

scenario("Fatal in a step ends its tries and the job, and a snooze keeps a caught error", async (t) => {
  const d = await real(t), calls: string[] = [];
  let runs = 0;
  const id = await d.start(async (job) => {
    await job.step("caught", () => (calls.push("caught"), fail("no")())).catch(() => undefined);
    if (++runs === 1) throw new Snooze(1);
    await job.step("fatal", () => (calls.push("fatal"), Promise.reject(new Fatal("hopeless"))), { retries: 5 });
  }, RETRIES);
  await assert.rejects(d.result(id), /step "fatal" failed: Fatal: hopeless/);
  assert.deepEqual([calls, runs], [["caught", "fatal"], 2]);
});

scenario("a sleep wins against a step that never returns", async (t) => {
  const d = await real(t);
  const id = await d.start((job) =>
    Promise.race([job.step("stuck", () => new Promise(() => {})), job.sleep(20).then(() => "late")]));
  assert.equal(await d.result(id), "late");
});

scenario("large values are read in pages, and the limits have clear errors", async (t) => {
  const d = await real(t), text = "x".repeat(2_097_150);
  let calls = 0;
  const id = await d.start(async (job) => {
    for (let i = 0; i < 8; i++) {
      assert.equal(await job.step("large", () => (calls++, text)), text);
      if (i === 2) await job.sleep(100);
    }
  }, RETRIES);
  await assert.rejects(d.result(id), /cannot record a step: .*16 MiB; return less/);
  assert.equal(calls, 8);
  const test = new TestScheduler<Jobs>({ any: (value, job) => job.step("bad", () => (value ? `${text}x` : new Set())) });
  await assert.rejects(test.result(await test.submit("any", true)), /step "bad": its value has 2097153 bytes/);
  await assert.rejects(test.result(await test.submit("any", false)), /step "bad": .*JSON cannot hold a Set/);
});

scenario("an ordinary job has steps and recorded sends, but cannot wait", async (t) => {
  const { server, client } = await setUp(t), other = await client.submit("any", null, { queue: "other" }), errors: unknown[] = [];
  let calls = 0;
  work(t, client, {
    async any(_, job) {
      await job.step("once", () => ++calls);
      await client.job(other).send("hello", 1);
      await job.step("plain", fail("raw")).catch((error: Error) => errors.push(error.name));
      if (job.attempt === 1) throw new Error("again");
      await job.sleep(1);
    },
  }, { queues: ["default"] });
  await assert.rejects(client.result(await client.submit("any", null, RETRIES)), /job.sleep needs a durable handler/);
  const { messages } = await server.api<{ messages: unknown[] }>(`/tasks/${other}/messages`);
  assert.deepEqual([calls, errors, messages.length], [1, ["RangeError", "RangeError"], 1]);
});

scenario("lost responses and a restart repeat no step, message or child", async (t) => {
  const { server, client } = await setUp(t), dropped = new Set<string>(), calls: string[] = [];
  const drops = (body: string) =>
    /"steps":\[|"step":|"handler":"add"/.test(body) && !dropped.has(body) && Boolean(dropped.add(body));
  const lossy = new Client<Jobs>({ url: await proxy(t, server.url, drops) }), id = await client.submit("any", null);
  await client.job(id).send("n", 1);
  await client.job(id).send("n", 2);
  work(t, lossy, durable(async (job) => {
    const first = await job.receive<number>("n");
    await job.step("restart", async () => (calls.push("restart"), await server.kill(), void (await server.restart())));
    const second = await job.receive<number>("n");
    return lossy.result(await lossy.submit("add", { a: 10 * first, b: second }));
  }));
  assert.deepEqual([await client.result(id), calls], [12, ["restart"]]);
  assert.equal((await server.api<{ tasks: unknown[] }>("/tasks")).tasks.length, 2);
});

scenario("a cancelled job starts no further step", async (t) => {
  const d = await real(t), calls: string[] = [];
  const id = await d.start(async (job) => {
    await job.step("cancel", () => d.client.cancel(job.id));
    await job.step("next", () => calls.push("next")).catch((error: Error) => calls.push(error.name));
  });
  await assert.rejects(d.result(id), { state: "cancelled" });
  await until(() => calls.length);
  assert.deepEqual(calls, ["Stopped"]);
});

scenario("a suspended job leaves nothing in the worker, and calls onSuspend", async (t) => {
  const { client } = await setUp(t), locals: WeakRef<object>[] = [], events: string[] = [];
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  work(t, client, durable(async (job) => {
    const local = await job.step("local", () => ({}));
    locals.push(new WeakRef(local), new WeakRef(job));
    try {
      return [await job.receive("go"), local];
    } finally {
      events.push("finally");
    }
  }), { concurrency: 4, onSuspend: () => events.push("suspend"), onFailure: () => events.push("failure") });
  const ids = await client.submitMany("any", Array(20).fill(null));
  await until(() => events.length === ids.length);
  await until(() => (collect(), locals.every((local) => !local.deref())));
  assert.deepEqual([[...new Set(events)], (await client.info(ids[0])).reason], [["suspend"], "awaiting_message"]);
  await new Manager(client).promote(ids[0]);
  await until(() => events.length > ids.length);
});

scenario("a request that the handler does not await is made, and a cancelled job can submit its cleanup", async (t) => {
  const { server, client } = await setUp(t), other = await client.submit("any", null, { queue: "other" });
  let cleanup = 0;
  work(t, client, durable(async (job) => {
    if (job.id === other + 1) return void client.job(other).send("unawaited");
    await job.step("cancel", () => client.cancel(job.id));
    await job.step("refused", () => 1).catch(() => undefined);
    cleanup = await client.submit("add", { a: 1, b: 2 }, { detach: true });
  }), { queues: ["default"] });
  await client.result(await client.submit("any", null));
  assert.equal((await server.api<{ messages: unknown[] }>(`/tasks/${other}/messages`)).messages.length, 1);
  await client.submit("any", null);
  await until(() => cleanup);
  assert.equal(await client.result(cleanup), 3);
});

scenario("changed code goes on without a removed step, and the job gets a warning", async (t) => {
  const d = await real(t), calls: string[] = [];
  let name = "old";
  const id = await d.start(async (job) => {
    await job.step(name, () => calls.push(name));
    await job.step("kept", () => calls.push("kept"));
    await job.receive("go");
  });
  await d.suspended(id);
  name = "new";
  await d.send(id, "go");
  await d.result(id);
  assert.deepEqual(calls, ["old", "kept", "new"]);
  assert.match(JSON.stringify((await d.client.info(id)).warnings), /unreplayed_steps/);
});

scenario("a branch that outlives the suspension is reported", async (t) => {
  const { client } = await setUp(t);
  let resume = () => {};
  const gate = new Promise<void>((resolve) => (resume = resolve));
  const flow = (job: Job) => Promise.all([job.receive("go"), gate.then(() => job.step("late", () => 1))]);
  const { errors } = work(t, client, durable(flow), { onSuspend: resume });
  await client.submit("any", null);
  await until(() => errors.length);
  assert.match(errors[0], /move that code into job.step/);
});

scenario("in the test mode: a week of reminders takes no time", async () => {
  let reminders = 0;
  const test = new TestScheduler(durable(async (job) => {
    for (let day = 0; day < 7; day++) {
      await job.sleep(DAY);
      await job.step("remind", () => ++reminders);
    }
    return job.receive("reply");
  }));
  const id = await test.submit("any", null);
  await test.advance(2.5 * DAY);
  assert.deepEqual(test.info(id), { state: "delayed", runs: 3, steps: { "remind": 1, "remind#2": 2 } });
  await assert.rejects(test.result(id), /waits at #receive\/reply#1/);
  await test.job(id).send("reply", "yes");
  assert.deepEqual([await test.result(id), reminders], ["yes", 7]);
});

nodeTest("durable jobs", { concurrency: 6 }, async (t) => {
  await Promise.all([...scenarios].map(([name, body]) => t.test(name, { timeout: 120_000 }, body)));
});
