import { setTimeout as sleep } from 'node:timers/promises';
import { ZabError } from 'zab-ensemble';
import { keepSession, Lock } from 'zab-ensemble/recipes';
import type { Program, RunOptions, Simulation } from 'zab-ensemble/testing';
import { type Account, deposit, Ledger, Refused } from './deposits.ts';

/*
 * The scenario: every process of a simulated ensemble deposits continuously while faults are injected. The invariant is
 * that no deposit is ever lost.
 */

const AMOUNT = 10;

/** With `simulateGlobals`, the timer runs in simulated time and the random number follows the seed. */
const delay = (min: number, max: number): Promise<void> => sleep(min + Math.random() * (max - min));

/** The options of an exploration, or of the replay of one of its seeds. */
export function deposits(isFenced: boolean): RunOptions {
  return {
    simulateGlobals: true,
    simulation: { ensemble: { tickTime: 200 } },
    faults: { kinds: ['pause'], density: 8, longest: 10_000 },
    scenario: async (sim, control) => {
      const ledger = new Ledger();
      sim.always('NoDepositIsLost', () => {
        if (ledger.balance !== ledger.deposited)
          throw new Error(`${ledger.deposited} deposited, the balance is ${ledger.balance}`);
        return true;
      });
      for (const id of sim.servers) sim.spawn(id, (program) => teller(program, ledger, isFenced));
      await sim.advance(control.duration);
      control.calm();
      await checkLiveness(sim, ledger);
      return new Map([['deposits', ledger.deposited / AMOUNT]]);
    },
  };
}

/** Liveness: deposits must resume after the faults end. A lock that is never granted would not lose any either. */
async function checkLiveness(sim: Simulation, ledger: Ledger): Promise<void> {
  await sim.settled();
  const before = ledger.deposited;
  await sim.until(() => ledger.deposited >= before + 3 * AMOUNT);
}

/** What runs in each process. */
async function teller(program: Program, ledger: Ledger, isFenced: boolean): Promise<void> {
  const { node } = program;
  await node.start();
  const session = keepSession((signal) => node.openSession({ signal, timeout: 1000 }));
  const lock = new Lock(session, '/lock');
  for (;;) {
    try {
      await deposit(lock, remote(program, ledger), AMOUNT, isFenced);
    } catch (error) {
      const isExpected = error instanceof Refused || (error instanceof ZabError && error.code !== 'NODE_STOPPED');
      if (!isExpected) throw error;
      program.note(`no deposit: ${error.message}`);
    }
    await delay(1, 100);
  }
}

/** The other service as a process sees it, with latency in both directions. */
function remote(program: Program, ledger: Ledger): Account {
  return {
    read: async (token) => {
      await delay(5, 50);
      const balance = ledger.read(token);
      await delay(5, 50);
      return balance;
    },
    write: async (balance, token) => {
      await delay(5, 50);
      ledger.write(balance, AMOUNT, token);
      program.note(`writes ${balance}`);
      await delay(5, 50);
    },
  };
}
