import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { abortable } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { oneIn } from '../runtime/clock-scope.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { WRITE_OPTIONS } from '../runtime/fence.ts';
import { BatchTime, isBatchOver } from '../runtime/writer/batch-time.ts';
import { CONFLICT, queueUnder } from '../runtime/writer/compare-and-set.ts';
import { IncrementOf, withIncrements } from '../runtime/writer/increments.ts';
import { judge } from '../runtime/writer/late-writes.ts';
import type { MarkerLocation } from '../runtime/writer/markers.ts';
import type { Next } from '../runtime/writer/plan.ts';
import type { Planner, Round } from '../runtime/writer/round.ts';
import { type Addition, WriteCall } from '../runtime/writer/write-call.ts';
import { Writer } from '../runtime/writer/writer.ts';
import { type Change, PendingUpdate, type UpdateResult } from './pending-update.ts';
import type { Data } from './value-znode.ts';
import { MISSING, type Snapshot, snapshotOf, type ValueZnode } from './value-znode.ts';

type Call = WriteCall<PendingUpdate>;

/** How long a batch waits for async functions, in ms. */
const BATCH_TIMEOUT = 250;

const USAGE: Usage = { call: 'A write of a value', takes: WRITE_OPTIONS };

/**
 * Resolves to the value after an update, and otherwise to whether the data was written. An `increment` says that `change`
 * adds to a number, and has the addition with the same effect if the leader can compute that.
 */
export function submitChange<T, Input, Result>(
  source: Session | KeptSession,
  znode: ValueZnode<T, Input>,
  change: Change<T, Input>,
  options: WriteOptions | undefined,
  increment?: { readonly addition: Addition | undefined },
): Promise<Result> {
  const { path, clock } = znode;
  const update = new PendingUpdate(znode, change as Change<unknown, unknown>, increment);
  const cause = (): string | undefined => update.cause ?? writer.planner.cause;
  const call = new WriteCall(update, { clock, source, path, cause }, checkOptions(USAGE, options, path));
  const writer = Writer.of(
    source,
    `value ${path}`,
    (own: Writer<Call>) => new Updates(own, () => source, znode.markers),
  );
  return writer.submit(call);
}

/**
 * Plans the writes of one value. Those of a batch are applied in sequence, and only the last result is stored.
 *
 * A batch proceeds without a slow async function. Its result joins a later batch if the value is unchanged. Otherwise
 * the function is called again, and that batch waits twice as long as the function took.
 */
class Updates implements Planner<Call, Snapshot> {
  readonly judgesLateCalls = true;
  readonly path: string;
  readonly clock: Clock;
  /** What the batch is waiting for, for the error of a timeout. */
  cause: string | undefined;

  constructor(
    readonly writer: Writer<Call>,
    readonly source: () => Session | KeptSession,
    readonly markers: MarkerLocation,
  ) {
    this.path = markers.parent;
    this.clock = markers.clock;
  }

  turnsOf(): string[] {
    return [queueUnder(this.path)];
  }

  queuesAt(): string[] {
    return this.turnsOf();
  }

  pathsOf(): string[] {
    return [this.path];
  }

  read({ session, signal }: Round<Call>): Promise<Snapshot> {
    return snapshotOf(session, this.path, signal);
  }

  async plan(round: Round<Call>, found: Snapshot | undefined): Promise<Next<Call>> {
    if (round.isBlind && round.calls[0].write.addition !== undefined) return this.#planAdditions(round);
    const { calls, data } = await this.#applyAll(round, found);
    // The time that these async functions took says nothing about the next calls.
    round.startedAt = this.clock.now();
    if (data === undefined) return { calls, operations: [] };
    // The first update was computed from its own initial value, if the znode is missing.
    const [first] = calls;
    const { znode, version = found?.version } = first.write;
    const outdated = (): Next<Call> =>
      first.write.version === undefined ? CONFLICT : void first.settle({ value: false });
    const incarnation = version === MISSING ? await znode.create(round.session, round.signal) : found;
    if (version === MISSING && incarnation === undefined) return outdated();
    return {
      calls,
      operations: [{ type: 'setData', path: this.path, data, version: version === MISSING ? 0 : (version ?? -1) }],
      incarnation,
      refused: (error) => (error.code === 'BAD_VERSION' ? outdated() : Promise.reject(error)),
    };
  }

