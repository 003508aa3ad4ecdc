// SPDX-License-Identifier: MIT
// The jobs, clients and workers that the tests share.
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { Client, type HandlersWithOptions, type Job, type Stopped, type WorkOptions } from "../src/index.js";
import { scheduler } from "./scheduler.js";

export interface Jobs {
  add(args: { a: number; b: number }): number;
  any(args: unknown): unknown;
}

export const SHORT_LEASES = "lease_ms = 3000\nheartbeat_ms = 500\n";
export const add = ({ a, b }: { a: number; b: number }) => a + b;
export const stopped = async ({ signal }: Job) => (await once(signal, "abort"), (signal.reason as Stopped).reason);

/** Each test has its own scheduler, and fails instead of hanging. */
export function scenario(name: string, body: (t: TestContext) => Promise<void>) {
  test(name, { timeout: 120_000 }, body);
}

export function work(t: TestContext, client: Client<Jobs>, handlers: HandlersWithOptions<Jobs>, options: WorkOptions = {}) {
  const shutdown = new AbortController(), errors: string[] = [];
  const onError = (error: Error) => errors.push(error.message);
  const done = client.work(handlers, { graceMs: 0, signal: shutdown.signal, onError, ...options });
  const stop = () => (shutdown.abort(), done);
  t.after(stop);
  return { errors, stop };
}

export async function setUp(t: TestContext, config = "") {
  const server = await scheduler(t, config);
  return { server, client: new Client<Jobs>({ url: server.url }) };
}
