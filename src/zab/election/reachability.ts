import { parseZxidHex } from '../../base/model/zxid.ts';
import { type ElectionMessage, type Notification, PeerState } from '../messages.ts';
import type { Outbox } from '../outbox.ts';
import type { QuorumRules } from '../quorum.ts';
import { compareHistories, type Vote, voteOf } from './vote.ts';

/**
 * How long a server that does not probe can leave probes unanswered, in ms. Such a server is Apache ZooKeeper.
 */
export const REACHABILITY_TIMEOUT = 5000;
/** Probes and heartbeats per timeout. */
export const PROBES_PER_TIMEOUT = 5;
const OBSERVERS_AT_FULL_RATE = 6;
const MAX_NON_MEMBERS = 64;

interface Timing {
  readonly initTime: number;
  readonly leaderTimeout: number;
}

interface Members {
  readonly id: number;
  readonly quorum: QuorumRules;
  readonly serverIds: ReadonlySet<number>;
}

/** The parts of a server that its {@link Reachability} uses. */
interface ReachabilityHost {
  readonly config: Timing & { readonly serverIds: ReadonlySet<number> };
  readonly out: Outbox;
  readonly app: { longestStall(): number };
}

/** What is known about one other server. */
interface Contact {
  /** The server's last notification, including heartbeats. */
  last?: Notification;
  /** The server's last notification other than a heartbeat. */
  lastVote?: Notification;
  /** The probes since its last message, and those of them that were sent on the current link. */
  unanswered: number;
  unansweredOnLink: number;
  /** Whether the last attempt to use its quorum port has failed although its election port worked. */
  isBlocked: boolean;
}

/** How long a server with this `leaderTimeout` can leave probes unanswered, in ms. */
const timeoutOf = (config: Timing, leaderTimeout = 0): number =>
  leaderTimeout || Math.min(config.initTime, REACHABILITY_TIMEOUT);

/** How often a looking server probes the voters, in ms. */
export const probePeriodOf = (config: Timing): number => timeoutOf(config, config.leaderTimeout) / PROBES_PER_TIMEOUT;

/**
 * The factor by which a server probes and repeats its vote less often. The voters must answer all observers, and in a
 * large ensemble that would leave them no time for the election.
 */
export function slowdownOf({ id, quorum, serverIds }: Members): number {
  if (quorum.isVoter(id)) return 1;
  const observers = serverIds.size - quorum.ids.length;
  return Math.max(1, Math.min(observers / OBSERVERS_AT_FULL_RATE, PROBES_PER_TIMEOUT));
}

/**
 * Tracks which servers this one can reach (docs/internals/protocol/election.md#partial-partitions), and ends election
 * links that have gone silent. After an outage, TCP would resend on such a link only minutes later.
 *
 * Silence is measured in this server's own probes, so neither a local pause nor an idle link counts.
 */
export class Reachability {
  readonly #host: ReachabilityHost;
  readonly #contacts = new Map<number, Contact>();

  constructor(host: ReachabilityHost) {
    this.#host = host;
  }

  /** Called once per period for each server from which this one expects a message. */
  probed(server: number): void {
    const contact = this.#contactOf(server);
    contact.unanswered++;
    if (!this.#exceeds(contact, ++contact.unansweredOnLink)) return;
    contact.unansweredOnLink = 0;
    this.#host.out.act({ kind: 'dropElection', peer: server });
  }

  linkOpened(server: number): void {
    this.#contactOf(server).unansweredOnLink = 0;
  }

  /** `isForeign`: the link works, but does not lead to a server of this ensemble. */
  heard(server: number, message: ElectionMessage, isForeign: boolean): void {
    const contact = this.#contactOf(server);
    contact.unansweredOnLink = 0;
    if (isForeign) return;
    contact.unanswered = 0;
    if (message.kind !== 'notification') return;
    contact.last = message;
    if (message.extension?.heartbeat === undefined) contact.lastVote = message;
  }

  isSilent(server: number): boolean {
    const contact = this.#contacts.get(server);
    return contact !== undefined && this.#exceeds(contact, contact.unanswered);
  }

  /** The first probe starts the wait. */
  #exceeds({ last }: Contact, probes: number): boolean {
    const { config, app } = this.#host;
    if (probes <= PROBES_PER_TIMEOUT) return false;
    const silence = (probes - 1) * probePeriodOf(config);
    if (silence < app.longestStall()) return false;
    if (last === undefined) return true;
    return silence >= (isProbing(last) ? timeoutOf(config, last.extension?.leaderTimeout) : REACHABILITY_TIMEOUT);
  }

  /**
   * Whether the server probes the voters and stands down if it reaches too few. False for Apache ZooKeeper, and
   * undefined before its first notification.
   */
  probes(server: number): boolean | undefined {
    const last = this.#contacts.get(server)?.last;
    return last && isProbing(last);
  }

  /** The option that the server has announced: 0 if it has none, and undefined before its first notification. */
  leaderTimeoutOf(server: number): number | undefined {
    const last = this.#contacts.get(server)?.last;
    return last && (last.extension?.leaderTimeout ?? 0);
  }

  /** Whether the server would not vote for this one. */
  declines(server: number): boolean {
    return this.#contacts.get(server)?.lastVote?.extension?.declines === true;
  }

  /** The history of a looking server that supports no candidate, in the form of a vote for it. */
  unofferedHistoryOf(server: number): Vote | undefined {
    const n = this.#contacts.get(server)?.lastVote;
    return n?.state === PeerState.LOOKING && voteOf(n) === undefined ? historyIn(server, n) : undefined;
  }

  /** Whether a looking server follows this one as soon as it learns that this one has won with that vote. */
  wouldFollow(server: number, vote: Vote): boolean {
    const n = this.#contacts.get(server)?.lastVote;
    const history = n && historyIn(server, n);
    return history !== undefined && !this.declines(server) && compareHistories(history, vote) <= 0;
  }

  /** Only a server that probes is marked, because no other would stand down. */
  setBlocked(server: number, isBlocked: boolean): void {
    this.#contactOf(server).isBlocked = isBlocked && this.probes(server) === true;
  }

  /** This server has a leader or a quorum again. By the next election a blocked port might have been repaired. */
  forgetBlocked(): void {
    for (const contact of this.#contacts.values()) contact.isBlocked = false;
  }

  isBlocked(server: number): boolean {
    return this.#contacts.get(server)?.isBlocked === true;
  }

  /**
   * Non-members are included: a joining server announces its timeout before it is a member, and perhaps never again.
   */
  #contactOf(server: number): Contact {
    const known = this.#contacts.get(server);
    if (known !== undefined) return known;
    const { serverIds } = this.#host.config;
    for (const id of this.#contacts.keys()) {
      if (this.#contacts.size < serverIds.size + MAX_NON_MEMBERS) break;
      if (!serverIds.has(id)) this.#contacts.delete(id);
    }
    const contact: Contact = { unanswered: 0, unansweredOnLink: 0, isBlocked: false };
    this.#contacts.set(server, contact);
    return contact;
  }
}

const isProbing = ({ extension }: Notification): boolean => extension?.last !== undefined;

/** Undefined for a server that is empty or does not probe. */
function historyIn(server: number, { extension = {} }: Notification): Vote | undefined {
  const { last = '', epoch = 0, empty } = extension;
  const zxid = parseZxidHex(last);
  return zxid === undefined || empty !== undefined ? undefined : { leader: server, zxid, peerEpoch: epoch };
}
