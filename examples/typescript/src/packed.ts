// SPDX-License-Identifier: MIT
// The stored form of a result that no reader can restore, which Python and Go share. It is not JSON: its first line is the
// problem, the incomplete JSON may follow, and a mark ends it.

const LOST_MARK = "\t \t";
/** Longer JSON is omitted, so that the result stays within the scheduler's limit. */
const JSON_LENGTH_MAX = 65_536;

/** Return the bytes of such a result. */
export function lostResult(problem: string, json: string): Buffer {
  return Buffer.from(`the result cannot be restored: ${problem}\n${json.length <= JSON_LENGTH_MAX ? json : ""}${LOST_MARK}`);
}

/** Return the problem if this decoded result is one that no reader can restore. */
export function lossIn(result: unknown): string | undefined {
  const isLost = Buffer.isBuffer(result) && result.subarray(-LOST_MARK.length).toString() === LOST_MARK;
  return isLost ? result.toString().split("\n", 1)[0].trim() : undefined;
}
