// SPDX-License-Identifier: MIT
// Workers that are cut off from a running scheduler.
import assert from "node:assert/strict";
import { Client, Fatal, type Job } from "../src/index.js";
import { type Jobs, SHORT_LEASES, scenario, setUp, stopped, work } from "./scenario.js";
import { gateway, until } from "./scheduler.js";

const RETRY = { lost_max: 2, backoff_ms_min: 1 };

scenario("a long job outlasts an outage, and its outcome is recorded afterwards", async (t) => {
  const { server, client } = await setUp(t, `${SHORT_LEASES}long_job_ms = 1\n`);
  let extensions = 0, isCut = false;
  const url = await gateway(t, server.url, (path) => {
    if (path.endsWith("/extend") && ++extensions === 2) isCut = true;
    return isCut ? { status: 503 } : undefined;
  });
  const id = await client.submit("any", null);
  work(t, new Client<Jobs>({ url }), { any: async (_, job) => (await until(() => isCut), job.attempt) });
  await until(() => isCut);
  // This lease is younger than the worker's last extension, so an ordinary one would have expired before it.
  const other = await client.submit("add", { a: 1, b: 2 });
  await server.api("/leases", "POST", JSON.stringify({ worker: "plain", handlers: ["add"], wait_ms: 60_000 }));
  await until(async () => (await server.task(other)).lost_count);
  assert.equal((await server.task(id)).state, "running");
  isCut = false;
  assert.equal(await client.result(id), 1);
});

scenario("a loss does not count if the worker returns", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES);
  let isCut = false;
  const url = await gateway(t, server.url, () => (isCut ? { status: 503 } : undefined));
  const id = await client.submit("any", null, { retry: RETRY });
  // The first attempt learns of its loss from an extension, and the second one from its report.
  const any = async (_: unknown, job: Job) => {
    if (job.attempt === 3) return "done";
    isCut = true;
    throw new Fatal(job.attempt === 1 ? await stopped(job) : "failed");
  };
  work(t, new Client<Jobs>({ url }), { any });
  for (const attempt of [0, 1]) {
    await until(async () => (await server.task(id)).attempts?.[attempt]?.cause === "lost");
    isCut = false;
  }
  assert.equal(await client.result(id), "done");
  assert.equal((await server.task(id)).lost_count ?? 0, 0);
});

scenario("a loss counts if the job has blocked the event loop", async (t) => {
  const { server, client } = await setUp(t, "lease_ms = 1000\nheartbeat_ms = 200\n");
  const id = await client.submit("any", null, { retry: RETRY });
  const any = (_: unknown, job: Job) => {
    if (job.attempt > 1) return "done";
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2500);
    throw new Fatal("failed");
  };
  work(t, client, { any });
  assert.equal(await client.result(id), "done");
  assert.equal((await server.task(id)).lost_count, 1);
});
