import type * as rules from '../../../unit/recipes/rules/locks.ts';
import type { RecipeMutant } from '../mutant.ts';

type LockMutant = RecipeMutant<keyof typeof rules>;

const line = 'src/recipes/locks/ticket.ts';
const hold = 'src/recipes/locks/hold.ts';
const semaphore = 'src/recipes/locks/semaphore.ts';
const freePermit = 'src/recipes/locks/free-permit.ts';
const pool = 'src/recipes/locks/permit-pool.ts';
const presence = 'src/recipes/runtime/watches/presence.ts';
const multiLock = 'src/recipes/locks/multi-lock.ts';
const layouts = 'src/recipes/locks/layouts.ts';
const own = 'src/recipes/runtime/znodes/own-znode.ts';
const kept = 'src/client/kept/kept-session.ts';

/** Faults in the wait queue of a lock and in its ownership. */
const inLocks: readonly LockMutant[] = [
  {
    name: 'lock: a cancelled waiter is treated as a holder',
    why: 'earlier waiters may still be ahead of its successor',
    rule: 'lock',
    file: line,
    find: 'handedOver(this.#session, path, limit)',
    replace: 'handedOver(this.#session, path, limit).then(() => true)',
    seeds: 10,
  },
  {
    name: 'lock: a cancelled waiter signals a handover',
    why: 'earlier waiters may still be ahead of its successor',
    rule: 'lock',
    file: line,
    find: 'cleanUpInBackground(this.#session, this.leave());',
    replace: 'this.pass().catch(() => {});',
    seeds: 10,
  },
  {
    name: 'lock: a cancelled waiter keeps its znode',
    why: 'all later waiters would block until its session ends',
    rule: 'lock',
    file: line,
    find: 'cleanUpInBackground(this.#session, this.leave());',
    replace: '',
    seeds: 10,
  },
  {
    name: 'lock: the holder is not notified of the deletion of its znode',
    why: 'another client then holds the lock',
    rule: 'lock',
    file: hold,
    find: "this.#end(() => goneError(path, 'deleted'));",
    replace: '',
    seeds: 10,
  },
  {
    name: 'read-write lock: a reader signals an exclusive handover',
    why: 'a writer must also wait for the other readers',
    rule: 'readWriteLock',
    file: line,
    find: 'family.every((suffix) => kind.waitsFor.includes(suffix))',
    replace: 'family.length > 0',
    seeds: 10,
  },
  {
    name: 'read-write lock: a reader signals a local exclusive handover',
    why: 'a writer must also wait for the other readers',
    rule: 'readWriteLock',
    file: 'src/recipes/locks/hand-over.ts',
    find: 'if (sign !== undefined && isAlone)',
    replace: 'if (sign !== undefined)',
    seeds: 10,
  },
  {
    name: 'lock: a cancelled waiter admits the next task of its session',
    why: 'earlier waiters may still be ahead of that task',
    rule: 'lock',
    file: line,
    find: 'cleanUpInBackground(this.#session, this.leave());',
    replace: 'this.release().catch(() => {});',
    seeds: 10,
  },
  {
    name: 'read-write lock: writers overtake readers',
    why: 'a write lock is exclusive',
    rule: 'readWriteLock',
    file: layouts,
    find: 'waitsFor: [SUFFIXES.kazooLock, SUFFIXES.kazooRead]',
    replace: 'waitsFor: [SUFFIXES.kazooLock]',
    seeds: 10,
  },
  {
    name: 'multi lock: locks are acquired in request order',
    why: 'two clients would deadlock',
    rule: 'multiLock',
    file: multiLock,
    find: 'this.#queues = sorted.map',
    replace: 'this.#queues = paths.map',
    seeds: 10,
  },
  {
    name: 'multi lock: acquired locks are kept after a failure',
    why: 'acquisition is all or nothing',
    rule: 'multiLock',
    file: multiLock,
    find: 'cleanUpInBackground(session, passAll());',
    replace: '',
    seeds: 10,
  },
  {
    name: 'election: a lost leader keeps its znode',
    why: 'a candidate has one znode at a time',
    rule: 'election',
    file: 'src/recipes/locks/election.ts',
    find: 'const releasing = hold.release();',
    replace: 'const releasing = Promise.resolve();',
    seeds: 10,
  },
];

