import { makeZxid, zxidHex } from '../../base/model/zxid.ts';
import type { ZabContext } from '../context.ts';
import type { LogRange } from '../entry.ts';
import type { LeaderExtension } from '../extension.ts';
import { type LearnerInfoMessage, Packet, PROTOCOL_VERSION, type QuorumMessage } from '../messages.ts';
import type { LinkToken } from '../outbox.ts';
import { LearnerHandle } from '../roles/learner-handle.ts';
import { learnerInfoFault, lostCommit } from './learner-admission.ts';
import { LearnerSync } from './learner-sync.ts';
import { isProgressPing } from './progress.ts';
import { planSync } from './sync-plan.ts';

/** Whether a learner's first message asks for a history transfer instead of a leader. */
export const isTransferRequest = (m: QuorumMessage): m is LearnerInfoMessage =>
  m.type === Packet.FOLLOWERINFO && m.extension?.transfer === true;

/**
 * Serves the history of a looking server to the voters that fetch it (see HistoryFetch). The history does not change
 * while the server is looking, so the transfers must be stopped when it starts a role.
 */
export class HistorySource {
  /** All transfers in progress. */
  readonly learners = new Map<LinkToken, LearnerHandle>();
  readonly serving = false;
  readonly #ctx: ZabContext;
  readonly #sync: LearnerSync;

  constructor(ctx: ZabContext) {
    this.#ctx = ctx;
    this.#sync = new LearnerSync(ctx, this, {
      outstanding: [],
      extend: (handle, fields) => this.#extend(handle, fields),
      configText: () => ctx.config.ensemble.text,
    });
  }

  get epoch(): number {
    return this.#ctx.history.reachedEpoch;
  }

  requested(link: LinkToken, m: LearnerInfoMessage): void {
    const { config, history, identity, out, now, isDurable } = this.#ctx;
    const fault = learnerInfoFault(this.#ctx, m);
    if (fault !== undefined) return out.closeLink(link, fault);
    if (!isDurable || history.empty !== undefined || identity.isForeign(m.extension))
      return out.closeLink(link, 'this server has no history to offer');
    for (const other of this.learners.values()) {
      if (other.serverId === m.serverId) this.#drop(other, 'it has reconnected');
    }
    const handle = new LearnerHandle(link, out, now, config.initTime);
    handle.phase = 'known';
    handle.serverId = m.serverId;
    handle.extension = m.extension;
    this.learners.set(link, handle);
    const offer = {
      transfer: true,
      progress: true,
      last: zxidHex(history.lastLogged),
      diverged: lostCommit(this.#ctx, handle),
    };
    const zxid = makeZxid(this.epoch, 0);
    out.send(link, {
      type: Packet.LEADERINFO,
      zxid,
      protocolVersion: PROTOCOL_VERSION,
      ...this.#extend(handle, offer),
    });
  }

  /** The other server closes the link when it has stored the history. */
  message(link: LinkToken, m: QuorumMessage): void {
    const { history } = this.#ctx;
    const handle = this.learners.get(link);
    if (handle === undefined || (m.type === Packet.ACK && handle.phase === 'newLeaderSent')) return;
    if (m.type === Packet.PING && isProgressPing(m))
      return m.touches === null ? this.#sync.advanced(handle) : undefined;
    if (m.type !== Packet.ACKEPOCH || handle.phase !== 'known')
      return this.#drop(handle, `unexpected packet type ${m.type}`);
    handle.phase = 'epochAcked';
    handle.lastZxid = m.zxid;
    this.#sync.start(handle, planSync(history, history.lastLogged, m.zxid, handle.extension));
  }

  closed(link: LinkToken): void {
    this.learners.delete(link);
  }

  snapshotStreamed(link: LinkToken): void {
    const handle = this.learners.get(link);
    if (handle !== undefined) this.#sync.snapshotStreamed(handle);
  }

  nextSlice(link: LinkToken): void {
    const handle = this.learners.get(link);
    if (handle === undefined) return;
    this.streamProgress(link);
    this.#sync.sendSlice(handle);
  }

  streamProgress(link: LinkToken): void {
    const handle = this.learners.get(link);
    if (handle !== undefined) this.#sync.advanced(handle);
  }

  logRead(link: LinkToken, entries: LogRange | null): void {
    const handle = this.learners.get(link);
    if (handle !== undefined) this.#sync.logRead(handle, entries);
  }

  /** Must be called regularly. */
  tick(): void {
    for (const handle of this.learners.values()) if (this.#ctx.now > handle.deadline) this.#drop(handle, 'timed out');
  }

  stop(): void {
    for (const handle of this.learners.values()) this.#drop(handle, 'the election has ended');
  }

  #extend(handle: LearnerHandle, fields?: LeaderExtension): { readonly extension?: LeaderExtension } {
    return handle.extend({ ...this.#ctx.identity.announcement, ...fields });
  }

  #drop({ link, serverId }: LearnerHandle, reason: string): void {
    this.learners.delete(link);
    this.#ctx.out.closeLink(link, `history transfer to server ${serverId}: ${reason}`);
  }
}
