import type Long from 'long';
import type { Role } from '../../api/node.ts';
import { epochOf, followsInHistory, formatZxid, zxidEquals } from '../../base/model/zxid.ts';
import type { Recovered } from '../../seams/storage.ts';
import type { LogEntry } from '../../zab/entry.ts';
import type { QuorumMessage } from '../../zab/messages.ts';
import { NoopProbe, Violation } from '../probes/probe.ts';
import { type Proposal, Proposals, RESTORE, sameBytes } from './proposal.ts';
import { ServerLog } from './server-log.ts';

export type Report = (violation: Violation) => void;

/**
 * The basis of all checks: everything that was broadcast, and each server's log. It must see every event before the
 * checks that query it. It reports these violations itself:
 *
 * - Integrity: whatever is logged or sent was broadcast by a leader of its epoch, with the same bytes.
 * - LocalPrimaryOrder, GlobalPrimaryOrder: a leader broadcasts in zxid order, after a history of earlier epochs.
 * - NoGap: a log holds an entry only directly after its predecessor in the broadcast, and is truncated only between
 * entries.
 * - DurableIsKept: a restart finds what the storage reported as durable, and nothing else. A corrupt log can lose what
 * looks like a torn write at its end. Any other loss must prevent the server from starting.
 * - LogBeforeSnapshot: a snapshot counts only when the log holds everything in it. Otherwise the history after the
 * previous snapshot would have a gap.
 */
export class Ledger extends NoopProbe {
  readonly proposals = new Proposals();
  readonly report: Report;
  readonly #logs = new Map<number, ServerLog>();
  /** Epochs of the servers that lead. */
  readonly #leading = new Map<number, number>();
  /** Servers with a corrupt disk, and how many of its last entries each can have lost. */
  readonly #lossAllowed = new Map<number, number>();

  constructor(report: Report) {
    super();
    this.report = report;
  }

  violated(rule: string, what: string): void {
    this.report(new Violation(rule, what));
  }

  /** The epoch that a server leads; undefined if it does not lead. */
  epochLedBy(server: number): number | undefined {
    return this.#leading.get(server);
  }

  log(server: number): ServerLog {
    return this.#logs.getOrInsertComputed(server, () => new ServerLog(this.proposals.origin));
  }

  /**
   * Adds history that is on disk before the run starts: consecutive entries, the first directly after `after`. An entry
   * without bytes matches any content.
   */
  preload(after: Long, entries: readonly LogEntry[]): void {
    let parent = this.proposals.find(after);
    if (parent === undefined) throw new RangeError(`${formatZxid(after)} is not in the history`);
    for (const entry of entries)
      parent = this.proposals.find(entry.zxid) ?? this.proposals.add(entry.zxid, entry.bytes, parent);
  }

  /**
   * Declares the disk corrupt: until the server serves again, its log can lack up to `maxLost` entries at the end. Call
   * this before its process ends.
   */
  forgot(server: number, maxLost = Number.POSITIVE_INFINITY): void {
    this.#lossAllowed.set(server, maxLost);
  }

  isForgetful(server: number): boolean {
    return this.#lossAllowed.has(server);
  }

  // ---- processes ----

  override booted(server: number): void {
    this.#leading.delete(server);
    this.log(server).recovering = true;
  }

  override died(server: number): void {
    this.#leading.delete(server);
  }

  override stopped(server: number): void {
    this.#leading.delete(server);
  }

  override role(server: number, role: Role, _leaderId: number | undefined, epoch: number): void {
    if (role === 'leading') this.#leading.set(server, epoch);
    else this.#leading.delete(server);
  }

  override serving(server: number, serving: boolean): void {
    if (serving) this.#lossAllowed.delete(server);
  }

  // ---- disks ----

