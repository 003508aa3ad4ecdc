// SPDX-License-Identifier: MIT
// The addresses of the schedulers. A wrong one must not fall back to the default, where another scheduler may accept the jobs.
import { inspect } from "node:util";
import { checkFields, isOrdinaryObject } from "./fields.js";
import type { Connection } from "./transport.js";

const DEFAULT_URL = "http://127.0.0.1:8080";
const ADDRESS = /^\s*https?:\/\/[^/?#@]+(\/[^?#]*)?$/;

/** Return the addresses of a connection, without final slashes. Throws a TypeError if one is undefined or malformed. */
export function addressesOf(connection: Connection): string[] {
  if (!isOrdinaryObject(connection)) throw new TypeError('connection: expected an object such as { url: "https://HOST:PORT" }');
  if ("url" in connection) {
    if (connection.url === undefined) throw new TypeError("url: expected an address, not undefined; omit it to use DTSS_URL");
    return split("url", connection.url);
  }
  if (process.env.DTSS_URL) return split("DTSS_URL", process.env.DTSS_URL);
  // With an address, other fields may be the settings of a subclass. Without one, they are probably meant as the address.
  checkFields("connection", connection, ["url", "token", "ca", "bigint"]);
  return [DEFAULT_URL];
}

function split(source: string, url: string | string[]): string[] {
  const texts = typeof url === "string" ? url.split(",") : [url].flat();
  if (!texts.length) throw new TypeError(`${source}: expected at least one address`);
  return texts.map((text) => {
    const address = normalize(text);
    if (!address) throw new TypeError(`${source}: expected http[s]://HOST[:PORT][/PATH], not ${inspect(text)}`);
    return address;
  });
}

function normalize(text: string): string | undefined {
  try {
    return ADDRESS.test(text) ? new URL(text).href.replace(/\/+$/, "") : undefined;
  } catch {
    return undefined;
  }
}
