import { createEnsembleNode, type EnsembleNode, type FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../../examples/support/processes.ts';

/* One copy of the rows `fleet` and `secret`. */

let node: EnsembleNode;

const handlers = {
  loaded: () => true,
  async start(options: FleetOptions) {
    node = await createEnsembleNode({ ...options, logger: () => {} });
  },
  role: () => node.role,
  /** Microseconds of CPU time so far. */
  cpu() {
    const { user, system } = process.cpuUsage();
    return user + system;
  },
  sync: () => node.sync().then(() => true),
  /** Resolves with the time that it took, in ms. */
  async write({ count, inFlight, size = 100 }: { count: number; inFlight: number; size?: number }) {
    if (node.tree.exists('/load') === undefined) await node.session.create('/load');
    const data = new Uint8Array(size);
    const begin = performance.now();
    const writer = async () => {
      for (let i = 0; i < count / inFlight; i++) await node.session.setData('/load', data);
    };
    await Promise.all(Array.from({ length: inFlight }, writer));
    return performance.now() - begin;
  },
};

export type CopyHandlers = typeof handlers;
answerCalls(handlers);
