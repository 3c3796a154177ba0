import Long from 'long';
import type { EnsembleNode } from '../../api/node.ts';
import type { Session, SessionOptions } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { formatZxid, type LongInput } from '../../base/model/zxid.ts';
import { setTimeout } from '../../base/util/host-timers.ts';
import { optionError } from '../../base/validation/values.ts';
import { badArgument, checkedLong } from '../../client/session/arguments.ts';
import type { MemoryNetwork } from '../../io/transport/memory.ts';
import { voterIds } from '../../operations/fleet/policy.ts';
import type { TestEnsemble } from './api.ts';
import { atMost } from './at-most.ts';
import { isAtRest } from './at-rest.ts';
import type { MemoryFleet } from './fleet.ts';
import { LOOPBACK, type LoopbackPort } from './loopback-port.ts';
import type { Member, MemberEvents } from './member.ts';

/** How long `close` waits for the jobs of recipes to end, before and after it interrupts them, in ms. */
const DRAIN_TIMEOUT = 250;
/** How often to look for an answer of the autopilot, in ms. */
const POLL_PERIOD = 10;

export interface EnsembleParts {
  /** Undefined with the option `transport`. */
  readonly network: MemoryNetwork | undefined;
  readonly fleet: MemoryFleet | undefined;
  /** Empty without the option `clientPorts`. */
  readonly ports: readonly LoopbackPort[];
  members(events: MemberEvents): Member[];
}

/** The implementation of {@link TestEnsemble}. */
export class MemoryEnsemble implements TestEnsemble {
  readonly #parts: EnsembleParts;
  readonly #members: readonly Member[];
  /** Called at the next change of any member. */
  #waiting: (() => void)[] = [];
  /** The end of the stops and restarts that are in progress. They run one at a time. */
  #lifecycle: Promise<unknown> = Promise.resolve();
  /** Whether nothing has changed since the ensemble last settled. */
  #isUnchanged = false;
  #closed: Promise<void> | null = null;
  /** The unhandled errors of listeners. `close` rejects with the first, so that the right test fails. */
  readonly #listenerErrors: unknown[] = [];

