import { compareZxid } from 'zab-ensemble';
import type { Hold, Lock } from 'zab-ensemble/recipes';

/* The code under test: a read-modify-write of a balance at another service, protected by a lock. */

export type Token = Hold['token'];

/**
 * The other service. It rejects a token older than the newest that it has seen, and accepts any call without a token.
 */
export interface Account {
  read(token?: Token): Promise<number>;
  write(balance: number, token?: Token): Promise<void>;
}

/**
 * Makes one deposit. Rejects if it was not applied.
 *
 * @param isFenced whether to send the fencing token; the naive version relies on the lock alone
 */
export function deposit(lock: Lock, account: Account, amount: number, isFenced: boolean): Promise<void> {
  return lock.run(async (hold) => {
    // The read carries the token too, so that no earlier holder can write between it and the write.
    const token = isFenced ? hold.token : undefined;
    const balance = await account.read(token);
    // This detects most losses of the lock, but not one that happens a moment later.
    hold.signal.throwIfAborted();
    await account.write(balance + amount, token);
  });
}

/** The service's error for a stale token. */
export class Refused extends Error {
  override readonly name = 'Refused';
}

/** The service that stores the balance and enforces the tokens. */
export class Ledger {
  balance = 0;
  /** The sum of all applied deposits. */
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
