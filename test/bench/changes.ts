import { monitorEventLoopDelay } from 'node:perf_hooks';
import { createEnsembleNode, type EnsembleNode, type Zxid } from 'zab-ensemble';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { Load, prepareZnodes } from './load.ts';
import { type Result, type Row, tenths, whole } from './report.ts';
import { spread } from './stats.ts';
import { WARM, warmUp } from './warm-up.ts';

const TRANSACTIONS = 300_000;

export const changes: Row = {
  name: 'changes',
  warmth: WARM,
  how: `A change stream replays at least ${whole(TRANSACTIONS)} writes of 100 bytes from the log files of a single server, in this process.`,
  run: async ({ folder, quick }) => [
    ...(await measure(folder, quick ? 3 : 7, false)),
    ...(await measure(folder, quick ? 3 : 7, true)),
  ],
};

async function measure(folder: string, runs: number, thread: boolean): Promise<Result[]> {
  const dataDir = temporaryDirectory('bench-changes', { parent: folder });
  const node = await createEnsembleNode({ dataDir, thread, snapRetainCount: Number.POSITIVE_INFINITY });
  try {
    await prepareZnodes(node);
    const since = node.tree.lastZxid;
    const load = new Load(node);
    await load.open();
    while (node.tree.lastZxid.sub(since).lt(TRANSACTIONS))
      await load.run({ size: 100, outstanding: 1000, leadIn: 0, seconds: 0.5 });
    await warmUp(() => replay(node, since));
    const replays = [];
    for (let i = 0; i < runs; i++) replays.push(await replay(node, since));
    const suffix = thread ? ', with a thread' : '';
    return [
      { what: `replay${suffix}`, unit: 'transactions/s', value: spread(replays.map(({ rate }) => rate)), show: whole },
      { what: `longest pause${suffix}`, unit: 'ms', value: spread(replays.map(({ pause }) => pause)), show: tenths },
    ];
  } finally {
    await node.stop();
    removeDirectory(dataDir);
  }
}

async function replay(node: EnsembleNode, since: Zxid): Promise<{ rate: number; pause: number }> {
  const delay = monitorEventLoopDelay({ resolution: 1 });
  delay.enable();
  const begin = performance.now();
  let count = 0;
  for await (const { changes } of node.changes('/', { since })) {
    count += changes.length;
    if (count >= TRANSACTIONS) break;
  }
  const seconds = (performance.now() - begin) / 1000;
  delay.disable();
  return { rate: count / seconds, pause: delay.max / 1e6 };
}