  constructor(parts: EnsembleParts) {
    this.#parts = parts;
    this.#members = parts.members({
      changed: () => this.#changed(),
      listenerFailed: (error) => {
        this.#listenerErrors.push(error);
        // A test runner reports this even if the test hangs, or never closes the ensemble.
        void Promise.reject(error);
      },
    });
  }

  async start(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.start()));
    if (this.#parts.fleet !== undefined) await this.#settled();
  }

  get nodes(): EnsembleNode[] {
    return this.#members.map(({ node }) => node);
  }

  get connectString(): string {
    const { ports } = this.#parts;
    if (ports.length === 0) throw optionError('clientPorts', 'must be true for a connect string');
    return ports.map(({ number }) => `${LOOPBACK}:${number}`).join(',');
  }

  node(id: number): EnsembleNode {
    return this.#member(id).node;
  }

  async leader(): Promise<EnsembleNode> {
    return (await this.#quorum())[0].node;
  }

  async followers(): Promise<EnsembleNode[]> {
    const nodes = (await this.#quorum()).map(({ node }) => node);
    // An instance also follows while it waits to become a member again.
    const votes = (id: number): boolean =>
      this.#parts.fleet === undefined || voterIds(nodes[0].members.servers).includes(id);
    return nodes.filter(({ id, role }) => role === 'following' && votes(id));
  }

  async openSession(options?: SessionOptions): Promise<Session> {
    const nodes = (await this.#quorum()).map(({ node }) => node);
    return (nodes.find(({ role }) => role === 'following') ?? nodes[0]).openSession(options);
  }

  async expire(session: Pick<Session, 'id'> | LongInput | Uint8Array): Promise<void> {
    const id = sessionIdOf(session);
    let [leader] = await this.#quorum();
    if (!leader.hasSession(id))
      throw new ZabError('UNKNOWN_SESSION', `UNKNOWN_SESSION: session ${formatZxid(id)} has ended, or never existed`);
    while (leader.hasSession(id)) {
      leader.expire(id);
      [leader] = await this.#quorum();
    }
    // The other nodes might have completed their syncs before the leader committed the request.
    await this.#settled();
  }

  async stop(id: number): Promise<void> {
    const member = this.#member(id);
    await this.#inTurn(() => member.stop());
    await this.#settled();
  }

  async restart(id: number): Promise<EnsembleNode> {
    const member = this.#member(id);
    let started!: Promise<void>;
    const node = await this.#inTurn(async () => {
      await member.stop();
      this.#checkOpen();
      member.renew();
      started = member.start().catch((error: unknown) => {
        if ((error as ZabError).code !== 'NODE_STOPPED') throw error;
      });
      return member.node;
    });
    // Without a quorum the start stays pending, so only its failure matters.
    const settled = this.#settled();
    await Promise.race([settled, started.then(() => settled)]);
    return node;
  }

  async isolate(id: number): Promise<void> {
    const member = this.#member(id);
    const { network } = this.#parts;
    if (network === undefined)
      throw optionError(
        'transport',
        'isolate cannot cut a custom transport, so nothing was cut. Use stop, or createSimulation',
      );
    member.isIsolated = true;
    for (const other of this.#members) if (other !== member) network.cut(id, other.id);
    this.#changed();
    await this.#settled();
  }

  async heal(): Promise<void> {
    this.#checkOpen();
    for (const member of this.#members) member.isIsolated = false;
    this.#parts.network?.heal();
    this.#changed();
    await this.#settled();
  }

  close(): Promise<void> {
    // Deferred, because the listener of an aborted recipe can call this again.
    this.#closed ??= Promise.resolve().then(async () => {
      this.#changed();
      await this.#endRecipes('drain');
      await this.#endRecipes('interrupt');
      // The leader first, because its handover would wait for followers that have stopped.
      await this.#members.find(({ node }) => node.role === 'leading')?.stop();
      await Promise.all(this.#members.map((member) => member.stop()));
      await Promise.all(this.#parts.ports.map((port) => port.close()));
      if (this.#listenerErrors.length > 0) throw this.#listenerErrors[0];
    });
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Ends the recipes while the quorum still exists, which they need to finish without an error. */
  async #endRecipes(step: 'drain' | 'interrupt'): Promise<void> {
    await atMost(DRAIN_TIMEOUT, Promise.all(this.#members.map((member) => member.endRecipes(step))));
  }

  #checkOpen(): void {
    if (this.#closed !== null) throw new ZabError('NODE_STOPPED', 'NODE_STOPPED: the test ensemble is closed');
  }

  #member(id: number): Member {
    this.#checkOpen();
    const member = this.#members.find((candidate) => candidate.id === id);
    if (member !== undefined) return member;
    const given = typeof id === 'number' ? id : `a value of type ${typeof id}`;
    throw badArgument(`the node id must be a number from 1 to ${this.#members.length}, not ${given}`);
  }

  #inTurn<T>(step: () => Promise<T>): Promise<T> {
    const done = this.#lifecycle.then(step);
    this.#lifecycle = done.catch(() => {});
    return done;
  }

  #changed(): void {
    this.#isUnchanged = false;
    this.#parts.fleet?.changed();
    for (const wake of this.#waiting.splice(0)) wake();
  }

  /** The settled quorum, with its leader first. Rejects if there is none. */
  async #quorum(): Promise<Member[]> {
    const quorum = await this.#settled();
    this.#checkOpen();
    if (quorum.length > 0) return quorum;
    const idsOf = (test: (member: Member) => boolean): string =>
      this.#members.flatMap((member) => (test(member) ? member.id : [])).join(', ') || 'none';
    const why = `stopped: ${idsOf(({ isRunning }) => !isRunning)}; isolated: ${idsOf(({ isIsolated }) => isIsolated)}`;
    throw new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: the test ensemble has no quorum (${why})`);
  }

  /** Resolves with the members that serve, the leader first. Empty if no quorum is possible, or after `close`. */
  async #settled(): Promise<Member[]> {
    while (this.#closed === null) {
      const lifecycle = this.#lifecycle;
      await lifecycle;
      let hasChanged = false;
      const changed = new Promise<void>((resolve) =>
        this.#waiting.push(() => {
          hasChanged = true;
          resolve();
        }),
      );
      if (this.#closed !== null) break;
      const quorum = settledQuorum(this.#members);
      if (quorum !== null && !(await this.#autopilotRests(quorum, () => hasChanged))) continue;
      if (quorum === null || !(await Promise.race([areSynced(quorum), changed]))) await changed;
      else if (!hasChanged && lifecycle === this.#lifecycle) {
        this.#isUnchanged = true;
        // End the holds of the members outside the quorum now, so that a test need not wait half a session timeout for
        // their leases to lapse.
        for (const member of this.#members) if (!quorum.includes(member)) member.withdrawLeases();
        return quorum;
      }
    }
    return [];
  }

  /** Waits until the autopilot, if there is one, has nothing to do. False if a member changes first. */
  async #autopilotRests(quorum: readonly Member[], hasChanged: () => boolean): Promise<boolean> {
    if (this.#parts.fleet === undefined || quorum.length === 0 || this.#isUnchanged) return true;
    const ids = quorum.map(({ id }) => id);
    for (let answer = quorum[0].inquire(); !hasChanged();) {
      const health = answer();
      if (health === undefined) await new Promise<void>((resolve) => setTimeout(resolve, POLL_PERIOD));
      else if (isAtRest(health, ids)) return true;
      else answer = quorum[0].inquire();
    }
    return false;
  }
}

/** The members that serve, the leader first; null while the role of any member has yet to change. */
function settledQuorum(members: readonly Member[]): Member[] | null {
  const running = members.filter(({ isRunning }) => isRunning);
  const connected = running.filter(({ isIsolated }) => !isIsolated);
  const alone = running.filter(({ isIsolated }) => isIsolated).map((member) => [member]);
  const quorum = [connected, ...alone].find(isQuorum) ?? [];
  if (running.some((member) => !quorum.includes(member) && member.node.role !== 'looking')) return null;
  if (quorum.length === 0) return [];
  const leader = quorum.find(({ node }) => node.role === 'leading');
  if (leader === undefined || !quorum.every(({ node }) => node.serving && node.leaderId === leader.id)) return null;
  return [leader, ...quorum.filter((member) => member !== leader)];
}

/** Whether the group has a majority of the voters in the newest membership that it knows. */
function isQuorum(group: readonly Member[]): boolean {
  const [newest] = group.map(({ node }) => node.members).sort((a, b) => b.version.compare(a.version));
  const voters = newest?.servers.filter(({ role }) => role !== 'observer') ?? [];
  return voters.filter(({ id }) => group.some((member) => member.id === id)).length > voters.length / 2;
}

/** Confirms the leader and brings every member up to date. False if a member has stopped serving meanwhile. */
async function areSynced(members: readonly Member[]): Promise<boolean> {
  try {
    await Promise.all(members.map(({ node }) => node.sync()));
    return true;
  } catch (error) {
    if (error instanceof ZabError && (error.code === 'CONNECTION_LOSS' || error.code === 'NODE_STOPPED')) return false;
    throw error;
  }
}

function sessionIdOf(session: Pick<Session, 'id'> | LongInput | Uint8Array): Long {
  if (ArrayBuffer.isView(session) && session.length === 8) return Long.fromBytesBE([...session], true);
  const isSession = typeof session === 'object' && session !== null && 'id' in session;
  return checkedLong('the id of the session to expire', isSession ? session.id : (session as LongInput));
}
