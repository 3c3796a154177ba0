import { compareZxid, ZabError } from 'zab-ensemble';
import { Counter, decimal, IdAllocator, int, json, type LiveValue, SharedValue } from 'zab-ensemble/recipes';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { type Client, type Contender, contest, type Rule } from '../support/contest.ts';

/** Errors that a failing ensemble may give. Resolves to whether the call may still have an effect. */
function mayHappen(error: unknown): boolean {
  if (!(error instanceof ZabError)) throw error;
  return error.outcome === 'unknown';
}

/** Clients add to one number, each in three digits of its own. So the number tells how often each has counted. */
const DIGITS = 1000;
const PLACES = ['server 1', 'server 2', 'server 3', 'first', 'second'];

/** What clients know of their additions, compared with the number that the ensemble has committed. */
class Tallies {
  readonly #sim: Simulator;
  #committed = 0;
  /** By client: how many were acknowledged, and how many may have been carried out. */
  readonly least = PLACES.map(() => 0);
  readonly most = PLACES.map(() => 0);

  constructor(sim: Simulator, path: string) {
    this.#sim = sim;
    let checked = 0;
    sim.addProbe({
      applied: (_server, _txn, tree) => {
        this.#committed = Number(tree.getData(path)?.text() ?? 0);
      },
    });
    sim.always('ExactSum', () => {
      if (this.#committed !== checked) this.check((checked = this.#committed));
      return true;
    });
  }

  /** `least` are the additions that the number has for certain. */
  check(number: number, least: readonly number[] = PLACES.map(() => 0)): void {
    for (const [place, label] of PLACES.entries()) {
      const count = Math.floor(number / DIGITS ** place) % DIGITS;
      if (count >= least[place] && count <= this.most[place]) continue;
      throw new Error(
        `ExactSum: ${count} additions of ${label}, not ${least[place]} to ${this.most[place]} (${this.#sim.now} ms)`,
      );
    }
  }
}

/** Adds to the counter for ever, and checks every sum. */
const adding =
  (tallies: Tallies): Contender =>
  async ({ source, clock, sleep, chance, label, turn }) => {
    const place = PLACES.indexOf(label);
    // With a codec that the leader does not have, an addition is a compare-and-set.
    const number = new Counter(source, '/counter', { clock, codec: place % 2 === 0 ? decimal : { ...decimal } });
    const add = async (): Promise<void> => {
      const before = [...tallies.least];
      tallies.most[place]++;
      try {
        const sum = await number.add(DIGITS ** place, chance.chance(0.1) ? { timeout: chance.between(1, 500) } : {});
        tallies.least[place]++;
        tallies.check(sum, before);
        turn();
      } catch (error) {
        if (!mayHappen(error)) tallies.most[place]--;
      }
    };
    for (;;) {
      await Promise.all(Array.from({ length: chance.between(1, 3) }, add));
      await sleep(chance.between(50, 300));
    }
  };

/**
 * Each addition counts once: in the number there are all that were acknowledged, and at most those with an unknown
 * outcome besides. One of the clients deletes all marks, again and again.
 */
export const counterWithoutMarks: Rule = (options) =>
  contest((sim) => {
    const add = adding(new Tallies(sim, '/counter'));
    const deleteMarks = async ({ source }: Client): Promise<void> => {
      const session = await source.ready();
      const { children } = await session.getChildren('/counter');
      await Promise.all(children.map((name) => session.delete(`/counter/${name}`)));
    };
    const deleting = async (client: Client): Promise<void> => {
      while (client.label === 'first' && sim.now < 7000)
        await deleteMarks(client)
          .catch(mayHappen)
          .then(() => client.sleep(100));
    };
    return async (client) => void (await Promise.all([add(client), deleting(client)]));
  }, options);

/**
 * Async changes, some slow and some given up, are each made at most once, and not at all if their
 * caller was told so. Clients go on when an operator deletes the value. When they stop, nothing but two markers
 * of each stays.
 */
export const asyncUpdates: Rule = (options) =>
  contest((sim, eventually, operate) => {
    const operator = operate(['/lists']);
    const refused = new Set<string>();
    const fail = (what: string): never => {
      throw new Error(`ExactChanges: ${what} (${sim.now} ms)`);
    };
    let [count, isStopped] = [0, false];
    const acknowledged: string[] = [];
    eventually('NoIdleMarks', () => {
      isStopped = true;
      return sim.servers.every((id) => {
        const tree = sim.treeOf(id);
        const owners = (tree.getChildren('/lists/a') ?? []).map(
          (name) => tree.exists(`/lists/a/${name}`)!.ephemeralOwner,
        );
        return [...Map.groupBy(owners, String)].every(([owner, all]) => owner !== '0' && all.length <= 2);
      });
    });
    return async ({ source, clock, sleep, chance, turn }) => {
      const shared = new SharedValue(source, '/lists/a', { codec: json<string[]>(), initial: [], clock });
      const append = async (): Promise<void> => {
        const [name, before] = [String(count++), [...acknowledged]];
        const ms = chance.pick([0, 0, 0, 5, 5, 20, 300]);
        const change = (list: string[]) => (ms === 0 ? [...list, name] : sleep(ms).then(() => [...list, name]));
        try {
          const list = await shared.update(change, { timeout: chance.pick([10, 100, 1000, 3000]) });
          const names = new Set(list);
          if (names.size < list.length || list.at(-1) !== name) fail(`${name} was appended, and the list is ${list}`);
          for (const one of list) if (refused.has(one)) fail(`${one} was not done, and is in the list`);
          if (!operator.hasDeleted())
            for (const one of before) if (!names.has(one)) fail(`${one} was acknowledged, and is lost`);
          acknowledged.push(name);
          turn();
        } catch (error) {
          if (!mayHappen(error)) refused.add(name);
        }
      };
      while (!isStopped) {
        await Promise.all(Array.from({ length: chance.between(1, 3) }, append));
        await sleep(chance.between(50, 600));
      }
    };
  }, options);

/** Each addition counts once while each client in turn gets no answers until its session has expired. */
export const expiredCounter: Rule = (options) =>
  contest((sim) => adding(new Tallies(sim, '/counter')), {
    duration: 16_000,
    faults: [-1, -2].map((client, i) => ({
      at: 1000 + 7000 * i,
      kind: 'oneWay',
      servers: [client],
      how: 'to',
      ms: 7000,
    })),
    ...options,
  });

/** How many rounds of additions {@link fairCounter} measures, and how many concurrent calls a round has. */
const ROUNDS = 200;
const CALLS = 5;

/**
 * When the faults have ended and all clients add without a break, each gets its share and the cost is linear. Each call
 * makes a new object, and a stalled client is at the front of the queue.
 */
export const fairCounter: Rule = (options) =>
  contest((sim, eventually) => {
    const rounds = new Map<string, number>();
    let [isBusy, transactions] = [false, 0];
    sim.addProbe({
      applied: (server) => {
        if (server === sim.servers[0] && rounds.size === PLACES.length) transactions++;
      },
    });
    eventually('Progress', () => {
      isBusy = true;
      return [...rounds.values()].reduce((sum, count) => sum + count, 0) >= ROUNDS;
    });
    eventually('FairAndLinear', () => {
      const counts = [...rounds.values()];
      // A turn has one to eight rounds, depending on the latency.
      if (Math.min(...counts) * 16 < Math.max(...counts))
        throw new Error(`FairShares: the clients had ${counts} rounds`);
      if (transactions > 4 * ROUNDS) throw new Error(`LinearCost: ${ROUNDS} rounds took ${transactions} transactions`);
      return true;
    });
    const stall = async ({ source }: Client): Promise<unknown> =>
      (await source.ready()).createPath('/fair/mark-turns/stalled_500_', null, { mode: 'ephemeralSequential' });
    return async (client) => {
      const { source, sleep, chance, label, turn } = client;
      // The leader does not have this codec, so the sessions take turns.
      const add = (): Promise<void> => new Counter(source, '/fair', { codec: { ...decimal } }).add().then(turn);
      /** Pauses after a failure, because the calls of a stopped node fail at once. */
      const round = (): Promise<boolean> =>
        Promise.all(Array.from({ length: CALLS }, add)).then(
          () => true,
          async (error) => {
            mayHappen(error);
            await sleep(100);
            return false;
          },
        );
      while (!isBusy) await round().then(() => sleep(chance.between(50, 600)));
      if (label === 'first') await stall(client).catch(mayHappen);
      for (rounds.set(label, 0); ;) {
        if ((await round()) && rounds.size === PLACES.length) rounds.set(label, rounds.get(label)! + 1);
      }
    };
  }, options);

/** Ids never repeat, whatever becomes of the processes that have reserved them. */
export const ids: Rule = (options) =>
  contest((sim) => {
    const given = new Map<number, string>();
    return async ({ source, clock, sleep, chance, label, turn }) => {
      const allocator = new IdAllocator(source, '/ids', { clock, block: chance.between(1, 20), codec: int });
      let last = 0;
      for (;;) {
        try {
          const id = await allocator.next(chance.chance(0.1) ? { timeout: chance.between(1, 500) } : {});
          if (given.has(id))
            throw new Error(`UniqueIds: ${id} went to ${given.get(id)} and to ${label} (${sim.now} ms)`);
          if (id <= last) throw new Error(`GrowingIds: ${label} got ${id} after ${last} (${sim.now} ms)`);
          given.set(id, label);
          last = id;
          turn();
        } catch (error) {
          mayHappen(error);
        }
        await sleep(chance.between(10, 100));
      }
    };
  }, options);

/**
 * An allocator that has reserved ids before an operator deleted the znode gives out none twice without
 * an error. It goes on when the znode is set above every id in use.
 */
export const deletedIds: Rule = (options) =>
  contest((sim, _eventually, operate) => {
    const operator = operate(['/ids']);
    const given = new Set<number>();
    let floor = 0;
    return async ({ source, clock, sleep, chance, label, turn }) => {
      const allocator = new IdAllocator(source, '/ids', { clock, block: chance.between(1, 20) });
      const stored = new SharedValue(source, '/ids', { codec: decimal, initial: 0, clock });
      /** Whether it has had an id before the first deletion, and no error since. */
      let knowsBetter = false;
      for (;;) {
        try {
          const id = await allocator.next();
          knowsBetter ||= !operator.hasDeleted(({ path }) => path === '/ids');
          if (knowsBetter && given.has(id))
            throw new Error(`NoSilentRepeat: ${id} went to ${label} again (${sim.now} ms)`);
          if (knowsBetter) given.add(id);
          turn();
        } catch (error) {
          mayHappen(error);
          if ((error as ZabError).code === 'DATA_INCONSISTENCY') {
            if (!operator.hasDeleted()) throw error;
            knowsBetter = false;
            await stored.update((last) => Math.max(last, (floor += 1_000_000))).catch(mayHappen);
          }
        }
        await sleep(chance.between(10, 100));
      }
    };
  }, options);

/**
 * A value that is followed never goes back, and shows only what was committed. Every client sees the
 * changes of others when the faults have ended.
 */
export const live: Rule = (options) =>
  contest((sim, _eventually, operate) => {
    const operator = operate(['/live']);
    const committed = new Map<string, string>();
    sim.addProbe({
      applied: (_server, _txn, tree) => {
        const znode = tree.getData('/live');
        if (znode !== undefined) committed.set(String(znode.stat.mzxid), znode.text());
      },
    });
    return async ({ source, clock, sleep, chance, label, turn }) => {
      const shared = new SharedValue(source, '/live', { codec: json<string>(), initial: '', clock });
      let value: LiveValue<string> | undefined;
      while (value === undefined)
        value = await shared.follow({ timeout: 5000 }).catch((error) => void mayHappen(error));
      let { zxid } = value.current;
      value.on('change', (now) => {
        if (now.version < 0 && operator.hasDeleted()) return;
        const text = committed.get(String(now.zxid));
        if (text !== JSON.stringify(now.value))
          throw new Error(`CommittedValue: ${now.value} was seen, ${text} was set (${sim.now} ms)`);
        if (compareZxid(zxid, now.zxid) >= 0)
          throw new Error(`NeverBack: ${now.zxid} was seen after ${zxid} (${sim.now} ms)`);
        zxid = now.zxid;
        if (!now.value.startsWith(label)) turn();
      });
      for (let n = 0; ; n++) {
        await shared.set(`${label} ${n}`, { timeout: 2000 }).catch(mayHappen);
        await sleep(chance.between(50, 300));
      }
    };
  }, options);
