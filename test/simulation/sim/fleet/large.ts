import { fleetOverview } from '../../../../src/operations/admin/fleet-overview.ts';
import { fleetOf } from '../../../../src/operations/fleet/autopilot-service.ts';
import type { OwnRunOptions } from '../../../../src/testing/explore/run.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import { Environment } from './environment.ts';

/** The longest period of anything that an idle instance does, in ms. */
export const IDLE_TIME = 20_000;
/** Each phase must end with a healthy fleet within this many ms. */
const BOUND = 30_000;

/**
 * Takes a fleet of `size` instances, at least 10, through its life: the founding, idleness, the loss of its leader and
 * of a tenth of its instances, their replacement, and a hand-over. Counts the time and the connections of each phase.
 */
export const largeFleet = (size: number) => (): OwnRunOptions => ({
  simulation: { fleet: true, servers: 0, ensemble: { clientPort: undefined } },
  faults: false,
  start: async () => {},
  scenario: (sim) => live(new Environment(sim), size),
});

async function live(env: Environment, size: number): Promise<Map<string, number>> {
  const { sim, fleet } = env;
  const { kernel, network, chance } = sim;
  const acknowledged: string[] = [];
  const counts = new Map<string, number>();
  const tenth = Math.floor(size / 10);
  const add = (count: number): void => {
    for (let i = 0; i < count; i++) sim.addServer({ id: env.nextId });
  };
  const observers = (): SimInstance[] => chance.shuffle(env.instances.filter(({ node }) => node?.role === 'observing'));
  const phase = async (name: string, begin: () => unknown): Promise<void> => {
    const [since, { connections, bytes }] = [kernel.now, { ...network.traffic }];
    await begin();
    await fleet.restored(BOUND);
    await env.checkDurable(fleet.instances, acknowledged);
    counts.set(`${name}, ms`, Math.round(kernel.now - since));
    counts.set(`${name}, connections`, network.traffic.connections - connections);
    counts.set(`${name}, kB`, Math.round((network.traffic.bytes - bytes) / 1000));
    const writes = env.instances.slice(0, tenth).map(({ node }) => node!.session.create(`/${name}-${node!.id}`));
    acknowledged.push(...(await kernel.keepRunning(Promise.all(writes))).map(({ path }) => path));
  };
  await phase('founding', () => add(size));
  const [{ epoch }, { proposals }] = [env, fleet.memberships];
  const changes = proposals.length;
  await phase('idle', () => kernel.sleep(IDLE_TIME));
  if (env.epoch !== epoch || proposals.length !== changes) throw new Violation('Calm', 'an idle fleet has changed');
  await phase('overview', async () => {
    const host = observers()[0].host!;
    const { state, instances } = await kernel.keepRunning(fleetOverview(host, fleetOf(host)!, true));
    const healthy = instances.filter(({ problems }) => problems?.length === 0).length;
    if (healthy !== size) throw new Violation('Visible', `an observer sees ${healthy} healthy instances (${state})`);
  });
  await phase('leader lost', () => {
    const { id } = fleet.leader!;
    sim.crash(id, { power: true });
    sim.removeServer(id);
  });
  await phase('a tenth lost', () => {
    for (const instance of observers().slice(0, tenth)) sim.removeServer(instance.id);
  });
  await phase('replaced', () => add(tenth + 1));
  await phase('hand-over', async () => {
    const { id } = fleet.leader!;
    await sim.shutdown(id);
    sim.removeServer(id);
  });
  return counts;
}
