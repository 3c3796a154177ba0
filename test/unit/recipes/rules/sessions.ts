import { type Session, ZabError } from 'zab-ensemble';
import { contest, type Rule, UNLIMITED } from '../support/contest.ts';

const OUTAGES = ['CONNECTION_LOSS', 'SESSION_EXPIRED', 'SESSION_MOVED', 'NODE_STOPPED', 'OPERATION_TIMEOUT'];

/** The error of a call, or null. Only an outage may fail it. */
const errorOf = (call: Promise<unknown>): Promise<ZabError | null> =>
  call.then(
    () => null,
    (error: unknown) => {
      if (error instanceof ZabError && OUTAGES.includes(error.code)) return error;
      throw new Error(`AllSucceed: ${error}`, { cause: error });
    },
  );

/**
 * Clients pipeline sets, of their own znode and of a shared one that keeps being deleted with its parents. Only an
 * outage fails a set, a read sees the last set before it, and a set with the outcome `not-done` never shows.
 */
export const sets: Rule = (options) =>
  contest(
    (sim) => {
      const [applied, notDone] = [new Set<string>(), new Set<string>()];
      sim.addProbe({
        applied: (_server, _txn, tree) => {
          for (const [, znode] of tree.has('/own') ? tree.walk('/own') : []) applied.add(znode.text());
        },
      });
      sim.always('NotDone', () => [...notDone].every((value) => !applied.has(value)));
      let count = 0;
      return async ({ source, sleep, chance, turn }) => {
        const round = async (session: Session): Promise<void> => {
          const id = ++count;
          const path = `/own/${id}/value`;
          const values = Array.from({ length: chance.between(1, 4) }, (_, index) => `${id}.${index}`);
          const shared = errorOf(session.set('/shared/a/b', ''));
          const writes = values.map((value) =>
            errorOf(session.set(path, value, { timeout: chance.pick([undefined, undefined, chance.between(1, 60)]) })),
          );
          const read = session.getData(path).then(
            (znode) => znode.text(),
            (error: ZabError) => (error.code === 'NO_NODE' ? 'nothing' : null),
          );
          const [text, ...errors] = await Promise.all([read, ...writes, shared]);
          for (const [index, value] of values.entries()) if (errors[index]?.outcome === 'not-done') notDone.add(value);
          if (errors[values.length - 1] === null && text !== null) {
            if (text !== values.at(-1)) throw new Error(`InOrder: a read after ${values} saw ${text} (${sim.now} ms)`);
            turn();
          }
          await errorOf(session.deleteTree(chance.chance(0.5) ? '/shared' : `/own/${id}`));
        };
        for (;;) {
          await source.ready().then(round, () => {});
          await sleep(chance.between(20, 300));
        }
      };
    },
    { simulation: { ensemble: UNLIMITED }, ...options },
  );
