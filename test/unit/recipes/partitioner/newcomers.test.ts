import { expect, it, onTestFinished } from 'vitest';
import { keepSession, Partitioner } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

const ITEMS = Array.from({ length: 12 }, (_, n) => `room-${n}`);

/** Three processes that have divided the items. */
async function started() {
  const sim = createSimulation({ seed: 1, servers: 1 });
  onTestFinished(() => sim.close());
  await sim.start();
  const [node, moves] = [sim.node(1), [] as string[]];
  const worker = () => {
    const source = keepSession((signal) => node.openSession({ signal }), { clock: sim.machine(1).clock });
    const [mine, leaving] = [new Set<string>(), new AbortController()];
    const work = (item: string, { signal }: { signal: AbortSignal }): void => {
      moves.push(item);
      mine.add(item);
      signal.addEventListener('abort', () => mine.delete(item));
    };
    new Partitioner(source, '/rooms', ITEMS).run(work, { signal: leaving.signal }).catch(() => {});
    return { source, mine, leaving };
  };
  const workers = [worker(), worker(), worker()];
  /** The shares, from the oldest process to the newest, a second after a change. */
  const shares = async (): Promise<number[]> => {
    await sim.advance(1000);
    return workers.map(({ mine }) => mine.size);
  };
  const join = (): Promise<number[]> => {
    workers.push(worker());
    return shares();
  };
  const leave = (): Promise<number[]> => {
    workers.shift()!.leaving.abort();
    return shares();
  };
  expect(await shares()).toEqual([4, 4, 4]);
  moves.length = 0;
  return { sim, workers, moves, shares, join, leave };
}

it('lets a newcomer take over from the next process that leaves, once one has left', async () => {
  const { moves, join, leave } = await started();
  expect([await join(), await leave()]).toEqual([
    [3, 3, 3, 3],
    [4, 4, 4],
  ]);
  expect([await join(), await join(), await leave(), await leave()]).toEqual([
    [4, 4, 4, 0],
    [4, 4, 4, 0, 0],
    [4, 4, 4, 0],
    [4, 4, 4],
  ]);
  expect(moves).toHaveLength(3 + 3 + 4 + 4);
});

it('gives a newcomer its share if no process leaves, and at once when the restart is long over', async () => {
  const { sim, shares, join, leave } = await started();
  await leave();
  expect(await join()).toEqual([6, 6, 0]);
  await sim.advance(15_000);
  expect(await shares()).toEqual([4, 4, 4]);
  await sim.advance(60_000);
  expect(await join()).toEqual([3, 3, 3, 3]);
});

it('makes no process wait after the end of all sessions', async () => {
  const { sim, workers, shares, join, leave } = await started();
  await leave();
  await sim.run(Promise.all(workers.map(({ source }) => source.current!.close())));
  expect([await shares(), await join()]).toEqual([
    [6, 6],
    [4, 4, 4],
  ]);
});
