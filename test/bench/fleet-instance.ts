import { createEnsembleNode, type EnsembleNode, type FleetOptions } from 'zab-ensemble';
import { Lock } from 'zab-ensemble/recipes';
import { answerCalls, sharedNow } from '../../examples/support/processes.ts';

/* One instance of the rows `fleet` and `secret`. */

let node: EnsembleNode;
let endTrace: () => number[];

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
  beginTrace() {
    const times: number[] = [];
    const unwatch = node.watch('/load', () => times.push(sharedNow()));
    endTrace = () => {
      unwatch();
      return times;
    };
    return true;
  },
  /** Resolves with the time at which this instance has seen each write since `beginTrace`. */
  endTrace: () => node.sync().then(endTrace),
  async lock(count: number) {
    const lock = new Lock(node.session, '/lock');
    for (let i = 0; i < count; i++) await lock.run(() => {});
    return true;
  },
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

export type InstanceHandlers = typeof handlers;
answerCalls(handlers);
