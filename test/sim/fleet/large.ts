import { fleetOverview } from '../../../src/admin/fleet-overview.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import { type FleetResult, resultOf } from './run.ts';
import { type SimInstance, World } from './world.ts';

/** The longest period of anything that an idle instance does, in ms. */
export const IDLE_TIME = 20_000;
/** Each phase must end with a healthy fleet within this many ms. */
const BOUND = 30_000;

/**
 * Takes a fleet of `size` instances, at least 10, through its life: the founding, idleness, the loss of its leader and
 * of a tenth of its instances, their replacement, and a hand-over. Counts the time and the connections of each phase.
 */
export async function runLarge(seed: number, size: number, storyLines = 60): Promise<FleetResult> {
  using world = new World({ seed, voters: 3 });
  const { kernel, network, chance } = world;
  const counts = new Map<string, number>();
  const tenth = Math.floor(size / 10);
  const add = (count: number): void => {
    for (const instance of Array.from({ length: count }, () => world.add())) world.boot(instance);
  };
  const observers = (): SimInstance[] =>
    chance.shuffle(world.instances.filter(({ node }) => node?.role === 'observing'));
  const phase = async (name: string, begin: () => unknown): Promise<void> => {
    const [since, { connections, bytes }] = [kernel.now, { ...network.traffic }];
    await begin();
    await world.settle(BOUND);
    counts.set(`${name}, ms`, Math.round(kernel.now - since));
    counts.set(`${name}, connections`, network.traffic.connections - connections);
    counts.set(`${name}, kB`, Math.round((network.traffic.bytes - bytes) / 1000));
    const writes = world.instances.slice(0, tenth).map(({ node }) => node!.session.create(`/${name}-${node!.id}`));
    world.acknowledged.push(...(await kernel.keepRunning(Promise.all(writes))).map(({ path }) => path));
  };
  const life = async (): Promise<void> => {
    await phase('founding', () => add(size));
    const { epoch, proposals } = world;
    const changes = proposals.length;
    await phase('idle', () => kernel.sleep(IDLE_TIME));
    if (world.epoch !== epoch || proposals.length !== changes) throw new Violation('Calm', 'an idle fleet has changed');
    await phase('overview', async () => {
      const host = observers()[0].host!;
      const { state, instances } = await kernel.keepRunning(fleetOverview(host, host.fleet()!, true));
      const healthy = instances.filter(({ problems }) => problems?.length === 0).length;
      if (healthy !== size) throw new Violation('Visible', `an observer sees ${healthy} healthy instances (${state})`);
    });
    await phase('leader lost', () => world.destroy(world.leader!, 'power'));
    await phase('a tenth lost', () => {
      for (const instance of observers().slice(0, tenth)) world.destroy(instance);
    });
    await phase('replaced', () => add(tenth + 1));
    await phase('hand-over', async () => {
      const leader = world.leader!;
      await kernel.keepRunning(leader.node!.shutdown());
      world.destroy(leader);
    });
  };
  return await resultOf(world, life(), counts, size, storyLines);
}
