import { compareZxid, type Session, ZabError } from 'zab-ensemble';
import {
  type Acquirable,
  Election,
  type Held,
  type Layout,
  Lock,
  MultiLock,
  ReadWriteLock,
  Semaphore,
} from 'zab-ensemble/recipes';
import type { Chance, ExploreOptions } from 'zab-ensemble/testing';
import { Op } from '../../../../src/base/model/codes.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import {
  type Client,
  type Contender,
  contest,
  Departed,
  type Eventually,
  KINDS,
  type Operate,
  type Rule,
} from '../support/contest.ts';
import type { Operator } from '../support/operator.ts';
import { ClearSignals } from '../support/signals.ts';

type Token = Session['id'];

/** Takes all errors for what a failing ensemble may say. */
const expected = (error: unknown): void => {
  if (!(error instanceof ZabError)) throw error;
};

/** A kept session ends only with its node. */
const untilStopped = (error: unknown): void => {
  if (!(error instanceof ZabError) || error.code !== 'NODE_STOPPED') throw error;
};

const aborted = (signal: AbortSignal): Promise<unknown> =>
  signal.aborted
    ? Promise.resolve()
    : new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));

/** Every other seed names the znodes as kazoo does. */
const layoutOf = (seed: number): Layout => (seed % 2 === 0 ? 'kazoo' : 'curator');

/** Attempts have labels of their own. When one has ended, nothing of it may stay. */
class Attempts {
  readonly #underWay = new Set<string>();
  /** How many each task has made. */
  readonly #made = new Map<string, number>();
  /** Those whose client has released. The next task of its session may hold at once. */
  readonly over = new Set<string>();
  readonly #signals: ClearSignals;
  readonly #operator: Operator;

