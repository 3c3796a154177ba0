import { expect, test } from 'vitest';
import { type CallTerms, type RetryReason, WriteCall } from '../../../../src/recipes/runtime/writer/write-call.ts';

const SET = { isBlind: true };
const INCREMENT = { isBlind: true, addition: { amount: 1 } } as CallTerms;
const conflicts = (count: number): RetryReason[] => Array(count).fill('conflict');

test.each<[string, CallTerms, RetryReason[], string]>([
  ['a few conflicts change nothing', {}, conflicts(7), 'shared'],
  ['many conflicts make it take turns', {}, conflicts(8), 'contended'],
  ['a contended set does not insist', SET, conflicts(8), 'contended isBlind'],
  ['a set that has given way insists', SET, ['overtaking'], 'contended isBlind insists'],
  ['a suspect stays blind', SET, ['suspect'], 'alone isBlind isAlone'],
  ['a contended call can be a suspect', {}, [...conflicts(8), 'suspect'], 'alone isAlone'],
  ['a call that starts alone stays so', { isAlone: true }, conflicts(8), 'alone isAlone'],
  ['an increment that is alone insists too', INCREMENT, ['suspect', 'overtaking'], 'alone isBlind isAlone insists'],
  ['an announcement is never withdrawn', {}, ['full', 'suspect', ...conflicts(8)], 'announced isAlone'],
  ['an uncomputed increment reads', INCREMENT, ['uncomputed'], 'shared'],
  ['a set beside it stays blind', SET, ['uncomputed'], 'shared isBlind'],
  ['a call that begins to read keeps its state', SET, ['suspect', 'mixed'], 'alone isAlone'],
])('the retry of a call: %s', (_, terms, reasons, expected) => {
  const call = new WriteCall({ ...terms }, { path: '/a' } as never);
  for (const reason of reasons) call.retry(reason);
  const traits = (['isBlind', 'isAlone', 'insists'] as const).filter((trait) => call[trait]);
  expect([call.state, ...traits].join(' ')).toBe(expected);
});
