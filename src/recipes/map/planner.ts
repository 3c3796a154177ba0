import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import type { Clock } from '../../seams/clock.ts';
import { ownQueueOf } from '../../tree/wait-queues.ts';
import { type PlannedSteps, planSteps } from '../queues/transacted.ts';
import { oneIn } from '../runtime/clock-scope.ts';
import type { Fence } from '../runtime/fence.ts';
import { hasCode, retried, synced } from '../runtime/retry.ts';
import { BatchTime, isBatchOver } from '../runtime/writer/batch-time.ts';
import { CONFLICT } from '../runtime/writer/compare-and-set.ts';
import type { Incarnation } from '../runtime/writer/exactly-once.ts';
import { withIncrements } from '../runtime/writer/increments.ts';
import type { Key, Lane } from '../runtime/writer/lane.ts';
import type { MarkerLocation } from '../runtime/writer/markers.ts';
import {
  type Next,
  operationsOf,
  type Plan,
  type Refusal,
  type Section,
  SHARED_BYTES,
} from '../runtime/writer/plan.ts';
import type { Planner, Round } from '../runtime/writer/round.ts';
import { CONFLICTS } from '../runtime/writer/transaction.ts';
import type { WriteCall } from '../runtime/writer/write-call.ts';
import { WriteTurn } from '../runtime/writer/write-turn.ts';
import type { Writer } from '../runtime/writer/writer.ts';
import { createParent } from '../runtime/znodes/parents.ts';
import { unlessMissing } from '../runtime/znodes/reads.ts';
import { PlannedMessages } from '../topics/transacted.ts';
import { Attempt } from './attempt.ts';
import { divideBlind } from './blind-plan.ts';
import type { CallGroup } from './division.ts';
import type { MapParts } from './draft.ts';
import type { Put } from './entry-writes.ts';
import { explained } from './errors.ts';
import { Footprint } from './footprint.ts';
import { type JudgedWrite, LateJudge } from './late-writes.ts';

/*
 * Plans the writes of a map. Each call's function runs on the local copy of the map. A *draft* for each map involved
 * records the reads and writes, and yields the changes together with checks that fail if a read was outdated. The calls
 * settle once the local copies show the transaction, so a caller reads its own write. A `set` reads nothing, and the
 * leader computes an `increment`, so they need no draft.
 *
 * The keys of a `transaction` are unknown until its function has run. So it starts in the lane without a key, the
 * *intake*, and its first run moves it behind the pending transactions that write what it uses, or else to a lane of
 * its own. Related transactions thus share a round without conflicts, and unrelated ones do not wait for each other.
 *
 * After a conflict a lane takes turns for the key at fault. That cannot protect one that keeps losing at different keys,
 * so it then queues for the whole map, and other writes let it pass.
 */

/** After this many conflicts, one at yet another key makes a transaction queue for the whole map. */
const MAX_CONFLICTS = 5;

/** One call that changes a map. A transaction has no key. */
export interface MapWrite<Result = unknown> extends JudgedWrite<Result> {
  /** What a `set` stores. Its `body` runs only behind a call that reads the key. */
  readonly put?: Put;
  /** What the first run of a transaction has used, or an update that reads further keys. */
  footprint?: Footprint;
  conflicts?: number;
  /** Whether the session has synced since the call was made. */
  hasSynced?: boolean;
  /** Set once the call has failed to delete the expired entries that it reads. */
  sparesExpired?: boolean;
}

export type MapCall = WriteCall<MapWrite>;

/** The calls of an attempt, and what they do. */
interface Prepared {
  readonly attempt: Attempt;
  readonly calls: readonly MapCall[];
  /** Empty if the calls change nothing. */
  readonly groups: readonly CallGroup<MapCall>[];
  readonly incarnation: Incarnation | undefined;
}

interface MapSection extends Section<MapCall> {
  readonly group?: CallGroup<MapCall>;
  readonly queues?: PlannedSteps;
  readonly topics?: PlannedMessages;
}

/** The operations on other recipes than maps. */
type OtherRecipes = Pick<PlannedSteps, 'operations' | 'repair'>;

interface MapPlan extends Plan<MapCall> {
  readonly prepared: Prepared;
}

export class MapPlanner implements Planner<MapCall, void> {
  readonly mixesKeys = true;
  readonly judgesLateCalls = true;
  readonly path: string;
  readonly clock: Clock;
  readonly markers: MarkerLocation;
  readonly source: () => Session | KeptSession;
  readonly #writer: Writer<MapCall>;
  readonly #parts: MapParts<unknown, never>;
  readonly #time: BatchTime;
  /** By path: the last pending transaction that writes the znode. */
  readonly #lastWriters = new SteadyMap<string, MapCall>();

