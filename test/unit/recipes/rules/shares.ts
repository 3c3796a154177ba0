import { ZabError } from 'zab-ensemble';
import { type Occurrence, Partitioner, Schedule, type Term } from 'zab-ensemble/recipes';
import { shareSlots } from '../../../../src/recipes/partitioner/slot-gate.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { contest, Departed, type Eventually, KINDS, type Rule } from '../support/contest.ts';
import { ScheduleHistory } from '../support/schedule-history.ts';
import { ClearSignals } from '../support/signals.ts';

const ITEMS = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

/** Takes the errors that a failing ensemble may give. Returns whether the process can go on. */
function isAlive(error: unknown): boolean {
  if (!(error instanceof ZabError)) throw error;
  return error.code !== 'NODE_STOPPED';
}

/** Collects each item with the label of each first ticket that it has on any server. */
function watchHolders(sim: Simulator): Pick<Set<string>, 'has'> {
  const holders = new Set<string>();
  const look = (tree: ReturnType<Simulator['treeOf']>): void => {
    for (const item of ITEMS) {
      const names = tree.getChildren(`/shards/items/${item}`) ?? [];
      const [first] = names.toSorted((a, b) => Number(a.slice(-10)) - Number(b.slice(-10)));
      if (first !== undefined) holders.add(`${item} ${tree.getData(`/shards/items/${item}/${first}`)!.text()}`);
    }
  };
  sim.addProbe({ applied: (_server, _txn, tree) => look(tree) });
  return {
    // What a server finds in its log when it starts is nowhere told as applied.
    has: (holder) => {
      for (const id of sim.servers) if (sim.isUp(id) && sim.node(id).serving) look(sim.treeOf(id));
      return holders.has(holder);
    },
  };
}

/**
 * An item has one process for each token, and that only when the one before it has left. After the
 * faults each process has a fair part, no item is without one, and all know the owners. Only a process that has been
 * first in an item's wait queue is ever named as its owner.
 */
export const partitioner: Rule = (options) =>
  contest((sim, _eventually, operate) => {
    const operator = operate(['/shards']);
    const signals = new ClearSignals(sim);
    const departed = new Map(ITEMS.map((item) => [item, new Departed(sim, `/shards/items/${item}`)]));
    const tokens = new Set<string>();
    /** What each process works on. */
    const having = new Map<string, Set<string>>();
    const holders = watchHolders(sim);
    const isFair = (): boolean => {
      const sizes = [...having.values()].map(({ size }) => size);
      const items = new Set([...having.values()].flatMap((own) => [...own]));
      return having.size === 5 && items.size === ITEMS.length && Math.max(...sizes) - Math.min(...sizes) <= 1;
    };
    return async (client) => {
      const { source, clock, sleep, chance, label, turn } = client;
      // Once for each life of a process: an earlier one may still be ending.
      const mine = new Set<string>();
      having.set(label, mine);
      for (;;) {
        const leaving = new AbortController();
        const work = async (item: string, { token, signal }: Term) => {
          departed.get(item)!.mustBeGone(token, /latch-/, 'OneProcess');
          const turnOf = `${item} ${token}`;
          if (tokens.has(turnOf)) throw new Error(`OneProcess: ${turnOf} was given twice`);
          tokens.add(turnOf);
          signals.hold(client, item, signal, {
            isDeleted: () => operator.hasDeleted(({ czxid }) => czxid.equals(token)),
          });
          mine.add(item);
          while (!signal.aborted) await sleep(20);
          // The item can come back while its work is ending.
          await sleep(chance.pick([0, 2000]));
          mine.delete(item);
        };
        const told = new Map<string, string | undefined>();
        const shards = new Partitioner(source, '/shards', ITEMS, { id: label, clock }).on('change', (item, owner) => {
          if (owner === told.get(item)) sim.kernel.fail(new Error(`TrueOwner: ${item} has not changed`));
          if (owner !== undefined && !holders.has(`${item} ${owner}`))
            sim.kernel.fail(new Error(`TrueOwner: ${owner} has never held ${item}`));
          told.set(item, owner);
        });
        const knows = (item: string): boolean =>
          shards.ownerOf(item) === told.get(item) && having.get(told.get(item)!)?.has(item) === true;
        const run = shards.run(work, { signal: leaving.signal });
        const ended = run.then(() => true, isAlive);
        // Comes and goes at first. Then it stays, and has its turn whenever the division is fair.
        if (sim.now < 6000 && chance.chance(0.5)) {
          await sleep(chance.between(100, 1500));
          leaving.abort();
        } else {
          let isOver = false;
          ended.then(() => {
            isOver = true;
          });
          while (!isOver) {
            await sleep(50);
            if (isFair() && ITEMS.every(knows)) turn();
          }
        }
        if (!(await ended)) return;
      }
    };
  }, options);

