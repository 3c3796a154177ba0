import { loopbackServers } from '../../../examples/support/ports.ts';
import { answerCalls } from '../../../examples/support/processes.ts';
import { createEnsembleNode, memoryStorage } from '../../../src/index.ts';
import { int, SharedMap } from '../../../src/recipes/index.ts';

/* Three replicas in one process, on TCP, whose applications make calls when main.ts asks for them. */

const KEYS = 1000;
const IN_FLIGHT = 240;

const servers = await loopbackServers(3);
const nodes = servers.map(({ id }) =>
  createEnsembleNode({ id, servers, storage: memoryStorage(), tickTime: 20_000, logger: () => {} }),
);
await Promise.all(nodes.map((node) => node.start()));
const keys = Array.from({ length: KEYS }, (_, i) => `customer-${i}`);
const paths = keys.map((key) => `/${key}`);
await Promise.all(paths.map((path) => nodes[0].session.create(path)));
const maps = await Promise.all(nodes.map((node) => SharedMap.open(node, '/map', { codec: int })));

const CALLS: Record<string, (node: number, key: number) => Promise<unknown>> = {
  setData: (node, key) => nodes[node].session.setData(paths[key], 'value'),
  set: (node, key) => maps[node].set(keys[key], key),
  update: (node, key) => maps[node].update(keys[key], (value = 0) => value + 1),
  increment: (node, key) => maps[node].increment(keys[key]),
};

let made = 0;
let collecting = 0;

function cpuTime(): number {
  const { user, system } = process.cpuUsage();
  return user + system - collecting;
}

const handlers = {
  /** The CPU time of all threads so far, in µs, without that of `collect`. */
  cpuTime,
  run: async ({ call, count }: { call: string; count: number }): Promise<void> => {
    const end = made + count;
    const caller = async (node: number): Promise<void> => {
      while (made < end) await CALLS[call](node, made++ % KEYS);
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, (_, i) => caller(i % nodes.length)));
  },
  collect: (): void => {
    const begun = cpuTime();
    gc!();
    const took = cpuTime() - begun;
    collecting += took;
  },
};
export type ProgramHandlers = typeof handlers;

answerCalls(handlers);
