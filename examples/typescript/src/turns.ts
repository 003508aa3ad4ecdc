// SPDX-License-Identifier: MIT
// A handler sees the outcomes of its steps and waits one at a time, in the order of their records. Every replay thus takes the
// same path, whichever promises it races.

/** Call this function once all pending promise callbacks have run. */
function afterMicrotasks(callback: () => void): void {
  void Promise.resolve().then(() => process.nextTick(callback));
}

export class Turns {
  /** The outcomes that are ready, by their position in the order. */
  private readonly ready = new Map<number, () => void>();
  private readonly replayWaiters: (() => void)[] = [];
  private next = 0;
  private end: number;
  /** This becomes false when the handler has not asked for a recorded outcome in time, as after a change of its code. */
  private isStrict = true;
  private isScheduled = false;
  private isClosed = false;
  private grace?: NodeJS.Timeout;

  /**
   * `recorded` is the number of outcomes of earlier runs. The handler has `graceMs` to ask for the next of them. onTurn is
   * called before each outcome, and onIdle once the handler has reacted to all that are ready.
   */
  constructor(
    private readonly recorded: number,
    private readonly graceMs: number,
    private readonly onTurn: () => void,
    private readonly onIdle: () => void,
  ) {
    this.end = recorded;
  }

  /** Wait for the turn of a recorded outcome, or without a position, for that of a new one. */
  take(position = this.end++): Promise<void> {
    return new Promise((resolve) => {
      this.ready.set(position, resolve);
      this.schedule();
    });
  }

  /** Wait until the handler has seen all recorded outcomes, or has left their path. */
  replayed(): Promise<void> {
    if (this.isClosed) return Promise.resolve();
    return new Promise((resolve) => {
      this.replayWaiters.push(resolve);
      this.schedule();
    });
  }

  /** Give the next turn, or call onIdle, once the handler has done all that it can. */
  schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    afterMicrotasks(() => this.advance());
  }

  /** Return true if the handler is still expected to ask for recorded outcomes. */
  get isReplaying(): boolean {
    return this.isStrict && this.next < this.recorded;
  }

  /** Stop waiting for the recorded outcomes that the handler has not asked for. */
  relax(): void {
    this.isStrict = false;
    this.schedule();
  }

  /** Give no further turn. */
  close(): void {
    this.isClosed = true;
    this.ready.clear();
    for (const waiter of this.replayWaiters.splice(0)) waiter();
    clearTimeout(this.grace);
  }

  private advance(): void {
    this.isScheduled = false;
    if (this.isClosed) return;
    const position = this.isStrict || this.ready.has(this.next) ? this.next : this.lowestReady();
    const resolve = this.ready.get(position);
    if (resolve) {
      clearTimeout(this.grace);
      this.grace = undefined;
      this.ready.delete(position);
      this.next = position + 1;
      this.onTurn();
      resolve();
      this.schedule();
    } else if (!this.isReplaying) {
      const waiters = this.replayWaiters.splice(0);
      for (const waiter of waiters) waiter();
      if (waiters.length) this.schedule();
      else this.onIdle();
    } else if (this.ready.size || this.replayWaiters.length) {
      this.grace ??= setTimeout(() => this.relax(), this.graceMs);
    } else {
      this.onIdle();
    }
  }

  private lowestReady(): number {
    let lowest = Infinity;
    for (const position of this.ready.keys()) lowest = Math.min(lowest, position);
    return lowest;
  }
}
