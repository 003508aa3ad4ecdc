// SPDX-License-Identifier: MIT
// Finds the parts of a value that JSON would drop or change.
import { types } from "node:util";

/** In Unicode mode, this matches only half a surrogate pair. */
const LONE_SURROGATE = /\p{Surrogate}/u;
/** Only the source of a class shows that it has private fields. This matches the use of one, but not the call of a method. */
const PRIVATE_FIELD = /\bthis\.(#[\w$]+)(?![\w$(])/;
/** Code that may keep data outside the instance. A compiler for an older target moves private fields into a WeakMap. */
const OUTSIDE_DATA = /\(\s*this\s*[,)]|\[native code\]/;
const IDENTIFIER = /^[A-Za-z_$][\w$]*$/;

const PLAIN_OBJECT = "use a plain object, or give the class a toJSON method";
const BYTES = 'JSON cannot hold bytes inside another value; use a string, as in Buffer.from(bytes).toString("base64")';
const PROMISE = "JSON cannot hold a promise; await it";
const GENERATOR = "JSON cannot hold a generator, and its body has not run; iterate over it, and use an array";
/** The problems of built-in classes, by the name that Object.prototype.toString gives them. */
const BUILT_IN = new Map([
  ["Set", "JSON cannot hold a Set; use an array, as in [...set]"],
  ["Map", "JSON cannot hold a Map; use Object.fromEntries(map) or [...map]"],
  ["Error", "JSON cannot hold an Error; use its message"],
  ["RegExp", "JSON cannot hold a RegExp; use its source"],
  ["ArrayBuffer", BYTES],
  ["Generator", GENERATOR],
  ["AsyncGenerator", GENERATOR],
]);

/** The path is relative to the value that was searched. It is built on the way back, so that a good value does not pay for it. */
interface Loss {
  path: string;
  problem: string;
}

/** The data of a class that is not in the own properties of its instances. */
interface Hidden {
  /** The names of getters and of inherited values. */
  properties: string[];
  privateField?: string;
  hasMethods: boolean;
  mayHaveOutsideData: boolean;
}

const hiddenByPrototype = new WeakMap<object, Hidden>();
const unfinishedWork = new WeakSet<Error>();

/**
 * Throw a TypeError that has the path and the fix if JSON would lose data of this value. `name` starts the path.
 *
 * An object with a toJSON method, such as a Date, has chosen its own form, so only that form is checked. An undefined member is
 * allowed, because a missing member reads the same.
 */
export function checkLossless(name: string, value: unknown): void {
  const loss = findLoss(value, "", []);
  if (!loss) return;
  const error = new TypeError(`${name}${loss.path}: ${loss.problem}`);
  if (loss.problem === PROMISE || loss.problem === GENERATOR) unfinishedWork.add(error);
  throw error;
}

/** Return true if checkLossless has thrown this error for a promise or a generator. */
export const isUnfinishedWork = (error: unknown) => unfinishedWork.has(error as Error);

const here = (problem: string): Loss => ({ path: "", problem });

function findLoss(value: unknown, key: string | number, ancestors: object[]): Loss | undefined {
  const toJSON = typeof value === "object" ? (value as { toJSON?: unknown } | null)?.toJSON : undefined;
  if (typeof toJSON === "function") {
    if (types.isUint8Array(value)) return here(BYTES);
    if (types.isDate(value) && Number.isNaN(value.getTime())) return here("the Date is invalid; use a valid one, or null");
    value = toJSON.call(value, `${key}`);
  }
  switch (typeof value) {
    case "undefined":
      return typeof key === "number" ? here("JSON cannot hold undefined in an array; use null, or omit it") : undefined;
    case "number":
      return Number.isFinite(value) ? undefined : here(`JSON cannot hold ${value}; use a finite number, null or a string`);
    case "string":
      return findInText(value, "string");
    case "function":
    case "symbol":
      return here(`JSON cannot hold a ${typeof value}; use plain data, or omit it`);
    case "object":
      return value === null ? undefined : findInContainer(value, ancestors);
    default:
      return undefined;
  }
}

function findInText(text: string, what: "string" | "name"): Loss | undefined {
  if (!LONE_SURROGATE.test(text)) return undefined;
  return here(`the ${what} has half a surrogate pair, as after a cut inside an emoji; use Buffer.from(text).toString()`);
}

function findInContainer(value: object, ancestors: object[]): Loss | undefined {
  if (ancestors.includes(value)) return here("JSON cannot hold a circular reference; use an ID, or omit it");
  ancestors.push(value);
  const loss = Array.isArray(value) ? findInArray(value, ancestors) : findInObject(value, ancestors);
  ancestors.pop();
  return loss;
}

function findInArray(array: unknown[], ancestors: object[]): Loss | undefined {
  for (let index = 0; index < array.length; index++) {
    const loss = findLoss(array[index], index, ancestors);
    if (loss) return { ...loss, path: `[${index}]${loss.path}` };
  }
  // Object.keys would create a string for each index.
  if (Object.values(array).length === array.length) return undefined;
  return here(`JSON would drop the property "${Object.keys(array).at(-1)}" of the array; use an object, or [...array]`);
}

function findInObject(object: object, ancestors: object[]): Loss | undefined {
  const prototype = Object.getPrototypeOf(object) as object | null;
  const problem = prototype && prototype !== Object.prototype && problemOfInstance(object, prototype);
  if (problem) return here(problem);
  for (const key of Object.keys(object)) {
    const loss = findInText(key, "name") ?? findLoss((object as Record<string, unknown>)[key], key, ancestors);
    if (loss) return { ...loss, path: (IDENTIFIER.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`) + loss.path };
  }
  return undefined;
}

/** Return undefined if the own properties of the instance are all of its data. */
function problemOfInstance(instance: object, prototype: object): string | undefined {
  if (typeof (instance as { then?: unknown }).then === "function") return PROMISE;
  if (types.isUint8Array(instance)) return BYTES;
  const tag = Object.prototype.toString.call(instance).slice("[object ".length, -1);
  if (tag !== "Object") return BUILT_IN.get(tag) ?? `JSON cannot hold an object of the class ${tag}; convert it to plain data`;

  const { properties, privateField, hasMethods, mayHaveOutsideData } = hiddenOf(prototype);
  const name = instance.constructor?.name || "the object";
  const dropped = properties.find((property) => !Object.hasOwn(instance, property)) ?? privateField;
  if (dropped) return `JSON would drop the property "${dropped}" of ${name}; ${PLAIN_OBJECT}`;
  if (!hasMethods || Object.keys(instance).length) return undefined;
  // Without a sign of other data, the instance is merely empty, as when all of its fields are optional.
  const mayHaveData = mayHaveOutsideData || Reflect.ownKeys(instance).length > 0;
  return mayHaveData ? `${name} has no public field, so its JSON is {}; ${PLAIN_OBJECT}` : undefined;
}

function hiddenOf(prototype: object): Hidden {
  let hidden = hiddenByPrototype.get(prototype);
  if (hidden) return hidden;
  hidden = { properties: [], hasMethods: false, mayHaveOutsideData: false };
  // The chain ends at Object.prototype, which may be that of another realm, as under Jest.
  for (let each = prototype; each && !Object.hasOwn(each, "isPrototypeOf"); each = Object.getPrototypeOf(each)) {
    for (const [name, { get, value, enumerable }] of Object.entries(Object.getOwnPropertyDescriptors(each))) {
      if (typeof value === "function" && OUTSIDE_DATA.test(`${value}`)) hidden.mayHaveOutsideData = true;
      if (name === "constructor") hidden.privateField ??= PRIVATE_FIELD.exec(`${value}`)?.[1];
      else if (typeof value === "function") hidden.hasMethods = true;
      else if (get || (enumerable && value !== undefined)) hidden.properties.push(name);
    }
  }
  hiddenByPrototype.set(prototype, hidden);
  return hidden;
}
