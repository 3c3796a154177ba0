import { expect, test } from 'vitest';
import { CreateFlag, Err, Op } from '../../../src/base/model/codes.ts';
import { idPrefixOf } from '../../../src/base/model/recipe-names.ts';
import type { MultiOp, WriteRequest } from '../../../src/base/model/records.ts';
import { footprintOf } from '../../../src/tree/footprint.ts';
import { manifestOf } from '../../../src/tree/sections.ts';
import { sample } from '../../support/thorough.ts';
import { check, create, del, Rig, set, text } from './support.ts';

const MIB = 2 ** 20;
const data = (length: number) => ({ data: text('x'.repeat(length)) });
const multi = (...ops: MultiOp[]): WriteRequest => ({ op: Op.multi, ops });
const name = (i: number): string => `entry-100-${String(i).padStart(10, '0')}`;
const element = (i: number): string => `/q/entries/${name(i)}`;
const claim = (i: number): string => `/q/taken/${name(i)}`;
const take = (i: number) => create(claim(i), { flags: CreateFlag.ephemeral });
const done = (i: number): MultiOp[] => [del(element(i)), del(claim(i))];
/** Its path is as long as that of its element. */
const result = (i: number, length: number) => create(`/result-of-${name(i)}`, data(length));
const TICKET = create('/lock-', { flags: CreateFlag.ephemeralSequential });

/** A queue that fills the budget exactly. */
function full(count: number, length: number) {
  const budget = { bytes: 2 ** 30 };
  const rig = new Rig({ budget: () => budget.bytes });
  for (const path of ['/q', '/q/entries', '/q/taken', '/q/set-aside']) rig.run(create(path));
  for (let i = 0; i < count; i++) rig.run(create(element(i), data(length)));
  budget.bytes = footprintOf(rig.tree);
  const owner = rig.open(1);
  return { rig, budget, owner, err: (write: WriteRequest): number => rig.err(write, owner) };
}

test('neither a claim nor a rename pays for one byte of data', () => {
  const { err } = full(2, 1000);
  for (const i of [0, 1]) err(take(i));
  expect(err(multi(...done(0), result(0, 1001)))).toBe(Err.quotaExceeded);
  expect(err(multi(...done(0), create(`/q/set-aside/${name(0)}`, data(1001))))).toBe(Err.quotaExceeded);
  expect(err(multi(...done(0), result(0, 1000)))).toBe(0);
  expect(err(multi(...done(1), create(`/q/set-aside/${name(1)}`, data(1000))))).toBe(0);
  expect(err(multi(del(result(0, 0).path), result(10, 1001)))).toBe(Err.quotaExceeded);
});

test('bookkeeping in the reserve takes no room from data', () => {
  const { err } = full(1, 1000);
  for (let i = 0; i < 100; i++) err(TICKET);
  err(del(element(0)));
  expect(err(result(0, 1001))).toBe(Err.quotaExceeded);
  expect(err(result(0, 1000))).toBe(0);
});

test('an advance is for the holder, up to the size of its element, and not for a producer', () => {
  const { rig, err } = full(1, 1000);
  err(take(0));
  expect(rig.err(result(0, 10), rig.open(2))).toBe(Err.quotaExceeded);
  expect(err(create(element(1)))).toBe(Err.quotaExceeded);
  expect([err(result(0, 600)), err(result(1, 600))]).toEqual([0, Err.quotaExceeded]);
  err(multi(check(claim(0), -1)));
  expect([err(result(1, 600)), err(result(2, 600))]).toEqual([0, Err.quotaExceeded]);
  err(multi(check('/', -1)));
  err(del(claim(0)));
  expect(err(result(2, 1))).toBe(Err.quotaExceeded);
});

test('jobs finish after the budget has fallen, even if the larger reserve was in use', () => {
  const { rig, budget, err } = full(320, 100_000);
  for (let i = 0; err(create(`/member-${i}`, { flags: CreateFlag.ephemeral, ...data(8000) })) === 0;) i++;
  budget.bytes = MIB;
  const ceiling = footprintOf(rig.tree) + MIB;
  for (let i = 0; i < 320; i++) {
    expect([err(take(i)), err(result(i, 90_000))]).toEqual([0, 0]);
    expect(footprintOf(rig.tree)).toBeLessThanOrEqual(ceiling);
    err(multi(...done(i)));
  }
});

test('a new leader grants no second reserve', () => {
  const { rig, budget, err } = full(1, 10_000);
  for (let i = 0; i < 500; i++) {
    if (i % 50 === 0) rig.changeLeader();
    expect(err(take(0))).toBe(0);
    err(result(i, 9000));
    err(del(claim(0)));
  }
  expect(footprintOf(rig.tree)).toBeLessThanOrEqual(budget.bytes + MIB);
});

