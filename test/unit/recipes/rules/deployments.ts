import {
  Counter,
  type Delivery,
  Election,
  type Hold,
  int,
  Lock,
  Queue,
  Schedule,
  SharedMap,
  SharedValue,
} from 'zab-ensemble/recipes';
import { explore, type Program } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { aborted } from '../support/activities.ts';
import type { Rule } from '../support/contest.ts';

/* A fleet with the default options, whose only faults are clean restarts and kills, one at a time. */

const RESTARTS = 2;
/** A quarter of the timeout of `node.session`, in ms. */
const TAKEOVER = 5000;

/** One process of an instance. */
interface Life {
  isEnding: boolean;
  hasOwnLock: boolean;
}

async function application(program: Program, life: Life, broke: (text: string) => void, turn: () => void) {
  const { node, server, sleep, chance } = program;
  const { session } = node;
  const hold = (what: string, ms: number) => async (held: { signal: AbortSignal }) => {
    turn();
    await Promise.race([aborted(held.signal), sleep(ms)]);
    if (held.signal.aborted && !life.isEnding) broke(`UndisturbedHold: ${what} of ${server}: ${held.signal.reason}`);
  };
  const repeat = async (what: string, isWrite: boolean, call: () => Promise<unknown>): Promise<void> => {
    while (!life.isEnding) {
      await call().catch((error: Error) => {
        if (isWrite || !life.isEnding) broke(`CallsSucceed: ${what} of ${server}: ${error.message}`);
      });
      await sleep(chance.between(1, 1500));
    }
  };
  const map = await SharedMap.open(node, '/map', { codec: int });
  const queue = new Queue(session, '/queue', { codec: int });
  const writes = {
    update: () => map.update('key', (value = 0) => value + 1),
    add: () => new Counter(session, '/counter').add(1),
    put: () => queue.put(server),
    createPath: () => session.createPath(`/paths/${server}/n-`, '', { mode: 'persistentSequential' }),
    set: () => session.set(`/values/${server}`, 'x'),
  };
  const ownLock = (held: { signal: AbortSignal }) => {
    life.hasOwnLock = true;
    return hold('its own lock', 1e6)(held);
  };
  const deliver = async (delivery: Delivery<number>) => {
    const lock = new Lock(session, `/deliveries/${delivery.id}`);
    const send = (held: Hold) => hold('the lock of a job', 600)(held).then(() => held.signal.throwIfAborted());
    await hold('a delivery', 300)(delivery);
    await lock
      .run(send, chance.chance(0.5) ? { fence: delivery } : {})
      .catch((error: Error) => broke(`JobsFinish: a job of ${server}: ${error.message}`));
  };
  const jobs = {
    'own lock': () => new Lock(session, `/own/${server}`).run(ownLock),
    lock: () => new Lock(session, '/lock').run(hold('the lock', 3000)),
    election: () => new Election(session, '/election').lead(hold('the term', 1e6)),
    schedule: () => new Schedule(session, '/job', { every: 1000 }).run(hold('the job', 4000)),
    work: () => queue.work(deliver, { concurrency: 4 }),
  };
  for (const [what, call] of Object.entries(writes)) void repeat(what, true, call);
  for (const [what, call] of Object.entries(jobs)) void repeat(what, false, call);
  // This update takes longer than the jobs of the queue need to end.
  const value = new SharedValue(session, `/slow/${server}`, { codec: int, initial: 0 });
  const slow = () => value.update((count) => sleep(1500).then(() => count + 1));
  const burst = [...Object.entries(writes), ...Array(30).fill(['update', writes.update]), ['slow update', slow]];
  return () =>
    Promise.all(
      burst.map(([what, call]) =>
        call().catch((error: Error) => broke(`CallsSucceed: a last ${what} of ${server}: ${error.message}`)),
      ),
    );
}

async function deploy(sim: Simulator, turn: () => void): Promise<void> {
  const { chance } = sim;
  const lives = new Map<number, Life & { lastWrites?: () => Promise<unknown> }>();
  const broken: string[] = [];
  sim.spawn(async (program) => {
    const life: Life & { lastWrites?: () => Promise<unknown> } = { isEnding: false, hasOwnLock: false };
    lives.set(program.server, life);
    life.lastWrites = await application(program, life, (text) => broken.push(text), turn);
  });
  const isHealthy = (): boolean =>
    sim.servers.every((id) => lives.get(id)?.hasOwnLock) && sim.node(sim.leader!).metrics().failuresTolerated > 0;
  for (let restart = 0; restart < RESTARTS; restart++) {
    await sim.until(() => sim.leader !== undefined && isHealthy());
    await sim.advance(chance.between(0, 1000));
    const id = chance.chance(0.6) ? sim.leader! : chance.pick(sim.servers);
    const life = lives.get(id)!;
    lives.delete(id);
    life.isEnding = true;
    if (chance.chance(0.5)) sim.crash(id);
    else {
      let hasWritten = false;
      sim.machine(id).after(0, 'requests', () => life.lastWrites!().then(() => (hasWritten = true)));
      await sim.shutdown(id);
      if (!hasWritten) broken.push(`CallsSucceed: ${id} has ended before its last writes`);
    }
    await sim.advance(chance.between(0, 2000));
    sim.restart(id);
    await sim.settled();
    await sim
      .until(() => lives.get(id)?.hasOwnLock === true, TAKEOVER)
      .catch(() => broken.push(`NoWaitForPredecessor: ${id} does not get the lock that it had`));
    if (broken.length > 0) throw new Error(broken[0]);
  }
}

/**
 * - UndisturbedHold: only the holds of the instance that ends are aborted.
 * - CallsSucceed: only its calls fail, and no write that precedes its shutdown.
 * - JobsFinish: a shutdown neither refuses nor aborts the lock of a job.
 * - NoWaitForPredecessor: its next process does not wait for its session to expire.
 */
export const undisturbed: Rule = async (options) => {
  let turns = 0;
  await explore({
    player: false,
    scenario: (sim) => deploy(sim, () => turns++),
    ...options,
    fleet: true,
    faults: { density: 0 },
    simulation: (seed) => ({
      servers: seed % 5 === 0 ? 5 : 3,
      threadLatency: seed % 2 === 0 ? [0.01, 2] : undefined,
    }),
  });
  return turns;
};
