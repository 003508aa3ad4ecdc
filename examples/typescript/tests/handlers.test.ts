// SPDX-License-Identifier: MIT
// Handlers that hang or block the event loop.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Client } from "../src/index.js";
import { type Jobs, SHORT_LEASES, add, scenario, setUp, work } from "./scenario.js";
import { gateway, until } from "./scheduler.js";

const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

scenario("a handler that never returns is reported, and loses its slot when its attempt has ended", async (t) => {
  const { server, client } = await setUp(t, `${SHORT_LEASES}kill_grace_ms = 500\n`);
  // The worker has its own process, in which nothing else keeps the event loop alive.
  const program = `const { Client } = require(${JSON.stringify(`${__dirname}/../src/index.js`)});
    const any = (hangs) => (hangs ? new Promise(() => undefined) : "next");
    new Client({ url: "${server.url}" }).work({ any }, { concurrency: 2, onError: (error) => console.log(error.message) });`;
  const [limited, cancelled] = await client.submitMany("any", [true, true], { timeout_ms: 100, retry: { attempts_max: 1 } });
  const next = await client.submit("any", false);
  const worker = spawn(process.execPath, ["-e", program], { stdio: ["ignore", "pipe", "inherit"] });
  let errors = "";
  t.after(() => worker.kill("SIGKILL"));
  worker.stdout.on("data", (data) => (errors += data));
  await until(() => errors.includes(`job ${limited}: the handler still runs after a timeout`));
  await client.cancel(cancelled);
  assert.equal(await client.result(next), "next");
  for (const id of [limited, cancelled]) {
    await until(() => errors.includes(`job ${id}: the attempt has ended`));
    assert.equal((await server.task(id)).attempts[0].state, "ended");
  }
  assert.deepEqual([(await client.info(limited)).reason, errors.trim().split("\n").length], ["timeout", 4]);
});

scenario("a handler whose lease is lost keeps its slot until its timeout", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES);
  let isCut = false, startedAt = 0;
  const url = await gateway(t, server.url, () => (isCut ? { status: 503 } : undefined));
  const id = await client.submit("any", null, { timeout_ms: 5000, retry: { lost_max: 1 } });
  const any = () => ((isCut = true), (startedAt = performance.now()), new Promise(() => undefined));
  work(t, new Client<Jobs>({ url }), { any, add });
  await assert.rejects(client.result(id), { state: "quarantined" });
  isCut = false;
  assert.equal(await client.result(await client.submit("add", { a: 1, b: 2 })), 3);
  assert.ok(performance.now() - startedAt > 5000);
});

scenario("handlers that together block for longer than a lease each run once", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES), runs: unknown[] = [];
  const numbers = Array.from({ length: 20 }, (_, number) => number);
  const ids = await client.submitMany("any", numbers, { retry: { backoff_ms_min: 1 } });
  // Another process waits for any job whose lease expires.
  const body = JSON.stringify({ worker: "rival", handlers: ["any"], wait_ms: 60_000 });
  const rival = `fetch("${server.url}/api/v2/leases", ${JSON.stringify({ method: "POST", body })})`;
  const any = async (number: unknown) => {
    if (!runs.length) spawn(process.execPath, ["-e", rival], { stdio: "ignore" }); // It ends with the scheduler.
    if (runs.push(number) % 2) await Promise.resolve();
    block(250);
  };
  const { errors } = work(t, client, { any }, { concurrency: 20 });
  for (const id of ids) await client.result(id);
  for (const id of ids) assert.deepEqual((await server.task(id)).attempts.map(({ cause }) => cause), ["exit"]);
  assert.deepEqual([runs, errors], [numbers, []]);
});

scenario("a response that arrives while the event loop is blocked is read", async (t) => {
  const { client } = await setUp(t);
  const id = await client.submit("any", null);
  await nextTurn(); // From this phase of the event loop, the timers come before the sockets.
  const result = client.result(id, { timeoutMs: 0 });
  await new Promise((resolve) => process.nextTick(resolve)); // The request goes out on the open connection.
  block(2100);
  await assert.rejects(result, { code: "AGAIN" });
});
