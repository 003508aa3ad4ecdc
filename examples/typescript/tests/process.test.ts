// SPDX-License-Identifier: MIT
// The worker's host, process ID and start time in the list of workers.
import assert from "node:assert/strict";
import { hostname } from "node:os";
import { add, scenario, setUp, stopped, work } from "./scenario.js";
import { until } from "./scheduler.js";

interface Listed {
  host?: string;
  pid?: number;
  started_at?: string;
}

scenario("an idle and a busy worker have their process in the list, also after a restart", async (t) => {
  const { server, client } = await setUp(t, "lease_ms = 6000\nheartbeat_ms = 500\n"), before = Date.now();
  const described = async () => {
    const list = async () => (await server.api<{ workers: Listed[] }>("/workers")).workers;
    await until(async () => (await list()).filter(({ host }) => host).length === 2);
    return (await list()).map(({ host, pid, started_at }) => [host, pid, Date.parse(started_at ?? "") >= before]);
  };
  let isBusy = false;
  await client.submit("any", null);
  work(t, client, { any: (_, job) => ((isBusy = true), stopped(job)) });
  work(t, client, { add }, { queues: ["idle"] });
  await until(() => isBusy);
  const expected = [hostname(), process.pid, true];
  assert.deepEqual(await described(), [expected, expected]);
  await server.kill();
  await server.restart();
  assert.deepEqual(await described(), [expected, expected]);
});
