import { isDeepStrictEqual } from 'node:util';
import Long from 'long';
import { expect, it } from 'vitest';
import {
  difference,
  type Item,
  itemDifference,
  itemsOf,
} from '../../../../src/testing/conformance/transport/compare.ts';
import * as samples from '../../../../src/testing/conformance/transport/samples.ts';
import { Packet } from '../../../../src/zab/messages.ts';

/* These tests spoil each field of each of the transport suite's samples in turn. */

const hasFields = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Long.isLong(value) && !(value instanceof Uint8Array);

function zeroOf(value: unknown): unknown {
  if (Long.isLong(value)) return Long.UZERO;
  if (value instanceof Uint8Array) return new Uint8Array(value.length);
  if (Array.isArray(value)) return [];
  return { number: 0, string: '', boolean: false }[typeof value as string] ?? null;
}

/** Yields each way to spoil a field, the spoilt copy, and whether that differs from the original. */
function* spoilt(value: object, path: string): Generator<[string, unknown, boolean]> {
  const copy = (changes: object): unknown => Object.assign(Array.isArray(value) ? [] : {}, value, changes);
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  for (const [i, [key, field]] of fields.entries()) {
    const at = `${path}.${Array.isArray(value) ? '*' : key}`;
    yield [`drop ${at}`, copy({ [key]: undefined }), true];
    if (field !== null) yield [`zero ${at}`, copy({ [key]: zeroOf(field) }), !isDeepStrictEqual(field, zeroOf(field))];
    for (const [other, next] of fields.slice(i + 1, i + 2))
      yield [`swap ${at}`, copy({ [key]: next, [other]: field }), !isDeepStrictEqual(field, next)];
    if (hasFields(field))
      for (const [how, inner, differs] of spoilt(field, key === 'extension' ? key : at))
        yield [how, copy({ [key]: inner }), differs];
  }
}

const quorum = [
  ...samples.fromLearner(),
  ...samples.requestsWithRecord(),
  ...samples.fromLeader(),
  ...samples.snapshotStream(1, 6, 10),
];

const trials = [...itemsOf(quorum), ...samples.notifications(), ...samples.basicMessages()].flatMap((sent) =>
  [...spoilt(sent, 'kind' in sent ? sent.kind : `${sent.type}`)].map(([how, got, differs]) => ({
    how,
    differs,
    isFound: ('kind' in sent ? difference(got, sent) : itemDifference(got as Item, sent)) !== undefined,
  })),
);

it('has a sample of every packet type', () => {
  expect(new Set(quorum.map(({ type }) => type))).toEqual(new Set(Object.values(Packet)));
});

it('finds every change, except the omission that the contract allows', () => {
  expect(trials.filter(({ differs, isFound }) => differs !== isFound).map(({ how }) => how)).toEqual([
    `drop ${Packet.SNAP}.znodes`,
  ]);
});

it('has, for each way to spoil a field, a sample that it changes', () => {
  const effective = new Set(trials.filter(({ differs }) => differs).map(({ how }) => how));
  expect([...new Set(trials.map(({ how }) => how))].filter((how) => !effective.has(how))).toEqual([]);
});

it('finds a change of any one byte', () => {
  const sent = new Uint8Array(20).subarray(3, 14);
  for (const at of sent.keys()) expect(difference(sent.slice().fill(1, at, at + 1), sent)).toContain(`byte ${at} is 1`);
});
