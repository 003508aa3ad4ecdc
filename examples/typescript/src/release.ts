// SPDX-License-Identifier: MIT
// The messages about a scheduler that is older than this package. There are no fallbacks: schedulers are upgraded first.

/** The protocol release of this package, which is its minor version. */
export const RELEASE = 10;

/** Return the scheduler's release if the body of its GET /healthz shows that it is older than this package. */
export function olderRelease(health?: Buffer): number | undefined {
  try {
    const { version } = JSON.parse(`${health}`) as { version: string }, [major, minor] = version.split(".").map(Number);
    return major === 0 && minor < RELEASE ? minor : undefined;
  } catch {
    return undefined; // A proxy may not serve that path.
  }
}

export function tooOld(release: number | undefined, subject: "request" | "worker"): string {
  const name = release === undefined ? "an earlier release" : `release 0.${release}`;
  return `the scheduler runs ${name}, which is too old for this ${subject}; upgrade the scheduler first`;
}
