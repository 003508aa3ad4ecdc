// SPDX-License-Identifier: MIT
// The Node.js driver of make bench-durable: driver.cjs SYSTEM ADDRESS WORKLOAD SIZE. main.py describes the workloads.
const assert = require("node:assert");
const { EventEmitter, once } = require("node:events");
const { setTimeout: sleep } = require("node:timers/promises");

const STEPS = 200, MESSAGES = 21, PAUSE_MS = 100, CONCURRENCY = 64;
const [system, address, workload, size] = process.argv.slice(2);
const events = new EventEmitter();
const reached = { wait: -1, message: -1 }; // Replay passes the earlier waits again.

function reach(point, number) {
  if (number <= reached[point]) return;
  reached[point] = number;
  events.emit(point, performance.now());
}

// Both systems run these two workflows. context has their step() and receive().
async function count(context, steps) {
  let number = 0;
  for (let i = 0; i < steps; i++) number = await context.step(`increment ${i}`, async () => number + 1);
  return number;
}

async function listen(context, steps) {
  await count(context, steps);
  for (let number = 0; number < MESSAGES; number++) {
    reach("wait", number);
    assert.strictEqual(await context.receive("go"), number);
    reach("message", number);
  }
}

const systems = {
  async dtss() {
    const { Client } = require(`${process.env.DTSS_TYPESCRIPT}/examples/typescript/src/index.js`);
    const client = new Client({ url: address.replace("dtss:", "http:") });
    const durable = (workflow) => ({ durable: true, handler: (steps, job) => workflow(job, steps) });
    client.work({ count: durable(count), listen: durable(listen) }, { concurrency: CONCURRENCY });
    return {
      start: (name, steps) => client.submit(name, steps),
      result: (id) => client.result(id),
      send: (id, value) => client.job(id).send("go", value),
    };
  },
  // DBOS has its defaults. It starts a workflow in the calling process, without a queue, which is its fastest way.
  async dbos() {
    const { DBOS } = require("@dbos-inc/dbos-sdk");
    const context = { step: (name, work) => DBOS.runStep(work, { name }), receive: (name) => DBOS.recv(name) };
    const register = (workflow) => DBOS.registerWorkflow((steps) => workflow(context, steps), { name: workflow.name });
    const workflows = { count: register(count), listen: register(listen) };
    DBOS.setConfig({ name: "bench", systemDatabaseUrl: address, logLevel: "error" });
    await DBOS.launch();
    return {
      start: (name, steps) => DBOS.startWorkflow(workflows[name])(steps),
      result: (handle) => handle.getResult(),
      send: (handle, value) => DBOS.send(handle.workflowID, value, "go"),
    };
  },
};

async function stepsPerSecond(engine, workflows) {
  const start = performance.now();
  const run = async () => assert.strictEqual(await engine.result(await engine.start("count", STEPS)), STEPS);
  await Promise.all(Array.from({ length: workflows }, run));
  return (1000 * workflows * STEPS) / (performance.now() - start);
}

async function resumeMs(engine, steps) {
  const job = await engine.start("listen", steps), times = [];
  for (let number = 0; number < MESSAGES; number++) {
    if (reached.wait < number) await once(events, "wait");
    await sleep(PAUSE_MS);
    const resumed = once(events, "message"), start = performance.now();
    await engine.send(job, number);
    times.push((await resumed)[0] - start);
  }
  await engine.result(job);
  return times.sort((a, b) => a - b)[(MESSAGES - 1) / 2];
}

async function main() {
  const engine = await systems[system]();
  await stepsPerSecond(engine, 4); // a warm-up
  console.log(await (workload === "steps" ? stepsPerSecond : resumeMs)(engine, Number(size)));
  process.exit(0);
}

main();
