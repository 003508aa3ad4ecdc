// SPDX-License-Identifier: MIT
// Transfers that outlast the ten seconds in which a scheduler must respond to a small request.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "../src/index.js";
import type { Jobs } from "./scenario.js";
import { mock } from "./scheduler.js";

const SLOW_MS = 12_000;
const LARGE = "x".repeat(400_000);

test("the time limit of a request", { concurrency: true, timeout: 120_000 }, async (t) => {
  /** Return a client of a server that sends `head` at once, and the rest of each response after SLOW_MS. */
  async function slowServer(head: string, rest: string, others: string[] = []) {
    const counts = { requests: 0 };
    const url = await mock(t, (request, response) => {
      counts.requests++;
      request.resume();
      if (head) response.writeHead(200, { "content-type": "application/json" }).write(head);
      setTimeout(() => response.end(rest), SLOW_MS).unref();
    });
    return { counts, client: new Client<Jobs>({ url: [url, ...others] }) };
  }
  const quick = await mock(t, (request, response) => request.resume().on("end", () => response.end('{"id":2}')));
  const silent = await mock(t, (request) => request.resume());

  await Promise.all([
    t.test("grows with its body", async () => {
      const { counts, client } = await slowServer("", '{"id":1}', [quick]);
      assert.deepEqual([await client.submit("any", LARGE), counts.requests], [1, 1]);
    }),
    t.test("grows with the response that has arrived", async () => {
      const { counts, client } = await slowServer(`{"text":"${LARGE}`, '","id":1}', [quick]);
      assert.deepEqual([(await client.info(1)).id, counts.requests], [1, 1]);
    }),
    t.test("does not grow once a small request has failed over", async () => {
      const client = new Client<Jobs>({ url: [silent, quick] });
      const [id, info] = await Promise.all([client.submit("any", LARGE), client.info(1)]);
      assert.deepEqual([id, info.id], [2, 2]);
    }),
    t.test("does not outlast the caller's timeout", async () => {
      const { client } = await slowServer("", '{"id":1}');
      await assert.rejects(client.submit("any", LARGE, {}, { timeoutMs: 100 }), { code: "UNAVAILABLE" });
    }),
  ]);
});
