import type { Simulator } from '../../../src/testing/simulator.ts';
import type { Instance, Stage } from './caller.ts';
import type { Faults } from './faults.ts';

/** The ms between two writes. */
const INTERVAL = 5;

/**
 * In some episodes, keeps the first map under steady load while a distant network client has it open. At every moment a
 * new key is about to be written again, within that client's round trip. The model ignores those keys, but every call
 * must still end and be serializable. Returns the function that ends the load.
 */
export function startLoad(sim: Simulator, instances: readonly Instance[], stage: Stage, faults: Faults): () => void {
  const { root, callers, mix } = stage;
  const client = callers.find(({ instance }) => instance.node === undefined);
  // An expiry takes many seconds, whose load would take long to simulate.
  if (client === undefined || mix.endsSessions || !sim.chance.fork(`load of ${root}`).chance(0.2)) return () => {};
  const { node, sleep } = instances.find((instance) => instance.node !== undefined)!;
  let isOver = false;
  const write = async (): Promise<void> => {
    for (let n = 0; !isOver; n++) {
      // The end of the faults restores the links.
      if (n % 100 === 0) faults.distance(client.instance.id, false);
      node!.session.set(`${root}/m0/load-${n % 2 === 0 ? n + 3 : n}`, `${n}`).catch(() => {});
      await sleep(INTERVAL);
    }
  };
  void write();
  return () => {
    isOver = true;
    sim.heal();
  };
}
