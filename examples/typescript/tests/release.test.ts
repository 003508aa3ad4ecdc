// SPDX-License-Identifier: MIT
// A scheduler that is older than the package.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { Client, Manager } from "../src/index.js";
import { RELEASE } from "../src/release.js";
import { type Jobs, SHORT_LEASES, add, scenario, setUp, work } from "./scenario.js";
import { type Page, gateway, until } from "./scheduler.js";

const health = (version: string): Page => ({ status: 200, json: { version } });
const UNKNOWN_PATH = { status: 404, json: { error: "no such path", code: "NOT_FOUND", reason: "unknown_path" } };
/** The responses to a worker's release from a scheduler that does not know the member, and from one that compares it. */
const UNKNOWN_RELEASE = { status: 400, json: { error: "unknown", code: "INVALID", reason: "unknown_field", field: "release" } };
const NEWER_RELEASE = { status: 400, json: { error: "too old", code: "UNSUPPORTED", reason: "UNSUPPORTED", field: "release" } };

scenario("the package has the version and the release of the scheduler", async (t) => {
  const { server } = await setUp(t), { version } = (await (await fetch(`${server.url}/healthz`)).json()) as { version: string };
  const manifest = readFileSync(`${process.env.DTSS_SOURCE}/examples/typescript/package.json`, "utf8");
  assert.equal((JSON.parse(manifest) as { version: string }).version, version);
  assert.equal(RELEASE, Number(version.split(".")[1]));
});

scenario("only an older scheduler is blamed for an unknown request", async (t) => {
  const { server } = await setUp(t);
  const blame = "; the scheduler runs release 0.9, which is too old for this request; upgrade the scheduler first";
  const cases: [Page | undefined, string][] = [
    [health("0.9.0"), blame], [undefined, ""], [health("0.100.0"), ""], [health("1.0.0"), ""], [{ status: 404 }, ""],
  ];
  for (const [page, suffix] of cases) {
    const url = await gateway(t, server.url, (path) => (path === "/healthz" ? page : UNKNOWN_PATH));
    const expected = { message: `no such path${suffix}`, code: "NOT_FOUND", reason: "unknown_path", status: 404 };
    await assert.rejects(new Manager(new Client({ url })).unschedule("nightly"), expected);
  }
});

for (const [refusal, page, name] of [
  [UNKNOWN_RELEASE, health("0.9.0"), "release 0.9"],
  [NEWER_RELEASE, { status: 404 }, "an earlier release"],
] as const) {
  scenario(`after a failover to ${name}, a worker finishes its job, and takes the next after the upgrade`, async (t) => {
    const { server, client } = await setUp(t, SHORT_LEASES);
    let isOld = false, refusals = 0, extensions = 0;
    const url = await gateway(t, server.url, (path, body) => {
      if (!isOld) return undefined;
      if (path === "/healthz") return page;
      extensions += Number(path.endsWith("/extend"));
      return body.includes('"release"') ? (refusals++, refusal) : undefined;
    });
    const any = async () => ((isOld = true), await until(() => extensions), "done");
    const running = await client.submit("any", null), waiting = await client.submit("add", { a: 1, b: 2 });
    const { errors } = work(t, new Client<Jobs>({ url }), { any, add });
    assert.equal(await client.result(running), "done");
    await until(() => refusals >= 2);
    assert.equal((await server.task(waiting)).state, "ready");

    isOld = false;
    assert.equal(await client.result(waiting), 3);
    for (const id of [running, waiting]) assert.equal((await server.task(id)).attempts.length, 1);
    assert.deepEqual(errors, [`the scheduler runs ${name}, which is too old for this worker; upgrade the scheduler first`]);
  });
}
