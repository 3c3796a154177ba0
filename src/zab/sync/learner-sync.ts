import type Long from 'long';
import { compareZxid, formatZxid, makeZxid, parseZxidHex, zxidEquals, zxidHex } from '../../base/model/zxid.ts';
import { assert } from '../../base/util/assert.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { ZabContext } from '../context.ts';
import { fingerprintOf, type LogEntry, type LogRange } from '../entry.ts';
import type { LeaderExtension } from '../extension.ts';
import { Packet, type QuorumMessage } from '../messages.ts';
import type { ReadLog } from '../outbox.ts';
import type { LearnerHandle } from '../roles/learner-handle.ts';
import type { Difference, SyncPlan } from './sync-plan.ts';

/*
 * The leader's side of a synchronisation, which makes a learner's history equal to the leader's
 * (docs/internals/protocol/quorum-port.md#joining). It executes a *plan* from sync-plan.ts: DIFF sends the entries that
 * the learner lacks, TRUNC does so after removing those that only the learner has, and SNAP sends the whole tree.
 * NEWLEADER ends the transfer, and UPTODATE lets the learner serve. This class only sends; the leader counts the ACKs.
 *
 * An established leader keeps committing during a transfer. While a snapshot is streamed or the log is read, the
 * learner's handle *holds* new proposals and commits in a *backlog*, which is then sent in slices.
 *
 * The learner must receive every entry after its starting point, in order. A follower therefore also gets the proposals
 * that were outstanding when the transfer began. If entry 8 is committed and 9 is outstanding, a DIFF ends at 8 and the
 * broadcast continues with 10. Without `#forwardOutstanding` the follower would see a gap, and reject the leader.
 */

/** The parts of a leader that its {@link LearnerSync} uses. */
interface LearnerSyncHost {
  /** Uncommitted proposals, in order. */
  readonly outstanding: Iterable<{ readonly entry: LogEntry }>;
  /** The leader's extension with `fields` added, if the learner reads extensions. */
  extend(handle: LearnerHandle, fields?: LeaderExtension): { readonly extension?: LeaderExtension };
  /** The configuration to send with NEWLEADER. */
  configText(): string;
}

interface LeaderState {
  readonly epoch: number;
  readonly serving: boolean;
}

/** The PROPOSAL and COMMIT packets for the committed entries after a zxid. Null is passed on: see LogRange. */
function* asCommitted(after: Long, ...parts: Iterable<LogEntry | null>[]): Generator<QuorumMessage | null, void> {
  for (const entries of parts) {
    for (const entry of entries) {
      if (entry === null) yield null;
      if (entry === null || compareZxid(entry.zxid, after) <= 0) continue;
      yield { type: Packet.PROPOSAL, entry };
      yield { type: Packet.COMMIT, zxid: entry.zxid };
    }
  }
}

export class LearnerSync {
  readonly #ctx: ZabContext;
  readonly #leader: LeaderState;
  readonly #host: LearnerSyncHost;
  /** By server id, how the last transfer was attempted, until one has reached UPTODATE. */
  readonly #unfinished = new Map<number | null, ReadLog['failed']>();

  constructor(ctx: ZabContext, leader: LeaderState, host: LearnerSyncHost) {
    this.#ctx = ctx;
    this.#leader = leader;
    this.#host = host;
  }

  /** Sends DIFF, TRUNC or SNAP. Later proposals and commits queue up after it. */
  start(handle: LearnerHandle, plan: SyncPlan): void {
    const { history, out } = this.#ctx;
    const { upTo } = plan;
    assert(handle.phase === 'epochAcked', 'learner synchronisation started out of order');
    assert(compareZxid(upTo, history.lastLogged) <= 0, 'learner synchronisation extends beyond the log');
    const how = plan.kind === 'snap' || zxidEquals(plan.from, handle.lastZxid) ? plan.kind.toUpperCase() : 'TRUNC';
    out.log(
      'info',
      `synchronising server ${handle.serverId} from ${formatZxid(handle.lastZxid)} by ${how} to ${formatZxid(upTo)}`,
    );
    handle.phase = 'syncing';
    handle.syncingSince = this.#ctx.now;
    if (plan.kind === 'snap') return this.#snap(handle);
    const { from } = plan;
    const fingerprint = history.fingerprintAt(from);
    if (plan.kind === 'disk') {
      handle.logSync = { ...plan, fingerprint, memory: history.entriesAfter(plan.memoryFrom, upTo) };
      // Without a fingerprint, the entry at `from` is read too.
      const after = fingerprint === undefined ? (parseZxidHex(handle.extension?.previous ?? '') ?? from) : from;
      const failed = this.#unfinished.get(handle.serverId);
      this.#unfinished.set(handle.serverId, failed === 'log' ? 'log twice' : 'log');
      out.act({ kind: 'readLog', link: handle.link, after, upTo: plan.memoryFrom, failed });
      handle.hold();
      this.#forwardOutstanding(handle);
      return;
    }
    this.#diff(handle, { from, upTo, fingerprint }, history.entriesAfter(from, upTo));
    this.#forwardOutstanding(handle);
    this.sendSlice(handle);
  }

