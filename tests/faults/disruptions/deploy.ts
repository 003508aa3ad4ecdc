// SPDX-License-Identifier: MIT
// Two versions of a TypeScript service. Usage: deploy old|new work | deploy old|new NAME FIRST COUNT
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "../../../examples/typescript/src/index.js";

const dtss = new Client<Record<string, (number: number) => void>>({ url: process.env.LOCATION?.replace("dtss:", "http:") });
const ledger = `${process.env.LEDGER}`, [version, command, first, count] = process.argv.slice(2);

const ping = (number: number) => appendFileSync(ledger, `ping ${number}\n`);

async function sms(number: number) {
  while (!existsSync(`${ledger}.gate`)) await sleep(50);
  appendFileSync(ledger, `sms ${number}\n`);
}

async function submit() {
  const numbers = Array.from({ length: Number(count) }, (_, i) => Number(first) + i);
  while (numbers.length > 0) await Promise.all(numbers.splice(0, 50).map((number) => dtss.submit(command, number)));
}

void (command === "work" ? dtss.work(version === "new" ? { ping, sms } : { ping }, { concurrency: 8 }) : submit());
