import Long from 'long';
import { Op } from '../../base/model/codes.ts';
import { epochOf, formatZxid, makeZxid, nextZxid } from '../../base/model/zxid.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { Ledger } from './ledger.ts';

const SYNC = 'sync';

interface ForwardedRequest {
  readonly session: Long;
  /** {@link SYNC}, or session and cxid. */
  readonly name: string;
  /** Set when it has been proposed to the learner. */
  zxid?: Long;
}

interface Link {
  /** Requests without a reply. */
  readonly questions: ForwardedRequest[];
  /** Whether the learner announced that order matters only within a session. */
  sessionOrder: boolean;
  /** Whether the learner announced that a COMMIT may stand for all from `firstUncommitted` on. */
  cumulativeCommits?: boolean;
  firstUncommitted?: Long;
  syncPoints?: boolean;
}

/**
 * AnswersInOrder: a learner receives the replies to forwarded requests in the order in which the leader received them:
 * SYNC for a sync, COMMIT or INFORM for the rest. Apache ZooKeeper depends on this: after an out-of-order reply it
 * never answers its clients again. For a learner that announced `sessionOrder`, no reply overtakes an earlier write of
 * the same session. A SYNC with a sync point takes effect after the proposals up to that point.
 */
export class ReplyOrder extends NoopProbe {
  readonly #ledger: Ledger;
  /** By leader and number of its end of the link. */
  readonly #asked = new Map<number, Map<number, Link>>();

  constructor(ledger: Ledger) {
    super();
    this.#ledger = ledger;
  }

  override booted(server: number): void {
    this.#asked.delete(server);
  }

  #link(leader: number, link: number): Link {
    const links = this.#asked.getOrInsertComputed(leader, () => new Map());
    return links.getOrInsertComputed(link, () => ({ questions: [], sessionOrder: false }));
  }

  override received(_from: number, to: number, link: number, message: QuorumMessage): void {
    if (message.type === Packet.FOLLOWERINFO || message.type === Packet.OBSERVERINFO) {
      this.#link(to, link).cumulativeCommits = message.extension?.cumulativeCommits;
      this.#link(to, link).syncPoints = message.extension?.syncPoints;
      this.#link(to, link).sessionOrder = message.extension?.sessionOrder === true;
    }
    if (message.type !== Packet.REQUEST) return;
    const { op, sessionId, cxid } = message.request;
    this.#link(to, link).questions.push({ session: sessionId, name: op === Op.sync ? SYNC : nameOf(sessionId, cxid) });
  }

  override sent(from: number, to: number, link: number, message: QuorumMessage): void {
    if (message.type === Packet.SYNC) this.#answered(from, to, link, SYNC, SYNC, message.zxid);
    else if (message.type === Packet.PROPOSAL) this.#proposed(this.#link(from, link), message.entry);
    else if (message.type === Packet.INFORM || message.type === Packet.INFORMANDACTIVATE)
      this.#committed(from, to, link, message.entry.zxid, message.entry.bytes);
    else if (message.type === Packet.COMMIT || message.type === Packet.COMMITANDACTIVATE)
      this.#committedUpTo(from, to, link, message.zxid);
  }

  #proposed(link: Link, { zxid, bytes }: LogEntry): void {
    link.firstUncommitted ??= zxid;
    const name = link.questions.length > 0 ? requestIn(bytes) : undefined;
    const question = link.questions.find((one) => one.name === name && one.zxid === undefined);
    if (question !== undefined) question.zxid = zxid;
  }

  #committedUpTo(leader: number, learner: number, link: number, last: Long): void {
    const state = this.#link(leader, link);
    const first = state.cumulativeCommits ? (state.firstUncommitted ?? last) : last;
    state.firstUncommitted = nextZxid(last);
    for (
      let zxid = first.high === last.high ? first : makeZxid(epochOf(last), 1);
      zxid.lte(last);
      zxid = nextZxid(zxid)
    )
      this.#committed(leader, learner, link, zxid, this.#ledger.proposals.find(zxid)?.bytes);
  }

  #committed(leader: number, learner: number, link: number, zxid: Long, bytes: Uint8Array | undefined): void {
    const name = requestIn(bytes);
    if (name !== undefined) this.#answered(leader, learner, link, name, formatZxid(zxid));
  }

  #answered(leader: number, learner: number, link: number, question: string, answer: string, point?: Long): void {
    const { questions, sessionOrder, syncPoints } = this.#link(leader, link);
    const at = questions.findIndex(({ name }) => name === question);
    // Not from this learner.
    if (at < 0) return;
    const comesFirst = ({ session, name, zxid }: ForwardedRequest): boolean =>
      !(syncPoints && point && zxid?.lte(point)) &&
      (!sessionOrder || (name !== SYNC && session.equals(questions[at].session)));
    const passed = questions.slice(0, at).filter(comesFirst);
    if (passed.length > 0) {
      const names = passed.map(({ name }) => name).join(', ');
      this.#ledger.violated(
        'AnswersInOrder',
        `server ${leader} answers server ${learner} with ${answer} (${question}) before ${names}`,
      );
    }
    if (sessionOrder) questions.splice(at, 1);
    else questions.splice(0, at + 1);
  }
}

/** Session and cxid of a transaction's header, bytes. */
const HEADER = 12;

/** The name of the request that a transaction answers. An entry that predates the run might have no bytes. */
function requestIn(bytes: Uint8Array | undefined): string | undefined {
  if (bytes === undefined || bytes.length < HEADER) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  return nameOf(Long.fromBits(view.getInt32(4), view.getInt32(0), true), view.getInt32(8));
}

const nameOf = (session: Long, cxid: number): string => `0x${session.toUnsigned().toString(16)}/${cxid}`;
