import type { ServerSpec } from '../../api/members.ts';
import type { EnsembleNode } from '../../api/node.ts';
import { Wakeup } from '../../io/async/wakeup.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Address } from '../../server/membership/instance-address.ts';
import type { Guided } from '../../server/node/guidance.ts';
import type { Peers } from './peers.ts';
import { voterIds } from './policy.ts';
import { addressOf } from './status.ts';

/** How often an instance looks at the leader's verdict, in ms. */
const PERIOD = 100;
/** The pauses between the checks whether the fleet goes on, in ms. Each costs a TLS handshake. */
const BACKOFF = { min: 200, max: 800 };
/** How long an instance that has had no vote waits for a leader, in ms. */
const ELECTION_WAIT = 3000;

export interface DepartureHost {
  readonly node: EnsembleNode;
  readonly replica: Guided;
  readonly peers: Pick<Peers, 'all' | 'get' | 'probe'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * The wait at the end of an instance's shutdown. It ends when the leader releases the instance, with a warning
 * when the time is up, or as soon as no instance is left that would miss it.
 */
export class Departure {
  /** Until {@link wait} is called. */
  isDraining = true;
  readonly #host: DepartureHost;
  readonly #wakeup: Wakeup;
  readonly #pause: Wakeup;
  /** Every member since the shutdown began. The leader soon removes an observer that is only paused. */
  readonly #members = new Map<number, ServerSpec>();
  #hadVote = false;
  #isOver = false;
  #goesOn = true;
  /** The instance that last showed that the fleet goes on. */
  #witness: number | undefined;
  /** Whether that instance is finishing its own jobs. */
  #isAwaited = false;

  constructor(host: DepartureHost) {
    this.#host = host;
    this.#wakeup = new Wakeup(host.clock);
    this.#pause = new Wakeup(host.clock);
    this.update();
  }

  /** Must be called when the node or the verdict has changed. */
  update(): void {
    for (const server of this.#host.node.members.servers) this.#members.set(server.id, server);
    this.#hadVote ||= this.#hasVote;
    if (this.#isReleased) this.#wakeup.notify();
  }

  /** Waits beyond the time `due` only for an instance whose jobs still need the quorum. */
  async wait(signal: AbortSignal, due: number): Promise<void> {
    const { node, clock } = this.#host;
    this.isDraining = false;
    // The shutdown continues at once, so the warning cannot wait for the loop.
    signal.addEventListener('abort', () => this.#end());
    if (!this.#isReleased) void this.#watchFleet();
    for (let ledAt = clock.now(); !this.#isOver; await this.#wakeup.wait(PERIOD)) {
      if (node.serving) ledAt = clock.now();
      const isLate =
        (clock.now() >= due && !this.#isAwaited) || (!this.#hadVote && clock.now() - ledAt >= ELECTION_WAIT);
      if (this.#isReleased || !this.#goesOn || isLate) return this.#end();
    }
  }

  /** After {@link wait}: whether this voter has found every other instance ended or about to end. */
  get endsFleet(): boolean {
    return this.#hadVote && !this.#goesOn;
  }

  get #hasVote(): boolean {
    const { id, members } = this.#host.node;
    return voterIds(members.servers).includes(id);
  }

  get #isReleased(): boolean {
    const { node, replica } = this.#host;
    return node.serving && replica.verdict.released.includes(node.id);
  }

  #end(): void {
    if (this.#isOver) return;
    const { node, logger } = this.#host;
    const fields = { server: node.id };
    this.#isOver = true;
    this.#pause.notify();
    this.#wakeup.notify();
    if (this.#isReleased) {
      const advice = 'Start it again, or a replacement, before another voter stops';
      if (this.#hasVote) logger('info', `no spare can take this vote, so the fleet has one less. ${advice}`, fields);
    } else if (!this.#hadVote) {
      const level = this.#goesOn ? 'warn' : 'info';
      logger(level, 'the shutdown found no leader: keep the data directory until the fleet has one', fields);
    } else if (this.#goesOn) {
      const problem = `the shutdown of server ${node.id} ends with its vote, which the fleet needs for a majority`;
      logger(
        'warn',
        `${problem}. Its disk is still needed: keep the data directory, and start this instance again`,
        fields,
      );
    } else {
      const problem = 'the shutdown ends with its vote, because the whole fleet is stopping';
      logger('info', `${problem}. Its disk is still needed for the next start`, fields);
    }
  }

  async #watchFleet(): Promise<void> {
    const { node } = this.#host;
    for (let ms = BACKOFF.min; !this.#isOver && this.#goesOn; ms = Math.min(2 * ms, BACKOFF.max)) {
      // An instance without a vote has nothing to add while it has a leader.
      if (this.#hadVote || !node.serving) this.#goesOn = await this.#findWitness();
      this.#wakeup.notify();
      if (!this.#isOver) await this.#pause.wait(ms);
    }
  }

  /** Whether another instance runs and still needs a quorum, or is a member that might only be paused. */
  async #findWitness(): Promise<boolean> {
    const { peers, node } = this.#host;
    for (const [id, address] of this.#others) {
      const before = peers.get(id)?.status;
      const found = await peers.probe(address);
      if (this.#isOver) return this.#goesOn;
      const mightStay = found === 'silent' && this.#members.has(id) && before?.isLeaving !== true;
      if (!mightStay && (typeof found === 'string' || (found.isLeaving && !found.isDraining) || found.id === node.id))
        continue;
      this.#witness = id;
      this.#isAwaited = typeof found !== 'string' && found.isDraining === true;
      return true;
    }
    return false;
  }

  /** The last witness comes first. If every observer asked every other, a large fleet would stop slowly. */
  get #others(): [id: number, address: Address][] {
    const { peers, node } = this.#host;
    const addresses = new Map(peers.all.map(({ status, address }) => [status.id, address]));
    // Only the leader queries observers. A voter that is no peer has not responded for long.
    for (const server of this.#members.values())
      if (server.role === 'observer' && !addresses.has(server.id)) addresses.set(server.id, addressOf(server));
    const voters = voterIds(node.members.servers);
    const rank = (id: number): number => (peers.get(id)?.status.isLeaving ? 2 : Number(id !== this.#witness));
    return [...addresses]
      .filter(([id]) => id !== node.id && (this.#hadVote || voters.includes(id)))
      .sort(([a], [b]) => rank(a) - rank(b));
  }
}
