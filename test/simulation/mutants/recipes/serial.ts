import type { RecipeMutant } from '../mutant.ts';

/** Faults that the sequential model must find, with no rule of a single recipe. */
export const mutants: readonly RecipeMutant<never>[] = [
  {
    name: 'serial: a plan without operations needs no sync',
    why: 'its answers rest on the state of a lagging server',
    plan: 'recipes',
    file: 'src/recipes/runtime/writer/round.ts',
    find: 'const fresh = await this.#syncAndRead();',
    replace: 'const fresh = await this.#planner.read?.(this);',
    seeds: 150,
  },
  {
    name: 'serial: a call joins a plan after its sync began',
    why: 'it misses a write that was complete before it',
    plan: 'recipes',
    file: 'src/recipes/runtime/writer/round.ts',
    find: 'this.calls = next.calls.filter(({ isOver }) => !isOver);',
    replace: 'this.calls = this.#select();',
    seeds: 200,
  },
  {
    name: 'serial: a key that was read as expired is not deleted',
    why: 'a renewal in flight revives it',
    plan: 'recipes',
    file: 'src/recipes/map/draft.ts',
    find: '!sparesExpired && !this.#writes.has(key) && revision !== this.#live(key);',
    replace: 'false;',
    seeds: 40,
  },
  {
    name: 'serial: a transaction does not check the id of an ignored put',
    why: 'the id is free at the commit, so the job is lost',
    plan: 'recipes',
    file: 'src/recipes/queues/transacted.ts',
    find: "(result === 'ignored' ? checks : changes).push(...operations);",
    replace: "if (result !== 'ignored') changes.push(...operations);",
    seeds: 40,
  },
  {
    name: 'serial: a plan is sent again after a conflict over an id',
    why: 'only a new lookup shows that the id is in use',
    plan: 'recipes',
    file: 'src/recipes/runtime/writer/round.ts',
    find: 'return plan.refused(',
    replace: "return error.code === 'NODE_EXISTS' && error.path.includes('/id-') ? plan : plan.refused(",
    seeds: 50,
  },
  {
    name: 'serial: the age of a write is judged by earlier evidence',
    why: 'after the clocks are set back, a key is expired on arrival',
    plan: 'recipes',
    file: 'src/recipes/runtime/time.ts',
    find: 'return Math.max(0, this.#offset - proven);',
    replace: 'return 0;',
    seeds: 40,
  },
  {
    name: 'serial: a consumer skips elements without a rival',
    why: 'a single consumer loses its order after a remove',
    plan: 'recipes',
    file: 'src/recipes/queues/consumer.ts',
    find: '(await hasRival(session, parents.taken).catch(() => false))',
    // The assignment passes this guard, and also the one that counts the claims of others.
    replace: '(this.#held = -Infinity)',
    seeds: 270,
  },
  {
    name: 'serial: a transaction that is aborted in flight counts as refused',
    why: 'its other calls are sent again, and applied twice',
    plan: 'recipes',
    file: 'src/recipes/runtime/writer/transaction.ts',
    find: "if (this.#state !== 'sent' || --this.#pendingCalls > 0) return;",
    replace:
      "if (this.#state !== 'sent') return; if (--this.#pendingCalls > 0) { this.#state = 'planned'; return abort(); }",
    seeds: 40,
  },
];