const inSemaphores: readonly LockMutant[] = [
  {
    name: 'semaphore: one lease too many',
    why: 'the holders never exceed the limit',
    rule: 'semaphore',
    file: pool,
    find: 'names.length < this.#limit',
    replace: 'names.length <= this.#limit',
    seeds: 10,
  },
  {
    name: 'semaphore: a permit is kept without a count',
    why: 'another client might have taken the last free one meanwhile',
    rule: 'semaphore',
    file: freePermit,
    find: ' && total <= limit',
    replace: '',
    seeds: 10,
  },
  {
    name: 'semaphore: a free permit ignores the waiters',
    why: 'the first of them might be about to create the same permit',
    rule: 'semaphore',
    file: freePermit,
    find: '(tickets?.numChildren ?? 0) + ',
    replace: '',
    seeds: 10,
  },
  {
    name: 'semaphore: a permit beyond the limit stays',
    why: 'it would be unavailable until the session ends',
    rule: 'semaphore',
    file: freePermit,
    find: '  await until(signal, awaitCleanup(session, remove(session, path)));\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'semaphore: the next waiter checks before the lease exists',
    why: 'one transaction creates the lease and deletes the waiter znode',
    rule: 'semaphore',
    file: pool,
    find: 'session.multi([...parents, permit, ...ticket.passing()])',
    replace: 'ticket.pass().then(() => session.multi([...parents, permit]))',
    seeds: 10,
  },
  {
    name: 'semaphore: a cancelled lease is not released',
    why: 'it would be unavailable until the session ends',
    rule: 'semaphore',
    file: semaphore,
    find: '() => remove(session, path),',
    replace: '() => {},',
    seeds: 120,
  },
];

/** Faults that show when znodes are deleted or directories are nested. */
const inRecovery: readonly LockMutant[] = [
  {
    name: 'lock: a waiter ignores the deletion of its znode',
    why: 'it would run concurrently with the holder',
    rule: 'lock',
    file: presence,
    find: 'if (!this.#isDisposed) this.deletion.abort(new DeletedError(this.#path));',
    replace: 'void this.#isDisposed;',
    seeds: 20,
  },
  {
    name: 'lock: a waiter trusts the deletion of its predecessor',
    why: 'one transaction may have deleted both znodes',
    rule: 'quietLock',
    file: line,
    find: '    this.presence.recheck();\n    return false;',
    replace: '    return false;',
    seeds: 25,
  },
  {
    name: 'lock: a local handover skips other sessions',
    why: 'other sessions may have queued between two tasks',
    rule: 'lock',
    file: line,
    find: 'floor !== undefined && areAdjacent(floor, this.#entry)',
    replace: 'floor !== undefined',
    seeds: 10,
  },
  {
    name: 'lock: a nested lock counts as a waiter',
    why: 'it would block or reject the parent lock',
    rule: 'nestedLocks',
    file: 'src/recipes/locks/entries.ts',
    find: 'isEphemeral(stat) ||',
    replace: 'stat !== null ||',
    seeds: 10,
  },
  {
    name: 'election: an observer takes the newest candidate for the leader',
    why: 'the oldest one leads',
    rule: 'election',
    file: 'src/recipes/locks/succession.ts',
    find: 'entries.toReversed()',
    replace: 'entries.slice()',
    seeds: 5,
  },
];

/** Faults in what all recipes use. */
const inCommonGround: readonly LockMutant[] = [
  {
    name: 'create once: a lost reply is treated as a failure',
    why: 'the znode exists, and others wait for it until the session ends',
    rule: 'lock',
    file: own,
    find: '      if (!isTransient(error)) throw error;\n',
    replace: '      if (!isTransient(error)) throw error;\n      continue;\n',
    seeds: 70,
  },
  {
    name: 'create once: a create cancelled in flight is not undone',
    why: 'a cancelled wait leaves no znode',
    rule: 'lock',
    file: own,
    find: 'if (!isTransient(error) && signal?.aborted && isUnknown(error)) removeLater(session, path, options);',
    replace: '',
    seeds: 45,
  },
  {
    name: 'retry: a connection loss fails the call',
    why: 'an idempotent call is retried',
    rule: 'lock',
    file: 'src/recipes/runtime/retry.ts',
    find: 'if (!isTransient(error) || (!isIdempotent && isUnknown(error))) throw error;',
    replace: 'if (!isTransient(error) || isUnknown(error)) throw error;',
    seeds: 50,
  },
  {
    name: 'kept session: no new session after an expiry',
    why: 'it must continue after an expiry',
    rule: 'lock',
    file: kept,
    find: "        if (!signal.aborted) this.emit('lost', session);\n",
    replace: '        return;\n',
    seeds: 10,
  },
];

export const mutants: readonly LockMutant[] = [...inLocks, ...inSemaphores, ...inRecovery, ...inCommonGround];
