// SPDX-License-Identifier: MIT
// A user's subclass may have members with the names that later releases add; see dtss_hacking(7).
import assert from "node:assert/strict";
import { Client, Fatal } from "../src/index.js";
import { type Jobs, scenario, setUp, work } from "./scenario.js";

scenario("the client uses no new name through this", async () => {
  const names = [...Client.toString().matchAll(/\b(?:this|client)\.(\w+)/g)].map((match) => match[1]);
  assert.deepEqual([...new Set(names)].sort(), ["store", "transport"]); // The first release had these two. Add none.
});

scenario("a subclass can have members with the names that the client has gained", async (t) => {
  const { server, client } = await setUp(t);
  class Logging extends Client<Jobs> {
    batcher = "own";
    jobToken = "own\n";
    override info(): never {
      throw new Error("this method belongs to the subclass");
    }
  }
  const logging = new Logging({ url: server.url });
  work(t, client, { any: (fails) => (fails ? Promise.reject(new Fatal("no")) : undefined) });
  assert.equal(await logging.result(await logging.submit("any", false)), undefined);
  await assert.rejects(logging.result(await logging.submit("any", true)), { name: "JobFailed", state: "failed" });
});