  override recovered(server: number, { lastZxid, whenEmpty }: Recovered): void {
    const log = this.log(server);
    const last = this.#known(server, lastZxid, 'recovers');
    const isFirst = log.recovering;
    const isTrusted = !log.unread && !this.isForgetful(server);
    // A store in quarantine has reported its loss, like one that refuses to start.
    const missing = log.unread || whenEmpty === 'wait' || last === undefined ? 0 : log.missingAfter(last);
    log.recovering = false;
    log.unread = false;
    if (last === undefined) return;
    if (isTrusted) {
      const mayBe = isFirst ? log.mayComeBackAs(last) : last === log.last;
      if (!mayBe)
        this.violated('DurableIsKept', `server ${server} recovers a log up to ${last}, but ${log.last} was durable`);
    }
    if (missing > (this.#lossAllowed.get(server) ?? Number.POSITIVE_INFINITY))
      this.violated(
        'DurableIsKept',
        `server ${server} starts with its log at ${last} after disk corruption, but ${log.last} was durable`,
      );
    // Within a process the storage is reread after a truncation, while later calls are still in flight.
    if (isFirst) log.handed.clear();
    log.become(last);
  }

  override appending(server: number, entries: readonly LogEntry[]): void {
    const log = this.log(server);
    for (const entry of entries) {
      const known = this.proposals.find(entry.zxid);
      if (known !== undefined && !sameBytes(known.bytes, entry.bytes))
        this.violated('Integrity', `server ${server} logs bytes for ${known} that differ from the broadcast`);
      log.handed.push({ kind: 'append', to: known ?? this.#broadcast(server, log.end, entry) });
    }
  }

  override truncating(server: number, zxid: Long): void {
    const to = this.#known(server, zxid, 'truncates its log at');
    if (to !== undefined) this.log(server).handed.push({ kind: 'truncate', to });
  }

  override installing(server: number, zxid: Long): void {
    const isRestore = this.#leading.has(server) && this.proposals.find(zxid) === undefined;
    if (isRestore) this.#broadcast(server, this.log(server).end, { zxid, bytes: RESTORE });
    const to = this.#known(server, zxid, 'installs a snapshot of');
    if (to !== undefined) this.log(server).handed.push({ kind: 'install', to });
  }

  override durable(server: number, zxid: Long): void {
    const log = this.log(server);
    for (let next = log.handed.peek(); next?.kind === 'append'; next = log.handed.peek()) {
      log.handed.shift();
      if (next.to.parent !== log.last)
        this.violated(
          'NoGap',
          `server ${server} logs ${next.to} after ${log.last}, but it was broadcast after ${next.to.parent}`,
        );
      log.become(next.to);
      if (zxidEquals(next.to.zxid, zxid)) return;
    }
    this.violated(
      'DurableIsKept',
      `the store of server ${server} reports ${formatZxid(zxid)} as durable, which was not in flight`,
    );
  }

  override truncated(server: number, zxid: Long): void {
    const log = this.log(server);
    const to = this.#completed(server, log, 'truncate', zxid);
    if (to === undefined) return;
    if (!log.has(to)) this.violated('NoGap', `server ${server} truncates its log at ${to}, which is not in it`);
    log.become(to);
  }

  override installed(server: number, zxid: Long): void {
    const log = this.log(server);
    const to = this.#completed(server, log, 'install', zxid);
    if (to !== undefined) log.become(to);
  }

  override saved(server: number, zxid: Long): void {
    const log = this.log(server);
    const at = this.#known(server, zxid, 'writes a snapshot of');
    if (at !== undefined && !log.has(at))
      this.violated('LogBeforeSnapshot', `server ${server} has a snapshot of ${at}, but its log is at ${log.last}`);
  }

  #completed(server: number, log: ServerLog, kind: 'truncate' | 'install', zxid: Long): Proposal | undefined {
    const next = log.handed.shift();
    if (next?.kind === kind && zxidEquals(next.to.zxid, zxid)) return next.to;
    this.violated('DurableIsKept', `the store of server ${server} completed ${kind} ${formatZxid(zxid)} out of order`);
    return undefined;
  }

  // ---- broadcasts ----

  override sent(from: number, _to: number, _link: number, message: QuorumMessage): void {
    if (!('entry' in message)) return;
    const { zxid, bytes } = message.entry;
    const known = this.#known(from, zxid, 'sends');
    if (known !== undefined && !sameBytes(known.bytes, bytes))
      this.violated('Integrity', `server ${from} sends bytes for ${known} that differ from the broadcast`);
  }

  /** An unknown entry: its leader gives it to its own store before any other server gets it. */
  #broadcast(server: number, after: Proposal, { zxid, bytes }: Pick<LogEntry, 'zxid' | 'bytes'>): Proposal {
    const epoch = epochOf(zxid);
    if (this.#leading.get(server) !== epoch)
      this.violated(
        'Integrity',
        `server ${server} logs ${formatZxid(zxid)}, which no leader of that epoch has broadcast`,
      );
    else if (after.epoch > epoch)
      this.violated('GlobalPrimaryOrder', `server ${server} broadcasts ${formatZxid(zxid)} after ${after}`);
    else if (!followsInHistory(after.zxid, zxid))
      this.violated('LocalPrimaryOrder', `server ${server} broadcasts ${formatZxid(zxid)} right after ${after}`);
    return this.proposals.add(zxid, bytes, after);
  }

  #known(server: number, zxid: Long, does: string): Proposal | undefined {
    const proposal = this.proposals.find(zxid);
    if (proposal === undefined)
      this.violated('Integrity', `server ${server} ${does} ${formatZxid(zxid)}, which was never broadcast`);
    return proposal;
  }
}
