import { monitorEventLoopDelay } from 'node:perf_hooks';
import { createEnsembleNode, type EnsembleNode, type Zxid } from 'zab-ensemble';
import { answerCalls } from '../../examples/support/processes.ts';
import { Load, prepareZnodes } from './load.ts';
import { warmUp } from './warm-up.ts';

/* The server of the row "changes". */

interface Plan {
  readonly dataDir: string;
  readonly thread: boolean;
  readonly transactions: number;
  readonly runs: number;
}

interface Replay {
  /** Transactions per second. */
  readonly rate: number;
  /** The longest pause of the event loop, in ms. */
  readonly pause: number;
}

async function replay(node: EnsembleNode, since: Zxid, transactions: number): Promise<Replay> {
  const delay = monitorEventLoopDelay({ resolution: 1 });
  delay.enable();
  const begin = performance.now();
  let count = 0;
  for await (const { changes } of node.changes('/', { since })) {
    count += changes.length;
    if (count >= transactions) break;
  }
  const seconds = (performance.now() - begin) / 1000;
  delay.disable();
  return { rate: count / seconds, pause: delay.max / 1e6 };
}

const handlers = {
  replays: async ({ dataDir, thread, transactions, runs }: Plan): Promise<Replay[]> => {
    const node = await createEnsembleNode({ dataDir, thread, snapRetainCount: Number.POSITIVE_INFINITY });
    await prepareZnodes(node);
    const since = node.tree.lastZxid;
    const load = new Load(node);
    await load.open();
    while (node.tree.lastZxid.sub(since).lt(transactions))
      await load.run({ size: 100, outstanding: 1000, leadIn: 0, seconds: 0.5 });
    await warmUp(() => replay(node, since, transactions));
    const replays: Replay[] = [];
    for (let i = 0; i < runs; i++) replays.push(await replay(node, since, transactions));
    return replays;
  },
};
export type ChangesHandlers = typeof handlers;

answerCalls(handlers);
