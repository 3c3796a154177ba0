import Long from 'long';
import { expect, test } from 'vitest';
import { LongMap } from '../../../../src/base/util/long-map.ts';

test.each([0, 7])('a lookup of the high half %i shows every change since the last one', (high) => {
  const map = new LongMap<string>();
  const [key, other] = [high, 9].map((half) => new Long(1, half, true));
  const changes = [
    () => map.set(other, 'other'),
    () => map.set(key, 'a'),
    () => map.delete(key),
    () => map.set(key, 'b'),
    () => map.get(other),
    () => map.clear(),
  ];
  const seen = changes.map((change) => {
    change();
    return map.get(key);
  });
  expect(seen).toEqual([undefined, 'a', undefined, 'b', 'b', undefined]);
});
