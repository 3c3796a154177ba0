import { makeZxid } from '../model/zxid.ts';
import type { Random } from '../seams/random.ts';
import { configText } from '../zab/ensemble-config.ts';
import { newEnsembleId } from '../zab/identity.ts';
import { acknowledge, chosenPlan, type EnsembleInfo, propose } from './ballots.ts';
import type { CopyRecord } from './copy-file.ts';
import { type Peer, type Round, withGaps } from './peers.ts';
import { type Address, specOf } from './status.ts';

/** How long no new address must have appeared before an ensemble is founded, in ms. */
const SETTLE_TIME = 1000;

/** What a copy without an ensemble knows. */
export interface BootstrapView {
  readonly record: CopyRecord;
  /** Known once a round has had a response. */
  readonly address: Address | undefined;
  readonly client: Address | undefined;
  /** All copies that it has heard from. */
  readonly peers: readonly Peer[];
  /** Its last round. */
  readonly round: Round;
  readonly voters: number;
  /** The only ensemble that it may join. It then never founds one. */
  readonly ensembleId: string | undefined;
}

/** The record to store next; `view.record` if it has to wait. The record has `ensemble` once that is decided. */
export function nextRecord(view: BootstrapView, random: Random): CopyRecord {
  const { record, peers, round, ensembleId } = view;
  const found = [...peers, ...round.peers].filter(
    ({ status: { ensemble } }) => ensemble && ensemble.id === (ensembleId ?? ensemble.id),
  );
  const best = found.find(({ status }) => status.leader !== undefined) ?? found[0];
  if (best !== undefined) return { id: record.id, name: record.name, ensemble: best.status.ensemble };
  if (ensembleId !== undefined) return record;
  const statuses = peers.map(({ status }) => status);
  const own = acknowledge(record, statuses);
  if (own !== record || obstacleOf(view) !== null) return own;
  const group = round.peers.map(({ status }) => status);
  const ensemble = chosenPlan(own, group);
  if (ensemble !== undefined) return { id: record.id, name: record.name, ensemble };
  return propose(own, group, () => newPlan(view, random));
}

/** Why the last round does not allow an ensemble to be founded; null if it does. */
export function obstacleOf({ round, voters, ensembleId }: BootstrapView): string | null {
  const { peers, gaps, quietFor } = round;
  const count = `found ${peers.length + 1} of the ${voters} copies that a new ensemble needs`;
  if (ensembleId !== undefined) {
    const other = peers.find(({ status }) => status.ensemble !== undefined)?.status.ensemble?.id;
    const hint = other === undefined ? '' : `, but one of ensemble ${other}: check the option ensembleId`;
    return withGaps(`no copy of ensemble ${ensembleId} has responded${hint}`, round);
  }
  if (peers.length + 1 < voters) return withGaps(count, round);
  if (gaps.length > 0) return withGaps('not founding an ensemble, because an unreachable copy might have one', round);
  return quietFor < SETTLE_TIME ? 'discovery is still finding new addresses' : null;
}

/** The first voters are the copies with the lowest ids, starting with the proposer. */
function newPlan({ record, address, client, round, voters }: BootstrapView, random: Random): EnsembleInfo {
  const others = round.peers.map(({ status, address }) => specOf(status.id, address, status.client));
  const servers = [specOf(record.id, address as Address, client), ...others.sort((a, b) => a.id - b.id)];
  // The version has a counter, which marks the configuration as agreed, and it precedes every transaction.
  return { id: newEnsembleId(random), config: configText(servers.slice(0, voters), makeZxid(0, 1)) };
}
