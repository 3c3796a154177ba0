import type { ServerSpec } from '../../api/members.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import type { AssembledNode } from '../../assembly/assemble.ts';
import { silent } from '../../client/session/listeners.ts';
import type { EnsembleInfo } from '../../operations/fleet/ballots.ts';
import { FIRST_VERSION } from '../../operations/fleet/bootstrap.ts';
import { FleetMembership, type MembershipHost } from '../../operations/fleet/membership.ts';
import type { PeerInstance } from '../../operations/fleet/peers.ts';
import { addressOf } from '../../operations/fleet/status.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemRandom } from '../../seams/system-clock.ts';
import { type ResolvedFleet, resolveFleet } from '../../server/options/fleet.ts';
import { withFleetDefaults } from '../../server/options/forms.ts';
import { configText } from '../../zab/ensemble-config.ts';
import { newEnsembleId } from '../../zab/identity.ts';
import { LOOPBACK } from './loopback-port.ts';

/** In ms. A test waits this long for the replacement of a voter. */
const REPLACE_AFTER = 200;

interface Presence {
  readonly id: number;
  readonly isRunning: boolean;
  readonly isIsolated: boolean;
}

/** Throws BAD_OPTIONS. */
export const testFleetOptions = (voters: number): ResolvedFleet =>
  resolveFleet({ discover: LOOPBACK, voters, replaceAfter: REPLACE_AFTER }, () => {});

/**
 * Takes the place of discovery and of the founding: all instances begin as members, and read each other's state
 * directly. The rest is that of a real fleet.
 */
export class MemoryFleet {
  readonly #fleet: ResolvedFleet;
  readonly #servers: readonly ServerSpec[];
  readonly #clock: Clock;
  readonly #ensemble: EnsembleInfo;
  readonly #memberships = new Map<Presence, FleetMembership>();
  /** What each running instance has last announced. */
  #announced: (PeerInstance & { readonly from: Presence })[] = [];
  #isUpdateDue = false;

  constructor(fleet: ResolvedFleet, servers: readonly ServerSpec[], clock: Clock, id = newEnsembleId(systemRandom())) {
    this.#fleet = fleet;
    this.#servers = servers;
    this.#clock = clock;
    this.#ensemble = { id, config: configText(servers, FIRST_VERSION) };
  }

  optionsOf(options: PortableNodeOptions): PortableNodeOptions {
    const founded = { reconfigEnabled: true, ensembleId: this.#ensemble.id, configVersion: FIRST_VERSION };
    return { ...withFleetDefaults(options, false), ...founded };
  }

  /** Makes a node that has not started the current one of its instance. */
  attach(instance: Presence, { node, guided }: AssembledNode): FleetMembership {
    const spec = this.#specOf(instance);
    const former = this.#memberships.get(instance);
    former?.stop();
    const membership = new FleetMembership({
      node,
      replica: guided!,
      fleet: this.#fleet,
      clock: this.#clock,
      ensemble: this.#ensemble,
      peers: this.#peersOf(instance),
      logger: silent,
      drained: () => this.changed(),
      isNew: former === undefined && spec.role !== 'observer',
      client: spec.client as MembershipHost['client'],
      address: () => addressOf(spec),
    });
    this.#memberships.set(instance, membership);
    return membership;
  }

  /** Must be called when an instance or the network has changed. */
  changed(): void {
    if (this.#isUpdateDue) return;
    this.#isUpdateDue = true;
    this.#clock.defer(() => {
      this.#isUpdateDue = false;
      const running = [...this.#memberships].filter(([{ isRunning }]) => isRunning);
      this.#announced = running.map(([from, { state }]) => {
        const spec = this.#specOf(from);
        const [address, client] = [addressOf(spec), spec.client as MembershipHost['client']];
        const status = { ...state, ...address, client, id: from.id, run: 0, seq: 0, known: [] };
        return { from, address, status, heardAt: this.#clock.now() };
      });
      for (const [, membership] of running) membership.update();
    });
  }

  #specOf({ id }: Presence): ServerSpec {
    return this.#servers.find((server) => server.id === id)!;
  }

  #peersOf(self: Presence): MembershipHost['peers'] {
    const reached = (): PeerInstance[] =>
      this.#announced.filter(({ from }) => from !== self && !from.isIsolated && !self.isIsolated);
    const get = (id: number | undefined): PeerInstance | undefined => reached().find(({ status }) => status.id === id);
    return {
      get all() {
        return reached();
      },
      ownAddress: addressOf(this.#specOf(self)),
      get,
      announce: () => this.changed(),
      incompatible: [],
      probe: async ({ port }) => reached().find(({ address }) => address.port === port)?.status ?? 'absent',
    };
  }
}
