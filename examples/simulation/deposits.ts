import { compareZxid } from 'zab-ensemble';
import type { Hold, Lock } from 'zab-ensemble/recipes';

/*
 * The code under test: a balance at some other service is read, changed and written back, under a lock,
 * so that no two processes do that at the same time.
 */

export type Token = Hold['token'];

/**
 * The other service. It refuses a token that is older than one it has seen. Without a token it does what it is told.
 */
export interface Account {
  read(token?: Token): Promise<number>;
  write(balance: number, token?: Token): Promise<void>;
}

/**
 * One deposit. Rejects when it was not made.
 *
 * @param isFenced whether the service is told under which lock it is called. The naive way is to rely on
 * the lock alone.
 */
export function deposit(lock: Lock, account: Account, amount: number, isFenced: boolean): Promise<void> {
  return lock.run(async (hold) => {
    // The read has the token too: from then on no older lock can write, so the balance stays what was read.
    const token = isFenced ? hold.token : undefined;
    const balance = await account.read(token);
    // This finds most losses of the lock, but not one that comes a moment later.
    hold.signal.throwIfAborted();
    await account.write(balance + amount, token);
  });
}

/** The service's answer to a token that is too old. */
export class Refused extends Error {
  override readonly name = 'Refused';
}

/** A service that keeps the balance, and the rules. */
export class Ledger {
  balance = 0;
  /** What all deposits that were made come to. */
  deposited = 0;
  #newest: Token | undefined;

  read(token?: Token): number {
    this.#admit(token);
    return this.balance;
  }

  write(balance: number, amount: number, token?: Token): void {
    this.#admit(token);
    this.balance = balance;
    this.deposited += amount;
  }

  #admit(token: Token | undefined): void {
    if (token === undefined) return;
    if (this.#newest !== undefined && compareZxid(token, this.#newest) < 0) throw new Refused('the token is too old');
    this.#newest = token;
  }
}
