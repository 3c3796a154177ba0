import { abortError } from '../../client/session/calls.ts';
import { Wakeup } from '../../io/async/wakeup.ts';
import type { LocalNode } from '../../server/node/ensemble-node.ts';
import { StartReport } from '../../server/node/start-report.ts';
import type { ResolvedFleet } from '../../server/options/fleet.ts';
import { Claimant } from './claim.ts';
import { findEnsemble, type Start, verifyId } from './founding.ts';
import type { InstanceHost } from './instance-host.ts';
import { InstanceLifecycle } from './instance-states.ts';
import { abandon, createMember, join } from './joining.ts';
import { type InstanceParts, Presence } from './presence.ts';
import { waitReason } from './wait-reasons.ts';

/*
 * A *fleet* is an ensemble of identical *instances*, which have no configured ids or members and find each other on a
 * discovery port. This file takes one instance through the states of instance-states.ts. The work of each state returns
 * what the next one needs: a `Claim`, an ensemble, and a `Member`.
 */

/** How often a start looks again without having been woken, in ms. */
const START_PERIOD = 500;

/** Starts one instance of a fleet, and resolves once it serves as a member. */
export function startInstance(fleet: ResolvedFleet, host: InstanceHost): Promise<LocalNode> {
  return new Instance(fleet, host).start();
}

class Instance {
  readonly #parts: InstanceParts;
  readonly #claimant: Claimant;
  /** Wakes the start. */
  readonly #progress: Wakeup;
  readonly #report: StartReport;
  /** Set when the state `claiming` has ended. */
  #presence: Presence | undefined;
  #released: Promise<void> | undefined;

  constructor(fleet: ResolvedFleet, host: InstanceHost) {
    const { clock, logger } = host;
    this.#parts = { fleet, host, logger, life: new InstanceLifecycle() };
    this.#claimant = new Claimant(fleet, host, logger);
    this.#progress = new Wakeup(clock);
    this.#report = new StartReport(fleet.name, clock, logger);
  }

  async start(): Promise<LocalNode> {
    const { signal } = this.#parts.host;
    const aborted = (): void => {
      this.#claimant.abortWait();
      this.#progress.notify();
    };
    signal?.addEventListener('abort', aborted);
    try {
      return await this.#run().finally(() => this.#report.end());
    } catch (error) {
      await this.#presence?.member?.node.stop();
      await this.#close();
      throw signal?.aborted ? abortError(signal, undefined, 'not-done') : error;
    } finally {
      signal?.removeEventListener('abort', aborted);
    }
  }

  async #run(): Promise<LocalNode> {
    const { life } = this.#parts;
    this.#report.follow(() => this.#claimant.waitReason);
    const claim = await this.#claimant.claim();
    life.enter(claim.hasStoredId ? 'verifying' : 'searching');
    const presence = new Presence(this.#parts, claim, this.#progress.notify);
    this.#presence = presence;
    const start: Start = { ...this.#parts, ...claim, presence, next: () => this.#next() };
    this.#report.follow(() => waitReason(start));
    if (claim.hasStoredId) {
      await verifyId(start);
      life.enter('searching');
      // The other instances can now associate the id with this address.
      presence.peers.announce();
    }
    for (;;) {
      const ensemble = await findEnsemble(start);
      life.enter('joining');
      const member = createMember(start, ensemble, () => this.#nodeEnded());
      life.enter(await join(start, member, this.#progress.notify));
      if (life.state === 'serving') return member.node;
      await abandon(start, member);
      life.enter('searching');
    }
  }

  async #next(): Promise<void> {
    await this.#progress.wait(START_PERIOD);
    this.#parts.host.signal?.throwIfAborted();
  }

  /** An instance outlives only the node of an ensemble that it abandons. */
  #nodeEnded(): Promise<void> {
    return this.#parts.life.state === 'abandoning' ? Promise.resolve() : this.#close();
  }

  #close(): Promise<void> {
    if (this.#released !== undefined) return this.#released;
    this.#parts.life.enter('closed');
    this.#presence?.stop();
    this.#released = this.#claimant.release();
    return this.#released;
  }
}
