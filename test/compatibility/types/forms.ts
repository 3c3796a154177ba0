import { checkServerIdentity } from 'node:tls';
import {
  connect,
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  type FleetOptions,
  type JoinOptions,
  type SingleServerOptions,
} from 'zab-ensemble';
import type { Queue, SharedMap } from 'zab-ensemble/recipes';
import type { Simulation } from 'zab-ensemble/testing';

/*
 * `npm run check` compiles this file against the sources, and `../package/strict-types.test.ts` against the build with
 * the strictest settings. The exported functions are never called.
 */

export function results(
  member: EnsembleNodeOptions,
  started: FleetOptions | SingleServerOptions | JoinOptions,
  json: string,
): void {
  createEnsembleNode(member) satisfies EnsembleNode;
  createEnsembleNode({ ...member, tickTime: JSON.parse(json) }) satisfies EnsembleNode;
  createEnsembleNode(JSON.parse(json)) satisfies EnsembleNode;
  createEnsembleNode(started) satisfies Promise<EnsembleNode>;
  createEnsembleNode({ dataDir: 'data', discover: JSON.parse(json) }) satisfies Promise<EnsembleNode>;
}

export function mixtures({ servers }: EnsembleNodeOptions, { join, self }: JoinOptions): void {
  // @ts-expect-error: a fleet determines its members
  createEnsembleNode({ dataDir: 'data', discover: 'app', servers });
  // @ts-expect-error: a fleet finds its ensemble itself
  createEnsembleNode({ dataDir: 'data', discover: 'app', join, self });
  // @ts-expect-error: only a fleet has a secret
  createEnsembleNode({ dataDir: 'data', id: 1, servers, secret: 'secret' });
  // @ts-expect-error: only a fleet has a number of voters
  createEnsembleNode({ dataDir: 'data', join, self, voters: 3 });
  // @ts-expect-error: a static member does not join
  createEnsembleNode({ dataDir: 'data', id: 1, servers, join });
  // @ts-expect-error: a single server has no address of its own
  createEnsembleNode({ dataDir: 'data', self });
  // @ts-expect-error: a single server is always standalone
  createEnsembleNode({ dataDir: 'data', standalone: true });
}

export function unsetOptions(queue: Queue<number>, map: SharedMap<number>, sim: Simulation, loss?: number): void {
  const { DISCOVER: discover, NAME: name, SECRET: secret, JOB: id } = process.env;
  createEnsembleNode({ dataDir: 'data', name, discover, secret }) satisfies Promise<EnsembleNode>;
  createEnsembleNode({ dataDir: 'data', discover: 'app', secret: [secret], clientSecret: secret });
  connect('host', { secret, tls: { checkServerIdentity: secret ? checkServerIdentity : undefined } });
  queue.put(1, { id });
  queue.tryPut(1, { id });
  map.transaction((tx) => tx.put(queue, 1, { id }));
  sim.network.slow(1, 2, { loss });
}
