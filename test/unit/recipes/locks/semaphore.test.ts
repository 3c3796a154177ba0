import { beforeAll, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { type LockOptions, Semaphore } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let options: LockOptions;
beforeAll(async () => {
  sim = createSimulation({ seed: 7 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});

const open = (): Promise<Session> => sim.openSession(1);

describe.each(['curator', 'kazoo'] as const)('a semaphore in the layout of %s', (layout) => {
  const path = `/${layout}`;
  const of = (session: Session, limit = 2, label = '') =>
    new Semaphore(session, path, limit, { ...options, layout, label });

  it('admits holders up to its limit, in request order', async () => {
    const session = await open();
    // The first ones of all may overtake each other while the folders are made.
    await sim.run(of(session).run(() => {}));
    const order: number[] = [];
    let holders = 0;
    const work = (n: number) =>
      of(session).run(async () => {
        order.push(n);
        expect(++holders).toBeLessThanOrEqual(2);
        await session.sync();
        holders--;
      });
    await sim.run(Promise.all(Array.from({ length: 10 }, (_, n) => work(n))));
    expect(order).toEqual(Array.from({ length: 10 }, (_, n) => n));
  });

  it('can be tried without waiting, and lists holders and waiters', async () => {
    const [a, b] = [await open(), await open()];
    const holds = await sim.run(Promise.all([of(a, 2, 'first').tryAcquire(), of(b, 2, 'second').tryAcquire()]));
    expect(holds.every((hold) => hold !== undefined)).toBe(true);
    expect(await sim.run(of(b).tryAcquire())).toBeUndefined();
    const third = of(b, 2, 'third').acquire();
    await sim.until(() => sim.node(1).tree.nodeCount > 0 && third !== undefined);
    await sim.advance(100);
    expect(await sim.run(of(b).tryAcquire())).toBeUndefined();
    const labels = (await sim.run(of(a).contenders())).map(({ label, holds }) => `${label} ${holds}`);
    expect(labels).toEqual(['first true', 'second true', 'third false']);
    await sim.run(holds[1]!.release());
    await sim.run((await sim.run(third)).release());
    await sim.run(holds[0]!.release());
  });

  it('grants no lease to an aborted wait', async () => {
    const session = await open();
    const holds = await sim.run(Promise.all([of(session).acquire(), of(session).acquire()]));
    await expect(sim.run(of(session).acquire({ timeout: 100 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
    await sim.run(Promise.all(holds.map((hold) => hold.release())));
    expect(await sim.run(of(session).contenders())).toEqual([]);
  });

  it('rejects an invalid limit', () => {
    for (const limit of [0, -1, 1.5, Number.NaN])
      expect(() => of({ on: () => {} } as unknown as Session, limit)).toThrow('the limit must be');
  });
});

it('rejects a limit that differs from the one kazoo has stored', async () => {
  const session = await open();
  await sim.run(new Semaphore(session, '/limited', 3, { ...options, layout: 'kazoo' }).run(() => {}));
  const other = new Semaphore(session, '/limited', 4, { ...options, layout: 'kazoo' });
  await expect(sim.run(other.acquire())).rejects.toMatchObject({
    code: 'BAD_ARGUMENTS',
    message: expect.stringContaining('is 3, not 4'),
  });
});
