import type { Sockets } from '../../../../src/seams/sockets.ts';
import type { BackupSettings } from '../../../../src/server/options/backups.ts';
import { type Launch, SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { ProbeFanOut } from '../../../../src/testing/probes/fan-out.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import type { PastFile } from '../../scenarios/past.ts';
import type { BackupRules, Owner } from './rules.ts';
import type { SimStore } from './store.ts';

/** What the sites of a run share. */
export interface World {
  readonly sim: Simulator;
  readonly store: SimStore;
  readonly rules: BackupRules;
  /** The unused server ids. */
  readonly ids: number[];
}

export interface SiteOptions {
  readonly owner: Owner;
  readonly name: string;
  readonly voters: number;
  readonly backups: Omit<BackupSettings, 'to'>;
}

/** The most by which a wall clock is wrong, in ms. */
const SKEW = 1000;

/**
 * The instances that one DNS name lists. They run outside the simulation's own fleet, whose checks know one history.
 */
export class Site {
  instances: readonly SimInstance[] = [];
  /** What the instances have logged. */
  readonly lines: string[] = [];
  /** Another site that discovery lists too. */
  peer: Site | undefined;
  #writes = 0;

  constructor(
    readonly world: World,
    readonly options: SiteOptions,
  ) {}

  get serves(): boolean {
    return this.instances.every(({ isReady, node }) => isReady && node!.serving);
  }

  /** The instances that have data of an ensemble. */
  get holders(): SimInstance[] {
    return this.instances.filter((instance) => this.world.rules.holders.has(instance));
  }

  /** Starts an instance whose disk has only these files. */
  add(files: readonly PastFile[] = []): void {
    const { sim, rules, ids } = this.world;
    const fleet = sim.fleet!;
    const { id, setup } = fleet.provision(ids.pop());
    sim.removeServer(id);
    const probes = new ProbeFanOut([
      { stopped: (_id, error) => error && sim.kernel.fail(new Violation('KeepsRunning', `server ${id}: ${error}`)) },
    ]);
    const instance: SimInstance = new SimInstance(
      { ...setup, probes },
      {
        launch: () => this.#launch(instance),
        decided: (_, own) => rules.decided(instance, own.ensembleId!),
        opened() {},
      },
    );
    probes.add(rules.probeOf(instance, this.options.owner));
    fleet.move(instance);
    instance.placement = id;
    instance.machine.jumpWall(sim.chance.between(-SKEW, SKEW));
    for (const [name, content] of files) instance.disk.put(`/data/${name}`, content);
    this.instances = [...this.instances, instance];
    instance.start();
  }

  /** Starts empty instances until there is one for each vote. */
  fill(): void {
    while (this.instances.length < this.options.voters) this.add();
  }

  /** Destroys instances with their disks. */
  lose(victims = this.instances): void {
    for (const victim of victims) {
      this.#crash(victim);
      this.world.sim.kernel.note(victim.id, 'loses its disk');
      this.world.rules.lost(victim);
    }
    this.instances = this.instances.filter((instance) => !victims.includes(instance));
  }

  async reboot(instance: SimInstance): Promise<void> {
    const { sim } = this.world;
    this.#crash(instance);
    await sim.advance(sim.chance.between(1, 2000));
    instance.start();
  }

  /** Tries to create a znode that names its owner, and that no other state has. */
  write(): void {
    const node = this.instances.find(({ isReady, node }) => isReady && node!.serving)?.node;
    node?.session.create(`/${this.options.owner}-${node.id}-${++this.#writes}`, '').catch(() => {});
  }

  #crash(instance: SimInstance): void {
    const { network, chance } = this.world.sim;
    const how = chance.chance(0.2) ? 'power' : 'process';
    network.crashed(instance.machine, how);
    instance.crash(how);
  }

  #launch(instance: SimInstance): Launch {
    const { owner, name, voters, backups } = this.options;
    const isEmptied = owner === 'production' && this.world.rules.mayStartEmpty;
    const { sockets, machine } = instance.setup;
    const lookup: Sockets['lookup'] = (host, done) => {
      if (host !== 'app') return sockets.lookup(host, done);
      const all = [...this.instances, ...(this.peer?.instances ?? [])].map(({ address }) => address);
      machine.after(1, 'lookup', () => done(null, all[0], all));
    };
    return {
      settings: { discover: 'app', secret: 'secret', name, voters },
      sockets: { ...sockets, lookup },
      backups: { ...backups, ...(isEmptied && { restore: false }), to: this.world.store.clientOf(instance) },
      logger: (_level, text) => {
        this.lines.push(text);
        this.world.rules.logged(text);
      },
    };
  }
}
