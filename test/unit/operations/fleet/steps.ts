import { Lock } from '../../../../src/recipes/index.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { FleetRig, type RigOptions } from './fleet-rig.ts';

/* Steps that the scenarios of a simulated fleet share. */

/** Returns a fleet whose spares have been up for long enough to get a vote. */
export async function started(size: number, options: Partial<RigOptions> = {}): Promise<FleetRig> {
  const rig = new FleetRig({ seed: 1, voters: 3, writes: true, ...options });
  for (let i = 0; i < size; i++) rig.boot(rig.add());
  await rig.settle();
  await rig.kernel.sleep(2000);
  return rig;
}

export const withRole = (rig: FleetRig, role: string): SimInstance =>
  rig.instances.find(({ server }) => server?.role === role)!;

export const within = (rig: FleetRig, ms: number, condition: () => boolean) =>
  rig.kernel.until(condition, ms, () => `${condition}`);

export async function restart(rig: FleetRig, instance: SimInstance): Promise<void> {
  rig.crash(instance);
  rig.boot(instance);
  await within(rig, 5000, () => instance.isReady);
  await rig.kernel.sleep(500);
}

/** Restarts an instance, which then needs about 10 s to synchronise. */
export async function restartFarBehind(rig: FleetRig, instance: SimInstance): Promise<void> {
  const { node, machine } = rig.leader!;
  rig.crash(instance);
  const writes = Array.from({ length: 20 }, (_, i) => node!.session.create(`/large-${i}`, new Uint8Array(50_000)));
  await rig.kernel.keepRunning(Promise.all(writes));
  rig.network.slow(machine.id, instance.id, { bytesPerMs: 100 });
  rig.boot(instance);
}

/** Begins a shutdown that a job holds up for as long as it can. */
export async function shutDownSlowly(rig: FleetRig, { node }: SimInstance): Promise<void> {
  let isRunning = false;
  const job = (): Promise<never> => new Promise(() => (isRunning = true));
  new Lock(node!.session, '/job').run(job).catch(() => {});
  await within(rig, 5000, () => isRunning);
  void node!.shutdown();
}
