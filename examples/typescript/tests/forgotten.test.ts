// SPDX-License-Identifier: MIT
// Connections that a NAT has forgotten. tests/faults/disruptions/forgotten.py drops real packets.
import assert from "node:assert/strict";
import type { Socket } from "node:net";
import type { TestContext } from "node:test";
import { Client } from "../src/index.js";
import { Transport } from "../src/transport.js";
import { type Jobs, SHORT_LEASES, scenario, setUp, work } from "./scenario.js";
import { gateway, mock } from "./scheduler.js";

/** Return a transport whose idle connections get no more responses, and the requests that have been sent on them. */
async function forgetConnections(t: TestContext) {
  const known = new Set<Socket>(), swallowed: unknown[] = [];
  let isForgotten = false;
  const url = await mock(t, (request, response) => {
    if (!isForgotten) known.add(request.socket);
    if (isForgotten && known.has(request.socket)) swallowed.push(request.url);
    else request.resume().on("end", () => response.end("{}"));
  });
  const transport = new Transport({ url });
  await Promise.all([1, 2, 3].map(() => transport.call("/before", {})));
  assert.equal(known.size, 3);
  isForgotten = true;
  return { transport, swallowed };
}

scenario("only one forgotten connection costs a timeout", async (t) => {
  const { transport, swallowed } = await forgetConnections(t);
  await transport.call("/small", { firstResponseMs: 1000 });
  assert.deepEqual(swallowed, ["/api/v2/small"]);
});

scenario("a large request does not risk a forgotten connection", async (t) => {
  const { transport, swallowed } = await forgetConnections(t);
  await transport.call("/large", { body: "x".repeat(200_000) });
  assert.deepEqual(swallowed, []);
});

scenario("a lease is extended while its outcome is on its way", async (t) => {
  const { server, client } = await setUp(t, SHORT_LEASES);
  let extensions = 0, runs = 0;
  const url = await gateway(t, server.url, (path, body) => {
    extensions += Number(path.endsWith("/extend"));
    return body.includes('"result"') && extensions < 4 && runs === 1 ? { status: 503 } : undefined;
  });
  const id = await client.submit("any", null);
  work(t, new Client<Jobs>({ url }), { any: () => ++runs }, { concurrency: 2 });
  assert.equal(await client.result(id), 1);
  assert.equal((await server.task(id)).lost_count ?? 0, 0);
});
