import { json } from 'zab-ensemble/recipes';
import { BOTH, type Case, timed } from './case.ts';
import { backlog, fill, inBatches, nothing, openMap } from './shapes.ts';
import type { Stage } from './stage.ts';

/*
 * One key comes and goes beside many others. A hash table can keep its deleted entries until it is rebuilt, so the
 * number of repetitions grows with the state.
 */

type Prepare = (stage: Stage, n: number) => Promise<(i: number) => unknown>;

const repeated = (name: string, through: Case['through'], prepare: Prepare): Case =>
  timed(`again and again: ${name}`, through, 7000, async (stage, n) => {
    const [call, count] = [await prepare(stage, n), Math.ceil(n / 5)];
    return stage.once(count, () => inBatches(count, call, 100));
  });

export const REPETITION: readonly Case[] = [
  repeated('a path beside n znodes', ['node', 'thread'], async (stage, n) => {
    const { session, path } = stage;
    await fill(stage, n);
    return () => Promise.all([session.create(`${path}/flag`), session.delete(`${path}/flag`)]);
  }),
  repeated('an ephemeral beside n others', ['node'], async (stage, n) => {
    const [{ path }, [session]] = [stage, await stage.sessions(1)];
    const create = (name: unknown): Promise<unknown> => session.create(`${path}/${name}`, '', { mode: 'ephemeral' });
    await fill(stage, 0);
    await inBatches(n, create);
    return () => Promise.all([create('flag'), session.delete(`${path}/flag`)]);
  }),
  repeated('a watch beside n others', BOTH, async (stage, n) => {
    const [{ path }, [session]] = [stage, await stage.sessions(1)];
    await fill(stage, 0);
    await inBatches(n, (i) => session.exists(`${path}/${i}`, { watch: nothing }));
    return () => Promise.all([session.exists(path, { watch: nothing }), session.setData(path, 'x')]);
  }),
  repeated('a key of a map of n', BOTH, async (stage, n) => {
    await fill(stage, n);
    const map = await openMap(stage, json());
    return (i) => map.set(`flag-${i % 100}`, i).then(() => map.delete(`flag-${i % 100}`));
  }),
  repeated('tx.get of an absent key of n', ['node'], async (stage, n) => {
    await fill(stage, n);
    const map = await openMap(stage, json());
    return (i) => map.transaction((tx) => void (tx.get('paused') ?? tx.set(`key-${i}`, i)));
  }),
  repeated('put with an id, backlog of n', ['node'], async (stage, n) => {
    const queue = await backlog(stage, n);
    // A consumer caches the names of the elements.
    await (await queue.take()).done();
    return (i) => queue.put(i, { id: `order-${i}` });
  }),
];
