// SPDX-License-Identifier: MIT
// The requests of a handler that are recorded, so that a replay does not repeat them: submits, sends and results.
import { Fatal, JobFailed, Snooze } from "./job.js";
import { type StepRecord, digest, holding, namePart, valueIn } from "./records.js";
import { messageOf } from "./results.js";
import { OUTAGE_SNOOZE_MS, type Run } from "./run.js";
import { DtssError } from "./transport.js";
import { waitMs } from "./waits.js";

/** So many results are read at a time. */
const READS_MAX = 16;

/** A submit or a send. */
export interface Effect {
  verb: "submit" | "send";
  /** The name of the handler or of the message. */
  subject: string;
  /** The values that tell this request from the others. */
  identity: unknown[];
  hasKey: boolean;
  isDetached: boolean;
  /** Make the request under this step name, and return the IDs of the jobs or of the recipient. */
  perform: (step: string) => Promise<number[]>;
}

/** Return true if the scheduler has decided against the request itself. */
function isRefusal(error: DtssError): boolean {
  return error.status >= 400 && error.status < 500 && !["FENCED", "FULL", "AGAIN", "UNAVAILABLE"].includes(error.code);
}

/** Return the record of an error that a replay must throw again. Throws any other error. */
function errorRecord(run: Run, name: string, error: unknown): StepRecord {
  const record = (...type: unknown[]): StepRecord =>
    ({ name, kind: "error", error_type: type.join("/"), error: messageOf(error) });
  if (error instanceof JobFailed) return record("JobFailed", error.state, error.reason);
  if (error instanceof DtssError && isRefusal(error)) return record("DtssError", error.code, error.reason, error.status);
  // The request may have taken effect, so a durable job must not go on as if it had failed.
  if (!(error instanceof DtssError) || !run.host.isDurable) throw error;
  throw run.abort(error.code === "FENCED" ? error : new Snooze(OUTAGE_SNOOZE_MS));
}

/** Return the error of a record from errorRecord. `id` is the job whose result it is. */
function errorIn({ error: message = "", error_type: type = "" }: StepRecord, id = 0): Error {
  const [name, code, reason, status] = type.split("/");
  if (name !== "JobFailed") return new DtssError(message, code, reason, Number(status));
  return new JobFailed(id, code, reason, message.slice(message.indexOf(": ") + 2));
}

/** Make a request once in the life of the job, and return its IDs. */
export async function once(run: Run, { verb, subject, identity, hasKey, isDetached, perform }: Effect): Promise<number[]> {
  const prefix = `#${verb}/${namePart(Buffer.from(`${subject}`).toString())}/`, stem = prefix + digest(identity);
  const name = `${stem}#${run.counter.next(stem)}`;
  const request = async (): Promise<StepRecord | undefined> => {
    await run.enter();
    if (run.journal.records.has(name)) return undefined;
    if (run.host.isDurable && !hasKey && (await run.leavesUnreplayed(prefix))) {
      const problem = `${verb} "${subject}" has other arguments than in the job's earlier run, and would take effect twice`;
      throw run.abort(new Fatal(`${problem}; compute the arguments in a step, or pass a key`));
    }
    await run.prepare();
    const made: StepRecord = verb === "send" ? { name, kind: "send", message_name: subject } : { name, kind: "child" };
    return perform(name).then((jobs) => ({ ...made, jobs }), (error: unknown) => errorRecord(run, name, error));
  };
  if (isDetached && run.host.stopped()) return perform(name); // The run records nothing more, but may submit its cleanup.
  // The request counts from this call, so that a handler which returns without awaiting it cannot lose it.
  const added = await run.track("request", request), record = await (added ? run.conclude([added]) : run.replay(name)!);
  if (record.kind === "error") throw errorIn(record);
  return [...(record.jobs ?? [])];
}

/** Return the records of the results that have none yet. */
async function readResults(run: Run, ids: number[], read: (id: number) => Promise<unknown>): Promise<StepRecord[]> {
  const missing = [...new Set(ids)].filter((id) => !run.journal.records.has(`#result/${id}`)), records: StepRecord[] = [];
  const readOne = (id: number) => read(id).then(
    (value): StepRecord => ({ name: `#result/${id}`, kind: "value", ...holding(value) }),
    (error: unknown) => errorRecord(run, `#result/${id}`, error),
  );
  for (let at = 0; at < missing.length; at += READS_MAX)
    records.push(...(await Promise.all(missing.slice(at, at + READS_MAX).map(readOne))));
  return records;
}

/** Suspend until all these jobs have finished, and return their results. Throws the error of the first that has failed. */
export async function results(
  run: Run, ids: number[], timeoutMs: number | undefined, read: (id: number) => Promise<unknown>,
): Promise<unknown[]> {
  const timeout = timeoutMs === undefined || timeoutMs === Infinity ? undefined : waitMs("timeoutMs", timeoutMs);
  const stem = `#jobs/${digest(ids)}`, step = `${stem}#${run.counter.next(stem)}`;
  let added: StepRecord[] = [];
  await run.enter();
  const replayed = run.replay(step), record = await (replayed ?? run.wait({ step, jobs: ids, timeout_ms: timeout }));
  if (record.verdict === "timed_out") throw new DtssError("the awaited jobs have not finished in time", "AGAIN");
  if (!replayed) {
    await run.endWait(async () => {
      added = await run.track("step", () => readResults(run, ids, read));
      await run.conclude([...added, { name: step, kind: "wait", verdict: "jobs_ended" }]);
    });
  }
  const unstored = new Map(added.map((each) => [each.name, each]));
  return ids.map((id) => {
    const result = run.journal.records.get(`#result/${id}`) ?? unstored.get(`#result/${id}`)!;
    if (result.kind === "error") throw errorIn(result, id);
    return valueIn(structuredClone(result)); // A second wait for the same job must not see the handler's changes.
  });
}