/**
 * Processes with a short list lock items, and those with a list that is too long for that lock slots.
 * They exclude each other all the same, and every item has a process after the faults. Here each
 * item is a slot, because 1024 of them would make a run a hundred times as long.
 */
export const slots: Rule = (options) =>
  contest((sim, _eventually, operate) => {
    const operator = operate(['/shards']);
    const signals = new ClearSignals(sim);
    const holds = new Set<{ readonly item: string; readonly signal: AbortSignal; readonly isAlive: () => boolean }>();
    const isCovered = (): boolean => {
      for (const hold of holds) if (hold.signal.aborted || !hold.isAlive()) holds.delete(hold);
      return new Set([...holds].map(({ item }) => item)).size === ITEMS.length;
    };
    const isGate = ({ path }: { readonly path: string }): boolean => path.startsWith('/shards/planner/');
    return async (client) => {
      const { source, clock, sleep, chance, label, machine, turn } = client;
      const { life } = machine;
      const work = (item: string, { token, signal }: Term): void => {
        signals.hold(client, item, signal, {
          isDeleted: () => operator.hasDeleted((one) => one.czxid.equals(token) || isGate(one)),
        });
        holds.add({ item, signal, isAlive: () => machine.life === life });
      };
      for (;;) {
        const leaving = new AbortController();
        const { signal } = leaving;
        const run = chance.chance(0.5)
          ? shareSlots(
              source,
              '/shards',
              ITEMS,
              clock,
              { id: label, name: label, work, fail: (error) => leaving.abort(isAlive(error)) },
              signal,
            )
          : new Partitioner(source, '/shards', ITEMS, { id: label, clock }).run(work, { signal });
        const end = sim.now < 6000 ? sim.now + chance.between(300, 3000) : Number.POSITIVE_INFINITY;
        const ended = run.then(() => true, isAlive).finally(() => leaving.abort());
        for (; !leaving.signal.aborted && sim.now < end; await sleep(50)) if (isCovered()) turn();
        leaving.abort();
        if (!(await ended)) return;
      }
    };
  }, options);

const HOUR = 3_600_000;

/** Five processes run a schedule. `check` sees the time of each job. */
const scheduled = (
  options: Parameters<Rule>[0],
  begin: (sim: Simulator, eventually: Eventually) => (due: number) => void = () => () => {},
): Promise<number> =>
  contest((sim, eventually, operate) => {
    const operator = operate(['/jobs']);
    const signals = new ClearSignals(sim);
    const check = begin(sim, eventually);
    const started = new Set<number>();
    const turns = new Set<() => void>();
    return async (client) => {
      const { source, clock, sleep, chance, label, turn } = client;
      turns.add(turn);
      let term: AbortSignal | undefined;
      const job = async ({ due, signal, token }: Occurrence) => {
        const time = due.getTime();
        // Only that znode knows what has started under another clock.
        const isForgotten = operator.hasDeleted(
          ({ path }) => path === '/jobs/a/last' || path === '/jobs/a/before-reset',
        );
        if (started.has(time) && !isForgotten)
          throw new Error(`OnceEach: the job of ${time} is started again by ${label}`);
        started.add(time);
        check(time);
        if (signal !== term)
          signals.hold(client, 'job', signal, {
            isDeleted: () => operator.hasDeleted(({ czxid }) => czxid.equals(token)),
          });
        term = signal;
        for (const each of turns) each();
        await sleep(chance.between(0, 400));
      };
      for (;;) {
        const run = new Schedule(source, '/jobs/a', { every: 200, label, clock }).run(job);
        if (!(await run.then(() => true, isAlive))) return;
        await sleep(10);
      }
    };
  }, options);