  /** Lets the leader compute the first calls. The others get the next round. */
  #planAdditions(round: Round<Call>): Next<Call> {
    const all = round.calls;
    const end = all.findIndex(({ write }) => write.addition?.format !== all[0].write.addition!.format);
    const calls = end === -1 ? all : all.slice(0, end);
    return withIncrements(round, this.path, { calls, operations: [] }, [new IncrementOf(calls, '')]);
  }

  /** Answers the calls, except those that are slow. `data` is the value after them, if any has changed it. */
  async #applyAll(
    { calls: all, session }: Round<Call>,
    found: Snapshot | undefined,
  ): Promise<{ calls: Call[]; data?: Data }> {
    const { clock } = this;
    const steps: { readonly call: Call; readonly data?: Data }[] = [];
    let firstWait: number | undefined;
    let lastWriter: Call | undefined;
    const time = oneIn({ session: this.source(), clock }, BatchTime);
    let spent = 0;
    for (const call of all) {
      if (steps.length > 0 && isBatchOver(spent)) break;
      if (steps.length > 0 && firstWait !== undefined && clock.now() - firstWait >= BATCH_TIMEOUT) break;
      const before = steps.at(-1)?.data;
      while (time.pause !== undefined) await time.pause;
      // A set has no function, and reading the clock would add a tenth to its time.
      const begun = typeof call.write.change === 'function' ? clock.now() : undefined;
      let result = call.isOver
        ? undefined
        : (this.#refusalOf(call, session, found, lastWriter) ?? call.write.apply(before ?? found?.data ?? null));
      if (begun !== undefined) spent += time.spendSince(begun);
      if (result !== undefined && 'later' in result) {
        firstWait ??= clock.now();
        result = await this.#inTime(call, result.later);
      }
      if (result === undefined) continue;
      call.answer = result;
      if ('data' in result) lastWriter = call;
      steps.push({ call, data: 'data' in result ? result.data : before });
    }
    // Later results include the update of a caller that has since aborted.
    const gap = steps.findIndex(({ call }) => call.isOver);
    if (gap >= 0) steps.length = gap;
    return { calls: steps.map(({ call }) => call), data: steps.at(-1)?.data };
  }

  /** Applies the rule for late work. A znode that still has its initial value has not been written. */
  #refusalOf(call: Call, session: Session, found: Snapshot | undefined, earlier?: Call): UpdateResult | undefined {
    const { late, write } = call;
    if (late === undefined) return undefined;
    const last = write.znode.isUnset(found!) ? undefined : { mzxid: found!.zxid, version: found!.version };
    try {
      return void judge(call, session, { path: this.path, last, earlier }, write.isIncrement);
    } catch (error) {
      return { error };
    }
  }

  /** The result of an async function, or undefined if the batch proceeds without it. */
  #inTime(call: Call, later: Promise<UpdateResult>): Promise<UpdateResult | undefined> {
    const { clock } = this;
    return abortable<UpdateResult | undefined>(undefined, (resolve) => {
      let isWaiting = true;
      const proceed = (): void => {
        if (isWaiting) this.writer.postpone(call, later);
        resolve(undefined);
      };
      // After a pause of the process the timer can fire just before a result that is ready, which keeps its place.
      const timer = clock.setTimer(Math.max(BATCH_TIMEOUT, 2 * call.write.took), () => clock.defer(proceed));
      this.cause = 'waiting for the function of another update';
      void later.then(resolve);
      call.result.catch(() => resolve(undefined));
      return () => {
        isWaiting = false;
        clock.clearTimer(timer);
        this.cause = undefined;
      };
    });
  }
}
