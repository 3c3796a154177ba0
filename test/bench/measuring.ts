import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { loopbackServers } from '../../examples/support/ports.ts';
import { Child } from '../../examples/support/processes.ts';
import { buildWith } from '../simulation/mutants/build.ts';
import type { MeasuredHandlers } from './measured.ts';
import type { Row } from './report.ts';
import { spread } from './stats.ts';
import { SWITCHED } from './switched.ts';

type Ensemble = Child<MeasuredHandlers>;

export const measuring: Row = {
  name: 'measuring',
  how:
    'Three replicas and 30 clients at their ports in one process, with a switch for all that counts and measures: CPU time for each setData of 100 bytes, with it and without in short rounds ' +
    'in turns, in memory. Each value is the median of a new process. The share of a durable write is the same time beside what a write takes with files and TCP between the servers.',
  run: async ({ folder, quick }) => {
    const { file, dispose } = await buildWith('test/bench/measured.ts', SWITCHED);
    const place = await mkdtemp(join(folder, 'zab-measuring-'));
    const shares: number[] = [];
    const times: number[] = [];
    try {
      for (let i = 0; i < (quick ? 3 : 9); i++) {
        await within(file, undefined, async (ensemble) => {
          shares.push(await ensemble.call('share', { rounds: quick ? 500 : 1500 }));
          times.push(await ensemble.call('write', { rounds: 100 }));
        });
      }
      const durable = await within(file, place, (ensemble) => ensemble.call('write', { rounds: quick ? 40 : 200 }));
      const value = spread(shares);
      const [share, time] = [value.median, spread(times).median];
      const show = (percent: number): string => percent.toFixed(2);
      const ofDurable = spread(shares.map((one) => (one * time) / durable));
      return [
        {
          what: 'measuring, share of a write in memory',
          unit: '%',
          value,
          show,
          note: `${((share * time) / 100).toFixed(2)} of ${time.toFixed(1)} µs`,
        },
        {
          what: 'measuring, share of a durable write',
          unit: '%',
          value: ofDurable,
          show,
          note: `of ${durable.toFixed(1)} µs`,
          target: { value: 2, better: 'less' },
        },
      ];
    } finally {
      await rm(place, { recursive: true, force: true });
      await dispose();
    }
  },
};

async function within<T>(
  file: string,
  folder: string | undefined,
  use: (ensemble: Ensemble) => Promise<T>,
): Promise<T> {
  const ensemble: Ensemble = new Child('ensemble', pathToFileURL(file));
  try {
    await ensemble.call('start', { servers: await loopbackServers(3), folder });
    return await use(ensemble);
  } finally {
    await ensemble.kill();
  }
}
