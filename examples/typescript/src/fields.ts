// SPDX-License-Identifier: MIT
// The checks of objects that hold options.

/** Return false for a promise, a Map or a URL too, each of which would look like an object without fields. */
export const isOrdinaryObject = (value: unknown) => Object.prototype.toString.call(value) === "[object Object]";

/** Throw a TypeError unless `value` is an object that has only these fields. */
export function checkFields(what: string, value: object, known: string[]): void {
  if (!isOrdinaryObject(value)) throw new TypeError(`${what}: expected a plain object`);
  const unknown = Object.keys(value).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new TypeError(`${what}: unknown field "${unknown}"; expected one of ${known.join(", ")}`);
}
