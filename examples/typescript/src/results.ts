// SPDX-License-Identifier: MIT
// Results that JSON would change. An arrow function often returns such a value by accident, such as the response of a
// database driver. Its job has done its work, so it succeeds, and only a reader of the result fails.
import { Fatal, type Job } from "./job.js";
import { isUnfinishedWork } from "./lossless.js";
import { lossIn, lostResult } from "./packed.js";
import { decode, encode, stringify, valueOf } from "./values.js";

/** A dependency as a lease has it. */
export interface Dependency {
  id: number;
  result?: unknown;
  result_base64?: string;
}

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : `${error}`);

/** A handler that ends with Promise.all over calls without a result returns such an array, which has no data to lose. */
const isListOfNothing = (result: unknown): result is undefined[] =>
  Array.isArray(result) && result.every((item) => item === undefined);

/** Return the member that carries a result. Throws a TypeError if the result shows that the handler has left work undone. */
export function encodeResult(result: unknown): object {
  if (typeof result === "function") throw new TypeError("result: the body of the returned function has not run; call it");
  try {
    return encode("result", isListOfNothing(result) ? Array.from(result, () => null) : result);
  } catch (error) {
    if (isUnfinishedWork(error)) throw error;
    return encode("result", lostResult(messageOf(error), incompleteJson(result)));
  }
}

function incompleteJson(result: unknown): string {
  try {
    return stringify(result as object);
  } catch {
    return ""; // The value may be circular.
  }
}

/** Return a job's decoded result. Throws a TypeError if it cannot be restored. */
export function restored(id: number, result: unknown): unknown {
  const loss = lossIn(result);
  if (loss) throw new TypeError(`job ${id}: ${loss}`);
  return result;
}

/** Throw if the arguments are bytes only because a result that is not UTF-8 has been put into their JSON. */
export function checkInputs(args: unknown, dependencies: Dependency[]): void {
  if (!Buffer.isBuffer(args) || !dependencies.some((each) => each.result_base64)) return;
  const asText = Buffer.from(args.toString("latin1"));
  if (!Buffer.isBuffer(valueOf(asText)))
    throw new Fatal("a result in the arguments is neither JSON nor UTF-8 text; encode it, for example as Base64");
}

/** A job may only wait for a dependency, so a result that cannot be restored throws when it is read. */
export function decodeDependency(dependency: Dependency): Job["dependencies"][number] {
  const { id } = dependency, result = decode(dependency.result, dependency.result_base64), loss = lossIn(result);
  if (!loss) return { id, result };
  return {
    id,
    get result(): never {
      throw new Fatal(`job ${id}: ${loss}`);
    },
  };
}
