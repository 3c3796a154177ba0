import { describe, expect, it, vi } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { SampleSource, sampleEntry } from '../../../../src/testing/conformance/storage/samples.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { LabDisk } from '../../testing/lab-disk.ts';
import { CONFIG, filled, flip, opened, V2 } from './filled.ts';

const z = makeZxid;
const placesOn = (disk: LabDisk): string[] =>
  [...disk.image().folders].flatMap((path) => /^\/d.*quarantine\/([^/]+)$/.exec(path)?.[1] ?? []).sort();

/** How many entries a server finds that has the quarantine as its data directory. */
async function entriesIn(disk: LabDisk, dataDir: string): Promise<number> {
  const calls = disk.storage({ dataDir });
  await calls.open();
  return (await calls.recover()).entries.length;
}

describe.each(['/d', '/l'])('with the log in %s', (dataLogDir) => {
  it('a crash at any step of a quarantine leaves the whole history in one of the two places', async () => {
    const image = (await filled(dataLogDir)).disk.image('all');
    const seen = new Set<string | undefined>();
    for (let step = 1, isDone = false; !isDone; step++) {
      const disk = new LabDisk(step, image);
      const calls = await opened(disk, dataLogDir);
      disk.crashAt(step, 'torn', () => disk.kill());
      isDone = await calls.quarantine('diverged').then(
        () => true,
        () => false,
      );
      for (const remains of ['nothing', 'all', 'some'] as const) {
        const after = new LabDisk(step, disk.image(remains, new Chance(step, 'remains')));
        const again = await opened(after, dataLogDir);
        const { entries, currentEpoch, acceptedEpoch, identity, whenEmpty } = await again.recover();
        expect([acceptedEpoch, identity, again.config]).toEqual([7, 'ours', CONFIG]);
        expect([entries.length, currentEpoch]).toEqual(isDone || whenEmpty === 'wait' ? [0, 0] : [10, 4]);
        if (whenEmpty === 'wait') expect(await entriesIn(after, `${V2}/quarantine/diverged-1`)).toBe(10);
        seen.add(whenEmpty);
      }
    }
    expect([...seen]).toEqual([undefined, 'wait']);
  });

  it('an installed snapshot quarantines the history and logs where', async () => {
    const logger = vi.fn();
    const { disk, calls } = await filled(dataLogDir, logger);
    expect(placesOn(disk)).toEqual([]);
    await calls.installSnapshot(new SampleSource(z(2, 1)));
    const place = `${V2}/quarantine/replaced-1`;
    expect(logger).toHaveBeenCalledWith('info', expect.stringContaining('quarantined'), { zxid: '0x200000001', place });
    expect(await entriesIn(disk, place)).toBe(10);
  });

  it('each reason has its own bound, and an empty history evicts nothing', async () => {
    const { disk, calls } = await filled(dataLogDir);
    expect(await calls.quarantine('diverged')).toBe(`${V2}/quarantine/diverged-1`);
    for (let i = 0; i < 3; i++) {
      await calls.append(sampleEntry(1, 1));
      await calls.installSnapshot(new SampleSource(z(2, 1)));
      await calls.quarantine('corrupt');
    }
    for (let i = 0; i < 3; i++) await calls.quarantine('corrupt');
    expect(placesOn(disk)).toEqual(['corrupt-0', 'corrupt-2', 'corrupt-3', 'diverged-1', 'replaced-3']);
    expect(disk.list().filter((path) => /corrupt-1|replaced-[12]/.test(path))).toEqual([]);
  });
});

it('without a watermark, a corrupt acceptedEpoch is bounded by the other files', async () => {
  const { disk, calls } = await filled();
  await calls.close();
  disk.remove(`${V2}/zab-ensemble.watermark`);
  for (const name of ['acceptedEpoch', 'currentEpoch']) flip(disk, `${V2}/${name}`, 0);
  await calls.open();
  await calls.quarantine('corrupt');
  expect((await calls.recover()).acceptedEpoch).toBe(3);
});

it('the initialize file overrides a wait, and applies only once', async () => {
  const { disk, calls } = await filled();
  const allow = (): void => disk.put('/d/initialize', new Uint8Array());
  allow();
  expect([(await calls.recover()).whenEmpty, disk.get('/d/initialize')]).toEqual([undefined, undefined]);
  allow();
  await calls.quarantine('corrupt');
  expect((await calls.recover()).whenEmpty).toBe('wait');
  allow();
  expect((await calls.recover()).whenEmpty).toBe('vote');
  await calls.setCurrentEpoch(7);
  expect([disk.get('/d/initialize'), (await calls.recover()).whenEmpty]).toEqual([undefined, undefined]);
});

it('identity, configuration and the wait follow a swap of the two directories', async () => {
  const { disk, calls } = await filled('/l');
  await calls.quarantine('corrupt');
  await calls.close();
  const swapped = disk.storage({ dataDir: '/l', dataLogDir: '/d' });
  await swapped.open();
  expect(await swapped.recover()).toMatchObject({ identity: 'ours', whenEmpty: 'wait', acceptedEpoch: 7 });
  expect(swapped.config).toBe(CONFIG);
});
