// SPDX-License-Identifier: MIT
// The TypeScript part of the workload. Usage: jobs work | jobs submit ROUND
// test_leases.py uses: jobs hold CONCURRENCY | jobs stamp COUNT, and the variable PREFETCH
import { existsSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "../../../examples/typescript/src/index.js";

const dtss = new Client<{
  triple(args: { round: number; value: number }): number;
  large(round: number): string;
  record(round: number): void;
  stamp(args: { number: number; gated?: boolean }): { number: number; attempt: number; pid: number };
}>({ url: process.env.LOCATION?.replace("dtss:", "http:") });
const ledger = (name: string) => `${process.env.LEDGER}/${name}`;
const queue = "typescript", shutdown = new AbortController();
process.once("SIGTERM", () => shutdown.abort());

async function passGate(started: string, gate: string, signal?: AbortSignal) {
  writeFileSync(ledger(started), "");
  while (!existsSync(ledger(gate))) await sleep(100, undefined, { signal });
}

const commands: Record<string, (number: number) => Promise<unknown>> = {
  work: () => dtss.work({
    "triple(round,value)": async ({ round, value }, { signal }) => {
      await passGate(`${round}.typescript.started`, `${round}.gate`, signal);
      return 3 * value;
    },
    async large(round, { signal }) {
      await passGate(`${round}.typescript.started`, `${round}.gate`, signal);
      return "x".repeat(1_000_000);
    },
    record: (round, job) => writeFileSync(ledger(`${round}.typescript`), `${job.dependencies[0].result}`),
  }, { queues: [queue], concurrency: 6, signal: shutdown.signal, graceMs: 0 }),

  async submit(round) {
    const after = [await dtss.submit("triple", { round, value: round }, { queue })];
    await dtss.submit("record", round, { queue, after });
  },

  // This handler ignores its signal, so that it produces a stale result.
  hold: (concurrency) => dtss.work({
    async stamp({ number, gated }, { id, attempt }) {
      if (gated) await passGate(`started.${process.pid}.${id}`, `gate.${process.pid}`);
      return { number, attempt, pid: process.pid };
    },
  }, { concurrency, prefetch: Number(process.env.PREFETCH) }),

  async stamp(count) {
    for (let number = 0; number < count; number++) await dtss.submit("stamp", { number }, { retry: { lost_max: 20 } });
  },
};

void commands[process.argv[2]](Number(process.argv[3]));
