import { ZabError } from '../../../src/base/model/errors.ts';
import type { Call, Step } from './history.ts';

/** What the workload's functions throw. It carries the steps of the run that has thrown it. */
export class Refusal extends Error {
  constructor(readonly steps: readonly Step[]) {
    super('the function refuses');
  }
}

/** Makes a call, and resolves to what it did. It first tells `might` what it does if its outcome stays unknown. */
export type Perform = (might: (steps: readonly Step[]) => void) => Promise<readonly Step[]>;

/** Whether the workload has given a call a cause to fail with an error. */
export type HasCause = (error: ZabError, call: Call) => boolean;

/** Records calls as they start and end. */
export class Recorder {
  readonly calls: Call[] = [];
  readonly pending = new Set<Call>();
  /** The calls that have failed without a cause. */
  readonly surprises: { readonly call: Call; readonly error: unknown }[] = [];
  unknowns = 0;
  readonly #now: () => number;
  #position = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Never rejects. */
  async record(
    head: Pick<Call, 'who' | 'name' | 'lane' | 'fence'>,
    hasCause: HasCause,
    perform: Perform,
  ): Promise<Call> {
    const runs: (readonly Step[])[] = [];
    const times = { start: ++this.#position, startedAt: this.#now(), end: Infinity, endedAt: Infinity };
    const call: Call = { ...head, ...times, outcome: 'unknown', runs };
    const end = (result: Partial<Call>): void =>
      void Object.assign(call, { end: ++this.#position, endedAt: this.#now() }, result);
    const might = (steps: readonly Step[]): void => {
      if (!runs.some((run) => JSON.stringify(run) === JSON.stringify(steps))) runs.push(steps);
    };
    this.calls.push(call);
    this.pending.add(call);
    try {
      end({ outcome: 'done', runs: [await perform(might)] });
    } catch (error) {
      if (error instanceof Refusal) end({ outcome: 'done', runs: [[...error.steps, { op: 'throw' }]] });
      else if (!(error instanceof ZabError && hasCause(error, call))) this.surprises.push({ call, error });
      else if (error.outcome === 'not-done') end({ outcome: 'not-done' });
      else this.unknowns++;
    }
    this.pending.delete(call);
    return call;
  }
}
