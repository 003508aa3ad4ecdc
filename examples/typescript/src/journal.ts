// SPDX-License-Identifier: MIT
// The records of one lease. Requests are sent one at a time, so their promises resolve in the order of the stored records.
import { setImmediate as nextTurn } from "node:timers/promises";
import type { StepRecord, WaitRequest, WaitResponse } from "./records.js";
import { stringify } from "./values.js";

/** Records share a request up to this length of their JSON. A longer record is sent alone. */
const BATCH_LENGTH_MAX = 262_144;

export interface StepPage {
  steps: StepRecord[];
  next?: number;
}

/** Sends a request below the lease's path. Without a body, the method is GET. */
export type LeaseRequest = <T>(path: string, body?: object | string) => Promise<T>;

interface Entry {
  action: "append" | "hold" | "wait";
  records: StepRecord[];
  wait?: WaitRequest;
  resolve: (record?: StepRecord) => void;
  reject: (error: unknown) => void;
}

export class Journal {
  /** The records of earlier runs, oldest first, and those that this run has appended. */
  readonly records = new Map<string, StepRecord>();
  private readonly queue: Entry[] = [];
  /** The records of errors that the handler may still let escape. */
  private held: StepRecord[] = [];
  /** From the moment that held records leave that list until the scheduler has stored them, this is true. */
  private isStoringHeld = false;
  private holdsErrors = true;
  private isWriting = false;
  private failure?: { error: unknown };

  constructor(private readonly request: LeaseRequest) {}

  /** Read the records of earlier runs, starting with this page if there is one. */
  async load(page?: StepPage): Promise<void> {
    for (let next: number | undefined = 0; next !== undefined; page = undefined) {
      page ??= await this.request<StepPage>(`steps?from=${next}`);
      for (const record of page.steps) this.records.set(record.name, record);
      next = page.next;
    }
  }

  /** Return true if the record of this name is held, so that a failure of the job drops it. */
  holds(name: string): boolean {
    return this.held.some((record) => record.name === name);
  }

  get hasHeldRecords(): boolean {
    return this.held.length > 0 || this.isStoringHeld;
  }

  /** Store the held records and these. Once a request has failed, all later calls fail with its error. */
  append(records: StepRecord[]): Promise<unknown> {
    return this.add("append", records);
  }

  /** Give these records their place in the order, but store them only with the next append or wait. */
  hold(records: StepRecord[]): Promise<unknown> {
    return this.add("hold", records);
  }

  /** Check a wait. Without `peek`, the scheduler has recorded the returned verdict if it is "message" or "timed_out". */
  wait(request: WaitRequest): Promise<WaitResponse> {
    return this.add("wait", [], request) as Promise<WaitResponse>;
  }

  /** Forget the held records whose names start with this prefix. */
  drop(prefix: string): void {
    this.held = this.held.filter(({ name }) => !name.startsWith(prefix));
  }

  /** Forget all held records, now and in future. */
  stopHolding(): void {
    this.held = [];
    this.holdsErrors = false;
  }

  private add(action: Entry["action"], records: StepRecord[], wait?: WaitRequest): Promise<StepRecord | undefined> {
    return new Promise((resolve, reject) => {
      this.queue.push({ action, records, wait, resolve, reject });
      if (!this.isWriting) void this.write();
    });
  }

  private async write(): Promise<void> {
    this.isWriting = true;
    while (this.queue.length) {
      const entries = this.takeEntries(), [first] = entries;
      try {
        if (this.failure) throw this.failure.error;
        if (first.action === "hold") {
          await this.keep(first);
          continue;
        }
        await this.store(entries.flatMap(({ records }) => records));
        const verdict = first.wait && (await this.request<StepRecord>("wait", first.wait));
        for (const { resolve } of entries) resolve(verdict);
      } catch (error) {
        this.failure = { error };
        for (const { reject } of entries) reject(error);
      }
    }
    this.isWriting = false;
  }

  /** Remove and return the next entry, or all appends at the head of the queue. */
  private takeEntries(): Entry[] {
    const end = this.queue.findIndex(({ action }) => action !== "append");
    return this.queue.splice(0, end < 0 ? this.queue.length : Math.max(1, end));
  }

  private async keep({ records, resolve }: Entry): Promise<void> {
    if (this.holdsErrors) this.held.push(...records);
    resolve();
    await nextTurn(); // The error gets its chance to escape before the record of a concurrent step would store it.
  }

  private async store(added: StepRecord[]): Promise<void> {
    const records = [...this.held, ...added];
    let batch = "";
    const send = () => this.request("steps", `{"steps":[${batch}]}`);
    this.isStoringHeld = this.held.length > 0;
    this.held = [];
    for (const json of records.map(stringify)) {
      if (batch && batch.length + json.length > BATCH_LENGTH_MAX) {
        await send();
        batch = "";
      }
      batch += batch ? `,${json}` : json;
    }
    if (batch) await send();
    this.isStoringHeld = false;
    for (const record of records) if (!this.records.has(record.name)) this.records.set(record.name, record);
  }
}
