import { compareZxid, type Session } from 'zab-ensemble';
import type { Simulator } from '../../../../src/testing/simulator.ts';

type Tree = ReturnType<Simulator['treeOf']>;
type End = 'finished' | 'threw' | 'gave up';

/** One call of the job, as the job itself saw it. */
interface Call {
  readonly attempt: number;
  readonly label: string;
  /** Whether its signal was aborted, or its process has lost the schedule or died. */
  readonly isDisturbed: () => boolean;
  end?: End;
}

interface Outcome {
  readonly status: string;
  readonly due: number;
  readonly lastDue?: number;
  readonly attempts: number;
  readonly label?: string;
  readonly error?: string;
}

interface Terms {
  readonly path: string;
  readonly every: number;
  readonly attempts: number;
}

/** Compares the outcomes that the ensemble has committed for a schedule with what its jobs did. */
export class ScheduleHistory {
  readonly #terms: Terms;
  readonly #calls = new Map<number, Call[]>();
  /** The outcome of each due time, as JSON. */
  readonly #outcomes = new Map<number, string>();
  #mzxid: Session['id'] | undefined;
  /** The first due time without an outcome. */
  #next: number | undefined;
  #breach: string | undefined;

  constructor(sim: Simulator, terms: Terms) {
    this.#terms = terms;
    sim.addProbe({ applied: (_server, _txn, tree) => this.#follow(tree) });
    sim.always('Schedule', () => {
      if (this.#breach !== undefined) throw new Error(`${this.#breach} (${sim.now} ms)`);
      return true;
    });
  }

  /** All due times up to this one have an outcome. */
  get closedThrough(): number {
    return (this.#next ?? 0) - 1;
  }

  /** Returns the function that reports the end of the call. */
  started(due: number, attempt: number, label: string, isDisturbed: () => boolean): (end: End) => void {
    const calls = this.#calls.get(due) ?? [];
    const call: Call = { attempt, label, isDisturbed };
    if (attempt > this.#terms.attempts || calls.some((other) => other.attempt === attempt))
      this.#fail(`Attempts: ${due} has attempt ${attempt} after ${calls.map((other) => other.attempt)}`);
    this.#calls.set(due, [...calls, call]);
    // A paused process can start an attempt that already has its outcome.
    const outcome = this.#outcomes.get(due);
    if (outcome !== undefined && attempt > JSON.parse(outcome).attempts)
      this.#fail(`TrueOutcome: ${due} has attempt ${attempt} after ${outcome}`);
    return (end) => {
      call.end = end;
    };
  }

  reportedMissed(first: number, last: number): void {
    for (let due = first; due <= last; due += this.#terms.every)
      if (this.#calls.has(due)) this.#fail(`TrueOutcome: ${due} was started, and is reported as missed`);
  }

  #fail(breach: string): void {
    this.#breach ??= breach;
  }

  #follow(tree: Tree): void {
    const { path, every } = this.#terms;
    const znode = tree.getData(`${path}/history`);
    if (!znode?.text() || (this.#mzxid !== undefined && compareZxid(znode.stat.mzxid, this.#mzxid) <= 0)) return;
    this.#mzxid = znode.stat.mzxid;
    const { closed, open } = JSON.parse(znode.text()) as { closed: Outcome[]; open?: Outcome };
    const last = Number(tree.getData(`${path}/last`)?.text());
    this.#next ??= closed.at(-1)?.due ?? open?.due ?? (Math.floor(last / every) + 1) * every;
    if (new Set(closed.map(({ due }) => due)).size < closed.length) this.#fail(`OneOutcome: ${znode.text()}`);
    const candidates = tree
      .getChildren(`${path}/leader`)
      ?.map((name) => tree.getData(`${path}/leader/${name}`)?.text());
    for (const outcome of [...closed].reverse()) this.#closed(outcome, candidates ?? []);
    while (this.#outcomes.has(this.#next)) this.#next += every;
    if (open !== undefined && this.#outcomes.has(open.due)) this.#fail(`OneOutcome: ${open.due} is open again`);
    const accounted = open?.due === this.#next ? this.#next + every : this.#next;
    if (accounted <= last) this.#fail(`EveryTimeEnds: ${accounted} was passed without a record`);
  }

  #closed(outcome: Outcome, candidates: readonly unknown[]): void {
    const text = JSON.stringify(outcome);
    for (let { due } = outcome; due <= (outcome.lastDue ?? outcome.due); due += this.#terms.every) {
      const known = this.#outcomes.get(due);
      if (known === text) return;
      if (known !== undefined) this.#fail(`OneOutcome: ${due} has ${known} and ${text}`);
      this.#outcomes.set(due, text);
      const calls = this.#calls.get(due) ?? [];
      if (!this.#isTrue(outcome, calls, candidates))
        this.#fail(`TrueOutcome: ${due} has ${text} after ${JSON.stringify(calls)}`);
    }
  }

  #isTrue(
    { status, attempts, label, error }: Outcome,
    calls: readonly Call[],
    candidates: readonly unknown[],
  ): boolean {
    const call = calls.find(({ attempt }) => attempt === attempts);
    if (calls.some(({ attempt }) => attempt > attempts) || (call !== undefined && call.label !== label)) return false;
    if (status === 'missed') return attempts === 0;
    if (status === 'done') return call?.end === 'finished';
    if (attempts !== this.#terms.attempts) return false;
    if (status === 'failed')
      return error === 'failed' ? call?.end === 'threw' : /TIMEOUT/.test(error ?? '') && call?.isDisturbed() === true;
    // The attempt's process either reported the interruption itself, or has lost its place in the election.
    return status === 'interrupted' && (call?.isDisturbed() !== false || !candidates.includes(label));
  }
}
