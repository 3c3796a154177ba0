import { createEnsembleNode, type EnsembleNode, type FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../../examples/support/processes.ts';

/* One copy of the row `fleet`. */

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
  async write({ count, inFlight }: { count: number; inFlight: number }) {
    if (node.tree.exists('/load') === undefined) await node.session.create('/load');
    const data = new Uint8Array(100);
    const writer = async () => {
      for (let i = 0; i < count / inFlight; i++) await node.session.setData('/load', data);
    };
    await Promise.all(Array.from({ length: inFlight }, writer));
  },
};

export type CopyHandlers = typeof handlers;
answerCalls(handlers);
