import assert from 'node:assert/strict';
import { formatZxid, type Session } from 'zab-ensemble';
import { type Hold, Lock } from 'zab-ensemble/recipes';
import { inMemoryEnsemble } from './support/in-memory.ts';

/*
 * A lock, and why a lock is not enough. Its holder may be stopped for so long that its session expires
 * and another client gets the lock: by a long garbage collection, or because a laptop is suspended.
 * When it wakes up it still believes that it holds the lock. So each hold has a fencing token, and the
 * resource that the lock protects refuses tokens older than one that it has seen.
 */

/** Something outside the ensemble that must have one writer at a time: a file, a printer, another service. */
class GuardedResource {
  readonly accepted: string[] = [];
  #newest: Hold['token'] | undefined;

  write(token: Hold['token'], what: string): void {
    if (this.#newest !== undefined && token < this.#newest) {
      throw new Error(`token ${formatZxid(token)} is older than ${formatZxid(this.#newest)}`);
    }
    this.#newest = token;
    this.accepted.push(what);
  }
}

/**
 * Ends a session without its owner, as the ensemble does when the owner has been silent for the
 * session's timeout. Here the third server does it, with the session's password.
 */
async function endWithout({ id, password }: Session): Promise<void> {
  const session = await third.openSession({ resume: { id, password } });
  await session.close();
}

await using ensemble = await inMemoryEnsemble(3);
const [first, second, third] = ensemble.nodes;
const resource = new GuardedResource();

const slow = await first.openSession();
const held = await new Lock(slow, '/locks/printer', { label: 'A' }).acquire();
console.log(`A holds the lock with token ${formatZxid(held.token)}`);
resource.write(held.token, 'A: page 1');

// C waits for the lock when its session ends: the wait ends with it.
const unlucky = await second.openSession();
const lockOfC = new Lock(unlucky, '/locks/printer', { label: 'C' });
const refused = assert.rejects(lockOfC.acquire(), { code: 'SESSION_EXPIRED' });
while ((await lockOfC.contenders()).length !== 2) await second.sync();
await endWithout(unlucky);
await refused;
console.log('C has lost its session and does not wait any more');

const quick = await second.openSession();
const waiting = new Lock(quick, '/locks/printer', { label: 'B' }).run(({ token }) => {
  console.log(`B holds the lock with token ${formatZxid(token)}`);
  resource.write(token, 'B: page 1');
  return token;
});

console.log('A is stopped for a long time, and its session ends');
await endWithout(slow);
const tokenOfB = await waiting;

// A wakes up and goes on as if nothing had happened.
assert.throws(() => resource.write(held.token, 'A: page 2'), /is older than/);
console.log('A wakes up and writes: refused, its token is too old');
assert(held.token < tokenOfB);
assert.deepEqual(resource.accepted, ['A: page 1', 'B: page 1']);
await assert.rejects(slow.sync(), { name: 'ZabError' });
assert(held.signal.aborted && held.lost.aborted);
console.log('and the signal of its hold tells it so, too');
