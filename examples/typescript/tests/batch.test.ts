// SPDX-License-Identifier: MIT
// Calls of submit that share a request.
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { Client, type DtssError, type Job } from "../src/index.js";
import { type Jobs, scenario, setUp, work } from "./scenario.js";
import { type Page, gateway, mock, until } from "./scheduler.js";

/** `sizes` gets the number of tasks in each submission, and `choose` may replace its response. */
async function setUpCounted(t: TestContext, config = "", choose?: (sizes: number[]) => Page | undefined) {
  const { server, client: direct } = await setUp(t, config), sizes: number[] = [];
  const url = await gateway(t, server.url, (_, body) => (sizes.push([JSON.parse(body)].flat().length), choose?.(sizes)));
  const stored = async () => (await server.api<{ tasks: object[] }>("/tasks")).tasks.length;
  return { client: new Client<Jobs>({ url }), direct, sizes, stored };
}

const sorted = (sizes: number[]) => sizes.splice(0).sort((a, b) => a - b);

scenario("submissions of one tick share a request, and each gets the job with its arguments", async (t) => {
  const { client, direct, sizes } = await setUpCounted(t), args = { index: 0 }, calls = [];
  for (; args.index < 5; args.index++) calls.push(client.submit("any", args, { priority: args.index }));
  const unserializable = assert.rejects(client.submit("any", NaN), TypeError);
  const ids = await Promise.all([...calls, client.submit("add", { a: 1, b: 2 })]);
  await unserializable;
  assert.deepEqual([ids, sizes], [[1, 2, 3, 4, 5, 6], [6]]);
  work(t, direct, { any: (value) => (value as typeof args).index, add: ({ a, b }) => a + b });
  assert.deepEqual(await Promise.all(ids.map((id) => direct.result(id))), [0, 1, 2, 3, 4, 3]);
});

scenario("a batch has a limited size and one queue, and no job with a key or its own wait", async (t) => {
  const { client, sizes } = await setUpCounted(t);
  await Promise.all(Array.from({ length: 102 }, () => client.submit("any", null)));
  assert.deepEqual(sorted(sizes), [2, 100]);
  await Promise.all([30_000, 30_000, 30_000, 70_000, 1].map((length) => client.submit("any", "x".repeat(length))));
  assert.deepEqual(sorted(sizes), [1, 1, 1, 2]);
  await Promise.all(["a", "a", "b"].map((queue) => client.submit("any", null, { queue })));
  assert.deepEqual(sorted(sizes), [1, 2]);
  const [first, second] = await Promise.all([1, 2].map(() => client.submit("any", null, { key: "same" })));
  assert.deepEqual([first, sorted(sizes)], [second, [1, 1]]);
  const aborted = assert.rejects(client.submit("any", null, {}, { signal: AbortSignal.abort() }), { name: "AbortError" });
  await Promise.all([aborted, client.submit("any", null)]);
  assert.deepEqual(sizes, [1]);
});

scenario("submissions with different tokens share no request", async (t) => {
  const url = await mock(t, (request, response) => response.end(JSON.stringify({ id: request.headers.authorization })));
  const client = new Client({ url, token: "own" }), owner = client.forJob({ token: "job" } as Job);
  assert.deepEqual(await Promise.all([client.submit("any", 1), owner.submit("any", 2)]), ["Bearer own", "Bearer job"]);
});

scenario("a rejected job fails only its own call, with the error that it gets alone", async (t) => {
  const { client, stored } = await setUpCounted(t), bad = () => client.submit("any", null, { not_before: "never" });
  const alone = await bad().catch((error: DtssError) => error);
  await Promise.all([client.submit("any", 1), assert.rejects(bad(), alone as DtssError), client.submit("any", 2)]);
  assert.equal(await stored(), 2);
});

scenario("a batch that is too large for a proxy or for the queue is divided", async (t) => {
  const small = await setUpCounted(t, "", (sizes) => (sizes.at(-1)! > 1 ? { status: 413 } : undefined));
  await Promise.all([1, 2, 3].map((value) => small.client.submit("any", value)));
  assert.deepEqual([small.sizes, await small.stored()], [[3, 1, 1, 1], 3]);

  const { client, direct, stored } = await setUpCounted(t, "queue_tasks_max = 2\n");
  const calls = [1, 2, 3].map((value) => client.submit("any", value));
  await until(async () => (await stored()) === 2);
  work(t, direct, { any: (value) => value });
  assert.deepEqual(await Promise.all(calls.map(async (call) => direct.result(await call))), [1, 2, 3]);
});

scenario("a batch that may have been stored is only repeated as a whole", async (t) => {
  const pages = [{ status: 502, isLate: true }, { status: 429 }];
  const { client, sizes, stored } = await setUpCounted(t, "", () => pages.shift());
  const ids = await Promise.all([1, 2, 3].map((value) => client.submit("any", value)));
  assert.deepEqual([ids, sizes, await stored()], [[1, 2, 3], [3, 3, 3], 3]);
});

scenario("a subclass can have a method named send", async (t) => {
  class Mailer extends Client<Jobs> {
    send(to: string) {
      return this.submit("any", to, { key: to });
    }
  }
  assert.equal(await new Mailer({ url: (await setUp(t)).server.url }).send("a@example.org"), 1);
});
