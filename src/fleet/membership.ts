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
import { voterIds } from './policy.ts';
import { type Address, type CopyState, formatAddress, specOf } from './status.ts';
import { Wakeup } from './wakeup.ts';

/** How often a copy that shuts down queries the leader, and how long it waits for there to be one, in ms. */
const HANDOVER_PERIOD = 100;
const ELECTION_WAIT = 3000;

export interface MembershipHost {
  readonly fleet: ResolvedFleet;
  readonly node: EnsembleNode;
  readonly replica: Guided;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The ensemble that the copy has stored. */
  readonly ensemble: EnsembleInfo;
  /** Whether it is one of the first voters and has never served. */
  readonly isNew: boolean;
  readonly client: Address | undefined;
  /** The address of this copy, or a guess while that is unknown. */
  address(): Address;
}

/** The part of a copy that runs alongside its node: it guides the replica, and runs the autopilot on the leader. */
export class Membership {
  readonly #host: MembershipHost;
  readonly #throttle = new LogThrottle();
  #autopilot: Autopilot | null = null;
  #failuresTolerated = 0;
  #guidance = '';
  #isLeaving = false;
  #isNew: boolean;

  constructor(host: MembershipHost) {
    this.#host = host;
    this.#isNew = host.isNew;
    this.update();
  }

  /** Whether the node serves as a member. */
  get isActive(): boolean {
    const { node } = this.#host;
    return node.serving && node.members.servers.some(({ id }) => id === node.id);
  }

  get state(): Omit<CopyState, 'id'> {
    const { node, ensemble } = this.#host;
    const { version, servers } = node.members;
    const autopilot = this.#autopilot;
    const config = version.isZero() ? ensemble.config : configText(servers, version);
    return {
      ensemble: { id: this.ensembleId, config },
      ...(autopilot && { leader: { failuresTolerated: autopilot.failuresTolerated, needed: autopilot.needed } }),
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
    if (isLeader && (hasChanged || !wasLeader)) peers.announce();
    if (hasChanged) node.emit('failuresTolerated', this.#failuresTolerated);
  }

  /** Reports the shutdown to the leader, and waits until that has passed this copy's vote on, if it can. */
  async handOver(signal: AbortSignal): Promise<void> {
    const { node, peers, clock } = this.#host;
    const pause = new Wakeup(clock);
    signal.addEventListener('abort', pause.notify);
    this.#isLeaving = true;
    for (let ledAt = clock.now(); !signal.aborted; await pause.wait(HANDOVER_PERIOD)) {
      const leader = this.#autopilot ?? (await peers.query(node.leaderId))?.leader;
      if (leader !== undefined) {
        if (!leader.needed.includes(node.id)) return;
        ledAt = clock.now();
      } else if (clock.now() - ledAt >= ELECTION_WAIT || !(await peers.reachesMajority(voterIds(node.members.servers))))
        return;
    }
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
    const foreign = peers.all.find(({ status }) => status.ensemble && status.ensemble.id !== this.ensembleId);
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