  constructor(writer: Writer<MapCall>, parts: MapParts<unknown, never>, clock: Clock) {
    this.path = parts.layout.path;
    this.clock = clock;
    this.markers = { parent: parts.layout.internal, data: '', clock };
    this.source = parts.source;
    this.#writer = writer;
    this.#parts = parts;
    this.#time = oneIn(parts.contents.time.scope, BatchTime);
  }

  turnsOf({ write: { key, footprint } }: MapCall): string[] {
    return key === undefined ? (footprint?.turns ?? []) : [this.#parts.layout.queueOf(String(key))];
  }

  queuesAt(path: string): string[] {
    const { layout } = this.#parts;
    return [ownQueueOf(layout.internal, path) ?? [], layout.queueOf()].flat();
  }

  pathsOf({ write: { key, written, footprint } }: MapCall): readonly string[] {
    return written ?? footprint?.written ?? [this.#parts.layout.entryOf(key as string)];
  }

  async read({ session, signal, lanes, isOptimistic }: Round<MapCall>): Promise<void> {
    const whole = this.#parts.layout.queueOf();
    const mustWait = ({ first, turn }: Lane<MapCall>): boolean =>
      first?.write.key === undefined && (isOptimistic || turn !== whole);
    if ([...lanes].some(mustWait)) await new WriteTurn(session, whole).letPass(signal);
    await this.#parts.catchUp(session, signal);
  }

  plan(round: Round<MapCall>, _state: unknown, beforeSync?: MapPlan): Next<MapCall> | Promise<Next<MapCall>> {
    if (round.isBlind) return this.#planBlind(round);
    return beforeSync === undefined ? this.#planReading(round) : this.#planAfterSync(round, beforeSync.prepared);
  }

  #planBlind(round: Round<MapCall>): Next<MapCall> {
    const { calls, mixed, sections, increments } = divideBlind(this.#parts, round.calls);
    const plan: Plan<MapCall> = {
      calls,
      mixed,
      sections,
      operations: operationsOf(sections),
      applied: () => this.#parts.catchUp(round.session, round.signal),
      refused: (error, failed) => requireConflict(round, error, failed),
    };
    return increments.length === 0 ? plan : withIncrements(round, this.markers.parent, plan, increments);
  }

  async #planReading(round: Round<MapCall>): Promise<Next<MapCall>> {
    for (let wait = this.#readiness(round); wait; wait = this.#time.pause && this.#readiness(round)) await wait;
    const intake = this.#writer.lanes.get(undefined);
    const prepared = this.#prepare(round);
    if (intake?.round === round) {
      round.release(intake);
      if (await round.giveWay(prepared.calls.filter(({ write }) => write.key === undefined))) return undefined;
    }
    return this.#planOf(
      round,
      prepared,
      prepared.calls.every(({ write }) => write.hasSynced),
    );
  }

  explain(error: unknown, { write: { key } }: MapCall): unknown {
    return explained(error, this.#parts.layout, typeof key === 'string' ? key : undefined);
  }

  ended(call: MapCall): void {
    for (const path of call.write.footprint?.written ?? [])
      if (this.#lastWriters.get(path) === call) this.#lastWriters.delete(path);
  }

  /**
   * The functions run again only if the sync has changed what they read. A late call is judged again, because it can have
   * seen a write of its own work before that was recorded.
   */
  async #planAfterSync(round: Round<MapCall>, before: Prepared): Promise<Next<MapCall>> {
    const { drafts } = before.attempt;
    const isJudged = round.calls.every(({ late, write }) => late === undefined || write.hasSynced);
    for (const { write } of round.calls) write.hasSynced = true;
    await this.#catchUp(round, before.attempt);
    for (let wait = this.#readiness(round); wait; wait = this.#time.pause && this.#readiness(round)) await wait;
    if (isJudged && before.calls.length === round.calls.length && [...drafts.values()].every(({ isValid }) => isValid))
      return this.#planOf(round, before, true);
    const prepared = this.#prepare(round);
    const [first = this.#parts, second] = prepared.attempt.drafts.keys();
    // The copies of several maps need not be at the same zxid, and only those that were read before have caught up.
    const isSnapshot = second === undefined && (first === this.#parts || drafts.has(first));
    return prepared.groups.some(({ operations }) => operations.length > 0) || isSnapshot
      ? this.#planOf(round, prepared, true)
      : this.#conflict(prepared.calls);
  }

  /** What the functions of a round must wait for first, if anything. */
  #readiness({ session, signal }: Round<MapCall>): Promise<void> | undefined {
    const { lateDeadlines } = this.#parts.contents;
    const read = (): Promise<void> | undefined =>
      lateDeadlines.needsReading ? lateDeadlines.read(session, signal) : undefined;
    return this.#time.pause?.then(read) ?? read();
  }

  /** Runs the functions without yielding. */
  #prepare(round: Round<MapCall>): Prepared {
    const begun = this.clock.now();
    const attempt = new Attempt(round.session);
    const judge = round.calls.some(({ late }) => late !== undefined) ? new LateJudge(attempt) : undefined;
    const included = new Set<MapCall>();
    /** The lanes whose next call must wait for the next transaction. */
    const stalled = new Set<Key>();
    for (const call of round.calls) {
      if (attempt.bytes > 2 * SHARED_BYTES) break;
      if (call.isOver || stalled.has(call.key)) continue;
      const footprint = call.key === undefined ? new Footprint() : undefined;
      const hasFenceEnded = call.fence !== undefined && attempt.steps.some((step) => step === call.fence);
      call.answer = judge?.run(call, footprint) ?? attempt.run(call.write.body, footprint);
      const isNext = !call.isOver && (footprint === undefined || this.#assignLane(round, call, footprint, included));
      if (isNext && !hasFenceEnded && !attempt.isPremature) {
        attempt.keepCall(call);
        judge?.keep(call);
        included.add(call);
      } else {
        attempt.discardCall();
        stalled.add(call.key);
      }
      if (isBatchOver(this.clock.now() - begun)) break;
    }
    const calls = (round.calls = [...included]);
    if (isBatchOver(this.#time.spendSince(begun)) && round.isOptimistic) releaseOthers(round);
    const groups = attempt.finish(calls, calls[0]?.write.sparesExpired);
    return { attempt, calls, groups, incarnation: attempt.drafts.get(this.#parts)?.incarnation };
  }

  /** Moves a transaction out of the intake. Returns whether all that it now follows are `included` in this attempt. */
  #assignLane(round: Round<MapCall>, call: MapCall, footprint: Footprint, included: ReadonlySet<MapCall>): boolean {
    const related = new Set<Lane<MapCall>>();
    for (const path of footprint.used.keys()) {
      const earlier = this.#lastWriters.get(path);
      const lane = earlier && this.#writer.lanes.get(earlier.key);
      if (lane !== undefined) related.add(lane);
    }
    const isNext = [...related].every(({ last }) => included.has(last!));
    for (const path of footprint.written) this.#lastWriters.set(path, call);
    call.write.footprint = footprint;
    this.#writer.join(round, call, [...related]);
    return isNext;
  }

  /** Adds the operations on queues and topics. */
  async #planOf(
    round: Round<MapCall>,
    prepared: Prepared,
    isSynced: boolean,
  ): Promise<MapPlan | typeof CONFLICT | undefined> {
    const { session, signal } = round;
    const { attempt, calls, groups, incarnation } = prepared;
    const sections: MapSection[] = [];
    const fences: Fence[] = [];
    let topics: PlannedMessages | undefined;
    for (const group of groups) {
      const queues = group.steps.length === 0 ? undefined : await planSteps(group.steps, session, signal);
      if (queues === undefined && group.steps.length > 0) return undefined;
      if (queues === CONFLICT) return this.#conflict(calls);
      if (queues?.full !== undefined && isSynced) throw queues.full;
      if (queues?.full !== undefined) return { prepared, calls, operations: [] };
      let operations = queues === undefined ? group.operations : operationsOf([group, queues]);
      if (group.messages !== undefined)
        operations = operations.concat(await (topics ??= new PlannedMessages(session, signal)).add(group.messages));
      const sent = queues?.fences.length ? queues.sent : undefined;
      sections.push({ calls: group.calls, operations, sent, group, queues, topics });
      if (queues !== undefined) fences.push(...queues.fences);
    }
    // Create the `.map` znode of each other map that lacks one. This map gets its own with its marker.
    for (const { layout, contents } of attempt.drafts.keys())
      if (groups.length > 0 && contents.incarnation === undefined && layout !== this.#parts.layout)
        await createParent(session, layout.internal, signal);
    return {
      prepared,
      calls,
      incarnation,
      sections,
      operations: operationsOf(sections),
      fences,
      // Another map that has been closed shows nothing any more, which must not fail the calls.
      applied: () => this.#catchUp(round, attempt, true),
      refused: (error, failed) => {
        // The claim of a successor must not cost a transaction its room.
        if (!CONFLICTS.includes(error.number ?? 0) && sections.some(({ queues }) => queues?.hasSuccessors))
          return this.#planOf(round, prepared, true);
        const others =
          failed &&
          sections
            .values()
            .map((section) => othersWith(section, failed))
            .find(Boolean);
        if (others === undefined) return this.#refused(round, prepared, error, failed);
        return this.#repair(round, prepared, others, error, failed!);
      },
      partlyRefused: (refusals) => this.#partlyRefused(round, prepared, refusals),
    };
  }

  #partlyRefused(
    round: Round<MapCall>,
    prepared: Prepared,
    refusals: readonly Refusal<MapCall>[],
  ): Promise<Next<MapCall>> | undefined {
    const ofOthers = refusals.filter(({ section, failed }) => othersWith(section, failed));
    if (ofOthers.length === 0) return undefined;
    const sections: MapSection[] = ofOthers.map(({ section }) => section);
    const [{ err, failed }] = ofOthers;
    const rest = {
      ...prepared,
      calls: sections.flatMap(({ calls }) => calls),
      groups: sections.map(({ group }) => group!),
    };
    return this.#repair(round, rest, othersWith(sections[0], failed)!, ZabError.fromNumber(err, failed.path), failed);
  }

  /** A queue or a topic that was missing is no conflict. Functions that ran again could name another one each time. */
  async #repair(
    round: Round<MapCall>,
    prepared: Prepared,
    others: OtherRecipes,
    error: ZabError,
    failed: MultiOperation,
  ): Promise<Next<MapCall>> {
    const isOutdated = (await others.repair(error, failed)) === CONFLICT;
    return isOutdated ? this.#conflict(prepared.calls, error.path) : this.#planOf(round, prepared, true);
  }

  /** Chooses where the calls that have read the znode at `path` take their turns. */
  #conflict(calls: readonly MapCall[], path = ''): typeof CONFLICT {
    const { layout } = this.#parts;
    for (const { write } of calls) write.conflicts = (write.conflicts ?? 0) + 1;
    const turnOf = ({ write: { key, footprint } }: MapCall): string | undefined => {
      if (footprint !== undefined || typeof key !== 'string') return footprint?.used.get(path);
      // The deletions of other keys give way only at the counter.
      return path === layout.entryOf(key) || path === layout.counterOf(key) ? this.queuesAt(path)[0] : undefined;
    };
    const concerned = calls.filter((call) => call.write.footprint !== undefined || turnOf(call) !== undefined);
    for (const lane of new Set(concerned.flatMap(({ key }) => this.#writer.lanes.get(key) ?? []))) {
      const turn = lane.items().values().map(turnOf).find(Boolean);
      const isStarving = (lane.first?.write.conflicts ?? 0) > MAX_CONFLICTS && turn !== lane.turn;
      lane.turn = isStarving ? layout.queueOf() : (turn ?? lane.turn);
    }
    return CONFLICT;
  }

  async #refused(
    round: Round<MapCall>,
    { attempt, calls }: Prepared,
    error: ZabError,
    failed: MultiOperation | undefined,
  ): Promise<Next<MapCall>> {
    const { session, signal } = round;
    const drafts = [...attempt.drafts.values()];
    // An expired entry that cannot be deleted must not fail the calls that only read it.
    if (
      hasCode(error, 'NO_AUTH', 'NOT_EMPTY') &&
      calls.length === 1 &&
      drafts.some(({ deletesExpired }) => deletesExpired)
    ) {
      calls[0].write.sparesExpired = true;
      return 'suspect';
    }
    await requireConflict(round, error, failed);
    // The round brings only this map up to date.
    if (drafts.some(({ parts }) => parts !== this.#parts))
      await synced(session, this.path, signal).then(() => this.#catchUp(round, attempt));
    return this.#conflict(calls, error.path);
  }

  async #catchUp({ session, signal }: Round<MapCall>, { drafts }: Attempt, skipsClosed = false): Promise<void> {
    await this.#parts.catchUp(session, signal);
    for (const parts of drafts.keys())
      if (parts !== this.#parts)
        await parts.catchUp(session, signal)?.catch((error: unknown) => {
          if (!skipsClosed || !parts.closing.aborted) throw error;
        });
  }
}

/** The lanes that a batch had no time for go on without it. They would otherwise stay behind a lane that has a backlog. */
function releaseOthers(round: Round<MapCall>): void {
  const served = new Set(round.calls.map(({ key }) => key));
  for (const lane of round.lanes) if (!served.has(lane.key)) round.release(lane);
}

/** The part of a section that has an operation, unless that is on a map. */
const othersWith = ({ queues, topics }: MapSection, operation: MultiOperation): OtherRecipes | undefined =>
  [queues, topics].find((others) => others?.operations.includes(operation));

/** Rejects unless the refusal of a transaction shows that the map was outdated. */
async function requireConflict(
  { session, signal }: Round<MapCall>,
  error: ZabError,
  failed: MultiOperation | undefined,
): Promise<typeof CONFLICT> {
  if (error.code !== 'BAD_VERSION' && !(failed !== undefined && hasCode(error, 'NO_NODE', 'NODE_EXISTS'))) throw error;
  // The map omits a znode that the session may not read, so that conflict would recur forever.
  if (error.code === 'NODE_EXISTS')
    await unlessMissing(retried(session, signal, () => session.getData(error.path!, { signal })));
  return CONFLICT;
}
