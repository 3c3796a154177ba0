import type Long from 'long';
import type { Role } from '../../../src/api/node.ts';
import type { Txn } from '../../../src/base/model/records.ts';
import { compareZxid, zxidEquals, zxidHex } from '../../../src/base/model/zxid.ts';
import { decodeTxn } from '../../../src/io/wire/txn.ts';
import type { Recovered } from '../../../src/seams/storage.ts';
import type { ApplicationProbe } from '../../../src/testing/probes/fan-out.ts';
import { type Deed, NoopProbe } from '../../../src/testing/probes/probe.ts';
import { CONFIG_PATH } from '../../../src/tree/paths.ts';
import type { ZnodeTree } from '../../../src/tree/tree.ts';
import type { LogEntry } from '../../../src/zab/entry.ts';
import { Packet, type QuorumMessage } from '../../../src/zab/messages.ts';
import type { ProcessLife } from './process-life.ts';
import { isBuiltIn, ReferenceTree, type ReportViolation, sameAcl, sameStat, type TxnEffect } from './reference.ts';

/** A committed transaction. */
export interface CommittedTxn extends TxnEffect {
  /**
   * The number of transactions up to and including this one. The tree after it is at this position.
   */
  readonly position: number;
  readonly txn: Txn;
}

/** A change of the tree that a server shows: one transaction, or another tree after a snapshot. */
export type Step =
  | { readonly kind: 'applied'; readonly entry: CommittedTxn }
  | {
      readonly kind: 'replaced';
      readonly from: number;
      readonly to: number;
      readonly zxid: Long;
      /** A leader versions a configuration from the options without a transaction, so the history cannot show this. */
      readonly hasNewConfig: boolean;
    };

const configVersionOf = (tree: ZnodeTree): Long => tree.getData(CONFIG_PATH)!.stat.mzxid;

/** One incarnation of a node, as the code in its process sees it. */
export interface NodeLife extends ProcessLife {
  readonly server: number;
  /** Counts the incarnations of the server's node, from 1. */
  readonly number: number;
  serving: boolean;
  /** Simulated ms. */
  servingSince: number;
  /** Position of the tree that the node shows; null before it first serves. */
  position: number | null;
  tree: ZnodeTree | null;
  readonly steps: Step[];
  /** Called for each step, before the node informs its sessions. */
  readonly listeners: Set<(step: Step) => void>;
}

/** The part of a server's log that is not known to be committed. */
interface OpenLog {
  entries: LogEntry[];
  /**
   * The entries that a truncation or a snapshot removes when it takes effect on disk. By then newer
   * entries may follow them.
   */
  truncated: ReadonlySet<LogEntry>;
  replaced: ReadonlySet<LogEntry>;
  /**
   * The entries in a snapshot that is being received, and those received after it. They go into the
   * storage together with the snapshot. Null if no snapshot is being received.
   */
  afterSnapshot: LogEntry[] | null;
  /** The snapshot that is about to replace the history; null if there is none. */
  installing: Long | null;
  /** Whether a process has started but has not read its storage yet. */
  isUnread: boolean;
}

const NONE: ReadonlySet<LogEntry> = new Set();

/**
 * The history that the ensemble has committed, up to the latest transaction that a server has
 * shown, with the resulting tree and the position of each server. A transaction can become
 * committed without being shown, such as the end of a log that the next leader keeps. It is then
 * taken from the log of the server that shows a tree with it.
 */
export class CommittedHistory extends NoopProbe implements ApplicationProbe {
  readonly entries: CommittedTxn[] = [];
  readonly reference: ReferenceTree;
  /** How often a serving node replaced its whole tree. */
  replaced = 0;
  /** Called for each transaction when it is known to be committed. */
  onEntry: (entry: CommittedTxn) => void = () => {};
  /** Called for an event of a client that the servers do not know of. */
  onClientEvent: (id: number, what: Deed) => void = () => {};
  onLife: (life: NodeLife, what: 'began' | 'serving' | 'ended') => void = () => {};
  /** When a server last asked a leader for each session, on behalf of a client. */
  readonly #askedFor = new Map<string, Map<number, number>>();
  /** The servers that lead, as far as they know. */
  readonly #leaders = new Set<number>();
  #hadTwoLeaders = Number.NEGATIVE_INFINITY;
  readonly #byZxid = new Map<string, CommittedTxn>();
  readonly #byRequest = new Map<string, CommittedTxn>();
  readonly #logs = new Map<number, OpenLog>();
  readonly #lives = new Map<number, NodeLife>();
  readonly #now: () => number;
  readonly #violation: ReportViolation;

  constructor(now: () => number, violation: ReportViolation) {
    super();
    this.#now = now;
    this.#violation = violation;
    this.reference = new ReferenceTree(violation);
  }

  /** Position of the last transaction. */
  get latest(): number {
    return this.entries.length;
  }

  /** The latest incarnation of the server's node; undefined before the first. */
  life(server: number): NodeLife | undefined {
    return this.#lives.get(server);
  }

  lives(): Iterable<NodeLife> {
    return this.#lives.values();
  }

