// SPDX-License-Identifier: MIT
// Arguments and results as JSON. Node.js 18 cannot read or write the text of a number, so large integers pass through
// JSON.parse and JSON.stringify as strings that start with a random mark.
import { randomUUID } from "node:crypto";

const MARK = randomUUID();
const MARKED_INTEGER = new RegExp(`"${MARK}(-?\\d+)"`, "g");
/** Every integer beyond Number.MAX_SAFE_INTEGER matches this, so most texts need no closer look. */
const LONG_NUMBER = /(?:^|[\s,:[])-?(?:9\d{15}|\d{17})/;
/** An escape, a quote, or a number. */
const TOKEN = /\\.|"|-?\d[\d.eE+-]*/g;
/** JSON.stringify escapes a surrogate only if its partner is missing, as in a string that was cut inside an emoji. */
const LONE_SURROGATE = /(\\\\)|\\ud[89a-f][0-9a-f]{2}/g;

const mark = (_: string, value: unknown) => (typeof value === "bigint" ? MARK + value : value);
const unmark = (_: string, value: unknown) =>
  typeof value === "string" && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value;

/** Like JSON.stringify, but the text is valid Unicode. A bigint throws a TypeError unless `allowsBigint` is true. */
export function stringify(value: object, allowsBigint: boolean): string {
  const text = allowsBigint ? JSON.stringify(value, mark).replace(MARKED_INTEGER, "$1") : JSON.stringify(value);
  return text.replace(LONE_SURROGATE, (_, backslash?: string) => backslash ?? "\ufffd");
}

/** Like JSON.parse, but an integer beyond Number.MAX_SAFE_INTEGER becomes a bigint. */
export function parse<T>(data: Buffer | string): T {
  const text = data.toString(), value = JSON.parse(text) as T;
  if (!LONG_NUMBER.test(text)) return value;
  let isInString = false;
  const marked = text.replace(TOKEN, (token) => {
    if (token === '"') isInString = !isInString;
    const isLarge = !isInString && /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
    return isLarge ? `"${MARK}${token}"` : token;
  });
  return JSON.parse(marked, unmark) as T;
}

/** Turn the bigints of a parsed value into numbers, in place. If that changes any digits, call `warn` once. */
export function round(parsed: unknown, warn: (message: string) => void): unknown {
  let message: string | undefined;
  const visit = (value: unknown): unknown => {
    if (typeof value === "bigint") {
      const number = Number(value);
      if (`${number}` !== `${value}`)
        message ??= `the integer ${value} was rounded to ${number}; use new Client({ bigint: true }) to receive a bigint`;
      return number;
    }
    if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
    const members = value as Record<string, unknown>;
    for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) members[key] = visit(members[key]);
    return value;
  };
  const rounded = visit(parsed);
  if (message) warn(message);
  return rounded;
}

/** Return the member that carries a value: NAME for JSON, and NAME_base64 for bytes. */
export function encode(name: "args" | "result", value: unknown): object {
  return value instanceof Uint8Array ? { [`${name}_base64`]: Buffer.from(value).toString("base64") } : { [name]: value };
}

/** Return the value of the members NAME and NAME_base64. */
export function decode(json: unknown, base64?: string): unknown {
  return base64 === undefined ? json : Buffer.from(base64, "base64");
}
