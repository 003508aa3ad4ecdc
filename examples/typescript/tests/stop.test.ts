// SPDX-License-Identifier: MIT
// Handlers and hooks that are still running when their attempt or their worker stops.
import assert from "node:assert/strict";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { Client, type Job, type Stopped } from "../src/index.js";
import { type Jobs, SHORT_LEASES, scenario, setUp, stopped, work } from "./scenario.js";
import { gateway, until } from "./scheduler.js";

scenario("a handler that sees a shutdown and returns runs again, and one that never looks succeeds", async (t) => {
  const { server, client } = await setUp(t), failures: unknown[] = [];
  const [mails, report] = await client.submitMany("any", ["mails", "report"], { retry: { attempts_max: 1 } });
  let started = 0, hasStopped = false;
  const any = async (name: unknown, job: Job) => {
    started++;
    if (name === "report") return until(() => hasStopped).then(() => "whole report");
    await until(() => job.signal.aborted);
    hasStopped = true;
    return "some mails";
  };
  const onFailure = ({ error }: { error: unknown }) => failures.push((error as Stopped).reason);
  const { stop, errors } = work(t, client, { any }, { concurrency: 2, onFailure });
  await until(() => started === 2);
  await stop();
  work(t, client, { any: (name) => `all ${name}` });
  assert.deepEqual([await client.result(mails), await client.result(report)], ["all mails", "whole report"]);
  assert.deepEqual([(await server.task(mails)).failed_count ?? 0, failures, errors], [0, ["shutdown"], []]);
});

scenario("a handler that sees the loss of its lease and returns runs again", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES);
  const page = { status: 404, json: { error: "no such lease", code: "NOT_FOUND", reason: "NOT_FOUND" } };
  const url = await gateway(t, server.url, (path) => (path.endsWith("/extend") ? page : undefined));
  const id = await client.submit("any", null, { retry: { attempts_max: 1 } });
  work(t, new Client<Jobs>({ url }), { any: (_, job) => (job.attempt === 1 ? stopped(job) : "whole") });
  assert.equal(await client.result(id), "whole");
});

scenario("a shutdown waits for asynchronous hooks", async (t) => {
  const { client } = await setUp(t), flushed: string[] = [];
  const gates: (() => void)[] = [];
  const flush = (name: string) => async () => {
    await new Promise<void>((open) => gates.push(open));
    await nextTurn();
    flushed.push(name);
  };
  await client.submitMany("any", ["succeeds", "is stopped"]);
  const any = (name: unknown, job: Job) => name === "succeeds" || stopped(job).then(() => job.signal.throwIfAborted());
  const { stop, errors } = work(t, client, { any }, { onSuccess: flush("success"), onFailure: flush("failure") });
  await until(() => gates.length === 1);
  const flushedAtReturn = stop().then(() => [...flushed]);
  await until(() => gates.length === 2);
  gates.forEach((open) => open());
  assert.deepEqual([await flushedAtReturn, errors], [["success", "failure"], []]);
});

scenario("a cancelled handler that takes a moment to stop causes no warning", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES), id = await client.submit("any", null);
  const any = async (_: unknown, job: Job) => {
    await Promise.all([stopped(job), client.cancel(job.id)]);
    await sleep(1300); // This is the handler's cleanup.
  };
  const { errors } = work(t, client, { any });
  await until(async () => (await server.task(id)).attempts?.[0]?.state === "ended");
  assert.deepEqual(errors, []);
});
