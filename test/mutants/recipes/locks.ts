import type * as rules from '../../recipes/rules/locks.ts';
import type { RecipeMutant } from '../mutant.ts';

type LockMutant = RecipeMutant<keyof typeof rules>;

const line = 'src/recipes/locks/ticket.ts';
const hold = 'src/recipes/locks/hold.ts';
const semaphore = 'src/recipes/locks/semaphore.ts';
const pool = 'src/recipes/locks/lease-pool.ts';
const presence = 'src/recipes/presence.ts';
const multiLock = 'src/recipes/locks/multi-lock.ts';
const layouts = 'src/recipes/locks/layouts.ts';
const own = 'src/recipes/own-znode.ts';
const waits = 'src/recipes/waits.ts';
const kept = 'src/recipes/kept-session.ts';

/** Faults in the line in front of a lock, and in what is held. */
const inLocks: readonly LockMutant[] = [
  {
    name: 'lock: who gives up counts as who has held',
    why: 'others may still be before the one behind it',
    rule: 'lock',
    file: line,
    find: 'if (await handedOver(this.#session, path, signal)) return true;',
    replace: 'if (await handedOver(this.#session, path, signal).then(() => true)) return true;',
    seeds: 10,
  },
  {
    name: 'lock: who gives up says that it has held',
    why: 'others may still be before the one behind it',
    rule: 'lock',
    file: line,
    find: '      this.leave().catch(() => {});\n',
    replace: '      this.pass().catch(() => {});\n',
    seeds: 10,
  },
  {
    name: 'lock: a wait that is given up leaves its place',
    why: 'the whole line would wait for it until the session ends',
    rule: 'lock',
    file: line,
    find: '      this.leave().catch(() => {});\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'lock: nobody is told that the znode is gone',
    why: 'another client holds it then',
    rule: 'lock',
    file: hold,
    find: '() => this.#end(new ZabError(',
    replace: '() => void (new ZabError(',
    seeds: 10,
  },
  {
    name: 'read-write lock: a reader says that it has held alone',
    why: 'a writer also waits for the other readers',
    rule: 'readWriteLock',
    file: line,
    find: 'family.every((mark) => kind.waitsFor.includes(mark))',
    replace: 'family.length > 0',
    seeds: 10,
  },
  {
    name: 'read-write lock: a reader tells the tasks of its session that it has held alone',
    why: 'a writer also waits for the other readers',
    rule: 'readWriteLock',
    file: 'src/recipes/locks/hand-over.ts',
    find: 'if (sign !== undefined && isAlone)',
    replace: 'if (sign !== undefined)',
    seeds: 10,
  },
  {
    name: 'lock: who gives up lets the next task of its session go on',
    why: 'others may still be before it',
    rule: 'lock',
    file: line,
    find: '      this.leave().catch(() => {});\n',
    replace: '      this.release().catch(() => {});\n',
    seeds: 10,
  },
  {
    name: 'read-write lock: writers pass readers',
    why: 'a writer is alone',
    rule: 'readWriteLock',
    file: layouts,
    find: "waitsFor: ['__lock__', '__rlock__']",
    replace: "waitsFor: ['__lock__']",
    seeds: 10,
  },
  {
    name: 'multi lock: locks in the order of the request',
    why: 'two clients would wait for each other',
    rule: 'multiLock',
    file: multiLock,
    find: 'this.#queues = sorted.map',
    replace: 'this.#queues = paths.map',
    seeds: 10,
  },
  {
    name: 'multi lock: those that it has stay when one fails',
    why: 'all or none',
    rule: 'multiLock',
    file: multiLock,
    find: '      passAll().catch(() => {});\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'election: a lost term is not left',
    why: 'a candidate stands once',
    rule: 'election',
    file: 'src/recipes/locks/election.ts',
    find: '        await awaitCleanupBriefly(this.#clock, signal, hold.release());\n',
    replace: '',
    seeds: 10,
  },
];

const inSemaphores: readonly LockMutant[] = [
  {
    name: 'semaphore: one lease too many',
    why: 'never more holders than the limit',
    rule: 'semaphore',
    file: pool,
    find: 'names.length < this.#limit',
    replace: 'names.length <= this.#limit',
    seeds: 10,
  },
  {
    name: 'semaphore: the next one looks before the lease is there',
    why: 'the lease and the place in the line change in one transaction',
    rule: 'semaphore',
    file: pool,
    find: 'session.multi([...parents, lease, ...ticket.passing()])',
    replace: 'ticket.pass().then(() => session.multi([...parents, lease]))',
    seeds: 10,
  },
  {
    name: 'semaphore: a lease that is given up stays',
    why: 'it would be missing until the session ends',
    rule: 'semaphore',
    file: semaphore,
    find: '      exchanged.then(() => remove(session, path)).catch(() => {});\n',
    replace: '',
    seeds: 120,
  },
];

/** Faults that show when znodes are deleted or directories are nested. */
const inRecovery: readonly LockMutant[] = [
  {
    name: 'lock: a waiter does not notice that its znode is gone',
    why: 'it would work beside the holder',
    rule: 'lock',
    file: presence,
    find: 'if (!this.#isDisposed) this.#deletion.abort(new DeletedError(this.#path));',
    replace: 'void this.#isDisposed;',
    seeds: 20,
  },
  {
    name: 'lock: a deletion ahead proves that the own znode exists',
    why: 'one transaction may have deleted both',
    rule: 'quietLock',
    file: line,
    find: '    this.presence.recheck();\n',
    replace: '',
    seeds: 25,
  },
  {
    name: 'lock: a hand-over in the session skips those in between',
    why: 'other sessions may have joined between two tasks',
    rule: 'lock',
    file: line,
    find: 'floor !== undefined && areAdjacent(floor, this.#entry)',
    replace: 'floor !== undefined',
    seeds: 10,
  },
  {
    name: 'lock: a directory counts as an entry',
    why: 'it would block or refuse the lock above it',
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
    name: 'create once: a lost answer counts as nothing done',
    why: 'the znode is there, and others wait for it until the session ends',
    rule: 'lock',
    file: own,
    find: '      if (!isLost) continue;\n',
    replace: '      if (isLost) continue;\n',
    seeds: 70,
  },
  {
    name: 'create once: what is given up on the way stays',
    why: 'a wait that is given up leaves nothing behind',
    rule: 'lock',
    file: own,
    find: '        if (isLost) removeLater(session, path, options);\n',
    replace: '',
    seeds: 45,
  },
  {
    name: 'waits: a lost connection ends a call',
    why: 'a call that may be repeated is made again',
    rule: 'lock',
    file: waits,
    find: "      if (!(error instanceof ZabError) || error.code !== 'CONNECTION_LOSS') throw error;\n",
    replace: '      throw error;\n',
    seeds: 50,
  },
  {
    name: 'kept session: no next one',
    why: 'it goes on after an expiry',
    rule: 'lock',
    file: kept,
    find: "        if (!signal.aborted) this.emit('lost', session);\n",
    replace: '        return;\n',
    seeds: 10,
  },
];

export const mutants: readonly LockMutant[] = [...inLocks, ...inSemaphores, ...inRecovery, ...inCommonGround];
