// SPDX-License-Identifier: MIT
// job.step: runs a function once, with retries of its own, and records its value or its final error.
import { checkFields } from "./fields.js";
import { Fatal, RetryAfter, Snooze, StepFailed, type StepOptions, Stopped } from "./job.js";
import { lossIn } from "./packed.js";
import { Counter, type StepRecord, checkName, holding, namePart, valueIn } from "./records.js";
import { encodeResult, messageOf } from "./results.js";
import type { Run } from "./run.js";
import { type Scope, currentScope } from "./scope.js";
import { decode, parse, stringify } from "./values.js";

const BACKOFF_MS = 1_000;
const BACKOFF_MS_MAX = 300_000;
const VALUE_BYTES_MAX = 2_097_152;
const MESSAGE_LENGTH_MAX = 4_096;
const TYPE_LENGTH_MAX = 60;

/** Return the text as the scheduler stores it, so that the first run sees the same as a replay. */
const storable = (text: string, lengthMax: number) => Buffer.from(text.slice(0, lengthMax).replaceAll("\0", "\\0")).toString();

function errorRecord(name: string, kind: "error" | "failed_try", error: unknown): StepRecord {
  const type = error instanceof Error ? typeOf(error) : typeof error;
  return { name, kind, error: storable(messageOf(error), MESSAGE_LENGTH_MAX), error_type: storable(type, TYPE_LENGTH_MAX) };
}

/** A subclass that sets no name inherits "Error". */
const typeOf = (error: Error) => (error.name === "Error" ? error.constructor.name : `${error.name}`);

function checkOptions(name: string, body: unknown, options: StepOptions): void {
  checkName("the name of a step", name);
  if (name.includes("#")) throw new TypeError(`step "${name}": a name must not contain "#"`);
  if (typeof body !== "function") throw new TypeError(`step "${name}": expected a function, as in () => fetch(url)`);
  checkFields(`step "${name}"`, options, ["retries", "backoff"]);
  const { retries = 0, backoff = 0 } = options;
  if (!Number.isSafeInteger(retries) || retries < 0) throw new RangeError(`retries: expected an integer from 0, not ${retries}`);
  if (!Number.isFinite(backoff) || backoff < 0) throw new RangeError(`backoff: expected milliseconds from 0, not ${backoff}`);
}

/** Return the name of a step's record. A nested step is counted within the current try of the step around it. */
function recordName({ run, step: outer }: Scope, name: string): string {
  const count = (outer?.counter ?? run().counter).next(name);
  const numbered = count > 1 ? `${namePart(name)}#${count}` : namePart(name);
  return outer ? outer.prefix + namePart(numbered, 100) : numbered;
}

class Step {
  private readonly run: Run;
  private readonly name: string;
  /** The start of the names of the steps inside this one. */
  private readonly prefix: string;

  constructor(private scope: Scope, private title: string, private body: () => unknown, private options: StepOptions) {
    this.run = scope.run();
    this.name = recordName(scope, title);
    this.prefix = `#in/${namePart(this.name, 140)}/`;
  }

  async value(): Promise<unknown> {
    await this.run.enter(Boolean(this.scope.step));
    const replayed = this.run.replay(this.name);
    if (replayed) return this.outcome(await replayed);
    for (let number = 1; ; number++) {
      const suffix = `${namePart(this.name, 220)}#${number}`, isLast = number > (this.options.retries ?? 0);
      const isRecorded = !isLast && this.run.journal.records.has(`#try/${suffix}`);
      const tried = isRecorded ? undefined : await this.run.track("step", () => this.try());
      if (tried && "record" in tried) return this.outcome(await this.run.conclude([tried.record]));
      if (tried && (isLast || tried.error instanceof Fatal)) return this.giveUp(tried.error);
      if (tried) await this.run.conclude([errorRecord(`#try/${suffix}`, "failed_try", tried.error)]);
      await this.backOff(`#backoff/${suffix}`, this.delayMs(number, tried?.error), isRecorded);
      await this.run.enter(Boolean(this.scope.step));
    }
  }

  /** Call the function. Throws if it has not failed for a reason of its own. */
  private async try(): Promise<{ record: StepRecord } | { error: unknown }> {
    const { run, scope, prefix } = this, { host } = run;
    let value: unknown;
    await run.prepare();
    try {
      value = await currentScope.run({ ...scope, step: { prefix, counter: new Counter() } }, this.body);
    } catch (error) {
      if (error instanceof Snooze || error instanceof Stopped) throw error;
      run.journal.drop(prefix);
      run.throwIfStopped();
      return { error };
    }
    if (host.mayReturnEarly()) run.throwIfStopped();
    return { record: this.valueRecord(value) };
  }

  /** The function has done its work, so a value that cannot be recorded fails the job instead of repeating that work. */
  private valueRecord(value: unknown): StepRecord {
    try {
      const json = stringify(encodeResult(value));
      const { result, result_base64 } = parse<{ result?: unknown; result_base64?: string }>(json);
      const stored = decode(result, result_base64), loss = lossIn(stored);
      const bytes = Buffer.isBuffer(stored) ? stored.length : Buffer.byteLength(json) - '{"result":}'.length;
      if (loss) throw new TypeError(`${loss}; if you do not need the value, return nothing`);
      if (bytes > VALUE_BYTES_MAX)
        throw new RangeError(`its value has ${bytes} bytes, and the limit is 2 MiB; store it elsewhere, and return its location`);
      return { name: this.name, kind: "value", ...holding(stored) };
    } catch (error) {
      throw this.run.abort(new Fatal(`step "${this.title}": ${messageOf(error)}`));
    }
  }

  private async giveUp(error: unknown): Promise<unknown> {
    if (!this.run.host.isDurable && !this.options.retries) throw error;
    return this.outcome(await this.run.conclude([errorRecord(this.name, "error", error)]), error);
  }

  private outcome(record: StepRecord, cause?: unknown): unknown {
    if (record.kind === "error") throw new StepFailed(this.title, record.error_type ?? "", record.error ?? "", cause);
    // A later try of the outer step replays a nested one, so the handler must not be able to change the record.
    return valueIn(this.scope.step ? structuredClone(record) : record);
  }

  private delayMs(number: number, error: unknown): number {
    const { backoff = BACKOFF_MS } = this.options;
    if (error instanceof RetryAfter) return Math.max(0, error.ms);
    return Math.min(backoff * 2 ** Math.min(number - 1, 30), Math.max(backoff, BACKOFF_MS_MAX));
  }

  private async backOff(name: string, ms: number, isRecorded: boolean): Promise<void> {
    const { run } = this;
    if (run.host.isDurable && !this.scope.step) await (run.replay(name) ?? run.wait({ step: name, timeout_ms: Math.ceil(ms) }));
    else if (!isRecorded) await run.host.pause(ms);
  }
}

/** Implement Job.step. */
export async function step(scope: Scope, name: string, body: () => unknown, options: StepOptions = {}): Promise<unknown> {
  checkOptions(name, body, options);
  return new Step(scope, name, body, options).value();
}
