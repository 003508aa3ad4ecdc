// SPDX-License-Identifier: MIT
// The TypeScript part of test_on_call.py. Usage: on_call work | on_call submit FIRST COUNT, which prints job IDs
import { appendFileSync, existsSync } from "node:fs";
import { Client } from "../../../examples/typescript/src/index.js";

interface Invoice {
  customer: string;
  amount: number;
}

const dtss = new Client<{ render(args: Invoice): number }>({ url: process.env.LOCATION?.replace("dtss:", "http:") });
const ledger = `${process.env.LEDGER}`, queue = "typescript", [command, first, count] = process.argv.slice(2);

function render({ customer, amount }: Invoice) {
  if (amount % 6 === 0 && !existsSync(`${ledger}.fixed`)) {
    throw new RangeError(`no template for ${customer}\n${"Tried another path. ".repeat(100)}`, { cause: new Error("ENOENT") });
  }
  appendFileSync(ledger, `render ${customer}\n`);
  return amount;
}

async function submit() {
  for (let amount = Number(first); amount < Number(first) + Number(count); amount++) {
    console.log(`${await dtss.submit("render", { customer: `c-${amount}`, amount }, { queue })}`);
  }
}

void (command === "work" ? dtss.work({ render }, { queues: [queue], concurrency: 4 }) : submit());