  withZxid(zxid: Long): CommittedTxn | undefined {
    return this.#byZxid.get(zxidHex(zxid));
  }

  /** The transaction that resulted from a session's request. */
  withRequest(session: string, cxid: number): CommittedTxn | undefined {
    return this.#byRequest.get(`${session}/${cxid}`);
  }

  /** The position of a tree whose last transaction is `zxid`. */
  positionOf(zxid: Long): number {
    const entry = this.withZxid(zxid);
    if (entry !== undefined) return entry.position;
    let position = this.entries.length;
    while (position > 0 && compareZxid(this.entries[position - 1].txn.header.zxid, zxid) > 0) position--;
    return position;
  }

  /** When a server other than `server` last asked a leader for the session. */
  askedFor(session: string, server: number): number {
    let last = Number.NEGATIVE_INFINITY;
    for (const [other, at] of this.#askedFor.get(session) ?? []) if (other !== server) last = Math.max(last, at);
    return last;
  }

  /**
   * When there were last two leaders: a new one, and a deposed one that did not know it yet. The new leader is unaware
   * of what the old one says about a session.
   */
  get hadTwoLeaders(): number {
    return this.#leaders.size > 1 ? this.#now() : this.#hadTwoLeaders;
  }

  // ---- what the servers do ----

  override did(id: number, what: Deed): void {
    this.onClientEvent(id, what);
  }

  override booted(server: number): void {
    this.#end(server);
    this.#log(server).isUnread = true;
    const number = (this.#lives.get(server)?.number ?? 0) + 1;
    const flags = { over: false, serving: false, servingSince: 0 };
    const life: NodeLife = {
      name: `server ${server}`,
      server,
      number,
      ...flags,
      position: null,
      tree: null,
      steps: [],
      listeners: new Set(),
    };
    this.#lives.set(server, life);
    this.onLife(life, 'began');
  }

  /** Adds a server whose node already serves, with the history up to `zxid`. */
  joined(server: number, zxid: Long): void {
    this.serving(server, true);
    const life = this.#lives.get(server);
    if (life !== undefined) life.position = this.positionOf(zxid);
  }

  override died(server: number): void {
    this.#end(server);
  }

  override stopping(server: number): void {
    this.#end(server);
  }

  override stopped(server: number): void {
    this.#end(server);
  }

  override role(server: number, role: Role): void {
    this.#hadTwoLeaders = this.hadTwoLeaders;
    if (role === 'leading') this.#leaders.add(server);
    else this.#leaders.delete(server);
  }

  #end(server: number): void {
    this.role(server, 'stopped');
    const life = this.#lives.get(server);
    if (life === undefined || life.over) return;
    life.over = true;
    life.serving = false;
    life.listeners.clear();
    this.onLife(life, 'ended');
  }

  override serving(server: number, serving: boolean): void {
    const life = this.#lives.get(server);
    if (life === undefined || life.over || life.serving === serving) return;
    life.serving = serving;
    life.servingSince = this.#now();
    this.onLife(life, 'serving');
  }

  #log(server: number): OpenLog {
    let log = this.#logs.get(server);
    if (log === undefined)
      this.#logs.set(
        server,
        (log = {
          entries: [],
          truncated: NONE,
          replaced: NONE,
          afterSnapshot: null,
          installing: null,
          isUnread: false,
        }),
      );
    return log;
  }

  override recovered(server: number, found: Recovered): void {
    const log = this.#log(server);
    // The process may have crashed after the snapshot was in place but before that was reported.
    if (log.isUnread && log.installing !== null && zxidEquals(found.snapshotZxid, log.installing))
      this.installed(server);
    log.installing = null;
    // Only after a restart. When a running process reads its storage again after a truncation, the
    // entries appended since then are still being written.
    if (log.isUnread) log.entries = log.entries.filter((entry) => compareZxid(entry.zxid, found.lastZxid) <= 0);
    log.isUnread = false;
  }

  override received(from: number, to: number, _link: number, message: QuorumMessage): void {
    const log = this.#log(to);
    switch (message.type) {
      case Packet.LEADERINFO:
        log.afterSnapshot = null;
        return;
      case Packet.SNAP:
        // A leader that is not established yet may send entries that are not committed.
        log.afterSnapshot = this.#log(from).entries.filter((entry) => compareZxid(entry.zxid, message.zxid) <= 0);
        return;
      case Packet.PROPOSAL:
      case Packet.INFORM:
        log.afterSnapshot?.push(message.entry);
        return;
      case Packet.NEWLEADER:
        log.replaced = new Set(log.entries);
        log.entries.push(...(log.afterSnapshot ?? []));
        log.afterSnapshot = null;
        return;
      case Packet.REVALIDATE:
        if (message.timeout !== undefined)
          this.#askedFor.getOrInsertComputed(zxidHex(message.sessionId), () => new Map()).set(from, this.#now());
        return;
      case Packet.TRUNC:
        log.truncated = new Set(log.entries.filter((entry) => compareZxid(entry.zxid, message.zxid) > 0));
    }
  }

  override truncated(server: number): void {
    const log = this.#log(server);
    log.entries = log.entries.filter((entry) => !log.truncated.has(entry));
  }

  override installing(server: number, zxid: Long): void {
    this.#log(server).installing = zxid;
  }

  override installed(server: number): void {
    const log = this.#log(server);
    log.installing = null;
    log.entries = log.entries.filter((entry) => !log.replaced.has(entry));
  }

  override appending(server: number, entries: readonly LogEntry[]): void {
    this.#log(server).entries.push(...entries);
  }

  override applied(server: number, txn: Txn, tree: ZnodeTree): void {
    const life = this.#lives.get(server);
    this.reached(server, txn.header.zxid, txn);
    const entry = this.withZxid(txn.header.zxid);
    if (life === undefined || entry === undefined) return;
    life.position = entry.position;
    life.tree = tree;
    this.#step(life, { kind: 'applied', entry });
    for (const path of entry.touched) this.#comparePath(server, tree, path, entry.position);
  }

  override shown(server: number, tree: ZnodeTree): void {
    const life = this.#lives.get(server);
    this.reached(server, tree.lastZxid, null);
    if (life === undefined) return;
    const from = life.position;
    const hasNewConfig = !zxidEquals(configVersionOf(life.tree ?? tree), configVersionOf(tree));
    life.position = this.positionOf(tree.lastZxid);
    life.tree = tree;
    if (from !== null) {
      this.replaced++;
      this.#step(life, { kind: 'replaced', from, to: life.position, zxid: tree.lastZxid, hasNewConfig });
    }
    this.compare(life);
  }

  #step(life: NodeLife, step: Step): void {
    life.steps.push(step);
    for (const listener of [...life.listeners]) listener(step);
  }

  /**
   * Commits everything in the server's history up to `zxid`. `txn` is the last transaction of it.
   */
  reached(server: number, zxid: Long, txn: Txn | null): void {
    const log = this.#log(server).entries;
    let count = 0;
    for (; count < log.length && compareZxid(log[count].zxid, zxid) <= 0; count++) {
      const logged = log[count];
      if (this.#isNew(logged.zxid)) this.#commit((logged.txn as Txn | undefined) ?? decodeTxn(logged.bytes));
    }
    log.splice(0, count);
    if (txn !== null && this.#isNew(zxid)) this.#commit(txn);
  }

  #isNew(zxid: Long): boolean {
    const last = this.entries.at(-1);
    return last === undefined || compareZxid(zxid, last.txn.header.zxid) > 0;
  }

  #commit(txn: Txn): void {
    const { zxid, clientId, cxid } = txn.header;
    const entry: CommittedTxn = { ...this.reference.apply(txn), position: this.entries.length + 1, txn };
    this.entries.push(entry);
    this.#byZxid.set(zxidHex(zxid), entry);
    // createSession and the server's own requests, such as the expiry of a session, have no request
    // number (docs/internals/protocol/sessions.md, docs/internals/protocol/transactions.md).
    if (cxid !== 0) {
      const request = `${zxidHex(clientId)}/${cxid}`;
      const other = this.#byRequest.get(request);
      if (other === undefined) this.#byRequest.set(request, entry);
      else {
        const which = `0x${zxidHex(other.txn.header.zxid)} and 0x${zxidHex(zxid)}`;
        this.#violation(
          'AcknowledgedWrites',
          `request ${cxid} of session 0x${zxidHex(clientId)} happened twice: ${which}`,
        );
      }
    }
    this.onEntry(entry);
  }

  // ---- the servers' trees ----

  /** Compares the whole tree that a node shows with the history at its position. */
  compare({ server, tree, position }: NodeLife): void {
    if (tree === null || position === null) return;
    const expected = new Set(this.reference.paths(position));
    for (const [path] of tree.walk('/')) {
      if (isBuiltIn(path)) continue;
      expected.delete(path);
      this.#comparePath(server, tree, path, position);
    }
    for (const path of expected) this.#comparePath(server, tree, path, position);
  }

  #comparePath(server: number, tree: ZnodeTree, path: string, position: number): void {
    if (isBuiltIn(path)) return;
    const right = this.reference.at(path, position);
    const is = tree.getData(path);
    const same =
      right === null || is === undefined
        ? right === null && is === undefined
        : sameStat(right, is.stat) && right.data === is.octets;
    if (same) {
      const acl = tree.getAcl(path)?.acl ?? [];
      if (right !== null && !sameAcl(right.acl, acl))
        this.#violation(
          'TreeMatchesHistory',
          `server ${server}: ${path} has the ACL ${JSON.stringify(acl)} instead of ${JSON.stringify(right.acl)}`,
        );
      return;
    }
    const describe = (stat: object | undefined): string =>
      stat === undefined ? 'missing' : JSON.stringify(stat, longsAsHex);
    const zxid = zxidHex(tree.lastZxid);
    const what = `${path} at 0x${zxid} is ${describe(is?.stat)}; the committed transactions make it ${describe(right?.stat)}`;
    this.#violation('TreeMatchesHistory', `server ${server}: ${what}`);
  }
}

/** A replacer for `JSON.stringify`. */
export function longsAsHex(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || !('unsigned' in value)) return value;
  return `0x${zxidHex(value as unknown as Long)}`;
}
