import type { Simulator } from '../../../../src/testing/simulator.ts';
import type { Chance } from '../../../../src/testing/time/chance.ts';
import type { Ailment, LastingFaults, Reach } from './lasting-faults.ts';
import type { Writers } from './writers.ts';

/** What a situation is drawn for. */
export interface Scene {
  readonly sim: Simulator;
  readonly chance: Chance;
  readonly faults: LastingFaults;
  readonly writers: Writers;
  /** The server that leads, or any voter if none does. */
  readonly leader: number;
  /** The other voters, in random order. */
  readonly others: readonly number[];
  /** The size of a quorum. */
  readonly quorum: number;
}

/** A way to leave a quorum connected. */
export interface Situation {
  readonly name: string;
  /** The numbers of voters to draw from. */
  readonly voters: readonly number[];
  /** Whether every server of the core must write, instead of any one. */
  readonly isHealed?: boolean;
  /** Whether a disk hangs. */
  readonly hangs?: boolean;
  /** Adds the lasting faults, and resolves to the core: healthy servers, of which at least one reaches a quorum of them. */
  arrange(scene: Scene): Promise<readonly number[]> | readonly number[];
}

const ANY = [3, 3, 3, 4, 5, 5, 7];
const MANY = [4, 5, 5, 5, 7];

const REACHES: readonly Reach[] = ['all', 'none', 'one', 'some', 'some', 'deaf', 'mute'];
const AILMENTS: readonly Ailment[] = ['quorum port', 'election port', 'killed', 'no power', 'reboot', 'crash loop'];

/** Any quorum. Mostly the leader is not part of it. */
function drawCore({ chance, leader, others, quorum }: Scene): number[] {
  return (chance.chance(0.7) ? others : chance.shuffle([leader, ...others])).slice(0, quorum);
}

/** Gives every server outside the core bad links, an ailment or both. */
function spoilOutside({ sim, chance, faults }: Scene, core: readonly number[]): void {
  for (const id of sim.servers.filter((server) => !core.includes(server))) {
    const ailment = chance.chance(0.5) ? chance.pick(AILMENTS) : 'none';
    faults.afflict(id, ailment);
    if (ailment === 'none' || chance.chance(0.3)) faults.limit(id, chance.pick(REACHES));
  }
}

function forPairs(servers: readonly number[], visit: (a: number, b: number) => void): void {
  for (const [i, a] of servers.entries()) for (const b of servers.slice(i + 1)) visit(a, b);
}

/** A situation in which only the leader has a fault. */
const ofLeader = (name: string, voters: readonly number[], spoil: (scene: Scene) => void): Situation => ({
  name,
  voters,
  arrange(scene) {
    spoil(scene);
    return scene.others;
  },
});

/** Packets are dropped for 1 to 300 s, while servers may reboot. Then every fault ends. */
async function outage({ sim, chance, writers, leader, others }: Scene): Promise<readonly number[]> {
  const shape = chance.pick(['total', 'total', 'leader', 'follower', 'links', 'one way']);
  const ms = 1000 * chance.between(1, chance.pick([3, 10, 10, 40, 40, 40, 130, 300])) + chance.below(1000);
  sim.note(`an outage (${shape}) of ${ms} ms`);
  if (shape === 'leader' || shape === 'follower') sim.isolate(shape === 'leader' ? leader : others[0]);
  else
    forPairs(chance.shuffle(sim.servers), (a, b) => {
      if (shape !== 'links' || chance.chance(0.7)) sim.network.partition([a], [b], { oneWay: shape === 'one way' });
    });
  for (const id of sim.servers) writers.offer(id);
  const rebootAt = chance.below(ms);
  await sim.advance(rebootAt);
  for (const id of sim.servers.filter(() => chance.chance(0.15))) {
    sim.crash(id, { power: true });
    sim.restart(id);
  }
  await sim.advance(ms - rebootAt);
  return sim.servers;
}

/** The centre misses some writes. Then the leader is gone, and the others reach only the centre. */
async function constrainedElection({
  sim,
  chance,
  faults,
  writers,
  leader,
  others,
}: Scene): Promise<readonly number[]> {
  const [centre, ...leaves] = others;
  sim.partition([centre], [leader]);
  for (let i = chance.between(1, 3); i > 0; i--) await writers.succeed('some', [leader, ...leaves], 200);
  await sim.advance(chance.pick([0, 0, 2000]));
  faults.limit(leader, 'none');
  forPairs(leaves, (a, b) => faults.separate(a, b));
  return others;
}

/** The situations of the liveness mode. Quorum loss, constrained election and chain are those of Omni-Paxos. */
export const SITUATIONS: readonly Situation[] = [
  { name: 'healed outage', voters: ANY, isHealed: true, arrange: outage },
  {
    name: 'quorum loss',
    voters: MANY,
    arrange({ faults, leader, others }) {
      forPairs([leader, ...others.slice(1)], (a, b) => faults.separate(a, b));
      return [leader, ...others];
    },
  },
  { name: 'constrained election', voters: MANY, arrange: constrainedElection },
  {
    name: 'chain',
    voters: [3, 3, 3, 4, 5],
    arrange({ chance, faults, leader, others }) {
      // Each reaches its neighbours in a row. With up to five voters, the inner ones reach a quorum.
      const row = [...others];
      row.splice(chance.pick([0, 0, 1]), 0, leader);
      forPairs(row, (a, b) => {
        if (row.indexOf(b) > row.indexOf(a) + 1) faults.separate(a, b);
      });
      return row;
    },
  },
  ofLeader('blocked port', ANY, ({ chance, faults, leader }) =>
    faults.afflict(leader, chance.pick(['quorum port', 'quorum port', 'quorum port', 'election port'])),
  ),
  ofLeader('badly connected leader', ANY, ({ chance, faults, leader }) =>
    faults.limit(leader, chance.pick(['one', 'one', 'some', 'deaf', 'mute'])),
  ),
  {
    name: 'connected quorum',
    voters: ANY,
    arrange(scene) {
      const core = drawCore(scene);
      spoilOutside(scene, core);
      return core;
    },
  },
  {
    name: 'star',
    voters: MANY,
    arrange(scene) {
      const { chance, faults } = scene;
      const core = drawCore(scene);
      forPairs(core.slice(1), (a, b) => (chance.chance(0.7) ? faults.separate(a, b) : faults.cut(a, b)));
      spoilOutside(scene, core);
      return core;
    },
  },
  {
    name: 'hung disk',
    voters: ANY,
    hangs: true,
    arrange(scene) {
      const { chance, faults, leader, others } = scene;
      const core = drawCore(scene);
      if (chance.chance(0.5)) spoilOutside(scene, core);
      faults.afflict([leader, ...others].find((id) => !core.includes(id))!, 'hung');
      return core;
    },
  },
  { name: 'healed outage', voters: ANY, isHealed: true, arrange: outage },
];
