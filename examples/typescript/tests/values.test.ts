// SPDX-License-Identifier: MIT
// Values that JSON would change, and handlers whose body would not run.
import assert from "node:assert/strict";
import { runInNewContext } from "node:vm";
import { Client, type Job, Manager } from "../src/index.js";
import { add, scenario, setUp, work } from "./scenario.js";

class Point {
  constructor(readonly x: number, private readonly y: number) {}
  length() {
    return this.#squares() ** 0.5;
  }
  #squares() {
    return this.x ** 2 + this.y ** 2;
  }
}

class Price {
  currency = "EUR";
  #cents = 500;
  format() {
    return `${this.#cents} ${this.currency}`;
  }
}

class Account {
  private stored = 5;
  get balance() {
    return this.stored;
  }
}

const secrets = new WeakMap<object, string>();
class Secret {
  reveal() {
    return secrets.get(this);
  }
}

const PIN = Symbol("pin");
class Card {
  [PIN] = 1234;
  accepts(pin: number) {
    return pin === this[PIN];
  }
}

class Search {
  declare text?: string;
  matches(line: string) {
    return line.includes(this.text ?? "");
  }
}

const circular: Record<string, unknown> = {};
circular.self = circular;

/** Each value has the end of its path and the start of its problem. */
const REFUSED: [unknown, string][] = [
  [{ tags: new Set([1]) }, ".tags: JSON cannot hold a Set; use an array"],
  [[{ "a b": new Map() }], '[0]["a b"]: JSON cannot hold a Map; use Object.fromEntries'],
  [{ user: Promise.resolve(1) }, ".user: JSON cannot hold a promise; await it"],
  [NaN, ": JSON cannot hold NaN"],
  [{ limit: -Infinity }, ".limit: JSON cannot hold -Infinity"],
  [[1, undefined], "[1]: JSON cannot hold undefined in an array"],
  [{ holes: new Array(2) }, ".holes[0]: JSON cannot hold undefined in an array"],
  [Object.assign([1], { total: 9 }), ': JSON would drop the property "total" of the array'],
  [{ file: Buffer.from([255]) }, ".file: JSON cannot hold bytes"],
  [[new Uint8Array(1)], "[0]: JSON cannot hold bytes"],
  [new ArrayBuffer(1), ": JSON cannot hold bytes"],
  [new Float64Array(1), ": JSON cannot hold an object of the class Float64Array"],
  [Buffer.from("123"), ": bytes that are empty or valid JSON"],
  [Buffer.alloc(0), ": bytes that are empty or valid JSON"],
  [{ text: "😀".slice(0, 1) }, ".text: the string has half a surrogate pair"],
  [{ "\udc00": 1 }, '["\\udc00"]: the name has half a surrogate pair'],
  [{ at: new Date(NaN) }, ".at: the Date is invalid"],
  [{ amount: { toJSON: () => [NaN] } }, ".amount[0]: JSON cannot hold NaN"],
  [{ cause: new RangeError("no") }, ".cause: JSON cannot hold an Error"],
  [new URLSearchParams("a=1"), ": JSON cannot hold an object of the class URLSearchParams"],
  [{ done: () => 1 }, ".done: JSON cannot hold a function"],
  [Symbol("s"), ": JSON cannot hold a symbol"],
  [new Price(), ': JSON would drop the property "#cents" of Price'],
  [new Account(), ': JSON would drop the property "balance" of Account'],
  [Object.create({ dryRun: true }), ': JSON would drop the property "dryRun"'],
  [new Secret(), ": Secret has no public field"],
  [new Card(), ": Card has no public field"],
  [circular, ".self: JSON cannot hold a circular reference"],
];

const naming = (text: string) => (error: Error) => (assert.ok(error.message.includes(text), error.message), true);

/** The compiler runs this test. */
export async function receivedTypes(): Promise<unknown> {
  type Json = string | Json[] | { [key: string]: Json };
  type Order = { at: Date; id: bigint; pair: [Date, number]; tree: Json; parts: readonly Order[] };
  const client = new Client<{ ship(order: Order): Date; move(to: Point): Buffer; log(tree: Json): void }>();
  await client.work({ move: (to: Point) => Buffer.from([to.x]), log: (tree: Json) => void tree });
  await client.work({ ship: ({ pair, parts }) => new Date(pair[1] ? pair[0].trim() : parts[0].at.trim()) });
  // @ts-expect-error The Date arrives as a string, so this comparison would always be false.
  await client.work({ ship: ({ at }) => (at < new Date() ? new Date(0) : new Date()) });
  // @ts-expect-error A small integer arrives as a number.
  await client.work({ ship: ({ id }) => new Date(Number(id + 1n)) });
  const bytes: Buffer = await client.result(await client.submit("move", new Point(1, 2)));
  const time: string = await client.result(await client.submit("ship", {} as Order));
  return [bytes, time];
}