test.each(sample([1, 2, 3], 3))('random writes keep the ceiling, and leave room for bookkeeping (seed %i)', (seed) => {
  const { rig, budget, err } = full(300, 10_000);
  let state = seed;
  const below = (bound: number): number => ((state = (Math.imul(state, 1664525) + 1013904223) >>> 0) >>> 8) % bound;
  const marker = '/q/mark-1-1';
  err(create(marker, { flags: CreateFlag.ephemeral }));
  const manifest = () => set(marker, manifestOf([1, 1]), rig.tree.exists(marker)!.version);
  const writes: ((job: number, n: number, length: number) => WriteRequest)[] = [
    (job) => take(job),
    (job) => del(claim(job)),
    (job) => multi(check(claim(job), -1)),
    () => multi(check('/', -1)),
    (_, n, length) => result(n, length),
    (job, n, length) => multi(...done(job), result(n, 9990 + length)),
    (job, n, length) => multi(del(element(job)), result(n, 10_000 + length)),
    (_, n, length) => multi(manifest(), result(n, length), result(-n, 10_000)),
    (_, n, length) => create(`/e${n}`, { flags: CreateFlag.ephemeral, ...data(length) }),
    (_, n, length) => multi(del(`/e${below(n)}`), result(n, length)),
    (_, n) => create(`/q/blank-${n}`, { data: null }),
    (_, _n, length) => set('/q', 'x'.repeat(length)),
  ];
  for (let n = 1; n < 10_000; n++) {
    err(writes[below(writes.length)](1 + below(299), n, below(2) === 0 ? below(200) : below(12_000)));
    expect(footprintOf(rig.tree)).toBeLessThanOrEqual(budget.bytes + MIB);
    if (n % 100 === 0) expect(err(TICKET)).toBe(0);
  }
  expect(footprintOf(rig.tree)).toBeGreaterThan(budget.bytes + MIB / 2);
  for (let job = 1; job < 300; job++) err(del(claim(job)));
  expect([err(take(0)), err(multi(...done(0), create(`/q/set-aside/${name(0)}`, data(10_000))))]).toEqual([0, 0]);
});

test('a small job can store a result of up to 1 KiB, before its completion or with it', () => {
  const { err } = full(3, 10);
  const length = 1024 - 128 - result(0, 0).path.length;
  for (const i of [0, 1, 2]) err(take(i));
  expect([length + 1, length].map((bytes) => err(multi(...done(0), result(0, bytes))))).toEqual([Err.quotaExceeded, 0]);
  err(multi(check(claim(1), -1)));
  expect([result(1, length + 1), result(1, length), result(2, 1)].map(err)).toEqual([
    Err.quotaExceeded,
    0,
    Err.quotaExceeded,
  ]);
});

test('a job can exceed its element by 1 KiB with one successor, and not at all with two', () => {
  const { err } = full(2, 5000);
  const length = 1024 - 128 - result(0, 0).path.length;
  const step = (...puts: MultiOp[]) => err(multi(...done(0), ...puts));
  for (const i of [0, 1]) err(take(i));
  expect(step(create(element(2), data(5000)), create(element(3), data(1)))).toBe(Err.quotaExceeded);
  const withResult = (bytes: number) => step(create(element(2), data(5000)), result(0, bytes));
  expect([length + 1, length].map(withResult)).toEqual([Err.quotaExceeded, 0]);
  err(multi(check(claim(1), -1)));
  const writes = [create(element(4), data(5000)), create(element(5), data(1)), result(1, length), result(2, 1)];
  expect(writes.map(err)).toEqual([0, Err.quotaExceeded, 0, Err.quotaExceeded]);
});

test('small results leave room for pipelines and bookkeeping, however often the leader changes', () => {
  const { rig, budget, err } = full(3000, 10);
  for (const path of ['/next', '/next/entries']) err(create(path, { data: null }));
  let job = 0;
  for (let leaders = 0; leaders < 30; leaders++) {
    while (err(take(job)) === 0 && err(multi(...done(job), result(job, 800))) === 0) job++;
    const forwarded = `/next/entries/${name(0)}`;
    expect(err(multi(...done(job++), create(forwarded, data(1000))))).toBe(0);
    expect([err(del(forwarded)), err(create(`/blank-${leaders}`, { data: null }))]).toEqual([0, 0]);
    rig.changeLeader();
  }
  expect(job).toBeGreaterThan(300);
  expect(footprintOf(rig.tree)).toBeLessThan(budget.bytes + MIB / 2);
});

test('names that resemble those of recipes get no more room than any other', () => {
  const { owner, err } = full(1, 1000);
  const ephemeral = { flags: CreateFlag.ephemeral, ...data(100_000) };
  for (const path of ['/q/leader', '/q/planner']) err(create(path, { data: null }));
  const lookalikes = [
    ...['mary-jo-smith', 'mark-jo-smith', 'mark-a-b-1'].map((last) => create(`/q/${last}`, ephemeral)),
    create('/q/history', data(100)),
    set('/q/leader', 'x'.repeat(100)),
    set('/q/planner', 'x'.repeat(100)),
    multi(del(element(0)), create('/q/set-aside/entry-of-the-year-with-a-long-name', data(1000))),
  ];
  expect(lookalikes.map(err)).toEqual(lookalikes.map(() => Err.quotaExceeded));
  expect(err(create(`/q/mark-${idPrefixOf(owner)}k4ujkx5u-1`, ephemeral))).toBe(0);
});

test('a flood of writes with a margin leaves room for the others in their account', () => {
  const { err } = full(5000, 0);
  const flood = (write: (i: number) => WriteRequest): void => {
    for (let i = 1; err(write(i)) === 0;) expect(++i).toBeLessThan(5000);
  };
  for (const path of ['/q/delayed', '/s', '/s/leader', '/s/clocks']) err(create(path, { data: null }));
  flood((i) =>
    multi(del(element(i)), create(`/q/delayed/due-${'0'.repeat(15)}-${'1'.repeat(200)}-${name(i).slice(6)}`, data(0))),
  );
  expect(err(create('/s/history', data(1000)))).toBe(0);
  const container = (i: number) => create(`/c${i}`, { flags: CreateFlag.container, data: null });
  flood((i) => multi(container(i), { ...TICKET, path: `/c${i}/lock-` }));
  expect(err(multi(TICKET, TICKET, TICKET))).toBe(0);
});
