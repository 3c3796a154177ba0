import { expect, test } from 'vitest';
import { ZXID_NONE } from '../../../../src/base/model/zxid.ts';
import { PackedEntries } from '../../../../src/server/replica/packed-entries.ts';
import { sampleEntries } from '../../../../src/testing/conformance/storage/samples.ts';
import type { LogEntry } from '../../../../src/zab/entry.ts';

const shown = ({ zxid, bytes }: LogEntry): string => `${zxid} ${Buffer.from(bytes).toString('base64')}`;

test('returns small entries from several blocks, and one that is larger than a block', () => {
  const entries = [
    ...sampleEntries(1, 1, 600, '', 1000),
    ...sampleEntries(2, 1, 1, '', 500_000),
    ...sampleEntries(3, 1, 2),
  ];
  const packed = new PackedEntries(ZXID_NONE);
  expect(entries.every((entry) => packed.add(entry))).toBe(true);
  expect([...packed].map(shown)).toEqual(entries.map(shown));
  expect(packed.last).toEqual(entries.at(-1)!.zxid);
});
