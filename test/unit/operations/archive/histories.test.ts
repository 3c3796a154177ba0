import { expect, test } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { backupName, backupsAmong } from '../../../../src/operations/archive/store/backup-names.ts';
import { chooseBackup } from '../../../../src/operations/archive/store/histories.ts';
import { clockEpoch } from '../../../../src/server/replica/restored-state.ts';

const at = (hour: number) => Date.UTC(2026, 0) + hour * 3_600_000;
const restoredAt = (hour: number) => clockEpoch(at(hour));
const of = (ensemble: string, hour: number, epoch: number, fleet = 'shop') =>
  backupName(fleet, ensemble.repeat(16), makeZxid(epoch, hour), at(hour));
const choose = (names: string[], heartbeats = []) => chooseBackup('shop', { backups: backupsAmong(names), heartbeats });

test.each([
  ['of one ensemble', [of('a', 2, 1), of('a', 1, 1)]],
  ['of one ensemble whose clock was set back', [of('a', 1, 2), of('a', 2, 1)]],
  ['beside another fleet', [of('a', 1, 1), of('b', 2, 9, 'staging')]],
  ['after a restore', [of('b', 3, restoredAt(2)), of('a', 1, 5)]],
  ['after two restores', [of('c', 5, restoredAt(4)), of('b', 3, restoredAt(2)), of('a', 1, 5)]],
  ['after a forced membership', [of('b', 2, 1006), of('a', 1, 5)]],
  [
    'after a restore and a forced membership',
    [of('c', 9, restoredAt(2) + 1001), of('b', 8, restoredAt(2)), of('a', 1, 5)],
  ],
  ['after an operator has chosen between two', [of('c', 9, restoredAt(8)), of('b', 3, restoredAt(2)), of('a', 4, 5)]],
  ['among those that name no fleet', ['snapshot.200000001', 'snapshot.100000009']],
  ['beside an earlier one that names no fleet', [of('a', 1, 2), 'snapshot.100000009']],
])('the latest backup %s is chosen', (_, names) => {
  expect(choose(names.toReversed())).toEqual({ backup: expect.objectContaining({ name: names[0] }) });
});

test.each([
  ['a rehearsal that wrote to the store', [of('b', 3, restoredAt(2)), of('a', 4, 5)]],
  ['a rehearsal whose first backups are pruned', [of('b', 90, restoredAt(2)), of('a', 4, 5)]],
  ['a fleet that started empty', [of('b', 3, 1), of('a', 1, 5)]],
  ['a fleet that started empty and has had more elections', [of('b', 3, 9), of('a', 1, 5)]],
  ['an old majority that ran on after a forced membership', [of('b', 2, 1006), of('a', 3, 5)]],
  ['a later backup that names no fleet', ['snapshot.900000001', of('a', 1, 5)]],
])('%s leaves the choice open', (_, names) => {
  for (const name of names) expect(choose(names).doubt).toContain(name);
});

test('a heartbeat shows that an ensemble outlived a restore', () => {
  const names = [of('b', 3, restoredAt(2)), of('a', 1, 5)];
  expect(choose(names, [{ ensembleId: 'a'.repeat(16), time: at(2.5) }]).doubt).toContain('02:30:00');
});

test("a backup that names no fleet might be that of the store's other fleet", () => {
  const staging = of('b', 2, 9, 'staging');
  expect(choose([staging])).toEqual({});
  expect(choose([staging, 'snapshot.100000001']).doubt).toContain('names no fleet');
});
