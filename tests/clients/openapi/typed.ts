// SPDX-License-Identifier: MIT
// A generated client, without a cast. tsc fails if a line that expects an error has none.
import assert from "node:assert/strict";
import createClient from "openapi-fetch";
import type { components, paths } from "./dtss-api.js";

type Schemas = components["schemas"];

const headers = { Authorization: `Bearer ${process.env.DTSS_TOKEN}` };
const api = createClient<paths>({ baseUrl: process.env.DTSS_URL, headers });

const { data: one } = await api.POST("/api/v2/tasks", { body: { argv: ["true"], labels: { a: "1", b: "2" } } });
assert(one?.id);
const id: number = one.id;
assert("state" in one);
const always: string[] = [one.state, one.queue, one.created_at, one.reason];
assert(always.every(Boolean));

const body = [{ argv: ["true"], labels: { a: "1", b: "2" }, hold: true }, { argv: ["true"], labels: { a: "1", b: "3" } }];
const { data: many } = await api.POST("/api/v2/tasks", { body });
assert(many && "tasks" in many);

const query = { label: ["a=1", "b=2"] };
const { data: page } = await api.GET("/api/v2/tasks", { params: { query: { ...query, state: ["ready", "held"] } } });
assert.deepEqual(page?.tasks.map((task) => task.id), [id, many.tasks[0].id]);

const { data: same } = await api.GET("/api/v2/tasks", { params: { query: { label: "b=2", state: "ready,held" } } });
assert.deepEqual(same?.tasks.map((task) => task.id), [id, many.tasks[0].id]);

// @ts-expect-error: no task has this state
const { error } = await api.GET("/api/v2/tasks", { params: { query: { state: ["done"] } } });
assert.equal(error?.field, "state");

await api.POST("/api/v2/tasks", { body: { handler: "add", args: [1, { n: 2 }] } });
const { data: taken } = await api.POST("/api/v2/leases", { body: { worker: "w", handlers: ["add"], wait_ms: 20000 } });
assert(taken);
const { lease, args, dependencies, expires_in_ms } = taken.leases[0];
assert.deepEqual([args, dependencies.length, taken.completed.length, expires_in_ms > 0], [[1, { n: 2 }], 0, 0, true]);
const params = { path: { lease } };
const { data: status } = await api.POST("/api/v2/leases/{lease}/extend", { params });
assert.equal(status?.stop, false);
const { data: ended } = await api.POST("/api/v2/leases/{lease}/complete", { params, body: { result: { sum: 3 } } });
assert.equal(ended?.attempt, 1);

type Words<T> = string extends T ? never : T;
export const states: [
  Words<Schemas["Task"]["state"]>,
  Words<Schemas["Token"]["state"]>,
  Words<Schemas["Member"]["state"]>,
  Words<Schemas["RaftMember"]["role"]>,
  Words<Schemas["Event"]["from"]>,
  Words<Schemas["Event"]["to"]>,
] = ["ready", "revoked", "silent", "voter", "running", "online"];
