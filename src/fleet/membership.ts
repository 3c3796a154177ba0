import type { ServerSpec } from '../api/members.ts';
import type { EnsembleNode } from '../api/node.ts';
import { DataError } from '../model/errors.ts';
import { compareZxid, ZXID_NONE } from '../model/zxid.ts';
import type { Guided } from '../replica/guidance.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger } from '../seams/logger.ts';
import { LogThrottle } from '../util/log-throttle.ts';
import { configText, versionOf } from '../zab/ensemble-config.ts';
import { Autopilot } from './autopilot.ts';
import type { EnsembleInfo } from './ballots.ts';
import type { ResolvedFleet } from './options.ts';
import type { Peers } from './peers.ts';
import { isDispensable } from './policy.ts';
import { type Address, type CopyState, formatAddress, specOf } from './status.ts';
import { Wakeup } from './wakeup.ts';

/** How long a copy that shuts down waits to be replaced, in ms. Its replacement might be dead. */
const HANDOVER_TIMEOUT = 3000;

export interface MembershipHost {
  readonly fleet: ResolvedFleet;
  readonly node: EnsembleNode;
  readonly replica: Guided;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The ensemble that the copy has stored. */
  readonly ensemble: EnsembleInfo;
  readonly isNew: boolean;
  readonly client: Address | undefined;
  /** The address of this copy, or a guess while that is unknown. */
  address(): Address;
}

/** The part of a copy that runs alongside its node: it guides the replica, and runs the autopilot on the leader. */
export class Membership {
  readonly #host: MembershipHost;
  readonly #wakeup: Wakeup;
  readonly #throttle = new LogThrottle();
  #autopilot: Autopilot | null = null;
  #failuresTolerated = 0;
  #guidance = '';
  #isLeaving = false;
  #isNew: boolean;

  constructor(host: MembershipHost) {
    this.#host = host;
    this.#isNew = host.isNew;
    this.#wakeup = new Wakeup(host.clock);
    this.update();
  }

  /** Whether the node serves as a member. */
  get isActive(): boolean {
    return this.#host.node.serving && this.isMember;
  }

  get isMember(): boolean {
    const { node } = this.#host;
    return node.members.servers.some(({ id }) => id === node.id);
  }

  get state(): Omit<CopyState, 'id'> {
    const { node, ensemble } = this.#host;
    const { version, servers } = node.members;
    const config = version.isZero() ? ensemble.config : configText(servers, version);
    return {
      ensemble: { id: this.ensembleId, config },
      ...(this.#autopilot && { leader: { failuresTolerated: this.#autopilot.failuresTolerated } }),
      isLeaving: this.#isLeaving,
    };
  }

  get ensembleId(): string {
    return this.#host.node.ensembleId ?? this.#host.ensemble.id;
  }

  /** Must be called when the node or a peer has changed. */
  update(): void {
    const { node, peers } = this.#host;
    const isLeader = node.serving && node.role === 'leading';
    const wasLeader = this.#autopilot !== null;
    if (isLeader && !wasLeader) this.#autopilot = this.#newAutopilot();
    else if (!isLeader) this.stop();
    this.#isNew &&= !node.serving;
    const before = this.#failuresTolerated;
    const reported = node.serving ? peers.get(node.leaderId)?.status.leader : undefined;
    this.#failuresTolerated = (this.#autopilot ?? reported)?.failuresTolerated ?? 0;
    const hasChanged = this.#failuresTolerated !== before;
    this.#guide();
    this.#reportConflicts();
    this.#wakeup.notify();
    if (isLeader && (hasChanged || !wasLeader)) peers.announce();
    if (hasChanged) node.emit('failuresTolerated', this.#failuresTolerated);
  }

  /** Announces the shutdown, and waits until the leader has removed this member, if it can. */
  async handOver(signal: AbortSignal): Promise<void> {
    const { peers, clock } = this.#host;
    const deadline = clock.now() + HANDOVER_TIMEOUT;
    this.#isLeaving = true;
    peers.announce();
    signal.addEventListener('abort', this.#wakeup.notify);
    while (!this.#canStop && !signal.aborted && clock.now() < deadline) await this.#wakeup.wait(deadline - clock.now());
  }

  get #canStop(): boolean {
    const { node, peers } = this.#host;
    // A leader that has removed itself serves again once its successor leads.
    if (!this.isMember) return node.serving;
    const staying = peers.all.filter(({ status }) => !status.isLeaving).map(({ status }) => status.id);
    return !isDispensable(node.id, node.members.servers, staying);
  }

  stop(): void {
    this.#autopilot?.stop();
    this.#autopilot = null;
  }

  #newAutopilot(): Autopilot {
    const { node, peers, client } = this.#host;
    const self = (): { spec: ServerSpec | undefined; isLeaving: boolean } => ({
      spec: peers.ownAddress && specOf(node.id, peers.ownAddress, client),
      isLeaving: this.#isLeaving,
    });
    return new Autopilot({ ...this.#host, self, changed: () => this.update() });
  }

  #guide(): void {
    const { fleet, node, replica, peers, ensemble } = this.#host;
    const others = peers.all.map(({ status, address }) => specOf(status.id, address));
    const addresses = [specOf(node.id, this.#host.address()), ...others];
    const reported = peers.all.flatMap(({ status: { ensemble } }) =>
      ensemble?.id === this.ensembleId ? ensemble.config : [],
    );
    const config = [...new Set(reported)].reduce((a, b) => (isNewer(b, a) ? b : a), ensemble.config);
    const { name, secret } = fleet;
    const guidance = { isNew: this.#isNew, addresses, config, failuresTolerated: this.#failuresTolerated };
    const before = this.#guidance;
    this.#guidance = JSON.stringify(guidance);
    if (this.#guidance !== before) replica.guide({ ...guidance, name, secret });
  }

  #reportConflicts(): void {
    const { node, peers, fleet, clock, logger } = this.#host;
    const foreign = peers.all.find(({ status }) => status.leader && status.ensemble?.id !== this.ensembleId);
    if (foreign === undefined || node.ensembleId === undefined || !this.#throttle.admits('foreign', clock.now()))
      return;
    const other = `the copy at ${formatAddress(foreign.address)} belongs to ensemble ${foreign.status.ensemble?.id}`;
    const advice = 'Stop the copies of one of them and empty their directories';
    const text = `two ensembles have the name ${fleet.name}: ${other}, and this one to ${this.ensembleId}. ${advice}`;
    logger('error', text, { server: node.id });
    node.emit('dataError', new DataError('FOREIGN', text));
  }
}

const isNewer = (a: string, b: string): boolean =>
  compareZxid(versionOf(a) ?? ZXID_NONE, versionOf(b) ?? ZXID_NONE) > 0;
