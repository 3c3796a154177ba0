import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import type { ChangesHandlers } from './changes-process.ts';
import { type Result, type Row, tenths, whole } from './report.ts';
import { spread } from './stats.ts';
import { WARM } from './warm-up.ts';

const TRANSACTIONS = 300_000;

export const changes: Row = {
  name: 'changes',
  warmth: WARM,
  how: `A change stream replays at least ${whole(TRANSACTIONS)} writes of 100 bytes from the log files of a single server, in its process.`,
  run: async ({ folder, quick }) => [
    ...(await measure(folder, quick ? 3 : 7, false)),
    ...(await measure(folder, quick ? 3 : 7, true)),
  ],
};

async function measure(folder: string, runs: number, thread: boolean): Promise<Result[]> {
  const dataDir = temporaryDirectory('bench-changes', { parent: folder });
  const child = new RpcChild<ChangesHandlers>('server', new URL('changes-process.ts', import.meta.url));
  try {
    const replays = await child.call('replays', { dataDir, thread, transactions: TRANSACTIONS, runs });
    const suffix = thread ? ', with a thread' : '';
    return [
      { what: `replay${suffix}`, unit: 'transactions/s', value: spread(replays.map(({ rate }) => rate)), show: whole },
      { what: `longest pause${suffix}`, unit: 'ms', value: spread(replays.map(({ pause }) => pause)), show: tenths },
    ];
  } finally {
    await child.kill();
    removeDirectory(dataDir);
  }
}
