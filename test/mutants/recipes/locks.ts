import type * as rules from '../../recipes/rules/locks.ts';
import type { RecipeMutant } from '../mutant.ts';

type LockMutant = RecipeMutant<keyof typeof rules>;

const line = 'src/recipes/locks/line.ts';
const hold = 'src/recipes/locks/hold.ts';
const semaphore = 'src/recipes/locks/semaphore.ts';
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
    find: ': handedOver(this.#session, path, signal);',
    replace: ': handedOver(this.#session, path, signal).then(() => true);',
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
    name: 'lock: nobody is told that the session has ended',
    why: 'another client holds it then',
    rule: 'lock',
    file: hold,
    find: 'if (isOver(this.#session)) this.#end(endOf(this.#session));',
    replace: 'if (isOver(this.#session)) return;',
    seeds: 25,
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
    find: 'this.#lines = sorted.map',
    replace: 'this.#lines = paths.map',
    seeds: 10,
  },
  {
    name: 'multi lock: those that it has stay when one fails',
    why: 'all or none',
    rule: 'multiLock',
    file: multiLock,
    find: '      releaseAll().catch(() => {});\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'election: a lost term is not left',
    why: 'a candidate stands once',
    rule: 'election',
    file: 'src/recipes/locks/election.ts',
    find: '        await hold.release();\n',
    replace: '',
    seeds: 10,
  },
];

const inSemaphores: readonly LockMutant[] = [
  {
    name: 'semaphore: one lease too many',
    why: 'never more holders than the limit',
    rule: 'semaphore',
    file: semaphore,
    find: 'leases.length < this.#limit',
    replace: 'leases.length <= this.#limit',
    seeds: 10,
  },
  {
    name: 'semaphore: the next one looks before the lease is there',
    why: 'the lease and the place in the line change in one transaction',
    rule: 'semaphore',
    file: semaphore,
    find: "await session.multi([{ type: 'create', path, data: this.#label, mode: 'ephemeral' }, ...place.passing()]);",
    replace: "await place.pass();\n        await session.create(path, this.#label, { mode: 'ephemeral' });",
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
    find: '        if (isLost) removeLater(session, path);\n',
    replace: '',
    seeds: 10,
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
    replace: '        if (isOver(session)) return;\n',
    seeds: 10,
  },
];

export const mutants: readonly LockMutant[] = [...inLocks, ...inSemaphores, ...inCommonGround];
