import { DataError } from '../../../base/model/errors.ts';
import { counterOf, formatZxid, makeZxid as z } from '../../../base/model/zxid.ts';
import type { Storage } from '../../../seams/storage.ts';
import { check, fails } from '../conformance.ts';
import { type Bench, settled } from './bench.ts';
import type { StorageCalls } from './calls.ts';
import { equal } from './equal.ts';
import { SampleSource, sampleEntries, sampleEntry, shown } from './samples.ts';

/*
 * Each method that writes is interrupted at each of its steps, by a crash or a failed write. The next start must find
 * the new state if the call had succeeded, and otherwise the old one, the new one or a permitted one in between.
 */

/** What a start finds. The entries and snapshots are all in epoch 1, so they are given by their counters. */
interface State {
  readonly snapshot: number;
  readonly last: number;
  /** Whether the log reaches back before the snapshot. */
  readonly hasOlderLog: boolean;
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  readonly config?: string | undefined;
  readonly identity?: string | undefined;
  readonly whenEmpty?: string | undefined;
}

interface Change {
  readonly method: keyof Storage;
  /** Makes the call. A snapshot source calls `onRead` whenever the store reads it. */
  start(calls: StorageCalls, onRead: () => void): Promise<unknown>;
  readonly after: Partial<State>;
  readonly between?: readonly Partial<State>[];
  readonly isBackground?: boolean;
}

/** Tests one step on a new store, and returns whether there is a further step. */
type Round = (bench: Bench, step: number) => Promise<boolean>;

const ZNODES = 3;
/** For how many turns after a call the crash is tried. A store on a real disk can take thousands. */
const TURNS = 4;

const sourceAt = (counter: number, onRead?: () => void): SampleSource =>
  new SampleSource(z(1, counter), ZNODES, 30, onRead);

const configOf = (version: number): string => `server.1=a:1:2:participant\nversion=${version}`;

const BEFORE: State = { snapshot: 4, last: 5, hasOlderLog: true, acceptedEpoch: 3, currentEpoch: 1 };

const CHANGES: readonly Change[] = [
  {
    method: 'append',
    start: (calls) => calls.append(...sampleEntries(1, 6, 7)),
    after: { last: 7 },
    between: [{ last: 6 }],
  },
  {
    method: 'truncate',
    start: (calls) => calls.truncate(z(1, 3)),
    after: { snapshot: 2, last: 3 },
    between: [{ snapshot: 2 }, { snapshot: 2, last: 4 }, { last: 4 }],
  },
  { method: 'setAcceptedEpoch', start: (calls) => calls.setAcceptedEpoch(4), after: { acceptedEpoch: 4 } },
  { method: 'setCurrentEpoch', start: (calls) => calls.setCurrentEpoch(2), after: { currentEpoch: 2 } },
  { method: 'keepConfig', start: (calls) => calls.keepConfig(configOf(2)), after: { config: configOf(2) } },
  { method: 'keepIdentity', start: (calls) => calls.keepIdentity('new'), after: { identity: 'new' } },
  {
    method: 'quarantine',
    start: (calls) => calls.quarantine('diverged'),
    after: { snapshot: 0, last: 0, hasOlderLog: false, currentEpoch: 0, whenEmpty: 'wait' },
  },
  {
    method: 'installSnapshot',
    start: (calls, onRead) => calls.installSnapshot(sourceAt(3, onRead)),
    after: { snapshot: 3, last: 3, hasOlderLog: false },
  },
  {
    method: 'saveSnapshot',
    start(calls, onRead) {
      // The snapshot must wait for this append.
      void settled(calls.append(sampleEntry(1, 6)));
      return calls.saveSnapshot(sourceAt(6, onRead));
    },
    after: { snapshot: 6, last: 6 },
    between: [{ last: 6 }],
    isBackground: true,
  },
  { method: 'purge', start: (calls) => calls.purge(1), after: {}, isBackground: true },
];

/** Fills the store, and returns its state. */
async function prepare(bench: Bench, { method }: Change): Promise<State> {
  bench.needs(method);
  const { calls } = bench;
  await calls.recover();
  await calls.setAcceptedEpoch(BEFORE.acceptedEpoch);
  await calls.setCurrentEpoch(BEFORE.currentEpoch);
  await calls.append(...sampleEntries(1, 1, BEFORE.last));
  for (const counter of [2, BEFORE.snapshot]) await calls.saveSnapshot(sourceAt(counter));
  if (method !== 'keepConfig' && method !== 'keepIdentity') return BEFORE;
  const [field, text] = method === 'keepConfig' ? ['config', configOf(1)] : ['identity', 'old'];
  await calls[method](text);
  return { ...BEFORE, [field]: text };
}

