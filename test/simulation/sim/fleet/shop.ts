import type { EnsembleNode, Session } from 'zab-ensemble';
import { int, Lock, Queue, Schedule, SharedMap } from 'zab-ensemble/recipes';
import { type Program, Violation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

const TIMEOUT = 10_000;
const EXPECTED = ['CONNECTION_LOSS', 'SESSION_EXPIRED', 'NODE_STOPPED', 'OPERATION_TIMEOUT'];
/** After the faults, in ms. The sessions of dead processes must expire first. */
const PATIENCE = 120_000;

/**
 * An application with a map, a lock, a queue and a schedule on `node.session`, as users write it. It checks:
 *
 * - NoLostUpdate: each acknowledged increment has its own result, and the total covers them and no refused one.
 * - OneHolderPerToken: no two holds share a token. The simulator's DoubtBeforeExpiry checks their signals.
 * - NoLostJob: the work of every acknowledged element is finished.
 * - OneRunPerTime: a scheduled job starts at most once for each time, unless wall clocks jump.
 * - ShopGoesOn: after the faults every instance updates the map and gets the lock.
 */
export class Shop {
  readonly #sim: Simulator;
  readonly #results = new Set<unknown>();
  readonly #tokens = new Set<unknown>();
  readonly #times = new Set<unknown>();
  readonly #finished = new Set<number>();
  readonly #accepted: number[] = [];
  readonly #progress = new Set<string>();
  readonly #maps = new Map<number, SharedMap<number>>();
  readonly #closed = new AbortController();
  /** The increments that might have been applied. */
  #possible = 0;
  #jobs = 0;

  constructor(
    sim: Simulator,
    readonly clocksJump = false,
  ) {
    this.#sim = sim;
    sim.spawn((program) => this.#closed.signal.aborted || this.#run(program));
  }

  /** Call it after the faults. Closes the sessions. */
  async finish(): Promise<[string, number][]> {
    const sim = this.#sim;
    const accepted = [...this.#accepted];
    this.#progress.clear();
    const expected = sim.servers.flatMap((id) => [`an update at ${id}`, `the lock at ${id}`]);
    await this.#await('ShopGoesOn', () => expected.filter((step) => !this.#progress.has(step)));
    await this.#await('NoLostJob', () => accepted.filter((job) => !this.#finished.has(job)));
    const [map, least] = [this.#maps.get(sim.servers[0])!, this.#results.size];
    await sim.run(map.sync());
    const total = map.get('sold')!;
    if (total < least || total > this.#possible)
      throw new Violation('NoLostUpdate', `the total is ${total}, not from ${least} to ${this.#possible}`);
    this.#closed.abort();
    await sim.run(Promise.all(sim.servers.map((id) => sim.node(id).session.close())));
    const done = { updates: this.#results, holds: this.#tokens, jobs: this.#finished, 'scheduled runs': this.#times };
    return Object.entries(done).map(([name, { size }]) => [`shop: ${name}`, size]);
  }

  async #await(rule: string, missing: () => unknown[]): Promise<void> {
    for (const end = this.#sim.now + PATIENCE; missing().length > 0; await this.#sim.advance(200))
      if (this.#sim.now > end) throw new Violation(rule, `still missing after ${PATIENCE} ms: ${missing().join(', ')}`);
  }

  #once(rule: string, seen: Set<unknown>, value: unknown): void {
    if (seen.has(value)) this.#sim.kernel.fail(new Violation(rule, `${value} occurs twice`));
    seen.add(value);
  }

  async #run({ node, server, sleep, chance }: Program): Promise<void> {
    const pace = 2000 * this.#sim.servers.length;
    const repeat = async (step: () => Promise<unknown>): Promise<void> => {
      while (this.#isOpen(node)) {
        await step().catch((error) => EXPECTED.includes(error.code) || Promise.reject(error));
        await sleep(chance.between(1, pace));
      }
    };
    const lock = new Lock(node.session, '/shop/lock');
    const queue = new Queue(node.session, '/shop/jobs', { codec: int });
    const schedule = new Schedule(node.session, '/shop/report', { every: 5000 });
    let map: SharedMap<number> | undefined;
    const sell = async (): Promise<void> => {
      map ??= await SharedMap.open(node, '/shop/stock', { codec: int });
      this.#maps.set(server, map);
      this.#possible++;
      const update = map.update('sold', (count = 0) => count + 1, { timeout: TIMEOUT });
      update.catch(({ outcome }) => outcome === 'not-done' && this.#possible--);
      this.#once('NoLostUpdate', this.#results, await update);
      this.#progress.add(`an update at ${server}`);
    };
    let holder: Session | undefined;
    const hold = async ({ token }): Promise<void> => {
      holder = node.session.current;
      this.#once('OneHolderPerToken', this.#tokens, String(token));
      this.#progress.add(`the lock at ${server}`);
      await sleep(chance.below(1000));
    };
    // Nothing deletes the lock's znode, so only the end or the suspension of its session explains a lost hold.
    const locked = (): Promise<unknown> =>
      lock
        .run(hold)
        .catch((error) => (error.code === 'ENDED_HOLD' && holder?.state !== 'connected') || Promise.reject(error));
    const order = async (job = ++this.#jobs): Promise<void> => {
      await queue.put(job, { timeout: TIMEOUT });
      this.#accepted.push(job);
    };
    const work = async ({ value, signal }): Promise<void> => {
      await sleep(chance.below(1000));
      if (!signal.aborted) this.#finished.add(value);
    };
    const report = ({ due }) => this.clocksJump || this.#once('OneRunPerTime', this.#times, due.getTime());
    await Promise.all(
      [sell, locked, order, () => queue.work(work, { attempts: 100 }), () => schedule.run(report)].map(repeat),
    );
  }

  #isOpen(node: EnsembleNode): boolean {
    return !this.#closed.signal.aborted && node.role !== 'stopped';
  }
}