  /** The transfer has advanced, at either end. The learner cannot see that while the log is read for it. */
  advanced(handle: LearnerHandle): void {
    const { now, config } = this.#ctx;
    const deadline = now + config.initTime;
    if (!handle.awaitsLog) handle.deadline = deadline;
    else if (deadline - handle.deadline >= config.tickTime / 2) handle.keepWaiting(deadline);
  }

  /** Continues a `disk` plan with the entries read from the log, or falls back to a snapshot. */
  logRead(handle: LearnerHandle, entries: LogRange | null): void {
    if (handle.logSync === null) return;
    const { from, upTo, memoryFrom, memory } = handle.logSync;
    let { fingerprint } = handle.logSync;
    handle.logSync = null;
    if (entries === null || !zxidEquals(entries.last, memoryFrom)) return this.#snap(handle);
    if (fingerprint === undefined && handle.extension?.previous !== undefined) {
      const { first } = entries;
      if (first === undefined || !zxidEquals(first.zxid, from)) return this.#snap(handle);
      fingerprint = fingerprintOf(first);
    }
    this.#diff(handle, { from, upTo, fingerprint }, entries, memory);
    this.sendSlice(handle);
  }

  /** Sends the messages that were held during the snapshot stream, then NEWLEADER (ZOOKEEPER-3104). */
  snapshotStreamed(handle: LearnerHandle): void {
    handle.release();
    this.sendSlice(handle);
  }

  #diff(handle: LearnerHandle, { from, upTo, fingerprint }: Difference, ...parts: Iterable<LogEntry | null>[]): void {
    const { out } = this.#ctx;
    out.act({ kind: 'sentDiff' });
    const hasTail = !zxidEquals(from, handle.lastZxid);
    const packet = hasTail ? { type: Packet.TRUNC, zxid: from } : { type: Packet.DIFF, zxid: upTo };
    out.send(handle.link, { ...packet, ...this.#host.extend(handle, { fingerprint }) });
    handle.release(asCommitted(from, ...parts));
  }

  /** Sends a slice of the learner's backlog. NEWLEADER follows the last slice of a synchronisation. */
  sendSlice(handle: LearnerHandle): void {
    const { config, out } = this.#ctx;
    if (!handle.sendSlice(config.sliceBytes)) out.act({ kind: 'nextSlice', link: handle.link });
    else if (handle.phase === 'syncing') this.#newLeader(handle);
  }

  /**
   * The snapshot is the committed tree. Logged entries beyond it follow the stream. Before the
   * leader is established they belong to its history and are committed with it. Later they are
   * outstanding proposals.
   */
  #snap(handle: LearnerHandle): void {
    const { history, out, app } = this.#ctx;
    this.#unfinished.set(handle.serverId, 'snapshot');
    const fingerprint = history.fingerprintAt(history.lastCommitted);
    const { pending, isAgreed, version } = this.#ctx.config.ensemble;
    const configVersion = pending !== null && isAgreed && !this.#leader.serving ? zxidHex(version) : undefined;
    const extended = this.#host.extend(handle, { fingerprint, configVersion });
    const snap = { type: Packet.SNAP, zxid: history.lastCommitted, ...extended };
    out.send(handle.link, app.znodes > THRESHOLDS.largeTree ? { ...snap, znodes: app.znodes } : snap);
    out.act({ kind: 'streamSnapshot', link: handle.link });
    handle.hold();
    if (this.#leader.serving) return this.#forwardOutstanding(handle);
    for (const message of asCommitted(history.lastCommitted, history.tail)) handle.forward(message!);
  }

  #forwardOutstanding(handle: LearnerHandle): void {
    if (!handle.isParticipant) return;
    for (const { entry } of this.#host.outstanding) handle.forward({ type: Packet.PROPOSAL, entry });
  }

  #newLeader(handle: LearnerHandle): void {
    const { out, config, now } = this.#ctx;
    handle.phase = 'newLeaderSent';
    handle.deadline = now + config.initTime;
    out.send(handle.link, {
      type: Packet.NEWLEADER,
      zxid: makeZxid(this.#leader.epoch, 0),
      config: this.#host.configText(),
      ...this.#host.extend(handle),
    });
  }

  /** Completes the synchronisation. The leader must be established. */
  upToDate(handle: LearnerHandle): void {
    assert(handle.phase === 'newLeaderAcked', 'UPTODATE sent before the ACK of NEWLEADER');
    this.#ctx.out.send(handle.link, {
      type: Packet.UPTODATE,
      zxid: makeZxid(0xffffffff, 0xffffffff),
      ...this.#host.extend(handle),
    });
    handle.activate();
    this.#unfinished.delete(handle.serverId);
    // Restart the learner's timeout, because it had nothing to send while it waited for the other voters.
    handle.lastHeard = this.#ctx.now;
    this.sendSlice(handle);
  }
}
