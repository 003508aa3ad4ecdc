// SPDX-License-Identifier: MIT
// The stored form of a result that no reader can restore, which Python and Go share. It starts with a byte that is not
// UTF-8, so that no reader takes it for a string. The problem follows on one line, then perhaps the incomplete JSON, and a mark.

const LOST_START = 0xff;
const LOST_MARK = "\t \t";
/** Longer JSON is omitted, so that the result stays within the scheduler's limit. */
const JSON_LENGTH_MAX = 65_536;

/** Return the bytes of such a result. */
export function lostResult(problem: string, json: string): Buffer {
  const text = `the result cannot be restored: ${problem}\n${json.length <= JSON_LENGTH_MAX ? json : ""}${LOST_MARK}`;
  return Buffer.concat([Buffer.of(LOST_START), Buffer.from(text)]);
}

/** Return the problem if this decoded result is one that no reader can restore. */
export function lossIn(result: unknown): string | undefined {
  if (!Buffer.isBuffer(result)) return undefined;
  const isLost = result[0] === LOST_START && result.subarray(-LOST_MARK.length).toString() === LOST_MARK;
  return isLost ? result.subarray(1).toString().split("\n", 1)[0].trim() : undefined;
}