scenario("an argument that JSON would change is refused with its path, and nothing is stored", async (t) => {
  const { server, client } = await setUp(t), manager = new Manager(client);
  for (const [value, problem] of REFUSED) {
    await assert.rejects(client.submit("any", value), naming(`args${problem}`));
    await assert.rejects(client.submitMany("any", [1, value]), naming(`list[1]${problem}`));
    await assert.rejects(manager.schedule("s", "@daily", "any", value), naming(`args${problem}`));
  }
  await assert.rejects(client.submit("any", 1, { retry: { attempts_max: Infinity } }), naming("options.retry.attempts_max: "));
  await assert.rejects(client.submitMany("any", [1], { concurrency: new Map([["db", 1]]) }), naming("options.concurrency: "));
  await assert.rejects(client.submitMany("any", [1], { perJob: [{ priority: NaN }] }), naming("perJob[0].priority: "));
  await assert.rejects(manager.schedule("s", "@daily", "any", 1, { timeout_ms: NaN }), naming("options.timeout_ms: "));
  assert.deepEqual([(await server.api<{ tasks: [] }>("/tasks")).tasks, await manager.listSchedules()], [[], []]);
});

scenario("a result that JSON would change fails its reader, and its job only if work is unfinished", async (t) => {
  const { client } = await setUp(t), runs: unknown[] = [];
  const ids = await client.submitMany("any", [...REFUSED.keys()], { retry: { attempts_max: 2, backoff_ms_min: 1 } });
  work(t, client, { any: (index) => (runs.push(index), REFUSED[index as number][0]) });
  for (const [index, [, problem]] of REFUSED.entries()) {
    await assert.rejects(client.result(ids[index]), naming(`result${problem}`));
    assert.equal((await client.info(ids[index])).state, problem.includes("promise") ? "failed" : "succeeded", problem);
  }
  assert.deepEqual(runs, [...REFUSED.keys()]);
});

scenario("a dependent fails only if it reads a result that JSON would change", async (t) => {
  const { client } = await setUp(t), after = [await client.submit("any", "produces")];
  const any = (role: unknown, { dependencies }: Job) => {
    if (role === "produces") return { tags: new Set(["a"]) };
    return role === "reads" ? dependencies[0].result : dependencies[0].id;
  };
  work(t, client, { any });
  const [reader, waiter] = await client.submitMany("any", ["reads", "waits"], { after });
  await assert.rejects(client.result(reader), { name: "JobFailed", message: /result.tags: JSON cannot hold a Set/ });
  assert.equal(await client.result(waiter), after[0]);
});

scenario("ordinary values that lose no data are accepted", async (t) => {
  const { client } = await setUp(t), shared = { a: 1 }, marked = Buffer.from("\ufeff1");
  work(t, client, { any: (args) => (args === "all" ? Promise.all([1, 2].map(async () => undefined)) : args) });
  const accepted = [
    [{ a: 1, b: undefined }, { a: 1 }],
    [{ at: new Date(0), url: new URL("http://a/") }, { at: "1970-01-01T00:00:00.000Z", url: "http://a/" }],
    [Object.assign(new Price(), { toJSON: () => "5 EUR" }), "5 EUR"],
    [new Point(3, 4), { x: 3, y: 4 }],
    [new (class Empty {})(), {}],
    [new Search(), {}],
    [Object.assign(Object.create(null), shared), shared],
    [runInNewContext("({ a: [{}] })"), { a: [{}] }],
    [[shared, shared], [shared, shared]],
    [marked, marked],
    [5n, 5],
    [undefined, null],
    ["all", [null, null]],
  ];
  for (const [value, expected] of accepted) assert.deepEqual(await client.result(await client.submit("any", value)), expected);
});

scenario("a handler whose body would not run is refused, or fails its job", async (t) => {
  const { client } = await setUp(t), signal = AbortSignal.abort();
  for (const any of [function* () {}, async function* () {}])
    await assert.rejects(client.work({ any }, { signal }), /handler "any": the body of a generator function would not run/);
  await assert.rejects(client.work({ any: {} as never }, { signal }), /handler "any": expected a function/);

  const id = await client.submit("any", null), without = work(t, client, { add, any: undefined });
  assert.equal(await client.result(await client.submit("add", { a: 1, b: 2 })), 3);
  await without.stop();
  work(t, client, { any: () => (async function* () {})() });
  await assert.rejects(client.result(id), /result: JSON cannot hold a generator, and its body has not run/);
});

scenario("JSON arguments never reach a handler as bytes", async (t) => {
  const { server, client } = await setUp(t);
  const submit = async (task: object) =>
    (await server.api<{ id: number }>("/tasks", "POST", JSON.stringify({ handler: "any", ...task }))).id;
  work(t, client, { any: (args) => (args === "binary" ? Buffer.from([255]) : (args as { name: string }).name.length) });
  assert.equal(await client.result(await submit({ args_base64: Buffer.from('{"name":"\\udc80"}').toString("base64") })), 1);
  const source = await client.submit("any", "binary");
  const reader = await submit({ args: { name: { $job: source } }, after: [source], tags: ["dtss:inputs"] });
  await assert.rejects(client.result(reader), /neither JSON nor UTF-8 text/);
});
