import { readdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { fileStorage } from '../../../../src/index.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { type RecoveredHistory, StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import { SampleSource, sampleEntries, showEntry } from '../../../../src/testing/conformance/storage/samples.ts';
import type { DiskFault } from '../../../../src/testing/disk/disk-faults.ts';
import type { LogEntry } from '../../../../src/zab/entry.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { some } from '../../../support/thorough.ts';
import { LabDisk } from '../../testing/lab-disk.ts';

/*
 * The folders of a store change between two starts.
 */

interface Homes {
  readonly dataDir: string;
  readonly dataLogDir?: string;
}

const ONE: Homes = { dataDir: '/d' };
const TWO: Homes = { dataDir: '/d', dataLogDir: '/l' };
const OTHER: Homes = { dataDir: '/d', dataLogDir: '/m' };
const SWAPPED: Homes = { dataDir: '/l', dataLogDir: '/d' };
const NEW_DATA: Homes = { dataDir: '/n', dataLogDir: '/d' };

const storageOn = (disk: LabDisk, homes: Homes): StorageCalls =>
  disk.storage({ ...homes, preAllocSize: 4096, logSizeLimit: 500 });

const shown = (entries: readonly LogEntry[]): string[] => entries.map(showEntry);

async function start(disk: LabDisk, homes: Homes): Promise<{ calls: StorageCalls; found: RecoveredHistory }> {
  const calls = storageOn(disk, homes);
  await calls.open();
  try {
    return { calls, found: await calls.recover() };
  } catch (error) {
    await calls.close();
    throw error;
  }
}

/** One start that does `work`; returns what it found. */
async function visit(
  disk: LabDisk,
  homes: Homes,
  work: (calls: StorageCalls) => Promise<unknown> = async () => {},
): Promise<RecoveredHistory> {
  const { calls, found } = await start(disk, homes);
  await work(calls);
  await calls.close();
  return found;
}

const FIRST = [...sampleEntries(1, 1, 9), ...sampleEntries(2, 1, 9)];
/** After the snapshot that {@link lived} has taken. */
const BEHIND = FIRST.slice(4);

/** Several log files, a snapshot early in them, and epochs. */
async function lived(disk: LabDisk, homes: Homes): Promise<void> {
  await visit(disk, homes, async (calls) => {
    await calls.setAcceptedEpoch(3);
    await calls.setCurrentEpoch(2);
    for (const entry of FIRST.slice(0, 4)) await calls.append(entry);
    await calls.saveSnapshot(new SampleSource(makeZxid(1, 4)));
    for (const entry of BEHIND) await calls.append(entry);
  });
}

/** Nothing is missing, and each kind of file lies in its folder only, as ZooKeeper demands. */
function expectWhole(
  disk: LabDisk,
  { dataDir, dataLogDir = dataDir }: Homes,
  found: RecoveredHistory,
  entries = BEHIND,
): void {
  expect(found.entries).toEqual(shown(entries));
  expect([found.acceptedEpoch, found.currentEpoch]).toEqual([3, 2]);
  if (dataLogDir === dataDir) return;
  expect(disk.list(`${dataDir}/version-2`).filter((path) => path.includes('/log.'))).toEqual([]);
  expect(disk.list(`${dataLogDir}/version-2`).filter((path) => /snapshot|Epoch$|log-dir/.test(path))).toEqual([]);
}

const CHANGES: [string, Homes, Homes][] = [
  ['dataLogDir is added', ONE, TWO],
  ['dataLogDir is dropped', TWO, ONE],
  ['dataLogDir is changed', TWO, OTHER],
  ['dataLogDir is swapped with dataDir', TWO, SWAPPED],
  ['dataDir is new and its old directory keeps the log', ONE, NEW_DATA],
];

describe.each(CHANGES)('%s', (_how, before, after) => {
  it('a start finds everything, continues, and finds everything again after the change is reverted', async () => {
    const disk = new LabDisk();
    await lived(disk, before);
    const more = sampleEntries(2, 10, 12);
    expectWhole(disk, after, await visit(disk, after, (calls) => calls.append(...more)));
    const all = [...BEHIND, ...more];
    expectWhole(disk, after, await visit(disk, after), all);
    if (before.dataDir !== after.dataDir && before.dataLogDir === undefined) return;
    expectWhole(disk, before, await visit(disk, before), all);
    expectWhole(disk, after, await visit(disk, after), all);
  });

  it.each(some(['torn'], ['before', 'after']))(
    'a crash %s any step loses nothing, whichever options come next',
    async (moment) => {
      for (let step = 1; ; step++) {
        const disk = new LabDisk(step);
        await lived(disk, before);
        const opening = storageOn(disk, after).open();
        const crashed = new Promise<'crash'>((resolve) => {
          disk.crashAt(step, moment, () => {
            resolve('crash');
            disk.kill();
          });
        });
        const outcome = await Promise.race([crashed, opening.then(() => 'end' as const)]);
        for (const remains of ['nothing', 'all'] as const) {
          const left = disk.image(remains);
          for (const homes of before.dataDir === after.dataDir ? [after, before] : [after]) {
            const next = new LabDisk(step, left);
            const found = await visit(next, homes).catch((error: Error) => error);
            const what = `step ${step} (${disk.journal.at(-1)}), ${remains} remains, then ${JSON.stringify(homes)}`;
            if (found instanceof Error) throw new Error(`${what}: ${found.message}; ${next.list().join(' ')}`);
            expect(found.entries, what).toEqual(shown(BEHIND));
            expect([found.acceptedEpoch, found.currentEpoch], what).toEqual([3, 2]);
          }
        }
        if (outcome === 'crash') continue;
        expect(step).toBeGreaterThan(10);
        break;
      }
    },
  );

  it.each<DiskFault>(some(['EIO'], ['ENOSPC']))(
    'an %s at any step is reported, and the next start finds everything',
    async (fault) => {
      for (let step = 1; ; step++) {
        const disk = new LabDisk(step);
        await lived(disk, before);
        disk.failOn(step, fault);
        const error = await start(disk, after).then(
          ({ calls }) => calls.close(),
          (thrown: Error) => thrown,
        );
        if (disk.counts[fault] === 0) break;
        if (error instanceof Error) expect(error.message).toMatch(fault);
        disk.heal();
        expect((await visit(disk, after)).entries).toEqual(shown(BEHIND));
      }
    },
  );
});

/** A start by a program that looks only where the options point, and leaves no record of its folders. */
async function startedWrong(
  disk: LabDisk,
  { dataDir, dataLogDir = dataDir }: Homes,
  work: (calls: StorageCalls) => Promise<unknown>,
): Promise<void> {
  const isOverlooked = (path: string): boolean =>
    (path.startsWith(`${dataDir}/version-2/log.`) && dataLogDir !== dataDir) ||
    (path.startsWith(`${dataLogDir}/version-2/`) && dataLogDir !== dataDir && !path.includes('/log.')) ||
    path.includes('zab-ensemble');
  const overlooked = new Map(
    disk
      .list()
      .filter(isOverlooked)
      .map((path) => [path, disk.get(path) as Uint8Array]),
  );
  for (const path of overlooked.keys()) disk.remove(path);
  await visit(disk, { dataDir, dataLogDir }, work);
  for (const path of disk.list()) if (path.includes('zab-ensemble')) disk.remove(path);
  for (const [path, bytes] of overlooked) if (!path.includes('zab-ensemble')) disk.put(path, bytes);
}

/** Carries out `mkdir -p FOLDER && mv FILE... FOLDER/ && rm -f FILE`. */
function obey(disk: LabDisk, command: string): void {
  const [, folder, files, removed] = /^mkdir -p (\S+) && mv (.+) \1\/ && rm -f (\S+)$/.exec(command) as RegExpExecArray;
  disk.remove(removed);
  for (const path of files.split(' ')) {
    const bytes = disk.get(path);
    if (bytes === undefined) throw new Error(`there is no ${path}`);
    disk.put(`${folder}/${path.slice(path.lastIndexOf('/') + 1)}`, bytes);
    disk.remove(path);
  }
}

describe('after a start that had overlooked a part of the history', () => {
  const BRANCH = sampleEntries(4, 1, 5, 'branch');
  const branch = async (calls: StorageCalls): Promise<void> => {
    await calls.setAcceptedEpoch(4);
    await calls.setCurrentEpoch(4);
    await calls.append(...BRANCH);
  };

  it.each([
    ['added', ONE, TWO],
    ['swapped', TWO, SWAPPED],
  ])(
    'that wrote on an older state with dataLogDir %s, nothing is served; the suggested commands recover either history',
    async (_how, before, after) => {
      for (const choice of [0, 1]) {
        const disk = new LabDisk();
        await lived(disk, before);
        await startedWrong(disk, after, branch);
        const files = disk.list();
        const error = await start(disk, after).catch((thrown: Error) => thrown as Error);
        const message = error instanceof Error ? error.message : 'it starts';
        expect(message).toMatch(/do not continue each other.*log\.1.* end at 0x200000009.*0x400000005/);
        expect(disk.list().filter((path) => !path.includes('zab-ensemble'))).toEqual(files);
        const commands = [...message.matchAll(/`([^`]+)`/g)].map((match) => match[1]);
        expect(commands.length).toBe(2);
        obey(disk, commands[choice]);
        const found = await visit(disk, after);
        const entries = choice === 0 ? BRANCH : BEHIND;
        expect(found.entries).toEqual(shown(entries));
        expect([found.acceptedEpoch, found.currentEpoch]).toEqual([4, 4]);
        expect((await visit(disk, after)).entries).toEqual(shown(entries));
      }
    },
  );

  it('and wrote nothing, nothing is lost', async () => {
    const disk = new LabDisk();
    await lived(disk, ONE);
    await startedWrong(disk, TWO, async () => {});
    expectWhole(disk, TWO, await visit(disk, TWO));
  });

  it('and got from the others what it had overlooked, nothing is lost', async () => {
    const more = sampleEntries(2, 10, 14);
    for (const sent of [BEHIND, [...BEHIND, ...more]]) {
      const disk = new LabDisk();
      await lived(disk, ONE);
      await startedWrong(disk, TWO, (calls) => calls.append(...sent));
      expectWhole(disk, TWO, await visit(disk, TWO), sent);
      const { calls } = await start(disk, TWO);
      expect(await calls.readLog(makeZxid(1, 1), makeZxid(2, 9))).toEqual(shown(FIRST.slice(1)));
      await calls.close();
    }
  });

  it('and got a part of it before it was killed, nothing is lost', async () => {
    const disk = new LabDisk();
    await lived(disk, ONE);
    await startedWrong(disk, TWO, (calls) => calls.append(...BEHIND.slice(0, 7)));
    expectWhole(disk, TWO, await visit(disk, TWO));
  });
});

describe('a log that is in none of the configured directories', () => {
  it('is reported missing, and found under another path', async () => {
    const disk = new LabDisk();
    await lived(disk, TWO);
    const logs = new Map(disk.list('/l').map((path) => [path, disk.get(path) as Uint8Array]));
    disk.remove('/l');
    for (const homes of [TWO, OTHER, ONE]) {
      await expect(start(disk, homes)).rejects.toThrow(
        /^\/l\/version-2: this directory held the log of \/d.*`rm -f \/d\/version-2\/zab-ensemble\.log-dir \S+watermark`/,
      );
    }
    // The volume is mounted elsewhere.
    for (const [path, bytes] of logs) disk.put(path.replace('/l/', '/m/'), bytes);
    expectWhole(disk, OTHER, await visit(disk, OTHER));
  });

  it('is reported missing when no marker records it but several snapshots imply it', async () => {
    const disk = new LabDisk();
    await lived(disk, TWO);
    await visit(disk, TWO, (calls) => calls.saveSnapshot(new SampleSource(makeZxid(2, 9))));
    for (const name of ['log-dir', 'watermark']) disk.remove(`/d/version-2/zab-ensemble.${name}`);
    await expect(start(disk, OTHER)).rejects.toThrow(
      /\/m\/version-2: the log is missing.*snapshot\.200000009, snapshot\.100000004/,
    );
    expectWhole(disk, TWO, await visit(disk, TWO), []);
  });

  it('may be empty: then a start needs none', async () => {
    const disk = new LabDisk();
    await visit(disk, TWO, (calls) => calls.installSnapshot(new SampleSource(makeZxid(1, 4))));
    expect((await visit(disk, TWO)).lastZxid).toEqual(makeZxid(1, 4));
    expect((await visit(disk, OTHER)).lastZxid).toEqual(makeZxid(1, 4));
    expect((await visit(disk, ONE)).lastZxid).toEqual(makeZxid(1, 4));
  });

  it('is left alone where it is, for the store that was copied', async () => {
    const disk = new LabDisk();
    await lived(disk, TWO);
    const kept = disk.list('/l');
    for (const path of disk.list('/d')) disk.put(path.replace('/d/', '/copy/'), disk.get(path) as Uint8Array);
    expect((await visit(disk, { dataDir: '/copy', dataLogDir: '/copied' })).entries).toEqual(shown(BEHIND));
    expect(disk.list('/l')).toEqual(kept);
    expectWhole(disk, TWO, await visit(disk, TWO));
  });
});

it('an installation interrupted by a crash is completed in the directories of the next start', async () => {
  for (const [, before, after] of CHANGES) {
    const disk = new LabDisk();
    await lived(disk, before);
    const { calls } = await start(disk, before);
    const reached = new Promise<void>((resolve) => {
      disk.crashAt(/^rename .*install/, 'after', () => {
        resolve();
        disk.kill();
      });
    });
    const installing = calls.installSnapshot(new SampleSource(makeZxid(2, 5))).catch(() => {});
    await Promise.race([reached, installing]);
    const next = new LabDisk(1, disk.image('all'));
    const found = await visit(next, after);
    expect([found.entries, found.lastZxid]).toEqual([[], makeZxid(2, 5)]);
    expect((await visit(next, after)).lastZxid).toEqual(makeZxid(2, 5));
  }
});

it('a directory that was the dataDir of another server is refused', async () => {
  const disk = new LabDisk();
  disk.put('/l/myid', Buffer.from('2'));
  await expect(start(disk, TWO)).rejects.toThrow(/\/l\/myid: the directory belongs to server 2/);
});

it('two paths to one directory are treated as one directory', async () => {
  const folder = temporaryDirectory('placement');
  await symlink(join(folder, 'data'), join(folder, 'link'));
  const dataDir = join(folder, 'data');
  let count = 0;
  for (const dataLogDir of [dataDir, join(folder, 'link'), `${dataDir}/`, dataDir]) {
    const calls = new StorageCalls(fileStorage({ dataDir, dataLogDir }), systemClock());
    await calls.open();
    expect((await calls.recover()).entries.length).toBe(count);
    await calls.append(...sampleEntries(1, ++count, count));
    await calls.close();
  }
  expect((await readdir(join(dataDir, 'version-2'))).filter((name) => !name.startsWith('log.'))).toEqual([
    'zab-ensemble.watermark',
  ]);
});

it('refuses the log volume of another server', async () => {
  const disk = new LabDisk();
  await lived(disk, TWO);
  disk.put('/l/zab-ensemble.log-id', new TextEncoder().encode('2-77'));
  await expect(visit(disk, TWO)).rejects.toMatchObject({
    code: 'FOREIGN',
    message: expect.stringContaining('mount the correct volume'),
  });
});

describe('a log whose data directory is lost', () => {
  async function orphaned() {
    const disk = new LabDisk();
    await lived(disk, TWO);
    disk.remove('/d');
    return disk;
  }

  it('is refused at every start, until the operator accepts it', async () => {
    const disk = await orphaned();
    const files = disk.list('/l');
    const refusal = {
      code: 'CORRUPT',
      message: expect.stringMatching(/^\/d is empty, but \/l holds.*delete \/l\/zab-ensemble.log-id/),
    };
    for (let i = 0; i < 2; i++) await expect(visit(disk, TWO)).rejects.toMatchObject(refusal);
    expect(disk.list('/l')).toEqual(files);
    disk.remove('/l/zab-ensemble.log-id');
    expect((await visit(disk, TWO)).entries).toEqual(shown(FIRST));
  });

  it('can be quarantined, and the log after it belongs to the new directory', async () => {
    const disk = await orphaned();
    const calls = storageOn(disk, TWO);
    await calls.open();
    await expect(calls.recover()).rejects.toMatchObject({ code: 'CORRUPT' });
    await calls.quarantine('corrupt');
    expect(await calls.recover()).toMatchObject({ entries: [], acceptedEpoch: 2, whenEmpty: 'wait' });
    await calls.append(...FIRST);
    await calls.close();
    expect((await visit(disk, TWO)).entries).toEqual(shown(FIRST));
  });
});

describe('the log returns to a directory with an old copy', () => {
  const KEPT = BEHIND.slice(0, -6);

  it.each([OTHER, ONE])('after a truncation in %j, whose transactions do not come back', async (between) => {
    const disk = new LabDisk();
    await lived(disk, TWO);
    await visit(disk, between, (calls) => calls.truncate(KEPT.at(-1)!.zxid));
    expectWhole(disk, TWO, await visit(disk, TWO), KEPT);
  });

  it('after a truncation and new writes', async () => {
    const disk = new LabDisk();
    await lived(disk, TWO);
    const [later] = sampleEntries(3, 1, 1);
    await visit(disk, OTHER, async (calls) => {
      await calls.truncate(KEPT.at(-1)!.zxid);
      await calls.append(later);
    });
    expect((await visit(disk, TWO)).entries).toEqual(shown([...KEPT, later]));
  });
});
