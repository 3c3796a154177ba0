import { Lock } from '../../src/recipes/index.ts';
import { type SimInstance, World, type WorldOptions } from '../sim/fleet/world.ts';

/* Steps that the scenarios of a simulated fleet share. */

/** Returns a fleet whose spares have been up for long enough to get a vote. */
export async function started(size: number, options: Partial<WorldOptions> = {}): Promise<World> {
  const world = new World({ seed: 1, voters: 3, writes: true, ...options });
  for (let i = 0; i < size; i++) world.boot(world.add());
  await world.settle();
  await world.kernel.sleep(2000);
  return world;
}

export const withRole = (world: World, role: string): SimInstance =>
  world.instances.find(({ server }) => server?.role === role)!;

export const within = (world: World, ms: number, condition: () => boolean) =>
  world.kernel.until(condition, ms, () => `${condition}`);

export async function restart(world: World, instance: SimInstance): Promise<void> {
  world.crash(instance);
  world.boot(instance);
  await within(world, 5000, () => instance.isReady);
  await world.kernel.sleep(500);
}

/** Restarts an instance, which then needs about 10 s to synchronise. */
export async function restartFarBehind(world: World, instance: SimInstance): Promise<void> {
  const { node, machine } = world.leader!;
  world.crash(instance);
  const writes = Array.from({ length: 20 }, (_, i) => node!.session.create(`/large-${i}`, new Uint8Array(50_000)));
  await world.kernel.keepRunning(Promise.all(writes));
  world.network.slow(machine.id, instance.machine.id, { bytesPerMs: 100 });
  world.boot(instance);
}

/** Begins a shutdown that a job holds up for as long as it can. */
export async function shutDownSlowly(world: World, { node }: SimInstance): Promise<void> {
  let isRunning = false;
  const job = (): Promise<never> => new Promise(() => (isRunning = true));
  new Lock(node!.session, '/job').run(job).catch(() => {});
  await within(world, 5000, () => isRunning);
  void node!.shutdown();
}
