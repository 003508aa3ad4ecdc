// SPDX-License-Identifier: MIT
// The leases that wait for a slot, and what the scheduler has yet to hear about them.
import type { Lease } from "./attempt.js";

/** A job that has not got a slot in this time is given back. The scheduler's cancellation relies on that. */
const HOLD_MS = 1_000;

export class Reserve {
  private readonly held: { lease: Lease; until: number }[] = [];
  private readonly started = new Set<string>();
  private readonly returned: Lease[] = [];
  /** How many leases have been given back so far. */
  returnCount = 0;

  get size(): number {
    return this.held.length;
  }

  get hasNews(): boolean {
    return this.started.size > 0 || this.returned.length > 0;
  }

  get isOverdue(): boolean {
    return this.held.length > 0 && this.held[0].until <= performance.now();
  }

  add(leases: Lease[]): void {
    const until = performance.now() + HOLD_MS;
    for (const lease of leases) this.held.push({ lease, until });
  }

  /** Take the oldest lease, whose job starts now. The reserve must not be empty. */
  start(): Lease {
    const { lease } = this.held.shift()!;
    if (lease.prefetched) this.started.add(lease.lease);
    return lease;
  }

  /** The job has ended, and its outcome implies its start. */
  end(lease: Lease): void {
    this.started.delete(lease.lease);
  }

  /** Give back all prefetched jobs, so that none overtakes another. */
  recall(): void {
    for (const each of this.held.splice(0)) {
      this.returnCount += Number(each.lease.prefetched ?? false);
      if (each.lease.prefetched) this.returned.push(each.lease);
      else this.held.push(each);
    }
  }

  /** Remove and return all leases. */
  clear(): Lease[] {
    return this.held.splice(0).map((each) => each.lease);
  }

  /** Remove and return what the next lease call must report. */
  takeNews(): { started: string[]; returned: Lease[] } {
    const news = { started: [...this.started], returned: this.returned.splice(0) };
    this.started.clear();
    return news;
  }
}
