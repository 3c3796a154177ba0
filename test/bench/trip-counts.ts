import { createSimulation } from 'zab-ensemble/testing';
import { type Prepare, procedures, type Span } from './trip-calls.ts';

/*
 * Counts the one-way messages and the disk syncs that lie one after the other on the path of a call. Computation takes no
 * time in the simulator, so in a run in which only messages take time, a call's duration is their number.
 */

/** The delay that is switched on, and the other one, in ms. */
const UNIT = 5;
const TINY = 0.002;

/** Where the caller is, in a fleet with its defaults. */
export const PLACES = {
  leader: { voters: 3, servers: 3 },
  follower: { voters: 3, servers: 3 },
  'follower after 15 s of silence': { voters: 3, servers: 3 },
  observer: { voters: 3, servers: 4 },
  'follower of five': { voters: 5, servers: 5 },
  'connect to a follower': { voters: 3, servers: 3 },
};
export type Place = keyof typeof PLACES;

export interface Trips {
  readonly messages: number;
  readonly syncs: number;
}

export async function countTrips(prepare: Prepare, place: Place): Promise<Trips> {
  return {
    messages: await count(prepare, place, UNIT, TINY),
    syncs: await count(prepare, place, TINY, UNIT),
  };
}

async function count(prepare: Prepare, place: Place, way: number, disk: number): Promise<number> {
  const { voters, servers } = PLACES[place];
  const delays = { latency: [way, way], diskLatency: [disk, disk] } as const;
  const sim = createSimulation({ seed: 1, fleet: { voters }, servers, ensemble: { procedures }, ...delays });
  try {
    await sim.start();
    const withRole = (role: string): number[] => sim.servers.filter((id) => sim.node(id).role === role);
    await sim.until(() => withRole('following').length === voters - 1);
    await sim.advance(1000);
    const [follower, elsewhere] = withRole('following');
    const node = sim.node(
      place === 'leader' ? sim.leader! : place === 'observer' ? withRole('observing')[0] : follower,
    );
    const remote = place.startsWith('connect') ? await sim.connect({ servers: [follower] }) : undefined;
    const now = (): number => sim.now;
    const after = (steps: number): Promise<void> => new Promise((resolve) => sim.clock.setTimer(steps * UNIT, resolve));
    const stage = { session: remote ?? node.session, source: remote ?? node, other: sim.node(elsewhere).session };
    const call = await sim.run(
      Promise.resolve(prepare({ ...stage, leader: sim.node(sim.leader!).session, now, after })),
    );
    const timed = async (): Promise<number> => {
      const begin = now();
      const { from = begin, to = now() }: Span = Object(await call());
      return to - from;
    };
    // The first calls create the recipe's znodes. The pauses differ, so that no call keeps meeting a ping.
    const times: number[] = [];
    for (let i = 0; i < 5; i++) {
      await sim.advance((place.endsWith('silence') && i >= 2 ? 15_000 : 500) + 13 * i);
      times.push(await sim.run(timed()));
    }
    return Math.round(times.slice(2).sort((a, b) => a - b)[1] / UNIT);
  } finally {
    sim.close();
  }
}
