import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import { checkData } from '../../../../src/cli/inspect.ts';
import * as api from '../../../../src/index.ts';
import { fileStorage } from '../../../../src/io/storage/file-storage.ts';
import { backup } from '../../../../src/operations/archive/backup.ts';
import { restore } from '../../../../src/operations/archive/restore.ts';
import { InstanceFile } from '../../../../src/operations/fleet/instance-file.ts';
import { forceMembers } from '../../../../src/operations/zoo-cfg/forced-members.ts';
import { recoverFrom } from '../../../../src/testing/explore/disk-check.ts';
import { Past } from '../../../simulation/scenarios/past.ts';
import { sample, some } from '../../../support/thorough.ts';
import { run } from '../../cli/in-process.ts';
import { LabDisk } from '../../testing/lab-disk.ts';
import { singleServerFiles } from '../fleet/data.ts';
import { createEach, scratch } from './server.ts';

/* Every command that changes a directory is interrupted at each of its steps. */

const REFUSAL = 'has not finished. Repeat the restore';
const ENDS = some(['kill', 'power'] as const, ['error'] as const);

type Command = (disk: LabDisk) => Promise<unknown>;

const partsOf = (disk: LabDisk) => ({ fs: disk, clock: disk.machine.clock });
const drive = (disk: LabDisk, command: Command): Promise<unknown> => disk.driven({ command }).command(disk);
const messageOf = ({ message }: Error): string => (message.includes(REFUSAL) ? 'refused' : message);

/** Like a real file system, it gives a directory a size. */
class Volume extends LabDisk {
  override stat(path: string, done: (error: Error | null, size?: number) => void): void {
    super.stat(path, (error, size) => done(error, this.image().folders.has(path) ? 0 : size));
  }
}

/** A disk with the server `/old`, which has /a, and a backup in `/backups`, which has /a and /b. */
function prepared(seed: number): LabDisk {
  const [disk, past] = [new Volume(seed), new Past()];
  for (const [name, bytes] of singleServerFiles(past, 1, '/a')) disk.put(`/old/${name}`, bytes);
  disk.put('/backups/snapshot.100000002', past.create(1, 2, '/b').snapshot()[1]);
  return disk;
}

/** Yields the disk after each possible interruption of the command, until one comes too late. */
async function* interruptions(
  end: (typeof ENDS)[number],
  command: Command,
  arrange: (disk: LabDisk) => unknown = () => {},
): AsyncGenerator<LabDisk> {
  for (let step = 1; ; step++) {
    for (const moment of ['torn', 'after'] as const) {
      const disk = prepared(step);
      await arrange(disk);
      const before = disk.steps;
      if (end === 'error') disk.failOn(step, 'EIO', 1);
      else disk.crashAt(step, moment, () => disk.kill());
      await drive(disk, command).catch(() => {});
      if (disk.steps - before < step) return;
      disk.heal();
      disk.kill();
      if (end === 'power') disk.crash('power', moment === 'torn' ? 'some' : 'nothing');
      disk.machine.boot();
      yield disk;
    }
  }
}

/** The znodes with which a server would start, or why it would not. */
function startOn(disk: LabDisk, dataDir: string, dataLogDir?: string): string {
  const found = recoverFrom(disk.image('all'), { dataDir, dataLogDir });
  if (found.error !== null) return messageOf(found.error);
  const names = found.tree.getChildren('/')!.filter((name) => name !== 'zookeeper');
  return names.sort().join() || 'empty';
}

/** What an instance of a fleet would found from. */
async function seedOn(disk: LabDisk): Promise<string> {
  const file = disk.driven(new InstanceFile(disk, disk.machine.clock, '/new', { waiting() {}, lost() {} }));
  const outcome = await file.seed().then((seed) => (seed === undefined ? 'empty' : 'seed'), messageOf);
  await file.unlock().catch(() => {});
  disk.crash('process');
  return outcome;
}

