import { type Procedure, type Transaction, ZabError } from 'zab-ensemble';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { contest, type Rule, UNLIMITED } from '../support/contest.ts';

const ACCOUNTS = ['a', 'b', 'c', 'd'].map((name) => `/bank/${name}`);
const START = 100;

interface Transfer {
  /** Unique for each call. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
  /** What is wrong with the call: the procedure throws, refuses, or has an operation that is rejected. */
  readonly fault?: 'throws' | 'refused' | 'refuses' | 'hides';
}

const LOG = '/bank/log';
/** Transfers that the log keeps. */
const KEPT = 5;

type Reads = Pick<Transaction, 'getData' | 'getChildren'>;

const balanceIn = (tree: Reads, path: string): number => Number(tree.getData(path)?.text());

/** The numbers of the transfers in the log, the oldest first; undefined before there is a bank. */
const numbersIn = (tree: Reads): number[] | undefined =>
  tree
    .getChildren(LOG)
    ?.map(Number)
    .sort((a, b) => a - b);

const procedures: Record<string, Procedure> = {
  /** Opens the bank, if nobody has. */
  open: (tx) => {
    if (tx.exists('/bank') !== undefined) return;
    tx.create(LOG);
    for (const path of ACCOUNTS) tx.create(path, String(START));
  },
  /** It reads its own writes. */
  transfer: (tx, { id, from, to, amount, fault }: Transfer) => {
    const number = (numbersIn(tx)!.at(-1) ?? 0) + 1;
    const before = balanceIn(tx, from);
    tx.set(from, String(Math.max(0, before - amount)));
    tx.set(to, String(balanceIn(tx, to) + before - balanceIn(tx, from)));
    tx.create(`${LOG}/${number}`, id);
    // Any wrong count leaves the log too long.
    const [oldest, ...others] = numbersIn(tx)!;
    if (others.length === KEPT) tx.delete(`${LOG}/${oldest}`);
    if (fault === 'throws') throw new Error('not today');
    if (fault === 'refuses') tx.refuse('NOT_TODAY');
    try {
      if (fault === 'refused') tx.delete(LOG);
      if (fault === 'hides') tx.refuse('NOT_TODAY');
    } catch {
      // Neither can be undone.
    }
    return { result: number };
  },
};

/** The transfers that the ensemble has committed, as the trees of all servers show them. */
class Ledger {
  readonly #sim: Simulator;
  readonly #ids = new Map<number, string>();
  readonly #numbers = new Map<string, number>();
  /** Those that surely were not made. */
  readonly #undone = new Set<string>();
  #problem: string | null = null;

  constructor(sim: Simulator) {
    this.#sim = sim;
    sim.addProbe({ applied: (_server, _txn, tree) => this.#look(tree) });
    sim.always('Transfers', () => {
      if (this.#problem !== null) throw new Error(this.#problem);
      return true;
    });
    // No disk fails here, so nothing but a fault in the code can end a server's node.
    sim.always('FailsAlone', () => sim.servers.every((id) => sim.errorOf(id) === null));
  }

  #look(tree: ReturnType<Simulator['treeOf']>): void {
    const numbers = numbersIn(tree);
    if (numbers === undefined) return;
    const number = numbers.at(-1) ?? 0;
    const sum = ACCOUNTS.reduce((total, path) => total + balanceIn(tree, path), 0);
    if (sum !== START * ACCOUNTS.length) this.#fail(`SameSum: the accounts have ${sum} after transfer ${number}`);
    if (numbers.length > KEPT) this.#fail(`ShortLog: there are ${numbers.length} transfers in the log after ${number}`);
    const id = tree.getData(`${LOG}/${number}`)?.text();
    if (id === undefined || this.#ids.get(number) === id) return;
    if (this.#ids.has(number)) this.#fail(`InOrder: transfer ${number} is ${id}, and was ${this.#ids.get(number)}`);
    if (this.#numbers.has(id))
      this.#fail(`ExactlyOnce: ${id} is transfer ${number}, and was ${this.#numbers.get(id)} before`);
    if (this.#undone.has(id)) this.#fail(`NotDone: ${id} was refused, and is transfer ${number}`);
    this.#ids.set(number, id);
    this.#numbers.set(id, number);
  }

  #fail(what: string): void {
    this.#problem ??= `${what} (${this.#sim.now} ms)`;
  }

  acknowledged(id: string, number: unknown): void {
    if (this.#numbers.get(id) !== number)
      this.#fail(`Acknowledged: ${id} was told ${number}, and is transfer ${this.#numbers.get(id)}`);
  }

  refused(id: string): void {
    this.#undone.add(id);
    if (this.#numbers.has(id)) this.#fail(`NotDone: ${id} was refused, and is transfer ${this.#numbers.get(id)}`);
  }
}

const CODES = {
  throws: 'SYSTEM_ERROR',
  refused: 'NOT_EMPTY',
  refuses: 'EXPLICIT_REFUSAL',
  hides: 'EXPLICIT_REFUSAL',
} as const;

/**
 * Amounts are moved between accounts by a procedure. Their sum never changes, each acknowledged call
 * was applied once, and none that was refused. A procedure that throws ends no server.
 */
export const transfers: Rule = (options) =>
  contest(
    (sim) => {
      const ledger = new Ledger(sim);
      let calls = 0;
      return async ({ source, sleep, chance, label, turn }) => {
        const move = async (): Promise<void> => {
          const id = `${label}/${++calls}`;
          const [from, to] = chance.shuffle([...ACCOUNTS]);
          const faults = ['throws', 'refused', 'refuses', 'hides'] as const;
          const fault = chance.chance(0.6) ? undefined : chance.pick(faults);
          try {
            const session = await source.ready();
            await session.call('open');
            const { result } = await session.call('transfer', {
              id,
              from,
              to,
              amount: chance.between(1, 60),
              fault,
            } satisfies Transfer);
            if (fault !== undefined) throw new Error(`Refusals: ${id} was done (${sim.now} ms)`);
            ledger.acknowledged(id, result);
            turn();
          } catch (error) {
            if (!(error instanceof ZabError)) throw error;
            if (error.outcome === 'not-done') ledger.refused(id);
            const isExpected = fault !== undefined && error.code === CODES[fault];
            if (
              isExpected ||
              ['CONNECTION_LOSS', 'SESSION_EXPIRED', 'SESSION_MOVED', 'ABORTED', 'NODE_STOPPED'].includes(error.code)
            )
              return;
            throw error;
          }
        };
        for (;;) {
          await Promise.all(Array.from({ length: chance.between(1, 5) }, move));
          await sleep(chance.between(50, 300));
        }
      };
    },
    { simulation: { ensemble: { ...UNLIMITED, procedures } }, ...options },
  );
