// SPDX-License-Identifier: MIT
// The package behind a reverse proxy that returns its own error pages.
import assert from "node:assert/strict";
import { Client, type Job, Snooze } from "../src/index.js";
import { type Jobs, SHORT_LEASES, add, scenario, setUp, work } from "./scenario.js";
import { type Page, gateway, until } from "./scheduler.js";

const PAGES: Page[] = [
  ...[500, 502, 503, 504, 520, 404, 403, 400, 409, 302, 200].map((status) => ({ status })),
  { status: 500, json: { error: "upstream failed", code: "INTERNAL" } },
];

scenario("a URL may have a path, and a wrong one fails at once", async (t) => {
  const { server } = await setUp(t);
  const url = await gateway(t, server.url, () => undefined), client = new Client<Jobs>({ url: `${url}/` });
  work(t, new Client<Jobs>({ url }), { add });
  assert.equal(await client.result(await client.submit("add", { a: 1, b: 2 })), 3);
  await assert.rejects(new Client<Jobs>({ url: `${url}-other` }).work({ add }), { status: 404, message: /jobs-other/ });
  assert.throws(() => new Client({ url: `${url}?a=b` }), /url: expected/);
});

scenario("no error page stops a handler, fails a job or repeats a submission", async (t) => {
  const { server, client: direct } = await setUp(t);
  const pages = [...PAGES, ...PAGES.map((page) => ({ ...page, isLate: true }))], positions = new Map<string, number>();
  let isFaulty = false;
  // Each kind of request gets the next page, and then succeeds. The next test loses the responses that carry leases.
  const url = await gateway(t, server.url, (path, body) => {
    const kind = path.replace(/\?.*|\d[\da-f-]*/g, ""), position = positions.get(kind) ?? 0;
    if (!isFaulty) return undefined;
    positions.set(kind, position + 1);
    const page = position % 2 ? undefined : pages[(position / 2) % pages.length];
    return page && kind.endsWith("/leases") && JSON.parse(body).max ? { ...page, isLate: false } : page;
  });
  const client = new Client<Jobs>({ url }), runs = pages.map(() => 0), numbers = [...runs.keys()];
  const any = async (number: unknown, job: Job) => {
    if (++runs[number as number] === 1) throw new Snooze(0);
    job.progress = { done: 1 };
    await until(async () => (job.progress!.done!++, job.signal.aborted || (await direct.info(job.id)).progress));
    job.signal.throwIfAborted();
    return number;
  };
  await assert.rejects(client.info(1), { code: "NOT_FOUND" });
  isFaulty = true;
  const { errors } = work(t, client, { any }, { concurrency: pages.length });
  const ids = [];
  for (const number of numbers) ids.push(await client.submit("any", number, { retry: { attempts_max: 1 } }));
  for (const number of numbers) assert.equal(await client.result(ids[number]), number);
  assert.deepEqual([ids, runs], [numbers.map((number) => number + 1), runs.map(() => 2)]);
  assert.deepEqual(errors.filter((message) => !message.startsWith("waiting for the scheduler")), []);
});

scenario("a job whose lease is replaced by an error page runs once, without using a retry", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES), pages: Page[] = [];
  const behind = new Client<Jobs>({ url: await gateway(t, server.url, () => pages.pop()) });
  const id = await behind.submit("any", null, { retry: { attempts_max: 1, backoff_ms_min: 1 } });
  let runs = 0;
  pages.push({ status: 500, isLate: true });
  work(t, behind, { any: () => ++runs });
  assert.deepEqual([await client.result(id), pages], [1, []]);
});

scenario("a proxy that always rejects one result or progress holds up no other job", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES);
  let extensions = 0, isStrict = true;
  const url = await gateway(t, server.url, (path, body) => {
    if (isStrict && body.includes("forbidden")) return { status: 403 };
    if (path.endsWith("/extend")) extensions++;
    return body.length > 10_000 ? { status: 413 } : undefined;
  });
  const results = ["forbidden", "x".repeat(20_000), "fine"];
  const [forbidden, large, fine] = await client.submitMany("any", [0, 1, 2]);
  const any = async (index: unknown, job: Job) => {
    job.progress = { message: "forbidden" };
    await until(() => extensions);
    return job.signal.aborted ? "aborted" : results[index as number];
  };
  work(t, new Client<Jobs>({ url }), { any });
  await assert.rejects(client.result(large), /cannot report the outcome: .* 413/);
  assert.equal(await client.result(fine), "fine");
  isStrict = false;
  assert.equal(await client.result(forbidden), "forbidden");
});
