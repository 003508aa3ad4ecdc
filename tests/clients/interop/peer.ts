// SPDX-License-Identifier: MIT
// peer ADDRESS: the TypeScript peer of run.py, which describes its tasks and requests.
import { createInterface } from "node:readline";
import { Client, type Job } from "../../../examples/typescript/src/index.js";

type Description =
  | null
  | ["bool", boolean]
  | ["int" | "float" | "bytes", string]
  | ["text", number[]]
  | ["time", [string, number, string]]
  | ["list" | "set", Description[]]
  | ["map", [Description, Description][]];

interface Request {
  operation: "send" | "chain" | "read";
  receiver: string;
  sent_as: string;
  received_as: string;
  value: Description;
  job: number;
}

class Hidden {
  #cents: unknown;
  constructor(readonly currency: unknown, cents: unknown) {
    this.#cents = cents;
  }
  format() {
    return `${this.#cents} ${this.currency}`;
  }
}

const TYPES = ["int", "huge", "float", "text", "bytes", "decimal", "time", "times", "duration", "set", "record", "wider",
  "hidden", "untyped"];
const dtss = new Client({ url: process.argv[2].replace("dtss:", "http:") });

function build(description: Description, type = ""): unknown {
  switch (description?.[0]) {
    case undefined:
      return null;
    case "bool":
      return description[1];
    case "int":
      return Number.isSafeInteger(Number(description[1])) ? Number(description[1]) : BigInt(description[1]);
    case "float":
      return Number(description[1]);
    case "bytes":
      return Buffer.from(description[1], "hex");
    case "text":
      return String.fromCodePoint(...description[1]);
    case "time":
      return new Date(Number(description[1][0]) / 1000);
    case "list":
      return description[1].map((item) => build(item));
    case "set":
      return new Set(description[1].map((item) => build(item)));
    case "map": {
      const fields = Object.fromEntries(description[1].map(([key, value]) => [build(key), build(value)]));
      return type === "hidden" ? new Hidden(fields.currency, fields.cents) : fields;
    }
  }
}

function describe(value: unknown): Description {
  if (value === null || value === undefined) return null;
  if (typeof value === "boolean") return ["bool", value];
  if (typeof value === "bigint") return ["int", `${value}`];
  if (typeof value === "number") return ["float", `${value}`];
  if (typeof value === "string") return ["text", Array.from(value, (character) => Number(character.codePointAt(0)))];
  if (Buffer.isBuffer(value)) return ["bytes", value.toString("hex")];
  if (Array.isArray(value)) return ["list", value.map(describe)];
  return ["map", Object.entries(value).map(([key, item]): [Description, Description] => [describe(key), describe(item)])];
}

async function respond({ operation, receiver, sent_as, received_as, value, job }: Request): Promise<object> {
  if (operation === "read") return { value: describe(await dtss.result(job)) };
  if (operation === "chain") return { job: await dtss.submit("dependent", null, { queue: receiver, after: [job] }) };
  const options = { queue: receiver, python: receiver === "python" };
  return { job: await dtss.submit(`take_${receiver}_${received_as}`, { value: build(value, sent_as) }, options) };
}

async function serve(): Promise<void> {
  for await (const line of createInterface({ input: process.stdin }))
    console.log(JSON.stringify(await respond(JSON.parse(line)).catch((error) => ({ error: `${error}` }))));
  process.exit();
}

/** Arguments that are not JSON arrive as a Buffer, in which a handler finds no member. */
function take(args: unknown): string {
  if (!Object.hasOwn(args as object, "value")) return JSON.stringify(describe(args));
  return JSON.stringify(describe((args as { value: unknown }).value));
}

const handlers: Record<string, (args: unknown, job: Job) => unknown> = {
  dependent: (_, job) => JSON.stringify(describe(job.dependencies[0].result)),
};
for (const type of TYPES) {
  handlers[`take_typescript_${type}(value)`] = take;
  handlers[`make_typescript_${type}`] = (args) => build(JSON.parse((args as { text: string }).text), type);
}
void dtss.work(handlers, { queues: ["typescript"], concurrency: 4 });
void serve();
