// SPDX-License-Identifier: MIT
// Submissions of the same tick share one request, which costs little more than a request for one job.
import { randomUUID } from "node:crypto";
import { type Submitter, isSameSubmitter, withFix } from "./submitter.js";
import { DtssError, OUTAGE_MS, type Transport } from "./transport.js";
import { parse, stringify } from "./values.js";

const JOBS_MAX = 100;
/** The length of a batch's JSON, which stays far below the usual limits of proxies. */
const LENGTH_MAX = 65_536;
/** Other options, such as `key` and `after`, can relate the tasks of a batch to each other, or send them to different cells. */
const SHARED_OPTIONS = new Set(["queue", "priority", "not_before", "timeout_ms", "retry"]);
/** With these statuses, a batch has stored nothing, and some of its jobs may be accepted alone. */
const DIVIDING_STATUSES = [400, 403, 409, 413, 429];

/** Return true if a job with these options means the same in a batch as alone. */
export const mayShare = (options?: object) => Object.keys(options ?? {}).every((name) => SHARED_OPTIONS.has(name));

interface Submission {
  json: string;
  resolve: (id: number) => void;
  reject: (error: unknown) => void;
}

interface Batch {
  queue?: string;
  token?: string;
  submitter: Submitter;
  deadline: number;
  length: number;
  jobs: Submission[];
}

export class Batcher {
  private open?: Batch;

  constructor(private readonly transport: Transport) {}

  /** Store a task whose options satisfy mayShare, and return its ID. `token` replaces the connection's token. */
  submit(task: { queue?: string; handler: string }, submitter: Submitter, token?: string): Promise<number> {
    const { queue } = task, json = stringify(task), { open } = this;
    const hasRoom = open && open.jobs.length < JOBS_MAX && open.length + json.length <= LENGTH_MAX;
    if (!hasRoom || open.queue !== queue || open.token !== token || !isSameSubmitter(open.submitter, submitter)) this.flush();
    if (!this.open) process.nextTick(() => this.flush());
    const batch = (this.open ??= { queue, token, submitter, deadline: performance.now() + OUTAGE_MS, length: 0, jobs: [] });
    batch.length += json.length + 1;
    return new Promise((resolve, reject) => batch.jobs.push({ json, resolve, reject }));
  }

  /** Send the open batch now, so that a later request does not start before it. */
  flush(): void {
    if (this.open) void this.send(this.open, this.open.jobs);
    this.open = undefined;
  }

  private async send(batch: Batch, jobs: Submission[]): Promise<void> {
    const { token, deadline } = batch, isDivisible = jobs.length > 1;
    const headers = { ...batch.submitter, "idempotency-key": randomUUID() };
    const body = isDivisible ? `[${jobs.map(({ json }) => json).join(",")}]` : jobs[0].json;
    try {
      const data = await this.transport.call("/tasks", { body, headers, token, deadline, isDivisible });
      const tasks = isDivisible ? parse<{ tasks: { id: number }[] }>(data).tasks : [parse<{ id: number }>(data)];
      jobs.forEach(({ resolve }, i) => resolve(tasks[i].id));
    } catch (error) {
      // At the deadline, the transport throws its last error, although an earlier try may have stored the batch.
      const isRejected = error instanceof DtssError && DIVIDING_STATUSES.includes(error.status) && performance.now() < deadline;
      for (const job of jobs) {
        if (isDivisible && isRejected) void this.send(batch, [job]);
        else job.reject(withFix(error));
      }
    }
  }
}
