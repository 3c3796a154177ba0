import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import type { QueueHandlers } from './queue-process.ts';
import { hundredths, type Result, type Row, whole } from './report.ts';
import { spread } from './stats.ts';
import { WARM } from './warm-up.ts';

export const queue: Row = {
  name: 'queue',
  warmth: WARM,
  how:
    'CPU time per operation of a Queue, by the number of its elements. One server with file storage and a client over loopback run in one process, and both count. ' +
    'The first take of a session lists the queue, and is shown apart.',
  run: async ({ folder, quick }) => {
    const dataDir = temporaryDirectory('bench-queue', { parent: folder });
    const child = new RpcChild<QueueHandlers>('queue', new URL('queue-process.ts', import.meta.url));
    try {
      const sizes = quick ? [1000, 10_000] : [1000, 10_000, 100_000];
      const all = await child.call('costs', { dataDir, sizes, quick });
      return Object.entries(all[0]).flatMap(([what, smallest]) =>
        sizes.map((size, i): Result => {
          const value = spread(all[i][what]);
          const note = `${(value.median / spread(smallest).median).toFixed(1)} times that of 1,000`;
          return { what: `${what}, ${whole(size)}`, unit: 'ms', value, show: hundredths, note };
        }),
      );
    } finally {
      await child.kill();
      removeDirectory(dataDir);
    }
  },
};
