import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { createSimulation } from '../../../../src/testing/simulator.ts';
import { Environment } from '../../../simulation/sim/fleet/environment.ts';

export interface RigOptions {
  readonly seed: number;
  readonly voters: number;
  readonly thread?: boolean;
  readonly ensembleId?: string;
  readonly leaderTimeout?: number;
  readonly memoryBudget?: number;
  /** Whether each instance writes a znode about once a second. */
  readonly writes?: boolean;
}

/** A simulated fleet that starts without instances, and the shorthands with which scenarios operate it. */
export class FleetRig extends Environment implements Disposable {
  readonly kernel = this.sim.kernel;
  readonly network = this.sim.network;
  readonly proposals = this.fleet.memberships.proposals;
  readonly acknowledged: string[] = [];

  constructor({ seed, voters, thread, ensembleId, leaderTimeout, memoryBudget, writes }: RigOptions) {
    const ensemble = {
      ensembleId,
      memoryBudget,
      ...(leaderTimeout && { leaderTimeout }),
      snapCount: 200,
      commitLogCount: 50,
      clientPort: undefined,
    };
    super(
      createSimulation({
        seed,
        fleet: { voters },
        servers: 0,
        ensemble,
        threadLatency: thread ? [0.5, 0.5] : undefined,
      }),
    );
    let count = 0;
    if (!writes) return;
    this.sim.spawn(async ({ node, sleep, chance }) => {
      while (node.role !== 'stopped') {
        await node.session.create(`/w-${count++}`, 'x').then(
          ({ path }) => this.acknowledged.push(path),
          () => {},
        );
        await sleep(chance.between(100, 1600));
      }
    });
  }

  /** The target that instances get when they start. */
  set voters(voters: number) {
    this.fleet.settings = { ...this.fleet.settings, voters };
  }

  /** Adds an instance with an empty disk, without starting it. */
  add(address?: string): SimInstance {
    const instance = this.fleet.provision(this.nextId);
    if (address !== undefined) this.fleet.move(instance, address);
    return instance;
  }

  boot({ id }: SimInstance): void {
    this.sim.restart(id);
  }

  crash({ id }: SimInstance, how?: 'process' | 'power'): void {
    this.sim.crash(id, { power: how === 'power' });
  }

  /** Ends an instance for good, and returns the address that it has left. */
  destroy(instance: SimInstance, how?: 'process' | 'power'): string {
    const { id, address } = instance;
    this.crash(instance, how);
    this.sim.removeServer(id);
    return address;
  }

  /** Waits until the fleet is healthy, and checks that every instance has every acknowledged write. */
  async settle(within?: number): Promise<void> {
    await this.fleet.restored(within);
    await this.checkDurable(this.instances, this.acknowledged);
  }

  [Symbol.dispose](): void {
    this.sim.close();
  }
}
