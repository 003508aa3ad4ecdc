// SPDX-License-Identifier: MIT
// Submissions that a handler makes.
import assert from "node:assert/strict";
import { Client, type DtssError, type Job, Manager } from "../src/index.js";
import { type Jobs, SHORT_LEASES, scenario, setUp, work } from "./scenario.js";
import { gateway, until } from "./scheduler.js";

const OTHER = { queue: "other" };
const outcome = (submission: Promise<unknown>) => submission.then(() => "stored", (error: DtssError) => error.reason);

async function stored(client: Client<Jobs>): Promise<unknown[]> {
  const manager = new Manager(client), values = [];
  for await (const { id } of manager.jobs(OTHER)) values.push(JSON.parse(`${await manager.payload(id)}`));
  return values.sort();
}

scenario("a cancelled job submits only with detach, and does not affect its neighbours", async (t) => {
  const { server, client } = await setUp(t), second = new Client<Jobs>({ url: server.url });
  const [cancelled] = await client.submitMany("any", ["cancelled", "live"]), outcomes: Record<string, string[]> = {};
  let open = () => {}, started = 0, message = "";
  const gate = new Promise<void>((resolve) => (open = resolve));
  // The gate resumes both handlers in one tick, in which their submissions could share a request.
  const any = async (name: unknown) => {
    started++;
    await gate;
    const submissions = [
      client.submit("any", `${name} cleanup`, { ...OTHER, detach: true }),
      client.submit("any", name, OTHER),
      second.submit("any", `${name} with a key`, { ...OTHER, key: `${name}` }),
      second.submitMany("any", [`${name} in a batch`], OTHER),
    ];
    submissions[1].catch((error: Error) => (message = error.message));
    outcomes[`${name}`] = await Promise.all(submissions.map(outcome));
  };
  const onFailure = () => client.submit("any", "from a hook", OTHER);
  const { stop, errors } = work(t, client, { any }, { concurrency: 2, queues: ["default"], onFailure });
  await until(() => started === 2);
  await client.cancel(cancelled);
  open();
  await stop();
  const refused = Array(3).fill("submitter_cancelled");
  assert.deepEqual([outcomes, errors], [{ cancelled: ["stored", ...refused], live: Array(4).fill("stored") }, []]);
  assert.match(message, /option detach/);
  const live = ["live", "live cleanup", "live in a batch", "live with a key"];
  assert.deepEqual(await stored(client), ["cancelled cleanup", "from a hook", ...live]);
});

scenario("forJob names its job in the asynchronous context of any other code", async (t) => {
  const { client } = await setUp(t), jobs: Job[] = [], [cancelled] = await client.submitMany("any", [1, 2]);
  let outcomes: string[] = [];
  work(t, client, { any: (_, job) => (jobs.push(job), until(() => outcomes.length)) }, { concurrency: 2, queues: ["default"] });
  await until(() => jobs.length === 2);
  await client.cancel(cancelled);
  outcomes = await Promise.all(jobs.map((job) => outcome(client.forJob(job).submit("any", job.id, OTHER))));
  assert.deepEqual([outcomes, await stored(client)], [["submitter_cancelled", "stored"], [jobs[1].id]]);
});

scenario("a superseded attempt submits nothing, even with detach", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES), id = await client.submit("any", null);
  let isCut = false, outcomes: string[] = [];
  const url = await gateway(t, server.url, () => (isCut ? { status: 503 } : undefined));
  const stale = async () => {
    isCut = true;
    await client.result(id);
    outcomes = await Promise.all([false, true].map((detach) => outcome(client.submit("any", "stale", { ...OTHER, detach }))));
  };
  work(t, new Client<Jobs>({ url }), { any: stale }, { queues: ["default"] });
  await until(() => isCut);
  work(t, client, { any: () => client.submit("any", "fresh", OTHER) }, { queues: ["default"] });
  await until(() => outcomes.length);
  isCut = false;
  assert.deepEqual([outcomes, await stored(client)], [Array(2).fill("submitter_superseded"), ["fresh"]]);
});

scenario("a unique job that submits itself fails, and its error names Snooze", async (t) => {
  const { client } = await setUp(t), unique = { key: "sync", unique: true };
  work(t, client, { any: (page) => client.submit("any", Number(page) + 1, unique) });
  await assert.rejects(client.result(await client.submit("any", 1, unique)), { name: "JobFailed", message: /new Snooze/ });
});

scenario("a unique call for now does not merge into a job that starts tomorrow", async (t) => {
  const { client } = await setUp(t), unique = { key: "sync", unique: true };
  const tomorrow = await client.submit("any", null, { ...unique, not_before: "+24h" });
  const now = await client.submit("any", null, unique);
  assert.deepEqual([(await client.info(tomorrow)).state, (await client.info(now)).state], ["delayed", "ready"]);
});