/** A job starts at most once for each time, and continues after the faults. */
export const schedule: Rule = (options) => scheduled(options);

/**
 * The clock of one machine, which may be the ensemble's leader, is hours off. After the faults the jobs have the right
 * times.
 */
export const wrongClock: Rule = (options) =>
  scheduled({ faults: { kinds: KINDS.filter((kind) => kind !== 'clockJump') }, ...options }, (sim, eventually) => {
    const [wrong, right] = [sim.machine(sim.chance.pick([1, 3])), sim.machine(2)];
    // The clocks of a simulation start up to 1000 s apart.
    const machines = [...sim.servers.map((id) => sim.machine(id)), ...sim.clients.map(({ machine }) => machine)];
    for (const machine of machines) machine.jumpWall(right.clock.wall() - machine.clock.wall());
    wrong.jumpWall(sim.chance.pick([-5 * HOUR, 5 * HOUR]));
    let inARow = 0;
    eventually('RightTimes', () => inARow >= 10);
    return (due) => {
      inARow = Math.abs(due - right.clock.wall()) < 2000 ? inARow + 1 : 0;
    };
  });

const EVERY = 200;
const TIMEOUT = 500;

/**
 * Every due time ends in exactly one recorded outcome, and the outcome is true. Jobs succeed, fail, hang, or give up
 * when their signal is aborted, and processes leave and return.
 */
const recorded =
  (attempts: number): Rule =>
  (options) =>
    contest(
      (sim, eventually) => {
        const right = sim.machine(2).clock;
        const machines = [...sim.servers.map((id) => sim.machine(id)), ...sim.clients.map(({ machine }) => machine)];
        for (const machine of machines) machine.jumpWall(right.wall() - machine.clock.wall());
        const history = new ScheduleHistory(sim, { path: '/job', every: EVERY, attempts });
        const turns = new Set<() => void>();
        let calm: number | undefined;
        eventually('EveryTimeEnds', () => history.closedThrough >= (calm ??= right.wall()));
        return async ({ source, clock, sleep, chance, label, machine, turn }) => {
          turns.add(turn);
          const { life } = machine;
          const job = async ({ due, signal, lost }: Occurrence, attempt: number): Promise<void> => {
            const isDisturbed = (): boolean => signal.aborted || lost.aborted || machine.life !== life;
            const end = history.started(due.getTime(), attempt, label, isDisturbed);
            for (const each of turns) each();
            const kind = chance.pick(['good', 'good', 'good', 'good', 'long', 'failing', 'failing', 'hanging']);
            if (kind === 'hanging') return new Promise(() => {});
            await sleep(chance.between(0, kind === 'long' ? 450 : 100));
            if (signal.aborted) return end('gave up');
            end(kind === 'failing' ? 'threw' : 'finished');
            if (kind === 'failing') throw new Error('failed');
          };
          const backoff = (): number => chance.pick([0, 100]);
          const terms = { every: EVERY, attempts, backoff, timeout: TIMEOUT, label, clock };
          for (;;) {
            const leaving = new AbortController();
            if (sim.now < 6000) void sleep(chance.between(100, 3000)).then(() => leaving.abort());
            const schedule = new Schedule(source, '/job', terms).on('failed', () => {});
            schedule.on('missed', (run) => history.reportedMissed(run.due.getTime(), run.lastDue.getTime()));
            if (!(await schedule.run(job, { signal: leaving.signal }).then(() => true, isAlive))) return;
            await sleep(chance.between(10, 1000));
          }
        };
      },
      { faults: { kinds: KINDS.filter((kind) => kind !== 'clockJump') }, ...options },
    );

export const outcomesAtMostOnce: Rule = recorded(1);

/** The same, and a run that was started ends only when it is done or has used all its attempts. */
export const outcomesAtLeastOnce: Rule = recorded(3);