describe.each(sample(ENDS, 2))('after %s', (end) => {
  const into =
    (source: string, dataLogDir?: string): Command =>
    (disk) =>
      restore(source, '/new', { ...partsOf(disk), dataLogDir });
  const mountPoint = (disk: LabDisk): void => disk.put('/new/lost+found', new Uint8Array());
  async function earlierAttempt(disk: LabDisk): Promise<void> {
    disk.failOn(/^unlink .*restoring/, 'EIO', 1);
    await expect(drive(disk, into('/old'))).rejects.toThrow('EIO');
  }

  test.each([
    ['a backup into a new directory', '/backups', 'a,b', undefined, undefined],
    ['a data directory into a mount point', '/old', 'a', undefined, mountPoint],
    ['a file, with a separate dataLogDir', '/backups/snapshot.100000002', 'a,b', '/log', undefined],
    ['a backup over the unfinished restore of another', '/backups', 'a,b', undefined, earlierAttempt],
  ])('the restore of %s is whole, or is refused and can be repeated', async (_, source, whole, logDir, arrange) => {
    const outcomes = new Set<string>();
    for await (const disk of interruptions(end, into(source, logDir), arrange)) {
      const outcome = startOn(disk, '/new', logDir);
      outcomes.add(outcome);
      // Until the restore has checked the directory under its lock, it leaves no trace.
      const hasBegun = disk.journal.some((line) => line.startsWith('write /new/'));
      expect(hasBegun ? ['refused', whole] : ['refused', 'empty'], disk.journal.join('\n')).toContain(outcome);
      expect(await seedOn(disk)).toBe(outcome === whole ? 'seed' : outcome);
      if (outcome === 'refused') {
        await expect(drive(disk, () => backup('/new', '/copy', partsOf(disk)))).rejects.toThrow(REFUSAL);
        await expect(drive(disk, () => restore('/new/version-2', '/copy', partsOf(disk)))).rejects.toThrow(REFUSAL);
      }
      if (outcome !== whole) await drive(disk, into(source, logDir));
      expect(startOn(disk, '/new', logDir)).toBe(whole);
    }
    expect([...outcomes]).toEqual(expect.arrayContaining(['refused', whole]));
  });

  test('a backup is whole or absent, and can be repeated', async () => {
    const save: Command = (disk) => backup('/old', '/saved', partsOf(disk));
    for await (const disk of interruptions(end, save)) {
      expect(startOn(disk, '/old')).toBe('a');
      const outcome = await drive(disk, into('/saved')).then(() => startOn(disk, '/new'), messageOf);
      expect(outcome).toMatch(/^a$|holds no backup|does not exist/);
      expect(await drive(disk, save)).toMatchObject({ file: '/saved/snapshot.100000001' });
    }
  });

  test('forced members keep the data, never run under the old identity, and can be forced again', async () => {
    const servers = [1, 2, 3].map((id) => ({ id, host: `server${id}`, quorumPort: 1, electionPort: 2 }));
    const force: Command = (disk) => {
      const storage = fileStorage({ dataDir: '/old', fs: disk });
      return forceMembers({ id: 1, servers, storage, clock: disk.machine.clock, logger() {} }, [1], true);
    };
    const stored = (disk: LabDisk): string[] =>
      ['zab-ensemble.config', 'version-2/zab-ensemble.identity'].map((name) =>
        new TextDecoder().decode(disk.get(`/old/${name}`)).replace(/version=.*/, ''),
      );
    const forced = prepared(1);
    await drive(forced, force);
    for await (const disk of interruptions(end, force)) {
      expect(startOn(disk, '/old')).toBe('a');
      if (stored(disk)[0] !== '') expect(stored(disk)).toEqual(stored(forced));
      await drive(disk, force);
      expect([startOn(disk, '/old'), stored(disk)]).toEqual(['a', stored(forced)]);
    }
  });
});

test.each([
  ['a state', () => {}],
  [
    'a state beside the marker of a restore, which an earlier release has ignored',
    (disk: LabDisk) => disk.put('/old/version-2/zab-ensemble.restoring', new Uint8Array()),
  ],
])('a restore takes no step in a directory that has %s', async (_, arrange) => {
  const disk = prepared(1);
  arrange(disk);
  await expect(drive(disk, () => restore('/backups', '/old', partsOf(disk)))).rejects.toThrow('is not empty');
  expect(disk.journal).toEqual([]);
});

test('every kind of server and every reader refuses the directory of a restore that has failed to read', async () => {
  const at = scratch();
  const dataDir = at('new');
  await createEach({ dataDir: at('old') }, '/a');
  const { file } = await api.backup(at('old'), at('backups'));
  writeFileSync(at('cut'), readFileSync(file).subarray(0, 50));
  await expect(api.restore(at('cut'), dataDir)).rejects.toMatchObject({ code: 'CORRUPT' });

  const [port] = await freePortRanges(1, 3);
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: port, electionPort: port + 1 }];
  const fleet = { name: 'shop', discover: `127.0.0.1:${port}`, voters: 1 };
  const logger = (): void => {};
  for (const attempt of [
    () => api.createEnsembleNode({ dataDir, logger }),
    () => api.createEnsembleNode({ dataDir: at('other'), dataLogDir: dataDir, logger }),
    () => api.createEnsembleNode({ dataDir, logger, id: 1, servers, selfRepair: true }).on('fatal', logger).start(),
    () => api.createEnsembleNode({ dataDir, logger, ...fleet }),
    () => checkData({ dataDir, id: 1, servers }, logger),
  ])
    await expect(attempt()).rejects.toMatchObject({ code: 'CORRUPT', message: expect.stringContaining(REFUSAL) });
  await expect(api.createEnsembleNode({ dataDir, logger, storage: api.memoryStorage() })).rejects.toMatchObject({
    code: 'FOREIGN',
  });
  await expect(api.openAt(dataDir, { time: new Date() })).rejects.toThrow(REFUSAL);
  expect((await run('history', dataDir, '/a')).stderr).toContain(REFUSAL);
  expect((await run('backup', dataDir, at('copy'))).stderr).toContain(REFUSAL);

  await api.restore(file, dataDir);
  await using node = await api.createEnsembleNode({ dataDir, logger, ...fleet });
  expect(node.tree.exists('/a')).toBeDefined();
});