  /** `operator` deletes znodes during the faults. At most `limit` clients may hold a resource. */
  constructor(sim: Simulator, folders: readonly Departed[], eventually: Eventually, operator: Operator, limit = 1) {
    this.#signals = new ClearSignals(sim, limit);
    this.#operator = operator;
    eventually('NothingLeft', () => folders.every(({ labels }) => labels.every((label) => this.#underWay.has(label))));
    let before: ReadonlyMap<string, number> | undefined;
    const allGoOn = (): boolean => {
      before ??= new Map(this.#made);
      return [...this.#made].every(([task, made]) => made > before!.get(task)!);
    };
    eventually('NoTaskHangs', () => allGoOn());
  }

  /** The tasks of a client make attempts for ever. */
  async make(client: Client, attempt: (label: string) => Promise<void>, tasks = 2): Promise<void> {
    const labels = Array.from({ length: tasks }, (_, task) => `${client.label}-${task}`);
    await Promise.all(labels.map((label) => this.#make({ ...client, label }, attempt)));
  }

  async #make({ label, sleep }: Client, attempt: (label: string) => Promise<void>): Promise<void> {
    this.#made.set(label, 0);
    for (let n = 1; ; n++) {
      const own = `${label} ${n}`;
      this.#underWay.add(own);
      // A process that was restarted counts from the beginning.
      this.over.delete(own);
      try {
        await attempt(own);
      } catch (error) {
        expected(error);
        await sleep(10);
      }
      this.#underWay.delete(own);
      this.#made.set(label, n);
    }
  }

  /** Counts a signal as that of a holder of `resource`, until it is aborted or the returned function is called. */
  holds(client: Client, resource: string, signal: AbortSignal, label: string, isShared = false): () => void {
    const isDeleted = (): boolean => this.#operator.hasDeleted((znode) => znode.label === label);
    return this.#signals.hold(client, resource, signal, { isShared, isDeleted });
  }

  /** Uses a hold for a time. One whose znode is gone must be told to be lost. */
  async use(hold: Held, label: string, folders: readonly Departed[], { sleep, chance, turn }: Client): Promise<void> {
    turn();
    await sleep(chance.between(0, 50));
    if (!folders.every(({ labels }) => labels.includes(label))) {
      await aborted(hold.lost);
      if (!hold.signal.aborted) throw new Error('LossIsTold: lost without being in doubt');
    }
    this.over.add(label);
    await hold.release();
  }
}

const operatorAt = (operate: Operate, ...roots: string[]): Operator => operate(roots, { pause: [20, 400] });

const READER = /__READ__|__rlock__/;

/**
 * The rule that nobody gets a turn whose znode was deleted while an entry of another session still had to
 * go first. A hand-over within a session takes no round trip, so it can overtake the event of a deletion.
 */
class DeletedWaiters {
  readonly #tokens = new Set<string>();

  /** `over` has the labels of those who have released, although their znodes may still exist. */
  constructor(sim: Simulator, folder: string, over: ReadonlySet<string>) {
    let last: Token | undefined;
    let line: { readonly name: string; readonly czxid: Token; readonly owner: Token; readonly label: string }[] = [];
    sim.addProbe({
      applied: (_server, _txn, tree) => {
        if (last !== undefined && compareZxid(tree.lastZxid, last) <= 0) return;
        last = tree.lastZxid;
        const names = tree.getChildren(folder) ?? [];
        for (const { name, czxid, owner } of line.filter(({ name }) => !names.includes(name))) {
          const ahead = line.filter(
            (other) => compareZxid(other.czxid, czxid) < 0 && !other.owner.equals(owner) && !over.has(other.label),
          );
          if (ahead.some((other) => !READER.test(name) || !READER.test(other.name))) this.#tokens.add(String(czxid));
        }
        line = names.map((name) => {
          const znode = tree.getData(`${folder}/${name}`)!;
          return { name, czxid: znode.stat.czxid, owner: znode.stat.ephemeralOwner, label: znode.text() };
        });
      },
    });
  }

  check(token: Token): void {
    if (this.#tokens.has(String(token)))
      throw new Error(`NoDeletedWaiter: ${token} was deleted while it waited, and has its turn`);
  }
}

/** Takes something in one of the ways that there are, and gives up now and then, as clients do. */
const take = <H extends Held>(of: Acquirable<H>, chance: Chance): Promise<H | undefined> =>
  chance.chance(0.1) ? of.tryAcquire() : of.acquire(chance.chance(0.2) ? { timeout: chance.between(1, 500) } : {});

/** No two holds have one token. */
class Tokens {
  readonly #given = new Set<string>();

  give(token: Token): void {
    if (this.#given.has(String(token))) throw new Error(`OneToken: ${token} was given twice`);
    this.#given.add(String(token));
  }
}

/** Connections break often, so that answers get lost, and every longer fault ends sessions. */
const RESTLESS: Partial<ExploreOptions> = {
  simulation: { ensemble: { tickTime: 500 } },
  faults: { kinds: [...KINDS, 'reset', 'reset', 'reset'], density: 10, clients: 2 },
};

const ANY_LOCK = /lock-|__lock__/;

/** Each client has `tasks` tasks, which wait up to `pause` ms before an attempt. */
function lockContender(
  sim: Simulator,
  eventually: Eventually,
  operator: (path: string) => Operator,
  tasks: number,
  pause = 0,
): Contender {
  const path = '/locks/a';
  const line = new Departed(sim, path);
  const attempts = new Attempts(sim, [line], eventually, operator(path));
  const deleted = new DeletedWaiters(sim, path, attempts.over);
  const tokens = new Tokens();
  const layout = layoutOf(sim.seed);
  const attempt = async (client: Client, label: string): Promise<void> => {
    if (pause > 0) await client.sleep(client.chance.between(0, pause));
    const hold = await take(new Lock(client.source, path, { clock: client.clock, label, layout }), client.chance);
    if (hold === undefined) return;
    line.mustBeGone(hold.token, ANY_LOCK, 'OneHolder', attempts.over);
    tokens.give(hold.token);
    deleted.check(hold.token);
    attempts.holds(client, path, hold.signal, label);
    await attempts.use(hold, label, [line], client);
  };
  return (client) => attempts.make(client, (label) => attempt(client, label), tasks);
}

/** A lock has one holder for each token, and everyone gets it. */
export const lock: Rule = (options) =>
  contest((sim, eventually, operate) => lockContender(sim, eventually, (path) => operatorAt(operate, path), 2), {
    ...RESTLESS,
    ...options,
  });

/**
 * The same with little contention, where a waiter often has only the holder before it. The operator deletes the whole
 * line, and the segments are so small that the events of that transaction arrive one at a time.
 */
export const quietLock: Rule = (options) =>
  contest((sim, eventually, operate) => {
    sim.network.segment = 64;
    return lockContender(sim, eventually, (path) => operate([path], { pause: [20, 200], descent: 0 }), 1, 300);
  }, options);

/** No reader holds a read-write lock beside a writer, no two writers hold it, and everyone gets it. */
export const readWriteLock: Rule = (options) =>
  contest(
    (sim, eventually, operate) => {
      const path = '/locks/rw';
      const line = new Departed(sim, path);
      const attempts = new Attempts(sim, [line], eventually, operatorAt(operate, path));
      const deleted = new DeletedWaiters(sim, path, attempts.over);
      const layout = layoutOf(sim.seed);
      return (client) =>
        attempts.make(client, async (label) => {
          const { read, write } = new ReadWriteLock(client.source, path, { clock: client.clock, label, layout });
          const reads = client.chance.chance(0.6);
          const hold = await take(reads ? read : write, client.chance);
          if (hold === undefined) return;
          line.mustBeGone(
            hold.token,
            reads ? /__WRIT__|__lock__/ : /./,
            reads ? 'NoReaderBesideAWriter' : 'WritersAreAlone',
            attempts.over,
          );
          deleted.check(hold.token);
          attempts.holds(client, path, hold.signal, label, reads);
          await attempts.use(hold, label, [line], client);
        });
    },
    { ...RESTLESS, ...options },
  );

/** Of several locks a client holds all that it wants, and nobody waits for ever for those of others. */
export const multiLock: Rule = (options) =>
  contest(
    (sim, eventually, operate) => {
      const paths = ['/locks/x', '/locks/y', '/locks/z'];
      const lines = new Map(paths.map((path) => [path, new Departed(sim, path)]));
      const attempts = new Attempts(sim, [...lines.values()], eventually, operatorAt(operate, '/locks'));
      const deleted = new Map(paths.map((path) => [path, new DeletedWaiters(sim, path, attempts.over)]));
      const layout = layoutOf(sim.seed);
      return (client) =>
        attempts.make(client, async (label) => {
          const wanted = client.chance.shuffle(paths).slice(0, client.chance.between(2, 3));
          const hold = await take(
            new MultiLock(client.source, wanted, { clock: client.clock, label, layout }),
            client.chance,
          );
          if (hold === undefined) return;
          for (const path of wanted)
            lines.get(path)!.mustBeGone(hold.tokens.get(path)!, ANY_LOCK, 'OneHolder', attempts.over);
          for (const path of wanted) deleted.get(path)!.check(hold.tokens.get(path)!);
          for (const path of wanted) attempts.holds(client, path, hold.signal, label);
          const held = wanted.map((path) => lines.get(path)!);
          await attempts.use(hold, label, held, client);
        });
    },
    { ...RESTLESS, ...options },
  );

/** Checks that waiters get their permits in order. Returns the zxids of the permits that were created without a ticket. */
function watchPermits(sim: Simulator, inLine: string, leased: string): Set<string> {
  const direct = new Set<string>();
  sim.addProbe({
    applied: (_server, { header, body }, tree) => {
      const paths = ('txns' in body ? body.txns : [body]).map((part) => ({ type: part.type, path: part.path ?? '' }));
      if (paths.some(({ type }) => type === Op.error)) return;
      if (!paths.some(({ type, path }) => type !== Op.delete && path.startsWith(`${leased}/`))) return;
      const ticket = paths.findLast(({ type, path }) => type === Op.delete && path.startsWith(`${inLine}/`))?.path;
      if (ticket === undefined) return void direct.add(String(header.zxid));
      const earlier = tree.getChildren(inLine)?.find((name) => name.slice(-10) < ticket.slice(-10));
      if (earlier !== undefined) sim.kernel.fail(new Error(`InOrder: ${ticket} has got a permit before ${earlier}`));
    },
  });
  return direct;
}

/**
 * A semaphore never has more holders than its limit. Waiters get their permits in order, a call passes them only if that
 * leaves a permit for each, and everyone gets one.
 */
export const semaphore: Rule = (options) =>
  contest(
    (sim, eventually, operate) => {
      const layout = layoutOf(sim.seed);
      // With the higher limit, permits are often free.
      const limit = sim.seed % 4 < 2 ? 2 : 5;
      const path = '/semaphore';
      const [inLine, leased] = layout === 'kazoo' ? [`${path}-__lock__`, path] : [`${path}/locks`, `${path}/leases`];
      const [line, leases] = [new Departed(sim, inLine), new Departed(sim, leased)];
      const attempts = new Attempts(sim, [line, leases], eventually, operatorAt(operate, path, inLine), limit);
      const [tokens, granted, direct] = [new Tokens(), new Set<string>(), watchPermits(sim, inLine, leased)];
      return (client) =>
        attempts.make(client, async (label) => {
          const hold = await take(
            new Semaphore(client.source, path, limit, { clock: client.clock, label, layout }),
            client.chance,
          );
          if (hold === undefined) return;
          granted.add(String(hold.token));
          const held = leases.living.filter(({ czxid }) => granted.has(String(czxid)));
          if (held.length > limit) throw new Error(`Limit: ${held.length} leases are held`);
          const earlier = [...line.living, ...leases.living].filter(({ czxid }) => compareZxid(czxid, hold.token) < 0);
          if (direct.has(String(hold.token)) && earlier.length >= limit)
            throw new Error(`InOrder: ${label} has taken the permit of one of ${earlier.map((one) => one.label)}`);
          tokens.give(hold.token);
          attempts.holds(client, path, hold.signal, label);
          await attempts.use(hold, label, [leases], client);
        });
    },
    { ...RESTLESS, ...options },
  );

/**
 * An election has one term for each token, and every candidate gets one. Observers see true leaders, in order, and keep
 * up.
 */
export const election: Rule = (options) =>
  contest(
    (sim, eventually, operate) => {
      const path = '/election';
      const line = new Departed(sim, path);
      const attempts = new Attempts(sim, [line], eventually, operatorAt(operate, path));
      const deleted = new DeletedWaiters(sim, path, attempts.over);
      const tokens = new Tokens();
      const layout = (['curator', 'curator-selector', 'kazoo'] as const)[sim.seed % 3];
      /** By client: the last leader that it has seen. */
      const seen = new Map<string, Token>();
      let goal: Token | undefined;
      eventually('ObserversKeepUp', () =>
        [...seen.values()].every((token) => compareZxid(token, (goal ??= sim.treeOf(sim.servers[0]).lastZxid)) > 0),
      );
      const observe = async ({ source, clock, label }: Client): Promise<void> => {
        let last: Token | undefined;
        for await (const { leader } of new Election(source, path, { clock, layout }).observe()) {
          if (leader === undefined) continue;
          line.mustBeGone(leader.token, /./, 'TrueLeader');
          if (last !== undefined && leader.token < last)
            throw new Error(`LeadersInOrder: ${label} sees ${leader.token} after ${last}`);
          seen.set(label, (last = leader.token));
        }
      };
      return async (client) => {
        const attempt = async (label: string): Promise<void> => {
          const { source, clock, chance, sleep, turn } = client;
          const leaving = new AbortController();
          if (chance.chance(0.2)) clock.setTimer(chance.between(1, 500), () => leaving.abort());
          await new Election(source, path, { clock, label, layout }).lead(
            async ({ token, signal, lost }) => {
              line.mustBeGone(token, /latch-|lock-|__lock__/, 'OneLeader');
              tokens.give(token);
              deleted.check(token);
              const end = attempts.holds(client, path, signal, label);
              turn();
              await sleep(chance.between(0, 50));
              if (line.labels.includes(label)) return end();
              await aborted(lost);
              if (!signal.aborted) throw new Error('LossIsTold: lost without being in doubt');
            },
            { signal: leaving.signal },
          );
        };
        // One task, because the end of a lead is known only inside of `lead`.
        await Promise.all([attempts.make(client, attempt, 1), observe(client).catch(untilStopped)]);
      };
    },
    { ...RESTLESS, ...options },
  );

/**
 * Locks whose paths are nested, and named like entries, each have one holder, while the leader removes
 * their directories. Nothing is left of a name that is no longer used.
 */
export const nestedLocks: Rule = (options) =>
  contest(
    (sim, eventually, operate) => {
      const attempts = new Attempts(sim, [], eventually, operatorAt(operate, '/orders'));
      const period = (): number => Math.floor(sim.now / 1000);
      eventually('NoDirectoryLeft', () =>
        (sim.treeOf(sim.servers[0]).getChildren('/orders') ?? []).every((name) => +name >= period() - 1),
      );
      const below = ['', '/1766650000000', '/lock-0000000000', '/_c_1-lock-0000000001', '/latch-0000000000', '/a/b'];
      return (client) =>
        attempts.make(client, async (label) => {
          const { source, clock, chance, sleep } = client;
          await sleep(chance.between(0, 200));
          const path = `/orders/${period()}${chance.pick(below)}`;
          const hold = await take(new Lock(source, path, { clock, label }), chance).catch((error: ZabError) => {
            throw ['BAD_ARGUMENTS', 'NO_NODE', 'NODE_EXISTS'].includes(error.code)
              ? new Error(`NotRefused: ${error.message}`)
              : error;
          });
          if (hold === undefined) return;
          attempts.holds(client, path, hold.signal, label);
          await attempts.use(hold, label, [], client);
        });
    },
    { ...RESTLESS, simulation: { ensemble: { tickTime: 500, containerCheckInterval: 20 } }, ...options },
  );
