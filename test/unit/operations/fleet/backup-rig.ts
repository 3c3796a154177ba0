import { MemoryStore, useBackups } from './data.ts';
import { FleetRig } from './fleet-rig.ts';

/* A simulated fleet with a store of backups. */

export const linesWith = (rig: FleetRig, text: string): string[] => rig.lines.filter((line) => line.includes(text));
export const ages = (rig: FleetRig): number[] => rig.instances.map(({ node }) => node!.metrics().backupAge);

export function prepare(size: number, restore = false, thread = false) {
  const rig = new FleetRig({ seed: 1, voters: 3, writes: true, thread });
  const store = new MemoryStore();
  for (let i = 0; i < size; i++) rig.add();
  useBackups(rig.sim, { to: store, every: 5000, keep: 2, restore });
  const bootAll = (): void => rig.instances.forEach((instance) => void rig.boot(instance));
  return Object.assign(rig, { store, bootAll });
}

export const stored = ({ store }: { store: MemoryStore }): string[] =>
  [...store.entries.keys()].filter((name) => name.startsWith('backup.'));
