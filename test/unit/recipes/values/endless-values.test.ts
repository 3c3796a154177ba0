import { expect, test } from 'vitest';
import { json } from 'zab-ensemble/recipes';
import { immutable, readable } from '../../../../src/recipes/map/immutable.ts';
import { fingerprint, isSameValue } from '../../../../src/recipes/values/fingerprint.ts';
import { isAlike } from '../../../../src/recipes/values/likeness.ts';
import { updated } from '../../../../src/recipes/values/revisions.ts';
import { hasTrace, traceOf } from '../../../../src/recipes/values/trace.ts';

/** A value with a cycle, and a field before it that counts its reads. */
function cyclic(reads = { count: 0 }, link = (user: object): object => ({ user })): object {
  const user = {
    get orders() {
      reads.count++;
      return [1, 2];
    },
    profile: {},
  };
  user.profile = link(user);
  return user;
}

/** A value of 50 arrays that has 2^50 leaves. */
const vast = (leaf: unknown): unknown => Array.from({ length: 50 }).reduce((part) => [part, part], leaf);

const converting = json((stored) => ({ ...(stored as object), ms: 1000 * (stored as { ms: number }).ms }));
const update = (result: object) => updated(converting, () => '{"ms":1}', { ms: 1000, ...result }, '/value');

test.each<[string, (make: () => object) => void]>([
  ['json', (make) => expect(() => json().encode(make())).toThrow('its property "profile.user" refers to itself')],
  ['an update through a check', (make) => expect(() => update({ user: make() })).toThrow('refers to itself')],
  ['a fingerprint', (make) => expect(fingerprint(make())).toBeUndefined()],
  ['a comparison', (make) => expect(isSameValue(make(), make())).toBe(false)],
  ['a comparison with JSON', (make) => expect(() => isAlike(make(), make())).toThrow(RangeError)],
  ['a trace', (make) => expect(traceOf(make())).toBeDefined()],
])('%s follows a cycle only a few times', (_, use) => {
  const reads = { count: 0 };
  use(() => cyclic(reads));
  expect(reads.count).toBeLessThan(10);
});

test('json finds a cycle through the new objects of a toJSON', () => {
  const reads = { count: 0 };
  expect(() => json().encode(cyclic(reads, (user) => ({ toJSON: () => ({ user }) })))).toThrow('refers to itself');
  expect(reads.count).toBe(1);
});

test('a part that occurs several times is no cycle', () => {
  const make = (part = { tags: [] }) => [part, { part }, [[part]]];
  expect(json().encode(make())).toBe(JSON.stringify(make()));
  expect([isSameValue(make(), make()), isAlike(make(), make()), typeof fingerprint(make())]).toEqual([
    true,
    true,
    'string',
  ]);
});

test('json refuses a value whose parts are repeated beyond any request', () => {
  expect(() => json().encode(vast(1))).toThrow('exceeds the limit of 16777216 values');
});

test('a trace of such a value shows a change', () => {
  const leaf = { count: 0 };
  const value = vast(leaf);
  const trace = traceOf(value)!;
  expect(hasTrace(value, trace)).toBe(true);
  leaf.count++;
  expect(hasTrace(value, trace)).toBe(false);
});

test('a reader of such a value gets one copy of each part that has binary data', () => {
  const stored = immutable(vast(Uint8Array.of(1)) as unknown[]);
  const [one, other] = [readable(stored), readable(stored)];
  expect([one[0] === one[1], one[0] === other[0]]).toEqual([true, false]);
});