/** Restarts the store, and requires a history without gaps. */
async function stateAfterRestart(bench: Bench, { method }: Change): Promise<State> {
  const calls = await bench.restart();
  const found = await calls.recover();
  const [snapshot, last] = [counterOf(found.snapshotZxid), counterOf(found.lastZxid)];
  if (snapshot > 0) equal(found.snapshot, `${formatZxid(z(1, snapshot))} with ${ZNODES} znodes`, 'the snapshot');
  equal(found.entries, shown(1, snapshot + 1, last), 'entries');
  const first = method === 'purge' ? snapshot : 1;
  const log = await calls.readLog(z(1, first), z(2, 0)).catch(() => undefined);
  if (log !== undefined) equal(log, shown(1, first + 1, last), 'the log');
  const { acceptedEpoch, currentEpoch, identity } = found;
  const whenEmpty = found.whenEmpty === 'wait' ? 'wait' : undefined;
  return {
    snapshot,
    last,
    hasOlderLog: log !== undefined,
    acceptedEpoch,
    currentEpoch,
    config: calls.config,
    identity,
    whenEmpty,
  };
}

const describe = (state: State): string => JSON.stringify(state, Object.keys(state).sort());

async function verify(
  bench: Bench,
  change: Change,
  before: State,
  hasSucceeded: boolean,
  fault: string,
): Promise<void> {
  const found = await stateAfterRestart(bench, change).then(describe, String);
  const outcomes = hasSucceeded ? [change.after] : [{}, ...(change.between ?? []), change.after];
  const allowed = outcomes.map((outcome) => describe({ ...before, ...outcome }));
  const problem = hasSucceeded
    ? 'reported success before it was durable'
    : 'is not atomic, or an earlier call was not durable';
  check(
    allowed.includes(found),
    `${change.method} ${problem}: after ${fault}, a start finds ${found} instead of ${allowed.join(' or ')}`,
  );
}

/** Crashes at a step of the call, or inside its callback if that comes first. */
async function crashRound(bench: Bench, step: number, change: Change, steps: 'writes' | 'turns'): Promise<boolean> {
  bench.needsHarness('crash');
  if (steps === 'writes') bench.needsHarness('interceptWrites');
  const before = await prepare(bench, change);
  // A late commit of the preparation must not cover for the call.
  for (let i = 0; i < TURNS; i++) await bench.turn();
  const { calls, harness } = bench;
  let crashed: 'step' | 'callback' | undefined;
  let call: Promise<unknown> | undefined;
  await new Promise<void>((resolve) => {
    let left = step;
    const crash = (where: typeof crashed): void => {
      if (crashed !== undefined) return;
      crashed = where;
      bench.crash();
      resolve();
    };
    const count = (): void => {
      if (left-- === 0) crash('step');
    };
    const countTurns = (turns: number): void => {
      count();
      if (turns > 0 && crashed === undefined) harness.clock.defer(() => countTurns(turns - 1));
    };
    calls.onCallback = (method) => method === change.method && crash('callback');
    if (steps === 'writes') harness.interceptWrites?.(count);
    call = change.start(calls, steps === 'turns' ? count : () => {});
    void settled(call);
    if (steps === 'turns') countTurns(TURNS);
  });
  if (crashed === 'callback') await call;
  await verify(
    bench,
    change,
    before,
    crashed === 'callback',
    crashed === 'callback' ? 'a crash in its callback' : `a crash at step ${step + 1}`,
  );
  return crashed === 'step';
}

/** Fails one write of the call. */
async function failureRound(bench: Bench, step: number, change: Change): Promise<boolean> {
  bench.needsHarness('interceptWrites');
  const before = await prepare(bench, change);
  const { calls } = bench;
  let writes = 0;
  let isArmed = true;
  bench.harness.interceptWrites?.(() => {
    if (isArmed && writes++ === step) throw new Error('the conformance suite failed this write');
  });
  const call = change.start(calls, () => {});
  const hasSucceeded = await settled(call);
  isArmed = false;
  const wasInjected = writes > step;
  if (!wasInjected) await call;
  check(writes > 0 || change.method === 'purge', `interceptWrites() of the harness saw no write of ${change.method}`);
  if (!hasSucceeded && !change.isBackground) {
    const first = await fails(call, change.method);
    check(!(first instanceof DataError), `${change.method} reported an I/O error as a DataError`);
    for (const [method, later] of Object.entries({
      append: () => calls.append(sampleEntry(2, 1)),
      setAcceptedEpoch: () => calls.setAcceptedEpoch(9),
      readLog: () => calls.readLog(z(1, 1), z(1, 2)),
      recover: () => calls.recover(),
    })) {
      const what = `${method} after a failed write of ${change.method}`;
      equal((await fails(later(), what)).message, first.message, `the error of ${what}`);
    }
    // Closing ends the broken state, also for this object.
    await calls.close();
    await calls.open();
    await calls.recover();
  }
  await verify(bench, change, before, hasSucceeded, `a failure of write ${step + 1}`);
  return wasInjected;
}

export const FAULT_CASES: Readonly<Record<string, Round>> = Object.fromEntries(
  CHANGES.flatMap((change): [string, Round][] => [
    [
      `${change.method} survives a crash while it runs and in its callback`,
      (bench, step) => crashRound(bench, step, change, 'turns'),
    ],
    [
      `${change.method} survives a crash at each of its writes`,
      (bench, step) => crashRound(bench, step, change, 'writes'),
    ],
    [`${change.method} survives a failure of each of its writes`, (bench, step) => failureRound(bench, step, change)],
  ]),
);
