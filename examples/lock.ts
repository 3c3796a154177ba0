import assert from 'node:assert/strict';
import { formatZxid } from 'zab-ensemble';
import { type Hold, Lock } from 'zab-ensemble/recipes';
import { createTestEnsemble } from 'zab-ensemble/testing';

/*
 * A lock, and why it needs a fencing token. A holder can be paused, by a long garbage collection or a suspended
 * machine, until its session expires and another client acquires the lock. When it resumes, it still believes that it
 * is the holder. So the protected resource rejects tokens older than the newest that it has seen.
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

await using ensemble = await createTestEnsemble({ fleet: true });
const [first, second] = ensemble.nodes;
const resource = new GuardedResource();

// Unlike node.session, these sessions are not replaced when they expire.
const slow = await first.openSession();
const held = await new Lock(slow, '/locks/printer', { label: 'A' }).acquire();
console.log(`A holds the lock with token ${formatZxid(held.token)}`);
resource.write(held.token, 'A: page 1');

// C's session expires while C is waiting for the lock, which ends the wait.
const unlucky = await second.openSession();
const lockOfC = new Lock(unlucky, '/locks/printer', { label: 'C' });
const refused = assert.rejects(lockOfC.acquire(), { code: 'SESSION_EXPIRED' });
while ((await lockOfC.contenders()).length !== 2) await second.sync();
await ensemble.expire(unlucky);
await refused;
console.log('C lost its session and is no longer waiting');

const waiting = new Lock(second.session, '/locks/printer', { label: 'B' }).run(({ token }) => {
  console.log(`B holds the lock with token ${formatZxid(token)}`);
  resource.write(token, 'B: page 1');
  return token;
});

console.log('A is paused for a long time, and its session expires');
await ensemble.expire(slow);
const tokenOfB = await waiting;

// A resumes, unaware that it has lost the lock.
assert.throws(() => resource.write(held.token, 'A: page 2'), /is older than/);
console.log('A wakes up and writes: rejected, because its token is stale');
assert(held.token < tokenOfB);
assert.deepEqual(resource.accepted, ['A: page 1', 'B: page 1']);
await assert.rejects(slow.sync(), { name: 'ZabError' });
assert(held.signal.aborted && held.lost.aborted);
console.log('the signal of its hold is aborted too');
