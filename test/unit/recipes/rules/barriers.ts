import { compareZxid, type Session, ZabError } from 'zab-ensemble';
import { Barrier, CountdownLatch, DoubleBarrier } from 'zab-ensemble/recipes';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { contest, type Rule } from '../support/contest.ts';

type Zxid = Session['id'];
type Tree = ReturnType<Simulator['treeOf']>;

/**
 * What a part of the tree was like after each transaction, as the committed history tells. The list
 * grows. When all servers have crashed, their last transactions show together.
 */
function statesOf<T extends object>(sim: Simulator, read: (tree: Tree) => T): readonly (T & { readonly zxid: Zxid })[] {
  const states: (T & { readonly zxid: Zxid })[] = [];
  const look = (tree: Tree): void => {
    const { lastZxid } = tree;
    if (states.length === 0 || compareZxid(lastZxid, states[states.length - 1].zxid) > 0)
      states.push({ ...read(tree), zxid: lastZxid });
  };
  for (const server of sim.servers) look(sim.treeOf(server));
  sim.addProbe({ applied: (_server, _txn, tree) => look(tree), shown: (_server, tree) => look(tree) });
  return states;
}

/** All errors are what a failing ensemble may say. */
const expected = (error: unknown): void => {
  if (!(error instanceof ZabError)) throw error;
};

/** Nobody passes a barrier that was set all the time. One client sets and removes it, the others wait. */
export const barrier: Rule = (options) =>
  contest((sim, _eventually, operate) => {
    const path = '/barriers/gate';
    operate(['/barriers']);
    const states = statesOf(sim, (tree) => ({ isSet: tree.has(path) }));
    return async ({ source, clock, sleep, chance, label, turn }) => {
      const gate = new Barrier(source, path, { clock });
      for (;;) {
        try {
          if (label === 'first') {
            await gate.set({ ephemeral: chance.chance(0.5) });
            await sleep(chance.between(0, 100));
            await gate.remove();
          } else {
            const now = states.length - 1;
            await gate.wait(chance.chance(0.1) ? { timeout: chance.between(1, 500) } : {});
            if (states.slice(now).every(({ isSet }) => isSet))
              throw new Error(`NobodyPasses: ${label} has passed a barrier that was set all the time`);
          }
          turn();
        } catch (error) {
          expected(error);
        }
        await sleep(chance.between(0, 50));
      }
    };
  }, options);

const SIZE = 3;

/**
 * Members enter a double barrier together, when enough of them are there, and nobody has left it
 * before all have begun to leave. They go on whatever an operator deletes.
 */
export const doubleBarrier: Rule = (options) =>
  contest((sim, _eventually, operate) => {
    const path = '/barriers/double';
    const operator = operate([path]);
    // Without `ready`, a newcomer cannot tell that a round is in progress.
    const isDisturbed = (): boolean => operator.hasDeleted((znode) => znode.path === `${path}/ready`);
    const states = statesOf(sim, (tree) => {
      const names = (tree.getChildren(path) ?? []).filter((name) => name !== 'ready');
      const members = names.map(
        (name) => [tree.getData(`${path}/${name}`)!.text(), tree.exists(`${path}/${name}`)!.czxid] as const,
      );
      return { members: new Map(members), ready: tree.exists(`${path}/ready`)?.czxid };
    });
    /** By the czxid of a member: the `ready` that has begun its round. */
    const rounds = new Map<string, string>();
    let entries = 0;
    return async ({ source, clock, sleep, chance, label, turn }) => {
      for (;;) {
        // The label tells which znode is this member's.
        const own = `${label} ${++entries}`;
        const double = new DoubleBarrier(source, path, SIZE, { clock, label: own });
        const limit = () => (chance.chance(0.1) ? { timeout: chance.between(1, 500) } : {});
        try {
          const participation = await double.enter(limit());
          const { ready } = states.findLast(({ members, ready }) => {
            const czxid = members.get(own);
            return czxid !== undefined && ready !== undefined && compareZxid(czxid, ready) < 0;
          }) ?? { ready: undefined };
          if (ready === undefined) throw new Error(`EnterTogether: ${own} has entered, and no round has begun`);
          const begin = states.find(({ zxid }) => zxid.equals(ready));
          const others = [...(begin?.members ?? [])];
          if (begin !== undefined && others.length < SIZE)
            throw new Error(`EnterTogether: ${own} has entered without enough others`);
          for (const [other, czxid] of others) {
            const its = rounds.get(String(czxid)) ?? String(ready);
            if (its !== String(ready) && !isDisturbed())
              throw new Error(`EnterTogether: ${own} has entered with ${other} of an earlier round`);
            rounds.set(String(czxid), its);
          }
          await sleep(chance.between(0, 50));
          await participation.leave(limit());
          for (const [other, czxid] of others) {
            const isThere = states[states.length - 1].members.get(other)?.equals(czxid);
            if (isThere && !isDisturbed())
              throw new Error(`LeaveTogether: ${own} has left before ${other} (${sim.now} ms)`);
          }
          turn();
        } catch (error) {
          expected(error);
          await sleep(10);
        }
      }
    };
  }, options);

/** Nobody passes a latch before all have counted, and nobody counts twice. */
export const latch: Rule = (options) =>
  contest((sim) => {
    const everyone = sim.servers.length + sim.clients.length;
    /** By latch: those who have begun to count. */
    const begun = new Map<number, Set<string>>();
    return async ({ source, clock, sleep, chance, label, turn }) => {
      for (let round = 1; ;) {
        const latch = new CountdownLatch(source, `/latches/${round}`, everyone, { clock });
        const counting = begun.get(round) ?? new Set();
        begun.set(round, counting.add(label));
        try {
          await latch.countDown({ name: label });
          await latch.wait(chance.chance(0.2) ? { timeout: chance.between(1, 500) } : {});
          if (counting.size < everyone) throw new Error(`AllCount: ${label} has passed latch ${round} too early`);
          turn();
          round++;
          await sleep(chance.between(0, 100));
        } catch (error) {
          expected(error);
          await sleep(10);
        }
      }
    };
  }, options);
