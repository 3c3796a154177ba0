import type { ServerAddress } from '../../seams/transport.ts';
import { type ConfigServer, isVoter } from '../../zab/ensemble-config.ts';
import type { Peer } from '../../zab/peer.ts';
import { formatAddress } from '../membership/instance-address.ts';

/* What each step of a node's start waits for, and what the user can do. */

export const STARTING_THREAD = 'its thread has not started yet. If this lasts, check what thread.module waits for';

export const OPENING_STORAGE =
  'its storage has not opened yet. A lock from another machine or container can take 20 s to expire. If this lasts longer, check the disk';

export const OPENING_PORTS = 'its client and HTTP ports have not opened yet. Check that their hosts resolve';

export const LOADING = 'it is loading its data, which takes longer for a large tree. If this lasts, check the disk';

export const openingTransport = ({ host, quorumPort, electionPort }: ServerAddress): string =>
  `its ports for other servers, ${quorumPort} and ${electionPort} on ${host}, have not opened yet. Stop any process that has one of them, and check that this machine has that address`;

export const synchronising = (leader: string): string =>
  `not yet synchronised with the leader ${leader}. A large tree takes longer. If this lasts, check the disk, and that this server reaches the leader's quorum port`;

/** The step of a peer that runs. */
export function stepOf({ kind, serving, leaderId, screen }: Peer, servers: readonly ConfigServer[]): string {
  // Only an application whose replica has a thread still waits then, for its copy of the tree.
  if (serving) return LOADING;
  if (kind === 'leading')
    return 'it is elected, but no majority has synchronised with it. Check the disks, and that the other servers reach its quorum port';
  if (kind !== 'looking') return synchronising(`(server ${leaderId})`);
  const check = 'If they run, check that they reach each other, with the same settings for TLS and SASL';
  const awaited = servers.filter(({ id }) => screen.awaitedVoters.includes(id));
  if (awaited.length === 0)
    return `no leader among the voters ${listOf(servers.filter(isVoter))}. Start a majority of them on their data directories. ${check}`;
  const override =
    'To found an empty ensemble without them, create the file "initialize" in the dataDir of a majority and restart those';
  return `it has no data, and founds no ensemble until every voter has answered, because one might have data. Start ${listOf(awaited)}. ${check}. ${override}`;
}

const listOf = (servers: readonly ConfigServer[]): string =>
  servers
    .map(({ id, host, electionPort }) => `server ${id} (${formatAddress({ host, port: electionPort })})`)
    .join(', ');
