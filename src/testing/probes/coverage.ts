import type Long from 'long';
import type { Role } from '../../api/node.ts';
import { Op } from '../../base/model/codes.ts';
import type { Txn } from '../../base/model/records.ts';
import { compareZxid, counterOf } from '../../base/model/zxid.ts';
import type { Recovered } from '../../seams/storage.ts';
import { CONFIG_PATH } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { opName, packetName } from './describe.ts';
import { changesOf, MEMBER_CHANGES } from './member-changes.ts';
import { type Deed, NoopProbe } from './probe.ts';
import { WIRE_EVENTS } from './wire-events.ts';

const LEADER_GETS = ['FOLLOWERINFO', 'OBSERVERINFO', 'ACKEPOCH', 'ACK', 'PING', 'REQUEST', 'REVALIDATE'] as const;
const LEARNER_GETS = [
  'LEADERINFO',
  'DIFF',
  'TRUNC',
  'SNAP',
  'SNAPSHOT_HEAD',
  'SNAPSHOT_NODES',
  'SNAPSHOT_END',
  'NEWLEADER',
  'UPTODATE',
  'PROPOSAL',
  'COMMIT',
  'COMMITANDACTIVATE',
  'ACK',
  'INFORM',
  'INFORMANDACTIVATE',
  'PING',
  'REVALIDATE',
  'SYNC',
] as const;
const ROLES: readonly Role[] = ['leading', 'following', 'observing'];
const TRANSACTIONS = [
  'create2',
  'createContainer',
  'createTtl',
  'delete',
  'deleteContainer',
  'setData',
  'setAcl',
  'multi',
  'reconfig',
  'error',
  'createSession',
  'closeSession',
];

const HANDED_OVER = 'a leader names the next one';

/** All transitions that a thorough exploration must reach. */
export const TRANSITIONS: readonly string[] = [
  ...ROLES.flatMap((role) => [`looking -> ${role}`, `${role} -> looking`, `${role} -> stopped`]),
  'looking -> stopped',
  ...LEADER_GETS.map((packet) => `leader gets ${packet}`),
  ...LEARNER_GETS.map((packet) => `learner gets ${packet}`),
  ...['PROPOSAL', 'COMMIT'].map((packet) => `learner gets ${packet} between its synchronisation and UPTODATE`),
  'accepted epoch written',
  'current epoch written',
  'log truncated',
  'history replaced by a snapshot',
  'snapshotWritten',
  'logReadForLearner',
  'logNotReadForLearner',
  'electionLinkUp',
  'electionLinkDown',
  'quorumLinkLost',
  'recovered from nothing',
  'recovered from a log alone',
  'recovered from a snapshot and a log',
  'recovered with a promised epoch',
  'tree replaced while serving before',
  'first transaction of an epoch',
  ...TRANSACTIONS.map((op) => `applied ${op}`),
  'REVALIDATE: the session lives',
  'REVALIDATE: the session is over',
  ...MEMBER_CHANGES,
  HANDED_OVER,
  ...WIRE_EVENTS,
];

/** Counts how often each transition of the protocol was reached. */
export class Coverage extends NoopProbe {
  readonly counts = new Map<string, number>(TRANSITIONS.map((name) => [name, 0]));
  readonly #roles = new Map<number, Role>();
  readonly #synchronising = new Set<number>();
  readonly #shown = new Set<number>();
  /** The latest configuration that a server has delivered. */
  #members = '';

  count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  override booted(server: number): void {
    this.#roles.set(server, 'stopped');
    this.#shown.delete(server);
  }

  override role(server: number, role: Role): void {
    const before = this.#roles.get(server) ?? 'stopped';
    this.#roles.set(server, role);
    if (before !== role && !(before === 'stopped' && role === 'looking')) this.count(`${before} -> ${role}`);
  }

  override received(from: number, to: number, _link: number, message: QuorumMessage): void {
    const name = packetName(message);
    // Most packets go in one direction only. The others differ in their content.
    const toLearner = isForLearner(message) || (message.type === Packet.ACK && this.#roles.get(to) === 'following');
    this.count(`${toLearner ? 'learner' : 'leader'} gets ${name}`);
    if (!toLearner) return;
    if (message.type === Packet.REVALIDATE)
      this.count(`REVALIDATE: the session ${message.valid ? 'lives' : 'is over'}`);
    if (message.type === Packet.COMMITANDACTIVATE && message.designatedLeader !== from) this.count(HANDED_OVER);
    if (message.type === Packet.LEADERINFO) this.#synchronising.add(to);
    else if (message.type === Packet.UPTODATE) this.#synchronising.delete(to);
    else if (this.#synchronising.has(to) && (message.type === Packet.PROPOSAL || message.type === Packet.COMMIT))
      this.count(`learner gets ${name} between its synchronisation and UPTODATE`);
  }

  override recovered(_server: number, found: Recovered): void {
    if (found.lastZxid.isZero()) this.count('recovered from nothing');
    else this.count(found.snapshotZxid.isZero() ? 'recovered from a log alone' : 'recovered from a snapshot and a log');
    if (found.acceptedEpoch > found.currentEpoch) this.count('recovered with a promised epoch');
  }

  override truncated(): void {
    this.count('log truncated');
  }

  override installed(): void {
    this.count('history replaced by a snapshot');
  }

  override epoch(_server: number, which: 'accepted' | 'current'): void {
    this.count(`${which} epoch written`);
  }

  override applied(_server: number, txn: Txn, tree: ZnodeTree): void {
    if (txn.header.type === Op.reconfig) this.#learn(tree);
    this.count(`applied ${opName(txn.header.type)}`);
    if (counterOf(txn.header.zxid as Long) === 1) this.count('first transaction of an epoch');
  }

  override shown(server: number, tree: ZnodeTree): void {
    this.#learn(tree);
    if (this.#shown.has(server)) this.count('tree replaced while serving before');
    this.#shown.add(server);
  }

  #learn(tree: ZnodeTree): void {
    const text = tree.getData(CONFIG_PATH)?.text() ?? '';
    const [before, version] = [versionOf(this.#members), versionOf(text)];
    if (version === undefined || (before !== undefined && compareZxid(version, before) <= 0)) return;
    for (const change of changesOf(serversIn(this.#members) ?? [], serversIn(text) ?? [])) this.count(change);
    this.#members = text;
  }

  override did(_server: number, what: Deed): void {
    this.count(what);
  }
}

function isForLearner(message: QuorumMessage): boolean {
  switch (message.type) {
    case Packet.PING:
      return message.touches === null;
    case Packet.REVALIDATE:
      return message.valid !== undefined;
    case Packet.FOLLOWERINFO:
    case Packet.OBSERVERINFO:
    case Packet.ACKEPOCH:
    case Packet.ACK:
    case Packet.REQUEST:
      return false;
    default:
      return true;
  }
}
