import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from './cluster.ts';
import type { Host } from './hosts.ts';
import type { System } from './systems.ts';

export interface Fault {
  readonly name: string;
  readonly voters: 3 | 5;
  /** `outage` leaves no quorum. After `kill`, the time to heal includes the start of a process. */
  readonly kind?: 'outage' | 'kill';
  /** A port that the system must have. */
  readonly needs?: keyof System['ports'];
  inject(cluster: Cluster, leader: Host, followers: readonly Host[]): Promise<void>;
}

const blocked = (port: keyof System['ports']): Fault => ({
  name: `the leader's ${port} port is blocked`,
  voters: 3,
  needs: port,
  inject: (cluster, leader) => cluster.block(leader, cluster.system.ports[port]!),
});

/** Quorum loss, constrained election and chain are the partial partitions that Omni-Paxos describes. */
export const FAULTS: readonly Fault[] = [
  {
    name: 'outage of the whole network',
    voters: 3,
    kind: 'outage',
    inject: (cluster) => cluster.cut(cluster.hosts, cluster.hosts),
  },
  { name: 'the leader is killed', voters: 3, kind: 'kill', inject: (cluster, leader) => cluster.kill(leader) },
  { name: 'the leader is cut off', voters: 3, inject: (cluster, leader, others) => cluster.separate([leader], others) },
  blocked('quorum'),
  blocked('election'),
  {
    name: 'one way: the leader cannot send',
    voters: 3,
    inject: (cluster, leader, others) => cluster.cut([leader], others),
  },
  {
    name: 'one way: the leader cannot receive',
    voters: 3,
    inject: (cluster, leader, others) => cluster.cut(others, [leader]),
  },
  {
    name: 'chain: the leader loses one follower',
    voters: 3,
    inject: (cluster, leader, [follower]) => cluster.separate([leader], [follower]),
  },
  {
    name: 'the leader reaches one follower',
    voters: 5,
    inject: (cluster, leader, [, ...unreached]) => cluster.separate([leader], unreached),
  },
  {
    name: 'quorum loss: all reach only one follower',
    voters: 5,
    inject(cluster, leader, [, ...others]) {
      const leaves = [leader, ...others];
      return cluster.cut(leaves, leaves);
    },
  },
  {
    name: 'constrained election: that follower is outdated, and the leader cut off',
    voters: 5,
    async inject(cluster, leader, [centre, ...leaves]) {
      await cluster.separate([leader], [centre]);
      await sleep(300);
      const others = [leader, ...leaves];
      await cluster.cut(others, others);
    },
  },
];
