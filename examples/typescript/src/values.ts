// SPDX-License-Identifier: MIT
// Arguments and results as JSON. Node.js 18 cannot read or write the text of a number, so large numbers pass through
// JSON.parse and JSON.stringify as strings that start with a random mark.
import { randomUUID } from "node:crypto";
import { types } from "node:util";
import { checkLossless } from "./lossless.js";

const MARK = randomUUID();
const MARKED_NUMBER = new RegExp(`"${MARK}([-+.e\\d]+)"`, "g");
/** Every integer beyond Number.MAX_SAFE_INTEGER matches this, so most texts need no closer look. */
const LONG_NUMBER = /(?:^|[\s,:[])-?(?:9\d{15}|\d{17})/;
/** An escape, a quote, or a number. */
const TOKEN = /\\.|"|-?\d[\d.eE+-]*/g;
/** JSON.stringify escapes a surrogate only if its partner is missing, as in a string that was cut inside an emoji. */
const LONE_SURROGATE = /(\\\\)|\\ud[89a-f][0-9a-f]{2}/g;

type AsJson<T> =
  T extends bigint ? number | bigint :
  T extends string | number | boolean | ((...args: never) => unknown) ? T :
  T extends { toJSON(...args: never): infer Json } ? Json :
  T extends readonly (infer Item)[] ? ArrayAsJson<T, Item> :
  T extends object ? MembersAsJson<T> : T;
type MembersAsJson<T> = { [Key in keyof T]: AsJson<T[Key]> };
/** The compiler expands a mapped array at once, which would not end for a recursive type. So only a tuple is mapped. */
type ArrayAsJson<T, Item> =
  Item[] extends T ? (T extends unknown[] ? AsJson<Item>[] : readonly AsJson<Item>[]) : MembersAsJson<T>;

/** The type with which a value arrives. A Date becomes a string, by its toJSON method, and a small bigint becomes a number. */
export type Received<T> = T extends Uint8Array | AsJson<T> ? T : AsJson<T>;

/** A number beyond the safe integers gets an exponent, because its digits alone would arrive as a bigint of another value. */
function mark(_: string, value: unknown): unknown {
  if (typeof value === "bigint") return MARK + value;
  const isLarge = typeof value === "number" && Number.isInteger(value) && !Number.isSafeInteger(value);
  return isLarge ? MARK + value.toExponential() : value;
}

const unmark = (_: string, value: unknown) =>
  typeof value === "string" && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value;

/** Return undefined if the value may have a large number. This is much faster than JSON.stringify with a replacer. */
function stringifyPlain(value: object): string | undefined {
  try {
    const text = JSON.stringify(value);
    return LONG_NUMBER.test(text) ? undefined : text;
  } catch {
    return undefined; // The cause is a bigint, or it recurs in the caller.
  }
}

/** Like JSON.stringify, but a bigint becomes an integer, and the text is valid Unicode, even that of an error message. */
export function stringify(value: object): string {
  const text = stringifyPlain(value) ?? JSON.stringify(value, mark).replace(MARKED_NUMBER, "$1");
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

/** Return the value of a stored payload: undefined if it is empty, the parsed value if it is JSON, and otherwise the bytes. */
export function valueOf(data: Uint8Array): unknown {
  try {
    return parse(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(data));
  } catch {
    return data.length ? data : undefined;
  }
}

/**
 * Return the member that carries a value: NAME for JSON, and NAME_base64 for bytes. Throws a TypeError if the value would arrive
 * changed; its message calls the value `path`.
 */
export function encode(name: "args" | "result", value: unknown, path: string = name): object {
  if (!types.isUint8Array(value)) {
    checkLossless(path, value);
    return { [name]: value };
  }
  if (valueOf(value) !== value) {
    const fix = 'use the parsed value, or Buffer.from(bytes).toString("base64")';
    throw new TypeError(`${path}: bytes that are empty or valid JSON would not arrive as bytes; ${fix}`);
  }
  return { [`${name}_base64`]: Buffer.from(value).toString("base64") };
}

/** Return the value of the members NAME and NAME_base64. The latter may hold JSON too, if it has half a surrogate pair. */
export function decode(json: unknown, base64?: string): unknown {
  if (base64 === undefined) return json;
  const bytes = Buffer.from(base64, "base64");
  return valueOf(bytes) ?? bytes;
}
